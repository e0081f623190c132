//! The workers of `hunt` and `shrink`. A worker is the room for one run, and so for one cluster.
//!
//! All decisions are made on one thread, by *tasks*: `async` functions that the command polls in a loop, without a runtime. A task
//! that wants a run waits until a worker is offered to its *strategy*, the command's name `S` for a kind of work. So work of many
//! steps, such as reducing a finding, reads from top to bottom, and still holds no worker between its runs. Dropping a task kills its
//! runs and removes their directories.
//!
//! The runs, the clock and the load of the host come from an [`Executor`]. [`Processes`] is the real one, and tests script another.
//!
//! Invariant: every second of a run is charged to the strategy that was offered its worker.

mod admission;
mod capacity;
mod executor;
mod processes;
pub mod task;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::pin::pin;
use std::time::Duration;

pub use admission::Admission;
pub use capacity::Capacity;
pub use executor::{Executor, HostLoad, Job, News, Run, Status};
use judge::Judged;
pub use processes::Processes;
use rundir::Phase;
use util::exit::Failure;

use crate::Control;

/// The most runs that [`Workers::repeat`] has in progress. The first result often makes the others needless.
const REPEATS_AT_ONCE: usize = 3;

pub struct Workers<'a, S: Copy + Ord> {
    executor: RefCell<&'a mut dyn Executor>,
    capacity: RefCell<Capacity>,
    /// The runs that are in progress, or whose task has not fetched their result yet.
    slots: RefCell<BTreeMap<u64, Slot<S>>>,
    started: Cell<u64>,
    /// The time of the runs that have ended.
    spent: RefCell<BTreeMap<S, Duration>>,
    offer: Cell<Option<S>>,
    is_closed: Cell<bool>,
}

struct Slot<S> {
    strategy: S,
    began: Duration,
    status: Status,
    result: Option<Result<Run, Failure>>,
    /// Whether its task has dropped it. It keeps its worker until its processes are gone.
    is_abandoned: bool,
}

/// A task's handle on its run. Dropping it kills the run.
pub struct Running<'w, 'a, S: Copy + Ord> {
    workers: &'w Workers<'a, S>,
    id: u64,
}

impl<'a, S: Copy + Ord> Workers<'a, S> {
    pub fn new(executor: &'a mut dyn Executor, capacity: Capacity) -> Self {
        Self {
            executor: RefCell::new(executor),
            capacity: RefCell::new(capacity),
            slots: RefCell::default(),
            started: Cell::default(),
            spent: RefCell::default(),
            offer: Cell::default(),
            is_closed: Cell::default(),
        }
    }

    /// The time since the start of the command.
    pub fn now(&self) -> Duration {
        self.executor.borrow().now()
    }

    pub fn capacity(&self) -> Capacity {
        *self.capacity.borrow()
    }

    /// The number of runs in progress.
    pub fn busy(&self) -> usize {
        self.slots.borrow().values().filter(|slot| slot.result.is_none()).count()
    }

    pub fn has_free_worker(&self) -> bool {
        let is_starting = |slot: &&Slot<S>| slot.result.is_none() && slot.status.phase < Phase::Faults;
        let starting = self.slots.borrow().values().filter(is_starting).count();
        !self.is_closed() && self.capacity().admits(self.busy(), starting)
    }

    /// The workers' time that each strategy has had. A run in progress counts with at least `run_min`.
    pub fn spent(&self, run_min: Duration) -> BTreeMap<S, Duration> {
        let mut spent = self.spent.borrow().clone();
        for slot in self.slots.borrow().values().filter(|slot| slot.result.is_none()) {
            *spent.entry(slot.strategy).or_default() += (self.now() - slot.began).max(run_min);
        }
        spent
    }

    /// Offers a worker to a strategy while `poll` polls the tasks. Returns whether one of them has taken it.
    pub fn offer(&self, strategy: S, poll: impl FnOnce()) -> bool {
        self.offer.set(Some(strategy));
        poll();
        self.offer.take().is_none()
    }

    pub fn is_offered(&self, strategy: S) -> bool {
        self.offer.get() == Some(strategy)
    }

    /// Waits until a worker is offered. Returns false if it is not wanted any more, or if none will come.
    pub async fn acquire(&self, strategy: S, is_wanted: impl Fn() -> bool) -> bool {
        let may_come = || is_wanted() && !self.is_closed();
        task::until(|| self.is_offered(strategy) || !may_come()).await;
        self.is_offered(strategy) && may_come()
    }

