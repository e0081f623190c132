//! The table of cases: the limitations of a run, and its result without a violation, with a crash, and with a wrong answer.

use checker::verdict::Verdict;
use rundir::exits::NodeExit;
use serde_json::{Value, json};
use suite::CheckUse;
use util::exit::Exit::{self, AsExpected, Differs, Inconclusive, Unavailable, Vacuous};

use super::*;
use crate::{Exercised, JudgeLimits, Judged, RecordedRun, again, processes, reported};

/// The results of the three runs. The crash comes at the time 200.
fn judged(limitations: &[&Value]) -> [Judged; 3] {
    let crash = json!({ "node": "n1", "at": 200, "status": "exit status: 1", "last": "", "facts": {} });
    let crash: NodeExit = serde_json::from_value(crash).unwrap();
    [(None, false), (Some(crash), false), (None, true)].map(|(crash, is_wrong)| {
        let out = tempfile::tempdir().unwrap();
        let dir = crate::tests::run(out.path(), 5, is_wrong);
        let record = RunRecord {
            recovered_after: Some(1),
            exits: Vec::from_iter(crash),
            limitations: serde_json::from_value(json!(limitations)).unwrap(),
            ..dir.record().unwrap()
        };
        dir.write_record(&record).unwrap();
        again(&dir, &JudgeLimits::default()).unwrap().judged
    })
}

/// Each of the three runs gets an exit code, and either shows the `text` in its headline or remarks, or does not.
fn assert_row(limitations: &[&Value], text: &str, results: [(Exit, bool); 3]) {
    let judged = judged(limitations).map(|judged| {
        assert_eq!(judged.first_violation.is_some(), judged.exit == Differs, "{limitations:?}");
        (judged.exit, judged.remarks, judged.headline)
    });
    let found = judged.each_ref().map(|(exit, remarks, headline)| {
        (*exit, remarks.iter().chain([headline]).any(|line| line.contains(text)))
    });
    assert_eq!(found, results, "{limitations:?}: {judged:#?}");
}

const UNCHANGED: [(Exit, bool); 3] = [(AsExpected, false), (Differs, false), (Differs, false)];
const REMARK: [(Exit, bool); 3] = [(AsExpected, true), (Differs, true), (Differs, true)];
const VOIDS_ALL: [(Exit, bool); 3] = [(Inconclusive, true); 3];
const VOIDS_CRASH: [(Exit, bool); 3] = [(AsExpected, false), (Inconclusive, true), (Differs, false)];
const NO_PASS: [(Exit, bool); 3] = [(Vacuous, true), (Differs, false), (Differs, false)];

fn disk(kind: &str) -> Value {
    json!({ "kind": kind, "node": 1, "bytes": 1 << 30 })
}

fn data(kind: &str) -> Value {
    json!({ "kind": kind, "node": 1, "paths": ["/var/kv"] })
}

fn interruptible(has_logged_eintr: bool) -> Value {
    json!({ "kind": "interruptible-node", "node": 1, "has_logged_eintr": has_logged_eintr })
}

fn host_disk(free: u64, had_room_at: u64) -> Value {
    json!({
        "kind": "low-host-disk", "place": "the run directory", "supply": "bytes", "free": free, "total": 1 << 29,
        "had_room_at": had_room_at,
    })
}

fn overload() -> Value {
    json!({ "kind": "overload", "delayed_ns": 9, "running_ns": 1 })
}

fn breakpoint() -> Value {
    json!({ "kind": "breakpoint", "why": "n1 died at a breakpoint" })
}

