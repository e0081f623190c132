//! Decides whether injected disk errors may explain the exit of a node. A process that has survived them for long exits for another cause.

use std::time::Instant;

use crate::process::LATE_EXIT;
use crate::running_clock;

/// The last fault in which a disk gave errors. Faults that follow each other closely count as one.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct DiskBlame {
    /// How many errors the disk had returned before the fault.
    before: u64,
    /// When the fault ended. `None` while it lasts, or if there was none.
    over: Option<Instant>,
}

impl DiskBlame {
    /// Notes a change of the disk, which has returned this many `errors` so far.
    pub(super) fn note(&mut self, gives_errors: bool, now: Instant, errors: u64) {
        if !gives_errors {
            self.over.get_or_insert(now);
            return;
        }
        if self.has_expired(now) {
            self.before = errors;
        }
        self.over = None;
    }

    /// Notes an error that a fault has caused, and that a process has only got at this time, through another open file.
    pub(super) fn note_late_error(&mut self, at: Instant) {
        self.over = self.over.map(|over| over.max(at));
    }

    /// How many of all `errors` may explain the exit of a process that started when there were `first`.
    pub(super) fn errors(&self, now: Instant, errors: u64, first: u64) -> u64 {
        if self.has_expired(now) { 0 } else { errors.saturating_sub(first.max(self.before)) }
    }

    fn has_expired(&self, now: Instant) -> bool {
        self.over.is_some_and(|over| running_clock::between(over, now) > LATE_EXIT)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_that_is_reported_long_after_its_fault_explains_an_exit() {
        let (start, mut blame) = (Instant::now(), DiskBlame::default());
        blame.note(true, start, 0);
        blame.note(false, start, 1);
        blame.note_late_error(start + 3 * LATE_EXIT);
        assert_eq!([4, 5].map(|times| blame.errors(start + times * LATE_EXIT, 2, 0)), [2, 0]);
    }

    #[test]
    fn a_second_fault_neither_shortens_nor_revives_the_time_for_an_exit() {
        let start = Instant::now();
        for (gap, to_blame) in [(LATE_EXIT / 2, 1), (LATE_EXIT * 2, 0)] {
            let mut blame = DiskBlame::default();
            blame.note(true, start, 0);
            blame.note(false, start, 1);
            assert_eq!(blame.errors(start + gap, 1, 0), to_blame);
            blame.note(true, start + gap, 1);
            assert_eq!(blame.errors(start + gap, 1, 0), to_blame);
        }
    }
}
