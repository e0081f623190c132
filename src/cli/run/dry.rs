//! `raftcheck run --dry-run`: the runs that would be made, with all that is drawn for them.
//!
//! Invariant: the same arguments with the same seed make these runs, in this order, from these plans.

use std::fmt::Write as _;

use checker::verdict::counted;
use report::kept::KeptTally;
use report::terminal;
use rundir::plan::{self, Plan};
use serde::Serialize;
use util::exit::{Exit, Failure};
use util::stdout;

use super::share::Share;
use super::{Args, Job};
use crate::cli::OutputFormat;
use gate::LoadedSuite;

/// One run that would be made. What it has in common with a judged run has the same name there.
#[derive(Serialize)]
struct Planned<'a> {
    /// The suite's name, with that of the cell.
    suite: String,
    seed: u64,
    file: &'a str,
    expect: String,
    reproduce: String,
    /// The plan that `plan.json` of the run directory would hold.
    plan: Plan,
}

/// The output of `--format json`.
#[derive(Serialize)]
struct Document<'a> {
    format: u32,
    runs: Vec<Planned<'a>>,
    #[serde(skip_serializing_if = "KeptTally::is_empty")]
    kept_suites: KeptTally,
}

/// Prints the runs. `kept` has the kept suites that are left out, if the command is a gate.
pub(super) fn main(
    args: &Args,
    loaded: &[LoadedSuite],
    mut kept: Option<KeptTally>,
    first_seed: u64,
) -> Result<Exit, Failure> {
    let mut exit = Exit::AsExpected;
    for entry in loaded {
        if let Some(lack) = plan::network_lacks(&entry.suite) {
            terminal::note(&format!("error: {} cannot run like this: {lack}", entry.file));
            exit = Exit::Unavailable;
        }
    }
    // Nobody asks which version of the system is here, or whether it is.
    let suites: Vec<(LoadedSuite, String)> =
        loaded.iter().map(|loaded| (loaded.clone(), String::new())).collect();
    let mut text = String::new();
    let mut runs = Vec::new();
    let mut count = 0;
    for job in super::jobs::of(&suites, first_seed, &Share::of(args, loaded)) {
        count += 1;
        let plan =
            job.run(args).plan().map_err(|error| Failure::usage(format!("{}: {error}", job.loaded.file)))?;
        let suite = &job.loaded.suite;
        let planned = Planned {
            suite: suite.title(),
            seed: job.seed,
            file: &job.loaded.file,
            expect: suite.expect.words(),
            reproduce: plan.reproduce(),
            plan,
        };
        match args.output.format {
            OutputFormat::Human => text.push_str(&line(args, &job)),
            OutputFormat::Json => runs.push(planned),
            OutputFormat::Jsonl => {
                let _ = writeln!(text, "{}", serde_json::to_string(&planned).unwrap_or_default());
            }
        }
    }
    if let Some(tally) = &mut kept {
        super::regressions::count(args, loaded, |_| true, tally);
    }
    let kept_suites = kept.unwrap_or_default();
    let account = kept_suites.text("would run");
    if args.output.format == OutputFormat::Json {
        text = serde_json::to_string_pretty(&Document { format: 1, runs, kept_suites }).unwrap_or_default()
            + "\n";
    }
    stdout::print(&text);
    if !account.is_empty() {
        terminal::note(account.trim_end());
    }
    if args.output.format == OutputFormat::Human && exit == Exit::AsExpected {
        let is_one_file = loaded.windows(2).all(|pair| pair[0].file == pair[1].file);
        let valid = if is_one_file { "The suite is valid" } else { "All suites are valid" };
        terminal::note(&format!("{valid}: {} planned, and nothing was started.", counted(count, "runs")));
    }
    Ok(exit)
}

/// A line for people. The seed is worth a word only where it was chosen or tells runs apart.
fn line(args: &Args, job: &Job<'_>) -> String {
    let suite = &job.loaded.suite;
    let mut text = format!("{}: {}", job.loaded.file, suite.name);
    if let Some(cell) = &suite.cell {
        let _ = write!(text, " {cell}");
    }
    if args.seed.is_some() || args.runs > 1 {
        let _ = write!(text, " seed {}", job.seed);
    }
    text + "\n"
}
