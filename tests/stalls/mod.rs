//! Stalled threads, and faults at functions, in programs that know nothing of them. `cell.c` is position-independent, and a shell starts it.

mod functions;
mod hunts;
mod slow_disk;

use std::process::Command;

use crate::support::{Done, Place, finish, json, json_lines, lacks_program, raftcheck};

const STORE: &str = r#"name: cell
nodes: 1
user: ordinary
keeps: nothing
settings: { mode: [plain, race, forks, traps, ticks, checks-itself] }
start: sh -c '{folder}/cell {address} {mode}; exit $?'
client:
  port: 8000
  limits: { value-size: 32B }
  read: { get: "/{key}", missing: 404 }
  write: { put: "/{key}/{value}" }
  cas: { put: "/{key}/{new}/{expected}", mismatch: 412 }
"#;

/// A folder with the store, built with this option. `None` if this host cannot build it.
fn place(option: &str) -> Option<Place> {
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
    compiler.args(["-O2", "-w", "-pthread", "-fPIE", "-pie", option, "cell.c", "-o", "cell"]);
    finish(compiler.current_dir(place.path())).exits(0);
    Some(place)
}

/// Stalls the store at these places until 150 writes are through, however busy the host is.
fn run(place: &Place, mode: &str, at: &str) -> Done {
    run_for(place, mode, at, 150)
}

fn run_for(place: &Place, mode: &str, at: &str, writes: u32) -> Done {
    let suite = format!(
        "version: 1
name: stalls
system: {{ use: ./cell.yaml, nodes: 1 }}
workload: {{ kind: register, clients: 6, rate: 400/s, keys: 1, op-timeout: 3s, mix: {{ read: 3, write: 1, cas: 4 }} }}
warm-up: 0s
duration: 60s
quiesce: 3s
faults: {{ within: 1s, repeat: {writes}, steps: [stall-thread: {{ target: n1, at: {at}, hold: 100ms }}, wait: write, wait: 5ms] }}
"
    );
    place.run(&suite, &["--set", &format!("mode={mode}")])
}

/// All that the run says about its faults.
fn faults(place: &Place) -> String {
    Vec::from_iter(json_lines(&place.only_run().join("faults.jsonl")).iter().map(ToString::to_string))
        .join("\n")
}

#[test]
fn a_stall_in_an_inlined_function_shows_its_race() {
    let Some(place) = place("-g") else { return };
    run(&place, "race", "swap").exits(1).prints("linearizable");
    let faults = faults(&place);
    assert!(faults.contains("in `swap` (") && faults.contains("breakpoints are set"), "{faults}");
}

#[test]
fn a_stall_with_callees_shows_the_race_in_a_helper_whether_that_is_inlined_or_not() {
    for caller in ["answer", "serve"] {
        let Some(place) = place("-g") else { return };
        let done = run(&place, "race", &format!("{caller}, callees: true"));
        // `serve` calls `answer`, into which `swap` is inlined, so the race is two calls away from it.
        if caller == "answer" {
            done.exits(1).prints("linearizable");
        }
        let lines = json(&place.only_run().join("run.json"))["stalled_lines"][caller].to_string();
        let in_answer =
            include_str!("cell.c").lines().position(|line| line.contains("int parts = sscanf")).unwrap() + 1;
        assert!(lines.contains(&format!("cell.c:{in_answer}")), "{lines}");
    }
}

#[test]
fn a_correct_store_survives_stalls_also_with_forks_traps_and_timers_of_its_own() {
    for (mode, at) in [
        ("plain", "any"),
        ("forks", "any"),
        ("traps", "[swap, serve]"),
        ("ticks", "[syscall send, syscall pwrite]"),
    ] {
        let Some(place) = place("-g") else { return };
        run(&place, mode, at).exits(0);
        let record = json(&place.only_run().join("run.json"));
        assert!(record["stalled_places"].as_object().is_some_and(|places| !places.is_empty()), "{record}");
        assert!(record.get("deaths").is_none(), "{record}");
    }
}

#[test]
fn a_program_without_names_is_stalled_at_its_system_calls() {
    let Some(place) = place("-s") else { return };
    run(&place, "race", "any").exits(1);
    let faults = faults(&place);
    assert!(faults.contains("in `syscall write`") && faults.contains("`cell` has no names"), "{faults}");
    finish(raftcheck(&["list", "functions", "cell"]).current_dir(place.path()))
        .exits(64)
        .complains("without `strip`");
}

#[test]
fn a_misspelled_function_gets_the_closest_names_and_no_pass() {
    let Some(place) = place("-g") else { return };
    run(&place, "plain", "swop").exits(4).prints("no function `swop`");
    assert!(faults(&place).contains("The closest names are `swap`"));
    finish(raftcheck(&["list", "functions", "./cell"]).current_dir(place.path()))
        .exits(0)
        .prints("serve\nswap\n");
}

#[test]
#[ignore = "slow"]
fn a_node_that_a_breakpoint_may_have_crashed_gets_no_verdict() {
    // A breakpoint in the handler of SIGTRAP makes the kernel remove that handler.
    for (mode, at) in [("checks-itself", "unused"), ("traps", "note_trap")] {
        let Some(place) = place("-g") else { return };
        let done = run_for(&place, mode, at, 8).exits(2);
        done.prints("breakpoints may be the cause");
    }
}

#[test]
fn a_stall_can_follow_the_healing_of_another_and_a_place_without_stalls_is_named() {
    let Some(place) = place("-g") else { return };
    let writes = ["wait: write"; 20].join(", ");
    let suite = format!(
        "version: 1
name: stalls
system: {{ use: ./cell.yaml, nodes: 1 }}
workload: {{ kind: register, clients: 3, rate: 100/s }}
duration: 60s
faults:
  within: 20s
  steps: [stall-thread: {{ at: serve }}, {writes}, heal: stall-thread, stall-thread: {{ at: [answer, unused] }}, {writes}]
"
    );
    place.run(&suite, &[]).exits(0).prints("2 faults installed").prints("no thread was stalled at `unused`");
}

#[test]
fn a_function_of_stripped_etcd_is_stalled_also_after_a_restart() {
    if !cfg!(target_arch = "x86_64") || lacks_program("etcd", "the functions of a program in Go") {
        return;
    }
    let suite = "version: 1
name: elected
system: { use: etcd-gateway, nodes: 3 }
workload: { kind: register, clients: 3, rate: 50/s }
steps:
  - { wait: leader, within: 30s }
  - fault: { stall-thread: { target: all, at: 'raft.(*raft).becomeLeader' } }
    label: stalls
  - restart: all
  - { wait: leader, within: 60s }
";
    let place = Place::new();
    place.run(suite, &[]).exits(0);
    let faults = faults(&place);
    assert!(faults.contains("in `raft.(*raft).becomeLeader`"), "{faults}");
}
