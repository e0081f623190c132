//! The process faults whose node a step has named: `kill`, `stop`, `pause` and `power-loss`.
//!
//! They are installed, proven and undone like the faults of the registry with the same names. They differ in two ways. They have no
//! selector and no limit, because the author has chosen the node. And they may follow one another on one node, such as a kill of a paused node.

use std::time::Duration;

use cluster::control::{ClusterControl, ProcessState};
use cluster::disk::{DiskEdit, Survival};
use rand::Rng;
use stores::system::{BoxFuture, NodeId};

use crate::fault::{Fault, Injection, TargetChoice};
use crate::faults::{kill, pause, power_failure, stop};
use crate::moves;
use crate::snapshot::ClusterSnapshot;
use crate::target::{DiskEdited, Target};

/// A process fault of one named node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeFault {
    pub node: NodeId,
    pub kind: NodeFaultKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeFaultKind {
    Kill,
    /// The node has this long to exit after SIGTERM.
    Stop {
        timeout: Duration,
    },
    Pause,
    /// The node loses all unsynced data, also if its process is down already.
    PowerFailure,
}

impl NodeFaultKind {
    /// The name of the fault in the registry.
    pub fn name(self) -> &'static str {
        match self {
            Self::Kill => kill::KIND.name,
            Self::Stop { .. } => stop::KIND.name,
            Self::Pause => pause::KIND.name,
            Self::PowerFailure => power_failure::KIND.name,
        }
    }
}

impl NodeFault {
    pub fn target(self) -> Target {
        let nodes = vec![self.node];
        match self.kind {
            NodeFaultKind::Kill | NodeFaultKind::Stop { .. } => Target::Down(nodes),
            NodeFaultKind::Pause => Target::Paused(nodes),
            NodeFaultKind::PowerFailure => {
                // Nothing survives, so there is no random choice to seed.
                let edit = DiskEdit::PowerFailure { survival: Survival::Nothing };
                Target::DiskEdited(DiskEdited { nodes, edit, seed: 0 })
            }
        }
    }
}

impl Fault for NodeFault {
    fn choose(&self, _: &ClusterSnapshot, _: &mut dyn Rng) -> TargetChoice {
        TargetChoice::Target(self.target())
    }

    fn inject<'a>(&'a self, target: &'a Target, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        match (self.kind, target) {
            (NodeFaultKind::Stop { timeout }, _) => Box::pin(stop_node(self.node, timeout, control)),
            (_, Target::DiskEdited(edited)) => Box::pin(cut_power(edited, self.node, control)),
            _ => target.family().install(control),
        }
    }
}

async fn stop_node(node: NodeId, timeout: Duration, control: &dyn ClusterControl) -> Injection {
    match moves::terminate(&[node], timeout, control).await {
        Ok(running) if running.is_empty() => {
            Injection::installed(format!("{node} exited after {}", control.stop_method(node)))
        }
        Ok(_) => Injection::Indeterminate(format!("{node} did not exit within {timeout:?}")),
        Err(injection) => injection,
    }
}

async fn cut_power(edited: &DiskEdited, node: NodeId, control: &dyn ClusterControl) -> Injection {
    match moves::kill(&[node], control).await {
        Ok(()) => {}
        // The page cache outlives a process, so a node that is down still has unsynced data to lose.
        Err(Injection::Skipped(_)) if control.process(node) == ProcessState::Down => {}
        Err(injection) => return injection,
    }
    edited.edit_disks(control).await
}
