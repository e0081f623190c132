//! How many nodes the active faults have out at one time, which is what `limit: minority` is about.
//!
//! Invariant: a node is out if it cannot take part, not if it only does so late: one that is slow, or goes by a wrong clock, still
//! answers and still counts for a majority. If the process of a slow node has exited, it counts as out.

use std::collections::BTreeSet;

use cluster::control::ProcessState;
use stores::system::NodeId;

use crate::snapshot::ClusterSnapshot;
use crate::target::Target;

/// How many nodes are out, or may be at any moment because a fault is active.
pub(crate) fn out_now(snapshot: &ClusterSnapshot) -> usize {
    let gone = |id: &NodeId| {
        let node = snapshot.members().find(|node| node.id == *id);
        node.is_some_and(|node| node.process != ProcessState::Running)
    };
    let held = snapshot.active.0.iter().flat_map(|(_, target)| target.processes()).copied();
    // A step may kill a node that another fault holds. Such a node counts once.
    let all_gone: BTreeSet<NodeId> = snapshot.ids().into_iter().chain(held).filter(gone).collect();
    let may_go = |target: &Target| {
        target.takes_out().saturating_sub(target.processes().iter().filter(|id| gone(id)).count())
    };
    all_gone.len() + snapshot.active.0.iter().map(|(_, target)| may_go(target)).sum::<usize>()
}
