//! Nothing that a store has printed or answered makes the judge, a report or the id of a finding panic.
//!
//! Each test replaces the store's part of a saved run, and takes the run through all of them.

use std::fs;
use std::path::Path;
use std::process::Command;

use events::{Details, Follower, TraceLines};
use report::timeline::{self, Focus, RunTimeline};
use report::{Style, terminal};
use rundir::crash_message;
use rundir::layout::RunDir;
use serde_json::{Value as Json, json};
use stores::system::NodeId;
use tempfile::TempDir;

/// A saved run in which n2 has crashed after an injected disk error.
const CRASHED: &str = "real-stores/runs/pysyncobj-empty-journal";

const LOGS: [&str; 8] = [
    "Traceback (most recent call last):\n  File \"/kv/node.py\", line 42, in load\n    state = log[0]\n    ^^^\nKeyError: 0\n",
    "panic: runtime error: index out of range [3]\n[signal SIGSEGV: code=0x1]\n\ngoroutine 7 [running]:\npanic({0x1, 0x2})\n\
     \t/go/src/runtime/panic.go:770 +0x132\nkv/wal.(*Log).open(0x1)\n\t/src/kv/wal/log.go:31 +0x1d\n",
    "thread 'main' panicked at src/log.rs:9:5:\nno entry 17\nstack backtrace:\n   0: kv::log::open\n             at ./src/log.rs:9:5\n",
    "2031-04-05 06:07:08,123 [main] ERROR Log - failed\njava.lang.RuntimeException: no start\n\tat com.acme.Log.open(Log.java:7)\n\
     Caused by: java.io.EOFException\n\tat java.base/java.io.In.read(In.java:3)\n",
    "TypeError: no log\n    at load (/a/kv.js:9:3)\nSystem.IO.IOException: full\n   at Kv.Log.Open(String p) in /a/Log.cs:line 9\n\
     ** exception error: bad argument\n  in function  kv_log:open/1 (src/kv_log.erl, line 9)\n",
    "kv: log.c:12: load: Assertion `size > 0' failed.\n==7==ERROR: AddressSanitizer: SEGV\n    #1 0x4f in load /a/log.c:9:3\n\
     ./kv(load+0x17d)[0x55]\n",
    "{\"level\":\"fatal\",\"caller\":\"/a/wal.go:9\",\"msg\":\"cannot open /run/nodes/n2/data/wal\",\"error\":\"errno 5\",\
     \"stacktrace\":\"Error: a\\n    at f (a.js:1:2)\"}\n",
    "12:M 05 Apr 2031 06:07:08.123 PM # \x1b[31m错误码: 17\x1b[0m after 5µs in \"0a1b-ff#\" at log.c:12\n",
];

fn unpacked(name: &str) -> TempDir {
    let (place, root) = (TempDir::new().unwrap(), Path::new(env!("CARGO_MANIFEST_DIR")));
    let archive = root.join(format!("{name}.tar.gz"));
    assert!(Command::new("tar").arg("xf").arg(archive).current_dir(&place).status().unwrap().success());
    place
}

fn write_lines(file: &Path, lines: impl Iterator<Item = Json>) {
    fs::write(file, String::from_iter(lines.map(|line| format!("{line}\n")))).unwrap();
}

fn judge_and_report(run: &Path) {
    let dir = RunDir::open(run).unwrap();
    let judgement = judge::look(&dir, &judge::JudgeLimits::default()).unwrap();
    for check in &judgement.judged.checks {
        let text = report::check_text(check);
        terminal::wrap(&util::printable::for_stream(&report::cut::lines(&text)), 60);
    }
    RunTimeline::read(&dir, &judgement).text(&Focus::default(), Style::Plain);
    timeline::draft(&dir, &judgement, None, None);
    report::html::write(&run.join("report.html"), &report::html::page_of_run(&dir, &judgement)).unwrap();
    let all = std::slice::from_ref(&judgement.judged);
    report::write_junit(&run.join("junit.xml"), all, &[], &[]).unwrap();
    report::ci::add_runs(&mut report::ci::summary(all[0].exit), all, all[0].exit);
    report::ci::annotation(&all[0], None);
    for cause in hunt::cause::of_run(&judgement) {
        assert!(!cause.id.is_empty() && cause.id.len() < 255, "an id names a file: {}", cause.id);
        cause.old_ids().for_each(drop);
    }
}

#[test]
fn no_log_of_a_crashed_node_panics() {
    let place = unpacked(CRASHED);
    let run = place.path();
    let record: Json = serde_json::from_slice(&fs::read(run.join("run.json")).unwrap()).unwrap();
    testkit::mutated::check(&LOGS, 1000, |bytes| {
        let text = String::from_utf8_lossy(bytes);
        let lines = Vec::from_iter(text.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned));
        let mut record = record.clone();
        let last = lines[lines.len().saturating_sub(12)..].iter().map(|line| format!("    {line}\n"));
        record["unexpected_exits"][0]["last"] = String::from_iter(last).into();
        record["unexpected_exits"][0]["words"] = crash_message::of(std::slice::from_ref(&lines)).into();
        fs::write(run.join("run.json"), record.to_string()).unwrap();
        fs::write(run.join("nodes/n2/stderr.log"), bytes).unwrap();
        for (node, end) in [("n1", "over "), ("n2", "end by itself, exit status: 1")] {
            let printed = lines.iter().take(200).map(|line| format!("   0.700000 {node} err {line}\n"));
            let timed = format!(
                "   0.200000 {node} start \n{}   1.280000 {node} {end}\n",
                String::from_iter(printed)
            );
            fs::write(run.join(format!("nodes/{node}/timed.log")), timed).unwrap();
        }
        let line = |text: &String| json!({ "t": 1, "node": 1, "line": { "finding": "sanitizer", "file": 1, "text": text } });
        write_lines(&run.join("events.jsonl"), lines.iter().take(3).map(line));
        judge_and_report(run);
    });
}

