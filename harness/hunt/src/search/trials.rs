//! Runs the suites that are tried for a finding, as many at a time as the host can take.
//!
//! Invariant: a run counts as a failure only if it has the symptom of that finding, and is neither accepted nor another known one.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use episodes::episode::Episode;
use episodes::load::Load;
use episodes::run_files;
use episodes::run_pool::{self, RunPool};
use judge::{Check, Judged, RECOVERS, Required};
use nemesis::traits::FaultClass;
use report::Silent;
use rundir::plan::Plan;
use rundir::{Phase, RunRecord};
use runs::Supervision;
use shrink::replay;
use suite::Suite;

use super::Searching;
use crate::cause::{Cause, Violated, is_read_check};
use crate::finding::Finding;
use crate::found;
use crate::reproduce::{Example, Outcome, Trials, Until};

/// The share of the processors that the runs of a batch should keep busy. Its last runs leave some of them idle.
const BUSY_SHARE: f64 = 0.7;

/// The seeds of the runs begin this far after that of the finding. Those of its failure rate come before.
const SEED_DISTANCE: u64 = 100;

/// The runs for one finding.
pub(super) struct Runs<'a, 's> {
    searching: &'a Searching<'s>,
    cause: &'a Cause,
    /// What a run without the finding must have judged. Otherwise it does not show that a missing fault was needed.
    required: Required,
    end: Instant,
    seed: AtomicU64,
}

impl Searching<'_> {
    /// The pool with as many jobs as the host has room for.
    pub(super) fn wide_pool(&self) -> RunPool {
        let pool = self.search.pool;
        let mut state = self.state();
        let (load, since) = &self.search_load;
        // An early finding has left the search no time to fill the host, so the room follows from what an episode has cost.
        let side_by_side = state.episode_time.div_duration_f64(since.elapsed());
        let jobs = *state.room_for_runs.get_or_insert_with(|| room_for(side_by_side, load));
        RunPool { jobs: jobs.clamp(pool.jobs, self.jobs_max()), ..pool.clone() }
    }
}

/// How many runs the host can take at a time, if this many have caused a load.
fn room_for(runs: f64, load: &Load) -> usize {
    (runs * BUSY_SHARE / load.share()).round() as usize
}

/// For how long the faults of a run went on, until this time at most.
fn exposure_ns(record: &RunRecord, until: Option<u64>) -> u64 {
    let start = |phase| run_files::start_of(phase, record);
    let end = until.into_iter().chain(start(Phase::Healing)).min().unwrap_or(0);
    end.saturating_sub(start(Phase::Faults).unwrap_or(0))
}

impl Trials for Runs<'_, '_> {
    fn has_time(&self) -> bool {
        Instant::now() < self.end
            && self.searching.state().blamed_meanwhile.is_none()
            && !self.searching.search.pool.is_interrupted()
    }

    fn run(&self, suites: &[Suite], until: Until) -> Vec<Outcome> {
        let failed: Mutex<Vec<usize>> = Mutex::default();
        let failed = || failed.lock().unwrap_or_else(PoisonError::into_inner);
        let work = |at: usize, suite: &Suite, _: &dyn Fn(String)| {
            let is_cancelled = || !self.has_time() || until.is_met(suites, &failed(), at);
            let outcome = if is_cancelled() { None } else { self.run_one(suite, &is_cancelled) };
            failed().extend(matches!(outcome, Some(Outcome::Failed(_))).then_some(at));
            outcome.unwrap_or(Outcome::Unknown)
        };
        let (pool, load) = (self.searching.wide_pool(), Load::from_now());
        let mut outcomes = pool.runner.in_order(pool.jobs, suites, work, |_| ());
        if suites.len() >= pool.jobs {
            self.searching.state().room_for_runs = Some(room_for(pool.jobs as f64, &load));
        }
        outcomes.resize_with(suites.len(), || Outcome::Unknown);
        outcomes
    }
}

