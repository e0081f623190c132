//! Measures how late the timers of the recording process fire.
//!
//! The clients and the packet switch run in this process. On a host that gives it too little processor time, calls time out and
//! messages come late, and a correct store can miss its deadline for recovery.

use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use rundir::Nanos;

const INTERVAL: Duration = Duration::from_millis(25);

/// A timer that repeats until this is dropped.
pub(super) struct TimerDelay(Arc<Mutex<Ticks>>);

struct Ticks {
    since: Instant,
    count: u32,
}

impl TimerDelay {
    pub(super) fn start() -> Self {
        let ticks = Arc::new(Mutex::new(Ticks::none()));
        tokio::spawn(count_ticks(Arc::downgrade(&ticks)));
        Self(ticks)
    }

    /// Restarts the mean.
    pub(super) fn reset(&self) {
        let mut ticks = lock(&self.0);
        (ticks.since, ticks.count) = (Instant::now(), 0);
    }

    /// The mean delay since the start or the last reset, in wall-clock time.
    pub(super) fn mean_ns(&self) -> Nanos {
        let ticks = lock(&self.0);
        ticks.mean_delay_ns(ticks.since.elapsed())
    }
}

impl Ticks {
    fn none() -> Self {
        Self { since: Instant::now(), count: 0 }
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
    }
}

fn lock(ticks: &Mutex<Ticks>) -> MutexGuard<'_, Ticks> {
    ticks.lock()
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
    fn the_delay_is_what_a_tick_has_taken_beyond_its_interval() {
        let mean =
            |count| Duration::from_nanos(Ticks { count, ..Ticks::none() }.mean_delay_ns(40 * INTERVAL));
        assert_eq!([mean(39), mean(19), mean(0)], [Duration::ZERO, INTERVAL, 39 * INTERVAL]);
    }
}
