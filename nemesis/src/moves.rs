//! Changes to several nodes at once, and their results.
//!
//! A move that failed for every node because the cluster was not in the right state changed nothing, and the fault is
//! skipped. Anything else that is not a full success is indeterminate: a part may be in place.

use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;

use cluster::control::{ClusterControl, ControlError, NodeSignal, ProcessState};
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};

use crate::outcome::{Effect, Injection, NotUndone, Undone};

/// Runs all of these at the same time and returns their results in their order.
pub(crate) async fn together<T: Send>(futures: Vec<BoxFuture<'_, T>>) -> Vec<T> {
    let mut slots: Vec<(BoxFuture<'_, T>, Option<T>)> =
        futures.into_iter().map(|future| (future, None)).collect();
    poll_fn(|context| {
        let mut all = Poll::Ready(());
        for (future, result) in slots.iter_mut().filter(|(_, result)| result.is_none()) {
            match future.as_mut().poll(context) {
                Poll::Ready(value) => *result = Some(value),
                Poll::Pending => all = Poll::Pending,
            }
        }
        all
    })
    .await;
    slots.into_iter().filter_map(|(_, result)| result).collect()
}

/// Sends a signal to all of these nodes at once. `Err` is how the injection ended if that did not fully succeed.
pub(crate) async fn signal_all(
    nodes: &[NodeId],
    signal: NodeSignal,
    control: &dyn ClusterControl,
) -> Result<(), Injection> {
    let results = together(nodes.iter().map(|node| control.signal(*node, signal)).collect()).await;
    let failed: Vec<(NodeId, ControlError)> =
        nodes.iter().zip(results).filter_map(|(node, result)| Some((*node, result.err()?))).collect();
    if failed.is_empty() {
        return Ok(());
    }
    let nothing_happened = failed.len() == nodes.len() && failed.iter().all(|(_, error)| error.did_nothing());
    let named = |(node, error): &(NodeId, ControlError)| match error {
        // A wrong state names its node: "n2 is down".
        ControlError::WrongState(why) => why.clone(),
        _ => format!("{node}: {error}"),
    };
    let why: Vec<String> = failed.iter().map(named).collect();
    let why = why.join("; ");
    Err(if nothing_happened { Injection::Skipped(why) } else { Injection::Indeterminate(why) })
}

/// Checks that the kernel shows all of these nodes in this state. `Err` names those that it does not.
pub(crate) fn all_in(
    nodes: &[NodeId],
    state: ProcessState,
    control: &dyn ClusterControl,
) -> Result<(), Injection> {
    let others: Vec<String> = nodes
        .iter()
        .map(|node| (node, control.process(*node)))
        .filter(|(_, found)| *found != state)
        .map(|(node, found)| format!("{node} is {found:?}, not {state:?}"))
        .collect();
    if others.is_empty() { Ok(()) } else { Err(Injection::Indeterminate(others.join(", "))) }
}

/// Kills these nodes. `Err` is how the injection ended if the kernel does not show all of them gone.
pub(crate) async fn kill(nodes: &[NodeId], control: &dyn ClusterControl) -> Result<(), Injection> {
    signal_all(nodes, NodeSignal::Kill, control).await?;
    all_in(nodes, ProcessState::Down, control)
}

/// How these nodes are asked to stop: "SIGTERM or SIGINT".
pub(crate) fn stop_methods(nodes: &[NodeId], control: &dyn ClusterControl) -> String {
    let methods = std::collections::BTreeSet::from_iter(nodes.iter().map(|node| control.stop_method(*node)));
    Vec::from_iter(methods).join(" or ")
}

/// Asks these nodes to stop, all at once, and returns those that still run after `timeout`.
pub(crate) async fn terminate(
    nodes: &[NodeId],
    timeout: Duration,
    control: &dyn ClusterControl,
) -> Result<Vec<NodeId>, Injection> {
    signal_all(nodes, NodeSignal::Terminate, control).await?;
    let exited = together(nodes.iter().map(|node| control.wait_down(*node, timeout)).collect()).await;
    Ok(nodes.iter().zip(exited).filter(|(_, has_exited)| !has_exited).map(|(node, _)| *node).collect())
}

/// The effect of a fault that has killed these nodes and changed their files. That lasts, even if the end of another fault restarts them early.
pub(crate) fn crashed(nodes: &[NodeId], control: &dyn ClusterControl) -> Effect {
    match still_in(nodes, ProcessState::Down, control) {
        Effect::None(_) => Effect::Seen(format!("{} restarted before the end", list(nodes))),
        seen => seen,
    }
}

/// The effect of a fault that should leave these nodes in this state.
pub(crate) fn still_in(nodes: &[NodeId], state: ProcessState, control: &dyn ClusterControl) -> Effect {
    let (still, not): (Vec<NodeId>, Vec<NodeId>) =
        nodes.iter().partition(|node| control.process(**node) == state);
    let word = match state {
        ProcessState::Down => "down",
        ProcessState::Paused => "paused",
        ProcessState::Running => "running",
    };
    match (still.is_empty(), not.is_empty()) {
        (_, true) => Effect::Seen(format!("{} still {word} at the end", list(&still))),
        (false, false) => {
            Effect::Seen(format!("{} still {word} at the end, {} no longer", list(&still), list(&not)))
        }
        (true, false) => Effect::None(format!("{} not {word} at the end", list(&not))),
    }
}

/// The action for a node that is found down.
#[derive(Clone, Copy)]
pub(crate) enum AfterExit {
    Start,
    /// As `Start`. A node that has lost one of its servers counts as down, and is restarted as a whole.
    StartWhole,
    /// Somebody else has started it already, so an exit since then is its own.
    WasStarted,
    Leave,
}

/// Resumes the nodes that are paused, and treats those that are down as `after_exit` says.
pub(crate) async fn bring_back(
    nodes: &[NodeId],
    after_exit: AfterExit,
    control: &dyn ClusterControl,
) -> Result<Undone, NotUndone> {
    let steps = nodes.iter().map(|node| bring_one_back(*node, after_exit, control)).collect();
    let mut done = Vec::new();
    let mut failed = Vec::new();
    for (node, step) in nodes.iter().zip(together(steps).await) {
        match step {
            Ok(word) => done.push(format!("{node} {word}")),
            Err(error) => failed.push(format!("{node}: {error}")),
        }
    }
    if failed.is_empty() { Ok(Undone::new(done.join(", "))) } else { Err(failed.join("; ").into()) }
}

fn bring_one_back(
    node: NodeId,
    after_exit: AfterExit,
    control: &dyn ClusterControl,
) -> BoxFuture<'_, Result<String, ControlError>> {
    Box::pin(async move {
        if control.is_outside(node) && control.process(node) == ProcessState::Down {
            return Ok("is no member, so it is not started".to_owned());
        }
        let lost =
            if let AfterExit::StartWhole = after_exit { control.lost_servers(node) } else { Vec::new() };
        if !lost.is_empty() && control.process(node) != ProcessState::Down {
            return restart(node, control)
                .await
                .map(|()| format!("restarted (it had lost {})", lost.join(" and ").escape_debug()));
        }
        let done = match (control.process(node), after_exit) {
            (ProcessState::Running, _) if control.is_shutting_down(node) => Ok("has not exited yet"),
            (ProcessState::Running, _) => Ok("was running"),
            (ProcessState::Paused, _) => control.signal(node, NodeSignal::Resume).await.map(|()| "resumed"),
            (ProcessState::Down, AfterExit::Start | AfterExit::StartWhole) => {
                match control.start(node).await {
                    Err(ControlError::WrongState(_)) if control.process(node) == ProcessState::Running => {
                        Ok("was started meanwhile")
                    }
                    started => started.map(|()| "started"),
                }
            }
            (ProcessState::Down, AfterExit::WasStarted) => Ok("was started, and has exited since"),
            (ProcessState::Down, AfterExit::Leave) => {
                Ok("is gone; it was paused, not killed, so it is not started")
            }
        };
        done.map(str::to_owned)
    })
}

async fn restart(node: NodeId, control: &dyn ClusterControl) -> Result<(), ControlError> {
    match control.signal(node, NodeSignal::Kill).await {
        // Its first process may have followed meanwhile.
        Ok(()) | Err(ControlError::WrongState(_)) => {}
        Err(error) => return Err(error),
    }
    match control.start(node).await {
        // Somebody else has seen it down, and has started it.
        Err(ControlError::WrongState(_)) if control.process(node) == ProcessState::Running => Ok(()),
        started => started,
    }
}
