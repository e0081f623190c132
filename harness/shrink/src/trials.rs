//! Runs the drafts of the reducer on the workers of its command.
//!
//! Invariant: a run that was cancelled counts for nothing, and no process or directory of it stays.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use episodes::strategy::Strategy;
use runs::run_pool::Rate;
use runs::workers::{Job, Run, Running, Workers};
use util::exit::{Exit, Failure};

use super::draft::Draft;
use super::kills::Hit;

/// Why a draft is run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The draft is run for the search. The run may watch the crash points, which slows writes down.
    Search,
    /// The draft is run for a measurement, just as `raftcheck run` would run it.
    Measure,
}

/// What one run has shown.
#[derive(Default)]
pub struct Outcome {
    /// A rate of one run.
    pub rate: Rate,
    pub took: Duration,
    /// For how long its faults went on, until the violation if there was one.
    pub exposure_ns: u64,
    /// The directory of the run, if the run has failed.
    pub example: Option<PathBuf>,
    pub hits: Vec<Hit>,
    /// The places at which threads were stalled before the violation, each with its lines.
    pub stalls: BTreeMap<String, Vec<String>>,
    /// Why it could not be run.
    pub trouble: Option<Failure>,
}

/// Runs drafts for the reducer, and is its clock. The reducer knows each draft by a number.
pub trait Trials {
    fn elapsed(&self) -> Duration;
    fn is_interrupted(&self) -> bool;
    /// How many runs always have room side by side.
    fn jobs(&self) -> usize;
    /// Whether one more run may begin.
    fn has_room(&mut self) -> bool;
    /// Begins a run. `Err` says why the reader refuses the draft.
    fn begin(&mut self, number: usize, draft: &Draft, purpose: Purpose) -> Result<(), Failure>;
    /// The outcome of a run that has ended, if there is one.
    fn next(&mut self) -> Result<Option<(usize, Outcome)>, Failure>;
    /// Ends the runs of this draft.
    fn cancel(&mut self, number: usize);
}

/// The violation that a smaller draft must show again.
pub trait Sought {
    /// A run of a draft. `Err` says why the reader refuses the draft.
    fn job(&self, draft: &Draft, purpose: Purpose) -> Result<Job, Failure>;
    /// Judges a run. Its directory is needed only if it is the first failing run of its draft, so only if the draft `lacks_example`.
    fn outcome(&self, run: Run, lacks_example: bool) -> Outcome;
}

/// Trials on the workers that are offered to the work on findings.
pub struct WorkerTrials<'w, 'a> {
    workers: &'w Workers<'a, Strategy>,
    sought: &'w dyn Sought,
    start: Duration,
    open: Vec<(usize, Running<'w, 'a, Strategy>)>,
    /// The drafts that have failed.
    with_example: Vec<usize>,
}

impl<'w, 'a> WorkerTrials<'w, 'a> {
    /// Creates trials whose elapsed time counts from `start` on the clock of the workers.
    pub fn new(workers: &'w Workers<'a, Strategy>, sought: &'w dyn Sought, start: Duration) -> Self {
        Self { workers, sought, start, open: Vec::new(), with_example: Vec::new() }
    }
}

impl Trials for WorkerTrials<'_, '_> {
    fn elapsed(&self) -> Duration {
        self.workers.now().saturating_sub(self.start)
    }

    fn is_interrupted(&self) -> bool {
        self.workers.is_closed()
    }

    fn jobs(&self) -> usize {
        self.workers.capacity().least.max(self.open.len())
    }

    fn has_room(&mut self) -> bool {
        self.workers.is_offered(Strategy::Findings)
    }

    fn begin(&mut self, number: usize, draft: &Draft, purpose: Purpose) -> Result<(), Failure> {
        self.open.push((number, self.workers.start(self.sought.job(draft, purpose)?)));
        Ok(())
    }

    fn next(&mut self) -> Result<Option<(usize, Outcome)>, Failure> {
        let ended = self.open.iter().enumerate().find_map(|(at, (_, running))| Some((at, running.result()?)));
        let Some((at, run)) = ended else { return Ok(None) };
        let ((number, _), run) = (self.open.remove(at), run?);
        let unavailable = run.judged.unavailable.as_ref().map(|why| Failure::new(Exit::Unavailable, why));
        let (took, trouble) = (run.took, unavailable.or(run.judged.failure()));
        let outcome = self.sought.outcome(run, !self.with_example.contains(&number));
        self.with_example.extend(outcome.example.is_some().then_some(number));
        Ok(Some((number, Outcome { took, trouble, ..outcome })))
    }

    fn cancel(&mut self, number: usize) {
        self.open.retain(|(draft, _)| *draft != number);
    }
}
