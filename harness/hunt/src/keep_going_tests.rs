//! Tests of deduplication, coverage and steering, without processes.

use std::collections::BTreeSet;

use episodes::coverage::{HuntCoverage, PointCoverage};
use episodes::crash_points::CrashPointChooser;
use episodes::episode::{self, Guide};
use episodes::options::SearchOptions;
use episodes::subject::Subject;
use rand::SeedableRng;
use rundir::Stage;
use suite::FaultStep;

use super::cause::FindingCause;
use super::finding::Finding;
use super::id::covers;
use super::severity::Severity;
use super::{dedup, same_cause, steering};

const TUNED: &SearchOptions = &SearchOptions::TUNED;

pub(super) fn finding(symptom: &str, classes: &[&str], workload: &str) -> Finding {
    let is_distinctive = symptom != "wrong-value";
    let mut cause = FindingCause {
        id: String::new(),
        severity: if is_distinctive { Severity::NodeDown } else { Severity::WrongAnswer },
        symptom: symptom.to_owned(),
        message: None,
        location: None,
        former: None,
        is_distinctive,
        fault_classes: classes.iter().map(|class| ((*class).to_owned(), String::new())).collect(),
        fault_classes_in_chinese: Default::default(),
        needs: classes.iter().map(|class| (*class).to_owned()).collect(),
        faults: classes.len() as u64,
        is_after_graceful_stops: false,
        anomaly: None,
        is_loss_only_read: false,
        damage: None,
        trigger: None,
        point: None,
        suspects: Vec::new(),
        stalled_places: Vec::new(),
        stalled_line: None,
        has_come_without_stalls: false,
        proven_needs: None,
        workloads: [workload.to_owned()].into(),
        count: 1,
        first_after_seconds: 1.0,
        found_by: None,
    };
    cause.name();
    let finding =
        serde_json::json!({ "violated": [], "seed": 1, "after_seconds": 1.0, "directory": "", "suite": "" });
    Finding { cause: Some(cause), ..serde_json::from_value(finding).unwrap() }
}

fn counts(findings: &[Finding]) -> Vec<String> {
    findings
        .iter()
        .filter_map(|finding| finding.cause.as_ref())
        .map(|cause| format!("{} {}", cause.count, cause.id))
        .collect()
}

#[test]
fn a_run_stays_while_a_new_grouping_may_make_it_an_example() {
    let run = |name: &str, classes: &[&str]| Finding {
        directory: name.to_owned(),
        ..finding("wrong-value", classes, "register")
    };
    let mut occurrences =
        vec![run("a", &["network"]), run("b", &["network", "pause"]), run("c", &["network", "pause"])];
    assert_eq!(counts(&dedup::findings_of(occurrences.clone())), ["3 wrong-value+network"]);
    let kept = Vec::from_iter(
        dedup::possible_examples(&occurrences).iter().map(|finding| finding.directory.clone()),
    );
    assert_eq!(kept, ["a", "b"]);
    // A more reliable suite with another fault replaces the first example.
    occurrences[0] = run("a", &["kill"]);
    assert_eq!(
        Vec::from_iter(dedup::findings_of(occurrences).into_iter().map(|finding| finding.directory)),
        kept
    );
}

#[test]
fn occurrences_are_one_finding_if_they_share_a_crash_message_or_a_fault_class() {
    let findings = dedup::findings_of(vec![
        finding("panic: index #", &["kill", "clock"], "set"),
        finding("wrong-value", &["network", "clock"], "set"),
        finding("wrong-value", &["power-failure", "pause"], "set"),
        finding("wrong-value", &["network", "pause"], "set"),
        finding("wrong-value", &["power-failure"], "set"),
        finding("wrong-value", &["kill"], "cas"),
        finding("wrong-value", &[], "cas"),
        finding("panic: index #", &["network"], "cas"),
    ]);
    let expected =
        ["2 wrong-value+no-fault", "2 wrong-value+power-failure", "2 wrong-value+network", "2 panic-index"];
    assert_eq!(counts(&findings), expected);
    assert_eq!(counts(&dedup::findings_of(findings)), expected);
}

