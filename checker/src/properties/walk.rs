//! Iterates over the events of a trace for a property, within its budget.
//!
//! Invariant: a property that says "holds" has seen all events. The walk checks the budget itself, so no
//! property can forget to.

use crate::trace::{Events, PackedTrace, TraceEvent};
use crate::verdict::{Budget, Cause, Coverage, Verdict};

/// Events between two checks of the budget.
const BUDGET_CHECK_INTERVAL: usize = 4096;

/// The events of a trace, one after the other.
pub(super) struct Walk<'t> {
    trace: &'t PackedTrace,
    events: Events<'t>,
    budget: &'t Budget<'t>,
    /// The memory that the property uses, in bytes.
    held: usize,
    spent: Option<Cause>,
}

impl<'t> Walk<'t> {
    pub(super) fn new(trace: &'t PackedTrace, budget: &'t Budget<'t>) -> Self {
        Self { trace, events: trace.events(), budget, held: 0, spent: None }
    }

    /// The next event with its position; `None` after the last, and when the budget is over.
    pub(super) fn step(&mut self) -> Option<(usize, TraceEvent)> {
        let next = self.events.next()?;
        if next.0.is_multiple_of(BUDGET_CHECK_INTERVAL) {
            self.spent = self.look(next.0);
        }
        self.spent.is_none().then_some(next)
    }

    fn look(&self, position: usize) -> Option<Cause> {
        let reached = || format!("after {position} of {} trace events", self.trace.len());
        if (self.budget.expired)() {
            return Some(Cause::Time { reached: reached() });
        }
        (self.held > self.budget.memory_bytes).then(|| Cause::Memory { reached: reached() })
    }

    /// Says how many bytes the property holds now.
    pub(super) fn hold(&mut self, bytes: usize) {
        self.held = bytes;
    }

    /// Why the walk stopped before the end of the trace, if it did.
    pub(super) fn spent(self) -> Option<Cause> {
        self.spent
    }

    /// The verdict when no violation was found among `examined` items. It holds only if there were any, and all events were seen.
    pub(super) fn holds(self, examined: u64, unit: &str) -> Verdict {
        match self.spent {
            Some(cause) => Verdict::Inconclusive(cause),
            None if self.trace.is_empty() => {
                Verdict::Inconclusive(Cause::Evidence { reason: "there is no trace of any node".to_owned() })
            }
            None => Verdict::Holds(Coverage::new(examined, unit)),
        }
    }
}
