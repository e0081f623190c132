//! The changes that make a suite smaller, simpler or more likely to fail. Pure: `shrink` tries them.

use std::ops::Range;

use checker::params::Param;
use events::moment::Moment;
use suite::{FaultPlan, FaultStep, FaultUse, SEED, Suite};

use super::storms::round;

/// A changed suite, and the change in words.
pub(super) type Candidate = (String, Suite);

/// The faults of a suite. The permanent one is the last.
pub(super) fn faults(suite: &Suite) -> Vec<&FaultUse> {
    suite.faults.iter().flat_map(FaultPlan::uses).collect()
}

fn steps(suite: &Suite) -> &[FaultStep] {
    suite.faults.as_ref().map_or(&[], |plan| &plan.steps)
}

fn changed(suite: &Suite, change: impl FnOnce(&mut Suite)) -> Suite {
    let mut suite = suite.clone();
    change(&mut suite);
    suite
}

fn with_plan(suite: &Suite, change: impl FnOnce(&mut FaultPlan)) -> Suite {
    changed(suite, |suite| {
        if let Some(plan) = &mut suite.faults {
            change(plan);
        }
    })
}

/// The suite without these of its [`faults`]. Delays that meet become one, and the others keep their times.
pub(super) fn without(suite: &Suite, gone: Range<usize>) -> Suite {
    with_plan(suite, |plan| {
        let mut stays = (0..).map(|number| !gone.contains(&number));
        plan.steps.retain(|step| step.fault().is_none() || stays.next() == Some(true));
        plan.permanent.take_if(|_| stays.next() == Some(false));
        plan.steps.dedup_by(|next, first| match (first, next) {
            (FaultStep::Delay(first), FaultStep::Delay(next)) => {
                *first += *next;
                true
            }
            _ => false,
        });
    })
}

/// The suite with twice the turns, and the time for them.
pub(super) fn more_turns(suite: &Suite) -> Suite {
    Suite { duration_ns: suite.duration_ns.saturating_mul(2), ..with_plan(suite, |plan| plan.repeat *= 2) }
}

/// The suite without one wait, from the last one to the first.
pub(super) fn fewer_waits(suite: &Suite) -> Vec<Candidate> {
    let waits = steps(suite)
        .iter()
        .enumerate()
        .rev()
        .filter(|(_, step)| step.fault().is_none() && !faults(suite).is_empty());
    waits
        .map(|(at, step)| {
            (
                format!("no `{}`", suite::write::step(step)),
                with_plan(suite, |plan| drop(plan.steps.remove(at))),
            )
        })
        .collect()
}

/// The suite with one fault that leaves less to chance, or that is milder.
pub(super) fn plainer_faults(suite: &Suite) -> Vec<Candidate> {
    let word = |text: &str| Param::Text(text.to_owned());
    each_fault(suite, |used| {
        let with = |name: &str, value: Param| {
            let mut used = used.clone();
            used.settings.0.remove(SEED);
            used.settings.0.insert(name.to_owned(), value);
            used
        };
        let mut plainer = Vec::new();
        for (name, value) in &used.settings.0 {
            match (name.as_str(), value) {
                ("shape" | "how" | "change" | "unsynced" | "kinds" | "point", Param::List(items))
                    if items.len() > 1 =>
                {
                    plainer.extend(items.iter().map(|item| with(name, Param::List(vec![item.clone()]))))
                }
                ("target", _) if *value == word("pair") => plainer.push(with(name, word("actor"))),
                ("target", _) if used.settings.0.contains_key(SEED) => {
                    plainer.extend((*value == word("any")).then(|| with(name, word("leader"))));
                    plainer.push(with(name, value.clone()));
                }
                _ => {}
            }
        }
        if used.fault == "power-failure" {
            let mut kill = FaultUse { fault: "kill".to_owned(), ..used.clone() };
            kill.settings.0.retain(|name, _| matches!(name.as_str(), "target" | "for" | "limit" | SEED));
            plainer.push(kill);
        }
        plainer
    })
}

/// The suite with one long fault at half of its length.
pub(super) fn shorter_faults(suite: &Suite) -> Vec<Candidate> {
    const SHORT_NS: u64 = 300_000_000;
    each_fault(suite, |used| match used.settings.0.get("for") {
        Some(Param::Range(_, longest)) if *longest > SHORT_NS * u64::from(suite.system.speed) => {
            let (mut used, half) = (used.clone(), round(*longest as f64 / 2.0));
            used.settings.0.insert("for".to_owned(), Param::Range(half, half));
            vec![used]
        }
        _ => Vec::new(),
    })
}

fn each_fault(suite: &Suite, variants: impl Fn(&FaultUse) -> Vec<FaultUse>) -> Vec<Candidate> {
    let faults = steps(suite).iter().enumerate().filter_map(|(at, step)| Some((at, step.fault()?)));
    faults
        .flat_map(|(at, used)| {
            variants(used).into_iter().map(move |used| {
                (suite::write::fault(&used), with_plan(suite, |plan| plan.steps[at] = FaultStep::Fault(used)))
            })
        })
        .collect()
}

/// The suite with fewer nodes, clients, keys, calls, turns or drawn settings.
pub(super) fn smaller_cluster(suite: &Suite) -> Vec<Candidate> {
    let candidates = [
        ("3 nodes", changed(suite, |suite| suite.system.nodes = suite.system.nodes.min(3))),
        ("the usual settings", changed(suite, |suite| super::profile::reset(&mut suite.system))),
        (
            "one client for each node",
            changed(suite, |suite| {
                suite.workload.clients = suite.workload.clients.min(suite.system.nodes.into())
            }),
        ),
        (
            "one key",
            changed(suite, |suite| {
                suite.workload.settings.0.entry("keys".to_owned()).and_modify(|keys| *keys = Param::Count(1));
            }),
        ),
        (
            "100 calls a second",
            changed(suite, |suite| {
                suite.workload.rate = Some(suite.workload.rate.map_or(100.0, |rate| rate.min(100.0)))
            }),
        ),
        ("one turn", with_plan(suite, |plan| plan.repeat = 1)),
    ];
    candidates
        .into_iter()
        .filter(|(_, smaller)| smaller != suite)
        .map(|(words, smaller)| (words.to_owned(), smaller))
        .collect()
}

/// The suite with a moment in the place of one delay between two faults.
pub(super) fn moments_for_times(suite: &Suite) -> Vec<Candidate> {
    let steps = steps(suite);
    let has_fault = |steps: &[FaultStep]| steps.iter().any(|step| step.fault().is_some());
    let mut candidates = Vec::new();
    for (at, step) in
        steps.iter().enumerate().filter(|(at, _)| has_fault(&steps[..*at]) && has_fault(&steps[*at..]))
    {
        let FaultStep::Delay(ns) = step else { continue };
        candidates.extend([Moment::Elected, Moment::Healed].map(|moment| {
            let waiting = with_plan(suite, |plan| {
                plan.steps[at] = FaultStep::Wait(moment);
                plan.within_ns = plan.within_ns.max(Some(2 * ns));
            });
            (format!("`wait: {}` for a time", moment.name()), waiting)
        }));
    }
    candidates
}
