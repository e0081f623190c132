//! Members that leave and join by the actions of a store file. Such a store may stop a removed member, and may take it back only as a
//! new node.
//!
//! Invariant: a node loses its data only after a leader has listed the members without it. A removal that may still be on its way is
//! completed before the member is added again. The exit of a process that leaves or joins is no violation: a correct
//! node may give up if it asks a peer that has not heard of its return. But the exits after that return are counted for a note.

use std::time::Duration;

use cluster::control::{ClusterControl, ControlError, NewMemberExits, NodeSignal, ProcessState};
use cluster::edit::DataEdit;
use cluster::order::{MemberChange, MemberRole, Order};
use cluster::running_clock::RunningInstant;
use cluster::system::{BoxFuture, NodeId};
use cluster::view::Membership;
use serde::{Deserialize, Serialize};
use stores::action::Rejoin;
use tokio::time::sleep;

use super::Target;
use super::family::{Before, Family, Undoing};
use super::members::{VIEW_TIMEOUT, leader_among};
use crate::outcome::{Effect, Injection, NotUndone, Undone};
use crate::snapshot::ClusterSnapshot;

/// How long installing or undoing may take, unless the store's time for a recovery is longer.
const RETRY_LIMIT: Duration = Duration::from_secs(10);
/// How long a removal waits for a leader before it is skipped. One that is busy may miss a request for its view.
const LEADER_LIMIT: Duration = Duration::from_secs(2);
const INTERVAL: Duration = Duration::from_millis(100);

/// Adds the exits of a new member to the report of its join, and to the record of the run.
fn report_exits(report: String, exits: NewMemberExits, control: &dyn ClusterControl) -> String {
    if exits.count == 0 {
        return report;
    }
    control.note_exits_of_new_member(exits);
    format!("{report}. {exits}")
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rejoined {
    pub node: NodeId,
    /// The part of a new member while the fault lasts. `None`: the node is a voter, and is out while the fault lasts.
    pub newcomer: Option<MemberRole>,
    pub how: Rejoin,
    /// The nodes that may lead.
    pub among: Vec<NodeId>,
    pub patience_ms: u64,
    /// Whether the node is shut down after its removal, and never comes back.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays_out: bool,
}

impl Family for Rejoined {
    fn describe(&self) -> String {
        match self.newcomer {
            None if self.stays_out => format!("{} removed for good", self.node),
            None => format!("{} no member", self.node),
            Some(MemberRole::Learner) => format!("{} a new learner", self.node),
            Some(_) => format!("{} a new voter", self.node),
        }
    }

    fn processes(&self) -> &[NodeId] {
        std::slice::from_ref(&self.node)
    }

    fn takes_out(&self) -> usize {
        usize::from(self.newcomer.is_none())
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(async move {
            let deadline = RunningInstant::now() + Duration::from_millis(self.patience_ms);
            let done = match self.newcomer {
                Some(part) => self.join(part, control, deadline).await,
                None => match self.ask_to_remove(control).await {
                    // Nobody else would start a node that has exited meanwhile.
                    Err(error) if error.did_nothing() && control.process(self.node) != ProcessState::Down => {
                        control.set_outside(self.node, false);
                        return Injection::Skipped(error.to_string());
                    }
                    _ => self.leave(control, deadline).await,
                },
            };
            done.map_or_else(Injection::Indeterminate, Injection::installed)
        })
    }

    fn effect(&self, _: &Before, _: &dyn ClusterControl) -> Effect {
        Effect::Seen("complete when it was installed".to_owned())
    }

    /// A member that is half-way back leaves and joins once more, so this ends in the same state from any other one.
    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async move {
            // A node that still runs may be a member, so it is taken back like any other.
            if self.stays_out && control.process(self.node) == ProcessState::Down {
                return Ok(Undone::new(format!("{} stays removed", self.node)));
            }
            let deadline = RunningInstant::now() + Duration::from_millis(self.patience_ms);
            let left = self.leave(control, deadline).await.map_err(NotUndone::Cluster)?;
            match self.newcomer {
                Some(_) => Ok(Undone::new(left)),
                None => self
                    .join(MemberRole::Voter, control, deadline)
                    .await
                    .map(Undone::new)
                    .map_err(NotUndone::Cluster),
            }
        })
    }
}

impl Rejoined {
    /// The target of `remove-member` or `add-member`, for a store that takes members back in this way.
    pub(crate) fn of(
        target: Target,
        stays_out: bool,
        how: Rejoin,
        recovery: Option<Duration>,
        among: Vec<NodeId>,
        whole: &ClusterSnapshot,
    ) -> Result<Target, String> {
        let (node, newcomer) = match target {
            Target::Removed(removed) => (removed.node, None),
            Target::Added(added) => (added.node, Some(added.part)),
            other => return Ok(other),
        };
        if newcomer == Some(MemberRole::Learner) && !how.has_learners {
            return Err("the store file has no actions `add-learner` and `promote`".to_owned());
        }
        let is_out = |target: &Target| matches!(target, Target::Rejoined(other) if other.newcomer.is_none() && among.contains(&other.node));
        if let Some((id, _)) = whole.active.0.iter().find(|(_, target)| newcomer.is_none() && is_out(target))
        {
            return Err(format!("{id} has a member removed already"));
        }
        let patience_ms = recovery.unwrap_or_default().max(RETRY_LIMIT).as_millis() as u64;
        Ok(Target::Rejoined(Self { node, newcomer, how, among, patience_ms, stays_out }))
    }

