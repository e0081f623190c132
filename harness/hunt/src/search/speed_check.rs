//! Tries the findings of sped-up runs at 1x. A store may read a clock that raftcheck does not speed up, and then the speed is to blame.

use episodes::episode::{Episode, plain};
use runs::run_pool;
use util::exit::Failure;

use super::Hunt;
use crate::finding::Finding;
use crate::state::State;
use crate::text::progress;
use crate::true_speed::{SpeedCheck, SpeedVerdict, TrueSpeed};

/// A sped-up finding that ends most episodes is tried at 1x when it has been found this often.
const DOMINANT_COUNT_MIN: u64 = 3;

impl Hunt<'_> {
    pub(super) fn is_accepted(&self, finding: &Finding, state: &State) -> bool {
        let (Some(accepted), Some(cause)) = (self.search.keep_going, &finding.cause) else { return false };
        accepted.decide(cause, &state.summary.findings).reason.is_some()
    }

    /// Whether the verdict rests on untried findings alone, or this one would spoil the next episodes if the speed caused it.
    pub(super) fn is_speed_check_urgent(&self, number: usize) -> bool {
        let state = self.state();
        let Some(finding) = state.finding_of(number).filter(|finding| finding.true_speed.is_some()) else {
            return false;
        };
        let decides_verdict = |other: &Finding| {
            // The first run at 1x can confirm a finding, but cannot blame it on the speed.
            let was_tried = other.true_speed.as_ref().is_some_and(|at_1x| at_1x.runs > 1);
            (was_tried || state.is_confirmed(other)) && !self.is_accepted(other, &state)
        };
        let is_dominant =
            finding.count() >= DOMINANT_COUNT_MIN && finding.count() * 2 > state.summary.episodes;
        finding.needs_no_fault() || is_dominant || !state.summary.findings.iter().any(decides_verdict)
    }

    /// Gives a finding that needs it one run at 1x, before any other work on findings. That confirms most real ones.
    pub(super) async fn try_once_at_true_speed(&self, number: usize) {
        let Some(finding) = self.unconfirmed(number) else { return };
        // `check_speed` reports a run that cannot be read or repeated.
        let Ok(check) = SpeedCheck::new(&finding, &self.workers) else { return };
        self.state().investigations[number].is_decisive = true;
        let result = check.measure_once().await;
        self.state().investigations[number].is_decisive = false;
        if let Ok(result @ TrueSpeed { runs: 1.., .. }) = result {
            self.state().change_occurrence(number, |occurrence| occurrence.true_speed = Some(result));
            self.save_progress();
        }
    }

    /// Adds the result at 1x to a finding that needs one, or retracts the finding, after which the hunt goes on at 1x.
    pub(super) async fn check_speed(&self, number: usize) {
        if self.workers.is_closed() {
            return;
        }
        let Some(finding) = self.unconfirmed(number) else { return };
        self.note(&progress::trying_at_true_speed(&finding.id(), self.search.language));
        let is_decisive = self.is_speed_check_urgent(number);
        self.state().investigations[number].is_decisive = is_decisive;
        let verdict = self.verdict_on_speed(&finding).await;
        self.state().investigations[number].is_decisive = false;
        match verdict {
            Ok(SpeedVerdict::Blamed(result)) => {
                debug_assert!(result.runs > 0 && result.failed == 0, "only passes at 1x can blame the speed");
                // An episode at 1x may have shown it meanwhile.
                if let Some(current) = self.unconfirmed(number) {
                    self.remark(result.remark(&finding));
                    self.state().retract(&current);
                    self.adapt_speed();
                }
            }
            Ok(SpeedVerdict::Stands(TrueSpeed { runs: 0, .. })) => {}
            Ok(SpeedVerdict::Stands(result)) => {
                self.state().change_occurrence(number, |occurrence| occurrence.true_speed = Some(result));
            }
            Err(why) => self.remark(format!("the finding could not be tried at 1x: {why}")),
        }
        self.save_progress();
    }

    /// The finding of an investigation, if it fails the hunt and only sped-up runs have shown it.
    fn unconfirmed(&self, number: usize) -> Option<Finding> {
        let state = self.state();
        state
            .finding_of(number)
            .filter(|finding| !state.is_confirmed(finding) && !self.is_accepted(finding, &state))
            .cloned()
    }

    async fn verdict_on_speed(&self, finding: &Finding) -> Result<SpeedVerdict, Failure> {
        let check = SpeedCheck::new(finding, &self.workers)?;
        if self.subject().has_given_speed {
            return Ok(SpeedVerdict::Stands(check.measure().await?));
        }
        let verdict = check.decide().await?;
        // Faster clocks also mean more calls in a second, so a race that they show may be rare at 1x, and still be real.
        if let SpeedVerdict::Blamed(slow) = &verdict
            && let Some(Episode { suite, text }) = self.with_stalls_at_true_speed(finding)
            && check.fails_with_stalls(&run_pool::plan(suite, finding.seed)?, &text).await?
        {
            return Ok(SpeedVerdict::Stands(TrueSpeed { runs: slow.runs + 1, failed: 1, ..*slow }));
        }
        Ok(verdict)
    }

    fn with_stalls_at_true_speed(&self, finding: &Finding) -> Option<Episode> {
        let (subject, mut suite) = (self.subject(), self.suite_of(finding)?);
        let speed = std::mem::replace(&mut suite.system.speed, 1);
        suite.workload.rate = suite.workload.rate.map(|rate| rate * f64::from(speed));
        if finding.needs_no_fault() {
            suite.faults = None;
        }
        let left_out = self.state().left_out(&subject);
        Episode::new(&plain::with_stalls(&subject, &suite, &left_out)?, &subject).ok()
    }
}
