//! A node that runs for a part of each period only.
//!
//! Invariant: when a throttle is dropped, its node runs, unless a pause holds it. The throttle stops and continues all its
//! processes. The node is stopped as in a pause, and then does all the work that became due meanwhile. The throttle has its
//! own thread, because a turn must not wait for the harness's event loop.
//!
//! The kernel does the same to a control group that has used up its quota. There is one difference: a quota counts processor
//! time, but the throttle counts all time. So a node that waits also uses up its turn.
//! Left out on purpose: priorities. An unprivileged process cannot raise a priority again after lowering it. And on a mostly
//! idle machine a low priority starves no process.

use std::io;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex, MutexGuard};

use super::Duty;
use crate::process::{NodeProcess, ThrottleState};
use crate::spawn;

/// A throttle on one process.
#[derive(Debug)]
pub(super) struct Throttle {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

/// The statistics of a throttle. While a signal is on its way, the node counts as running. So `stopped` is a lower bound, and
/// `ran` is an upper bound.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Turns {
    pub(super) stops: u64,
    pub(super) stopped: Duration,
    pub(super) ran: Duration,
}

#[derive(Debug)]
struct Shared {
    state: Mutex<State>,
    wake: Condvar,
}

#[derive(Debug, Default)]
struct State {
    turns: Turns,
    /// Since when it runs, between two stops.
    runs_since: Option<Instant>,
    phase: Phase,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Going,
    Over,
}

impl Throttle {
    /// Begins with a stop. Until that is there the node runs, which counts from `since` on.
    pub(super) fn start(process: &Arc<NodeProcess>, duty: Duty, since: Instant) -> io::Result<Self> {
        let state = Mutex::new(State { runs_since: Some(since), ..State::default() });
        let shared = Arc::new(Shared { state, wake: Condvar::new() });
        let process = Arc::clone(process);
        let turning = Arc::clone(&shared);
        let thread = spawn::thread("throttle", move || turning.turn(&process, duty))?;
        Ok(Self { shared, thread: Some(thread) })
    }

    pub(super) fn turns(&self) -> Turns {
        let state = self.shared.lock();
        let running = state.runs_since.map_or(Duration::ZERO, |since| since.elapsed());
        Turns { ran: state.turns.ran + running, ..state.turns }
    }
}

impl Drop for Throttle {
    fn drop(&mut self) {
        self.shared.lock().phase = Phase::Over;
        self.shared.wake.notify_all();
        if let Some(thread) = self.thread.take() {
            // The thread cannot panic, and exits when it next reads the phase.
            let _ = thread.join();
        }
    }
}

impl Shared {
    fn turn(&self, process: &NodeProcess, duty: Duty) {
        let time = |us: u32| Duration::from_micros(us.into());
        loop {
            // A process that is gone needs no further turns.
            let stopped = matches!(process.hold(ThrottleState::Stopped), Ok(true));
            let began = self.lock().stop();
            if !stopped {
                return;
            }
            let phase = self.wait(time(duty.stop_us));
            self.lock().go(began);
            let going = matches!(process.hold(ThrottleState::Going), Ok(true));
            if phase == Phase::Over || !going || self.wait(time(duty.run_us)) == Phase::Over {
                return;
            }
        }
    }

    /// Waits for this duration, or until the throttling is over.
    fn wait(&self, long: Duration) -> Phase {
        let going = |state: &mut State| state.phase == Phase::Going;
        let mut state = self.lock();
        self.wake.wait_while_for(&mut state, going, long);
        state.phase
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    /// Records that the process has been stopped, and returns the time of the stop.
    fn stop(&mut self) -> Instant {
        let now = Instant::now();
        self.turns.ran += self.runs_since.take().map_or(Duration::ZERO, |since| now - since);
        now
    }

    /// Records that the process is about to resume, after being stopped since `stopped_since`.
    fn go(&mut self, stopped_since: Instant) {
        let now = Instant::now();
        self.turns.stops += 1;
        self.turns.stopped += now - stopped_since;
        self.runs_since = Some(now);
    }
}
