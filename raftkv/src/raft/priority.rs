//! Which voters lead if they can.
//!
//! Invariant: a priority decides who asks for votes first and to whom a leader offers its place, never who may win:
//! votes are given by the rules of `election` alone. Every wait is finite, so a preferred node that is down, or that
//! lags, delays a failover and never prevents it. An offer stops the leader's work for a moment, so one that nobody can make use
//! of is repeated ever more rarely.
//! Deliberately without a priority that keeps a node from leading for ever: that is what learners and witnesses are for.
//! Reference: the priority elections of SOFAJRaft, where a node below the target priority lets an election timeout pass
//! and then lowers the target; section 3.10 of the thesis for a leader that hands over to a server that is more suitable.

use super::Raft;
use super::ids::{Micros, NodeId};

/// A leader retries the transfer to a voter of higher priority after this many of the longest election
/// timeouts.
const OFFER_EVERY_TIMEOUTS: u64 = 10;
/// The pause doubles with each offer that led to nothing, this many times at most: to three minutes with the default timeouts.
const DOUBLINGS_MAX: u32 = 6;

/// The record of how a node has given way to nodes with a higher priority.
#[derive(Clone, Copy, Debug)]
pub(super) struct PriorityState {
    /// How many election timeouts this node has let pass since it last heard from a leader.
    passed: usize,
    /// The earliest time at which this node, as leader, tries to transfer leadership to a preferred voter.
    next_offer: Micros,
    /// How many transfers this node has tried since a node of higher priority last led.
    offers: u32,
}

impl PriorityState {
    /// A node that starts at `now`.
    pub(super) fn new(now: Micros) -> Self {
        Self { passed: 0, next_offer: now, offers: 0 }
    }
}

impl Raft {
    /// The election priority of `node`. Higher values are preferred.
    pub(super) fn priority(&self, node: NodeId) -> i32 {
        // Nothing depends on it but time (see above), so every value is honest.
        self.rules.vote.election_priority.of(node)
    }

    /// Whether this node lets an election timeout pass for others: one for each voter that is preferred to it.
    pub(super) fn gives_way(&mut self) -> bool {
        let own = self.priority(self.id);
        let preferred =
            self.configuration().voters().iter().filter(|&&node| self.priority(node) > own).count();
        let gives_way = self.priority_state.passed < preferred;
        self.priority_state.passed += usize::from(gives_way);
        gives_way
    }

    /// Resets the count of skipped timeouts when `leader` is heard. If that leader has a higher priority than
    /// this node, the backoff of transfers is reset too.
    pub(super) fn reset_priority_state(&mut self, now: Micros, leader: NodeId) {
        self.priority_state.passed = 0;
        if self.priority(leader) > self.priority(self.id) {
            self.priority_state = PriorityState::new(now);
        }
    }

    /// Delays a new leader's first transfer by an election timeout, so that it hears from its followers
    /// first. A longer backoff stays, because a failed transfer may itself have caused this election.
    pub(super) fn postpone_offer(&mut self, now: Micros) {
        self.priority_state.next_offer =
            self.priority_state.next_offer.max(now.plus_millis(self.election_timeout.range.max));
    }

    /// A leader hands over to a voter that is preferred to it and has everything that is committed, once it knows how much
    /// that is.
    pub(super) fn offer_leadership(&mut self, now: Micros) {
        let Some(leading) = &self.leading else { return };
        let has_committed = self.log.term(self.commit) == Some(self.term);
        if !has_committed || now < self.priority_state.next_offer || self.transfers.target().is_some() {
            return;
        }
        let own = self.priority(self.id);
        let suitable = |&node: &NodeId| {
            let progress = leading.progress.get(&node)?;
            let fresh = now.millis_since(progress.heard) < self.election_timeout.range.min;
            let preferred = self.priority(node) > own;
            let suits = preferred && fresh && progress.match_index >= self.commit;
            suits.then_some((!self.transfers.was_missed_by(node), self.priority(node), node))
        };
        let Some((_, _, target)) = self.configuration().voters().iter().filter_map(suitable).max() else {
            return;
        };
        let timeouts = OFFER_EVERY_TIMEOUTS << self.priority_state.offers.min(DOUBLINGS_MAX);
        self.priority_state.next_offer = now.plus_millis(timeouts * self.election_timeout.range.max);
        self.priority_state.offers += 1;
        self.begin_transfer(now, target, None);
    }
}
