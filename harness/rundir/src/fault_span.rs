//! When each fault of a run was active. The judge, the hunt, the shrinker and the reports all take that from here.
//!
//! Invariant: a span begins when its fault was requested. A kill has its effect before the harness has seen all of it, so a later
//! start could put a cause after its consequence.

use std::collections::BTreeMap;

use nemesis::target::Effect;

use crate::{CrashPointHitRecord, FaultEvent, FaultLine, Nanos, Phase, RunRecord};

/// The kind of fault that waits for a node to reach a crash point.
pub const CRASH_AT: &str = "crash-at";

/// A fault from its request to its end, or one injection at a crash point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultSpan {
    /// The number of the fault in the plan and in the ledger. An injection at a crash point has none.
    pub id: Option<u64>,
    /// The name of the fault's kind: "partition".
    pub kind: String,
    /// The target in words: "n1 | n2 n3".
    pub target: String,
    /// The target without the words that only repeat the kind: "n2" for a `pause` of "n2 paused".
    pub bare_target: String,
    pub start: Nanos,
    pub outcome: FaultOutcome,
    pub undone: Option<UndoneFault>,
    /// Why the last failed attempt to undo it has failed. A later attempt may have succeeded.
    pub undo_failure: Option<String>,
}

/// The outcome of an attempt to inject a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultOutcome {
    /// The fault had its whole effect from `effective` on.
    Installed { effective: Nanos, proof: String },
    /// The fault may have been partly active.
    Indeterminate { why: String },
    /// Nothing was done.
    Skipped { why: String },
    /// Only the attempt to undo it was recorded.
    Unrecorded,
    /// A node hit an armed crash point. The `crash-at` fault that armed it has a span of its own.
    CrashPoint(CrashPointHitRecord),
}

/// The end of a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UndoneFault {
    pub at: Nanos,
    pub how: String,
    /// Whether the fault did anything while it lasted.
    pub effect: Effect,
}

impl FaultSpan {
    /// All spans of a run, in the order of their starts. A run that was killed has no record, and so no injections at crash points.
    pub fn all(lines: &[FaultLine], record: Option<&RunRecord>) -> Vec<Self> {
        let mut phases = record.iter().flat_map(|record| &record.phases);
        let healing = phases.find(|phase| phase.phase == Phase::Healing).map_or(Nanos::MAX, |phase| phase.at);
        let mut spans = Vec::new();
        // The position of each fault among the spans.
        let mut positions = BTreeMap::new();
        for line in lines {
            if let Some(span) = Self::begun_by(line, healing) {
                positions.insert(line.id, spans.len());
                spans.push(span);
            }
        }
        // The healing may undo a fault before the outcome of its injection is written, so the ends are read in a second pass.
        for line in lines {
            let position = *positions.entry(line.id).or_insert_with(|| {
                spans.push(Self::new(line, line.t, FaultOutcome::Unrecorded));
                spans.len() - 1
            });
            match line.event.clone() {
                FaultEvent::Undone { how, effect } => {
                    spans[position].undone = Some(UndoneFault { at: line.t, how, effect });
                }
                FaultEvent::Stuck { why } => spans[position].undo_failure = Some(why),
                FaultEvent::Installed { .. }
                | FaultEvent::Indeterminate { .. }
                | FaultEvent::Skipped { .. } => {}
            }
        }
        spans.extend(record.iter().flat_map(|record| &record.strikes).map(Self::at_crash_point));
        spans.sort_by_key(|span| span.start);
        spans
    }

    fn begun_by(line: &FaultLine, healing: Nanos) -> Option<Self> {
        match line.event.clone() {
            FaultEvent::Installed { requested, effective, proof } => {
                Some(Self::new(line, requested, FaultOutcome::Installed { effective, proof }))
            }
            // The time of its request is not recorded. The outcome may come late, but the request came before the healing.
            FaultEvent::Indeterminate { why } => {
                Some(Self::new(line, line.t.min(healing), FaultOutcome::Indeterminate { why }))
            }
            FaultEvent::Skipped { why } => Some(Self::new(line, line.t, FaultOutcome::Skipped { why })),
            FaultEvent::Undone { .. } | FaultEvent::Stuck { .. } => None,
        }
    }

    fn new(line: &FaultLine, start: Nanos, outcome: FaultOutcome) -> Self {
        Self {
            id: Some(line.id),
            kind: line.fault.clone(),
            target: line.what.clone(),
            bare_target: line.bare_target().to_owned(),
            start,
            outcome,
            undone: None,
            undo_failure: None,
        }
    }

    fn at_crash_point(injection: &CrashPointHitRecord) -> Self {
        let CrashPointHitRecord { at, point, nodes, how, side, .. } = injection;
        let target = format!("{}: {} {} `{point}`", stores::ids::list(nodes), how.event(point), side.word());
        Self {
            id: None,
            kind: CRASH_AT.to_owned(),
            bare_target: target.clone(),
            target,
            start: *at,
            outcome: FaultOutcome::CrashPoint(injection.clone()),
            undone: None,
            undo_failure: None,
        }
    }

