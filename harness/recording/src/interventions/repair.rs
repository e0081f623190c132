//! Carries out the operator's repair: it stops nodes, chooses one, runs the requests of the store file there, and starts all again.
//!
//! Invariant: a repair that cannot be done as written is an error, and never a reason to guess. Bootstrapping from the wrong node
//! loses data, which would then be blamed on the store.

use std::time::Duration;

use cluster::cluster::Cluster;
use cluster::control::ClusterControl;
use cluster::running_clock::RunningInstant;
use cluster::start::{StartAs, StartOutcome};
use stores::error::ControlError;
use stores::system::{Bootstrap, NodeId, NodeSpec};

use super::{STOP_GRACE, start_if_down, stop};

/// The pause before a repair that was refused is sent again.
const INTERVAL: Duration = Duration::from_millis(500);

/// A node may still be starting, so a request that has certainly done nothing is repeated until the `timeout`.
pub(super) async fn run(
    cluster: &Cluster,
    members: &[NodeId],
    timeout: Duration,
) -> Result<(), ControlError> {
    let facts = cluster.system().facts();
    if facts.repair.stops_all {
        stop(cluster, members, STOP_GRACE).await?;
    }
    let deadline = RunningInstant::now() + timeout;
    let has_repair = |node: &NodeId| facts.role_of(*node).is_some_and(|role| role.has_repair);
    let mut candidates =
        Vec::from_iter(members.iter().copied().filter(|node| facts.holds_data(*node) && has_repair(node)));
    if candidates.is_empty() {
        candidates.extend(members.iter().filter(|node| facts.serves(**node)));
    }
    if facts.repair.has_rank && !candidates.iter().all(|node| cluster.is_damaged(*node)) {
        candidates.retain(|node| !cluster.is_damaged(*node));
    }
    let specs = Vec::from_iter(candidates.into_iter().filter_map(|node| cluster.spec(node)));
    let chosen =
        if facts.repair.has_rank { highest(cluster, &specs, deadline).await? } else { specs.first() };
    let chosen =
        chosen.ok_or_else(|| ControlError::WrongState("no node is left that clients call".to_owned()))?;
    if facts.repair.has_start {
        stop(cluster, &[chosen.id], STOP_GRACE).await?;
    }
    repeated(deadline, || cluster.system().repair(chosen)).await?;
    if facts.repair.has_start {
        bootstrap(cluster, chosen.id).await?;
    }
    start_if_down(cluster, members).await
}

/// The first of the nodes with the highest rank.
async fn highest<'s>(
    cluster: &Cluster,
    nodes: &'s [NodeSpec],
    deadline: RunningInstant,
) -> Result<Option<&'s NodeSpec>, ControlError> {
    let mut best: Option<(i64, &NodeSpec)> = None;
    for node in nodes {
        let rank = repeated(deadline, || cluster.system().repair_rank(node)).await?;
        tracing::info!("{} has the rank {rank} for the repair", node.id);
        if best.is_none_or(|(highest, _)| rank > highest) {
            best = Some((rank, node));
        }
    }
    Ok(best.map(|(_, node)| node))
}

/// Starts a node with the command of the repair. One that is not ready in time may be waiting for its peers, so they start anyway.
async fn bootstrap(cluster: &Cluster, node: NodeId) -> Result<(), ControlError> {
    let how = StartAs { bootstrap: Bootstrap::Announced, ..StartAs::default() };
    let timeout = cluster.system().startup().unwrap_or(crate::READY_TIMEOUT);
    let StartOutcome::Refused { status, .. } = cluster.start_as(node, how, timeout).await? else {
        return Ok(());
    };
    let message = cluster.exit_message(node).map(|line| format!(": {line}")).unwrap_or_default();
    Err(ControlError::Failed(format!("{node} exited ({status}) under the `start` of the repair{message}")))
}

async fn repeated<T, F>(deadline: RunningInstant, request: impl Fn() -> F) -> Result<T, ControlError>
where
    F: Future<Output = Result<T, ControlError>>,
{
    loop {
        match request().await {
            Err(error) if error.did_nothing() && RunningInstant::now() < deadline => {
                tokio::time::sleep(INTERVAL).await
            }
            result => return result,
        }
    }
}
