//! Snapshots: when one is taken, what it holds, and what of the log may go after it.
//!
//! Invariant: whatever is not in the log any more is in a durable snapshot. Under the correct rules a snapshot holds
//! exactly the applied entries up to its place, with the configuration in force there, so it can take the place of the
//! log before it: nothing in it can ever be overwritten. Each node decides for itself when to take one; only which
//! follower *needs* one is its leader's decision (`install`). Deliberately without files: the driver is told what to do
//! ([`SnapshotWork`]) and reports how it went ([`SnapshotReport`]). Reference: section 7 of the paper, chapter 5 of the
//! thesis.

use super::Raft;
use super::control::OrderOutcome;
use super::ids::RequestId;
use super::install::{FailedInstalls, Receiving};
use super::log::{Entry, Position};
use super::rules::{Compact, SnapshotAt, SnapshotContents, SnapshotEvery};
pub use super::snapshot_io::{
    Chunk, SendChunk, SnapshotId, SnapshotMeta, SnapshotReport, SnapshotRequest, SnapshotSessions,
    SnapshotWork, Verification,
};
use super::trace::{EventKind, SnapshotState};
use super::witness::EntryRetention;

/// A node's knowledge of its own snapshots.
#[derive(Clone, Debug, Default)]
pub(super) struct Snapshots {
    /// The newest durable snapshot.
    pub(super) latest: Option<SnapshotMeta>,
    /// The snapshot that this node is receiving from a leader.
    pub(super) receiving: Option<Receiving>,
    /// The received snapshots that could not be used, since the last one that could.
    pub(super) failed_installs: FailedInstalls,
    /// The last entry of the snapshot that is being taken.
    taking: Option<u64>,
    /// The requests that ordered the snapshot that is being taken.
    orders: Vec<RequestId>,
    /// The last applied entry when the last snapshot was begun.
    begun_at: u64,
    /// The size of the entries that were applied after `begun_at`.
    bytes: u64,
    /// Up to where the log may go although the snapshot is not durable yet.
    early: Option<u64>,
}

impl Snapshots {
    /// The state of a node that found the snapshot `latest` on its disk.
    pub(super) fn recovered(latest: Option<SnapshotMeta>) -> Self {
        let begun_at = latest.as_ref().map_or(0, |latest| latest.id.last.index);
        Self { latest, begun_at, ..Self::default() }
    }

    /// The last entry that the newest snapshot covers, 0 without one.
    pub(super) fn index(&self) -> u64 {
        self.latest.as_ref().map_or(0, |latest| latest.id.last.index)
    }

    /// Whether a snapshot is due, given that `since` entries were applied after the last snapshot began.
    fn due(&self, every: SnapshotEvery, since: u64) -> bool {
        match every {
            SnapshotEvery::Off => false,
            // "Take a snapshot once the size of the log exceeds the size of the previous snapshot times a
            // configurable expansion factor" (thesis, section 5.1.2). So the cost of snapshots stays
            // proportional to that of the log, however large the state is. A fixed number of entries would
            // not ensure that.
            SnapshotEvery::Outgrown => {
                // Section 5.1.2 of the thesis: with this factor, snapshots take about a fifth of the writes to the disk.
                const EXPANSION: u64 = 4;
                let last_size = self.latest.as_ref().map_or(0, |latest| latest.size);
                since >= SnapshotEvery::OUTGROWN_ENTRIES_MIN && self.bytes / EXPANSION >= last_size
            }
            SnapshotEvery::Entries(entries) => since >= entries,
            SnapshotEvery::Bytes(bytes) => since > 0 && self.bytes >= bytes,
        }
    }

    /// Makes a leader's snapshot this node's newest, and restarts the count towards the next snapshot.
    pub(super) fn installed(&mut self, meta: SnapshotMeta) {
        (self.begun_at, self.bytes) = (meta.id.last.index, 0);
        self.latest = Some(meta);
    }

    /// These entries were applied.
    pub(super) fn applied(&mut self, entries: &[Entry]) {
        self.bytes += entries.iter().map(|entry| entry.size_bytes() as u64).sum::<u64>();
    }
}

