//! Rules for the messages that nodes get from their peers: put up, taken down, and what they did meanwhile.
//!
//! Invariant: taking down moves towards a gate without this rule and without what it holds; a node that is down has neither.

use std::time::Duration;

use cluster::control::{ClusterControl, ControlError, ProcessState};
use serde::{Deserialize, Serialize};
use stores::ids::list;
use stores::messages::{MessageAction, MessageOrder, MessagePick, MessageRule};
use stores::order::Order;
use stores::system::{BoxFuture, NodeId};
use vocabulary::counted;

use super::family::{Before, Family, Undoing};
use crate::moves::together;
use crate::outcome::{Effect, Injection, Undone};

/// How long a node may take over an answer about itself.
const VIEW_TIMEOUT: Duration = Duration::from_millis(500);

/// A rule for arriving messages at some nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gated {
    /// The nodes at which the messages arrive.
    pub nodes: Vec<NodeId>,
    pub rule: MessageRule,
}

impl Family for Gated {
    fn describe(&self) -> String {
        format!("{} told to {}", list(&self.nodes), MessageOrder::Arm(self.rule.clone()))
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(install(self, control))
    }

    fn effect(&self, _: &Before, _: &dyn ClusterControl) -> Effect {
        // Only the nodes know the effect. Undoing asks them.
        Effect::None("its nodes were not asked".to_owned())
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async { Ok(undo(self, control).await?) })
    }
}

/// Installs the message rule at the nodes.
async fn install(gated: &Gated, control: &dyn ClusterControl) -> Injection {
    let order = Order::Messages(MessageOrder::Arm(gated.rule.clone()));
    let asked = gated.nodes.iter().map(|node| control.order(*node, order.clone())).collect();
    let results = together(asked).await;
    let untouched =
        |result: &Result<String, ControlError>| result.as_ref().is_err_and(ControlError::did_nothing);
    let nothing = results.iter().all(untouched);
    let all = results.iter().all(Result::is_ok);
    let errors: Vec<String> = (gated.nodes.iter().zip(results))
        .filter_map(|(node, result)| Some(format!("{node}: {}", result.err()?)))
        .collect();
    match (all, nothing) {
        (true, _) => Injection::installed(format!("{} obey", list(&gated.nodes))),
        (false, true) => Injection::Skipped(errors.join("; ")),
        (false, false) => Injection::Indeterminate(errors.join("; ")),
    }
}

/// Removes the message rule, and releases the messages that it holds.
async fn undo(gated: &Gated, control: &dyn ClusterControl) -> Result<Undone, String> {
    let mut done = Vec::new();
    let mut failed = Vec::new();
    let mut touched = 0;
    for node in &gated.nodes {
        if control.process(*node) == ProcessState::Down {
            done.push(format!("{node} is down, and its rules with it"));
            continue;
        }
        touched += done_by(gated, *node, control).await;
        match release(gated, *node, control).await {
            Ok(()) => done.push(format!("{node} lets messages through")),
            Err(error) => failed.push(format!("{node}: {error}")),
        }
    }
    if !failed.is_empty() {
        return Err(failed.join("; "));
    }
    let filter = &gated.rule.filter;
    // A node that was started again meanwhile has forgotten the rule, and its count with it.
    let effect = match touched {
        0 => Effect::None(format!("no message matched {filter}, as far as its nodes report")),
        count => Effect::Seen(format!("{} ({filter})", counted(count, "messages"))),
    };
    Ok(Undone { effect: Some(effect), ..Undone::new(done.join(", ")) })
}

/// The number of messages to which this node has applied the rule.
async fn done_by(gated: &Gated, node: NodeId, control: &dyn ClusterControl) -> u64 {
    let view = control.look(node, VIEW_TIMEOUT).await;
    let rules = view.and_then(|view| view.messages).map(|messages| messages.rules).unwrap_or_default();
    rules.iter().filter(|rule| rule.filter == gated.rule.filter).map(|rule| rule.done).sum()
}

async fn release(gated: &Gated, node: NodeId, control: &dyn ClusterControl) -> Result<(), ControlError> {
    let filter = gated.rule.filter.clone();
    let pick = MessagePick { filter: filter.clone(), count: None };
    let last = match gated.rule.action {
        MessageAction::Record => MessageOrder::Replay(pick),
        _ => MessageOrder::Release(pick),
    };
    for order in [MessageOrder::Disarm { filter: Some(filter) }, last] {
        match control.order(node, Order::Messages(order)).await {
            // Nothing of it is left: it was undone before, or the node was started again.
            Ok(_) | Err(ControlError::WrongState(_) | ControlError::Refused(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
