//! Whether the commit index of each node of a healed cluster moves: the evidence of `commit-advances`.
//!
//! Invariant: a node is named only if it has answered with one and the same index all the time, in one life, while writes moved its
//! group on. A slow node is never named, because any step counts. Some stores pass a commit on only with the next write.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::cluster::Life;
use cluster::control::{ClusterControl, ProcessState};
use cluster::running_clock::RunningInstant;
use rundir::{CatchUp, Intervention, RunRecord, StandingNode};
use stores::system::{NodeId, StoreFacts};

use super::PostRunProbes;
use crate::interventions::{STOP_GRACE, restart};
use crate::served::CallKind;

/// The least time that a node gets. Leaders and TCP both wait for many seconds before they try a silent peer again.
const TIMEOUT_MIN: Duration = Duration::from_secs(30);
const VIEW_TIMEOUT: Duration = Duration::from_secs(3);
const ROUND_PAUSE: Duration = Duration::from_millis(100);
/// The group must have advanced in this many rounds.
const ADVANCES_MIN: u32 = 20;

/// How far a node has committed.
struct Commit {
    index: u64,
    life: Option<Life>,
    /// The highest commit index in the group of the node.
    highest: u64,
}

type Round = BTreeMap<NodeId, Commit>;

impl PostRunProbes<'_> {
    /// Notes the nodes that stand still in the record. One that has got a disk error gets a restart first.
    pub(super) async fn examine_commits(&mut self, record: &mut RunRecord) {
        record.catch_up = self.catch_up().await;
        let standing =
            record.catch_up.iter().flat_map(|catch_up| &catch_up.standing).map(|standing| standing.node);
        let nodes = Vec::from_iter(standing.filter(|node| self.cluster.has_met_disk_error(*node)));
        if nodes.is_empty() {
            return;
        }
        record.catch_up = None;
        let at = self.wait.clock.now();
        if let Some(Ok(())) =
            self.wait.with("restarting after a disk error", restart(&self.cluster, &nodes, STOP_GRACE)).await
        {
            self.await_nodes(&nodes, self.wait.clock.now()).await;
            record.interventions.push(Intervention::Restart { at, nodes });
            record.catch_up = self.catch_up().await;
        }
    }

    /// `None` if the user ends the run first.
    async fn catch_up(&mut self) -> Option<CatchUp> {
        let facts = self.cluster.system().facts();
        let (begun, from) = (RunningInstant::now(), self.wait.clock.now());
        let timeout = TIMEOUT_MIN.max(self.plan.suite.quiesce() / self.wait.clock.speed());
        let mut behind = self
            .wait
            .with("asking for the commit indexes", round(self.cluster.clone(), facts.clone()))
            .await?;
        let asked = behind.len();
        behind.retain(|_, commit| commit.index < commit.highest);
        if !behind.is_empty() {
            self.wait.with("asking for the members", self.members.ask_store()).await?;
        }
        let roster = self.members.roster();
        behind.retain(|node, _| roster.state(*node).is_member());
        let non_voters =
            Vec::from_iter(behind.extract_if(.., |node, _| roster.is_learner(*node)).map(|(node, _)| node));
        let examined = (asked - non_voters.len()) as u64;
        let mut advances: BTreeMap<NodeId, u32> = BTreeMap::new();
        // A node that stands still may also let the calls of its clients time out.
        let serving = facts.serving(self.plan.suite.system.nodes);
        let home = serving.into_iter().min_by_key(|node| behind.contains_key(node)).unwrap_or(NodeId(1));
        let mut writer = self.prober.through(home);
        while !behind.is_empty() && begun.elapsed() < timeout {
            let what = format!(
                "waiting until the commit index of {} moves",
                stores::ids::list(&Vec::from_iter(behind.keys().copied()))
            );
            let next = async {
                if let Some(write) = self.served.example(None, CallKind::Write) {
                    writer.call(write).await;
                }
                tokio::time::sleep(ROUND_PAUSE).await;
                round(self.cluster.clone(), facts.clone()).await
            };
            let now = self.wait.with(&what, next).await?;
            // A node is no longer suspect once it gives no answer, changes its index, or has been restarted.
            behind.retain(|node, known| {
                let Some(new) = now.get(node) else { return false };
                if new.highest > known.highest {
                    known.highest = new.highest;
                    *advances.entry(*node).or_default() += 1;
                }
                new.index == known.index && new.life == known.life
            });
        }
        if !behind.is_empty() {
            // The judge excuses a node that the store has removed or demoted meanwhile.
            self.wait.with("asking for the members", self.members.ask_store()).await?;
        }
        // A node that makes no progress while its group hardly moves is neither cleared nor blamed.
        let standing_still = behind.len();
        behind.retain(|node, _| advances.get(node).is_some_and(|count| *count >= ADVANCES_MIN));
        let examined = if behind.is_empty() && standing_still > 0 { 0 } else { examined };
        let standing = behind
            .into_iter()
            .map(|(node, Commit { index, highest, .. })| StandingNode { node, index, highest })
            .collect();
        Some(CatchUp { from, until: self.wait.clock.now(), examined, standing, non_voters })
    }
}

/// Asks each node that runs and is a member.
async fn round(cluster: std::sync::Arc<cluster::cluster::Cluster>, facts: StoreFacts) -> Round {
    let mut views = Vec::new();
    let is_asked = |node: &NodeId| {
        cluster.process(*node) == ProcessState::Running
            && facts.role_of(*node).is_some_and(|role| role.judged.commit)
    };
    for node in cluster.nodes().into_iter().filter(is_asked) {
        if let Some(view) = cluster.observe(node, VIEW_TIMEOUT).await {
            views.push((node, view));
        }
    }
    let group = |node: NodeId| (facts.role_of(node).map(|role| &role.name), cluster.system().shard(node));
    let of_node = |(node, view): &(NodeId, stores::system::View)| {
        let peers = || views.iter().filter(|(other, _)| group(*other) == group(*node)).map(|(_, view)| view);
        let is_member = peers()
            .filter_map(|view| view.config.as_ref())
            .all(|members| members.voters.contains(node) || members.learners.contains(node));
        let highest = peers().filter_map(|view| view.commit_index).max()?;
        if !is_member {
            return None;
        }
        Some((*node, Commit { index: view.commit_index?, life: cluster.life(*node), highest }))
    };
    views.iter().filter_map(of_node).collect()
}
