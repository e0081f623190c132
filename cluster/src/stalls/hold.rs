//! A thread that stands at a breakpoint.
//!
//! Invariant: it goes on once, at the latest when the last of its holders lets go of it.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use crate::tracer::{Resume, Stops};

#[derive(Debug)]
pub(super) struct Hold {
    thread: i32,
    /// The address of the breakpoint in the process. Its instruction is back in place.
    address: u64,
    stops: Weak<Stops>,
    is_over: AtomicBool,
}

/// Tells whether a thread has left a breakpoint. It would otherwise meet the same one again, and seem to have come twice.
pub(super) struct Departure {
    hold: Weak<Hold>,
    thread: i32,
    /// The scheduler's counts for the thread while it stood there.
    counts: Option<Vec<u8>>,
}

impl Hold {
    pub(super) fn new(thread: i32, address: u64, stops: Weak<Stops>) -> Arc<Self> {
        Arc::new(Self { thread, address, stops, is_over: AtomicBool::new(false) })
    }

    /// False also if the thread has died with its node.
    pub(super) fn is_waiting(&self) -> bool {
        !self.is_over.load(Ordering::SeqCst) && self.stops.strong_count() > 0
    }

    /// Hands the thread over to a pause of its node. It takes the signal before it executes anything.
    pub(super) fn end_with_stop(&self) {
        self.end(true);
    }

    fn end(&self, with_stop: bool) {
        let Some(stops) = self.stops.upgrade() else { return };
        // A pause ends a hold early, and the drop must not resume the thread a second time.
        if self.is_over.swap(true, Ordering::SeqCst) {
            return;
        }
        if with_stop {
            // SAFETY: this only sends a signal. The number is that of the thread, because it still waits.
            unsafe { libc::syscall(libc::SYS_tkill, self.thread, libc::SIGSTOP) };
        }
        stops.resume(self.thread, Resume::At(self.address));
    }

    pub(super) fn departure(self: &Arc<Self>) -> Departure {
        Departure { hold: Arc::downgrade(self), thread: self.thread, counts: scheduler_counts(self.thread) }
    }
}

impl Drop for Hold {
    fn drop(&mut self) {
        self.end(false);
    }
}

impl Departure {
    pub(super) fn has_happened(&self) -> bool {
        self.hold.upgrade().is_none_or(|hold| !hold.is_waiting())
            && (self.counts.is_none() || scheduler_counts(self.thread) != self.counts)
    }
}

/// The scheduler's statistics for a thread, which change when the thread gets a processor. `None` if the
/// kernel does not keep them.
fn scheduler_counts(thread: i32) -> Option<Vec<u8>> {
    fs::read(format!("/proc/{thread}/schedstat")).ok().filter(|counts| !counts.starts_with(b"0 0 0"))
}
