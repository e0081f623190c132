//! The executor that starts real clusters, each from a thread of its own.
//!
//! Invariant: when it is dropped, no process of its runs is left, and no directory that nobody has kept.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::{Duration, Instant};

use judge::Judged;
use parking_lot::Mutex;
use report::Reporter;
use rundir::RunEvent;
use rundir::plan::Plan;

use super::executor::{Executor, HostLoad, Job, News, Run};
use crate::load::{self, Load};
use crate::run_pool::RunPool;
use crate::{Control, Supervision};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

pub struct Processes<'a> {
    pool: &'a RunPool,
    start: Instant,
    load: Load,
    /// One entry for each run in progress.
    controls: BTreeMap<u64, Arc<Mutex<Control>>>,
    sender: Sender<(u64, News)>,
    receiver: Receiver<(u64, News)>,
}

impl<'a> Processes<'a> {
    /// Creates an executor that runs jobs in `pool`, with a clock that counts from `start`.
    pub fn new(pool: &'a RunPool, start: Instant) -> Self {
        let (sender, receiver) = mpsc::channel();
        Self { pool, start, load: Load::from_now(), controls: BTreeMap::new(), sender, receiver }
    }
}

impl Executor for Processes<'_> {
    fn now(&self) -> Duration {
        self.start.elapsed()
    }

    fn is_interrupted(&self) -> bool {
        self.pool.is_interrupted()
    }

    fn load(&mut self) -> HostLoad {
        let busy_share = std::mem::replace(&mut self.load, Load::from_now()).share();
        HostLoad { busy_share, free_ram_share: load::free_ram_share().unwrap_or(0.0) }
    }

    fn start(&mut self, id: u64, Job { prepare, is_sought, runner }: Job) {
        let pool =
            RunPool { runner: runner.unwrap_or_else(|| self.pool.runner.clone()), ..self.pool.clone() };
        let control = Arc::clone(self.controls.entry(id).or_default());
        let forwarder = Forwarder { id, sender: self.sender.clone() };
        std::thread::spawn(move || {
            let run = || {
                let (plan, text) = prepare()?;
                let control = || *control.lock();
                let supervision = Supervision { control: &control, is_sought: &is_sought };
                let judged = pool.run(&plan, &text, supervision, &forwarder)?;
                Ok(Run::new(plan, text, judged))
            };
            // Without news of its end, the command would wait for this run for ever.
            let result = util::panics::contain(run).flatten();
            forwarder.send(News::Ended(Box::new(result)));
        });
    }

    fn control(&mut self, id: u64, control: Control) {
        if let Some(shared) = self.controls.get(&id) {
            *shared.lock() = control;
        }
    }

    fn wait(&mut self) -> Vec<(u64, News)> {
        let end = Instant::now() + POLL_INTERVAL;
        let mut all = Vec::new();
        while let Ok((id, news)) = self.receiver.recv_timeout(end.saturating_duration_since(Instant::now())) {
            let has_ended = matches!(news, News::Ended(_));
            all.push((id, news));
            if has_ended {
                self.controls.remove(&id);
                break;
            }
        }
        all
    }
}

impl Drop for Processes<'_> {
    fn drop(&mut self) {
        for id in Vec::from_iter(self.controls.keys().copied()) {
            self.control(id, Control::Kill);
        }
        while !self.controls.is_empty() {
            self.wait();
        }
    }
}

/// Passes the events of one run on to the thread that decides.
struct Forwarder {
    id: u64,
    sender: Sender<(u64, News)>,
}

impl Forwarder {
    fn send(&self, news: News) {
        // The receiver outlives every run.
        let _ = self.sender.send((self.id, news));
    }
}

impl Reporter for Forwarder {
    fn event(&self, _: &Plan, event: &RunEvent) {
        self.send(News::Event(event.clone()));
    }

    fn judged(&self, _: &Judged) {}

    fn finished(&self, _: &[Judged]) {}
}
