//! Tries a finding from a higher speed at 1x, and decides whether the speed is to blame.
//!
//! A store may read a clock that raftcheck does not speed up. Invariant: a violation is blamed on the speed only if runs at 1x have
//! passed, and it either needs no fault or comes in every run at the higher speed. Any other one may just be rare.

use checker::verdict::counted;
use episodes::strategy::Strategy;
use judge::{Check, Expected, Judged, RECOVERS, Required};
use nemesis::traits::FaultClass;
use rundir::plan::Plan;
use rundir::{ExitRecord, Phase};
use runs::run_pool::{self, Rate};
use runs::workers::{Job, Workers};
use serde::{Deserialize, Serialize};
use shrink::replay::Recorded;
use suite::Suite;
use util::exit::Failure;

use super::finding::Finding;

/// The check at 1x ends at the first violation, or after this many runs.
const RUNS: usize = 5;
/// The number of runs for a violation that needs no fault, and for showing that one always comes at the higher speed.
const FEW_RUNS: usize = 3;
/// A run at 1x lasts twice as long as the violation took, and this much longer.
const MARGIN_NS: u64 = 2_000_000_000;

/// What happened at 1x.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TrueSpeed {
    /// The speed of the finding.
    pub found_at: u32,
    /// The runs at 1x that have shown the violation, or could have.
    pub runs: u32,
    /// The runs at 1x that violated a check.
    pub failed: u32,
}

/// Whether a violation is an effect of the speed.
pub(super) enum SpeedVerdict {
    /// The violation is an effect of the speed, so it is not a finding.
    Blamed(TrueSpeed),
    /// The violation may be a real bug, so the finding stands.
    Stands(TrueSpeed),
}

/// The runs that try one finding at 1x.
pub(super) struct SpeedCheck<'a, 'w> {
    workers: &'a Workers<'w, Strategy>,
    recorded: Recorded,
    check: &'a str,
    had_faults: bool,
    needs_stall: bool,
}

impl<'a, 'w> SpeedCheck<'a, 'w> {
    pub(super) fn new(finding: &'a Finding, workers: &'a Workers<'w, Strategy>) -> Result<Self, Failure> {
        let check = finding.violated.first().map_or("", |(check, _)| check);
        let recorded = Recorded::read(finding.directory())?;
        let needs_stall = finding.cause.as_ref().is_some_and(|cause| cause.is_proven(FaultClass::STALL.id));
        Ok(Self { workers, recorded, check, needs_stall, had_faults: !finding.needs_no_fault() })
    }

    /// Runs the finding at 1x, and leaves open whether the speed is to blame.
    pub(super) async fn measure(&self) -> Result<TrueSpeed, Failure> {
        self.at_true_speed(self.with_faults(), RUNS).await
    }

    /// Like [`Self::measure`], with a single run.
    pub(super) async fn measure_once(&self) -> Result<TrueSpeed, Failure> {
        self.at_true_speed(self.with_faults(), 1).await
    }

    /// Also decides whether the speed is to blame.
    pub(super) async fn decide(&self) -> Result<SpeedVerdict, Failure> {
        let fault_free = self.without_faults()?;
        // A race may show without its stall by luck, and then not again.
        if self.needs_stall {
            let slow = self.measure().await?;
            if slow.failed > 0 {
                return Ok(SpeedVerdict::Stands(slow));
            }
        }
        // A violation that needs no fault is blamed on the speed if its runs at 1x pass.
        let needs_no_fault = !self.had_faults || self.count(&fault_free, 1, &|_| false).await?.failed > 0;
        if needs_no_fault {
            let slow = self.at_true_speed(fault_free, FEW_RUNS).await?;
            let is_blamed = slow.runs > 0 && slow.failed == 0;
            return Ok(if is_blamed { SpeedVerdict::Blamed(slow) } else { SpeedVerdict::Stands(slow) });
        }
        let slow = self.measure().await?;
        if slow.failed > 0 || (slow.runs as usize) < FEW_RUNS {
            return Ok(SpeedVerdict::Stands(slow));
        }
        // The passes at 1x may be luck, unless the violation comes in every run at the higher speed.
        let fast = self.count(&self.with_faults(), FEW_RUNS, &|rate| rate.failed < rate.runs).await?;
        let always_fails = fast.failed as usize == FEW_RUNS;
        Ok(if always_fails { SpeedVerdict::Blamed(slow) } else { SpeedVerdict::Stands(slow) })
    }

    fn violation(&self) -> Option<&Check> {
        self.recorded.judged.checks.iter().find(|check| check.name == self.check)
    }

    /// What a run of this suite must test before its pass speaks against the finding.
    fn required(&self, suite: &Suite) -> Required {
        let Some(check) = self.violation() else { return Required::check(self.check) };
        let Recorded { judged, dir, .. } = &self.recorded;
        let until = self.recorded.time_of(check).unwrap_or(u64::MAX);
        Required::from_violations(&[check], judged, &dir.fault_spans(), until).fitted_to(suite)
    }

    /// How long the faults must go on to last until well after the time of the violation.
    fn duration_ns(&self) -> u64 {
        let whole_ns = self.recorded.plan.suite.duration_ns;
        let Some(violation) = self.violation().and_then(|check| self.recorded.time_of(check)) else {
            return whole_ns;
        };
        // An outage shows only after the faults, and assertions have no times.
        if [RECOVERS, "assertions"].contains(&self.check) {
            return whole_ns;
        }
        let lasted = violation.saturating_sub(self.recorded.start_of(Phase::Faults).unwrap_or(violation));
        lasted.saturating_mul(2).saturating_add(MARGIN_NS).min(whole_ns)
    }

