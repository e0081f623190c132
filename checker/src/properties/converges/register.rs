//! The reads of a register whose replicas may lag.
//!
//! Invariant: here, any write may win. `order` says which ones may not, and only `lost-commits` asks for the latest.

use rustc_hash::FxHashMap;

use super::{KeyCalls, Read};
use crate::history::{Op, Operation, Reply, Value};
use crate::properties::by_key::{precedes, violated};
use crate::verdict::Verdict;

/// The value that an update may have left. That of a delete is nil.
pub(in crate::properties) fn written<'h>(update: &Operation<'h>) -> Option<&'h Value> {
    if update.failed() || matches!(update.reply(), Some(Reply::Mismatch(_))) {
        return None;
    }
    match update.op {
        Op::Write { value, .. } | Op::Cas { new: value, .. } => Some(value),
        Op::Delete { .. } => Some(&Value::Nil),
        _ => None,
    }
}

/// Each of these reads shows nothing, or a value whose write had begun. `kind` is "a read" or "a final read".
pub(in crate::properties) fn show_written_values(
    calls: &KeyCalls<'_, '_>,
    reads: &[Read<'_, '_>],
    kind: &str,
) -> Result<(), Verdict> {
    let mut first_writes = FxHashMap::default();
    for &update in &calls.updates {
        if let Some(value) = written(update) {
            first_writes.entry(value).or_insert(update);
        }
    }
    // A counter that nobody has changed looks like a register that nobody wrote.
    let is_initial = |seen: &Value| match seen {
        Value::Nil => true,
        Value::Int(0) => calls.updates.is_empty(),
        Value::List(items) => items.is_empty() && calls.updates.is_empty(),
        _ => false,
    };
    for read in reads.iter().filter(|read| !is_initial(read.seen)) {
        let saw = || format!("{} saw {} in {}", read.named(kind), read.seen, read.call.op.key());
        match first_writes.get(read.seen) {
            None => {
                let summary = format!("{}, but no client wrote that, or its write failed", saw());
                return Err(violated(summary, &[read.call]));
            }
            Some(write) if read.ends_before(write) => {
                return Err(violated(format!("{} before its write began", saw()), &[read.call, write]));
            }
            Some(_) => {}
        }
    }
    Ok(())
}

pub(super) fn judge_earlier_reads(calls: &KeyCalls<'_, '_>) -> Result<(), Verdict> {
    show_written_values(calls, &calls.earlier, "a read")
}

pub(super) fn judge_final_reads(calls: &KeyCalls<'_, '_>) -> Result<(), Verdict> {
    show_written_values(calls, &calls.finals, "a final read")?;
    if calls.updates.is_empty() || calls.updates.iter().any(|update| written(update) == Some(&Value::Nil)) {
        return Ok(());
    }
    let writes = calls.updates.iter().copied().filter(|update| written(update).is_some());
    let witnesses = calls.earlier.iter().filter(|read| *read.seen != Value::Nil).map(|read| read.call);
    for last in calls.finals.iter().filter(|read| *read.seen == Value::Nil) {
        if let Some(proof) = writes.clone().chain(witnesses.clone()).find(|call| precedes(call, last.call)) {
            let summary = format!(
                "lost write: {} had a value and nobody deleted it, but {} finds nothing",
                last.call.op.key(),
                last.named("a final read")
            );
            return Err(violated(summary, &[proof, last.call]));
        }
    }
    Ok(())
}
