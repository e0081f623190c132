//! One sample of the failover time: a run that takes the leader out until another node leads.
//!
//! Invariant: the run is judged like any other, and its directory stays until the caller removes it.

use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use checker::params::Param;
use events::moment::{ACTOR, Moment};
use judge::{Check, Judged};
use report::{Reporter, terminal};
use rundir::plan::Plan;
use rundir::{FaultOutcome, Phase, RunEvent, layout};
use suite::{FaultPlan, FaultStep, FaultUse, Suite, WHEN};
use util::exit::{Exit, Failure};

use crate::{Control, RunRequest, Runner, Supervision, run_files};

/// The fault that is measured first.
pub const ISOLATION: &str = "partition";
/// The most calls a second. The load is light, so that it does not slow the failover down.
const RATE_MAX: f64 = 40.0;
/// A run is given up if the store acknowledges writes for this much real time, and no node says that it leads.
pub const LEADERLESS_NS_MAX: u64 = 5_000_000_000;

#[derive(Clone)]
pub struct Sample {
    pub plan: Plan,
    /// The suite of the plan as a file.
    pub text: String,
    pub judged: Judged,
    /// The time from the fault to the next leader, by the clock of the run.
    pub failover_ns: Result<u64, NoFailover>,
}

/// Why a sample has no time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoFailover {
    /// No node reported that it leads, so the run was ended early.
    NoLeader,
    /// No other node took over in time.
    NoSuccessor,
    /// The harness failed, or the host lacks something. The verdict says which.
    NoRun,
}

impl Sample {
    /// Makes the run below `out`.
    pub fn take(runner: &Runner, request: &RunRequest<'_>, out: &Path) -> Result<Self, Failure> {
        let watch = LeaderlessWatch::new(request.suite);
        let is_hopeless = || watch.is_hopeless.load(Ordering::Relaxed);
        let control = || if is_hopeless() { Control::Kill } else { Control::Continue };
        let supervision = Supervision { control: &control, is_sought: &|_| false };
        let plan = request.plan()?;
        let judged = runner.execute_plan(request, &plan, Some(supervision), out, &watch)?;
        let failover_ns = match failover_ns(&judged) {
            Some(ns) => Ok(ns),
            None if is_hopeless() => Err(NoFailover::NoLeader),
            None if judged.harness_failure.is_some() || judged.unavailable.is_some() => {
                Err(NoFailover::NoRun)
            }
            None => Err(NoFailover::NoSuccessor),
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

/// Removes the samples whose violation may need the isolation, and tells the user about it.
pub(super) fn drop_violations_after_the_fault(samples: &mut Vec<Sample>) {
    if let Some(warning) = samples.iter().find_map(|sample| warning_of_isolation(&sample.judged)) {
        terminal::note(&warning);
    }
    samples
        .extract_if(.., |sample| warning_of_isolation(&sample.judged).is_some())
        .for_each(|sample| sample.discard());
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
    let steps =
        vec![FaultStep::Wait(Moment::Leader), FaultStep::Fault(fault), FaultStep::Wait(Moment::Elected)];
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

fn failover_ns(judged: &Judged) -> Option<u64> {
    let injected_at = injected_at(judged)?;
    let record = run_files::record(judged)?;
    let healing = run_files::start_of(Phase::Healing, &record)?;
    let next = record.leaders?.into_iter().find(|leader| leader.at > injected_at)?;
    if !record.moments.contains_key(Moment::Elected.name()) {
        return None;
    }
    // A trace shows a new leader before its status does, so the healing may have begun by then.
    Some(next.at.min(healing).saturating_sub(injected_at))
}

/// Notices a measurement that cannot succeed, because the store acknowledges writes and no node says that it leads.
#[derive(Default)]
struct LeaderlessWatch {
    /// `None` for a run without faults, which needs no leader.
    leaderless_ns_max: Option<u64>,
    /// The time to give up. `None` before the faults, and once a leader has been seen.
    deadline: Mutex<Option<u64>>,
    is_hopeless: AtomicBool,
}

impl LeaderlessWatch {
    fn new(suite: &Suite) -> Self {
        let limit = LEADERLESS_NS_MAX * u64::from(suite.system.speed);
        Self { leaderless_ns_max: suite.faults.is_some().then_some(limit), ..Self::default() }
    }
}

impl Reporter for LeaderlessWatch {
    fn event(&self, _: &Plan, event: &RunEvent) {
        let Ok(mut deadline) = self.deadline.lock() else { return };
        match event {
            RunEvent::Phase { at, phase: Phase::Faults } => {
                *deadline = self.leaderless_ns_max.map(|limit| at + limit)
            }
            RunEvent::Progress { leader: Some(_), .. } | RunEvent::Fault { .. } => *deadline = None,
            RunEvent::Progress { at, .. } if deadline.is_some_and(|deadline| *at >= deadline) => {
                self.is_hopeless.store(true, Ordering::Relaxed);
            }
            _ => {}
        }
    }

    fn judged(&self, _: &Judged) {}

    fn finished(&self, _: &[Judged]) {}
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_given_up_without_a_leader(suite: &Suite) -> bool {
        let plan = RunRequest::new(suite, "", "", 1).plan().unwrap();
        let watch = LeaderlessWatch::new(suite);
        watch.event(&plan, &RunEvent::Phase { at: 0, phase: Phase::Faults });
        let (calls, active) = Default::default();
        watch.event(&plan, &RunEvent::Progress { at: LEADERLESS_NS_MAX, calls, leader: None, active });
        watch.is_hopeless.into_inner()
    }

    #[test]
    fn only_a_run_whose_fault_waits_for_a_leader_is_given_up_without_one() {
        let text =
            "version: 1\nname: s\nsystem: { use: raftkv }\nworkload: { kind: register }\nduration: 10s\n";
        let calm = suite::read("s.yaml", text.as_bytes(), &[], &suite::vocabulary()).unwrap();
        assert!(!is_given_up_without_a_leader(&calm));
        assert!(is_given_up_without_a_leader(&suite(&calm, &isolation(), LEADERLESS_NS_MAX)));
    }
}
