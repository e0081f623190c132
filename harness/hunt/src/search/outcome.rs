//! Adds a judged episode to the search: as coverage, as a finding, or as an episode without a verdict.

use checker::verdict::counted;
use episodes::coverage::HuntCoverage;
use episodes::episode::Episode;
use episodes::grown::Reuse;
use episodes::overlaps::{self, Window};
use episodes::situations::observed;
use episodes::strategy::Strategy;
use episodes::subject::FaultSource;
use judge::{Judged, RECOVERS, Required};
use rundir::RunRecord;
use runs::Control;
use runs::run_files;
use runs::run_pool::Rate;
use runs::workers::{Job, Run};
use suite::{Lack, Suite};
use util::exit::{Exit, Failure};
use util::files::shown;

use super::{Hunt, deadline};
use crate::cause::{FailedRun, rests_on_unconfirmed_outage, violated_checks};
use crate::finding::Finding;
use crate::found;
use crate::lifecycle::retest::Aim;
use crate::state::State;
use crate::tally::Finished;

/// A cluster may also stall because the machine is busy. So a stall that waiting has ended counts only if it comes back in one of this
/// many new runs.
const STALL_RUNS: usize = 3;
const NO_TIME_FOR_NEW_RUNS: &str = "the cluster recovered too late once, and no time was left for new runs";

/// Why a run was made.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Purpose {
    /// To see whether the finding of the kept suite in this file is fixed.
    Retest {
        file: String,
        aim: Aim,
    },
    Search(Strategy),
}

impl Purpose {
    fn kept_file(&self) -> Option<&String> {
        if let Purpose::Retest { file, .. } = self { Some(file) } else { None }
    }

    fn strategy(&self) -> Strategy {
        if let Purpose::Search(strategy) = self { *strategy } else { Strategy::Retests }
    }
}

/// Whether the worst violation of a run is an outage that a busy host may have caused.
pub(super) fn is_unconfirmed_outage(run: &Run) -> bool {
    run.record
        .as_ref()
        .is_some_and(|record| rests_on_unconfirmed_outage(&violated_checks(&run.judged), record))
}

