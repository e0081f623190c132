//! The quick tests of the built program. Only `mechanisms` starts nodes: the others use saved runs, or need none.
//!
//! Invariant: the tests share a process and a machine. So a test changes nothing of its process, such as its environment or its
//! signals, and knows its processes by descent or by a marker. `docs/internals/testing.md` has the rules that keep luck out of them.

// This `#[test]` takes the place of the built-in one, whose runner cannot report that a test was skipped.
#[macro_use(test, cases)]
extern crate testkit;

#[path = "../support/mod.rs"]
mod support;

mod ask;
mod cli;
mod damaged_runs;
mod default_store;
mod designs;
mod explain;
mod explained;
mod findings;
mod front_door;
mod histories;
mod kept_suites;
mod manual;
mod mechanisms;
mod networks;
mod outputs;
mod overview;
mod pages;
mod profile;
mod releases;
mod saved_runs;
mod screens;
mod store_files;
mod store_output;
mod suite_folders;
mod terminal;
mod verdicts;

/// Most of these tests keep a processor busy, but the scenarios wait for their nodes.
const THREADS: usize = 4;

fn main() -> std::process::ExitCode {
    testkit::main(THREADS)
}
