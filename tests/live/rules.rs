//! The gate and its rules: what makes a rule `held` or `broken`, what a gate says that it has not tested, and the steps for that.

use std::fs;

use serde_json::Value;
use testkit::Case;

use crate::support::twin::{LEADER, Twin, twin};
use crate::support::{Done, Place, json, lacks_fuse};

const BUNDLED: &str = include_str!("../../real-stores/mutants/bundled/store.yaml");
const RULE: &str = "rule: { says: A write stays., must: Apply it., keys: [k] }";
const REACHED: &str = "{ put: { key: k, value: 1, expect: ok }, label: reached }";

/// A scenario on one node, without other clients.
fn scenario(store: &Twin, keys: &str, steps: &[&str]) -> Place {
    let place = store.place();
    let head = "version: 1\nname: s\nsystem: { use: ./store.yaml, nodes: 1 }\nwithin: 60s\nop-timeout: 60s\nquiesce: 60s";
    place.write("s.yaml", format!("{head}\n{keys}\nsteps: [{}]\n", steps.join(", ")));
    place
}

fn flat(done: &Done) -> String {
    Vec::from_iter(done.stdout.split_whitespace()).join(" ")
}

#[cases]
fn a_rule_is() -> Vec<Case> {
    let case = |name, bugs: &'static str, steps: &'static [&'static str], code, line: &'static str| {
        Case::new(name, move || {
            let done = scenario(&twin("register"), RULE, steps)
                .typed(&format!("run s.yaml --set bugs={bugs}"))
                .exits(code);
            assert!(flat(&done).starts_with(line), "{done}");
            assert_eq!(flat(&done).contains("Apply it."), line.starts_with("broken"), "{done}");
        })
    };
    let another = "not tested s its scenario has met another violation";
    vec![
        case("held", "none", &[REACHED], 0, "held s A write stays."),
        case("broken", "forgets:1", &[REACHED], 1, "broken s A write stays."),
        case(
            "not_named_for_another_key",
            "forgets:1",
            &["put: { key: other, value: 2 }", REACHED],
            1,
            another,
        ),
        case("not_named_before_its_situation", "forgets:1", &["put: { key: k, value: 1 }"], 1, another),
        case(
            "not_held_without_its_situation",
            "none",
            &["put: { key: k, value: 1 }"],
            4,
            "not tested s no step with the label",
        ),
        case(
            "not_held_blindly",
            "none",
            &[REACHED, "{ wait: 1ms, label: no_effect, note: it is blind }"],
            4,
            "not tested s it is blind",
        ),
        case(
            "not_held_after_a_miss",
            "none",
            &[REACHED, "{ assert: 1 = 2, note: it is in time, missed: it came late }"],
            2,
            "not tested s it came late",
        ),
    ]
}

#[test]
fn a_step_states_a_violation_with_its_proof() {
    let violation = "violation: { of: term-monotonic, says: N has forgotten V, proof: [seen] }";
    let steps = [
        "put: { key: k, value: 1 }",
        "let: { N: n1, V: 7 }",
        "{ assert: running(N), label: seen }",
        violation,
    ];
    let place = scenario(&twin("register"), "", &steps);
    place
        .typed("run s.yaml --out runs")
        .exits(1)
        .prints("term-monotonic: VIOLATED")
        .prints("n1 has forgotten 7")
        .prints("running(n1) is true");
    place.typed("check runs/s/latest").exits(1);
    place.typed("shrink runs/s/latest").exits(64).complains("rests on all of its steps");

    let never = format!("{{ if: 1 = 2, then: [{violation}] }}");
    scenario(&twin("register"), "", &[steps[0], steps[1], steps[2], &never]).typed("run s.yaml").exits(0);
}

#[test]
fn the_steps_of_a_suite_are_chosen_by_the_measured_store() {
    let place = Place::new();
    let steps = "steps:\n  - { wait: 1ms, only-if: pre_vote }\n  - { assert: 1 = 2, unless: pre_vote }\n  - put: { key: k, value: 1 }";
    place.write(
        "s.yaml",
        format!(
            "version: 1\nname: s\nsystem: {{ use: raftkv, nodes: 3, rules: {{ pre_vote: full }} }}\n{steps}\n"
        ),
    );
    place.typed("run s.yaml --dry-run").exits(0).complains("s.yaml:5: this step is left out");
    place
        .typed("run s.yaml")
        .exits(0)
        .complains("s.yaml:6: this step is left out, because the store has the capability `pre_vote`");
}

#[test]
fn a_suite_does_not_run_on_a_guess_about_its_store() {
    let place = scenario(&twin("register"), "", &[REACHED, "{ kill: n1, unless: pre_vote }"]);
    place
        .typed("run s.yaml --out runs")
        .exits(4)
        .complains("asks for a capability that could not be measured");
    assert!(!place.path().join("runs/s").exists());
}

#[test]
fn a_missed_scenario_gets_its_attempts_and_only_the_last_one_stays() {
    let place = scenario(&twin("register"), "attempts: 3", &["assert: 1 = 2"]);
    let done = place.typed("run s.yaml --format jsonl --out runs").exits(2);
    assert_eq!(done.stdout.matches("was missed").count(), 3, "{done}");
    assert_eq!(place.runs().len(), 1);
}

#[test]
fn a_node_that_is_down_can_get_a_bad_link_and_slow_timers() {
    let steps = [
        REACHED,
        "kill: n1",
        "{ fault: { network: { target: n1, links: clients, delay: 5ms } }, label: slow }",
        "timers: slow",
        "timers: slow",
        "timers: normal",
        "start: { node: n1, expect: running }",
        "wait: ready(n1)",
    ];
    scenario(&twin("register"), "", &steps)
        .typed("run s.yaml")
        .exits(0)
        .prints("1 fault installed (kill), 2 without any effect");
}

#[test]
fn a_start_that_does_not_wait_excuses_only_its_own_process() {
    let store =
        twin("register").before_start("echo >>$DATA/starts; [ $(wc -l <$DATA/starts) -lt 3 ] || exit 1");
    let start = "start: { node: n1, expect: running }";
    let second_start = [REACHED, "kill: n1", start, "wait: ready(n1)"];
    let run = |third_start: &[&str]| {
        let steps = [&second_start, third_start, &["wait: exited(n1)"]].concat();
        scenario(&store, "finish: as-is", &steps).typed("run s.yaml --verbose")
    };
    let excused = run(&["kill: n1", start]).prints("wait: exited(n1)");
    assert!(!excused.stdout.contains("VIOLATED"), "{excused}");
    run(&["{ fault: { kill: { target: n1 } }, label: killed }", "heal: killed"])
        .exits(1)
        .prints("nodes-stay-up: VIOLATED");
}

/// Its log has a snapshot only in runs that restart the node, and it never has a transfer.
fn single_node() -> Place {
    twin("register")
        .functions(&["read", "write", "add", "members"])
        .before_start("[ ! -e $DATA/started ] || echo restored; touch $DATA/started")
        .store("  limits: { rate: 50/s, clients: 2, op-timeout: 5s }\nnodes: 1\nrecovery: 30s")
        .store("logs: { events: { snapshot: restored, transfer: never printed } }")
        .place()
}

const GATE: &str = "run --store store.yaml --for 5s --jobs 2 --out runs";

#[test]
fn a_green_gate_lists_its_gaps_in_every_format() {
    let place = single_node();
    let done = place.typed(&format!("{GATE} --format json --junit junit.xml")).exits(0);
    let document: Value = serde_json::from_str(&done.stdout).unwrap();
    let names = |list: &Value, key| {
        Vec::from_iter(list.as_array().unwrap().iter().map(|item| item[key].as_str().unwrap().to_owned()))
    };
    assert!(names(&document["runs"], "suite").contains(&"restart/set".to_owned()), "{done}");
    assert_eq!(document["gate"]["nodes"], serde_json::json!([1]));
    assert_eq!(json(&place.out().join("gate.json"))["not_tested"], document["gate"]["not_tested"]);

    let gaps = names(&document["gate"]["not_tested"], "what");
    assert!(
        ["rule vote", "suite partition", "a wrong clock"].iter().all(|gap| gaps.contains(&gap.to_string())),
        "{gaps:?}"
    );
    assert!(!gaps.contains(&"a kill".to_owned()), "{gaps:?}");
    let reasons = names(&document["gate"]["not_tested"], "why");
    let unmatched = Vec::from_iter(reasons.iter().filter(|why| why.contains("no line of the logs matched")));
    assert!(matches!(unmatched[..], [why] if why.contains("`transfer`")), "{reasons:?}");
    let junit = fs::read_to_string(place.path().join("junit.xml")).unwrap();
    assert_eq!(junit.matches("<skipped").count(), gaps.len(), "{junit}");
    let summary = place
        .typed("summary runs")
        .prints("raftcheck: PASS")
        .prints("all rules: the scenarios need three nodes");
    // The summary only counts the rules, and most single faults.
    for gap in document["gate"]["not_tested"].as_array().unwrap() {
        let is_counted = ["rule", "fault"].iter().any(|kind| gap["item"][kind].is_string());
        assert!(is_counted || summary.stdout.contains(gap["what"].as_str().unwrap()), "{gap}: {summary}");
    }
}

#[test]
#[ignore = "slow: it is a second gate"]
fn the_gate_catches_a_store_that_never_syncs() {
    if !lacks_fuse("a power failure") {
        let place = single_node();
        place.typed("run kill pause --store store.yaml --for 5s --jobs 2 --set bugs=never-syncs").exits(0);
        place.typed(&format!("{GATE} --set bugs=never-syncs")).exits(1).prints("FAIL disk");
    }
}

#[test]
fn rules_of_which_none_can_run_are_no_pass() {
    single_node()
        .typed("run rules --store store.yaml")
        .exits(4)
        .prints("not tested  vote")
        .prints("nothing was tested");
}

#[test]
#[ignore = "slow: elections take seconds"]
fn any_store_can_have_its_leader_chosen() {
    let steps = [
        "wait: write",
        "timers: manual",
        "elect: n2",
        "wait: write",
        "elect: { node: n3, first-append: lost }",
    ];
    let store = twin("register, mix: { read: 1, write: 1 }")
        .nodes(3)
        .habits("failover+shares-log")
        .store(LEADER)
        .store("failover: 3s");
    store.steps(&steps).run().exits(0);
}

fn bundled(line: &str) -> Done {
    let place = Place::new();
    place.write(
        "store.yaml",
        BUNDLED.replace("default: raftcheck", concat!("default: ", env!("CARGO_BIN_EXE_raftcheck"))),
    );
    place.typed(&format!("run rules --store store.yaml {line}"))
}

#[test]
#[ignore = "slow: the scenarios need a quiet host"]
fn each_scenario_catches_the_store_that_breaks_its_rule() {
    for (rule, bug) in [
        ("term", "persist_term=memory"),
        ("vote", "persist_vote=memory"),
        ("longer-log", "vote_compare=term_only"),
        ("later-term", "vote_compare=index_only"),
        ("follower-sync", "fsync=never"),
        ("leader-sync", "leader_counts_self=immediately"),
        ("figure-8", "commit_only_current_term=false"),
        ("no-op", "read_index_requires_current_term_commit=false"),
        ("deposed", "read_index_confirm=none"),
        ("match-index", "match_from=next_index"),
        ("old-term", "term_check=false"),
        ("log-matching", "consistency_check=false"),
        ("follower-commit", "follower_commit_cap=own_last"),
        ("snapshot", "snapshot_write=in_place"),
    ] {
        let done = bundled(&format!("--cell {rule} --set bug={bug}"));
        done.exits(1).prints(&format!("broken      {rule}")).prints("raftcheck ask");
    }
}

#[test]
#[ignore = "slow: it runs all scenarios twice"]
fn no_scenario_accuses_a_correct_store() {
    for settings in ["--set guards=off", "--set guards=on --set pre-vote=full"] {
        bundled(settings).exits(0).prints("held        log-matching");
    }
}

#[test]
fn a_store_file_whose_data_no_power_failure_reaches_fails_the_gate() {
    if crate::support::lacks_fuse("the power failures of the gate") {
        return;
    }
    let store = crate::support::twin::twin("register").functions(&["read", "write"]).store("failover: 1s");
    let place = store.replace("DATA: \"{data}\"", "DATA: \"{shared}\"").place();
    place.typed("run --store store.yaml --nodes 1 --for 4s --seed 1").exits(4).prints("keeps data outside");
}
