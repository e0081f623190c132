//! Tests of drawing, writing and shrinking, without processes.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use rand::SeedableRng;

use super::lab::Rate;
use super::shrink::{Shrinker, Trials, clean_runs_to_refuse};
use super::subject::Subject;
use super::summary::Summary;
use super::{episode, simpler, storms};
use crate::exit::Exit;
use crate::suite::{self, Suite, write};

fn subject(store: &str, sets: &[&str]) -> Subject {
    let sets: Vec<String> = sets.iter().map(|set| (*set).to_owned()).collect();
    Subject { beat_ns: 120_000_000, ..Subject::of_store(store, &sets, &suite::vocabulary()).unwrap() }
}

fn with_steps(subject: &Subject, steps: &str) -> Result<Suite, String> {
    let mut base = subject.suite().clone();
    base.system.nodes = 5;
    subject.store.read(&write::with_faults(
        &base,
        &subject.store.word,
        &format!("faults: {{ steps: [{steps}] }}\n"),
    ))
}

/// A wrong step would be drawn again without a word.
#[test]
fn the_bundled_node_takes_every_step_of_the_grammar() {
    let (subject, mut random) = (subject("raftkv", &[]), SeedableRng::seed_from_u64(1));
    let mut verbs = BTreeSet::new();
    for _ in 0..1000 {
        let steps = storms::steps("$weather; $storm; $aimed; $permanent", subject.beat_ns, &mut random);
        with_steps(&subject, &steps.join(", ")).unwrap_or_else(|why| panic!("{why}"));
        verbs.extend(steps.iter().map(|step| storms::verb(step).to_owned()));
    }
    assert_eq!(verbs, storms::FAMILIES.concat().into_iter().chain(["wait"]).map(str::to_owned).collect());
}

#[test]
fn episodes_of_every_store_read_back_from_their_text() {
    for system in suite::vocabulary().systems {
        let subject = subject(system.entry.name, &[]);
        for seed in 0..20 {
            let drawn = episode::draw(&subject, seed, storms::CLOCKS).unwrap();
            let read = subject.store.read(&drawn.text).unwrap();
            assert_eq!(
                (&read.system, &read.workload, &read.faults),
                (&drawn.suite.system, &drawn.suite.workload, &drawn.suite.faults),
                "{}",
                drawn.text
            );
            assert_eq!(drawn.text, episode::draw(&subject, seed, storms::CLOCKS).unwrap().text);
            assert!(!drawn.text.contains("- clock"), "{}", drawn.text);
        }
    }
}

#[test]
fn rules_of_the_user_stay_and_a_duration_keeps_the_usual_timers() {
    let subject = subject("raftkv", &["read_mode=lease", "lease_duration=120ms"]);
    for seed in 0..20 {
        let rules = episode::draw(&subject, seed, &[]).unwrap().suite.system.rules.unwrap().set;
        assert_eq!((rules["read_mode"].as_str(), rules.get("election_timeout")), ("lease", None));
    }
}

#[test]
fn all_mistakes_in_steps_are_told_at_once() {
    let said =
        with_steps(&subject("etcd", &[]), "kill: { target: actor }, wait: electd, wait: vote, wait: 5")
            .unwrap_err();
    for part in [
        "no moment comes before it",
        "did you mean `elected`",
        "does not show the moment `vote`",
        "`wait` cannot be `5`",
    ] {
        assert!(said.contains(part), "{part}: {said}");
    }
}

/// A bug that needs a pause and a kill, and shows in three of four runs.
struct Bug;

impl Trials for Bug {
    fn rate(
        &self,
        suite: &Suite,
        runs: u32,
        enough: &(dyn Fn(&Rate) -> bool + Sync),
    ) -> Result<Rate, String> {
        let has = |name| simpler::faults(suite).iter().any(|used| used.fault == name);
        let mut rate = Rate::default();
        while rate.runs < runs && !enough(&rate) {
            rate.failed += u32::from(has("pause") && has("kill") && !rate.runs.is_multiple_of(4));
            rate.runs += 1;
        }
        Ok(rate)
    }
}

#[test]
fn shrinking_leaves_the_faults_that_matter() {
    let shrinker = Shrinker {
        trials: &Bug,
        runs: 20,
        deadline: Instant::now() + Duration::from_secs(3600),
        tell: &drop,
    };
    let shrink =
        |steps| shrinker.shrink(with_steps(&subject("raftkv", &[]), steps).unwrap(), "linearizable").unwrap();
    let shrunk = shrink(
        "flap, wait: 1s, pause: { for: 2s }, partition, wait: vote, stop, kill: { for: 1ms }, campaign, flap",
    )
    .unwrap();
    let table: Vec<String> = shrunk.without.iter().map(|(fault, rate)| format!("{fault} {rate}")).collect();
    assert_eq!(table, ["pause: { for: 250ms } 0 of 20", "kill: { for: 1ms } 0 of 20"]);
    assert_eq!((shrunk.rate.failed, shrunk.suite.system.nodes), (15, 3));
    assert!(shrink("pause, flap").is_none());
    assert_eq!([0.5, 0.2].map(clean_runs_to_refuse), [11, 29]);
}

/// Every suite fails in the short trials of the search. In a measurement of 20 runs, only suites with a fault do.
struct Luck;

impl Trials for Luck {
    fn rate(&self, suite: &Suite, runs: u32, _: &(dyn Fn(&Rate) -> bool + Sync)) -> Result<Rate, String> {
        let fails = runs != 20 || !simpler::faults(suite).is_empty();
        Ok(Rate { runs, failed: if fails { runs } else { 0 }, ..Rate::default() })
    }
}

#[test]
fn shrinking_never_ends_with_a_suite_that_failed_by_luck() {
    let deadline = Instant::now() + Duration::from_secs(3600);
    let shrinker = Shrinker { trials: &Luck, runs: 20, deadline, tell: &drop };
    let suite = with_steps(&subject("raftkv", &[]), "pause").unwrap();
    let shrunk = shrinker.shrink(suite, "linearizable").unwrap().unwrap();
    assert_eq!((shrunk.rate.failed, shrunk.without.len(), shrunk.is_complete), (20, 1, false));
}

#[test]
fn a_moment_is_unreached_only_if_no_part_reached_it() {
    let part = |part, install| Summary {
        parts: vec![(part, 3)],
        episodes: 4,
        reached: [("install".to_owned(), install), ("truncate".to_owned(), 0)].into(),
        ..Summary::default()
    };
    let mut all = part(1, 0);
    all.add(part(3, 1));
    assert!(
        all.text().starts_with("Never reached in 8 episodes:\n  no log was truncated\n\nPASS"),
        "{}",
        all.text()
    );
    assert_eq!(all.missing_parts(), ["2/3"]);
    all.undecided.insert("busy".to_owned(), 3);
    assert_eq!((all.exit(), Summary::default().exit()), (Exit::Inconclusive, Exit::Vacuous));
}
