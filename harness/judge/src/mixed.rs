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

#[cfg(test)]
mod tests {
    use checker::verdict::Coverage;
    use rundir::plan::Demands;

    use super::*;
    use crate::{Expected, undecided, violated};

    /// The checks that stay, and the number of omissions.
    fn kept(demands: Demands, linearizable: Verdict, mutual_exclusion: Verdict) -> (Vec<String>, usize) {
        let text = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register, also: [lock] }\nduration: 9s\n";
        let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::vocabulary()).unwrap();
        let plan = Plan { demands, ..Plan::draw(suite, "raftcheck run s.yaml", &[], 1).unwrap() };
        let verdicts = [("linearizable", linearizable), ("mutual-exclusion", mutual_exclusion)];
        let mut checks =
            Vec::from(verdicts.map(|(name, verdict)| Check::new(name, Expected::Holds, verdict)));
        let omissions = drop_idle_checks(&plan, &mut checks).len();
        (checks.into_iter().map(|check| check.name).collect(), omissions)
    }

    #[test]
    fn only_a_hunt_leaves_out_an_idle_check_and_never_a_violated_one_or_the_last_one() {
        let holds = |examined| Verdict::Holds(Coverage::new(examined, "calls"));
        let episode = Demands::drawn_episode(false);
        for idle in [holds(0), undecided("there were no turns".to_owned())] {
            assert_eq!(kept(episode, holds(9), idle.clone()), (vec!["linearizable".to_owned()], 1));
            assert_eq!(kept(Demands::gate(false), holds(9), idle.clone()).0.len(), 2);
            assert_eq!(kept(episode, holds(0), idle).0.len(), 2);
        }
        assert_eq!(kept(episode, holds(9), violated(String::new(), Vec::new())).0.len(), 2);
    }
}
