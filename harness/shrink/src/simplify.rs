//! The changes that make a suite easier to read, once its needless faults are gone. Pure: `search` tries them.
//!
//! Invariant: no change adds a fault or a turn. Only the plainest form may make a fault longer.

use checker::params::Param;
use episodes::fault_patterns::round;
use events::moment::Moment;
use nemesis::traits::FaultClass;
use rundir::CrashEffect;
use suite::{AuditUse, FaultPlan, FaultStep, FaultUse, SEED, Suite};

use super::faults::{self, with_plan};
use super::waits;
use crate::faults::class_of;
use crate::replay::failover_ns;

/// The smallest cluster that survives the loss of a node.
const FEW_NODES: u16 = 3;
/// Calls per second that give a short history.
const LOW_RATE: f64 = 100.0;

/// The keys of an audit that is quickly written.
const FEW_KEYS: u64 = 16;

/// A changed suite, and the change in words.
pub(super) type Change = (String, Suite);

/// The kinds of change. Those that make the next runs quicker come first.
pub(super) const CHANGES: [fn(&Suite) -> Vec<Change>; 9] = [
    smaller_audit,
    sooner,
    |suite| single_workloads(suite, None),
    smaller_cluster,
    without_holds,
    simpler_faults,
    fewer_waits,
    shorter_faults,
    moments_for_times,
];

/// The plainest forms of a suite, which are tried before any fault is taken out. Many bugs that a hunt finds at a crash point or with
/// large values only need a failover, and such a suite is quicker and fails more often.
pub(super) fn plainest(suite: &Suite) -> Vec<Change> {
    let small = changed(suite, episodes::value_sizes::reset);
    let is_kill = |used: &FaultUse| {
        class_of(used) == FaultClass::KILL.id
            && !nemesis::faults::strikes_first_start(&used.fault, &used.settings)
    };
    let is_elaborate =
        faults::count(suite) > 1 || faults::uses(suite).any(faults::is_at_crash_points) || small != *suite;
    let mut forms = Vec::new();
    if is_elaborate && faults::uses(suite).any(is_kill) && Moment::Leader.is_visible(&suite.system.facts()) {
        let failover = round(failover_ns(suite) as f64);
        let kill = faults::timed_crash(CrashEffect::Kill, Param::Text("leader".to_owned()), 2 * failover);
        let plan = kill.map(|kill| {
            let before = [FaultStep::Wait(Moment::Write), FaultStep::Delay(failover)];
            FaultPlan::of_steps(
                [&before[..], &[FaultStep::Fault(kill), FaultStep::Delay(3 * failover)]].concat(),
            )
        });
        let within_ns = suite.faults.as_ref().and_then(|plan| plan.within_ns);
        let faults = plan.map(|plan| FaultPlan { within_ns, repeat: 1, ..plan });
        forms.push((
            "one kill of the leader, with small values".to_owned(),
            Suite { faults, ..small.clone() },
        ));
    }
    forms.extend(others(suite, [("small values", small)]));
    forms
}

fn steps(suite: &Suite) -> &[FaultStep] {
    suite.faults.as_ref().map_or(&[], |plan| &plan.steps)
}

fn changed(suite: &Suite, change: impl FnOnce(&mut Suite)) -> Suite {
    let mut suite = suite.clone();
    change(&mut suite);
    suite
}

/// The suite without its audit, with a new cluster in the place of saved files, or with few keys.
fn smaller_audit(suite: &Suite) -> Vec<Change> {
    let Some(audit) = &suite.audit else { return Vec::new() };
    let with = |audit| Suite { audit, ..suite.clone() };
    others(
        suite,
        [
            // The steps that add writes need the audit.
            ("no audit", with(suite.writes_steps().next().map(|_| audit.clone()))),
            ("a new cluster", with(Some(AuditUse { from: None, ..audit.clone() }))),
            (
                "few keys at the start",
                with(Some(AuditUse { keys: audit.keys.min(FEW_KEYS), ..audit.clone() })),
            ),
        ],
    )
}

