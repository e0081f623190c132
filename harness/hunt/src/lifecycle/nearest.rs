//! Aims a kept suite at the nearest crash points or moments, if the store no longer reaches its own. Pure.
//!
//! A change may only move a bug, for example by renaming a file. The suite would then pass without testing anything.

use std::cmp::Reverse;

use checker::params::Param;
use events::moment::Moment;
use judge::Item;
use nemesis::settings;
use rundir::{CrashEffect, PointName, PointRecord, RunRecord};
use shrink::faults::{at_points, timed_crash};
use suite::{FaultStep, FaultUse, Suite};

/// The most crash points that take the place of those of a suite.
const POINTS_MAX: usize = 6;

/// The suites that take the place of one that did not reach `gone` in the run of `record`, each with the name of its aim. The nearest
/// comes first. Each point has a suite of its own, because in a list of points the most frequent one would get all injections.
pub(super) fn of(suite: &Suite, gone: &Item, record: &RunRecord) -> Vec<(String, Suite)> {
    let aimed: Vec<(Suite, Vec<String>)> = match gone {
        Item::CrashPoint(_) => {
            let near: Vec<_> = (0..POINTS_MAX).map_while(|rank| at_point(suite, rank, record)).collect();
            if near.is_empty() { Vec::from_iter(at_a_time(suite)) } else { near }
        }
        _ => Vec::from_iter(at_moments(suite, record)),
    };
    aimed.into_iter().map(|(suite, names)| (names[0].clone(), suite)).collect()
}

/// The suite with a timed kill or power failure in the place of each `crash-at`, for a store that passes no other point either.
fn at_a_time(suite: &Suite) -> Option<(Suite, Vec<String>)> {
    let mut suite = suite.clone();
    let mut names = Vec::new();
    for step in &mut suite.faults.as_mut()?.steps {
        let FaultStep::Fault(used) = step else { continue };
        if !nemesis::faults::strikes_at_files(&used.fault, &used.settings) {
            continue;
        }
        let how = settings::text(&used.settings, "how").ok();
        let effect = [CrashEffect::Kill, CrashEffect::PowerFailure]
            .into_iter()
            .find(|effect| Some(effect.word()) == how)?;
        let Some(Param::Duration(down_ns)) = used.settings.0.get("down") else { return None };
        *used = timed_crash(effect, used.settings.0.get("target")?.clone(), *down_ns)?;
        names.push(used.fault.clone());
    }
    (!names.is_empty()).then_some((suite, names))
}

/// The suite with each `crash-at` at its nearest point of this rank, and the names of those points.
fn at_point(suite: &Suite, rank: usize, record: &RunRecord) -> Option<(Suite, Vec<String>)> {
    let mut suite = suite.clone();
    let mut names = Vec::new();
    for step in &mut suite.faults.as_mut()?.steps {
        if let FaultStep::Fault(used) = step
            && nemesis::faults::strikes_at_files(&used.fault, &used.settings)
            && let Some(point) = points_near(used, &record.points).get(rank).copied()
            && let Some(aimed) = at_points(used, &[point])
        {
            *used = aimed;
            names.push(point.to_owned());
        }
    }
    (!names.is_empty()).then_some((suite, names))
}

/// The suite with the nearest moments in the place of those that are gone, and their names.
fn at_moments(suite: &Suite, record: &RunRecord) -> Option<(Suite, Vec<String>)> {
    let mut suite = suite.clone();
    let mut names = Vec::new();
    for step in &mut suite.faults.as_mut()?.steps {
        if let FaultStep::Wait(moment) | FaultStep::After(moment) = step
            && let Some(near) = moment_near(*moment, record)
        {
            *moment = near;
            names.push(near.name().to_owned());
        }
    }
    (!names.is_empty()).then_some((suite, names))
}

