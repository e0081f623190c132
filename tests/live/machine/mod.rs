//! A node is a machine: every fault reaches every process of a node that runs as an ordinary user.
//!
//! Each process logs what it has observed (`witness.py`), so nothing here believes what raftcheck reports. The steps wait
//! for these lines. A busy machine can only add signs such as `silence`, and no case forbids one.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;

use testkit::Case;

use crate::support::{Place, lacks_fuse};

/// The processes of a node.
const ROLES: [&str; 3] = ["first", "session", "daemon"];

/// A fault, its settings, and what each process of the node must observe while it lasts and after its healing.
type Row = (&'static str, &'static str, Signs, Signs);
type Signs = &'static [&'static str];

const PROCESSES: &[Row] = &[
    ("kill", "limit: none", &[], &["restarted"]),
    ("stop", "grace: 60s, limit: none", &["ended-in-order"], &["restarted"]),
    ("pause", "limit: none", &[], &["stood-still"]),
    ("cascade", "how: pause, limit: none", &[], &["stood-still"]),
    ("starve", "share: 25%, period: 1200ms", &["stood-still"], &[]),
    ("rolling-restart", "how: stop, grace: 60s", &["ended-in-order", "restarted"], &[]),
    ("upgrade", "limit: none", &["upgraded"], &[]),
    ("descriptors", "spare: 0", &["EMFILE"], &[]),
    ("memory", "headroom-kib: 32768, limit: none", &["ENOMEM"], &[]),
    ("clock", "change: forward, by: 1h", &["clock-ahead"], &[]),
    ("data-damage", "how: wipe, limit: none", &[], &["wiped"]),
    ("change-address", "limit: none", &[], &["restarted", "moved"]),
    ("twin", "data: empty", &["started"], &[]),
];

const LINKS: &[Row] = &[
    ("partition", "shape: isolate", &["silence"], &[]),
    ("network", "delay: 1m", &["silence"], &[]),
    ("flap", "down: 1m, up: 1ms", &["silence"], &[]),
    ("hold-traffic", "direction: both", &["silence"], &[]),
    ("connections", "how: reset", &["reset"], &[]),
];

const DISKS: &[Row] = &[
    ("power-failure", "unsynced: lost, limit: none", &[], &["lost-unsynced"]),
    ("disk-error", "on: sync, limit: none", &["EIO"], &[]),
    ("disk-full", "as: full, limit: none", &["ENOSPC"], &[]),
    ("disk-slow", "sync: 400ms, limit: none", &["slow-sync"], &[]),
    ("disk-flip", "share: 100%, limit: none", &["wrong-bit"], &[]),
    ("disk-damage", "how: wipe, limit: none", &[], &["wiped"]),
];

const PYTHON: &str = "/usr/bin/python3";

/// These need the controls or the file editor of the bundled node, or are requests to the store that the witness cannot feel.
/// A stall is not meant to reach every process, and has its tests in `tests/live/stalls`.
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
    "restore-backup",
    "action",
];

#[test]
fn each_fault_has_a_case_or_does_not_apply() {
    let cases = [PROCESSES, LINKS, DISKS].concat();
    let named: BTreeSet<&str> =
        cases.iter().map(|case| case.0).chain(NOT_FOR_STORE_FILES.iter().copied()).collect();
    assert_eq!(named, nemesis::faults::registry().iter().map(|kind| kind.name).collect());
}

#[cases]
fn a_fault_reaches_every_process() -> Vec<Case> {
    [PROCESSES, LINKS, DISKS].concat().into_iter().map(|row| Case::new(row.0, move || inject(row))).collect()
}

