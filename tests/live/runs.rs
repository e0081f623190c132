//! Whole runs of the built program on real processes: what it finds, what it prints, what it leaves.

use nix::sys::signal::Signal;

use crate::support::saved::STALE_SUITE;
use crate::support::{Live, Place, finish, json, json_lines, raftcheck, verdict};

/// A suite of three nodes with clients, and these further keys of `system`. It ends with the last of these steps of `faults`.
pub(crate) fn suite(system: &str, steps: &[&str]) -> String {
    format!(
        "version: 1\nname: short\nsystem: {{ use: raftkv, nodes: 3, data: memory{system} }}\n\
         workload: {{ kind: register, clients: 6, rate: 100/s, op-timeout: 1s }}\nwarm-up: 0s\nduration: 10m\nquiesce: 60s\n\
         faults: {{ within: 60s, steps: [{}] }}\n",
        steps.join(", ")
    )
}

/// The steps that wait for five acknowledged writes.
const WRITES: &str = "wait: write, wait: write, wait: write, wait: write, wait: write";

/// The shortest steps whose run is not vacuous.
pub(crate) const ONE_FAULT: &str = "pause: { target: n3, for: 10ms }, wait: healed, wait: write";

/// The steps that keep a fault in force for more writes than there are clients, so that some of them begin during the fault.
pub(crate) fn during_writes(kind: &str, settings: &str) -> String {
    format!("{kind}: {{ {settings} }}, {WRITES}, {WRITES}, heal: {kind}, wait: healed, {WRITES}")
}

#[test]
fn an_honest_cluster_passes_its_faults_and_leaves_everything_that_judging_needs() {
    let place = Place::new();
    let steps = [
        &*during_writes("partition", "shape: majority"),
        &during_writes("kill", "target: n1"),
        &during_writes("stop", "target: n2, grace: 60s"),
        &during_writes("pause", "target: n3"),
    ];
    let text = suite("", &steps) + "thresholds: { faults_installed: [count>=4] }\n";
    let junit = place.path().join("junit.xml");
    let done = place.run(&text, &["--junit", junit.to_str().expect("UTF-8")]).exits(0);
    let done = done.prints("PASS no violation found");
    let run = place.only_run();
    done.prints(&run.display().to_string());

    let names = ["suite.yaml", "env.json", "harness.log", "nodes/n1/stderr.log", "nodes/n1/stdout.log"];
    for name in names {
        assert!(run.join(name).is_file(), "{name} is missing");
    }
    assert_eq!(std::fs::read_to_string(run.join("suite.yaml")).expect("suite"), text);
    let latest = run.parent().expect("parent").join("latest");
    assert_eq!(latest.canonicalize().expect("latest"), run.canonicalize().expect("run"));
    for name in ["n1", "n2", "n3"] {
        assert!(!json_lines(&run.join("nodes").join(name).join("trace.jsonl")).is_empty(), "{name}");
    }
    let judged = json(&run.join("verdict.json"));
    for check in judged["checks"].as_array().expect("checks") {
        let name = check["name"].as_str().expect("name");
        assert_eq!(verdict(&judged, name), "holds", "{check:#}");
    }
    let history = json_lines(&run.join("history.jsonl"));
    assert_eq!(history[0]["format"], "raftcheck-history");
    let acknowledged = history.iter().filter(|event| event["type"] == "ok").count() as u64;
    assert_eq!(judged["calls"]["ok"].as_u64(), Some(acknowledged));
    assert!(acknowledged >= 50, "{acknowledged} acknowledged calls show little");

    assert_eq!(json(&run.join("run.json"))["end"], "complete");
    every_fault_was_undone(&run);
    junit_reports(&junit, 1, 0, 0);
    checks_the_same(&run, 0);
}

