//! A final read of a value that nobody wrote to its key: the store has damaged the value, or mixed it up with another one.
//!
//! Invariant: this is a loss only if an update was certain before the read began. Otherwise the key may have had the value from the
//! start. A value that a failed call wrote proves no loss either, because that call may be recorded wrongly.

use super::Loss;
use crate::history::{Op, Recording, Value};
use crate::linearizability::{Call, Contradiction};

/// The loss that this read proves. None of the `updates` of its key wrote what it saw.
pub(super) fn loss<'h>(history: &Recording, updates: &[Call<'h>], read: Call<'h>) -> Loss<'h> {
    let seen = read.observes()?;
    let key = read.op.key();
    if !updates.iter().all(|call| matches!(call.op, Op::Write { .. } | Op::Cas { .. } | Op::Delete { .. })) {
        return None;
    }
    let writers: Vec<&Op> = history.operations().map(|call| call.op).filter(|op| writes(op, seen)).collect();
    if writers.iter().any(|op| op.key() == key) {
        return None;
    }
    let certain = || updates.iter().filter(|call| call.ret < read.call);
    let last = certain().max_by_key(|call| call.call)?;
    let truncated = certain().rev().find_map(|call| Some((call, truncation(call.puts()?, seen)?)));
    let (update, why) = match (truncated, writers.first()) {
        (Some((update, lengths)), _) => (
            update,
            format!("truncated value: the final read of {key} returned only {lengths} that were written"),
        ),
        (None, Some(writer)) => {
            (last, format!("mixed-up value: the final {read} returned what was written to {}", writer.key()))
        }
        (None, None) => (last, format!("damaged value: after {last}, the final read returned {seen}")),
    };
    Some((vec![*update, read], Contradiction::new(vec![0, 1], why)))
}

fn writes(op: &Op, wanted: &Value) -> bool {
    matches!(op, Op::Write { value, .. } | Op::Cas { new: value, .. } if value == wanted)
}

/// Both lengths in words, if `seen` is the beginning of `written`.
fn truncation(written: &Value, seen: &Value) -> Option<String> {
    let (Value::Text(written), Value::Text(seen)) = (written, seen) else { return None };
    written.starts_with(&**seen).then(|| format!("the first {} of the {} bytes", seen.len(), written.len()))
}
