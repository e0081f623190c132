//! Finds violations that nobody has described, and makes them small: `hunt`, `replay` and `shrink`. See `docs/hunting.md`.
//!
//! An *episode* is a short suite with drawn `faults: steps`. Invariant: every episode and every result is the text of an ordinary
//! suite, and goes through the ordinary reader and judge. Nothing here decides a verdict, and nothing here knows a bug.

mod coverage;
mod episode;
pub mod failover;
pub mod found;
pub mod lab;
mod profile;
pub mod replay;
pub mod results;
pub mod run_files;
pub mod search;
pub mod shrink;
mod simpler;
pub mod store;
mod storms;
pub mod subject;
pub mod summary;
mod tally;
#[cfg(test)]
mod tests;
pub mod true_speed;

pub use basics::exit::Failure;
