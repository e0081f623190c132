//! Makes a failing suite as small as it gets while it still fails: delta debugging for runs that fail by chance.
//!
//! Invariant: the rate of the result comes from fresh runs. The runs that chose a suite would flatter it.
//! Reference: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002.

use std::time::Instant;

use basics::exit::Failure;
use checker::verdict::counted;
use runs::random_seed;
use suite::{Suite, write};

use super::found;
use super::lab::{self, Lab, Rate};
use super::simpler::{self, Candidate};
use super::store::Store;

/// A result that fails less often gets more turns.
const GOOD_RATE: f64 = 0.8;
/// A suite that fails less often gets more turns before the search, whose cost grows fast as the rate falls.
const WORKABLE_RATE: f64 = 0.4;

/// Runs suites for the shrinker.
pub trait Trials {
    /// Runs a suite at most `runs` times, until its rate is `enough`. A suite that cannot be run has no runs.
    fn rate(
        &self,
        suite: &Suite,
        runs: u32,
        enough: &(dyn Fn(&Rate) -> bool + Sync),
    ) -> Result<Rate, Failure>;
}

/// Trials on real processes. A run fails if it violates `check`.
pub struct RealTrials<'a> {
    pub lab: &'a Lab,
    pub store: &'a Store,
    pub check: &'a str,
}

impl Trials for RealTrials<'_> {
    fn rate(
        &self,
        suite: &Suite,
        runs: u32,
        enough: &(dyn Fn(&Rate) -> bool + Sync),
    ) -> Result<Rate, Failure> {
        let text = write::suite(&Suite { name: "shrink".to_owned(), ..suite.clone() }, &self.store.word);
        let Ok(suite) = self.store.read(&text) else { return Ok(Rate::default()) };
        let plans =
            (0..runs).map(|_| lab::plan(suite.clone(), random_seed())).collect::<Result<Vec<_>, _>>()?;
        Ok(Rate::of(self.check, &self.lab.repeat_until(&plans, &text, self.check, enough, &|| false)?))
    }
}

#[derive(Clone, Debug)]
pub struct Shrunk {
    pub suite: Suite,
    pub rate: Rate,
    /// Each fault that is left, with the rate of the suite without it.
    pub without: Vec<(String, Rate)>,
    /// Whether every change was tried.
    pub is_complete: bool,
}

impl Shrunk {
    /// The measured rates, as the lines at the top of its file.
    pub fn comment(&self, check: &str) -> Vec<String> {
        let mut lines = vec![match self.rate.runs {
            0 => format!("This suite has violated `{check}`. Its rate was not measured."),
            _ => format!("This suite violated `{check}` in {} runs.", self.rate),
        }];
        let measured = self.without.iter().filter(|(_, rate)| rate.runs > 0);
        lines.extend(measured.map(|(fault, rate)| format!("  {rate} without {fault}")));
        lines
    }
}

/// The means and the limits of one shrinking.
pub struct Shrinker<'a> {
    pub trials: &'a dyn Trials,
    /// How many runs make a rate.
    pub runs: u32,
    /// No change is tried after this instant. The last measurements follow it.
    pub deadline: Instant,
    pub interrupt: runs::interrupt::Interrupt,
    /// Hears each result on the way.
    pub tell: &'a dyn Fn(String),
}

/// After so many clean runs, a suite that fails half as often as `share` would have failed with a chance of 95 %.
pub(super) fn clean_runs_to_refuse(share: f64) -> u32 {
    (0.05_f64.ln() / (1.0 - share.clamp(0.05, 1.0) / 2.0).ln()).ceil() as u32
}

