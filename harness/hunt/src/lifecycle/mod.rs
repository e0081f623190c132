//! The life of a finding: new, still failing, fixed, back again.
//!
//! A passing run does not show that a bug is fixed. The bug may be rare, the store may be unchanged, or the
//! run may have missed its crash point. The evidence is also spread over many commands, and a CI server
//! passes on only single files. So this module stores facts, and derives the state from them when needed.
//!
//! Each run of a finding's suite adds an [`Observation`]: the finding, the fingerprint of the store's
//! build, the time and the result. The results of hunts and the run directories of gates carry the
//! observations, and a [`record::Record`] is their union. A gate is a `raftcheck run` of a kept suite.
//!
//! For a hunt and a gate alike, `known` collects the findings of earlier results and kept suites, and
//! `retest` decides which run comes next and when there are enough. If the store no longer reaches the
//! crash point or moment of a suite, `nearest` aims at similar ones, because the bug may only have moved.
//!
//! A finding becomes fixed when its suite has passed under these conditions:
//!
//! * The build has changed, and the finding has never failed on it.
//! * Each pass has tested all that the failing run had tested.
//! * Luck is an unlikely explanation for the passes. `rate` computes their number from how often the suite
//!   failed on the faulty build, and the passes of several commands on one build add up.
//!
//! Invariants:
//!
//! * `state` alone derives a [`Review`] from observations. All other code adds observations, or prints
//!   reviews.
//! * An observation is complete by itself, and counts once, however many files have a copy of it.
//! * No file time and no stored command line decides anything, because git and artifacts do not keep them.

pub mod gate;
mod known;
mod nearest;
mod observation;
mod rate;
pub mod record;
pub mod retest;
pub mod review;
mod source;
mod state;
#[cfg(test)]
mod tests;
mod time;

pub use observation::Observation;
pub(crate) use observation::{FindingRef, Observed, run_name};
pub use rate::FailureRate;
pub use review::{FindingState, Review};
pub use source::Source;
pub use time::Timestamp;
pub(crate) use time::run_time;