    async fn leader(&self, control: &dyn ClusterControl) -> Option<(NodeId, Membership)> {
        leader_among(&self.among, control).await.and_then(|(leader, view)| Some((leader, view.config?)))
    }

    /// The first order of a removal. If the store refuses it, nothing has happened.
    async fn ask_to_remove(&self, control: &dyn ClusterControl) -> Result<String, ControlError> {
        let deadline = RunningInstant::now() + LEADER_LIMIT;
        let leader = loop {
            match self.leader(control).await {
                Some((leader, _)) => break leader,
                None if RunningInstant::now() < deadline => sleep(INTERVAL).await,
                None => return Err(ControlError::WrongState("no leader lists the members".to_owned())),
            }
        };
        control.set_outside(self.node, true);
        control.order(leader, Order::Members(MemberChange::Remove { node: self.node })).await
    }

    async fn leave(&self, control: &dyn ClusterControl, deadline: RunningInstant) -> Result<String, String> {
        let node = self.node;
        let mut last = "no leader lists the members".to_owned();
        control.set_outside(node, true);
        let leader = loop {
            match self.leader(control).await {
                Some((leader, members))
                    if !members.voters.contains(&node) && !members.learners.contains(&node) =>
                {
                    break leader;
                }
                Some((leader, _)) => {
                    last =
                        order(leader, MemberChange::Remove { node }, control).await.unwrap_or_else(|why| why)
                }
                None => {}
            }
            if RunningInstant::now() >= deadline {
                return Err(format!("{node} is still a member; {last}"));
            }
            sleep(INTERVAL).await;
        };
        let failed = |error: ControlError| format!("{node} is no member, and {error}");
        let is_fine = |result: Result<(), ControlError>| {
            result.or_else(|error| if let ControlError::WrongState(_) = error { Ok(()) } else { Err(error) })
        };
        if self.how.is_empty || self.newcomer.is_some() || self.stays_out {
            is_fine(control.signal(node, NodeSignal::Kill).await).map_err(failed)?;
        }
        if self.how.is_empty {
            // An empty directory has nothing to remove.
            is_fine(control.edit_data(node, DataEdit::Wipe).await.map(drop)).map_err(failed)?;
        }
        Ok(format!("{node} is no member any more, says {leader}"))
    }

    /// Adds the node to the cluster and starts it. Some stores need a new member to run before it is added,
    /// and others make it exit if it does. So both steps are retried until the node is a member and answers.
    async fn join(
        &self,
        part: MemberRole,
        control: &dyn ClusterControl,
        deadline: RunningInstant,
    ) -> Result<String, String> {
        let node = self.node;
        let mut last = "no leader lists the members".to_owned();
        control.set_outside(node, true);
        // A process from before the addition may still obey its removal, so its exit is not counted.
        let (mut is_added, mut was_started_as_member) = (false, false);
        let mut exits = NewMemberExits { node, count: 0 };
        loop {
            let mut may_start = !self.how.is_empty;
            if let Some((leader, members)) = self.leader(control).await {
                let is_voter = members.voters.contains(&node);
                let is_learner = members.learners.contains(&node);
                let answers = control.process(node) == ProcessState::Running
                    && control.look(node, VIEW_TIMEOUT).await.is_some();
                if answers && (is_voter || (is_learner && part == MemberRole::Learner)) {
                    control.set_outside(node, false);
                    let role = if is_voter { "voter" } else { "learner" };
                    return Ok(report_exits(format!("{node} is a {role}, says {leader}"), exits, control));
                }
                let first = if self.how.has_learners { MemberRole::Learner } else { MemberRole::Voter };
                let change = if is_voter || is_learner {
                    answers.then_some(MemberChange::Promote { node })
                } else {
                    Some(MemberChange::Add { node, part: first })
                };
                may_start = true;
                let answer = match change {
                    Some(change) => order(leader, change, control).await,
                    None => Ok(format!("{node} is listed, and does not answer")),
                };
                is_added = is_voter || is_learner || answer.is_ok();
                last = answer.unwrap_or_else(|why| why);
            }
            if may_start && control.process(node) == ProcessState::Down {
                exits.count += u32::from(was_started_as_member);
                was_started_as_member = is_added;
                control.start(node).await.map_err(|error| format!("{node}: {error}"))?;
            }
            if RunningInstant::now() >= deadline {
                return Err(report_exits(format!("{node} has not become a member; {last}"), exits, control));
            }
            sleep(INTERVAL).await;
        }
    }
}

async fn order(leader: NodeId, change: MemberChange, control: &dyn ClusterControl) -> Result<String, String> {
    control
        .order(leader, Order::Members(change))
        .await
        .map(|answer| format!("{leader}: {answer}"))
        .map_err(|error| format!("{leader}: {error}"))
}
