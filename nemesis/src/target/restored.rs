//! Nodes that lose their data, and get that of a backup.
//!
//! Invariant: nothing is lost unless there is a complete backup. The restored data counts as sound, so a node has to start on it.

use std::time::Duration;

use cluster::control::{ClusterControl, ControlError};
use cluster::running_clock::RunningInstant;
use serde::{Deserialize, Serialize};
use stores::action::{ActionCall, RESTORE};
use stores::edit::DataEdit;
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};
use tokio::time::sleep;

use super::family::{Before, Family, Undoing};
use super::members::leader_among;
use crate::moves::{AfterExit, bring_back, kill};
use crate::outcome::{Effect, Injection, Undone};

/// How long the empty cluster may take until it accepts the restore.
const START_LIMIT: Duration = Duration::from_secs(60);
const INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restored {
    pub nodes: Vec<NodeId>,
    /// Whether `restore` goes to each node before its start.
    pub is_before_start: bool,
    pub reports_leader: bool,
}

impl Family for Restored {
    fn describe(&self) -> String {
        format!("{} from the backup", list(&self.nodes))
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(async move {
            if !control.has_backup().await {
                return Injection::Skipped("the last `backup` was not completed".to_owned());
            }
            if let Err(injection) = kill(&self.nodes, control).await {
                return injection;
            }
            self.restore(control).await.map_or_else(Injection::Indeterminate, Injection::installed)
        })
    }

    fn effect(&self, _: &Before, _: &dyn ClusterControl) -> Effect {
        Effect::Seen("done when it was ordered".to_owned())
    }

    fn undo<'a>(&'a self, _: &'a dyn ClusterControl) -> Undoing<'a> {
        // The injection has started the nodes, so one that is down now has crashed.
        Box::pin(async { Ok(Undone::new("nothing to undo")) })
    }
}

impl Restored {
    /// Whatever fails, the nodes are started.
    async fn restore(&self, control: &dyn ClusterControl) -> Result<String, String> {
        let before_start = self.before_start(control).await;
        let started = bring_back(&self.nodes, AfterExit::Start, control).await;
        let answer = before_start?;
        started.map_err(|_| "not all nodes could be started".to_owned())?;
        if self.is_before_start { Ok(answer) } else { self.after_start(control).await }
    }

    async fn before_start(&self, control: &dyn ClusterControl) -> Result<String, String> {
        let mut answers = Vec::new();
        for &node in &self.nodes {
            // A node outside the cluster is emptied without counting as damaged.
            control.set_outside(node, true);
            let wiped = control.edit_data(node, DataEdit::Wipe).await;
            control.set_outside(node, false);
            wiped.map_err(|error| format!("{node}: {error}"))?;
        }
        for &node in self.nodes.iter().filter(|_| self.is_before_start) {
            answers.push(ask(node, control).await.map_err(|error| format!("{node}: {error}"))?);
        }
        Ok(answers.join("; "))
    }

    async fn after_start(&self, control: &dyn ClusterControl) -> Result<String, String> {
        let deadline = RunningInstant::now() + START_LIMIT;
        loop {
            let asked = match self.reports_leader {
                true => leader_among(&self.nodes, control).await.map(|(leader, _)| leader),
                false => self.nodes.first().copied(),
            };
            let answer = match asked {
                Some(node) => ask(node, control).await,
                None => Err(ControlError::WrongState("no node of the empty cluster leads".to_owned())),
            };
            match answer {
                Err(error) if error.did_nothing() && RunningInstant::now() < deadline => {
                    sleep(INTERVAL).await
                }
                answer => return answer.map_err(|error| error.to_string()),
            }
        }
    }
}

async fn ask(node: NodeId, control: &dyn ClusterControl) -> Result<String, ControlError> {
    control.act(node, ActionCall::new(RESTORE, node, false)).await.map(|answer| format!("{node}: {answer}"))
}
