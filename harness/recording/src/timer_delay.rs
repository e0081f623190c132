//! Measures how late the timers of the recording process fire.
//!
//! The clients and the packet switch run in this process. On a host that gives it too little processor time, calls time out and
//! messages come late, and a correct store can miss its deadline for recovery.

use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, Instant};

use rundir::Nanos;

use crate::clock::RunClock;

const INTERVAL: Duration = Duration::from_millis(25);
/// A gap of this length between two ticks is recorded as a freeze.
const FREEZE_MIN: Duration = Duration::from_millis(500);

/// A timer that repeats until this is dropped.
pub(super) struct TimerDelay(Arc<Mutex<Ticks>>);

struct Ticks {
    since: Instant,
    count: u32,
    last: Instant,
    freezes: Vec<Range<Instant>>,
}

impl TimerDelay {
    pub(super) fn start() -> Self {
        let ticks = Arc::new(Mutex::new(Ticks::none()));
        tokio::spawn(count_ticks(Arc::downgrade(&ticks)));
        Self(ticks)
    }

    /// Restarts the mean. The freezes are kept.
    pub(super) fn reset(&self) {
        let mut ticks = lock(&self.0);
        (ticks.since, ticks.count) = (Instant::now(), 0);
    }

    /// The freezes since the start, including one that has only just ended.
    pub(super) fn freezes(&self, clock: RunClock) -> Vec<Range<Nanos>> {
        let mut ticks = lock(&self.0);
        ticks.note_running(Instant::now());
        ticks.freezes.iter().map(|freeze| clock.at(freeze.start)..clock.at(freeze.end)).collect()
    }

    /// The mean delay since the start or the last reset, in wall-clock time.
    pub(super) fn mean_ns(&self) -> Nanos {
        let ticks = lock(&self.0);
        ticks.mean_delay_ns(ticks.since.elapsed())
    }
}

impl Ticks {
    fn none() -> Self {
        let now = Instant::now();
        Self { since: now, count: 0, last: now, freezes: Vec::new() }
    }

    fn note_running(&mut self, now: Instant) {
        if now.duration_since(self.last) >= FREEZE_MIN {
            self.freezes.push(self.last..now);
        }
        self.last = now;
    }

    fn mean_delay_ns(&self, elapsed: Duration) -> Nanos {
        // The tick that is awaited counts too, so the mean is never too high.
        let period = elapsed / self.count.saturating_add(1);
        period.saturating_sub(INTERVAL).as_nanos() as Nanos
    }
}

async fn count_ticks(ticks: Weak<Mutex<Ticks>>) {
    loop {
        tokio::time::sleep(INTERVAL).await;
        let Some(ticks) = ticks.upgrade() else { return };
        let mut ticks = lock(&ticks);
        ticks.count = ticks.count.saturating_add(1);
        ticks.note_running(Instant::now());
    }
}

fn lock(ticks: &Mutex<Ticks>) -> MutexGuard<'_, Ticks> {
    ticks.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_time_in_which_the_process_did_not_run_is_a_delay() {
        let delay = TimerDelay::start();
        // This blocks the only thread of the runtime, as a busy host does.
        std::thread::sleep(5 * INTERVAL);
        assert!(u128::from(delay.mean_ns()) >= (4 * INTERVAL).as_nanos());
    }

    #[test]
    fn only_long_gaps_between_ticks_are_freezes() {
        let mut ticks = Ticks::none();
        let times = [25, 400, 3000, 3025, 4000].map(|ms| ticks.last + Duration::from_millis(ms));
        times.iter().for_each(|now| ticks.note_running(*now));
        assert_eq!(ticks.freezes, [times[1]..times[2], times[3]..times[4]]);
    }

    #[test]
    fn the_delay_is_what_a_tick_has_taken_beyond_its_interval() {
        let mean =
            |count| Duration::from_nanos(Ticks { count, ..Ticks::none() }.mean_delay_ns(40 * INTERVAL));
        assert_eq!([mean(39), mean(19), mean(0)], [Duration::ZERO, INTERVAL, 39 * INTERVAL]);
    }
}