#[test]
fn each_kind_of_limitation_has_its_effect() {
    let only_crash_has_remark = [(AsExpected, false), (Differs, true), (Differs, false)];
    for (limitation, text, results) in [
        (
            json!({ "kind": "unscaled-time", "why": "n1 uses a timer" }),
            "uses a timer",
            [(Unavailable, true); 3],
        ),
        (breakpoint(), "at a breakpoint", VOIDS_ALL),
        (disk("filled-disk"), "n1 has filled its simulated disk of 1GiB", VOIDS_ALL),
        (
            json!({ "kind": "filled-layer", "node": 1, "bytes": 1 << 28, "culprit": { "file": "/tmp/spill" } }),
            "n1 has filled its layer of 256MiB in memory, with /tmp/spill. Raise `layer-size`",
            VOIDS_ALL,
        ),
        (
            json!({ "kind": "unshared-file", "invariant": "total", "path": "/tmp/sent" }),
            "`total` looks for /tmp/sent",
            [(Inconclusive, true), (Differs, false), (Differs, false)],
        ),
        (overload(), "overloaded", [(Inconclusive, true), (Inconclusive, true), (Differs, false)]),
        (disk("nearly-filled-disk"), "simulated disk", VOIDS_CRASH),
        (interruptible(true), "has logged EINTR", VOIDS_CRASH),
        (interruptible(false), "without the tracer", only_crash_has_remark),
        (host_disk(0, 100), "the run directory", VOIDS_CRASH),
        (host_disk(0, 300), "the run directory", UNCHANGED),
        (host_disk(200 << 20, 100), "the run directory", UNCHANGED),
        (data("unreached-data"), "keeps data outside", NO_PASS),
        (json!({ "kind": "unused-disks" }), "changed no data", NO_PASS),
        (data("possibly-unreached-data"), "whether n1 keeps data in /var/kv", REMARK),
        (json!({ "kind": "unknown-reach" }), "whether the disk faults reached", REMARK),
        (json!({ "kind": "skipped-logs", "bytes": 1_000_001 }), "skipped 2 MB", REMARK),
        (json!({ "kind": "untraced-process" }), "could not be traced", UNCHANGED),
        (json!({ "kind": "stalls-in-stripped-file" }), "exported", UNCHANGED),
    ] {
        assert_row(&[&limitation], text, results);
    }
}

#[test]
fn a_check_cannot_hold_if_raftcheck_could_not_see_all_that_it_judges() {
    let store = "name: kv\nstart: kv {address} {data}\ncrashes: violation\nclient:\n  port: 8000\n  \
                 read: { get: '/{key}', missing: 404 }\n  write: { put: '/{key}', body: '{value}' }\n";
    let mut suite = crate::tests::plan().suite;
    suite.system.described =
        Some(Box::new(suite::read_store("kv.yaml", store.as_bytes(), "/".as_ref()).unwrap()));
    let never = CheckUse { check: "never".to_owned(), ..suite.checks[0].clone() };
    let out = tempfile::tempdir().unwrap();
    let dir = crate::tests::run(out.path(), 5, false);
    for (limitations, holds) in [
        (vec![], [true, true]),
        (vec![Limitation::UntracedProcess], [false, true]),
        (vec![Limitation::SkippedLogs { bytes: 1 }], [true, false]),
    ] {
        let record = RunRecord { log_lines: 9, limitations: limitations.clone(), ..RunRecord::empty() };
        let of_exits = processes::stay_up(&suite, &record);
        let recorded = RecordedRun { record: Some(record), ..RecordedRun::default() };
        let of_logs = reported::verdict(&never, &suite.system.facts(), &dir, &recorded).unwrap();
        let found = [of_exits, of_logs].map(|verdict| matches!(verdict, Verdict::Holds(_)));
        assert_eq!(found, holds, "{limitations:?}");
    }
}

#[test]
fn stalls_in_a_stripped_file_have_reached_only_its_exports() {
    let level = |limitations| {
        let stalled_places = [("serve".to_owned(), 1)].into();
        let record = Some(RunRecord { stalled_places, limitations, ..RunRecord::empty() });
        let recorded = RecordedRun { record, ..RecordedRun::default() };
        json!(Exercised::new(&crate::tests::plan(), &recorded, &[]).symbol_level)
    };
    assert_eq!([level(Vec::new()), level(vec![Limitation::StallsInStrippedFile])], ["symbols", "exports"]);
}

#[test]
fn of_two_limitations_the_more_certain_one_gives_the_reason() {
    let (filled, unreached) = (disk("filled-disk"), data("unreached-data"));
    assert_row(&[&breakpoint(), &filled], "simulated disk", VOIDS_ALL);
    let unless_wrong = [(Inconclusive, true), (Inconclusive, true), (Inconclusive, false)];
    assert_row(&[&filled, &overload()], "overloaded", unless_wrong);
    assert_row(&[&interruptible(true), &host_disk(0, 100)], "the run directory", VOIDS_CRASH);
    assert_row(&[&json!({ "kind": "unused-disks" }), &unreached], "keeps data outside", NO_PASS);
    let without_remark = NO_PASS.map(|(exit, _)| (exit, false));
    assert_row(&[&data("possibly-unreached-data"), &unreached], "whether n1 keeps", without_remark);
}
