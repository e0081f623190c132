//! The scheduler, which owns the time of a hunt.
//!
//! # The problem
//!
//! A hunt has a fixed time, and a number of *workers*, each of which runs one cluster at a time. Many kinds of work compete for
//! them: crashes at file operations, rounds of partitions, the reduction of a finding, and more. These are the *strategies*. Their
//! runs differ in length by a factor of ten, and a store with a shallow bug gives the work on findings no end. So a hunt that counted
//! runs, or that did its work in phases, would leave the search only what the others happen to spare.
//!
//! # The rule
//!
//! [`share`] gives each strategy a share of the workers' seconds. Whenever a worker is free, it is offered to the strategy that is
//! furthest behind its share. A strategy that has nothing to run declines, and the next one is asked, so no worker idles while there
//! is any work. That strategy falls further behind, and catches up when it has work: a finding in the eighth minute gets the time
//! that no finding needed before.
//!
//! For example, rounds have had 76 s with a share of 38, and windows 45 s with a share of 45. That is 2 s and 1 s for each unit of
//! their shares, so the next worker gets an episode of windows.
//!
//! # Tasks
//!
//! The work is written as *tasks*, which [`runs::workers`] explains. This loop polls all of them on one thread.
//!
//! * The tasks of the `calibration` exist from the start. The search begins as soon as they have seen one failover.
//! * Each `episode` is a task, which is made when a worker is offered to its strategy.
//! * Each new finding gets an `investigation`, which confirms, reduces and rates it.
//!
//! Invariant: a task can start a run only with a worker that this loop has offered. It holds none while it waits for other runs.
//!
//! The loop knows the world only through an executor, so `simulation` tests it with scripted runs and a simulated clock.

use std::pin::Pin;
use std::time::Duration;

use episodes::overlaps::ledger::Ledger;
use episodes::strategy::Strategy::{self, *};
use episodes::subject::{FaultSource, Subject};
use runs::workers::task;
use util::exit::Failure;

use super::Hunt;

/// All strategies. Of those that are equally far behind, the first one is served.
const STRATEGIES: [Strategy; 9] =
    [Calibration, Retests, Findings, Requested, Transactions, Rounds, Windows, SinglePoints, Leaks];
/// The windows lose half of their share once each cell of their table has had this many tries.
const TRIES_OF_A_CELL: u64 = 2;

/// The share of a strategy. Those of a default search of a store file add up to 100. `docs/internals/search.md` has the commands that
/// count the bugs which each finds.
fn share(strategy: Strategy, subject: &Subject, table: &Ledger) -> f64 {
    match strategy {
        // It has a handful of runs, and the search depends on them.
        Calibration => f64::INFINITY,
        // Half of the time, so that many kept suites cannot displace the search.
        Retests => 100.0,
        // A fifth of the time. A hunt without `--keep-going` has no other work once it has a finding.
        Findings => 25.0,
        // A suite brings its own faults.
        Requested if subject.faults != FaultSource::Patterns => 100.0,
        _ if subject.faults != FaultSource::Patterns => 0.0,
        // An upgrade that only the store file names gets a fifth of the time.
        Requested if subject.with.is_empty() && !subject.upgrades() => 25.0,
        // What the user has asked for comes early and often.
        Requested => 100.0,
        Leaks if subject.fails_on_leaks => 100.0,
        Leaks => 0.0,
        // A store with transactions gets this on top of the others.
        Transactions if subject.has_transactions() => 50.0,
        Transactions => 0.0,
        // The bundled node has failpoints and faults on single messages, which only the patterns of `rounds` use.
        Windows | SinglePoints if subject.has_failpoints() => 5.0,
        Windows if table.has_had_tries(TRIES_OF_A_CELL) => 22.0,
        Windows => 45.0,
        SinglePoints => 17.0,
        Rounds => 38.0,
    }
}

pub(super) type Task<'h> = Pin<Box<dyn Future<Output = Result<(), Failure>> + 'h>>;

pub(super) struct Scheduler<'h, 'a> {
    hunt: &'h Hunt<'a>,
    calibration: Vec<Task<'h>>,
    episodes: Vec<Task<'h>>,
    /// The runs of kept suites. They outlast a finding, because only they can say whether a known one is fixed.
    retests: Vec<Task<'h>>,
    /// The tasks that investigate findings, each with its number. The most urgent comes first.
    investigations: Vec<(usize, Task<'h>)>,
}

impl<'h, 'a> Scheduler<'h, 'a> {
    pub(super) fn new(hunt: &'h Hunt<'a>) -> Self {
        Self {
            hunt,
            calibration: hunt.calibration_tasks(),
            episodes: Vec::new(),
            retests: Vec::new(),
            investigations: Vec::new(),
        }
    }

