//! The verdicts of synthetic observations, and the sentences that they lead to.

use checker::properties::names::{LOST_COMMITS, STALE_READ};
use suite::{Language, NotTested};
use util::exit::Exit;

use super::*;
use crate::answer::{FailingWrites, KeyOutage, NodeReport, Numbers, Outage, Restart, Speed};
use crate::observation::ObservedViolation;
use crate::rows;
use crate::service::ObservedOutage;

const SECOND: u64 = 1_000_000_000;

/// A row with a failover time of one second. By default, nothing goes wrong in it.
struct Case {
    seen: Observation,
    numbers: Numbers,
    situation: Situation,
    control: Control,
    failover_ns: u64,
}

fn violation(check: &str) -> Violation {
    Violation {
        check: check.to_owned(),
        proof: format!("the proof of {check}"),
        proof_zh: None,
        page: "report.html".into(),
    }
}

impl Case {
    fn new() -> Self {
        let numbers = Numbers {
            checked_writes: 90,
            lost_writes: Some(0),
            stale_reads: Some(0),
            recovery: Some(Recovery::ByItself),
            ..Numbers::default()
        };
        let situation = Situation {
            majority: Majority::Kept,
            is_brief: false,
            fault_model: FaultModel::Inside,
            ..rows::control().unwrap().situation
        };
        let run =
            judge::Exercised { checks: [("linearizable".to_owned(), true)].into(), ..Default::default() };
        let covered = run.covers(&judge::Required::verdict()).map_err(|omission| omission.reason);
        Self {
            seen: Observation::empty(covered),
            numbers,
            situation,
            control: Control::default(),
            failover_ns: SECOND,
        }
    }

    fn violating(mut self, check: &str) -> Self {
        let is_client_visible = check != "term-monotonic";
        self.seen.violations.push(ObservedViolation {
            violation: violation(check),
            is_client_visible,
            is_before_fault: false,
        });
        self
    }

    fn stale_by(mut self, ms: u64) -> Self {
        self.numbers.stale_reads = Some(4);
        self.numbers.oldest_stale_read_ms = Some(ms);
        self.violating("linearizable").violating(STALE_READ)
    }

    fn with_local_reads(mut self, usual_ms: u64) -> Self {
        self.control.violations = vec![violation("linearizable"), violation(STALE_READ)];
        self.control.oldest_stale_read_ms = Some(usual_ms);
        self
    }

    fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }

    fn answer(&self) -> Answer {
        let mut answer = Answer::blank(&rows::control().unwrap());
        let seen = Observation { numbers: Some(self.numbers.clone()), ..self.seen.clone() };
        decide(
            &mut answer,
            seen,
            Baseline {
                situation: &self.situation,
                failover_ns: self.failover_ns,
                limit_ms: 5000,
                control: &self.control,
            },
        );
        answer
    }

    fn verdict(&self) -> AnswerVerdict {
        self.answer().verdict
    }
}

/// An outage of this many seconds. With `after_healing_ms`, it has lasted until the healing.
fn outage(seconds: u64, after_healing_ms: Option<u64>) -> Option<ObservedOutage> {
    let lasted_until_healing = after_healing_ms.is_some();
    let longest = Outage { ms: seconds * 1000, lasted_until_healing, after_healing_ms, has_ended: true };
    Some(ObservedOutage { longest, after_fault_ms: after_healing_ms.unwrap_or(0) })
}

#[test]
fn a_freeze_of_the_clients_never_decides_a_stall() {
    let frozen = |ms, writes| Case::new().with(|case| (case.seen.frozen_ms, case.seen.writes) = (ms, writes));
    assert_eq!(frozen(600, outage(1, None)).verdict(), AnswerVerdict::Safe);
    assert_eq!(frozen(600, outage(8, None)).verdict(), AnswerVerdict::Stalls);
    assert!(frozen(600, outage(8, None)).answer().notes[0].en.contains("frozen for 600 ms"));
    for (ms, writes) in
        [(3500, outage(8, None)), (3500, outage(3, None)), (9000, None), (1000, outage(1, Some(0)))]
    {
        assert_eq!(frozen(ms, writes).verdict(), AnswerVerdict::NotTested, "{ms} ms, {writes:?}");
    }
}

