//! The choice of suites, on stores that are only a rule for how often a suite fails.

use std::cell::{Cell, RefCell};

use episodes::subject::Subject;
use nemesis::faults::stalled_places;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use shrink::class_of;
use suite::FaultPlan;

use super::*;
use crate::cause::Anomaly;
use crate::keep_going_tests::finding;

const FUNCTIONS: [&str; 5] = ["commit", "handle", "recover", "serve", "snapshots"];
const LINES: [&str; 3] = ["kv.c:50", "kv.c:51", "kv.c:52"];

/// The number of simulated reproductions. The thresholds below are measured on the first seeds, so these do not vary.
fn samples() -> usize {
    testkit::quick_or_full(5, 20)
}

/// The chance of a failure, from the classes of the faults, the places of the stalls, and the turns.
type Bug = fn(&BTreeSet<String>, &[&str], u32) -> f64;

struct Store {
    bug: Bug,
    random: RefCell<ChaCha12Rng>,
    runs_left: Cell<usize>,
}

impl Trials for Store {
    fn has_time(&self) -> bool {
        self.runs_left.get() > 0
    }

    fn run(&self, suites: &[Suite], _: Until) -> Vec<Outcome> {
        suites.iter().map(|suite| self.run_one(suite)).collect()
    }
}

impl Store {
    fn run_one(&self, suite: &Suite) -> Outcome {
        if self.runs_left.replace(self.runs_left.get().saturating_sub(1)) == 0 {
            return Outcome::Unknown;
        }
        let mut random = self.random.borrow_mut();
        let uses = || suite.faults.iter().flat_map(FaultPlan::uses);
        let classes = BTreeSet::from_iter(uses().map(class_of));
        let places = match uses().find_map(|used| stalled_places(&used.fault, &used.settings)) {
            Some(named) if named.is_empty() => {
                FUNCTIONS.into_iter().filter(|_| random.random_bool(0.6)).collect()
            }
            named => named.unwrap_or_default(),
        };
        if !random.random_bool((self.bug)(
            &classes,
            &places,
            suite.faults.as_ref().map_or(1, |plan| plan.repeat),
        )) {
            return Outcome::Passed { exposure_ns: 2 };
        }
        let mut finding =
            finding("wrong-value", &Vec::from_iter(classes.iter().map(String::as_str)), "register");
        finding.cause.as_mut().unwrap().stalled_places = places.iter().map(ToString::to_string).collect();
        finding.suite = suite::write::suite(suite, "raftkv");
        let lines =
            places.iter().map(|place| (place.to_string(), LINES.map(str::to_owned).to_vec())).collect();
        Outcome::Failed(Box::new(Example { finding, lines, exposure_ns: 1 }))
    }
}

/// The results of several hunts that have found a bug with these steps.
fn reproduced(steps: &str, bug: Bug, runs: usize) -> Vec<Reproduced> {
    reproduced_as(None, steps, bug, runs)
}

fn reproduced_as(anomaly: Option<Anomaly>, steps: &str, bug: Bug, runs: usize) -> Vec<Reproduced> {
    let mut subject = Subject::of_store("raftkv", &[], &suite::vocabulary()).unwrap();
    subject.include(&["stall-thread".parse().unwrap()]).unwrap();
    let steps = subject.store.read_steps(steps, &subject.suite().system).unwrap();
    let suite = Suite { faults: Some(FaultPlan::of_steps(steps)), ..subject.suite().clone() };
    let classes = Vec::from_iter(suite.faults.iter().flat_map(FaultPlan::uses).map(class_of));
    let cause = finding("wrong-value", &Vec::from_iter(classes.iter().map(String::as_str)), "register")
        .cause
        .unwrap();
    let cause = Cause { anomaly, ..cause };
    let forms = Forms {
        subject: &subject,
        banned: Vec::new(),
        may_change_faults: true,
        is_only_finding: true,
        until_violation: None,
        new_functions: Vec::new(),
    };
    let with_seed = |seed| {
        let store =
            Store { bug, random: RefCell::new(ChaCha12Rng::seed_from_u64(seed)), runs_left: Cell::new(runs) };
        reproduce(suite.clone(), &cause, &forms, &store)
    };
    (0..samples() as u64).map(with_seed).collect()
}

fn count(all: &[Reproduced], is_right: impl Fn(&Reproduced) -> bool) -> usize {
    all.iter().filter(|one| is_right(one)).count()
}

