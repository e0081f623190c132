//! The interface between the decisions of a search and the world: jobs go out, and news of their runs come back.

use std::cell::Cell;
use std::time::Duration;

use judge::{Check, Judged};
use rundir::plan::Plan;
use rundir::{Phase, RunEvent, RunRecord};
use util::exit::Failure;

use crate::failover::Stopwatch;
use crate::{Control, Runner, run_files};

pub trait Executor {
    /// The time since the start of the command.
    fn now(&self) -> Duration;
    fn is_interrupted(&self) -> bool;
    /// The load since the last call.
    fn load(&mut self) -> HostLoad;
    /// Begins a run. Exactly one [`News::Ended`] with this id follows.
    fn start(&mut self, id: u64, job: Job);
    fn control(&mut self, id: u64, control: Control);
    /// Waits for a fraction of a second, or until a run ends.
    fn wait(&mut self) -> Vec<(u64, News)>;
}

#[derive(Clone, Copy, Debug)]
pub struct HostLoad {
    /// The busy share of the processors, including the work of other programs.
    pub busy_share: f64,
    pub free_ram_share: f64,
}

pub enum News {
    Event(RunEvent),
    Ended(Box<Result<Run, Failure>>),
}

/// Makes a plan and the text of its suite.
type Prepare = dyn FnOnce() -> Result<(Plan, String), Failure> + Send;

/// A run that is to be made.
pub struct Job {
    /// The worker calls this, because one thread could not draw the episodes for all workers of a large host.
    pub prepare: Box<Prepare>,
    /// Whether the violation of a check ends the run early.
    pub is_sought: Box<dyn Fn(&Check) -> bool + Send>,
    /// Takes the place of the executor's own runner.
    pub runner: Option<Runner>,
}

impl Job {
    /// A run of this plan that ends at its first unexpected violation.
    pub fn new(plan: Plan, text: String) -> Self {
        Self::drawing(move || Ok((plan, text)))
    }

    pub fn drawing(prepare: impl FnOnce() -> Result<(Plan, String), Failure> + Send + 'static) -> Self {
        Self { prepare: Box::new(prepare), is_sought: Box::new(Check::is_unexpected), runner: None }
    }

    pub fn ending_at(self, is_sought: impl Fn(&Check) -> bool + Send + 'static) -> Self {
        Self { is_sought: Box::new(is_sought), ..self }
    }
}

/// What a run has reported while it went on. The durations count from the start of the command.
#[derive(Clone, Debug)]
pub struct Status {
    /// The last phase before the run was stopped, and when it began.
    pub phase: Phase,
    pub phase_began: Duration,
    pub healing_began: Option<Duration>,
    /// Times the first fault. That is the failover time only in a run of the suite that measures it.
    pub stopwatch: Stopwatch,
    /// What the command has asked of the run.
    pub control: Control,
}

impl Status {
    pub(super) fn new(now: Duration) -> Self {
        Self {
            phase: Phase::Starting,
            phase_began: now,
            healing_began: None,
            stopwatch: Stopwatch::default(),
            control: Control::Continue,
        }
    }

    pub(super) fn note(&mut self, event: &RunEvent, now: Duration) {
        if self.is_stopped() {
            return;
        }
        self.stopwatch.note(event);
        if let RunEvent::Phase { phase, .. } = event {
            (self.phase, self.phase_began) = (*phase, now);
            if *phase == Phase::Healing {
                self.healing_began.get_or_insert(now);
            }
        }
    }

    /// Whether the command has cut the run off, so that it can prove a violation but no pass.
    pub fn is_stopped(&self) -> bool {
        self.control >= Control::Stop
    }
}

/// A run that has ended. Dropping it removes its directory, unless somebody has called [`Self::keep`].
pub struct Run {
    pub plan: Plan,
    /// The suite of the plan as a file.
    pub text: String,
    pub judged: Judged,
    /// A killed run has none, and its nodes may still have been writing.
    pub record: Option<RunRecord>,
    pub status: Status,
    pub took: Duration,
    is_kept: Cell<bool>,
}

impl Run {
    pub fn new(plan: Plan, text: String, judged: Judged) -> Self {
        let (record, status) = (run_files::record(&judged), Status::new(Duration::ZERO));
        Self { plan, text, judged, record, status, took: Duration::ZERO, is_kept: Cell::new(false) }
    }

    pub fn keep(&self) {
        self.is_kept.set(true);
    }

    /// Whether its closed files prove an unexpected violation.
    pub fn is_violated(&self) -> bool {
        self.record.is_some() && self.judged.checks.iter().any(Check::is_unexpected)
    }

    /// When a phase began, by the clock of the run.
    pub fn start_of(&self, phase: Phase) -> Option<u64> {
        run_files::start_of(phase, self.record.as_ref()?)
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        if !self.is_kept.get() && !std::thread::panicking() {
            run_files::discard(&self.judged);
        }
    }
}
