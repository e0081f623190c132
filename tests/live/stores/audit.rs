//! The audit, on replicas that differ although every answer of the leader is right.

use serde_json::{Value, json};

use crate::support::twin::{CAMPAIGN, LEADER, Twin, twin};
use crate::support::verdict;

const DIGEST: &str = "  digest: { post: /digest/all }";
/// The audit waits for a replica that lags until its time is over. In all other cases, that time only guards against a hang.
const SHORT: &str = "5s";
const GENEROUS: &str = "60s";

/// Three nodes with `read`, `write` and these functions.
fn store(functions: &[&str]) -> Twin {
    twin("register, mix: { read: 1, write: 1 }")
        .nodes(3)
        .rate(60)
        .op_timeout("30s")
        .functions(&[&["read", "write"], functions].concat())
}

fn with_local_reads() -> Twin {
    store(&["local-read"])
}

fn with_campaigns(store: Twin) -> Twin {
    store.store(LEADER).action(CAMPAIGN).habits("shares-log")
}

/// The audit writes its keys before the duration begins.
#[track_caller]
fn judged(store: Twin, within: &str, code: i32) -> Value {
    store.suite(&format!("duration: 100ms\naudit: {{ keys: 30, within: {within} }}")).run().exits(code).judged
}

#[track_caller]
pub(super) fn assert_violated(judged: &Value, words: &str) {
    assert_eq!(judged["headline"], "violated: audit");
    assert!(judged["checks"].to_string().contains(words), "{judged}");
}

#[test]
fn a_follower_that_keeps_deleted_keys_is_found_once_it_leads() {
    let judged = judged(with_campaigns(store(&["delete"])).bugs("keeps-deleted@n3"), GENEROUS, 1);
    assert_violated(&judged, "n3 still has the key audit-");
    assert_violated(&judged, ", acknowledged by n");
    let audited = json!({ "1": "as-leader", "2": "as-leader", "3": "as-leader" });
    assert_eq!(judged["exercised"]["audit"]["audited"], audited);
}

#[test]
fn a_replica_whose_hash_shard_lags_is_named_and_is_no_violation() {
    let judged = judged(with_local_reads().habits("lagging-shard@n3"), SHORT, 0);
    assert_eq!(verdict(&judged, "audit"), "holds");
    assert_eq!(judged["exercised"]["audit"]["audited"], json!({ "1": "local-read", "2": "local-read" }));
    assert_eq!(judged["exercised"]["audit"]["unaudited"], json!({ "3": "lags" }));
}

#[test]
fn a_hash_shard_may_not_lag_if_the_store_file_limits_that() {
    let limited = with_local_reads().habits("lagging-shard@n3").store("catch-up: 1s");
    assert_violated(&judged(limited, GENEROUS, 1), "longer than the store file allows with `catch-up`");
}

#[test]
fn a_follower_that_drops_half_of_the_writes_is_found_by_a_rewrite() {
    assert_violated(
        &judged(with_local_reads().bugs("drifts@n3/2"), GENEROUS, 1),
        "a new write of the same key",
    );
}

#[test]
fn a_follower_that_drops_all_writes_is_found_if_it_must_converge_or_can_lead() {
    let store = with_local_reads().bugs("drifts@n3");
    assert_violated(&judged(store.clone().store("converges: 1s"), GENEROUS, 1), "n3 lacks the key");
    assert_violated(&judged(with_campaigns(store), "8s", 1), "read as the leader");
}

#[test]
#[ignore = "slow: it waits for most of a minute"]
fn a_follower_that_forgets_a_removal_is_found() {
    let store = with_local_reads()
        .nodes(4)
        .clients(1)
        .rate(15)
        .by_name()
        .store(LEADER)
        .store("membership: { get: /members, value: /members }")
        .action("add-member: { post: /raft/add, body: '{target}', within: 60s }")
        .action("remove-member: { post: /raft/remove, body: '{target}', within: 60s }")
        .suite("audit: { keys: 10, rate: 5/s, reads: 10, within: 60s }");
    let removal =
        format!("wait: leader, remove-member: {{ target: n4, back: false }}{}", ", wait: write".repeat(25));
    store.clone().faults(&[&removal]).run().exits(0);
    let forgetful = store.bugs("forgets-removal@n2");
    forgetful.clone().faults(&[&removal]).run().done.exits(1).prints("n2 lists n4 as a voter");
    let disturbed = forgetful.faults(&["network: { target: n3, delay: 1ms }", &removal]).run();
    disturbed.done.exits(0).prints("not checked: whether the replicas remember the removal of a member");
}

#[test]
fn try_makes_local_reads_and_asks_for_digests() {
    let both = with_local_reads().store(DIGEST).habits("failover").tried().exits(0).prints("`catch-up`");
    both.prints("`local-read` shows a new write").prints("`digest` is the same at every node");
    let wrong = store(&[]).nodes(2).store("  digest: { get: /leader }");
    wrong.tried().exits(1).prints("`digest` differs between the nodes");
}

#[test]
fn a_lost_key_is_found_by_local_reads() {
    let store = with_local_reads().bugs("loses-first-keys@n3");
    assert_violated(&judged(store, GENEROUS, 1), "n3 lacks the key audit-");
}

#[test]
fn a_lost_key_is_found_by_digests() {
    let store = store(&["delete"]).store(DIGEST);
    let different = judged(store.clone().bugs("loses-first-keys@n3"), GENEROUS, 1);
    assert_violated(&different, "different digests");
    assert_eq!(different["exercised"]["audit"]["audited"]["3"], "digest");
    assert_eq!(judged(store, GENEROUS, 0)["exercised"]["audit"]["audited"]["3"], "digest");
}

#[test]
fn a_digest_that_fails_is_named() {
    let store = store(&[])
        .store("  digest: { get: /nowhere }")
        .suite("duration: 100ms\naudit: { pauses: 0, within: 60s }");
    let run = store.run().notes("`client.digest` failed at n1").exits(0);
    assert_eq!(run.judged["exercised"]["audit"]["unaudited"]["1"], "no-digest");
}

#[test]
fn replicas_must_agree_on_a_write_of_unknown_outcome() {
    let store = with_local_reads().store(LEADER).habits("unanswered-writes").bugs("skips-unanswered@n3");
    assert_violated(&judged(store, GENEROUS, 1), "n3 has nil in the key audit-");
}

#[test]
fn leaders_must_agree_on_a_delete_of_unknown_outcome() {
    let store = store(&["delete"]).store(LEADER).action(CAMPAIGN).habits("shares-log+unanswered-deletes");
    assert_violated(&judged(store.bugs("keeps-deleted@n3"), GENEROUS, 1), "must agree on it");
}

#[test]
fn a_write_of_unknown_outcome_may_await_a_read_repair_or_stay_partial_without_a_leader() {
    let repaired = with_local_reads().store(LEADER).habits("unanswered-writes+unanswered-writes-lag");
    let repaired = judged(repaired, GENEROUS, 0);
    assert!(repaired["exercised"]["audit"]["unknown_keys"].as_u64() > Some(0), "{repaired}");
    judged(with_local_reads().habits("unanswered-writes").bugs("skips-unanswered"), GENEROUS, 0);
}

#[test]
fn a_follower_that_lacks_a_member_is_found_although_it_answers_slowly() {
    let store = with_local_reads().store(LEADER).store("membership: { get: /members, value: /members }");
    let store = store.habits("slow-members@n2");
    judged(store.clone(), GENEROUS, 0);
    assert_violated(&judged(store.bugs("forgets-member@n2"), GENEROUS, 1), "n2 does not list n3");
}
