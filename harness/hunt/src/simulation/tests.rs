//! What the search must achieve on a simulated store.

use episodes::options::SearchOptions;
use episodes::subject::Subject;
use rundir::{CrashEffect, Stage};

use super::store::{Bug, Fault, PointBug, SimulatedStore, Site};
use super::{Simulation, subject};
use crate::schedule;

const TUNED: &SearchOptions = &SearchOptions::TUNED;
const SNAPSHOT: &str = "rename snap.tmp";
const LOG: &str = "sync wal following write";

/// A store with 30 random points, a log that is synced all the time, and a snapshot in most episodes.
fn store(subject: &Subject, seed: u64) -> SimulatedStore {
    let mut store = SimulatedStore::random(30, schedule::stages(subject), seed);
    store.sites.push(Site { point: LOG.to_owned(), stage: Stage::Run, rate: 500.0 });
    store.sites.push(Site { point: SNAPSHOT.to_owned(), stage: Stage::Run, rate: 2.0 });
    SimulatedStore { injections_max: 8, ..store }
}

fn kill_in_snapshot() -> Bug {
    Bug::AtPoint(PointBug {
        point: SNAPSHOT.to_owned(),
        effect: Some(CrashEffect::Kill),

        ..PointBug::default()
    })
}

#[test]
fn a_bug_at_one_crash_point_is_found_and_blamed_on_that_point() {
    let subject = subject("etcd");
    for seed in 0..5 {
        let store = store(&subject, seed);
        let hunt =
            Simulation { bugs: vec![kill_in_snapshot()], ..Simulation::new(&subject, &store, TUNED, seed) };
        let findings = hunt.run(100).state.summary.findings;
        assert_eq!(findings.len(), 1, "seed {seed}");
        assert_eq!(findings[0].cause.as_ref().unwrap().point.as_deref(), Some(SNAPSHOT));
    }
}

#[test]
fn the_tuned_search_covers_the_points_sooner_than_the_uniform_one() {
    let subject = subject("etcd");
    let covered = |options: &SearchOptions| -> usize {
        let in_one_hunt = |seed| {
            let store = store(&subject, seed);
            let hunted = Simulation::new(&subject, &store, options, seed).run(20);
            store.shallow_bugs().iter().filter_map(|bug| hunted.episodes_until(bug)).count()
        };
        (0..8).map(in_one_hunt).sum()
    };
    assert!(covered(TUNED) > covered(&SearchOptions::UNIFORM));
}

#[test]
fn every_point_is_hit_eventually_even_a_rare_one() {
    let subject = subject("etcd");
    let store = store(&subject, 1);
    assert!(store.sites.iter().any(|site| site.rate < 0.2));
    let coverage = Simulation::new(&subject, &store, TUNED, 1).run(400).state.coverage;
    assert_eq!(coverage.share_of_points(), (32, 32));
}

#[test]
fn a_crash_point_that_ends_every_episode_does_not_hide_a_later_one() {
    let subject = subject("etcd");
    let shallow = Bug::AtPoint(PointBug { point: LOG.to_owned(), ..PointBug::default() });
    for seed in 0..5 {
        let store = store(&subject, seed);
        let bugs = vec![shallow.clone(), kill_in_snapshot()];
        let hunted = Simulation { bugs, ..Simulation::new(&subject, &store, TUNED, seed) }.run(100);
        assert_eq!(hunted.state.summary.findings.len(), 2, "seed {seed}");
        let ended = hunted.episodes.iter().filter(|faults| shallow.triggered_at(faults).is_some()).count();
        assert!(ended <= 5, "seed {seed}: {ended}");
    }
}

#[test]
fn a_bug_that_needs_two_faults_is_found_and_narrowed_down_to_them() {
    let subject = subject("raftkv");
    let store = SimulatedStore::default();
    let bug = Bug::Combination(vec!["partition", "power-failure"]);
    let hunt = Simulation {
        bugs: vec![bug.clone()],
        draws_suites: true,
        ..Simulation::new(&subject, &store, TUNED, 1)
    };
    let hunted = hunt.run(50);
    assert!(hunted.episodes_until(&bug).is_some_and(|episodes| episodes <= 25));
    let cause = hunted.state.summary.findings[0].cause.as_ref().unwrap();
    assert_eq!(Vec::from_iter(cause.fault_classes.keys()), ["network", "power-failure"]);
}

#[test]
#[ignore = "slow: compares two simulated hunts of 40 episodes"]
fn a_fault_that_ends_every_episode_is_drawn_less_but_still_drawn() {
    let subject = subject("raftkv");
    let store = SimulatedStore::default();
    let shallow = Bug::Combination(vec!["partition"]);
    let ended_episodes = |options| {
        let bugs = vec![shallow.clone()];
        let hunted =
            Simulation { bugs, draws_suites: true, ..Simulation::new(&subject, &store, options, 1) }.run(40);
        hunted.episodes[10..].iter().filter(|faults| shallow.triggered_at(faults).is_some()).count()
    };
    let tuned = ended_episodes(TUNED);
    let uniform = ended_episodes(&SearchOptions::UNIFORM);
    assert!(tuned > 0 && tuned * 2 < uniform, "{tuned} and {uniform} of 30 episodes");
}

#[test]
fn follow_ups_narrow_a_finding_down_to_its_crash_point() {
    let subject = subject("etcd");
    let store = store(&subject, 2);
    let bugs = vec![Bug::AtPoint(PointBug { point: SNAPSHOT.to_owned(), ..PointBug::default() })];
    let hunted =
        Simulation { bugs, draws_suites: true, ..Simulation::new(&subject, &store, TUNED, 2) }.run(24);
    let cause = hunted.state.summary.findings[0].cause.as_ref().unwrap();
    assert_eq!(cause.suspects, [SNAPSHOT]);
    assert!(hunted.episodes.iter().any(|faults| faults.iter().filter_map(Fault::point).count() > 1));
}
