//! Chooses the speed of the nodes' clocks for the next episodes.
//!
//! Faster clocks cost a tracer for each node, and runs at 1x for each finding. More clusters at 1x inject as many faults without
//! these costs. So a hunt uses faster clocks only where more clusters do not help: if an episode would take a large part of `--for`,
//! or if all workers are busy and the processors are still idle.

use std::time::Duration;

use episodes::subject::FaultSource;

use super::{Hunt, Search};

/// The highest speed that a hunt chooses by itself.
pub(super) const SPEED_MAX: u32 = 5;
/// The failover time must stay this long on the wall clock, because processes need their time to start and to work.
const FAILOVER_NS_MIN: u64 = 400_000_000;
/// The number of consecutive episodes of rounds that should fit into `--for`, so that later ones can use the coverage of earlier ones.
const GENERATIONS: f64 = 6.0;
/// Below this busy share of the processors, even twice the load would fit.
pub(super) const IDLE_SHARE: f64 = 0.4;

/// How the load has changed the speed.
#[derive(Clone, Copy, Default)]
pub(super) struct SpeedAdjustment {
    steps: i32,
    /// The direction that the load has been asking for, and since when.
    wanted: i32,
    since: Duration,
}

impl Search<'_> {
    /// The speed that the user, the suite or the store has fixed.
    pub(super) fn given_speed(&self) -> Option<u32> {
        let subject = self.subject;
        let keeps_speed = subject.faults != FaultSource::Patterns || subject.profile.keeps_speed;
        self.speed.or(keeps_speed.then_some(subject.suite().system.speed))
    }
}

impl Hunt<'_> {
    pub(super) fn adapt_speed(&self) {
        if self.search.given_speed().is_some() || !self.has_begun.get() {
            return;
        }
        let (subject, now, capacity) = (self.subject(), self.workers.now(), self.workers.capacity());
        let useful = (subject.failover_ns / FAILOVER_NS_MIN).clamp(1, SPEED_MAX.into()) as u32;
        let highest = if self.state().is_slowed { 1 } else { useful };
        let current = subject.suite().system.speed;
        // In the second half, no time would be left to find out that a higher speed harms the store.
        let may_rise = current < highest && now < self.search.limit / 2;
        let wanted = match self.workers.busy() {
            busy if may_rise && busy + 1 >= capacity.most && capacity.busy_share < IDLE_SHARE => 1,
            busy if current > 1 && busy <= capacity.least && capacity.is_overloaded() => -1,
            _ => 0,
        };
        // The speed changes by one step only after the load has asked for that for half an episode.
        let mut adjustment = self.speed_adjustment.get();
        if wanted != adjustment.wanted {
            (adjustment.wanted, adjustment.since) = (wanted, now);
        } else if now >= adjustment.since + self.usual_episode() / 2 {
            (adjustment.steps, adjustment.since) = (adjustment.steps + wanted, now);
        }
        self.speed_adjustment.set(adjustment);
        // The steps count from the speed at which `GENERATIONS` episodes of rounds fit into `--for`.
        let rounds =
            Duration::from_nanos(subject.failover_ns).mul_f64(self.search.options.rounds.failovers_max);
        let fitting =
            ((GENERATIONS * rounds.div_duration_f64(self.search.limit)).round() as u32).clamp(1, highest);
        let speed = fitting.saturating_add_signed(adjustment.steps).clamp(1, highest);
        if speed != current {
            self.change_subject(|subject| subject.set_speed(speed));
        }
    }
}
