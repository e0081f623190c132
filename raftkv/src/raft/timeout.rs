//! The election timeout. Reference: section 5.2 of the paper.

use super::Random;
use super::rules::{ElectionTimer, Millis, MillisRange, Rules};

/// Whether elections start by themselves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Timer {
    /// When a follower's election timeout expires.
    Armed,
    /// Only by order.
    Manual,
}

/// How long a follower waits for its leader before it asks for votes.
#[derive(Clone, Copy, Debug)]
pub(super) struct ElectionTimeout {
    /// The range from which the timeout is drawn.
    pub(super) range: MillisRange,
    /// Whether the timer fires by itself when the timeout ends, or only by order.
    pub(super) timer: Timer,
    pub(super) drawn: u64,
}

impl ElectionTimeout {
    /// Timeouts are drawn at random so that split votes are rare and resolve (section 5.2 of the paper), from
    /// a range far above the time of a broadcast (section 5.6).
    pub(super) fn new(rules: &Rules) -> Self {
        let range = rules.vote.election_timeout;
        let (range, timer) = match rules.vote.election_timer {
            ElectionTimer::Random => (range, Timer::Armed),
            ElectionTimer::RandomIn(own) => (own, Timer::Armed),
            ElectionTimer::Fixed(Millis(fixed)) => (MillisRange { min: fixed, max: fixed }, Timer::Armed),
            ElectionTimer::Manual => (range, Timer::Manual),
        };
        Self { range, timer, drawn: range.max }
    }

    /// Whether the timer fires by itself, after a time that is not fixed.
    pub(super) fn is_random(&self) -> bool {
        self.timer == Timer::Armed && self.range.min < self.range.max
    }

    /// A new timeout, kept until the next draw.
    pub(super) fn draw(&mut self, random: &mut Random) -> u64 {
        self.drawn = random.between(self.range.min, self.range.max);
        self.drawn
    }
}
