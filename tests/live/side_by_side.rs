//! Runs do not disturb each other: each has a network, a process table and files of its own.

use nix::sys::signal::Signal;

use crate::runs::{ONE_FAULT, suite};
use crate::support::{Live, Place, json};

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
