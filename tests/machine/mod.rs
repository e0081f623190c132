//! A node is a machine: every fault reaches every process of a node that runs as an ordinary user.
//!
//! Each process logs what it has observed (`witness.py`), so nothing here believes what raftcheck reports. The faults of one run hit
//! different nodes at the same time.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;

use crate::support::{Done, Place, lacks_fuse};

/// A fault, its settings, and what each process of the node must have observed.
type Case = (&'static str, &'static str, &'static [&'static str]);

const PROCESSES: &[Case] = &[
    ("kill", "for: 300ms, limit: none", &["restarted"]),
    ("stop", "for: 300ms, limit: none", &["ended-in-order", "restarted"]),
    ("pause", "for: 1200ms, limit: none", &["stood-still"]),
    ("cascade", "how: pause, for: 1200ms, limit: none", &["stood-still"]),
    ("starve", "share: 5%, period: 1200ms, for: 1500ms", &["stood-still"]),
    ("rolling-restart", "how: stop", &["ended-in-order", "restarted"]),
    ("upgrade", "for: 300ms, limit: none", &["upgraded"]),
];

const SURROUNDINGS: &[Case] = &[
    ("partition", "shape: isolate, for: 1500ms", &["silence"]),
    ("network", "delay: 500ms, for: 1500ms", &["silence"]),
    ("flap", "down: 1200ms, up: 100ms, for: 1500ms", &["silence"]),
    ("hold-traffic", "direction: both, for: 1500ms", &["silence"]),
    ("connections", "how: reset, for: 1500ms", &["reset"]),
    ("descriptors", "spare: 0, for: 1500ms", &["EMFILE"]),
    ("memory", "headroom-kib: 32768, for: 1500ms, limit: none", &["ENOMEM"]),
    ("clock", "change: forward, by: 1h, for: 1500ms", &["clock-ahead"]),
];

const DISKS: &[Case] = &[
    ("power-failure", "unsynced: lost, for: 300ms, limit: none", &["lost-unsynced"]),
    ("disk-error", "on: sync, for: 1500ms, limit: none", &["EIO"]),
    ("disk-full", "as: full, for: 1500ms, limit: none", &["ENOSPC"]),
    ("disk-slow", "sync: 400ms, for: 1500ms, limit: none", &["slow-sync"]),
    ("disk-flip", "share: 100%, for: 1500ms, limit: none", &["wrong-bit"]),
    ("disk-damage", "how: wipe, for: 300ms, limit: none", &["wiped"]),
];

const DATA: &[Case] = &[
    ("data-damage", "how: wipe, for: 300ms, limit: none", &["wiped"]),
    ("change-address", "for: 300ms, limit: none", &["restarted", "moved"]),
    // It is observed on the spare host.
    ("twin", "data: empty, for: 3s", &["started"]),
];

/// These need the controls or the file editor of the bundled node, or are requests to the store that the witness cannot feel.
/// A stall is not meant to reach every process, and has its tests in `tests/stalls`.
const NOT_FOR_STORE_FILES: &[&str] = &[
    "stall-thread",
    "messages",
    "crash-at",
    "reconfigure",
    "truncate-log",
    "lose-vote",
    "lose-term",
    "edit-hard-state",
    "corrupt-record",
    "campaign",
    "transfer-leader",
    "take-snapshot",
    "remove-member",
    "add-member",
    "change-members",
    "action",
];

#[test]
fn each_fault_has_a_case_or_does_not_apply() {
    let cases = [PROCESSES, SURROUNDINGS, DISKS, DATA].concat();
    let named: BTreeSet<&str> =
        cases.iter().map(|case| case.0).chain(NOT_FOR_STORE_FILES.iter().copied()).collect();
    assert_eq!(named, nemesis::faults::registry().iter().map(|kind| kind.name).collect());
}

#[test]
fn signals_reach_every_process() {
    inject(PROCESSES);
}

#[test]
fn links_limits_and_clocks_reach_every_process() {
    inject(SURROUNDINGS);
}

