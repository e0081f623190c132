//! How often a suite failed, and how many passing runs it then takes to call its finding fixed.

use runs::run_pool::Rate;
use serde::{Deserialize, Serialize};

/// The highest probability that a suite passes all its runs although its bug is still there.
const MISS_PROBABILITY_MAX: f64 = 0.05;
const PASSES_MIN: u64 = 3;
/// Only ends the calculation for an absurd rate. No hunt makes this many runs of one suite.
const PASSES_MAX: u64 = 100_000;

/// How often the suite of a finding failed on the store that had the bug. The run that found it does not count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailureRate {
    pub failed: u64,
    pub runs: u64,
}

impl FailureRate {
    /// The stored form of a count of runs. A run that failed in another way counts as one without the bug, which only makes a fix
    /// need more passes. `None` if no run has a verdict.
    pub fn new(rate: &Rate) -> Option<Self> {
        let runs = u64::from(rate.runs - rate.undecided);
        (runs > 0).then_some(Self { failed: rate.failed.into(), runs })
    }
}

/// How many runs of a suite must pass, with no failure, until its finding is fixed. Without a measured rate, it assumes a uniform prior.
pub(super) fn passes_needed(before: Option<FailureRate>) -> u64 {
    let FailureRate { failed, runs } = before.unwrap_or_default();
    let (passed, runs) = (runs.saturating_sub(failed) as f64, runs as f64);
    // The probability that all runs so far pass although the bug is still there, by Laplace's rule of succession.
    let mut miss_probability = 1.0;
    for passes in 1..PASSES_MAX {
        miss_probability *= (passed + passes as f64) / (runs + 1.0 + passes as f64);
        if passes >= PASSES_MIN && miss_probability <= MISS_PROBABILITY_MAX + f64::EPSILON {
            return passes;
        }
    }
    PASSES_MAX
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rarer_failure_needs_more_passes() {
        let needed = |failed, runs| passes_needed(Some(FailureRate { failed, runs }));
        assert_eq!(
            [needed(5, 5), needed(9, 10), needed(5, 10), needed(2, 10), needed(1, 10), needed(0, 10)],
            [3, 3, 6, 18, 37, 209]
        );
        assert_eq!([passes_needed(None), needed(0, u64::MAX)], [19, PASSES_MAX]);
    }
}
