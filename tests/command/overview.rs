//! The summary and the overview page of a folder of results.

use std::fs;

use serde_json::json;

use crate::support::saved::saved_run;
use crate::support::{Place, copy_run, json};

const HOSTILE: &str = "</script><img src=x onerror=\"alert('1')\">";

#[test]
fn a_violation_counts_until_the_store_changes() {
    let (place, first) = saved_run("stale");
    let cell = place.out().join("stale");
    let original = json(&first.join("env.json"));
    let unchanged = original["fingerprint"].as_str().expect("a fingerprint");
    let later = |name: &str, seed: u64, started: &str, fingerprint: &str| {
        let run = cell.join(name);
        let mut verdict = json(&first.join("verdict.json"));
        copy_run(&first, &run);
        verdict["reproduce"] = verdict["reproduce"]
            .as_str()
            .map(|line| line.replace("--seed 1", &format!("--seed {seed}")))
            .into();
        (verdict["seed"], verdict["exit"]) = (seed.into(), json!(util::exit::Exit::AsExpected));
        verdict["checks"] = json!([]);
        fs::write(run.join("verdict.json"), verdict.to_string()).expect("written");
        let mut environment = original.clone();
        environment["started"] = started.into();
        environment["fingerprint"] = fingerprint.into();
        *environment["arguments"].as_array_mut().and_then(|words| words.last_mut()).expect("the seed") =
            seed.to_string().into();
        fs::write(run.join("env.json"), environment.to_string()).expect("written");
    };
    // Lucky seeds on the same store hide nothing.
    later("b", 70, "2998-01-01T00:00:01Z", unchanged);
    later("c", 71, "2998-01-01T00:00:02Z", unchanged);
    let done = place.typed("summary runs").exits(0).prints("2 of 3 runs as expected");
    assert!(!done.stdout.contains("Not counted") && !done.stdout.contains("PASS"), "{done}");
    place.typed("summary runs --annotations").prints("::error");
    // A changed store replaces them all, unless the change is reverted.
    later("d", 500, "2999-01-01T00:00:01Z", "fixed");
    place.typed("summary runs").prints("1 of 1 run as expected").prints("**PASS**").prints("3 earlier runs");
    later("e", 501, "2999-01-01T00:00:02Z", unchanged);
    place.typed("summary runs").prints("3 of 4 runs as expected");
    // Neither does its own seed.
    later("f", 1, "2999-01-01T00:00:03Z", unchanged);
    place.typed("summary runs").prints("raftcheck: FAIL").prints("4 of 5 runs as expected");
    later("g", 1, "2999-01-01T00:00:04Z", "fixed");
    place
        .typed("summary runs")
        .prints("2 of 2 runs as expected")
        .prints("5 earlier runs of the same commands, 1 of them not as expected")
        .prints("seed 1: violated: linearizable");
    assert_eq!(place.typed("summary runs --annotations").exits(0).stdout, "");
    place.typed("summary runs --all").prints("6 of 7 runs as expected");
    place.typed("report runs").exits(0);
    let page = fs::read_to_string(place.out().join("index.html")).unwrap();
    assert!(
        page.contains(">PASS</span> 2 of 2 runs") && page.contains("5 earlier runs, not counted"),
        "{page}"
    );
    // A run that was killed before its verdict is no pass.
    fs::remove_file(cell.join("c/verdict.json")).expect("removed");
    let done = place.typed("summary runs").prints("no readable result");
    assert!(!done.stdout.contains("PASS"), "{done}");
}

