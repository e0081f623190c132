//! Waits until each node of a healed cluster serves, and confirms the outage of one that does not. That also gives a slow node the
//! time to crash.
//!
//! Invariant: a node is blamed only after its time for recovery and a further wait, and only if no fault or step excuses it.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::control::{ClusterControl, ProcessState};
use rundir::crash_message::Alarm;
use rundir::roster::MemberState;
use rundir::{Absence, Nanos, NodeRestart, NodeReturn, RunRecord, Silence, SilentNode};
use stores::system::NodeId;

use super::PostRunProbes;
use super::role_changes::is_served_at;
use crate::census::Census;
use crate::interventions::{STOP_GRACE, restart};
use crate::node_probe::{Absent, NodeProbe, ProbeState};
use crate::served::CallKind;

/// The shortest time that a node gets, even if its time for recovery is over.
const TIMEOUT_MIN: Duration = Duration::from_secs(2);

impl PostRunProbes<'_> {
    /// Notes in the record which nodes have come back, and which have not.
    pub(super) async fn examine_nodes(&mut self, healed: Nanos, record: &mut RunRecord) {
        let demands = self.plan.demands;
        let roster = self.members.roster();
        let mut nodes = self.cluster.nodes();
        nodes.retain(|&node| {
            let may_yet_crash = self.wait.exits.last_exit(node).is_some()
                && !self.cluster.is_outside(node)
                && !self.cluster.is_damaged(node);
            roster.state(node) != MemberState::Removed
                && (demands.every_node || may_yet_crash || self.must_return(node, record))
        });
        for (node, absent) in self.await_nodes(&nodes, healed).await {
            let is_due = self.must_return(node, record);
            record.silent.push(SilentNode {
                node,
                after_ns: self.wait.clock.now().saturating_sub(healed),
                why: absent.why,
                absence: Some(absent.how),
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
        if demands.every_node && self.demands_full_recovery() {
            record.read_only_nodes = self.read_only_nodes(record).await;
            record.unexplained_refusals = self.unexplained_refusals(healed, record).await;
        }
    }

    /// The nodes that have answered no read since the healing and refuse one now, if no count from before the faults shows how many
    /// nodes are meant to refuse.
    async fn unexplained_refusals(&mut self, healed: Nanos, record: &RunRecord) -> Vec<(NodeId, String)> {
        let (facts, roster) = (self.plan.suite.system.facts(), self.members.roster());
        if self.is_counted || facts.followers_redirect {
            return Vec::new();
        }
        let Some(read) = self.served.example(None, CallKind::Read) else { return Vec::new() };
        let mut untested = self.cluster.nodes();
        untested.retain(|&node| {
            let is_meant_to_serve = facts.serves(node) && !roster.is_learner(node);
            let is_decided = self.served.since(healed, node, CallKind::Read)
                || record.silent.iter().any(|silent| silent.node == node);
            is_meant_to_serve && !is_decided && self.must_return(node, record)
        });
        if untested.is_empty() {
            return Vec::new();
        }
        let mut census = Census::new(self.prober.clone());
        let answers =
            self.wait.with("reading at each node", census.take(&untested, read)).await.unwrap_or_default();
        answers.into_iter().filter_map(|(node, answer)| Some((node, answer.err()?))).collect()
    }

    /// The restarted nodes that served reads before the faults, and refuse a write that two other nodes take. None of them has ever
    /// acknowledged a write, so nothing shows whether it is meant to.
    async fn read_only_nodes(&mut self, record: &RunRecord) -> Vec<NodeId> {
        let Some((baseline, write)) = self.baseline.as_ref().zip(self.served.example(None, CallKind::Write))
        else {
            return Vec::new();
        };
        let mut readers = baseline.count.serving.clone();
        readers.retain(|&node| {
            self.must_return(node, record) && record.silent.iter().all(|silent| silent.node != node)
        });
        let mut untested = readers.clone();
        untested.retain(|&node| {
            self.wait.exits.last_exit(node).is_some() && self.served.example(node, CallKind::Write).is_none()
        });
        if untested.is_empty() {
            return untested;
        }
        let mut census = Census::new(self.prober.clone());
        let answers =
            self.wait.with("writing at each node", census.take(&readers, write)).await.unwrap_or_default();
        let do_others_write = answers.values().filter(|answer| answer.is_ok()).count() >= 2;
        // This also covers an interruption, after which there are no answers to look up.
        if !do_others_write {
            return Vec::new();
        }
        untested.retain(|node| answers[node].is_err());
        untested
    }

    /// Whether the store is to blame if this node does not serve, and no other check says so already.
    pub(super) fn must_return(&self, node: NodeId, record: &RunRecord) -> bool {
        let is_standing = record
            .catch_up
            .iter()
            .flat_map(|catch_up| &catch_up.standing)
            .any(|standing| standing.node == node);
        self.demands_full_recovery()
            && self.members.roster().excuse(node).is_none()
            && !(is_standing || self.wait.exits.has_crashed(node))
    }

    /// Gives the nodes that have to serve the restart that they may need, and then more time.
    async fn confirm_silence(&mut self, healed: Nanos, record: &mut RunRecord) {
        // `nodes-stay-up` judges the exit of a node that is down. What matters here is whether it can start.
        let may_need_restart = |silent: &&mut SilentNode| {
            silent.silence == Silence::Unconfirmed
                && (self.cluster.has_met_disk_error(silent.node)
                    || self.cluster.was_limited(silent.node)
                    || self.members.roster().state(silent.node) == MemberState::AddedAgain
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
        self.test_refusals(&mut absent).await;
        if self.wait.is_interrupted {
            return;
        }
        record.silent.retain_mut(|silent| {
            if silent.silence != Silence::Unconfirmed {
                return true;
            }
            let Some(Absent { how, why, .. }) = absent.remove(&silent.node) else {
                // The node has come back. It stays in the record only if it needed a restart for that.
                silent.silence = Silence::Excused;
                if let Some(restart) = &mut silent.restart {
                    restart.has_helped = true;
                }
                return silent.restart.is_some();
            };
            silent.silence =
                if self.wait.exits.has_crashed(silent.node) { Silence::Excused } else { Silence::Confirmed };
            silent.after_ns = self.wait.clock.now().saturating_sub(healed);
            (silent.absence, silent.why) = (Some(how), why);
            true
        });
        self.save(record);
    }

    /// Clears the nodes whose refusal belongs to their role.
    async fn test_refusals(&mut self, absent: &mut BTreeMap<NodeId, Absent>) {
        for (node, refusal) in absent.clone() {
            let (Absence::Refuses, Some(call)) = (&refusal.how, &refusal.call) else { continue };
            if let Some(how) = self.refusal_after_role_changes(node, call).await {
                absent.insert(node, Absent { how, ..refusal });
            } else {
                absent.remove(&node);
                self.absent_until.remove(&node);
            }
        }
    }

    /// Returns the nodes that do not serve in their time for recovery, which began at `since`, or until the user ends the run.
    pub(super) async fn await_nodes(&mut self, nodes: &[NodeId], since: Nanos) -> BTreeMap<NodeId, Absent> {
        self.probe(nodes, since, self.wait.clock.time_left(since, self.plan.suite.quiesce()), None).await
    }

    async fn probe(
        &mut self,
        nodes: &[NodeId],
        since: Nanos,
        timeout: Duration,
        started: Option<Nanos>,
    ) -> BTreeMap<NodeId, Absent> {
        let mut probe = NodeProbe {
            cluster: &self.cluster,
            facts: self.plan.suite.system.facts(),
            census: Census::new(self.prober.clone()),
            served: &self.served,
            baseline: self.baseline.as_ref(),
            members: &self.members,
            restarted: nodes
                .iter()
                .copied()
                .filter(|node| self.wait.exits.last_exit(*node).is_some())
                .collect(),
            since,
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
        let blamed = silent.iter().filter(|silent| silent.silence == Silence::Confirmed);
        self.members.note_blamed(blamed.map(|silent| silent.node));
        let restarted = self
            .wait
            .with("restarting the nodes that do not serve", restart(&self.cluster, &nodes, STOP_GRACE))
            .await;
        if let Some(Err(error)) = restarted {
            tracing::warn!("{} could not be restarted: {error}", stores::ids::list(&nodes));
            for silent_node in silent {
                excuse(silent_node);
            }
            return;
        }
        let mut absent = Vec::from_iter(self.await_nodes(&nodes, self.wait.clock.now()).await.into_keys());
        // That probe finds no refusal while no node serves, as during the election that the restart may have caused.
        for silent_node in &silent {
            let has_refused = silent_node.silence == Silence::Confirmed
                && matches!(silent_node.absence, Some(Absence::Refuses | Absence::RefusesInEveryRole));
            if has_refused
                && !absent.contains(&silent_node.node)
                && !self.serves_again(silent_node.node).await
            {
                absent.push(silent_node.node);
            }
        }
        // A wait that was cut short does not show whether the restart has helped.
        if self.wait.is_interrupted {
            return;
        }
        for silent_node in silent {
            let has_helped = !absent.contains(&silent_node.node);
            silent_node.restart =
                Some(NodeRestart { has_helped, is_running: !self.is_down(silent_node.node) });
            if has_helped {
                excuse(silent_node);
            } else {
                silent_node.error = self.last_error(silent_node.node).or(silent_node.error.take());
            }
        }
    }

    /// Whether the node serves each kind of call that it has served before.
    async fn serves_again(&mut self, node: NodeId) -> bool {
        let limit = self.confirmation_time();
        let calls = async {
            for kind in [CallKind::Read, CallKind::Write] {
                if let Some(call) = self.served.example(node, kind)
                    && !is_served_at(&self.prober, node, call, limit).await
                {
                    return false;
                }
            }
            true
        };
        self.wait.with(&format!("waiting until {node} serves again"), calls).await.unwrap_or(false)
    }

    /// The nodes that were seen to start or to serve nothing, and are not `silent`.
    fn returns(&self, silent: &[SilentNode]) -> Vec<NodeReturn> {
        let of_node = |node| {
            let starting = self.cluster.starting_until(node).map(|until| self.wait.clock.at(until));
            let failing = self.absent_until.get(&node).copied();
            Some(NodeReturn { node, absent_until: starting.max(failing)? })
        };
        let roster = self.members.roster();
        let is_back =
            |node: &NodeId| !roster.is_removed(*node) && silent.iter().all(|silent| silent.node != *node);
        self.cluster.nodes().into_iter().filter(is_back).filter_map(of_node).collect()
    }

    /// The log line that may explain why a node does not serve. If the node is still running, only a line
    /// that reports an error counts.
    pub(super) fn last_error(&self, node: NodeId) -> Option<String> {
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
