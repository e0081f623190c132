//! Asks a node to shut down, in the way that its store prescribes.

use std::time::Duration;

use nix::sys::signal::Signal;
use stores::error::ControlError;
use stores::stop::{Recipients, Shutdown, StopSignal};
use tokio::task::JoinSet;

use super::node::NodeHost;
use super::{Cluster, SETTLE_LIMIT};
use crate::process::NodeProcess;
use crate::process_state::NodeSignal;

/// The words after "after": "SIGINT".
pub(super) fn name_of(shutdown: Shutdown) -> String {
    match shutdown {
        Shutdown::Signal(StopSignal { number, .. }) => {
            Signal::try_from(number).map_or(format!("signal {number}"), |signal| signal.to_string())
        }
        Shutdown::Request { .. } => "the `stop` of the store file".to_owned(),
    }
}

impl Cluster {
    /// Asks all nodes at once, and waits at most `limit` for their requests. The caller kills a node that does not exit.
    pub(super) async fn ask_all_to_stop(&self, limit: Duration) {
        let mut requests = JoinSet::new();
        for (position, node) in self.nodes.iter().enumerate() {
            let (Some(cluster), Some(process)) = (self.this.upgrade(), node.running()) else { continue };
            requests.spawn(async move {
                // A paused process would sleep through its signal.
                let _ = process.signal(NodeSignal::Resume);
                let _ = cluster.ask_to_stop(&cluster.nodes[position], &process).await;
            });
        }
        let _ = tokio::time::timeout(limit, requests.join_all()).await;
    }

    /// Returns once the node was asked, which may be before it has exited. False if it had exited already.
    pub(super) async fn ask_to_stop(
        &self,
        node: &NodeHost,
        process: &NodeProcess,
    ) -> Result<bool, ControlError> {
        let spec = node.spec(&self.nodes);
        let shutdown = self.system.shutdown(&spec);
        let signal = match shutdown {
            Shutdown::Signal(signal) => Some(signal),
            Shutdown::Request { has_supervisor } => {
                has_supervisor.then_some(StopSignal { number: libc::SIGTERM, to: Recipients::Main })
            }
        };
        let is_asked = process
            .stop(signal)
            .map_err(|error| ControlError::Failed(format!("cannot signal {}: {error}", node.host())))?;
        if !is_asked || matches!(shutdown, Shutdown::Signal(_)) {
            return Ok(is_asked);
        }
        let Err(error) = self.system.request_stop(&spec).await else { return Ok(true) };
        // A server may exit before it has answered.
        if tokio::time::timeout(SETTLE_LIMIT, process.exited()).await.is_ok() {
            return Ok(true);
        }
        process.withdraw_stop();
        Err(ControlError::Failed(format!("{error}. Check `stop` in the store file")))
    }
}
