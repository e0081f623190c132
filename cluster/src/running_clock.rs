//! The clock of all waits. It leaves out the *freezes*, in which this process did not run.
//!
//! A host that suspends the harness usually suspends the nodes too, so that time must not count against a store.
//! Invariant: a freeze is known before any reading of this clock that follows it. Without [`watch_for_freezes`], there are none.

use std::ops::{Add, Range};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

const TICK: Duration = Duration::from_millis(25);
/// A gap of this length between two ticks is a freeze.
const FREEZE_MIN: Duration = Duration::from_millis(500);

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

/// The ticks with all freezes until now, and that instant.
fn ticks() -> (MutexGuard<'static, Ticks>, Instant) {
    let mut ticks = TICKS.lock();
    // The waits sleep by tokio's clock. It differs from that of the host only in a test that has paused it.
    let now = tokio::time::Instant::now().into_std();
    ticks.look_for_freeze(now);
    (ticks, now)
}

/// Begins to notice freezes. Call it once, on a runtime that lasts as long as the process.
pub fn watch_for_freezes() {
    crate::spawn::task(async {
        loop {
            {
                let (mut ticks, now) = ticks();
                ticks.last = Some(now);
            }
            tokio::time::sleep(TICK).await;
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
}
