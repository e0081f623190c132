//! Planned stops and new addresses. `checks/rows.rs` has a node that exits with an error code after SIGTERM.

use crate::support::json;
use crate::support::twin::twin;

#[test]
fn a_node_that_ignores_sigterm_is_killed_and_has_not_crashed() {
    let stop = "stop: { target: n1, limit: none, grace: 100ms, then: kill, for: 10ms }";
    let run = twin("echo").habits("ignores-sigterm").faults(&[stop]).run().exits(0);
    let faults = std::fs::read_to_string(run.place.only_run().join("faults.jsonl")).unwrap();
    assert!(faults.contains("n1 had to be killed"), "{faults}");
    let record = json(&run.place.only_run().join("run.json"));
    assert!(record["first_kill_after_sigterm"].is_u64(), "{record}");
}

#[test]
fn a_peer_finds_a_moved_node_only_if_it_resolves_the_name_again() {
    let fault = "{ fault: { change-address: { target: n2, limit: none } }, label: moved }";
    let moves = format!("{{ repeat: 2, do: [{fault}, heal: moved, wait: ready(n2)] }}");
    // The leader n1 commits nothing without n2.
    for (bugs, outcome) in
        [("none", "timeout: 60s, expect: ok"), ("resolves-once", "timeout: 4s, expect: unknown")]
    {
        let put = format!("put: {{ at: n1, key: k, value: 1, {outcome} }}");
        let store = twin("register, mix: { read: 1, write: 1 }").nodes(2).rate(40).by_name().bugs(bugs);
        store.steps(&["wait: write", &moves, &put, "restart: n1"]).run().exits(0);
    }
}
