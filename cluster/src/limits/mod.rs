//! Limits on the resources of a running node: open files, memory, and time on the processor.
//!
//! Invariant: what is lowered here is put back here, from what was there before the first change; a process that exits takes its
//! limits with it, and the next start begins without any. Deliberately lacks control groups, which an unprivileged sandbox cannot
//! make: memory is refused when it is asked for, not taken back when it is used, and no limit on processors is one that other
//! programs would notice. Reference: prlimit(2), `RLIMIT_NOFILE` and `RLIMIT_DATA` in getrlimit(2).

mod descriptors;
mod memory;
mod soft;
mod throttle;
pub(crate) mod values;

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::process::NodeProcess;
use parking_lot::{Mutex, MutexGuard};
use soft::Lowered;
use throttle::Throttle;
pub use values::{Duty, LimitState, Limits};

/// Why a node is not under the limits that were wanted.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LimitError {
    /// Nothing was lowered.
    #[error("{0}")]
    Nothing(String),
    /// The kernel refused.
    #[error(transparent)]
    Kernel(#[from] io::Error),
}

/// The limits of one host, beside its process.
#[derive(Debug, Default)]
pub(crate) struct HostLimits(Mutex<Option<Applied>>);

/// The limits that were applied to one process.
#[derive(Debug)]
struct Applied {
    process: Arc<NodeProcess>,
    limits: Limits,
    lowered: Vec<Lowered>,
    throttle: Option<Throttle>,
    /// The processor time that the node's processes had used before.
    used_before: Duration,
}

impl HostLimits {
    /// Replaces the limits of this process. Those of an earlier process went with it.
    pub(crate) fn set(&self, process: &Arc<NodeProcess>, limits: Limits) -> Result<(), LimitError> {
        let mut applied = self.lock();
        let same = |earlier: &Applied| Arc::ptr_eq(&earlier.process, process);
        if let Some(earlier) = applied.take().filter(same) {
            earlier.lift()?;
        }
        if limits == Limits::default() {
            return Ok(());
        }
        // This comes first, because the limits may crash the node at once.
        process.note_limits(limits);
        let set = Applied::begin(process, limits);
        if set.is_err() {
            process.note_limits(Limits::default());
        }
        *applied = Some(set?);
        Ok(())
    }

    /// Lifts all limits, as far as the process is still there.
    pub(crate) fn lift(&self) -> io::Result<()> {
        self.lock().take().map_or(Ok(()), Applied::lift)
    }

    /// The limits in force and what they did.
    pub(crate) fn state(&self) -> LimitState {
        let applied = self.lock();
        let Some(applied) = applied.as_ref().filter(|applied| applied.process.exit_status().is_none()) else {
            return LimitState::default();
        };
        let (open, left) = descriptors::usage(&applied.process);
        let (memory, memory_left) = memory::usage(&applied.process);
        // First what it used, so that it is never more than the time that it had.
        let used = applied.process.processor_time().saturating_sub(applied.used_before);
        let turns = applied.throttle.as_ref().map(Throttle::turns).unwrap_or_default();
        LimitState {
            limits: applied.limits,
            open,
            left: applied.limits.descriptors.and(left),
            memory,
            memory_left: applied.limits.memory.and(memory_left),
            stops: turns.stops,
            stopped: turns.stopped,
            ran: turns.ran,
            used,
        }
    }

    fn lock(&self) -> MutexGuard<'_, Option<Applied>> {
        self.0.lock()
    }
}

impl Applied {
    fn begin(process: &Arc<NodeProcess>, limits: Limits) -> Result<Self, LimitError> {
        let since = Instant::now();
        let used_before = process.processor_time();
        let throttle = limits.duty.map(|duty| Throttle::start(process, duty, since)).transpose()?;
        let mut applied =
            Self { process: Arc::clone(process), limits, lowered: Vec::new(), throttle, used_before };
        let descriptors = limits.descriptors.map(|spare| descriptors::lower(process, spare));
        let memory = limits.memory.map(|headroom| memory::lower(process, headroom));
        let mut failed = None;
        for lowered in descriptors.into_iter().chain(memory) {
            match lowered {
                Ok(lowered) => applied.lowered.push(lowered),
                Err(error) => failed = failed.or(Some(error)),
            }
        }
        // Only now is everything known that has to be put back.
        if let Some(error) = failed {
            applied.lift()?;
            return Err(error);
        }
        Ok(applied)
    }

    fn lift(self) -> io::Result<()> {
        drop(self.throttle);
        let restored = self.lowered.iter().try_for_each(|lowered| lowered.restore(&self.process));
        // This comes last, because the limits may have crashed the node up to now.
        if self.lowered.is_empty() {
            self.process.note_limits(Limits::default());
        } else {
            self.process.note_lifted();
        }
        restored
    }
}
