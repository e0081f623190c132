//! Draws episodes for the built-in stores, and reads them back.

use std::collections::BTreeSet;
use std::path::Path;

use events::moment::Moment;
use rand::SeedableRng;
use suite::{FaultPlan, FaultStep, Problems, Suite, write};

use super::episode::{Episode, Guide};
use super::options::SearchOptions;
use super::situations::choice::Offer;
use super::situations::{Pair, READ_ERROR, Situation};
use super::subject::{FaultSource, Subject};
use super::{episode, fault_patterns, profile};

fn subject(store: &str, sets: &[&str]) -> Subject {
    let sets: Vec<String> = sets.iter().map(|set| (*set).to_owned()).collect();
    Subject { failover_ns: 120_000_000, ..Subject::from_store(store, &sets, &suite::registry()).unwrap() }
}

fn drawn_without(subject: &Subject, seed: u64, banned: &[&str]) -> Episode {
    let guide =
        Guide { banned: banned.iter().map(|fault| (*fault).to_owned()).collect(), ..Guide::default() };
    episode::draw(subject, seed, &guide, &SearchOptions::TUNED).unwrap().unwrap()
}

fn with_steps(subject: &Subject, steps: &str) -> Result<Suite, Problems> {
    let mut suite = subject.suite().clone();
    suite.system.nodes = 5;
    suite.faults = Some(FaultPlan::of_steps(subject.store.read_steps(steps, &suite.system)?));
    subject.store.read(&(write::suite(&suite, &subject.store.word) + "audit:\n"))
}

/// A step that the reader refuses is silently drawn again, so only this test notices it.
#[test]
fn the_bundled_node_takes_every_step_of_the_grammar() {
    let subject = subject("raftkv", &[]);
    let mut random = SeedableRng::seed_from_u64(testkit::seed());
    let mut drawn = BTreeSet::new();
    for _ in 0..testkit::rounds(1000) {
        let steps = fault_patterns::expand(
            "$background; $second-pattern; $fault-at-moment; $first-start-activity; $recovery-activity; $restart-all; $idle; $final-wait; \
             $fault-after-write; $inject-stop; $inject-rolling-restart; $inject-disk-error; $inject-disk-full; $leak-cycle; $before-damage; $after-damage; $measured-absence; \
             $short-terms-by-partitions; $short-terms-by-crashes; $bad-link; $permanent",
            &[("node", vec!["actor".to_owned()])],
            subject.failover_ns,
            &mut random,
        );
        let plan = with_steps(&subject, &steps).unwrap_or_else(|why| panic!("{why}")).faults.unwrap();
        drawn.extend(plan.steps.iter().filter_map(FaultStep::fault).map(|used| used.fault.clone()));
    }
    // Only a store file gets these.
    drawn.extend(["action", "remove-member", "change-address", "restore-backup"].map(str::to_owned));
    assert_eq!(drawn, fault_patterns::drawn_faults().into_iter().map(str::to_owned).collect());
}

#[test]
fn a_store_that_reports_only_its_leader_gets_late_messages_and_faults_at_votes() {
    let file = include_bytes!("../../../benches/raftkv-store-file.yaml");
    let description = suite::read_store_file("store.yaml", file, Path::new("/")).unwrap().description;
    let registry = suite::with_store(suite::registry(), "store.yaml", description);
    let subject =
        Subject { failover_ns: 200_000_000, ..Subject::from_store("store.yaml", &[], &registry).unwrap() };
    // Each pattern has several alternatives, so one draw of it may lack any given step.
    let texts: Vec<String> = (0..8 * fault_patterns::turns_of_a_round())
        .map(|seed| drawn_without(&subject, seed, &[]).text)
        .collect();
    for step in ["hold-traffic", "wait: vote"] {
        assert!(texts.iter().any(|text| text.contains(step)), "{step}");
    }
    assert!(texts.iter().all(|text| !text.contains("- messages")));
}

