//! A disk of the host with little room, and an overloaded host, accuse no store. Each excuse has a twin that is still caught.

use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use testkit::Case;

use crate::support::processes::descendants;
use crate::support::twin::{Twin, twin};
use crate::support::{Done, Live, Place, in_namespaces, lacks_fuse};

const REGISTER: &str = "register, mix: { read: 1, write: 1 }";
const SHORT_OF_SPACE: &str = "no verdict: the host's disk was short of space";
/// The options of a tmpfs, and how much of it is in use before the run.
type Disk = (&'static str, &'static str);
const ROOMY: Disk = ("size=4g", "0");
const SMALL: Disk = ("size=48m", "0");
const NEARLY_FULL: Disk = ("size=20m", "17M");

/// Runs a command whose `--out` is on such a disk.
fn on_disk((options, used): Disk, place: &Place, line: &str) -> Option<Done> {
    let before = format!(
        "cd '{}' && mkdir runs && mount -t tmpfs -o {options} none runs && head -c {used} /dev/zero >runs/used",
        place.path().display()
    );
    in_namespaces(&place.raftcheck(&format!("{line} --out runs")), &before, "true")
}

/// A store whose action `break` comes after a write.
fn breaking() -> Twin {
    twin(REGISTER)
        .op_timeout("500ms")
        .faults(&["wait: write", "break: {}", "wait: 200ms"])
        .suite("quiesce: 500ms")
}

#[cases]
fn a_run_on() -> Vec<Case> {
    let case = |name: &str, disk: Disk, store: Twin, setting: &'static str, code: i32, text: &'static str| {
        Case::new(name, move || {
            if let Some(done) = on_disk(disk, &store.place(), &format!("run suite.yaml --set {setting}")) {
                done.exits(code).prints(text);
            }
        })
    };
    let few_inodes = ("size=4g,nr_inodes=100", "0");
    let crash = "nodes-stay-up";
    let stale =
        ["put: { key: k, value: 1 }", "put: { key: k, value: 2 }", "get: { key: k }", "get: { key: k }"];
    vec![
        case(
            "a_small_disk_excuses_a_failed_allocation",
            SMALL,
            breaking(),
            "habits=preallocates",
            2,
            SHORT_OF_SPACE,
        ),
        case("a_small_disk_excuses_no_other_crash", SMALL, breaking(), "bugs=crashes", 1, crash),
        case("a_roomy_disk_excuses_no_claim_of_a_full_one", ROOMY, breaking(), "bugs=blames-space", 1, crash),
        case(
            "few_inodes_excuses_a_silent_exit",
            few_inodes,
            breaking(),
            "habits=makes-files",
            2,
            "short of inodes",
        ),
        case(
            "a_nearly_full_disk_excuses_a_refusal",
            NEARLY_FULL,
            breaking(),
            "habits=keeps-reserve",
            2,
            SHORT_OF_SPACE,
        ),
        case("a_nearly_full_disk_can_pass", NEARLY_FULL, twin(REGISTER), "bugs=none", 0, "PASS"),
        case(
            "a_nearly_full_disk_excuses_no_stale_read",
            NEARLY_FULL,
            twin(REGISTER).steps(&stale),
            "bugs=stale",
            1,
            "linearizable",
        ),
    ]
}

#[test]
fn a_small_disk_does_not_excuse_the_error_of_an_injected_full_disk() {
    if lacks_fuse("a full disk") {
        return;
    }
    let steps = [
        "wait: write",
        "disk-full: { target: n1, for: 200ms }",
        "wait: 300ms",
        "wait: write",
        "break: {}",
        "wait: 200ms",
    ];
    let place = twin(REGISTER).op_timeout("500ms").faults(&steps).suite("quiesce: 500ms").place();
    if let Some(done) = on_disk(SMALL, &place, "run suite.yaml --set bugs=blames-space") {
        done.exits(1).prints("nodes-stay-up");
    }
}

#[cases]
fn a_start_without_room_is_no_mistake_of_the_store_file_in() -> Vec<Case> {
    let case = |name: &str, line: &'static str, code_with_room: i32| {
        Case::new(name, move || {
            let store = twin(REGISTER).environment("MESSAGE: 'cannot make the log: No space left on device'");
            let line = format!("{line} --set bugs=never-starts");
            let Some(done) = on_disk(SMALL, &store.place(), &line) else { return };
            done.exits(77).prints("the host's disk was short of space");
            on_disk(ROOMY, &store.place(), &line).expect("namespaces").exits(code_with_room);
        })
    };
    vec![case("run", "run suite.yaml", 64), case("try", "try store.yaml --nodes 1", 1)]
}

#[test]
fn a_nearly_full_disk_excuses_no_wrong_answer_in_try() {
    let place = twin(REGISTER).functions(&["read", "write"]).place();
    if let Some(done) = on_disk(NEARLY_FULL, &place, "try store.yaml --nodes 1 --set bugs=constant-reads") {
        done.exits(1);
    }
}

#[test]
#[ignore = "slow: the overload has to last for 15 s"]
fn a_run_that_is_frozen_again_and_again_ends_and_says_why() {
    let store = twin(REGISTER).faults(&["pause: { target: n1 }", "wait: 3m"]);
    let place = store.place();
    let mut live = Live::start(&mut store.command(&place));
    live.wait_for_fault();
    let inside = descendants(live.pid());
    let recorders = Vec::from_iter(inside.iter().filter(|process| process.arguments.contains(" record ")));
    // The two times are the load. Without a bound, the run would take three hours under it.
    for _ in 0..300 {
        if live.child.try_wait().expect("wait").is_some() {
            break;
        }
        for (signal, ms) in [(Signal::SIGSTOP, 600), (Signal::SIGCONT, 10)] {
            // A process may have exited just now.
            for process in &recorders {
                let _ = kill(Pid::from_raw(process.pid), signal);
            }
            std::thread::sleep(Duration::from_millis(ms));
        }
    }
    live.finish().0.exits(2).prints("no verdict: the host is overloaded");
}
