//! Orders of an operator or an experiment for a running node.
//!
//! Invariant: an order is a request, carried out by the node's own code or refused by it; nothing here reaches into a
//! process from outside. Most orders are what a system offers to its operators anyway. [`Order::Poke`],
//! [`Order::Failpoint`] and [`Order::Messages`] are for experiments, and only the bundled node knows them.
//! Deliberately lacks what is done to a node that is down, which are edits.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::NodeId;
use crate::messages::MessageOrder;

/// Something that a node is asked for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// Stand for election now. With PreVote (thesis, section 9.6) the pre-vote round comes first.
    Campaign,
    /// Hand leadership over (thesis, section 3.10).
    Transfer {
        /// The node that is to lead. If absent, the most up-to-date node is chosen.
        to: Option<NodeId>,
    },
    /// Take a snapshot of the state machine (thesis, chapter 5).
    Snapshot,
    /// Whether elections begin by themselves from now on.
    Elections(Elections),
    /// Hold every sync of the log, or let all of them go on.
    Fsync(Fsync),
    /// Change who the members are (thesis, chapter 4).
    Members(MemberChange),
    /// Overwrite what a leader believes of a follower's log.
    Poke {
        /// The follower.
        of: NodeId,
        belief: Belief,
    },
    /// Arm a failpoint.
    Failpoint(Failpoint),
    /// Disarm failpoints, and release the threads that are held there.
    ReleaseFailpoint {
        /// The name of the point; all points if absent.
        point: Option<String>,
    },
    /// Hold, drop, delay, repeat or let through messages that arrive from other nodes.
    Messages(MessageOrder),
}

/// How elections begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Elections {
    /// Only by [`Order::Campaign`].
    Manual,
    /// By the election timer, as the rules of the node say.
    Armed,
}

/// The treatment of the syncs of a node's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fsync {
    /// The syncs wait.
    Hold,
    /// The syncs go on.
    Release,
}

/// A change of the members.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MemberChange {
    /// Add a node.
    Add {
        /// The cluster knows the address of this node.
        node: NodeId,
        part: MemberRole,
    },
    /// Make a learner a voter.
    Promote { node: NodeId },
    /// Remove a member.
    Remove { node: NodeId },
    /// Make exactly these nodes the voters, in one change.
    Replace {
        /// All voters afterwards.
        voters: Vec<NodeId>,
    },
}

/// The wanted role of a member.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MemberRole {
    /// The member votes, and counts towards quorums.
    #[default]
    Voter,
    /// The member receives the log, but does not count towards quorums.
    Learner,
    /// The member counts towards quorums, but keeps no state machine.
    Witness,
}

/// An index that a leader is made to believe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Belief {
    /// The next entry to send to the follower.
    NextIndex(u64),
    /// The last entry that the follower is known to have.
    MatchIndex(u64),
}

/// A named point of a node's work, and what happens there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Failpoint {
    /// The name of the point, as the system lists them.
    pub point: String,
    pub action: FailpointAction,
    /// This many matching hits pass first.
    #[serde(default)]
    pub skip: u64,
    /// Only hits that concern the entry with this index, or the part with this number.
    #[serde(default)]
    pub index: Option<u64>,
    /// Only hits that concern a command on this key.
    #[serde(default)]
    pub key: Option<String>,
    /// Only hits that concern this peer.
    #[serde(default)]
    pub to: Option<NodeId>,
}

/// The action at an armed failpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FailpointAction {
    /// The node kills itself with SIGKILL there.
    Crash,
    /// The thread stays there until the point is released.
    Hold,
}

/// The kind of an order, which a system knows or not.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OrderKind {
    /// [`Order::Campaign`].
    Campaign,
    /// [`Order::Transfer`].
    Transfer,
    /// [`Order::Snapshot`].
    Snapshot,
    /// [`Order::Elections`].
    Elections,
    /// [`Order::Fsync`].
    Fsync,
    /// [`Order::Members`].
    Members,
    /// [`Order::Poke`].
    Poke,
    /// [`Order::Failpoint`] and [`Order::ReleaseFailpoint`].
    Failpoint,
    /// [`Order::Messages`].
    Messages,
}

impl Order {
    pub fn kind(&self) -> OrderKind {
        match self {
            Order::Campaign => OrderKind::Campaign,
            Order::Transfer { .. } => OrderKind::Transfer,
            Order::Snapshot => OrderKind::Snapshot,
            Order::Elections(_) => OrderKind::Elections,
            Order::Fsync(_) => OrderKind::Fsync,
            Order::Members(_) => OrderKind::Members,
            Order::Poke { .. } => OrderKind::Poke,
            Order::Failpoint(_) | Order::ReleaseFailpoint { .. } => OrderKind::Failpoint,
            Order::Messages(_) => OrderKind::Messages,
        }
    }
}