/// A round that the reader refuses is silently left out, so only this test notices it.
#[test]
fn a_store_file_with_every_feature_takes_a_round_of_each_situation_and_fault() {
    let mut subject = subject("etcd-gateway", &[]);
    subject.fix_nodes(5);
    // Leases rule out faults of the clocks.
    subject.bases.retain(|base| base.workload.kind != "lease");
    let offer = Offer::new(&subject);
    assert_eq!(offer.situations, Situation::ALL);
    let lacking =
        fault_patterns::injected_faults().filter(|fault| !offer.faults.iter().any(|own| own == fault));
    assert_eq!(Vec::from_iter(lacking), [""; 0]);
    for (seed, (situation, fault)) in
        (0..).zip(offer.situations.iter().cycle().zip(offer.faults.iter().cycle())).take(60)
    {
        let rounds = vec![Pair { situation: *situation, fault: fault.clone() }];
        let guide = Guide { rounds, ..Guide::default() };
        let Episode { text, .. } =
            episode::draw(&subject, seed, &guide, &SearchOptions::TUNED).unwrap().unwrap();
        let step = if fault == READ_ERROR { "on: read" } else { fault };
        assert!(text.contains(step), "{situation:?} and {fault}: {text}");
    }
}

#[test]
fn the_first_episode_of_a_workload_spends_time_on_actions_only_if_it_may_have_some() {
    let etcd = subject("etcd-gateway", &[]);
    let first = |banned: &[&str]| {
        let guide = Guide {
            banned: Vec::from_iter(banned.iter().map(|name| (*name).to_owned())),
            rounds: vec![Pair { situation: Situation::Restarted, fault: "kill".to_owned() }],
            workload: Some("watch".to_owned()),
            ..Guide::default()
        };
        episode::draw(&etcd, 1, &guide, &SearchOptions::TUNED).unwrap().unwrap()
    };
    let (with, without) = (first(&["defragment"]), first(&["compact", "defragment"]));
    assert_eq!(with.text.matches("name: compact").count(), 18, "{}", with.text);
    assert!(without.suite.duration_ns < with.suite.duration_ns, "{}", without.text);
}

#[test]
fn a_mix_on_the_kernels_network_gets_no_moment_that_only_the_traffic_shows() {
    let text = "version: 1\nname: bridge\nsystem: { use: pysyncobj, nodes: 3, network: kernel }\nworkload: { kind: register }\n\
                duration: 10s\nfaults: { every: 1s, mix: [kill] }\n";
    let suite = subject("pysyncobj", &[]).store.read(text).unwrap();
    assert!(Moment::Vote.is_inferred(&suite.system.facts()));
    let subject = Subject { failover_ns: 200_000_000, ..Subject::from_suite(suite, text) };
    assert_eq!(subject.faults, FaultSource::Mix);
    for seed in testkit::seeds(testkit::rounds(100)) {
        assert_eq!(rundir::plan::network_lacks(&drawn_without(&subject, seed, &[]).suite), None);
    }
}

#[test]
fn drawn_rules_and_settings_can_be_taken_back() {
    let subject = subject("raftkv", &["fsync=never"]);
    for seed in testkit::seeds(testkit::rounds(100)) {
        let mut system = subject.suite().system.clone();
        profile::vary(&mut system, &subject.profile, 1_000_000_000, &mut SeedableRng::seed_from_u64(seed));
        assert_ne!(system, subject.suite().system);
        profile::reset(&mut system);
        assert_eq!(system, subject.suite().system);
    }
}

#[test]
fn checks_that_count_majorities_are_left_out_under_other_rules() {
    let counts_majorities =
        |sets| subject("raftkv", sets).suite().checks.iter().any(|used| used.check == "election-has-quorum");
    assert!(counts_majorities(&[]));
    assert!(!counts_majorities(&["preset=etcd-like"]));
}

