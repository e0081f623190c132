//! The choice of suites, on stores that are only a rule for how often a suite fails.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::time::Duration;

use episodes::subject::Subject;
use nemesis::faults::stalled_places;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use suite::FaultPlan;

use super::reliable::STALL;
use super::*;
use crate::tests::complete;
use crate::{CandidateSuites, Outcome, class_of};

const FUNCTIONS: [&str; 5] = ["commit", "handle", "recover", "serve", "snapshots"];
const LINES: [&str; 3] = ["kv.c:50", "kv.c:51", "kv.c:52"];

/// The number of simulated reproductions. The thresholds below are measured on the first seeds, so these do not vary.
fn samples() -> usize {
    testkit::quick_or_full(5, 20)
}

/// The chance of a failure, from the classes of the faults, the places of the stalls, and the turns.
type Bug = fn(&BTreeSet<String>, &[&str], u32) -> f64;

/// Each run takes a second.
struct Store {
    bug: Bug,
    random: ChaCha12Rng,
    /// The suite of each run. Its position is the name of the run's directory.
    suites: Vec<Suite>,
    open: VecDeque<(usize, Outcome)>,
}

impl Trials for Store {
    fn elapsed(&self) -> Duration {
        Duration::from_secs(self.suites.len() as u64)
    }

    fn is_interrupted(&self) -> bool {
        false
    }

    fn jobs(&self) -> usize {
        2
    }

    fn has_room(&mut self) -> bool {
        self.open.len() < 2
    }

    fn begin(&mut self, number: usize, draft: &Draft, _: Purpose) -> Result<(), Failure> {
        let outcome = Outcome { took: Duration::from_secs(1), ..self.run(&draft.suite) };
        self.suites.push(draft.suite.clone());
        self.open.push_back((number, outcome));
        Ok(())
    }

    fn next(&mut self) -> Result<Option<(usize, Outcome)>, Failure> {
        Ok(self.open.pop_front())
    }

    fn cancel(&mut self, number: usize) {
        self.open.retain(|(draft, _)| *draft != number);
    }
}

impl Store {
    fn run(&mut self, suite: &Suite) -> Outcome {
        let random = &mut self.random;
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
            return Outcome {
                rate: Rate { runs: 1, ..Rate::default() },
                exposure_ns: 2,
                ..Outcome::default()
            };
        }
        Outcome {
            rate: Rate { runs: 1, failed: 1, ..Rate::default() },
            example: Some(self.suites.len().to_string().into()),
            stalls: places
                .iter()
                .map(|place| (place.to_string(), LINES.map(str::to_owned).to_vec()))
                .collect(),
            exposure_ns: 1,
            ..Outcome::default()
        }
    }
}

struct Reproduced {
    /// The rate of each report.
    rates: Vec<Rate>,
    result: Reliable,
    /// The suite of its example, and the classes of its faults.
    suite: Suite,
    needs: BTreeSet<String>,
    /// Whether any run had stalls.
    has_tried_stalls: bool,
}

/// The results of several hunts that have found a bug with these steps.
fn reproduced(steps: &str, bug: Bug, seconds: u64) -> Vec<Reproduced> {
    reproduced_as(true, steps, bug, seconds)
}

fn reproduced_as(is_only_finding: bool, steps: &str, bug: Bug, seconds: u64) -> Vec<Reproduced> {
    let mut subject = Subject::from_store("raftkv", &[], &suite::registry()).unwrap();
    subject.include(&["stall-thread".parse().unwrap()]).unwrap();
    let steps = subject.store.read_steps(steps, &subject.suite().system).unwrap();
    let suite = Suite { faults: Some(FaultPlan::of_steps(steps)), ..subject.suite().clone() };
    let forms = CandidateSuites {
        subject: &subject,
        banned: Vec::new(),
        is_only_finding,
        is_distinctive: false,
        new_functions: Vec::new(),
    };
    let recorded = RecordedFaults::from_suite(suite.clone());
    let with_seed = |seed| {
        let random = ChaCha12Rng::seed_from_u64(seed);
        let mut store = Store { bug, random, suites: Vec::new(), open: VecDeque::new() };
        let reports = RefCell::new(Vec::new());
        let report = |result| reports.borrow_mut().push(result);
        complete(make_reliable(&recorded, &forms, &mut store, &(), Duration::from_secs(seconds), &report))
            .unwrap();
        let rates = reports.borrow().iter().map(|report: &Reliable| report.rate.clone()).collect();
        let result = reports.take().pop().unwrap_or_default();
        let has_tried_stalls = store.suites.iter().flat_map(faults::uses).any(|used| class_of(used) == STALL);
        let run = result.example.as_ref().map(|run| run.to_str().unwrap().parse().unwrap());
        let suite = run.map_or(suite.clone(), |run| store.suites.remove(run));
        let needs = faults::uses(&suite).map(class_of).collect();
        Reproduced { rates, result, needs, suite, has_tried_stalls }
    };
    (0..samples() as u64).map(with_seed).collect()
}