#[test]
fn a_loss_after_a_crash_and_one_without_stay_apart_until_their_shared_class_is_enough() {
    let after = |classes: &[&str]| finding("wrong-value", classes, "register");
    let mut occurrences = vec![after(&["kill", "take-snapshot"]), after(&["network", "take-snapshot"])];
    assert_eq!(
        counts(&dedup::findings_of(occurrences.clone())),
        ["1 wrong-value+kill+take-snapshot", "1 wrong-value+network+take-snapshot"]
    );
    occurrences[1] = after(&["take-snapshot"]);
    assert_eq!(counts(&dedup::findings_of(occurrences)), ["2 wrong-value+take-snapshot"]);
}

#[test]
fn a_star_accepts_no_crash_and_nothing_that_needs_no_fault() {
    assert!(covers("*+failover", "log-order+failover") && covers("log-order+*", "log-order+kill+pause"));
    assert!(!covers("*+failover", "log-order+kill") && !covers("log-order+*", "recovers+kill"));
    for (entry, id) in [("*", "panic-no-log"), ("*+*", "panic-no-log"), ("*+*", "wrong-value+no-fault")] {
        assert!(!covers(entry, id), "{entry} {id}");
    }
}

#[test]
fn an_accepted_id_covers_no_finding_that_does_without_its_fault_classes() {
    assert!(covers("wrong-value+kill", "wrong-value+clock+kill") && covers("panic-index", "panic-index"));
    for id in ["wrong-value+network", "wrong-value+no-fault", "recovers+kill"] {
        assert!(!covers("wrong-value+kill", id) && !covers("wrong-value", id), "{id}");
    }
}

#[test]
fn a_frequent_finding_is_avoided_most_of_the_time_and_a_rare_one_seldom() {
    let occurrences = vec![finding("wrong-value", &["power-failure"], "set"); 5];
    let findings = dedup::findings_of(occurrences.clone());
    let random = &mut SeedableRng::seed_from_u64(1);
    let mut avoided = |episodes| {
        (0..100)
            .filter(|_| {
                steering::avoid(&findings, &occurrences, episodes, &TUNED.findings, random).faults
                    == ["power-failure"]
            })
            .count()
    };
    assert!((80..100).contains(&avoided(10)) && avoided(1000) < 15);
}

fn subject() -> Subject {
    Subject {
        failover_ns: 1_000_000_000,
        ..Subject::from_store("etcd-gateway", &[], &suite::registry()).unwrap()
    }
}

fn steps(subject: &Subject, seed: u64, guide: &Guide) -> Vec<String> {
    let suite = episode::draw(subject, seed, guide, TUNED).unwrap().unwrap().suite;
    suite.faults.unwrap().steps.iter().filter_map(FaultStep::fault).map(suite::write::fault).collect()
}

#[test]
fn points_that_were_not_hit_come_first() {
    let mut coverage = HuntCoverage::default();
    for number in 0..20 {
        let passes = [("run".to_owned(), 5)].into();
        let hits = (number < 10).then(|| ("run kill before".to_owned(), 1)).into_iter().collect();
        coverage.points.insert(
            format!("sync {}", char::from(b'g' + number)),
            PointCoverage { passes, hits, ..PointCoverage::default() },
        );
    }
    let armed = |seed| {
        let chooser = CrashPointChooser {
            options: &TUNED.points,
            in_progress: &[],
            all_hunts: &coverage,
            this_hunt: &coverage,
            stages: &[Stage::Run],
            banned: &["power-failure".to_owned()],
            avoided: &BTreeSet::new(),
        };
        let guide =
            Guide { crash_points: chooser.choose(&mut SeedableRng::seed_from_u64(seed)), ..Guide::default() };
        let step = steps(&subject(), 1, &guide).swap_remove(0);
        assert!(!step.contains("power-failure"), "{step}");
        coverage
            .points
            .keys()
            .filter(|point| step.contains(&format!("\"{point}\"")))
            .cloned()
            .collect::<BTreeSet<_>>()
    };
    let unhit = BTreeSet::from_iter(coverage.unhit_points());
    assert_eq!(coverage.share_of_points(), (10, 20));
    for seed in 0..3 {
        assert_eq!(armed(seed), unhit);
    }
}

