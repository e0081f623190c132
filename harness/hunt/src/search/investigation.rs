//! The work on one new finding: `speed_check` tries it at 1x, and then the reducer gives it a short suite that fails often, and a
//! failure rate.
//!
//! An investigation belongs to the occurrence that is the example of its finding, and ends if an episode finds a simpler one.
//!
//! Invariant: it only ever replaces that occurrence by another failing run. Only the runs at 1x can drop a finding.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

use episodes::fault_patterns::WITHIN_FAILOVERS;
use episodes::subject::FaultSource;
use nemesis::traits::FaultClass;
use rundir::audit::START_FILES;
use runs::workers::task;
use shrink::replay::Recorded;
use shrink::{CandidateSuites, FIRST_RATE_RUNS, Listener, RecordedFaults, Reliable, WorkerTrials};
use suite::Suite;
use util::exit::Failure;

use super::Hunt;
use super::trials::SameFinding;
use crate::cause::FindingCause;
use crate::finding::Finding;
use crate::found;
use crate::lifecycle::FailureRate;
use crate::state::{Investigation, ReducerStep};
use crate::text::progress;

/// The most time for the finding of a hunt that ends with it.
const TIME_FOR_ONLY_FINDING: Duration = Duration::from_secs(120);
/// The findings take turns of this many runs, the worst first. Otherwise a rare one could use up the time of all others.
/// The first turn is only as long as the first rate of a short suite, because a slow store may leave no time for a second.
const RUNS_PER_TURN: u64 = 6;
/// The minimum number of passing episodes without a class of faults that shows that a finding needs this class.
const PASSES_WITHOUT_MIN: usize = 3;

/// An investigation while its task lives. It shows the progress, and releases the directories of its runs at the end.
struct Open<'h, 'a> {
    hunt: &'h Hunt<'a>,
    number: usize,
}

impl Listener for Open<'_, '_> {
    fn log(&self, _: &str) {}

    fn show(&self, time_left: Duration, line: &str) {
        let now = self.hunt.workers.now();
        let step = ReducerStep { text: line.to_owned(), since: now, deadline: now + time_left };
        self.hunt.state().investigations[self.number].step = Some(step);
    }
}

impl Drop for Open<'_, '_> {
    fn drop(&mut self) {
        self.hunt.state().investigations[self.number] = Investigation::default();
    }
}

