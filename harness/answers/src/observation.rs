//! What a judged run of a scenario shows, as plain data. `verdict.rs` decides what that means.
//!
//! Invariant: a number is `None` unless the run proves it. The checks and the measures are those of the judge.

use std::num::NonZeroU64;
use std::path::Path;

use checker::history::Recording;
use checker::properties::Deliveries;
use checker::properties::names::{CONVERGES, DELIVERY, ISOLATION, STALE_READ};
use checker::properties::{self, Harm};
use checker::verdict::Verdict;
use judge::{Check, Covered, Item, Judgement, NODES_STAY_UP, RECOVERS, Recovery, Required};
use rundir::exits::ExitExcuse;
use rundir::{Nanos, Phase, RunRecord, StepAction, StepRecord, StepStatus};
use suite::scenario::{FAULT, HEALED, MAJORITY_ALONE, NO_EFFECT};
use suite::{Bilingual, NotTested, ProgressKind};

use crate::NS_PER_MS;
use crate::answer::{KeyOutage, Messages, Numbers, Speed, Violation};
use crate::injected::{self, UnsyncedWrites};
use crate::isolation::{IsolationReport, verdict_on_loss};
use crate::nodes;
use crate::service::{FaultTimes, ObservedOutage};

#[derive(Clone, Debug)]
pub(crate) struct Observation {
    /// `None` if the run never came to its fault.
    pub(crate) numbers: Option<Numbers>,
    pub(crate) violations: Vec<ObservedViolation>,
    /// The failed assertions and the forbidden log lines of the store.
    pub(crate) complaints: Vec<Violation>,
    /// The age of the oldest stale read before the fault, if there was one.
    pub(crate) stale_before_fault_ms: Option<u64>,
    pub(crate) writes: Option<ObservedOutage>,
    pub(crate) reads: Option<ObservedOutage>,
    /// Whether some keys were still down when the scenario started the nodes that it had held back.
    pub(crate) is_key_down_with_majority: bool,
    /// How long raftcheck's own clients were frozen from the fault on. The outages may be off by that much.
    pub(crate) frozen_ms: u64,
    /// The speed of writes before the fault and during the fault.
    pub(crate) speeds: Option<[Speed; 2]>,
    pub(crate) unsynced: Option<UnsyncedWrites>,
    pub(crate) isolation: Option<IsolationReport>,
    /// A node exited or stayed down, and neither a disk error, a limit nor damaged data explains that.
    pub(crate) has_unexplained_failure: bool,
    /// A node may not have come back, and the run could not decide that.
    pub(crate) is_node_in_doubt: bool,
    pub(crate) notes_on_nodes: Vec<Bilingual>,
    /// Why the run says nothing about the fault.
    pub(crate) no_fault: Option<NotTested>,
    /// What did not come about, although the scenario has come to its fault. Damage still counts then.
    pub(crate) missed_situation: Option<NotTested>,
    /// The proof that harm to the clients would have been seen, or why there is none.
    pub(crate) covered: Result<Covered, NotTested>,
    pub(crate) fault_evidence: Vec<String>,
    /// The labels of the steps that were done.
    pub(crate) labels: Vec<String>,
}

#[derive(Clone, Debug)]
pub(crate) struct ObservedViolation {
    pub(crate) violation: Violation,
    /// Whether clients saw it. Other violations show only in the logs or traces of the nodes.
    pub(crate) is_client_visible: bool,
    /// Whether all of its evidence precedes the fault.
    pub(crate) is_before_fault: bool,
}

/// When the fault was in force.
#[derive(Clone, Copy)]
struct FaultWindow {
    from: Nanos,
    until: Nanos,
}

impl Observation {
    /// A run that shows nothing but its coverage.
    pub(crate) fn empty(covered: Result<Covered, NotTested>) -> Self {
        Self {
            numbers: None,
            violations: Vec::new(),
            complaints: Vec::new(),
            stale_before_fault_ms: None,
            writes: None,
            reads: None,
            is_key_down_with_majority: false,
            frozen_ms: 0,
            speeds: None,
            unsynced: None,
            isolation: None,
            has_unexplained_failure: false,
            is_node_in_doubt: false,
            notes_on_nodes: Vec::new(),
            no_fault: None,
            missed_situation: None,
            covered,
            fault_evidence: Vec::new(),
            labels: Vec::new(),
        }
    }

