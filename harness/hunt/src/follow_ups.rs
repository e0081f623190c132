//! The drafts that a hunt runs after a finding, to learn which faults the finding needs. Pure.
//!
//! A hunt has only a few episodes to spare, so it drops whole classes of faults and halves of the crash points.

use episodes::subject::Subject;
use shrink::Draft;
use shrink::faults::Part;
use suite::Suite;

use crate::cause::Cause;

/// Simpler suites that may show the same violation, the boldest first.
pub(crate) fn follow_ups(suite: &Suite, cause: &Cause, subject: &Subject) -> Vec<Suite> {
    let whole = Draft::from(suite.clone());
    let with_classes = |stays: &dyn Fn(&str) -> bool| Draft::from(with_classes(suite, subject, stays));
    let classes: Vec<&str> = cause.fault_classes.keys().map(String::as_str).collect();
    // A suite that needs no saved files is the better regression test: the files may hold the damage already.
    let mut of_new_cluster = whole.clone();
    of_new_cluster.suite.audit.iter_mut().for_each(|audit| audit.from = None);
    let mut drafts = vec![of_new_cluster];
    if !cause.suspects.is_empty() {
        drafts.extend(with_fewer_points(&whole, cause));
    } else if !classes.is_empty() {
        drafts.push(with_classes(&|_| false));
    }
    if classes.len() > 1 {
        drafts.extend(classes.iter().map(|only| with_classes(&|class| class == *only)));
    }
    if classes.len() > 2 {
        for gone in &classes {
            drafts.push(with_classes(&|class| class != *gone && classes.contains(&class)));
        }
    }
    if suite.system.speed > 1 && classes.len() <= 1 {
        let mut slow = whole.clone();
        slow.suite.system.speed = 1;
        drafts.push(slow);
    }
    let mut suites = Vec::new();
    for draft in drafts {
        if draft != whole && !suites.contains(&draft.suite) {
            suites.push(draft.suite);
        }
    }
    suites
}

/// The suite with only some classes of faults. A varied setting counts as a class of its own.
pub(crate) fn with_classes(suite: &Suite, subject: &Subject, stays: &dyn Fn(&str) -> bool) -> Suite {
    let mut draft = Draft::from(suite.clone()).keeping(&|part| part.class.as_deref().is_some_and(stays));
    subject.reset_varied(&mut draft.suite, |setting| !stays(setting));
    draft.suite
}

/// The suite that injects at one crash point only.
pub(crate) fn at_one_point(suite: &Suite, point: &str) -> Suite {
    Draft::from(suite.clone()).at_points(&[point]).suite
}

fn with_fewer_points(whole: &Draft, cause: &Cause) -> Vec<Draft> {
    let is_point = |part: &Part| part.is_point;
    let suspects: Vec<&str> = cause.suspects.iter().map(String::as_str).collect();
    let all = whole.at_points(&suspects);
    let mut drafts = if suspects.len() == 1 {
        vec![all.keeping(&is_point), all.clone()]
    } else {
        // The likeliest culprit is the first suspect. Otherwise it is in one of the halves.
        let (likelier, others) = suspects.split_at(suspects.len() / 2);
        vec![whole.at_points(&suspects[..1]), whole.at_points(likelier), whole.at_points(others)]
    };
    let has_other_faults = cause.faults > suspects.len() as u64;
    if has_other_faults {
        drafts.push(all.keeping(&|part| !is_point(part)));
    }
    drafts
}

#[cfg(test)]
mod tests {
    use shrink::faults;
    use suite::{FaultPlan, write};

    use super::*;
    use crate::keep_going_tests::finding;
    use episodes::episode::Episode;

    /// The faults of each follow-up, with the crash points in the place of their `crash-at`.
    fn faults_of_follow_ups(steps: &str, events: &[&str], suspects: &[&str]) -> Vec<String> {
        let subject = Subject::of_store("raftkv", &[], &suite::vocabulary()).unwrap();
        let mut suite = subject.suite().clone();
        suite.faults = Some(FaultPlan::of_steps(subject.store.read_steps(steps, &suite.system).unwrap()));
        let mut cause = finding("wrong-value", events, "set").cause.unwrap();
        cause.suspects = suspects.iter().map(|point| (*point).to_owned()).collect();
        cause.faults = (events.len() + suspects.len()).saturating_sub(suspects.len().min(1)) as u64;
        let describe = |suite: &Suite| {
            assert!(Episode::of(suite, &subject).is_ok(), "{}", write::suite(suite, "raftkv"));
            let names = faults::uses(suite).map(|used| match faults::points(used) {
                Some(points) => points.join("+"),
                None => used.fault.clone(),
            });
            names.collect::<Vec<_>>().join(" ")
        };
        follow_ups(&suite, &cause, &subject).iter().map(describe).collect()
    }

    #[test]
    fn each_fault_class_is_tried_alone_and_left_out() {
        let steps = "wait: leader, pause: { for: 1s }, wait: healed, flap: { for: 1s }, kill: { for: 1s }";
        assert_eq!(
            faults_of_follow_ups(steps, &["kill", "network", "pause"], &[]),
            ["", "kill", "flap", "pause", "pause flap", "pause kill", "flap kill"]
        );
    }

    #[test]
    fn the_crash_points_that_were_hit_are_halved() {
        let steps = "crash-at: { target: all, point: [sync, write, create, rename, remove], strikes: 4 }, \
                     wait: leader, pause: { for: 1s }";
        assert_eq!(
            faults_of_follow_ups(steps, &["kill"], &["rename", "sync", "write", "create"]),
            ["rename pause", "rename+sync pause", "write+create pause"]
        );
        assert_eq!(
            faults_of_follow_ups(steps, &["kill", "pause"], &["sync"])[..3],
            ["sync", "sync pause", "pause"]
        );
    }
}
