//! The calls, answers, values and settings that all parts of raftcheck speak of.
//!
//! The `checker` exports them too. They have a crate of their own, so that the harness compiles without waiting for the checker.
//! Invariant: nothing here judges, and nothing does IO or reads a clock.

#![forbid(unsafe_code)]

mod counted;
pub mod event;
pub mod lease;
mod op;
pub mod padding;
pub mod params;
pub mod sql;
mod value;

pub use counted::counted;
pub use op::{Key, Op, Outcome, ProcessId, Reply, WRITE_ONCE_PREFIX};
pub use value::{Value, visible};
