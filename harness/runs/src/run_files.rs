//! Reads and removes the files of a judged run. Invariant: a missing or damaged file is no error, because a search kills many of its runs.

use std::fs;
use std::path::Path;

use judge::Judged;
use nemesis::ledger::LedgerEntry;
use rundir::layout::RunDir;
use rundir::{FaultSpan, Phase, RunRecord};

/// The record that a run writes at its end. A killed run has none.
pub fn record(judged: &Judged) -> Option<RunRecord> {
    RunDir::open(&judged.directory).and_then(|dir| dir.record()).ok()
}

pub fn fault_spans(judged: &Judged) -> Vec<FaultSpan> {
    RunDir::open(&judged.directory).map(|dir| dir.fault_spans()).unwrap_or_default()
}

pub fn ledger(judged: &Judged) -> Vec<LedgerEntry> {
    RunDir::open(&judged.directory).and_then(|dir| dir.ledger_entries()).unwrap_or_default()
}

/// When a phase began, in nanoseconds since the start of the run.
pub fn start_of(phase: Phase, record: &RunRecord) -> Option<u64> {
    Some(record.phases.iter().find(|begun| begun.phase == phase)?.at)
}

/// Removes the directory of a run that nobody needs. A directory that stays does no harm.
pub fn discard(judged: &Judged) {
    remove_run(&judged.directory);
}

pub fn remove_run(directory: &Path) {
    let _ = fs::remove_dir_all(directory);
    let latest = directory.with_file_name(rundir::layout::LATEST);
    if !latest.exists() {
        let _ = fs::remove_file(latest);
    }
}
