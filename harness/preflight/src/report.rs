//! The lines that a trial prints.
//!
//! Invariant: the words of a store are cut short, and act on no terminal.

use std::time::{Duration, Instant};

use checker::history::{Op, Outcome, Reply, Value};
use stores::obstacle::excerpt;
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
