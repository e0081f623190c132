//! A slow drain and a bounded cache are correct, and the result says what it has made of them.

use super::{REGISTER, pauses};
use crate::support::Done;
use crate::support::twin::twin;

#[test]
fn a_node_that_drains_for_longer_than_the_grace_period_is_restarted() {
    let stop = ["wait: write", "stop: { target: n1, limit: none, grace: 10ms, for: 10ms }"];
    let run = twin(REGISTER).rate(40).habits("drains").faults(&stop).run().exits(4);
    run.notes("did not exit within the `grace` of 10ms").done.prints("1 restart");
}

/// Only the long episode that follows a growth can fail this hunt.
fn hunt_for_leaks(setting: &str) -> Done {
    let place = twin("echo").rate(40).suite(&pauses(12)).place();
    place.typed(&format!("hunt suite.yaml --fail-on-leaks --jobs 1 --for 60s --verbose --set {setting}"))
}

#[test]
#[ignore = "slow: the hunt takes a minute"]
fn a_growth_that_goes_on_in_a_long_episode_fails_a_hunt() {
    hunt_for_leaks("bugs=leaks").exits(99).prints("the file descriptors of n1 grow");
}

#[test]
#[ignore = "slow: the hunt takes a minute"]
fn a_growth_that_ends_in_a_long_episode_fails_no_hunt() {
    let done = hunt_for_leaks("habits=file-cache").exits(0).prints("episodes checked for leaks of");
    assert!(!done.stdout.contains("descriptors of n1 grow"), "{done}");
}