fn count(all: &[Reproduced], is_right: impl Fn(&Reproduced) -> bool) -> usize {
    all.iter().filter(|reproduced| is_right(reproduced)).count()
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
    let is_right = |reproduced: &Reproduced| {
        reproduced.result.proven_needs == set(&["kill", STALL])
            && reproduced.needs == reproduced.result.proven_needs
            && reproduced.result.line.as_deref() == Some("kv.c:51")
    };
    assert!(count(&all, is_right) >= samples() * 9 / 10, "{}", count(&all, is_right));
}

#[test]
fn a_race_that_came_before_the_first_stall_of_its_episode_gets_its_place() {
    let race: Bug = |_, places, _| if places.contains(&"commit") { 1.0 } else { 0.03 };
    let steps = "stall-thread: { target: all, at: [commit, handle, serve] }, wait: write, kill: { for: 1s }";
    let all = reproduced(steps, race, 1000);
    let has_place = |reproduced: &Reproduced| {
        reproduced.result.proven_needs.contains(STALL) && faults::count(&reproduced.suite) == 1
    };
    assert!(count(&all, has_place) >= samples() * 9 / 10, "{}", count(&all, has_place));
}

#[test]
fn a_bug_that_any_failover_shows_gets_one_id_whichever_fault_has_found_it() {
    let failover: Bug =
        |classes, _, _| f64::from(["kill", "pause", "network"].iter().any(|class| classes.contains(*class)));
    for steps in ["wait: write, pause: { for: 1s }", "wait: write, partition: { for: 1s }", MANY] {
        assert_eq!(
            count(&reproduced(steps, failover, 1000), |reproduced| reproduced.result.proven_needs
                == set(&["kill"])),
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
    assert_eq!(count(&all, |reproduced| reproduced.result.proven_needs == set(&["network"])), samples());
}

#[test]
fn a_rare_bug_gets_more_turns_and_is_seldom_blamed_on_a_stall() {
    let rare: Bug =
        |classes, _, turns| if classes.contains("slow-disk") { 1.0 - 0.5f64.powi(turns as i32) } else { 0.0 };
    let all = reproduced(MANY, rare, 1000);
    assert!(count(&all, |reproduced| reproduced.needs == set(&["slow-disk"])) >= samples() * 9 / 10);
    assert!(
        count(&all, |reproduced| reproduced.suite.faults.as_ref().is_some_and(|plan| plan.repeat == 4))
            >= samples() * 3 / 4
    );
    assert!(count(&all, |reproduced| reproduced.result.proven_needs.contains(STALL)) <= 1);
}

#[test]
fn nothing_is_proven_without_time_or_without_a_failure() {
    for (bug, seconds) in [((|_, _, _| 1.0) as Bug, 0), (|_, _, _| 0.0, 1000)] {
        let is_untouched = |reproduced: &Reproduced| {
            reproduced.result.example.is_none()
                && reproduced.result.proven_needs.is_empty()
                && reproduced.needs.len() == 3
                && (reproduced.result.vain_runs > 0) == (seconds > 0)
        };
        assert_eq!(count(&reproduced(MANY, bug, seconds), is_untouched), samples());
    }
}

#[test]
fn a_long_suite_becomes_short_although_it_needs_all_its_classes_and_gets_no_stalls() {
    let round = "wait: write, wait: 1s, disk-slow: { for: 1s }, wait: leader, wait: 1s, pause: { target: actor, for: 1s }, wait: write, \
                 wait: 1s, flap: { for: 1s }, wait: 1s";
    let all_three: Bug =
        |classes, _, _| f64::from(classes.is_superset(&set(&["slow-disk", "pause", "network"])));
    for is_only_finding in [true, false] {
        for reproduced in reproduced_as(is_only_finding, &[round; 2].join(", "), all_three, 100) {
            assert!(crate::steps_of(&reproduced.suite).unwrap() <= crate::SHORT_STEPS_MAX);
            assert!(reproduced.result.rate.always_fails() && !reproduced.has_tried_stalls);
        }
    }
}

#[test]
fn a_short_suite_that_shares_the_workers_gets_a_rate_at_once_and_is_only_replaced_by_one_with_a_rate() {
    let steps = "disk-slow: { for: 1s }, wait: 1s, pause: { for: 1s }";
    let needs_pause: Bug = |classes, _, _| f64::from(classes.contains("pause"));
    for reproduced in reproduced_as(false, steps, needs_pause, 100) {
        let first = &reproduced.rates[0];
        assert_eq!((first.failed, first.runs), (FIRST_RATE_RUNS, FIRST_RATE_RUNS));
        assert!(reproduced.rates.iter().all(Rate::always_fails), "{:?}", reproduced.rates);
        assert_eq!(reproduced.needs, set(&["pause"]));
    }
}
