//! `raftcheck summary`: the stored results below a folder, for a CI server. Nothing is judged again.

use std::path::PathBuf;

use basics::exit::{Exit, Failure};
use basics::stdout;
use report::ci;

use super::overview::folder::Results;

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
    /// Also count the runs that a later use of the same command has replaced
    #[arg(long)]
    all: bool,
}

/// Prints the summary. Its exit code does not depend on the verdicts.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let results = Results::below(&args.dir)?;
    results.warn();
    let (hunts, mut runs, mut earlier) = (results.hunts, Vec::new(), Vec::new());
    for run in results.runs {
        if run.is_earlier && !args.all { &mut earlier } else { &mut runs }.push(run.judged);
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
    if !earlier.is_empty() {
        stdout::print(&ci::earlier(&earlier));
    }
    Ok(Exit::AsExpected)
}