#[test]
fn episodes_vary_the_named_settings_upgrade_every_node_and_leave_out_actions() {
    let mut subject = subject();
    subject.vary(&["pre-vote".to_owned()]).unwrap();
    subject.upgrade_from(&["/old/etcd".to_owned()]).unwrap();
    assert!(
        subject.vary(&["program".to_owned()]).is_err() && subject.leave_out(&["compcat".to_owned()]).is_err()
    );
    let guide = Guide { banned: vec!["compact".to_owned()], ..Guide::default() };
    let mut drawn = BTreeSet::new();
    for seed in 0..testkit::quick_or_full(6, 20) {
        let suite = episode::draw(&subject, seed, &guide, TUNED).unwrap().unwrap().suite;
        drawn.insert(subject.varied_in(&suite).collect::<String>());
        let steps = steps(&subject, seed, &guide);
        assert_eq!(
            steps.iter().filter(|step| step.starts_with("upgrade")).count(),
            suite.system.program.len()
        );
        assert!(
            suite.system.program.len() == usize::from(suite.system.nodes)
                && !steps.concat().contains("compact"),
            "{steps:?}"
        );
    }
    assert_eq!(drawn, [String::new(), "pre-vote=false".to_owned()].into());
}

#[test]
fn a_store_whose_failover_is_longer_than_its_recovery_can_be_hunted() {
    let subject = Subject { failover_ns: 60_000_000_000, ..subject() };
    assert!((0..10).all(|seed| !steps(&subject, seed, &Guide::default()).is_empty()));
}

#[test]
fn a_bug_that_needs_only_a_kill_hides_nothing_that_came_after_a_held_operation() {
    let at = |point: &str, classes: &[&str]| {
        let mut occurrence = finding("wrong-value", classes, "register");
        let cause = occurrence.cause.as_mut().unwrap();
        (cause.point, cause.suspects) = (Some(point.to_owned()), vec![point.to_owned()]);
        occurrence
    };
    let count = |occurrences| dedup::findings_of(occurrences).len();
    let held = || at("sync log", &["kill", "slow-disk"]);
    assert_eq!(count(vec![finding("wrong-value", &["kill"], "register"), held(), held()]), 2);
    assert_eq!(count(vec![finding("wrong-value", &["kill", "network", "pause"], "register"), held()]), 2);
    assert_eq!(count(vec![held(), at("sync log", &["disk-error", "kill", "slow-disk"])]), 2);
    let with_one_hold_of = |point| count(vec![at(point, &["slow-disk"]), held()]);
    assert_eq!(["write log", "write db"].map(with_one_hold_of), [1, 2]);
}

#[test]
fn holds_of_two_files_keep_a_run_each_under_their_one_id() {
    let after = |points: &[&str]| {
        let mut occurrence = finding("lease-expiry", &["slow-disk"], "lease");
        let cause = occurrence.cause.as_mut().unwrap();
        cause.suspects = Vec::from_iter(points.iter().map(|point| (*point).to_owned()));
        cause.is_distinctive = false;
        cause.name();
        (cause.point, cause.faults) = (cause.suspects.first().cloned(), points.len() as u64);
        occurrence
    };
    let occurrences =
        vec![after(&["sync log"]), after(&["write log", "sync db"]), after(&["sync db", "sync log"])];
    let [merged] = &same_cause::merge(dedup::findings_of(occurrences))[..] else {
        panic!("one id is one finding")
    };
    let causes = merged.members().filter_map(|member| member.cause.as_ref());
    let points = Vec::from_iter(causes.map(|cause| (cause.point.as_deref().unwrap(), cause.count)));
    assert_eq!(points, [("sync log", 2), ("sync db", 1)]);
}

#[test]
fn an_occurrence_after_a_hold_is_listed_under_a_known_finding_until_it_proves_to_need_the_hold() {
    let with = |classes: &[&str], proven: &[&str], point: Option<&str>| {
        let mut occurrence = finding("wrong-value", classes, "register");
        let cause = occurrence.cause.as_mut().unwrap();
        cause.proven_needs = Some(proven.iter().map(|class| (*class).to_owned()).collect());
        cause.point = point.map(str::to_owned);
        occurrence
    };
    let listed = |proven| {
        let held = with(&["kill", "slow-disk"], proven, Some("sync log"));
        let findings = same_cause::merge(dedup::findings_of(vec![with(&["kill"], &["kill"], None), held]));
        Vec::from_iter(findings.iter().map(|finding| finding.members().count()))
    };
    assert_eq!(listed(&[]), [2]);
    assert_eq!(listed(&["slow-disk"]), [1, 1]);
}
