//! What a recorded run shows about its faults, without another run.
//!
//! Invariant: a fault stays unless the files show that it was skipped, had no effect, or came after the violation.

use std::collections::BTreeMap;
use std::time::Duration;

use checker::params::Param;
use episodes::fault_patterns::{WITHIN_FAILOVERS, round};
use judge::{AUDIT, Check, NODES_STAY_UP, RECOVERS};
use rundir::plan::{Plan, moment_of};
use rundir::{CrashPointHitRecord, Phase};
use suite::{FaultPlan, FaultStep, FaultUse, SEED, Suite, WHEN};
use util::exit::Failure;

use super::draft::Draft;
use super::faults::{self, at_points, is_at_crash_points, with_plan};
use super::kills::{self, Hit};
use crate::replay::{Recorded, failover_ns, with_margin};
use crate::{suite_file, suspect};

/// The few faults that are left of a mix may be played this often.
const TURNS_OF_A_MIX: u32 = 4;

/// The faults of a recorded run, from which shrinking starts.
pub struct RecordedFaults {
    /// The suite with all its faults.
    pub whole: Draft,
    /// The suite with only the faults that were injected before the violation.
    pub start: Draft,
    /// The suite with only the fault that was injected last.
    pub(super) last: Option<Draft>,
    /// The limits of a result: the most turns, and the most faults in all turns together.
    pub(super) turns_max: u32,
    pub(super) played_max: usize,
    pub(super) hits: Vec<Hit>,
    /// The check that the run has violated.
    pub(super) check: Option<String>,
    /// The crash point that has most likely lost the write which the audit has missed.
    pub(super) suspect: Option<String>,
    /// The wall-clock time that the run took.
    pub(super) took: Duration,
}

/// When a step last began its fault, and in which turn.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Begun {
    at: u64,
    turn: u32,
}

impl RecordedFaults {
    /// The faults of a suite, if nothing is known about which of them took effect.
    pub fn from_suite(suite: Suite) -> Self {
        let took = suite.duration() / suite.system.speed;
        let whole = Draft::from(suite);
        let (turns_max, played_max) = (whole.turns(), whole.faults() * whole.turns() as usize);
        Self {
            start: whole.clone(),
            whole,
            last: None,
            turns_max,
            played_max,
            hits: Vec::new(),
            check: None,
            suspect: None,
            took,
        }
    }

    /// Moves the recorded faults into `suite`, which supplies the name, the checks and all other settings.
    pub fn in_suite(self, suite: Suite) -> Self {
        let moved = |draft: Draft| {
            let Suite { faults, duration_ns, .. } = draft.suite;
            Draft::from(Suite { faults, duration_ns, ..suite.clone() })
        };
        Self { start: moved(self.start), last: self.last.map(moved), whole: suite.into(), ..self }
    }

    /// Whether a result has fewer faults or turns, or anything plainer, than the recorded suite with its needless checks left out.
    pub fn is_reduced_in(&self, result: &Draft) -> bool {
        result.faults() < self.whole.faults()
            || result.turns() < self.whole.turns()
            || ![&self.whole, &self.start].contains(&result)
    }

    pub fn new(recorded: &Recorded, check: &Check) -> Result<Self, Failure> {
        let plan = &recorded.plan;
        let name = check.name.as_str();
        if ![RECOVERS, NODES_STAY_UP, AUDIT, judge::LOAD, judge::INVARIANTS, "assertions"].contains(&name)
            && plan.suite.checks.iter().all(|used| used.check != name)
        {
            return Err(Failure::usage(format!(
                "`{name}` cannot be shrunk, because no suite can name it as a check"
            )));
        }
        let mut suite = Suite { name: format!("{name}-{}", plan.seed), ..plan.suite.clone() };
        suite_file::narrow_checks(&mut suite, &[name]);
        let until = recorded.time_of(check).unwrap_or(u64::MAX);
        let is_mix = suite.faults.is_some() && !plan.has_steps();
        if is_mix {
            suite.faults = Some(mix_as_steps(plan));
        }
        let stalled = recorded.record.iter().flat_map(|record| record.stalled_places.keys().cloned());
        let suite = super::stalls::only_at(&suite, &Vec::from_iter(stalled)).unwrap_or(suite);
        let whole = Draft::new(suite, &recorded.text)?;
        let (start, last) = match (&whole.scenario, &plan.suite.script) {
            (Some(steps), Some(script)) => {
                let until = if recorded.is_before_healing(until) { until } else { u64::MAX };
                let scenario = Some(steps.until(script, &recorded.judged.steps, until));
                (Draft { scenario, ..whole.clone() }, None)
            }
            _ => injected(&whole.suite, recorded, until),
        };
        let end = recorded.record.as_ref().and_then(|record| record.phases.last()).map(|phase| phase.at);
        let injections = Vec::from_iter(recorded.record.iter().flat_map(|record| &record.strikes));
        let turns_max = if is_mix { TURNS_OF_A_MIX } else { whole.turns() };
        Ok(Self {
            played_max: whole.faults() * whole.turns() as usize,
            check: Some(name.to_owned()),
            suspect: suspect::behind_missed_write(check, &injections).map(|hit| hit.point.clone()),
            hits: kills::hits(&recorded.dir, plan, until),
            took: Duration::from_nanos(end.or(recorded.time_of(check)).unwrap_or(0))
                / plan.suite.system.speed,
            whole,
            start,
            last,
            turns_max,
        })
    }
}

