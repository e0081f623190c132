//! Finds out whether a node that seems to be back takes part in the replication again.
//!
//! A follower that gets no more entries may still be ready and pass calls on, and the cluster then survives one failure less than
//! its operator believes. So other nodes are paused until the majority needs this one, and a write is sent.
//! Invariant: a failed write counts only if the same experiment succeeds with another node in its place, and then fails again.

use std::time::Duration;

use cluster::control::{ClusterControl, ProcessState};
use cluster::running_clock::RunningInstant;
use rundir::{Absence, RunRecord, Silence, SilentNode};
use stores::system::{NodeId, StoreFacts};

use super::PostRunProbes;
use super::pauses::is_served_without;
use crate::served::CallKind;

/// The least time for the write that decides. Leaders and TCP both wait for many seconds before they try a silent peer again.
const LAST_TIMEOUT_MIN: Duration = Duration::from_secs(30);
/// A write that takes this long, and this many times as long as its control, may have needed an election. That can end the very
/// state that the experiment looks for, because a new leader starts afresh with each follower.
const SLOW_WRITE: Duration = Duration::from_millis(500);
const SLOW_WRITE_FACTOR: u32 = 5;

/// What the audit has seen of the replicas, if there is one.
#[derive(Default)]
pub(crate) struct ReplicaProgress {
    pub(crate) current: Vec<NodeId>,
    pub(crate) lagging: Vec<NodeId>,
    /// The replicas that have shown at least one key.
    pub(crate) with_data: Vec<NodeId>,
}

/// The nodes that run beside the node in doubt, and those that are paused. The first of these is the control.
#[derive(Debug, PartialEq)]
struct Split {
    companions: Vec<NodeId>,
    paused: Vec<NodeId>,
}

