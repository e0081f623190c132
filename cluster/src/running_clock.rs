//! The clock of all waits. It leaves out the *freezes*, in which this process did not run.
//!
//! A host that suspends the harness usually suspends the nodes too, so that time must not count against a store.
//! Invariant: a freeze is known before any reading of this clock that follows it. Without [`watch_for_freezes`], there are none.
//!
//! Freezes could prolong a run without end. So this module also adds up how long the process has waited for a processor, and
//! reports an [`Overload`] when that is most of its time.

use std::ops::{Add, Range};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

const TICK: Duration = Duration::from_millis(25);
/// A gap of this length between two ticks is a freeze.
const FREEZE_MIN: Duration = Duration::from_millis(500);

/// This many of the longest delays may be suspensions, which are no overload however long they last.
const SUSPENSIONS: usize = 3;
/// A host is overloaded if the freezes last this many times as long as the rest of the time.
const OVERLOAD_FACTOR: u32 = 3;
/// The same for all delays. The short ones prolong no wait, so they count only if hardly anything gets done.
const STARVATION_FACTOR: u32 = 8;
/// An overload ends a run once it has cost this much time.
const LASTING_OVERLOAD: Duration = Duration::from_secs(15);
/// An overload that has cost this much time explains a timeout.
const BRIEF_OVERLOAD: Duration = Duration::from_secs(1);

static DELAYS: Mutex<Delays> = Mutex::new(Delays::NONE);
static TICKS: Mutex<Ticks> = Mutex::new(Ticks { last: None, freezes: Vec::new() });

struct Ticks {
    last: Option<Instant>,
    freezes: Vec<Range<Instant>>,
}

impl Ticks {
    /// Notes a freeze that has lasted until now. Only a tick shows that the other tasks of the runtime get their turns.
    fn look_for_freeze(&mut self, now: Instant) {
        if let Some(last) = self.last.filter(|last| now.duration_since(*last) >= FREEZE_MIN) {
            self.freezes.push(last..now);
            self.last = Some(now);
        }
    }

    fn frozen(&self, span: Range<Instant>) -> Duration {
        let within =
            |freeze: &Range<Instant>| freeze.end.min(span.end).duration_since(freeze.start.max(span.start));
        self.freezes.iter().map(within).sum()
    }
}

/// A host that has kept this process waiting for most of its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overload {
    /// How long the process has waited for a processor, and how long it has run or slept, in wall-clock time.
    pub delayed_ns: u64,
    pub running_ns: u64,
}

/// The text has no times, so that a hunt can count the runs that have this cause.
impl std::fmt::Display for Overload {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let percent = 100 * OVERLOAD_FACTOR / (OVERLOAD_FACTOR + 1);
        write!(
            f,
            "the host is overloaded, and has kept raftcheck waiting for more than {percent} % of the time. Use fewer --jobs, \
             or a host with less load"
        )
    }
}

/// How late the ticks were.
struct Delays {
    running: Duration,
    /// The longest delays, in ascending order.
    longest: [Duration; SUSPENSIONS],
    /// The sum of the other ones, and the part of it that is freezes.
    delayed: Duration,
    frozen: Duration,
}

impl Delays {
    const NONE: Self = Self {
        running: Duration::ZERO,
        longest: [Duration::ZERO; SUSPENSIONS],
        delayed: Duration::ZERO,
        frozen: Duration::ZERO,
    };

    /// Adds the gap between two ticks, in which the thread has used the processor for the time `worked`.
    fn add(&mut self, gap: Duration, worked: Duration) {
        let delay = gap.saturating_sub(TICK.max(worked));
        self.running += gap - delay;
        let counted = delay.min(self.longest[0]);
        self.delayed += counted;
        if counted + TICK >= FREEZE_MIN {
            self.frozen += counted;
        }
        self.longest[0] = delay.max(self.longest[0]);
        self.longest.sort_unstable();
    }

    fn overload(&self, least: Duration) -> Option<Overload> {
        let overload = Overload {
            delayed_ns: self.delayed.as_nanos() as u64,
            running_ns: self.running.as_nanos() as u64,
        };
        let unfrozen = self.running + self.delayed - self.frozen;
        let is_overloaded = self.frozen > least.max(unfrozen * OVERLOAD_FACTOR)
            || self.delayed > least.max(self.running * STARVATION_FACTOR);
        is_overloaded.then_some(overload)
    }
}

/// The overload so far, if it explains a timeout.
pub fn overload() -> Option<Overload> {
    DELAYS.lock().overload(BRIEF_OVERLOAD)
}

/// Waits until an overload has lasted so long that a run should end.
pub async fn lasting_overload() -> Overload {
    loop {
        if let Some(overload) = DELAYS.lock().overload(LASTING_OVERLOAD) {
            return overload;
        }
        tokio::time::sleep(4 * TICK).await;
    }
}