/// Each fault in force was undone, and the ledger closes what it opened.
fn every_fault_was_undone(run: &std::path::Path) {
    let lines = json_lines(&run.join("faults.jsonl"));
    let ids = |event: &str| {
        let of_event = lines.iter().filter(|line| line["event"] == event);
        of_event.map(|line| line["id"].as_u64().expect("id")).collect::<std::collections::BTreeSet<_>>()
    };
    assert!(!ids("installed").is_empty(), "{lines:#?}");
    assert!(ids("installed").is_subset(&ids("undone")), "{lines:#?}");
    let ledger = json_lines(&run.join("ledger.jsonl"));
    let begun = ledger.iter().filter(|line| line.get("begin").is_some()).count();
    let ended = ledger.iter().filter(|line| line.get("end").is_some()).count();
    assert_eq!(begun, ended, "{ledger:#?}");
}

/// The report is well-formed and counts these cases.
fn junit_reports(path: &std::path::Path, tests: usize, failures: usize, errors: usize) {
    let xml = std::fs::read_to_string(path).expect("JUnit report");
    let report = quick_junit::Report::deserialize_from_str(&xml).unwrap_or_else(|e| panic!("{e}\n{xml}"));
    assert_eq!((report.tests, report.failures, report.errors), (tests, failures, errors), "{xml}");
}

/// `raftcheck check` gives the same verdicts and the same exit code.
fn checks_the_same(run: &std::path::Path, code: i32) {
    let without_times = |mut judged: serde_json::Value| {
        for check in judged["checks"].as_array_mut().expect("checks") {
            check["took_ms"].take();
        }
        judged
    };
    let before = without_times(json(&run.join("verdict.json")));
    let page = run.join("again.html");
    finish(raftcheck(&["check", "--html"]).arg(&page).arg(run)).exits(code);
    assert_eq!(before, without_times(json(&run.join("verdict.json"))));
    let read = |path: &std::path::Path| std::fs::read_to_string(path).expect("a page");
    let page = read(&page);
    assert!(page == read(&run.join("report.html")), "the page of {} is another one now", run.display());
    let faults = (!json_lines(&run.join("faults.jsonl")).is_empty()).then_some("Faults");
    for part in ["Repeat it with", "Over time", "Versions and host", "id=\"data\""].into_iter().chain(faults)
    {
        assert!(page.contains(part), "{part}");
    }
}

#[test]
fn stale_reads_fail_a_suite_that_expects_safety_with_the_evidence() {
    let place = Place::new();
    let junit = place.path().join("junit.xml");
    let done = place
        .run(STALE_SUITE, &["--seed", "2", "--junit", junit.to_str().expect("UTF-8")])
        .exits(1)
        .prints("FAIL violated: linearizable")
        .prints("REPRODUCE WITH: raftcheck run ")
        .prints("--seed 2")
        .prints("`raftcheck replay`")
        .prints("report.html");
    let run = place.only_run();
    let judged = json(&run.join("verdict.json"));
    assert_eq!(verdict(&judged, "linearizable"), "violated");
    assert_eq!(verdict(&judged, "election-safety"), "holds");
    assert!(judged["first_violation"].as_u64().is_some_and(|at| at > 0), "{judged:#}");
    // A few operations, not a dump of the history.
    let shown = done.stdout.lines().skip_while(|line| !line.contains("!! linearizable")).skip(1);
    let evidence = shown.take_while(|line| line.starts_with("     ")).count();
    assert!((2..=30).contains(&evidence), "{evidence} lines of evidence\n{}", done.stdout);
    junit_reports(&junit, 1, 1, 0);
    checks_the_same(&run, 1);
}

#[test]
fn an_expected_violation_that_does_not_appear_is_a_failure() {
    let place = Place::new();
    let text = STALE_SUITE
        .replace("100%, expect: ok", "100%")
        .replace("expect: safe", "expect: { violates: [linearizable] }");
    // The rule that the suite switches off is switched on again: what --set is for.
    let done = place.run(&text, &["--seed", "3", "--set", "read_mode=read_index"]).exits(1);
    let done = done.prints("FAIL did not reproduce: no violation of linearizable");
    done.prints("--set read_mode=read_index");
    checks_the_same(&place.only_run(), 1);
}

