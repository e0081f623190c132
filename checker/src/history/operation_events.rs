//! The events of a recording in their order, one after the other.
//!
//! Invariant: they come in the order of their positions, as [`Recording::history`] has them; held are only the ends of the
//! calls that are open.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::{Operation, Recording};

/// One event: an operation, and which end of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperationEvent<'r> {
    Invoked(Operation<'r>),
    /// The operation has ended, perhaps with an unknown outcome.
    Completed(Operation<'r>),
}

impl OperationEvent<'_> {
    /// When, in nanoseconds since the start of the run.
    pub fn time(&self) -> u64 {
        match self {
            OperationEvent::Invoked(operation) => operation.invoked.time,
            OperationEvent::Completed(operation) => operation.completed.map_or(u64::MAX, |point| point.time),
        }
    }
}

/// The events of a recording.
#[derive(Clone, Debug)]
pub struct OperationEvents<'r> {
    recording: &'r Recording,
    /// The next operation that is invoked.
    next: usize,
    /// For each open operation: the index of its completion event, and its own position.
    open: BinaryHeap<Reverse<(usize, usize)>>,
}

impl Recording {
    /// All events, in their order.
    pub fn operation_events(&self) -> OperationEvents<'_> {
        OperationEvents { recording: self, next: 0, open: BinaryHeap::new() }
    }

    /// The time of the last event, in nanoseconds since the start of the run; 0 if there is none.
    pub fn end(&self) -> u64 {
        let end = |operation: Operation<'_>| operation.completed.unwrap_or(operation.invoked).time;
        self.operations().map(end).max().unwrap_or(0)
    }
}

impl<'r> Iterator for OperationEvents<'r> {
    type Item = OperationEvent<'r>;

    fn next(&mut self) -> Option<OperationEvent<'r>> {
        let invoked = (self.next < self.recording.len()).then(|| self.recording.operation(self.next));
        let earlier = |(end, _): (usize, usize)| invoked.is_none_or(|next| end < next.invoked.index);
        if let Some(&Reverse((_, at))) = self.open.peek().filter(|Reverse(first)| earlier(*first)) {
            self.open.pop();
            return Some(OperationEvent::Completed(self.recording.operation(at)));
        }
        let invoked = invoked?;
        self.open.extend(invoked.completed.map(|point| Reverse((point.index, self.next))));
        self.next += 1;
        Some(OperationEvent::Invoked(invoked))
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Key, Op, Outcome, ProcessId, Recorder, Reply};
    use super::*;

    #[test]
    fn events_come_in_their_order_however_long_the_calls_take() {
        let mut recorder = Recorder::default();
        let op = || Op::Read { key: Key::new("a") };
        // A call that outlasts two others, and one that never ends.
        for (time, process, begins) in [
            (1, 0, true),
            (2, 1, true),
            (3, 1, false),
            (4, 1, true),
            (5, 2, true),
            (6, 1, false),
            (9, 0, false),
        ] {
            match begins {
                true => recorder.invoke(time, ProcessId(process), None, op()),
                false => recorder.complete(time, ProcessId(process), None, Outcome::Ok(Reply::Done)),
            }
            .unwrap();
        }
        let recording = recorder.finish();
        let events: Vec<(u64, u64, bool)> = recording
            .operation_events()
            .map(|moment| match moment {
                OperationEvent::Invoked(operation) => (moment.time(), operation.process.0, true),
                OperationEvent::Completed(operation) => (moment.time(), operation.process.0, false),
            })
            .collect();
        assert_eq!(
            events,
            [
                (1, 0, true),
                (2, 1, true),
                (3, 1, false),
                (4, 1, true),
                (5, 2, true),
                (6, 1, false),
                (9, 0, false)
            ]
        );
        assert_eq!((recording.end(), Recording::default().end()), (9, 0));
    }
}
