//! The answers of `raftcheck ask` that need a run.

use serde_json::Value;

use crate::support::minimal_store::ask;
use crate::support::{Done, Place, finish, lacks_fuse, raftcheck, run_dirs};

#[test]
fn a_result_is_a_sentence_in_the_language_of_the_question() {
    let place = Place::new();
    let mut command = raftcheck(&[
        "ask",
        "还没等多数副本收到就先给客户端返回成功，行吗",
        "--cell",
        "local-append",
        "--out",
    ]);
    let done = finish(command.arg(place.out()))
        .exits(0)
        .prints("不安全  本地写入后就确认。")
        .prints("已确认的写丢了。")
        .prints("证据：")
        .prints("秒时确认。");
    assert!(!done.stdout.contains("Proof"), "{done}");
}

#[test]
fn a_write_that_was_only_read_is_not_called_acknowledged() {
    let place = Place::new();
    let mut command = raftcheck(&["ask", "apply-before-commit", "--lang", "en", "--cell", "append"]);
    finish(command.arg("--out").arg(place.out()))
        .exits(0)
        .prints("\nApplying an entry before it is committed is unsafe.")
        .prints("A write that a client had read is gone.");
}

#[test]
fn a_row_states_the_measured_outage() {
    let place = Place::new();
    let mut command = raftcheck(&["ask", "majority-down", "--cell", "writes-of-3-with-leader"]);
    let done = finish(command.args(["--lang", "en", "--out"]).arg(place.out()))
        .exits(0)
        .prints("No write succeeds (the experiment watched this for ")
        .prints("the longest gap is ");
    assert!(!done.stdout.contains("for at least"), "{done}");
}

fn first_row(done: &Done) -> Value {
    let document: Value = serde_json::from_str(&done.stdout).expect("one JSON document");
    document["questions"][0]["measured"]["rows"][0].clone()
}

#[test]
#[ignore = "slow: it makes many runs"]
fn a_broad_question_ends_with_what_its_rows_showed() {
    let place = Place::new();
    let arguments = ["can reads be stale", "--cell", "follower", "--set", "rule=read_mode=follower_local"];
    let done = finish(&mut ask(&place, &arguments)).exits(1).prints("Understood as: Can reads be stale?");
    let last = done.stdout.lines().last().unwrap();
    assert!(last.starts_with("Reads were stale when a follower was cut off;"), "{done}");
}

#[test]
fn a_node_without_fsync_is_unsafe_when_it_loses_power() {
    if lacks_fuse("a power loss") {
        return;
    }
    let place = Place::new();
    let arguments =
        ["single-node-durability", "--nodes", "1", "--set", "rule=fsync=never", "--format", "json"];
    let done = finish(&mut ask(&place, &arguments)).exits(1);
    let row = first_row(&done);
    assert_eq!(row["verdict"], "unsafe", "{done}");
    assert!(row["numbers"]["lost_writes"].as_u64().unwrap() > 0, "{done}");
    assert_eq!(row["without_fault"], serde_json::json!([]), "{done}");
    assert!(std::path::Path::new(row["page"].as_str().unwrap()).is_file(), "{done}");
}

#[test]
#[ignore = "slow: the control run must meet a stale read without a fault"]
fn local_reads_are_blamed_only_on_the_fault_that_makes_them_worse() {
    let place = Place::new();
    let row_of = |question| {
        first_row(
            &finish(&mut ask(&place, &[question, "--set", "rule=read_mode=follower_local", "--json"]))
                .exits(1),
        )
    };
    let lagging = row_of("read-lagging-follower");
    assert_eq!(lagging["verdict"], "unsafe", "{lagging}");
    assert_eq!(lagging["numbers"]["lost_writes"], 0, "{lagging}");
    let harmless = row_of("ghost-write");
    assert_eq!(harmless["violations"], serde_json::json!([]), "{harmless}");
    assert_eq!(harmless["without_fault"][0]["check"], "stale-read", "{harmless}");
    assert_eq!(run_dirs(&place.out().join("control")).len(), 1, "the second question reuses the control run");
}
