//! `raftcheck demo`: a stale read at a deposed leader, and then the same scenario with the fix.
//!
//! Invariant: the scenario has only the calls that the introduction names, so the proof consists of those.

use std::path::PathBuf;

use judge::Judged;
use report::terminal::{busy, print};
use report::{Silent, Style};
use rundir::StepRecord;
use runs::{RunRequest, random_seed};
use suite::Suite;
use util::exit::{Exit, Failure};
use util::shell;

use super::{Output, OutputFormat};
use crate::interrupt;
use crate::interrupt::runner;

/// The arguments of `raftcheck demo`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// The seed of the first run; random if not given
    #[arg(long)]
    seed: Option<u64>,
    /// Where run directories go
    #[arg(long, value_name = "DIR", default_value = "raftcheck-runs")]
    out: PathBuf,
    /// Show every check, also those that went as expected
    #[arg(long = "verbose", alias = "all-checks")]
    all_checks: bool,
}

const SCENARIO: &str = include_str!("scenario.yaml");

/// The steps of the scenario as you would type them at the prompt of `up`.
const STEPS: [&str; 5] = ["put x 1", "let old = leader", "isolate old", "put x 2", "get x at=old"];

/// The text before each cell of the scenario.
const INTRODUCTIONS: [&str; 2] = [
    "\
A client writes x = 1 to three real Raft nodes. The leader is cut off, and its
successor acknowledges x = 2. Then a client reads x at the old leader.

First with a bug: the old leader answers from its own copy (read_mode: local).",
    "
Now with the fix: a majority must confirm that a leader still leads, before it
answers (read_mode: read_index). The old leader cannot get that confirmation.",
];
const AFTER: &str = "
Next, try:
  raftcheck up               break a cluster yourself, at a prompt
  raftcheck run partition    random partitions of five nodes under load
  raftcheck init my-kv       a file that describes your own store
";

/// Runs the scenario with the bug, and then with the fix.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    interrupt::watch()?;
    let file =
        suite::read_file("demo", SCENARIO.as_bytes(), &[], &suite::registry()).map_err(Failure::harness)?;
    super::can_write_runs(&args.out, file.suites.iter().map(Suite::title))?;
    let seed = args.seed.unwrap_or_else(random_seed);
    let mut exit = Exit::AsExpected;
    for (introduction, suite) in INTRODUCTIONS.iter().zip(&file.suites) {
        print(&format!("{introduction}\n"));
        exit = exit.worst(show(args, suite, seed)?);
        if interrupt::interrupted() {
            return Ok(exit.worst(Exit::Interrupted));
        }
    }
    print(AFTER);
    Ok(exit)
}

fn show(args: &Args, suite: &Suite, seed: u64) -> Result<Exit, Failure> {
    let judged = {
        let _running = busy(&format!("running {}", suite.title()));
        runner().execute(&RunRequest::new(suite, SCENARIO, "raftcheck demo", seed), &args.out, &Silent)?
    };
    if judged.exit == Exit::AsExpected && !args.all_checks {
        print(&short_text(&judged));
    } else {
        Output { format: OutputFormat::Human, junit: None, all_checks: args.all_checks }
            .reporter(1)
            .judged(&judged);
    }
    Ok(judged.exit)
}

/// The steps with their results, and the verdict of the only check of the scenario.
fn short_text(judged: &Judged) -> String {
    let style = Style::of(&std::io::stdout());
    let step = |(typed, step): (&&str, &StepRecord)| format!("  {typed:18}{}\n", style.faint(&step.seen));
    let mut text: String = STEPS.iter().zip(&judged.steps).map(step).collect();
    match judged.checks.iter().find(|check| check.is_violated()) {
        Some(check) => {
            let proof = report::check_text(check).trim_end().replace('\n', "\n  ");
            text += &format!("  {} {proof}\n", style.bad("found"));
            text += &format!("  to see why: raftcheck explain {}\n", shell::near(&judged.directory));
        }
        None => text += &format!("  {} {}\n", style.good("PASS"), judged.headline),
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_steps_that_are_shown_are_those_of_the_scenario() {
        let verbs = SCENARIO.lines().filter_map(|line| line.strip_prefix("  - ")?.split(':').next());
        let shown = STEPS.iter().filter_map(|step| step.split(' ').next());
        assert!(verbs.filter(|verb| *verb != "cell").eq(shown));
    }
}
