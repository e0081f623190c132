//! Takes faults out of `faults: steps`. Pure.
//!
//! Invariant: the faults that stay keep their times as well as they can, and no step waits for what only a missing fault would cause.

use checker::params::Param;
use episodes::fault_patterns::round;
use events::moment::{Moment, aim};
use nemesis::settings;
use rundir::CrashEffect;
use suite::{FaultPlan, FaultStep, FaultUse, Suite, WritesStep, write};

use super::stalls;
use crate::replay::failover_ns;

/// Something that a suite can do without: a fault, one point of a `crash-at`, one place of a stall, or a step of a scenario.
pub struct Part {
    pub(super) words: String,
    /// The id of its fault class. `None` if it is no fault.
    pub class: Option<String>,
    pub is_point: bool,
}

/// The id of the class of a fault.
pub fn class_of(used: &FaultUse) -> String {
    nemesis::traits::class_id(&used.fault, &used.settings)
}

pub fn uses(suite: &Suite) -> impl Iterator<Item = &FaultUse> {
    suite.faults.iter().flat_map(FaultPlan::uses)
}

pub(super) fn is_at_crash_points(used: &FaultUse) -> bool {
    nemesis::faults::strikes_at_files(&used.fault, &used.settings)
}

fn injections(used: &FaultUse) -> usize {
    let places = stalls::named_places(used).map_or(1, |places| places.len());
    settings::count(&used.settings, "strikes").map_or(places, |count| count as usize)
}

pub(super) fn count(suite: &Suite) -> usize {
    uses(suite).map(injections).sum()
}

/// The points of a `crash-at` that injects its fault at each of them.
pub fn points(used: &FaultUse) -> Option<Vec<&str>> {
    let points = settings::words(&used.settings, "point").ok()?;
    (is_at_crash_points(used) && points.len() == injections(used)).then_some(points)
}

/// The `crash-at` that injects its fault at each of these points. `None` if there are no points.
pub fn at_points(used: &FaultUse, points: &[&str]) -> Option<FaultUse> {
    if points.is_empty() {
        return None;
    }
    let mut used = used.clone();
    let list = points.iter().map(|point| Param::Text((*point).to_owned())).collect();
    used.settings.0.insert("point".to_owned(), Param::List(list));
    used.settings.0.insert("strikes".to_owned(), Param::Count(points.len() as u64));
    Some(used)
}

/// A kill or a power failure of this target at once, for this long.
pub fn timed_crash(effect: CrashEffect, target: Param, down_ns: u64) -> Option<FaultUse> {
    let kind = nemesis::faults::find(nemesis::traits::timed_fault(effect))?;
    let mut settings = suite::defaults(kind.settings);
    settings.0.insert("target".to_owned(), target);
    settings.0.insert("for".to_owned(), Param::Range(down_ns, down_ns));
    // The only node of a cluster is no minority.
    settings.0.insert("limit".to_owned(), Param::Text("none".to_owned()));
    Some(FaultUse { fault: kind.name.to_owned(), weight: 1, settings })
}

/// How long a fault lasts at most. 0 if it stays until the healing.
pub(super) fn length_ns(used: &FaultUse) -> u64 {
    settings::for_range(&used.settings).map_or(0, |(_, longest)| longest)
}

pub(super) fn parts(suite: &Suite) -> Vec<Part> {
    let part =
        |used: &FaultUse, is_point| Part { words: write::fault(used), class: Some(class_of(used)), is_point };
    let of_use = |used| match points(used) {
        Some(points) => points
            .iter()
            .filter_map(|point| at_points(used, &[point]))
            .map(|narrowed| part(&narrowed, true))
            .collect(),
        None => match stalls::named_places(used) {
            Some(places) => places
                .iter()
                .filter_map(|place| stalls::at_places(used, &[place]))
                .map(|narrowed| part(&narrowed, false))
                .collect(),
            None => vec![part(used, false)],
        },
    };
    uses(suite).flat_map(of_use).collect()
}

/// The suite without these of its [`parts`].
pub(super) fn without(suite: &Suite, is_gone: &dyn Fn(usize) -> bool) -> Suite {
    let mut numbers = 0..;
    let mut stays = || numbers.next().is_some_and(|number| !is_gone(number));
    rebuilt(suite, &mut |_, used| match points(used) {
        Some(mut points) => {
            points.retain(|_| stays());
            at_points(used, &points)
        }
        None => match stalls::named_places(used) {
            Some(mut places) => {
                places.retain(|_| stays());
                stalls::at_places(used, &places)
            }
            None => stays().then(|| used.clone()),
        },
    })
}

