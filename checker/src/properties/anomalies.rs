//! Counts the lost updates and the stale reads of a history. `lost-commits` and `stale-read` show only one of each.
//!
//! Invariant: each update that counts as lost, and each stale read, would violate one of those checks by itself, so the counts are lower bounds.

use super::sessions::SessionIndex;
use super::{Run, converges, lost_commits};
use crate::params::Params;
use crate::verdict::{Budget, Cause};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Anomalies {
    /// The acknowledged updates of the keys that were judged against a final read.
    pub checked_updates: u64,
    /// Each element that a set or a list has lost, and one for each register that has lost any update.
    pub lost_updates: u64,
    /// The lists and sets whose elements are all in some final read, but not in the same one. They may still lose updates.
    pub diverged_keys: u64,
    /// The lost updates that are elements of sets and lists.
    pub lost_elements: u64,
    /// The acknowledged updates of registers that have lost, at every node, to one that had been acknowledged before they began.
    pub discarded_updates: u64,
    /// The acknowledged updates that a read missed, and that were replaced before anybody saw them again. Each was late or lost.
    pub missed_updates: u64,
    /// The stale reads, except on keys that have lost an update: after a loss, every read looks stale.
    pub stale_reads: Vec<StaleRead>,
}

/// A read that missed an update which was acknowledged before the read began.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StaleRead {
    /// When the read was answered, in nanoseconds since the start of the run.
    pub returned: u64,
    /// The time from the acknowledgement of the missed update to the start of the read.
    pub age_ns: u64,
}

/// Counts the lost updates and the stale reads of a run. Fails if the budget ends first.
pub fn count_anomalies(run: &Run<'_>, budget: &Budget<'_>) -> Result<Anomalies, Cause> {
    count_anomalies_with(run, &Params::default(), budget)
}

/// Like [`count_anomalies`], with these settings of `lost-commits`.
pub fn count_anomalies_with(
    run: &Run<'_>,
    settings: &Params,
    budget: &Budget<'_>,
) -> Result<Anomalies, Cause> {
    let losses = lost_commits::count(run, lost_commits::Durable::of(settings), budget)?;
    let sessions = SessionIndex::new(run.history, budget)?;
    let mut stale_reads = Vec::new();
    for (position, _) in sessions.reads() {
        if let Some(cause) = sessions.over(position) {
            return Err(cause);
        }
        let read = sessions.operation(position);
        if let Some(age_ns) = sessions.age(position)
            && let Some(returned) = read.acknowledged()
            && !losses.keys.contains(read.op.key())
        {
            stale_reads.push(StaleRead { returned: returned.time, age_ns });
        }
    }
    Ok(Anomalies {
        checked_updates: losses.checked,
        lost_updates: losses.lost,
        diverged_keys: losses.diverged_keys,
        lost_elements: losses.lost_elements,
        discarded_updates: converges::count_discarded(run, budget)?,
        missed_updates: losses.missed,
        stale_reads,
    })
}
