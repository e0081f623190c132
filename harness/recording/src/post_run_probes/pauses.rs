//! Pauses nodes of a cluster whose history is closed, for an experiment.
//!
//! Invariant: the nodes are resumed however the experiment ends, unless the user ends the whole run.

use std::time::Duration;

use checker::history::Op;
use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, NodeSignal};
use stores::system::NodeId;

use crate::prober::Prober;

/// The result of `experiment`, which runs while these nodes are paused. `None` if one of them could not be paused.
pub(super) async fn while_paused<T>(
    cluster: &Cluster,
    nodes: &[NodeId],
    experiment: impl Future<Output = T>,
) -> Option<T> {
    let mut are_paused = true;
    for &node in nodes {
        are_paused &= signal(cluster, node, NodeSignal::Pause).await;
    }
    let result = if are_paused { Some(experiment.await) } else { None };
    for &node in nodes {
        signal(cluster, node, NodeSignal::Resume).await;
    }
    result
}

/// Whether one of the `running` nodes acknowledges this call within `limit`, while the `paused` ones are paused.
pub(super) async fn is_served_without(
    (cluster, prober): (&Cluster, &Prober),
    running: &[NodeId],
    paused: &[NodeId],
    op: &Op,
    limit: Duration,
) -> Option<bool> {
    debug_assert!(running.iter().all(|node| !paused.contains(node)), "no call begins at a paused node");
    while_paused(cluster, paused, prober.is_served(running, op, limit)).await
}

async fn signal(cluster: &Cluster, node: NodeId, signal: NodeSignal) -> bool {
    let sent = cluster.signal(node, signal).await;
    if let Err(error) = &sent {
        tracing::warn!("a probe could not signal {node}: {error}");
    }
    sent.is_ok()
}
