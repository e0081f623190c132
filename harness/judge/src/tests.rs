//! Run directories that were never run, judged within limits.

use std::time::Duration;

use checker::history::jsonl::Writer;
use checker::history::{Event, EventBody, Key, Op, Outcome, ProcessId, Recorder, Reply, Value};
use checker::verdict::{Cause, Verdict};
use rundir::{Phase, PhaseRecord, RunRecord};

use super::recovery::not_recovered;
use super::*;

const SUITE: &str = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register }\nduration: 1s\nquiesce: 2s\n\
                     checks: [linearizable, lost-commits, vote-once]\nthresholds: { ops_ok: [count>=1] }\nexpect: safe\n";

pub(super) fn plan() -> Plan {
    let suite = suite::read("s.yaml", SUITE.as_bytes(), &[], &suite::registry());
    Plan::draw(suite.unwrap(), "raftcheck run s.yaml", &[], 1).unwrap()
}

/// Acknowledged calls, and votes of one node. The third call is a stale read if `wrong` says so, and the third vote a second
/// one in its term.
pub(super) fn run(out: &std::path::Path, calls: u64, wrong: bool) -> RunDir {
    let dir = RunDir::create(out, "s", 1).unwrap();
    dir.write_json("plan.json", &plan()).unwrap();
    dir.write_json("started.json", &serde_json::json!({ "clock_origin": 0, "unix_ns": 0 })).unwrap();
    let mut writer = Writer::new();
    let mut history = String::new();
    let mut votes = String::new();
    writer.header(&mut history);
    let mut call = |at: u64, op: Op, reply: Reply| {
        for (half, body) in
            [EventBody::Invoke(op), EventBody::Complete(Outcome::Ok(reply))].into_iter().enumerate()
        {
            let time = (2 * at + half as u64) * 1_000_000;
            writer.event(&Event { time, process: ProcessId(0), node: None, body }, &mut history);
        }
    };
    let key = || Key::new("a");
    for at in 0..calls {
        match at {
            2 if wrong => call(at, Op::Read { key: key() }, Reply::Value(Value::Int(0))),
            _ => call(at, Op::Write { key: key(), value: Value::Int(at as i64) }, Reply::Done),
        }
        let (term, to) = if at == 2 && wrong { (1, 3) } else { (at, 2) };
        votes.push_str(&format!(
            "{{\"t\":{at},\"n\":\"n1\",\"term\":{term},\"ev\":\"vote\",\"to\":\"n{to}\"}}\n"
        ));
    }
    call(calls, Op::Read { key: key() }, Reply::Value(Value::Int(calls as i64 - 1)));
    std::fs::write(dir.file("history.jsonl"), history).unwrap();
    let node = dir.file("nodes").join("n1");
    std::fs::create_dir_all(&node).unwrap();
    std::fs::write(rundir::trace_file(&node), votes).unwrap();
    let phase = |phase, events| PhaseRecord { phase, at: 0, events };
    let phases = vec![phase(Phase::Faults, 0), phase(Phase::FinalReads, 2 * calls as usize)];
    let record = RunRecord { phases, ..RunRecord::empty() };
    dir.write_json("run.json", &record).unwrap();
    dir
}

fn limits(memory: usize, timeout: Option<Duration>) -> JudgeLimits {
    JudgeLimits { memory, ceiling: None, timeout }
}

/// One letter for each check of the suite.
fn verdicts_of(judged: &Judged) -> String {
    let letter = |check: &Check| match &check.verdict {
        Verdict::Holds(_) => 'h',
        Verdict::Violated(_) => 'v',
        Verdict::Inconclusive(Cause::Time { .. }) => 't',
        Verdict::Inconclusive(Cause::Memory { .. }) => 'm',
        Verdict::Inconclusive(_) => '?',
    };
    judged.checks.iter().take(3).map(letter).collect()
}

const ENOUGH: usize = 64 << 20;
/// Less than a third of what these runs take.
const LITTLE: usize = 300 << 10;

#[test]
fn what_is_found_before_the_memory_runs_out_is_reported() {
    let out = tempfile::tempdir().unwrap();
    let dir = run(out.path(), 20_000, true);
    let whole = again(&dir, &limits(ENOUGH, None)).unwrap().judged;
    assert_eq!((verdicts_of(&whole).as_str(), whole.exit), ("vhv", Exit::Differs), "{whole:?}");
    let part = again(&dir, &limits(LITTLE, None)).unwrap();
    assert_eq!((verdicts_of(&part.judged).as_str(), part.judged.exit), ("vmv", Exit::Differs));
    assert!(part.recorded.history.len() < 10_000 && part.recorded.history.bytes() < LITTLE);
    let description = part.judged.remarks.join("\n");
    assert!(
        description
            .contains("not all was read: the memory budget ran out: the history was read up to operation")
    );
    assert!(description.contains("a --memory of more than 0.3 MiB holds more"), "{description}");
}

#[test]
fn a_part_of_a_run_proves_nothing_and_hides_no_earlier_verdict() {
    let out = tempfile::tempdir().unwrap();
    let dir = run(out.path(), 20_000, false);
    let whole = again(&dir, &limits(ENOUGH, None)).unwrap().judged;
    assert_eq!((verdicts_of(&whole).as_str(), whole.exit), ("hhh", Exit::AsExpected), "{whole:?}");
    let none = Some(Duration::ZERO);
    for (limits, expected) in [(limits(LITTLE, None), "mmm"), (limits(ENOUGH, none), "ttt")] {
        let part = again(&dir, &limits).unwrap().judged;
        assert_eq!((verdicts_of(&part).as_str(), part.exit), (expected, Exit::Inconclusive), "{part:?}");
        let kept: Judged = dir.read_json("verdict.json").unwrap();
        assert_eq!(kept.exit, Exit::AsExpected);
    }
    std::fs::remove_file(dir.file("verdict.json")).unwrap();
    again(&dir, &limits(LITTLE, None)).unwrap();
    let first: Judged = dir.read_json("verdict.json").unwrap();
    assert_eq!(first.exit, Exit::Inconclusive);
}

