//! The drafts that were tried, each with its runs so far. It keeps the processors busy with the runs that a question needs.
//!
//! Invariant: no run begins after the limit, except the first runs of the last measurement. No run of the search outlasts the limit.

use std::path::PathBuf;
use std::time::Duration;

use checker::verdict::counted;
use util::exit::{Exit, Failure};

use super::draft::Draft;
use super::kills::Hit;
use super::trials::{Outcome, Purpose, Trials};
use crate::lab::Rate;

/// The limits of one shrinking.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    pub time: Duration,
    /// The most runs that make a rate.
    pub runs: u32,
}

/// Hears of the progress.
pub trait Listener {
    /// A result on the way.
    fn tell(&self, line: &str);
    /// What goes on now. The next call replaces it.
    fn show(&self, line: &str);
}

pub(super) struct Entry {
    pub(super) draft: Draft,
    /// How it differs from the draft that it was made from.
    pub(super) words: String,
    pub(super) rate: Rate,
    /// Its runs that have not ended.
    pub(super) open: u32,
    pub(super) example: Option<PathBuf>,
    /// Whether the reader or the host has refused it.
    pub(super) is_refused: bool,
}

impl Entry {
    pub(super) fn begun(&self) -> u32 {
        self.rate.runs + self.open
    }

    /// Its runs that did not show the violation.
    pub(super) fn misses(&self) -> u32 {
        self.rate.runs - self.rate.failed
    }
}

/// The answer to "what next?".
pub(super) enum Next {
    Run(usize),
    /// The question is answered when no run is open.
    Wait,
    Done,
}

pub(super) struct Book<'a> {
    trials: &'a mut dyn Trials,
    listener: &'a dyn Listener,
    pub(super) limits: Limits,
    pub(super) entries: Vec<Entry>,
    /// The points that kills have hit in failing runs, the latest first.
    pub(super) hits: Vec<Hit>,
    /// Why a draft could not be run, the first time that happened.
    pub(super) trouble: Option<Failure>,
    /// The true time of the recorded run, and of each run since.
    times: Vec<Duration>,
    has_measured: bool,
}

impl<'a> Book<'a> {
    pub(super) fn new(
        trials: &'a mut dyn Trials,
        listener: &'a dyn Listener,
        limits: Limits,
        took: Duration,
    ) -> Self {
        let (entries, hits) = Default::default();
        Self {
            trials,
            listener,
            limits,
            entries,
            hits,
            trouble: None,
            times: vec![took],
            has_measured: false,
        }
    }

    /// The number of a draft. One that was tried before keeps its runs.
    pub(super) fn number(&mut self, words: &str, draft: Draft) -> usize {
        self.entries.iter().position(|entry| entry.draft == draft).unwrap_or_else(|| self.fresh(words, draft))
    }

    /// The number of a draft whose earlier runs do not count.
    pub(super) fn fresh(&mut self, words: &str, draft: Draft) -> usize {
        let (words, rate) = (words.to_owned(), Rate::default());
        self.entries.push(Entry { draft, words, rate, open: 0, example: None, is_refused: false });
        self.entries.len() - 1
    }

    pub(super) fn runs(&self) -> usize {
        self.times.len() - 1
    }

    pub(super) fn tell(&self, line: &str) {
        self.listener.tell(line);
    }

    pub(super) fn is_interrupted(&self) -> bool {
        self.trials.is_interrupted()
    }

    /// The usual time of a run. The recorded one counts until there is another.
    fn cost(&self) -> Duration {
        let times = &self.times[usize::from(self.runs() > 0)..];
        times.iter().sum::<Duration>() / times.len() as u32
    }

    /// How many runs fit into the whole time.
    pub(super) fn affordable(&self) -> f64 {
        self.limits.time.as_secs_f64() / self.cost().as_secs_f64().max(0.001) * self.trials.jobs() as f64
    }

    /// Whether there is time for one more run. The search leaves a share for the last measurement.
    pub(super) fn has_time(&self, purpose: Purpose) -> bool {
        let (now, limit, cost) = (self.trials.elapsed(), self.limits.time, self.cost());
        let reserve = cost.saturating_mul(3).clamp(limit / 4, limit / 5 * 2);
        let has_time = match purpose {
            Purpose::Search => now < limit - reserve && (self.runs() == 0 || now + cost < limit),
            Purpose::Measure => now < limit || !self.has_measured,
        };
        has_time && !self.is_interrupted()
    }

    /// Begins the runs that `next` asks for, until it is done or the time is over. Runs of drafts that are not `wanted` end at once.
    pub(super) fn ask(
        &mut self,
        purpose: Purpose,
        wanted: &[usize],
        next: &dyn Fn(&[Entry]) -> Next,
    ) -> Result<(), Failure> {
        self.cancel(&|number| !wanted.contains(&number));
        loop {
            let is_late = purpose == Purpose::Search && self.trials.elapsed() >= self.limits.time;
            if is_late || self.is_interrupted() {
                self.cancel(&|_| true);
                return Ok(());
            }
            let has_open = self.entries.iter().any(|entry| entry.open > 0);
            match next(&self.entries) {
                Next::Done => return Ok(()),
                Next::Run(number) if self.has_time(purpose) && self.trials.has_room() => {
                    self.begin(number, purpose)
                }
                _ if has_open => self.wait(purpose)?,
                _ => return Ok(()),
            }
        }
    }

    fn begin(&mut self, number: usize, purpose: Purpose) {
        let entry = &mut self.entries[number];
        match self.trials.begin(number, &entry.draft, purpose) {
            Ok(()) => entry.open += 1,
            Err(why) => {
                entry.is_refused = true;
                // Many smaller drafts are no suites. Only the first one has to be.
                self.trouble = self.trouble.take().or(Some(why).filter(|_| number == 0));
            }
        }
    }

    fn wait(&mut self, purpose: Purpose) -> Result<(), Failure> {
        self.has_measured |= purpose == Purpose::Measure;
        let open: Vec<&str> =
            self.entries.iter().filter(|entry| entry.open > 0).map(|entry| &*entry.words).collect();
        self.listener.show(&format!("{}; trying {}", counted(self.runs() as u64, "runs"), open.join(", ")));
        let Some((number, Outcome { rate, took, example, hits, trouble })) = self.trials.next()? else {
            return Ok(());
        };
        let entry = &mut self.entries[number];
        entry.open -= 1;
        entry.rate.add(&rate);
        entry.example = entry.example.take().or(example);
        entry.is_refused |= trouble.as_ref().is_some_and(|trouble| trouble.exit == Exit::Unavailable);
        self.trouble = self.trouble.take().or(trouble);
        self.hits.splice(..0, hits);
        self.times.push(took);
        Ok(())
    }

    fn cancel(&mut self, is_cancelled: &dyn Fn(usize) -> bool) {
        for (number, entry) in
            self.entries.iter_mut().enumerate().filter(|(at, entry)| entry.open > 0 && is_cancelled(*at))
        {
            self.trials.cancel(number);
            entry.open = 0;
        }
    }
}
