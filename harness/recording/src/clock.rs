//! The clock of a run: the only place where one is read.
//!
//! Invariant: the times of the history are real time, because leases and the nodes' traces go by that. After the history, this clock
//! leaves freezes out, so that no probe and no audit takes one for a store that makes no progress.

use std::ops::Range;
use std::sync::OnceLock;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use cluster::running_clock;
use rundir::{Nanos, Started};

/// A clock that starts at zero, and goes as fast as the clocks of the nodes.
#[derive(Clone, Copy, Debug)]
pub(super) struct RunClock {
    origin: Instant,
    started: Started,
    speed: u32,
    /// When the history was closed. All copies of the clock share this.
    closed: &'static OnceLock<Instant>,
}

impl RunClock {
    pub(super) fn start(speed: u32) -> Self {
        let unix_ns = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64);
        let started = Started { clock_origin: raw_now(), unix_ns };
        Self { started, origin: Instant::now(), speed, closed: Box::leak(Box::default()) }
    }

    /// Nanoseconds since the start.
    pub(super) fn now(&self) -> Nanos {
        self.at(Instant::now())
    }

    /// The time of an instant that somebody else took.
    pub(super) fn at(&self, instant: Instant) -> Nanos {
        let frozen =
            self.closed.get().map_or(Duration::ZERO, |closed| running_clock::frozen(*closed..instant));
        self.span(instant.saturating_duration_since(self.origin).saturating_sub(frozen))
    }

    pub(super) fn close_history(&self) {
        self.closed.get_or_init(Instant::now);
    }

    /// The freezes so far in real time, without the first `known` ones.
    pub(super) fn freezes(&self, known: usize) -> Vec<Range<Nanos>> {
        let at = |instant: Instant| self.span(instant.saturating_duration_since(self.origin));
        running_clock::freezes(known).into_iter().map(|freeze| at(freeze.start)..at(freeze.end)).collect()
    }

    /// Converts a duration in wall-clock time to nanoseconds of this clock.
    pub(super) fn span(&self, duration: Duration) -> Nanos {
        (duration * self.speed).as_nanos() as Nanos
    }

    /// How many times as fast as wall-clock time this clock runs.
    pub(super) fn speed(&self) -> u32 {
        self.speed
    }

    /// What is left of a timeout in wall-clock time that began at `since`. Freezes do not count.
    pub(super) fn time_left(&self, since: Nanos, timeout: Duration) -> Duration {
        let (Some(since), Some(now)) = (self.instant(since), self.instant(self.now())) else {
            return timeout;
        };
        // The times after the history lack their freezes already.
        let frozen = running_clock::frozen(since..self.closed.get().copied().unwrap_or(now));
        timeout.saturating_sub(now.duration_since(since).saturating_sub(frozen))
    }

    /// The instant of a time of this clock.
    pub(super) fn instant(&self, at: Nanos) -> Option<Instant> {
        self.origin.checked_add(Duration::from_nanos(at.div_ceil(self.speed.into())))
    }

    pub(super) fn origin(&self) -> Instant {
        self.origin
    }

    /// The start of the run in Unix time and on `CLOCK_MONOTONIC_RAW`.
    pub(super) fn started(&self) -> Started {
        self.started
    }
}

/// `CLOCK_MONOTONIC_RAW` in nanoseconds: nobody changes it, and every process of the host reads the same.
pub fn raw_now() -> u64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: clock_gettime writes one timespec to a valid place; this clock exists on every Linux.
    unsafe { libc::clock_gettime(libc::CLOCK_MONOTONIC_RAW, &mut time) };
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}
