//! Whether a replica has forgotten the removal of a member, and whether a member has exited after its return.
//!
//! Invariant: a follower is judged only if another follower lists the members rightly. In some stores only the leader knows them.

use checker::verdict::{Actor, Evidence, Summary, Verdict};
use rundir::audit::{MemberList, Removal};
use rundir::plan::Plan;
use stores::ids::list;
use stores::system::NodeId;

use crate::evidence::RecordedRun;
use crate::violated;

/// The member lists that still have the removed node, and that are wrong if they keep it.
pub fn suspect_lists(removal: &Removal) -> impl Iterator<Item = (NodeId, &MemberList)> {
    let has_removed = |list: &MemberList| list.voters.contains(&removal.node);
    let do_followers_know = removal.lists.values().any(|list| !list.is_leader && !has_removed(list));
    let lists = removal.lists.iter().map(|(node, list)| (*node, list));
    lists.filter(move |(_, list)| has_removed(list) && (list.is_leader || do_followers_know))
}

/// The first suspect member list that has kept the removed node for at least `patience_ns`.
pub fn wrong_member_list(removal: &Removal) -> Option<(NodeId, &MemberList)> {
    suspect_lists(removal).find(|(_, list)| list.until.saturating_sub(list.since) >= removal.patience_ns)
}

/// The note for a removal that the lists neither confirm nor violate.
pub(super) fn doubt(removal: &Removal) -> Option<String> {
    let removed = removal.node;
    let lists = removal.lists.iter().filter(|(_, list)| list.voters.contains(&removed));
    let with_removed: Vec<NodeId> = lists.map(|(node, _)| *node).collect();
    let why = if removal.lists.is_empty() {
        "none of them has listed any members under `membership`".to_owned()
    } else if with_removed.is_empty() || wrong_member_list(removal).is_some() {
        return None;
    } else {
        format!(
            "it is still listed by {}, which may lag, or leave the members to the leader",
            list(&with_removed)
        )
    };
    Some(format!("not checked: whether the replicas remember the removal of {removed}, because {why}"))
}

/// The note for a run that has removed a member for good, and has no lists because nothing shows that the removal is committed.
pub(super) fn unproven_removal(plan: &Plan, recorded: &RecordedRun) -> Option<String> {
    let installed = recorded.faults.spans.iter().filter(|span| span.is_installed());
    let mut faults = installed.filter_map(|span| plan.fault(span.id?));
    faults.any(|fault| nemesis::faults::removes_for_good(&fault.kind, &fault.params)).then(|| {
        "not checked: whether the replicas remember the removal of a member. That needs an audited write after the removal, \
         with no other fault in between, because a new leader may take back a change that is not committed"
            .to_owned()
    })
}

pub(super) fn violation(removal: &Removal) -> Option<Verdict> {
    let (node, wrong) = wrong_member_list(removal)?;
    let removed = removal.node;
    let summary = Summary::from(format!(
        "{node} lists {removed} as a voter, although {removed} was removed and never added again"
    ))
    .then(format!(
        "{node} has the writes that came after the removal, and has kept to this answer for 15 s or more. Nodes with different \
         members can form two majorities. If `membership` may lag that long, state `catch-up` in the store file"
    ));
    let change = Evidence {
        start: removal.start,
        end: Some(removal.end),
        actor: Actor::other("the harness"),
        call: None,
        what: format!("remove-member {removed}, confirmed by the leader"),
    };
    let mut evidence = vec![change];
    if let Some((who, right)) = removal.lists.iter().find(|(_, other)| !other.voters.contains(&removed)) {
        evidence.push(answer(*who, right));
    }
    evidence.push(answer(node, wrong));
    Some(violated(summary, evidence))
}

pub(super) fn answer(who: NodeId, members: &MemberList) -> Evidence {
    Evidence {
        start: members.until,
        end: Some(members.until),
        actor: Actor::node(who),
        call: None,
        what: format!("membership -> {}", list(&members.voters)),
    }
}

/// The note for the first member that a fault had to start more than once after adding it.
pub(crate) fn exits_of_new_member(recorded: &RecordedRun) -> Option<String> {
    let exits = recorded.record.as_ref()?.exits_of_new_members.first()?;
    Some(format!(
        "{exits}, and raftcheck started it again. A node may give up while it joins, so that is no violation. Check its log: \
         a node that obeys an old removal stays down without a supervisor"
    ))
}

#[cfg(test)]
mod tests {
    use rundir::Nanos;

    use super::*;

    /// The removal of n4. Each list is whether its node leads, whether it has n4, and for how long.
    fn removal(lists: &[(bool, bool, Nanos)]) -> Removal {
        let of = |(node, &(is_leader, has_removed, lasted)): (u16, &(bool, bool, Nanos))| {
            let voters = (1..=if has_removed { 4 } else { 3 }).map(NodeId).collect();
            (
                NodeId(node),
                MemberList { voters, learners: Vec::new(), is_leader, since: 50, until: 50 + lasted },
            )
        };
        Removal {
            node: NodeId(4),
            start: 1,
            end: 2,
            patience_ns: 10,
            lists: (1..).zip(lists).map(of).collect(),
        }
    }

    fn wrong(lists: &[(bool, bool, Nanos)]) -> Option<u16> {
        wrong_member_list(&removal(lists)).map(|(node, _)| node.0)
    }

    #[test]
    fn lists_that_are_missing_or_may_only_lag_are_not_checked() {
        assert!(doubt(&removal(&[])).unwrap().contains("none of them"));
        let followers = doubt(&removal(&[(true, false, 10), (false, true, 10), (false, true, 10)]));
        assert!(followers.unwrap().contains("still listed by n2"));
        assert_eq!(doubt(&removal(&[(true, false, 0), (false, false, 0)])), None);
    }

    #[test]
    fn a_removed_member_is_wrong_at_the_leader_or_at_a_follower_whose_peers_know_better() {
        assert_eq!(wrong(&[(true, true, 10), (false, true, 10), (false, true, 10)]), Some(1));
        assert_eq!(wrong(&[(true, false, 10), (false, false, 10), (false, true, 10)]), Some(3));
        assert_eq!(wrong(&[(true, false, 10), (false, true, 10), (false, true, 10)]), None);
        assert_eq!(wrong(&[(true, true, 9), (false, false, 10), (false, true, 9)]), None);
    }
}
