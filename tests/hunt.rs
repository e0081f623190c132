//! `hunt`, `replay` and `shrink` on real processes, and the suite keys that they rest on.

mod support;

use std::fs;
use std::path::Path;

use serde_json::Value;
use support::{finish, raftcheck};

/// Runs a command in a folder, and returns its JSON.
fn json(folder: &Path, command: &str, exit: i32) -> Value {
    let words: Vec<&str> = command.split(' ').chain(["--format", "json"]).collect();
    let done = finish(raftcheck(&words).current_dir(folder)).exits(exit);
    serde_json::from_str(&done.stdout).unwrap_or_else(|_| panic!("{done}"))
}

fn suite(folder: &Path, system: &str, faults: &str) {
    let text = format!(
        "version: 1\nname: s\nsystem: {{ use: raftkv, nodes: 3, data: memory, {system} }}\nworkload: {{ kind: register, clients: 3, rate: 60/s }}\nwarm-up: 0s\nduration: 30s\nfaults: {faults}\n"
    );
    fs::write(folder.join("s.yaml"), text).unwrap();
}

#[test]
fn a_violation_is_found_kept_replayed_and_shrunk() {
    let folder = tempfile::tempdir().unwrap();
    let run = |command: &str, exit| json(folder.path(), command, exit);
    let hunt = "hunt --set persist_log=false --jobs 2 --seed 1 --for 40s";
    let finding = run(hunt, 1)["findings"][0].take();
    let directory = finding["directory"].as_str().unwrap();
    assert_eq!(run(hunt, 1)["findings"][0]["file"], finding["file"], "the kept suite comes first");
    assert_eq!(run("hunt --merge raftcheck-runs", 1)["findings"][0]["file"], finding["file"]);
    assert_eq!(run(&format!("replay {directory}"), 1)["again"]["durable-before-ack"]["failed"], 1);
    let shrunk = run(
        &format!("shrink {directory} --check durable-before-ack --runs 2 --jobs 2 --for 15s --to small.yaml"),
        0,
    );
    assert_eq!(shrunk["rate"]["failed"], 2);
    run("run small.yaml", 1);
    run("run small.yaml --set persist_log=true", 0);
}

#[test]
fn a_majority_must_go_on_under_a_permanent_fault() {
    let folder = tempfile::tempdir().unwrap();
    suite(folder.path(), "", "{ steps: [wait: write], permanent: { kill: { target: any } } }");
    json(folder.path(), "run s.yaml", 0);
    let stalled = json(folder.path(), "run s.yaml --set quorum=replication=all", 1);
    assert_eq!(stalled["runs"][0]["headline"], "violated: recovers");
}

#[test]
fn the_nodes_and_the_run_go_by_one_faster_clock() {
    let folder = tempfile::tempdir().unwrap();
    // At the true speed, no election would begin within these 20 s of the run.
    let system = "speed: 10x, rules: { election_timeout: 3s..5s, heartbeat_interval: 500ms }";
    suite(
        folder.path(),
        system,
        "{ within: 20s, steps: [wait: leader, pause: { target: actor }, wait: campaign] }",
    );
    json(folder.path(), "run s.yaml", 0);
    let record: Value =
        serde_json::from_slice(&fs::read(folder.path().join("raftcheck-runs/s/latest/run.json")).unwrap())
            .unwrap();
    assert!(record["moments"]["campaign"].as_u64() >= Some(1), "{record}");
}

#[test]
fn an_episode_ends_when_a_node_ends_by_itself() {
    let folder = tempfile::tempdir().unwrap();
    let long = include_str!("../suites/found/nodes-stay-up-260277.yaml")
        .replace("duration: 1s400ms", "duration: 50s")
        .replace("repeat: 4", "repeat: 100");
    fs::write(folder.path().join("s.yaml"), long).unwrap();
    let done =
        finish(raftcheck(&["hunt", "s.yaml", "--jobs", "1", "--for", "60s"]).current_dir(folder.path()));
    if done.stderr.contains("/dev/fuse") {
        return println!("NOT TESTED: {}", done.stderr);
    }
    done.exits(1).prints("nodes-stay-up");
    let runs = support::run_dirs(&folder.path().join("raftcheck-runs"));
    assert_eq!(support::json(&runs.last().unwrap().join("run.json"))["end"], "interrupted");
}
