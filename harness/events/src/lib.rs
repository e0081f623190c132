//! The events of the nodes.

pub mod moment;

/// Nanoseconds since the start of the run.
pub type Nanos = u64;
