//! Draws the episodes of a hunt. An *episode* is a short suite with drawn `faults: steps`.
//!
//! Invariant: every episode is the text of an ordinary suite, and goes through the ordinary reader and judge. Nothing here decides a
//! verdict, and nothing here knows a bug.
//!
//! Start reading at `subject`, which is the fixed part of all episodes, at `situations`, which is what they cover, and at `episode`,
//! which draws the rest from `fault_patterns.yaml`.

#![forbid(unsafe_code)]

pub mod calibration;
pub mod coverage;
pub mod crash_points;
pub mod episode;
pub mod exercised;
pub mod fault_patterns;
pub mod grown;
pub mod leaks;
mod leases;
pub mod method;
pub mod optional_fault;
pub mod options;
pub mod overlaps;
pub mod profile;
pub mod scope;
pub mod situations;
pub mod store;
pub mod strategy;
pub mod subject;
#[cfg(test)]
mod tests;
pub mod topic;
mod upgrades;
pub mod value_sizes;
