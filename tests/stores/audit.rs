//! The audit, on replicas that differ although every answer of the leader is right.

use std::fs;

use serde_json::{Value, json};

use crate::support::{self, Place, finish, raftcheck, slot, verdict};

const STORE: &str = r#"name: mirrors
settings:
  bug: [none, loses, keeps-deleted, stuck, hash-shard-lags, drops-half, drops-all-as-follower, forgets-removal]
start: /usr/bin/python3 mirrors.py {name} {address} {data} {count} {bug}
client:
  port: 8000
  read: { get: "/kv/{key}", missing: 404 }
  write: { post: "/put/{key}", body: "{value}" }
  delete: { post: "/delete/{key}" }
"#;
const LOCAL_READ: &str = "  local-read: { get: \"/local/{key}\", missing: 404 }\n";
const DIGEST: &str = "  digest: { get: /digest/ }\n";
const CAMPAIGN: &str = "leader: { get: /leader/, has: \"True\" }\nactions: { campaign: { post: /lead/ } }\n";

fn place(more_keys: &str) -> Place {
    let place = Place::new();
    place.write("mirrors.py", include_str!("mirrors.py"));
    place.write("mirrors.yaml", format!("{STORE}{more_keys}"));
    place
}

fn suite(nodes: u16, audit: &str) -> String {
    format!(
        "version: 1\nname: audited\nsystem: {{ use: ./mirrors.yaml, nodes: {nodes} }}\n\
         workload: {{ kind: register, clients: 3, rate: 60/s, op-timeout: 10s, mix: {{ read: 1, write: 1 }} }}\n\
         warm-up: 0s\nduration: 100ms\nquiesce: 20s\naudit: {{ {audit} }}\n"
    )
}

fn judged(more_keys: &str, audit: &str, bug: &str, code: i32) -> Value {
    let place = place(more_keys);
    place.run(&suite(3, audit), &["--set", &format!("bug={bug}"), "--seed", "1"]).exits(code);
    support::json(&place.only_run().join("verdict.json"))
}

fn assert_violated(judged: &Value, words: &str) {
    assert_eq!(judged["headline"], "violated: audit");
    assert!(judged["checks"].to_string().contains(words), "{judged}");
}

#[test]
fn a_follower_that_keeps_deleted_keys_is_found_once_it_leads() {
    let judged = judged(CAMPAIGN, "within: 30s", "keeps-deleted", 1);
    assert_violated(&judged, "n3 still has the key audit-");
    assert_violated(&judged, ", acknowledged by n");
    let audited = json!({ "1": "as-leader", "2": "as-leader", "3": "as-leader" });
    assert_eq!(judged["exercised"]["audit"]["audited"], audited);
}

#[test]
fn a_replica_that_lags_is_named_and_is_no_violation() {
    let judged = judged(LOCAL_READ, "within: 2s", "stuck", 0);
    assert_eq!(verdict(&judged, "audit"), "holds");
    assert_eq!(judged["exercised"]["audit"]["audited"], json!({ "1": "local-read", "2": "local-read" }));
    assert_eq!(judged["exercised"]["audit"]["unaudited"], json!({ "3": "lags" }));
}

#[test]
#[ignore = "slow"]
fn a_hash_shard_may_lag_unless_the_store_file_limits_that() {
    let unlimited = judged(LOCAL_READ, "keys: 40, within: 2s", "hash-shard-lags", 0);
    assert_eq!(unlimited["exercised"]["audit"]["unaudited"], json!({ "3": "lags" }));
    let limited =
        judged(&format!("{LOCAL_READ}catch-up: 1s\n"), "keys: 40, within: 30s", "hash-shard-lags", 1);
    assert_violated(&limited, "longer than the store file allows with `catch-up`");
}

#[test]
#[ignore = "slow"]
fn a_follower_that_drops_more_writes_is_still_found() {
    assert_violated(&judged(LOCAL_READ, "within: 30s", "drops-half", 1), "a new write of the same key");
    let converges = format!("{LOCAL_READ}converges: 1s\n");
    assert_violated(&judged(&converges, "within: 30s", "drops-all-as-follower", 1), "n3 has lost the key");
    let can_lead = format!("{LOCAL_READ}{CAMPAIGN}");
    assert_violated(&judged(&can_lead, "within: 5s", "drops-all-as-follower", 1), "read as the leader");
}

