//! Runs the drafts of the shrinker on real processes, side by side.
//!
//! Invariant: a run that was cancelled counts for nothing, and no process or directory of it stays.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use episodes::load::{self, Load};
use episodes::run_files;
use episodes::run_pool::{self, Rate, RunPool};
use episodes::store::Store;
use judge::store_message::StoreMessage;
use judge::{Check, Judged, NODES_STAY_UP, RECOVERS, Required};
use report::Silent;
use rundir::RunRecord;
use rundir::layout::RunDir;
use rundir::plan::Demands;
use runs::Supervision;
use runs::interrupt::Interrupt;
use suite::Suite;
use util::exit::{Exit, Failure};

use super::draft::Draft;
use super::faults;
use super::kills::{self, Hit};
use crate::replay::{self, Recorded};

/// The most runs for each processor, while it has time to spare.
const JOBS_PER_CORE_MAX: usize = 3;
/// The time for each check. A history that needs longer is not worth the wait.
const CHECK_NS: u64 = 10_000_000_000;
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const KILL_INTERVAL: Duration = Duration::from_millis(5);

/// Why a draft is run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Its run may watch the crash points, which slows writes down.
    Search,
    /// Its run is what `raftcheck run` would do.
    Measure,
}

/// What one run has shown.
#[derive(Default)]
pub struct Outcome {
    /// A rate of one run.
    pub(super) rate: Rate,
    pub(super) took: Duration,
    /// Its directory, if it has failed.
    pub(super) example: Option<PathBuf>,
    pub(super) hits: Vec<Hit>,
    /// Why it could not be run.
    pub(super) trouble: Option<Failure>,
}

/// Runs drafts for the shrinker, and is its clock. The shrinker knows each draft by a number.
pub trait Trials {
    fn elapsed(&self) -> Duration;
    fn is_interrupted(&self) -> bool;
    /// How many runs always have room side by side.
    fn jobs(&self) -> usize;
    /// Whether one more run may begin.
    fn has_room(&mut self) -> bool;
    /// Begins a run. `Err` says why the reader refuses the draft.
    fn begin(&mut self, number: usize, draft: &Draft, purpose: Purpose) -> Result<(), Failure>;
    /// Waits a moment for the end of a run.
    fn next(&mut self) -> Result<Option<(usize, Outcome)>, Failure>;
    /// Ends the runs of this draft.
    fn cancel(&mut self, number: usize);
}

/// The violation that must come again.
#[derive(Clone)]
struct Sought {
    check: String,
    /// What a run without the violation must have judged. Otherwise it does not show that a missing fault was needed.
    required: Required,
    /// The crash message of the node that exited. Another message is another bug.
    message: Option<String>,
    /// Whether a node that crashes makes the rest of a run useless.
    ends_at_exit: bool,
}

struct Open {
    number: usize,
    interrupt: Interrupt,
    thread: JoinHandle<()>,
}

type Ended = (u64, Result<Outcome, Failure>);

/// Trials on real processes. Dropping it ends them, and removes their directories.
pub struct RealTrials<'a> {
    pool: &'a RunPool,
    store: &'a Store,
    sought: Sought,
    start: Instant,
    /// With this, more runs than the pool's jobs go on while the processors have time for them.
    load: Option<Load>,
    begun: u64,
    open: BTreeMap<u64, Open>,
    channel: (Sender<Ended>, Receiver<Ended>),
    /// One failing run of each draft.
    examples: BTreeMap<usize, PathBuf>,
}

impl<'a> RealTrials<'a> {
    /// Trials that look for the violation of `check` in the recorded run. Their time counts from `start`.
    pub fn new(
        pool: &'a RunPool,
        store: &'a Store,
        recorded: &Recorded,
        check: &str,
        start: Instant,
    ) -> Self {
        let has_exit =
            recorded.judged.checks.iter().any(|one| one.name == NODES_STAY_UP && one.is_violated());
        let messages = crash_messages(&recorded.judged, recorded.record.as_ref());
        let violation = recorded.judged.checks.iter().find(|one| one.name == check);
        let sought = Sought {
            check: check.to_owned(),
            required: violation
                .map_or_else(|| Required::check(check), |one| recorded.required(one).of_checks_alone()),
            message: if check == NODES_STAY_UP { messages.into_iter().next() } else { None },
            ends_at_exit: !has_exit && check != RECOVERS,
        };
        Self {
            pool,
            store,
            sought,
            start,
            load: None,
            begun: 0,
            open: BTreeMap::new(),
            channel: mpsc::channel(),
            examples: BTreeMap::new(),
        }
    }

    pub fn fill_host(&mut self) {
        self.load = Some(Load::from_now());
    }

    /// Lets the directory of a failing run stay.
    pub fn keep(&mut self, example: &Path) {
        self.examples.retain(|_, directory| directory != example);
    }

    fn end(&mut self, serial: u64) {
        let Some(Open { interrupt, thread, .. }) = self.open.remove(&serial) else { return };
        // The second request kills, and so does each later one if the process has begun only now.
        while !thread.is_finished() {
            interrupt.request();
            interrupt.request();
            std::thread::sleep(KILL_INTERVAL);
        }
    }
}