impl PostRunProbes<'_> {
    /// Tests the replicas that lag according to the audit, and the restarted nodes whose progress nothing else has shown.
    pub(crate) async fn examine_majority(&mut self, replicas: &ReplicaProgress, record: &mut RunRecord) {
        let facts = self.cluster.system().facts().clone();
        let has_majority = facts.converges_ns.is_none() && facts.roles.iter().all(|role| !role.has_shards);
        if !has_majority || !self.demands_full_recovery() {
            return;
        }
        let Some(healed) = record.healed_at() else { return };
        for node in facts.replicas(self.plan.suite.system.nodes) {
            let lags = replicas.lagging.contains(&node);
            let is_in_doubt = lags || (!replicas.current.contains(&node) && self.is_unproven(node, &facts));
            if !is_in_doubt || !self.is_fit(node, record) {
                continue;
            }
            let Some(absence) = self.depend_on(node, lags, &facts, record).await else { continue };
            // A learner is right not to count, and so is an arbiter, which votes but stores no writes.
            let is_voter = facts.has_membership && self.members.roster().is_listed_as_voter(node);
            let stores_writes = replicas.with_data.contains(&node) || self.has_served_or_led(node, record);
            let must_count = (lags || is_voter) && stores_writes;
            // Neither of them explains a cluster that takes no write although all of its nodes run.
            if !must_count && !matches!(absence, Absence::StopsTheCluster { .. }) {
                record.uncounted_nodes.push(node);
                continue;
            }
            let why = match (lags, is_voter) {
                (true, _) => "its replica does not catch up",
                (false, true) => "it is listed as a voter",
                (false, false) => "it was restarted",
            };
            record.silent.push(SilentNode {
                node,
                after_ns: self.wait.clock.now().saturating_sub(healed),
                why: why.to_owned(),
                error: self.last_error(node),
                restart: None,
                silence: Silence::Confirmed,
                absence: Some(absence),
            });
            record.returns.retain(|returned| returned.node != node);
            self.save(record);
            // The majority now lacks a node, so no other one has a control.
            return;
        }
    }

    /// Whether the node was restarted, and its commit index is not checked. An episode of a hunt spends time on such a node only if
    /// the result can be a violation.
    fn is_unproven(&self, node: NodeId, facts: &StoreFacts) -> bool {
        facts.leader_question.is_some()
            && (self.plan.demands.every_node || facts.has_membership)
            && self.wait.exits.last_exit(node).is_some()
            && !facts.role_of(node).is_some_and(|role| role.judged.commit)
    }

    fn has_served_or_led(&self, node: NodeId, record: &RunRecord) -> bool {
        [CallKind::Read, CallKind::Write].into_iter().any(|kind| self.served.example(node, kind).is_some())
            || self.baseline.as_ref().is_some_and(|baseline| baseline.count.serving.contains(&node))
            || record.leaders.iter().flatten().any(|leader| leader.node == node)
    }

    /// Whether the node is a running voter that has no excuse, and that no other probe has named.
    fn is_fit(&self, node: NodeId, record: &RunRecord) -> bool {
        self.must_return(node, record)
            && self.cluster.process(node) == ProcessState::Running
            && !self.members.roster().is_learner(node)
            && !(self.cluster.has_met_disk_error(node) || self.cluster.was_limited(node))
            && record.silent.iter().all(|silent| silent.node != node)
    }

    /// `None` if the cluster can rely on the node, or if the experiment shows nothing.
    async fn depend_on(
        &mut self,
        node: NodeId,
        lags: bool,
        facts: &StoreFacts,
        record: &RunRecord,
    ) -> Option<Absence> {
        let leader = self.wait.with("asking for the leader", self.members.leader()).await?;
        if leader == Some(node) || (leader.is_none() && !lags) {
            return None;
        }
        let roster = self.members.roster();
        let role = |node: NodeId| facts.role_of(node).map(|role| &role.name);
        let mut voters = self.cluster.nodes();
        voters.retain(|&other| {
            role(other) == role(node) && !roster.is_removed(other) && !roster.is_learner(other)
        });
        let running =
            |other: &NodeId| *other != node && self.cluster.process(*other) == ProcessState::Running;
        let mut others = Vec::from_iter(voters.iter().copied().filter(running));
        // The leader comes first, so that it stays a companion and is not paused. The fit nodes follow.
        others.sort_by_key(|other| (Some(*other) != leader, !self.is_fit(*other, record)));
        let Split { companions, paused } = split(voters.len(), &others)?;

        let write = self.served.example(None, CallKind::Write)?;
        let (tools, limit) = ((&*self.cluster, &self.prober), self.confirmation_time());
        let last_limit = limit.max(LAST_TIMEOUT_MIN);
        let with = |member: NodeId| [&companions[..], &[member]].concat();
        // In the control, the first of the paused nodes changes places with the node in doubt.
        let control = paused[0];
        let paused_in_control = [&paused[1..], &[node]].concat();
        // How long a write took, if one succeeded. The outer `None` is an experiment that could not be made.
        let time_of_write = async |member: NodeId, paused: &[NodeId], limit: Duration| {
            let begun = RunningInstant::now();
            let is_served = is_served_without(tools, &with(member), paused, write, limit).await?;
            Some(is_served.then(|| begun.elapsed()))
        };
        let experiment = async {
            let first = time_of_write(node, &paused, limit).await?;
            // Without a known leader, the pause may have hit it, and a failover explains a slow write.
            if first.is_some_and(|took| took < SLOW_WRITE || !lags || leader.is_none()) {
                return None;
            }
            let Some(of_control) = time_of_write(control, &paused_in_control, limit).await? else {
                // A store that needs all of its nodes has no majority to test.
                let is_down = first.is_none() && time_of_write(node, &[], last_limit).await?.is_none();
                return is_down.then(|| Absence::StopsTheCluster { paused: paused.clone() });
            };
            if let Some(took) = first {
                return is_late(took, of_control)
                    .then_some(Absence::LateInMajority { took_ms: took.as_millis() as u64, control });
            }
            // The control has worked, so the first write is tried again to rule out a passing outage.
            if time_of_write(node, &paused, last_limit).await?.is_some() {
                return None;
            }
            let paused = paused.clone();
            Some(match time_of_write(node, &[], last_limit).await? {
                Some(_) => Absence::NotInMajority { paused, control },
                None => Absence::StopsTheCluster { paused },
            })
        };
        let absence = self.wait.with(&format!("making the majority depend on {node}"), experiment).await??;
        // The store may have removed the node, or made it a learner, during the experiment.
        self.wait.with("asking for the members", self.members.ask_store()).await?;
        let roster = self.members.roster();
        let is_voter = roster.excuse(node).is_none() && !roster.is_learner(node);
        is_voter.then_some(absence)
    }
}

fn is_late(write: Duration, control: Duration) -> bool {
    write >= SLOW_WRITE && write >= SLOW_WRITE_FACTOR * control
}

/// Splits the `others` so that the first of them and one more node are the smallest majority. `None` if no control is left.
fn split(voters: usize, others: &[NodeId]) -> Option<Split> {
    let (companions, paused) = others.split_at_checked(voters / 2)?;
    (!paused.is_empty()).then(|| Split { companions: companions.to_vec(), paused: paused.to_vec() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sizes(voters: usize, others: u16) -> Option<(usize, usize)> {
        let others = Vec::from_iter((1..=others).map(NodeId));
        split(voters, &others).map(|split| (split.companions.len(), split.paused.len()))
    }

    #[test]
    fn the_node_in_doubt_completes_the_smallest_majority() {
        assert_eq!([sizes(3, 2), sizes(4, 3), sizes(5, 4)], [Some((1, 1)), Some((2, 1)), Some((2, 2))]);
        assert_eq!(sizes(5, 3), Some((2, 1)));
    }

    #[test]
    fn a_write_is_late_only_if_it_is_slow_and_its_control_is_not() {
        let is_late = |write, control| is_late(Duration::from_millis(write), Duration::from_millis(control));
        assert_eq!([is_late(2800, 20), is_late(100, 2), is_late(2800, 1500)], [true, false, false]);
    }

    #[test]
    fn there_is_no_experiment_without_a_control() {
        assert_eq!([sizes(1, 0), sizes(2, 1), sizes(3, 1), sizes(5, 1)], [None; 4]);
    }
}