#[test]
#[ignore = "slow"]
fn a_follower_that_forgets_a_removal_is_found() {
    let keys = format!(
        "{LOCAL_READ}leader: {{ get: /leader/, has: \"True\" }}\nmembership: {{ get: /members/ }}\n\
         actions: {{ remove-member: {{ post: \"/remove/{{target}}\" }}, add-member: {{ post: \"/add/{{target}}\" }} }}\n"
    );
    let writes = ["wait: write"; 30].join(", ");
    let faults = format!(
        "faults: {{ within: 30s, steps: [wait: write, remove-member: {{ target: n4, back: false }}, {writes}] }}\n"
    );
    let suite = suite(4, "within: 30s").replace("duration: 100ms", "duration: 60s") + &faults;
    place(&keys).run(&suite, &["--seed", "1"]).exits(0);
    let forgetful = place(&keys).run(&suite, &["--set", "bug=forgets-removal", "--seed", "1"]);
    forgetful.exits(1).prints("n2 lists n4 as a voter");
    let disturbed = suite.replace("steps: [", "steps: [network: { target: n3, delay: 1ms }, ");
    let unproven = place(&keys).run(&disturbed, &["--set", "bug=forgets-removal", "--seed", "1"]);
    unproven.exits(0).prints("not checked: whether the replicas remember the removal of a member");
}

#[test]
#[ignore = "slow"]
fn try_makes_local_reads_and_asks_for_digests() {
    let tried = |keys: &str| {
        let place = place(keys);
        let _slot = slot();
        finish(raftcheck(&["try", "mirrors.yaml"]).current_dir(place.path()))
    };
    let both = tried(&format!("{LOCAL_READ}{DIGEST}"));
    let both = both.prints("`catch-up`");
    both.exits(0).prints("`local-read` shows a new write").prints("`digest` is the same at every node");

    tried("  digest: { get: /leader/ }\n").exits(1).prints("`digest` differs between the nodes");
}

#[test]
#[ignore = "slow"]
fn a_lost_key_is_found_by_local_reads_and_by_digests() {
    assert_violated(&judged(LOCAL_READ, "within: 30s", "loses", 1), "n3 has lost the key audit-");
    assert_violated(&judged(DIGEST, "within: 30s", "loses", 1), "different digests");
    assert_eq!(judged(DIGEST, "within: 30s", "none", 0)["exercised"]["audit"]["audited"]["3"], "digest");
}

#[test]
#[ignore = "slow"]
fn a_run_from_earlier_files_knows_their_keys_and_is_replayed_without_them() {
    let place = place("");
    let folder = place.path().join("saved");
    fs::create_dir_all(folder.join("n1")).unwrap();
    // The files have a key of the workload, and lack a key that their record knows.
    fs::write(folder.join("n1/log"), "[\"put\", \"r0-0\", \"5\"]\n").unwrap();
    let mut record = rundir::audit::AuditRecord { next_key: 2, ..rundir::audit::AuditRecord::new(1) };
    let written =
        rundir::audit::KnownKey { change: rundir::audit::Change::Write, start: 1, end: 2, node: None };
    // The first inherited key is deleted.
    record.keys.extend([(0, written), (1, written)]);
    record.earlier_faults.insert("power-failure".to_owned(), "a power failure".to_owned());
    record.write(&folder).unwrap();

    place.run(&suite(1, "within: 30s, from: saved"), &["--seed", "1"]).exits(1);
    let run = place.only_run();
    let judged = support::json(&run.join("verdict.json"));
    assert_violated(&judged, "n1 has lost the key audit-1, whose write was acknowledged in an earlier run");
    assert_eq!(judged["exercised"]["audit"]["earlier_runs"], 1);
    assert_eq!(judged["exercised"]["audit"]["earlier_faults"], json!({ "power-failure": "a power failure" }));

    fs::remove_dir_all(folder).unwrap();
    let _slot = slot();
    let replay = finish(raftcheck(&["replay", "--runs", "1"]).arg(run).current_dir(place.path()));
    replay.exits(1).prints("`audit` was violated again in 1 of 1 runs");
}
