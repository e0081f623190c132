//! The faults and steps of a run, as they were carried out.

use std::collections::BTreeMap;

use judge::RecordedRun;
use nemesis::target::Effect;
use records::{FaultEvent, Nanos, StoryLine, StrikeRecord};

use super::rows::{Row, RowKind};

/// The fault that only waits until a node comes to a point.
const CRASH_AT: &str = "crash-at";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultSpan {
    pub from: Nanos,
    /// `None` if it lasted until the end. A strike ends where it begins.
    pub to: Option<Nanos>,
    /// The kind: "network".
    pub name: String,
    /// The target: "n1 | n2 n3".
    pub what: String,
    /// The proof that it was in force, and what it did.
    pub proof: String,
    /// Whether it had no effect.
    pub is_idle: bool,
}

pub(super) fn spans(recorded: &RecordedRun) -> Vec<FaultSpan> {
    let mut spans: Vec<FaultSpan> = Vec::new();
    let mut open: BTreeMap<u64, usize> = BTreeMap::new();
    // Without its record, a run knows of its strikes only by their faults.
    for line in
        recorded.faults.lines.iter().filter(|line| line.fault != CRASH_AT || recorded.record.is_none())
    {
        let (from, proof) = match &line.event {
            // The effect of a kill begins before the harness has seen all of it.
            FaultEvent::Installed { requested, proof, .. } => (*requested, proof.clone()),
            FaultEvent::Indeterminate { why } => (line.t, format!("perhaps in force: {why}")),
            FaultEvent::Undone { effect, .. } => {
                if let Some(span) = open.remove(&line.id).map(|at| &mut spans[at]) {
                    let (Effect::Seen(text) | Effect::None(text)) = effect;
                    span.proof = format!("{}; {text}", span.proof);
                    (span.to, span.is_idle) = (Some(line.t), matches!(effect, Effect::None(_)));
                }
                continue;
            }
            FaultEvent::Skipped { .. } | FaultEvent::Stuck { .. } => continue,
        };
        open.insert(line.id, spans.len());
        spans.push(FaultSpan {
            from,
            to: None,
            name: line.fault.clone(),
            what: line.what.clone(),
            proof,
            is_idle: false,
        });
    }
    spans.extend(recorded.record.iter().flat_map(|record| &record.strikes).map(of_strike));
    spans.sort_by_key(|span| span.from);
    spans
}

fn of_strike(strike: &StrikeRecord) -> FaultSpan {
    let StrikeRecord { at, point, stage, nodes, how, side } = strike;
    let nodes = stores::ids::list(nodes);
    FaultSpan {
        from: *at,
        to: Some(*at),
        name: CRASH_AT.to_owned(),
        what: format!("{nodes}: {} {} `{point}`", how.event(point), side.word()),
        proof: format!("the call waited for the strike, in the stage `{}`", stage.word()),
        is_idle: false,
    }
}

pub(super) fn steps(steps: &[StoryLine]) -> Vec<Row> {
    steps.iter().map(|step| Row::new(step.t, RowKind::Step, "", step.text(), 45)).collect()
}