/// The processor time of the calling thread.
fn thread_time() -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: clock_gettime writes one timespec to a valid place; this clock exists on every Linux.
    unsafe { libc::clock_gettime(libc::CLOCK_THREAD_CPUTIME_ID, &mut time) };
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

/// The ticks with all freezes until now, and that instant.
fn ticks() -> (MutexGuard<'static, Ticks>, Instant) {
    let mut ticks = TICKS.lock();
    // The waits sleep by tokio's clock. It differs from that of the host only in a test that has paused it.
    let now = tokio::time::Instant::now().into_std();
    ticks.look_for_freeze(now);
    (ticks, now)
}

/// Begins to notice freezes. Call it once, on a single-threaded runtime that lasts as long as the process.
pub fn watch_for_freezes() {
    crate::spawn::task(async {
        let mut before = (Instant::now(), thread_time());
        loop {
            {
                let (mut ticks, now) = ticks();
                ticks.last = Some(now);
            }
            tokio::time::sleep(TICK).await;
            let after = (Instant::now(), thread_time());
            DELAYS.lock().add(after.0 - before.0, after.1.saturating_sub(before.1));
            before = after;
        }
    });
}

/// The freezes so far, without the first `known` ones.
pub fn freezes(known: usize) -> Vec<Range<Instant>> {
    ticks().0.freezes.iter().skip(known).cloned().collect()
}

/// How long this process was frozen within `span`.
pub fn frozen(span: Range<Instant>) -> Duration {
    ticks().0.frozen(span)
}

/// The time from `start` to `end` without freezes.
pub fn between(start: Instant, end: Instant) -> Duration {
    end.duration_since(start).saturating_sub(frozen(start..end))
}

/// An instant of this clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RunningInstant(Instant);

impl RunningInstant {
    pub fn now() -> Self {
        let (ticks, now) = ticks();
        Self(now - ticks.freezes.iter().map(|freeze| freeze.end - freeze.start).sum::<Duration>())
    }

    pub fn elapsed(self) -> Duration {
        Self::now().0.duration_since(self.0)
    }

    pub fn checked_add(self, duration: Duration) -> Option<Self> {
        self.0.checked_add(duration).map(Self)
    }

    /// The time until this instant, or zero if it has passed.
    pub fn time_left(self) -> Duration {
        self.0.duration_since(Self::now().0)
    }
}

impl Add<Duration> for RunningInstant {
    type Output = Self;

    fn add(self, duration: Duration) -> Self {
        Self(self.0 + duration)
    }
}

/// The result of `work`, or `None` if it takes longer than `limit` by this clock.
pub async fn timeout<T>(limit: Duration, work: impl Future<Output = T>) -> Option<T> {
    let (begun, mut work) = (RunningInstant::now(), std::pin::pin!(work));
    loop {
        match tokio::time::timeout(limit.saturating_sub(begun.elapsed()), &mut work).await {
            Ok(result) => return Some(result),
            Err(_) if begun.elapsed() >= limit => return None,
            Err(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_long_gaps_between_ticks_are_freezes() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut ticks = Ticks { last: None, freezes: Vec::new() };
        for ms in [900, 925, 1400, 3000, 3025, 4000] {
            ticks.look_for_freeze(at(ms));
            ticks.last = Some(at(ms));
        }
        assert_eq!(ticks.freezes, [at(1400)..at(3000), at(3025)..at(4000)]);
        assert_eq!(ticks.frozen(at(2000)..at(3525)), Duration::from_millis(1500));
        assert_eq!(ticks.frozen(at(3500)..at(2000)), Duration::ZERO);
    }

    /// Whether these gaps between ticks, each with its number, end a run. The thread works for this share of each.
    fn is_lasting_overload(gaps_ms: &[(u64, u32)], working_share: f64) -> bool {
        let mut delays = Delays::NONE;
        for &(ms, count) in gaps_ms {
            let gap = Duration::from_millis(ms);
            (0..count).for_each(|_| delays.add(gap, gap.mul_f64(working_share)));
        }
        delays.overload(LASTING_OVERLOAD).is_some()
    }

    #[test]
    fn many_delays_are_an_overload_but_suspensions_and_own_work_are_not() {
        for gaps in [(600, 30), (400, 100), (60_000, 4)] {
            assert!(is_lasting_overload(&[(25, 40), gaps], 0.0), "{gaps:?}");
        }
        assert!(!is_lasting_overload(&[(25, 40), (3_600_000, 3), (25, 40)], 0.0));
        assert!(!is_lasting_overload(&[(25, 4000), (600, 100)], 0.0), "a long run bears a busy minute");
        assert!(!is_lasting_overload(&[(150, 1000)], 0.0), "short delays prolong no wait");
        assert!(!is_lasting_overload(&[(600, 10)], 0.0), "it has not cost much time yet");
        assert!(!is_lasting_overload(&[(600, 100)], 0.9));
    }
}
