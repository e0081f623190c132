//! How many runs the host can take side by side. A cluster mostly waits for its timers, so a processor has room for several.
//!
//! Invariant: the work of other programs counts too, so a command never adds runs to a host that is busy.

use std::time::Duration;

use super::executor::HostLoad;

/// A new run needs this long to show its load.
const WINDOW: Duration = Duration::from_secs(1);
/// The weight of the newest window in the average. A cluster is nearly idle while it has no leader, so one window says little.
const NEWEST_WEIGHT: f64 = 0.3;
/// Workers are added below the first share of the processors, and removed above the second. Starved nodes would miss their timeouts.
const BUSY_SHARE_TO_GROW: f64 = 0.75;
const BUSY_SHARE_TO_SHRINK: f64 = 0.88;
const FREE_RAM_SHARE_MIN: f64 = 0.3;
const WORKERS_PER_CORE_MAX: usize = 10;
const WORKERS_MAX: usize = 128;
/// A cluster that waits during its start shows its load only later, so only this many for each core may be starting.
const STARTING_PER_CORE_MAX: usize = 4;

#[derive(Clone, Copy, Debug)]
pub struct Capacity {
    /// The number of parallel runs that is allowed however busy the host is.
    pub least: usize,
    pub most: usize,
    /// The moving average of the busy share of the processors.
    pub busy_share: f64,
    cores: usize,
    workers: usize,
    measured_at: Duration,
}

impl Capacity {
    pub fn fixed(jobs: usize) -> Self {
        Self { most: jobs, ..Self::filling(jobs, 1) }
    }

    /// At least `jobs` workers, and more while the processors have time for them.
    pub fn filling(jobs: usize, cores: usize) -> Self {
        let most = (cores * WORKERS_PER_CORE_MAX).min(WORKERS_MAX).max(jobs);
        Self { least: jobs, most, busy_share: 0.0, cores, workers: jobs, measured_at: Duration::ZERO }
    }

    pub fn at_most(self, most: usize) -> Self {
        Self { most: most.clamp(self.least, self.most), ..self }
    }

    /// The capacity of this host for a command, whose user may have fixed the number of `jobs`.
    pub fn from_host(jobs: usize, is_fixed: bool) -> Self {
        if is_fixed { Self::fixed(jobs) } else { Self::filling(jobs, crate::load::cores()) }
    }

    pub fn is_overloaded(&self) -> bool {
        self.busy_share > BUSY_SHARE_TO_SHRINK
    }

    pub(super) fn admits(&self, busy: usize, starting: usize) -> bool {
        busy < self.least || (busy < self.workers && starting < self.cores * STARTING_PER_CORE_MAX)
    }

    /// Adapts the number of workers to the load that `busy` runs cause.
    pub(super) fn update(&mut self, now: Duration, busy: usize, load: impl FnOnce() -> HostLoad) {
        if now < self.measured_at + WINDOW {
            return;
        }
        let load = load();
        self.measured_at = now;
        self.busy_share += NEWEST_WEIGHT * (load.busy_share - self.busy_share);
        let wanted = if self.is_overloaded() || load.free_ram_share < FREE_RAM_SHARE_MIN {
            self.least
        } else if self.busy_share.max(load.busy_share) < BUSY_SHARE_TO_GROW {
            busy + self.cores.div_ceil(2)
        } else {
            busy
        };
        self.workers = wanted.clamp(self.least, self.most);
    }
}
