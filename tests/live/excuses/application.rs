//! The pairs of the load, the invariants, retries and backups of a store file.

use super::Pair;
use crate::support::finish;
use crate::support::twin::{LEADER, Twin, twin, writes};

/// No call of this workload shows a bug that only the load can see.
const SETS: &str = "set";

fn with_load(mode: &str) -> Twin {
    with_load_beside(SETS, mode)
}

fn with_load_beside(workload: &'static str, mode: &str) -> Twin {
    let load = format!("load: {{ run: '/usr/bin/python3 -B -S load.py {{address}} {mode}', violation: 3 }}");
    twin(workload).store(&load).steps(&["kill: n1", "wait: 300ms", "start: n1", &writes(10)])
}

pub(super) fn load_under_kills() -> Pair {
    let other =
        |command: &str| twin(SETS).store(&format!("load: {command}")).steps(&["break: n1", &writes(10)]);
    let until_broken =
        "sh -c '! test -e {shared}/broken && exec /usr/bin/python3 -B -S {folder}/load.py {address} exit'";
    let broken = other(until_broken).replace("post: /mark/broken", "run: 'touch {shared}/broken'");
    let slowly_broken = broken
        .clone()
        .replace("! test -e {shared}/broken &&", "test -e {shared}/broken && sleep 3 && exit 1;");
    Pair::new(
        with_load("exit"),
        with_load("exit").bugs("first-write-wins"),
        "the load has found a violation: `a write was lost`",
    )
    .and(with_load("assert").bugs("first-write-wins"), "a write is read")
    .and(broken, "worked before the faults, and fails on the recovered cluster")
    .and(slowly_broken, "worked before the faults, and fails on the recovered cluster")
}

pub(super) fn load_with_calls(workload: &'static str) -> Pair {
    let store = with_load_beside(workload, "record");
    Pair::new(store.clone(), store.bugs("first-write-wins"), "to own").noting("of `load`")
}

/// A load that checks its data only when it is told to end.
pub(super) fn load_with_verdict_at_sigterm() -> Pair {
    let store = |code: u8| {
        let command = format!(
            "trap \"echo its verdict; exit {code}\" TERM; /usr/bin/python3 -B -S {{folder}}/load.py {{address}} exit"
        );
        let run = format!("sh -c '{command}; tail -f /dev/null & wait'");
        twin(SETS).store(&format!("load:\n  violation: 3\n  run: {run}"))
    };
    Pair::new(store(1), store(3), "the load has found a violation: `its verdict`")
}

/// The action `break` changes the answer of its node, and `revert` changes it back.
fn with_invariant(broken: &str, keys: &str, steps: &[&str]) -> Twin {
    let request = format!("run: \"sh -c 'if test -e {{data}}/broken; then {broken}; else echo good; fi'\"");
    twin(SETS)
        .action("revert: { run: 'rm {data}/broken' }")
        .store(&format!("invariants: {{ sound: {{ {request}, {keys} }} }}"))
        .steps(&[steps, &[&writes(10)]].concat())
}

const BREAK_AND_REVERT: &[&str] =
    &["break: n1", "wait: 'not holds(n1, sound)'", "revert: n1", "wait: 'holds(n1, sound)'"];

pub(super) fn invariant_without_answer() -> Pair {
    let always = |broken, steps| with_invariant(broken, "equals: good", steps);
    Pair::new(
        always("exit 1", BREAK_AND_REVERT),
        always("echo bad", &["break: n1"]),
        "the invariant `sound` does not hold",
    )
    .and(always("exit 1", &["break: n1"]), "gets an error from the recovered cluster")
}

pub(super) fn invariant_after_recovery() -> Pair {
    let later = |steps| with_invariant("echo bad", "equals: good, holds: after-recovery", steps);
    Pair::new(later(BREAK_AND_REVERT), later(&["break: n1"]), "the invariant `sound` does not hold")
}

pub(super) fn equal_invariant() -> Pair {
    // A node is not excused after an action that has an `undo`.
    let equal = |steps| {
        with_invariant("echo bad", "holds: equal", steps)
            .replace("post: /mark/broken", "post: /mark/broken, undo: { get: /ready }")
            .nodes(2)
    };
    let [first, second] = ["{ break: n1, label: first }", "{ break: n2, label: second }"];
    Pair::new(equal(&[first, "heal: first", second]), equal(&[second]), "differs between the nodes")
}

fn with_ids() -> Twin {
    twin("append").replace("/append/{key}\"", "/append/{key}\", headers: { X-Id: \"{request-id}\" }")
}

pub(super) fn retries() -> Pair {
    let store = with_ids();
    Pair::new(
        store.clone().habits("unanswered-appends/3+deduplicates"),
        store.habits("unanswered-appends/3"),
        "exactly-once",
    )
    .noting("again under the same id")
}

/// Loses the answer to the first attempt of each third append. With `once`, it skips an id that it has sent before.
const RETRYING_CLIENT: &str = r#"
import json, os, sys, urllib.error, urllib.request

start = json.loads(input())
for line in sys.stdin:
    call = json.loads(line)
    sent = f"{sys.argv[1]}/{call.get('request-id')}"
    is_repeated = call["op"] == "append" and os.path.exists(sent)
    url = f"http://{start['nodes']['n1']}:8000/{call['op']}/{call['key']}"
    try:
        if not (is_repeated and sys.argv[2] == "once"):
            text = urllib.request.urlopen(url, str(call.get("value", "")).encode()).read()
        answer = {"ok": json.loads(text) if call["op"] == "read" else None}
    except urllib.error.HTTPError:
        answer = {"missing": True}
    if call["op"] == "append" and call["request-number"] % 3 == 0 and not is_repeated:
        open(sent, "w").close()
        answer = {"unknown": "the answer was lost"}
    print(json.dumps(answer), flush=True)
