//! Takes out the waits that faults leave behind when they go. Pure.
//!
//! Invariant: only delays, and waits for moments that come at once in a healthy cluster, are touched. Each fault keeps its actor.

use events::moment::Moment;
use suite::{FaultStep, Suite};

use super::faults::{self, is_steady, with_plan};

/// Whether a step only lets time pass. A wait for a snapshot does more, because it may take many writes.
fn is_idle(step: &FaultStep) -> bool {
    matches!(step, FaultStep::Delay(_))
        || step.moment().is_some_and(|moment| is_steady(moment) && moment != Moment::Snapshot)
}

fn delay_ns(steps: &[FaultStep]) -> u64 {
    steps.iter().map(|step| faults::time_ns(step, 0)).fold(0, u64::saturating_add)
}

fn delay(steps: &[FaultStep]) -> Option<FaultStep> {
    Some(delay_ns(steps)).filter(|ns| *ns > 0).map(FaultStep::Delay)
}

/// The suite whose consecutive waits are joined. They take about as long as before.
pub(super) fn joined(suite: &Suite) -> Suite {
    with_plan(suite, |plan| {
        let stretches = plan.steps.chunk_by(|one, next| is_idle(one) && is_idle(next));
        plan.steps = stretches.flat_map(join).collect();
    })
}

/// Keeps the last wait for each moment, with one delay before those waits and one after them.
fn join(steps: &[FaultStep]) -> Vec<FaultStep> {
    let Some(last) = steps.iter().rposition(|step| step.moment().is_some()) else { return steps.to_vec() };
    let is_kept = |at: &usize| steps[*at].moment().is_some() && !steps[at + 1..].contains(&steps[*at]);
    let moments = (0..=last).filter(is_kept).map(|at| steps[at].clone());
    let joined =
        Vec::from_iter(delay(&steps[..last]).into_iter().chain(moments).chain(delay(&steps[last..])));
    if joined.len() < steps.len() { joined } else { steps.to_vec() }
}

/// The suite without the waits before its first fault, except the one that selects its target.
pub(super) fn without_leading(suite: &Suite) -> Suite {
    with_plan(suite, |plan| {
        let acts = |step: &FaultStep| matches!(step, FaultStep::Fault(_) | FaultStep::Writes(_));
        let first = plan.steps.iter().position(acts).unwrap_or(0);
        let aiming = plan
            .steps
            .drain(..first)
            .rfind(|step| matches!(step, FaultStep::Wait(moment) if is_steady(*moment)));
        plan.steps.splice(..0, aiming);
        plan.steps = faults::tidy(std::mem::take(&mut plan.steps), faults::steady_moment(suite));
    })
}

/// The suite with only the waits that lead to a fault: between two faults one delay and the wait that selects the actor, and after
/// the last fault one delay in which the violation can show.
pub(super) fn fewest(suite: &Suite) -> Suite {
    with_plan(&without_leading(suite), |plan| {
        let mut steps = Vec::new();
        let mut rest = plan.steps.len();
        for stretch in plan.steps.chunk_by(|one, next| is_idle(one) && is_idle(next)) {
            rest -= stretch.len();
            match delay(stretch).filter(|_| rest == 0 && stretch.len() > 1) {
                Some(delay) => steps.push(delay),
                None if stretch.len() <= 2 => steps.extend_from_slice(stretch),
                None => {
                    let aiming = stretch.iter().rfind(|step| matches!(step, FaultStep::Wait(_)));
                    steps.extend(delay(stretch).into_iter().chain(aiming.cloned()));
                }
            }
        }
        plan.steps = steps;
    })
}
