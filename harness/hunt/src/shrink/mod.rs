//! Makes a failing run small: from what happened in it to a suite with few faults that fails often.
//!
//! `happened` drops faults without a run. `search` then tries smaller [`Draft`]s through `book`, which gives each of them only the
//! runs that the next decision needs. Invariant: the rate of the result comes from fresh runs. The runs that chose it would flatter it.
//! Reference: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002.

mod book;
mod choreography;
mod draft;
mod faults;
mod happened;
mod kills;
mod plainer;
mod search;
mod shrunk;
#[cfg(test)]
mod tests;
mod trials;

pub use book::{Limits, Listener};
pub use draft::Draft;
pub use happened::Happened;
pub use search::shrink;
pub use shrunk::{Need, Shrunk, Without};
pub use trials::RealTrials;
