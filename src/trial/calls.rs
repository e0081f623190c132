//! The calls of a trial, and their outcomes in words.

use checker::history::{Key, Op, Outcome, Reply, Value};
use cluster::system::NodeId;

/// What a call came to, for the advice at the end.
pub(super) struct TrialCall {
    pub(super) op: &'static str,
    pub(super) succeeded: bool,
    node: NodeId,
    /// The store's words, if the outcome of an update is unknown.
    unknown: Option<String>,
}

impl TrialCall {
    pub(super) fn new(node: NodeId, op: &Op, outcome: &Outcome) -> Self {
        let name = ["read", "write", "cas", "delete", "append", "add", "members"];
        let op = name.into_iter().find(|name| *name == op.name()).unwrap_or("other");
        let unknown = match outcome {
            Outcome::Unknown(why) => Some(why.clone()),
            _ => None,
        };
        Self { op, succeeded: matches!(outcome, Outcome::Ok(_)), node, unknown }
    }
}

/// One call of each kind that the store knows.
pub(super) fn of(node: NodeId, ops: &[&str]) -> Vec<Op> {
    let key = |name: &str| Key::new(format!("try-{name}-{node}"));
    let number = i64::from(node.0) * 10;
    let all = [
        Op::Read { key: key("kv") },
        Op::Write { key: key("kv"), value: Value::Int(number) },
        Op::Read { key: key("kv") },
        Op::Cas { key: key("kv"), expected: Value::Int(number), new: Value::Int(number + 1) },
        Op::Cas { key: key("kv"), expected: Value::Int(number), new: Value::Int(number + 2) },
        Op::Delete { key: key("kv") },
        Op::Append { key: key("list"), value: Value::Int(1) },
        Op::Add { key: key("set"), value: Value::Int(1) },
        Op::Members { key: key("set") },
    ];
    all.into_iter().filter(|op| ops.contains(&op.name())).collect()
}

/// A call as one would say it.
pub(super) fn name(op: &Op) -> String {
    let key = op.key();
    match op {
        Op::Write { value, .. } => format!("write {key} = {value}"),
        Op::Cas { expected, new, .. } => format!("cas {key} {expected} -> {new}"),
        Op::Append { value, .. } => format!("append {key} {value}"),
        Op::Add { value, .. } => format!("add {key} {value}"),
        other => format!("{} {key}", other.name()),
    }
}

/// What an outcome was taken for, with the store's own words.
pub(super) fn meant(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Ok(Reply::Done) => "-> ok".to_owned(),
        Outcome::Ok(Reply::Value(Value::Nil)) => "-> nothing there".to_owned(),
        Outcome::Ok(Reply::Value(value)) => format!("-> {value}"),
        Outcome::Ok(Reply::Mismatch(_)) => "-> mismatch, nothing changed".to_owned(),
        Outcome::Failed(why) => format!("-> failed, nothing changed ({why})"),
        Outcome::Unknown(why) => format!("-> unknown ({why})"),
    }
}

/// Says what would make the description better.
pub(super) fn advise(told: &[TrialCall]) {
    let mut unknown: Vec<&TrialCall> = told.iter().filter(|told| told.unknown.is_some()).collect();
    unknown.dedup_by(|one, other| one.unknown == other.unknown);
    for told in unknown {
        let (words, op, node) = (told.unknown.as_deref().unwrap_or_default(), told.op, told.node);
        super::print(&format!(
            "\n  {node} answered a {op} with {words:?}, without any fault. An unknown outcome is safe and shows little. If this \
             answer proves that nothing was done, and never will be, name it in the store file under `failed:`."
        ));
    }
    let fails_everywhere = |op: &str| {
        let mut calls = told.iter().filter(|told| told.op == op).peekable();
        calls.peek().is_some() && calls.all(|told| !told.succeeded)
    };
    for op in ["read", "write"].into_iter().filter(|op| fails_everywhere(op)) {
        super::print(&format!(
            "\n  No {op} succeeded at any node. Look at the answers above, and at the logs of the nodes."
        ));
    }
}
