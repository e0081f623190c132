//! Whether a replica lacks a member that the others list.
//!
//! Invariant: only a lasting disagreement is a violation. A change may have an unknown outcome, and a store may remove a node by
//! itself, so the faults of the run do not determine the members.

use checker::verdict::{Summary, Verdict};
use rundir::audit::{MemberList, Members};
use stores::ids::list;
use stores::system::NodeId;

use super::members::answer;
use crate::violated;

type NodeList<'m> = (NodeId, &'m MemberList);

/// A member that one list lacks, and the lists that have it as a voter.
pub struct MissingMember<'m> {
    member: NodeId,
    lacking: NodeList<'m>,
    others: Vec<NodeList<'m>>,
}

fn lacks(list: &MemberList, member: NodeId) -> bool {
    !list.voters.contains(&member) && !list.learners.contains(&member)
}

/// The differences that are wrong if they last.
pub fn missing_members(members: &Members) -> Vec<MissingMember<'_>> {
    let (leaders, followers): (Vec<NodeList<'_>>, Vec<_>) =
        members.lists.iter().map(|(node, list)| (*node, list)).partition(|(_, list)| list.is_leader);
    // Every rule compares the followers with the leader, so there must be exactly one.
    let [leader @ (leader_node, leader_list)] = leaders[..] else { return Vec::new() };
    let mut missing = Vec::new();
    // In some stores only the leader knows the members. A follower that agrees with the leader rules that out.
    if let Some(&informed) = followers.iter().find(|(_, list)| list.voters == leader_list.voters) {
        for &lacking @ (_, list) in &followers {
            if let Some(&member) = leader_list.voters.iter().find(|voter| lacks(list, **voter)) {
                missing.push(MissingMember { member, lacking, others: vec![leader, informed] });
            }
        }
    }
    // Followers that all give the same list, with one another in it, know the members too.
    if let [lacking @ (_, common), _, ..] = followers[..]
        && followers.iter().all(|(node, list)| list.voters == common.voters && common.voters.contains(node))
    {
        let mut running = members.expected.iter().chain([&leader_node]);
        let member = running.find(|node| leader_list.voters.contains(node) && lacks(common, **node));
        if let Some(&member) = member {
            missing.push(MissingMember { member, lacking, others: vec![leader] });
        }
    }
    // The leader is wrong itself if it lacks an expected member that all the followers in its list have.
    for &member in members.expected.iter().filter(|node| **node != leader_node && lacks(leader_list, **node))
    {
        // A node may never learn of its own removal.
        let others: Vec<_> =
            followers.iter().copied().filter(|(node, _)| !lacks(leader_list, *node)).collect();
        if !others.is_empty() && others.iter().all(|(_, list)| list.voters.contains(&member)) {
            missing.push(MissingMember { member, lacking: leader, others });
        }
    }
    missing
}

/// The first missing member on which the lists have disagreed, all unchanged, for at least `patience_ns`.
pub fn lasting_missing_member(members: &Members) -> Option<MissingMember<'_>> {
    missing_members(members).into_iter().find(|MissingMember { lacking: (_, own), others, .. }| {
        let since = others.iter().fold(own.since, |since, (_, list)| since.max(list.since));
        let until = others.iter().fold(own.until, |until, (_, list)| until.min(list.until));
        until.saturating_sub(since) >= members.patience_ns
    })
}

pub(super) fn violation(members: &Members) -> Option<Verdict> {
    let MissingMember { member, lacking: lacking @ (node, _), others } = lasting_missing_member(members)?;
    let summary = Summary::from(format!(
        "{node} does not list {member} as a member, although {member} is a voter according to {}",
        list(&Vec::from_iter(others.iter().map(|(other, _)| *other)))
    ))
    .then(
        "The nodes have kept to these answers for 15 s or more after the healing. Nodes with different members can form two \
         majorities. If `membership` may lag that long, state `catch-up` in the store file",
    );
    Some(violated(
        summary,
        others.into_iter().chain([lacking]).map(|(who, list)| answer(who, list)).collect(),
    ))
}

/// The note for lists that neither have all members nor prove a violation.
pub(super) fn doubt(members: &Members) -> Option<String> {
    if lasting_missing_member(members).is_some() {
        return None;
    }
    let unlisted = members.lists.iter().find_map(|(node, list)| {
        let member = members.expected.iter().find(|member| *member != node && lacks(list, **member))?;
        Some((node, member))
    });
    let why = match unlisted {
        Some((node, member)) => {
            format!(
                "{node} does not list {member}, but that list may lag, or the store may have removed the node by itself"
            )
        }
        None if members.silent.is_empty() => return None,
        None => format!("{} did not answer `membership` or `leader` in time", list(&members.silent)),
    };
    Some(format!("not checked: whether all replicas know the members. {why}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: &[u16] = &[1, 2, 3];

    /// The voters that each node has listed for the whole patience. n1 leads.
    fn listing(lists: &[&[u16]]) -> Members {
        let nodes = |numbers: &[u16]| numbers.iter().copied().map(NodeId).collect();
        let lists = (1..).zip(lists).map(|(node, voters)| {
            (
                NodeId(node),
                MemberList {
                    voters: nodes(voters),
                    learners: Vec::new(),
                    is_leader: node == 1,
                    since: 0,
                    until: 10,
                },
            )
        });
        Members { expected: nodes(ALL), patience_ns: 10, lists: lists.collect(), silent: Vec::new() }
    }

    fn accused(members: &Members) -> Option<NodeId> {
        lasting_missing_member(members).map(|missing| missing.lacking.0)
    }

    #[test]
    fn a_member_may_be_missing_at_a_follower_or_at_the_leader() {
        assert_eq!(accused(&listing(&[ALL, &[1, 2], ALL])), Some(NodeId(2)));
        assert_eq!(accused(&listing(&[&[1, 2], ALL])), Some(NodeId(1)));
        assert_eq!(accused(&listing(&[ALL, &[2, 3], &[2, 3]])), Some(NodeId(2)));
        assert_eq!(doubt(&listing(&[ALL, ALL, ALL])), None);
    }

    #[test]
    fn automatic_removals_uninformed_followers_and_slow_answers_are_not_checked() {
        let mut slow = listing(&[ALL, &[1, 2], ALL]);
        slow.lists.entry(NodeId(1)).and_modify(|list| list.until = 9);
        let silent = Members { silent: vec![NodeId(3)], ..listing(&[ALL, ALL]) };
        for members in [listing(&[&[1, 2], &[1, 2], ALL]), listing(&[ALL, &[1, 2], &[1, 3]]), slow, silent] {
            assert!(accused(&members).is_none() && doubt(&members).is_some(), "{members:?}");
        }
    }

    #[test]
    fn learners_lists_of_peers_and_removals_of_unknown_outcome_are_right() {
        let mut learner = listing(&[ALL, &[1, 2], ALL]);
        learner.lists.entry(NodeId(2)).and_modify(|list| list.learners.push(NodeId(3)));
        let unknown = Members { expected: vec![NodeId(1), NodeId(2)], ..listing(&[&[1, 2], ALL]) };
        for members in [learner, listing(&[&[2, 3], &[1, 3], &[1, 2]]), unknown] {
            assert_eq!((accused(&members), doubt(&members)), (None, None), "{members:?}");
        }
    }
}