#[test]
fn disks_fail_for_every_process() {
    if !lacks_fuse("faults of the disk") {
        inject(DISKS);
    }
}

#[test]
fn every_process_is_started_on_other_data() {
    inject(DATA);
}

#[test]
fn a_node_that_lost_a_server_to_a_disk_error_is_restarted() {
    let place = Place::new();
    let side = place.write(
        "side.sh",
        "echo side started; touch $1/side; while sync $1/side; do sleep 0.05; done; exit 1",
    );
    let start = format!("sh -c 'sh {} {{data}} & exec \"$@\"' sh python3", side.display());
    run(&place, &start, &[("disk-error", "on: sync, for: 1500ms, limit: none", &[])]);
    let starts = |node: usize| log(&place, node, "stdout.log").matches("side started").count();
    assert_eq!((starts(1), starts(2)), (1, 2));
}

fn inject(cases: &[Case]) {
    let place = Place::new();
    let done = run(&place, "python3", cases);
    for (at, (fault, _, signs)) in cases.iter().enumerate() {
        let host = 2 + if *fault == "twin" { cases.len() } else { at };
        let errors = log(&place, host, "stderr.log");
        let log = log(&place, host, "stdout.log");
        for role in ["first", "session", "daemon"] {
            let mut felt = log.lines().filter_map(|line| line.strip_prefix(role)).map(str::trim);
            assert!(felt.clone().all(|sign| sign != "root"), "{log}");
            let in_this_order = signs.iter().all(|sign| felt.any(|other| other == *sign));
            assert!(in_this_order, "{fault}: `{role}` did not feel {signs:?}\n{log}\n{errors}\n{done}");
        }
    }
}

/// Runs the witness with this interpreter. The first case hits n2: n1 gets no fault, because all others talk to it.
fn run(place: &Place, interpreter: &str, cases: &[Case]) -> Done {
    let nodes = cases.len() + 1;
    let system = store(place, interpreter);
    let step = |(at, (fault, settings, _)): (usize, &Case)| {
        format!("{{ {fault}: {{ target: n{}, {settings} }} }}", at + 2)
    };
    let steps: Vec<String> = cases.iter().enumerate().map(step).collect();
    let suite = format!(
        "version: 1
name: machine
system: {{ {system}, nodes: {nodes}, spares: 1 }}
workload: {{ kind: register, clients: {nodes}, rate: 40/s, keys: 2, mix: {{ read: 1, write: 1 }}, op-timeout: 2s }}
duration: 3500ms
faults: {{ steps: [{}, {{ wait: 3s }}] }}
quiesce: 30s
expect: safe
",
        steps.join(", ")
    );
    place.run(&suite, &[]).exits(0)
}

fn log(place: &Place, host: usize, name: &str) -> String {
    fs::read_to_string(place.only_run().join(format!("nodes/n{host}/{name}"))).unwrap_or_default()
}

/// Writes the files of the store, and returns the keys of `system` that name them.
fn store(place: &Place, interpreter: &str) -> String {
    let script = place.write("witness.py", include_str!("witness.py"));
    let shared = place.path().join("registers");
    fs::create_dir(&shared).unwrap();
    let other = place.write("other-build", "#!/bin/sh\nUPGRADED=1 exec python3 \"$@\"\n");
    fs::set_permissions(&other, fs::Permissions::from_mode(0o755)).unwrap();
    let description = format!(
        "name: witness
user: ordinary
lists: {{ peer: {{ of: first, each: \"{{name}}\" }} }}
start: >-
  {interpreter} {} {{address}} {{data}} {} {{peer}}
startup: 60s
client:
  port: 8000
  read: {{ get: \"/{{key}}\", missing: 404 }}
  write: {{ put: \"/{{key}}\", body: \"{{value}}\" }}
",
        script.display(),
        shared.display()
    );
    format!(
        "use: {}, programs: {{ other: {} }}",
        place.write("witness.yaml", description).display(),
        other.display()
    )
}
