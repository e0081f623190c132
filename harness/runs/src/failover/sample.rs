//! One sample of the failover time: a run that takes the leader out until another node leads.
//!
//! Invariant: the run is judged like any other, and its directory stays until the caller removes it.

use std::path::Path;

use checker::params::Param;
use events::moment::{ACTOR, Moment};
use judge::{Check, Judged};
use parking_lot::Mutex;
use report::Reporter;
use rundir::plan::Plan;
use rundir::{FaultOutcome, RunEvent, layout};
use suite::{FaultPlan, FaultStep, FaultUse, Suite, WHEN};
use util::exit::{Exit, Failure};

use super::stopwatch::{NoFailover, Stopwatch};
use crate::{Control, RunRequest, Runner, Supervision, run_files};

/// The fault that is measured first.
pub const ISOLATION: &str = "partition";
/// The most calls a second. The load is light, so that it does not slow the failover down.
const RATE_MAX: f64 = 40.0;
/// The steps go on for this long after the healing, so that the run reports the healing before its next phase.
const AFTER_HEALING_NS: u64 = 200_000_000;

#[derive(Clone)]
pub struct Sample {
    pub plan: Plan,
    /// The suite of the plan as a file.
    pub text: String,
    pub judged: Judged,
    /// The time from the fault to the next leader, by the clock of the run.
    pub failover_ns: Result<u64, NoFailover>,
}

impl Sample {
    /// Makes the run below `out`.
    pub fn take(runner: &Runner, request: &RunRequest<'_>, out: &Path) -> Result<Self, Failure> {
        let watch = Watch::default();
        let faults = request.suite.faults.as_ref();
        // A run without faults needs no leader.
        let is_hopeless = || faults.is_some() && watch.0.lock().lacks_leader(request.suite.system.speed);
        let control = || if is_hopeless() { Control::Kill } else { Control::Continue };
        let supervision = Supervision { control: &control, is_sought: &|_| false };
        let plan = request.plan()?;
        let judged = runner.execute_plan(request, &plan, Some(supervision), out, &watch)?;
        let timed = faults.and_then(|faults| watch.0.lock().failover_ns(faults.within_ns?));
        let failover_ns = match timed {
            _ if judged.is_void() => Err(NoFailover::NoRun),
            Some(Ok(ns)) => Ok(ns),
            _ if is_hopeless() => Err(NoFailover::NoLeader),
            _ if judged.harness_failure.is_some() || judged.unavailable.is_some() => Err(NoFailover::NoRun),
            _ => Err(NoFailover::NoSuccessor),
        };
        Ok(Self { plan, text: request.text.to_owned(), judged, failover_ns })
    }

    pub fn is_violated(&self) -> bool {
        self.judged.checks.iter().any(Check::is_unexpected)
    }

    pub fn is_finished(&self) -> bool {
        self.judged.harness_failure.is_none() && self.judged.exit != Exit::Interrupted
    }

    /// Keeps the logs of a sample without a time, and returns the sentence that names their folder. Without its plan and its verdict,
    /// the folder is no run, so it cannot fail a summary.
    pub fn keep_logs(&self) -> String {
        let folder = &self.judged.directory;
        for file in
            [folder.join(layout::PLAN), folder.join("verdict.json"), folder.with_file_name(layout::LATEST)]
        {
            let _ = std::fs::remove_file(file);
        }
        format!("the logs of the measurement are in {}", util::files::shown(folder))
    }

    /// Removes the directory of the run, and the folder of its suite if that is empty then.
    pub fn discard(&self) {
        run_files::discard(&self.judged);
        let _ = self.judged.directory.parent().map(std::fs::remove_dir);
    }
}

/// The warning for a command that injects no partition itself, if this sample has a violation that may need the isolation.
pub fn warning_of_isolation(judged: &Judged) -> Option<String> {
    let check = judged.checks.iter().find(|check| check.is_unexpected())?;
    (judge::first_violation(&judged.checks)? > injected_at(judged)?).then(|| {
        format!(
            "warning: `{}` was violated when the leader was cut off to measure the failover time. That does not count here, because \
             this command injects no partition. The suite `partition` tests it",
            check.name
        )
    })
}

pub fn with_defaults(fault: &str) -> FaultUse {
    let settings = suite::defaults(nemesis::faults::find(fault).map_or(&[], |kind| kind.settings));
    FaultUse { fault: fault.to_owned(), weight: 1, settings }
}

/// The leader loses its clients too. Otherwise a store with asynchronous replication would lose writes in every sample.
pub fn isolation() -> FaultUse {
    let mut used = with_defaults(ISOLATION);
    used.settings.0.insert("shape".to_owned(), Param::List(vec![Param::Text("isolate".to_owned())]));
    used.settings.0.insert("clients".to_owned(), Param::Text("with-majority".to_owned()));
    used
}

/// A suite like `base` whose only fault hits the leader, and lasts until another node leads or for `timeout_ns`.
pub fn suite(base: &Suite, fault: &FaultUse, timeout_ns: u64) -> Suite {
    let mut fault = FaultUse { weight: 1, ..fault.clone() };
    fault.settings.0.retain(|name, _| name != "for" && name != WHEN);
    fault.settings.0.insert("target".to_owned(), Param::Text(ACTOR.to_owned()));
    let heal = FaultStep::Heal(vec![fault.fault.clone()]);
    let steps = vec![
        FaultStep::Wait(Moment::Leader),
        FaultStep::Fault(fault),
        FaultStep::Wait(Moment::Elected),
        heal,
        FaultStep::Delay(AFTER_HEALING_NS),
    ];
    let mut suite = Suite {
        cell: None,
        script: None,
        thresholds: Vec::new(),
        faults: Some(FaultPlan { within_ns: Some(timeout_ns), ..FaultPlan::of_steps(steps) }),
        duration_ns: timeout_ns.saturating_mul(2),
        ..base.clone()
    };
    suite.workload.rate = Some(suite.workload.rate.map_or(RATE_MAX, |rate| rate.min(RATE_MAX)));
    suite
}

fn injected_at(judged: &Judged) -> Option<u64> {
    run_files::fault_spans(judged).into_iter().find_map(|span| match span.outcome {
        FaultOutcome::Installed { effective, .. } => Some(effective),
        _ => None,
    })
}

/// Passes the events of a run to a stopwatch.
#[derive(Default)]
struct Watch(Mutex<Stopwatch>);

impl Reporter for Watch {
    fn event(&self, _: &Plan, event: &RunEvent) {
        self.0.lock().note(event);
    }

    fn judged(&self, _: &Judged) {}

    fn finished(&self, _: &[Judged]) {}
}
