//! How busy the processors are.
//!
//! Invariant: the work of other programs counts too, so a hunt never adds to a host that is busy.

use std::fs;
use std::time::Instant;

/// Above this share of the processors, a time that is measured with faster clocks may be that of the host and not that of the store.
const SATURATED: f64 = 0.85;

pub fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// The processor time of the host from some instant on.
pub struct Load {
    since: Instant,
    busy_seconds: Option<f64>,
}

impl Load {
    pub fn from_now() -> Self {
        Self { since: Instant::now(), busy_seconds: busy_seconds() }
    }

    /// The busy share of the processors that this program may use. 1 if the host does not report it.
    pub fn share(&self) -> f64 {
        let (Some(now), Some(then)) = (busy_seconds(), self.busy_seconds) else { return 1.0 };
        (now - then) / self.since.elapsed().as_secs_f64() / cores() as f64
    }

    pub fn is_saturated(&self) -> bool {
        self.share() > SATURATED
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

pub fn free_ram_share() -> Option<f64> {
    let info = fs::read_to_string("/proc/meminfo").ok()?;
    let field = |name| {
        info.lines().find_map(|line| line.strip_prefix(name)?.split_whitespace().next()?.parse::<f64>().ok())
    };
    Some(field("MemAvailable:")? / field("MemTotal:")?)
}