/// The points that the nodes passed in the stage of this `crash-at`. The most similar come first.
fn points_near<'r>(used: &FaultUse, passed: &'r [PointRecord]) -> Vec<&'r str> {
    let own = settings::words(&used.settings, "point").unwrap_or_default();
    let stage = settings::text(&used.settings, "during").ok();
    let is_restricted = rundir::Stage::ALL.iter().any(|known| Some(known.word()) == stage);
    let in_stage = passed.iter().filter(|passed| !is_restricted || Some(passed.stage.word()) == stage);
    let mut points: Vec<&str> = in_stage.map(|passed| passed.point.as_str()).collect();
    points.retain(|point| !own.contains(point));
    points.sort_by_key(|point| (Reverse(own.iter().map(|own| likeness(own, point)).max()), *point));
    points.dedup();
    points
}

/// Whether two points differ only in their file, as after a rename. Then the length of the common beginning of their files, and whether
/// their operation is the same.
fn likeness(one: &str, other: &str) -> (bool, usize, bool) {
    let (one, other) = (PointName::of(one), PointName::of(other));
    let common = one.path.chars().zip(other.path.chars()).take_while(|(one, other)| one == other).count();
    let is_same_operation = one.operation == other.operation;
    (is_same_operation && one.before.is_some() && one.before == other.before, common, is_same_operation)
}

/// The nearest moment that the run reached, if it did not reach this one. Related moments are neighbours in [`Moment::ALL`].
fn moment_near(wanted: Moment, record: &RunRecord) -> Option<Moment> {
    // These follow a fault, so they come back with it.
    let follows_fault = |moment: Moment| matches!(moment, Moment::Healed | Moment::Restart | Moment::Held);
    let is_reached = |moment: Moment| record.moments.contains_key(moment.name());
    if follows_fault(wanted) || is_reached(wanted) {
        return None;
    }
    let reached = Moment::ALL.iter().copied().filter(|moment| is_reached(*moment) && !follows_fault(*moment));
    let wanted = wanted.position()?;
    reached.min_by_key(|moment| moment.position().map_or(usize::MAX, |at| at.abs_diff(wanted)))
}

#[cfg(test)]
mod tests {
    use rundir::Stage;
    use suite::{FaultPlan, write};

    use super::*;
    use episodes::subject::Subject;

    fn nearest(steps: &str, record: &RunRecord) -> Vec<String> {
        let subject = Subject::from_store("raftkv", &[], &suite::registry()).unwrap();
        let mut suite = subject.suite().clone();
        suite.faults = Some(FaultPlan::of_steps(subject.store.read_steps(steps, &suite.system).unwrap()));
        let gone = if steps.contains("crash-at") { Item::CrashPoint } else { Item::Moment };
        let substitutes = of(&suite, &gone(String::new()), record);
        for (name, suite) in &substitutes {
            let text = write::suite(suite, "raftkv");
            assert!(subject.store.read(&text).is_ok() && text.contains(name), "{text}");
        }
        substitutes.into_iter().map(|(name, _)| name).collect()
    }

    #[test]
    fn the_points_of_the_same_file_and_stage_are_the_nearest() {
        let point = |name: &str, stage| PointRecord { point: name.to_owned(), stage, passes: 3 };
        let points = vec![
            point("write log following sync", Stage::Run),
            point("create vote.new", Stage::FirstStart),
            point("rename vote.new", Stage::Run),
            point("write vote.new following create", Stage::Run),
        ];
        let steps = "crash-at: { target: all, point: write vote following truncate, during: run }, wait: 1s";
        assert_eq!(
            nearest(steps, &RunRecord { points, ..RunRecord::empty() }),
            ["write vote.new following create", "rename vote.new", "write log following sync"]
        );
        assert_eq!(
            nearest(steps, &RunRecord::empty()),
            ["kill"],
            "a store without points is killed at a time"
        );
    }

    #[test]
    fn a_moment_that_is_gone_gives_way_to_a_related_one() {
        let moments = ["leader", "snapshot", "write"].map(|name| (name.to_owned(), 1)).into();
        let steps = "wait: write, wait: install, kill: { target: actor, for: 1s }, wait: restart";
        assert_eq!(nearest(steps, &RunRecord { moments, ..RunRecord::empty() }), ["snapshot"]);
    }
}
