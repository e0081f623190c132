//! A correct reaction to a fault is no violation, and a store that fails at its first start is never a failure of the harness.

use crate::findings::project::{CORRECT, Project, Store, scenario, suite};
use crate::support::{Done, check};

/// A node refuses a flipped bit even in the last record of its log, and n1 serves without its followers. A refusal also fails
/// an assertion, which no damage excuses, so the assertions are discarded.
const STRICT: Store<'_> = Store {
    habits: "async",
    bugs: "refuses-torn-tail",
    start: "env ANTITHESIS_SDK_LOCAL_OUTPUT=/dev/null /usr/bin/python3 -B -S node.py",
    ..CORRECT
};
const CRASHES_LATE: Store<'_> = Store { habits: "async+slow-restart", bugs: "never-restarts", ..CORRECT };
const PREPARED: Store<'_> =
    Store { habits: "needs-format", keys: "prepare: { post: /format/now }", ..CORRECT };
const DAMAGE_N2: &str = "data-damage: { target: n2, limit: none, how: flip-bits, file: raft, for: 10ms }";
const FLIP_BITS: &str = "flip-bits: { node: n1, file: raft }";

/// Runs the suite, and checks that `raftcheck check` gives the same result afterwards.
fn run(project: &Project) -> Done {
    let done = project.typed("run s.yaml --verbose");
    check(&project.latest_run()).exits(done.code());
    done
}

#[test]
fn a_node_may_refuse_to_start_on_a_file_that_a_fault_has_corrupted() {
    let project = Project::new(STRICT, &suite(DAMAGE_N2)).with_nodes(2);
    run(&project).exits(0).prints("n2 exited").prints("is damaged at byte");
}

#[test]
fn an_outage_after_such_a_refusal_is_no_violation_and_no_pass() {
    let project =
        Project::new(STRICT, &scenario(&["kill: n1", FLIP_BITS, "start: { node: n1, expect: refused }"]));
    project.edit("s.yaml", "quiesce: 60s", "quiesce: 5s");
    run(&project).exits(2).prints("a fault had damaged the data of n1");
}

#[test]
fn a_wrong_answer_from_a_corrupted_file_is_a_violation() {
    // The write is the last record of the log, so it is dropped wherever the bit is.
    let steps =
        ["put: { key: k, value: 1, expect: ok }", "kill: n1", FLIP_BITS, "start: n1", "get: { key: k }"];
    let project = Project::new(Store { bugs: "skips-damage", ..CORRECT }, &scenario(&steps));
    run(&project).exits(1).prints("violated: linearizable");
}

#[test]
fn damage_at_one_node_does_not_excuse_another() {
    let faults = format!("kill: {{ target: n3, limit: none, for: 10ms }}, {DAMAGE_N2}");
    let project = Project::new(Store { bugs: "never-restarts", ..STRICT }, &suite(&faults)).with_nodes(3);
    run(&project).exits(1).prints("nodes-stay-up: VIOLATED").prints("n2 exited");
}

#[test]
fn a_run_and_a_hunt_wait_for_a_node_that_crashes_late_at_its_restart() {
    let faults = "kill: { target: n2, limit: none, for: 10ms }";
    let project = Project::new(CRASHES_LATE, &suite(faults)).with_nodes(2);
    run(&project).exits(1).prints("violated: never, nodes-stay-up");
    project.typed("hunt s.yaml --jobs 1").exits(1).prints("the log is torn");
    assert_eq!(project.result()["episodes"], 1);
}

fn audited(bugs: &str, within: &str) -> Project {
    Project::new(
        Store { bugs, ..CORRECT },
        &format!("{}audit: {{ keys: 8, within: {within} }}\n", suite("wait: 1ms")),
    )
}

#[test]
fn a_crash_during_the_audit_is_a_finding() {
    run(&audited("crashes-in-audit", "5s")).exits(1).prints("violated: nodes-stay-up");
}

#[test]
fn a_never_line_without_a_line_feed_counts_during_the_audit() {
    run(&audited("panics-in-audit", "60s")).exits(1).prints("violated: never");
}

#[test]
fn a_crash_at_the_request_of_prepare_is_a_finding() {
    let project = Project::new(Store { bugs: "crashes-in-format", ..PREPARED }, &suite("wait: 1ms"));
    run(&project).exits(1).prints("violated: nodes-stay-up");
}

/// A failing `prepare` is repeated until `startup` and `quiesce` are both over, so these are shorter than usual.
fn crashing_in_first_start(store: Store<'_>, point: &str) -> Project {
    let fault = format!("crash-at: {{ target: n1, {point}, during: first-start, down: 10ms }}");
    let project = Project::new(store, &suite(&fault));
    project.edit("store.yaml", "startup: 60s", "startup: 10s");
    project.edit("s.yaml", "quiesce: 60s", "quiesce: 10s");
    project.edit("s.yaml", "op-timeout: 60s", "op-timeout: 10s");
    project
}

#[test]
#[ignore = "slow: it waits until `startup` and the longest warm-up are over"]
fn a_store_that_can_neither_serve_nor_be_prepared_after_a_crash_is_a_finding() {
    let project = crashing_in_first_start(Store { bugs: "in-place", ..PREPARED }, "point: write format");
    run(&project).exits(1).prints("violated: recovers").prints("write format");
}

#[test]
fn a_store_may_refuse_a_second_prepare() {
    run(&crashing_in_first_start(PREPARED, "point: rename format.tmp, side: after")).exits(0);
}

#[test]
fn a_prepare_program_that_keeps_failing_after_a_crash_leaves_the_run_undecided() {
    let store = Store { keys: "prepare: { run: 'false' }", ..CORRECT };
    run(&crashing_in_first_start(store, "point: write raft"))
        .exits(2)
        .prints("may have interrupted `prepare`");
}
