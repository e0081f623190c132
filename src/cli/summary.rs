//! `raftcheck summary`: the stored results below a folder, for a CI server. Nothing is judged again.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::exit::Exit;
use crate::hunt::Failure;
use crate::hunt::summary::Summary;
use crate::judge::Judged;
use crate::report::ci;
use crate::rundir::named;
use crate::stdout;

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
    hunts: Vec<Summary>,
}

/// Prints the summary. Its exit code does not depend on the verdicts.
pub(super) fn main(args: &Args) -> Result<Exit, Failure> {
    let mut results = Results::default();
    results.collect(&args.dir).map_err(|error| (Exit::Usage, error.to_string()))?;
    let Results { runs, hunts } = results;
    if runs.is_empty() && hunts.is_empty() {
        return Err((
            Exit::Usage,
            format!("{} has no results. Name the --out folder of a run or a hunt", args.dir.display()),
        ));
    }
    if args.annotations {
        stdout::print(
            &runs.iter().filter_map(|run| ci::annotation(run, args.file.as_deref())).collect::<String>(),
        );
        return Ok(Exit::AsExpected);
    }
    for hunt in hunts {
        stdout::print(&format!("### raftcheck hunt\n\n{}", ci::code_block(&hunt.text())));
    }
    if !runs.is_empty() {
        stdout::print(&ci::markdown(&runs));
    }
    Ok(Exit::AsExpected)
}

impl Results {
    fn collect(&mut self, dir: &Path) -> io::Result<()> {
        if dir.join("plan.json").is_file() {
            self.runs.extend(read(&dir.join("verdict.json")));
            return Ok(());
        }
        let entries = fs::read_dir(dir).map_err(|error| named(dir, error))?;
        let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
        paths.sort();
        for path in paths.iter().filter(|path| !path.is_symlink()) {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if path.is_dir() {
                self.collect(path)?;
            } else if name.starts_with("hunt-") && name.ends_with(".json") {
                self.hunts.extend(read(path));
            }
        }
        Ok(())
    }
}

/// A damaged file gets a warning, so that it does not hide the other results.
fn read<T: serde::de::DeserializeOwned>(path: &Path) -> Option<T> {
    fs::read(path)
        .and_then(|bytes| Ok(serde_json::from_slice(&bytes)?))
        .inspect_err(|error| eprintln!("warning: {} is left out: {error}", path.display()))
        .ok()
}
