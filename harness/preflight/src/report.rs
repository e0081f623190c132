//! The lines that a trial prints.
//!
//! Invariant: the words of a store are cut short, and act on no terminal.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use checker::history::{Op, Outcome, Reply, Value};
use checker::verdict::counted;
use stores::obstacle::excerpt;
use stores::system::NodeId;
use util::stdout;

/// One entry of the report. Further lines of the text stand below the first.
pub(super) fn say(what: &str, text: &str) {
    let lines: Vec<&str> = text.lines().map(str::trim_start).collect();
    stdout::print(&format!("  {what:<9} {}\n", lines.join("\n            ")));
}

/// A paragraph below the report.
pub(super) fn conclude(label: &str, text: &str) {
    stdout::print(&format!("\n{label}: {}\n", text.trim_end()));
}

pub(super) fn took(since: Instant) -> String {
    match since.elapsed() {
        short if short < Duration::from_secs(1) => format!("{} ms", short.as_millis()),
        long => format!("{:.1} s", long.as_secs_f64()),
    }
}

/// What became of one call.
pub(super) struct CallReport {
    /// The call with its answers and its time.
    pub(super) line: String,
    pub(super) is_right: bool,
    /// The node whose answer counts.
    pub(super) answered_by: NodeId,
    /// Why the first answer did not count, in the store's words if it refused the call.
    pub(super) detour: Option<String>,
}

/// The rows for the calls that were sent to one node. If all answers were right, one row sums them up.
/// Otherwise each call has its row, because the earlier calls explain a wrong answer.
pub(super) fn rows_of_node(node: NodeId, calls: Vec<CallReport>) -> Vec<String> {
    if calls.is_empty() || calls.iter().any(|call| !call.is_right) {
        return calls.into_iter().map(|call| call.line).collect();
    }
    let mut row = format!("{} answered correctly", counted(calls.len() as u64, "calls"));
    let (here, elsewhere): (Vec<_>, Vec<_>) = calls.iter().partition(|call| call.answered_by == node);
    let repeated = Vec::from_iter(here.into_iter().filter(|call| call.detour.is_some()));
    let others = BTreeSet::from_iter(elsewhere.iter().map(|call| call.answered_by.to_string()));
    let redirected = format!("redirected to {}", Vec::from_iter(others).join(" "));
    for (calls, verb) in [(elsewhere, redirected.as_str()), (repeated, "repeated")] {
        if !calls.is_empty() {
            row += &format!("; {} {verb}", calls.len());
            row.extend(calls.iter().find_map(|call| call.detour.as_ref()).map(|why| format!(" ({why})")));
        }
    }
    vec![row]
}

/// A call as one would say it.
pub(super) fn call(op: &Op) -> String {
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
        Outcome::Ok(Reply::Value(value)) => format!("-> {}", excerpt(&value.to_string())),
        Outcome::Ok(Reply::Mismatch(None)) => "-> mismatch, nothing changed".to_owned(),
        Outcome::Ok(Reply::Mismatch(Some(found))) => {
            format!("-> mismatch, nothing changed (found {})", excerpt(&found.to_string()))
        }
        Outcome::Failed(why) => format!("-> failed, nothing changed ({})", excerpt(why)),
        Outcome::Unknown(why) => format!("-> unknown ({})", excerpt(why)),
    }
}
