//! How many nodes the active faults have out at one time, which is what `limit: minority` is about.
//!
//! Invariant: a node is out if it cannot take part, not if it only does so late: one that is slow, or goes by a wrong clock, still
//! answers and still counts for a majority. If the process of a slow node has exited, it counts as out.

use cluster::control::ProcessState;
use cluster::system::NodeId;

use crate::snapshot::ClusterSnapshot;
use crate::target::Target;

/// How many nodes are out, or may be at any moment because a fault is active.
pub(crate) fn out_now(snapshot: &ClusterSnapshot) -> usize {
    let gone = |id: &NodeId| {
        let node = snapshot.members().find(|node| node.id == *id);
        node.is_some_and(|node| node.process != ProcessState::Running)
    };
    let free_and_gone =
        snapshot.ids().iter().filter(|id| snapshot.active.holder(**id).is_none() && gone(id)).count();
    // A node is held by one fault at most, so nobody is counted twice.
    let by_fault = |target: &Target| {
        let gone = target.processes().iter().filter(|id| gone(id)).count();
        gone.max(target.takes_out())
    };
    free_and_gone + snapshot.active.0.iter().map(|(_, target)| by_fault(target)).sum::<usize>()
}
