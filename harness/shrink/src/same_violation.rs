//! Tells `raftcheck shrink` whether a new run has the violation of the recorded one.

use std::cell::RefCell;
use std::path::Path;

use episodes::store::Store;
use judge::store_message::StoreMessage;
use judge::{Judged, NODES_STAY_UP, RECOVERS, Required};
use rundir::RunRecord;
use rundir::layout::RunDir;
use rundir::plan::Demands;
use runs::run_pool::{self, Rate};
use runs::workers::{Job, Run};
use suite::Suite;
use util::exit::Failure;

use super::draft::Draft;
use super::trials::{Outcome, Purpose, Sought};
use super::{faults, kills};
use crate::replay::{self, Recorded};

/// The time for each check. A history that needs longer is not worth the wait.
const CHECK_NS: u64 = 10_000_000_000;

/// The violation that must come again.
pub struct SameViolation<'a> {
    store: &'a Store,
    check: String,
    /// What a run without the violation must have judged. Otherwise it does not show that a missing fault was needed.
    required: Required,
    /// The crash message of the node that exited. Another message is another bug.
    message: Option<String>,
    /// Whether a node that crashes makes the rest of a run useless.
    ends_at_exit: bool,
    /// One failing run of each draft.
    examples: RefCell<Vec<Run>>,
}

impl<'a> SameViolation<'a> {
    pub fn new(store: &'a Store, recorded: &Recorded, check: &str) -> Self {
        let has_exit =
            recorded.judged.checks.iter().any(|check| check.name == NODES_STAY_UP && check.is_violated());
        let messages = crash_messages(&recorded.judged, recorded.record.as_ref());
        let violation = recorded.judged.checks.iter().find(|judged| judged.name == check);
        Self {
            store,
            check: check.to_owned(),
            required: violation.map_or_else(
                || Required::check(check),
                |violation| recorded.required(violation).of_checks_alone(),
            ),
            message: if check == NODES_STAY_UP { messages.into_iter().next() } else { None },
            ends_at_exit: !has_exit && check != RECOVERS,
            examples: RefCell::default(),
        }
    }

    /// Removes the directories of all failing runs but one.
    pub fn keep_only(&self, example: &Path) {
        self.examples.take().iter().filter(|run| run.judged.directory == example).for_each(Run::keep);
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

impl Sought for SameViolation<'_> {
    fn job(&self, draft: &Draft, purpose: Purpose) -> Result<Job, Failure> {
        let text = draft.text(&self.store.word);
        let read = suite::read("the smaller suite", text.as_bytes(), &[], &self.store.registry);
        let mut suite = read.map_err(|why| Failure::harness(why.message()))?;
        suite.checks.iter_mut().for_each(|check| check.timeout_ns = check.timeout_ns.min(CHECK_NS));
        let has_kills = faults::uses(&suite).any(|used| kills::is_kill(&used.fault));
        let mut plan = run_pool::plan(Suite { name: "shrink".to_owned(), ..suite }, runs::random_seed())?;
        plan.demands = Demands::measurement(has_kills && purpose == Purpose::Search);
        let (name, ends_at_exit) = (self.check.clone(), self.ends_at_exit);
        Ok(Job::new(plan, text).ending_at(move |check| {
            check.is_violated() && (check.name == name || (ends_at_exit && check.name == NODES_STAY_UP))
        }))
    }

    fn outcome(&self, run: Run, lacks_example: bool) -> Outcome {
        let Run { judged, record, plan, .. } = &run;
        let rate = self.rate(judged, record.as_ref());
        if rate.failed == 0 {
            return Outcome { rate, ..Outcome::default() };
        }
        let violated = judged.checks.iter().find(|check| check.name == self.check);
        let until = violated.and_then(|check| replay::time_of(check, record.as_ref())).unwrap_or(u64::MAX);
        let hits =
            RunDir::open(&judged.directory).map(|dir| kills::hits(&dir, plan, until)).unwrap_or_default();
        let example = lacks_example.then(|| judged.directory.clone());
        self.examples.borrow_mut().extend(lacks_example.then_some(run));
        Outcome { rate, hits, example, ..Outcome::default() }
    }
}

fn crash_messages(judged: &Judged, record: Option<&RunRecord>) -> Vec<String> {
    let exits =
        record.iter().flat_map(|record| record.unexpected_exits()).filter(|exit| exit.words.is_some());
    exits.map(|exit| StoreMessage::from_exit(&judged.directory, exit).message).collect()
}
