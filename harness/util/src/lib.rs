//! What every part of the harness needs: exit codes, files that are replaced whole, safe output, and the allocator.
//!
//! Invariant: nothing here knows a suite, a run or a store.

pub mod allocator;
pub mod exit;
pub mod files;
pub mod job_log;
pub mod json_records;
pub mod language;
pub mod output_folder;
pub mod panics;
pub mod printable;
pub mod shell;
pub mod signals;
pub mod stderr;
pub mod stdout;
pub mod suggest;
