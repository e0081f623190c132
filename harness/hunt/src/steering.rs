//! What a hunt does after a finding: it tries simpler episodes, and draws fewer of those that would show the same bug.

use std::collections::BTreeSet;

use checker::params::Param;
use rand::RngExt;
use rand_chacha::ChaCha12Rng;
use suite::{FaultStep, FaultUse, Suite};

use super::cause::{self, Cause};
use super::finding::Finding;
use super::subject::Subject;

/// A group is avoided so many times as often as it fills an episode, but never always: its events may show another bug.
const EAGERNESS: f64 = 8.0;
const AVOIDED_SHARE_MAX: f64 = 0.9;
/// A bug that shows at more crash points than these is about none of them.
const POINTS_OF_A_BUG: usize = 3;

/// What one episode does without.
#[derive(Default)]
pub(super) struct Avoided {
    /// Faults, actions and settings.
    pub(super) faults: Vec<String>,
    pub(super) workloads: Vec<String>,
    pub(super) points: BTreeSet<String>,
}

/// Draws what to leave out, after these findings in so many episodes.
pub(super) fn avoid(
    groups: &[Finding],
    findings: &[Finding],
    episodes: u64,
    random: &mut ChaCha12Rng,
) -> Avoided {
    let mut avoided = Avoided::default();
    for group in groups.iter().filter_map(|group| group.cause.as_ref()) {
        let members = findings.iter().filter_map(|one| one.cause.as_ref()).filter(|one| group.explains(one));
        let points: BTreeSet<String> = members.filter_map(|one| one.point.clone()).collect();
        let share = (EAGERNESS * group.count as f64 / episodes.max(1) as f64).min(AVOIDED_SHARE_MAX);
        let is_at_points = group.point.is_some() && points.len() <= POINTS_OF_A_BUG;
        if group.point.is_some() {
            avoided.points.extend(points);
        }
        match Vec::from_iter(&group.needs)[..] {
            _ if is_at_points || !random.random_bool(share) => {}
            [] => avoided.workloads.extend(group.workloads.iter().cloned()),
            ref events => {
                avoided.faults.extend(cause::faults_of(events[random.random_range(0..events.len())]))
            }
        }
    }
    avoided
}

/// Simpler suites that may show the same violation, the boldest first. They tell which events it needs.
pub(super) fn simpler(suite: &Suite, cause: &Cause, subject: &Subject) -> Vec<Suite> {
    let with = |keeps: &dyn Fn(&str) -> bool| {
        let mut suite = retain(suite, |used| keeps(&cause::event_of(used)));
        subject.reset_varied(&mut suite, |set| !keeps(set));
        suite
    };
    let events: Vec<&str> = cause.events.keys().map(String::as_str).collect();
    let mut suites = Vec::new();
    match &cause.suspects[..] {
        [] => suites.extend((!events.is_empty()).then(|| with(&|_| false))),
        [_] => suites
            .extend([retain(&at_points(suite, &cause.suspects), is_trap), at_points(suite, &cause.suspects)]),
        // The culprit is most often the last strike. Otherwise it is in one of the halves.
        many => {
            let (late, early) = many.split_at(many.len() / 2);
            suites.extend([&many[..1], late, early].map(|points| at_points(suite, points)));
        }
    }
    if !cause.suspects.is_empty() && cause.faults > cause.suspects.len() as u64 {
        suites.push(retain(suite, |used| !is_trap(used)));
    }
    if events.len() > 1 {
        suites.extend(events.iter().map(|only| with(&|event| event == *only)));
    }
    if events.len() > 2 {
        suites.extend(events.iter().map(|gone| with(&|event| event != *gone && events.contains(&event))));
    }
    if suite.system.speed > 1 && events.len() <= 1 {
        let mut slow = suite.clone();
        slow.system.speed = 1;
        suites.push(slow);
    }
    let mut distinct: Vec<Suite> = Vec::new();
    for one in suites {
        if one != *suite && !distinct.contains(&one) {
            distinct.push(one);
        }
    }
    distinct
}

fn is_trap(used: &FaultUse) -> bool {
    nemesis::faults::strikes_at_files(&used.fault, &used.settings)
}

/// The suite with some of its faults. The waits stay.
fn retain(suite: &Suite, keeps: impl Fn(&FaultUse) -> bool) -> Suite {
    let mut suite = suite.clone();
    if let Some(plan) = &mut suite.faults {
        plan.steps.retain(|step| step.fault().is_none_or(&keeps));
        plan.permanent.take_if(|used| !keeps(used));
    }
    suite
}

fn at_points(suite: &Suite, points: &[String]) -> Suite {
    let mut suite = suite.clone();
    for step in suite.faults.iter_mut().flat_map(|plan| &mut plan.steps) {
        if let FaultStep::Fault(used) = step
            && is_trap(used)
        {
            used.settings
                .0
                .insert("point".to_owned(), Param::List(points.iter().cloned().map(Param::Text).collect()));
            used.settings.0.insert("strikes".to_owned(), Param::Count(points.len() as u64));
        }
    }
    suite
}