#[test]
fn a_cluster_that_nobody_wrote_to_is_not_accused_of_refusing_writes() {
    let ms = 1_000_000;
    let history = |at: u64, op: Op| {
        let mut recorder = Recorder::default();
        recorder.invoke(at, ProcessId(0), None, op).unwrap();
        let failed = Outcome::Failed("no leader".to_owned());
        recorder.complete(at + ms, ProcessId(0), None, failed).unwrap();
        recorder.finish()
    };
    let key = Key::new("a");
    let write = || Op::Write { key: key.clone(), value: Value::Int(1) };
    let healed = 1000 * ms;
    let verdict = |history| not_recovered(&plan().suite, healed, &history, &[]);
    assert!(matches!(verdict(history(2500 * ms, write())), Verdict::Violated(_)));
    // Too early to have met a leader, not a write, before the healing.
    assert!(matches!(verdict(history(1500 * ms, write())), Verdict::Inconclusive(_)));
    assert!(matches!(verdict(history(2500 * ms, Op::Read { key: key.clone() })), Verdict::Inconclusive(_)));
    assert!(matches!(verdict(history(500 * ms, write())), Verdict::Inconclusive(_)));
}

#[test]
fn a_host_that_starves_the_harness_leaves_an_outage_undecided() {
    let out = tempfile::tempdir().unwrap();
    let dir = run(out.path(), 5, false);
    let record: RunRecord = dir.read_json("run.json").unwrap();
    let recovers = |record: &RunRecord, delay_ms: u64| {
        let record = RunRecord { timer_delay_ns: Some(delay_ms * 1_000_000), ..record.clone() };
        dir.write_json("run.json", &record).unwrap();
        let checks = again(&dir, &limits(ENOUGH, None)).unwrap().judged.checks;
        format!("{:?}", checks.iter().find(|check| check.name == crate::RECOVERS).unwrap().verdict)
    };
    let unformed = Some(rundir::Unformed { node: None, why: "no answer".to_owned() });
    let never_up = RunRecord { unformed, ..record.clone() };
    assert!(recovers(&never_up, 3).starts_with("Violated"));
    assert!(recovers(&never_up, 200).contains("timers fired 200 ms late"));
    let phases = vec![PhaseRecord { phase: Phase::Recovery, at: 0, events: 0 }];
    let down = RunRecord { phases, ..record };
    assert!(!recovers(&down, 3).contains("timers fired"));
    assert!(recovers(&down, 200).contains("timers fired 200 ms late"));
}

#[test]
fn a_freeze_casts_doubt_on_a_late_recovery_and_on_measured_times() {
    let suite = plan().suite;
    let deadline = suite.quiesce_ns;
    let recovering_after = |time| {
        let phases = [(Phase::Faults, 0), (Phase::Recovery, 0), (Phase::Settling, time)];
        let phases = phases.map(|(phase, at)| PhaseRecord { phase, at, events: 0 }).into();
        let mut record = RunRecord { phases, recovered_after: Some(time), ..RunRecord::empty() };
        record.freezes.push(deadline / 2..deadline * 2);
        let recorded = crate::RecordedRun { record: Some(record), ..Default::default() };
        let is_trusted = |name| crate::measures::require_undistorted(name, &recorded).is_ok();
        let recovers = matches!(crate::recovery::always(&suite, &recorded)[0].verdict, Verdict::Holds(_));
        [recovers, is_trusted("latency"), is_trusted("memory")]
    };
    assert_eq!(recovering_after(deadline / 4), [true, true, true]);
    assert_eq!(recovering_after(deadline * 2), [false, false, true]);
}

#[test]
fn a_threshold_is_undecided_if_a_freeze_could_put_it_on_either_side() {
    const SECOND: u64 = 1_000_000_000;
    // No call is acknowledged for 3 s, and the clients are frozen for one of them.
    let phases = [(Phase::Faults, 0), (Phase::Settling, 3)];
    let phases = phases.map(|(phase, at)| PhaseRecord { phase, at: at * SECOND, events: 0 }).into();
    let mut record = RunRecord { phases, ..RunRecord::empty() };
    record.freezes.push(SECOND..2 * SECOND);
    let recorded = RecordedRun { record: Some(record), ..Default::default() };
    let is_undecided = |thresholds: &str, unread: Option<&str>| {
        let text = SUITE.replace("ops_ok: [count>=1]", thresholds);
        let mut suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
        // An empty history would miss the default thresholds.
        suite.thresholds.retain(|threshold| thresholds.contains(&threshold.measure));
        let judged = measures::thresholds(&suite, &recorded);
        measures::doubt(&suite, &judged, unread.map(str::to_owned), &recorded).is_some()
    };
    for thresholds in ["unavailability: [max<2s]", "unavailability: [max>2s]", "latency: [p99<80ms]"] {
        assert!(is_undecided(thresholds, None), "{thresholds}");
    }
    assert!(!is_undecided("unavailability: [max<8s]", None));
    assert!(!is_undecided("unavailability: [max<2s], ops_ok: [count>=1]", None));
    assert!(is_undecided("ops_ok: [count>=1]", Some("the memory ran out")));
    assert!(!is_undecided("unavailability: [max<8s]", Some("the memory ran out")));
}
