//! Tests of which findings are one bug, and of the states in the life of a finding, without processes.

use std::collections::BTreeMap;

use episodes::subject::Subject;

use super::cause::{Anomaly, Trigger};
use super::earlier::{self, Earlier, Evidence, Outcome};
use super::finding::Finding;
use super::found::{self, Header, KeptSuite};
use super::keep_going_tests::finding;
use super::life::{FailureRate, FindingState, SuiteRuns};
use super::retest::Retest;
use super::severity::Severity;
use super::summary::Summary;
use super::{dedup, same_cause};

fn wrong_value(anomaly: Anomaly, trigger: Option<Trigger>, classes: &[&str]) -> Finding {
    let mut finding = finding("wrong-value", classes, "set");
    finding.directory = format!("{anomaly:?} {classes:?}");
    let cause = finding.cause.as_mut().unwrap();
    (cause.anomaly, cause.trigger) = (Some(anomaly), trigger);
    finding
}

fn stale(classes: &[&str]) -> Finding {
    wrong_value(Anomaly::StaleRead, (!classes.is_empty()).then_some(Trigger::Failover), classes)
}

fn titles(occurrences: Vec<Finding>) -> Vec<String> {
    let merged = same_cause::merge(dedup::findings_of(occurrences));
    assert_eq!(same_cause::merge(same_cause::split(merged.clone())), merged);
    merged.iter().map(|finding| format!("{} x {}", finding.count(), finding.title())).collect()
}

#[test]
fn a_failover_links_an_expired_lease_to_a_lost_write_and_not_to_a_stale_read() {
    let mut expiry = finding("wrong-value", &["slow-disk"], "lease");
    let cause = expiry.cause.as_mut().unwrap();
    (cause.symptom, cause.trigger) = ("lease-expiry".to_owned(), Some(Trigger::Failover));
    cause.name();
    let with =
        |anomaly| titles(vec![wrong_value(anomaly, Some(Trigger::Failover), &["network"]), expiry.clone()]);
    assert_eq!([Anomaly::LostWrite, Anomaly::StaleRead].map(|anomaly| with(anomaly).len()), [1, 2]);
}

#[test]
fn a_stale_read_after_a_partition_does_not_explain_what_a_power_failure_has_lost() {
    let loss = |classes| wrong_value(Anomaly::LostWrite, None, classes);
    assert_eq!(
        titles(vec![stale(&["network"]), loss(&["network", "power-failure"])]),
        [
            "1 x A read returned a stale value after a network fault",
            "1 x An acknowledged write was lost after a network fault and a power failure"
        ]
    );
    assert_eq!(
        titles(vec![stale(&["network"]), loss(&["network", "power-failure"]), loss(&["kill", "network"])]),
        ["3 x An acknowledged write was lost after a network fault"]
    );
}

#[test]
fn a_title_blames_a_kill_only_if_an_occurrence_had_one() {
    let killed = wrong_value(Anomaly::LostWrite, None, &["kill"]);
    let mut stopped = killed.clone();
    stopped.cause.as_mut().unwrap().is_after_graceful_stops = true;
    assert_eq!(
        titles(vec![stopped.clone()]),
        ["1 x An acknowledged write was lost after a stop with SIGTERM"]
    );
    assert_eq!(titles(vec![stopped, killed]), ["2 x An acknowledged write was lost after a kill"]);
}

#[test]
fn stale_reads_without_a_fault_do_not_explain_a_lost_write() {
    let loss = wrong_value(Anomaly::LostWrite, None, &["power-failure"]);
    assert_eq!(
        titles(vec![stale(&["power-failure"]), loss, stale(&[])]),
        [
            "2 x A read returned a stale value without any fault",
            "1 x An acknowledged write was lost after a power failure"
        ]
    );
}

#[test]
fn stale_reads_without_a_fault_explain_a_history_of_any_workload_that_is_only_not_linearizable() {
    let with = |check: &str| {
        let mut other = finding("wrong-value", &["kill"], "register");
        other.violated = vec![(check.to_owned(), String::new())];
        titles(vec![other, stale(&[])])
    };
    assert_eq!(with("linearizable"), ["2 x A read returned a stale value without any fault"]);
    assert_eq!(with("exactly-once").len(), 2);
}

