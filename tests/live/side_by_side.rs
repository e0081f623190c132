//! Runs do not disturb each other: each has a network, a process table and files of its own.

use nix::sys::signal::Signal;

use crate::runs::{ONE_FAULT, suite};
use crate::support::twin::twin;
use crate::support::{DEADLINE, Live, Place, finish, json, until};

#[test]
fn a_run_passes_while_another_has_cut_the_links_between_the_same_addresses() {
    let other = Place::new();
    let cut = suite("", &["partition: { shape: isolate, target: n1 }", "wait: 9m"]);
    let mut live = Live::start(&mut other.command(&cut, &[]));
    live.wait_for_fault();
    Place::new().run(&suite(", rules: { quorum: replication=all }", &[ONE_FAULT]), &[]).exits(0);
    live.signal(Signal::SIGINT);
    live.finish().0.exits(130);
}

#[test]
fn runs_of_one_program_side_by_side_do_not_share_a_directory() {
    let place = Place::new();
    let done = place.run(&suite("", &[ONE_FAULT]), &["--runs", "2", "--jobs", "2", "--seed", "5"]);
    done.exits(0).prints("2 of 2 runs as expected");
    let mut seeds =
        Vec::from_iter(place.runs().iter().map(|run| json(&run.join("verdict.json"))["seed"].as_u64()));
    seeds.sort_unstable();
    assert_eq!(seeds, [Some(5), Some(6)]);
}

#[test]
fn a_second_try_leaves_the_folder_of_the_first_alone() {
    // The first node that starts waits until the test lets it go on.
    let store = twin("register").functions(&["read", "write"]).before_start(
        "case $DATA in */twin/*) touch $DATA/waits; until [ -e $DATA/go ]; do sleep 0.05; done;; esac",
    );
    let place = store.replace("\nclient:", "\nclient:\n  limits: { op-timeout: 30s }").place();
    let data = place.path().join("raftcheck-runs/try/twin/nodes/n1/data");
    let try_store = || finish(&mut place.raftcheck("try store.yaml --nodes 1"));
    std::thread::scope(|scope| {
        let first = scope.spawn(try_store);
        until(DEADLINE, || data.join("waits").exists().then_some(())).expect("the first node starts");
        let second = try_store();
        std::fs::write(data.join("go"), "").expect("the folder is still there");
        second.exits(0).prints("try/twin.2/nodes");
        first.join().expect("no panic").exits(0).prints("try/twin/nodes");
    });
}
