//! Which nodes have to serve after the healing is measured, and never inferred from what a node once did.

use super::{MEMBERSHIP, store};
use crate::support::twin::{CAMPAIGN, Finished, LEADER, Twin, twin, writes};

/// n1 leads at first, and n2 in the end.
const HANDOVER: [&str; 2] = ["campaign: { target: n2 }", "wait: 1s"];

/// A store file that does not say who leads.
fn without_leader() -> Twin {
    twin("register, keys: 1, mix: { read: 1, write: 1 }").rate(20).nodes(3).suite("quiesce: 5s")
}

fn quiet_leader(store: Twin) -> Twin {
    store.habits("quiet-leader+shares-log").action(CAMPAIGN)
}

#[test]
fn nodes_that_led_in_turn_during_the_warm_up_need_not_serve_as_followers() {
    let store = store().nodes(3).replace("failed: [", "failed: [307, ");
    let store = store.habits("redirects+shares-log+takes-over@n2:3+takes-over@n3:7");
    let run = store.faults(&["pause: { target: n1, for: 100ms }", "wait: healed"]).run().exits(0);
    assert!(!run.done.stdout.contains("served nothing"), "{}", run.done);
}

#[test]
fn a_refusal_may_move_with_the_leadership() {
    quiet_leader(without_leader()).faults(&HANDOVER).run().exits(0).notes("only 2 of 3 nodes served reads");
}

#[test]
fn a_follower_that_refuses_beside_a_quiet_leader_has_not_come_back() {
    let store = quiet_leader(store().nodes(3)).bugs("serves-once");
    let run = store.faults(&["kill: { target: n3, for: 100ms }", "wait: healed"]).run().exits(1);
    run.done.prints(" n3 did not recover").prints("2 nodes served them at one instant, and now only 1");
}

#[test]
fn two_followers_that_refuse_have_not_come_back_although_only_the_leader_serves() {
    let kills = ["kill: { target: n2, for: 100ms }", "wait: healed", "kill: { target: n3, for: 100ms }"];
    let run = store().nodes(3).bugs("serves-once").faults(&[&kills[..], &["wait: healed"]].concat()).run();
    run.done.exits(1).prints("n2 n3 did not recover");
}

/// The limit on clients keeps raftcheck from counting before the faults.
fn uncounted(store: Twin) -> Twin {
    store.store("  limits: { clients: 3 }")
}

#[test]
fn without_a_count_a_pause_shows_that_a_refusal_belongs_to_the_leader() {
    let store = without_leader().habits("quiet-leader+shares-log+failover").action(CAMPAIGN);
    let steps = [&*writes(5), "get: { key: k, at: n2 }", "campaign: n2", &writes(5)];
    uncounted(store).steps(&steps).run().exits(0);
}

#[test]
#[ignore = "slow: it waits for most of a minute"]
fn without_a_count_a_node_that_refuses_in_every_role_has_not_come_back() {
    let steps = [&*writes(5), "get: { key: k, at: n3 }", "kill: n3"];
    let run =
        uncounted(without_leader().habits("failover+shares-log").bugs("serves-once")).steps(&steps).run();
    run.done
        .exits(1)
        .prints("n3 did not recover")
        .prints("Pauses that change the roles of the nodes did not")
        .prints("A restart did not help");
}

/// The scenario restarts n3 before any call, so nothing is counted.
fn restart_at_once(store: Twin) -> Finished {
    store.nodes(3).steps(&["kill: n3", &writes(5), "get: { key: k, at: n1 }"]).run()
}

#[test]
fn without_a_count_a_node_that_never_serves_is_reported_as_not_checked() {
    let run = restart_at_once(store().bugs("serves-once")).exits(0);
    let run = run.notes("not checked: whether n3 came back").notes("A `warm-up` lets raftcheck count");
    run.place.typed("report runs").exits(0);
    let overview = std::fs::read_to_string(run.place.out().join("index.html")).unwrap();
    assert!(overview.contains("1 run: not checked: whether n3 came back"), "{overview}");
}

#[test]
fn without_a_count_nodes_that_serve_need_no_note() {
    // With local reads, the answer of n3 does not depend on how soon it finds the leader. They may be stale.
    let run = restart_at_once(store().habits("local-reads").suite("checks: [lost-commits]")).exits(0);
    assert!(!run.done.stdout.contains("not checked: whether n"), "{}", run.done);
}

#[test]
fn followers_need_no_note_if_only_the_leader_served_before_the_faults() {
    let store = store().nodes(3).replace("failed: [", "failed: [307, ").habits("redirects");
    let run = store.faults(&["kill: { target: n3, for: 100ms }", "wait: healed"]).run().exits(0);
    assert!(!run.done.stdout.contains("not checked: whether n"), "{}", run.done);
}

/// Each node takes a write, and then n3 is restarted.
fn restarted_writer(store: Twin) -> Finished {
    let writes_at =
        ["n1", "n2", "n3"].map(|node| format!("put: {{ key: of-{node}, value: 1, at: {node}, expect: ok }}"));
    store.nodes(3).steps(&[&writes(5), &writes_at.join(", "), "kill: n3"]).run()
}