#[test]
fn a_majority_that_waits_for_the_other_nodes_is_not_safe_although_they_start_within_the_limit() {
    let restart = |seconds: u64| {
        Case::new().with(|case| {
            (case.situation.majority, case.situation.is_brief) = (Majority::Lost, true);
            case.seen.writes = outage(seconds, Some(seconds * 1000));
        })
    };
    let waiting = |seconds| {
        restart(seconds).with(|case| case.seen.labels.push(suite::scenario::STILL_DOWN.to_owned())).answer()
    };
    assert_eq!(restart(4).verdict(), AnswerVerdict::Safe);
    assert_eq!(waiting(1).verdict, AnswerVerdict::Safe, "the clients were served");
    assert_eq!((waiting(4).verdict, waiting(4).is_wait_cut_short), (AnswerVerdict::Stalls, true));
    assert_eq!((waiting(9).stall, waiting(9).is_wait_cut_short), (Some(Stall::SlowRecovery), false));
    assert!(waiting(9).brief(Language::En).contains("still down with a majority"));
    let shard = restart(1).with(|case| case.seen.is_key_down_with_majority = true).answer();
    assert_eq!((shard.verdict, shard.is_wait_cut_short), (AnswerVerdict::Stalls, true));
}

#[test]
fn one_limit_decides_a_stall_whatever_the_failover_time_is() {
    let lasting = |seconds| Case::new().with(|case| case.seen.writes = outage(seconds, None));
    assert_eq!(lasting(3).verdict(), AnswerVerdict::Safe);
    for failover_ns in [SECOND, 20 * SECOND] {
        let stalled = lasting(8).with(|case| case.failover_ns = failover_ns).answer();
        assert_eq!((stalled.verdict, stalled.stall), (AnswerVerdict::Stalls, Some(Stall::DespiteMajority)));
        assert_eq!((stalled.exit(), stalled.data), (Exit::Thresholds, Some(Data::Kept)));
    }
}

#[test]
fn an_outage_of_reads_counts_as_one_of_writes_does() {
    let answer = Case::new()
        .with(|case| (case.seen.writes, case.seen.reads) = (outage(1, None), outage(9, None)))
        .answer();
    assert_eq!(answer.verdict, AnswerVerdict::Stalls);
    assert_eq!(answer.brief(Language::En), "no writes for 1.0 s, no reads for 9.0 s");
}

#[test]
fn a_stall_without_a_majority_is_reported_and_does_not_fail_the_command() {
    let lost = Case::new().with(|case| case.situation.majority = Majority::Lost);
    assert_eq!(lost.verdict(), AnswerVerdict::Safe, "a store that stays available does not stall");
    let resumed = lost.with(|case| case.seen.writes = outage(3, None));
    assert_eq!(resumed.verdict(), AnswerVerdict::Safe, "writes resumed before the healing");
    let stalled = resumed.with(|case| case.seen.writes = outage(3, Some(600)));
    assert_eq!((stalled.verdict(), stalled.answer().exit()), (AnswerVerdict::Stalls, Exit::AsExpected));
    assert_eq!(stalled.answer().brief(Language::En), "no writes until the fault ended, back after 600 ms");
    let restart = stalled.with(|case| case.situation.is_brief = true);
    assert_eq!(restart.verdict(), AnswerVerdict::Safe);
    let slow = restart.with(|case| case.seen.writes = outage(14, Some(12_000)));
    assert_eq!(slow.answer().stall, Some(Stall::SlowRecovery));
}

