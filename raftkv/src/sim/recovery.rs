//! The end of a run: all faults are healed, and the cluster has to work again.
//!
//! Invariant: what is demanded holds for every cluster that keeps the correct rules: it takes a write, and all its members
//! end with the same log.

use std::cmp::Reverse;

use super::disk::Crash;
use super::invariants::Invariant;
use super::network;
use super::world::{SimEvent, World};
use crate::raft::Raft;
use crate::raft::control::{AdminCommand, Timer};
use crate::raft::io::{DiskSpace, Input, Micros};
use crate::raft::rules::PreVote;
use crate::raft::trace::Role;

/// After the faults the cluster gets this long to converge.
const RECOVERY_MS: u64 = 8_000;
/// The time that each node gets to win an election. A healed network needs less, even if nodes batch their
/// inputs.
const TURN_MS: u64 = 100;

impl World {
    /// Heals all faults and waits until a write was acknowledged and all nodes have applied the same.
    pub(super) fn demand_progress(&mut self) {
        self.network.heal();
        self.pattern_state.calm_down();
        self.report.shape.slow_disk = None;
        self.report.shape.echo_us_max = 0;
        self.report.shape.overtaken_us_max = 0;
        self.report.shape.votes_us_max = 0;
        self.report.shape.loss_permille = 0;
        self.report.shape.straggler_permille = 0;
        // A healed network keeps messages in order, as the connections of real nodes do.
        self.report.shape.latency_us_max = network::LATENCY_US_MIN;
        self.report.shape.fsync_us_max = self.report.shape.fsync_us_max.min(2_000);
        self.queue.retain(|Reverse(scheduled)| {
            !matches!(
                scheduled.event,
                SimEvent::Fault
                    | SimEvent::Desert { .. }
                    | SimEvent::PatternAction(_)
                    | SimEvent::Change
                    | SimEvent::Restart(_)
                    | SimEvent::Room(_)
            )
        });
        for id in self.ids() {
            let now = self.now;
            self.node(id).clocks.wake(now);
            self.node(id).disk.heal();
            self.start(id);
            self.node(id).paused_until = Micros(0);
            self.step(id, Input::Disk(DiskSpace::Free));
        }
        let writes = self.report.writes;
        if self.members.coming().is_some() {
            // Changes that were begun come to their end first.
            self.queue.retain(|Reverse(scheduled)| !matches!(scheduled.event, SimEvent::Operation));
            self.run_until(self.now.plus_millis(1_500), |_| false);
            self.schedule(0, SimEvent::Operation);
        }
        self.tidy = true;
        self.switch_off_the_gone();
        let mut works = self.works_again(writes);
        if !works && self.talks_past_a_candidate() {
            self.elect_in_turn();
            self.schedule(0, SimEvent::Operation);
            works = self.works_again(writes);
        }
        if self.report.finding.is_none() && !works {
            let statuses = self.nodes.iter().filter_map(|node| node.raft.as_ref()).map(Raft::status);
            let states: Vec<String> = statuses
                .map(|s| format!("{} {} term {} commit {}/{}", s.id, s.role, s.term, s.commit, s.last_index))
                .collect();
            let detail = format!(
                "{RECOVERY_MS} ms after healing: {}; {}",
                states.join("; "),
                self.members.agreed_upon()
            );
            self.found(Invariant::Progress, detail);
        }
    }

    /// Whether clients have more than this many writes acknowledged in time, and all nodes reach the same index after them.
    fn works_again(&mut self, writes: u64) -> bool {
        let end = self.now.plus_millis(RECOVERY_MS);
        self.run_until(end, |world| world.report.writes > writes);
        // Clients stop, so that all nodes can reach the same index.
        self.queue.retain(|Reverse(scheduled)| !matches!(scheduled.event, SimEvent::Operation));
        self.run_until(end, |world| world.has_converged());
        self.report.writes > writes && self.has_converged()
    }

    /// Whether there is no leader, and a lagging candidate's old configuration lacks a node that needs the
    /// candidate's vote. Without pre-vote, the candidate votes for itself in every term, and the other node
    /// learns of a term only from a refusal. Only chance ends that, because the paper's protocol gives no
    /// time bound (`split_vote_across_configurations`).
    fn talks_past_a_candidate(&self) -> bool {
        let running = || self.nodes.iter().filter_map(|node| node.raft.as_ref());
        let is_passed_over = |candidate: &Raft| {
            let asks = |node| candidate.configuration().is_voter(node);
            let id = candidate.status().id;
            running().any(|other| other.configuration().is_voter(id) && !asks(other.status().id))
        };
        self.rules.vote.pre_vote == PreVote::Off
            && self.leaders().is_empty()
            && running().any(|raft| raft.role() == Role::Candidate && is_passed_over(raft))
    }

    /// Takes chance out of elections: nobody stands but one after the other, each twice. A node that can win does so the second time
    /// at the latest, since it has learned of the latest term the first time, and nobody else has stood since.
    fn elect_in_turn(&mut self) {
        self.order_all(AdminCommand::Timer(Timer::Manual));
        for id in self.ids().into_iter().flat_map(|id| [id, id]) {
            if self.leaders().is_empty() {
                self.order(id, AdminCommand::Campaign);
                self.run_until(self.now.plus_millis(TURN_MS), |world| !world.leaders().is_empty());
            }
        }
        self.order_all(AdminCommand::Timer(Timer::Armed));
    }

    fn order_all(&mut self, order: AdminCommand) {
        for id in self.ids() {
            self.order(id, order.clone());
        }
    }

    pub(super) fn has_converged(&self) -> bool {
        let needed = self.ids().into_iter().filter(|&id| self.members.needs(id));
        let mut states = needed.map(|id| {
            let node = &self.nodes[id.0 as usize - 1];
            let raft = node.raft.as_ref()?;
            let last = raft.log().last_index();
            let applied = if self.members.applies(id, &self.rules) { node.applied } else { last };
            Some((last, raft.log().last_term(), applied))
        });
        let Some(Some(first)) = states.next() else { return false };
        first.0 == first.2 && states.all(|state| state == Some(first))
    }

    /// Switches off who is no member any more.
    pub(super) fn switch_off_the_gone(&mut self) {
        let running = self.nodes.iter().filter_map(|node| node.raft.as_ref());
        for id in self.members.gone(&self.ids(), running) {
            self.crash(id, Crash::Process);
        }
    }
}
