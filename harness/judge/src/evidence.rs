//! Reading what a run left behind, however it ended.
//!
//! Invariant: what a long run wrote for every operation is read piece by piece, and held only as far as the budget reaches;
//! how far that was is said in the result.

mod history;
mod lines;
mod traces;

use std::io;
use std::path::PathBuf;

use checker::history::Recording;
use checker::trace::{PackedTrace, Trace};
use checker::verdict::{Budget, Cause};
pub(super) use lines::lines;
use nemesis::target::Effect;
use rundir::layout::RunDir;
use rundir::{EndRecord, FaultOutcome, FaultSpan, MEMORY, MemorySample, Phase, RunRecord, StepRecord};

use super::reported::assertions::Assertions;
use super::restores::Restores;
use super::{FaultCounts, JudgeLimits, LeakCheck};

/// Everything that is judged.
#[derive(Default)]
pub struct RecordedRun {
    /// The calls and answers of the clients.
    pub history: Recording,
    /// The budget that ran out while the history was read. If it is set, `history` is incomplete.
    pub history_spent: Option<Cause>,
    /// The traced roles, terms, votes and starts. The events about single log entries are not kept.
    pub trace: Trace,
    /// How many events the traces have in all.
    pub trace_events: usize,
    /// The budget that ran out while the traces were read. If it is set, later events are missing.
    pub trace_spent: Option<Cause>,
    pub assertions: Assertions,
    pub faults: FaultsRecord,
    pub(crate) restores: Restores,
    /// The steps of the scenario, as far as they were taken.
    pub steps: Vec<StepRecord>,
    /// The file that records what the nodes held in memory.
    pub memory: Option<PathBuf>,
    /// `None` unless the run was judged, and has repeated one fault often enough.
    pub leaks: Option<LeakCheck>,
    /// `None` if the recording process did not live to write it.
    pub record: Option<RunRecord>,
    /// Why there is no verdict on anything, if there is none.
    pub damage: Option<String>,
    /// The limit of raftcheck or of the host that leaves the run without a verdict. It is known once the run is judged.
    pub limit: Option<String>,
    /// Why the traces cannot be judged, if they cannot.
    pub trace_damage: Option<String>,
    /// Remarks from reading the files, such as a truncated history. Checks return their own remarks.
    pub reading_remarks: Vec<String>,
}

#[derive(Default)]
pub struct FaultsRecord {
    pub counts: FaultCounts,
    /// The kind of each fault that was installed, and had an effect.
    pub injected: Vec<String>,
    pub spans: Vec<FaultSpan>,
    /// The faults that could not be undone, with the reasons: the cluster did not do its part.
    pub left: Vec<String>,
}

impl RecordedRun {
    /// Whether every phase of the run was carried out.
    pub(super) fn is_whole(&self) -> bool {
        self.record.as_ref().is_some_and(|record| record.end == EndRecord::Complete)
    }

    /// The position in the history at which the final reads begin.
    pub(super) fn final_reads_from(&self) -> Option<usize> {
        let phases = &self.record.as_ref().filter(|record| !record.are_final_reads_cut_short)?.phases;
        phases.iter().find(|phase| phase.phase == Phase::FinalReads).map(|phase| phase.events)
    }

    /// The memory use of the nodes, one sample after the other.
    pub(super) fn memory_samples(&self) -> impl Iterator<Item = MemorySample> {
        // A cut last line is a sample less, no more.
        self.memory.iter().flat_map(|path| lines(path)).filter_map(|line| serde_json::from_slice(&line).ok())
    }

    /// Reads and returns the traces. Only their landmarks and their number of events stay in `self`.
    pub(super) fn read_traces(&mut self, dir: &RunDir, budget: &Budget<'_>) -> PackedTrace {
        let trace = traces::read(dir, self, budget);
        self.trace = trace.landmarks();
        self.trace_events = trace.len();
        trace
    }

    pub(super) fn read_history(&mut self, dir: &RunDir, budget: &Budget<'_>) {
        history::read(dir, self, budget);
    }
}

/// Reads what a run directory holds beside history and traces. Never fails: what cannot be read is said in the result.
pub(super) fn read(dir: &RunDir) -> RecordedRun {
    let mut recorded =
        RecordedRun { reading_remarks: dir.later_release().into_iter().collect(), ..RecordedRun::default() };
    match dir.record() {
        Ok(record) => recorded.record = Some(record),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            recorded.reading_remarks.push("the recording process exited before the run did".to_owned());
        }
        Err(error) => recorded.damage = Some(error.to_string()),
    }
    if let Err(freeze) = recorded.require_no_freeze(0..u64::MAX) {
        recorded.reading_remarks.push(freeze);
    }
    recorded.faults = FaultsRecord::new(dir.fault_spans());
    recorded.reading_remarks.extend(recorded.faults.remarks());
    recorded.restores = Restores::read(dir, &recorded.faults.spans);
    recorded.assertions = Assertions::read(dir);
    recorded.steps = dir.step_records();
    recorded.memory = Some(dir.file(MEMORY));
    recorded
}

/// Reads the history of a run, as far as the usual limits reach.
pub fn history_of(dir: &RunDir) -> Recording {
    let mut recorded = read(dir);
    recorded.read_history(dir, &Budget { expired: &|| false, memory_bytes: JudgeLimits::default().memory });
    recorded.history
}

/// Reads a whole run directory, as far as the usual limits reach.
pub(super) fn read_all(dir: &RunDir) -> RecordedRun {
    let budget = Budget { expired: &|| false, memory_bytes: JudgeLimits::default().memory };
    let mut recorded = read(dir);
    drop(recorded.read_traces(dir, &budget));
    recorded.read_history(dir, &budget);
    recorded
}

impl FaultsRecord {
    fn new(spans: Vec<FaultSpan>) -> Self {
        let mut faults = Self::default();
        for span in &spans {
            match span.outcome {
                FaultOutcome::Installed { .. } if span.had_no_effect() => faults.counts.idle += 1,
                FaultOutcome::Installed { .. } => {
                    faults.counts.installed += 1;
                    faults.injected.push(span.kind.clone());
                }
                FaultOutcome::Indeterminate { .. } => faults.counts.indeterminate += 1,
                FaultOutcome::Skipped { .. } => faults.counts.skipped += 1,
                FaultOutcome::Unrecorded | FaultOutcome::CrashPoint(_) => {}
            }
            if let Some(why) = &span.undo_failure
                && span.undone.is_none()
            {
                faults.left.push(format!("{} {}: {why}", span.kind, span.target));
            }
        }
        Self { spans, ..faults }
    }

    /// Remarks on the faults that had no effect, or were undone only at a later attempt.
    fn remarks(&self) -> Vec<String> {
        let mut remarks = Vec::new();
        for span in &self.spans {
            let Some(undone) = &span.undone else { continue };
            if let Some(why) = &span.undo_failure {
                remarks.push(format!("at first it was not undone: {} {}: {why}", span.kind, span.target));
            }
            if let Effect::None(why) = &undone.effect
                && span.is_installed()
            {
                remarks.push(format!("{} {} had no effect: {why}", span.kind, span.target));
            }
        }
        remarks
    }
}

/// Reads the traces of a run once more, as far as the budget allows.
pub fn traces_again(dir: &RunDir, budget: &Budget<'_>) -> PackedTrace {
    traces::read(dir, &mut read(dir), budget)
}
