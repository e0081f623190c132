//! The part of a run that lists what the nodes and the client program load, for the store's fingerprint.
//!
//! Invariant: the start is marked as complete only if all of it was seen. A failure to watch never fails the run.

use std::time::Duration;

use cluster::cluster::{Cluster, StartError};
use cluster::loads::{self, LoadWatch};
use rundir::layout::RunDir;
use rundir::loads::{FILE, Watch};

/// How long a client program may take until it reads its input.
const CLIENT_START_LIMIT: Duration = Duration::from_secs(10);

/// Starts the cluster with `launch`, and watches as much as is asked for.
pub(super) async fn watch_start(
    watch: Option<Watch>,
    dir: &RunDir,
    cluster: &Cluster,
    launch: impl Future<Output = Result<(), StartError>>,
) -> Result<(), StartError> {
    let list = if watch.is_some() { loads::watch(&dir.file(FILE), dir.path()).ok().flatten() } else { None };
    let complete = match list {
        Some(list) if watch != Some(Watch::Nodes) && has_loaded_client(list, cluster).await => Some(list),
        _ => None,
    };
    if complete.is_none() && watch == Some(Watch::OnlyStart) {
        return Ok(());
    }
    launch.await?;
    if let Some(list) = complete
        && let Err(error) = list.mark_ready()
    {
        tracing::warn!("the list of loaded files is incomplete: {error}");
    }
    Ok(())
}

async fn has_loaded_client(list: &LoadWatch, cluster: &Cluster) -> bool {
    let Some(client) = cluster.system().client_command() else { return true };
    if let Err(error) = cluster.load_client(list, &client, CLIENT_START_LIMIT).await {
        tracing::info!("the code of the client program is unknown: {error}");
        return false;
    }
    true
}