#[test]
fn episodes_of_every_store_read_back_from_their_text() {
    for (position, system) in suite::registry().systems().enumerate() {
        let subject = subject(system.entry.name, &[]);
        for seed in testkit::seeds(testkit::rounds(20)) {
            let drawn = drawn_without(&subject, seed, &["clock"]);
            let read = subject.store.read(&drawn.text).unwrap();
            assert_eq!(
                (&read.system, &read.workload, &read.faults),
                (&drawn.suite.system, &drawn.suite.workload, &drawn.suite.faults),
                "{}",
                drawn.text
            );
            if position % testkit::quick_or_full(8, 1) == 0 {
                assert_eq!(drawn.text, drawn_without(&subject, seed, &["clock"]).text);
            }
            assert!(!drawn.text.contains("- clock"), "{}", drawn.text);
        }
    }
}

#[test]
fn rules_of_the_user_stay_and_a_duration_keeps_the_usual_timers() {
    let subject = subject("raftkv", &["read_mode=lease", "lease_duration=120ms"]);
    for seed in testkit::seeds(testkit::rounds(100)) {
        let rules = drawn_without(&subject, seed, &[]).suite.system.rules.unwrap().set;
        assert_eq!((rules["read_mode"].as_str(), rules.get("election_timeout")), ("lease", None));
    }
}

#[test]
fn all_mistakes_in_steps_are_reported_at_once() {
    let message =
        with_steps(&subject("etcd", &[]), "kill: { target: actor }, wait: electd, wait: rollback, wait: 5")
            .unwrap_err()
            .to_string();
    for part in [
        "no moment comes before it",
        "did you mean `elected`",
        "does not show the moment `rollback`",
        "`wait` cannot be `5`",
    ] {
        assert!(message.contains(part), "{part}: {message}");
    }
}

fn of_store_file(keys: &str) -> Subject {
    let file = format!(
        "name: kv\nstart: kv {{data}}\nleader: {{ get: /leader, has: yes }}\n{keys}\n\
         client: {{ port: 1, read: {{ get: '/{{key}}' }}, write: {{ put: '/{{key}}', body: '{{value}}' }} }}\n"
    );
    let description = suite::read_store("kv.yaml", file.as_bytes(), Path::new("/")).unwrap();
    let registry = suite::with_store(suite::registry(), "kv.yaml", description);
    let subject = Subject::from_store("kv.yaml", &[], &registry).unwrap();
    Subject { failover_ns: 200_000_000, fails_over: true, ..subject }
}

#[test]
fn other_sizes_and_strict_directories_are_drawn_only_if_the_store_file_allows_them() {
    let drawn = |subject: &Subject| {
        let has_single_node = Offer::new(subject).overlaps.roles.contains(&crate::overlaps::Role::Only);
        let episodes = Vec::from_iter((0..100).map(|seed| drawn_without(subject, seed, &[])));
        let sizes = BTreeSet::from_iter(episodes.iter().map(|episode| episode.suite.system.nodes));
        let is_strict = episodes.iter().any(|episode| episode.text.contains("directories: strict"));
        (has_single_node, Vec::from_iter(sizes), is_strict)
    };
    assert_eq!(drawn(&of_store_file("")), (false, vec![3], false));
    let mut varied = of_store_file("hunt: { nodes: [1, 5], directories: strict }");
    assert_eq!(drawn(&varied), (true, vec![3, 5], true));
    let rounds = vec![Pair { situation: Situation::Restarted, fault: "power-failure".to_owned() }];
    let guide = Guide { rounds, has_single_node: true, ..Guide::default() };
    let single = episode::draw(&varied, 1, &guide, &SearchOptions::TUNED).unwrap().unwrap();
    assert!(single.suite.system.nodes == 1 && single.text.contains("after: restart"), "{}", single.text);
    varied.fix_nodes(3);
    assert_eq!(drawn(&varied), (false, vec![3], true));
}
