//! The order that the updates of a register have in every eventually consistent store, and the updates that a store may discard.
//!
//! Invariant: updates of different clients are in no order, whatever their times, except for a delete that is the last of all. A store
//! may order them by timestamps, by logical clocks or by what a replica has seen. A clock fault can reverse the first kind of order,
//! and a restart the other two.

use std::ops::Range;

use super::register::written;
use super::{KeyCalls, Read};
use crate::history::{Op, Operation, Value};
use crate::properties::Run;
use crate::properties::by_key::{precedes, violated};
use crate::verdict::Verdict;

/// No final read shows a value that a later update has certainly replaced.
pub(super) fn judge(run: &Run<'_>, calls: &KeyCalls<'_, '_>) -> Result<(), Verdict> {
    for read in &calls.finals {
        let replaced = |update| Some((update, successor(run, calls, update, read)?));
        let pairs: Option<Vec<_>> = sources(calls, read).map(replaced).collect();
        let Some(&(earlier, later)) = pairs.as_ref().and_then(|pairs| pairs.last()) else { continue };
        let what = if is_delete(later) { "lost delete" } else { "lost write" };
        let why = if earlier.process == later.process {
            "the same client had replaced that at the same node"
        } else {
            "a delete was the last update, and its node had that value"
        };
        let summary = format!(
            "{what}: {} saw {} in {}, but {why}",
            read.named("a final read"),
            read.seen,
            read.call.op.key()
        );
        return Err(violated(summary, &[earlier, later, read.call]));
    }
    Ok(())
}

/// The number of acknowledged updates that began after the one that survives at every node had been acknowledged.
pub(super) fn discarded(calls: &KeyCalls<'_, '_>) -> u64 {
    let of_read = |read: &Read<'_, '_>| {
        let is_later = |update: &Operation<'_>| sources(calls, read).all(|source| precedes(source, update));
        let is_explained = *read.seen == Value::Nil || sources(calls, read).next().is_some();
        let is_lost = |update: &&&Operation<'_>| {
            is_explained && written(update).is_some() && precedes(update, read.call) && is_later(update)
        };
        calls.updates.iter().filter(is_lost).count() as u64
    };
    calls.finals.iter().map(of_read).min().unwrap_or(0)
}

/// The updates that may have left what a read has seen.
fn sources<'c, 'h>(calls: &KeyCalls<'c, 'h>, read: &Read<'_, '_>) -> impl Iterator<Item = &'c Operation<'h>> {
    calls.updates.iter().copied().filter(|update| written(update) == Some(read.seen))
}

/// Whether `span` has a stretch of `length` without any of the `periods`.
fn has_calm(periods: &[Range<u64>], span: Range<u64>, length: u64) -> bool {
    let starts = periods.iter().map(|period| period.end.max(span.start)).chain([span.start]);
    starts.into_iter().any(|start| {
        let end = start.saturating_add(length);
        end <= span.end && periods.iter().all(|period| period.end <= start || period.start >= end)
    })
}

fn is_delete(update: &Operation<'_>) -> bool {
    matches!(update.op, Op::Delete { .. })
}

/// An update that was acknowledged before the read, and that replaces `earlier` in any store. A compare-and-set is none, because a
/// store may decide it again once it knows the order.
fn successor<'c, 'h>(
    run: &Run<'_>,
    calls: &KeyCalls<'c, 'h>,
    earlier: &Operation<'_>,
    read: &Read<'_, '_>,
) -> Option<&'c Operation<'h>> {
    let (within_ns, exits) = (run.convergence_ns?, run.disturbances.exits.as_ref()?);
    let acknowledged = earlier.acknowledged()?.time;
    let replaces = |later: &&Operation<'_>| {
        let Some(end) =
            later.acknowledged().filter(|_| precedes(earlier, later) && precedes(later, read.call))
        else {
            return false;
        };
        let between = earlier.invoked.time..=end.time;
        let is_at_one_node = later.node.is_some() && later.node == earlier.node;
        let has_spread = || has_calm(&run.disturbances.periods, acknowledged..later.invoked.time, within_ns);
        let is_last = || {
            let others = calls.updates.iter().filter(|other| **other != *later && written(other).is_some());
            is_delete(later) && others.into_iter().all(|other| precedes(other, later))
        };
        !matches!(later.op, Op::Cas { .. })
            && run.disturbances.first_clock_fault.is_none_or(|at| at > end.time)
            && !exits.iter().any(|exit| between.contains(exit))
            && ((is_at_one_node && later.process == earlier.process)
                || (is_last() && (is_at_one_node || has_spread())))
    };
    calls.updates.iter().copied().find(replaces)
}
