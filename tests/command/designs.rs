//! The switches of the bundled designs.

use crate::support::{Place, finish, raftcheck};

#[test]
fn a_wrong_switch_is_refused_before_anything_starts() {
    let place = Place::new();
    let node = [
        "design-node",
        "paxos",
        "--id=n1",
        "--members=n1=127.0.0.1",
        "--data-dir=data",
        "--rule=backoff=never",
    ];
    finish(raftcheck(&node).current_dir(place.path())).exits(70).complains("random, none");
    assert!(!place.path().join("data").exists());
    finish(&mut raftcheck(&["run", "kill", "--store", "paxos", "--set", "backoff=never"]))
        .exits(64)
        .complains("random");
}

#[test]
fn the_docs_name_every_switch_and_value() {
    let page = include_str!("../../docs/raft/designs.md");
    for switch in designs::ALL.iter().flat_map(|design| design.switches) {
        let row = format!("`{}`: {}", switch.name, switch.values.join(", "));
        assert!(page.contains(&row), "{row}");
    }
}
