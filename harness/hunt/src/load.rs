//! How busy the processors are. A hunt begins more episodes while they have time to spare.
//!
//! Invariant: the work of other programs counts too, so a hunt never adds to a host that is busy.

use std::fs;
use std::time::{Duration, Instant};

/// Episodes that fill the processors would starve one another.
const BUSY_SHARE_MAX: f64 = 0.7;
/// A new episode needs this long to show its load.
const WINDOW: Duration = Duration::from_millis(1200);
/// The share of the memory that must be free.
const FREE_SHARE_MIN: f64 = 0.3;

pub(super) fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// The processor time of the host from some instant on.
pub(super) struct Load {
    since: Instant,
    busy_seconds: Option<f64>,
}

impl Load {
    pub(super) fn from_now() -> Self {
        Self { since: Instant::now(), busy_seconds: busy_seconds() }
    }

    /// The busy share of the processors that this program may use. 1 if the host does not tell.
    pub(super) fn share(&self) -> f64 {
        let busy = busy_seconds().zip(self.busy_seconds).map(|(now, then)| now - then);
        busy.map_or(1.0, |busy| busy / self.since.elapsed().as_secs_f64() / cores() as f64)
    }

    /// Whether there is room for one more episode. It says so once in a window at most.
    pub(super) fn admits(&mut self) -> bool {
        if self.since.elapsed() < WINDOW {
            return false;
        }
        let share = std::mem::replace(self, Self::from_now()).share();
        share < BUSY_SHARE_MAX && free_memory_share().is_some_and(|free| free > FREE_SHARE_MIN)
    }
}

/// The first line of `/proc/stat` counts hundredths of a second. Its fourth and fifth numbers are idle time.
fn busy_seconds() -> Option<f64> {
    let stat = fs::read_to_string("/proc/stat").ok()?;
    let times = stat.lines().next()?.split_whitespace().skip(1).take(8).enumerate();
    times
        .filter(|(at, _)| ![3, 4].contains(at))
        .map(|(_, ticks)| Some(ticks.parse::<f64>().ok()? / 100.0))
        .sum()
}

fn free_memory_share() -> Option<f64> {
    let info = fs::read_to_string("/proc/meminfo").ok()?;
    let field = |name| {
        info.lines().find_map(|line| line.strip_prefix(name)?.split_whitespace().next()?.parse::<f64>().ok())
    };
    Some(field("MemAvailable:")? / field("MemTotal:")?)
}