impl Hunt<'_> {
    /// Adds an episode to the result.
    pub(super) async fn take(&self, run: &Run, purpose: &Purpose) -> Result<(), Failure> {
        self.take_exceptions(run, purpose);
        // Only its kept suite can say whether a known finding is fixed, so that still counts after a new one.
        let is_too_late =
            || self.is_decided() && !(matches!(purpose, Purpose::Retest { .. }) && self.has_final_finding());
        if is_too_late() || self.take_unfinished_recovery(run) {
            return Ok(());
        }
        if !self.counts(run, purpose) {
            self.note_void(run);
            return Ok(());
        }
        let doubt = if is_unconfirmed_outage(run) { self.doubt_about_stall(run).await? } else { None };
        // Another episode may have decided the hunt while this one waited for its new runs.
        if is_too_late() || self.take_failed_start(&mut self.state(), run, purpose) {
            return Ok(());
        }
        self.count(run, purpose);
        self.note_verdict(run, purpose, doubt);
        if doubt.is_none() {
            self.add_occurrences(run, self.occurrences_in(run, purpose));
        }
        Ok(())
    }

    /// Adds the exceptions of any run, because one that is no episode may still be the control.
    fn take_exceptions(&self, run: &Run, purpose: &Purpose) {
        let (directory, seconds) = (shown(&run.judged.directory), self.workers.now().as_secs_f64());
        let summary = &mut self.state().summary;
        summary.add_exceptions_of_run(
            &run.judged.exercised.exceptions,
            seconds,
            purpose.strategy().id(),
            &directory,
        );
        if summary.has_exception_in(&directory) {
            self.writer.borrow_mut().add_run(run);
        }
    }

    /// Remarks on a run that is no episode, if a limit such as an overloaded host has cost it its verdict.
    fn note_void(&self, run: &Run) {
        let remark = format!("a run that is no episode had {}", run.judged.headline);
        let remarks = &mut self.state().summary.remarks;
        if run.judged.is_void() && !remarks.contains(&remark) {
            remarks.push(remark);
        }
    }

    /// Whether a run is an episode. The end of the time is no reason to call one vacuous or undecided.
    fn counts(&self, run: &Run, purpose: &Purpose) -> bool {
        let subject = self.subject();
        let has_tested = run.judged.exit == Exit::AsExpected && !run.judged.exercised.struck.is_empty();
        match run.status.control {
            _ if run.plan.suite.system.speed > 1 && self.state().is_slowed => false,
            _ if run.is_violated() => true,
            Control::Stop | Control::Kill => false,
            _ if purpose.strategy() == Strategy::Calibration => {
                let mut faults = run.judged.exercised.struck.keys();
                let counts = has_tested
                    && subject.faults == FaultSource::Patterns
                    && !faults.any(|fault| subject.without.contains(fault));
                // Its crash points are of use in any case.
                if !counts && let Some(record) = &run.record {
                    self.state().add_coverage(HuntCoverage::from_run(&run.plan, record, &[]));
                }
                counts
            }
            Control::EndFaults => {
                has_tested || !matches!(run.judged.exit, Exit::AsExpected | Exit::Vacuous | Exit::Thresholds)
            }
            Control::Continue => true,
        }
    }

    /// `doubt` says why an outage is no finding.
    fn note_verdict(&self, run: &Run, purpose: &Purpose, doubt: Option<&str>) {
        let (Run { plan, judged, record, .. }, subject, mut state) = (run, self.search.subject, self.state());
        match purpose {
            _ if doubt.is_some() => {}
            Purpose::Retest { file, aim } => state.retests.observe(Some(file), aim, &plan.suite, judged),
            _ if subject.faults == FaultSource::AsWritten => {
                state.retests.observe(None, &Aim::Own, &plan.suite, judged);
                state.own_runs += u64::from(run.is_violated() || judged.has_passed(&Required::verdict()));
            }
            _ => {}
        }
        if judged.has_passed(&Required::all_verdicts(judged)) {
            state.passed_classes.push(judged.exercised.classes.keys().cloned().collect());
            if let Some(began) = run.status.healing_began {
                state.endings.push(self.workers.now() - began);
            }
        }
        if !run.is_violated() {
            state.count_failure(judged);
        }
        if doubt == Some(NO_TIME_FOR_NEW_RUNS) {
            let is_still_down = record.as_ref().is_some_and(has_never_recovered);
            deadline::add_unfinished_recovery(&mut state.summary, run, is_still_down);
            *state.summary.undecided.entry(NO_TIME_FOR_NEW_RUNS.to_owned()).or_default() += 1;
        } else if let Some(doubt) = doubt {
            state.add_undecided(doubt, run);
        } else if !run.is_violated()
            && matches!(judged.exit, Exit::Harness | Exit::Usage | Exit::Inconclusive | Exit::Interrupted)
        {
            state.add_undecided(&judged.headline, run);
            // The judge has dropped the checks of such a run, although its crash may be the store's own.
            state.summary.has_failure_after_eintr |=
                judged.checks.is_empty() && record.as_ref().is_some_and(judge::blames_eintr);
        }
        if state.summary.refers_to(judged) {
            run.keep();
        }
    }

    /// Deals with an episode whose cluster did not come up for a reason that the hunt can avoid. False for any other episode.
    fn take_failed_start(&self, state: &mut State, run: &Run, purpose: &Purpose) -> bool {
        let (Run { plan, judged, .. }, subject) = (run, &*self.subject());
        if judged.exit == Exit::Usage && plan.suite.start_files().is_some() {
            // That says nothing about the store file or the speed. Its files may be at fault, so the run is kept.
            if purpose.kept_file().is_none() {
                state.reuse = Reuse::Untried;
            }
            state.summary.episodes += 1;
            state.add_undecided("the cluster did not come up from the files of an earlier episode", run);
            return true;
        }
        let (nodes, facts) = (plan.suite.system.nodes, plan.suite.system.facts());
        let is_further_size = nodes != subject.sizes[0] && facts.hunt.nodes.contains(&nodes);
        if judged.exit == Exit::Usage && is_further_size && plan.suite.system.speed == 1 {
            let why = format!(
                "a cluster of {} did not come up. If the store needs another size, remove {nodes} from `hunt.nodes`",
                counted(nodes.into(), "nodes")
            );
            state.summary.episodes += 1;
            state.add_undecided(&why, run);
            return true;
        }
        if judged.exit == Exit::Usage && plan.suite.system.speed > 1 && !subject.has_given_speed {
            // The store may need more wall-clock time to start.
            state.do_without(Lack::Other, &judged.headline, subject, &plan.suite);
            return true;
        }
        if let Some(why) = &judged.unavailable {
            state.do_without(judged.lack.unwrap_or(Lack::Other), why, subject, &plan.suite);
            return true;
        }
        false
    }

    /// Adds an episode to the totals and to the coverage.
    fn count(&self, run: &Run, purpose: &Purpose) {
        let (Run { plan, judged, .. }, record) = (run, run.record.as_ref());
        let (subject, mut state) = (self.search.subject, self.state());
        // The situations are defined in failover times, which a measurement does not know.
        let is_measurement = purpose.strategy() == Strategy::Calibration;
        let reached = match record {
            Some(record) if subject.faults == FaultSource::Patterns && !is_measurement => {
                observed::reached(plan, record, &run_files::fault_spans(judged), &run_files::ledger(judged))
            }
            _ => observed::Reached::default(),
        };
        Finished {
            suite: &plan.suite,
            faults: subject.faults,
            is_retest: purpose.kept_file().is_some(),
            is_measurement,
            judged,
            record,
            reached: &reached,
        }
        .add_to(&mut state.summary);
        if let Some(record) = record
            && subject.faults != FaultSource::AsWritten
        {
            let mut coverage = HuntCoverage::from_run(
                plan,
                &without_blind_hits(record, judged),
                &run_files::fault_spans(judged),
            );
            for pair in reached.pairs.iter().filter(|pair| self.offer.has(pair)) {
                coverage.situations.count(pair, 1);
            }
            state.add_coverage(coverage);
        }
    }

    /// Adds the windows of an episode to the ledger, and the cells that follow from what it has seen.
    pub(super) fn note_windows(&self, run: &Run, windows: &[Window]) {
        let overlaps = overlaps::observed::of_run(windows, run);
        let mut state = self.state();
        state.add_coverage(HuntCoverage { overlaps, ..HuntCoverage::default() });
        let overlaps =
            self.offer.overlaps.outline(&state.summary.coverage.overlaps, &self.search.options.overlaps);
        state.add_coverage(HuntCoverage { overlaps, ..HuntCoverage::default() });
    }

    /// The occurrences of findings in a run, each with its suite.
    pub(super) fn occurrences_in(&self, run: &Run, purpose: &Purpose) -> Vec<Finding> {
        if !run.is_violated() {
            return Vec::new();
        }
        let Some(record) = &run.record else { return Vec::new() };
        let violated =
            FailedRun { subject: self.search.subject, plan: &run.plan, judged: &run.judged, record };
        let seconds = self.workers.now().as_secs_f64();
        let has_gone_on = purpose.kept_file().is_none()
            && violated_checks(&run.judged).iter().any(|check| !self.known.ends_episode(check));
        let mut occurrences =
            if has_gone_on { violated.separate_occurrences(seconds) } else { violated.occurrences(seconds) };
        let kept = self.search.kept.iter().find(|kept| purpose.kept_file() == Some(&kept.file));
        for cause in occurrences.iter_mut().filter_map(|occurrence| occurrence.cause.as_mut()) {
            cause.found_by = Some(purpose.strategy().id().to_owned());
            if let Some(kept) = kept {
                cause.adopt(&found::id_of(kept.file.as_ref()), kept.header.proven_needs.as_ref());
            }
        }
        let text =
            self.with_stalled_places(&run.plan.suite, record).map_or(run.text.clone(), |named| named.text);
        let with_suite =
            |occurrence| Finding { suite: text.clone(), file: purpose.kept_file().cloned(), ..occurrence };
        occurrences.into_iter().map(with_suite).collect()
    }

    /// The episode that names the places which a run has drawn for its stalls. `None` if it has drawn none.
    fn with_stalled_places(&self, suite: &Suite, record: &RunRecord) -> Option<Episode> {
        let subject = self.search.subject;
        if subject.faults == FaultSource::AsWritten {
            return None;
        }
        let places = Vec::from_iter(record.stalled_places.keys().cloned());
        Episode::new(&shrink::stalls::only_at(suite, &places)?, subject).ok()
    }

    pub(super) fn add_occurrences(&self, run: &Run, mut occurrences: Vec<Finding>) {
        if occurrences.is_empty() {
            return;
        }
        if self.search.keep_going.is_none() {
            // The hunt reports only the first occurrence of a run, so that one gets the worst anomaly of the run.
            let anomaly =
                occurrences.iter().filter_map(|occurrence| occurrence.cause.as_ref()?.anomaly).max();
            occurrences.truncate(1);
            for cause in occurrences.iter_mut().filter_map(|occurrence| occurrence.cause.as_mut()) {
                cause.anomaly = anomaly;
            }
        }
        self.writer.borrow_mut().add_run(run);
        for occurrence in occurrences {
            if self.search.keep_going.is_some()
                && let Some(check) = occurrence.main_check()
            {
                self.known.add(check);
            }
            self.state().add_occurrence(occurrence);
        }
        self.save_progress();
    }

    /// Why an episode that only failed to recover is no finding. `None` if it is one.
    async fn doubt_about_stall(&self, run: &Run) -> Result<Option<&'static str>, Failure> {
        let mut plan = run.plan.clone();
        plan.demands = plan.demands.of_repetition();
        let job = |_| Job::new(plan.clone(), run.text.clone()).ending_at(|_| false);
        let runs = self
            .workers
            .repeat(Strategy::Findings, STALL_RUNS, job, |runs| Rate::new(RECOVERS, runs).failed > 0)
            .await?;
        Ok(match Rate::new(RECOVERS, &runs) {
            rate if rate.failed > 0 => None,
            _ if runs.len() < STALL_RUNS => Some(NO_TIME_FOR_NEW_RUNS),
            _ => Some("the cluster recovered too late once, and that was not reproduced"),
        })
    }
}

/// A copy of `record` without the hits of crash points at which a lost write would have gone unnoticed. Such
/// hits do not count as coverage.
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
