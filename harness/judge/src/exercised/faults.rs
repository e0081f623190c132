//! The faults of a suite that did not take effect, and the crash points and moments that they did not reach.
//!
//! Invariant: a crash point that a node has passed is missed, and not gone. Only a point that no node passed may have been removed by a fix.

use std::collections::{BTreeMap, BTreeSet};

use checker::history::visible;
use checker::verdict::counted;
use events::moment::Moment;
use nemesis::settings;
use nemesis::target::Effect;
use rundir::plan::Plan;
use rundir::{FaultOutcome, FaultSpan, Nanos, RunRecord, Stage};
use suite::{FaultStep, NotTested};

use super::{Item, Omission};
use crate::evidence::RecordedRun;

/// One omission for each kind of fault that the run was to inject, and that never took effect.
pub(super) fn without_effect(plan: &Plan, recorded: &RecordedRun) -> Vec<Omission> {
    let spans = &recorded.faults.spans;
    let steps = plan.suite.faults.iter().flat_map(|faults| &faults.steps).filter_map(FaultStep::fault);
    let kinds: BTreeSet<&String> =
        steps.map(|used| &used.fault).chain(spans.iter().map(|span| &span.kind)).collect();
    let omission = |kind: &String| {
        let why = spans.iter().filter(|span| span.kind == *kind).find_map(why_without_effect);
        let why = visible(why.unwrap_or("the run never came to it"));
        Omission::no_effect(Item::Fault(kind.clone()), format!("no `{kind}` took effect ({why})"))
    };
    kinds.into_iter().filter(|kind| !recorded.faults.injected.contains(kind)).map(omission).collect()
}

/// When a fault of each class first took effect.
pub(super) fn classes(plan: &Plan, recorded: &RecordedRun) -> BTreeMap<String, Nanos> {
    let mut classes = BTreeMap::new();
    for span in recorded.faults.spans.iter().filter(|span| span.is_installed() && !span.had_no_effect()) {
        if let Some(fault) = span.id.and_then(|id| plan.fault(id)) {
            classes.entry(nemesis::traits::class_id(&fault.kind, &fault.params)).or_insert(span.start);
        }
    }
    classes
}

/// The names of the steps that have added writes or paused them in full.
pub(super) fn complete_writes(recorded: &RecordedRun) -> BTreeSet<String> {
    let steps = recorded.record.iter().flat_map(|record| &record.writes);
    steps.filter(|done| done.is_complete()).map(|done| done.step.name().to_owned()).collect()
}

fn why_without_effect(span: &FaultSpan) -> Option<&str> {
    match (&span.outcome, span.undone.as_ref().map(|undone| &undone.effect)) {
        (FaultOutcome::Skipped { why } | FaultOutcome::Indeterminate { why }, _)
        | (_, Some(Effect::None(why))) => Some(why),
        _ => None,
    }
}

/// How often a fault was injected at each crash point that a node has passed.
pub(super) fn crash_points(record: &RunRecord) -> BTreeMap<String, u64> {
    let mut points: BTreeMap<String, u64> =
        record.points.iter().map(|passed| (passed.point.clone(), 0)).collect();
    for hit in &record.strikes {
        *points.entry(hit.point.clone()).or_default() += 1;
    }
    points
}

/// The crash point or the moment that the suite aims at, if the run has injected nothing there.
pub(super) fn missed_aim(plan: &Plan, recorded: &RecordedRun) -> Option<Omission> {
    if !recorded.is_whole() {
        return None;
    }
    let record = recorded.record.as_ref()?;
    let unhit = recorded.faults.spans.iter().filter(|span| span.had_no_effect() && record.strikes.is_empty());
    let mut faults = unhit.filter_map(|span| plan.fault(span.id?));
    if let Some(fault) = faults.find(|fault| nemesis::faults::strikes_at_files(&fault.kind, &fault.params)) {
        let points = settings::words(&fault.params, "point").unwrap_or_default();
        let during = settings::text(&fault.params, "during").ok();
        let stage = Stage::ALL.into_iter().find(|stage| Some(stage.word()) == during);
        let mut passed =
            record.points.iter().filter(|passed| stage.is_none_or(|stage| passed.stage == stage));
        let is_passed =
            passed.any(|passed| points.iter().any(|point| rundir::point_fits(point, &passed.point)));
        let name = visible(&points.join("`, `")).into_owned();
        return Some(if is_passed { missed_point(&name) } else { unreached_point(&name) });
    }
    if recorded.faults.counts.installed > 0 {
        return None;
    }
    // No fault was installed, so the steps may have waited in vain for a moment before one.
    let steps = &plan.suite.faults.as_ref()?.steps;
    let last_fault = steps.iter().rposition(|step| step.fault().is_some())?;
    let mut awaited = steps[..last_fault].iter().filter_map(FaultStep::moment);
    let gone =
        awaited.find(|moment| can_be_removed(*moment) && !record.moments.contains_key(moment.name()))?;
    Some(unreached_moment(gone.name()))
}

