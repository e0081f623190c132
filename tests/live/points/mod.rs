//! Crash points in a program that knows nothing of them.
//!
//! Each write makes its node replace a checkpoint, so the steps decide when a point is passed. The node prints what it has observed, so
//! the injections are not taken on trust.

use std::collections::BTreeSet;

use nix::sys::signal::Signal::SIGTERM;
use serde_json::Value;
use testkit::Case;

use crate::findings::project::{CORRECT, Project, Store, scenario, suite};
use crate::support::{self, lacks_fuse};

const CHECKPOINTS: Store<'_> = Store { habits: "checkpoints", keys: "user: ordinary", ..CORRECT };
const RESTARTED: &str = "wait: event(n1, exit) and ready(n1)";

fn arm(settings: &str) -> String {
    format!("{{ fault: {{ crash-at: {{ limit: none, {settings} }} }}, label: armed }}")
}

fn put(value: u8) -> String {
    format!("put: {{ at: n1, key: k, value: {value} }}")
}

/// Injects a fault at the third checkpoint of n1, and then takes one more step.
fn hit_third_checkpoint(settings: &str, last_step: &str) -> Project {
    let armed = arm(&format!("target: n1, skip: 2, {settings}"));
    let project = Project::new(CHECKPOINTS, &scenario(&[&armed, &put(1), &put(2), &put(3), last_step]));
    project.typed("run s.yaml").exits(0);
    project
}

/// The rest of each line of a node that begins with this prefix.
fn printed(project: &Project, node: &str, prefix: &str) -> Vec<String> {
    let lines = project.output(node, "stderr.log");
    lines.iter().filter_map(|line| line.strip_prefix(prefix)).map(str::to_owned).collect()
}

fn record(project: &Project) -> Value {
    support::json(&project.latest_run().join("run.json"))
}

#[cases]
fn a_node_crashes_exactly_at_its_point() -> Vec<Case> {
    let case = |name: &str, settings: &'static str, found: &'static str| {
        Case::new(name, move || {
            if settings.contains("power-failure") && lacks_fuse("a power failure at a crash point") {
                return;
            }
            let project = hit_third_checkpoint(settings, RESTARTED);
            assert_eq!(printed(&project, "n1", "found "), ["tmp=None snap=None", found]);
            assert!(printed(&project, "n1", "saved 3 ").is_empty(), "the node went on after the point");
        })
    };
    vec![
        case("before_a_rename", "point: rename snap.tmp", "tmp='3' snap='2'"),
        case("after_a_rename", "point: rename snap.tmp, side: after", "tmp=None snap='3'"),
        case("a_kill_keeps_the_unsynced_write", "point: sync snap.tmp", "tmp='3' snap='2'"),
        case("a_power_failure_loses_it", "point: sync snap.tmp, how: power-failure", "tmp=None snap='2'"),
    ]
}

#[test]
fn exactly_one_call_fails() {
    let project = hit_third_checkpoint("point: rename snap.tmp, how: error", &put(4));
    assert_eq!(printed(&project, "n1", "could not save "), ["3: errno 5"]);
}

#[test]
fn a_call_can_be_held() {
    let project = hit_third_checkpoint("point: sync snap.tmp, how: hold, down: 600ms", &put(4));
    let seconds: f64 = printed(&project, "n1", "saved 3 in ")[0].trim_end_matches(" s").parse().unwrap();
    assert!(seconds >= 0.6, "{seconds}");
}

#[test]
fn a_held_call_is_a_moment_and_can_fail_afterwards() {
    let steps = [
        &arm("target: n1, point: sync snap.tmp, how: error, hold: 1500ms"),
        "begin: { put: { at: n1, key: k, value: 1 }, as: first }",
        "wait: held",
        "wait: not pending(first)",
        &put(2),
    ];
    let project = Project::new(CHECKPOINTS, &scenario(&steps));
    project.typed("run s.yaml").exits(0);
    assert_eq!(printed(&project, "n1", "could not save "), ["1: errno 5"]);
    let hits = record(&project)["strikes"].take();
    assert_eq!([&hits[0]["how"], &hits[1]["how"]], ["hold", "error"]);
    assert!(hits[1]["at"].as_u64().unwrap() - hits[0]["at"].as_u64().unwrap() >= 1_500_000_000, "{hits}");
}

#[test]
fn all_nodes_are_hit_at_one_point() {
    let steps = scenario(&[
        &arm("target: all, point: rename snap.tmp, side: after, together: 60s"),
        "begin: { put: { at: n1, key: a, value: 7 }, as: first }",
        "begin: { put: { at: n2, key: b, value: 7 }, as: second }",
        "put: { at: n3, key: c, value: 7 }",
        "{ for-each: { N: nodes() }, do: [wait: 'event(N, exit) and ready(N)'] }",
    ]);
    let project = Project::new(CHECKPOINTS, &steps).with_nodes(3);
    project.typed("run s.yaml").exits(0);
    for node in ["n1", "n2", "n3"] {
        assert_eq!(printed(&project, node, "found "), ["tmp=None snap=None", "tmp=None snap='7'"]);
    }
    let hits = record(&project)["strikes"].take();
    assert_eq!(hits[0]["nodes"].as_array().map(Vec::len), Some(3), "{hits}");
}

