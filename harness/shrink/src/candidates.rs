//! The drafts that were tried, each with its runs so far. It keeps the processors busy with the runs that the next decision needs.
//!
//! Invariant: no run begins after the limit, except the first runs of the last measurement. No run of the search outlasts the limit.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use checker::verdict::counted;
use runs::run_pool::Rate;
use runs::workers::task;
use util::exit::{Exit, Failure};

use super::draft::Draft;
use super::kills::Hit;
use super::trials::{Outcome, Purpose, Trials};

/// The search leaves time for this many runs of the last measurement, but within these shares of the whole time.
const RESERVED_RUNS: u32 = 3;
const RESERVED_SHARE_MIN: f64 = 0.25;
const RESERVED_SHARE_MAX: f64 = 0.4;
/// A killed run may have recorded no time at all.
const COST_SECONDS_MIN: f64 = 0.001;

/// The limits of one shrinking.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub time: Duration,
    /// The most runs that make a rate.
    pub runs: u32,
}

/// Receives the progress.
pub trait Listener {
    /// An intermediate result.
    fn log(&self, line: &str);
    /// What goes on now, and how much time is left. The next call replaces it.
    fn show(&self, time_left: Duration, line: &str);
}

/// A draft and its runs.
pub(super) struct Candidate {
    pub(super) draft: Draft,
    /// How it differs from the draft that it was made from.
    pub(super) words: String,
    pub(super) rate: Rate,
    /// The rate when no run was last in progress. Failing runs end sooner, so a count in the middle of a batch is too high.
    settled: Rate,
    /// The rate at the time when this draft was chosen as the best.
    pub(super) rate_when_taken: Rate,
    /// The sum of [`Outcome::exposure_ns`] over its runs.
    pub(super) exposure_ns: u64,
    /// The places of the stalls in its failing runs, each with its lines.
    pub(super) stalls: BTreeMap<String, BTreeSet<String>>,
    /// The number of the draft's runs that have not ended.
    pub(super) open: u32,
    pub(super) example: Option<PathBuf>,
    /// Whether the suite reader or the host has refused the draft.
    pub(super) is_refused: bool,
}

impl Candidate {
    /// The rate of the whole batches that had no part in choosing it.
    pub(super) fn unbiased_rate(&self) -> Rate {
        self.settled.since(&self.rate_when_taken)
    }

    pub(super) fn begun(&self) -> u32 {
        self.rate.runs + self.open
    }

    /// The number of the draft's runs that did not show the violation.
    pub(super) fn misses(&self) -> u32 {
        self.rate.runs - self.rate.failed
    }
}

/// What the table should do next.
pub(super) enum Next {
    Run(usize),
    /// Wait for the open runs. If there are none, it is done.
    Wait,
    Done,
}

pub(super) struct CandidateTable<'a> {
    trials: &'a mut dyn Trials,
    listener: &'a dyn Listener,
    pub(super) limits: Limits,
    pub(super) candidates: Vec<Candidate>,
    /// The points that kills have hit in failing runs, the latest first.
    pub(super) hits: Vec<Hit>,
    /// Why a draft could not be run, the first time that happened.
    pub(super) trouble: Option<Failure>,
    /// The wall-clock time of the recorded run, and of each run since.
    times: Vec<Duration>,
    has_measured: bool,
}

impl<'a> CandidateTable<'a> {
    pub(super) fn new(
        trials: &'a mut dyn Trials,
        listener: &'a dyn Listener,
        limits: Limits,
        took: Duration,
    ) -> Self {
        Self {
            trials,
            listener,
            limits,
            candidates: Vec::new(),
            hits: Vec::new(),
            trouble: None,
            times: vec![took],
            has_measured: false,
        }
    }

    /// The number of a draft. One that was tried before keeps its runs.
    pub(super) fn number(&mut self, words: &str, draft: Draft) -> usize {
        self.candidates
            .iter()
            .position(|candidate| candidate.draft == draft)
            .unwrap_or_else(|| self.fresh(words, draft))
    }

    /// The number of a draft whose earlier runs do not count.
    pub(super) fn fresh(&mut self, words: &str, draft: Draft) -> usize {
        self.candidates.push(Candidate {
            draft,
            words: words.to_owned(),
            rate: Rate::default(),
            settled: Rate::default(),
            rate_when_taken: Rate::default(),
            exposure_ns: 0,
            stalls: BTreeMap::new(),
            open: 0,
            example: None,
            is_refused: false,
        });
        self.candidates.len() - 1
    }

    fn open(&self) -> usize {
        self.candidates.iter().map(|candidate| candidate.open as usize).sum()
    }

    pub(super) fn runs(&self) -> usize {
        self.times.len() - 1
    }

    pub(super) fn log(&self, line: &str) {
        self.listener.log(line);
    }

    pub(super) fn is_interrupted(&self) -> bool {
        self.trials.is_interrupted()
    }

    /// The usual time of a run. The recorded one counts until there is another.
    fn cost(&self) -> Duration {
        let times = if self.runs() > 0 { &self.times[1..] } else { &self.times[..] };
        times.iter().sum::<Duration>() / times.len() as u32
    }