/// The most entries that compaction keeps for a follower while it is being sent a snapshot.
const KEPT_FOR_TRANSFERS_MAX: usize = 1 << 16;
/// The most bytes of entries that compaction keeps for a follower while it is being sent a snapshot.
const KEPT_FOR_TRANSFERS_BYTES_MAX: usize = 64 << 20;

impl Raft {
    /// Somebody orders a snapshot now.
    pub(super) fn order_snapshot(&mut self, request: RequestId) {
        if self.retention() != EntryRetention::Everything {
            let reason = "a witness has no state to take a snapshot of".to_owned();
            self.out.ordered.push((request, OrderOutcome::Refused(reason)));
            return;
        }
        if self.snapshots.taking.is_some() {
            let reason = "a snapshot is being taken already; wait for it".to_owned();
            self.out.ordered.push((request, OrderOutcome::Refused(reason)));
            return;
        }
        self.snapshots.orders.push(request);
    }

    /// Begins a snapshot if one is due, after everything that this step applies.
    pub(super) fn take_snapshot_if_due(&mut self) {
        // A witness has nothing to put into one; its leader sends it some.
        let has_state = self.retention() == EntryRetention::Everything;
        if !has_state || self.snapshots.taking.is_some() || !self.snapshot_is_due() {
            return;
        }
        let Some(take) = self.what_a_snapshot_holds() else {
            self.answer_snapshot_orders(&OrderOutcome::Done(Some(self.snapshots.index())));
            return;
        };
        let index = take.last.index;
        self.snapshots.taking = Some(index);
        self.snapshots.begun_at = self.applied;
        self.snapshots.bytes = 0;
        // Correct rule: a server discards the log up to a snapshot when it "completes writing" it (section 7 of the
        // paper). Before, a crash leaves neither, and what the node had acknowledged is forgotten.
        if self.rules.snapshot.compact == Compact::Before {
            self.snapshots.early = Some(index);
        }
        self.out.snapshots.push(SnapshotWork::Take(take));
    }

    fn snapshot_is_due(&self) -> bool {
        let since = self.applied.saturating_sub(self.snapshots.begun_at);
        // Correct rule: "Raft's log grows during normal operation [...], but in a practical system, it cannot grow without
        // bound" (section 7 of the paper). How often is a matter of cost: each writes the whole state.
        let due = self.snapshots.due(self.rules.snapshot.snapshot, since);
        due || !self.snapshots.orders.is_empty()
    }

    /// Describes the snapshot to take, or returns `None` if the latest snapshot already covers as much.
    fn what_a_snapshot_holds(&self) -> Option<SnapshotRequest> {
        // Correct rule: a snapshot covers applied entries only, "the last entry the state machine had applied"
        // (section 7 of the paper). An entry that is not committed may be replaced by another; a state cannot.
        let index = match self.rules.snapshot.snapshot_at {
            SnapshotAt::Applied => self.applied,
            SnapshotAt::LastLog => self.log.last_index(),
        };
        if index <= self.snapshots.index() {
            return None;
        }
        let term = self.log.term(index)?;
        let (at, configuration) = self.configurations.at(index);
        let configuration = Some((at, configuration.clone()));
        let take = SnapshotRequest {
            last: Position { index, term },
            beyond: self.log.range(self.applied + 1, index).to_vec(),
            configuration,
            sessions: SnapshotSessions::Kept,
        };
        // Correct rule: the last included index and term "support the AppendEntries consistency check for the first
        // log entry following the snapshot", the snapshot "also includes the latest configuration in the log as of
        // last included index" (section 7), and the sessions, or a retried command counts twice (thesis, 6.3).
        Some(match self.rules.snapshot.snapshot_contents {
            SnapshotContents::Full => take,
            SnapshotContents::LatestConfig => {
                let (at, latest) = self.configurations.latest();
                SnapshotRequest { configuration: Some((at.min(index), latest.clone())), ..take }
            }
            SnapshotContents::NoConfig => SnapshotRequest { configuration: None, ..take },
            SnapshotContents::NoSessions => SnapshotRequest { sessions: SnapshotSessions::LeftOut, ..take },
            SnapshotContents::NoTerm => SnapshotRequest { last: Position { index, term: 0 }, ..take },
        })
    }

