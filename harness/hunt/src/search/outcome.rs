//! Adds a judged episode to the search: as coverage, as a finding, or as an episode without a verdict.

use episodes::coverage::Coverage;
use episodes::episode::Episode;
use episodes::grown::Reuse;
use episodes::run_files;
use episodes::run_pool::{self, Rate};
use episodes::situations::observed;
use episodes::subject::FaultSource;
use judge::{Check, Judged, RECOVERS, Required};
use rundir::audit::START_FILES;
use rundir::plan::Plan;
use rundir::{Lack, RunRecord};
use runs::failover::Sample;
use suite::Suite;
use util::exit::{Exit, Failure};

use super::{Searching, deadline};
use crate::cause::{Violated, violated_checks};
use crate::finding::Finding;
use crate::found;
use crate::lifecycle::retest::Aim;
use crate::schedule::Purpose;
use crate::state::State;
use crate::tally::Finished;

/// A cluster may also stall because the machine is busy. So a stall that waiting has ended counts only if it comes back in one of this
/// many new runs.
const STALL_RUNS: usize = 3;
const NO_TIME_FOR_NEW_RUNS: &str = "the cluster recovered too late once, and no time was left for new runs";

impl Searching<'_> {
    /// The run of the calibration is an episode only if it has a violation. Its crash points count in any case.
    pub(super) fn take_first_run(&self, Sample { plan, text, judged, .. }: &Sample) -> Result<(), Failure> {
        if judged.checks.iter().any(Check::is_unexpected) {
            return self.take(plan, text, &Purpose::Search, judged);
        }
        if let Some(record) = run_files::record(judged) {
            self.state().add_coverage(Coverage::of_run(plan, &record, &[]));
        }
        run_pool::discard(judged);
        Ok(())
    }

    /// Adds an episode to the result.
    pub(super) fn take(
        &self,
        plan: &Plan,
        text: &str,
        purpose: &Purpose,
        judged: &Judged,
    ) -> Result<(), Failure> {
        let subject = self.search.subject;
        let record = run_files::record(judged);
        // Without its record the run was killed, and its nodes may still have been writing.
        let run = record.as_ref().map(|record| Violated { subject, plan, judged, record });
        let violated = if run.is_some() { violated_checks(judged) } else { Vec::new() };
        let doubt = match violated[..] {
            [only] if only.name == RECOVERS && !record.as_ref().is_some_and(judge::is_outage_confirmed) => {
                self.doubt_about_stall(plan, text)?
            }
            _ => None,
        };
        // A cancelled run may have written its record, and be killed while its nodes shut down.
        let was_cancelled = (record.is_none() || judged.exit == Exit::Harness) && self.is_over();
        let was_cut_off = violated.is_empty() && (was_cancelled || self.search.pool.is_interrupted());

        let mut state = self.state();
        if was_cut_off || (self.search.keep_going.is_none() && !state.occurrences.is_empty()) {
            run_pool::discard(judged);
            return Ok(());
        }
        if self.take_failed_start(&mut state, plan, purpose, judged) {
            return Ok(());
        }
        self.count(&mut state, plan, purpose, judged, record.as_ref());
        match purpose {
            _ if doubt.is_some() => {}
            Purpose::Retest { file, aim } => state.retests.observe(Some(file), aim, &plan.suite, judged),
            _ if subject.faults == FaultSource::AsWritten => {
                state.retests.observe(None, &Aim::Own, &plan.suite, judged);
                state.own_runs += u64::from(!violated.is_empty() || judged.has_passed(&Required::verdict()));
            }
            _ => {}
        }
        if judged.has_passed(&Required::all_verdicts(judged)) {
            state.passed_classes.push(judged.exercised.classes.keys().cloned().collect());
        }
        if violated.is_empty() {
            state.count_failure(judged);
        }
        if doubt == Some(NO_TIME_FOR_NEW_RUNS) {
            let is_still_down = record.as_ref().is_some_and(has_never_recovered);
            deadline::add_unfinished_recovery(&mut state.summary, judged, is_still_down);
            *state.summary.undecided.entry(NO_TIME_FOR_NEW_RUNS.to_owned()).or_default() += 1;
        } else if let Some(doubt) = doubt {
            state.add_undecided(doubt, judged);
        } else if let Some(run) = run
            && !violated.is_empty()
        {
            self.take_violation(&mut state, &run, text, purpose);
        } else if matches!(judged.exit, Exit::Harness | Exit::Usage | Exit::Inconclusive | Exit::Interrupted)
        {
            state.add_undecided(&judged.headline, judged);
        } else if !state.summary.refers_to(judged) {
            run_pool::discard(judged);
        }
        Ok(())
    }

    /// Deals with an episode whose cluster did not come up for a reason that the hunt can avoid. False for any other episode.
    fn take_failed_start(&self, state: &mut State, plan: &Plan, purpose: &Purpose, judged: &Judged) -> bool {
        let subject = self.search.subject;
        if judged.exit == Exit::Usage && plan.suite.start_files().is_some() {
            // That says nothing about the store file or the speed. Its files may be at fault, so the run is kept.
            if *purpose == Purpose::Search {
                state.reuse = Reuse::Untried;
            }
            state.summary.episodes += 1;
            state.add_undecided("the cluster did not come up from the files of an earlier episode", judged);
            return true;
        }
        if judged.exit == Exit::Usage && plan.suite.system.speed > 1 && !subject.has_given_speed {
            // The store may need more true time to start.
            run_pool::discard(judged);
            state.do_without(Lack::Other, &judged.headline, subject, &plan.suite);
            return true;
        }
        if let Some(why) = &judged.unavailable {
            run_pool::discard(judged);
            state.do_without(judged.lack.unwrap_or(Lack::Other), why, subject, &plan.suite);
            return true;
        }
        false
    }

    /// Adds an episode to the totals and to the coverage.
    fn count(
        &self,
        state: &mut State,
        plan: &Plan,
        purpose: &Purpose,
        judged: &Judged,
        record: Option<&RunRecord>,
    ) {
        let subject = self.search.subject;
        let reached = record.filter(|_| subject.faults == FaultSource::Patterns).map(|record| {
            observed::reached(plan, record, &run_files::fault_spans(judged), &run_files::ledger(judged))
        });
        let reached = reached.unwrap_or_default();
        Finished {
            suite: &plan.suite,
            faults: subject.faults,
            is_retest: purpose.kept_file().is_some(),
            judged,
            record,
            reached: &reached,
        }
        .add_to(&mut state.summary);
        if let Some(record) = record
            && subject.faults != FaultSource::AsWritten
        {
            let mut coverage =
                Coverage::of_run(plan, &without_blind_hits(record, judged), &run_files::fault_spans(judged));
            reached
                .pairs
                .iter()
                .filter(|pair| self.offer.has(pair))
                .for_each(|pair| coverage.situations.count(pair, 1));
            state.add_coverage(coverage);
        }
    }

    /// `text` is the suite of the run.
    fn take_violation(&self, state: &mut State, run: &Violated<'_>, text: &str, purpose: &Purpose) {
        let mut occurrences = run.occurrences(self.search.start.elapsed().as_secs_f64());
        if let Some(kept) = self.search.kept.iter().find(|kept| purpose.kept_file() == Some(&kept.file)) {
            let id = found::id_of(kept.file.as_ref());
            let causes = occurrences.iter_mut().filter_map(|one| one.cause.as_mut());
            causes.for_each(|cause| cause.adopt(&id, kept.header.proven_needs.as_ref()));
        }
        let named = self.with_stalled_places(&run.plan.suite, run.record);
        let (suite, text) = named.as_ref().map_or((&run.plan.suite, text), |one| (&one.suite, &one.text));
        let with_suite = |one| Finding { suite: text.to_owned(), file: purpose.kept_file().cloned(), ..one };
        self.add_occurrences(state, occurrences.into_iter().map(with_suite).collect(), suite);
        self.save_progress(state);
    }

    /// The episode that names the places which a run has drawn for its stalls. `None` if it has drawn none.
    pub(super) fn with_stalled_places(&self, suite: &Suite, record: &RunRecord) -> Option<Episode> {
        let subject = Some(self.search.subject).filter(|subject| subject.faults != FaultSource::AsWritten)?;
        let places = Vec::from_iter(record.stalled_places.keys().cloned());
        Episode::of(&shrink::stalls::only_at(suite, &places)?, subject).ok()
    }

    fn add_occurrences(&self, state: &mut State, mut occurrences: Vec<Finding>, suite: &Suite) {
        if self.search.keep_going.is_none() {
            let anomaly = occurrences.iter().filter_map(|one| one.cause.as_ref()?.anomaly).max();
            occurrences.truncate(1);
            occurrences
                .iter_mut()
                .filter_map(|one| one.cause.as_mut())
                .for_each(|cause| cause.anomaly = anomaly);
        }
        for finding in occurrences {
            self.writer().add_run(&finding.directory);
            // The simpler suites of the finding outlive the saved cluster.
            let mut suite = suite.clone();
            suite.relocate_start_files(finding.directory().join(START_FILES));
            state.add_occurrence(finding, &suite, self.search.subject, &self.search.options.findings);
        }
    }

    /// Why an episode that only failed to recover is no finding. `None` if it is one.
    fn doubt_about_stall(&self, plan: &Plan, text: &str) -> Result<Option<&'static str>, Failure> {
        let plans = vec![plan.clone(); STALL_RUNS];
        let runs = self.search.pool.repeat_until(&plans, text, RECOVERS, &|rate| rate.failed > 0, &|| {
            self.is_decided() || self.is_past_deadline()
        })?;
        Ok(match Rate::of(RECOVERS, &runs) {
            rate if rate.failed > 0 => None,
            _ if runs.len() < STALL_RUNS => Some(NO_TIME_FOR_NEW_RUNS),
            _ => Some("the cluster recovered too late once, and that did not come back"),
        })
    }
}

/// A crash point counts as hit only if a loss there would have been seen.
fn without_blind_hits(record: &RunRecord, judged: &Judged) -> RunRecord {
    let mut record = record.clone();
    if let Some(audit) = &judged.exercised.audit {
        record.strikes.retain(|hit| !audit.blind_hits.contains(&hit.at));
    }
    record
}

/// Whether nobody has seen the outage end. The deadline has then cut short the wait that would have confirmed it.
fn has_never_recovered(record: &RunRecord) -> bool {
    record.recovered_after.is_none() && record.outage.is_none()
}
