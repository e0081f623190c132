//! Tries a finding from a higher speed at 1x.
//!
//! Invariant: the trial only informs. A violation is proved by its recorded run, and may be too rare for a few more runs.

use std::time::{Duration, Instant};

use basics::exit::Failure;
use serde::{Deserialize, Serialize};

use super::lab::{Lab, Rate};
use super::replay::Recorded;

/// The trial ends at the first violation, or after so many runs.
pub const RUNS: usize = 5;
/// The trial takes this long at most.
pub const LIMIT: Duration = Duration::from_secs(120);

/// What happened at 1x.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TrueSpeed {
    /// The speed of the finding.
    pub found_at: u32,
    /// The runs at 1x that have a verdict.
    pub runs: u32,
    /// The runs at 1x that violated a check.
    pub failed: u32,
}

impl TrueSpeed {
    /// The state before any run at 1x. `None` for a finding at 1x.
    pub(super) fn untried(speed: u32) -> Option<Self> {
        (speed > 1).then_some(Self { found_at: speed, runs: 0, failed: 0 })
    }

    /// Replays a run that violated `check` at 1x.
    pub fn measure(&mut self, recorded: &Recorded, check: &str, lab: &Lab) -> Result<(), Failure> {
        let (mut plan, deadline) = (recorded.replay(), Instant::now() + LIMIT);
        plan.suite.system.speed = 1;
        // A lost write may show as a stale read this time.
        let failed = |rate: &Rate| rate.failed + rate.failed_otherwise;
        let enough = |rate: &Rate| failed(rate) > 0;
        let runs = lab.repeat_until(&vec![plan; RUNS], &recorded.text, check, &enough, &|| {
            Instant::now() >= deadline
        })?;
        let rate = Rate::of(check, &runs);
        (self.runs, self.failed) = (rate.runs - rate.undecided, failed(&rate));
        Ok(())
    }

    pub(super) fn text(&self) -> String {
        let Self { found_at, runs, failed } = *self;
        let counted = checker::verdict::counted(runs.into(), "runs");
        let result = match (runs, failed) {
            (0, _) => "It was not seen at 1x, so it may be an effect of the speed".to_owned(),
            (_, 0) => format!(
                "At 1x it did not come again in {counted}. It may be an effect of the speed, or only rare"
            ),
            _ => format!("At 1x a violation came again in {failed} of {counted}"),
        };
        format!("It was found at {found_at}x. {result}.")
    }
}
