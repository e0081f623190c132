//! Crash points in a program that knows nothing of them, and hunts that go on after a finding.
//!
//! The node logs what it has observed (`keeper.py`), so the injections are not taken on trust.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use crate::support::{self, Done, Place, finish, lacks_fuse, raftcheck, slot};

const STORE: &str = "name: keeper
user: ordinary
settings: { bug: [none, in-place, slow-start, crash, drops-large] }
start: python3 keeper.py {address} {data} ../../../registers {bug}
startup: 60s
client:
  port: 8000
  read: { get: \"/{key}\", missing: 404 }
  write: { put: \"/{key}\", body: \"{value}\" }
";

fn place() -> Place {
    let place = Place::new();
    place.write("keeper.py", include_str!("keeper.py"));
    place.write("keeper.yaml", STORE);
    place
}

fn run(place: &Place, steps: &str, arguments: &[&str]) -> Done {
    let suite = format!(
        "version: 1
name: points
system: {{ use: {}/keeper.yaml, nodes: 3 }}
workload: {{ kind: register, clients: 3, rate: 40/s, mix: {{ read: 1, write: 1 }} }}
duration: 20s
faults: {{ within: 10s, steps: [{steps}] }}
quiesce: 30s
",
        place.path().display()
    );
    place.run(&suite, arguments)
}

fn log(place: &Place, node: u8) -> Vec<String> {
    let log = fs::read_to_string(place.only_run().join(format!("nodes/n{node}/stdout.log"))).unwrap();
    log.lines().map(str::to_owned).collect()
}

/// The number that a node was about to rename when it was killed, and what it found at its second start.
fn around_the_kill(place: &Place, node: u8) -> (u64, String) {
    let log = log(place, node);
    let second = log.iter().rposition(|line| line.starts_with("found")).filter(|at| *at > 0);
    let second = second.unwrap_or_else(|| panic!("n{node} was not restarted: {log:?}"));
    let number = log[second - 1].strip_prefix("renaming ").unwrap_or_else(|| panic!("{log:?}"));
    (number.parse().unwrap(), log[second].clone())
}

#[test]
#[ignore = "slow"]
fn a_power_failure_ends_when_a_crash_point_restarts_its_node() {
    if lacks_fuse("a power failure") {
        return;
    }
    let place = place();
    let suite = format!(
        "version: 1
name: points
system: {{ use: {}/keeper.yaml, nodes: 3 }}
steps:
  - {{ fault: {{ crash-at: {{ target: n1, point: rename snap.tmp, down: 2s }} }}, label: f }}
  - {{ wait: exited(n1), within: 30s }}
  - power-loss: n1
  - {{ wait: running(n1), within: 30s }}
  - put: {{ key: a, value: 1 }}
",
        place.path().display()
    );
    place.run(&suite, &[]).exits(0);
    let faults = support::json_lines(&place.only_run().join("faults.jsonl"));
    let end = faults.iter().find(|line| line["fault"] == "power-failure" && line["event"] == "undone");
    assert_eq!(end.expect("its end")["effect"]["seen"], "until another fault restarted it", "{faults:#?}");
}

#[test]
fn each_effect_is_injected_exactly_at_its_point() {
    let place = place();
    let at = |more| format!("crash-at: {{ point: rename snap.tmp, skip: 2, {more} }}");
    let steps = ["target: n1", "target: n2, side: after", "target: n3, how: error"].map(at).join(", ");
    run(&place, &format!("{steps}, wait: 3s"), &[]).exits(0);
    let (number, found) = around_the_kill(&place, 1);
    assert_eq!(found, format!("found tmp='{number}' snap='{}'", number - 1));
    let (number, found) = around_the_kill(&place, 2);
    assert_eq!(found, format!("found tmp=None snap='{number}'"));
    assert_eq!(log(&place, 3).iter().filter(|line| *line == "errno 5").count(), 1);
}

#[test]
#[ignore = "slow"]
fn all_nodes_are_hit_at_one_point_and_a_call_can_be_held() {
    let place = place();
    let all = "crash-at: { target: all, point: rename snap.tmp, side: after, together: 10s, for: 3s }";
    // A node that has just restarted may still sync the files of its start, and it times only those of its checkpoints.
    let hold = "crash-at: { target: n2, point: sync snap.tmp, how: hold, down: 600ms }";
    run(&place, &format!("{all}, wait: healed, {hold}, wait: 3s"), &[]).exits(0);
    for node in 1..=3 {
        let (number, found) = around_the_kill(&place, node);
        assert_eq!(found, format!("found tmp=None snap='{number}'"));
    }
    let hits = support::json(&place.only_run().join("run.json"))["strikes"].take();
    assert_eq!(hits[0]["nodes"].as_array().map(Vec::len), Some(3), "{hits}");
    assert!(log(&place, 2).contains(&"slow".to_owned()));
}

#[test]
fn a_power_failure_at_a_point_loses_the_write_before_it() {
    if lacks_fuse("a power failure at a crash point") {
        return;
    }
    let place = place();
    let at = |more| format!("crash-at: {{ point: sync snap.tmp, {more} }}");
    run(&place, &format!("{}, {}, wait: 3s", at("target: n1, how: power-failure"), at("target: n2")), &[])
        .exits(0);
    let has_draft = |node| {
        let log = log(&place, node);
        let mut lives = log.split(|line| line.starts_with("found")).skip(1);
        let renamed = lives.next().unwrap().iter().filter(|line| line.starts_with("renaming")).count();
        assert!(lives.next().is_some(), "n{node} was not restarted");
        log.iter().any(|line| line.starts_with(&format!("found tmp='{}'", renamed + 1)))
    };
    assert_eq!((has_draft(1), has_draft(2)), (false, true));
}

#[test]
fn a_node_that_cannot_start_after_a_crash_in_its_first_start_is_a_violation() {
    let every_point = "crash-at: { target: all, point: any, strikes: 5, during: first-start }, wait: write";
    let sound = place();
    run(&sound, every_point, &[]).exits(0);
    assert!(
        (1..=3).any(|node| log(&sound, node).iter().filter(|line| line.starts_with("found")).count() > 1)
    );
    let window = "crash-at: { target: n2, point: write identity, during: first-start }";
    run(&place(), window, &["--set", "bug=in-place"])
        .exits(1)
        .prints("nodes-stay-up")
        .prints("identity is empty");
}

#[test]
#[ignore = "slow"]
fn the_less_common_system_calls_are_points_too() {
    let effects: &[&str] =
        if lacks_fuse("O_TMPFILE on the FUSE disk") { &["kill"] } else { &["kill", "power-failure"] };
    for how in effects {
        let place = place();
        place.write("calls.py", include_str!("calls.py"));
        place.write(
            "keeper.yaml",
            STORE.replace("python3 keeper.py", "python3 calls.py {data} {folder}/keeper.py"),
        );
        let steps =
            format!("crash-at: {{ target: n1, point: rename snap.tmp, how: {how}, down: 10ms }}, wait: 1s");
        run(&place, &steps, &[]).exits(0);
        let points = support::json(&place.only_run().join("run.json"))["points"].to_string();
        for point in [
            "create opened",
            "write sent following create",
            "write copied following create",
            "write spliced following create",
            "write submitted following create",
            "sync submitted following write",
            "symlink pointer",
            "mkdir behind",
            "create (unnamed)",
            "write (unnamed) following create",
            "sync (unnamed) following write",
            "link published",
        ] {
            assert!(points.contains(&format!("\"{point}\"")), "{point} is not among {points}");
        }
    }
}

#[test]
fn mistakes_in_a_point_are_reported_with_their_place() {
    for (settings, words) in [
        ("point: renmae snap.tmp", "such as `rename snap.tmp`"),
        ("point: sync, how: error, side: after", "a call that fails is not carried out"),
        ("point: sync, during: first-start, for: 1s", "begins before the nodes do"),
    ] {
        run(&place(), &format!("crash-at: {{ {settings} }}"), &[])
            .exits(64)
            .complains(words)
            .complains(":6:");
    }
}

fn command(place: &Place, line: &str) -> Done {
    let _slot = slot();
    finish(raftcheck(&line.split(' ').collect::<Vec<_>>()).current_dir(place.path()))
}

fn ids(groups: &Value) -> BTreeSet<String> {
    groups.as_array().unwrap().iter().map(|group| group["cause"]["id"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn a_hunt_that_keeps_going_lists_each_bug_once_and_passes_with_accepted_ones() {
    let place = place();
    let hunt = "hunt keeper.yaml --set bug=in-place --keep-going --jobs 3 --without power-failure,disk-error,disk-full,clock";
    let both = ["fatal-epoch-is-empty-in-process-b1d79675", "fatal-identity-is-empty-in-process-c30eca07"]
        .map(str::to_owned);
    // Each hunt goes on where the last one has stopped, so a busy host only needs more of them.
    let found = [15, 15, 20, 30, 45, 60, 75, 75, 75, 75, 75, 75]
        .into_iter()
        .map(|seconds| command(&place, &format!("{hunt} --for {seconds}s --format json")))
        .find_map(|done| {
            let result: Value = serde_json::from_str(&done.stdout).unwrap_or_else(|_| panic!("{done}"));
            (result["findings"].as_array()?.len() >= 2).then_some(result)
        });
    let found = found.expect("both bugs are found");
    assert_eq!(ids(&found["findings"]), both.clone().into(), "{found:#}");
    let merged = command(&place, "hunt --merge raftcheck-runs")
        .exits(1)
        .prints("FAIL  2 findings")
        .prints("crash points hit");
    merged.prints("in the first start");

    let folder = "raftcheck-found/keeper+bug=in-place";
    let gate = || command(&place, "run partition --store keeper.yaml --set bug=in-place --dry-run").exits(0);
    for id in &both {
        gate().complains(&format!("{id}.yaml"));
    }
    place.write(&format!("{folder}/accepted.txt"), &both[0]);
    command(&place, hunt).exits(64).complains("accepted.txt:1");
    let accepted =
        format!("# Known.\r\n{}: soon\r\n{}: later\r\nwrong-value+kill: mended\r\n", both[0], both[1]);
    place.write(&format!("{folder}/accepted.txt"), accepted);
    // On a busy host, a hunt may test too little, or have no time to retest both. It gets more time, and must pass in the end.
    let mut hunts = [15, 30, 60, 75, 75, 75]
        .into_iter()
        .map(|seconds| command(&place, &format!("{hunt} --for {seconds}s")));
    let has_found_both = |done: &Done| both.iter().all(|id| done.stdout.contains(&format!("x {id}: ")));
    let again =
        hunts.find(|done| ![0, 4].contains(&done.code()) || (done.code() == 0 && has_found_both(done)));
    let again = again.expect("every hunt tested too little");
    let again = again.exits(0).prints("PASS  only accepted").prints(&format!("x {}: soon", both[0]));
    let again = again.prints("not found this time:\n  wrong-value+kill");
    again.prints("which --details and the overview list");
    let details = command(&place, "hunt --merge raftcheck-runs/hunt-1-of-1.json --details");
    details
        .prints("Tested:\n  faults injected: ")
        .prints("clock, disk-error, disk-full, power-failure: left out by --without");
    let gate = gate();
    assert!(both.iter().all(|id| !gate.stderr.contains(id)), "{gate}");
}

#[test]
#[ignore = "slow"]
fn episodes_of_a_store_that_starts_slowly_begin_with_a_copy_of_its_files() {
    let place = place();
    let hunt = "hunt keeper.yaml --set bug=slow-start --speed 1x --jobs 1 --without crash-at,power-failure --for 60s";
    // The calibration keeps to `--for`, and takes most of it here.
    let done = command(&place, hunt);
    assert!([0, 4].contains(&done.code()), "{done}");
    let pace = support::json(&place.path().join("raftcheck-runs/hunt-1-of-1.json"))["memory"]["pace"].take();
    assert!(pace["start_ns"].as_u64() > Some(10_000_000_000), "the copy has not helped: {pace}");
    let left = fs::read_dir(place.path().join("raftcheck-runs")).unwrap().flatten();
    assert!(
        left.map(|entry| entry.file_name()).all(|name| !name.to_string_lossy().starts_with("start-copy"))
    );
}

#[test]
#[ignore = "slow"]
fn a_crash_during_the_calibration_is_a_finding_that_needs_no_fault() {
    let hunt = command(&place(), "hunt keeper.yaml --set bug=crash --speed 1x --jobs 1").exits(1);
    hunt.prints("The store said: panic: no write is known").prints("No fault was needed");
}

#[test]
#[ignore = "slow"]
fn a_large_value_that_the_size_probe_loses_is_a_finding() {
    // On a busy host, the probe may end at a call that times out.
    let line = "hunt keeper.yaml --set bug=drops-large --speed 1x --jobs 1 --for 50s";
    let hunt = (0..4).map(|_| command(&place(), line)).find(|done| ![0, 4].contains(&done.code()));
    let hunt = hunt.expect("no hunt has found it");
    hunt.exits(1).prints("No fault was needed").prints("the store acknowledged a value of");
}

#[test]
#[ignore = "slow"]
fn an_outage_that_outlasts_the_hunt_is_no_pass() {
    let place = place();
    let starts_once =
        "start: sh -c 'test -d {data}/begun && exec sleep 600; mkdir {data}/begun; exec \"$@\"' - python3";
    place.write("keeper.yaml", STORE.replace("start: python3", starts_once) + "recovery: 30s\n");
    let suite = "version: 1
name: down
system: { use: keeper.yaml, nodes: 3 }
workload: { kind: register, clients: 3, mix: { read: 1, write: 1 } }
duration: 1s
quiesce: 5m
faults: { steps: [wait: write, kill: { target: all, limit: none }] }
";
    place.write("down.yaml", suite);
    let hunt = command(&place, "hunt down.yaml --jobs 1 --speed 1x --for 30s").exits(2);
    hunt.prints("Did not fit into --for:\n  the recovery of an episode").prints("a cluster did not recover");
    let summary = command(&place, "summary raftcheck-runs");
    assert!(!summary.stdout.contains("HARNESS FAILURE"), "{summary}");
}

#[test]
fn the_end_of_a_hunt_ends_an_episode_whose_nodes_are_still_starting() {
    let place = place();
    let hangs = "start: sh -c 'test -d {data}/begun && exec sleep 600; mkdir {data}/begun {data}/done; exec \"$@\"' - python3";
    place.write("keeper.yaml", STORE.replace("start: python3", hangs));
    let suite = "version: 1
name: stuck
system: { use: keeper.yaml, nodes: 3 }
workload: { kind: register, clients: 3, mix: { read: 1, write: 1 } }
duration: 1s
faults: { steps: [crash-at: { target: n2, point: mkdir done, during: first-start }] }
";
    place.write("stuck.yaml", suite);
    // An episode that is left alone ends with a violation, when `startup` is over.
    command(&place, "hunt stuck.yaml --jobs 1 --for 2s").exits(4).prints("0 episodes");
}
