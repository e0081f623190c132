//! Runs suites quietly, and counts how often they fail.

use std::fmt;
use std::path::PathBuf;

use judge::{Check, Judged, Required};
use report::Reporter;
use rundir::plan::Plan;
use serde::Serialize;
use suite::Suite;
use util::exit::Failure;

pub use crate::run_files::{discard, remove_run};
use crate::{RunRequest, Runner, Supervision};

/// Draws the plan of a suite that no command line names. Its run is reproduced by `replay`, and does not move `latest`.
pub fn plan(suite: Suite, seed: u64) -> Result<Plan, Failure> {
    Plan::draw(suite, "", &[], seed)
}

/// Runs the many plans of one command side by side.
#[derive(Clone, Debug)]
pub struct RunPool {
    pub runner: Runner,
    /// The folder for run directories.
    pub out: PathBuf,
    /// How many runs go on side by side.
    pub jobs: usize,
    /// The version of the store.
    pub version: String,
}

/// How often a check was violated. Every command that repeats a run counts with this.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Rate {
    pub failed: u32,
    /// All counted runs, with or without a verdict.
    pub runs: u32,
    /// Runs that violated other checks only.
    pub failed_otherwise: u32,
    /// Runs that could not have shown the violation.
    pub undecided: u32,
}

impl Rate {
    /// The share of runs that failed, from 0 to 1.
    pub fn share(&self) -> f64 {
        f64::from(self.failed) / f64::from(self.runs.max(1))
    }

    pub fn add(&mut self, other: &Self) {
        self.failed += other.failed;
        self.runs += other.runs;
        self.failed_otherwise += other.failed_otherwise;
        self.undecided += other.undecided;
    }

    /// The runs that were added after the count was `earlier`.
    pub fn since(&self, earlier: &Self) -> Self {
        if self.runs <= earlier.runs {
            return Self::default();
        }
        Self {
            failed: self.failed - earlier.failed,
            runs: self.runs - earlier.runs,
            failed_otherwise: self.failed_otherwise - earlier.failed_otherwise,
            undecided: self.undecided - earlier.undecided,
        }
    }

    pub fn passed(&self) -> u32 {
        self.conclusive() - self.failed
    }

    /// Whether at least two runs have failed, and no more have passed than failed.
    pub fn mostly_fails(&self) -> bool {
        self.failed >= self.passed().max(2)
    }

    pub fn always_fails(&self) -> bool {
        self.mostly_fails() && self.passed() == 0
    }

    pub fn new<'j>(check: &str, runs: impl IntoIterator<Item = &'j Judged>) -> Self {
        Self::requiring(|name| name == check, &Required::check(check), runs)
    }

    /// The runs that have shown the violation, or have passed although they could have shown it.
    pub fn conclusive(&self) -> u32 {
        self.runs - self.undecided - self.failed_otherwise
    }

    /// Counts the runs that violate a check whose name `is_sought`. A run without a violation is undecided unless it has tested all
    /// that is `required`.
    pub fn requiring<'j>(
        is_sought: impl Fn(&str) -> bool,
        required: &Required,
        runs: impl IntoIterator<Item = &'j Judged>,
    ) -> Self {
        let mut rate = Self::default();
        for judged in runs {
            rate.runs += 1;
            if judged.checks.iter().any(|check| is_sought(&check.name) && check.is_violated()) {
                rate.failed += 1;
            } else if judged.checks.iter().any(Check::is_unexpected) {
                rate.failed_otherwise += 1;
            } else if !judged.has_passed(required) {
                rate.undecided += 1;
            }
        }
        rate
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {}", self.failed, self.runs)?;
        if self.undecided > 0 {
            write!(f, " ({} without a verdict)", self.undecided)?;
        }
        Ok(())
    }
}

impl RunPool {
    pub fn is_interrupted(&self) -> bool {
        self.runner.interrupt().is_requested()
    }

    /// Records and judges a plan. `text` is its suite.
    pub fn run(
        &self,
        plan: &Plan,
        text: &str,
        supervision: Supervision<'_>,
        reporter: &dyn Reporter,
    ) -> Result<Judged, Failure> {
        let request =
            RunRequest { version: &self.version, ..RunRequest::new(&plan.suite, text, "", plan.seed) };
        self.runner.execute_plan(&request, plan, Some(supervision), &self.out, reporter)
    }
}

/// Why a run could not be carried out, and where its files are.
pub fn failure(judged: &Judged) -> Option<Failure> {
    let Failure { exit, message, .. } = judged.failure()?;
    Some(Failure::new(exit, format!("{message}\n  the run is in {}", judged.directory.display())))
}

/// The violated checks of a run. Unexpected violations come first, and otherwise the order is that of the suite.
pub fn violations(judged: &Judged) -> Vec<&Check> {
    let violated = || judged.checks.iter().filter(|check| check.is_violated());
    let expected = violated().filter(|check| !check.is_unexpected());
    violated().filter(|check| check.is_unexpected()).chain(expected).collect()
}