    /// `failover_ns` is the failover time that the scenario was fitted to.
    pub(crate) fn new(judgement: &Judgement, failover_ns: Nanos) -> Self {
        let Judgement { judged, recorded, .. } = judgement;
        // The outages and exits of such a run are not the store's.
        if let Some(why) = recorded.limit.clone() {
            return Self::empty(Err(NotTested::Undecided { why }));
        }
        let done = || judged.steps.iter().filter(|step| step.came == StepStatus::Done);
        let labels: Vec<String> = done().filter_map(|step| step.label.clone()).collect();
        let window = fault_window(judgement);
        // A scenario may prepare its fault with another one. Only the time before both is without a fault.
        let injected = recorded.faults.spans.iter().filter(|span| span.was_injected());
        let starts = injected.map(|span| span.start).chain(window.map(|window| window.from));
        let fault_from = starts.min().unwrap_or(Nanos::MAX);
        let page = judged.directory.join(report::html::FILE);
        let anomalies = recorded.anomalies(&judgement.plan.suite);
        let stale_reads = anomalies.iter().flat_map(|anomalies| &anomalies.stale_reads);
        let early_ages = stale_reads.filter(|read| read.returned < fault_from).map(|read| read.age_ns);
        let covered = judged.exercised.covers(&Required::no_harm_to_clients(judged));
        let late = recorded.record.as_ref().and_then(nodes::late_recovery);
        let mut observation = Self {
            violations: judged
                .checks
                .iter()
                .filter_map(|check| violation(check, &recorded.history, fault_from, &page))
                .collect(),
            stale_before_fault_ms: early_ages.max().map(|age| age / NS_PER_MS),
            has_unexplained_failure: is_violated(judgement, NODES_STAY_UP)
                || recorded.record.as_ref().is_some_and(|record| {
                    record.excused_exits(ExitExcuse::RefusedStart).next().is_some()
                        || (record.has_recovered() && is_violated(judgement, RECOVERS))
                }),
            is_node_in_doubt: recorded
                .record
                .iter()
                .flat_map(|record| &record.silent)
                .any(judge::is_in_doubt),
            notes_on_nodes: recorded.record.iter().flat_map(nodes::doubts).collect(),
            no_fault: no_fault(judgement),
            missed_situation: missed_situation(judgement),
            unsynced: UnsyncedWrites::new(judgement),
            isolation: IsolationReport::new(judgement),
            fault_evidence: fault_evidence(judgement),
            labels,
            ..Self::empty(covered.map_err(|omission| late.unwrap_or(omission.reason)))
        };
        // A store may rightly complain about the very error that was injected. The application has no such excuse.
        let is_complaint = |observed: &mut ObservedViolation| {
            matches!(observed.violation.harm(), Harm::LoggedError | Harm::FailedAssertion)
                && ![judge::LOAD, judge::INVARIANTS].contains(&observed.violation.check.as_str())
        };
        let complaints = observation.violations.extract_if(.., is_complaint);
        observation.complaints = complaints.map(|observed| observed.violation).collect();
        if let Some(window) = window {
            let times = fault_times(judgement, window, failover_ns);
            observation.writes = times.outage(recorded, ProgressKind::Writes);
            observation.reads = times.outage(recorded, ProgressKind::Reads);
            observation.frozen_ms = recorded.frozen_ns(times.span.clone()) / NS_PER_MS;
            observation.speeds = times.speeds(recorded);
            let with_majority = key_outage_with_majority(judgement, &times);
            observation.is_key_down_with_majority = with_majority.is_some();
            let key_outages = times.key_outage(recorded).into_iter().chain(with_majority);
            observation.numbers = Some(Numbers {
                writes_unavailable_ms: observation.writes.map(|outage| outage.longest.ms),
                reads_unavailable_ms: observation.reads.map(|outage| outage.longest.ms),
                key_outage: key_outages.max_by_key(|outage| outage.ms),
                failing_writes: times.failing_writes(recorded),
                ..numbers(judgement, window, &times, anomalies.as_ref(), fault_from)
            });
        }
        observation
    }
}