    /// Runs the hunt to its end. `report` is called a few times a second.
    pub(super) fn run(mut self, mut report: impl FnMut()) {
        let hunt = self.hunt;
        loop {
            hunt.enforce_deadline();
            hunt.adapt_speed();
            self.poll();
            self.follow_findings();
            // Each new run may change which strategy is furthest behind, so the order is computed anew.
            while hunt.workers.has_free_worker()
                && self.by_need().into_iter().any(|strategy| self.offer(strategy))
            {
                self.follow_findings();
            }
            if self.is_done() {
                return;
            }
            report();
            hunt.workers.wait();
        }
    }

    /// The strategies that may run now, the one that is furthest behind first.
    fn by_need(&self) -> Vec<Strategy> {
        if self.hunt.is_decided() {
            return vec![Retests, Findings];
        }
        let (subject, usual_run) = (self.hunt.subject(), self.hunt.usual_episode());
        // A run that has just begun counts as a usual one. Otherwise one strategy would get all workers that are free at once.
        let (spent, state) = (self.hunt.workers.spent(usual_run), self.hunt.state());
        // Half of the next run counts too. Otherwise each small share would get a run before any large one gets its second.
        let seconds =
            |strategy| (*spent.get(&strategy).unwrap_or(&Duration::ZERO) + usual_run / 2).as_secs_f64();
        // A strategy without a share begins no episode. It comes first, because a task that waits for it would starve otherwise.
        let served = |strategy: &Strategy| match share(*strategy, &subject, &state.coverage.overlaps) {
            0.0 => 0.0,
            share => seconds(*strategy) / share,
        };
        let mut strategies = STRATEGIES.to_vec();
        strategies.sort_by(|one, other| served(one).total_cmp(&served(other)));
        strategies
    }

    /// Offers a worker to the waiting tasks of a strategy, and then to a new episode. Returns whether it was taken.
    fn offer(&mut self, strategy: Strategy) -> bool {
        let hunt = self.hunt;
        hunt.workers.offer(strategy, || {
            self.poll();
            let has_share = share(strategy, &hunt.subject(), &hunt.state().coverage.overlaps) > 0.0;
            if !has_share || !hunt.workers.is_offered(strategy) {
                return;
            }
            if let Some(kept) = hunt.due_retest(strategy) {
                self.retests.push(Box::pin(hunt.retest(kept)));
            } else if hunt.may_begin_episode() {
                self.episodes.push(Box::pin(hunt.episode(strategy)));
            }
            self.poll();
        })
    }

    fn poll(&mut self) {
        let goes_on = |task: &mut Task<'h>| match task::poll(task.as_mut()) {
            Some(Err(failure)) => {
                self.hunt.state().failure.get_or_insert(failure);
                false
            }
            Some(Ok(())) => false,
            None => true,
        };
        self.calibration.retain_mut(goes_on);
        self.episodes.retain_mut(goes_on);
        self.retests.retain_mut(goes_on);
        self.investigations.retain_mut(|(_, task)| goes_on(task));
    }

    /// Keeps one investigation for each finding. A finding may have joined another one, or have been blamed on the speed.
    fn follow_findings(&mut self) {
        let hunt = self.hunt;
        if hunt.is_decided() {
            // Dropping a task kills its runs.
            self.episodes.clear();
        }
        while let Some(number) = hunt.open_investigation() {
            self.investigations.push((number, Box::pin(hunt.investigate(number))));
        }
        self.investigations.retain(|(number, _)| hunt.urgency(*number).is_some());
        self.investigations.sort_by_cached_key(|(number, _)| hunt.urgency(*number));
    }

    fn is_done(&self) -> bool {
        let is_search_done = self.hunt.is_decided()
            || (self.hunt.is_time_over() && self.episodes.is_empty() && self.calibration.is_empty());
        let are_retests_done = self.retests.is_empty() && self.hunt.due_retest(Retests).is_none();
        self.hunt.state().failure.is_some()
            || (is_search_done && are_retests_done && self.investigations.is_empty())
    }
}
