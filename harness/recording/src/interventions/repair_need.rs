//! Whether something has happened after which the store file lets the cluster wait for its operator.
//!
//! Nodes need not be away at the same instant, because one that has not yet rejoined keeps no cluster alive. raftcheck cannot always
//! see a rejoin, or whether a slow link has cost a node its place. Invariant: such a need is marked as uncertain, and the run then
//! neither passes nor fails.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::control::{ClusterControl, Endpoint, Link, ProcessState};
use director::player::Action;
use nemesis::target::Target;
use rundir::Nanos;
use script::model::StartExpect;
use stores::repair::RepairCause;
use stores::system::NodeId;

use crate::event_loop::EventLoop;
use crate::majority_watch::NodeState;
use crate::served::CallKind;

#[derive(Clone, Copy)]
pub(super) struct RepairNeed {
    pub(super) cause: RepairCause,
    pub(super) is_certain: bool,
}

impl EventLoop {
    /// The first cause of the store file that applies. A certain one comes before an uncertain one.
    pub(super) fn repair_need(&self) -> Option<RepairNeed> {
        let need = |&cause: &RepairCause| {
            let is_certain = match cause {
                RepairCause::AllDown => self.are_all_down()?,
                RepairCause::MajorityLost => self.is_majority_lost()?,
                RepairCause::DiskFull if self.was_a_disk_full() => true,
                _ => return None,
            };
            Some(RepairNeed { cause, is_certain })
        };
        self.facts.repair.causes.iter().filter_map(need).min_by_key(|need| !need.is_certain)
    }

    /// Whether the nodes may be giving up because they wait for their operator. A full disk is no reason for other nodes to exit.
    pub(crate) fn may_await_repair(&self) -> bool {
        let last_exit = self.cluster.nodes().into_iter().filter_map(|node| self.exits.last_exit(node)).max();
        let last_trouble = self.state.majority.troubled_at.values().copied().max();
        let since = last_exit.max(last_trouble);
        let is_down = since.is_some_and(|since| !self.state.served.since(since, None, CallKind::Write));
        is_down && self.repair_need().is_some_and(|need| need.cause != RepairCause::DiskFull)
    }

    /// The `recovery` of the store file, if this step starts nodes that need not answer, and that may be waiting for their operator.
    /// Such nodes would use up the whole `startup`, which has to cover the creation of a cluster.
    pub(crate) fn startup_before_repair(&self, action: &Action) -> Option<Duration> {
        let needs_no_answer = matches!(action, Action::Start { expect: StartExpect::Any, .. });
        // The exit of the last node may still be on its way to the event loop.
        let has_just_gone_down = || {
            self.facts.repair.causes.iter().any(|cause| *cause != RepairCause::DiskFull)
                && self
                    .repairable_nodes()
                    .iter()
                    .all(|node| self.cluster.process(*node) == ProcessState::Down)
        };
        self.facts.recovery.filter(|_| needs_no_answer && (self.may_await_repair() || has_just_gone_down()))
    }

    /// The members, without those that have been removed.
    pub(super) fn repairable_nodes(&self) -> Vec<NodeId> {
        let roster = self.members.roster();
        self.cluster.nodes().into_iter().filter(|node| !roster.is_removed(*node)).collect()
    }

    /// The members of each role.
    fn groups(&self) -> Vec<Vec<NodeId>> {
        let mut groups: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
        for node in self.repairable_nodes() {
            groups.entry(self.facts.role_of(node).map(|role| &role.name)).or_default().push(node);
        }
        groups.into_values().collect()
    }

    /// Whether the node has exited, and has acknowledged no write since.
    fn may_have_left(&self, node: NodeId) -> bool {
        self.exits.last_exit(node).is_some_and(|exit| !self.state.served.since(exit, node, CallKind::Write))
    }

    /// A node that was ready while the others took writes has probably rejoined, but `ready` may succeed before that.
    fn has_left(&self, node: NodeId) -> bool {
        let ready_since = self.state.ready_since.get(&node);
        self.may_have_left(node)
            && ready_since.is_none_or(|ready| !self.state.served.since(*ready, None, CallKind::Write))
    }

    /// `None` if not, and otherwise whether that is certain.
    fn are_all_down(&self) -> Option<bool> {
        let groups = self.groups();
        let is_true_of_a_group = |test: fn(&Self, NodeId) -> bool| {
            groups.iter().any(|group| group.iter().all(|node| test(self, *node)))
        };
        if is_true_of_a_group(Self::may_have_left) { Some(is_true_of_a_group(Self::has_left)) } else { None }
    }

    /// `None` if not, and otherwise whether that is certain.
    fn is_majority_lost(&self) -> Option<bool> {
        let (watch, served) = (&self.state.majority, &self.state.served);
        if watch.lost_at.is_some_and(|lost| !served.since(lost, None, CallKind::Write)) {
            return Some(true);
        }
        let may_be_away = |node: &&NodeId| {
            self.may_have_left(**node)
                || watch.troubled_at.get(node).is_some_and(|at| !served.since(*at, **node, CallKind::Write))
        };
        let lacks_majority =
            |group: &Vec<NodeId>| 2 * group.iter().filter(may_be_away).count() >= group.len();
        if self.groups().iter().any(lacks_majority) { Some(false) } else { None }
    }

    fn was_a_disk_full(&self) -> bool {
        let disks = self.cluster.nodes().into_iter().filter_map(|node| self.cluster.disk(node));
        disks.into_iter().any(|disk| disk.stats.no_space > 0)
    }

    /// Samples who can reach a majority, if the repair depends on that.
    pub(crate) fn watch_majority(&mut self, now: Nanos) {
        if !self.facts.repair.causes.contains(&RepairCause::MajorityLost) {
            return;
        }
        let faults = self.faults.nemesis.active();
        let of_nodes = faults.iter().filter(|fault| !matches!(fault.target, Target::Links(_)));
        let aimed_at = Vec::from_iter(of_nodes.flat_map(|fault| fault.target.aimed_at()));
        let state = |node: NodeId| {
            if self.cluster.process(node) != ProcessState::Running || self.has_left(node) {
                NodeState::Away
            } else if aimed_at.contains(&node) {
                NodeState::UnderFault
            } else {
                NodeState::Fine
            }
        };
        let states =
            |group: Vec<NodeId>| BTreeMap::from_iter(group.into_iter().map(|node| (node, state(node))));
        let rule =
            |from, to| self.cluster.link(Link { from: Endpoint::Node(from), to: Endpoint::Node(to) }).0;
        for group in Vec::from_iter(self.groups().into_iter().map(states)) {
            self.state.majority.sample(now, &group, rule);
        }
    }
}
