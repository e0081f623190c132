//! The outage limit, and the outages that the gate compares.

use super::*;
use crate::{Data, Outage, RunResult, Service, Stall};

const PASSES: (Exit, bool) = (Exit::AsExpected, false);
const IS_REPEATED: (Exit, bool) = (Exit::Inconclusive, true);
const FAILS: (Exit, bool) = (Exit::Differs, false);

fn own(ms: u64) -> Outage {
    Outage { ms, lasted_until_healing: false, after_healing_ms: None, has_ended: true }
}

fn until_healing(wait_ms: u64, after_ms: u64) -> Outage {
    Outage { lasted_until_healing: true, after_healing_ms: Some(after_ms), ..own(wait_ms + after_ms) }
}

/// An answer of the first row, as a limit judges these outages.
fn judged(limit_ms: u64, writes: Outage, reads: Outage) -> Answer {
    let stalls = [writes, reads].iter().any(|outage| outage.ms > limit_ms);
    Answer {
        data: Some(Data::Kept),
        service: Some(Service {
            writes: Some(writes),
            reads: Some(reads),
            limit_ms,
            before_fault: None,
            during_fault: None,
        }),
        stall: stalls.then_some(Stall::DespiteMajority),
        ..answer(&three_rows()[0], if stalls { Stalls } else { Safe })
    }
}

fn writes(outage: Outage) -> Answer {
    judged(5000, outage, own(100))
}

fn reads(outage: Outage) -> Answer {
    judged(5000, own(100), outage)
}

fn of_older_release(writes_ms: u64, reads_ms: u64) -> Answer {
    let numbers = Numbers {
        writes_unavailable_ms: Some(writes_ms),
        reads_unavailable_ms: Some(reads_ms),
        fault_ms: 25_000,
        ..Numbers::default()
    };
    Answer { numbers: Some(numbers), ..answer(&three_rows()[0], Safe) }
}

fn run(answer: &Answer, is_worst_case: bool) -> RunResult {
    let &Answer { verdict, data, service, .. } = answer;
    RunResult { verdict, data, service, is_worst_case, is_deciding: true, page: None }
}

fn asked(attempts: &[&Answer]) -> Profile {
    let mut profile = plan_of_first_row(column("kv", "a"));
    profile.outage_limit_ms = attempts[0].service.map(|service| service.limit_ms);
    (profile.rows[0].loses_majority, profile.rows[0].is_brief) = (false, false);
    attempts.iter().for_each(|answer| first_cell(&mut profile).record((*answer).clone()));
    Profile { is_finished: true, ..profile }
}

/// The outcome of the gate if three attempts have this answer.
fn steady(before: &Answer, now: &Answer) -> (Exit, bool) {
    gated(&asked(&[before]), &asked(&[now; 3]))
}

fn report(before: &Profile, now: &Profile) -> String {
    let comparison = Baseline(before.clone()).compare(now).unwrap();
    Table::new(now, Some(&comparison), Language::En).terminal(None, Style::Plain)
}

#[test]
fn an_outage_fails_only_beyond_its_noise_and_never_for_the_scenarios_own_wait() {
    for (before, now, outcome) in [
        (writes(own(1000)), writes(own(2900)), PASSES),
        (writes(own(1000)), writes(own(4000)), FAILS),
        (reads(own(1000)), reads(own(4000)), FAILS),
        (writes(own(7000)), writes(own(13_000)), PASSES),
        (writes(own(7000)), writes(own(15_000)), FAILS),
        (writes(own(4700)), writes(own(5300)), PASSES),
        (writes(own(3200)), writes(own(6000)), FAILS),
        (writes(own(6000)), writes(until_healing(17_000, 500)), FAILS),
        (writes(until_healing(8000, 1500)), writes(until_healing(60_000, 4000)), PASSES),
        (writes(until_healing(8000, 1500)), writes(until_healing(8000, 4800)), FAILS),
        (writes(until_healing(8000, 500)), writes(own(30_000)), PASSES),
    ] {
        assert_eq!(steady(&before, &now), outcome, "{:?}\n{:?}", before.service, now.service);
    }
    let text = report(&asked(&[&reads(own(1000))]), &asked(&[&reads(own(4000)); 3]));
    assert!(text.contains("The outage of reads has grown from 1.0 s to at least 4.0 s"), "{text}");

    let mut without_majority = asked(&[&writes(own(20_000)); 3]);
    without_majority.rows[0].loses_majority = true;
    assert_eq!(gated(&asked(&[&writes(own(6000))]), &without_majority), PASSES);
}

#[test]
fn every_attempt_and_every_run_must_show_the_same_growth() {
    let (usual, slow, slow_reads) = (writes(own(1000)), writes(own(4000)), reads(own(4000)));
    let untested = answer(&three_rows()[0], AnswerVerdict::NotTested);
    for (attempts, outcome) in [
        (&[&slow][..], IS_REPEATED),
        (&[&slow, &slow], IS_REPEATED),
        (&[&slow, &slow, &usual], PASSES),
        (&[&slow, &slow_reads], PASSES),
        (&[&untested, &slow, &slow], (Exit::Inconclusive, false)),
    ] {
        assert_eq!(gated(&asked(&[&usual]), &asked(attempts)), outcome, "{attempts:?}");
    }
    let runs = vec![run(&usual, true), run(&slow, true)];
    assert_eq!(steady(&Answer { runs: runs.clone(), ..usual.clone() }, &slow), PASSES);
    assert_eq!(steady(&usual, &Answer { runs, ..slow.clone() }), PASSES);
    let cut_short = RunResult { is_deciding: false, ..run(&writes(until_healing(2000, 100)), true) };
    assert_eq!(steady(&usual, &Answer { runs: vec![cut_short, run(&slow, true)], ..slow }), FAILS);
}

