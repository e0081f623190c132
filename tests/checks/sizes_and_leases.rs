//! Values of many sizes and leases, from the workload through a store file to the words of the verdict.

use super::SIZED;
use super::twin::{twin, writes};
use crate::support::{finish, raftcheck, slot, verdict};

#[test]
fn a_truncated_value_is_named() {
    let run = twin(SIZED).bugs("truncates").steps(&[&writes(150)]).run().exits(1);
    assert_eq!(verdict(&run.judged, "lost-commits"), "violated", "{}", run.done);
    run.done.prints("returned it truncated to 500 bytes");
}

#[test]
#[ignore = "slow"]
fn a_value_that_the_size_probe_of_a_hunt_gets_back_truncated_is_a_finding() {
    let place = twin("register").store("nodes: 1").place();
    let _slot = slot();
    let mut hunt =
        raftcheck(&["hunt", "store.yaml", "--set", "bugs=truncates", "--for", "2m", "--speed", "1x"]);
    finish(hunt.current_dir(place.path())).exits(1).prints("truncated to 500 bytes");
}

#[test]
fn a_run_that_is_shorter_than_a_ttl_says_what_it_has_not_checked() {
    twin("lease, ttl: 60s").run().notes("not checked: whether a lease that nobody renews expires").exits(0);
}

#[test]
fn a_ttl_that_is_too_short_to_promise_anything_gives_no_pass_to_keys_that_vanish() {
    let done = twin("lease, ttl: 1s").bugs("forgets").run().done;
    // On a busy host, no two leases may end within one second. Rounding then explains each of them.
    let (code, words) =
        if done.code() == 2 { (2, "a longer `ttl`") } else { (1, "Rounding does not explain that") };
    done.exits(code).prints(words);
}

#[test]
#[ignore = "slow"]
fn try_allows_whole_seconds_and_names_a_lease_that_ends_early() {
    let tried = |ttl: &str, setting| {
        let place = twin("lease").store(&format!("  limits: {{ ttl: {ttl} }}\nnodes: 1")).place();
        let _slot = slot();
        finish(raftcheck(&["try", "store.yaml", "--set", setting]).current_dir(place.path()))
    };
    tried("2s", "habits=whole-seconds").exits(0);
    tried("12s", "bugs=halves-ttl").exits(1).prints("a lease must not expire before its TTL");
}
