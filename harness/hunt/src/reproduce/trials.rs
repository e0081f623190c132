//! The runs of the suites that are tried for a finding, and what they show.

use std::collections::{BTreeMap, BTreeSet};

use suite::Suite;

use crate::cause::Cause;
use crate::finding::Finding;

/// A suite has failed this often before anything is said about it.
const FAILURES_MIN: usize = 2;
const FAILURES_PER_PASS: usize = 9;
/// Of equally many runs, this many more have to fail. For a bug that fails in half of six runs anyway, chance does that in 2 % of the cases.
const LEAD: usize = 4;
/// The significance level of the other test, a one-sided binomial test of the failures per time.
const SIGNIFICANCE: f64 = 0.005;

pub(crate) trait Trials {
    fn has_time(&self) -> bool;

    /// Runs each suite once with a new seed, and returns an outcome for each.
    fn run(&self, suites: &[Suite], until: Until) -> Vec<Outcome>;
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Until {
    All,
    /// The suites after one that has failed twice may be left out.
    EarlierFailsTwice,
    /// All other runs may be left out once one suite has failed twice. A passing run takes much longer than a failing one.
    OneFailsTwice,
}

impl Until {
    /// Whether the run of the suite at this position is needless, after those at the `failed` ones.
    pub(crate) fn is_met(self, suites: &[Suite], failed: &[usize], at: usize) -> bool {
        let is_second =
            |one: &&usize| failed.iter().any(|other| other < *one && suites[*other] == suites[**one]);
        let mut twice = failed.iter().filter(is_second);
        match self {
            Until::All => false,
            Until::EarlierFailsTwice => twice.any(|one| *one < at && suites[*one] != suites[at]),
            Until::OneFailsTwice => twice.next().is_some(),
        }
    }
}

pub(crate) enum Outcome {
    Failed(Box<Example>),
    Passed {
        exposure_ns: u64,
    },
    /// It was cancelled, had no verdict, or failed in another way.
    Unknown,
}

/// A run that has shown the finding.
#[derive(Clone)]
pub(crate) struct Example {
    /// Its suite names the places that the run has drawn for its stalls.
    pub(crate) finding: Finding,
    /// The lines at which threads were stalled, by place.
    pub(crate) lines: BTreeMap<String, Vec<String>>,
    /// For how long its faults went on until the violation.
    pub(crate) exposure_ns: u64,
}

/// A suite, and its runs so far.
#[derive(Clone)]
pub(super) struct Tried {
    pub(super) suite: Suite,
    pub(super) examples: Vec<Example>,
    pub(super) passed: usize,
    unknown: usize,
    /// The sum over its runs.
    exposure_ns: u64,
}

impl Tried {
    pub(super) fn of(suite: &Suite, outcomes: impl IntoIterator<Item = Outcome>) -> Self {
        let mut tried =
            Self { suite: suite.clone(), examples: Vec::new(), passed: 0, unknown: 0, exposure_ns: 0 };
        for outcome in outcomes {
            match outcome {
                Outcome::Failed(example) => {
                    tried.exposure_ns += example.exposure_ns;
                    tried.examples.push(*example);
                }
                Outcome::Passed { exposure_ns } => {
                    (tried.passed, tried.exposure_ns) = (tried.passed + 1, tried.exposure_ns + exposure_ns)
                }
                Outcome::Unknown => tried.unknown += 1,
            }
        }
        tried
    }

    /// Adds further runs of the same suite.
    pub(super) fn add(&mut self, more: Self) {
        self.examples.extend(more.examples);
        self.passed += more.passed;
        self.unknown += more.unknown;
        self.exposure_ns += more.exposure_ns;
    }

    pub(super) fn runs(&self) -> usize {
        self.examples.len() + self.passed
    }

    pub(super) fn has_failed(&self) -> bool {
        !self.examples.is_empty()
    }

    /// The chance that its next run fails, in thousandths, by Laplace's rule. Few runs then count for little.
    pub(super) fn chance(&self) -> usize {
        1000 * (self.examples.len() + 1) / (self.runs() + 2)
    }

    pub(super) fn always_fails(&self) -> bool {
        self.passed == 0 && self.examples.len() >= FAILURES_MIN
    }

    pub(super) fn nearly_always_fails(&self) -> bool {
        self.examples.len() >= FAILURES_MIN.max(FAILURES_PER_PASS * self.passed)
    }

    pub(super) fn mostly_fails(&self) -> bool {
        self.examples.len() >= self.passed.max(FAILURES_MIN)
    }

    /// Of suites that fail equally often, the better one fails sooner.
    pub(super) fn merit(&self) -> (usize, std::cmp::Reverse<u64>) {
        (self.examples.len(), std::cmp::Reverse(self.exposure_ns))
    }

    /// Whether it fails clearly more often or sooner than a suite that sometimes passes.
    pub(super) fn beats(&self, other: &Self) -> bool {
        let (mine, theirs) = (self.examples.len(), other.examples.len() + other.unknown);
        // At equal rates, each failure falls into the time of this suite with its share of the whole time.
        let share = self.exposure_ns as f64 / (self.exposure_ns + other.exposure_ns).max(1) as f64;
        let by_chance = binomial_tail(mine + theirs, mine, share);
        other.passed > 0 && mine > theirs && (mine >= theirs + LEAD || by_chance <= SIGNIFICANCE)
    }

    pub(super) fn causes(&self) -> impl Iterator<Item = &Cause> {
        self.examples.iter().filter_map(|example| example.finding.cause.as_ref())
    }

    pub(super) fn places(&self) -> BTreeSet<String> {
        self.causes().flat_map(|cause| &cause.stalled_places).cloned().collect()
    }
}

/// The probability that at least `least` of these trials succeed.
fn binomial_tail(trials: usize, least: usize, chance: f64) -> f64 {
    let ways = |count: usize| (0..count).map(|at| (trials - at) as f64 / (at + 1) as f64).product::<f64>();
    (least..=trials)
        .map(|count| ways(count) * chance.powi(count as i32) * (1.0 - chance).powi((trials - count) as i32))
        .sum()
}
