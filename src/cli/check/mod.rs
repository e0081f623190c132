//! `raftcheck check`: judge what was recorded, a run of ours or a history of anybody's.
//!
//! Invariant: a run directory is judged by its own suite and nothing typed here changes that; a history file brings no
//! settings, so every one that counts is named in the output, whether it was typed, found in the file, or a default.

mod deadline;
mod display;
mod exercises;
mod history;
mod input;
mod maelstrom;
mod names;
mod options;
mod queues;
mod show;
mod transactions;

use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use checker::history::formats::{Format, Reading};
use deadline::Deadline;
use judge::{JudgeLimits, Judged};
use options::Options;
use report::{Reporter, terminal};
use rundir::layout::RunDir;
use util::exit::{Exit, Failure};

use super::{Output, failure};

/// The arguments of `raftcheck check`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "In a pipe or a file, a run gets a line for every check.")]
pub(super) struct Args {
    /// Run directories, ids of findings, or history files of raftcheck, Jepsen, Knossos or Porcupine. You can also name a Jepsen store or
    /// one of its test directories. `-` is standard input
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// The --out folder of the hunt, to look for an id in
    #[arg(long, value_name = "DIR", default_value = super::finding::OUT)]
    out: PathBuf,
    #[command(flatten)]
    options: Options,
    #[command(flatten)]
    output: Output,
}

/// How a history of this format is understood where nothing was typed.
pub fn usual_reading(format: Format, head: &[u8]) -> Reading {
    Options::default().reading(format, head)
}

/// The runs and histories that the paths lead to.
#[derive(Default)]
struct Found {
    runs: Vec<PathBuf>,
    histories: Vec<PathBuf>,
}

impl Found {
    /// Looks at a path. Fails if nothing can be judged there.
    fn add(&mut self, path: &Path) -> Result<(), Failure> {
        let is_directory = path.as_os_str() != "-"
            && path
                .metadata()
                .map_err(|error| Failure::usage(format!("{}: {error}", path.display())))?
                .is_dir();
        if !is_directory {
            self.histories.push(path.to_owned());
            return Ok(());
        }
        if path.join("plan.json").exists() {
            self.runs.push(path.to_owned());
            return Ok(());
        }
        let store = input::JepsenStore::new(path)?;
        for test in &store.without {
            terminal::note(&format!(
                "note: {}: there is no history.edn or history.txt, so it is not judged",
                test.display()
            ));
        }
        if store.histories.is_empty() {
            return Err(Failure::usage(nothing_in(path)));
        }
        self.histories.extend(store.histories);
        Ok(())
    }
}

/// Why nothing can be judged in a directory.
fn nothing_in(path: &Path) -> String {
    let is_run = |directory: &PathBuf| directory.join("plan.json").is_file();
    let latest = path.join("latest");
    let inner = std::fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut suites: Vec<PathBuf> = inner.map(|suite| suite.join("latest")).filter(is_run).collect();
    suites.sort();
    let store = path.join("store");
    let advice = match suites.first() {
        _ if is_run(&latest) => format!("; its latest run is {}", latest.display()),
        Some(run) => format!("; the runs of its suites lie below it, such as {}", run.display()),
        None if store.is_dir() => format!("; the tests of Jepsen are judged with: raftcheck check {}", store.display()),
        None => "; and it holds no history.edn or history.txt of Jepsen, so it is not a Jepsen test or store either".to_owned(),
    };
    format!("{} is not a run directory: it has no plan.json{advice}", path.display())
}

pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    if let Some(contradiction) = args.options.contradiction(&args.paths, args.output.format) {
        return Err(Failure::usage(contradiction));
    }
    if args.output.junit.is_some() && args.output.junit == args.options.display.html {
        return Err(Failure::usage("--html and --junit name the same file"));
    }
    JudgeLimits::explain_out_of_memory();
    let mut found = Found::default();
    let mut exit = Exit::AsExpected;
    for path in &args.paths {
        // A word that is no id of a finding gets the error of a missing file.
        let path = super::finding::run_of(path, &args.out).unwrap_or_else(|_| path.clone());
        exit = exit.worst(failure::exit_of(found.add(&path)));
    }
    let Found { runs, histories } = found;
    if let (Some(run), Some(history)) = (runs.first(), histories.first()) {
        let run = run.display();
        let history = history.display();
        return Err(Failure::usage(format!(
            "{history} is a history and {run} is taken for a run directory: judge them one after the other"
        )));
    }
    if args.options.display.html.is_some() && histories.len() > 1 {
        return Err(Failure::usage(format!(
            "--html writes one page, and here are {} histories",
            histories.len()
        )));
    }
    if runs.is_empty() && histories.is_empty() {
        return Ok(exit);
    }
    if let Some(page) = &args.options.display.html {
        super::can_write("--html", page)?;
    }
    if histories.is_empty() {
        args.output.can_write()?;
        return Ok(exit.worst(check_runs(args, &runs)?));
    }
    if args.output.junit.is_some() {
        return Err(Failure::usage("--junit is for run directories: a history has no suite to report on"));
    }
    Ok(exit.worst(history::check_all(&histories, &args.options, args.output.format)))
}

/// Judges the runs again.
fn check_runs(args: &Args, runs: &[PathBuf]) -> Result<Exit, Failure> {
    if let Some(option) = args.options.first_given() {
        return Err(Failure::usage(format!(
            "{option} is for history files: a run directory is judged by its own suite"
        )));
    }
    // Scripts search the output for the line of one check.
    let all_checks = args.output.all_checks || !std::io::stdout().is_terminal();
    let reporter = Output { all_checks, ..args.output.clone() }.reporter(runs.len());
    let mut all = Vec::new();
    let mut exit = Exit::AsExpected;
    for directory in runs {
        let checked =
            util::panics::contain(|| check_run(directory, &args.options, reporter.as_ref(), &mut all));
        exit = exit.worst(checked.flatten().unwrap_or_else(failure::print));
    }
    reporter.finished(&all);
    Ok(exit.worst(failure::exit_of(args.output.write_junit(&all, &[], &[]))))
}

/// Judges one run, shows it, and adds it to `all`.
fn check_run(
    directory: &Path,
    options: &Options,
    reporter: &dyn Reporter,
    all: &mut Vec<Judged>,
) -> Result<Exit, Failure> {
    let failed = |exit, why: &str| Failure::new(exit, format!("{}: {why}", directory.display()));
    if RunDir::open(directory).is_ok_and(|dir| dir.is_going_on()) {
        let why = "this run is still going on, and is judged when it ends. To judge it now, check a copy of the directory";
        return Err(failed(Exit::Inconclusive, why));
    }
    let limits = options.limits_of_run();
    let path = directory.to_owned();
    let deadline = Deadline::after(limits.timeout);
    let too_late = |what: &str| failed(Exit::Inconclusive, &format!("the --timeout ended before {what}"));
    let judgement = deadline
        .wait_for(move || RunDir::open(&path).and_then(|dir| judge::again(&dir, &limits)))
        .ok_or_else(|| too_late("the run was judged"))?
        .map_err(|error| failed(Exit::Usage, &error.to_string()))?;
    reporter.judged(&judgement.judged);
    all.push(judgement.judged.clone());
    let exit = judgement.judged.exit;
    let display = options.display.clone();
    if !display.is_wanted() {
        return Ok(exit);
    }
    let shown = deadline.wait_for(move || display::of_run(&judgement, &display));
    Ok(exit.worst(failure::exit_of(shown.unwrap_or_else(|| Err(too_late("the verdict was explained"))))))
}