impl Shrinker<'_> {
    /// Shrinks a suite that has violated `check`. `None` if it does not fail again.
    pub fn shrink(&self, mut suite: Suite, check: &str) -> Result<Option<Shrunk>, Failure> {
        found::narrow_checks(&mut suite, &[check]);
        let share = self.raise_rate(&mut suite, WORKABLE_RATE)?.share();
        if share == 0.0 {
            return Ok(None);
        }
        let whole = suite.clone();
        self.drop_faults(&mut suite, share, 2)?;
        let mut rate = self.measure(&suite)?;
        if rate.share() < share / 3.0 && !self.is_late() {
            (self.tell)(format!(
                "it fails in {rate} runs only, so a step was luck: once more, with more runs"
            ));
            suite = whole.clone();
            self.drop_faults(&mut suite, share, 5)?;
            rate = self.measure(&suite)?;
        }
        // The following changes only help the reader, so they must keep most of the rate.
        let share = rate.share();
        for changes in [
            simpler::fewer_waits,
            simpler::plainer_faults,
            simpler::shorter_faults,
            simpler::smaller_cluster,
            simpler::moments_for_times,
        ] {
            self.simplify(&mut suite, changes, share)?;
        }
        let mut is_complete = !self.is_late();
        let mut rate = self.raise_rate(&mut suite, GOOD_RATE)?;
        if rate.failed == 0 && !self.interrupt.is_requested() {
            (self.tell)("the smaller suite does not fail any more, so the first one stays".to_owned());
            (suite, is_complete) = (whole, false);
            rate = self.measure(&suite)?;
        }
        let mut without = Vec::new();
        while let Some(fault) = simpler::faults(&suite).get(without.len()).map(|used| write::fault(used)) {
            let smaller = simpler::without(&suite, without.len()..without.len() + 1);
            let left = self.measure(&smaller)?;
            // The other changes may have made a fault needless.
            if is_complete && left.share() >= GOOD_RATE {
                suite = smaller;
                rate = self.measure(&suite)?;
                without.clear();
            } else {
                without.push((fault, left));
            }
        }
        Ok(Some(Shrunk { suite, rate, without, is_complete }))
    }

    fn is_late(&self) -> bool {
        self.interrupt.is_requested() || Instant::now() >= self.deadline
    }

    fn measure(&self, suite: &Suite) -> Result<Rate, Failure> {
        self.trials.rate(suite, self.runs, &|_| false)
    }

    /// Measures the rate, and adds turns while it is below `wanted` and the suite is short.
    fn raise_rate(&self, suite: &mut Suite, wanted: f64) -> Result<Rate, Failure> {
        const TURNS_MAX: u32 = 16;
        const DOUBLINGS: usize = 2;
        let mut rate = self.measure(suite)?;
        (self.tell)(format!(
            "with {}, it fails in {rate} runs",
            counted(simpler::faults(suite).len() as u64, "faults")
        ));
        for _ in 0..DOUBLINGS {
            if rate.share() >= wanted
                || self.is_late()
                || suite.faults.as_ref().is_some_and(|plan| plan.repeat >= TURNS_MAX)
            {
                break;
            }
            *suite = simpler::more_turns(suite);
            rate = self.measure(suite)?;
            (self.tell)(format!("with twice the turns, it fails in {rate} runs"));
        }
        Ok(rate)
    }

    /// Whether a suite fails `failures` times before it has had `clean` other runs.
    fn fails(&self, suite: &Suite, failures: u32, clean: u32) -> Result<bool, Failure> {
        let deadline = self.deadline;
        let enough = |rate: &Rate| {
            rate.failed >= failures || rate.runs - rate.failed >= clean || Instant::now() >= deadline
        };
        Ok(self.trials.rate(suite, failures + clean - 1, &enough)?.failed >= failures)
    }

    /// Leaves out all faults, then halves of them, and so on down to single ones.
    fn drop_faults(&self, suite: &mut Suite, share: f64, failures: u32) -> Result<(), Failure> {
        let count = |suite: &Suite| simpler::faults(suite).len();
        let mut size = count(suite);
        while size > 0 {
            let mut end = count(suite);
            while end > 0 && !self.is_late() {
                let start = end.saturating_sub(size);
                let smaller = simpler::without(suite, start..end);
                // One failure may be luck, and the rate would sink with each lucky step.
                if self.fails(&smaller, failures, clean_runs_to_refuse(share))? {
                    *suite = smaller;
                    (self.tell)(format!("it still fails with {}", counted(count(suite) as u64, "faults")));
                }
                end = start;
            }
            size = size.min(count(suite)) / 2;
        }
        Ok(())
    }

    fn simplify(
        &self,
        suite: &mut Suite,
        changes: fn(&Suite) -> Vec<Candidate>,
        share: f64,
    ) -> Result<(), Failure> {
        const FAILURES: u32 = 5;
        let kept = 0.9 * share.max(0.2);
        let clean = (f64::from(FAILURES) * (1.0 - kept) / kept).ceil() as u32;
        let mut refused = 0;
        while let Some((words, candidate)) =
            changes(suite).into_iter().nth(refused).filter(|_| !self.is_late())
        {
            if self.fails(&candidate, FAILURES, clean)? {
                *suite = candidate;
                (self.tell)(format!("it still fails with {words}"));
            } else {
                refused += 1;
            }
        }
        Ok(())
    }
}
