//! `shrink` and `replay` on real processes, also after a run directory has moved.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::json;

use crate::findings::project::{CORRECT, KILL, Project, Store, suite};
use crate::support::{self, Done, Place, finish};

/// Each write rewrites the file `snap` in place, and the node cannot start if that file is empty.
const IN_PLACE: Store<'_> = Store { habits: "checkpoints", bugs: "in-place", ..CORRECT };

/// Runs a command in a folder, which is also its cache.
fn typed(place: &Place, line: &str) -> Done {
    finish(place.raftcheck(line).env("XDG_CACHE_HOME", place.path()))
}

fn failed_run(project: &Project) -> PathBuf {
    project.typed("hunt s.yaml --jobs 1").exits(1).prints("nodes-stay-up").prints("raftcheck explain");
    project.latest_run()
}

#[test]
fn a_run_replays_and_shrinks_on_another_machine() {
    let faults = "crash-at: { target: all, point: [write snap, mkdir never], strikes: 2 }, wait: 9m, pause";
    // The margin of a shortened run grows with `within`. The crash ends each run long before that.
    let first = Project::new(IN_PLACE, &(suite(faults) + "  within: 5m\n"));
    let second = Place::new();
    let third = Place::new();
    let run = second.path().join("run");
    support::copy_run(&failed_run(&first), &run);
    let mut plan = support::json(&run.join("plan.json"));
    plan["copy"] = json!({ "use": first.file("start-copy") });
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
    typed(&third, "hunt run/shrunk.yaml --jobs 1").exits(1).prints("snap is empty");

    // A run of an older release has no copy.
    fs::rename(third.path().join("run/store"), third.path().join("mine")).unwrap();
    typed(&third, "replay run").exits(64).complains("--store FILE");
    typed(&third, "replay run --store mine/store.yaml").exits(1).prints("again in 1 of 1");
}

#[test]
#[ignore = "slow: the shrinker has to compare the failure rates of timed kills"]
fn a_kill_by_the_clock_becomes_the_crash_point_that_it_hit() {
    // The armed crash point is never hit, but lets the run watch the points.
    let faults = format!("crash-at: {{ point: mkdir never }}, wait: 2s, {KILL}, wait: 1s");
    // Only the recorded run hangs while the file is empty, soon after its warm-up. In later runs that time is too short for a kill.
    let project = Project::new(Store { bugs: "in-place+hangs-in-rewrite:21", ..IN_PLACE }, &suite(&faults));
    let run = failed_run(&project);
    let shrink = "shrink raftcheck-runs/s/latest --set bugs=in-place --runs 2 --jobs 2 --for 60s";
    typed(&project.place, shrink).exits(0);
    let result = support::json(&run.join("shrunk.json"));
    assert_eq!([&result["faults"], &result["failed"]], [1, 2], "{result}");
    let shrunk = fs::read_to_string(run.join("shrunk.yaml")).unwrap();
    assert!(shrunk.contains("point: \"truncate snap following sync\", how: kill, side: after"), "{shrunk}");

    // The suite names the store's own folder. Where that is gone, the copy beside it serves.
    let elsewhere = Place::new();
    support::copy_run(&run, &elsewhere.path().join("run"));
    drop(project);
    typed(&elsewhere, "run run/shrunk.yaml --dry-run").exits(0);
}

#[test]
#[ignore = "slow: it makes many runs"]
fn a_cell_of_a_scenario_is_shrunk_to_the_faults_that_it_needs() {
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
  # A step stays whole, so no smaller scenario reads at a follower that merely lags.
  - repeat: 1
    do:
      - put: { at: n1, key: k, value: 1, expect: ok }
      - wait: applied(n2) = commit(n1)
      - isolate: n1
  - restart: ${{ behind }}
  - get: { at: n2, key: k }
  - kill: n1
  - start: n1
within: 60s
op-timeout: 10s
finish: as-is
checks: [linearizable]
matrix:
  - { cell: local, rules: { read_mode: local }, values: { behind: n2 }, expect: safe }
";
    place.write("s.yaml", suite);
    typed(&place, "run s.yaml").exits(1);
    let run = "raftcheck-runs/s/local/latest";
    typed(&place, &format!("shrink {run} --runs 1 --jobs 1 --for 1h")).exits(0);
    let result = support::json(&place.path().join(run).join("shrunk.json"));
    assert_eq!([&result["faults_before"], &result["faults"]], [5, 2], "{result}");
    let shrunk = fs::read_to_string(place.path().join(run).join("shrunk.yaml")).unwrap();
    assert!(
        !shrunk.contains("n3") && !shrunk.contains("kill:") && shrunk.contains("read_mode: local"),
        "{shrunk}"
    );
    typed(&place, &format!("run {run}/shrunk.yaml")).exits(1).prints("linearizable");
}
