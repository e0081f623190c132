//! `shrink` and `replay` on real processes, also after a run directory has moved.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::support::{self, Done, Place, finish, raftcheck, slot};

/// Runs a command in a folder, which is also its cache.
fn typed(place: &Place, line: &str) -> Done {
    let _slot = slot();
    let mut command = raftcheck(&line.split(' ').collect::<Vec<_>>());
    finish(command.current_dir(place.path()).env("XDG_CACHE_HOME", place.path()))
}

/// Shrinks until the result is `wanted`. A busy host only needs more time.
fn shrink_until(place: &Place, run: &str, wanted: impl Fn(&Value) -> bool) -> Value {
    let mut last = None;
    for seconds in [8, 25, 70] {
        let done = typed(place, &format!("shrink {run} --runs 2 --jobs 2 --for {seconds}s --format json"));
        match serde_json::from_str(&done.stdout) {
            Ok(result) if done.code() == 0 && wanted(&result) => return result,
            _ => last = Some(done),
        }
    }
    panic!("{}", last.unwrap())
}

fn text(file: impl AsRef<Path>) -> String {
    fs::read_to_string(file).unwrap()
}

/// A failed run of `window.py` with these steps.
fn failed_run(place: &Place, marks: &str, steps: &str) -> PathBuf {
    place.write("window.py", include_str!("window.py"));
    place.write("helper.py", include_str!("helper.py"));
    let client =
        "{ port: 8000, read: { get: '/{key}', missing: 404 }, write: { put: '/{key}', body: '{value}' } }";
    let start = format!("[python3, window.py, '{{address}}', '{{data}}', '{marks}']");
    place.write("window.yaml", format!("name: window\nstart: {start}\nrecovery: 1s\nclient: {client}\n"));
    let suite = format!(
        "version: 1\nname: s\nsystem: {{ use: ./window.yaml, nodes: 1 }}\n\
         workload: {{ kind: register, clients: 1, rate: 100/s, mix: {{ read: 1, write: 1 }} }}\n\
         warm-up: 0s\nduration: 60s\nfaults: {{ steps: [{steps}] }}\nchecks: [assertions]\n"
    );
    place.write("s.yaml", suite);
    typed(place, "hunt s.yaml --jobs 1 --for 60s")
        .exits(1)
        .prints("nodes-stay-up")
        .prints("raftcheck explain");
    place.path().join("raftcheck-runs/s/latest").canonicalize().unwrap()
}

#[test]
#[ignore = "slow"]
fn a_run_replays_and_shrinks_on_another_machine() {
    let first = Place::new();
    let second = Place::new();
    let third = Place::new();
    let crash_point =
        "crash-at: { target: all, point: [write state, mkdir never], strikes: 2 }, wait: 50s, pause";
    let run = second.path().join("run");
    support::copy_run(&failed_run(&first, "/nowhere", crash_point), &run);
    let mut plan = support::json(&run.join("plan.json"));
    plan["copy"] = json!({ "use": first.path().join("start-copy") });
    fs::write(run.join("plan.json"), plan.to_string()).unwrap();
    drop(first);

    typed(&second, "replay run").exits(1).complains("that the run carries").prints("again in 1 of 1");
    let replayed = support::json(&run.join("replayed.json"));
    assert_eq!([&replayed["format"], &replayed["failed"], &replayed["runs"]], [1, 1, 1]);

    typed(&second, "shrink run --for 1ms --jobs 2").exits(0).prints("in 2 of 2 runs");
    let result = support::json(&run.join("shrunk.json"));
    assert_eq!(
        ["format", "failed", "runs", "faults_before", "faults"].map(|name| &result[name]),
        [1, 2, 2, 3, 1]
    );
    let example = support::json(&Path::new(result["example"].as_str().unwrap()).join("verdict.json"));
    assert_eq!(support::verdict(&example, "nodes-stay-up"), "violated");
    assert_eq!(
        fs::read_dir(second.path().join("raftcheck-runs/shrink")).unwrap().count(),
        1,
        "only the example stays"
    );

    support::copy_run(&run, &third.path().join("run"));
    drop(second);
    typed(&third, "hunt run/shrunk.yaml --jobs 1 --for 60s").exits(1).prints("the state is empty");

    // A run of an older release has no copy.
    fs::rename(third.path().join("run/store"), third.path().join("mine")).unwrap();
    typed(&third, "replay run").exits(64).complains("--store FILE");
    typed(&third, "replay run --store mine/window.yaml").exits(1).prints("again in 1 of 1");
}

