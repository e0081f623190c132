//! Judges a run with several workloads.
//!
//! Invariant: a check sees only the keys of the workloads that it is for. It would take an expired lease for a lost write.

use std::borrow::Cow;

use checker::history::Recording;
use checker::properties;
use checker::verdict::{Cause, Verdict};
use rundir::plan::Plan;
use suite::Suite;

use crate::{Check, Item, Omission};

/// The part of a history that a check judges.
pub(super) fn calls_for<'h>(check: &str, suite: &Suite, history: &'h Recording) -> Cow<'h, Recording> {
    if suite.workload.also.is_empty() {
        Cow::Borrowed(history)
    } else {
        Cow::Owned(history.on_keys(|key| suite.workload.is_judged_by(check, key)))
    }
}

/// A hunt may spread a few calls over many workloads. A check that they leave without evidence is then reported as not checked,
/// provided that another check of calls has a verdict.
pub(super) fn drop_idle_checks(plan: &Plan, checks: &mut Vec<Check>) -> Vec<Omission> {
    let is_of_hunt = plan.demands.may_lack_audit || plan.demands.is_kept_suite;
    let is_of_calls =
        |check: &Check| properties::find(&check.name).is_some_and(|kind| !kind.needs.is_trace());
    let why_idle = |check: &Check| match &check.verdict {
        Verdict::Holds(coverage) if coverage.examined == 0 => {
            Some(format!("there were no {}", coverage.unit))
        }
        Verdict::Inconclusive(Cause::Evidence { reason }) => Some(reason.clone()),
        _ => None,
    };
    let has_verdict = checks.iter().any(|check| is_of_calls(check) && why_idle(check).is_none());
    if plan.suite.workload.also.is_empty() || !is_of_hunt || !has_verdict {
        return Vec::new();
    }
    let idle = checks.extract_if(.., |check| is_of_calls(check) && why_idle(check).is_some());
    idle.filter_map(|check| {
        let why = format!("not checked: {}: {}", check.name, why_idle(&check)?);
        Some(Omission::unjudged(Item::Check(check.name), why))
    })
    .collect()
}