impl Hunt<'_> {
    /// Assigns a number to the example of a finding that has had no investigation, if there is one.
    pub(super) fn open_investigation(&self) -> Option<usize> {
        let state = &mut *self.state();
        let mut new = state.summary.findings.iter().filter(|finding| finding.investigation.is_none());
        let at = new.find_map(|finding| {
            state
                .occurrences
                .iter()
                .position(|occurrence| occurrence.investigation.is_none() && finding.has_example(occurrence))
        })?;
        let number = state.investigations.len();
        state.occurrences[at].investigation = Some(number);
        state.investigations.push(Investigation::default());
        state.regroup();
        Some(number)
    }

    /// The lowest value gets the next worker. `None` if the occurrence is not the example of a finding any more.
    pub(super) fn urgency(&self, number: usize) -> Option<impl Ord + use<>> {
        let state = self.state();
        let finding = state.finding_of(number)?;
        let Investigation { runs, is_decisive, .. } = state.investigations[number];
        let severity = finding.cause.as_ref().map(|cause| cause.severity);
        // The first turn is `None`, which sorts before all later turns.
        let turn = runs.checked_sub(FIRST_RATE_RUNS.into()).map(|later_runs| later_runs / RUNS_PER_TURN);
        Some((!is_decisive, self.is_accepted(finding, &state), turn, severity, !finding.has_lost_data()))
    }

    pub(super) async fn investigate(&self, number: usize) -> Result<(), Failure> {
        let open = Open { hunt: self, number };
        let Some(first) = self.state().occurrence_of(number).cloned() else { return Ok(()) };
        self.state().investigations[number].held_runs.push(first.directory.clone());
        let (is_tried, is_reduced) = (Cell::new(false), Cell::new(false));
        let reduce = async {
            // The only finding of a hunt has all workers, and the run at 1x takes the first of them.
            task::until(|| is_tried.get() || self.search.keep_going.is_none()).await;
            // A finding stands without a better suite.
            if let Err(failure) = self.reduce(&first, &open).await {
                self.remark(format!("{} could not be reduced: {failure}", first.id()));
            }
            self.state().investigations[number].step = None;
            is_reduced.set(true);
        };
        // The runs that guard against a false alarm do not wait for the reducer.
        let is_checked_early = Cell::new(false);
        let confirm = async {
            self.try_once_at_true_speed(number).await;
            is_tried.set(true);
            task::until(|| is_reduced.get() || self.is_speed_check_urgent(number)).await;
            is_checked_early.set(!is_reduced.get());
            self.check_speed(number).await;
        };
        task::join(confirm, reduce).await;
        // A rare finding passes at 1x until it has a better suite.
        let has_new_suite = self.state().occurrence_of(number).is_some_and(|now| now.suite != first.suite);
        if is_checked_early.get() && has_new_suite {
            self.check_speed(number).await;
        }
        Ok(())
    }

    pub(super) fn suite_of(&self, finding: &Finding) -> Option<Suite> {
        let mut suite = self.search.subject.store.read(&finding.suite).ok()?;
        suite.relocate_start_files(finding.directory().join(START_FILES));
        Some(suite)
    }

    async fn reduce(&self, first: &Finding, open: &Open<'_, '_>) -> Result<(), Failure> {
        let (subject, is_only_finding) = (self.subject(), self.search.keep_going.is_none());
        let has_kept_id = self.search.kept.iter().any(|kept| found::id_of(kept.file.as_ref()) == first.id());
        let has_suite = first.file.is_some()
            || subject.faults == FaultSource::AsWritten
            || (has_kept_id && !is_only_finding);
        if !self.search.reduces_findings || has_suite {
            return Ok(());
        }
        let (Some(suite), Some(cause)) = (self.suite_of(first), &first.cause) else { return Ok(()) };
        let forms = CandidateSuites {
            subject: &subject,
            banned: self.state().left_out(&subject),
            is_only_finding,
            is_distinctive: cause.is_distinctive,
            new_functions: first.new_functions.clone(),
        };
        let mut time = self.deadline().saturating_sub(self.workers.now());
        if is_only_finding {
            time = time.min(TIME_FOR_ONLY_FINDING);
            self.note(&progress::reproducing(&first.id(), time, self.search.language));
        }
        let sought = SameFinding::new(self, open.number, first, cause);
        let mut trials = WorkerTrials::new(&self.workers, &sought, self.workers.now());
        let report = |reliable| self.adopt(open.number, first, &sought, reliable);
        shrink::make_reliable(&self.recorded_faults(first, suite), &forms, &mut trials, open, time, &report)
            .await
    }

    fn recorded_faults(&self, finding: &Finding, suite: Suite) -> RecordedFaults {
        let read = || {
            let mut recorded = Recorded::read(finding.directory()).ok()?;
            // The reducer derives the failover time from this wait, which is far longer in a run that has measured that time.
            let subject = self.subject();
            if subject.slower_timers.is_none()
                && let Some(plan) = &mut recorded.plan.suite.faults
            {
                plan.within_ns = plan.within_ns.min(Some(2 * WITHIN_FAILOVERS * subject.failover_ns));
            }
            let check =
                recorded.judged.checks.iter().find(|check| Some(&*check.name) == finding.main_check())?;
            RecordedFaults::new(&recorded, check).ok()
        };
        match read() {
            Some(recorded) => recorded.in_suite(suite),
            None => RecordedFaults::from_suite(suite),
        }
    }

    /// Puts what the reducer has learned in the place of the `first` occurrence.
    fn adopt(&self, number: usize, first: &Finding, sought: &SameFinding<'_, '_>, reliable: Reliable) {
        let Some(current) = self.state().occurrence_of(number).cloned() else { return };
        let example = reliable.example.as_deref().and_then(|run| sought.example(run));
        let former_ids = if example.is_some() { vec![first.id()] } else { Vec::new() };
        let mut improved = Finding {
            after_seconds: first.after_seconds,
            true_speed: current.true_speed.clone(),
            former_ids,
            rate: FailureRate::new(&reliable.rate),
            attempts: reliable.vain_runs.into(),
            investigation: Some(number),
            ..example.unwrap_or_else(|| first.clone())
        };
        if let (Some(new), Some(old)) = (&mut improved.cause, &first.cause) {
            new.take_history_of(old);
            new.needs = sought.fewest_needs(&new.needs);
            let by_episodes = if reliable.rate.mostly_fails() { self.proven_by_episodes(new) } else { None };
            new.proven_needs = Some(by_episodes.unwrap_or_else(|| &reliable.proven_needs & &new.needs));
            new.stalled_line = reliable.line;
            new.has_come_without_stalls = !new.stalled_places.is_empty() && sought.has_come_without_stalls();
            new.name();
        }
        if improved == current {
            return;
        }
        // No episode may have had these faults, and the result must not list the stalls that its title names as not tested.
        if improved.directory != current.directory
            && let Ok(recorded) = Recorded::read(improved.directory())
        {
            self.state().summary.scope.add_faults(&recorded.plan.suite, &recorded.judged.exercised);
        }
        self.state().change_occurrence(number, |occurrence| *occurrence = improved);
        self.save_progress();
    }

    /// The one class of faults of a cause, if several episodes have passed without it.
    fn proven_by_episodes(&self, cause: &FindingCause) -> Option<BTreeSet<String>> {
        // Episodes do not record their varied settings as classes, and a stall has a stricter test.
        let is_fault = |class: &&String| *class != FaultClass::STALL.id && !class.contains('=');
        let class = cause.needs.first().filter(|class| cause.needs.len() == 1 && is_fault(class))?;
        let passes = self.state().passed_classes.iter().filter(|classes| !classes.contains(class)).count();
        (passes >= PASSES_WITHOUT_MIN).then(|| cause.needs.clone())
    }
}