#[test]
fn a_removed_member_that_reads_locally_proves_no_loss() {
    let with_loss = |classes| {
        let mut loss = wrong_value(Anomaly::LostWrite, None, classes);
        loss.separate_from_stale_reads();
        titles(vec![stale(&[]), loss]).len()
    };
    assert_eq!([&["members"][..], &["members", "power-failure"], &["kill"]].map(with_loss), [1, 2, 2]);
}

#[test]
fn a_lost_write_and_the_stale_read_that_it_causes_are_one_occurrence() {
    let read = stale(&["kill"]);
    let loss = wrong_value(Anomaly::LostWrite, None, &["kill", "pause"]);
    let loss = Finding { directory: read.directory.clone(), ..loss };
    assert_eq!(titles(vec![read, loss]), ["1 x An acknowledged write was lost after a kill"]);
}

#[test]
fn a_wrong_value_after_any_failover_is_one_bug_and_a_loss_by_the_disk_is_another() {
    let loss = |trigger, class| wrong_value(Anomaly::LostWrite, trigger, &[class]);
    let reads = [stale(&["network"]), stale(&["pause"]), stale(&["kill"])];
    assert_eq!(
        titles([&reads[..], &[loss(Some(Trigger::Failover), "power-failure")]].concat()),
        [
            "3 x A read returned a stale value after a failover",
            "1 x An acknowledged write was lost after a power failure"
        ]
    );
    let failover = Some(Trigger::Failover);
    assert_eq!(titles(vec![loss(failover, "pause"), loss(failover, "network"), loss(None, "kill")]).len(), 2);
    assert_eq!(
        titles(vec![stale(&["pause"]), loss(failover, "network")]),
        ["2 x An acknowledged write was lost after a failover"]
    );
}

#[test]
fn a_wrong_replica_is_one_bug_with_the_write_that_it_loses() {
    let replica = |class| wrong_value(Anomaly::WrongReplica, Some(Trigger::LaggingNode), &[class]);
    let loss = |class| wrong_value(Anomaly::LostWrite, Some(Trigger::Failover), &[class]);
    assert_eq!(titles(vec![replica("kill")]), ["1 x A replica had wrong data after a kill"]);
    assert_eq!(titles(vec![replica("kill"), replica("pause"), loss("network")]).len(), 1);
    assert_eq!(titles(vec![replica("kill"), loss("power-failure"), stale(&[])]).len(), 3);
}

#[test]
fn two_crashes_are_one_bug_only_if_one_injection_at_the_same_point_causes_both() {
    let crash = |message: &str, point: &str, faults| {
        let mut finding = finding(message, &["kill"], "set");
        let cause = finding.cause.as_mut().unwrap();
        (cause.point, cause.faults) = (Some(point.to_owned()), faults);
        finding
    };
    let with = |other| titles(vec![crash("empty file", "write vote", 1), other]).len();
    let others = [
        crash("bad json", "write vote", 1),
        crash("bad json", "sync log", 1),
        crash("bad json", "write vote", 2),
    ];
    assert_eq!(others.map(with), [1, 2, 2]);
}

#[test]
fn a_broken_rule_joins_the_wrong_answer_whose_run_broke_it() {
    let mut rule = finding("election-safety", &["network"], "set");
    rule.cause.as_mut().unwrap().severity = Severity::BrokenRule;
    let mut answer = stale(&["network"]);
    assert_eq!(titles(vec![rule.clone(), answer.clone()]).len(), 2);
    answer.violated.push(("election-safety".to_owned(), String::new()));
    assert_eq!(titles(vec![rule, answer]), ["2 x A read returned a stale value after a network fault"]);
}

fn kept(id: &str, header: Header) -> KeptSuite {
    let suite = Subject::of_store("raftkv", &[], &suite::vocabulary()).unwrap().suite().clone();
    let header =
        Header { store: Some("buggy".to_owned()), rate: Some(FailureRate { failed: 5, runs: 10 }), ..header };
    KeptSuite { header, ..KeptSuite::new(format!("{id}.yaml"), suite, String::new()) }
}

