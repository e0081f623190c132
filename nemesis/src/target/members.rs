//! Members that are taken out of the cluster and come back, and new ones that come and go.
//!
//! Invariant: a change counts once a node that leads has it committed. What undoes one is asked of the current leader until that is so,
//! so that it does not depend on who led when the fault was installed.

use std::time::Duration;

use cluster::control::{ClusterControl, ControlError, NodeSignal, ProcessState};
use cluster::running_clock::RunningInstant;
use cluster::start::{StartAs, StartOutcome};
use serde::{Deserialize, Serialize};
use stores::ids::list;
use stores::order::{MemberChange, MemberRole, Order};
use stores::system::{BoxFuture, NodeId};
use stores::view::{Membership, View};
use tokio::time::sleep;

use super::family::{Before, Family, Undoing};
use crate::moves::together;
use crate::outcome::{Effect, Injection, NotUndone, Undone};

/// How long the cluster may take until somebody carries a change out. Longer than several elections.
const TIMEOUT: Duration = Duration::from_secs(8);
/// How long a removal that has begun may take until it is committed.
const COMMIT_LIMIT: Duration = Duration::from_secs(2);
/// How long a new member may take until it answers.
const START_LIMIT: Duration = Duration::from_secs(5);
/// Between two rounds of asking.
const INTERVAL: Duration = Duration::from_millis(50);
/// How long a node may take over an answer about itself.
pub(super) const VIEW_TIMEOUT: Duration = Duration::from_millis(250);

/// A member that is removed for a while.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Removed {
    pub node: NodeId,
    /// The leader at the time of the choice.
    pub leader: NodeId,
}

/// A spare host that is a member for a while.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Added {
    pub node: NodeId,
    /// The role that the new member has in the end.
    pub part: MemberRole,
}

impl Family for Removed {
    fn describe(&self) -> String {
        format!("{} no member", self.node)
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(remove(self, control))
    }

    fn effect(&self, _: &Before, _: &dyn ClusterControl) -> Effect {
        Effect::Seen("committed when it was installed".to_owned())
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(add_again(self, control))
    }
}

impl Family for Added {
    fn describe(&self) -> String {
        let part = if self.part == MemberRole::Learner { "learner" } else { "voter" };
        format!("{} a new {part}", self.node)
    }

    fn processes(&self) -> &[NodeId] {
        std::slice::from_ref(&self.node)
    }

    /// A new member runs beside all others.
    fn takes_out(&self) -> usize {
        0
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(add(self, control))
    }

    fn effect(&self, _: &Before, _: &dyn ClusterControl) -> Effect {
        Effect::Seen("committed when it was installed".to_owned())
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(remove_again(self, control))
    }
}

/// Asks the leader to remove the member, and waits until the removal is committed.
async fn remove(removed: &Removed, control: &dyn ClusterControl) -> Injection {
    let order = Order::Members(MemberChange::Remove { node: removed.node });
    let answer = match control.order(removed.leader, order).await {
        Ok(answer) => answer,
        Err(error) if error.did_nothing() => {
            return Injection::Skipped(format!("{}: {error}", removed.leader));
        }
        Err(error) => return Injection::Indeterminate(format!("{}: {error}", removed.leader)),
    };
    let deadline = RunningInstant::now() + COMMIT_LIMIT;
    loop {
        match leader(control).await {
            Some((node, config)) if !config.voters.contains(&removed.node) => {
                let voters = list(&config.voters);
                return Injection::installed(format!("{}: {answer}; {node} leads {voters}", removed.leader));
            }
            _ => {}
        }
        if RunningInstant::now() >= deadline {
            let why = format!("{answer}, but no leader has it committed within {COMMIT_LIMIT:?}");
            return Injection::Indeterminate(format!("{}: {why}", removed.leader));
        }
        sleep(INTERVAL).await;
    }
}

/// Asks the current leader to add the removed member again, until that change is committed.
async fn add_again(removed: &Removed, control: &dyn ClusterControl) -> Result<Undone, NotUndone> {
    let node = removed.node;
    let add = MemberChange::Add { node, part: MemberRole::Voter };
    let next = |config: &Membership| (!config.voters.contains(&node)).then(|| add.clone());
    match change_until(next, control).await {
        Ok(who) => Ok(Undone::new(format!("{node} counts again, says {who}"))),
        Err(why) => Err(NotUndone::Cluster(format!("nobody added {node} again within {TIMEOUT:?}; {why}"))),
    }
}