fn set(classes: &[&str]) -> BTreeSet<String> {
    classes.iter().map(ToString::to_string).collect()
}

const MANY: &str = "wait: write, disk-slow: { for: 1s }, wait: 1s, pause: { for: 1s }, wait: 1s, kill: { for: 1s }, wait: 1s";

#[test]
fn a_race_that_luck_has_shown_gets_its_place_and_loses_the_other_faults() {
    let race: Bug = |classes, places, _| match (classes.contains("kill"), places) {
        (false, _) => 0.0,
        (true, places) if places.contains(&"snapshots") || places == ["kv.c:51"] => 1.0,
        (true, _) => 0.03,
    };
    let all = reproduced(MANY, race, 1000);
    let is_right = |one: &Reproduced| {
        one.proven_needs == set(&["kill", STALL])
            && one.needs == one.proven_needs
            && one.line.as_deref() == Some("kv.c:51")
    };
    assert!(count(&all, is_right) >= samples() * 9 / 10, "{}", count(&all, is_right));
}

#[test]
fn a_race_that_came_before_the_first_stall_of_its_episode_gets_its_place() {
    let race: Bug = |_, places, _| if places.contains(&"commit") { 1.0 } else { 0.03 };
    let steps = "stall-thread: { target: all, at: [commit, handle, serve] }, wait: write, kill: { for: 1s }";
    let all = reproduced(steps, race, 1000);
    let has_place = |one: &Reproduced| {
        let cause = one.example.as_ref().and_then(|example| example.finding.cause.as_ref());
        one.proven_needs.contains(STALL) && cause.is_some_and(|cause| cause.stalled_places.len() == 1)
    };
    assert!(count(&all, has_place) >= samples() * 9 / 10, "{}", count(&all, has_place));
}

#[test]
fn a_bug_that_any_failover_shows_gets_one_id_whichever_fault_has_found_it() {
    let failover: Bug =
        |classes, _, _| f64::from(["kill", "pause", "network"].iter().any(|class| classes.contains(*class)));
    for steps in ["wait: write, pause: { for: 1s }", "wait: write, partition: { for: 1s }", MANY] {
        assert_eq!(
            count(&reproduced(steps, failover, 1000), |one| one.proven_needs == set(&["kill"])),
            samples(),
            "{steps}"
        );
    }
}

#[test]
fn a_bug_that_a_partition_always_shows_is_not_blamed_on_a_stall_that_helps_a_kill() {
    let commits_alone: Bug =
        |classes, places, _| match (classes.contains("network"), classes.contains("kill")) {
            (true, _) => 1.0,
            (false, true) if places.is_empty() => 0.5,
            (false, has_kill) => f64::from(has_kill),
        };
    let all = reproduced("wait: write, partition: { for: 1s }", commits_alone, 1000);
    assert_eq!(count(&all, |one| one.proven_needs == set(&["network"])), samples());
}

#[test]
fn a_stale_read_never_takes_the_place_of_a_lost_write() {
    // The runs of these stores show no anomaly at all, which is weaker still.
    let all = reproduced_as(Some(Anomaly::LostWrite), MANY, |_, _, _| 1.0, 1000);
    assert_eq!(count(&all, |one| one.example.is_none() && one.needs.len() == 3), samples());
}

#[test]
fn a_rare_bug_gets_more_turns_and_is_seldom_blamed_on_a_stall() {
    let rare: Bug =
        |classes, _, turns| if classes.contains("slow-disk") { 1.0 - 0.5f64.powi(turns as i32) } else { 0.0 };
    let all = reproduced(MANY, rare, 1000);
    assert!(count(&all, |one| one.needs == set(&["slow-disk"])) >= samples() * 9 / 10);
    assert!(
        count(&all, |one| one
            .example
            .as_ref()
            .is_some_and(|example| example.finding.suite.contains("repeat: 4")))
            >= samples() * 3 / 4
    );
    assert!(count(&all, |one| one.proven_needs.contains(STALL)) <= 1);
}

#[test]
fn nothing_is_proven_without_time_or_without_a_failure() {
    for (bug, runs) in [((|_, _, _| 1.0) as Bug, 0), (|_, _, _| 0.0, 1000)] {
        let is_untouched = |one: &Reproduced| {
            one.example.is_none()
                && one.proven_needs.is_empty()
                && one.needs.len() == 3
                && (one.vain_runs > Some(0)) == (runs > 0)
        };
        assert_eq!(count(&reproduced(MANY, bug, runs), is_untouched), samples());
    }
}
