//! A store file changes the plan of a suite, or has the suite refused.

use crate::support::twin::{LEADER, twin};
use crate::support::{finish, raftcheck};

#[test]
fn a_step_grants_no_lease_beside_a_workload_that_would_misjudge_it() {
    let place = twin("register").steps(&["grant-lease: { key: k, value: 1, ttl: 2s }"]).place();
    place.typed("run suite.yaml").exits(64).complains("needs the workload `lease`");
}

#[test]
fn a_stated_failover_stretches_only_the_suites_that_ask_for_it() {
    let own =
        "duration: 2s\nfaults: { every: 500ms, mix: [{ partition: { shape: isolate-leader, for: 1s } }] }";
    let place = twin("echo").nodes(3).store(LEADER).store("failover: 20s").suite(own).place();
    let seconds = |suite: &str| -> Vec<u64> {
        let done = place.typed(&format!("run {suite} --store store.yaml --dry-run --format json")).exits(0);
        let planned: serde_json::Value = serde_json::from_str(&done.stdout).expect("JSON");
        let faults = planned["runs"][0]["plan"]["faults"].as_array().expect("faults").iter();
        faults.map(|fault| fault["for_ns"].as_u64().expect("a length") / 1_000_000_000).collect()
    };
    assert!(seconds("partition")[0] >= 30);
    assert_eq!(seconds("suite.yaml"), [1, 1]);
    place.write("copy.yaml", place.typed("list suites partition").stdout + "# This is mine.\n");
    assert!(seconds("copy.yaml")[0] >= 30);
}

#[test]
fn a_warning_of_a_store_file_is_printed_once_and_stops_nothing() {
    let place = twin("set").functions(&["add", "members"]).replace("[413, 421, 429]", "4xx").place();
    let done = place.typed("run suite.yaml ./suite.yaml --dry-run").exits(0);
    assert_eq!(done.stderr.matches("`failed: 4xx` can never fit").count(), 1, "{done}");
}

#[test]
fn a_step_is_refused_with_the_missing_key_or_with_the_reason_of_the_store_file() {
    let store = twin("echo").store("storage: { vote: { none: the vote is a record of the log } }");
    let place =
        store.steps(&["kill: n1", "lose-vote: n1", "flip-bits: { node: n1, file: '{snapshot}' }"]).place();
    place
        .typed("run suite.yaml")
        .exits(64)
        .complains("it has no vote file: the vote is a record of the log")
        .complains("`storage.snapshot`");
}

#[test]
fn another_store_gets_disks_that_behave_like_ext4() {
    let planned =
        finish(&mut raftcheck(&["run", "disk", "--store", "etcd-gateway", "--dry-run", "--format", "json"]));
    let planned = planned.exits(0).complains("`directories: strict` is left out");
    assert!(planned.stdout.contains("power-failure") && !planned.stdout.contains(r#""strict""#), "{planned}");
}

#[test]
fn clients_wait_as_long_as_those_of_maelstrom_unless_the_suite_says_otherwise() {
    const SUITE: &str = "version: 1\nname: short\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register, clients: 6 }\nduration: 3s\n";
    for (suite, exercise, entry, more, seconds) in [
        ("pause", "echo", "", "", 5),
        ("short.yaml", "echo", "", "", 5),
        ("short.yaml", "lin-kv", "", "", 1),
        ("short.yaml", "echo", ", op-timeout: 2s", "", 2),
        ("short.yaml", "echo", "", "recovery: 3s", 3),
    ] {
        let folder = tempfile::tempdir().expect("a folder");
        let store = format!("name: solution\nmaelstrom: {exercise}\nstart: /bin/true\n{more}");
        std::fs::write(folder.path().join("store.yaml"), store).expect("written");
        std::fs::write(
            folder.path().join("short.yaml"),
            SUITE.replace("clients: 6", &format!("clients: 6{entry}")),
        )
        .expect("written");
        let arguments = ["run", suite, "--store", "store.yaml", "--dry-run", "--format", "json"];
        let done = finish(raftcheck(&arguments).current_dir(folder.path()));
        done.exits(0).prints(&format!("\"op-timeout-ns\": {seconds}000000000"));
    }
}
