//! Replays a failing run, and reduces it to a suite with few faults that fails often.
//!
//! The method is delta debugging, adapted to a test that is slow and not deterministic. Each run starts a
//! real cluster, and a suite that can trigger the bug may still pass. So the search compares failure rates
//! rather than single results, and always has a best [`Draft`] to return when its time ends.
//!
//! 1. `recorded_faults` drops faults without a run: those that were skipped, had no effect, or came after
//!    the violation.
//! 2. `search` tries smaller drafts, the boldest cuts first, and takes a draft that keeps enough of the
//!    failure rate. `candidates` gives each draft only the runs that the next decision needs.
//! 3. If the best draft fails too seldom, the search tries to strengthen it, for example with a crash point
//!    in place of a timed kill. It may also take its last step back.
//! 4. `simplify` proposes changes that make the suite easier to read, such as fewer nodes or clients.
//! 5. The result is measured, and so is the result without each of its faults. `shrunk` calls a fault
//!    needed only if chance is an unlikely reason for the difference. A fault that is not needed goes.
//!
//! This search is the only reducer. [`shrink`] takes the steps above to get the smallest suite. A hunt
//! calls [`make_reliable`] to get a short and reliable suite with the fewest classes of faults. Runs and
//! the clock reach the search through the trait `Trials`, so tests can shrink simulated bugs in virtual time.
//!
//! Invariants:
//!
//! * The rate of the result comes from fresh runs. The runs that chose it would bias it. If no time is left
//!   for any, the last measurement counts without the failure that chose the result.
//! * No result of [`shrink`] has more faults, more turns or a longer duration than the run had.
//!
//! Reference: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002.

#![forbid(unsafe_code)]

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
mod sections;
mod shrunk;
mod simplify;
pub mod stalls;
pub mod suite_file;
pub mod suite_folder;
mod suspect;
#[cfg(test)]
mod tests;
mod trials;
mod waits;

pub use candidates::{Limits, Listener};
pub use draft::{Draft, SHORT_STEPS_MAX, steps_of};
pub use faults::class_of;
pub use forms::CandidateSuites;
pub use recorded_faults::RecordedFaults;
pub use same_violation::SameViolation;
pub use search::{FIRST_RATE_RUNS, Reliable, make_reliable, shrink};
pub use shrunk::{Need, Shrunk, Without};
pub use suspect::behind_missed_write;
pub use trials::{Outcome, Purpose, Sought, WorkerTrials};