#[test]
fn a_row_with_a_known_loss_is_repeated_for_its_outage_and_keeps_its_proof() {
    let losing = |ms| Answer {
        verdict: Unsafe,
        data: Some(Data::Lost),
        violations: violations("lost-commits"),
        ..writes(own(ms))
    };
    assert_eq!(steady(&losing(1000), &losing(4000)), FAILS);
    let mut lucky = asked(&[&losing(4000), &writes(own(1000))]);
    assert_eq!(gated(&asked(&[&losing(1000)]), &lucky), PASSES);
    assert_eq!(first_answer(&mut lucky).verdict, Unsafe);

    let stale = Answer { data: Some(Data::Stale), violations: violations("stale-read"), ..losing(1000) };
    assert_eq!(
        gated(&asked(&[&stale]), &asked(&[&Answer { data: Some(Data::Lost), ..stale.clone() }])),
        FAILS
    );
}

#[test]
fn a_baseline_of_another_limit_or_release_is_compared_by_its_times() {
    for (before, now, outcome) in [
        (judged(10_000, own(7000), own(100)), writes(own(9000)), PASSES),
        (judged(10_000, own(2000), own(100)), writes(own(9000)), FAILS),
        (of_older_release(7100, 7100), writes(own(7300)), PASSES),
        (of_older_release(1100, 25_000), reads(until_healing(60_000, 900)), PASSES),
        (of_older_release(1200, 1200), writes(own(13_000)), FAILS),
        (of_older_release(1200, 300), reads(until_healing(9000, 100)), FAILS),
    ] {
        assert_eq!(steady(&before, &now), outcome, "{before:?}\n{:?}", now.service);
    }
    let text = report(&asked(&[&of_older_release(7100, 7100)]), &asked(&[&writes(own(7300))]));
    assert!(text.contains("not counted") && text.contains("another outage limit"), "{text}");
    let milder_limit = report(&asked(&[&writes(own(7000))]), &asked(&[&judged(10_000, own(7000), own(100))]));
    assert!(!milder_limit.contains("better"), "{milder_limit}");
}

#[test]
fn a_changed_scenario_fails_with_a_proof_or_in_its_ordinary_case() {
    let (usual, stalling) = (writes(own(1000)), writes(own(20_000)));
    let mut before = asked(&[&usual]);
    first_cell(&mut before).scenario += 1;
    let with_ordinary =
        |ordinary| Answer { runs: vec![run(ordinary, false), run(&stalling, true)], ..stalling.clone() };
    assert_eq!(gated(&before, &asked(&[&stalling])), PASSES);
    assert_eq!(gated(&before, &asked(&[&with_ordinary(&usual)])), PASSES);
    assert_eq!(gated(&before, &asked(&[&with_ordinary(&stalling); 3])), FAILS);

    let losing =
        asked(&[&Answer { verdict: Unsafe, violations: violations("lost-commits"), ..usual.clone() }]);
    assert_eq!(gated(&before, &losing), FAILS);
    let text = report(&before, &losing);
    assert!(text.contains("The scenario has changed") && text.contains("> baseline.json"), "{text}");
}

#[test]
fn answers_of_two_limits_never_meet_in_one_profile() {
    let strict = asked(&[&writes(own(1000))]);
    let mild = asked(&[&judged(10_000, own(1000), own(100))]);
    assert!(merged(&[&strict, &mild]).err().unwrap().message.contains("--outage-limit 5s"));
    let part = |profile: &Profile, part: &str| Profile { part: part.parse().ok(), ..profile.clone() };
    assert!(
        merged(&[&part(&strict, "1/2"), &part(&mild, "2/2")]).err().unwrap().message.contains("outage limit")
    );

    let with_limit =
        |ms, title| Profile { outage_limit_ms: Some(ms), ..plan_of_first_row(column(title, "a")) };
    for (ms, kept) in [(5000, 1), (10_000, 0)] {
        let mut again = with_limit(ms, "kv");
        resume::resume(&mut again, &strict);
        assert_eq!(again.answers().count(), kept);
    }
    assert!(
        resume::update(&with_limit(10_000, "db"), &strict).unwrap_err().message.contains("--outage-limit 5s")
    );
    assert_eq!(resume::update(&with_limit(10_000, "kv"), &strict).unwrap().outage_limit_ms, Some(10_000));
}

#[test]
fn answers_of_an_older_release_join_newer_ones_with_a_warning() {
    let older = asked(&[&of_older_release(1000, 1000)]);
    assert_eq!(merged(&[&older, &older]).unwrap().warning, None);
    let joined = merged(&[&older, &asked(&[&writes(own(1000))])]).unwrap();
    assert!(joined.warning.unwrap().contains("judged 1 of the cells"));
    let page = Table::new(&joined.profile, None, Language::En).markdown();
    assert!(page.contains("limit is 5.0 s") && page.contains("An older release has judged 1 of"), "{page}");

    let new_column = Profile { outage_limit_ms: Some(5000), ..plan_of_first_row(column("db", "b")) };
    assert!(resume::update(&new_column, &older).unwrap().mixed_limits().is_some());
}
