//! Follows the role of each node from event to event, while a run goes on or in its record.
//!
//! Invariant: a node has one role in each group. It is a follower from its start on, and has none after its end. A trace does not
//! show when a process was killed, so there a node is down from its last event until its next start.

use std::collections::BTreeMap;

use checker::trace::{ConfigState, SnapshotState, Trace, TracedNode};
use stores::system::{NodeId, Role};

use crate::moment::Moment;
use crate::{EventKind, Group, Happening, Nanos, NodeEvent, Source};

/// The roles of the nodes after the events so far.
pub struct Follower<N = NodeId> {
    roles: BTreeMap<(N, Group), Role>,
}

/// An event, and the role that its node had in its group until then.
#[derive(Clone, Debug, PartialEq)]
pub struct Followed<N = NodeId> {
    pub event: NodeEvent<N>,
    pub role_before: Option<Role>,
}

impl<N> Default for Follower<N> {
    fn default() -> Self {
        Self { roles: BTreeMap::new() }
    }
}

impl<N: Copy + Ord> Follower<N> {
    pub fn follow(&mut self, event: NodeEvent<N>) -> Followed<N> {
        let key = (event.node, event.group);
        let role_before = self.roles.get(&key).copied();
        if matches!(event.what, Happening::Boot { .. } | Happening::Exit { .. }) {
            self.roles.retain(|(node, _), _| *node != event.node);
        }
        self.roles.extend(role_after(&event).map(|role| (key, role)));
        Followed { event, role_before }
    }
}

/// The role that an event gives its node.
fn role_after<N>(event: &NodeEvent<N>) -> Option<Role> {
    match event.what {
        Happening::Boot { .. } => Some(Role::Follower),
        Happening::Role { role, .. } => Some(role),
        _ => None,
    }
}

impl<N: PartialEq> Followed<N> {
    /// The moment that this event is, if a fault can wait for it.
    pub fn moment(&self) -> Option<Moment> {
        let leads = self.role_before == Some(Role::Leader);
        let is_traced = self.event.source == Source::Trace;
        Some(match &self.event.what {
            Happening::Boot { .. } => Moment::Restart,
            // A log and a view may both report the same election.
            Happening::Role { role: Role::Leader, .. } if leads && !is_traced => return None,
            Happening::Role { role: Role::Leader, .. } => Moment::Elected,
            Happening::Role { .. } if leads => Moment::Deposed,
            Happening::Role { role: Role::Candidate, .. } if self.event.source == Source::Log => {
                Moment::Campaign
            }
            Happening::Vote { to } if *to == self.event.node => Moment::Campaign,
            Happening::Vote { .. } => Moment::Vote,
            Happening::Transfer { is_ordered: true } => Moment::Transfer,
            Happening::Plain(EventKind::Append) if leads => Moment::Append,
            Happening::Plain(EventKind::Ack) => Moment::Ack,
            Happening::Commit { .. } if leads => Moment::Commit,
            Happening::Truncate { .. } => Moment::Truncate,
            Happening::Config(ConfigState::Append) if leads => Moment::Config,
            Happening::Config(ConfigState::Rollback) => Moment::Rollback,
            Happening::Snapshot { state: SnapshotState::Taken, .. } => Moment::Snapshot,
            Happening::Snapshot { state: SnapshotState::Installed, .. } => Moment::Install,
            _ => return None,
        })
    }
}

/// The events of a recorded run, in the order of their times.
pub fn follow_trace(trace: &Trace) -> impl Iterator<Item = Followed<TracedNode>> {
    let mut follower = Follower::default();
    trace.events.iter().map(move |event| follower.follow(NodeEvent::traced(trace, event, &|node| node)))
}

/// A time in which a node had one role.
#[derive(Clone, Debug, PartialEq)]
pub struct Stretch {
    pub role: Role,
    /// The start of the node or its change of role.
    pub first: NodeEvent<TracedNode>,
    /// The time of its last event in this role.
    pub last_at: Nanos,
    pub end: StretchEnd,
}

/// What has ended a stretch, and when.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StretchEnd {
    /// The node took another role.
    Changed(Nanos),
    /// The node started again. It was down from some time after its last event on.
    Restarted(Nanos),
    /// Nothing. The process may live on without anything to write down.
    Open,
}

/// The roles of all nodes of a recorded run, in the order in which they began.
pub fn stretches(trace: &Trace) -> Vec<Stretch> {
    let mut all: Vec<Stretch> = Vec::new();
    let mut open: BTreeMap<(TracedNode, Group), usize> = BTreeMap::new();
    for Followed { event, .. } in follow_trace(trace) {
        let key = (event.node, event.group);
        let role = role_after(&event);
        if let Some(current) = open.get(&key).map(|at| &mut all[*at]) {
            match event.what {
                Happening::Boot { .. } => current.end = StretchEnd::Restarted(event.at),
                Happening::Role { .. } => current.end = StretchEnd::Changed(event.at),
                _ => current.last_at = event.at,
            }
        }
        if let Some(role) = role {
            open.insert(key, all.len());
            all.push(Stretch { role, last_at: event.at, first: event, end: StretchEnd::Open });
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Source;

    #[test]
    fn a_node_has_a_role_in_each_group_until_it_ends() {
        let mut follower = Follower::default();
        let mut moment = |group, what| {
            follower
                .follow(NodeEvent { group: Group(group), ..NodeEvent::new(0, NodeId(1), Source::View, what) })
                .moment()
        };
        let role = |role| Happening::Role { role, votes: Vec::new() };
        assert_eq!(moment(1, role(Role::Leader)), Some(Moment::Elected));
        assert_eq!(moment(2, role(Role::Follower)), None);
        assert_eq!(moment(1, Happening::Plain(EventKind::Append)), Some(Moment::Append));
        assert_eq!(moment(0, Happening::Exit { status: String::new() }), None);
        assert_eq!(moment(1, role(Role::Follower)), None, "a leader that has ended is not deposed");
    }
}
