//! A read that returned a large value truncated, corrupted or mixed with another one.

use checker::history::{Operation, Recording, padding};
use checker::verdict::{Counterexample, ViolationKind};

use super::missed::{only_writer, seen};
use super::{ValueCheck, calls_in};

/// A damaged answer, and the write of the intact value.
#[derive(Clone, Copy)]
pub(super) struct DamagedValue<'h> {
    pub(super) write: Operation<'h>,
    pub(super) read: Operation<'h>,
    /// "truncated to 500 bytes".
    pub(super) damage: &'h str,
}

impl<'h> DamagedValue<'h> {
    /// `None` unless the counterexample is of this kind.
    pub(super) fn new(check: &str, found: &Counterexample, history: &'h Recording) -> Option<Self> {
        ValueCheck::named(check)?;
        let mut reads = calls_in(found, history)?.into_iter().filter(|call| call.op.is_read());
        reads.find_map(|read| {
            let (intact, damage) = padding::damaged(seen(&read)?)?;
            let write = only_writer(history, read.op.key(), &intact.value())?;
            Some(Self { write, read, damage })
        })
    }

    /// Gives a counterexample the kind and the title of this violation.
    pub(super) fn label(&self, mut found: Counterexample) -> Counterexample {
        found.title = self.title();
        found.of_kind(ViolationKind::DamagedValue {
            write: self.write.invoked.index,
            read: self.read.invoked.index,
        })
    }
}
