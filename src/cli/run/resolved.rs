//! `resolved.yaml` of a run directory as a suite. It has the fields of a plan, and the store as it was read.

use std::path::Path;

use report::terminal;
use rundir::layout::PLAN;
use shrink::replay::Recorded;
use suite::{Suite, Target};
use util::exit::Failure;

/// The run directory, if this file is its `resolved.yaml`.
pub(super) fn run_of(file: &Path) -> Option<&Path> {
    let run = file.parent().map(|run| if run.as_os_str().is_empty() { Path::new(".") } else { run })?;
    (file.ends_with(runs::RESOLVED) && run.join(PLAN).is_file()).then_some(run)
}

/// The suite, and the text that it was read from. Its store is found as `replay` finds it.
pub(super) fn read(run: &Path, target: &Target) -> Result<(Suite, String), Failure> {
    let file = run.join(runs::RESOLVED);
    if target.store.is_some() || target.workload.is_some() || target.nodes.is_some() {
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
    for note in recorded.find_store(None, &target.sets)? {
        terminal::note(&format!("note: {note}"));
    }
    target.options.apply(&mut recorded.plan.suite);
    Ok((recorded.plan.suite, recorded.text))
}
