//! `raftcheck summary`: the stored results below a folder, for a CI server. Nothing is judged again.

use std::path::{Path, PathBuf};
use std::{fmt, fs, io};

use basics::exit::{Exit, Failure};
use basics::files::named;
use basics::stdout;
use hunt::results::{self, Stored};
use judge::Judged;
use records::rundir;
use report::ci;

/// The arguments of `raftcheck summary`.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct Args {
    /// The folder that `run` or `hunt` has written
    #[arg(default_value = "raftcheck-runs")]
    dir: PathBuf,
    /// Print annotations for GitHub instead of Markdown
    #[arg(long)]
    annotations: bool,
    /// The file of your repository that gets the annotations
    #[arg(long, requires = "annotations")]
    file: Option<String>,
}

#[derive(Default)]
struct Results {
    runs: Vec<Judged>,
    hunts: Vec<Stored>,
}

/// Prints the summary. Its exit code does not depend on the verdicts.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let mut results = Results::default();
    results.collect(&args.dir).map_err(Failure::usage)?;
    let Results { runs, hunts } = results;
    if runs.is_empty() && hunts.is_empty() {
        return Err(Failure::usage(format!(
            "{} has no results. Name the --out folder of a run or a hunt",
            args.dir.display()
        )));
    }
    if args.annotations {
        stdout::print(
            &runs.iter().filter_map(|run| ci::annotation(run, args.file.as_deref())).collect::<String>(),
        );
        // A finding has the annotation of its run.
        for hunt in hunts.iter().filter(|hunt| !hunt.is_earlier() && hunt.summary.findings.is_empty()) {
            let annotation = ci::annotate(hunt.summary.exit(), &hunt.summary.text(), args.file.as_deref());
            stdout::print(&annotation.unwrap_or_default());
        }
        return Ok(Exit::AsExpected);
    }
    for hunt in hunts {
        let title = if hunt.is_earlier() { "raftcheck hunt (earlier)" } else { "raftcheck hunt" };
        let reminder = hunt.reminder().map(|reminder| format!("\nnote: {reminder}")).unwrap_or_default();
        stdout::print(&format!("### {title}\n\n{}", ci::code_block(&(hunt.summary.text() + &reminder))));
    }
    if !runs.is_empty() {
        stdout::print(&ci::markdown(&runs));
    }
    Ok(Exit::AsExpected)
}

impl Results {
    fn collect(&mut self, dir: &Path) -> io::Result<()> {
        if dir.join("plan.json").is_file() {
            self.runs.extend(or_warn(&dir.join("verdict.json"), read_run));
            return Ok(());
        }
        let entries = fs::read_dir(dir).map_err(|error| named(dir, error))?;
        let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
        paths.sort();
        for path in paths.iter().filter(|path| !path.is_symlink()) {
            if path.is_dir() {
                self.collect(path)?;
            } else if results::is_result(path) {
                self.hunts.extend(or_warn(path, Stored::read));
            }
        }
        Ok(())
    }
}

/// A damaged file gets a warning, so that it does not hide the other results.
fn or_warn<T, E: fmt::Display>(path: &Path, read: fn(&Path) -> Result<T, E>) -> Option<T> {
    read(path).inspect_err(|why| eprintln!("warning: {} is left out: {why}", path.display())).ok()
}

/// Reads a verdict. A command that needs the run directory gets the place where that lies now.
fn read_run(verdict: &Path) -> io::Result<Judged> {
    let mut judged = Judged::from_json(&fs::read(verdict)?)?;
    // Older hunts named the suite file of the run directory without its folder.
    let is_old_episode =
        judged.suite == "hunt" && judged.reproduce.contains("raftcheck run suite.yaml --seed");
    if is_old_episode || judged.reproduce == rundir::reproduce(&judged.directory) {
        judged.reproduce = rundir::reproduce(verdict.parent().unwrap_or(&judged.directory));
    }
    Ok(judged)
}
