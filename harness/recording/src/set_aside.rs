//! Tracks the nodes that need not come back at the end of a run, because of what the steps have done to them.
//!
//! A node is excused as soon as a step tries to remove it, because a request without an answer may take effect at any time.
//! The excuse ends only if the store has refused the removal, or has confirmed it and then an addition as a voter.

use std::collections::{BTreeMap, BTreeSet};

use director::player::{Action, ActionStatus};
use stores::order::{MemberChange, MemberRole, Order};
use stores::system::NodeId;

#[derive(Default)]
pub(super) struct SetAside {
    excuses: Vec<Excuse>,
    /// The changes of members that wait for an answer, by the ticket of their step.
    pending: BTreeMap<u64, PendingChange>,
    /// The tickets of the removals that the store has confirmed.
    confirmed: BTreeSet<u64>,
    added_again: BTreeSet<NodeId>,
}

struct PendingChange {
    change: MemberChange,
    /// The removals that were confirmed when this change was requested. Any other one may take effect after it.
    earlier_removals: BTreeSet<u64>,
}

struct Excuse {
    node: NodeId,
    ticket: u64,
}

impl SetAside {
    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.excuses.iter().any(|excuse| excuse.node == node)
    }

    /// Whether steps have removed this node and then added it as a voter.
    pub(super) fn was_added_again(&self, node: NodeId) -> bool {
        self.added_again.contains(&node)
    }

    /// Notes that the step with this ticket begins an action on a cluster of these `nodes`.
    pub(super) fn begin(&mut self, ticket: u64, action: &Action, nodes: &[NodeId]) {
        let excused = excused_by(action, nodes).into_iter();
        self.excuses.extend(excused.map(|node| Excuse { node, ticket }));
        // If several nodes are asked, one may refuse what another has done.
        if let Action::Order { orders } = action
            && let [(_, Order::Members(change))] = orders.as_slice()
        {
            let earlier_removals = self.confirmed.clone();
            self.pending.insert(ticket, PendingChange { change: change.clone(), earlier_removals });
        }
    }

    /// Notes how that action has ended. `can_return` says whether the store takes a removed node back with its old data.
    /// etcd, for example, does not, so adding its address again obliges the old node to nothing.
    pub(super) fn end(&mut self, ticket: u64, outcome: ActionStatus, can_return: impl Fn(NodeId) -> bool) {
        let Some(PendingChange { change, earlier_removals }) = self.pending.remove(&ticket) else { return };
        match (outcome, change) {
            (ActionStatus::Refused, _) => self.excuses.retain(|excuse| excuse.ticket != ticket),
            (ActionStatus::Done, MemberChange::Remove { .. } | MemberChange::Replace { .. }) => {
                self.confirmed.insert(ticket);
            }
            (
                ActionStatus::Done,
                MemberChange::Add { node, part: MemberRole::Voter } | MemberChange::Promote { node },
            ) if can_return(node) => {
                let is_over =
                    |excuse: &mut Excuse| excuse.node == node && earlier_removals.contains(&excuse.ticket);
                self.added_again.extend(self.excuses.extract_if(.., is_over).map(|excuse| excuse.node));
            }
            _ => {}
        }
    }
}

/// The nodes that this action tries to remove, or starts with another identity.
fn excused_by(action: &Action, nodes: &[NodeId]) -> Vec<NodeId> {
    let of_order = |(_, order): &(NodeId, Order)| match order {
        Order::Members(MemberChange::Remove { node }) => vec![*node],
        Order::Members(MemberChange::Replace { voters }) => {
            nodes.iter().copied().filter(|node| !voters.contains(node)).collect()
        }
        _ => Vec::new(),
    };
    match action {
        Action::Order { orders } => orders.iter().flat_map(of_order).collect(),
        Action::Start { nodes, how, .. } => {
            let is_other = how.rules.is_some()
                || how.cluster.is_some()
                || how.members.is_some()
                || how.program.is_some();
            nodes.iter().copied().filter(|_| is_other).chain(how.twin.map(|twin| twin.of)).collect()
        }
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::ActionStatus::{Done, Failed, Refused};
    use super::*;

    const NODE: NodeId = NodeId(3);
    const REMOVE: MemberChange = MemberChange::Remove { node: NODE };
    const ADD: MemberChange = MemberChange::Add { node: NODE, part: MemberRole::Voter };
    const ADD_WITNESS: MemberChange = MemberChange::Add { node: NODE, part: MemberRole::Witness };

    fn order(change: &MemberChange) -> Action {
        Action::Order { orders: vec![(NodeId(1), Order::Members(change.clone()))] }
    }

    fn is_excused(steps: &[(MemberChange, ActionStatus)], can_return: bool) -> bool {
        let mut set_aside = SetAside::default();
        for (ticket, (change, outcome)) in (0..).zip(steps) {
            set_aside.begin(ticket, &order(change), &[NODE]);
            set_aside.end(ticket, *outcome, |_| can_return);
        }
        set_aside.contains(NODE)
    }

    #[test]
    fn the_late_answer_to_an_addition_does_not_undo_a_concurrent_removal() {
        let mut set_aside = SetAside::default();
        set_aside.begin(1, &order(&ADD), &[NODE]);
        set_aside.begin(2, &order(&REMOVE), &[NODE]);
        set_aside.end(2, Done, |_| true);
        set_aside.end(1, Done, |_| true);
        assert!(set_aside.contains(NODE));
    }

    #[test]
    fn a_node_is_excused_unless_it_is_certainly_a_voter() {
        assert!(!is_excused(&[(REMOVE, Refused)], false));
        assert!(!is_excused(&[(REMOVE, Done), (ADD, Done)], true));
        assert!(is_excused(&[(REMOVE, Done), (ADD, Done)], false));
        for steps in [
            [(REMOVE, Done), (REMOVE, Refused)],
            [(REMOVE, Done), (ADD, Failed)],
            [(REMOVE, Done), (ADD_WITNESS, Done)],
            [(REMOVE, Failed), (ADD, Done)],
        ] {
            assert!(is_excused(&steps, true), "{steps:?}");
        }
    }
}
