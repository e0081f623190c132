//! Nodes that are asked to do something. An order holds no process, and it takes its course: there is nothing to undo.

use cluster::control::{ClusterControl, ControlError};
use serde::{Deserialize, Serialize};
use stores::ids::list;
use stores::order::Order;
use stores::system::{BoxFuture, NodeId};

use super::family::{Before, Family, Undoing};
use crate::moves::together;
use crate::outcome::{Effect, Injection, Undone};

/// Something that nodes are asked for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ordered {
    pub nodes: Vec<NodeId>,
    pub order: Order,
}

impl Family for Ordered {
    fn describe(&self) -> String {
        format!("{} told to {}", list(&self.nodes), self.order)
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(order(self, control))
    }

    fn effect(&self, _: &Before, _: &dyn ClusterControl) -> Effect {
        Effect::Seen("begun when it was ordered".to_owned())
    }

    fn undo<'a>(&'a self, _: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async { Ok(Undone::new("nothing to undo")) })
    }
}

/// Sends an order to its nodes. It has begun where a node said so; nothing was done where all refused.
async fn order(ordered: &Ordered, control: &dyn ClusterControl) -> Injection {
    let asked = ordered.nodes.iter().map(|node| control.order(*node, ordered.order.clone())).collect();
    injection_of(&ordered.nodes, together(asked).await)
}

/// What has become of a fault, by the answers about these nodes.
pub(super) fn injection_of(nodes: &[NodeId], results: Vec<Result<String, ControlError>>) -> Injection {
    let untouched =
        |result: &Result<String, ControlError>| result.as_ref().is_err_and(ControlError::did_nothing);
    let nothing = results.iter().all(untouched);
    let all = results.iter().all(Result::is_ok);
    let answers: Vec<String> = nodes
        .iter()
        .zip(results)
        .map(|(node, result)| match result {
            Ok(answer) => format!("{node}: {answer}"),
            Err(error) => format!("{node}: {error}"),
        })
        .collect();
    let answers = answers.join("; ");
    match (all, nothing) {
        (true, _) => Injection::installed(answers),
        (false, true) => Injection::Skipped(answers),
        (false, false) => Injection::Indeterminate(answers),
    }
}
