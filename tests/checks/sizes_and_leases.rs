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
fn a_step_grants_no_lease_beside_a_workload_that_would_misjudge_it() {
    let place = twin("register").steps(&["grant-lease: { key: k, value: 1, ttl: 2s }"]).place();
    finish(raftcheck(&["run", "suite.yaml"]).current_dir(place.path()))
        .exits(64)
        .complains("needs the workload `lease`");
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
