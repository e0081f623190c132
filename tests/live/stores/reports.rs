//! The checks of logs, status and assertions, and the roles, services and actions of a store file, on a correct store. `checks/rows.rs` has their bugs.

use serde_json::Value;

use crate::support::twin::{Finished, REPORTS, Twin, twin, writes};
use crate::support::{json_lines, verdict};

const START: &str = "start: /usr/bin/python3 -B -S node.py";

/// Each start begins with a lower term and another vote than the one before ended with. A correct node may do that.
fn store(more_habits: &str) -> Twin {
    twin("echo")
        .nodes(3)
        .rate(60)
        .functions(&["echo"])
        .habits(&format!("unsaved-votes+{more_habits}"))
        .store(&REPORTS.replace("store.log", "start-*.log"))
        .action(r#"mark: { at: leader, post: "/mark/{target}", undo: { post: "/mark/undone-{target}" } }"#)
}

fn violated(judged: &Value) -> Vec<&str> {
    let names = judged["checks"].as_array().unwrap().iter().map(|check| check["name"].as_str().unwrap());
    names.filter(|name| verdict(judged, name) == "violated").collect()
}

#[test]
fn what_a_node_forgets_with_its_process_is_no_violation() {
    let lose =
        if crate::support::lacks_fuse("log files on a disk that fails") { "kill" } else { "power-loss" };
    let steps = [
        "wait: commit(n2) > 1",
        &format!("{lose}: n2"),
        "start: n2",
        "wait: leader",
        &writes(10),
        "wait: commit(n2) > 10",
    ];
    let Finished { place, done, judged } = store("none").steps(&steps).run().exits(0);
    for check in [
        "election-safety",
        "vote-once",
        "term-monotonic",
        "commit-monotonic",
        "commit-advances",
        "never",
        "assertions",
    ] {
        assert_eq!(verdict(&judged, check), "holds", "{check}");
    }
    let of_second_start = |report: &&Value| {
        report["node"] == 2 && report["life"][0] == 2 && report["line"]["text"] == "in term 1"
    };
    assert_eq!(json_lines(&place.only_run().join("events.jsonl")).iter().filter(of_second_start).count(), 1);
    done.prints("BUG: this line only looks like trouble").prints("never reached: \"a snapshot is sent\"");
}

#[test]
fn a_service_is_restarted_as_its_file_says() {
    let crashed = |restart: &str, last_step: &str| {
        let services = format!("services:\n  side: sleep 1000\n  db:\n    {START}\n    restart: {restart}");
        store("none")
            .replace(START, &services)
            .bugs("exits")
            .steps(&["wait: leader", "break: n2", last_step])
            .run()
    };
    let restarted = crashed("always", r#"wait: 'event(n2, log, has = "is started again")'"#).exits(0);
    assert_eq!(verdict(&restarted.judged, "term-monotonic"), "holds");
    restarted.done.prints("the service db ended (exit status: 0), and is started again");
    assert_eq!(violated(&crashed("never", "wait: not running(n2)").exits(1).judged), ["nodes-stay-up"]);
}

#[test]
fn faults_and_actions_stay_within_a_role() {
    let store = store("none")
        .store("roles:\n  front: { nodes: 3 }\n  back: { nodes: 8, start: sleep 1000 }")
        .replace("port: 8000", "port: 8000\n  role: front");
    let steps = [
        "wait: leader",
        "action: { name: mark, target: n3, for: 1s }",
        "pause: { role: back, target: majority, for: 1s }",
        "partition: { shape: isolate-leader, for: 1s }",
    ];
    let place = store
        .nodes(11)
        .clients(1)
        .suite("checks: [echoes]")
        .faults(&steps)
        .keeping_data()
        .run()
        .exits(0)
        .place;
    let run = place.only_run();
    let ledger = std::fs::read_to_string(run.join("faults.jsonl")).unwrap();
    let lines = json_lines(&run.join("faults.jsonl"));
    let what = |fault: &str| {
        lines.iter().find(|line| line["fault"] == fault).unwrap_or_else(|| panic!("{ledger}"))["what"]
            .as_str()
            .unwrap()
    };
    let paused: Vec<u16> =
        what("pause").split(' ').filter_map(|word| word.strip_prefix('n')?.parse().ok()).collect();
    assert!(paused.len() == 5 && paused.iter().all(|node| (4..=11).contains(node)), "{ledger}");
    assert!(ledger.contains("20 links"), "n1 is cut off from all ten others: {ledger}");
    assert!(["n3", "undone-n3"].iter().all(|mark| run.join("nodes/n1/data").join(mark).exists()), "{ledger}");
}

#[test]
fn try_shows_status_and_logs_and_names_what_does_not_fit() {
    store("failover")
        .tried()
        .exits(0)
        .prints("n2: term ")
        .prints(", commit ")
        .prints("4 vote")
        .prints("mark of n");
    store("none")
        .nodes(1)
        .replace("commit: /commit", "commit: /index")
        .tried()
        .exits(1)
        .prints("`status` finds no `commit` at any node");
}
