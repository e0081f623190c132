//! `resolved.yaml` of a run directory as a suite. It has the fields of a plan, and the store as it was read.

use std::path::Path;

use report::terminal;
use rundir::layout::PLAN;
use shrink::replay::Recorded;
use suite::{Replaced, Suite};
use util::exit::Failure;

/// The run directory, if this file is its `resolved.yaml`.
pub(super) fn run_of(file: &Path) -> Option<&Path> {
    let run = file.parent().map(|run| if run.as_os_str().is_empty() { Path::new(".") } else { run })?;
    (file.ends_with(runs::RESOLVED) && run.join(PLAN).is_file()).then_some(run)
}

/// The suite, and the text that it was read from. Its store is found as `replay` finds it.
pub(super) fn read(run: &Path, sets: &[String], replaced: Replaced<'_>) -> Result<(Suite, String), Failure> {
    let file = run.join(runs::RESOLVED);
    if replaced.store.is_some() || replaced.workload.is_some() || replaced.nodes.is_some() {
        return Err(Failure::usage(format!(
            "{} is fitted to its store, so it takes no --store, --workload or --nodes. Run suite.yaml beside it instead",
            file.display()
        )));
    }
    let mut recorded = Recorded::read(run).map_err(Failure::usage)?;
    if !runs::is_resolved_unchanged(&recorded.dir) {
        return Err(Failure::usage(format!(
            "{} differs from the suite that was run. To change that suite, edit suite.yaml beside it, and run that",
            file.display()
        )));
    }
    for note in recorded.find_store(None, sets)? {
        terminal::note(&format!("note: {note}"));
    }
    Ok((recorded.plan.suite, recorded.text))
}
