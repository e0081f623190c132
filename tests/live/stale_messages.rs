//! Held traffic and the moments of an election, for a store whose file tells only who leads.

use crate::support::{Done, Place, json, json_lines};

/// Runs these steps of faults on the bundled node behind an ordinary store file.
fn run(place: &Place, steps: &str, arguments: &[&str]) -> Done {
    run_within(place, "20s", steps, arguments)
}

fn run_within(place: &Place, within: &str, steps: &str, arguments: &[&str]) -> Done {
    let store = place.write("store.yaml", include_str!("../../benches/raftkv-store-file.yaml"));
    let suite = format!(
        "version: 1
name: stale
system: {{ use: {}, nodes: 3, data: memory }}
workload: {{ kind: register, clients: 3, rate: 60/s }}
warm-up: 0s
duration: 60s
faults: {{ within: {within}, steps: [{steps}] }}
quiesce: 30s
expect: safe
",
        store.display()
    );
    let program = format!("program={}", env!("CARGO_BIN_EXE_raftcheck"));
    place.run(&suite, &[&["--set", &program], arguments].concat())
}

#[test]
fn held_messages_cause_an_election_that_the_traffic_shows() {
    let place = Place::new();
    run(&place, "wait: leader, hold-traffic: { target: actor }, wait: vote, wait: write", &[]).exits(0);
    let run = place.only_run();
    let moments = json(&run.join("run.json"))["moments"].take();
    assert!(moments["campaign"].as_u64() >= Some(1) && moments["vote"].as_u64() >= Some(1), "{moments}");
    let faults = json_lines(&run.join("faults.jsonl"));
    let effect = faults.iter().find_map(|line| line["effect"]["seen"].as_str());
    assert!(effect.is_some_and(|effect| effect.contains(" held on ")), "{faults:?}");
}

#[test]
fn one_majority_follows_another_without_a_gap() {
    let place = Place::new();
    let steps = "wait: leader, partition: { shape: split, target: actor+successors }, after: write, \
                 heal: partition, partition: { shape: split, target: actor+predecessors }, after: write";
    run(&place, steps, &[]).exits(0);
    let faults = json_lines(&place.only_run().join("faults.jsonl"));
    let place_of = |id: u64, event: &str| {
        let is_it = |line: &serde_json::Value| line["id"] == id && line["event"] == event;
        faults.iter().position(is_it).unwrap_or_else(|| panic!("{faults:?}"))
    };
    assert!(place_of(1, "installed") < place_of(0, "undone"), "{faults:?}");
    assert_ne!(faults[place_of(0, "installed")]["what"], faults[place_of(1, "installed")]["what"]);
}

#[test]
fn steps_that_do_nothing_are_named() {
    let place = Place::new();
    let steps = "pause: { target: n2, for: 100ms }, after: restart, heal: partition";
    let done = run_within(&place, "2s", steps, &[]).exits(4).prints("`heal: partition` ended nothing");
    done.prints("the steps went on after a timeout in 1 wait for `restart`");
}

#[test]
fn the_kernels_bridge_does_not_show_an_election() {
    let place = Place::new();
    run(&place, "wait: leader, kill: { target: actor }, wait: vote", &["--net", "kernel"])
        .exits(77)
        .complains("the suite waits for `vote`, which this store does not report");
    assert!(place.runs().is_empty());
}
