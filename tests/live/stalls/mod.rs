//! Stalled threads, and faults at functions, in programs that know nothing of them. `cell.c` is position-independent, and a shell starts it.

mod builds;
mod functions;
mod hunts;
mod runtimes;
mod slow_disk;

use std::process::Command;

use testkit::Case;

use crate::support::twin::writes;
use crate::support::{Done, Place, finish, json, json_lines, lacks_program, raftcheck};

const STORE: &str = r#"name: cell
nodes: 1
user: ordinary
keeps: nothing
settings: { mode: [plain, race, forced-race, rechecks, forks, traps, ticks, checks-itself] }
start: sh -c '{folder}/cell {address} {mode}; exit $?'
startup: 60s
client:
  port: 8000
  limits: { value-size: 32B }
  read: { get: "/{key}", missing: 404 }
  write: { put: "/{key}/{value}" }
  cas: { put: "/{key}/{new}/{expected}", mismatch: 412 }
"#;

/// A folder with the store, built with these options. `None` if this host cannot build it.
fn place(options: &str) -> Option<Place> {
    if !cfg!(target_arch = "x86_64") {
        testkit::unsupported("breakpoints need x86-64");
        return None;
    }
    if lacks_program("cc", "a store in C") {
        return None;
    }
    let place = Place::new();
    place.write("cell.c", include_str!("cell.c"));
    place.write("cell.yaml", STORE);
    let mut compiler = Command::new("cc");
    compiler
        .args(["-O2", "-w", "-pthread", "-fPIE", "-pie", "cell.c", "-o", "cell"])
        .args(options.split(' '));
    finish(compiler.current_dir(place.path())).exits(0);
    Some(place)
}

/// Background clients, as lines of a suite.
const CLIENTS: &str = "warm-up: 0s
workload: { kind: register, clients: 3, rate: 100/s, keys: 1, op-timeout: 60s, mix: { read: 1, write: 1, cas: 2 } }";

/// These steps outlast the survey of `at: any`, which stalls nothing for 100 ms after the first call.
const SURVEY: &str = "get: { at: n1, key: k }, wait: 100ms";

const GET: &str = "get: { at: n1, key: k }";
const PUT: &str = "put: { at: n1, key: k, value: 1, expect: ok }";

/// Runs a suite with these further lines on the store.
fn run(place: &Place, mode: &str, lines: &str) -> Done {
    let suite = format!(
        "version: 1\nname: stalls\nsystem: {{ use: ./cell.yaml, nodes: 1 }}\nquiesce: 60s\n{lines}\n"
    );
    place.run(&suite, &["--set", &format!("mode={mode}")])
}

/// The lines of a suite with these steps.
fn scenario(steps: &[&str]) -> String {
    format!("within: 60s\nop-timeout: 60s\nsteps: [{}]", steps.join(", "))
}

/// The lines of a suite with clients and a plan of faults, which ends with the last of these steps.
fn plan(steps: &str) -> String {
    format!("{CLIENTS}\nduration: 4m\nfaults: {{ within: 60s, steps: [{steps}] }}")
}

/// The step that begins to stall threads at these places. The first stall at each site takes at least 10 ms.
fn stall(at: &str) -> String {
    format!("{{ fault: {{ stall-thread: {{ target: n1, at: {at}, hold: 20ms }} }}, label: stalls }}")
}

/// Writes between the halves of a compare-and-set. That write is lost only if the thread is stalled there.
fn force_race(place: &Place, at: &str) -> Done {
    let steps = [
        PUT,
        &stall(at),
        SURVEY,
        "begin: { cas: { at: n1, key: k, from: 1, to: 2 }, as: swap }",
        r#"wait: 'event(n1, log, has = "swap")'"#,
        "put: { at: n1, key: k, value: 3, expect: ok }",
        "wait: acked(swap)",
        GET,
    ];
    run(place, "forced-race", &scenario(&steps))
}

/// All that the run says about its faults.
fn faults(place: &Place) -> String {
    Vec::from_iter(json_lines(&place.only_run().join("faults.jsonl")).iter().map(ToString::to_string))
        .join("\n")
}

#[test]
fn a_stall_in_an_inlined_function_shows_its_race() {
    let Some(place) = place("-g") else { return };
    force_race(&place, "swap").exits(1).prints("linearizable");
    let faults = faults(&place);
    assert!(faults.contains("in `swap` (") && faults.contains("breakpoints are set"), "{faults}");
}

