//! Nodes that an action of the store file is about.
//!
//! Invariant: an `undo` goes to the node that was asked, or to the present leader if a leader was. It may be made more than once.

use std::time::Duration;

use cluster::control::ClusterControl;
use cluster::ids::list;
use cluster::running_clock::RunningInstant;
use cluster::system::{BoxFuture, NodeId};
use serde::{Deserialize, Serialize};
use stores::action::ActionCall;
use tokio::time::sleep;

use super::family::{Before, Family, Undoing};
use super::members::leader_among;
use super::orders::injection_of;
use crate::moves::together;
use crate::outcome::{Effect, Injection, NotUndone, Undone};

/// How long an `undo` is tried again. The final healing tries once more.
const RETRY_LIMIT: Duration = Duration::from_secs(8);
const INTERVAL: Duration = Duration::from_millis(250);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Acted {
    pub name: String,
    pub targets: Vec<NodeId>,
    /// The leader that is asked. `None`: each target is asked itself.
    pub leader: Option<NodeId>,
    /// The nodes among which another one may lead later.
    pub among: Vec<NodeId>,
    pub has_undo: bool,
}

impl Family for Acted {
    fn describe(&self) -> String {
        let by =
            self.leader.filter(|leader| self.targets != [*leader]).map(|leader| format!(", by {leader}"));
        format!("{} of {}{}", self.name, list(&self.targets), by.unwrap_or_default())
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        let asked: Vec<NodeId> = self.targets.iter().map(|target| self.leader.unwrap_or(*target)).collect();
        let act =
            |(at, target): (&NodeId, &NodeId)| control.act(*at, ActionCall::new(&self.name, *target, false));
        let answers = asked.iter().zip(&self.targets).map(act).collect();
        Box::pin(async move { injection_of(&asked, together(answers).await) })
    }

    fn effect(&self, _: &Before, _: &dyn ClusterControl) -> Effect {
        Effect::Seen("done when it was ordered".to_owned())
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async move {
            let deadline = RunningInstant::now() + RETRY_LIMIT;
            let mut answers = Vec::new();
            let targets = if self.has_undo { self.targets.as_slice() } else { &[] };
            for target in targets {
                answers.push(loop {
                    match self.undo_once(*target, control).await {
                        Ok(answer) => break answer,
                        Err(why) if RunningInstant::now() >= deadline => return Err(NotUndone::Cluster(why)),
                        Err(_) => sleep(INTERVAL).await,
                    }
                });
            }
            Ok(Undone::new(if answers.is_empty() {
                "nothing to undo".to_owned()
            } else {
                answers.join("; ")
            }))
        })
    }
}

impl Acted {
    async fn undo_once(&self, target: NodeId, control: &dyn ClusterControl) -> Result<String, String> {
        let asked = match self.leader {
            Some(_) => leader_among(&self.among, control).await.ok_or("no node leads")?.0,
            None => target,
        };
        let undone = control.act(asked, ActionCall::new(&self.name, target, true)).await;
        undone
            .map(|answer| format!("{asked}: {answer}"))
            .map_err(|error| format!("{asked}: the undo of {error}"))
    }
}
