//! A pass needs evidence: runs on a small store with planted weaknesses that a careless run would not meet.

use serde_json::Value;

use crate::support::{self, Done, Place, finish, json, raftcheck, slot, verdict};

const STORE: &str = r#"name: pair
settings: { mode: [fixed, async, stuck, slow, wedged, dead, sluggish] }
start: python3 store.py {name} {address} "{others}" {data} {mode}
ready: { get: /status }
leader: { get: /status, value: /role, has: primary, term: /term }
recovery: 10s
client:
  port: 8000
  read: { get: "/kv/{key}", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
  failed: 421
"#;

fn place_with(store: &str) -> Place {
    let place = Place::new();
    place.write("store.py", include_str!("store.py"));
    place.write("pair.yaml", store);
    place
}

fn suite(nodes: u16, clients: u16, rest: &str) -> String {
    format!(
        "version: 1\nname: s\nsystem: {{ use: ./pair.yaml, nodes: {nodes} }}\n\
         workload: {{ kind: register, clients: {clients}, rate: 40/s, mix: {{ read: 1, write: 1 }} }}\nduration: 2s\n{rest}\n"
    )
}

/// The built-in `partition` on two nodes of the store.
fn partition(place: &Place, arguments: &[&str]) -> Done {
    let _slot = slot();
    let mut command =
        raftcheck(&["run", "partition", "--store", "pair.yaml", "--nodes", "2", "--out", "runs"]);
    finish(command.args(arguments).current_dir(place.path()))
}

#[test]
#[ignore = "slow"]
fn a_failover_that_takes_longer_than_the_cuts_of_the_suite_is_met_and_its_lost_writes_are_found() {
    let place = place_with(STORE);
    partition(&place, &["--set", "mode=async", "--speed", "2x"]).exits(1).complains("times as long");
    let judged = json(&place.out().join("partition/latest/verdict.json"));
    assert_eq!(verdict(&judged, "lost-commits"), "violated");
    assert!(judged["exercised"]["leader_changes"].as_u64() >= Some(1), "{judged:#}");
}

#[test]
#[ignore = "slow"]
fn a_suite_that_takes_the_leader_out_is_vacuous_without_a_new_one() {
    let place = place_with(&format!("{STORE}failover: 500ms\n"));
    let done = partition(&place, &["--speed", "4x"])
        .exits(4)
        .prints("0 leader changes")
        .prints("no other node ever took over");
    assert!(!done.stderr.contains("measuring"), "the file states the failover\n{done}");
}

#[test]
fn a_stated_failover_stretches_the_built_in_suites_only() {
    let place = place_with(&format!("{STORE}failover: 20s\n"));
    let lengths = |done: Done| -> Vec<u64> {
        let planned: Value = serde_json::from_str(&done.exits(0).stdout).expect("JSON");
        let faults = planned["runs"][0]["plan"]["faults"].as_array().expect("faults").iter();
        faults.map(|fault| fault["for_ns"].as_u64().expect("a length") / 1_000_000_000).collect()
    };
    assert!(lengths(partition(&place, &["--dry-run", "--format", "json"]))[0] >= 30);
    let own =
        suite(3, 3, "faults: { every: 500ms, mix: [{ partition: { shape: isolate-leader, for: 1s } }] }");
    let store = place.path().join("pair.yaml");
    let arguments = ["--store", store.to_str().expect("UTF-8"), "--dry-run", "--format", "json"];
    assert_eq!(lengths(place.run(&own, &arguments)), [1, 1]);
}

#[test]
fn a_declared_leader_that_is_never_seen_is_no_pass() {
    let place = place_with(&STORE.replace("has: primary", "has: master"));
    place.run(&suite(2, 2, ""), &[]).exits(4).prints("no node ever said that it leads").prints("master");
}

#[test]
fn a_leader_that_is_slow_to_say_so_is_seen() {
    let place = place_with(&STORE.replace("leader: { get: /status,", "leader: { get: /status?role,"));
    let long_timeout = suite(1, 1, "").replace("rate: 40/s", "rate: 40/s, op-timeout: 5s");
    place.run(&long_timeout, &["--set", "mode=sluggish"]).exits(0);
}

#[test]
fn a_fault_that_is_always_skipped_is_no_pass() {
    let place = place_with(STORE);
    let faults = "faults: { steps: [{ pause: { target: n1, for: 50ms } }, { wait: 300ms }, { kill: { target: follower } }] }";
    let done = place
        .run(&suite(1, 2, faults), &[])
        .exits(4)
        .prints("`kill` could never be installed: no free follower");
    done.prints("1 fault installed (pause), 1 skipped (kill: no free follower is known); 0 leader changes, 0 restarts");
    support::check(&place.only_run()).exits(4);
}

#[test]
#[ignore = "slow"]
fn a_node_that_serves_nothing_after_its_restart_is_named() {
    let place = place_with(STORE);
    let rest =
        "faults: { steps: [{ kill: { target: n3, for: 100ms } }] }\nchecks: [lost-commits]\nquiesce: 4s";
    // A backup may answer the final reads with an old value. That does not matter here.
    let stuck = place
        .run(&suite(3, 3, rest), &["--set", "mode=stuck"])
        .prints("1 restart")
        .prints("n3 still served nothing");
    assert!(!stuck.stdout.contains("n2 still"), "{stuck}");
    let refusing = place
        .run(&suite(3, 2, &rest.replace("4s", "30s")), &[])
        .exits(0)
        .prints("no client has read from n3");
    assert!(!refusing.stdout.contains("served nothing"), "the backups of this store never serve\n{refusing}");
}

#[test]
#[ignore = "slow"]
fn an_outage_is_confirmed_on_its_own_cluster() {
    let place = place_with(STORE);
    let cells = ["slow", "wedged", "dead"]
        .map(|mode| format!("{{ cell: {mode}, rules: {{ mode: {mode} }}, expect: safe }}"));
    let rest = format!(
        "faults: {{ steps: [{{ kill: {{ target: n1, for: 100ms }} }}] }}\nquiesce: 3s\nmatrix: [{}]",
        cells.join(", ")
    );
    let done = place.run(&suite(1, 2, &rest), &["--jobs", "3"]).exits(1);
    done.prints("Waiting helped").prints("but a restart of all nodes did").prints("Neither waiting");
    for (cell, end) in [("slow", "waiting"), ("wedged", "restart"), ("dead", "nothing")] {
        let run = place.out().join("s").join(cell).join("latest");
        assert_eq!(json(&run.join("run.json"))["outage"]["end"], end);
        let judged = json(&run.join("verdict.json"));
        assert_eq!([verdict(&judged, "recovers"), verdict(&judged, "nodes-stay-up")], ["violated", "holds"]);
    }
}

#[test]
fn of_two_leaders_without_terms_faults_steps_and_the_status_mean_the_same() {
    let place = place_with(&STORE.replace("value: /role, has: primary, term: /term", "has: role"));
    let events = place.run(
        &suite(2, 2, "faults: { steps: [{ pause: { target: leader, for: 50ms } }] }"),
        &["--format", "jsonl"],
    );
    let (before, _) = events.stdout.split_once("pause n1").unwrap_or_else(|| panic!("{events}"));
    assert!(
        before.rsplit("\"leader\":").next().is_some_and(|last| last.starts_with("\"n1 leads")),
        "{events}"
    );
    place
        .run(
            "version: 1\nname: s\nsystem: { use: ./pair.yaml, nodes: 2 }\nsteps: [{ wait: leader() = n1 }]\n",
            &[],
        )
        .exits(0);
}

#[test]
fn the_crash_of_a_side_process_is_a_note_unless_the_file_asks_for_more() {
    let crashing = STORE.replace(
        "start: python3",
        r#"start: sh -c 'python3 -c "import os; os.abort()"; exec "$@"' - python3"#,
    );
    let noted = place_with(&crashing).run(&suite(1, 1, ""), &[]).exits(0);
    noted.prints("note n1: its process `python3").prints("died by SIGABRT");
    let place = place_with(&format!("{crashing}crashes: violation\n"));
    place.run(&suite(1, 1, ""), &[]).exits(1).prints("violated: nodes-stay-up").prints("died by SIGABRT");
}
