//! A stretch of a history that is a contradiction by itself, whatever came before it.
//!
//! The history before the stretch is forgotten. The register may hold any value at first. A call that was open at the edge may
//! have taken effect outside the stretch, or not at all. The same is true of every unknown call, which may be used as often as
//! needed. Each of these assumptions only allows more orders. So if the stretch still has no order, the whole history has none.
//! A reader then needs to look only at the stretch.

use super::plan::{CallEvent, SweepPlan};
use super::{Ended, InitialValue, SweepOptions, Width, sweep_all};
use crate::linearizability::facts::Facts;
use crate::linearizability::search::Unknowns;
use crate::linearizability::shrink::KeptCall;
use crate::linearizability::sub_budget::with_sub_budget;
use crate::linearizability::{Call, OPEN};
use crate::verdict::Budget;

/// How many events the stretches have, the smallest first.
const LENGTHS: [usize; 4] = [32, 128, 512, 2048];
/// How often the judgement of one stretch may check the budget.
const BUDGET_CHECKS: u64 = 24;

/// The shortest stretch up to the event of this number that is a contradiction.
pub(super) fn find<'h>(
    calls: &[Call<'h>],
    plan: &SweepPlan,
    last: usize,
    budget: &Budget<'_>,
) -> Option<Vec<KeptCall<'h>>> {
    let until = plan.events[last].0;
    LENGTHS.iter().take_while(|&&length| length < last).find_map(|length| {
        let stretch = cut(calls, plan.events[last - length].0, until);
        is_contradiction(&stretch, budget).then_some(stretch)
    })
}

/// Whether these calls have no order, whatever the register held at first.
pub(in crate::linearizability) fn is_contradiction(stretch: &[KeptCall<'_>], budget: &Budget<'_>) -> bool {
    let calls: Vec<Call<'_>> = stretch.iter().map(|kept| kept.call).collect();
    let Some(plan) = SweepPlan::new(&calls, &Facts::of_one(&calls)) else { return false };
    let free = SweepOptions { width: Width::Whole, unknowns: Unknowns::Unlimited, lacking: None };
    let all_options = [free, SweepOptions { unknowns: Unknowns::Counted, ..free }];
    let needed = if plan.kinds.is_empty() { 1 } else { 2 };
    all_options.into_iter().take(needed).any(|options| {
        with_sub_budget(budget, BUDGET_CHECKS, |budget| {
            matches!(sweep_all(&plan, options, InitialValue::Whatever, budget), (Ended::NoWay, _))
        })
    })
}

/// The calls that overlap `from..=until`. An update that reaches beyond this window becomes unknown, and a
/// read-only call that does so is dropped.
pub(in crate::linearizability) fn cut<'h>(calls: &[Call<'h>], from: u32, until: u32) -> Vec<KeptCall<'h>> {
    let inside = |call: &Call<'_>| call.call >= from && call.ret <= until;
    calls
        .iter()
        .enumerate()
        .filter(|(_, call)| call.call <= until && call.ret >= from)
        .filter(|(_, call)| inside(call) || !call.is_read_only())
        .map(|(position, call)| match inside(call) {
            true => KeptCall { call: *call, position },
            false => KeptCall { call: Call { ret: OPEN, reply: None, ..*call }, position },
        })
        .collect()
}

/// The instant of the last return among the first `happened` events.
pub(super) fn last_return(plan: &SweepPlan, happened: usize) -> Option<u32> {
    let until = plan.events.get(..=happened).unwrap_or(&plan.events);
    until.iter().rev().find(|event| event.1 == CallEvent::Returns).map(|event| event.0)
}
