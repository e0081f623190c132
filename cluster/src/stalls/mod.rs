//! Stalls single threads of a node while its other threads go on: at breakpoints in native programs, and at system calls in others.
//!
//! `schedule` decides which arrivals are held, and `node` serves the tracer of one node. The same breakpoints, which `breakpoints` sets,
//! also show the `entries` of named functions, and the `coverage` of all.
//! Invariant: a stall changes nothing but the time. Where a breakpoint may have done more, [`NodeStalls::doubt`] says so.

mod breakpoints;
mod coverage;
mod entries;
mod hold;
mod image;
mod node;
mod process;
mod schedule;
mod stalling;
mod system_calls;

pub(crate) use coverage::CoverageWatch;
pub use coverage::{FunctionCoverage, FunctionGroup};
pub(crate) use entries::EntryWatch;
pub use entries::FunctionEntry;
pub(crate) use node::Armed;
pub use node::NodeStalls;
pub use schedule::StalledPlace;
pub(crate) use stalling::Stalling;
pub use stalling::{Stall, StallMeans};
pub(crate) use system_calls::filter as call_filter;
pub use system_calls::{system_call_of, system_calls};

/// Why this host has no breakpoints. `None` if it has them.
pub const NO_BREAKPOINTS: Option<&str> =
    if cfg!(target_arch = "x86_64") { None } else { Some("breakpoints work only on x86-64") };

/// The name of the faults that need breakpoints, for the lists of what was not tested.
pub const FAULTS_IN_FUNCTIONS: &str = "stalls and crashes in functions";
