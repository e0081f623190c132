//! Voters without a state machine.
//!
//! Invariant: what a witness saves is the state machine, not the promise. An acknowledgement promises that a quorum that
//! elects a later leader will meet somebody who knows the entry, so a witness may forget at most what is in it.
//! A witness that becomes an ordinary voter, because it is removed and added again, makes its state from its log. Where it
//! has kept only hashes it cannot, and stops: the data then needs a new member under another id.
//! Its log becomes shorter by its leader's snapshots, which it keeps as they are: the state in them takes the place of the entries,
//! for itself and for the followers that it has to feed if it leads. A place in the log without a state would be enough for its promises and
//! would leave it with nothing to send.
//! References: the witness replicas of braft (pull request 398) and the log-only replicas of TiKV (RFC 106); section 5.4
//! of the paper for what an acknowledgement is worth.

use super::Raft;
use super::ids::{Micros, NodeId};
use super::log::Entry;
use super::message::AppendEntries;
use super::rules::Witness;
use super::snapshot_io::SnapshotMeta;
use super::trace::{EventKind, SnapshotState};

/// The error message for clients.
pub(super) const WITNESS_HAS_NO_STATE: &str = "this node is a witness and has no state; ask another node";

/// The way in which a node handles the entries that it receives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EntryRetention {
    /// The node keeps the entries and applies them.
    Everything,
    /// The node is a witness. It keeps as much as the rule `witness` says, and applies nothing.
    Log(Witness),
}

impl Raft {
    /// The data that the witnesses of this cluster keep.
    pub(super) fn witness(&self) -> Witness {
        // Correct rule: a voter acknowledges what is on its stable storage (figure 2 of the paper). A voter that forgets
        // index and term of an entry votes for a candidate that lacks it (section 5.4.1), and a voter that forgets its
        // contents cannot help anybody to get it back.
        self.rules.membership.witness
    }

    /// The data that this node keeps. A removed witness stays a witness until it is a member again.
    pub(super) fn retention(&self) -> EntryRetention {
        let configuration = self.configuration();
        let was_removed = !configuration.contains(self.id) && self.handed_out < self.applied;
        match self.witness() {
            Witness::None => EntryRetention::Everything,
            kind if configuration.is_witness(self.id) || was_removed => EntryRetention::Log(kind),
            _ => EntryRetention::Everything,
        }
    }

    /// Whether this node may lead as far as its contents are concerned, or why not.
    pub(super) fn has_what_leading_takes(&self) -> Result<(), &'static str> {
        let is_witness = self.retention() != EntryRetention::Everything;
        // Correct rule: a leader feeds the others from its log (section 5.3 of the paper). A witness that keeps all
        // of it can do that for a while, and hands leadership on to a node that can answer clients.
        if is_witness && !self.rules.membership.witness_can_lead {
            return Err("a witness may not lead, by the rule witness_can_lead");
        }
        if self.log.range(0, u64::MAX).iter().any(Entry::is_digest) {
            return Err("its log has lost the contents of some entries");
        }
        Ok(())
    }

    /// A leader's entries in the form in which this node stores them in its log.
    pub(super) fn as_kept(&self, entries: &[Entry]) -> Vec<Entry> {
        match self.retention() {
            EntryRetention::Log(Witness::LogMeta) => entries.iter().map(Entry::digest).collect(),
            EntryRetention::Everything | EntryRetention::Log(_) => entries.to_vec(),
        }
    }

    /// Whether this node is a witness that acknowledges entries without keeping them. If so, notes the last
    /// index of `append`.
    pub(super) fn only_promises(&mut self, append: &AppendEntries) -> bool {
        let forgets = self.retention() == EntryRetention::Log(Witness::VoteOnly);
        if forgets {
            self.promised = self.promised.max(append.prev_index + append.entries.len() as u64);
        }
        forgets
    }

    /// Whether this node is a witness whose last snapshot ends before `index`.
    pub(super) fn needs_state_up_to(&self, index: u64) -> bool {
        let keeps_a_log =
            matches!(self.retention(), EntryRetention::Log(Witness::LogMeta | Witness::LogFull));
        keeps_a_log && index > self.snapshots.index().max(self.handed_out)
    }

    /// On a witness: adopts a leader's durable snapshot of entries that it already has, and compacts its log.
    pub(super) fn keep_as_witness(&mut self, meta: SnapshotMeta) {
        let last = meta.id.last;
        // Should it become an ordinary voter, its state goes on from there.
        self.out.restore = Some(meta.id);
        self.handed_out = last.index;
        self.trace(EventKind::Snapshot(SnapshotState::Taken, last));
        self.snapshots.installed(meta);
        self.compact_behind(last.index);
    }

    /// The last index that this node claims to have.
    pub(super) fn claimed_last_index(&self) -> u64 {
        self.promised.max(self.log.last_index())
    }

    /// A witness that leads hands leadership to a voter with a state machine, as soon as one is there and has all that is
    /// committed; to another one if the last that was chosen did not take over.
    pub(super) fn hand_over_as_witness(&mut self, now: Micros) {
        let Some(leading) = self.leading.as_ref() else { return };
        if self.retention() == EntryRetention::Everything {
            return;
        }
        let configuration = self.configuration();
        let has_all = |node: &&NodeId| {
            let Some(progress) = leading.progress.get(node) else { return false };
            let is_there = now.millis_since(progress.heard) < self.election_timeout.range.min;
            is_there && progress.match_index >= self.commit && self.log.term(self.commit) == Some(self.term)
        };
        let keepers = configuration.voters().iter().filter(|&&node| !configuration.is_witness(node));
        let successor = keepers.filter(has_all).min_by_key(|&&node| self.transfers.was_missed_by(node));
        if let Some(&successor) = successor
            && self.transfers.target().is_none()
        {
            self.begin_transfer(now, successor, None);
        }
    }
}
