//! The faults and steps of a run that its timeline shows.

use judge::RecordedRun;
use rundir::{CRASH_AT, FaultSpan, StepRecord};

use super::relevance::Relevance;
use super::rows::{Row, RowKind};

/// The faults that were injected. The wait for a crash point is left out if the injections at it are known.
pub(super) fn injected(recorded: &RecordedRun) -> Vec<FaultSpan> {
    let is_wait = |span: &FaultSpan| span.kind == CRASH_AT && span.crash_point().is_none();
    let is_shown = |span: &&FaultSpan| span.was_injected() && !(is_wait(span) && recorded.record.is_some());
    recorded.faults.spans.iter().filter(is_shown).cloned().collect()
}

pub(super) fn steps(steps: &[StepRecord]) -> Vec<Row> {
    steps.iter().map(|step| Row::new(step.t, RowKind::Step, step.text(), Relevance::Unusual)).collect()
}