    fn with_faults(&self) -> Plan {
        let mut plan = self.recorded.replay();
        // Claims are about the whole length of a suite.
        if plan.has_steps() && plan.suite.expect.claims().is_empty() {
            plan.suite.duration_ns = self.duration_ns();
            // A part of a run cannot gather the evidence that was demanded of the whole.
            plan.suite.thresholds.clear();
            plan.demands = plan.demands.of_part();
        }
        plan
    }

    fn without_faults(&self) -> Result<Plan, Failure> {
        let plan = &self.recorded.plan;
        let duration_ns = self.duration_ns();
        let suite = Suite { faults: None, duration_ns, thresholds: Vec::new(), ..plan.suite.clone() };
        run_pool::plan(suite, plan.seed)
    }

    async fn at_true_speed(&self, mut plan: Plan, runs: usize) -> Result<TrueSpeed, Failure> {
        let found_at = plan.suite.system.speed;
        plan.change_speed(1);
        let rate = self.count(&plan, runs, &|rate| rate.failed + rate.failed_otherwise > 0).await?;
        Ok(TrueSpeed { found_at, runs: rate.conclusive(), failed: rate.failed })
    }

    /// Whether a suite with stalls at random places shows the finding. Each of its runs draws other places.
    pub(super) async fn fails_with_stalls(&self, plan: &Plan, text: &str) -> Result<bool, Failure> {
        let job = |run: usize| {
            let (suite, text, seed) =
                (plan.suite.clone(), text.to_owned(), plan.seed.wrapping_add(run as u64));
            Job::drawing(move || Ok((run_pool::plan(suite, seed)?, text)))
        };
        let has_failed = |runs: &[Judged]| self.rate(&Required::default(), runs).failed > 0;
        Ok(has_failed(&self.workers.repeat(Strategy::Findings, FEW_RUNS, job, has_failed).await?))
    }

    async fn count(&self, plan: &Plan, runs: usize, enough: &dyn Fn(&Rate) -> bool) -> Result<Rate, Failure> {
        let plan = Plan { demands: plan.demands.of_repetition(), ..plan.clone() };
        let job = |_| {
            let name = self.check.to_owned();
            Job::new(plan.clone(), self.recorded.text.clone())
                .ending_at(move |check| check.name == name && check.is_violated())
        };
        let required = self.required(&plan.suite);
        let runs = self
            .workers
            .repeat(Strategy::Findings, runs, job, |runs| enough(&self.rate(&required, runs)))
            .await?;
        Ok(self.rate(&required, &runs))
    }

    fn rate(&self, required: &Required, runs: &[Judged]) -> Rate {
        let is_tolerated = |name: &str| {
            runs.iter()
                .flat_map(|run| &run.checks)
                .any(|check| check.name == name && check.expected != Expected::Holds)
        };
        let is_of_values = |name: &str| judge::harm_of(name).is_of_values();
        // A lost write may show as a stale read this time.
        let is_alike = |name: &str| {
            name == self.check || (is_of_values(name) && is_of_values(self.check) && !is_tolerated(name))
        };
        Rate::requiring(is_alike, required, runs)
    }
}

/// Whether a node has exited in its start with a complaint about its own files. The speed of the clocks cannot cause that, so such a
/// finding needs no runs at 1x. A message that also speaks of time may well come from the speed.
pub(super) fn is_refusal_of_own_files(exit: &ExitRecord) -> bool {
    const OF_FILES: [&str; 9] =
        ["snapshot", "journal", "wal", "corrupt", "checksum", "crc", "eofexception", "empty", "epoch"];
    const OF_TIME: [&str; 9] =
        ["time", "deadline", "clock", "expir", "future", "wait", "lease", "stale", "second"];
    let message = exit.words.as_deref().unwrap_or_default().to_lowercase();
    let has_any = |stems: &[&str]| {
        message
            .split(|sign: char| !sign.is_alphabetic())
            .any(|word| stems.iter().any(|stem| word.starts_with(stem)))
    };
    exit.is_failed_start && has_any(&OF_FILES) && !has_any(&OF_TIME) && !message.contains("timeout")
}

impl TrueSpeed {
    /// The state before any run at 1x. `None` for a finding at 1x.
    pub(super) fn untried(speed: u32) -> Option<Self> {
        (speed > 1).then_some(Self { found_at: speed, runs: 0, failed: 0 })
    }

    /// The remark for a violation that is blamed on the speed.
    pub(super) fn remark(&self, finding: &Finding) -> String {
        let check = finding.violated.first().map_or("", |(check, _)| check);
        let quote = finding.cause.as_ref().and_then(|cause| cause.quote());
        let store_message =
            quote.map(|quote| format!(" ({})", report::cut::lines(quote))).unwrap_or_default();
        format!(
            "the hunt went on at 1x: `{check}` was violated at {}x{store_message}, but not in {} at 1x, so that is no finding. The store \
             may read a clock that raftcheck does not speed up. --speed 1x skips this test",
            self.found_at,
            counted(self.runs.into(), "runs")
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_failed_start_that_names_files_and_no_time_skips_the_runs_at_1x() {
        for (words, is_failed_start, expected) in [
            ("java.io.IOException: No snapshot found, but there are log entries", true, true),
            ("RuntimeError: cannot mmap an empty file", true, true),
            ("the snapshot is corrupt", false, false),
            ("could not reach any peer", true, false),
            ("timed out while loading the snapshot", true, false),
            ("SocketTimeoutException in the download of a snapshot", true, false),
            ("the WAL was written in the future", true, false),
        ] {
            let (node, status, last) = Default::default();
            let exit = ExitRecord {
                node,
                at: 0,
                status,
                is_by_signal: false,
                last,
                words: Some(words.to_owned()),
                is_failed_start,
            };
            assert_eq!(is_refusal_of_own_files(&exit), expected, "{words}");
        }
    }
}
