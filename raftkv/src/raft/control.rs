//! Orders of an operator or of an experiment: what a client of the store never asks.
//!
//! Invariant: an order is carried out by the same code as what the protocol does by itself, or refused with the reason.

use super::Raft;
use super::ids::{Micros, NodeId, RequestId};
use super::message::CampaignReason;
use super::trace::Role;

pub use super::timeout::Timer;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdminCommand {
    /// Start an election now, whatever the timers say.
    Campaign,
    /// Transfer leadership to this member, or with `None` to a voter that the leader chooses.
    Transfer(Option<NodeId>),
    /// Change who the members are.
    Change(MembershipChange),
    /// Take a snapshot now.
    Snapshot,
    /// Overwrite what a leader believes of a follower: the experiment of the corrupted index.
    Poke(Poke),
    /// Let elections start by themselves, or only by order, from now on.
    Timer(Timer),
}

/// A change of the members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MembershipChange {
    /// Add a member.
    Add {
        node: NodeId,
        /// The new member's address, for the transport.
        address: String,
        /// The role of the new member.
        part: MemberKind,
    },
    /// Make a learner a voter.
    Promote(NodeId),
    /// Remove a member.
    Remove(NodeId),
    /// Make exactly these nodes the voters. New nodes come with their addresses.
    Replace(Vec<(NodeId, Option<String>)>),
}

/// The wanted role of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberKind {
    Voter,
    /// A member that receives the log but does not count for a quorum.
    Learner,
    /// A voter without a state machine.
    Witness,
}

/// An index that a leader is made to believe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Poke {
    /// The next entry to send.
    NextIndex(NodeId, u64),
    /// The last entry that the follower is known to have.
    MatchIndex(NodeId, u64),
}

/// The outcome of an [`AdminCommand`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OrderOutcome {
    /// The command was carried out or, like an election, started. Holds the index of the resulting
    /// configuration or snapshot, if there is one.
    Done(Option<u64>),
    /// Nothing was done.
    Refused(String),
    /// The command was started, but it did not finish or this node can no longer tell whether it will.
    Unknown(String),
}

impl Raft {
    /// Takes an order. It is answered through `Effects::ordered`, at once or when it is done.
    pub(super) fn order(&mut self, now: Micros, request: RequestId, order: AdminCommand) {
        match order {
            AdminCommand::Campaign => {
                let outcome = self.order_campaign(now);
                self.out.ordered.push((request, outcome));
            }
            AdminCommand::Timer(timer) => {
                self.election_timeout.timer = timer;
                self.wait_again(now);
                self.out.ordered.push((request, OrderOutcome::Done(None)));
            }
            AdminCommand::Poke(poke) => {
                let outcome = self.poke(poke);
                self.out.ordered.push((request, outcome));
            }
            AdminCommand::Transfer(target) => self.order_transfer(now, request, target),
            AdminCommand::Change(change) => self.change(now, request, change),
            AdminCommand::Snapshot => self.order_snapshot(request),
        }
    }

    fn order_campaign(&mut self, now: Micros) -> OrderOutcome {
        if self.role == Role::Leader {
            return OrderOutcome::Refused(format!("{} leads already", self.id));
        }
        if let Err(reason) = self.may_campaign() {
            return OrderOutcome::Refused(reason.to_owned());
        }
        if self.is_bound(now) {
            return OrderOutcome::Refused(
                "it has promised its leader not to elect another one yet".to_owned(),
            );
        }
        self.campaign(now, CampaignReason::Timeout);
        OrderOutcome::Done(None)
    }

    fn poke(&mut self, poke: Poke) -> OrderOutcome {
        let (Poke::NextIndex(peer, _) | Poke::MatchIndex(peer, _)) = poke;
        let progress = self.leading.as_mut().and_then(|leading| leading.progress.get_mut(&peer));
        let Some(progress) = progress else {
            return OrderOutcome::Refused(format!("this node does not lead {peer}"));
        };
        let last_index = self.log.last_index();
        match poke {
            // A poke sets only values that a broken leader could believe. No entry exists outside of its own log.
            Poke::NextIndex(_, index) => progress.next_index = index.clamp(1, last_index + 1),
            Poke::MatchIndex(_, index) => progress.believe(index.min(last_index)),
        }
        OrderOutcome::Done(None)
    }
}
