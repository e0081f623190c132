//! Finds out whether a refusal belongs to a node or to its role, if no count from before the faults can tell.
//!
//! A pause of the node takes its role away, such as that of a leader which takes no clients. A pause of another node offers it that
//! node's role, such as that of the only standby which answers reads. Invariant: a node that serves after either is not accused.

use std::time::Duration;

use checker::history::Op;
use cluster::control::{ClusterControl, ProcessState};
use cluster::running_clock::RunningInstant;
use rundir::Absence;
use stores::system::NodeId;

use super::PostRunProbes;
use super::pauses::{is_served_without, while_paused};
use crate::census::Census;
use crate::served::CallKind;

/// How long a node gets to serve once the cluster has gone on without another one.
const TAKEOVER_TIMEOUT: Duration = Duration::from_secs(2);
const ROUND_PAUSE: Duration = Duration::from_millis(100);

impl PostRunProbes<'_> {
    /// What the experiment shows about a node that refuses this call. `None` if it serves once it has lost its role, or if no node does.
    pub(super) async fn refusal_after_role_changes(&mut self, node: NodeId, call: &Op) -> Option<Absence> {
        let (cluster, prober, limit) = (&*self.cluster, &self.prober, self.confirmation_time());
        let facts = cluster.system().facts();
        let mut others = cluster.nodes();
        others.retain(|&other| {
            other != node && facts.serves(other) && cluster.process(other) == ProcessState::Running
        });
        let write = self.served.example(None, CallKind::Write).unwrap_or(call);
        let serves = async |node: NodeId, limit: Duration| {
            let (mut census, begun) = (Census::new(prober.clone()), RunningInstant::now());
            while census.take(&[node], call).await[&node].is_err() {
                if begun.elapsed() >= limit {
                    return false;
                }
                census.reconnect(node);
                tokio::time::sleep(ROUND_PAUSE).await;
            }
            true
        };
        let experiment = async {
            // The call itself may have become impossible, as a read of a compacted offset does.
            if !prober.is_served(&others, call, limit).await {
                return None;
            }
            let has_gone_on = is_served_without((cluster, prober), &others, &[node], write, limit).await;
            if serves(node, limit).await {
                return None;
            }
            let absence =
                if has_gone_on == Some(true) { Absence::RefusesInEveryRole } else { Absence::Refuses };
            // Two nodes take writes, or did before the faults, so a follower does. That this one would take them as the leader explains nothing.
            if CallKind::of(call) == CallKind::Write {
                return Some(absence);
            }
            for &paused in &others {
                let running = Vec::from_iter(others.iter().copied().chain([node]).filter(|n| *n != paused));
                let takes_over = async {
                    prober.is_served(&running, write, limit).await;
                    serves(node, TAKEOVER_TIMEOUT).await
                };
                if while_paused(cluster, &[paused], takes_over).await == Some(true) {
                    return Some(Absence::Refuses);
                }
                // The next pause must not cost the cluster a second node.
                serves(paused, limit).await;
            }
            Some(absence)
        };
        let what = format!("pausing nodes, to see whether {node} then serves");
        self.wait.with(&what, experiment).await.unwrap_or(Some(Absence::Refuses))
    }
}