/// This is quick, so it can take each line for the crash message.
#[test]
fn no_stack_trace_or_crash_message_panics() {
    testkit::mutated::check(&LOGS, 4000, |bytes| {
        let text = String::from_utf8_lossy(bytes);
        let (lines, owned) = (Vec::from_iter(text.lines()), Vec::from_iter(text.lines().map(str::to_owned)));
        for at in 0..=lines.len().min(20) {
            rundir::stack::of_crash(&lines, at);
            rundir::stack::top_function(&lines, at);
        }
        let words = crash_message::of(std::slice::from_ref(&owned));
        if let Some(crash) = words.and_then(|words| crash_message::in_full(&owned, &words)) {
            judge::store_message::StoreMessage::from_line(Path::new("/run"), &crash.message);
        }
        for width in [0, 1, 7, 80] {
            terminal::wrap(&text, width);
            assert!(terminal::columns(&terminal::shorten(&text, width)) <= width);
        }
    });
}

#[test]
fn no_file_of_assertions_panics() {
    let place = unpacked(CRASHED);
    let sample = |kind: &str| {
        let assertion = json!({
            "assert_type": kind, "hit": true, "must_hit": true, "condition": false, "message": "term 7 has one leader",
            "location": { "file": "/src/raft.go", "begin_line": 31 }, "details": { "leaders": [1, 2] },
        });
        format!("{}\n", json!({ "antithesis_assert": assertion }))
    };
    testkit::mutated::check(&["always", "sometimes", "reachability"].map(sample), 600, |bytes| {
        fs::write(place.path().join("nodes/n1/assertions-1.jsonl"), bytes).unwrap();
        judge_and_report(place.path());
    });
}

#[test]
fn no_trace_panics() {
    let place = unpacked("tests/runs/stale");
    let trace = |node: &str| place.path().join(format!("nodes/{node}/trace.jsonl"));
    let rare = r#"{"t":474900000000,"n":"n1","term":1,"ev":"truncate","from":2}
{"t":474900000001,"n":"n1","term":1,"ev":"snapshot","state":"installed","index":9,"last_term":1}
{"t":474900000002,"n":"n1","term":2,"ev":"config","index":10,"state":"append","members":["n1","n4"],"outgoing":["n2"]}
"#;
    let own = fs::read_to_string(trace("n1")).unwrap();
    // A second leader of the term, whose name is wider than any column can be.
    let rival = json!({ "t": 475_900_000_000u64, "n": "x".repeat(70_000), "term": 1, "ev": "role", "role": "leader" });
    fs::write(trace("n1"), format!("{own}{rival}\n")).unwrap();
    judge_and_report(place.path());
    testkit::mutated::check(&[own.clone() + rare, own], 1000, |bytes| {
        // A run follows the same lines while they are written.
        let (mut lines, mut follower) =
            (TraceLines::new(NodeId(1), 0, 2, Details::Kept), Follower::default());
        for event in bytes.split(|byte| *byte == b'\n').filter_map(|line| lines.event(line)) {
            follower.follow(event).moment();
        }
        fs::write(trace("n1"), bytes).unwrap();
        judge_and_report(place.path());
    });
}

/// Each line is the answer to a read, the reason of a failed write, and the term and the commit index of a status.
#[test]
fn no_answer_or_status_in_a_report_panics() {
    let place = unpacked("real-stores/runs/pysyncobj-forgotten-term");
    testkit::mutated::check(
        &["1\n3\n2\n3\n1\n7\n", "[1,[2]]\n\"7 (64 bytes), truncated to 9 bytes\"\n503: no leader\n"],
        600,
        |bytes| {
            let text = String::from_utf8_lossy(bytes);
            let (mut history, mut reports) =
                (vec![json!({ "format": "raftcheck-history", "version": 1 })], Vec::new());
            for (at, line) in (0u64..20).zip(text.lines()) {
                let (t, number) = (1_000_000_000 + at * 1_000_000, line.parse::<u64>().ok());
                let value = serde_json::from_str::<Json>(line).unwrap_or_else(|_| line.into());
                history.extend([
                json!({ "t": t, "p": 0, "type": "invoke", "f": "write", "key": "k", "value": at }),
                json!({ "t": t + 1, "p": 0, "type": if at == 0 { "ok" } else { "fail" }, "f": "write", "key": "k", "value": at, "error": line }),
                json!({ "t": t + 2, "p": 0, "type": "invoke", "f": "read", "key": "k" }),
                json!({ "t": t + 3, "p": 0, "type": "ok", "f": "read", "key": "k", "value": value }),
            ]);
                let status = json!({ "role": if at % 2 == 0 { "leader" } else { "follower" }, "term": number, "commit": number });
                reports.push(json!({ "t": t, "node": at % 3 + 1, "life": [1, 0], "status": status }));
            }
            write_lines(&place.path().join("history.jsonl"), history.into_iter());
            write_lines(&place.path().join("events.jsonl"), reports.into_iter());
            judge_and_report(place.path());
        },
    );
}
