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

/// A leader offers its place again after this many of the longest election timeouts.
const OFFER_EVERY_TIMEOUTS: u64 = 10;
/// The pause doubles with each offer that led to nothing, this many times at most: to three minutes with the default timeouts.
const DOUBLINGS_MAX: u32 = 6;

/// The record of how a node has given way to nodes with a higher priority.
#[derive(Clone, Copy, Debug)]
pub(super) struct PriorityState {
    /// Election timeouts that it let pass since it last heard of a leader.
    passed: usize,
    /// When it offers its place next, if it leads.
    next_offer: Micros,
    /// How often it has done so since one that is preferred to it led.
    offers: u32,
}

impl PriorityState {
    /// A node that starts at `now`.
    pub(super) fn new(now: Micros) -> Self {
        Self { passed: 0, next_offer: now, offers: 0 }
    }
}

impl Raft {
    /// How much `node` should lead.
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

    /// `leader` was heard, so the preferred node had its chance; and if it is preferred itself, it can win.
    pub(super) fn reset_priority_state(&mut self, now: Micros, leader: NodeId) {
        self.priority_state.passed = 0;
        if self.priority(leader) > self.priority(self.id) {
            self.priority_state = PriorityState::new(now);
        }
    }

    /// This node begins to lead. Others get the time to be heard before it looks for a better one. A node that could not win from it
    /// before may have deposed it by trying, so that changes nothing about the wait.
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