    /// Records that this node's own snapshot is durable, and compacts the log.
    pub(super) fn snapshot_taken(&mut self, meta: SnapshotMeta) {
        let last = meta.id.last;
        self.snapshots.taking = None;
        // One from a leader may have overtaken it.
        if last.index > self.snapshots.index() {
            self.snapshots.latest = Some(meta);
            self.trace(EventKind::Snapshot(SnapshotState::Taken, last));
            self.compact_behind(last.index);
        }
        self.answer_snapshot_orders(&OrderOutcome::Done(Some(last.index)));
    }

    /// Records that taking a snapshot failed. The next attempt follows after the usual interval.
    pub(super) fn snapshot_not_taken(&mut self, reason: String) {
        self.snapshots.taking = None;
        self.answer_snapshot_orders(&OrderOutcome::Refused(reason));
    }

    fn answer_snapshot_orders(&mut self, outcome: &OrderOutcome) {
        for request in std::mem::take(&mut self.snapshots.orders) {
            self.out.ordered.push((request, outcome.clone()));
        }
    }

    /// Forgets what a snapshot that is not durable yet will cover.
    pub(super) fn compact_early(&mut self) {
        if let Some(index) = self.snapshots.early.take() {
            self.compact_behind(index);
        }
    }

    /// Forgets the log that a snapshot up to `index` covers, but for what late followers may still want.
    pub(super) fn compact_behind(&mut self, index: u64) {
        // This is a matter of cost: a follower that needs a forgotten entry needs the whole state instead, and if it takes
        // longer than the leader takes to forget again, it never catches up.
        let kept = index.saturating_sub(self.rules.snapshot.log_keep.0);
        // Entries that were not handed to the disk yet cannot be removed from it.
        let index = kept.min(self.kept_for_transfers(index)).min(self.durability.issued_index());
        if index <= self.log.base().index {
            return;
        }
        self.log.compact(index);
        self.configurations.compacted(index);
        self.durability.compacted(index);
        self.trace(EventKind::Snapshot(SnapshotState::Compacted, self.log.base()));
    }

    /// The index up to which the log may be compacted, at most `index`. Within limits, this keeps the entries
    /// that followers will need after the snapshots that they are being sent.
    fn kept_for_transfers(&self, index: u64) -> u64 {
        let transfers = self.leading.iter().flat_map(|leading| leading.progress.values());
        let oldest = transfers.filter_map(|progress| Some(progress.sending.as_ref()?.id.last.index)).min();
        let Some(oldest) = oldest else { return index };
        let mut bytes = 0;
        let fits = |entry: &&Entry| {
            bytes += entry.size_bytes();
            bytes <= KEPT_FOR_TRANSFERS_BYTES_MAX
        };
        let newest_first = self.log.range(oldest + 1, index).iter().rev();
        let kept = newest_first.take(KEPT_FOR_TRANSFERS_MAX).take_while(fits).count();
        index.saturating_sub(kept as u64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_state_is_written_when_the_log_has_outgrown_it() {
        let id = SnapshotId { last: Position::default(), checksum: 0 };
        let latest = Some(SnapshotMeta { id, size: 1000, configuration: None });
        let enough = SnapshotEvery::OUTGROWN_ENTRIES_MIN;
        let due = |latest: &Option<SnapshotMeta>, every, since, bytes| {
            Snapshots { latest: latest.clone(), bytes, ..Snapshots::default() }.due(every, since)
        };
        assert!(due(&None, SnapshotEvery::Outgrown, enough, 0), "the first one");
        assert!(!due(&None, SnapshotEvery::Outgrown, enough - 1, 5000), "too few entries");
        assert!(!due(&latest, SnapshotEvery::Outgrown, enough * 9, 3999), "small entries, a large state");
        assert!(due(&latest, SnapshotEvery::Outgrown, enough, 4000));
        assert!(due(&latest, SnapshotEvery::Entries(3), 3, 0));
        assert!(due(&latest, SnapshotEvery::Bytes(9), 1, 9));
        assert!(!due(&latest, SnapshotEvery::Off, u64::MAX, u64::MAX));
    }
}