/// The faults that were drawn from a mix, with their times, lengths and seeds.
fn mix_as_steps(plan: &Plan) -> FaultPlan {
    let mut steps = Vec::new();
    let mut now = 0;
    for fault in &plan.faults {
        steps.push(FaultStep::Delay(round(fault.at_ns.saturating_sub(now) as f64)));
        steps.extend(moment_of(fault).map(FaultStep::Wait));
        now = fault.at_ns;
        let mut settings = fault.params.clone();
        let lasts = round(fault.for_ns as f64);
        settings.0.entry("for".to_owned()).and_modify(|range| *range = Param::Range(lasts, lasts));
        settings.0.remove(WHEN);
        settings.0.insert(SEED.to_owned(), Param::Count(fault.seed));
        steps.push(FaultStep::Fault(FaultUse { fault: fault.kind.clone(), weight: 1, settings }));
    }
    steps.push(FaultStep::Delay(round(plan.suite.duration_ns.saturating_sub(now) as f64)));
    let mix = plan.suite.faults.as_ref();
    FaultPlan {
        within_ns: mix.and_then(|mix| mix.within_ns),
        permanent: mix.and_then(|mix| mix.permanent.clone()),
        ..FaultPlan::of_steps(steps)
    }
}

/// The suite with the faults that were injected until then, and with the last of them alone.
fn injected(whole: &Suite, recorded: &Recorded, until: u64) -> (Draft, Option<Draft>) {
    let mut begun = whole.faults.as_ref().map(|plan| begun(plan, recorded, until)).unwrap_or_default();
    let injections = injections(whole, recorded, until);
    let mut points: Vec<&str> = Vec::new();
    for injection in injections.iter().flatten() {
        points.retain(|point| *point != injection.point);
        points.push(&injection.point);
    }
    let fault_of = |step: usize| whole.faults.as_ref().and_then(|plan| plan.steps.get(step)?.fault());
    let is_traced_crash_at =
        |step: usize| injections.is_some() && fault_of(step).is_some_and(is_at_crash_points);
    begun.retain(|step, _| !is_traced_crash_at(*step) || !points.is_empty());

    let has_permanent = !recorded.is_before_healing(until);
    let cut = cut(whole, &begun, recorded, until);
    let steps = whole.faults.as_ref().map_or(0, |plan| plan.steps.len());
    let permanent = cut.faults.as_ref().map_or(steps, |plan| plan.steps.len());
    let keeping = |stays: &dyn Fn(usize) -> bool, points: &[&str]| -> Draft {
        let rest = &mut |step, used: &FaultUse| match step {
            _ if !stays(step) => None,
            _ if step != permanent && is_traced_crash_at(step) => at_points(used, points),
            _ => Some(used.clone()),
        };
        faults::rebuilt(&cut, rest).into()
    };
    let last_injection = injections.iter().flatten().map(|injection| injection.at).max();
    let time_of = |step: usize| match last_injection {
        Some(at) if is_traced_crash_at(step) => at,
        _ => begun[&step].at,
    };
    let last_step = begun.keys().copied().max_by_key(|step| time_of(*step));
    let last_point = &points[points.len().saturating_sub(1)..];
    let last_alone = last_step.map(|last| keeping(&|step| step == last, last_point));
    let all =
        keeping(&|step| if step == permanent { has_permanent } else { begun.contains_key(&step) }, &points);
    (all, last_alone.map(|draft| super::waits::joined(&draft.suite).into()))
}

