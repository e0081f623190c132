//! Finds violations that nobody has described, and makes them small: `hunt`, `replay` and `shrink`. See `docs/hunting.md`.
//!
//! An *episode* is a short suite with drawn `faults: steps`. Invariant: every episode and every result is the text of an ordinary
//! suite, and goes through the ordinary reader and judge. Nothing here decides a verdict, and nothing here knows a bug.

pub mod accepted;
pub mod calibration;
pub mod cause;
mod coverage;
pub mod earlier;
mod episode;
pub mod failover;
pub mod finding;
pub mod found;
mod groups;
pub mod id;
#[cfg(test)]
mod identity_tests;
#[cfg(test)]
mod keep_going_tests;
mod keeper;
pub mod lab;
mod load;
pub mod memory;
mod message;
mod profile;
mod progress;
pub mod replay;
pub mod results;
pub mod run_files;
mod said;
pub mod search;
pub mod severity;
pub mod shrink;
mod steering;
pub mod store;
mod storms;
pub mod subject;
pub mod summary;
mod tally;
#[cfg(test)]
mod tests;
mod traps;
pub mod travel;
pub mod true_speed;

pub use util::exit::Failure;
