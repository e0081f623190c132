//! Replays a failing run, and makes it small: from what happened in it to a suite with few faults that fails often.
//!
//! `recorded_faults` drops faults without a run. `search` then tries smaller [`Draft`]s through `candidates`, which gives each of them only the
//! runs that the next decision needs. It is the only reducer: [`shrink`] wants the smallest suite from it, and a hunt wants a
//! reliable one with the fewest classes of faults, through [`make_reliable`].
//!
//! Invariant: the rate of the result comes from fresh runs. The runs that chose it would bias it.
//! Reference: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002.

mod candidates;
mod draft;
pub mod faults;
mod forms;
mod kills;
pub mod locate_store;
mod recorded_faults;
pub mod replay;
mod same_violation;
mod scenario;
mod search;
mod shrunk;
mod simplify;
pub mod stalls;
pub mod suite_file;
#[cfg(test)]
mod tests;
mod trials;

pub use candidates::{Limits, Listener};
pub use draft::Draft;
pub use faults::class_of;
pub use forms::CandidateSuites;
pub use recorded_faults::RecordedFaults;
pub use same_violation::SameViolation;
pub use search::{Reliable, make_reliable, shrink};
pub use shrunk::{Need, Shrunk, Without};
pub use trials::{Outcome, Purpose, Sought, WorkerTrials};
