//! Waits until each node of a healed cluster serves, and confirms the outage of one that does not. That also gives a slow node the
//! time to crash.
//!
//! Invariant: a node is blamed only after its time for recovery and a further wait, and only if no fault or step excuses it.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::control::{ClusterControl, ProcessState};
use cluster::order::{MemberChange, Order};
use nemesis::target::Target;
use rundir::crash_message::Alarm;
use rundir::{Nanos, NodeRestart, NodeReturn, RunRecord, Silence, SilentNode};
use stores::described::Keeps;
use stores::system::NodeId;

use super::PostRunProbes;
use crate::interventions::{STOP_GRACE, restart};
use crate::node_probe::{Absence, NodeProbe, ProbeState};

/// The shortest time that a node gets, even if its time for recovery is over.
const TIMEOUT_MIN: Duration = Duration::from_secs(2);

impl PostRunProbes<'_> {
    /// Notes in the record which nodes have come back, and which have not.
    pub(super) async fn examine_nodes(&mut self, healed: Nanos, record: &mut RunRecord) {
        let demands = self.plan.demands;
        let removed = self.removed_by_orders().await;
        self.removed.extend(removed);
        let mut nodes = self.cluster.nodes();
        nodes.retain(|&node| {
            let may_yet_crash = self.wait.exits.last_exit(node).is_some()
                && !self.cluster.is_outside(node)
                && !self.cluster.is_damaged(node);
            !self.removed.contains(&node)
                && (demands.every_node || may_yet_crash || self.must_return(node, record))
        });
        for (node, absence) in self.await_nodes(&nodes, healed).await {
            let is_due = !matches!(absence, Absence::NeverServed(_)) && self.must_return(node, record);
            record.silent.push(SilentNode {
                node,
                after_ns: self.wait.clock.now().saturating_sub(healed),
                why: absence.text(),
                error: self.last_error(node),
                restart: None,
                silence: if is_due { Silence::Unconfirmed } else { Silence::Excused },
            });
        }
        if record.silent_nodes(Silence::Unconfirmed).next().is_some() {
            self.confirm_silence(healed, record).await;
        }
        record.returns = self.returns(&record.silent);
        let is_restarted = |silent: &&mut SilentNode| {
            silent.restart.is_none()
                && (demands.restart_of_silent_nodes
                    || (demands.every_node && silent.silence == Silence::Confirmed))
        };
        self.restart_nodes(record.silent.iter_mut().filter(is_restarted).collect()).await;
    }

    /// The nodes that `change-members` has removed, or has brought back as witnesses, which serve no data.
    /// `change-members` neither waits for its change nor undoes it, so this asks the leader for the members.
    /// If no leader answers, every node whose removal was requested counts as removed.
    async fn removed_by_orders(&self) -> Vec<NodeId> {
        let ledger = self.dir.ledger_entries().unwrap_or_default();
        let mut nodes = self.cluster.nodes();
        nodes.retain(|node| ledger.iter().any(|entry| asks_to_remove(&entry.target, *node)));
        if nodes.is_empty() {
            return nodes;
        }
        let mut views = Vec::new();
        for node in self.cluster.nodes() {
            views.extend(self.cluster.look(node, TIMEOUT_MIN).await.map(|view| (node, view)));
        }
        let leader = cluster::view::leader(views.iter().map(|(node, view)| (*node, view)));
        let leaders_view = views.iter().find(|(node, _)| Some(*node) == leader);
        if let Some(config) = leaders_view.and_then(|(_, view)| view.config.as_ref()) {
            nodes.retain(|node| !config.voters.contains(node) || config.witnesses.contains(node));
        }
        nodes
    }

    /// Whether the store is to blame if this node does not serve, and no other check says so already.
    fn must_return(&self, node: NodeId, record: &RunRecord) -> bool {
        let exits = &self.wait.exits;
        let system = &self.plan.suite.system;
        // A healthy node may refuse to follow a majority that has lost its data.
        let lacks_data = record.damaged.contains(&node)
            || 2 * record.damaged.len() >= usize::from(system.nodes)
            || (system.facts().keeps == Keeps::Nothing && exits.last_exit(node).is_some());
        let is_taken_out =
            self.cluster.is_outside(node) || exits.set_aside.contains(node) || self.may_be_retired(node);
        let is_standing = record
            .catch_up
            .iter()
            .flat_map(|catch_up| &catch_up.standing)
            .any(|standing| standing.node == node);
        self.demands_full_recovery()
            && !(lacks_data || is_taken_out || is_standing || exits.has_crashed(node))
    }

    /// Whether a step has aimed an action of the store file at this node that has no `undo`, such as a decommission.
    fn may_be_retired(&self, node: NodeId) -> bool {
        let is_lasting = |target: &Target| matches!(target, Target::Acted(acted) if !acted.has_undo && acted.targets.contains(&node));
        self.plan.suite.script.is_some()
            && self
                .dir
                .ledger_entries()
                .is_ok_and(|ledger| ledger.iter().any(|entry| is_lasting(&entry.target)))
    }

    /// Gives the nodes that have to serve the restart that they may need, and then more time.
    async fn confirm_silence(&mut self, healed: Nanos, record: &mut RunRecord) {
        // `nodes-stay-up` judges the exit of a node that is down. What matters here is whether it can start.
        let may_need_restart = |silent: &&mut SilentNode| {
            silent.silence == Silence::Unconfirmed
                && (self.cluster.has_met_disk_error(silent.node)
                    || self.cluster.was_limited(silent.node)
                    || self.wait.exits.set_aside.was_added_again(silent.node)
                    || self.is_down(silent.node))
        };
        self.restart_nodes(record.silent.iter_mut().filter(may_need_restart).collect()).await;
        self.save(record);

        let nodes = Vec::from_iter(record.silent_nodes(Silence::Unconfirmed).map(|silent| silent.node));
        let has_waited = record
            .silent_nodes(Silence::Unconfirmed)
            .all(|silent| silent.restart.is_none() && self.overdue.contains(&silent.node));
        let timeout = if has_waited { Duration::ZERO } else { self.confirmation_time() };
        let mut absent = self.probe(&nodes, healed, timeout, Some(healed)).await;
        if self.wait.is_interrupted {
            return;
        }
        record.silent.retain_mut(|silent| {
            if silent.silence != Silence::Unconfirmed {
                return true;
            }
            let Some(absence) = absent.remove(&silent.node) else {
                silent.silence = Silence::Excused;
                silent.restart.iter_mut().for_each(|restart| restart.has_helped = true);
                return silent.restart.is_some();
            };
            silent.silence =
                if self.wait.exits.has_crashed(silent.node) { Silence::Excused } else { Silence::Confirmed };
            silent.after_ns = self.wait.clock.now().saturating_sub(healed);
            silent.why = absence.text();
            true
        });
        self.save(record);
    }

    /// Returns the nodes that do not serve in their time for recovery, which began at `since`, or until the user ends the run.
    pub(super) async fn await_nodes(&mut self, nodes: &[NodeId], since: Nanos) -> BTreeMap<NodeId, Absence> {
        self.probe(nodes, since, self.wait.clock.time_left(since, self.plan.suite.quiesce()), None).await
    }

    async fn probe(
        &mut self,
        nodes: &[NodeId],
        since: Nanos,
        timeout: Duration,
        started: Option<Nanos>,
    ) -> BTreeMap<NodeId, Absence> {
        let mut probe = NodeProbe {
            cluster: &self.cluster,
            facts: self.plan.suite.system.facts(),
            prober: &self.prober,
            served: &self.served,
            leaders: &self.leaders,
            restarted: nodes
                .iter()
                .copied()
                .filter(|node| self.wait.exits.last_exit(*node).is_some())
                .collect(),
            since,
            calls_every_node: self.plan.demands.every_node,
            may_write: self.demands_full_recovery(),
            clock: self.wait.clock,
            state: ProbeState::default(),
        };
        let what = format!("waiting until {} can serve", stores::ids::list(nodes));
        self.wait.with(&what, probe.await_all(nodes, timeout.max(TIMEOUT_MIN), started)).await;
        self.absent_until.extend(probe.state.absent_until);
        probe.state.absent
    }

    /// Restarts these nodes, and gives them their time for recovery once more. One that is not yet blamed is excused if that helps.
    async fn restart_nodes(&mut self, silent: Vec<&mut SilentNode>) {
        let nodes = Vec::from_iter(silent.iter().map(|silent| silent.node));
        let restarted = self
            .wait
            .with("restarting the nodes that do not serve", restart(&self.cluster, &nodes, STOP_GRACE))
            .await;
        if let Some(Err(error)) = restarted {
            tracing::warn!("{} could not be restarted: {error}", stores::ids::list(&nodes));
            silent.into_iter().for_each(excuse);
            return;
        }
        let absent = self.await_nodes(&nodes, self.wait.clock.now()).await;
        for silent_node in silent.into_iter().filter(|_| !self.wait.is_interrupted) {
            let has_helped = !absent.contains_key(&silent_node.node);
            silent_node.restart =
                Some(NodeRestart { has_helped, is_running: !self.is_down(silent_node.node) });
            if has_helped {
                excuse(silent_node);
            } else {
                silent_node.error = self.last_error(silent_node.node).or(silent_node.error.take());
            }
        }
    }

    /// The nodes that were seen to start or to serve nothing, and are not `silent`.
    fn returns(&self, silent: &[SilentNode]) -> Vec<NodeReturn> {
        let of_node = |node| {
            let starting = self.cluster.starting_until(node).map(|until| self.wait.clock.at(until));
            Some(NodeReturn { node, absent_until: starting.max(self.absent_until.get(&node).copied())? })
        };
        let is_back =
            |node: &NodeId| !self.removed.contains(node) && silent.iter().all(|silent| silent.node != *node);
        self.cluster.nodes().into_iter().filter(is_back).filter_map(of_node).collect()
    }

    /// The log line that may explain why a node does not serve. If the node is still running, only a line
    /// that reports an error counts.
    fn last_error(&self, node: NodeId) -> Option<String> {
        self.cluster.exit_message(node).filter(|line| self.is_down(node) || Alarm::of(line) >= Alarm::Error)
    }

    fn is_down(&self, node: NodeId) -> bool {
        self.cluster.process(node) == ProcessState::Down
    }
}

fn excuse(node: &mut SilentNode) {
    if node.silence == Silence::Unconfirmed {
        node.silence = Silence::Excused;
    }
}

fn asks_to_remove(target: &Target, member: NodeId) -> bool {
    let Target::Ordered(ordered) = target else { return false };
    match &ordered.order {
        Order::Members(MemberChange::Remove { node }) => *node == member,
        Order::Members(MemberChange::Replace { voters }) => !voters.contains(&member),
        _ => false,
    }
}
