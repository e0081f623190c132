//! One line of a history, and the history itself.

use super::{Op, Outcome, ProcessId};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventBody {
    /// A process is about to send this call.
    Invoke(Op),
    /// The process's open call ended.
    Complete(Outcome),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// Nanoseconds since the start of the run, of a monotonic clock. Never decreases along a history.
    pub time: u64,
    pub process: ProcessId,
    /// The node that the call went to, where one is known.
    pub node: Option<String>,
    pub body: EventBody,
}

/// A sequence of events in the order in which they were observed. The position of an event is its index, and the
/// order of positions is what "before" means to every property: it is never weaker than the order of times.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// The events, oldest first.
    pub events: Vec<Event>,
}