impl Failpoint {
    /// A failpoint that acts at every hit.
    pub fn new(point: impl Into<String>, action: FailpointAction) -> Self {
        Self { point: point.into(), action, skip: 0, index: None, key: None, to: None }
    }
}

impl fmt::Display for Order {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Order::Campaign => f.write_str("stand for election"),
            Order::Transfer { to: Some(to) } => write!(f, "hand leadership to {to}"),
            Order::Transfer { to: None } => f.write_str("hand leadership over"),
            Order::Snapshot => f.write_str("take a snapshot"),
            Order::Elections(Elections::Manual) => f.write_str("hold elections only when told to"),
            Order::Elections(Elections::Armed) => f.write_str("hold elections by its timer"),
            Order::Fsync(Fsync::Hold) => f.write_str("hold its syncs"),
            Order::Fsync(Fsync::Release) => f.write_str("let its syncs go on"),
            Order::Members(change) => change.fmt(f),
            Order::Poke { of, belief: Belief::NextIndex(index) } => {
                write!(f, "send {of} entry {index} next")
            }
            Order::Poke { of, belief: Belief::MatchIndex(index) } => {
                write!(f, "believe that {of} has everything up to {index}")
            }
            Order::Failpoint(failpoint) => failpoint.fmt(f),
            Order::ReleaseFailpoint { point: Some(point) } => write!(f, "go on at {point}"),
            Order::ReleaseFailpoint { point: None } => f.write_str("go on at every failpoint"),
            Order::Messages(order) => order.fmt(f),
        }
    }
}

impl fmt::Display for MemberChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MemberChange::Add { node, part } => {
                let part = match part {
                    MemberRole::Voter => "voter",
                    MemberRole::Learner => "learner",
                    MemberRole::Witness => "witness",
                };
                write!(f, "add {node} as a {part}")
            }
            MemberChange::Promote { node } => write!(f, "promote {node}"),
            MemberChange::Remove { node } => write!(f, "remove {node}"),
            MemberChange::Replace { voters } => {
                let voters: Vec<String> = voters.iter().map(NodeId::to_string).collect();
                write!(f, "make {} the voters", voters.join(" "))
            }
        }
    }
}

impl fmt::Display for Failpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { point, action, skip, index, key, to } = self;
        f.write_str(match action {
            FailpointAction::Crash => "crash at ",
            FailpointAction::Hold => "stay at ",
        })?;
        f.write_str(point)?;
        if *skip > 0 {
            write!(f, " after {skip} hits")?;
        }
        index.iter().try_for_each(|index| write!(f, ", index {index}"))?;
        key.iter().try_for_each(|key| write!(f, ", key {key}"))?;
        to.iter().try_for_each(|to| write!(f, ", to {to}"))
    }
}

impl fmt::Display for OrderKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            OrderKind::Campaign => "stand for election",
            OrderKind::Transfer => "hand leadership over",
            OrderKind::Snapshot => "take a snapshot",
            OrderKind::Elections => "hold elections only when told to",
            OrderKind::Fsync => "hold its syncs",
            OrderKind::Members => "change its members",
            OrderKind::Poke => "believe something else of a follower",
            OrderKind::Failpoint => "crash or stay at a failpoint",
            OrderKind::Messages => "hold messages that arrive",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_is_written_down_and_read_back() {
        let orders = [
            Order::Campaign,
            Order::Transfer { to: Some(NodeId(2)) },
            Order::Members(MemberChange::Add { node: NodeId(4), part: MemberRole::Learner }),
            Order::Poke { of: NodeId(2), belief: Belief::MatchIndex(9) },
            Order::Failpoint(Failpoint::new("mid_apply", FailpointAction::Hold)),
            Order::ReleaseFailpoint { point: None },
        ];
        for order in orders {
            let text = serde_json::to_string(&order).unwrap();
            assert_eq!(serde_json::from_str::<Order>(&text).unwrap(), order, "{text}");
        }
        // The form that earlier versions wrote.
        let old = r#"{"transfer":{"to":2}}"#;
        assert_eq!(serde_json::from_str::<Order>(old).unwrap(), Order::Transfer { to: Some(NodeId(2)) });
    }

    #[test]
    fn an_order_is_said_in_words() {
        let failpoint = Failpoint {
            skip: 1,
            key: Some("x".into()),
            to: Some(NodeId(3)),
            ..Failpoint::new("after_send_to_k", FailpointAction::Crash)
        };
        assert_eq!(
            Order::Failpoint(failpoint).to_string(),
            "crash at after_send_to_k after 1 hits, key x, to n3"
        );
        let change = MemberChange::Replace { voters: vec![NodeId(1), NodeId(4)] };
        assert_eq!(Order::Members(change).to_string(), "make n1 n4 the voters");
    }
}
