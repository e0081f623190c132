//! The result of a shrinking, and what its numbers say about each fault.
//!
//! Invariant: a fault is called needed only if chance is an unlikely reason for the difference that it makes.
//! Reference: Fisher's exact test, one-sided.

use std::path::PathBuf;

use runs::run_pool::Rate;
use serde::Serialize;

use super::draft::Draft;

/// A difference counts if chance makes it less often than this.
const CHANCE_MAX: f64 = 0.05;
/// This is added to a probability, so that rounding cannot move one of exactly [`CHANCE_MAX`] below it.
const ROUNDING_ERROR: f64 = 1e-9;

#[derive(Clone, Debug)]
pub struct Shrunk {
    pub draft: Draft,
    /// From new runs, which had no part in choosing the draft.
    pub rate: Rate,
    /// Each fault that is left.
    pub without: Vec<Without>,
    /// The directory of a failing run of this draft.
    pub example: PathBuf,
    /// Whether every change was tried.
    pub is_complete: bool,
}

/// The rate of the result without one fault.
#[derive(Clone, Debug, Serialize)]
pub struct Without {
    pub fault: String,
    pub rate: Rate,
    pub need: Need,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Need {
    Needed,
    /// The violation came without it too, but less often.
    Helps,
    /// The violation came without it too.
    NotNeeded,
    /// The runs are too few to tell.
    NotShown,
    /// The other steps cannot be run without it.
    ForOtherSteps,
}

impl Need {
    pub(super) fn of(with: &Rate, without: &Rate) -> Self {
        match (chance(with, without) < CHANCE_MAX, without.failed) {
            (true, 0) => Need::Needed,
            (true, _) => Need::Helps,
            (false, 0) => Need::NotShown,
            (false, _) => Need::NotNeeded,
        }
    }

    fn text(self) -> &'static str {
        match self {
            Need::Needed => "needed",
            Need::Helps => "makes it likelier",
            Need::NotNeeded => "not needed",
            Need::NotShown => "too few runs to tell",
            Need::ForOtherSteps => "other steps refer to it",
        }
    }
}

/// The probability that `without` has this few of the failures or fewer, if the fault makes no difference. Only runs with a verdict count.
fn chance(with: &Rate, without: &Rate) -> f64 {
    let ln_choose = |all: u32, some: u32| -> f64 {
        if some > all {
            f64::NEG_INFINITY
        } else {
            (0..some).map(|at| (f64::from(all - at) / f64::from(at + 1)).ln()).sum()
        }
    };
    let [ours, theirs] = [with, without].map(|rate| rate.runs - rate.undecided);
    let failed = with.failed + without.failed;
    let exactly = |few| {
        (ln_choose(theirs, few) + ln_choose(ours, failed - few) - ln_choose(ours + theirs, failed)).exp()
    };
    (0..=without.failed).map(exactly).sum::<f64>() + ROUNDING_ERROR
}

impl Shrunk {
    /// The measured rates, as the lines at the top of its file.
    pub fn comment(&self, check: &str) -> Vec<String> {
        let mut lines = vec![match self.rate.runs {
            0 => format!("This suite has violated `{check}`. Its rate was not measured."),
            _ => format!("This suite violated `{check}` in {} runs.", self.rate),
        }];
        for Without { fault, rate, need } in &self.without {
            let measured =
                if rate.runs > 0 { format!(": {rate} runs failed without it") } else { String::new() };
            lines.extend([fault.clone(), format!("  {}{measured}", need.text())]);
        }
        lines
    }
}