fn labelled<'j>(judgement: &'j Judgement, label: &'j str) -> impl Iterator<Item = &'j StepRecord> {
    let steps = judgement.judged.steps.iter();
    steps.filter(move |step| step.label.as_deref() == Some(label) && step.came == StepStatus::Done)
}

fn check<'j>(judgement: &'j Judgement, name: &str) -> Option<&'j Check> {
    judgement.judged.checks.iter().find(|check| check.name == name)
}

fn is_violated(judgement: &Judgement, name: &str) -> bool {
    check(judgement, name).is_some_and(Check::is_violated)
}

fn fault_window(judgement: &Judgement) -> Option<FaultWindow> {
    // A fault of the first start is over before any step, and the cluster may never come up to take one.
    let from = if is_first_start(judgement) {
        judgement.recorded.record.as_ref()?.strikes.first()?.at
    } else {
        labelled(judgement, FAULT).map(|step| step.from).min()?
    };
    let healed = labelled(judgement, HEALED).map(|step| step.t).max();
    Some(FaultWindow { from, until: healed.unwrap_or_else(|| end_of_clients(judgement)).max(from) })
}

fn is_first_start(judgement: &Judgement) -> bool {
    judgement.plan.first_start_faults().next().is_some()
}

fn fault_times(judgement: &Judgement, window: FaultWindow, failover_ns: Nanos) -> FaultTimes {
    FaultTimes {
        span: window.from..end_of_clients(judgement).max(window.until),
        healings: labelled(judgement, HEALED).map(|step| step.from).collect(),
        failover_ns,
    }
}

/// An outage of single keys that had not ended when the majority stopped serving alone. The start of the other nodes cuts it short, so it
/// may not stand out against the earlier outage of all keys.
fn key_outage_with_majority(judgement: &Judgement, times: &FaultTimes) -> Option<KeyOutage> {
    let waits = || labelled(judgement, MAJORITY_ALONE);
    let span = waits().map(|step| step.from).min()?..waits().map(|step| step.t).max()?;
    let outage = FaultTimes { span, ..times.clone() }.key_outage(&judgement.recorded)?;
    // It was ongoing at the end of those waits, which says nothing about the end of the run.
    outage.is_ongoing.then_some(KeyOutage { is_ongoing: false, ..outage })
}

fn end_of_clients(judgement: &Judgement) -> Nanos {
    let phases = judgement.recorded.record.iter().flat_map(|record| &record.phases);
    let later = phases.filter(|phase| phase.phase >= Phase::Settling);
    later.map(|phase| phase.at).min().unwrap_or(judgement.judged.lasted)
}

fn is_of_history(check: &Check) -> bool {
    properties::find(&check.name).is_some_and(|kind| !kind.needs.is_trace())
}

fn violation(
    check: &Check,
    history: &Recording,
    fault_from: Nanos,
    page: &Path,
) -> Option<ObservedViolation> {
    let Verdict::Violated(found) = &check.verdict else { return None };
    if matches!(check.harm(), Harm::ClusterDown | Harm::NodeDown | Harm::StuckNode) {
        return None;
    }
    let complete = judge::first_violation(std::slice::from_ref(check));
    Some(ObservedViolation {
        violation: Violation {
            check: check.name.clone(),
            proof: found.summary.clone(),
            proof_zh: judge::proof::in_chinese(&check.name, found, history),
            page: page.to_owned(),
        },
        is_client_visible: is_of_history(check),
        is_before_fault: fault_from == Nanos::MAX || complete.is_some_and(|at| at < fault_from),
    })
}

fn missed_situation(judgement: &Judgement) -> Option<NotTested> {
    judgement.judged.exercised.omission_of(&Item::Situation).map(|omission| omission.reason)
}