/// The suite with one of its several workloads. With a check, only the workloads behind its violation are tried.
pub(super) fn single_workloads(suite: &Suite, check: Option<&str>) -> Vec<Change> {
    let singles =
        episodes::episode::single_workloads(suite, check).into_iter().filter(|single| single != suite);
    singles.map(|single| (format!("only the workload `{}`", single.workload.kind), single)).collect()
}

/// The suite whose calls fail or crash their node at once, without being held first.
pub(super) fn without_holds(suite: &Suite) -> Vec<Change> {
    let at_once = with_plan(suite, |plan| {
        let mut was_held = false;
        plan.steps.retain_mut(|step| {
            if let FaultStep::Fault(used) = step
                && faults::is_at_crash_points(used)
            {
                let hold = used.settings.0.get_mut("hold");
                was_held = hold
                    .is_some_and(|hold| std::mem::replace(hold, Param::Duration(0)) != Param::Duration(0));
            }
            !was_held || step.moment() != Some(Moment::Held)
        });
    });
    others(suite, [("no hold", at_once)])
}

/// The changes that shorten a suite: dropping the waits that lead to no fault, dropping only those before the first fault, and
/// playing only one turn.
fn sooner(suite: &Suite) -> Vec<Change> {
    others(
        suite,
        [
            ("only the waits that lead to a fault", waits::fewest(suite)),
            ("no waits at the start", waits::without_leading(suite)),
            ("one turn", with_plan(suite, |plan| plan.repeat = 1)),
        ],
    )
}

/// The changes that differ from the suite.
fn others<const N: usize>(suite: &Suite, changes: [(&str, Suite); N]) -> Vec<Change> {
    changes
        .into_iter()
        .filter(|(_, other)| other != suite)
        .map(|(words, other)| (words.to_owned(), other))
        .collect()
}

/// The suite without one wait, from the last one to the first.
pub(super) fn fewer_waits(suite: &Suite) -> Vec<Change> {
    let mut changes = Vec::new();
    for (at, step) in steps(suite).iter().enumerate().rev().filter(|(_, step)| step.fault().is_none()) {
        let shorter = with_plan(suite, |plan| drop(plan.steps.remove(at)));
        // The reader would refuse a suite without a step, and an aimed fault without a moment.
        let needs_the_wait =
            faults::tidy(steps(&shorter).to_vec(), Moment::Write).len() > steps(&shorter).len();
        if !needs_the_wait {
            changes.push((format!("no `{}`", suite::write::step(step)), shorter));
        }
    }
    changes
}

/// The suite with one fault that leaves less to chance, or that is milder.
fn simpler_faults(suite: &Suite) -> Vec<Change> {
    let word = |text: &str| Param::Text(text.to_owned());
    each_fault(suite, |used| {
        let with = |name: &str, value: Param| {
            let mut used = used.clone();
            used.settings.0.remove(SEED);
            used.settings.0.insert(name.to_owned(), value);
            used
        };
        let mut variants = Vec::new();
        for (name, value) in &used.settings.0 {
            match (name.as_str(), value) {
                ("shape" | "how" | "change" | "unsynced" | "kinds" | "point", Param::List(items))
                    if items.len() > 1 && faults::points(used).is_none() =>
                {
                    variants.extend(items.iter().map(|item| with(name, Param::List(vec![item.clone()]))))
                }
                ("target", _) if *value == word("pair") => variants.push(with(name, word("actor"))),
                ("target", _) if used.settings.0.contains_key(SEED) => {
                    if *value == word("any") {
                        variants.push(with(name, word("leader")));
                    }
                    variants.push(with(name, value.clone()));
                }
                _ => {}
            }
        }
        variants.extend(simpler_kind(used));
        variants
    })
}