#[test]
fn json_is_one_document_and_json_lines_are_one_per_event() {
    let text = suite("", &[ONE_FAULT]);
    let place = Place::new();
    let done = place.run(&text, &["--format", "json", "--runs", "2", "--seed", "40"]).exits(0);
    let document: serde_json::Value = serde_json::from_str(&done.stdout).expect("one document");
    let runs = document["runs"].as_array().expect("runs");
    let seeds: Vec<_> = runs.iter().map(|run| run["seed"].as_u64()).collect();
    assert_eq!(seeds, [Some(40), Some(41)]);
    assert!(runs.iter().all(|run| run["exit"] == "as-expected"), "{document:#}");
    assert_eq!(place.runs().len(), 2);

    let place = Place::new();
    let done = place.run(&text, &["--format", "jsonl"]).exits(0);
    let parse =
        |line| serde_json::from_str::<serde_json::Value>(line).unwrap_or_else(|e| panic!("{e}: {line}"));
    let events: Vec<_> = done.stdout.lines().map(parse).collect();
    let phases: Vec<_> =
        events.iter().filter(|e| e["event"] == "phase").filter_map(|e| e["phase"].as_str()).collect();
    let order =
        ["starting", "warm-up", "faults", "healing", "recovery", "settling", "final-reads", "stopping"];
    assert_eq!(phases, order);
    assert!(events.iter().all(|event| event["suite"] == "short"), "{events:#?}");
    assert_eq!(events.last().expect("events")["event"], "judged");
}

#[test]
fn sets_and_lists_survive_kills() {
    for workload in ["set", "append"] {
        let text = suite("", &["wait: write", &during_writes("kill", "target: actor")])
            .replace("register", workload);
        Place::new().run(&text, &[]).exits(0).prints("ok lost-commits").prints("1 restart");
    }
}

#[test]
fn a_mix_injects_and_heals_each_of_its_faults() {
    let place = Place::new();
    let mix = "every: 500ms, order: in-turn, mix: [kill: { target: leader, for: 100ms }, partition: { shape: one-way, for: 100ms }]";
    let mut live =
        Live::start(&mut place.command(&suite("", &[]).replace("within: 60s, steps: []", mix), &[]));
    for kind in ["kill", "partition"] {
        live.wait_for(kind, |event| {
            event["text"].as_str().is_some_and(|text| text.contains(kind) && text.contains("installed"))
        });
    }
    live.signal(Signal::SIGINT);
    live.finish().0.exits(130);
    every_fault_was_undone(&place.only_run());
}

#[test]
fn a_missed_threshold_is_the_exit_code_of_the_command() {
    for (threshold, code) in [("ops_ok: [count>=50000]", 4), ("latency: [max<1us]", 99)] {
        Place::new()
            .run(&format!("{}thresholds: {{ {threshold} }}\n", suite("", &[ONE_FAULT, WRITES, WRITES])), &[])
            .exits(code);
    }
}

#[test]
fn a_cluster_that_never_acknowledges_a_call_cannot_be_tested() {
    let place = Place::new();
    let text =
        suite(", rules: { election_timer: manual }", &[ONE_FAULT]).replace("quiesce: 60s", "quiesce: 1s");
    let done = place.run(&text.replace("100/s", "5/s"), &[]).exits(64);
    done.prints("SETUP ERROR no verdict: the cluster did not acknowledge enough calls before any fault");
    checks_the_same(&place.only_run(), 64);
}

#[test]
fn the_bug_of_the_demo_needs_its_partition_and_the_proof_has_the_calls_of_the_introduction() {
    let place = Place::new();
    let done = place.typed("demo").exits(0).prints("write x = 2").prints("read x -> 1");
    assert!(!done.stdout.contains("may be lost") && !done.stdout.contains("--runs"), "{done}");
    let scenario = include_str!("../../src/cli/demo/scenario.yaml");
    // Without election timers, a busy host cannot replace the leader either.
    let without_fault = scenario
        .replace("  - isolate: old\n", "")
        .replace("check_quorum: off", "check_quorum: off, election_timer: manual")
        .replace("steps:\n", "steps:\n  - campaign: n1\n")
        .replace("{ violates: [linearizable] }", "safe");
    place.write("healthy.yaml", without_fault);
    place.typed("run healthy.yaml --cell local-reads").exits(0).prints("ok: 2");
}