/// Reviews kept suites, of which each has passed that often.
fn review(fingerprint: &str, kept: &[KeptSuite], passes: &[u64], occurrences: &[Finding]) -> Vec<Earlier> {
    let retest = |(kept, passed): (&KeptSuite, &u64)| {
        let mut retest = Retest::default();
        retest.runs = SuiteRuns { passed: *passed, ..SuiteRuns::default() };
        (kept.file.clone(), retest)
    };
    let retests: BTreeMap<String, Retest> = kept.iter().zip(passes).map(retest).collect();
    let own_runs = SuiteRuns::default();
    Evidence { fingerprint, occurrences, kept, retests: &retests, own_runs, accepted: None }.review(&[])
}

#[test]
fn a_finding_is_fixed_only_by_enough_passes_on_a_changed_store_and_may_come_back() {
    let again = [stale(&["pause"])];
    let fixed = Some(FindingState::Fixed);
    for (fingerprint, recorded, passes, occurrences, state) in [
        ("new", None, 6, &[][..], FindingState::Fixed),
        ("new", None, 5, &[], FindingState::NotReproduced),
        ("buggy", None, 30, &[], FindingState::NotReproduced),
        ("new", None, 6, &again[..], FindingState::StillFailing),
        ("new", fixed, 1, &[], FindingState::Fixed),
        ("buggy", fixed, 30, &[], FindingState::NotReproduced),
        ("new", fixed, 6, &again[..], FindingState::BackAgain),
        ("new", Some(FindingState::BackAgain), 1, &[], FindingState::NotReproduced),
    ] {
        let kept = [kept("wrong-value+pause", Header { state: recorded, ..Header::default() })];
        let earlier = review(fingerprint, &kept, &[passes], occurrences);
        assert_eq!(earlier[0].state(), state, "{fingerprint} {recorded:?} {passes}");
        let summary = Summary { earlier, ..Summary::default() };
        assert!(occurrences.iter().all(|one| summary.state_of(one) == state));
        assert_eq!(summary.state_of(&stale(&["clock"])), FindingState::New);
    }
}

#[test]
fn a_few_passes_close_a_rare_finding_but_do_not_make_it_fixed() {
    let mut rare = [kept("wrong-value+pause", Header::default())];
    rare[0].header.rate = Some(FailureRate { failed: 0, runs: 10 });
    let seen = review("new", &rare, &[40], &[]).remove(0);
    assert_eq!((seen.outcome, seen.state()), (Outcome::Gone, FindingState::NotReproduced));
    assert!(seen.sentence().contains("It takes 209 passing runs"), "{}", seen.sentence());
}

#[test]
fn passes_on_a_store_whose_fix_has_failed_are_luck() {
    let mut kept = [kept("wrong-value+pause", Header::default())];
    kept[0].failed_on.insert("half-fixed".to_owned());
    let state = |fingerprint| review(fingerprint, &kept, &[30], &[])[0].state();
    assert_eq!([state("half-fixed"), state("new")], [FindingState::NotReproduced, FindingState::Fixed]);
}

#[test]
fn a_merged_finding_is_fixed_when_all_its_suites_are() {
    let member = Header { same_as: Some("wrong-value+pause".to_owned()), ..Header::default() };
    let kept = [kept("wrong-value+pause", Header::default()), kept("wrong-value+kill", member)];
    let lines = |passes: [u64; 2]| earlier::lines(&review("new", &kept, &passes, &[]));
    assert_eq!(
        lines([6, 6]),
        [
            "fixed: wrong-value+pause\n    It failed in 0 of 12 runs on the changed store; it failed 10 of 20 before."
        ]
    );
    assert!(matches!(&lines([6, 2])[..], [only] if only.starts_with("not reproduced: wrong-value+pause")));
}

#[test]
fn a_kept_suite_records_its_state_and_keeps_everything_else() {
    let folder = tempfile::tempdir().unwrap();
    let mut kept = kept(&folder.path().join("crash").display().to_string(), Header::default());
    let text = found::comment(&kept.header.lines()) + "version: 1\n";
    std::fs::write(&kept.file, &text).unwrap();
    for state in [FindingState::Fixed, FindingState::BackAgain] {
        found::record_state(&kept, state).unwrap();
        kept.header.state = Some(state);
        assert_eq!(Header::read(kept.file.as_ref()), kept.header);
    }
    assert_eq!(std::fs::read_to_string(&kept.file).unwrap(), format!("# state: back again\n{text}"));
}
