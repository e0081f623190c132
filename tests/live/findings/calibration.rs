//! What a hunt measures before its first episode, and the findings of those runs.

use std::fs;

use nix::sys::signal::Signal::SIGTERM;
use serde_json::{Value, json};
use testkit::Case;

use super::project::{CORRECT, KILL, Project, Store, suite};
use crate::support::run_dirs;

const HUNT: &str = "hunt store.yaml --jobs 1 --speed 1x";

fn has_finding(result: &Value) -> bool {
    result["findings"][0].is_object()
}

#[test]
fn a_store_that_cannot_start_is_an_error_of_its_file() {
    let project =
        Project::new(Store { bugs: "never-starts", message: "no licence", ..CORRECT }, &suite(KILL));
    for subject in ["store.yaml", "s.yaml"] {
        project.typed(&format!("hunt {subject} --jobs 1")).exits(64).complains("no licence");
        project.typed("hunt --merge raftcheck-runs").exits(2).prints("a hunt could not run");
    }
}

#[test]
fn the_calibration_keeps_to_the_time_of_the_hunt() {
    // No node ever replaces the leader. A calibration that waited its full 40 s for that would be complete, and print no remark.
    let store = Store { keys: "leader: { get: /leader, has: 'true' }", ..CORRECT };
    let project = Project::new(store, &suite(KILL)).with_nodes(3);
    for time in ["2s", "1ms"] {
        project.typed(&format!("{HUNT} --for {time}")).exits(4).prints("too short");
    }
}

#[test]
fn a_crash_during_the_calibration_is_a_finding_that_needs_no_fault() {
    let store = Store { bugs: "crashes-on-write", message: "panic: no write is known", ..CORRECT };
    let hunt = Project::new(store, "").hunt_until(HUNT, SIGTERM, has_finding).exits(1);
    hunt.prints("The store said: panic: no write is known").prints("No fault was needed");
}

#[cases]
#[ignore = "slow: it makes many runs"]
fn a_violation_that_only_the_speed_causes_is_no_finding() -> Vec<Case> {
    let case = |name: &str, bugs: &'static str, remark: &'static str| {
        Case::new(name, move || {
            // At 1x, one episode of such a slow store would take all the time.
            let project = Project::new(Store { bugs, keys: "failover: 6s", ..CORRECT }, "");
            let has_slowed = |result: &Value| result["remarks"].to_string().contains("went on at 1x");
            // With stalls, the hunt would first take three more runs to rule out a race.
            let hunt = "hunt store.yaml --jobs 1 --without stall-thread --for 3m";
            project.hunt_until(hunt, SIGTERM, has_slowed).exits(130).prints(remark);
            assert_eq!(project.result()["findings"], json!([]));
        })
    };
    vec![
        case("a_never_line", "compares-clocks", "`never` was violated at 5x"),
        case("a_crash", "compares-clocks+crashes", "at 5x"),
    ]
}

/// A store whose file leaves the sizes of its values to the probe.
fn probed(bugs: &'static str) -> Project {
    let keys = "recovery: 30s\nleader: { get: /leader, has: 'true' }";
    let project = Project::new(Store { bugs, keys, message: "panic: the buffer is full", ..CORRECT }, "");
    project.edit("store.yaml", "value-size: 0", "op-timeout: 30s");
    project
}

#[test]
#[ignore = "slow: a run of fixed length has to draw a large value and read it"]
fn a_large_value_that_the_size_probe_loses_is_a_finding() {
    let hunt = probed("truncates").hunt_until(HUNT, SIGTERM, has_finding).exits(1);
    hunt.prints("No fault was needed").prints("the store acknowledged a value of");
}

#[test]
#[ignore = "slow: a run of fixed length has to draw a large value"]
fn a_crash_at_a_large_value_is_a_finding_unless_the_store_holds_no_text() {
    let hunt = probed("crashes-at-long-value").hunt_until(HUNT, SIGTERM, has_finding).exits(1);
    hunt.prints("The store said: panic: the buffer is full").prints("a node crashed at a value of 1000");

    let project = probed("crashes-at-text");
    let has_probed = |result: &Value| result["remarks"].to_string().contains("a node crashed");
    project.hunt_until(HUNT, SIGTERM, has_probed).exits(130).prints("an empty value and a short text");
    assert_eq!(project.result()["findings"], json!([]));
}

#[test]
#[ignore = "slow: it takes several starts of more than 10 s"]
fn episodes_of_a_store_that_starts_slowly_begin_with_a_copy_of_its_files() {
    let project = Project::new(Store { habits: "slow-first-start", ..CORRECT }, "");
    let out = project.file("raftcheck-runs");
    // The runs of the calibration have no faults.
    let has_episode_from_copy = |_: &Value| {
        run_dirs(&out)
            .iter()
            .filter_map(|run| serde_json::from_slice(&fs::read(run.join("plan.json")).ok()?).ok())
            .any(|plan: Value| plan["copy"]["use"].is_string() && plan["suite"]["faults"].is_object())
    };
    project.hunt_until(HUNT, SIGTERM, has_episode_from_copy).exits(130);
    let pace = project.result()["memory"]["pace"].take();
    assert!(pace["start_ns"].as_u64() > Some(10_000_000_000), "the next hunt would make no copy: {pace}");
    let mut left = fs::read_dir(out).unwrap().flatten();
    assert!(left.all(|entry| !entry.file_name().to_string_lossy().starts_with("start-copy")));
}
