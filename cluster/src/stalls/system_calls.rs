//! Stalls a thread before a system call. That works in any program, and is the only way in one that is interpreted.
//!
//! Invariant: the call goes on unchanged. That is why the tracer gets it, and not the seccomp listener: a signal interrupts the wait for a
//! listener, and a write to a file would then fail with EINTR.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, LazyLock};
use std::time::Instant;

use super::node::NodeStalls;
use super::schedule::{Arrival, Decision};
use super::stalling::Stalling;
use crate::calls::SYS_RENAMEAT;
use crate::code::SiteKind;
use crate::seccomp::{ARCHITECTURE, EQUAL, LOAD_ARCHITECTURE, LOAD_CALL, RETURN, jump, op};

const PREFIX: &str = "syscall ";

/// Variants of one call share a name, so that a suite does not depend on the C library. The clocks translate none of these.
const CALLS: &[(&str, libc::c_long)] = &[
    ("write", libc::SYS_write),
    ("write", libc::SYS_writev),
    ("pwrite", libc::SYS_pwrite64),
    ("pwrite", libc::SYS_pwritev),
    ("send", libc::SYS_sendto),
    ("send", libc::SYS_sendmsg),
    ("fsync", libc::SYS_fsync),
    ("fsync", libc::SYS_fdatasync),
    ("rename", libc::SYS_renameat2),
    ("rename", SYS_RENAMEAT),
    #[cfg(target_arch = "x86_64")]
    ("rename", libc::SYS_rename),
];

/// The most threads that are remembered to be native.
const THREADS_MAX: usize = 4096;

/// The name of the system call, if this place is meant to be one.
pub fn system_call_of(place: &str) -> Option<&str> {
    place.strip_prefix(PREFIX)
}

/// The names of the system calls at which a thread can be stalled.
pub fn system_calls() -> Vec<&'static str> {
    let mut names = Vec::from_iter(CALLS.iter().map(|(name, _)| *name));
    names.dedup();
    names
}

/// Hands these calls to the tracer. The mark of each is its position, from 1 on.
pub(crate) fn filter() -> &'static [libc::sock_filter] {
    static FILTER: LazyLock<Vec<libc::sock_filter>> = LazyLock::new(|| {
        let test = |(mark, (_, call)): (u32, &(&str, libc::c_long))| {
            [jump(EQUAL, *call as u32, 0, 1), op(RETURN, libc::SECCOMP_RET_TRACE | mark)]
        };
        let tests: Vec<_> = [LOAD_CALL].into_iter().chain((1..).zip(CALLS).flat_map(test)).collect();
        let of_architecture = [LOAD_ARCHITECTURE, jump(EQUAL, ARCHITECTURE, 0, tests.len() as u8)];
        [&of_architecture[..], &tests, &[op(RETURN, libc::SECCOMP_RET_ALLOW)]].concat()
    });
    &FILTER
}

/// What one start of a node remembers between its calls.
#[derive(Default)]
pub(super) struct CallStaller {
    /// The fault to which the other fields refer.
    stalling: Option<Arc<Stalling>>,
    /// Until when each call rests. `None` if it is not stalled any more.
    rests: HashMap<&'static str, Option<Instant>>,
    native_threads: HashSet<i32>,
}

impl CallStaller {
    /// When a thread goes on that is about to make the call of this mark. `None` stands for at once.
    pub(super) fn stall(&mut self, node: &NodeStalls, thread: i32, mark: u16) -> Option<Instant> {
        let stalling = node.active()?;
        if self.stalling.as_ref().is_none_or(|last| !Arc::ptr_eq(last, &stalling)) {
            *self = Self { stalling: Some(Arc::clone(&stalling)), ..Self::default() };
        }
        let position = usize::from(mark).checked_sub(1)?;
        let &(name, _) = CALLS.get(position)?;
        let at = Instant::now();
        if self.rests.get(name).is_some_and(|until| until.is_none_or(|until| at < until)) {
            return None;
        }
        let place = format!("{PREFIX}{name}");
        let places = &stalling.stall.places;
        // Without named places, calls are stalled only in programs that breakpoints cannot reach in full.
        let is_wanted =
            if places.is_empty() { self.lacks_breakpoints(node, thread) } else { places.contains(&place) };
        if !is_wanted {
            return None;
        }
        let kind = SiteKind::NearLockOrWrite;
        let arrival = Arrival {
            node: node.node,
            place: &place,
            place_kind: kind,
            site: mark.into(),
            kind,
            line: None,
            at,
        };
        let Decision { resume, again } = stalling.schedule().decide(&arrival);
        self.rests.insert(name, again);
        Some(resume)
    }

    /// Whether this is a thread of the store that only its system calls can stall.
    fn lacks_breakpoints(&mut self, node: &NodeStalls, thread: i32) -> bool {
        if self.native_threads.contains(&thread) {
            return false;
        }
        if self.native_threads.len() >= THREADS_MAX {
            self.native_threads.clear();
        }
        let is_native = node.is_native(thread);
        // A shell may still become the native program by an exec, so only a yes is remembered.
        if is_native == Some(true) {
            self.native_threads.insert(thread);
        }
        is_native == Some(false)
    }
}
