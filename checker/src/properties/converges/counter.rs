//! The reads of a counter whose replicas may lag.
//!
//! Invariant: a sum does not show which updates it holds. So every bound here allows each choice of updates that could give the sum.

use super::{KeyCalls, Read};
use crate::history::{Operation, Value};
use crate::model::change;
use crate::properties::by_key::{answer, precedes, undecided, violated};
use crate::verdict::{Summary, Verdict};

/// The sum that a read shows. A counter that nobody has changed may be absent.
pub(super) fn sum(seen: &Value) -> Option<i128> {
    match seen {
        Value::Int(sum) => Some((*sum).into()),
        Value::Nil => Some(0),
        _ => None,
    }
}

fn shown(read: &Read<'_, '_>) -> Result<i128, Verdict> {
    sum(read.seen).ok_or_else(|| undecided(format!("a read saw {}, which is no number", read.seen)))
}

/// The negative and the positive amounts of some updates, added up separately.
#[derive(Clone, Copy, Default)]
struct Totals {
    down: i128,
    up: i128,
}

impl Totals {
    fn with(self, amount: i64) -> Self {
        let amount = i128::from(amount);
        Self { down: self.down + amount.min(0), up: self.up + amount.max(0) }
    }
}

/// Running totals of updates, by the position at which each was invoked.
struct RunningTotals(Vec<(usize, Totals)>);

impl RunningTotals {
    fn new<'c, 'h: 'c>(updates: impl Iterator<Item = &'c Operation<'h>>) -> Self {
        let mut all = Vec::new();
        let mut totals = Totals::default();
        for update in updates {
            if let Some(amount) = change(update.op) {
                totals = totals.with(amount);
                all.push((update.invoked.index, totals));
            }
        }
        Self(all)
    }

    /// The totals of the updates that began before this call ended.
    fn until_end_of(&self, call: &Operation<'_>) -> Totals {
        let end = call.completed.map_or(usize::MAX, |end| end.index);
        let count = self.0.partition_point(|(invoked, _)| *invoked < end);
        self.0[..count].last().map_or_else(Totals::default, |(_, totals)| *totals)
    }

    fn all(&self) -> Totals {
        self.0.last().map_or_else(Totals::default, |(_, totals)| *totals)
    }
}

/// The updates of one counter that may have taken effect.
pub(in crate::properties) struct Increments<'c, 'h> {
    calls: Vec<&'c Operation<'h>>,
    possible: RunningTotals,
}

impl<'c, 'h> Increments<'c, 'h> {
    /// `calls` stand in the order of their invocations.
    pub(in crate::properties) fn new(calls: impl Iterator<Item = &'c Operation<'h>>) -> Self {
        let calls: Vec<_> = calls.filter(|call| change(call.op).is_some() && !call.failed()).collect();
        Self { possible: RunningTotals::new(calls.iter().copied()), calls }
    }

    /// The violation, if one of the earlier reads saw an update that the final read `last` lacks.
    pub(in crate::properties) fn observed_loss(
        &self,
        earlier: &[&Operation<'_>],
        last: &Operation<'_>,
    ) -> Option<Verdict> {
        let final_sum = sum(answer(last)?)?;
        let possible = self.possible.all();
        let certain = RunningTotals::new(self.calls.iter().copied().filter(|update| precedes(update, last)));
        earlier.iter().filter(|read| precedes(read, last)).find_map(|read| {
            let seen = sum(answer(read)?)?;
            let begun = self.possible.until_end_of(read);
            if !(begun.down..=begun.up).contains(&seen) {
                return None;
            }
            // The final read has the updates of this one, and all that were acknowledged since. It may have any other one too.
            let before = certain.until_end_of(read);
            let all = certain.all();
            let least = seen + (all.up - before.up) + possible.down;
            let most = seen + (all.down - before.down) + possible.up;
            if (least..=most).contains(&final_sum) {
                return None;
            }
            let bound = if final_sum < least { format!("at least {least}") } else { format!("at most {most}") };
            // Without decrements, no lost update can make the sum too large.
            let what = if final_sum > most && possible.down == 0 { "excess update" } else { "lost update" };
            let summary = format!(
                "{what}: a read of {} saw {seen}, so the final sum must be {bound}, but a final read saw {final_sum}",
                read.op.key()
            );
            Some(violated(summary, &[read, last]))
        })
    }
}

pub(super) fn judge_earlier_reads(calls: &KeyCalls<'_, '_>) -> Result<(), Verdict> {
    let increments = Increments::new(calls.updates.iter().copied());
    for read in &calls.earlier {
        let seen = shown(read)?;
        let Totals { down, up } = increments.possible.until_end_of(read.call);
        if !(down..=up).contains(&seen) {
            let summary = format!(
                "{} saw {seen} in {}, but the updates that had begun by then, and did not fail, allow only {down} to {up}",
                read.named("a read"),
                read.call.op.key()
            );
            return Err(violated(summary, &[read.call]));
        }
    }
    let earlier: Vec<&Operation<'_>> = calls.earlier.iter().map(|read| read.call).collect();
    calls.finals.iter().find_map(|last| increments.observed_loss(&earlier, last.call)).map_or(Ok(()), Err)
}

/// `kind` is "a read" or "a final read".
pub(in crate::properties) fn judge_final_reads(calls: &KeyCalls<'_, '_>, kind: &str) -> Result<(), Verdict> {
    calls.finals.iter().try_for_each(|read| fits_updates(calls, read, kind))
}

fn fits_updates(calls: &KeyCalls<'_, '_>, read: &Read<'_, '_>, kind: &str) -> Result<(), Verdict> {
    let seen = shown(read)?;
    let mut certain = 0;
    let mut unknown = Totals::default();
    let begun = calls.updates.iter().take_while(|update| !read.ends_before(update));
    for update in begun.filter(|update| !update.failed()) {
        let Some(amount) = change(update.op) else { continue };
        if precedes(update, read.call) {
            certain += i128::from(amount);
        } else {
            unknown = unknown.with(amount);
        }
    }
    let least = certain + unknown.down;
    let most = certain + unknown.up;
    if (least..=most).contains(&seen) {
        return Ok(());
    }
    let mut summary = Summary::from(format!(
        "the acknowledged updates add up to {certain}, but {} saw {seen}",
        read.named(kind)
    ));
    if least < most {
        summary = summary.then(format!("With the updates of unknown outcome, {least} to {most} is possible"));
    }
    Err(violated(summary, &[read.call]))
}
