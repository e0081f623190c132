//! The membership of a run: changes of the members, in some of the seeds, and who is asked for in the end.
//!
//! Invariant: everything random comes from a generator of its own, so that a run without changes is the same as it would
//! be without this file.
//! Deliberately without invariants of its own: two leaders in a term and lost commits show in [`super::invariants`],
//! whatever the configuration.

use std::collections::BTreeSet;
use std::fmt;

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::fault_patterns::FaultPattern;
use super::world::{SimEvent, World};
use crate::raft::Raft;
use crate::raft::control::{AdminCommand, MemberKind, MembershipChange};
use crate::raft::io::NodeId;
use crate::raft::quorum::Configuration;
use crate::raft::rules::{ConfigEffective, Membership, RuleValue, Rules, Witness};
use crate::raft::trace::{ConfigState, EventKind, RaftEvent};

/// The drawn changes of members for a run.
#[derive(Clone, Debug, PartialEq)]
pub struct MembershipPlan {
    /// Nodes that are not among the first members.
    pub spares: u16,
    /// The mean time between orders to change the members, in milliseconds.
    pub every_ms: u64,
    /// How the members change: the rule `membership`, drawn if it was the default.
    pub way: Membership,
    /// Whether new members learn first: the rule `learners`, drawn if it was the default.
    pub learners: bool,
}

impl fmt::Display for MembershipPlan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} more nodes, an order to change the members every {} ms, membership={}, learners={}",
            self.spares,
            self.every_ms,
            self.way.text(),
            self.learners
        )
    }
}

/// The members of a run.
pub(super) struct Members {
    random: ChaCha8Rng,
    first: Configuration,
    coming: Option<MembershipPlan>,
    /// The latest configuration that a node knew to be committed.
    agreed: (u64, Configuration),
}

impl Members {
    /// Draws who comes and goes in a cluster of `nodes`. Rules of which every value is safe are drawn with it.
    pub(super) fn draw(seed: u64, nodes: u16, pattern: FaultPattern, rules: &mut Rules) -> Self {
        let mut random = ChaCha8Rng::seed_from_u64(seed ^ 0x6d65_6d62_6572_7321);
        let has_witness = rules.membership.witness != Witness::None;
        // A smaller cluster could never have such a quorum, or would have nobody but its witness.
        let least = rules.membership.quorum.largest().max(if has_witness { 3 } else { 1 });
        let nodes = nodes.max(least as u16);
        let mut first = Configuration::new((1..=nodes).map(NodeId).collect());
        if has_witness {
            first = first.with_witness(NodeId(nodes));
        }
        let every_ms = [0, 0, 0, 15, 60, 200][random.random_range(0..6)];
        let is_about_members = pattern == FaultPattern::Members;
        // In the fault pattern for members, most orders come during elections.
        let every_ms = if is_about_members { every_ms.max(60) * 5 } else { every_ms };
        let coming = (every_ms > 0 && !has_witness).then(|| {
            // Clusters of even size have changes whose majorities do not meet (Ongaro, 2015).
            let sizes = if is_about_members { [nodes, 4, 4, 4, 4] } else { [nodes, nodes, 2, 4, 4] };
            let size = sizes[random.random_range(0..5)].max(least as u16);
            first = Configuration::new((1..=size).map(NodeId).collect());
            if rules.membership.membership == Membership::Single
                && random.random_range(0..if is_about_members { 4 } else { 2 }) == 0
            {
                rules.membership.membership = Membership::Joint;
            }
            rules.membership.learners &= random.random_range(0..3) > if is_about_members { 1 } else { 0 };
            let way = rules.membership.membership;
            let learners = rules.membership.learners;
            MembershipPlan { spares: random.random_range(1..=2), every_ms, way, learners }
        });
        Self { random, agreed: (0, first.clone()), first, coming }
    }

    /// How many members there are at first.
    pub(super) fn first(&self) -> u16 {
        self.first.voters().len() as u16
    }

    /// The plan that was drawn; `None` in a run without changes.
    pub(super) fn coming(&self) -> Option<&MembershipPlan> {
        self.coming.as_ref()
    }

    /// The configuration that `node` is given before it has a log.
    pub(super) fn initial(&self, node: NodeId) -> Configuration {
        if self.first.contains(node) { self.first.clone() } else { Configuration::default() }
    }

    /// The time until the next order, if there is one.
    pub(super) fn pause_us(&mut self) -> Option<u64> {
        let mean = self.coming.as_ref()?.every_ms * 1_000;
        Some(self.random.random_range(0..=2 * mean))
    }