#[test]
fn a_kill_by_the_clock_becomes_the_crash_point_that_it_hit() {
    let place = Place::new();
    // The armed crash point is never hit, but lets the run watch the points.
    let steps = "crash-at: { point: mkdir never }, wait: write, kill: { target: all, limit: none, for: 10ms }, wait: 1s";
    let run = failed_run(&place, place.path().to_str().unwrap(), steps);
    let has_crash_point = |result: &Value| {
        result["without"][0]["fault"].as_str().is_some_and(|fault| fault.starts_with("crash-at"))
    };
    let result = shrink_until(&place, run.to_str().unwrap(), |result| {
        has_crash_point(result) && result["failed"] == 2
    });
    assert_eq!(result["faults"], 1);
    assert!(
        text(run.join("shrunk.yaml"))
            .contains("point: \"truncate state following write\", how: kill, side: after")
    );

    // The suite names the store's own folder. Where that is gone, the copy beside it serves.
    let elsewhere = Place::new();
    support::copy_run(&run, &elsewhere.path().join("run"));
    drop(place);
    typed(&elsewhere, "run run/shrunk.yaml --dry-run").exits(0);
}

#[test]
fn a_replay_of_a_run_that_was_stopped_early_is_as_short() {
    let place = Place::new();
    let suite = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3, data: memory, rules: { persist_log: false } }\n\
                 workload: { kind: register, clients: 3, rate: 60/s }\nwarm-up: 0s\nduration: 10m\n\
                 faults: { steps: [wait: 9m, kill] }\nchecks: [durable-before-ack]\nthresholds: { ops_ok: [count>=9000] }\n";
    place.write("s.yaml", suite);
    typed(&place, "hunt s.yaml --jobs 1 --for 60s").exits(1);
    typed(&place, "replay raftcheck-runs/s/latest --set persist_log=true")
        .exits(0)
        .complains("--whole")
        .prints("in 0 of 1");
    assert!(!place.path().join("raftcheck-runs/s/latest/replayed.json").exists(), "that was another store");
}

#[test]
#[ignore = "slow"]
fn a_cell_of_a_scenario_is_shrunk_to_the_fault_that_it_needs() {
    let place = Place::new();
    let suite = "version: 1
name: s
system: { use: raftkv, nodes: 3, data: memory, rules: { election_timer: manual } }
procedures:
  nap: { steps: [pause: n3, resume: n3] }
steps:
  - elect: n1
  - call: nap
  - kill: n3
  - start: n3
  - isolate: ${{ behind }}
  - put: { at: n1, key: k, value: 1, expect: ok }
  - get: { at: n2, key: k }
  - kill: n1
  - start: n1
finish: as-is
checks: [linearizable]
matrix:
  - { cell: local, rules: { read_mode: local }, values: { behind: n2 }, expect: safe }
";
    place.write("s.yaml", suite);
    typed(&place, "run s.yaml").exits(1);
    let run = "raftcheck-runs/s/local/latest";
    let result = shrink_until(&place, run, |result| result["faults"].as_u64() <= Some(1));
    assert_eq!(result["faults_before"], 4);
    let shrunk = text(place.path().join(run).join("shrunk.yaml"));
    assert!(
        !shrunk.contains("n3") && !shrunk.contains("kill") && shrunk.contains("read_mode: local"),
        "{shrunk}"
    );
    typed(&place, &format!("run {run}/shrunk.yaml --runs 5")).exits(1).prints("linearizable");
}
