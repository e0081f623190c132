//! Judges a run with several workloads. The calls of a load count as one of them.
//!
//! Invariant: a check sees only the keys of the workloads that it is for, and one workload at a time. It would take an expired
//! lease for a lost write, and a register for a counter.

use std::borrow::Cow;

use checker::history::{Key, Operation, Recording};
use checker::properties;
use checker::verdict::{Cause, Coverage, Power, Verdict};
use rundir::plan::Plan;
use suite::Suite;

use crate::{Check, Item, LOAD, Omission, load_calls};

/// The calls of raftcheck's own workloads that a check judges.
pub(super) fn calls_for<'h>(check: &str, suite: &Suite, history: &'h Recording) -> Cow<'h, Recording> {
    let (is_mixed, of_load) = (!suite.workload.also.is_empty(), load_calls::keys(suite, history));
    if !is_mixed && of_load.is_empty() {
        return Cow::Borrowed(history);
    }
    let kinds = suite.workload.judged_by(check);
    let is_judged = |key: &Key| !is_mixed || kinds.contains(&suite.workload.kind_of(key));
    Cow::Owned(history.on_keys(|key| !of_load.contains(key) && is_judged(key)))
}

/// The verdict of a check on all workloads that it is for: the first violation, or else the first verdict that is inconclusive.
/// A check that holds says what it has examined of each workload.
pub(super) fn verdict(
    check: &str,
    suite: &Suite,
    history: &Recording,
    judge: impl Fn(&Recording) -> Verdict,
) -> Verdict {
    let mut kinds: Vec<&str> = suite.workload.judged_by(check);
    let of_load = load_calls::keys(suite, history);
    if !of_load.is_empty() && load_calls::check(suite) == Some(check) {
        // The steps of a scenario may call any function, whatever its workload is.
        if kinds.is_empty() && load_calls::is_in(suite, check) {
            kinds.push(&suite.workload.kind);
        }
        kinds.push(LOAD);
    } else if kinds.len() < 2 {
        return judge(&calls_for(check, suite, history));
    }
    let kind_of = |key: &Key| if of_load.contains(key) { LOAD } else { suite.workload.kind_of(key) };
    let (mut all, mut counts, mut undecided) = (Coverage::default(), Vec::new(), None);
    for kind in kinds {
        match judge(&history.on_keys(|key| kind_of(key) == kind)) {
            violated @ Verdict::Violated(_) => return violated,
            Verdict::Inconclusive(cause) => undecided = undecided.or(Some(cause)),
            Verdict::Holds(part) => {
                all.examined += part.examined;
                counts.push(format!("{} of `{kind}`", part.examined));
                all.remarks.extend(part.remarks.iter().map(|remark| format!("in `{kind}`, {remark}")));
                all.power = all.power.into_iter().chain(part.power).reduce(Power::and);
                all.unit = part.unit;
            }
        }
    }
    all.remarks.insert(0, counts.join(", "));
    undecided.map_or(Verdict::Holds(all), Verdict::Inconclusive)
}

/// The workloads that no check of the suite judges, or that have no answered call.
pub(super) fn unjudged_workloads(suite: &Suite, history: &Recording) -> Vec<Omission> {
    let workload = &suite.workload;
    let omission = |kind: &str| {
        let check = *workloads::find(kind)?.checks.first()?;
        let is_answered =
            |call: Operation<'_>| call.reply().is_some() && workload.kind_of(call.op.key()) == kind;
        let why = if suite.checks.iter().all(|used| !workload.judged_by(&used.check).contains(&kind)) {
            format!("Add `{check}` to `checks`")
        } else if history.operations().any(is_answered) {
            return None;
        } else {
            "None of its calls succeeded".to_owned()
        };
        let why = format!("not checked: the workload `{kind}`. {why}");
        Some(Omission::unjudged(Item::PartOfCheck(check.to_owned()), why))
    };
    workload.kinds().filter(|_| !workload.also.is_empty()).filter_map(omission).collect()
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
    use rundir::plan::Demands;

    use super::*;
    use crate::{Expected, undecided, violated};

    /// The checks that stay, and the number of omissions.
    fn kept(demands: Demands, linearizable: Verdict, mutual_exclusion: Verdict) -> (Vec<String>, usize) {
        let text = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register, also: [lock] }\nduration: 9s\n";
        let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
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