    /// Whether the network is divided just before an order.
    pub(super) fn divides(&mut self) -> bool {
        self.random.random_range(0..5) == 0
    }

    /// Draws a change to request from a leader whose configuration is `latest`.
    pub(super) fn draw_change(&mut self, latest: &Configuration, all: &[NodeId]) -> MembershipChange {
        let mut any = |nodes: &[NodeId]| nodes[self.random.random_range(0..nodes.len())];
        let strangers: Vec<NodeId> = all.iter().copied().filter(|&node| !latest.contains(node)).collect();
        let one = any(all);
        let member = any(&latest.members());
        match self.random.random_range(0..10) {
            0..3 if !strangers.is_empty() => {
                let node = strangers[self.random.random_range(0..strangers.len())];
                MembershipChange::Add { node, address: String::new(), part: MemberKind::Voter }
            }
            3 if !strangers.is_empty() => {
                let node = strangers[self.random.random_range(0..strangers.len())];
                MembershipChange::Add { node, address: String::new(), part: MemberKind::Learner }
            }
            4 if !latest.learners().is_empty() => MembershipChange::Promote(latest.learners()[0]),
            0..9 if latest.voters().len() > 1 => MembershipChange::Remove(member),
            _ => {
                let mut voters: Vec<NodeId> =
                    all.iter().copied().filter(|_| self.random.random_range(0..2) == 0).collect();
                voters.push(one);
                MembershipChange::Replace(voters.into_iter().map(|node| (node, None)).collect())
            }
        }
    }

    /// Takes notice of what a node traced.
    pub(super) fn saw(&mut self, events: &[RaftEvent]) {
        for event in events {
            if let EventKind::Config(config) = &event.kind
                && config.state == ConfigState::Commit
                && config.index >= self.agreed.0
            {
                self.agreed = (config.index, config.configuration.clone());
            }
        }
    }

    /// The last members, for messages.
    pub(super) fn agreed_upon(&self) -> String {
        let names: Vec<String> = self.agreed.1.members().iter().map(NodeId::to_string).collect();
        format!("configuration {} of {}", self.agreed.0, names.join(" "))
    }

    /// Whether `node` has to have everything in the end.
    pub(super) fn needs(&self, node: NodeId) -> bool {
        self.agreed.1.contains(node)
    }

    /// Whether `node` must also have applied all entries at the end. A witness need not.
    pub(super) fn applies(&self, node: NodeId, rules: &Rules) -> bool {
        rules.membership.witness == Witness::None || !self.agreed.1.is_witness(node)
    }

    /// The removed nodes that an operator would switch off. They are neither in the last committed
    /// configuration, nor in the latest configuration of a node that has reached it. If configurations take
    /// effect when they are applied, the voters of a lagging member's configuration stay too: in a cluster of
    /// two, one node cannot lead alone until it knows that the other is removed.
    pub(super) fn gone<'a>(&self, all: &[NodeId], running: impl Iterator<Item = &'a Raft>) -> Vec<NodeId> {
        let mut named = BTreeSet::new();
        for raft in running {
            if raft.status().config_index >= self.agreed.0 {
                named.extend(raft.latest().members());
            } else if raft.rules().membership.config_effective == ConfigEffective::OnApply
                && self.needs(raft.status().id)
            {
                named.extend(raft.configuration().all_voters());
            }
        }
        let wanted = |node: NodeId| self.needs(node) || named.contains(&node);
        all.iter().copied().filter(|&node| self.coming.is_some() && !wanted(node)).collect()
    }
}

impl World {
    pub(super) fn schedule_change(&mut self) {
        if let Some(pause) = self.members.pause_us() {
            self.schedule(pause, SimEvent::Change);
        }
    }

    pub(super) fn begin_change(&mut self) {
        self.schedule_change();
        let leaders = self.leaders();
        let Some(leader) = self.any(&leaders) else { return };
        if self.members.divides() {
            self.split();
        }
        self.order_change(leader);
    }

    /// Asks a node to change the members, in whichever way is drawn.
    pub(super) fn order_change(&mut self, leader: NodeId) {
        let ids = self.ids();
        let Some(raft) = &self.nodes[leader.0 as usize - 1].raft else { return };
        if raft.latest().is_empty() {
            return;
        }
        let latest = raft.latest().clone();
        let change = self.members.draw_change(&latest, &ids);
        self.order(leader, AdminCommand::Change(change));
    }
}
