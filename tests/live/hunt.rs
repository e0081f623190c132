//! `hunt` on real processes: its results, the ends of its episodes, and the suite keys that it rests on.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::findings::project::{CORRECT, KILL, PANICKING, Project, RESULT, START, Store, suite};
use crate::support::{self, Done, Place, finish, raftcheck};

const HANGS_AT_RESTART: Store<'_> = Store { bugs: "hangs-at-restart", ..CORRECT };

/// Runs a command, and returns its JSON.
#[track_caller]
fn json(place: &Place, command: &str, exit: i32) -> Value {
    let done = place.typed(&format!("{command} --format json")).exits(exit);
    serde_json::from_str(&done.stdout).unwrap_or_else(|_| panic!("{done}"))
}

#[test]
fn a_finding_is_kept_and_the_language_changes_nothing_that_is_stored() {
    let project = Project::new(PANICKING, "");
    let hunt = "hunt store.yaml --jobs 1 --speed 1x";
    project.typed(&format!("{hunt} --lang zh --junit junit.xml")).exits(1).prints("FAIL  发现违例");
    project.typed("hunt --merge raftcheck-runs").exits(1).prints("FAIL  found a violation");
    let merged = json(&project.place, "hunt --merge raftcheck-runs --lang zh", 1);
    assert_eq!(merged, json(&project.place, "hunt --merge raftcheck-runs", 1));
    let kept = merged["findings"][0]["file"].as_str().unwrap();
    for file in ["junit.xml", RESULT, kept] {
        // Some fixed sentences are stored in both languages, whichever was asked for.
        let text = String::from_iter(project.read(file).lines().filter(|line| !line.contains("zh\": ")));
        assert!(!text.contains(|character| ('一'..='龥').contains(&character)), "{file}: {text}");
    }
    project.typed(&format!("run {kept}")).exits(1).prints("still failing");
}

#[test]
#[ignore = "slow: it hunts and shrinks for a time, with the fast timers that a hunt gives to the bundled node"]
fn a_violation_is_found_kept_replayed_and_shrunk() {
    let place = Place::new();
    let run = |command: &str, exit| json(&place, command, exit);
    // With a second job, a new episode could end before the kept suite that was started first.
    let hunt = "hunt --set persist_log=false --jobs 1 --for 60s";
    let finding = run(hunt, 1)["findings"][0].take();
    let directory = finding["directory"].as_str().unwrap();
    assert_eq!(run(hunt, 1)["findings"][0]["file"], finding["file"], "the kept suite comes first");
    assert_eq!(run("hunt --merge raftcheck-runs", 1)["findings"][0]["file"], finding["file"]);
    assert_eq!(run(&format!("replay {directory}"), 1)["again"]["durable-before-ack"]["failed"], 1);
    let shrink =
        format!("shrink {directory} --check durable-before-ack --runs 2 --jobs 2 --for 15s --to small.yaml");
    assert_eq!(run(&shrink, 0)["rate"]["failed"], 2);
    run("run small.yaml", 1);
    run("run small.yaml --set persist_log=true", 0);
}

#[test]
fn a_majority_must_go_on_under_a_permanent_fault() {
    let permanent = suite("wait: 1ms") + "  permanent: { kill: { target: n3 } }\n";
    let project = Project::new(CORRECT, &permanent).with_nodes(3);
    project.typed("run s.yaml").exits(0);
    // The verdict needs a write that begins in the second half of `quiesce`.
    project.edit("s.yaml", "quiesce: 60s", "quiesce: 10s");
    project.edit("s.yaml", "clients: 1", "clients: 6");
    project.edit("s.yaml", "op-timeout: 60s", "op-timeout: 1s");
    let stalled = json(&project.place, "run s.yaml --set bugs=needs-all", 1);
    assert_eq!(stalled["runs"][0]["headline"], "violated: recovers");
}

#[test]
fn the_nodes_and_the_run_go_by_one_faster_clock() {
    // By the wall clock, no election would begin before the warm-up gives up after 20 s.
    let suite = "version: 1
name: s
system: { use: raftkv, nodes: 3, data: memory, speed: 20x, rules: { election_timeout: 30s..50s, heartbeat_interval: 2s } }
workload: { kind: register, clients: 3, rate: 3/s, op-timeout: 1m }
warm-up: 0s
duration: 1h
quiesce: 60s
faults: { within: 20m, steps: [wait: leader, pause: { target: actor }, wait: campaign] }
";
    let place = Place::new();
    place.run(suite, &[]).exits(0);
    let record = support::json(&place.only_run().join("run.json"));
    assert!(record["moments"]["campaign"].as_u64() >= Some(1), "{record}");
    let last_phase = record["phases"].as_array().unwrap().last().unwrap();
    assert!(last_phase["at"].as_u64() > Some(30_000_000_000), "the run's clock is slower: {record}");
}

#[test]
fn an_episode_ends_when_a_node_crashes() {
    let project = Project::new(Store::crashing_at_restart("FATAL"), &suite(&format!("{KILL}, wait: 9m")));
    project.typed("hunt s.yaml --jobs 1").exits(1).prints("nodes-stay-up");
    assert_eq!(support::json(&project.latest_run().join("run.json"))["end"], "interrupted");
}

