//! Keeps the logs of all nodes read, and their timed logs within the limit, while the cluster runs.
//!
//! Invariant: the event loop never waits for a timed log to be copied.

use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;

use super::Cluster;
use super::node::NodeHost;
use crate::log_limit::LimitedLog;
use crate::timed_log::TIMED_LOG;

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How exact the times of a timed log are, on a host that is not busy.
const READ_INTERVAL: Duration = Duration::from_millis(5);

/// Reads the new lines of all nodes, as long as the cluster exists.
pub(super) async fn read_often(cluster: Weak<Cluster>) {
    while let Some(nodes) = cluster.upgrade().map(|cluster| Arc::clone(&cluster.nodes)) {
        nodes.iter().for_each(|node| node.read_logs(false));
        drop(nodes);
        tokio::time::sleep(READ_INTERVAL).await;
    }
}

#[derive(Clone, Debug)]
pub(super) struct LogKeeper(Arc<Mutex<Vec<LimitedLog>>>);

impl LogKeeper {
    pub(super) fn new(nodes: &[NodeHost]) -> Self {
        let paths = nodes.iter().map(|node| node.records.join(TIMED_LOG));
        Self(Arc::new(Mutex::new(paths.map(LimitedLog::new).collect())))
    }

    /// Shortens the logs again and again, until its task is aborted.
    pub(super) async fn keep(self) {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            self.shorten().await;
        }
    }

    /// Shortens the logs that are too long.
    pub(super) async fn shorten(&self) {
        let logs = Arc::clone(&self.0);
        if logs.try_lock().is_some_and(|logs| !logs.iter().any(LimitedLog::is_too_long)) {
            return;
        }
        let work = move || {
            let mut logs = logs.lock();
            logs.iter_mut().filter(|log| log.is_too_long()).try_for_each(LimitedLog::shorten_in_use)
        };
        if let Ok(Err(error)) = tokio::task::spawn_blocking(work).await {
            tracing::warn!("the log of a node cannot be shortened: {error}");
        }
    }
}