    /// Takes the worker that is being offered.
    pub fn start(&self, job: Job) -> Running<'_, 'a, S> {
        let strategy = self.offer.take().expect("a task starts a run only while it is offered a worker");
        let (id, began) = (self.started.replace(self.started.get() + 1), self.now());
        let slot = Slot { strategy, began, status: Status::new(began), result: None, is_abandoned: false };
        self.slots.borrow_mut().insert(id, slot);
        self.executor.borrow_mut().start(id, job);
        Running { workers: self, id }
    }

    /// Runs a job up to `most` times, until the runs so far are `enough`. Their directories are removed.
    ///
    /// The runs count in the order of their starts. Failing runs end sooner, so the order of their ends would raise their rate.
    pub async fn repeat(
        &self,
        strategy: S,
        most: usize,
        job: impl Fn(usize) -> Job,
        enough: impl Fn(&[Judged]) -> bool,
    ) -> Result<Vec<Judged>, Failure> {
        let (mut open, mut done) = (VecDeque::new(), Vec::new());
        while done.len() < most && !enough(&done) && !self.is_closed() {
            let begun = done.len() + open.len();
            if let Some(run) = open.front().and_then(Running::result) {
                done.push(run?.judged.clone());
                open.pop_front();
            } else if begun < most && open.len() < REPEATS_AT_ONCE && self.is_offered(strategy) {
                open.push_back(self.start(job(begun)));
            } else {
                task::next_poll().await;
            }
        }
        Ok(done)
    }

    /// Stops or kills all runs, and offers no more workers.
    pub fn close(&self, control: Control) {
        self.is_closed.set(true);
        let ids = Vec::from_iter(self.slots.borrow().keys().copied());
        ids.into_iter().for_each(|id| self.control(id, control));
    }

    pub fn is_closed(&self) -> bool {
        self.is_closed.get()
    }

    pub fn is_interrupted(&self) -> bool {
        self.executor.borrow().is_interrupted()
    }

    fn control(&self, id: u64, control: Control) {
        if let Some(slot) = self.slots.borrow_mut().get_mut(&id)
            && slot.result.is_none()
            && slot.status.control < control
        {
            slot.status.control = control;
            self.executor.borrow_mut().control(id, control);
        }
    }

    /// Lets a moment pass, and takes in what the runs have done meanwhile.
    pub fn wait(&self) {
        let all_news = self.executor.borrow_mut().wait();
        if self.is_interrupted() {
            self.close(Control::Stop);
        }
        let (now, busy) = (self.now(), self.busy());
        self.capacity.borrow_mut().update(now, busy, || self.executor.borrow_mut().load());
        let mut slots = self.slots.borrow_mut();
        for (id, news) in all_news {
            let Some(slot) = slots.get_mut(&id) else { continue };
            match news {
                News::Event(event) => slot.status.note(&event, now),
                News::Ended(result) => {
                    *self.spent.borrow_mut().entry(slot.strategy).or_default() += now - slot.began;
                    slot.result = Some(result.map(|mut run| {
                        (run.status, run.took) = (slot.status.clone(), now - slot.began);
                        run
                    }));
                }
            }
        }
        slots.retain(|_, slot| !slot.is_abandoned || slot.result.is_none());
    }

    /// Gives all workers to one task until it is done.
    pub fn serve_only<T>(&self, strategy: S, work: impl Future<Output = T>) -> T {
        let mut work = pin!(work);
        loop {
            self.offer.set(self.has_free_worker().then_some(strategy));
            let started = self.started.get();
            match task::poll(work.as_mut()) {
                Some(result) => return result,
                None if self.started.get() == started => self.wait(),
                None => {}
            }
        }
    }
}

impl<S: Copy + Ord> Running<'_, '_, S> {
    /// What the run has reported so far. `None` once its result has been taken.
    pub fn status(&self) -> Option<Status> {
        self.workers.slots.borrow().get(&self.id).map(|slot| slot.status.clone())
    }

    pub fn control(&self, control: Control) {
        self.workers.control(self.id, control);
    }

    /// Takes the result, if the run has ended.
    pub fn result(&self) -> Option<Result<Run, Failure>> {
        let mut slots = self.workers.slots.borrow_mut();
        slots.get(&self.id)?.result.as_ref()?;
        slots.remove(&self.id)?.result
    }

    /// Waits for the end of the run, and lets `watch` control it meanwhile.
    pub async fn finish(self, mut watch: impl FnMut(&Status) -> Control) -> Result<Run, Failure> {
        loop {
            if let Some(status) = self.status() {
                self.control(watch(&status));
            }
            if let Some(result) = self.result() {
                return result;
            }
            task::next_poll().await;
        }
    }
}

impl<S: Copy + Ord> Drop for Running<'_, '_, S> {
    fn drop(&mut self) {
        self.control(Control::Kill);
        self.workers.slots.borrow_mut().entry(self.id).and_modify(|slot| slot.is_abandoned = true);
    }
}
