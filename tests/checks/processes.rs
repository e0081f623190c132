//! A slow drain and a bounded cache are correct, and the result says what it has made of them.

use super::twin::twin;
use super::{REGISTER, pauses};
use crate::support::{finish, raftcheck, slot};

#[test]
fn a_node_that_drains_for_longer_than_the_grace_period_is_restarted() {
    let stop = "duration: 60s\nfaults: { steps: [wait: write, stop: { target: n1, limit: none, grace: 10ms, for: 10ms }] }";
    let run = twin(REGISTER).habits("drains").suite(stop).run().exits(4);
    run.notes("did not exit within the `grace` of 10ms").done.prints("1 restart");
}

#[test]
#[ignore = "slow"]
fn only_a_long_episode_lets_a_growth_fail_a_hunt() {
    let hunt = |trait_setting| {
        let place = twin("echo").suite(&pauses(12)).place();
        let arguments =
            ["hunt", "suite.yaml", "--fail-on-leaks", "--jobs", "1", "--for", "20s", "--set", trait_setting];
        let _slot = slot();
        finish(raftcheck(&arguments).arg("--details").current_dir(place.path()))
    };
    std::thread::scope(|scope| {
        scope.spawn(|| hunt("bugs=leaks").exits(99).prints("the file descriptors of n1 grow"));
        let cached = hunt("habits=file-cache");
        assert!(
            matches!(cached.code(), 0 | 4) && !cached.stdout.contains("descriptors of n1 grow"),
            "{cached}"
        );
        cached.prints("episodes checked for leaks of");
    });
}
