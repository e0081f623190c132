//! Commits entries, and hands them out to be applied.
//!
//! Invariant: the commit index never falls, and every entry up to it is handed out exactly once and in order.
//! That the log still holds those entries is true under the correct rules and not assumed under others.
//! References: sections 5.3 and 5.4.2 of the paper, figure 8; section 10.2.1 of the thesis for a leader's own copy.

use super::Raft;
use super::ids::NodeId;
use super::replication::RequestKind;
use super::rules::{AckAt, ApplyAt, FollowerCommit, LeaderCountsSelf, MatchOrder};
use super::trace::{CommitEvent, EventKind};
use super::witness::EntryRetention;

impl Raft {
    /// On a leader: raises the commit index to what a majority has.
    pub(super) fn commit_what_a_quorum_has(&mut self) {
        let Some(leading) = &self.leading else { return };
        // Correct rule: a leader may write its own log in parallel with its followers, if it counts itself
        // only when its own write is durable (thesis, section 10.2.1).
        let own = match self.rules.commit.leader_counts_self {
            LeaderCountsSelf::AfterFsync => self.durability.durable_index(),
            LeaderCountsSelf::Immediately => self.log.last_index(),
        };
        let match_index = self.of_members(leading, own, 0, |progress| progress.match_index);
        // Correct rule: "a majority of matchIndex[i] >= N" (figure 2).
        let index = match self.rules.commit.match_order {
            MatchOrder::Sorted => self.replicated(match_index),
            MatchOrder::OnePass => middle_after_one_pass(
                self.configuration().all_voters().into_iter().map(match_index).collect(),
            ),
        };
        let Some(index) = index else { return };
        if index <= self.commit || !self.may_commit_by_counting(index) {
            return;
        }
        let has_it = |&node: &NodeId| match_index(node) >= index;
        let acks = self.configuration().all_voters().into_iter().filter(has_it).collect();
        self.raise_commit(index, Some(acks));
    }

    /// Whether a majority of copies makes the entry at `index` committed.
    fn may_commit_by_counting(&self, index: u64) -> bool {
        let of_current_term = self.log.term(index) == Some(self.term);
        // Correct rule: "only log entries from the leader's current term are committed by counting
        // replicas" (section 5.4.2); an older entry on a majority can still be overwritten, figure 8.
        of_current_term || !self.rules.commit.commit_only_current_term
    }

    /// Raises the commit index to `index`, if that is higher and the log reaches so far.
    pub(super) fn raise_commit(&mut self, index: u64, acks: Option<Vec<NodeId>>) {
        let Some(entry_term) = self.log.term(index) else { return };
        if index > self.commit {
            let before = std::mem::replace(&mut self.commit, index);
            self.trace(EventKind::Commit(CommitEvent { index, entry_term, acks }));
            self.configurations_committed(before);
        }
    }

    /// On a follower: takes the commit index that came with entries.
    pub(super) fn follow_commit(&mut self, index: u64) {
        // Correct rule: only "if leaderCommit > commitIndex" (figure 2). A late message, or a new leader, may know less.
        if self.rules.commit.follower_commit == FollowerCommit::AsTold
            && index < self.commit
            && let Some(entry_term) = self.log.term(index)
        {
            self.commit = index;
            self.trace(EventKind::Commit(CommitEvent { index, entry_term, acks: None }));
        }
        self.raise_commit(index, None);
    }

    /// Up to where the log may be applied.
    fn may_be_applied(&self) -> u64 {
        // Correct rule: "if commitIndex > lastApplied: apply log[lastApplied]" (figure 2 of the paper, rules for all servers):
        // what is not committed may still be replaced, and a state machine cannot take back what it has done.
        match self.rules.commit.apply_at {
            ApplyAt::Commit => self.commit,
            ApplyAt::Append => self.log.last_index(),
        }
    }

    /// Whether entries are waiting to be applied, so that another step is needed even without input.
    pub(super) fn has_more_to_apply(&self) -> bool {
        !self.log.range(self.applied + 1, self.may_be_applied()).is_empty()
    }

    /// Hands out what is to be applied, with the requests that it answers.
    pub(super) fn hand_out_committed(&mut self) {
        let retention = self.retention();
        let entries = self.log.range(self.applied + 1, self.may_be_applied());
        let entries = &entries[..entries.len().min(self.apply_max)];
        if let Some(last) = entries.last() {
            self.applied = last.index;
            if let Some(leading) = &mut self.leading {
                leading.committed(entries, self.term);
            }
        }
        self.out.commit = self.commit;
        if retention != EntryRetention::Everything {
            return;
        }
        self.hand_out_applied();
        self.acknowledge_early();
        self.answer_open();
    }

    /// Hands the state machine all entries up to `applied` that it lacks. On a former witness, these include
    /// the entries that it skipped. They are still in the log, because a witness compacts only up to a
    /// snapshot whose state it has.
    fn hand_out_applied(&mut self) {
        let entries = self.log.range(self.handed_out + 1, self.applied).to_vec();
        let Some(last) = entries.last() else { return };
        if let Some(gap) = entries.iter().find(|entry| entry.is_digest()) {
            self.out.halt = Some(format!(
                "this node was a witness and has kept no more than a hash of entry {}: it cannot bring its state up to date. \
                 Remove it from the cluster and add a new member under another id",
                gap.index
            ));
            return;
        }
        self.handed_out = last.index;
        self.snapshots.applied(&entries);
        self.trace_entries(EventKind::Apply, &entries);
        if self.out.apply.is_empty() {
            self.out.apply = entries;
        } else {
            self.out.apply.extend(entries);
        }
    }

    /// Answers writes that are not committed, as far as the rules want it.
    fn acknowledge_early(&mut self) {
        let Some(leading) = &mut self.leading else { return };
        // Correct rule: "when the entry has been safely replicated, the leader applies the entry to its state machine and
        // returns the result of that execution to the client" (section 5.3 of the paper). Before that, another leader may be
        // elected without it.
        let safe = match self.rules.commit.ack_at {
            AckAt::Commit => return,
            AckAt::LocalAppend => self.durability.durable_index(),
            AckAt::FirstAck => leading.progress.values().map(|peer| peer.match_index).max().unwrap_or(0),
        };
        let from = leading.open.partition_point(|open| open.index <= leading.acknowledged.max(self.applied));
        let early = leading.open.range(from..).take_while(|open| open.index <= safe);
        let writes = early.filter(|open| open.kind == RequestKind::Proposal);
        self.out.acknowledged.extend(writes.map(|open| (open.request, open.index)));
        leading.acknowledged = leading.acknowledged.max(safe);
    }

    /// Answers the pending requests whose index is committed and applied. The index is enough to identify
    /// them, because a leader never replaces its own entries.
    fn answer_open(&mut self) {
        let Some(leading) = &mut self.leading else { return };
        let done = self.applied.min(self.commit);
        let mut reads = Vec::new();
        while let Some(open) = leading.open.front().copied()
            && open.index <= done
        {
            leading.open.pop_front();
            match open.kind {
                RequestKind::Proposal => self.out.applied.push((open.request, open.index)),
                RequestKind::Read => reads.push((open.request, open.index)),
            }
        }
        for (request, index) in reads {
            self.answer_read(request, "log", index);
        }
    }
}

/// The value in the middle after one pass of swaps. That is the median only if at most one value stood too early.
fn middle_after_one_pass(mut values: Vec<u64>) -> Option<u64> {
    for at in 1..values.len() {
        if values[at - 1] > values[at] {
            values.swap(at - 1, at);
        }
    }
    values.get(values.len().checked_sub(1)? / 2).copied()
}
