//! A scripted store: how long its clusters take, which crash points they pass, and which faults trigger its bugs.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;

use checker::verdict::{Actor, Counterexample, Evidence, Verdict};
use episodes::coverage::ArmedPoints;
use judge::{Check, Exercised, Expected, Judged};
use nemesis::traits;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{CrashEffect, CrashPointHitRecord, EndRecord, Phase, PointRecord, RunRecord, Side, Stage};
use serde_json::json;
use util::exit::Exit;

pub(super) const POINTS: [&str; 4] =
    ["sync wal following write", "create snap.tmp", "rename snap.tmp", "remove wal"];

#[derive(Clone)]
pub(super) struct Store {
    pub(super) start: Duration,
    /// `None`: no node ever replaces the leader.
    pub(super) failover: Option<Duration>,
    /// The time from the final healing until a write is acknowledged.
    pub(super) recovery: Duration,
    /// Where a cluster hangs without serving: in its warm-up after a crash point, or in its final reads after any fault.
    pub(super) hangs_in: Option<Phase>,
    /// The share of the processors that one cluster takes at 1x.
    pub(super) load: f64,
    pub(super) bugs: Vec<Bug>,
}

#[derive(Clone, Copy)]
pub(super) struct Bug {
    pub(super) check: &'static str,
    /// The classes of faults and the crash points that must all come before it.
    pub(super) needs: &'static [&'static str],
    /// Whether it can show in the run of this plan and this number.
    pub(super) is_in: fn(&Plan, u64) -> bool,
}

impl Bug {
    pub(super) const fn new(check: &'static str, needs: &'static [&'static str]) -> Self {
        Self { check, needs, is_in: |_, _| true }
    }
}

/// A fault that a run has injected. Times are by the clock of the run.
pub(super) struct Fault {
    pub(super) at: u64,
    id: u64,
    kind: String,
    class: String,
    pub(super) point: Option<String>,
}

/// What has happened in a run so far.
#[derive(Default)]
pub(super) struct Recording {
    pub(super) phases: Vec<(Phase, u64)>,
    pub(super) faults: Vec<Fault>,
    pub(super) violations: Vec<Check>,
}

/// The faults of a plan in their order, with one for each armed crash point.
pub(super) fn faults_of(plan: &Plan) -> Vec<Fault> {
    let mut faults = Vec::new();
    for planned in &plan.faults {
        let class = traits::class_id(&planned.kind, &planned.params);
        let fault = |point| Fault {
            at: 0,
            id: planned.id.0,
            kind: planned.kind.clone(),
            class: class.clone(),
            point,
        };
        let is_probe = nemesis::settings::count(&planned.params, "skip").is_ok_and(|skip| skip > 100);
        if nemesis::faults::strikes_at_files(&planned.kind, &planned.params) && !is_probe {
            let armed = ArmedPoints::new(&planned.params).points;
            let points = if armed == ["any"] { POINTS.to_vec() } else { armed };
            faults.extend(points.iter().map(|point| fault(Some(point.to_string()))));
        } else {
            faults.push(fault(None));
        }
    }
    faults
}

impl Recording {
    /// Adds the violation of a bug, if the faults so far trigger it. Like a real check, it reports only the first one.
    pub(super) fn trigger(&mut self, bug: &Bug, at: u64) {
        let had: BTreeSet<&str> = self
            .faults
            .iter()
            .flat_map(|fault| fault.point.as_deref().into_iter().chain([&*fault.class]))
            .collect();
        if bug.needs.iter().all(|need| had.contains(need))
            && self.violations.iter().all(|check| check.name != bug.check)
        {
            let evidence = vec![Evidence::event(at, Actor::node("n1"), String::new())];
            let verdict = Verdict::Violated(Counterexample::new("scripted", evidence));
            self.violations.push(Check::new(bug.check, Expected::Holds, verdict));
        }
    }

