//! The calls of a trial, and their outcomes in words.

use std::collections::BTreeSet;

use checker::history::{Key, Op, Outcome, Reply, Value};
use cluster::system::NodeId;

/// The result of a call, for the advice at the end.
pub(super) struct TrialCall {
    op: String,
    succeeded: bool,
    node: NodeId,
    /// The store's words, if the outcome of an update is unknown.
    unknown: Option<String>,
}

impl TrialCall {
    pub(super) fn new(node: NodeId, op: &Op, outcome: &Outcome) -> Self {
        let op = op.name().to_owned();
        let unknown = match outcome {
            Outcome::Unknown(why) => Some(why.clone()),
            _ => None,
        };
        Self { op, succeeded: matches!(outcome, Outcome::Ok(_)), node, unknown }
    }
}

/// One call of each function that the store has. The keys and values of each `round` are new.
pub(super) fn of(round: i64, ops: &[&str], on_registers: bool) -> Vec<Op> {
    let key = |name: &str| Key::new(format!("try-{name}-{round}"));
    let number = |more: i64| Value::Int(round * 10 + more);
    let other = |function: &str, key, argument| Op::Other { key, function: function.into(), argument };
    let step =
        |function: &str, value| Value::List(vec![Value::Text(function.into()), Value::Int(round), value]);
    let steps = vec![step(if on_registers { "w" } else { "append" }, number(0)), step("r", Value::Nil)];
    let cas = |new| Op::Cas { key: key("kv"), expected: number(0), new: number(new) };
    // Some stores have only one counter.
    let counter = || Key::new("try-counter");
    let groups = [
        vec![
            Op::Write { key: key("kv"), value: number(0) },
            Op::Read { key: key("kv") },
            Op::Read { key: key("none") },
            cas(1),
            cas(2),
            Op::Delete { key: key("kv") },
        ],
        vec![Op::Append { key: key("list"), value: number(0) }, Op::Read { key: key("list") }],
        vec![Op::Add { key: key("set"), value: number(0) }, Op::Members { key: key("set") }],
        vec![other("increment", counter(), Value::Int(1)), Op::Read { key: counter() }],
        vec![
            other("enqueue", key("queue"), number(0)),
            other("dequeue", key("queue"), Value::Nil),
            other("dequeue", key("queue"), Value::Nil),
        ],
        vec![other("send", key("log"), number(0)), other("poll", key("log"), Value::Int(0))],
        vec![other("txn", key("group"), Value::List(steps))],
        vec![other("acquire", key("lock"), number(0)), other("release", key("lock"), number(0))],
        vec![other("echo", key("echo"), Value::Text("hello".into()))],
    ];
    let known = |op: &Op| ops.contains(&op.name());
    groups.into_iter().filter(|group| known(&group[0])).flatten().filter(known).collect()
}

/// The write of a holder, if this call has acquired a lock.
pub(super) fn fenced_write(op: &Op, outcome: &Outcome) -> Option<Op> {
    let ("acquire", Outcome::Ok(Reply::Value(token))) = (op.name(), outcome) else { return None };
    let argument = Value::List(vec![Value::Text(op.key().0.clone()), token.clone(), Value::Int(1)]);
    Some(Op::Other { key: Key::new("try-fenced"), function: "fenced-write".into(), argument })
}

/// A call as one would say it.
pub(super) fn name(op: &Op) -> String {
    let key = op.key();
    match op {
        Op::Write { value, .. } => format!("write {key} = {value}"),
        Op::Cas { expected, new, .. } => format!("cas {key} {expected} -> {new}"),
        Op::Append { value, .. } => format!("append {key} {value}"),
        Op::Add { value, .. } => format!("add {key} {value}"),
        other => checker::linearizability::describe(other, None),
    }
}

/// Describes how an outcome was classified, with the store's own words.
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

/// Says what would make the description better. Returns whether each function succeeded at some node.
pub(super) fn advise(told: &[TrialCall]) -> bool {
    let mut unknown: Vec<&TrialCall> = told.iter().filter(|told| told.unknown.is_some()).collect();
    unknown.dedup_by(|one, other| one.unknown == other.unknown);
    for told in unknown {
        let (words, op, node) = (told.unknown.as_deref().unwrap_or_default(), &told.op, told.node);
        super::print(&format!(
            "\n  {node} answered a {op} with {words:?}, without any fault. An unknown outcome is safe and shows little. If this \
             answer proves that nothing was done, and never will be, name it in the store file under `failed:`."
        ));
    }
    let works = |op: &str| told.iter().any(|told| told.op == op && told.succeeded);
    let broken: BTreeSet<&str> = told.iter().map(|told| told.op.as_str()).filter(|op| !works(op)).collect();
    for op in &broken {
        super::print(&format!(
            "\n  No {op} succeeded at any node. Look at the answers above, and at the logs of the nodes."
        ));
    }
    broken.is_empty()
}
