//! The tests of the built program that start nodes or a browser: `cargo test --workspace --test live`.
//!
//! Invariant: the tests share a process and a machine. So a test changes nothing of its process, such as its environment or its
//! signals, and knows its processes by descent or by a marker. `docs/internals/testing.md` has the rules that keep luck out of them.

// This `#[test]` takes the place of the built-in one, whose runner cannot report that a test was skipped.
#[macro_use(test, cases)]
extern crate testkit;

#[path = "../support/mod.rs"]
mod support;

mod ask;
mod checks;
mod data_places;
mod designs;
mod disk_model;
mod ending;
mod events;
mod evidence;
mod excuses;
mod failover;
mod findings;
mod first_cluster;
mod first_steps;
mod host_limits;
mod hosts;
mod hunt;
mod layer_limits;
mod layers;
mod lazy;
mod leftovers;
mod library;
mod machine;
mod maintenance;
mod matrix;
mod menu;
mod networks;
mod nothing_left;
mod outputs;
mod pages;
mod parts;
mod points;
mod profile;
mod published;
mod reactions;
mod recovery;
mod replay;
mod rules;
mod runs;
mod shrink;
mod side_by_side;
mod stale_messages;
mod stalls;
mod steps;
mod stores;
mod terminal;
mod timeline;
mod untested;
mod up;
mod written_commands;

/// These tests wait for their nodes most of the time. Each runs one cluster at a time, so this also limits the clusters.
const THREADS: usize = 6;

fn main() -> std::process::ExitCode {
    testkit::main(THREADS)
}