    /// How many runs fit into the whole time.
    pub(super) fn affordable(&self) -> f64 {
        self.limits.time.as_secs_f64() / self.cost().as_secs_f64().max(COST_SECONDS_MIN)
            * self.trials.jobs() as f64
    }

    /// Whether there is time for one more run. The search leaves a share for the last measurement.
    pub(super) fn has_time(&self, purpose: Purpose) -> bool {
        let now = self.trials.elapsed();
        let limit = self.limits.time;
        let cost = self.cost();
        let reserve = cost
            .saturating_mul(RESERVED_RUNS)
            .clamp(limit.mul_f64(RESERVED_SHARE_MIN), limit.mul_f64(RESERVED_SHARE_MAX));
        let has_time = match purpose {
            Purpose::Search => now < limit - reserve && (self.runs() == 0 || now + cost < limit),
            Purpose::Measure => now < limit || (!self.has_measured && self.open() < self.trials.jobs()),
        };
        has_time && !self.is_interrupted()
    }

    /// Begins the runs that `next` asks for, until it is done or the time is over. Runs of drafts that are not `wanted` end at once.
    pub(super) async fn run_until_done(
        &mut self,
        purpose: Purpose,
        wanted: &[usize],
        next: &dyn Fn(&[Candidate]) -> Next,
    ) -> Result<(), Failure> {
        self.cancel(&|number| !wanted.contains(&number));
        loop {
            let is_late = purpose == Purpose::Search && self.trials.elapsed() >= self.limits.time;
            if is_late || self.is_interrupted() {
                self.cancel(&|_| true);
                return Ok(());
            }
            match next(&self.candidates) {
                Next::Done => return Ok(()),
                Next::Run(number) if self.has_time(purpose) && self.trials.has_room() => {
                    self.begin(number, purpose)
                }
                Next::Run(_) if self.has_time(purpose) => self.wait(purpose).await?,
                _ if self.open() > 0 => self.wait(purpose).await?,
                _ => return Ok(()),
            }
        }
    }

    /// Gives each of these drafts this many runs in all.
    pub(super) async fn sample(
        &mut self,
        purpose: Purpose,
        numbers: &[usize],
        runs: u32,
    ) -> Result<(), Failure> {
        self.run_until_done(purpose, numbers, &|candidates| {
            let lacks_runs =
                |number: &&usize| !candidates[**number].is_refused && candidates[**number].rate.runs < runs;
            match numbers.iter().filter(lacks_runs).min_by_key(|number| candidates[**number].begun()) {
                None => Next::Done,
                Some(&number) if candidates[number].begun() < runs => Next::Run(number),
                Some(_) => Next::Wait,
            }
        })
        .await
    }

    fn begin(&mut self, number: usize, purpose: Purpose) {
        let candidate = &mut self.candidates[number];
        match self.trials.begin(number, &candidate.draft, purpose) {
            Ok(()) => candidate.open += 1,
            Err(why) => {
                candidate.is_refused = true;
                // The reader refuses many smaller drafts. That is an error only for the first one.
                if number == 0 {
                    self.trouble.get_or_insert(why);
                }
            }
        }
    }

    async fn wait(&mut self, purpose: Purpose) -> Result<(), Failure> {
        let mut open: Vec<&str> = self
            .candidates
            .iter()
            .filter(|candidate| candidate.open > 0)
            .map(|candidate| &*candidate.words)
            .collect();
        open.dedup();
        if !open.is_empty() {
            let left = self.limits.time.saturating_sub(self.trials.elapsed());
            self.listener
                .show(left, &format!("{}; trying {}", counted(self.runs() as u64, "runs"), open.join(", ")));
        }
        let Some((number, outcome)) = self.trials.next()? else {
            task::next_poll().await;
            return Ok(());
        };
        let Outcome { rate, took, exposure_ns, example, hits, stalls, trouble } = outcome;
        self.has_measured |= purpose == Purpose::Measure;
        let candidate = &mut self.candidates[number];
        candidate.open -= 1;
        candidate.rate.add(&rate);
        if candidate.open == 0 {
            candidate.settled = candidate.rate.clone();
        }
        candidate.exposure_ns += exposure_ns;
        for (place, lines) in stalls {
            candidate.stalls.entry(place).or_default().extend(lines);
        }
        candidate.example = candidate.example.take().or(example);
        candidate.is_refused |= trouble.as_ref().is_some_and(|trouble| trouble.exit == Exit::Unavailable);
        self.trouble = self.trouble.take().or(trouble);
        self.hits.splice(..0, hits);
        self.times.push(took);
        Ok(())
    }

    fn cancel(&mut self, is_cancelled: &dyn Fn(usize) -> bool) {
        for (number, candidate) in self
            .candidates
            .iter_mut()
            .enumerate()
            .filter(|(at, candidate)| candidate.open > 0 && is_cancelled(*at))
        {
            self.trials.cancel(number);
            candidate.open = 0;
        }
    }
}