#[test]
fn the_wait_before_a_restart_is_not_shown_as_the_time_to_recover() {
    let restart = Some(Restart { waited_ms: 60_000, has_helped: true });
    let brief = |after_healing_ms| {
        let case = Case::new().with(|case| {
            case.seen.writes = outage(90, Some(after_healing_ms));
            case.numbers.recovery = Some(Recovery::AfterRestart);
            case.numbers.troubled_nodes = vec![NodeReport { restart, ..NodeReport::default() }];
        });
        case.answer().brief(Language::En)
    };
    assert_eq!(brief(67_000), "no writes until a restart, node needs a restart");
    assert_eq!(brief(7000), "no writes until the fault ended, back after 7.0 s, node needs a restart");
}

#[test]
fn a_short_pause_at_the_end_of_a_run_is_shown_with_its_length() {
    let brief = |seconds| {
        let mut writes = outage(seconds, None).unwrap();
        writes.longest.has_ended = false;
        Case::new().with(|case| case.seen.writes = Some(writes)).answer().brief(Language::En)
    };
    assert_eq!([brief(1), brief(9)], ["no writes for at least 1.0 s", "no writes until the end"]);
}

#[test]
fn a_dead_shard_and_a_rare_success_are_outages_too() {
    let key_outage = KeyOutage {
        key: "r1".to_owned(),
        is_of_writes: true,
        ms: 9000,
        after_healing_ms: 3000,
        is_ongoing: false,
    };
    for (is_ongoing, verdict) in [(false, AnswerVerdict::Safe), (true, AnswerVerdict::Stalls)] {
        let short = KeyOutage { ms: 4000, is_ongoing, ..key_outage.clone() };
        assert_eq!(Case::new().with(|case| case.numbers.key_outage = Some(short)).answer().verdict, verdict);
    }
    let shard = Case::new().with(|case| case.numbers.key_outage = Some(key_outage)).answer();
    assert_eq!(
        (shard.exit(), shard.brief(Language::En).as_str()),
        (Exit::Thresholds, "some keys down for 9.0 s")
    );
    let failing = FailingWrites { ms: 12_000, tried: 200, acknowledged: 5 };
    let rare = Case::new().with(|case| case.numbers.failing_writes = Some(failing)).answer();
    assert_eq!(rare.stall, Some(Stall::SlowRecovery));
}

#[test]
fn data_is_kept_stale_wrong_or_lost() {
    let data = |case: Case| case.answer().data;
    assert_eq!(data(Case::new()), Some(Data::Kept));
    assert_eq!(data(Case::new().stale_by(900)), Some(Data::Stale));
    assert_eq!(data(Case::new().with_local_reads(3)), Some(Data::Stale));
    assert_eq!(data(Case::new().violating("linearizable")), Some(Data::Wrong));
    assert_eq!(data(Case::new().stale_by(900).violating(LOST_COMMITS)), Some(Data::Lost));
}

#[test]
fn a_question_about_slowness_reports_latency_and_rate() {
    let speed = |us, writes_per_minute| Speed { median_latency_us: Some(us), writes_per_minute };
    let slow = Case::new().with(|case| case.seen.speeds = Some([speed(6100, 1140), speed(1_200_000, 180)]));
    assert_eq!(slow.answer().brief(Language::En), "");
    let asked = slow.with(|case| case.situation.is_about_slowness = true).answer();
    assert_eq!(asked.brief(Language::En), "writes 6.1 ms → 1.2 s, 19 → 3.0 a second");
}

#[test]
fn a_loss_is_the_first_proof_and_counts_even_if_the_scenario_broke_off() {
    let case = Case::new().stale_by(900).violating(LOST_COMMITS).with(|case| {
        case.numbers.lost_writes = Some(7);
        case.seen.no_fault = Some(NotTested::NoEffect { why: "a step was missed".to_owned() });
    });
    let answer = case.answer();
    assert_eq!((answer.verdict, answer.exit()), (AnswerVerdict::Unsafe, Exit::Differs));
    assert_eq!(answer.brief(Language::En), "7 writes lost");
    assert!(
        answer
            .sentences(Language::En)
            .contains(&"Proof (lost-commits): the proof of lost-commits.".to_owned())
    );
    assert!(answer.sentences(Language::Zh)[0].starts_with("至少丢失了 7 个已确认的写入"));
    assert_eq!(serde_json::from_str::<Answer>(&serde_json::to_string(&answer).unwrap()).unwrap(), answer);
}