/// The steps whose faults began until then, and had an effect.
fn begun(plan: &FaultPlan, recorded: &Recorded, until: u64) -> BTreeMap<usize, Begun> {
    let spans = recorded.dir.fault_spans();
    let causes = spans.iter().filter(|span| span.may_have_caused(until));
    let times: BTreeMap<u64, u64> = causes.filter_map(|span| Some((span.id?, span.start))).collect();
    let mut begun = BTreeMap::new();
    let mut planned = recorded.plan.faults.iter();
    let mut turn = 0;
    let mut before = None;
    for step in plan.all_steps() {
        let index = plan.steps.iter().position(|planned| std::ptr::eq(planned, step));
        if index <= before {
            turn += 1;
        }
        before = index;
        if step.fault().is_some()
            && let Some(fault) = planned.next()
            && let (Some(index), Some(&at)) = (index, times.get(&fault.id.0))
        {
            begun.insert(index, Begun { at, turn });
        }
    }
    begun
}

/// The injections at crash points until then, the likeliest culprit last. `None` if nobody can tell which fault has made them.
fn injections<'r>(whole: &Suite, recorded: &'r Recorded, until: u64) -> Option<Vec<&'r CrashPointHitRecord>> {
    let crash_ats: Vec<&FaultUse> = faults::uses(whole).filter(|used| is_at_crash_points(used)).collect();
    // With `skip`, the other points count too.
    let skips = |used: &FaultUse| nemesis::settings::count(&used.settings, "skip").is_ok_and(|skip| skip > 0);
    if !matches!(crash_ats[..], [only] if !skips(only)) {
        return None;
    }
    let record = recorded.record.as_ref()?;
    let mut injections: Vec<_> = record.strikes.iter().filter(|injection| injection.at <= until).collect();
    let unready = record.unformed.as_ref().and_then(|unformed| Some(unformed.node?.to_string()));
    let victim = record.first_unexpected_exit().map(|exit| exit.node.clone()).or(unready);
    injections.sort_by_key(|injection| injection.nodes.iter().any(|node| Some(node.to_string()) == victim));
    Some(injections)
}

/// The suite without the steps and turns that came after the last fault that was injected.
fn cut(whole: &Suite, begun: &BTreeMap<usize, Begun>, recorded: &Recorded, until: u64) -> Suite {
    let last = begun.values().max();
    if let Some(last) = last.filter(|last| last.turn > 0) {
        return with_plan(whole, |plan| plan.repeat = last.turn + 1);
    }
    let from = recorded.start_of(Phase::Faults).map(|start| last.map_or(start, |last| last.at.max(start)));
    let tail_ns = match (from, recorded.start_of(Phase::Healing)) {
        (Some(from), Some(healing)) if healing < until => round(healing.saturating_sub(from) as f64),
        (Some(from), _) => with_margin(until.saturating_sub(from), whole),
        (None, _) => round(failover_ns(whole) as f64),
    };
    let tail_ns = tail_ns.min(whole.duration_ns);
    if whole.faults.is_none() {
        return Suite { duration_ns: tail_ns, ..whole.clone() };
    }
    with_plan(whole, |plan| {
        let after_fault = begun.last_key_value().map_or(0, |(step, _)| step + 1);
        // The violation may need the writes after the last fault, and the return of a node that was away.
        let following = plan.steps[after_fault..].iter().take_while(|step| step.fault().is_none());
        let acts = |step: &FaultStep| matches!(step, FaultStep::Writes(_) | FaultStep::Heal(_));
        let kept = following.enumerate().filter(|(_, step)| acts(step)).last().map_or(0, |(at, _)| at + 1);
        let rest = plan.steps.split_off(after_fault + kept);
        let rest_ns = rest
            .iter()
            .map(|step| faults::time_ns(step, WITHIN_FAILOVERS * failover_ns(whole)))
            .fold(0, u64::saturating_add);
        let tail_ns = if plan.repeat == 1 { tail_ns.min(rest_ns) } else { tail_ns };
        if tail_ns > 0 {
            plan.steps.push(FaultStep::Delay(tail_ns));
        }
        plan.repeat = 1;
    })
}