"#;

#[test]
fn a_client_program_gets_the_same_id_for_each_attempt() {
    for (mode, code, text) in [("once", 0, "again under the same id"), ("twice", 1, "exactly-once")] {
        let client = format!(
            "program: /usr/bin/python3 -B -S client.py {{shared}} {mode}\n  calls: [read, append]\n  request-ids: [append]"
        );
        let store =
            twin("append").functions(&[]).replace("failed: [413, 421, 429]", &client).op_timeout("2s");
        let place = store.place();
        place.write("client.py", RETRYING_CLIENT);
        finish(&mut store.command(&place)).exits(code).prints(text);
    }
}

#[test]
fn the_suite_of_retries_passes_only_if_a_retry_was_answered() {
    let run =
        |store: Twin, habits: &str| {
            let place = store.store("failover: 1s").place();
            finish(&mut place.raftcheck(&format!(
                "run retries --store store.yaml --nodes 1 --for 5s --set habits={habits}"
            )))
        };
    run(with_ids(), "deduplicates").exits(0).prints("again under the same id");
    run(with_ids(), "none").exits(1).prints("exactly-once");
    run(twin("append"), "none").exits(4).prints("no call of this workload has an id");
}

#[test]
#[ignore = "slow: it makes many runs"]
fn a_violated_invariant_makes_an_answer_unsafe() {
    // The node has this file from its second start on.
    let store = twin(SETS)
        .before_start("test -e {data}/started && touch {data}/broken; touch {data}/started")
        .store("invariants: { sound: { run: \"sh -c 'test -e {data}/broken && echo bad || echo good'\", equals: good } }");
    let place = store.place();
    finish(&mut place.raftcheck("ask restart-all-recovers --store store.yaml --nodes 1"))
        .exits(1)
        .prints("`sound` does not hold");
}

pub(super) fn restore() -> Pair {
    let steps = [
        &writes(30),
        "backup: n1",
        &writes(30),
        "{ fault: { restore-backup: {} }, label: lost }",
        "heal: lost",
        &writes(5),
    ];
    let store = store_with_backups().steps(&steps);
    Pair::new(store.clone(), store.bugs("old-backup"), "lost-commits")
}

/// Only the audit deletes keys here.
pub(super) fn audited_restore() -> Pair {
    let steps = [
        "action: { name: backup, target: n1, for: 0s }",
        "wait: write",
        "fill: { writes: 20 }",
        "restore-backup: {}",
        "wait: write",
    ];
    let store = store_with_backups()
        .store("membership: { get: /members }")
        .suite("audit: { keys: 30 }")
        .faults(&steps);
    Pair::new(store.clone(), store.bugs("backup-revives"), "audit: VIOLATED")
        .noting("not checked: the lists of members")
}

fn store_with_backups() -> Twin {
    twin("register, mix: { read: 1, write: 4 }, write-once: 80%")
        .store(LEADER)
        .environment("BACKUP: '{shared}/backup'")
        .action("backup: { post: /backup/take }")
        .action("restore: { post: /backup/restore, failed: 421 }")
}

#[test]
fn a_load_that_does_no_work_makes_the_run_vacuous() {
    twin(SETS).store("load: 'true'").run().done.exits(4).prints("the load did no work");
}

#[test]
fn a_load_or_an_invariant_that_is_wrong_on_the_new_cluster_is_a_mistake_in_the_store_file() {
    let store = twin(SETS).store("invariants: { sound: { get: /ready, equals: fine } }");
    store.run().done.exits(64).prints("the invariant `sound` does not hold on the new cluster");
    twin(SETS).store("load: sh -c 'no-such-program'").run().done.exits(64).prints("no-such-program");
}

#[test]
fn a_load_that_fails_without_a_fault_does_not_hold() {
    let once = "/usr/bin/python3 -B -S {folder}/load.py {address} exit; mkdir {shared}/ran || test -e {shared}/failed || \
                { echo no luck; touch {shared}/failed; exit 1; }";
    let store = twin(SETS)
        .store(&format!(
            "load: sh -c '{once}'\nconditions: {{ failed: {{ run: 'test -e {{shared}}/failed' }} }}"
        ))
        .steps(&["wait: 'holds(n1, failed)'", &writes(10)]);
    store.run().done.exits(64).prints("without any fault: for n1, it exits with code 1: `no luck`");
}

#[test]
fn a_violation_that_the_load_states_after_a_restore_is_no_pass() {
    let load = "test -e {shared}/torn && echo torn && exit 3; exec /usr/bin/python3 -B -S {folder}/load.py {address} none";
    let steps = [
        &writes(5),
        "backup: n1",
        "{ fault: { restore-backup: {} }, label: lost }",
        "heal: lost",
        "tear: n1",
    ];
    let store = store_with_backups()
        .action("tear: { run: 'touch {shared}/torn' }")
        .store(&format!("load: {{ run: \"sh -c '{load}'\", violation: 3 }}"));
    store.steps(&steps).run().done.exits(2).prints("after a restore, the load has found a violation");
}
