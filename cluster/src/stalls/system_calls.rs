//! Stalls a thread before a system call. That works in any program, and is the only way in one that is interpreted.
//!
//! Invariant: the call goes on unchanged. Calls that a program expects never to be interrupted are left alone, such as `close` and
//! `futex`, because a signal can interrupt the wait for the harness.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use super::schedule::{Arrival, Decision};
use super::{NodeStalls, Stalling};
use crate::calls::{Call, CallHandler, FileCall, Listener, Reply};

const PREFIX: &str = "syscall ";

/// Variants of one call share a name, so that a suite does not depend on the C library. `sendmsg` is missing, because a new process
/// hands over its listener with that call.
const CALLS: &[(&str, libc::c_long)] = &[
    ("write", libc::SYS_write),
    ("write", libc::SYS_writev),
    ("pwrite", libc::SYS_pwrite64),
    ("pwrite", libc::SYS_pwritev),
    ("send", libc::SYS_sendto),
    ("fsync", libc::SYS_fsync),
    ("fsync", libc::SYS_fdatasync),
    ("rename", libc::SYS_renameat2),
    #[cfg(target_arch = "x86_64")]
    ("rename", libc::SYS_renameat),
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

/// Stalls the calls of one start of a node.
pub(crate) struct CallStaller {
    node: Arc<NodeStalls>,
    /// The fault that `rests` and `native_threads` belong to.
    stalling: Option<Arc<Stalling>>,
    /// Until when each call rests. `None` if it is not stalled any more.
    rests: HashMap<&'static str, Option<Instant>>,
    native_threads: HashSet<i32>,
    held: Mutex<Vec<(Instant, Arc<Listener>, u64)>>,
}

impl CallStaller {
    pub(crate) fn new(node: Arc<NodeStalls>) -> Self {
        Self {
            node,
            stalling: None,
            rests: HashMap::new(),
            native_threads: HashSet::new(),
            held: Mutex::default(),
        }
    }

    /// When this call goes on, if it is stalled.
    fn stall(&mut self, call: &Call) -> Option<Instant> {
        let stalling = self.node.active()?;
        if self.stalling.replace(Arc::clone(&stalling)).is_none_or(|last| !Arc::ptr_eq(&last, &stalling)) {
            self.rests.clear();
            self.native_threads.clear();
        }
        let site = CALLS.iter().position(|(_, number)| *number == call.number())?;
        let (name, at) = (CALLS[site].0, Instant::now());
        if self.rests.get(name).is_some_and(|until| until.is_none_or(|until| at < until)) {
            return None;
        }
        let place = format!("{PREFIX}{name}");
        let places = &stalling.stall.places;
        if !(places.contains(&place) || (places.is_empty() && self.lacks_breakpoints(call.thread()))) {
            return None;
        }
        let arrival = Arrival { node: self.node.node, place: &place, site: site as u64, line: None, at };
        let Decision { resume, again } = stalling.schedule().decide(&arrival);
        self.rests.insert(name, again);
        (resume > at).then_some(resume)
    }

    /// Whether this is a thread of the store that only its system calls can stall.
    fn lacks_breakpoints(&mut self, thread: i32) -> bool {
        if self.native_threads.contains(&thread) {
            return false;
        }
        if self.native_threads.len() >= THREADS_MAX {
            self.native_threads.clear();
        }
        let is_native = self.node.is_native(thread);
        // A shell may still become the native program by an exec, so only a yes is remembered.
        self.native_threads.extend((is_native == Some(true)).then_some(thread));
        is_native == Some(false)
    }
}

impl CallHandler for CallStaller {
    fn stalled_calls(&self) -> Vec<libc::c_long> {
        CALLS.iter().map(|(_, number)| *number).collect()
    }

    fn takes(&mut self, _: &Arc<Listener>, _: &Call, _: &FileCall) -> bool {
        false
    }

    fn delays(&mut self, listener: &Arc<Listener>, call: &Call) -> bool {
        let Some(until) = self.stall(call) else { return false };
        self.held.get_mut().unwrap_or_else(PoisonError::into_inner).push((
            until,
            Arc::clone(listener),
            call.id(),
        ));
        true
    }

    fn answer_due(&self) -> Option<Instant> {
        let (mut held, now) = (self.held.lock().unwrap_or_else(PoisonError::into_inner), Instant::now());
        for (_, listener, call) in held.extract_if(.., |(until, ..)| *until <= now) {
            listener.answer(call, Reply::GoOn);
        }
        held.iter().map(|(until, ..)| *until).min()
    }
}
