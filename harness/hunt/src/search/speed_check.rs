//! Tries the findings of sped-up runs at 1x. A store may read a clock that raftcheck does not speed up, and then the speed is to blame.

use std::time::Instant;

use judge::Check;
use report::terminal;
use util::exit::Failure;
use util::files::shown;

use super::{Search, Searching};
use crate::dedup;
use crate::finding::Finding;
use crate::state::State;
use crate::text::progress;
use crate::true_speed::{SpeedCheck, SpeedVerdict, TrueSpeed};

/// A sped-up finding that ends most episodes is tried at 1x when it has been found this often.
const DOMINANT_COUNT_MIN: u64 = 3;

impl Searching<'_> {
    /// The findings that only sped-up runs have shown, and that were not tried at 1x.
    fn untried(state: &State) -> impl Iterator<Item = &Finding> {
        let findings = state.summary.findings.iter().filter(|finding| finding.true_speed.is_some());
        findings.filter(|finding| !state.tried.contains(&finding.directory) && !state.is_confirmed(finding))
    }

    fn is_accepted(&self, finding: &Finding, state: &State) -> bool {
        let (Some(accepted), Some(cause)) = (self.search.keep_going, &finding.cause) else { return false };
        accepted.decide(cause, &state.summary.findings).reason.is_some()
    }

    /// A finding that may come from the speed that the hunt chose, and would spoil the next episodes: it needs no fault, or it has
    /// ended most episodes so far.
    pub(super) fn urgent<'s>(&self, state: &'s State) -> Option<&'s Finding> {
        if self.search.subject.has_given_speed {
            return None;
        }
        let is_dominant = |finding: &Finding| {
            let count = finding.cause.as_ref().map_or(0, |cause| cause.count);
            count >= DOMINANT_COUNT_MIN && count * 2 > state.summary.episodes
        };
        Self::untried(state).find(|finding| {
            (finding.needs_no_fault() || is_dominant(finding)) && !self.is_accepted(finding, state)
        })
    }

    /// The next finding to try at 1x. When the time is over, a hunt that keeps going tries only what can change its verdict.
    pub(super) fn next_to_try(&self, deadline: Instant) -> Option<Finding> {
        if self.search.pool.is_interrupted() || Instant::now() >= deadline {
            return None;
        }
        let state = self.state();
        if self.search.keep_going.is_none() {
            return Self::untried(&state).next().cloned();
        }
        if self.is_time_over(&state) { self.decisive_untried(&state) } else { self.urgent(&state) }.cloned()
    }

    /// A finding that was not tried at 1x, if the verdict of the hunt rests on such findings alone.
    pub(super) fn decisive_untried<'s>(&self, state: &'s State) -> Option<&'s Finding> {
        let fails = |finding: &&Finding| !self.is_accepted(finding, state);
        let stands =
            |finding: &Finding| state.is_confirmed(finding) || state.tried.contains(&finding.directory);
        if self.search.subject.has_given_speed || state.summary.findings.iter().filter(fails).any(stands) {
            return None;
        }
        Self::untried(state).find(fails)
    }

    /// Adds the result at 1x to the finding, or retracts the finding and goes on at 1x.
    pub(super) fn try_at_true_speed(&mut self, finding: &Finding, deadline: Instant) {
        let limit = deadline.saturating_duration_since(Instant::now());
        terminal::note(&progress::trying_at_true_speed(&finding.id(), limit, self.search.language));
        self.state().tried.insert(finding.directory.clone());
        let verdict = self.check_speed(finding, deadline).map(|verdict| match verdict {
            SpeedVerdict::Blamed(slow) if self.is_race_at_true_speed(finding, deadline) => {
                SpeedVerdict::Stands(TrueSpeed { runs: slow.runs + 1, failed: 1, ..slow })
            }
            verdict => verdict,
        });
        if let Some(first) = self.slowed.first_run.take() {
            let shows_violation = first.judged.checks.iter().any(Check::is_unexpected);
            if shows_violation {
                // The violation at 1x takes the place of the sped-up one, also on disk.
                self.state().retract(finding);
            }
            if let Err(failure) = self.take_first_run(&first) {
                self.state().failure.get_or_insert(failure);
            }
            if shows_violation {
                return;
            }
        }
        let mut state = self.state();
        match verdict {
            Ok(SpeedVerdict::Blamed(result)) => {
                state.summary.remarks.push(result.remark(finding));
                state.retract(finding);
                // The next hunt of this store begins at 1x.
                state.summary.coverage.calibration = self.slowed.calibration.clone();
                if let Some(calibration) = &mut state.summary.coverage.calibration {
                    calibration.speed = 1;
                }
            }
            Ok(SpeedVerdict::Stands(result)) => {
                for one in state.occurrences.iter_mut().filter(|one| one.directory == finding.directory) {
                    one.true_speed = Some(result.clone());
                }
                state.summary.findings = dedup::findings_of(state.occurrences.clone());
            }
            Err(why) => state.summary.remarks.push(format!("the finding could not be tried at 1x: {why}")),
        }
        self.save_progress(&state);
    }

    /// What happens at 1x, and whether the speed is to blame.
    fn check_speed(&mut self, finding: &Finding, deadline: Instant) -> Result<SpeedVerdict, Failure> {
        let Search { subject, pool, start, limit, .. } = *self.search;
        if let Some(slow) = self.state().blamed_meanwhile.take() {
            return Ok(SpeedVerdict::Blamed(slow));
        }
        if subject.has_given_speed {
            return Ok(SpeedVerdict::Stands(SpeedCheck::of(finding, pool, deadline)?.measure()?));
        }
        let measurement =
            subject.violated_run().filter(|run| shown(&run.judged.directory) == finding.directory);
        let Some(measurement) = measurement else { return SpeedCheck::of(finding, pool, deadline)?.decide() };
        // The store must be measured at 1x anyway, and those runs try the finding too.
        let runs = self.slowed.recalibrate(pool, start + limit)?;
        let found_at = measurement.plan.suite.system.speed;
        if self.slowed.violated_run().is_some() {
            return Ok(SpeedVerdict::Stands(TrueSpeed { found_at, runs, failed: 1 }));
        }
        if runs > 0 && finding.needs_no_fault() {
            return Ok(SpeedVerdict::Blamed(TrueSpeed { found_at, runs, failed: 0 }));
        }
        SpeedCheck::of(finding, pool, deadline)?.decide()
    }
}
