//! The bundled designs on real processes. The catalogue has the runs of their unsafe switches.

use crate::support::{Place, finish, raftcheck};

#[test]
#[ignore = "slow"]
fn the_default_of_each_design_survives_cuts_pauses_and_kills() {
    for design in designs::ALL {
        let cas = if design.functions.contains(&"cas") { ", cas: 1" } else { "" };
        let suite = format!(
            "version: 1
name: design
system: {{ use: {}, nodes: 3, data: memory }}
workload: {{ kind: register, clients: 6, rate: 100/s, keys: 3, mix: {{ read: 2, write: 2{cas} }}, op-timeout: 500ms }}
duration: 8s
faults:
  steps:
    - wait: write
    - partition: {{ shape: isolate, target: actor, for: 900ms }}
    - wait: healed
    - wait: write
    - pause: {{ target: actor, for: 900ms }}
    - wait: healed
    - kill: {{ target: all, for: 50ms }}
    - wait: restart
  within: 2s
thresholds: {{ faults_installed: [count>=2] }}
",
            design.name
        );
        Place::new().run(&suite, &[]).exits(0).prints("ok linearizable").prints("ok lost-commits");
    }
}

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
    let page = include_str!("../docs/designs.md");
    for switch in designs::ALL.iter().flat_map(|design| design.switches) {
        let row = format!("`{}`: {}", switch.name, switch.values.join(", "));
        assert!(page.contains(&row), "{row}");
    }
}
