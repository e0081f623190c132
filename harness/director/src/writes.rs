//! Decides when a step `fill`, `burst` or `pause-writes` begins, and whether the clients pause. Pure, in the time of the fault phase.
//!
//! Invariant: such a step begins only when the faults before it are in force. A burst would otherwise be replicated before the cut.

use std::collections::BTreeSet;

use rundir::Nanos;
use suite::WritesStep;

#[derive(Debug, Default)]
pub(super) struct WriteControl {
    /// The faults that were asked for, and are neither installed nor skipped yet.
    installing: BTreeSet<u64>,
    /// The step that the event loop is carrying out.
    open: Option<WritesStep>,
    /// The end of the last pause. It is unknown, and so `Nanos::MAX`, until the last write before the pause has ended.
    paused_until: Nanos,
}

impl WriteControl {
    pub(super) fn fault_was_asked_for(&mut self, id: u64) {
        self.installing.insert(id);
    }

    pub(super) fn fault_was_answered(&mut self, id: u64) {
        self.installing.remove(&id);
    }

    /// Takes note of the step whose turn it is. Returns whether the event loop is to begin it now.
    pub(super) fn begins(&mut self, step: WritesStep, has_open_writes: bool) -> bool {
        if self.open.is_some() || !self.installing.is_empty() {
            return false;
        }
        if matches!(step, WritesStep::PauseWrites { .. }) {
            self.paused_until = Nanos::MAX;
            if has_open_writes {
                return false;
            }
        }
        self.open = Some(step);
        true
    }

    pub(super) fn step_has_ended(&mut self, now: Nanos) {
        if let Some(WritesStep::PauseWrites { for_ns, .. }) = self.open.take() {
            self.paused_until = now.saturating_add(for_ns);
        }
    }

    /// The end of the pause that lasts now.
    pub(super) fn pause_end(&self, now: Nanos) -> Option<Nanos> {
        (now < self.paused_until).then_some(self.paused_until)
    }
}
