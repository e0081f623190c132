//! Nodes that kill themselves at a failpoint.
//!
//! Invariant: undoing ends with nodes that run and have the point disarmed, whether they came to it or not.

use cluster::control::{ClusterControl, ControlError, ProcessState};
use serde::{Deserialize, Serialize};
use stores::ids::list;
use stores::order::{Failpoint, Order};
use stores::system::{BoxFuture, NodeId};

use super::family::{Before, Family, Undoing};
use crate::moves::{AfterExit, bring_back, together};
use crate::outcome::{Effect, Injection};

/// Nodes with an armed failpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Armed {
    pub nodes: Vec<NodeId>,
    /// The point, and what happens there.
    pub failpoint: Failpoint,
}

impl Family for Armed {
    fn describe(&self) -> String {
        let Failpoint { point, skip, .. } = &self.failpoint;
        let times = if *skip == 0 { String::new() } else { format!(", {skip} times past it") };
        format!("{} to crash at {point}{times}", list(&self.nodes))
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(arm(self, control))
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        effect(self, control)
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async {
            disarm(self, control).await?;
            bring_back(&self.nodes, AfterExit::Start, control).await
        })
    }
}

async fn arm(armed: &Armed, control: &dyn ClusterControl) -> Injection {
    let order = || Order::Failpoint(armed.failpoint.clone());
    let results = together(armed.nodes.iter().map(|node| control.order(*node, order())).collect()).await;
    let untouched =
        |result: &Result<String, ControlError>| result.as_ref().is_err_and(ControlError::did_nothing);
    let nothing = results.iter().all(untouched);
    let mut said = Vec::new();
    let mut failed = false;
    for (node, result) in armed.nodes.iter().zip(results) {
        match result {
            Ok(_) => said.push(format!("{node} is armed")),
            // It may have come to the point before it had answered.
            Err(_) if control.process(*node) == ProcessState::Down => said.push(format!("{node} is down")),
            Err(error) => {
                failed = true;
                said.push(format!("{node}: {error}"));
            }
        }
    }
    let said = said.join(", ");
    match (nothing, failed) {
        (true, _) => Injection::Skipped(said),
        (false, true) => Injection::Indeterminate(said),
        (false, false) => Injection::installed(said),
    }
}

/// Says which of the nodes came to the point.
fn effect(armed: &Armed, control: &dyn ClusterControl) -> Effect {
    let point = &armed.failpoint.point;
    let (down, up): (Vec<NodeId>, Vec<NodeId>) =
        armed.nodes.iter().partition(|node| control.process(**node) == ProcessState::Down);
    match (down.is_empty(), up.is_empty()) {
        (true, _) => Effect::None(format!("{} did not come to {point}", list(&up))),
        (false, true) => Effect::Seen(format!("{} crashed at {point}", list(&down))),
        (false, false) => {
            Effect::Seen(format!("{} crashed at {point}, {} did not come to it", list(&down), list(&up)))
        }
    }
}

/// Disarms the point at those that run.
async fn disarm(armed: &Armed, control: &dyn ClusterControl) -> Result<(), String> {
    let release = || Order::ReleaseFailpoint { point: Some(armed.failpoint.point.clone()) };
    for node in &armed.nodes {
        if control.process(*node) == ProcessState::Down {
            continue;
        }
        match control.order(*node, release()).await {
            // It is down by now, or was started again since, and then nothing is armed.
            Ok(_) | Err(ControlError::WrongState(_) | ControlError::Refused(_)) => {}
            Err(_) if control.process(*node) == ProcessState::Down => {}
            Err(error) => return Err(format!("{node}: {error}")),
        }
    }
    Ok(())
}
