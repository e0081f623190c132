//! The calls and answers of the clients, in the order in which the harness saw them.
//!
//! A [`History`] is a list of [`Event`]s: an invocation for every call, and at most one completion for it. A call
//! whose completion is [`Outcome::Unknown`] or missing may have taken effect at any time after its invocation, also
//! after the end of the history.

mod counts;
mod event;
pub mod formats;
pub mod jsonl;
mod memory;
pub(crate) mod names;
mod operation_events;
pub mod operations;
pub(crate) mod processes;
mod recording;

pub use counts::{Counts, Tally};
pub use event::{Event, EventBody, History};
pub use operation_events::{OperationEvent, OperationEvents};
pub use operations::{Malformed, Operation};
pub use recording::{MOST_EVENTS, Recorder, Recording};
pub use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value, lease, padding, visible};