impl Trials for RealTrials<'_> {
    fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    fn is_interrupted(&self) -> bool {
        self.pool.is_interrupted()
    }

    fn jobs(&self) -> usize {
        self.pool.jobs
    }

    fn has_room(&mut self) -> bool {
        self.open.len() < self.pool.jobs
            || (self.open.len() < load::cores() * JOBS_PER_CORE_MAX
                && self.load.as_mut().is_some_and(Load::admits))
    }

    fn begin(&mut self, number: usize, draft: &Draft, purpose: Purpose) -> Result<(), Failure> {
        let text = draft.text(&self.store.word);
        let read = suite::read("the smaller suite", text.as_bytes(), &[], &self.store.vocabulary);
        let mut suite = read.map_err(|why| Failure::harness(why.message()))?;
        suite.checks.iter_mut().for_each(|check| check.timeout_ns = check.timeout_ns.min(CHECK_NS));
        let pool = RunPool { runner: self.pool.runner.with_own_interrupt(), ..self.pool.clone() };
        let interrupt = pool.runner.interrupt().clone();
        let sought = self.sought.clone();
        let serial = self.begun;
        let sender = self.channel.0.clone();
        let thread =
            std::thread::spawn(move || drop(sender.send((serial, sought.run(&pool, suite, &text, purpose)))));
        self.open.insert(serial, Open { number, interrupt, thread });
        self.begun += 1;
        // A new run needs some time to show its load.
        if let Some(load) = &mut self.load {
            *load = Load::from_now();
        }
        Ok(())
    }

    fn next(&mut self) -> Result<Option<(usize, Outcome)>, Failure> {
        let Ok((serial, outcome)) = self.channel.1.recv_timeout(POLL_INTERVAL) else { return Ok(None) };
        let Some(Open { number, .. }) = self.open.remove(&serial) else {
            remove(outcome.ok().and_then(|outcome| outcome.example));
            return Ok(None);
        };
        let mut outcome = outcome?;
        if self.examples.contains_key(&number) {
            remove(outcome.example.take());
        }
        self.examples.extend(outcome.example.clone().map(|directory| (number, directory)));
        Ok(Some((number, outcome)))
    }

    fn cancel(&mut self, number: usize) {
        let serials: Vec<u64> =
            self.open.iter().filter(|(_, open)| open.number == number).map(|(serial, _)| *serial).collect();
        serials.into_iter().for_each(|serial| self.end(serial));
    }
}

impl Drop for RealTrials<'_> {
    fn drop(&mut self) {
        Vec::from_iter(self.open.keys().copied()).into_iter().for_each(|serial| self.end(serial));
        self.channel
            .1
            .try_iter()
            .for_each(|(_, outcome)| remove(outcome.ok().and_then(|outcome| outcome.example)));
        std::mem::take(&mut self.examples).into_values().for_each(|directory| remove(Some(directory)));
    }
}

/// A directory that stays does no harm.
fn remove(directory: Option<PathBuf>) {
    if let Some(directory) = directory {
        let _ = std::fs::remove_dir_all(directory);
    }
}

fn crash_messages(judged: &Judged, record: Option<&RunRecord>) -> Vec<String> {
    let exits = record.iter().flat_map(|record| &record.unexpected_exits).filter(|exit| exit.words.is_some());
    exits.map(|exit| StoreMessage::of_exit(&judged.directory, exit).message).collect()
}

impl Sought {
    fn run(&self, pool: &RunPool, suite: Suite, text: &str, purpose: Purpose) -> Result<Outcome, Failure> {
        let begun = Instant::now();
        let has_kills = faults::uses(&suite).any(|used| kills::is_kill(&used.fault));
        let mut plan = run_pool::plan(Suite { name: "shrink".to_owned(), ..suite }, runs::random_seed())?;
        // A rate does not depend on what would have ended an outage.
        plan.demands =
            Demands { crash_points: has_kills && purpose == Purpose::Search, ..Demands::default() };
        let is_sought = |one: &Check| {
            one.is_violated() && (one.name == self.check || (self.ends_at_exit && one.name == NODES_STAY_UP))
        };
        let judged =
            pool.run(&plan, text, Supervision { is_cancelled: &|| false, is_sought: &is_sought }, &Silent)?;
        let record = run_files::record(&judged);
        let unavailable = judged.unavailable.as_ref().map(|why| Failure::new(Exit::Unavailable, why));
        let trouble = unavailable.or(judged.failure());
        let mut outcome = Outcome {
            rate: self.rate(&judged, record.as_ref()),
            took: begun.elapsed(),
            trouble,
            ..Outcome::default()
        };
        if outcome.rate.failed == 0 {
            run_pool::discard(&judged);
            return Ok(outcome);
        }
        let violated = judged.checks.iter().find(|one| one.name == self.check);
        let until = violated.and_then(|check| replay::time_of(check, record.as_ref())).unwrap_or(u64::MAX);
        outcome.hits =
            RunDir::open(&judged.directory).map(|dir| kills::hits(&dir, &plan, until)).unwrap_or_default();
        Ok(Outcome { example: Some(judged.directory), ..outcome })
    }

    fn rate(&self, judged: &Judged, record: Option<&RunRecord>) -> Rate {
        let rate = Rate::requiring(|name| name == self.check, &self.required, [judged]);
        let one_run = Rate { runs: 1, ..Rate::default() };
        let has_message = |message: &String| crash_messages(judged, record).contains(message);
        match rate {
            // Without its record the run was killed, and its nodes may still have been writing.
            _ if record.is_none() => Rate { undecided: 1, ..one_run },
            Rate { failed: 1, .. } if !self.message.as_ref().is_none_or(has_message) => {
                Rate { failed_otherwise: 1, ..one_run }
            }
            // These steps do not lead to the violation.
            Rate { undecided: 1, .. } if judged.missed.is_some() => one_run,
            rate => rate,
        }
    }
}
