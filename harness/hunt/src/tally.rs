//! Adds a finished episode to the result of its hunt.
//!
//! Invariant: a drawn episode counts if any of its faults was injected. It is usual that one of them is skipped, and only the sums can tell
//! whether a kind of fault never works.

use episodes::exercised::{self, ExercisedTotals, Needs, Skipped};
use episodes::run_files;
use episodes::subject::FaultSource;
use judge::{Check, Judged};
use rundir::{FaultOutcome, Phase, RunRecord, without_numbers};
use suite::Suite;
use util::exit::Exit;
use util::files::shown;

use super::summary::Summary;

/// How many kinds of trouble in the logs a hunt lists.
const LOGGED_MAX: usize = 8;

/// An episode that came to its end.
pub(super) struct Finished<'a> {
    pub(super) suite: &'a Suite,
    pub(super) faults: FaultSource,
    pub(super) judged: &'a Judged,
    pub(super) record: Option<&'a RunRecord>,
}

impl Finished<'_> {
    pub(super) fn add_to(&self, summary: &mut Summary) {
        let mut exercised = self.exercised();
        summary.episodes += 1;
        summary.calls += self.judged.calls.ok;
        summary.leaks.add_episode(self.judged);
        for name in self.record.iter().flat_map(|record| record.moments.keys()) {
            summary.reached.entry(name.clone()).and_modify(|count| *count += 1);
        }
        for (message, is_reached) in &self.judged.exercised.assertions {
            *summary.assertions.entry(message.clone()).or_default() += u64::from(*is_reached);
        }
        for line in &self.judged.exercised.logged {
            let shape = without_numbers(line);
            let known = summary.logged.keys().find(|known| without_numbers(known) == shape).cloned();
            if known.is_some() || summary.logged.len() < LOGGED_MAX {
                let line = known.unwrap_or_else(|| line.clone());
                // The run of a violation is removed as soon as its finding has a simpler one.
                if !self.judged.checks.iter().any(Check::is_unexpected) {
                    summary.logged_runs.entry(line.clone()).or_insert_with(|| shown(&self.judged.directory));
                }
                *summary.logged.entry(line).or_default() += 1;
            }
        }
        let spans = run_files::fault_spans(self.judged);
        if exercised.counting > 0 {
            summary.scope.add_episode(self.suite, self.judged, &spans);
        }
        for span in spans {
            match span.outcome {
                FaultOutcome::Installed { .. } => *summary.faults.entry(span.kind).or_default() += 1,
                FaultOutcome::Skipped { why } => {
                    summary.faults.entry(span.kind.clone()).or_default();
                    exercised.skipped.entry(span.kind).or_insert(Skipped { count: 0, why }).count += 1;
                }
                _ => {}
            }
        }
        summary.exercised.get_or_insert_default().add(exercised);
    }

    fn exercised(&self) -> ExercisedTotals {
        let mut exercised = ExercisedTotals {
            calls: self.judged.calls.ok,
            leader_changes: self.judged.exercised.leader_changes,
            restarts: self.judged.exercised.restarts.unwrap_or(0),
            needs: Needs { calls: self.calls_needed(), ..Needs::default() },
            ..ExercisedTotals::default()
        };
        if matches!(self.judged.exit, Exit::AsExpected | Exit::Thresholds | Exit::Vacuous | Exit::Differs) {
            match self.vacuity() {
                // The suite of a fixed bug says nothing about how well the hunt went.
                Some(_) if self.judged.exercised.unreached.is_some() => {}
                Some(why) => exercised.vacuous.extend([(why, 1)]),
                None => exercised.counting = 1,
            }
        }
        exercised
    }

    /// Why the episode has tested nothing.
    fn vacuity(&self) -> Option<String> {
        if self.judged.exit == Exit::Vacuous {
            return Some(self.judged.headline.clone());
        }
        if self.faults != FaultSource::AsWritten && self.judged.exercised.struck.is_empty() {
            return Some("no fault was injected".to_owned());
        }
        None
    }

    /// A suite that runs as it is has thresholds of its own.
    fn calls_needed(&self) -> u64 {
        let start = |phase| run_files::start_of(phase, self.record?);
        match (start(Phase::Faults), start(Phase::Healing)) {
            (Some(begin), Some(end)) if self.faults != FaultSource::AsWritten => {
                exercised::calls_needed(self.suite.workload.rate, end.saturating_sub(begin))
            }
            _ => 0,
        }
    }
}