/// Starts the new member and has it added: as a learner first, and as a voter once it has caught up.
async fn add(added: &Added, control: &dyn ClusterControl) -> Injection {
    let node = added.node;
    match control.start_as(node, StartAs::default(), START_LIMIT).await {
        Ok(StartOutcome::Answers) => {}
        Ok(StartOutcome::Silent) => {
            return Injection::Indeterminate(format!("{node} did not answer within {START_LIMIT:?}"));
        }
        Ok(StartOutcome::Refused { status, said, .. }) => {
            return Injection::Indeterminate(format!("{node} refused to start ({status}): {said}"));
        }
        Err(error) if error.did_nothing() => {
            return Injection::Skipped(error.to_string());
        }
        Err(error) => return Injection::Indeterminate(error.to_string()),
    }
    let next = |config: &Membership| match added.part {
        _ if config.voters.contains(&node) => None,
        MemberRole::Learner if config.learners.contains(&node) => None,
        _ if config.learners.contains(&node) => Some(MemberChange::Promote { node }),
        _ => Some(MemberChange::Add { node, part: MemberRole::Learner }),
    };
    match change_until(next, control).await {
        Ok(who) => Injection::installed(format!("{}, says {who}", added.describe())),
        Err(why) => Injection::Indeterminate(format!("{node} runs, and nobody added it: {why}")),
    }
}

/// Has the current leader remove the new member, and ends it then. Its data stays: peers know a member by its directory, and would not
/// listen to another one under its name.
async fn remove_again(added: &Added, control: &dyn ClusterControl) -> Result<Undone, NotUndone> {
    let node = added.node;
    let next = |config: &Membership| {
        let is_member = config.voters.contains(&node) || config.learners.contains(&node);
        is_member.then_some(MemberChange::Remove { node })
    };
    let who = change_until(next, control).await;
    let nobody = |why| NotUndone::Cluster(format!("nobody removed {node} within {TIMEOUT:?}; {why}"));
    let who = who.map_err(nobody)?;
    match control.signal(node, NodeSignal::Kill).await {
        Ok(()) | Err(ControlError::WrongState(_)) => {}
        Err(error) => return Err(NotUndone::Lever(format!("{node}: {error}"))),
    }
    Ok(Undone::new(format!("{node} is no member any more, says {who}, and exited")))
}

/// Sends the current leader the membership change that `next` returns, until the committed membership needs
/// no more changes. It retries, because there may be no leader for a while, another change may be under way,
/// or a change may be lost with its leader. Returns the leader that confirmed the result, and the last
/// answer.
async fn change_until(
    next: impl Fn(&Membership) -> Option<MemberChange>,
    control: &dyn ClusterControl,
) -> Result<String, String> {
    let deadline = RunningInstant::now() + TIMEOUT;
    let mut begun = String::new();
    let mut refused = "no node leads".to_owned();
    loop {
        if let Some((leader, config)) = leader(control).await {
            let Some(change) = next(&config) else { return Ok(format!("{leader}{begun}")) };
            match control.order(leader, Order::Members(change)).await {
                Ok(answer) => begun = format!(" ({leader}: {answer})"),
                Err(error) => refused = format!("{leader}: {error}"),
            }
        }
        if RunningInstant::now() >= deadline {
            return Err(format!("{refused}{begun}"));
        }
        sleep(INTERVAL).await;
    }
}

/// The leader and its members, once they are committed. If several nodes claim to lead, the one with the highest term is
/// chosen. The others were deposed and do not know of later changes. A member on a spare host may lead like any other.
async fn leader(control: &dyn ClusterControl) -> Option<(NodeId, Membership)> {
    let hosts = [control.nodes(), control.spares()].concat();
    let (node, view) = leader_among(&hosts, control).await?;
    let config = view.config.filter(|config| config.committed && config.outgoing.is_empty())?;
    Some((node, config))
}

/// The one of these hosts that leads now, with its view.
pub(super) async fn leader_among(hosts: &[NodeId], control: &dyn ClusterControl) -> Option<(NodeId, View)> {
    let nodes: Vec<NodeId> =
        hosts.iter().copied().filter(|host| control.process(*host) == ProcessState::Running).collect();
    let views = together(nodes.iter().map(|node| control.look(*node, VIEW_TIMEOUT)).collect()).await;
    let seen = || nodes.iter().zip(&views).filter_map(|(node, view)| Some((*node, view.as_ref()?)));
    let leader = stores::view::leader(seen())?;
    seen().find(|(node, _)| *node == leader).map(|(node, view)| (node, view.clone()))
}