#[test]
fn a_pass_with_another_value_from_the_environment_replaces_nothing() {
    let (place, failed) = saved_run("stale");
    let passed = place.out().join("stale/later");
    copy_run(&failed, &passed);
    let mut verdict = json(&passed.join("verdict.json"));
    (verdict["exit"], verdict["checks"]) = (json!(util::exit::Exit::AsExpected), json!([]));
    fs::write(passed.join("verdict.json"), verdict.to_string()).expect("written");
    let describe = |run: &std::path::Path, started: &str, fingerprint: &str| {
        let mut environment = json(&run.join("env.json"));
        (environment["started"], environment["fingerprint"]) = (started.into(), fingerprint.into());
        fs::write(run.join("env.json"), environment.to_string()).expect("written");
    };
    describe(&failed, "2998-01-01T00:00:00Z", "old-code-one");
    for (fingerprint, result) in
        [("old-code-two", "FAIL"), ("new-code-two", "FAIL"), ("new-code-one", "PASS")]
    {
        describe(&passed, "2999-01-01T00:00:00Z", fingerprint);
        place.typed("summary runs").prints(&format!("raftcheck: {result}"));
    }
}

#[test]
fn a_failure_that_a_changed_store_has_not_repeated_is_explained() {
    const NOTE: &str = "1 failed run tested another build";
    let (place, failed) = saved_run("stale");
    assert!(!place.typed("summary runs").stdout.contains(NOTE));
    let other = place.out().join("other-suite/a");
    copy_run(&failed, &other);
    let (mut verdict, mut environment) = (json(&other.join("verdict.json")), json(&other.join("env.json")));
    verdict["exit"] = json!(util::exit::Exit::AsExpected);
    environment["started"] = "2999-01-01T00:00:00Z".into();
    (environment["fingerprint"], environment["invocation"]) = ("fixed".into(), "later".into());
    fs::write(other.join("verdict.json"), verdict.to_string()).expect("written");
    fs::write(other.join("env.json"), environment.to_string()).expect("written");
    place.typed("summary runs").prints("raftcheck: FAIL").prints(NOTE);
}

#[test]
fn the_overview_of_a_hunt_from_another_machine_has_its_groups_and_what_it_missed() {
    let place = Place::new();
    place.typed("report .").exits(64).complains("has no results");
    let group = |id: &str, weight: &str| {
        let cause = json!({
            "id": id, "weight": weight, "symptom": HOSTILE, "is_telling": true, "events": {}, "needs": [], "faults": 0, "point": null,
            "workloads": [], "count": 3, "first_after_seconds": 1.0,
        });
        json!({
            "violated": [["recovers", HOSTILE]], "seed": 1, "after_seconds": 1.0, "directory": "/gone/hunt/1", "suite": "",
            "file": null, "cause": cause,
        })
    };
    let result = json!({
        "format": 1, "subject": "kv", "parts": [[1, 1]], "seconds": 9.0, "episodes": 8, "undecided": {}, "undecided_runs": [],
        "calls": 900, "faults": { "kill": 4, "clock": 0 }, "reached": { "elected": 0 }, "remarks": [], "interrupted": false,
        "left_out": { "disk-error": "no FUSE" }, "next_seed": 9, "findings": [group("ends", "node-down"), group("loses", "wrong-answer")], "kept_going": {},
        "memory": { "points": {
            "rename meta": { "passes": { "serving": 7 } },
            "write wal": { "passes": { "serving": 9 }, "struck": { "serving kill after": 2 } },
        } },
    });
    place.write("hunt-1-of-1.json", result.to_string());
    let own = place.write("index.html", "mine");
    let done = place.typed("report .").complains("is no page of raftcheck");
    assert!(done.code() != 0 && fs::read_to_string(&own).unwrap() == "mine", "{done}");
    fs::remove_file(&own).expect("removed");
    for _ in ["made", "replaced"] {
        place.typed("report .").exits(0);
    }
    let page = fs::read_to_string(&own).unwrap();
    let mut rest = page.as_str();
    for words in [
        "A wrong answer or a lost write",
        "<small>3 times",
        "<code>loses</code>",
        "Its run is not in this folder",
        "A node crashes",
        "1 of 2 hit",
        "1 not hit",
        "rename meta",
        "2 injections",
        "1 of 3 injected",
        "left out: no FUSE",
        "0 of 1 reached",
    ] {
        rest = rest
            .split_once(words)
            .unwrap_or_else(|| panic!("{words} is missing, or out of order:\n{page}"))
            .1;
    }
    assert!(!page.contains("<img"));
    place.typed("report . --format markdown").exits(64).complains("is no run directory");
}
