//! The budget of a judgement, looked at within its steps.
//!
//! Invariant: not many more than [`STRIDE`] elements of lists, nodes or dependencies are visited between two checks of
//! the clock, however the history is made. What was found before the budget ended counts anyway.

use crate::verdict::{Budget, Cause};

/// The clock is checked once in this many visits.
const STRIDE: usize = 1 << 14;

/// Checks the budget, and knows what is being done.
pub(super) struct BudgetWatch<'b> {
    budget: &'b Budget<'b>,
    step: String,
    visited: usize,
}

impl<'b> BudgetWatch<'b> {
    pub(super) fn new(budget: &'b Budget<'b>) -> Self {
        BudgetWatch { budget, step: String::new(), visited: 0 }
    }

    /// A step begins. `step` is the subject of "... was not finished".
    pub(super) fn begin(&mut self, step: impl Into<String>) -> Result<(), Cause> {
        self.step = step.into();
        self.look()
    }

    /// Counts `count` more visits.
    pub(super) fn visit(&mut self, count: usize) -> Result<(), Cause> {
        self.visited += count;
        match self.visited < STRIDE {
            true => Ok(()),
            false => self.look(),
        }
    }

    /// Accounts for `bytes` of memory that hold `dependencies` dependencies.
    pub(super) fn hold(&self, dependencies: usize, bytes: usize) -> Result<(), Cause> {
        match bytes > self.budget.memory_bytes {
            true => Err(Cause::Memory { reached: format!("{dependencies} dependencies do not fit") }),
            false => Ok(()),
        }
    }

    fn look(&mut self) -> Result<(), Cause> {
        self.visited = 0;
        match (self.budget.expired)() {
            true => Err(Cause::Time { reached: format!("{} was not finished", self.step) }),
            false => Ok(()),
        }
    }
}