fn no_fault(judgement: &Judgement) -> Option<NotTested> {
    let Judgement { judged, recorded, .. } = judgement;
    // A cluster that does not come up after a fault in its first start is an answer.
    let is_start_undecided = recorded.record.as_ref().is_some_and(|record| record.undecided_start.is_some());
    let is_answer =
        is_first_start(judgement) && fault_window(judgement).is_some() && has_failed_to_start(judgement);
    match judged.exercised.omission_of(&Item::Run).map(|omission| omission.reason) {
        Some(reason @ NotTested::Host { .. }) => return Some(reason),
        _ if is_answer && !is_start_undecided => return None,
        Some(reason @ NotTested::NoStart { .. }) => return Some(reason),
        _ => {}
    }
    let missed = judged.steps.iter().find(|step| step.came == StepStatus::Missed);
    if let Some(step) = missed {
        let why = match &step.note {
            Some(note) => format!("{} ({})", note.trim_end_matches('.'), step.text()),
            None => step.text(),
        };
        return Some(NotTested::NoEffect { why });
    }
    // What goes wrong after a preparation that has failed says nothing about the fault.
    let fault_from = fault_window(judgement).map_or(Nanos::MAX, |window| window.from);
    if labelled(judgement, NO_EFFECT).any(|step| step.t < fault_from) {
        return missed_situation(judgement);
    }
    if judged.missed.is_some() || fault_window(judgement).is_none() {
        return Some(NotTested::NoEffect { why: judged.headline.clone() });
    }
    None
}

/// Whether the run ended in its first start, because the cluster did not form or a node exited.
fn has_failed_to_start(judgement: &Judgement) -> bool {
    let has_trouble =
        |record: &RunRecord| record.unformed.is_some() || record.first_unexpected_exit().is_some();
    labelled(judgement, FAULT).next().is_none() && judgement.recorded.record.as_ref().is_some_and(has_trouble)
}

fn fault_evidence(judgement: &Judgement) -> Vec<String> {
    let mut lines = injected::all(judgement, fault_window(judgement).map_or(0, |window| window.from));
    if lines.is_empty() {
        // The fault of such a scenario is what its clients do, which the note of the step describes.
        let described = |step: &StepRecord| step.note.clone().unwrap_or_else(|| step.text());
        lines.extend(labelled(judgement, FAULT).map(described).take(1));
    }
    lines
}

/// Stale reads count from `first_fault` on, which may be one that has only prepared the fault of `window`.
fn numbers(
    judgement: &Judgement,
    window: FaultWindow,
    times: &FaultTimes,
    anomalies: Option<&properties::Anomalies>,
    first_fault: Nanos,
) -> Numbers {
    let recorded = &judgement.recorded;
    let stale_ages: Option<Vec<u64>> = anomalies.map(|anomalies| {
        let later = anomalies.stale_reads.iter().filter(|read| read.returned >= first_fault);
        later.map(|read| read.age_ns / NS_PER_MS).collect()
    });
    let has_diverged = anomalies.is_some_and(|anomalies| anomalies.diverged_keys > 0);
    let lost_writes = lost_writes(judgement, anomalies).filter(|lost| *lost > 0 || !has_diverged);
    let forbids_loss = |check: &Check| {
        check.is_violated() && matches!(check.harm(), Harm::LostWrite | Harm::DivergedReplicas)
    };
    let mut numbers = Numbers {
        checked_writes: anomalies.map_or(0, |anomalies| anomalies.checked_updates),
        lost_writes,
        is_loss_only_read: lost_writes > Some(0) && is_loss_only_read(judgement, lost_writes),
        has_diverged,
        is_loss_allowed: lost_writes > Some(0) && !judgement.judged.checks.iter().any(forbids_loss),
        missed_writes: anomalies.and_then(|anomalies| NonZeroU64::new(anomalies.missed_updates)),
        fault_ms: (window.until - window.from) / NS_PER_MS,
        leader_changes: recorded.record.as_ref().and_then(|record| leader_changes(record, window)),
        ..Numbers::default()
    };
    if check(judgement, ISOLATION).is_some() {
        numbers.are_transactions = true;
        numbers.checked_writes = lost_writes.map_or(0, |_| commits(judgement));
    }
    if let Some(delivery) = check(judgement, DELIVERY)
        && let Some(Deliveries { acknowledged, lost, excused, duplicates }) = recorded.deliveries()
    {
        numbers.checked_writes = acknowledged;
        numbers.lost_writes = (lost > 0 || matches!(delivery.verdict, Verdict::Holds(_))).then_some(lost);
        numbers.messages = Some(Messages { duplicates, excused });
    }
    let injected_at = labelled(judgement, FAULT).map(|step| step.t).min().unwrap_or(window.from);
    // Other workloads, such as locks and counters, have no reads whose age is known.
    let has_judged_reads =
        check(judgement, STALE_READ).is_some() && has_answered_read(&recorded.history, injected_at);
    if has_judged_reads || stale_ages.as_ref().is_some_and(|ages| !ages.is_empty()) {
        numbers.stale_reads = stale_ages.as_ref().map(|ages| ages.len() as u64);
        numbers.oldest_stale_read_ms = stale_ages.into_iter().flatten().max();
    }
    // These counts leave out the calls of a load, so a zero would contradict a proof that is made of those.
    if judgement.judged.checks.iter().any(Check::rests_on_guest) {
        numbers.lost_writes = numbers.lost_writes.filter(|lost| *lost > 0);
        numbers.stale_reads = numbers.stale_reads.filter(|stale| *stale > 0);
    }
    for call in recorded.history.operations().filter(|call| times.span.contains(&call.invoked.time)) {
        numbers.calls += 1;
        numbers.unsuccessful_calls += u64::from(call.acknowledged().is_none());
    }
    if let Some(record) = &recorded.record {
        let healed = times.healings.iter().max().copied().unwrap_or(window.from);
        numbers.troubled_nodes = nodes::troubled(record, healed);
        // A scenario may start its last node long after the others.
        let starts = judgement.judged.steps.iter().filter(|step| step.action == Some(StepAction::Start));
        numbers.slow_nodes = nodes::slow(record, starts.map(|step| step.from).fold(healed, Nanos::max));
        numbers.cluster_restart = nodes::cluster_restart(record, healed, times.span.end);
        numbers.recovery = Recovery::of(record);
        numbers.are_only_reads_down = record.read_outage.is_some();
    }
    numbers
}

