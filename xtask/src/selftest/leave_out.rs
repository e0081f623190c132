//! `cargo xtask selftest --leave-out`: finds cells that pass for a wrong reason.
//!
//! A step is *decisive* if some cell of its question does not come out as expected without it. A cell that expects no violation must
//! notice the absence of such a step. Otherwise it would also pass if the store ignored that step.

use std::collections::{BTreeMap, BTreeSet};

use checker::verdict::counted;
use report::terminal::print;
use script::model::Verb;
use suite::{Expect, Suite};
use util::exit::Exit;

use catalogue::{CatalogueEntry, Runs};
use raftcheck::cli::ask::cells::CellRunner;
use raftcheck::interrupt::runner;

/// The steps to leave out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Steps {
    /// Those with `expect: any`, which a store may refuse without ending the run
    Unchecked,
    /// Every step that acts on the cluster
    All,
}

/// Prints each cell that passes without a decisive step. The exit code is 1 if there is one.
pub(super) fn main(
    entries: &[&CatalogueEntry],
    steps: Steps,
    cell_runner: &CellRunner<'_>,
    jobs: usize,
) -> Exit {
    let one = |_, entry: &&CatalogueEntry, say: &dyn Fn(String)| {
        entry.runs().map_or((0, Exit::AsExpected), |runs| question(entry, runs, steps, cell_runner, say))
    };
    let results = runner().in_order(jobs, entries, one, print);
    let weak = results.iter().filter(|(_, exit)| *exit == Exit::Differs).count() as u64;
    print(&format!(
        "\n{} without one step; {} with a cell that passes without a decisive step\n",
        counted(results.iter().map(|(runs, _)| runs).sum(), "runs"),
        counted(weak, "questions")
    ));
    if raftcheck::interrupt::interrupted() {
        return Exit::Interrupted;
    }
    results.iter().fold(Exit::AsExpected, |worst, (_, exit)| worst.worst(*exit))
}

/// Returns the number of runs without a step, and the result.
fn question(
    entry: &CatalogueEntry,
    runs: &Runs,
    steps: Steps,
    cell_runner: &CellRunner<'_>,
    say: &dyn Fn(String),
) -> (u64, Exit) {
    let source = |line: usize| {
        runs.text.lines().nth(line.saturating_sub(1)).unwrap_or_default().trim_start_matches([' ', '-'])
    };
    let mut count = 0;
    let mut exit = Exit::AsExpected;
    let mut decisive = BTreeSet::new();
    let mut unnoticed: BTreeMap<usize, Vec<&str>> = BTreeMap::new();
    // A comparison of two measurements has no decisive step.
    for suite in runs.suite.suites.iter().filter(|suite| suite.control().is_none()) {
        let mut lines = acting_lines(suite);
        lines.retain(|line| steps == Steps::All || source(*line).contains("expect: any"));
        if lines.is_empty() {
            continue;
        }
        let (sample, whole) = cell_runner.once(entry, runs, suite);
        let whole = if sample.exit == Exit::AsExpected { whole } else { None };
        let Some(whole) = whole else {
            say(format!("{}: not as expected with all steps: {}\n", suite.title(), sample.headline));
            exit = Exit::Inconclusive;
            continue;
        };
        for line in lines.into_iter().filter(|line| whole.steps.iter().any(|step| step.line == *line)) {
            let passes = cell_runner.once(entry, runs, &without(suite, line)).0.exit == Exit::AsExpected;
            if raftcheck::interrupt::interrupted() {
                return (count, exit);
            }
            count += 1;
            if !passes {
                decisive.insert(line);
            } else if !matches!(suite.expect, Expect::Violates(_)) {
                unnoticed.entry(line).or_default().extend(suite.cell.as_deref());
            }
        }
    }
    for (line, cells) in unnoticed.iter().filter(|(line, _)| decisive.contains(*line)) {
        say(format!(
            "{}:{line}: without `{}`, these still pass: {}\n",
            runs.file,
            source(*line),
            cells.join(", ")
        ));
        exit = Exit::Differs;
    }
    (count, exit)
}

/// The lines of the steps that act on the cluster.
fn acting_lines(suite: &Suite) -> BTreeSet<usize> {
    let mut lines = BTreeSet::new();
    if let Some(script) = &suite.script {
        script.walk(&mut |step| {
            if step.inner().is_empty() && !matches!(step.verb, Verb::Assert(_) | Verb::Let(_)) {
                lines.insert(step.line);
            }
        });
    }
    lines
}

/// The suite in which the step of one line is replaced by one that does nothing. Its label stays.
fn without(suite: &Suite, line: usize) -> Suite {
    let mut suite = suite.clone();
    if let Some(script) = &mut suite.script {
        script.walk_mut(&mut |step| {
            if step.line == line {
                step.verb = Verb::Let(Vec::new());
                step.text = format!("left out: {}", step.text);
            }
        });
    }
    suite
}
