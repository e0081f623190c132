//! Makes a failing run small: from what happened in it to a suite with few faults that fails often.
//!
//! `recorded_faults` drops faults without a run. `search` then tries smaller [`Draft`]s through `candidates`, which gives each of them only the
//! runs that the next decision needs. A hunt runs its [`follow_ups()`] on the same drafts.
//!
//! Invariant: the rate of the result comes from fresh runs. The runs that chose it would bias it.
//! Reference: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002.

mod candidates;
mod draft;
mod faults;
mod follow_ups;
mod kills;
mod recorded_faults;
mod scenario;
mod search;
mod shrunk;
mod simplify;
pub(crate) mod stalls;
#[cfg(test)]
mod tests;
mod trials;

pub use candidates::{Limits, Listener};
pub use draft::Draft;
pub(crate) use faults::{at_points, timed_crash};
pub(crate) use follow_ups::{at_one_point, follow_ups, with_classes};
pub use recorded_faults::RecordedFaults;
pub use search::shrink;
pub use shrunk::{Need, Shrunk, Without};
pub use trials::RealTrials;
