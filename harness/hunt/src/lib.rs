//! Finds violations that nobody has described, and tracks them until they are fixed. See `docs/reference/hunts.md`.
//!
//! The crate `episodes` draws and runs the short suites of a hunt. Invariant: every result is the text of an ordinary suite, and
//! goes through the ordinary reader and judge. Nothing here decides a verdict, and nothing here knows a bug.
//!
//! Start reading at `search/scheduler.rs`, which divides the time of a hunt.

#![forbid(unsafe_code)]

pub mod accepted;
pub mod cause;
mod dedup;
pub mod exceptions;
pub mod finding;
pub mod found;
pub mod id;
#[cfg(test)]
mod identity_tests;
#[cfg(test)]
mod keep_going_tests;
#[cfg(test)]
mod leak_tests;
pub mod lifecycle;
pub mod merge;
mod occurrence;
mod old_ids;
mod older_releases;
pub mod results;
mod same_cause;
#[cfg(test)]
mod same_cause_tests;
pub mod search;
pub mod severity;
#[cfg(test)]
mod simulation;
mod state;
mod steering;
pub mod summary;
mod tally;
#[cfg(test)]
mod tests;
pub mod text;
pub mod true_speed;

pub use util::exit::Failure;
