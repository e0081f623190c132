//! The pairs of the exits and crashes that violate no check.

use super::members::{HAS_REMOVED, MEMBERSHIP};
use super::{Pair, store, words};
use crate::support::twin::{Twin, writes};

const CRASH: &str = "nodes-stay-up: VIOLATED";
const FAILS_AT_RESTART: &str = "test -e $DATA/vote && exit 3";

fn disk_error(last_steps: &str) -> Twin {
    let fault = "{ fault: { disk-error: { target: n2, on: sync } }, label: failing }";
    store().nodes(3).steps(&[
        "wait: write",
        fault,
        "wait: exited(n2)",
        "heal: failing",
        &writes(5),
        last_steps,
    ])
}

pub(super) fn after_disk_error() -> Pair {
    let later = disk_error("wait: ready(n2), break: n2, wait: exited(n2)").bugs("blames-disk");
    let elsewhere = disk_error("break: n3, wait: exited(n3)").bugs("blames-disk");
    Pair::new(disk_error("wait: write"), later, CRASH)
        .and(elsewhere, CRASH)
        .noting("what a fault did to its disk")
}

#[test]
fn a_defect_after_a_disk_error_is_named_also_by_summary() {
    let note = "n2 died of a defect, although a fault allowed it to exit: AttributeError in append";
    let run = disk_error("wait: write").bugs("mishandles-errors").run().exits(0).notes(note);
    let summary = run.place.typed(&format!("summary {}", run.place.out().display()));
    assert!(words(&summary.stdout).contains(note), "{summary}");
}

pub(super) fn on_damaged_data() -> Pair {
    let store = store().nodes(5).faults(&[
        "wait: write",
        "data-damage: { target: n3, how: wipe, for: 100ms }",
        "wait: healed",
        "kill: { target: n2, for: 100ms }",
        "wait: healed",
    ]);
    let refusing =
        |when: &str| store.clone().before_start(&format!("{when} && exit 1; touch {{shared}}/$NODE"));
    let correct = refusing("test -e {shared}/$NODE -a ! -e $DATA/vote");
    Pair::new(correct, refusing("test -e {shared}/$NODE"), CRASH).noting("had damaged its data")
}

pub(super) fn after_removal() -> Pair {
    let store = store().nodes(3).store(MEMBERSHIP).before_start(FAILS_AT_RESTART);
    let correct = store.clone().habits("removes-dead:5").steps(&[&writes(5), "kill: n3", HAS_REMOVED]);
    // Its removal comes only because it has failed to start.
    let twin = store.habits("removes-dead:100").steps(&[&writes(5), "kill: n3"]);
    Pair::new(correct, twin, CRASH).noting("not checked: whether n3 can restart")
}

pub(super) fn before_repair() -> Pair {
    let found = "sh -c 'touch {shared}/founded; exec /usr/bin/python3 -B -S {folder}/node.py'";
    let waiting = |exit: &str| {
        let store = store().nodes(3).store(&format!("repair: {{ start: \"{found}\" }}"));
        let store =
            store.before_start(&format!("test ! -e $DATA/vote || test -e {{shared}}/founded || {exit}"));
        store.steps(&[&writes(5), "kill: all"])
    };
    Pair::new(waiting("exit 1"), waiting("kill -ABRT $$"), CRASH).noting("waited for its `repair`")
}

pub(super) fn in_start_that_may_fail() -> Pair {
    let steps = [&*writes(5), "kill: n3", "start: { node: n3, expect: any }", "start: n3"];
    let failing = |starts: &str| {
        let script = format!("echo >>$DATA/starts; test $(wc -l <$DATA/starts) {starts} && exit 1");
        store().nodes(3).before_start(&script).steps(&steps)
    };
    Pair::new(failing("-eq 2"), failing("-ge 2"), "n3")
}

pub(super) fn after_sigterm() -> Pair {
    let stopped = store().nodes(3).steps(&[&writes(5), "stop: n3"]);
    Pair::new(stopped.clone().habits("drains"), stopped.bugs("botches-shutdown"), CRASH)
}

/// The action `break` stands for a request to shut down.
pub(super) fn after_stop_request() -> Pair {
    let stopped = store().nodes(3).store("stop: { post: /mark/broken }").steps(&[&writes(5), "stop: n3"]);
    Pair::new(stopped.clone().bugs("exits"), stopped.bugs("exits+never-restarts"), CRASH)
}

fn with_child(signal: &str) -> Twin {
    let store = store().habits("has-child").environment(&format!("CHILD_SIGNAL: {signal}"));
    store.steps(&[&writes(5), "break: n1", &writes(5)])
}

pub(super) fn of_child() -> Pair {
    let strict = with_child("SIGABRT").store("crashes: violation");
    Pair::new(with_child("SIGABRT"), with_child("SIGSEGV"), CRASH)
        .and(strict, CRASH)
        .noting("died by SIGABRT")
}

fn printing(message: &str) -> Twin {
    store().habits("prints-message").environment(&format!("MESSAGE: '{message}'"))
}

const ASAN: &str = "==7==ERROR: AddressSanitizer: heap-use-after-free";

pub(super) fn alarming_line() -> Pair {
    let leak = printing("==7==ERROR: LeakSanitizer: detected memory leaks");
    Pair::new(leak, printing(ASAN), "a sanitizer reported an error in n1").noting("LeakSanitizer")
}

#[test]
fn a_store_file_can_make_notes_of_a_segmentation_fault_and_of_a_sanitizer() {
    let store =
        with_child("SIGSEGV").habits("has-child+prints-message").environment(&format!("MESSAGE: '{ASAN}'"));
    store.run().done.exits(1).prints(CRASH).prints("never: VIOLATED");
    store.store("crashes: note").run().exits(0).notes("died by SIGSEGV").notes("AddressSanitizer");
}