#[test]
fn a_power_failure_ends_when_a_crash_point_restarts_its_node() {
    if lacks_fuse("a power failure") {
        return;
    }
    // Only time ends `down`, so it is long enough for the two steps that must come before the restart.
    let armed = arm("target: n1, point: rename snap.tmp, down: 10s");
    let steps = scenario(&[&armed, &put(1), "wait: exited(n1)", "power-loss: n1", RESTARTED, &put(2)]);
    let project = Project::new(CHECKPOINTS, &steps);
    project.typed("run s.yaml").exits(0);
    let faults = support::json_lines(&project.latest_run().join("faults.jsonl"));
    let end = faults.iter().find(|line| line["fault"] == "power-failure" && line["event"] == "undone");
    assert_eq!(end.expect("its end")["effect"]["seen"], "until another fault restarted it", "{faults:#?}");
}

#[test]
fn a_node_that_cannot_start_after_a_crash_in_its_first_start_is_a_violation() {
    let every_point = "crash-at: { target: all, point: any, strikes: 5, down: 10ms, during: first-start }";
    let project = Project::new(Store { habits: "identity", ..CORRECT }, &suite(every_point));
    project.typed("run s.yaml").exits(0);
    assert_eq!(record(&project)["strikes"].as_array().map(Vec::len), Some(5));
    project
        .typed("run s.yaml --set bugs=in-place")
        .exits(1)
        .prints("nodes-stay-up")
        .prints("identity is empty");
}

#[cases]
fn the_less_common_system_calls_are_points_too() -> Vec<Case> {
    ["kill", "power-failure"].map(|how| Case::new(how, move || assert_less_common_points(how))).into()
}

fn assert_less_common_points(how: &str) {
    if how == "power-failure" && lacks_fuse("O_TMPFILE on the FUSE disk") {
        return;
    }
    let start = "/usr/bin/python3 -S calls.py {data} -B -S {folder}/node.py";
    let armed = arm(&format!("target: n1, point: rename snap.tmp, how: {how}"));
    let project = Project::new(Store { start, ..CHECKPOINTS }, &scenario(&[&armed, &put(1), RESTARTED]));
    project.write("calls.py", include_str!("calls.py"));
    project.typed("run s.yaml").exits(0);
    let points = record(&project)["points"].to_string();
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

fn ids(result: &Value) -> BTreeSet<&str> {
    let findings = result["findings"].as_array().into_iter().flatten();
    findings.map(|finding| finding["cause"]["id"].as_str().unwrap()).collect()
}

#[test]
#[ignore = "slow: the hunt has to draw two crash points, and a second hunt has to pass within its time"]
fn a_hunt_that_keeps_going_lists_each_bug_once_and_passes_with_accepted_ones() {
    let project = Project::new(Store { habits: "identity", ..CORRECT }, "");
    // A pass needs answers to a share of the planned calls.
    project.edit("store.yaml", "value-size: 0", "value-size: 0, rate: 40/s");
    let hunt = "hunt store.yaml --set bugs=in-place --keep-going --jobs 2 --speed 1x --without power-failure,disk-error,disk-full,clock";
    let both @ [epoch, identity] =
        ["fatal-epoch-is-empty-in-process-b1d79675", "fatal-identity-is-empty-in-process-c30eca07"];
    project.hunt_until(hunt, SIGTERM, |result| ids(result).len() >= 2).exits(1);
    assert_eq!(ids(&project.result()), both.into());
    project
        .typed("hunt --merge raftcheck-runs")
        .exits(1)
        .prints("FAIL  2 findings")
        .prints("in the first start");
    project.typed("hunt --merge raftcheck-runs --verbose").exits(1).prints("crash points hit");

    let gate =
        || project.typed("run partition --store store.yaml --nodes 3 --set bugs=in-place --dry-run").exits(0);
    gate().complains(&format!("{epoch}.yaml")).complains(&format!("{identity}.yaml"));
    let accepted = "raftcheck-found/twin+bugs=in-place/accepted.txt";
    project.write(accepted, epoch);
    project.typed(hunt).exits(64).complains("accepted.txt:1");
    project.write(
        accepted,
        &format!("# Known.\r\n{epoch}: soon\r\n{identity}: later\r\nwrong-value+kill: fixed\r\n"),
    );
    project
        .typed(&format!("{hunt} --for 60s"))
        .exits(0)
        .prints("PASS  only accepted")
        .prints(&format!("x {epoch}: soon"))
        .prints(&format!("x {identity}: later"))
        .prints("not found this time:\n  wrong-value+kill")
        .prints("which --verbose and the overview list");
    project
        .typed("hunt --merge raftcheck-runs/hunt-1-of-1.json --verbose")
        .exits(0)
        .prints("Tested:\n  faults that took effect, also in reruns: ")
        .prints("power-failure, clock, disk-error, disk-full: left out by --without");
    gate().complains("0 of 2 would run").complains("because accepted.txt accepts its finding");
}
