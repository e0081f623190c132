//! Finds violations that nobody has described, and makes them small: `hunt`, `replay` and `shrink`. See `docs/hunting.md`.
//!
//! The crate `episodes` draws and runs the short suites of a hunt. Invariant: every result is the text of an ordinary suite, and
//! goes through the ordinary reader and judge. Nothing here decides a verdict, and nothing here knows a bug.
//!
//! Start reading at `search`, which runs the episodes, and at `schedule`, which chooses them by the numbers in `episodes::options`.

pub mod accepted;
pub mod cause;
mod dedup;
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
pub mod locate_store;
pub mod merge;
mod message;
mod occurrence;
pub mod replay;
mod reproduce;
pub mod results;
mod same_cause;
#[cfg(test)]
mod same_cause_tests;
mod schedule;
pub mod search;
pub mod severity;
pub mod shrink;
#[cfg(test)]
mod simulation;
mod state;
mod steering;
mod store_message;
pub mod summary;
mod tally;
#[cfg(test)]
mod tests;
mod title;
pub mod true_speed;

pub use util::exit::Failure;
