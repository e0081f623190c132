//! A correct reaction to a fault is no violation, and a store that fails at its first start is never a failure of the harness.

use crate::support::{Done, Place, check, finish, raftcheck, slot};

const STORE: &str = "name: vault
settings: { habit: { default: none } }
start: python3 vault.py {name} {address} {data} {habit}
ready: { get: /alive }
prepare: PREPARE
logs: { never: [PANIC] }
startup: STARTUP
client:
  port: 8000
  read: { get: \"/{key}\", missing: 404 }
  write: { put: \"/{key}\", body: \"{value}\" }
  failed: 421
";
const REQUEST: &str = "{ post: /format }";
const PROGRAM: &str = "{ run: 'python3 format.py {address}' }";
const FORMAT: &str = "import http.client, sys
node = http.client.HTTPConnection(sys.argv[1], 8000)
node.request('POST', '/format')
sys.exit(node.getresponse().status != 200)
";

fn run(nodes: u8, prepare: &str, habit: &str, steps: &str) -> Done {
    run_with(nodes, prepare, habit, &format!("faults: {{ steps: [{steps}] }}"))
}

/// A folder with the store, and a suite with these sections.
fn place_and_suite(nodes: u8, prepare: &str, sections: &str) -> (Place, String) {
    // Only tests of one node wait until these timeouts expire.
    let (startup, quiesce) = if nodes == 1 { ("5s", "2s") } else { ("30s", "30s") };
    let place = Place::new();
    place.write("vault.py", include_str!("vault.py"));
    place.write("format.py", FORMAT);
    place.write("vault.yaml", STORE.replace("PREPARE", prepare).replace("STARTUP", startup));
    // Without `write-once`, the clients overwrite all 8 lost values before any read in one run of 256.
    let suite = format!(
        "version: 1
name: reactions
system: {{ use: {}/vault.yaml, nodes: {nodes} }}
workload: {{ kind: register, clients: 3, rate: 60/s, keys: 8, mix: {{ read: 1, write: 1 }}, write-once: 50% }}
duration: 3s
quiesce: {quiesce}
{sections}
",
        place.path().display()
    );
    (place, suite)
}

/// Runs a suite with these sections, and checks that `raftcheck check` gives the same result afterwards.
fn run_with(nodes: u8, prepare: &str, habit: &str, sections: &str) -> Done {
    let (place, suite) = place_and_suite(nodes, prepare, sections);
    let done = place.run(&suite, &["--set", &format!("habit={habit}")]);
    check(&place.only_run()).exits(done.code());
    done
}

fn flip(node: &str) -> String {
    format!(
        "wait: 500ms, data-damage: {{ target: {node}, limit: none, how: flip-bits, file: vault, for: 100ms }}, wait: 1500ms"
    )
}

#[test]
fn a_node_may_refuse_to_start_on_a_file_that_a_fault_has_corrupted() {
    run(3, REQUEST, "none", &flip("n2"))
        .exits(0)
        .prints("n2 exited")
        .prints("the vault has a wrong checksum");
}

#[test]
#[ignore = "slow"]
fn an_outage_after_such_a_refusal_is_no_violation_and_no_pass() {
    run(1, REQUEST, "none", &flip("n1")).exits(2).prints("a fault had damaged the data of n1");
}

#[test]
fn a_wrong_answer_from_a_corrupted_file_is_a_violation() {
    run(1, REQUEST, "starts-empty", &flip("n1")).exits(1).prints("violated: linearizable");
}

#[test]
fn damage_at_one_node_does_not_excuse_another() {
    let steps = format!("kill: {{ target: n3, limit: none, for: 100ms }}, {}", flip("n2"));
    let done = run(3, REQUEST, "never-restarts", &steps).exits(1).prints("nodes-stay-up");
    done.prints("n2 exited");
}

#[test]
#[ignore = "slow"]
fn a_node_that_crashes_at_its_restart_after_the_last_call_is_a_finding() {
    let steps = "wait: 500ms, kill: { target: n3, limit: none, for: 100ms }";
    run(3, REQUEST, "never-restarts,loads-slowly", steps).exits(1).prints("violated: never, nodes-stay-up");
}

#[test]
#[ignore = "slow"]
fn a_hunt_waits_for_a_node_that_crashes_late_at_its_restart() {
    let faults = "faults: { steps: [wait: 500ms, kill: { target: n3, limit: none, for: 1m }], repeat: 1 }";
    let (place, suite) = place_and_suite(3, REQUEST, faults);
    place.write("late.yaml", suite);
    let habit = "habit=never-restarts,loads-slowly";
    let _slot = slot();
    let mut hunt = raftcheck(&["hunt", "late.yaml", "--set", habit, "--jobs", "1", "--for", "1m"]);
    finish(hunt.current_dir(place.path())).exits(1).prints("the vault has a wrong checksum");
}

#[test]
#[ignore = "slow"]
fn a_crash_during_the_audit_is_a_finding() {
    run_with(1, REQUEST, "audit-crashes", "audit: { within: 1s }").exits(1).prints("violated: nodes-stay-up");
}

#[test]
#[ignore = "slow"]
fn a_never_line_without_a_line_feed_counts_during_the_audit() {
    run_with(1, REQUEST, "audit-complains", "audit: { within: 1s }").exits(1).prints("violated: never");
}

#[test]
fn a_crash_at_the_request_of_prepare_is_a_finding() {
    run(1, REQUEST, "format-crashes", "wait: 100ms").exits(1).prints("violated: nodes-stay-up");
}

const IN_FORMAT: &str =
    "crash-at: { target: n1, point: write, during: first-start, down: 100ms }, wait: 100ms";

#[test]
#[ignore = "slow"]
fn a_store_that_can_neither_serve_nor_be_prepared_after_a_crash_is_a_finding() {
    run(1, REQUEST, "in-place", IN_FORMAT).exits(1).prints("violated: recovers").prints("write format");
}

#[test]
#[ignore = "slow"]
fn a_store_may_refuse_a_second_prepare() {
    let steps =
        "crash-at: { target: n1, point: rename, side: after, during: first-start, down: 100ms }, wait: 1s";
    run(1, REQUEST, "none", steps).exits(0);
}

#[test]
fn an_interrupted_prepare_program_leaves_the_run_undecided() {
    run(1, PROGRAM, "in-place", IN_FORMAT).exits(2).prints("may have interrupted `prepare`");
}
