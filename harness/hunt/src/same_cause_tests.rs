//! Tests of which findings are one bug, without processes.

use judge::ReplicaDamage;

use super::cause::{Trigger, ValueAnomaly};
use super::finding::Finding;
use super::keep_going_tests::finding;
use super::severity::Severity;
use super::{dedup, same_cause};

fn wrong_value(anomaly: ValueAnomaly, trigger: Option<Trigger>, classes: &[&str]) -> Finding {
    let mut finding = finding("wrong-value", classes, "set");
    finding.directory = format!("{anomaly:?} {classes:?}");
    let cause = finding.cause.as_mut().unwrap();
    (cause.anomaly, cause.trigger) = (Some(anomaly), trigger);
    finding
}

fn stale(classes: &[&str]) -> Finding {
    wrong_value(ValueAnomaly::StaleRead, (!classes.is_empty()).then_some(Trigger::Failover), classes)
}

fn titles(occurrences: Vec<Finding>) -> Vec<String> {
    let merged = same_cause::merge(dedup::findings_of(occurrences));
    // A merge of parts does this.
    assert_eq!(same_cause::merge(dedup::findings_of(same_cause::split(merged.clone()))), merged);
    merged.iter().map(|finding| format!("{} x {}", finding.count(), finding.title())).collect()
}

#[test]
fn the_run_of_a_finding_shows_the_anomaly_of_its_title() {
    let shown = |occurrences| {
        let merged = same_cause::merge(dedup::findings_of(occurrences));
        let [finding] = &merged[..] else { panic!("{merged:?}") };
        [finding.id(), finding.title(), finding.directory.clone()]
    };
    let loss = |classes| wrong_value(ValueAnomaly::LostWrite, Some(Trigger::Failover), classes);
    assert_eq!(
        shown(vec![stale(&["kill"]), loss(&["clock", "kill", "pause"]), loss(&["kill", "pause"])]),
        ["wrong-value+kill", "An acknowledged write was lost after a kill", r#"LostWrite ["kill", "pause"]"#]
    );
    assert_eq!(
        shown(vec![stale(&["pause"]), loss(&["network"])]),
        [
            "wrong-value+network",
            "An acknowledged write was lost after a failover",
            r#"LostWrite ["network"]"#
        ]
    );
}

#[test]
fn a_failover_links_an_expired_lease_to_a_lost_write_and_to_no_other_wrong_value() {
    let mut expiry = finding("wrong-value", &["slow-disk"], "lease");
    let cause = expiry.cause.as_mut().unwrap();
    (cause.symptom, cause.trigger) = ("lease-expiry".to_owned(), Some(Trigger::Failover));
    cause.name();
    let with =
        |anomaly| titles(vec![wrong_value(anomaly, Some(Trigger::Failover), &["network"]), expiry.clone()]);
    assert_eq!([ValueAnomaly::LostWrite, ValueAnomaly::StaleRead].map(|anomaly| with(anomaly).len()), [1, 2]);
    let with_replica = |damage| {
        let mut replica = wrong_value(ValueAnomaly::WrongReplica, Some(Trigger::Failover), &["kill"]);
        replica.cause.as_mut().unwrap().damage = Some(damage);
        titles(vec![replica, expiry.clone()]).len()
    };
    assert_eq!([ReplicaDamage::LacksWrite, ReplicaDamage::KeepsDeletedKey].map(with_replica), [1, 2]);
}

#[test]
fn a_stale_read_after_a_partition_does_not_explain_what_a_power_failure_has_lost() {
    let loss = |classes| wrong_value(ValueAnomaly::LostWrite, None, classes);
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
fn a_wrong_answer_after_a_kill_does_not_explain_what_a_power_failure_has_lost() {
    let loss = wrong_value(ValueAnomaly::LostWrite, None, &["kill", "power-failure"]);
    assert_eq!(titles(vec![finding("wrong-value", &["kill"], "set"), loss]).len(), 2);
}

#[test]
fn a_title_blames_a_kill_only_if_an_occurrence_had_one() {
    let killed = wrong_value(ValueAnomaly::LostWrite, None, &["kill"]);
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
    let loss = wrong_value(ValueAnomaly::LostWrite, None, &["power-failure"]);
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
        let mut loss = wrong_value(ValueAnomaly::LostWrite, None, classes);
        loss.separate_from_stale_reads();
        titles(vec![stale(&[]), loss]).len()
    };
    assert_eq!([&["members"][..], &["members", "power-failure"], &["kill"]].map(with_loss), [1, 2, 2]);
}

#[test]
fn a_lost_write_and_the_stale_read_that_it_causes_are_one_occurrence() {
    let read = stale(&["kill"]);
    let loss = wrong_value(ValueAnomaly::LostWrite, None, &["kill", "pause"]);
    let loss = Finding { directory: read.directory.clone(), ..loss };
    assert_eq!(titles(vec![read, loss]), ["1 x An acknowledged write was lost after a kill"]);
}

#[test]
fn a_wrong_value_after_any_failover_is_one_bug_and_a_loss_by_the_disk_is_another() {
    let loss = |trigger, class| wrong_value(ValueAnomaly::LostWrite, trigger, &[class]);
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
    let replica = |class| wrong_value(ValueAnomaly::WrongReplica, Some(Trigger::LaggingNode), &[class]);
    let loss = |class| wrong_value(ValueAnomaly::LostWrite, Some(Trigger::Failover), &[class]);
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

#[test]
fn a_title_says_what_the_audit_or_the_proof_of_a_lease_has_shown() {
    let mut replica = wrong_value(ValueAnomaly::WrongReplica, None, &["network"]);
    replica.cause.as_mut().unwrap().damage = Some(judge::ReplicaDamage::LeaderLacksWrite);
    assert_eq!(
        titles(vec![stale(&["network"]), replica]),
        ["2 x A leader lacked an acknowledged write after a network fault"]
    );
}

#[test]
fn a_title_says_without_any_fault_only_of_a_run_without_faults() {
    assert_eq!(
        titles(vec![finding("wrong-value", &[], "set"), stale(&["pause"])]),
        ["2 x A read returned a stale value"]
    );
}

#[test]
fn a_title_names_a_function_only_if_the_violation_never_came_without_stalls() {
    let mut race =
        Finding { former_ids: vec!["wrong-value+kill".to_owned()], ..stale(&["kill", "stall-thread"]) };
    let cause = race.cause.as_mut().unwrap();
    (cause.stalled_places, cause.proven_needs) = (vec!["swap".to_owned()], Some(cause.needs.clone()));
    let title = "A read returned a stale value after a kill";
    assert_eq!(titles(vec![race.clone()]), [format!("1 x {title} when a thread stalled in `swap`")]);
    assert_eq!(titles(vec![race, stale(&["kill"])]), [format!("2 x {title}")]);
}