    /// `None` if it was never undone. An injection at a crash point ends where it starts.
    pub fn end(&self) -> Option<Nanos> {
        match &self.outcome {
            FaultOutcome::CrashPoint(_) => Some(self.start),
            _ => self.undone.as_ref().map(|undone| undone.at),
        }
    }

    /// Whether it is a fault that was seen to be installed.
    pub fn is_installed(&self) -> bool {
        matches!(self.outcome, FaultOutcome::Installed { .. })
    }

    /// Whether anything was done to the cluster, or may have been.
    pub fn was_injected(&self) -> bool {
        !matches!(self.outcome, FaultOutcome::Skipped { .. } | FaultOutcome::Unrecorded)
    }

    /// Whether it proved to have no effect, such as the cut of a link that nobody used.
    pub fn had_no_effect(&self) -> bool {
        matches!(self.undone, Some(UndoneFault { effect: Effect::None(_), .. }))
    }

    /// Whether it may be a cause of something that happened at this time.
    pub fn may_have_caused(&self, at: Nanos) -> bool {
        self.was_injected() && !self.had_no_effect() && self.start <= at
    }

    /// The record of an injection at a crash point.
    pub fn crash_point(&self) -> Option<&CrashPointHitRecord> {
        match &self.outcome {
            FaultOutcome::CrashPoint(injection) => Some(injection),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use stores::system::NodeId;

    use super::*;
    use crate::{CrashEffect, PhaseRecord, Side, Stage};

    fn line(t: Nanos, id: u64, event: FaultEvent) -> FaultLine {
        FaultLine { t, id, fault: "kill".to_owned(), what: "n1".to_owned(), target: None, event }
    }

    fn installed(requested: Nanos) -> FaultEvent {
        FaultEvent::Installed { requested, effective: requested + 1, proof: String::new() }
    }

    fn undone(effect: fn(String) -> Effect) -> FaultEvent {
        FaultEvent::Undone { how: String::new(), effect: effect(String::new()) }
    }

    fn intervals(spans: &[FaultSpan]) -> Vec<(Option<u64>, Nanos, Option<Nanos>)> {
        spans.iter().map(|span| (span.id, span.start, span.end())).collect()
    }

    #[test]
    fn faults_and_crash_points_are_in_the_order_of_their_requests() {
        let lines =
            [line(21, 1, installed(20)), line(30, 0, installed(10)), line(40, 0, undone(Effect::Seen))];
        let mut record = RunRecord::empty();
        record.strikes.push(CrashPointHitRecord {
            at: 15,
            point: "sync log".to_owned(),
            stage: Stage::Run,
            nodes: vec![NodeId(2)],
            how: CrashEffect::Kill,
            side: Side::After,
        });
        let spans = FaultSpan::all(&lines, Some(&record));
        assert_eq!(intervals(&spans), [(Some(0), 10, Some(40)), (None, 15, Some(15)), (Some(1), 20, None)]);
        assert_eq!(spans[1].target, "n2: a kill after `sync log`");
    }

    #[test]
    fn an_indeterminate_fault_starts_at_the_healing_at_the_latest() {
        let unclear = |t, id| line(t, id, FaultEvent::Indeterminate { why: String::new() });
        let mut record = RunRecord::empty();
        record.phases.push(PhaseRecord { phase: Phase::Healing, at: 50, events: 0 });
        let lines = [unclear(20, 0), line(60, 1, undone(Effect::Seen)), unclear(70, 1)];
        let spans = FaultSpan::all(&lines, Some(&record));
        assert_eq!(intervals(&spans), [(Some(0), 20, None), (Some(1), 50, Some(60))]);
    }

    #[test]
    fn a_fault_is_no_cause_if_it_was_skipped_had_no_effect_or_came_later() {
        let lines = [
            line(1, 0, FaultEvent::Skipped { why: String::new() }),
            line(3, 1, installed(2)),
            line(4, 1, undone(Effect::None)),
            line(12, 2, installed(10)),
            line(13, 3, installed(11)),
        ];
        let spans = FaultSpan::all(&lines, None);
        let causes: Vec<_> =
            spans.iter().filter(|span| span.may_have_caused(10)).map(|span| span.id).collect();
        assert_eq!(causes, [Some(2)]);
    }

    #[test]
    fn a_failure_to_undo_is_kept_even_if_the_injection_was_not_recorded() {
        let spans = FaultSpan::all(&[line(5, 7, FaultEvent::Stuck { why: "no leader".to_owned() })], None);
        assert_eq!(spans[0].undo_failure.as_deref(), Some("no leader"));
        assert!(!spans[0].was_injected());
    }
}
