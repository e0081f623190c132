//! `cargo xtask selftest`: the catalogue as a regression of raftcheck itself.
//!
//! Invariant: a cell is good only if every one of its runs had the expected verdict; inconclusive is a miss.

mod leave_out;

use std::fmt::Write as _;
use std::io;
use std::path::PathBuf;

use checker::verdict::counted;
use report::Style;
use report::terminal::print;
use util::exit::{Exit, Failure};

use catalogue::results::CellResult;
use catalogue::{Catalogue, CatalogueEntry, Heading};
use raftcheck::cli::ask::cells::{CellRunner, EntryOutcome};
use raftcheck::cli::ask::choose::of_group;
use raftcheck::interrupt;
use raftcheck::interrupt::runner;

/// The arguments of `cargo xtask selftest`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// Only these questions, by name
    #[arg(value_name = "ID", conflicts_with = "group")]
    questions: Vec<String>,
    /// Leave out one step at a time, and name the cells that pass without a decisive step
    #[arg(long, value_enum, value_name = "STEPS", conflicts_with = "runs")]
    leave_out: Option<leave_out::Steps>,
    /// How often each cell is run
    #[arg(long, default_value = "3", value_parser = clap::value_parser!(u64).range(1..=1000))]
    runs: u64,
    /// How many questions are asked at the same time. More than one makes answers about speed less exact
    #[arg(long, value_name = "N", default_value = "1", value_parser = raftcheck::cli::jobs)]
    jobs: usize,
    /// Only the questions of this group: a letter
    #[arg(long, value_name = "LETTER")]
    group: Option<String>,
    /// The seed of the first run; random if not given
    #[arg(long)]
    seed: Option<u64>,
    /// Where run directories go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs")]
    out: PathBuf,
}

/// Runs everything and prints the table.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let names: Vec<&str> = match &args.group {
        Some(group) => of_group(group)?,
        None if args.questions.is_empty() => Heading::listed().map(|heading| heading.id).collect(),
        None => args.questions.iter().map(String::as_str).collect(),
    };
    let catalogue = Catalogue::part(&names)?;
    if let Some(unknown) = names.iter().find(|id| catalogue.entry(id).is_none()) {
        return Err(Failure::usage(format!(
            "there is no question `{unknown}`; `raftcheck ask --list` lists them"
        )));
    }
    let entries: Vec<&CatalogueEntry> =
        catalogue.entries().filter(|entry| names.contains(&entry.id.as_str())).collect();
    let suites = entries.iter().filter_map(|entry| entry.runs()).flat_map(|runs| &runs.suite.suites);
    raftcheck::cli::can_write_runs(&args.out, suites.map(|suite| suite.title()))?;
    interrupt::watch()?;
    let testable: Vec<&CatalogueEntry> = entries
        .into_iter()
        .filter(|entry| entry.runs().is_some() && raftcheck::cli::ask::is_installed(entry))
        .collect();
    if let Some(steps) = args.leave_out {
        return Ok(leave_out::main(&testable, steps, &CellRunner::new(&args.out, args.seed, 1), args.jobs));
    }
    let (exit, table) = run(args, &testable);
    print(&summary(&table));
    Ok(match (table.is_empty(), interrupt::interrupted()) {
        (_, true) => exit.worst(Exit::Interrupted),
        (true, false) => exit.worst(Exit::Vacuous),
        (false, false) => exit,
    })
}

fn run<'c>(args: &Args, entries: &[&'c CatalogueEntry]) -> (Exit, Vec<(&'c str, CellResult)>) {
    let cell_runner = CellRunner::new(&args.out, args.seed, args.runs);
    let one = |_: usize, entry: &&'c CatalogueEntry, say: &dyn Fn(String)| {
        let outcome = entry
            .runs()
            .map(|runs| cell_runner.entry(entry, runs, &[], &|cell| say(row(&entry.id, cell.result))));
        match outcome {
            Some(Ok(EntryOutcome { exit, cells, .. })) => (entry.id.as_str(), exit, cells),
            _ => (entry.id.as_str(), Exit::AsExpected, Vec::new()),
        }
    };
    let mut table = Vec::new();
    let mut exit = Exit::AsExpected;
    for (id, worst, cells) in runner().in_order(args.jobs, entries, one, print) {
        exit = exit.worst(worst);
        table.extend(cells.into_iter().map(|cell| (id, cell)));
    }
    (exit, table)
}

/// A line of the table: how often the expected verdict came, the mean time, the cell.
fn row(id: &str, cell: &CellResult) -> String {
    let style = Style::of(&io::stdout());
    let count = format!("{:>3}/{:<3}", cell.as_expected, cell.runs);
    let count = if cell.as_expected == cell.runs { style.good(&count) } else { style.bad(&count) };
    let name = if cell.cell.is_empty() { id.to_owned() } else { format!("{id}/{}", cell.cell) };
    let mut text = format!("{count}  {:>6.2} s  {name}\n", cell.seconds_mean);
    if cell.as_expected < cell.runs {
        let _ = writeln!(text, "                    expected: {}", cell.expected);
        for (verdict, times) in &cell.verdicts {
            let _ = writeln!(text, "                    {times} x {verdict}");
        }
    }
    text
}

fn summary(table: &[(&str, CellResult)]) -> String {
    let good = table.iter().filter(|(_, cell)| cell.as_expected == cell.runs).count();
    let seconds: f64 = table.iter().map(|(_, cell)| cell.seconds_mean).sum();
    let flaky = table.iter().filter(|(_, cell)| cell.as_expected > 0 && cell.as_expected < cell.runs);
    let never = table.iter().filter(|(_, cell)| cell.as_expected == 0);
    let names = |cells: Vec<&(&str, CellResult)>| {
        let names = cells.iter().map(|(id, cell)| format!("{id}/{}", cell.cell));
        names.map(|name| name.trim_end_matches('/').to_owned()).collect::<Vec<_>>().join(", ")
    };
    let mut text = format!(
        "\n{good} of {} always as expected; once through takes {seconds:.0} s\n",
        counted(table.len() as u64, "cells")
    );
    for (what, cells) in [("flaky", flaky.collect::<Vec<_>>()), ("never as expected", never.collect())] {
        if !cells.is_empty() {
            let _ = writeln!(text, "{what}: {}", names(cells));
        }
    }
    text
}