/// The simpler fault that the description of this one names, with the settings that the two share.
fn simpler_kind(used: &FaultUse) -> Option<FaultUse> {
    let kind = nemesis::traits::of(&used.fault)?.overrides.simpler?;
    let mut simpler = FaultUse { fault: kind.name.to_owned(), ..used.clone() };
    simpler
        .settings
        .0
        .retain(|name, _| name == SEED || kind.settings.iter().any(|setting| setting.name == name));
    Some(simpler)
}

/// The suite with one long fault at half of its length.
fn shorter_faults(suite: &Suite) -> Vec<Change> {
    const SHORT_NS: u64 = 300_000_000;
    each_fault(suite, |used| match used.settings.0.get("for") {
        Some(Param::Range(_, longest)) if *longest > SHORT_NS * u64::from(suite.system.speed) => {
            let mut used = used.clone();
            let half = round(*longest as f64 / 2.0);
            used.settings.0.insert("for".to_owned(), Param::Range(half, half));
            vec![used]
        }
        _ => Vec::new(),
    })
}

fn each_fault(suite: &Suite, variants: impl Fn(&FaultUse) -> Vec<FaultUse>) -> Vec<Change> {
    let faults = steps(suite).iter().enumerate().filter_map(|(at, step)| Some((at, step.fault()?)));
    faults
        .flat_map(|(at, used)| {
            variants(used).into_iter().map(move |used| {
                (suite::write::fault(&used), with_plan(suite, |plan| plan.steps[at] = FaultStep::Fault(used)))
            })
        })
        .collect()
}

/// The suite with fewer nodes, clients, keys, calls or drawn settings.
fn smaller_cluster(suite: &Suite) -> Vec<Change> {
    others(
        suite,
        [
            (
                &format!("{FEW_NODES} nodes"),
                changed(suite, |suite| {
                    // Saved files fix the size.
                    if suite.start_files().is_none() {
                        suite.system.nodes = suite.system.nodes.min(FEW_NODES);
                    }
                }),
            ),
            ("small values", changed(suite, episodes::value_sizes::reset)),
            ("the usual settings", changed(suite, |suite| episodes::profile::reset(&mut suite.system))),
            (
                "one client for each node",
                changed(suite, |suite| {
                    suite.workload.clients = suite.workload.clients.min(suite.system.nodes.into())
                }),
            ),
            (
                "one key",
                changed(suite, |suite| {
                    suite
                        .workload
                        .settings
                        .0
                        .entry("keys".to_owned())
                        .and_modify(|keys| *keys = Param::Count(1));
                }),
            ),
            (
                &format!("{LOW_RATE} calls a second"),
                changed(suite, |suite| {
                    suite.workload.rate =
                        Some(suite.workload.rate.map_or(LOW_RATE, |rate| rate.min(LOW_RATE)))
                }),
            ),
        ],
    )
}

/// The suite with a moment in the place of one delay between two faults.
fn moments_for_times(suite: &Suite) -> Vec<Change> {
    let steps = steps(suite);
    let has_fault = |steps: &[FaultStep]| steps.iter().any(|step| step.fault().is_some());
    let mut candidates = Vec::new();
    let facts = suite.system.facts();
    for (at, step) in
        steps.iter().enumerate().filter(|(at, _)| has_fault(&steps[..*at]) && has_fault(&steps[*at..]))
    {
        let FaultStep::Delay(ns) = step else { continue };
        let moments =
            [Moment::Elected, Moment::Healed].into_iter().filter(|moment| moment.is_visible(&facts));
        candidates.extend(moments.map(|moment| {
            let waiting = with_plan(suite, |plan| {
                plan.steps[at] = FaultStep::Wait(moment);
                plan.within_ns = plan.within_ns.max(Some(2 * ns));
            });
            (format!("`wait: {}` for a time", moment.name()), waiting)
        }));
    }
    candidates
}