impl<'a, 's> Runs<'a, 's> {
    pub(super) fn of(
        searching: &'a Searching<'s>,
        finding: &Finding,
        cause: &'a Cause,
        end: Instant,
    ) -> Self {
        let required = finding.required.as_ref().map(Required::of_checks_alone).unwrap_or_default();
        Self {
            searching,
            cause,
            required,
            end,
            seed: AtomicU64::new(finding.seed.wrapping_add(SEED_DISTANCE)),
        }
    }

    /// `None` if the run says nothing about the finding.
    fn run_one(&self, suite: &Suite, is_cancelled: &(dyn Fn() -> bool + Sync)) -> Option<Outcome> {
        let search = self.searching.search;
        let Episode { suite, text } = Episode::of(suite, search.subject).ok()?;
        let mut plan = run_pool::plan(suite, self.seed.fetch_add(1, Ordering::SeqCst)).ok()?;
        plan.demands.may_lack_audit = true;
        // A fault that has no effect without another one shows that the other one is needed.
        plan.suite.thresholds.retain(|bound| bound.measure != "faults_installed");
        // Only the final reads tell a lost write from a stale read.
        let needs_final_reads = self.cause.has_lost_data();
        let is_sought =
            |check: &Check| check.is_unexpected() && !(needs_final_reads && is_read_check(&check.name));
        let judged = search
            .pool
            .run(&plan, &text, Supervision { is_cancelled, is_sought: &is_sought }, &Silent)
            .ok()?;
        if let Some(example) = self.example(&plan, &text, &judged) {
            // The writer removes the run, unless it becomes the example of the finding.
            self.searching.writer().add_run(&example.finding.directory);
            return Some(Outcome::Failed(Box::new(example)));
        }
        let has_passed = !is_cancelled() && judged.has_passed(&self.required.clone().fitted_to(&plan.suite));
        let record = run_files::record(&judged).filter(|_| has_passed);
        run_pool::discard(&judged);
        Some(Outcome::Passed { exposure_ns: exposure_ns(&record?, None) })
    }

    /// The occurrence of the finding in a run.
    fn example(&self, plan: &Plan, text: &str, judged: &Judged) -> Option<Example> {
        let search = self.searching.search;
        let record = run_files::record(judged).filter(|_| judged.checks.iter().any(Check::is_unexpected))?;
        let occurrences =
            Violated { subject: search.subject, plan, judged, record: &record }.occurrences(0.0);
        // A busy host can delay a recovery, too.
        let is_solid =
            |one: &Finding| one.main_check() != Some(RECOVERS) || judge::is_outage_confirmed(&record);
        let mut finding = occurrences
            .into_iter()
            .filter(is_solid)
            .find(|one| one.cause.as_ref().is_some_and(|cause| self.is_alike(cause)))?;
        let violated = judged.checks.iter().filter(|check| check.is_unexpected());
        let violated_at = violated.filter_map(|check| replay::time_of(check, Some(&record))).min();
        let named = self.searching.with_stalled_places(&plan.suite, &record);
        finding.suite = named.map_or_else(|| text.to_owned(), |episode| episode.text);
        Some(Example { finding, exposure_ns: exposure_ns(&record, violated_at), lines: record.stalled_lines })
    }

    fn is_alike(&self, cause: &Cause) -> bool {
        let search = self.searching.search;
        let is_known = |kept: &found::KeptSuite| {
            found::id_of(kept.file.as_ref()) == cause.id && cause.id != self.cause.id
        };
        let Some(accepted) = search.keep_going else {
            return cause.has_symptom_of(self.cause) && !search.kept.iter().any(is_known);
        };
        // A hunt that lists all bugs must not trade a lost write for a stale read after other faults.
        let has_other_faults = cause
            .needs
            .iter()
            .any(|class| !self.cause.fault_classes.contains_key(class) && class != FaultClass::STALL.id)
            || FaultClass::RARE
                .iter()
                .any(|rare| self.cause.needs.contains(rare.id) && !cause.needs.contains(rare.id));
        cause.has_symptom_of(self.cause)
            && !search.kept.iter().any(is_known)
            && accepted.decide(cause, &[]).reason.is_none()
            && !(self.cause.has_lost_data() && !cause.has_lost_data() && has_other_faults)
    }
}
