//! Faults within roles and shards.

use std::collections::BTreeSet;
use std::time::Duration;

use nemesis::claims::{Claims, FaultId};
use nemesis::snapshot::ClusterSnapshot;
use nemesis::target::Target;
use nemesis::target_selector::{TargetRequest, TargetSelector};
use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;
use stores::roles::RoleFacts;
use stores::system::{NodeId, Role, StoreFacts, View};
use vocabulary::params::{Param, Params};

use crate::model::Model;

/// n1 to n3 are the role `meta`. n4 to n6 lead a shard each, and n7 to n9 follow them. Returns the targets of several faults.
fn aimed(
    fault: &str,
    settings: &[(&str, &str)],
    active: &Claims,
    count: usize,
) -> Vec<Result<Target, String>> {
    let mut facts = StoreFacts::default();
    for (name, is_backstage) in [("meta", true), ("db", false)] {
        let mut role = RoleFacts::default();
        (role.name, role.nodes, role.is_backstage, role.tells_leader) =
            (name.to_owned(), 3, is_backstage, true);
        facts.roles.push(role);
    }
    let snapshot = ClusterSnapshot::take(&Model::new(9), active.clone(), Duration::MAX, |node| {
        let role = if [1, 4, 5, 6].contains(&node.0) { Role::Leader } else { Role::Follower };
        Some((View { role: Some(role), term: Some(node.0.into()), ..View::default() }, Duration::ZERO))
    });
    let usual =
        [("limit", "minority"), ("target", "any"), ("direction", "outgoing"), ("clients", "everywhere")];
    let mut params = Params(
        usual
            .iter()
            .chain(settings)
            .map(|(name, word)| ((*name).to_owned(), Param::Text((*word).to_owned())))
            .collect(),
    );
    params.0.insert("groups".to_owned(), Param::List(Vec::new()));
    let shard = |node: NodeId| (node.0 > 3).then(|| (node.0 % 3).to_string());
    let shot = TargetRequest {
        kind: nemesis::faults::find(fault).unwrap(),
        settings: &params,
        hosts: 9,
        shard: &shard,
    };
    let mut selector = TargetSelector::new(facts, 1);
    let mut random = ChaCha12Rng::seed_from_u64(1);
    (0..count).map(|_| selector.aim(&shot, &snapshot, &mut random).map(|(_, target)| target)).collect()
}

fn killed(settings: &[(&str, &str)], active: &Claims, count: usize) -> Vec<Vec<u16>> {
    let numbers = |target: Target| target.processes().iter().map(|node| node.0).collect();
    aimed("kill", settings, active, count)
        .into_iter()
        .map(|target| target.map(numbers).unwrap_or_default())
        .collect()
}

#[test]
fn every_leader_has_its_turn_and_those_of_the_clients_come_first() {
    assert_eq!(killed(&[("target", "leader")], &Claims::default(), 5), [[5], [6], [4], [1], [5]]);
}

#[test]
fn majority_all_and_the_limit_are_those_of_a_group() {
    let nobody = Claims::default();
    assert!(
        killed(&[("target", "majority"), ("role", "meta")], &nobody, 5)
            .iter()
            .all(|nodes| nodes.len() == 2 && nodes[1] <= 3)
    );
    assert_eq!(killed(&[("target", "all"), ("role", "db")], &nobody, 1), [[4, 5, 6, 7, 8, 9]]);
    assert_eq!(killed(&[("target", "all")], &nobody, 1)[0].len(), 9);
    let one_of_each = Claims(vec![
        (FaultId(1), Target::Down(vec![NodeId(1)])),
        (FaultId(2), Target::Down(vec![NodeId(7)])),
    ]);
    let killed_nodes: BTreeSet<u16> = killed(&[], &one_of_each, 40).concat().into_iter().collect();
    assert_eq!(killed_nodes, [5, 6, 8, 9].into());
}

#[test]
fn the_minority_of_a_group_is_cut_off_from_all_other_hosts() {
    let [Ok(Target::Links(cut))] =
        &aimed("partition", &[("shape", "majority"), ("role", "meta")], &Claims::default(), 1)[..]
    else {
        panic!("no cut")
    };
    assert_eq!(cut.rules.len(), 2 * 8, "{}", cut.what);
}
