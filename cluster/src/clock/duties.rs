//! What the tracer of a node does for its clocks: it patches each program, translates waits and results, and answers readings.
//!
//! Invariant: it allocates nothing and takes no lock (see [`crate::tracer`]).

use std::sync::atomic::Ordering;

use super::page::{ClockPage, TracerCounter, now};
use super::patch::{PatchData, PatchError, patch};
use super::waits::Waits;
use super::{filter, readings, results};
use crate::tracer::calls::{go_on, trace};
use crate::tracer::registers::Registers;
use crate::tracer::{Duties, Tracing};

pub(super) struct ClockDuties<'a> {
    data: PatchData,
    page: &'a ClockPage,
    waits: Waits,
    filter: &'static [libc::sock_filter],
}

impl<'a> ClockDuties<'a> {
    pub(super) fn new(data: PatchData, page: &'a ClockPage) -> Self {
        // The filter is made here, before the fork.
        let filter = if page.is_sped_up() { filter::faster_filter() } else { filter::filter() };
        Self { data, page, waits: Waits::new(), filter }
    }

    fn count(&self, counter: TracerCounter) {
        self.page.counter(counter).fetch_add(1, Ordering::Relaxed);
    }
}

impl Duties for ClockDuties<'_> {
    fn filter(&self) -> Option<&'static [libc::sock_filter]> {
        Some(self.filter)
    }

    fn executed(&mut self, process: i32) -> Tracing {
        self.waits.forget(process);
        let begun = now(libc::CLOCK_MONOTONIC);
        match patch(process, &self.data) {
            Ok(()) => self.count(TracerCounter::Patched),
            Err(PatchError::Gone) => {}
            Err(PatchError::Step(step, error)) => {
                let reason = (step as u64) << 32 | u64::from(error.unsigned_abs());
                self.page.counter(TracerCounter::LastError).store(reason, Ordering::Relaxed);
                self.count(TracerCounter::Failed);
            }
        }
        let took = now(libc::CLOCK_MONOTONIC) - begun;
        self.page.counter(TracerCounter::PatchNanos).fetch_max(took, Ordering::Relaxed);
        Tracing::Keep
    }

    fn call_begins(&mut self, thread: i32) {
        let Ok(call) = Registers::of(thread) else { return };
        if results::has_time(&call, self.page) {
            self.waits.forget(thread);
            let _ = trace(libc::PTRACE_SYSCALL, thread, 0, 0);
            return;
        }
        let is_answered = readings::answer(thread, &call, &self.data.vdso, self.page).is_some();
        if !is_answered && self.waits.begin(thread, &call, self.page).is_some() {
            self.count(TracerCounter::Waits);
            let _ = trace(libc::PTRACE_SYSCALL, thread, 0, 0);
        } else {
            go_on(thread, 0);
        }
    }

    fn call_ends(&mut self, thread: i32) {
        if self.waits.end(thread).is_none() {
            results::translate(thread, self.page);
        }
    }

    fn forget(&mut self, thread: i32) {
        self.waits.forget(thread);
    }
}