#[test]
fn a_node_that_lost_a_server_to_a_disk_error_is_restarted() {
    let place = Place::new();
    // A program counts as a server once it has run for 2 s.
    let side = place.write(
        "side.sh",
        "echo side started; sleep 2.1; echo side serves; while sync $1; do sleep 0.05; done; exit 1",
    );
    let start =
        format!("sh -c '(sh {} {{data}}; echo side exited) & exec \"$@\"' sh {PYTHON}", side.display());
    let steps = r#"
  - wait: event(n2, log, has = "side serves")
  - { fault: { disk-error: { target: n2, on: sync, limit: none } }, label: errors }
  - wait: event(n2, log, has = "side exited")
  # The harness reads the log at once, but learns of the exit through its event loop. A call takes several turns of that loop.
  - put: { at: n1, key: k, value: 2, expect: ok }
  - heal: errors
  - wait: events(n2, log, has = "side started") = 2"#;
    run(&place, &start, steps);
    let starts = |node| log(&place, node).matches("side started").count();
    assert_eq!((starts("n1"), starts("n2")), (1, 2));
}

/// The fault hits n2, whose processes talk to n1.
fn inject(row: Row) {
    let (fault, settings, during, after) = row;
    if DISKS.contains(&row) && lacks_fuse("faults of the disk") {
        return;
    }
    // A twin runs on the spare host.
    let host = if fault == "twin" { "n3" } else { "n2" };
    let wait = |sign: &&str| format!("wait: {}", all_have_logged(host, sign, ", since = before"));
    let mut steps = vec![
        format!("{{ wait: '{}', label: before }}", all_have_logged("n2", "connected", "")),
        format!("{{ fault: {{ {fault}: {{ target: n2, {settings} }} }}, label: injected }}"),
    ];
    steps.extend(during.iter().map(wait));
    if after.contains(&"stood-still") {
        // A paused process notices nothing but the length of its pause, which must exceed 0.8 s.
        steps.push("wait: 900ms".to_owned());
    }
    steps.push("heal: injected".to_owned());
    steps.extend(after.iter().map(wait));
    let place = Place::new();
    run(&place, PYTHON, &format!("\n  - {}", steps.join("\n  - ")));

    let log = log(&place, host);
    for role in ROLES {
        let mut felt = log.lines().filter_map(|line| line.strip_prefix(role)).map(str::trim);
        assert!(felt.clone().all(|sign| sign != "root"), "{log}");
        let in_this_order = during.iter().chain(after).all(|sign| felt.any(|other| other == *sign));
        assert!(in_this_order, "`{role}` did not log {during:?} and then {after:?}\n{log}");
    }
}

/// The condition that each process of a host has logged a sign.
fn all_have_logged(host: &str, sign: &str, options: &str) -> String {
    ROLES.map(|role| format!("event({host}, log, has = \"{role} {sign}\"{options})")).join(" and ")
}

/// Runs the witness with this interpreter. The run must pass.
fn run(place: &Place, interpreter: &str, steps: &str) {
    let system = store(place, interpreter);
    let suite = format!(
        "version: 1
name: machine
system: {{ {system}, nodes: 2, spares: 1 }}
within: 60s
op-timeout: 60s
quiesce: 60s
steps: {steps}
  - wait: ready(n2)
  - put: {{ at: n2, key: k, value: 1, expect: ok }}
"
    );
    place.run(&suite, &[]).exits(0);
}

fn log(place: &Place, host: &str) -> String {
    fs::read_to_string(place.only_run().join(format!("nodes/{host}/stdout.log"))).unwrap()
}

/// Writes the files of the store, and returns the keys of `system` that name them.
fn store(place: &Place, interpreter: &str) -> String {
    let script = place.write("witness.py", include_str!("witness.py"));
    let other = place.write("other-build", format!("#!/bin/sh\nUPGRADED=1 exec {PYTHON} \"$@\"\n"));
    fs::set_permissions(&other, fs::Permissions::from_mode(0o755)).unwrap();
    let description = format!(
        "name: witness
user: ordinary
writable: registers
lists: {{ peer: {{ of: first, each: \"{{name}}\" }} }}
start: >-
  {interpreter} -S {} {{address}} {{data}} {} {{peer}}
startup: 60s
client:
  port: 8000
  read: {{ get: \"/{{key}}\", missing: 404 }}
  write: {{ put: \"/{{key}}\", body: \"{{value}}\" }}
",
        script.display(),
        place.path().join("registers").display()
    );
    format!(
        "use: {}, programs: {{ other: {} }}",
        place.write("witness.yaml", description).display(),
        other.display()
    )
}
