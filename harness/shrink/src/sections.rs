//! Cuts an episode of a hunt into its rounds or windows. Pure.
//!
//! Each of them begins on a healed cluster, so most bugs need only one. Its suite runs in a fraction of the time, and has few classes of faults.

use checker::params::Param;
use events::moment::Moment;
use suite::{FaultStep, FaultUse, Suite};

use super::faults::{self, with_plan};
use super::simplify::{Change, single_workloads};

/// The most sections that are tried alone.
const TRIED_MAX: usize = 4;

/// The suite with each of its sections alone, and then with each workload behind the violation of this check alone.
/// The sections that aim at the `suspect` crash point come first, and otherwise the later ones do.
pub(super) fn alone(suite: &Suite, check: Option<&str>, suspect: Option<&str>) -> Vec<Change> {
    let singles = single_workloads(suite, check);
    // With all the calls, the workload behind the violation shows it more often.
    let base = if let [(_, only)] = &singles[..] { only } else { suite };
    let mut sections = sections(suite);
    let aim = suspect.map(|point| Param::List(vec![Param::Text(point.to_owned())]));
    let is_suspect = |used: &FaultUse| aim.is_some() && used.settings.0.get("point") == aim.as_ref();
    sections.sort_by_key(|steps| steps.iter().filter_map(FaultStep::fault).any(is_suspect));
    let alone = |steps: &&[FaultStep]| {
        let steps = faults::tidy(steps.to_vec(), faults::steady_moment(suite));
        ("one round or window".to_owned(), with_plan(base, |plan| plan.steps = steps))
    };
    let tried = if sections.len() > 1 { TRIED_MAX } else { 0 };
    Vec::from_iter(sections.iter().rev().take(tried).map(alone)).into_iter().chain(singles).collect()
}

/// The runs of steps with a fault. Each begins with the waits for a write and for the leader, or only with the first if no leader is known.
fn sections(suite: &Suite) -> Vec<&[FaultStep]> {
    let steps = suite.faults.as_ref().map_or(&[][..], |plan| &plan.steps);
    let steady = FaultStep::Wait(faults::steady_moment(suite));
    let is_start = |at: &usize| {
        steps[*at] == FaultStep::Wait(Moment::Write)
            && steps[*at..].iter().take(2).any(|step| *step == steady)
    };
    let bounds =
        Vec::from_iter([0].into_iter().chain((1..steps.len()).filter(is_start)).chain([steps.len()]));
    let sections = bounds.array_windows().map(|&[start, end]| &steps[start..end]);
    sections.filter(|section| section.iter().any(|step| step.fault().is_some())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_section_comes_first_and_has_only_the_workload_of_the_violation() {
        let text = "version: 1\nname: x\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register, also: [lock] }\nduration: 9s\n\
            faults: { steps: [wait: write, wait: leader, kill: { target: actor, for: 1s }, wait: write, wait: 1s,\n\
              wait: write, wait: leader, pause: { target: actor, for: 1s }, wait: write, wait: leader] }\n";
        let suite = suite::read("x.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
        let shape = |(_, suite): Change| {
            let parts = suite.workload.kinds().chain(faults::uses(&suite).map(|used| used.fault.as_str()));
            Vec::from_iter(parts).join(" ")
        };
        let shapes = Vec::from_iter(alone(&suite, Some("mutual-exclusion"), None).into_iter().map(shape));
        assert_eq!(shapes, ["lock pause", "lock kill", "lock kill pause"]);
    }

    #[test]
    fn the_section_with_the_suspect_point_comes_first() {
        let text = "version: 1\nname: x\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register }\nduration: 9s\n\
            faults: { steps: [wait: write, wait: leader, crash-at: { point: sync log, how: hold }, wait: 1s,\n\
              wait: write, wait: leader, pause: { target: actor, for: 1s }, wait: 1s] }\n";
        let suite = suite::read("x.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
        let first =
            |suspect| faults::uses(&alone(&suite, None, Some(suspect))[0].1).next().unwrap().fault.clone();
        assert_eq!(["sync log", "sync db"].map(first), ["crash-at", "pause"]);
    }
}
