//! Nodes that may use less of the machine than they have: put under limits, and freed of them.
//!
//! Invariant: freeing moves towards a node that runs without limits; one that they crashed is restarted.

use std::time::Duration;

use cluster::control::{ClusterControl, ControlError, ProcessState};
use cluster::limits::{LimitState, Limits};
use serde::{Deserialize, Serialize};
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};
use vocabulary::counted;

use super::family::{Before, Family, Undoing};
use crate::moves::{AfterExit, bring_back};
use crate::outcome::{Effect, Injection, Installed};

/// The least that a process can get of memory.
const PAGE: u64 = 4096;

/// Nodes under limits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limited {
    pub nodes: Vec<NodeId>,
    /// The limits of each.
    pub limits: Limits,
}

impl Family for Limited {
    fn describe(&self) -> String {
        let Limits { descriptors, memory, duty } = self.limits;
        let descriptors = descriptors.map(|spare| format!("with {spare} more descriptors"));
        let memory = memory.map(|headroom| format!("with {} more of memory", kib(headroom)));
        let duty = duty.map(|duty| {
            let period = Duration::from_micros(u64::from(duty.run_us) + u64::from(duty.stop_us));
            format!("running {:?} of every {period:?}", Duration::from_micros(duty.run_us.into()))
        });
        let limits: Vec<String> = descriptors.into_iter().chain(memory).chain(duty).collect();
        format!("{} {}", list(&self.nodes), limits.join(", "))
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    /// A program that gets no memory usually ends. Without descriptors it keeps its connections, and a throttled one is only late.
    fn takes_out(&self) -> usize {
        if self.limits.memory.is_some() { self.nodes.len() } else { 0 }
    }

    fn may_crash_late(&self) -> bool {
        self.limits.may_crash_node()
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(async { install(self, control) })
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        effect(self, control)
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async {
            lift(&self.nodes, control)?;
            bring_back(&self.nodes, AfterExit::StartWhole, control).await
        })
    }
}

/// Puts the nodes under their limits.
fn install(limited: &Limited, control: &dyn ClusterControl) -> Injection {
    let mut effective = None;
    let mut proofs = Vec::new();
    for (done, node) in limited.nodes.iter().enumerate() {
        match control.set_limits(*node, limited.limits) {
            Ok(instant) => effective = Some(instant),
            Err(error) if error.did_nothing() && done == 0 => {
                return Injection::Skipped(error.to_string());
            }
            Err(error) => return Injection::Indeterminate(format!("{node}: {error}")),
        }
        let state = control.limits(*node);
        if control.process(*node) == ProcessState::Down {
            proofs.push(format!("{node} exited at once"));
            continue;
        }
        if state.limits != limited.limits {
            return Injection::Indeterminate(format!("{node} is under {:?}", state.limits));
        }
        proofs.push(format!("{node} {}", shown(&state)));
    }
    Injection::Installed(Installed { proof: proofs.join(", "), effective })
}

/// Describes a node that has just been put under a limit, as the kernel shows it.
fn shown(state: &LimitState) -> String {
    match (state.left, state.memory_left) {
        (Some(left), _) => format!("has {} descriptors open and can open {left}", state.open),
        (_, Some(left)) => format!("has {} of writable memory and can get {}", kib(state.memory), kib(left)),
        // The kernel has taken its memory already.
        (None, None) if state.limits.duty.is_none() => "is ending".to_owned(),
        (None, None) => "runs by turns".to_owned(),
    }
}

/// Frees the nodes of their limits. One that is down has none; the caller starts it.
fn lift(nodes: &[NodeId], control: &dyn ClusterControl) -> Result<(), String> {
    for node in nodes {
        match control.set_limits(*node, Limits::default()) {
            Ok(_) | Err(ControlError::WrongState(_)) => {}
            Err(error) => return Err(format!("{node}: {error}")),
        }
    }
    Ok(())
}

/// The effect of the limits so far. This is called while they are still in place.
fn effect(limited: &Limited, control: &dyn ClusterControl) -> Effect {
    let seen = |node: &NodeId| match control.process(*node) {
        ProcessState::Down => Ok(format!("{node} exited")),
        ProcessState::Running | ProcessState::Paused => met(*node, &control.limits(*node)),
    };
    let mut met = Vec::new();
    let mut not = Vec::new();
    for result in limited.nodes.iter().map(seen) {
        match result {
            Ok(what) => met.push(what),
            Err(why) => not.push(why),
        }
    }
    if met.is_empty() { Effect::None(not.join("; ")) } else { Effect::Seen(met.join("; ")) }
}

/// Describes the limit that a node has reached; `Err` if it has reached none.
fn met(node: NodeId, state: &LimitState) -> Result<String, String> {
    if state.limits == Limits::default() {
        return Err(format!("{node} is another process by now, under no limit"));
    }
    match (state.left, state.memory_left) {
        (Some(0), _) => {
            Ok(format!("{node} could open nothing more at the end, with {} descriptors", state.open))
        }
        (Some(left), _) => Err(format!("{node} could have opened {left} descriptors more at the end")),
        // The kernel counts no refusals. A process that grew up to the limit has met it.
        (_, Some(left)) if left < PAGE && state.limits.memory != Some(0) => {
            Ok(format!("{node} could get no more memory at the end, with {}", kib(state.memory)))
        }
        (_, Some(_)) if state.limits.memory == Some(0) => {
            Err(format!("{node} kept running. The kernel does not show whether it asked for more memory"))
        }
        (_, Some(left)) => Err(format!(
            "{node} kept running, and could have got {} more at the end. The kernel does not show whether it asked for more",
            kib(left)
        )),
        (None, None) if state.limits.duty.is_none() => Ok(format!("{node} was exiting")),
        (None, None) if state.stops == 0 => Err(format!("{node} was never stopped")),
        (None, None) => Ok(format!(
            "{node} stood still {}, {:.1?} in all, and used {:?} of the processor in {:.1?}",
            counted(state.stops, "times"),
            state.stopped,
            state.used,
            state.ran
        )),
    }
}

fn kib(bytes: u64) -> String {
    format!("{} KiB", bytes / 1024)
}