#[test]
fn the_end_of_a_hunt_heals_an_episode_and_judges_it() {
    // With this failover time, the first fault of an episode would last for minutes.
    let mix = suite(KILL).split("faults:").next().unwrap().to_owned()
        + "faults: { every: 1s, mix: [pause: { limit: none }] }\n";
    let project = Project::new(Store { keys: "failover: 20m", ..CORRECT }, &mix);
    let hunt = json(&project.place, "hunt s.yaml --jobs 1 --for 20s", 4);
    assert_eq!((&hunt["episodes"], &hunt["exercised"]["counting"]), (&1.into(), &1.into()), "{hunt}");
}

#[test]
fn the_end_of_a_hunt_ends_an_episode_whose_nodes_are_still_starting() {
    let fault = "crash-at: { target: n1, point: create raft, during: first-start }";
    // An episode that is left alone ends with a violation, when `startup` is over.
    let project = Project::new(HANGS_AT_RESTART, &suite(fault));
    project.typed("hunt s.yaml --jobs 1 --for 3s").exits(4).prints("0 episodes");
}

#[test]
#[ignore = "slow: a hunt waits a full minute for a recovery"]
fn an_outage_that_outlasts_the_hunt_is_no_pass() {
    let project = Project::new(Store { keys: "recovery: 5s", ..HANGS_AT_RESTART }, &suite(KILL));
    project.edit("store.yaml", "startup: 60s", "startup: 10s");
    project.edit("s.yaml", "quiesce: 60s", "quiesce: 5m");
    let hunt = project.typed("hunt s.yaml --jobs 1 --for 50s").exits(2);
    hunt.prints("Did not fit into --for:\n  the recovery of an episode").prints("a cluster did not recover");
    let summary = project.typed("summary raftcheck-runs").exits(0);
    assert!(!summary.stdout.contains("HARNESS FAILURE"), "{summary}");
}

#[test]
fn an_outage_that_waiting_does_not_end_is_a_finding_although_it_never_comes_back() {
    // Only the first restart of all episodes breaks its node.
    let start = &format!(
        "sh -c 'test -e {{data}}/vote && mkdir {{folder}}/once && touch {{data}}/broken; exec \"$@\"' - {START}"
    );
    let project = Project::new(Store { bugs: "refuses-writes", start, ..CORRECT }, &suite(KILL));
    project.edit("s.yaml", "quiesce: 60s", "quiesce: 6s");
    project.edit("s.yaml", "op-timeout: 60s", "op-timeout: 6s");
    project.edit("s.yaml", "rate: 100/s", "rate: 40/s");
    let hunt = json(&project.place, "hunt s.yaml --jobs 1", 1);
    assert_eq!(hunt["findings"][0]["violated"][0][0], "recovers", "{hunt}");
}

/// Runs the command that follows `label` in a text, as a shell would.
fn paste(folder: &Path, text: &str, label: &str) -> Done {
    let (_, rest) = text.split_once(label).unwrap_or_else(|| panic!("no `{label}` in {text}"));
    let line = format!("raftcheck() {{ \"$0\" \"$@\"; }}; {}", rest.trim_start().lines().next().unwrap());
    finish(Command::new("sh").args(["-c", &line, env!("CARGO_BIN_EXE_raftcheck")]).current_dir(folder))
}

#[test]
fn a_finding_is_tried_at_the_true_speed_and_its_commands_can_be_pasted() {
    let folder = tempfile::tempdir().unwrap();
    let here = folder.path();
    let out = "Anna's runs & more";
    let typed = |words: &[&str]| finish(raftcheck(words).current_dir(here));
    let stale = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3, data: memory, rules: { election_timer: manual } }\nwithin: 2m\nop-timeout: 2m\nfinish: as-is\nsteps:\n  - elect: n1\n  - isolate: n2\n  - put: { at: n1, key: k, value: 1, expect: ok }\n  - get: { at: n2, key: k }\nchecks: [linearizable]\n";
    fs::write(here.join("my suite.yaml"), stale).unwrap();
    let hunt =
        |more: &[&str]| typed(&[&["hunt", "my suite.yaml", "--jobs", "1", "--out", out], more].concat());
    let found =
        hunt(&["--set", "read_mode=local", "--speed", "2x"]).exits(1).prints("At 1x a violation came again");

    let latest = here.join(out).join("s/latest");
    let finding = latest.canonicalize().unwrap();
    let annotations = typed(&["summary", out, "--annotations"]).exits(0).stdout;
    paste(here, &annotations, "REPRODUCE WITH: ").exits(1).prints("violated again in 1 of 1");
    typed(&["replay", latest.to_str().unwrap(), "--out", out]).exits(1);
    assert_eq!(latest.canonicalize().unwrap(), finding, "a replay has moved `latest`");
    paste(here, &found.stdout.replace("--runs 20", ""), "to try it at 1x: ").exits(1);

    let second = hunt(&["--for", "1us"]).exits(4).prints("too little was tested");
    typed(&["hunt", "--merge", out]).exits(1).prints("linearizable");
    typed(&["summary", out]).exits(0).prints("raftcheck hunt (earlier)");
    paste(here, &second.stderr, "result:").exits(0);
    typed(&["hunt", "--merge", out]).exits(4);
}