#[test]
fn other_threads_go_on_while_one_is_stalled() {
    let Some(place) = place("-g") else { return };
    let steps = scenario(&[&stall("swap"), r#"wait: 'event(n1, log, has = "overtaken")'"#]);
    run(&place, "rechecks", &format!("{CLIENTS}\n{steps}")).exits(0);
}

#[test]
fn a_stall_with_callees_shows_the_race_in_an_inlined_helper() {
    let Some(place) = place("-g") else { return };
    force_race(&place, "answer, callees: true").exits(1).prints("linearizable");
}

#[test]
fn a_stall_with_callees_reaches_a_helper_that_is_not_inlined() {
    let Some(place) = place("-g") else { return };
    run(&place, "plain", &scenario(&[&stall("serve, callees: true"), PUT])).exits(0);
    let lines = json(&place.only_run().join("run.json"))["stalled_lines"]["serve"].to_string();
    let in_answer =
        include_str!("cell.c").lines().position(|line| line.contains("int parts = sscanf")).unwrap() + 1;
    assert!(lines.contains(&format!("cell.c:{in_answer}")), "{lines}");
}

#[test]
fn a_stall_with_callees_follows_a_tail_call() {
    let Some(place) = place("-DTAIL_CALL") else { return };
    force_race(&place, "dispatch, callees: true").exits(1).prints("linearizable");
}

#[test]
fn an_inlined_function_of_one_line_can_be_named() {
    let Some(place) = place("-g") else { return };
    force_race(&place, "leave").exits(1).prints("linearizable");
}

#[cases]
fn a_correct_store_survives_stalls() -> Vec<Case> {
    let rows = [
        ("plain", "any"),
        ("forks", "any"),
        ("traps", "[swap, serve]"),
        ("ticks", "[syscall send, syscall pwrite]"),
    ];
    rows.map(|(mode, at)| Case::new(mode, move || survives(mode, at))).into()
}

fn survives(mode: &str, at: &str) {
    let Some(place) = place("-g") else { return };
    run(&place, mode, &format!("{CLIENTS}\n{}", scenario(&[&stall(at), SURVEY, &writes(30)]))).exits(0);
    let record = json(&place.only_run().join("run.json"));
    assert!(record["stalled_places"].as_object().is_some_and(|places| !places.is_empty()), "{record}");
    assert!(record.get("deaths").is_none(), "{record}");
}

#[test]
fn a_program_without_names_is_stalled_at_its_system_calls() {
    let Some(place) = place("-s") else { return };
    force_race(&place, "any").exits(1);
    let faults = faults(&place);
    assert!(faults.contains("in `syscall write`") && faults.contains("`cell` has no names"), "{faults}");
    finish(raftcheck(&["list", "functions", "cell"]).current_dir(place.path()))
        .exits(64)
        .complains("without `strip`");
}

#[test]
fn a_stripped_program_that_exports_functions_is_stalled_at_its_system_calls_too() {
    let Some(place) = place("-s -rdynamic") else { return };
    force_race(&place, "any").exits(1);
    assert!(faults(&place).contains("in `syscall write`"));
}

#[test]
fn a_kept_suite_whose_function_is_gone_says_so_in_its_verdict() {
    let Some(place) = place("-g") else { return };
    let steps = plan(
        "stall-thread: { at: swop }, wait: write, pause: { target: n1, for: 10ms, limit: none }, wait: healed",
    );
    let suite = format!(
        "version: 1\nname: race\nsystem: {{ use: ../../cell.yaml, nodes: 1 }}\nquiesce: 60s\n{steps}\n"
    );
    place.write("raftcheck-found/cell/wrong-value+pause+stall-thread.yaml", suite);
    place
        .typed("run raftcheck-found --out runs")
        .exits(0)
        .prints("PASS no violation found, but no `stall-thread` took effect");
}

#[test]
fn a_misspelled_function_gets_the_closest_names_and_no_pass() {
    let Some(place) = place("-g") else { return };
    run(&place, "plain", &plan("stall-thread: { target: n1, at: swop }, wait: write"))
        .exits(4)
        .prints("no function `swop`");
    assert!(faults(&place).contains("The closest names are `swap`"));
    finish(raftcheck(&["list", "functions", "./cell"]).current_dir(place.path()))
        .exits(0)
        .prints("serve\nswap\n");
}

#[test]
fn a_node_that_a_breakpoint_may_have_crashed_gets_no_verdict() {
    // A breakpoint in the handler of SIGTRAP makes the kernel remove that handler, so the second request crashes the node.
    for (mode, at) in [("checks-itself", "unused"), ("traps", "note_trap")] {
        let Some(place) = place("-g") else { return };
        let steps = scenario(&[PUT, &stall(at), GET, GET, "wait: exited(n1)"]);
        run(&place, mode, &format!("finish: as-is\n{steps}")).exits(2).prints("breakpoints may be the cause");
    }
}

#[test]
fn a_stall_can_follow_the_healing_of_another_and_a_place_without_stalls_is_named() {
    let Some(place) = place("-g") else { return };
    let writes = ["wait: write"; 10].join(", ");
    let steps = format!(
        "stall-thread: {{ at: serve }}, {writes}, heal: stall-thread, stall-thread: {{ at: [answer, unused] }}, {writes}"
    );
    run(&place, "plain", &plan(&steps))
        .exits(0)
        .prints("2 faults installed")
        .prints("no thread was stalled at `unused`");
}

#[test]
fn a_function_of_stripped_etcd_is_stalled_also_after_a_restart() {
    if !cfg!(target_arch = "x86_64") {
        return testkit::unsupported("breakpoints need an x86_64 processor");
    }
    if lacks_program("etcd", "the functions of a program in Go") {
        return;
    }
    let suite = "version: 1
name: elected
system: { use: etcd-gateway, nodes: 1 }
within: 60s
op-timeout: 60s
quiesce: 60s
steps:
  - wait: role(n1) = leader
  - fault: { stall-thread: { target: n1, at: 'raft.(*raft).becomeLeader' } }
    label: stalls
  - restart: n1
  - wait: role(n1) = leader
  - put: { at: n1, key: k, value: 1, expect: ok }
";
    let place = Place::new();
    place.run(suite, &[]).exits(0);
    let faults = faults(&place);
    assert!(faults.contains("in `raft.(*raft).becomeLeader`"), "{faults}");
}
