//! Runs of portable scenarios in which a part of the situation did not come about.

use checker::history::{Key, Op, Outcome, ProcessId, Recorder, Reply, Value};
use rundir::plan::{Demands, Plan};
use rundir::{FaultEvent, FaultLine, FaultSpan, RunRecord, StepRecord};

use super::*;
use crate::exercised::{Exercised, Required, vacuity};

fn suite(change: fn(&mut script::model::Script)) -> Suite {
    let text = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nsteps: [kill: n1]\n";
    let mut suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
    change(suite.script.as_mut().unwrap());
    suite
}

/// A run in which these nodes acknowledge a write each, one after the other. A fault with this effect begins before the last of them.
fn recorded(writers: &[&str], effect: fn(String) -> Effect) -> RecordedRun {
    let mut recorder = Recorder::default();
    for (at, node) in (0..).zip(writers) {
        let write = Op::Write { key: Key::new("k"), value: Value::Int(1) };
        recorder.invoke(at, ProcessId(0), None, write).unwrap();
        recorder.complete(at, ProcessId(0), Some(node), Outcome::Ok(Reply::Done)).unwrap();
    }
    let t = writers.len() as Nanos - 1;
    let lines = [
        FaultEvent::Installed { requested: t, effective: t, proof: String::new() },
        FaultEvent::Undone { how: String::new(), effect: effect("no sync came".to_owned()) },
    ]
    .map(|event| FaultLine {
        target: None,
        t,
        id: 0,
        fault: "disk-error".into(),
        what: "n1".into(),
        event,
    });
    let mut run = RecordedRun {
        history: recorder.finish(),
        record: Some(RunRecord::empty()),
        ..RecordedRun::default()
    };
    run.faults.spans = FaultSpan::all(&lines, None);
    run
}

fn why(suite: &Suite, recorded: &RecordedRun) -> Option<String> {
    omission(suite, recorded).map(|omission| omission.to_string())
}

#[test]
fn each_fault_of_a_portable_scenario_must_take_effect() {
    let portable = suite(|script| script.is_portable = true);
    let idle = recorded(&["n1"], Effect::None);
    assert_eq!(why(&portable, &idle).as_deref(), Some("disk-error n1: no sync came"));
    assert_eq!(why(&portable, &recorded(&["n1"], Effect::Seen)), None);
    assert_eq!(why(&suite(|_| {}), &idle), None);
}

#[test]
fn the_first_node_stands_in_for_the_leader_only_if_no_other_one_takes_writes() {
    let suite = suite(|script| script.assumes_leader = true);
    assert_eq!(why(&suite, &recorded(&["n1", "n1", "n2"], Effect::Seen)), None, "n2 has taken over");
    for writers in [["n1", "n2", "n1"], ["n3", "n3", "n3"]] {
        let why = why(&suite, &recorded(&writers, Effect::Seen));
        assert_eq!(why.as_deref(), Some("add `leader` to the store file"), "{writers:?}");
    }
}

#[test]
fn a_missed_situation_makes_a_run_vacuous_and_covers_no_claim_of_an_answer() {
    let mut run = recorded(&["n1"], Effect::Seen);
    run.steps.push(StepRecord {
        from: 0,
        t: 0,
        line: 1,
        step: "wait: 1ms".to_owned(),
        label: Some(NO_EFFECT.to_owned()),
        note: Some("The node was killed.".to_owned()),
        seen: String::new(),
        came: StepStatus::Done,
        action: None,
    });
    for (demands, is_vacuous) in [(Demands::gate(false), true), (Demands::row(), false)] {
        let plan = Plan { demands, ..Plan::draw(suite(|_| {}), "", &[], 1).unwrap() };
        let exercised = Exercised::new(&plan, &run, &[]);
        assert_eq!(vacuity::of_faults(&plan, &run, &exercised).is_some(), is_vacuous);
        assert_eq!(exercised.covers(&Required::verdict()).unwrap_err().to_string(), "The node was killed");
    }
}
