//! `cargo xtask`: the tools of raftcheck's developers. They are not installed.
//!
//! Invariant: this program also takes every command of `raftcheck`. A run starts its recorder and the bundled nodes from the
//! executable of its caller, so the tools run the code that they were built with.

mod bench;
mod book;
mod commit;
mod measure;
mod optimised;
mod scores;
mod selftest;

use std::process::ExitCode;

use allocator as _;
use clap::{CommandFactory, Parser};
use raftcheck::cli::{self, failure};
use util::exit::{Exit, Failure};

use crate::optimised::Build;

/// The benchmarks, the scores and the answer book of raftcheck.
#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
struct Cli {
    /// Measure the unoptimised build, to try a tool. Its figures mean nothing
    #[arg(long)]
    unoptimised: bool,
    #[command(subcommand)]
    task: Task,
}

#[derive(clap::Subcommand)]
enum Task {
    /// Measure the figures of the manual, and write its tables
    Measure(measure::Args),
    /// Measure raftcheck itself on this host
    Bench(bench::Args),
    /// Run all questions of `ask` as a test of raftcheck itself
    Selftest(selftest::Args),
    /// Write the answer book from the catalogue and its results
    Book(book::Args),
    /// Score: how long a hunt takes to find each bug that is planted in the bundled store
    PlantedBugs(bench::detection::Args),
    /// Score: how many known bugs of real stores a hunt finds
    RealBugs(scores::Args),
    /// Score: how many planted mistakes of a store the gate catches
    Mutants(scores::Args),
    /// Score: how often a correct store is accused
    FalseAlarms(scores::Args),
    /// Score: the table of real stores under every kind of fault
    Stores(scores::Args),
}

fn main() -> ExitCode {
    let is_of_raftcheck = std::env::args_os().nth(1).is_some_and(|name| cli::has_command(&name));
    if is_of_raftcheck { cli::main() } else { cli::main_of(Cli::command(), carry_out) }.into()
}

fn carry_out(Cli { unoptimised, task }: Cli) -> Result<Exit, Failure> {
    cli::log();
    let build = if unoptimised { Build::Unoptimised } else { Build::Optimised };
    match task {
        Task::Measure(args) => measure::main(&args, build),
        Task::Bench(args) => {
            if !args.is_child() {
                build.switch_to()?;
            }
            bench::main(&args).map_err(failure::unless_interrupted)
        }
        Task::Selftest(args) => selftest::main(&args),
        Task::Book(args) => book::main(&args),
        Task::PlantedBugs(args) => {
            build.switch_to()?;
            scores::print_commit();
            bench::detection::main(&args).map_err(failure::unless_interrupted)
        }
        Task::RealBugs(args) => scores::run("benchmark/score.py", &args, build),
        Task::Mutants(args) => scores::run("mutants/score", &args, build),
        Task::FalseAlarms(args) => scores::run("false-alarms/count.py", &args, build),
        Task::Stores(args) => scores::run("table/make-table", &args, build),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_task_hides_behind_a_command_of_raftcheck() {
        Cli::command().debug_assert();
        assert!(cli::has_command("record".as_ref()));
        for task in Cli::command().get_subcommands() {
            assert!(!cli::has_command(task.get_name().as_ref()), "{task}");
        }
    }
}
