//! What `raftcheck run` runs: the table of the gate's parts, the safety rules of Raft, and the measurements that their fitting needs.
//!
//! An [`Agenda`] has the suites of a command as they are before anything is measured, so each mistake is reported first.
//! [`Measurements`] then measure what each suite needs, and have it fitted again.
//! Invariant: every rule and every part that a command asks for either runs, or is reported as not tested with a reason.

#![forbid(unsafe_code)]

mod loaded;
mod measurements;
pub mod rules;
mod setup;
mod table;

#[cfg(test)]
mod tests;

use judge::{Omission, RuleVerdict};

pub use loaded::{GatePart, LoadedSuite, Origin};
pub use measurements::{Measurements, Ready};
pub use setup::Setup;
pub use table::required_suites;

/// The suites of a command, and what it cannot run.
#[derive(Default)]
pub struct Agenda {
    pub suites: Vec<LoadedSuite>,
    /// The names of all rules, in the order in which they run.
    pub rules: Vec<String>,
    /// The rules whose scenarios do not run.
    pub untested: Vec<RuleVerdict>,
    /// The parts of the gate that inject no fault into this store.
    pub left_out: Vec<Omission>,
    /// A sentence for each change that was made to a required part of the gate.
    pub notes: Vec<String>,
}