/// The suite with what `rest` leaves of the fault of each step. The permanent fault comes after the last step.
pub(super) fn rebuilt(suite: &Suite, rest: &mut dyn FnMut(usize, &FaultUse) -> Option<FaultUse>) -> Suite {
    let Some(plan) = &suite.faults else { return suite.clone() };
    let steady = steady_moment(suite);
    // `Some` while the waits are those for a missing fault. It holds the time until that would have ended.
    let mut missing = None;
    let mut steps = Vec::new();
    for (at, step) in plan.steps.iter().enumerate() {
        match (step, &mut missing) {
            (FaultStep::Fault(used), _) => {
                let rest = rest(at, used);
                let follows_fault =
                    matches!(steps.last(), Some(FaultStep::Fault(one)) if !is_at_crash_points(one));
                missing = (rest.is_none() && !follows_fault).then(|| length_ns(used));
                steps.extend(rest.map(FaultStep::Fault));
            }
            (FaultStep::Wait(Moment::Held) | FaultStep::After(Moment::Held), _) => steps.push(step.clone()),
            (FaultStep::Wait(moment), Some(left_ns)) => steps.extend(in_place_of(*moment, left_ns, steady)),
            (FaultStep::After(moment), Some(left_ns)) if !is_steady(*moment) => {
                let delay = in_place_of(*moment, left_ns, steady);
                steps.extend(delay.filter(|step| matches!(step, FaultStep::Delay(_))));
            }
            _ => steps.push(step.clone()),
        }
    }
    let permanent = plan.permanent.as_ref().and_then(|used| rest(plan.steps.len(), used));
    let rebuilt = FaultPlan { steps: tidy(steps, steady), permanent, ..plan.clone() };
    if rebuilt.uses().next().is_some() {
        return Suite { faults: Some(rebuilt), ..suite.clone() };
    }
    let lasted = plan.all_steps().map(|step| time_ns(step, 0)).fold(0, u64::saturating_add);
    Suite {
        faults: None,
        duration_ns: round(lasted.max(failover_ns(suite)) as f64).min(suite.duration_ns),
        ..suite.clone()
    }
}

/// The time that a step may take, if a moment takes `moment_ns`.
pub(super) fn time_ns(step: &FaultStep, moment_ns: u64) -> u64 {
    match step {
        FaultStep::Fault(used) => length_ns(used),
        FaultStep::Delay(ns) => *ns,
        FaultStep::Wait(_) | FaultStep::After(_) => moment_ns,
        FaultStep::Writes(WritesStep::Fill { within_ns, .. }) => *within_ns,
        FaultStep::Writes(WritesStep::PauseWrites { for_ns, .. }) => *for_ns,
        FaultStep::Heal(_) | FaultStep::Writes(WritesStep::Burst { .. }) => 0,
    }
}

/// A moment that comes at once in a healthy cluster, and names an actor.
pub(super) fn steady_moment(suite: &Suite) -> Moment {
    if Moment::Leader.is_visible(&suite.system.facts()) { Moment::Leader } else { Moment::Write }
}

/// Whether a moment comes without any fault.
pub(super) fn is_steady(moment: Moment) -> bool {
    use Moment::{Ack, Append, Commit, Leader, Snapshot, Write};
    matches!(moment, Leader | Write | Append | Ack | Commit | Snapshot)
}

/// What takes the place of a wait whose fault is gone. `left_ns` is the time that the fault would still have lasted.
fn in_place_of(moment: Moment, left_ns: &mut u64, steady: Moment) -> Option<FaultStep> {
    match moment {
        _ if is_steady(moment) => Some(FaultStep::Wait(moment)),
        Moment::Healed | Moment::Restart if *left_ns == 0 => None,
        Moment::Healed | Moment::Restart => Some(FaultStep::Delay(std::mem::take(left_ns))),
        _ => Some(FaultStep::Wait(steady)),
    }
}

/// Joins waits that meet, drops each `heal` that has nothing to end and each wait for a hold that is gone, and gives the first fault that needs an actor a moment.
pub(super) fn tidy(steps: Vec<FaultStep>, steady: Moment) -> Vec<FaultStep> {
    let mut steps = suite::without_idle_heals(steps);
    let mut is_armed = false;
    steps.retain(|step| {
        is_armed =
            (is_armed && !step.heals(rundir::CRASH_AT)) || step.fault().is_some_and(is_at_crash_points);
        is_armed || !matches!(step, FaultStep::Wait(Moment::Held) | FaultStep::After(Moment::Held))
    });
    steps.dedup_by(|next, first| match (first, next) {
        (FaultStep::Delay(first), FaultStep::Delay(next)) => {
            *first = first.saturating_add(*next);
            true
        }
        (FaultStep::Wait(Moment::Leader), FaultStep::Wait(Moment::Leader)) => true,
        _ => false,
    });
    let mut before_moments = steps.iter().take_while(|step| !matches!(step, FaultStep::Wait(_)));
    let aimed = before_moments.position(|step| {
        step.fault().is_some_and(needs_actor) || matches!(step, FaultStep::Writes(WritesStep::Burst { .. }))
    });
    if let Some(at) = aimed.or(steps.is_empty().then_some(0)) {
        steps.insert(at, FaultStep::Wait(steady));
    }
    steps
}

pub(super) fn needs_actor(used: &FaultUse) -> bool {
    aim(&used.settings, None, 1).is_err()
}

pub(super) fn with_plan(suite: &Suite, change: impl FnOnce(&mut FaultPlan)) -> Suite {
    let mut suite = suite.clone();
    if let Some(plan) = &mut suite.faults {
        change(plan);
    }
    suite
}
