//! The `raftcheck` command as a library: suite file -> plan -> run directory -> verdict -> report.
//!
//! `docs/architecture.md` tells where things are and what is deliberately absent.

pub mod allocator;
pub mod catalogue;
pub mod cli;
pub mod director;
pub mod events;
pub mod exit;
pub mod files;
pub mod guard;
pub mod hunt;
pub mod interrupt;
pub mod judge;
pub mod moment;
pub mod plan;
pub mod recorder;
pub mod recording;
pub mod records;
pub mod report;
pub mod rundir;
pub mod runs;
pub mod script;
pub mod shell;
pub mod stdout;
mod suggest;
pub mod suite;
pub mod trial;
