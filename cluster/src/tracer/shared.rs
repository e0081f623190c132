//! What a tracer knows about its node, in memory that it shares with the harness.
//!
//! Invariant: only the tracer writes, and only through atomics.

use std::io;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// The shared memory. It is zero at first.
#[derive(Debug)]
pub(crate) struct TracerState(*const Facts);

#[repr(C)]
struct Facts {
    stopped: AtomicUsize,
    ended: AtomicUsize,
    sees_all: AtomicBool,
    seized: AtomicBool,
}

// SAFETY: the memory is only touched through atomics.
unsafe impl Send for TracerState {}
// SAFETY: as above.
unsafe impl Sync for TracerState {}

impl TracerState {
    pub(super) fn new() -> io::Result<Self> {
        let access = libc::PROT_READ | libc::PROT_WRITE;
        let kind = libc::MAP_SHARED | libc::MAP_ANONYMOUS;
        // SAFETY: a new mapping, at an address that the kernel chooses.
        match unsafe { libc::mmap(std::ptr::null_mut(), size_of::<Facts>(), access, kind, -1, 0) } {
            libc::MAP_FAILED => Err(io::Error::last_os_error()),
            memory => Ok(Self(memory.cast())),
        }
    }

    /// How many threads a stop of their group holds. `/proc` cannot tell those from threads that the tracer stops for a moment.
    pub(crate) fn stopped(&self) -> usize {
        self.facts().stopped.load(Ordering::SeqCst)
    }

    /// How many processes have exited. An exit is counted before the parent learns of it.
    pub(crate) fn ended(&self) -> usize {
        self.facts().ended.load(Ordering::SeqCst)
    }

    pub(super) fn note_end(&self) {
        self.facts().ended.fetch_add(1, Ordering::SeqCst);
    }

    /// Whether the host let it trace the first process.
    pub(crate) fn has_seized(&self) -> bool {
        self.facts().seized.load(Ordering::SeqCst)
    }

    /// Whether it has traced every process of the node so far.
    pub(crate) fn sees_all(&self) -> bool {
        self.facts().sees_all.load(Ordering::SeqCst)
    }

    pub(super) fn set_stopped(&self, threads: usize) {
        self.facts().stopped.store(threads, Ordering::SeqCst);
    }

    pub(super) fn note_seized(&self) {
        self.facts().seized.store(true, Ordering::SeqCst);
        self.facts().sees_all.store(true, Ordering::SeqCst);
    }

    pub(super) fn note_released(&self) {
        self.facts().sees_all.store(false, Ordering::SeqCst);
    }

    fn facts(&self) -> &Facts {
        // SAFETY: the mapping lives as long as `self`, and all zeroes are valid atomics.
        unsafe { &*self.0 }
    }
}

impl Drop for TracerState {
    fn drop(&mut self) {
        // SAFETY: the mapping was made by `new`, and no reference to it outlives `self`.
        unsafe { libc::munmap(self.0.cast_mut().cast(), size_of::<Facts>()) };
    }
}