    /// Writes the files that a search reads, and returns the verdict.
    pub(super) fn write(&self, out: &Path, plan: &Plan, text: &str, is_complete: bool) -> Judged {
        let dir = RunDir::create_aside(out, "hunt", plan.seed).unwrap();
        let line = |Fault { at, id, kind, .. }: &Fault| {
            let line = json!({ "t": at, "id": id, "fault": kind, "what": "n1", "event": "installed", "requested": at, "effective": at, "proof": "" });
            format!("{line}\n")
        };
        let faults: String =
            self.faults.chunk_by(|one, next| one.id == next.id).map(|same| line(&same[0])).collect();
        for (name, text) in [("suite.yaml", text), ("faults.jsonl", &faults), ("ledger.jsonl", "")] {
            std::fs::write(dir.file(name), text).unwrap();
        }
        let exit = match is_complete {
            _ if !self.violations.is_empty() => Exit::Differs,
            true => Exit::AsExpected,
            false => Exit::Interrupted,
        };
        let judged = Judged {
            rule: None,
            is_gap: false,
            format: 1,
            suite: plan.suite.name.clone(),
            seed: plan.seed,
            directory: dir.path().to_owned(),
            cluster: String::new(),
            expect: "safe".to_owned(),
            exit,
            headline: "scripted".to_owned(),
            lasted: 1,
            calls: rundir::CallCounts { ok: 1000, ..Default::default() },
            faults: Default::default(),
            exercised: if exit == Exit::Interrupted { Exercised::default() } else { self.exercised(plan) },
            checks: self.violations.clone(),
            thresholds: Vec::new(),
            first_violation: judge::first_violation(&self.violations),
            harness_failure: None,
            killed_by_user: false,
            unavailable: None,
            lack: None,
            missed: None,
            steps: Vec::new(),
            remarks: Vec::new(),
            reproduce: String::new(),
        };
        dir.write_plan(plan).unwrap();
        dir.write_record(&self.record(is_complete)).unwrap();
        dir.write_json("verdict.json", &judged).unwrap();
        judged
    }

    fn record(&self, is_complete: bool) -> RunRecord {
        let hit = |fault: &Fault| {
            let has_class = |how: &CrashEffect| {
                traits::class_id(traits::timed_fault(*how), &Default::default()) == fault.class
            };
            let (point, how) = (fault.point.clone()?, CrashEffect::ALL.into_iter().find(has_class)?);
            Some(CrashPointHitRecord {
                at: fault.at,
                point,
                stage: Stage::Run,
                nodes: Vec::new(),
                how,
                side: Side::Before,
            })
        };
        let phase = |(phase, at): &(Phase, u64)| {
            serde_json::from_value(json!({ "phase": phase, "at": at, "events": 0 })).unwrap()
        };
        RunRecord {
            end: if is_complete { EndRecord::Complete } else { EndRecord::Interrupted },
            recovered_after: (is_complete
                && self.violations.iter().all(|check| check.name != judge::RECOVERS))
            .then_some(1),
            phases: self.phases.iter().map(phase).collect(),
            points: POINTS
                .map(|point| PointRecord { point: point.to_owned(), stage: Stage::Run, passes: 9 })
                .to_vec(),
            first_passes: self
                .faults
                .last()
                .map_or_default(|last| POINTS.map(|point| (last.at, point.to_owned())).into()),
            strikes: self.faults.iter().filter_map(hit).collect(),
            ..RunRecord::empty()
        }
    }

    fn exercised(&self, plan: &Plan) -> Exercised {
        let checks =
            plan.suite.checks.iter().map(|used| &*used.check).chain([judge::RECOVERS, judge::NODES_STAY_UP]);
        let mut exercised = Exercised {
            leader_changes: Some(1),
            struck: self.faults.iter().map(|fault| (fault.kind.clone(), 1)).collect(),
            classes: self.faults.iter().rev().map(|fault| (fault.class.clone(), fault.at)).collect(),
            crash_points: self.faults.iter().filter_map(|fault| Some((fault.point.clone()?, 1))).collect(),
            checks: checks.map(|name| (name.to_owned(), true)).collect(),
            ..Exercised::default()
        };
        let clients = &mut exercised.clients;
        (clients.updates_before_healing, clients.observations, clients.reads_across_crashes) = (1, 1, 1);
        exercised
    }
}
