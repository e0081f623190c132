//! The tests of the built program, one module for each topic.
//!
//! Invariant: they share a process and a machine. So a test changes nothing of its process, such as its environment or its
//! signals. It takes a `support::slot` while it runs nodes, and knows its processes by descent or by a marker.

// This `#[test]` takes the place of the built-in one, whose runner cannot report that a test was skipped.
#[macro_use(test)]
extern crate testkit;

mod ask;
mod checks;
mod cli;
mod designs;
mod ending;
mod events;
mod evidence;
mod explain;
mod failover;
mod findings;
mod first_steps;
mod front_door;
mod histories;
mod hosts;
mod hunt;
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
mod reactions;
mod releases;
mod replay;
mod runs;
mod saved_runs;
mod screens;
mod shrink;
mod side_by_side;
mod stale_messages;
mod stalls;
mod steps;
mod stores;
mod support;
mod terminal;
mod timeline;
mod up;
mod written_commands;

/// Most tests wait for their nodes most of the time. `support::slot` limits how many of them run nodes.
const THREADS: usize = 3;

fn main() -> std::process::ExitCode {
    testkit::main(THREADS)
}

/// Cargo does not find the files of this folder by itself.
#[test]
fn every_file_of_tests_is_a_module() {
    for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests")).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().unwrap().to_string_lossy();
        let is_rust = path.is_dir() || path.extension().is_some_and(|extension| extension == "rs");
        let is_listed = include_str!("main.rs").contains(&format!("\nmod {name};"));
        assert!(
            !is_rust || is_listed || ["main", "layers", "kit"].contains(&&*name),
            "add `mod {name};` to tests/main.rs"
        );
    }
}
