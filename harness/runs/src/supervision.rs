//! Ends a run early: when its result is not needed any more, or when its records prove a violation already.
//!
//! Invariant: a check of an unfinished run only decides when the run ends. The verdict comes from the closed files, as always.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use judge::Check;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rundir::layout::RunDir;
use rundir::{Phase, RunEvent};
use suite::Suite;

use crate::Runner;
use crate::interrupt::Interrupt;

/// The least time between two checks. It grows with the run, because each check reads all records.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const CANCEL_WITHIN: Duration = Duration::from_millis(100);

/// The wishes of a command that searches for violations. Its runs get a page only if they are violated.
#[derive(Clone, Copy)]
pub struct Supervision<'a> {
    /// Whether the run is not needed any more. It is killed then, and its verdict means nothing.
    pub is_cancelled: &'a (dyn Fn() -> bool + Sync),
    /// Whether a check shows the violation that the command looks for.
    pub is_sought: &'a dyn Fn(&Check) -> bool,
}

impl Supervision<'_> {
    /// Calls `listen`, and kills the recording process if the run is cancelled meanwhile. It sends no events while its nodes start.
    pub(super) fn cancels(self, recorder: Pid, listen: impl FnOnce()) {
        let is_cancelled = self.is_cancelled;
        std::thread::scope(|scope| {
            let (_listening, over) = mpsc::channel::<()>();
            scope.spawn(move || {
                while over.recv_timeout(CANCEL_WITHIN) == Err(RecvTimeoutError::Timeout) {
                    if is_cancelled() {
                        // It may have exited just now.
                        let _ = kill(recorder, Signal::SIGKILL);
                    }
                }
            });
            listen();
        });
    }
}

impl Runner {
    /// A runner whose runs can be ended apart from all others. That works in every phase, also before the nodes are ready.
    pub fn with_own_interrupt(&self) -> Self {
        Self { interrupt: Interrupt::default(), ..self.clone() }
    }
}

/// Supervises one run.
pub(super) struct Supervisor<'a> {
    supervision: Supervision<'a>,
    begun: Instant,
    next_poll: Option<Instant>,
    /// Whether a node has exited by itself. The records show that only when the run is over.
    has_lost_a_node: bool,
    phase: Phase,
}

impl<'a> Supervisor<'a> {
    pub(super) fn new(supervision: Supervision<'a>) -> Self {
        let begun = Instant::now();
        Self {
            supervision,
            begun,
            next_poll: Some(begun + POLL_INTERVAL),
            has_lost_a_node: false,
            phase: Phase::Starting,
        }
    }

    pub(super) fn note(&mut self, event: &RunEvent) {
        match event {
            RunEvent::NodeExited { .. } => self.has_lost_a_node = true,
            RunEvent::Phase { phase, .. } => self.phase = *phase,
            _ => {}
        }
    }

    /// The signal for a run that has reached the time `at`, if it has proved enough.
    pub(super) fn signal(&mut self, suite: &Suite, dir: &RunDir, at: u64) -> Option<Signal> {
        // Only complete final reads tell a lost write from a stale read.
        if self.phase == Phase::FinalReads {
            return None;
        }
        self.next_poll.filter(|next| *next <= Instant::now())?;
        let mut checks = judge::checks_so_far(suite, dir);
        checks.retain(self.supervision.is_sought);
        // Up to `at`, all files are complete.
        let is_proved = judge::first_violation(&checks).is_some_and(|complete| complete < at)
            || (self.has_lost_a_node && (self.supervision.is_sought)(&judge::check_of_exit(suite)));
        self.next_poll = (!is_proved).then(|| Instant::now() + POLL_INTERVAL.max(self.begun.elapsed() / 3));
        is_proved.then_some(Signal::SIGINT)
    }
}
