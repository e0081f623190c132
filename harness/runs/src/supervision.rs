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

/// The least time between two checks. It grows with the run, because each check reads all records.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const CANCEL_WITHIN: Duration = Duration::from_millis(100);

/// What a command wants from a run that is in progress. A later variant overrides the earlier ones.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Control {
    #[default]
    Continue,
    /// Heal the faults now, and then finish as usual, with the recovery, the final reads and the audit.
    EndFaults,
    /// End as after Ctrl-C. The history so far is judged, so it can prove a violation but no pass.
    Stop,
    /// The run is not needed any more, and its verdict means nothing.
    Kill,
}

/// The wishes of a command that searches for violations. Its runs get a page only if they are violated.
#[derive(Clone, Copy)]
pub struct Supervision<'a> {
    /// Decides whether the run continues, ends its faults, stops or is killed. The supervisor calls it a few times a second.
    pub control: &'a (dyn Fn() -> Control + Sync),
    /// Whether a check shows the violation that the command looks for.
    pub is_sought: &'a dyn Fn(&Check) -> bool,
}

impl Supervision<'_> {
    /// Calls `listen`, and meanwhile stops or kills the recording process on request. That needs a thread, because the process sends
    /// no events while its nodes start.
    pub(super) fn cancels(self, recorder: Pid, listen: impl FnOnce()) {
        let control = self.control;
        std::thread::scope(|scope| {
            let (_listening, over) = mpsc::channel::<()>();
            scope.spawn(move || {
                let mut is_stopping = false;
                while over.recv_timeout(CANCEL_WITHIN) == Err(RecvTimeoutError::Timeout) {
                    let signal = match control() {
                        Control::Kill => Signal::SIGKILL,
                        Control::Stop if !std::mem::replace(&mut is_stopping, true) => Signal::SIGINT,
                        _ => continue,
                    };
                    // It may have exited just now.
                    let _ = kill(recorder, signal);
                }
            });
            listen();
        });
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

    /// The signal for a run that has reached the time `at`, if it has proved enough or its faults are to end.
    pub(super) fn signal(&mut self, suite: &Suite, dir: &RunDir, at: u64) -> Option<Signal> {
        if self.phase == Phase::Faults && (self.supervision.control)() == Control::EndFaults {
            return Some(Signal::SIGALRM);
        }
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