/// The remarks on steps that did nothing. The faults around them came at other times than the suite says.
pub(crate) fn idle_steps(plan: &Plan, recorded: &RecordedRun) -> Vec<String> {
    let missed = recorded.record.iter().flat_map(|record| &record.missed_moments);
    let waits =
        Vec::from_iter(missed.map(|(name, count)| format!("{} for `{name}`", counted(*count, "waits"))));
    let mut remarks = Vec::new();
    if !waits.is_empty() {
        let waits = waits.join(", ");
        remarks.push(format!(
            "the steps went on after a timeout in {waits}. `within` under `faults` sets how long a step waits"
        ));
    }
    let steps = plan.suite.faults.as_ref().map_or(&[][..], |faults| &faults.steps);
    let healed = steps.iter().flat_map(|step| match step {
        FaultStep::Heal(kinds) => &kinds[..],
        _ => &[],
    });
    // With `repeat`, a `heal` can end a fault of the turn before, so the order of the steps does not matter here.
    let is_injected =
        |kind: &&String| steps.iter().filter_map(FaultStep::fault).any(|used| used.fault == **kind);
    for kind in BTreeSet::from_iter(healed.filter(|kind| !is_injected(kind))) {
        remarks.push(format!("`heal: {kind}` ended nothing, because no step injects that fault"));
    }
    let writes = recorded.record.iter().flat_map(|record| &record.writes);
    let of_writes = writes
        .filter(|done| !done.is_complete())
        .map(|done| format!("the step `{}` was not carried out in full: {}", done.step.name(), done.text()));
    remarks.extend(BTreeSet::from_iter(of_writes));
    remarks
}

/// The remark on the named places at which no thread was stalled, in a run that has stalled at others.
pub(crate) fn unreached_places(plan: &Plan, recorded: &RecordedRun) -> Option<String> {
    let stalled = &recorded.record.as_ref()?.stalled_places;
    if stalled.is_empty() {
        return None;
    }
    let named =
        plan.faults.iter().filter_map(|fault| nemesis::faults::stalled_places(&fault.kind, &fault.params));
    let unreached =
        Vec::from_iter(BTreeSet::from_iter(named.flatten().filter(|place| !stalled.contains_key(*place))));
    (!unreached.is_empty())
        .then(|| format!("no thread was stalled at `{}`", visible(&unreached.join("`, `"))))
}

/// Whether a change to the store could remove this moment. The excluded moments are missing only if the store
/// does not work, or if no fault was injected.
pub(super) fn can_be_removed(moment: Moment) -> bool {
    !matches!(moment, Moment::Write | Moment::Leader | Moment::Healed | Moment::Restart | Moment::Held)
}

pub(super) fn missed_point(name: &str) -> Omission {
    let why = format!("the nodes passed the crash point `{name}` only while no fault was armed");
    Omission::no_effect(Item::CrashPoint(name.to_owned()), why)
}

pub(super) fn unreached_point(name: &str) -> Omission {
    let reason = NotTested::NotReached { what: format!("the crash point `{name}`") };
    Omission { item: Item::CrashPoint(name.to_owned()), reason }
}

pub(super) fn unreached_moment(name: &str) -> Omission {
    let reason = NotTested::NotReached { what: format!("the moment `{name}`") };
    Omission { item: Item::Moment(name.to_owned()), reason }
}
