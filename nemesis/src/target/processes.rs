//! Nodes that are down or paused.

use cluster::control::{ClusterControl, NodeSignal, ProcessState};
use ref_cast::RefCast;
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};

use super::family::{Before, Family, Undoing};
use crate::moves::{AfterExit, all_in, bring_back, kill, signal_all, still_in};
use crate::outcome::{Effect, Injection};

/// Nodes whose processes are killed.
#[derive(RefCast)]
#[repr(transparent)]
pub(super) struct Down(Vec<NodeId>);

/// Nodes whose processes are stopped by SIGSTOP. A pause ends no process. If such a node is gone, undoing leaves it down, so that
/// the exit is found.
#[derive(RefCast)]
#[repr(transparent)]
pub(super) struct Paused(Vec<NodeId>);

impl Family for Down {
    fn describe(&self) -> String {
        format!("{} down", list(&self.0))
    }

    fn describe_after(&self, fault: &str) -> String {
        if matches!(fault, "kill" | "stop") { list(&self.0) } else { self.describe() }
    }

    fn processes(&self) -> &[NodeId] {
        &self.0
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(kill_all(&self.0, control))
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        still_in_either(&self.0, [ProcessState::Down, ProcessState::Paused], control)
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(bring_back(&self.0, AfterExit::Start, control))
    }
}

impl Family for Paused {
    fn describe(&self) -> String {
        format!("{} paused", list(&self.0))
    }

    fn describe_after(&self, fault: &str) -> String {
        if fault == "pause" { list(&self.0) } else { self.describe() }
    }

    fn processes(&self) -> &[NodeId] {
        &self.0
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(pause(&self.0, control))
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        match awake(&self.0, control) {
            Some(who) => Effect::None(format!("{who} ran at the end")),
            None => still_in_either(&self.0, [ProcessState::Paused, ProcessState::Down], control),
        }
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(bring_back(&self.0, AfterExit::Leave, control))
    }
}

async fn kill_all(nodes: &[NodeId], control: &dyn ClusterControl) -> Injection {
    if let Err(injection) = kill(nodes, control).await {
        return injection;
    }
    Injection::installed(format!("{} killed and reaped", list(nodes)))
}

async fn pause(nodes: &[NodeId], control: &dyn ClusterControl) -> Injection {
    if let Err(injection) = signal_all(nodes, NodeSignal::Pause, control).await {
        return injection;
    }
    if let Err(injection) = all_in(nodes, ProcessState::Paused, control) {
        return injection;
    }
    Injection::installed(format!("the kernel shows {} as stopped", list(nodes)))
}

/// Names the processes that run although their node is paused.
fn awake(nodes: &[NodeId], control: &dyn ClusterControl) -> Option<String> {
    let paused = nodes.iter().filter(|node| control.process(**node) == ProcessState::Paused);
    let named = |node: &NodeId| -> Vec<String> {
        control.awake(*node).iter().map(|name| format!("{name:?} of {node}")).collect()
    };
    let awake: Vec<String> = paused.flat_map(named).collect();
    (!awake.is_empty()).then(|| awake.join(", "))
}

/// The effect of a fault whose nodes may be in either of two states. For example, a paused node that
/// something else has killed is still out of service.
fn still_in_either(nodes: &[NodeId], states: [ProcessState; 2], control: &dyn ClusterControl) -> Effect {
    match (still_in(nodes, states[0], control), still_in(nodes, states[1], control)) {
        (Effect::None(_), Effect::Seen(other)) => Effect::Seen(other),
        (first, _) => first,
    }
}
