//! How busy the processors are. A hunt begins more episodes while they have time to spare.
//!
//! Invariant: the work of other programs counts too, so a hunt never adds to a host that is busy.

use std::fs;
use std::time::{Duration, Instant};

/// Episodes that fill the processors would slow one another down.
const BUSY_SHARE_MAX: f64 = 0.75;
/// Above this share of the processors, a time that is measured with faster clocks may be that of the host and not that of the store.
const SATURATED: f64 = 0.85;
/// A new episode needs this long to show its load.
const WINDOW: Duration = Duration::from_millis(1200);
/// The share of the RAM that must be free.
const FREE_SHARE_MIN: f64 = 0.3;

pub fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// The processor time of the host from some instant on.
pub struct Load {
    since: Instant,
    busy_seconds: Option<f64>,
    /// Whether the window before this one has left room for the episodes that were running.
    had_room: bool,
}

impl Load {
    pub fn from_now() -> Self {
        Self { since: Instant::now(), busy_seconds: busy_seconds(), had_room: false }
    }

    /// The busy share of the processors that this program may use. 1 if the host does not report it.
    pub fn share(&self) -> f64 {
        let (Some(now), Some(then)) = (busy_seconds(), self.busy_seconds) else { return 1.0 };
        (now - then) / self.since.elapsed().as_secs_f64() / cores() as f64
    }

    pub fn is_saturated(&self) -> bool {
        self.share() > SATURATED
    }

    /// Whether there is room for one more episode. It admits at most one in each window.
    pub fn admits(&mut self) -> bool {
        if self.since.elapsed() < WINDOW {
            return false;
        }
        let share = std::mem::replace(self, Self::from_now()).share();
        self.had_room = share < SATURATED && free_ram_share().is_some_and(|free| free > FREE_SHARE_MIN);
        self.had_room && share < BUSY_SHARE_MAX
    }

    /// Whether an episode that has ended may be replaced at once. Short episodes would otherwise end faster than they are admitted.
    pub fn admits_replacement(&mut self) -> bool {
        self.admits() || self.had_room
    }
}

/// From the first line of `/proc/stat`.
fn busy_seconds() -> Option<f64> {
    /// The later columns are the time of guests, which these already include.
    const COLUMNS: usize = 8;
    const IDLE_COLUMNS: [usize; 2] = [3, 4];
    const TICKS_PER_SECOND: f64 = 100.0;
    let stat = fs::read_to_string("/proc/stat").ok()?;
    let mut busy_ticks = 0.0;
    for (column, ticks) in stat.lines().next()?.split_whitespace().skip(1).take(COLUMNS).enumerate() {
        if !IDLE_COLUMNS.contains(&column) {
            busy_ticks += ticks.parse::<f64>().ok()?;
        }
    }
    Some(busy_ticks / TICKS_PER_SECOND)
}

fn free_ram_share() -> Option<f64> {
    let info = fs::read_to_string("/proc/meminfo").ok()?;
    let field = |name| {
        info.lines().find_map(|line| line.strip_prefix(name)?.split_whitespace().next()?.parse::<f64>().ok())
    };
    Some(field("MemAvailable:")? / field("MemTotal:")?)
}
