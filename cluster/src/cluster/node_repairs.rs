//! The operator's step for one node, after its restart or after it was deposed.
//!
//! It runs beside the faults, as an operator's automation would. Invariant: a step runs only after the event that the store file
//! names, so it hides no other failure of a node. Views are samples and may miss a short reign. A node that stays unready after a
//! change of the leader therefore gets the step too, but that is recorded as uncertain.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use stores::error::ControlError;
use stores::repair::{NodeRepairCause, NodeRepairFacts};
use stores::system::{NodeId, Role, View};

use super::Cluster;
use super::node::NodeHost;
use crate::control::ClusterControl;
use crate::links::{Endpoint, Link, LinkRule};
use crate::process_state::{NodeSignal, ProcessState};
use crate::running_clock::RunningInstant;
use crate::start::StartAs;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const ANSWER_LIMIT: Duration = Duration::from_millis(500);
/// The pause before a step that has failed is sent again.
const RETRY_AFTER: Duration = Duration::from_millis(400);
/// How long a former leader must have been connected, so that it has heard of its successor.
const NEWS_DELAY: Duration = Duration::from_secs(1);
/// How long a connected node must have been unready before it gets a step without a known deposition.
const UNREADY_MIN: Duration = Duration::from_secs(3);
const STOP_GRACE: Duration = Duration::from_secs(30);

/// One step that was sent to a node.
#[derive(Clone, Debug)]
pub struct NodeRepair {
    pub node: NodeId,
    pub cause: NodeRepairCause,
    /// When its cause was seen.
    pub caused_at: Instant,
    pub is_cause_certain: bool,
    /// The error of the last attempt, unless one has succeeded.
    pub error: Option<String>,
}

/// A role and a shard.
pub(super) type Group = (Option<String>, Option<String>);

/// Follows who leads one group of nodes.
#[derive(Debug, Default)]
pub(super) struct Succession {
    leader: Option<(NodeId, Option<u64>)>,
    /// The nodes whose last view said that they lead. A node that exits or falls silent keeps its role.
    claimants: BTreeSet<NodeId>,
    /// When each former leader was replaced.
    deposed: BTreeMap<NodeId, Instant>,
    last_change: Option<Instant>,
}

impl Succession {
    fn note(&mut self, node: NodeId, view: &View, now: Instant) {
        match view.role {
            Some(Role::Leader) => {}
            Some(_) => {
                self.claimants.remove(&node);
                return;
            }
            None => return,
        }
        let is_new_claim = self.claimants.insert(node);
        if let Some((former, term)) = self.leader.filter(|(former, _)| *former != node) {
            let is_later = if view.term == term { is_new_claim } else { view.term > term };
            if !is_later && self.claimants.contains(&former) {
                return;
            }
            self.deposed.insert(former, now);
            self.last_change = Some(now);
        }
        self.deposed.remove(&node);
        self.leader = Some((node, view.term));
    }
}

/// What the operator knows of one node.
#[derive(Default)]
struct Attendant {
    /// The last start of the node that needs no more step.
    settled_start: usize,
    connected_since: Option<RunningInstant>,
    /// The last start in which the node was ready, and since when it has been unready while it was connected.
    ready_in_start: usize,
    unready_since: Option<RunningInstant>,
    /// The deposition for which the node has had its step.
    deposition: Option<Instant>,
    /// The last change of the leader after which it has had a further step, because it stayed unready.
    answered_change: Option<Instant>,
}

/// Looks after one node until the cluster stops. `settled_start` is 0 if its first start has the files of an earlier cluster.
pub(super) async fn attend(cluster: Weak<Cluster>, node: NodeId, settled_start: usize) {
    let mut attendant = Attendant { settled_start, ..Attendant::default() };
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let is_going = |cluster: &std::sync::Arc<Cluster>| !cluster.exits.stopping.load(Ordering::SeqCst);
        let Some(cluster) = cluster.upgrade().filter(is_going) else { return };
        let Ok(host) = cluster.node(node) else { return };
        for &repair in cluster.system.facts().role_of(node).map_or(&[][..], |role| &role.node_repairs) {
            match repair.cause {
                NodeRepairCause::Restart => attendant.after_restart(&cluster, host, repair).await,
                NodeRepairCause::Deposed => attendant.after_deposition(&cluster, host, repair).await,
            }
        }
    }
}

impl Attendant {
    async fn after_restart(&mut self, cluster: &Cluster, host: &NodeHost, repair: NodeRepairFacts) {
        let (node, start) = (host.host(), host.starts());
        if start > self.settled_start && cluster.is_at_work(node) && !cluster.listens(node).is_empty() {
            let (caused_at, is_cause_certain) = (Instant::now(), true);
            let step = NodeRepair { node, cause: repair.cause, caused_at, is_cause_certain, error: None };
            if cluster.carry_out(host, repair, step).await {
                // The start that ends such a step needs no further one.
                self.settled_start = start + usize::from(repair.stops_node);
            }
        }
    }

