//! The table of cases: the facts of a run of three nodes, and what follows from them for n3.

use super::MemberFact::{
    Damaged, LastingAction, LeftOutside, LostItsState, RemovalPlanned, RemovalSent, StartedAsOther,
};
use super::MemberState::*;
use super::*;

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);

fn remove(request: u64) -> MemberFact {
    MemberFact::RemovalRequested { node: N3, request }
}

fn add(request: u64) -> MemberFact {
    MemberFact::AdditionRequested { node: N3, request, is_return: true }
}

/// An addition as a witness, or without the old data.
fn add_as_other(request: u64) -> MemberFact {
    MemberFact::AdditionRequested { node: N3, request, is_return: false }
}

fn done(request: u64) -> MemberFact {
    MemberFact::Confirmed { request }
}

fn refused(request: u64) -> MemberFact {
    MemberFact::Refused { request }
}

fn listed(voters: &[NodeId]) -> MemberFact {
    MemberFact::Listed(ListedMembers {
        among: vec![N1, N2, N3],
        voters: voters.to_vec(),
        learners: Vec::new(),
    })
}

#[track_caller]
fn check(facts: &[MemberFact], state: MemberState, excuse: Option<Excuse>) {
    let roster = Roster { nodes: 3, facts: facts.to_vec(), touches: None };
    assert_eq!((roster.state(N3), roster.excuse(N3)), (state, excuse));
    let stored = serde_json::to_string(&roster).unwrap();
    assert_eq!(serde_json::from_str::<Roster>(&stored).unwrap(), roster);
}

#[test]
fn a_step_excuses_a_node_unless_it_is_certainly_a_voter() {
    let maybe = Some(Excuse::MaybeRemoved);
    check(&[], Member, None);
    check(&[remove(1)], MaybeRemoved, maybe);
    check(&[remove(1), refused(1)], Member, None);
    check(&[remove(1), done(1)], Removed, Some(Excuse::Removed));
    check(&[remove(1), done(1), remove(2), refused(2)], Removed, Some(Excuse::Removed));
    check(&[remove(1), done(1), add(2)], Removed, Some(Excuse::Removed));
    check(&[remove(1), done(1), add(2), done(2)], AddedAgain, None);
    check(&[remove(1), done(1), add_as_other(2), done(2)], MaybeRemoved, maybe);
    check(&[remove(1), add(2), done(2)], MaybeRemoved, maybe);
    check(&[add(1), done(1)], Member, None);
}

#[test]
fn the_late_answer_to_an_addition_does_not_undo_a_concurrent_removal() {
    check(&[add(1), remove(2), done(2), done(1)], MaybeRemoved, Some(Excuse::MaybeRemoved));
}

#[test]
fn the_requests_about_other_nodes_change_nothing() {
    check(&[MemberFact::RemovalRequested { node: N2, request: 1 }, done(1)], Member, None);
}

#[test]
fn a_fault_has_removed_a_node_unless_that_is_known_to_be_back() {
    let (node, removed) = (N3, Some(Excuse::Removed));
    check(&[RemovalPlanned { node }], Member, None);
    check(&[RemovalPlanned { node }, LeftOutside { node }], Removed, removed);
    check(&[LeftOutside { node }], MaybeRemoved, Some(Excuse::MaybeRemoved));
    check(&[RemovalSent { node }], Removed, removed);
    check(&[RemovalSent { node }, listed(&[N1, N2])], Removed, removed);
    check(&[RemovalSent { node }, listed(&[N1, N2]), listed(&[N1, N2, N3])], Member, None);
}

#[test]
fn a_member_may_stay_away_without_its_data_or_its_identity() {
    let node = N3;
    check(&[StartedAsOther { node }], Retired, Some(Excuse::Retired));
    check(&[LastingAction { node }], Retired, Some(Excuse::Retired));
    check(&[Damaged { node }], Member, Some(Excuse::Damaged));
    check(&[Damaged { node: N1 }], Member, None);
    check(&[Damaged { node: N1 }, Damaged { node: N2 }], Member, Some(Excuse::HalfAreDamaged));
    check(&[LostItsState { node }], Member, Some(Excuse::LostItsState));
}

#[test]
fn the_latest_list_of_the_store_says_whom_it_has_removed_by_itself() {
    let (all, without) = (listed(&[N1, N2, N3]), listed(&[N1, N2]));
    check(&[all.clone(), without.clone()], RemovedByStore, Some(Excuse::RemovedByStore));
    check(&[without.clone(), all], Member, None);
    check(&[remove(1), without], MaybeRemoved, Some(Excuse::MaybeRemoved));
    let of_other_role = ListedMembers { among: vec![N1, N2], voters: vec![N1, N2], learners: Vec::new() };
    check(&[MemberFact::Listed(of_other_role)], Member, None);
}

#[test]
fn a_learner_is_a_member() {
    let list = ListedMembers { among: vec![N1, N2, N3], voters: vec![N1, N2], learners: vec![N3] };
    let roster = Roster { nodes: 3, facts: vec![MemberFact::Listed(list)], touches: None };
    assert_eq!(
        (roster.state(N3), roster.is_learner(N3), roster.is_listed_as_voter(N3)),
        (Member, true, false)
    );
}

#[test]
fn a_removal_explains_an_exit_only_if_it_came_first() {
    let (all, without, exit) =
        (listed(&[N1, N2, N3]), listed(&[N1, N2]), MemberFact::Exited { node: N3, at: 7 });
    let had_removed = |facts: &[&MemberFact]| {
        Roster { nodes: 3, facts: facts.iter().copied().cloned().collect(), touches: None }.had_removed(N3, 7)
    };
    assert!(had_removed(&[&all, &exit, &without]));
    assert!(had_removed(&[&without, &exit]));
    assert!(!had_removed(&[&exit, &all, &without]));
    assert!(!had_removed(&[&without, &exit, &all]));
    assert!(!had_removed(&[&exit]));
}

#[test]
fn the_first_list_after_the_healing_says_whether_a_removal_came_late() {
    let (all, without) = (listed(&[N1, N2, N3]), listed(&[N1, N2]));
    let was_listed =
        |facts: Vec<MemberFact>| Roster { nodes: 3, facts, touches: None }.was_listed_at_healing(N3);
    assert!(was_listed(vec![MemberFact::Healed, all.clone(), without.clone()]));
    assert!(!was_listed(vec![all.clone(), MemberFact::Healed, without]));
    assert!(!was_listed(vec![all]));
}

#[test]
fn a_removal_is_explained_by_a_fault_at_the_node_or_at_one_that_decides() {
    let (leader, other) = (NodeId(1), NodeId(2));
    let expelled = |crashed: &[NodeId], disturbed: &[NodeId]| {
        let list = ListedMembers {
            among: vec![leader, other, N3],
            voters: vec![leader, other],
            learners: Vec::new(),
        };
        let [crashed, disturbed] = [crashed, disturbed].map(|nodes| nodes.iter().copied().collect());
        let touches = Some(Touches { crashed, disturbed });
        Roster { nodes: 3, facts: vec![MemberFact::Listed(list)], touches }.expelled(|node| node == leader)
    };
    assert_eq!([expelled(&[], &[]), expelled(&[leader], &[other])], [[N3], [N3]]);
    assert!([expelled(&[N3], &[]), expelled(&[], &[N3]), expelled(&[], &[leader])].iter().all(Vec::is_empty));
}
