//! The clock of a run: the only place where one is read.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use rundir::{Nanos, Started};

/// A clock that starts at zero, and goes as fast as the clocks of the nodes.
#[derive(Clone, Copy, Debug)]
pub(super) struct RunClock {
    origin: Instant,
    started: Started,
    speed: u32,
}

impl RunClock {
    pub(super) fn start(speed: u32) -> Self {
        let unix_ns = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64);
        Self { started: Started { clock_origin: raw_now(), unix_ns }, origin: Instant::now(), speed }
    }

    /// Nanoseconds since the start.
    pub(super) fn now(&self) -> Nanos {
        self.at(Instant::now())
    }

    /// The time of an instant that somebody else took.
    pub(super) fn at(&self, instant: Instant) -> Nanos {
        self.span(instant.saturating_duration_since(self.origin))
    }

    /// Converts a duration in wall-clock time to nanoseconds of this clock.
    pub(super) fn span(&self, duration: Duration) -> Nanos {
        (duration * self.speed).as_nanos() as Nanos
    }

    /// How many times as fast as wall-clock time this clock runs.
    pub(super) fn speed(&self) -> u32 {
        self.speed
    }

    /// What is left of a timeout in wall-clock time that began at `since`.
    pub(super) fn time_left(&self, since: Nanos, timeout: Duration) -> Duration {
        timeout.saturating_sub(self.instant(since).map_or(Duration::ZERO, |since| since.elapsed()))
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