#[test]
fn diverged_replicas_are_not_said_to_have_lost_nothing() {
    let split = Case::new()
        .stale_by(900)
        .with(|case| (case.numbers.lost_writes, case.numbers.has_diverged) = (None, true));
    assert!(split.answer().sentences(Language::En)[0].starts_with("The replicas have diverged"));
    assert!(split.answer().brief(Language::En).starts_with("diverged replicas"));
}

#[test]
fn a_write_that_may_be_late_or_lost_is_not_said_to_be_kept() {
    let case = Case::new().stale_by(900).with(|case| case.numbers.missed_writes = 2.try_into().ok());
    let line = &case.answer().sentences(Language::En)[0];
    assert!(line.contains("missed 2 writes") && !line.contains("No acknowledged write was lost"), "{line}");
}

#[test]
fn a_loss_that_the_store_file_allows_is_stated_and_fails_nothing() {
    let case =
        Case::new().with(|case| (case.numbers.lost_writes, case.numbers.is_loss_allowed) = (Some(2), true));
    let answer = case.answer();
    assert_eq!((answer.verdict, answer.exit()), (AnswerVerdict::Safe, Exit::AsExpected));
    assert!(answer.brief(Language::En).starts_with("2 writes lost as converges allows"));
    assert!(answer.sentences(Language::En)[0].ends_with("which `converges` allows."));
}

#[test]
fn a_fault_is_not_blamed_for_what_the_store_does_anyway() {
    for case in [Case::new(), Case::new().stale_by(200)] {
        let answer = case.with_local_reads(3).answer();
        assert_eq!((answer.verdict, answer.exit()), (AnswerVerdict::UnsafeWithoutFault, Exit::Differs));
        assert_eq!(answer.violations, []);
    }
    assert_eq!(Case::new().stale_by(2000).with_local_reads(900).verdict(), AnswerVerdict::UnsafeWithoutFault);
    let lossy = Case::new()
        .violating(LOST_COMMITS)
        .with(|case| case.control.violations = vec![violation(LOST_COMMITS)]);
    assert_eq!(lossy.verdict(), AnswerVerdict::UnsafeWithoutFault);
}

#[test]
fn a_fault_is_blamed_for_what_it_adds() {
    assert_eq!(
        Case::new().stale_by(2).verdict(),
        AnswerVerdict::Unsafe,
        "without a fault, no read was stale"
    );
    assert_eq!(Case::new().stale_by(600).with_local_reads(3).answer().violations, [violation(STALE_READ)]);
    let lossy = Case::new().stale_by(2).violating(LOST_COMMITS).with_local_reads(3);
    assert_eq!(lossy.answer().violations, [violation(LOST_COMMITS)]);
}

#[test]
fn the_time_before_the_fault_is_a_control_run_too() {
    let stale = Case::new().stale_by(5).with(|case| case.seen.stale_before_fault_ms = Some(2));
    assert_eq!(stale.verdict(), AnswerVerdict::UnsafeWithoutFault);
    let early =
        Case::new().violating("exactly-once").with(|case| case.seen.violations[0].is_before_fault = true);
    assert_eq!(early.verdict(), AnswerVerdict::UnsafeWithoutFault);
}

#[test]
fn outside_the_fault_model_only_harm_to_clients_is_unsafe() {
    let inside = Case::new().violating("term-monotonic");
    assert_eq!(inside.verdict(), AnswerVerdict::Unsafe);
    let outside = inside.with(|case| case.situation.fault_model = FaultModel::Outside);
    assert_eq!((outside.verdict(), outside.answer().notes.len()), (AnswerVerdict::Safe, 1));
    assert_eq!(outside.violating(LOST_COMMITS).verdict(), AnswerVerdict::Unsafe);
}

