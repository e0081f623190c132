//! Values of many sizes and leases, from the workload through a store file to the words of the verdict.

use super::SIZED;
use crate::support::twin::{twin, writes};
use crate::support::verdict;

#[test]
fn a_truncated_value_is_named() {
    let run = twin(SIZED).bugs("truncates").steps(&[&writes(150)]).run().exits(1);
    assert_eq!(verdict(&run.judged, "lost-commits"), "violated", "{}", run.done);
    run.done.prints("returned it truncated to 500 bytes");
}

#[test]
#[ignore = "slow: an unoptimised hunt takes over a minute for this on a busy host"]
fn a_value_that_the_size_probe_of_a_hunt_gets_back_truncated_is_a_finding() {
    let store = twin("register").functions(&["read", "write"]);
    let place = store.store("  limits: { op-timeout: 30s }\nrecovery: 30s\nnodes: 1").place();
    place
        .typed("hunt store.yaml --set bugs=truncates --for 4m --speed 1x --jobs 1")
        .exits(1)
        .prints("truncated to 500 bytes");
}

#[test]
fn a_run_that_is_shorter_than_a_ttl_says_what_it_has_not_checked() {
    twin("lease, ttl: 60s").run().notes("not checked: whether a lease that nobody renews expires").exits(0);
}

#[test]
fn the_lease_of_a_step_gets_the_shortest_ttl_of_the_store_and_a_final_read() {
    let steps = [
        "get: { key: a-step }",
        "grant-lease: { key: a-step, value: 1, ttl: 1s, timeout: 30s, expect: ok }",
        &writes(10),
    ];
    let store = twin("lease, ttl: 10m").store("  limits: { ttl: 10m }").steps(&steps);
    store.clone().run().exits(0);
    store.bugs("forgets").run().exits(1).done.prints("a-step expired early").prints("the TTL is 600 s");
}

#[test]
fn a_ttl_that_is_too_short_to_promise_anything_gives_no_pass_to_keys_that_vanish() {
    // The whole run lies within one tick of this resolution.
    let store = twin("lease, ttl: 5m").store("  limits: { ttl-resolution: 5m }");
    store.bugs("forgets").run().exits(1).done.prints("Rounding does not explain that");
}

#[test]
fn try_allows_whole_seconds_and_names_a_lease_that_ends_early() {
    let store = |ttl: &str| {
        let limits = format!("  limits: {{ ttl: {ttl}, op-timeout: 30s }}\nrecovery: 30s");
        twin("lease").functions(&["read", "grant-lease", "renew-lease"]).store(&limits)
    };
    store("2s").habits("whole-seconds").tried().exits(0);
    // The lease is gone at the first read, so the test waits for no time to pass.
    store("12s").bugs("drops-short-leases").tried().exits(1).prints("a lease must not expire before its TTL");
}

#[test]
fn the_workload_finds_an_expired_key_that_is_back() {
    let store = twin("lease, ttl: 2s, renewed: 0").rate(40).steps(&[&writes(10), "wait: 2s", &writes(20)]);
    store.clone().run().exits(0);
    store.bugs("revives").run().exits(1).done.prints("came back after it had expired");
}