    async fn after_deposition(&mut self, cluster: &Cluster, host: &NodeHost, repair: NodeRepairFacts) {
        let (node, start) = (host.host(), host.starts());
        let view = if cluster.is_at_work(node) { cluster.observe(node, ANSWER_LIMIT).await } else { None };
        let (deposed_at, last_change) = {
            let mut successions = cluster.successions.lock();
            let role = cluster.system.facts().role_of(node).map(|role| role.name.clone());
            let succession = successions.entry((role, cluster.system.shard(node))).or_default();
            view.iter().for_each(|view| succession.note(node, view, Instant::now()));
            (succession.deposed.get(&node).copied(), succession.last_change)
        };
        if !cluster.is_at_work(node) || !cluster.is_connected(node) {
            (self.connected_since, self.unready_since) = (None, None);
            return;
        }
        if view.is_some() {
            (self.ready_in_start, self.unready_since) = (start, None);
        } else if self.ready_in_start == start {
            self.unready_since.get_or_insert_with(RunningInstant::now);
        }
        let has_heard = self.connected_since.get_or_insert_with(RunningInstant::now).elapsed() >= NEWS_DELAY;
        let is_stuck = self.unready_since.is_some_and(|since| since.elapsed() >= UNREADY_MIN);
        let new_deposition =
            deposed_at.filter(|at| has_heard && at.elapsed() >= NEWS_DELAY && self.deposition != Some(*at));
        let new_change = last_change.filter(|at| is_stuck && self.answered_change != Some(*at));
        let Some(caused_at) = new_deposition.or(new_change) else { return };
        // A former leader may have had its step before it heard of its successor.
        let is_cause_certain = deposed_at.is_some();
        let step = NodeRepair { node, cause: repair.cause, caused_at, is_cause_certain, error: None };
        if cluster.carry_out(host, repair, step).await {
            self.unready_since = None;
            *if new_deposition.is_some() { &mut self.deposition } else { &mut self.answered_change } =
                Some(caused_at);
        }
    }
}

impl Cluster {
    /// The steps that the nodes have had so far.
    pub fn node_repairs(&self) -> Vec<NodeRepair> {
        self.node_repairs.lock().clone()
    }

    /// Whether the node runs, and is neither paused nor shutting down.
    fn is_at_work(&self, node: NodeId) -> bool {
        self.process(node) == ProcessState::Running && !self.is_shutting_down(node)
    }

    /// Whether no link to a majority of its role is under a fault.
    fn is_connected(&self, node: NodeId) -> bool {
        let role = |node| self.system.facts().role_of(node).map(|role| &role.name);
        let passes = |from, to| {
            self.link(Link { from: Endpoint::Node(from), to: Endpoint::Node(to) }).0 == LinkRule::Pass
        };
        let group = Vec::from_iter(self.nodes().into_iter().filter(|other| role(*other) == role(node)));
        let reached =
            group.iter().filter(|&&other| other == node || (passes(node, other) && passes(other, node)));
        2 * reached.count() > group.len()
    }

    /// Sends a step, and repeats it until it succeeds. False if a fault has taken the node out meanwhile.
    async fn carry_out(&self, host: &NodeHost, repair: NodeRepairFacts, step: NodeRepair) -> bool {
        let (node, start) = (step.node, host.starts());
        let mut position = None;
        let mut note = |error: Option<String>| {
            let mut all = self.node_repairs.lock();
            let position = *position.get_or_insert_with(|| {
                all.push(step.clone());
                all.len() - 1
            });
            all[position].error = error;
        };
        if repair.stops_node {
            note(self.repair_stopped(host, repair.cause).await.err().map(|error| error.to_string()));
            return true;
        }
        while host.starts() == start && self.is_at_work(node) {
            let error = self.system.repair_node(&host.spec(&self.nodes), repair.cause).await.err();
            if error.is_none() {
                note(None);
                return true;
            }
            // An attempt that a fault has cut short says nothing about the step.
            if host.starts() == start && self.is_at_work(node) {
                note(error.map(|error| error.to_string()));
            }
            tokio::time::sleep(RETRY_AFTER).await;
        }
        false
    }

    /// Stops the node, runs the commands of the step, and starts the node again even if they have failed.
    async fn repair_stopped(&self, host: &NodeHost, cause: NodeRepairCause) -> Result<(), ControlError> {
        let node = host.host();
        let _changing = host.changing.lock().await;
        self.signal(node, NodeSignal::Terminate).await?;
        if !self.wait_down(node, STOP_GRACE).await {
            self.signal(node, NodeSignal::Kill).await?;
        }
        let repaired = self.system.repair_node(&host.spec(&self.nodes), cause).await;
        self.start_down(host, &StartAs::default()).await?;
        repaired.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The former leaders after these views. A capital letter is a node that says that it leads, and a digit is its term.
    fn deposed(views: &str) -> String {
        let mut succession = Succession::default();
        for word in views.split(' ') {
            let letter = word.as_bytes()[0];
            let role = if letter.is_ascii_uppercase() { Role::Leader } else { Role::Follower };
            let view = View { role: Some(role), term: word[1..].parse().ok(), ..View::default() };
            succession.note(NodeId(letter.to_ascii_uppercase().into()), &view, Instant::now());
        }
        succession.deposed.keys().map(|node| char::from(node.0 as u8)).collect()
    }

    #[test]
    fn a_leader_is_deposed_only_by_a_later_one() {
        assert_eq!(deposed("A b a A"), "");
        assert_eq!(deposed("A b B"), "A");
        assert_eq!(deposed("A b B A B"), "A", "a stale claim deposes nobody");
        assert_eq!(deposed("A B b A"), "B");
        assert_eq!(deposed("A1 B2 A1 A3"), "B");
        assert_eq!(deposed("B2 A1"), "");
    }
}