#[test]
#[ignore = "slow: it waits for most of a minute"]
fn a_follower_that_no_longer_passes_writes_on_has_not_come_back() {
    let run = restarted_writer(store().habits("failover+shares-log").bugs("forwards-once"));
    run.done.exits(1).prints("it fails writes that other nodes serve");
}

#[test]
fn a_follower_that_takes_writes_in_the_place_of_another_one_has_come_back() {
    restarted_writer(store().habits("spare-writer")).exits(0);
}

#[test]
#[ignore = "slow: it waits for most of a minute"]
fn a_node_that_takes_writes_in_the_place_of_another_one_is_in_doubt_if_the_leader_is_unknown() {
    restarted_writer(without_leader().habits("spare-writer"))
        .done
        .exits(2)
        .prints("its role may explain that");
}

#[test]
#[ignore = "slow: it waits for most of a minute"]
fn followers_that_have_all_stopped_passing_writes_on_have_not_come_back() {
    let store = store().nodes(3).habits("shares-log").bugs("forwards-once").suite("warm-up: 4s");
    let kills = ["kill: { target: n2, for: 100ms }", "wait: healed", "kill: { target: n3, for: 100ms }"];
    let run = store.faults(&[&kills[..], &["wait: healed"]].concat()).run();
    run.done.exits(1).prints("it took writes beside n1 before the faults");
}

#[test]
fn a_node_that_has_never_taken_a_write_gets_only_a_note_for_refusing_one() {
    let store = store().nodes(3).clients(1).bugs("forwards-once");
    let run = store.faults(&["wait: 1s", "kill: { target: n3, for: 100ms }", "wait: healed"]).run();
    run.exits(0).notes("it may be a read-only replica");
}

fn long_absence(store: Twin) -> Twin {
    let is_removed = r#"wait: 'event(n1, log, has = "has removed")'"#;
    let steps = [&*writes(5), "get: { key: k, at: n3 }", "kill: n3", is_removed];
    store.nodes(3).habits("removes-dead:5").store(MEMBERSHIP).steps(&steps)
}

#[test]
fn a_member_that_the_store_has_removed_need_not_come_back_or_catch_up() {
    let store = store().store("status: { get: /status, commit: /commit }");
    long_absence(store).run().exits(0).notes("the store has removed n3 by itself");
}

#[test]
fn a_member_that_the_store_has_removed_may_exit() {
    let store = store().before_start("test -e $DATA/vote && exit 3");
    long_absence(store).run().exits(0).notes("after the store had removed it from its members");
}

#[test]
fn a_removal_after_the_healing_does_not_excuse_a_node_that_hangs() {
    let store = store().nodes(3).habits("removes-dead:40").bugs("hangs-at-restart").store(MEMBERSHIP);
    let run = store.replace("startup: 60s", "startup: 15s").steps(&[&writes(5), "kill: n3"]).run();
    run.done.exits(2).prints("n3 was in the last list of members before the healing");
}

#[test]
fn a_member_that_the_store_still_lists_may_not_exit() {
    let store = store().nodes(3).store(MEMBERSHIP).bugs("exits");
    let run = store.steps(&["wait: write", "break: n3", "wait: exited(n3)"]).run();
    run.done.exits(1).prints("violated: nodes-stay-up");
}

/// After its restart, n3 takes no entries, but is ready and passes calls on.
fn stuck_follower(store: Twin) -> Twin {
    let steps = ["kill: { target: n3, for: 100ms }", "wait: healed", "wait: write"];
    store.nodes(3).bugs("stays-behind@n3").faults(&steps)
}

#[test]
#[ignore = "slow: it waits for most of a minute"]
fn a_replica_that_lags_and_completes_no_majority_has_not_come_back() {
    let run = stuck_follower(store().suite("audit: { keys: 5, within: 3s }")).run().exits(1);
    run.done.prints("n3 did not recover").prints("With n2 in its place, one did");
}

#[test]
#[ignore = "slow: it waits for most of a minute"]
fn a_node_that_completes_no_majority_is_accused_only_if_it_is_known_to_vote() {
    let listed = std::thread::spawn(|| stuck_follower(store().store(MEMBERSHIP)).run());
    stuck_follower(store()).run().exits(0).notes("If n3 is a voter with data, it has not recovered");
    listed.join().expect("a run").done.exits(1).prints("it is listed as a voter");
}

#[test]
#[ignore = "slow: it waits for most of a minute"]
fn an_arbiter_need_not_complete_a_majority() {
    let store = stuck_follower(store().habits("busy@n3").store(MEMBERSHIP));
    store.run().exits(0).notes("If n3 is a voter with data");
}

#[test]
fn a_recovery_that_only_misses_the_default_time_is_no_violation() {
    let store = twin("register, keys: 1, mix: { write: 1 }").rate(20).store(LEADER);
    // The first read is a final one.
    let store = store.habits("late-writes").without_quiesce();
    let run = store.steps(&[&writes(5), "kill: n1", "start: n1"]).run().exits(2);
    run.done.prints("That limit is only a default");
}