#[test]
fn an_operator_is_needed_unless_a_restart_fixes_an_explained_exit() {
    let recovering = |recovery| Case::new().with(|case| case.numbers.recovery = Some(recovery));
    assert_eq!(recovering(Recovery::AfterRestart).verdict(), AnswerVerdict::Safe);
    let crashed = recovering(Recovery::AfterRestart).with(|case| case.seen.has_unexplained_failure = true);
    assert_eq!(crashed.verdict(), AnswerVerdict::NeedsOperator);
    assert_eq!(recovering(Recovery::NodeStaysDown).verdict(), AnswerVerdict::NeedsOperator);
    let silent = NodeReport { node: "n3".to_owned(), is_absent: true, ..NodeReport::default() };
    let always = recovering(Recovery::NodeStaysDown).with(|case| case.control.troubled_nodes.push(silent));
    assert_eq!(always.verdict(), AnswerVerdict::Safe, "that node serves nothing without a fault either");
}

#[test]
fn a_cluster_that_stays_down_has_unknown_losses() {
    let down = Case::new().with(|case| {
        case.numbers.recovery = Some(Recovery::ClusterStaysDown);
        case.numbers.lost_writes = None;
        case.seen.covered = Err(NotTested::Undecided { why: "no final reads".to_owned() });
    });
    assert_eq!(down.verdict(), AnswerVerdict::NeedsOperator);
    assert_eq!(down.answer().data, None);
    assert!(
        down.answer().sentences(Language::En)[0].starts_with("The run cannot tell whether writes were lost.")
    );
}

#[test]
fn a_run_that_proves_nothing_is_no_pass() {
    let why = "no sync failed".to_owned();
    let idle =
        Case::new().with(|case| case.seen.no_fault = Some(NotTested::NoEffect { why: why.clone() })).answer();
    assert_eq!(
        (idle.verdict, idle.exit(), idle.numbers),
        (AnswerVerdict::NotTested, Exit::Inconclusive, None)
    );
    let open = Case::new().with(|case| case.seen.covered = Err(NotTested::Undecided { why }));
    assert_eq!(open.verdict(), AnswerVerdict::NotTested);
}

#[test]
fn a_complaint_of_the_store_is_quoted_and_is_no_verdict() {
    let answer = Case::new().with(|case| case.seen.complaints.push(violation("assertions"))).answer();
    assert_eq!(answer.verdict, AnswerVerdict::Safe);
    assert!(answer.notes[0].en.ends_with("the proof of assertions"));
}

#[test]
fn a_situation_that_did_not_come_about_is_not_safe_and_hides_no_damage() {
    let missed = || {
        let why = "the node had to be killed".to_owned();
        Case::new().with(|case| case.seen.missed_situation = Some(NotTested::NoEffect { why }))
    };
    let answer = missed().answer();
    assert_eq!((answer.verdict, answer.data), (AnswerVerdict::NotTested, None));
    assert!(answer.sentences(Language::En)[0].ends_with("the node had to be killed."));
    let down = missed().with(|case| case.numbers.recovery = Some(Recovery::NodeStaysDown));
    assert_eq!(down.verdict(), AnswerVerdict::NeedsOperator);
    assert_eq!(missed().violating(LOST_COMMITS).verdict(), AnswerVerdict::Unsafe);
}

#[test]
fn the_sentence_on_losses_names_what_was_counted() {
    let first = |case: Case| case.answer().sentences(Language::En).remove(0);
    let commits = Case::new().with(|case| case.numbers.are_transactions = true);
    assert!(first(commits).starts_with("No commit was lost (90 checked)."));
    let read = Case::new().violating(LOST_COMMITS).with(|case| {
        (case.numbers.lost_writes, case.numbers.is_loss_only_read) = (Some(2), true);
    });
    assert!(first(read).starts_with("At least 2 writes were lost after being read or acknowledged"));
}