/// Whether a read that was sent at `from` or later got a value. Otherwise "no read was stale" would be vacuous.
fn has_answered_read(history: &Recording, from: Nanos) -> bool {
    history
        .operations()
        .any(|call| call.op.is_read() && call.invoked.time >= from && call.acknowledged().is_some())
}

/// The number of leader changes since the fault began.
/// The judge's own count begins with the first step, so it would include the elections that prepare the fault.
fn leader_changes(record: &RunRecord, window: FaultWindow) -> Option<u64> {
    let successors = record.leaders.as_ref()?.iter().skip(1);
    Some(successors.filter(|leader| leader.at >= window.from).count() as u64)
}

/// The number of committed transactions that have written something.
fn commits(judgement: &Judgement) -> u64 {
    let history = judgement.recorded.calls_for(ISOLATION, &judgement.plan.suite);
    history.operations().filter(|call| call.reply().is_some() && workloads::is_write(call.op)).count() as u64
}

/// Whether some of the `lost` writes may have been read, and never acknowledged.
fn is_loss_only_read(judgement: &Judgement, lost: Option<u64>) -> bool {
    let Judgement { judged, recorded, plan, .. } = judgement;
    judge::proof::is_loss_only_read(&judged.checks, &recorded.history)
        || lost_writes(judgement, recorded.anomalies_of_acknowledged(&plan.suite).as_ref()) < lost
}

/// The number of lost writes, or `None` if the run cannot tell.
/// The count follows the verdict of `lost-commits`, so the two never disagree.
pub(crate) fn lost_writes(judgement: &Judgement, anomalies: Option<&properties::Anomalies>) -> Option<u64> {
    if let Some(verdict) = verdict_on_loss(judgement) {
        return match *verdict {
            Verdict::Holds(_) => Some(0),
            Verdict::Violated(_) => Some(anomalies.map_or(0, |found| found.lost_updates).max(1)),
            Verdict::Inconclusive(_) => None,
        };
    }
    let lost = anomalies.map(|found| found.discarded_updates + found.lost_elements);
    match check(judgement, CONVERGES)?.verdict {
        // The check lets the write of another client win, so it does not rule out a loss.
        Verdict::Holds(_) => lost,
        // Replicas that do not converge may have every write between them, and may still discard some.
        Verdict::Violated(_) => lost.filter(|lost| *lost > 0),
        Verdict::Inconclusive(_) => None,
    }
}
