//! The help that a healed cluster may get if it takes no writes: a restart after a disk error, and the operator's repair.
//!
//! Both come before the final reads, so the data is still checked. Invariant: each is given once, and only in the situation that
//! calls for it. A restart or a repair after any outage would hide the bugs that `recovers` looks for.

mod repair;
mod repair_need;

use std::sync::Arc;
use std::time::Duration;

use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, NodeSignal, ProcessState};
use cluster::running_clock::RunningInstant;
use director::{DirectorEvent, RunEnd};
use rundir::exits::RepairStage;
use rundir::{Intervention, Nanos, RunEvent};
use stores::described::Keeps;
use stores::error::ControlError;
use stores::system::NodeId;
use suite::Expect;

use self::repair_need::RepairNeed;
use crate::error::Result;
use crate::event_loop::{EventLoop, Incoming};
use crate::output;

/// How long a node gets to shut down in order, if its data is still to be read. The suite may not mean to test kills.
pub(super) const STOP_GRACE: Duration = Duration::from_secs(5);

impl EventLoop {
    pub(super) fn intervene(&mut self, now: Nanos) -> Result<Option<RunEnd>> {
        let expect = &self.plan.suite.expect;
        // A suite with claims, or one that expects the outage, asks what the store does without help.
        let is_wanted = !matches!(expect, Expect::Shows(_)) && !expect.violates(judge::RECOVERS);
        if is_wanted
            && self.state.served.has_write_failed
            && (self.begin_restarts(now) || self.begin_repair(now))
        {
            self.state.is_intervening = true;
            return Ok(None);
        }
        self.handle_at(now, DirectorEvent::Intervened { has_acted: false })
    }

    pub(super) fn intervened(&mut self, now: Nanos, intervention: Intervention) -> Result<Option<RunEnd>> {
        output::event(&RunEvent::Step { at: now, text: intervention.text() });
        self.state.is_intervening = false;
        self.state.interventions.push(intervention);
        self.handle_at(now, DirectorEvent::Intervened { has_acted: true })
    }

    /// Restarts the nodes that have got a disk error. RocksDB, for example, stays read-only after a failed sync until it is reopened.
    fn begin_restarts(&self, at: Nanos) -> bool {
        let under_permanent_fault = Vec::from_iter(
            self.faults.nemesis.active().iter().flat_map(|fault| fault.target.processes().to_vec()),
        );
        let mut nodes = self.cluster.nodes();
        nodes.retain(|node| self.cluster.has_met_disk_error(*node) && !under_permanent_fault.contains(node));
        if nodes.is_empty() || !self.state.interventions.is_empty() || self.facts.keeps == Keeps::Nothing {
            return false;
        }
        let cluster = Arc::clone(&self.cluster);
        self.spawn(async move {
            match restart(&cluster, &nodes, STOP_GRACE).await {
                Ok(()) => Incoming::Intervened(Intervention::Restart { at, nodes }),
                Err(error) => Incoming::Fault(Err(error.into())),
            }
        });
        true
    }

    fn begin_repair(&mut self, at: Nanos) -> bool {
        if self.state.has_begun_repair {
            return false;
        }
        let Some(RepairNeed { cause, is_certain }) = self.repair_need() else { return false };
        self.state.has_begun_repair = true;
        let members = self.repairable_nodes();
        let (cluster, faults) = (Arc::clone(&self.cluster), Arc::clone(&self.faults));
        let (has_permanent_fault, timeout) = (self.plan.permanent.is_some(), self.plan.suite.quiesce());
        self.spawn(async move {
            // An operator needs all nodes, because any of them may have the latest data.
            if has_permanent_fault && let Err(error) = faults.heal().await {
                return Incoming::Fault(Err(error));
            }
            let error = repair::run(&cluster, &members, timeout).await.err().map(|error| error.to_string());
            Incoming::Intervened(Intervention::Repair { at, cause, is_cause_certain: is_certain, error })
        });
        true
    }

    /// How far the repair has come, for a node that exits now.
    pub(super) fn repair_stage(&self) -> Option<RepairStage> {
        let state = &self.state;
        let is_repaired = state.interventions.iter().any(|done| matches!(done, Intervention::Repair { .. }));
        if !state.has_begun_repair {
            self.may_await_repair().then_some(RepairStage::Awaited)
        } else if !is_repaired {
            Some(RepairStage::Running)
        } else if state.recovered_after.is_none() {
            Some(RepairStage::TakingEffect)
        } else {
            None
        }
    }
}

/// Stops all of these nodes, and then starts them from their files. Without a `grace` they are killed at once.
pub(super) async fn restart(
    cluster: &Cluster,
    nodes: &[NodeId],
    grace: Duration,
) -> std::result::Result<(), ControlError> {
    stop(cluster, nodes, grace).await?;
    start_if_down(cluster, nodes).await
}

async fn stop(cluster: &Cluster, nodes: &[NodeId], grace: Duration) -> std::result::Result<(), ControlError> {
    let deadline = RunningInstant::now() + grace;
    if !grace.is_zero() {
        for &node in nodes {
            // The node may be down already.
            let _ = cluster.signal(node, NodeSignal::Terminate).await;
        }
    }
    for &node in nodes {
        if !cluster.wait_down(node, deadline.time_left()).await
            && let Err(error @ ControlError::Failed(_)) = cluster.signal(node, NodeSignal::Kill).await
        {
            return Err(error);
        }
    }
    Ok(())
}

async fn start_if_down(cluster: &Cluster, nodes: &[NodeId]) -> std::result::Result<(), ControlError> {
    for &node in nodes.iter().filter(|node| cluster.process(**node) == ProcessState::Down) {
        ClusterControl::start(cluster, node).await?;
        tokio::time::sleep(cluster.system().start_interval()).await;
    }
    Ok(())
}
