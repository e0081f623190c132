//! What a finding has in common with others of the same bug: its severity, its symptom, and the classes of the faults before it.
//!
//! Invariant: only the files of the run count. A fault that was skipped, had no effect, or came after the violation does not count.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use checker::params::Param;
use checker::properties::Harm;
use checker::verdict::{Counterexample, Verdict};
use episodes::subject::{FaultSource, Subject};
use judge::store_message::StoreMessage;
use judge::{Check, Judged, Judgement, NODES_STAY_UP, RECOVERS, ReplicaDamage, harm_of};
use nemesis::target::Target;
use nemesis::traits::{self, FaultClass};
use rundir::audit::AuditRecord;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{CrashEffect, CrashPointHitRecord, FaultSpan, RunRecord, Silence};
use runs::run_files;
use serde::{Deserialize, Serialize};
use shrink::class_of;
use suite::{FaultUse, Language};

use super::severity::Severity;
use crate::old_ids::panics::FormerName;
use crate::old_ids::symptom::symptom;
use crate::text::faults::FaultsBefore;

/// The one symptom of all checks of values, because one lost write or old value fails any of them.
pub(super) const WRONG_VALUE: &str = "wrong-value";
/// The symptom of a cluster that does not come up after a fault in its first start.
pub(super) const NEVER_FORMS: &str = "never-forms";
/// The symptom of a node that does not come back, in a cluster that serves. Accepting it must not accept an outage of the cluster.
pub(super) const NODE_STAYS_DOWN: &str = "node-stays-down";
/// The most failures with different messages that are taken from one run.
const MESSAGES_MAX: usize = 8;

/// The name under which the violations of a check are grouped.
pub(super) fn symptom_of(check: &str) -> &str {
    if harm_of(check).is_of_values() { WRONG_VALUE } else { check }
}

/// Whether the worst of these violations is an outage without a crash, which more waiting has ended or might have ended.
pub(super) fn rests_on_unconfirmed_outage(violated: &[&Check], record: &RunRecord) -> bool {
    violated.first().is_some_and(|worst| worst.name == RECOVERS)
        && violated.iter().all(|check| check.name != NODES_STAY_UP)
        && !judge::is_outage_confirmed(record)
}

/// The kind of a wrong value. A lost write causes stale reads too, so it comes later in the order and wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ValueAnomaly {
    /// A read returned an old value, and no loss is proven.
    StaleRead,
    /// The audit has found a replica that lacks a key, or differs from the others.
    WrongReplica,
    LostWrite,
}

impl ValueAnomaly {
    /// The lasting damage that a harm proves, if no stale read can explain it.
    pub(super) fn lasting(harm: Harm) -> Option<Self> {
        match harm {
            Harm::LostWrite => Some(Self::LostWrite),
            Harm::WrongReplica => Some(Self::WrongReplica),
            _ => None,
        }
    }
}

/// What the faults before a violation did to the cluster, if a majority of its nodes kept running.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Trigger {
    /// The leader changed.
    Failover,
    /// A node was cut off, frozen or restarted, and no change of the leader was seen.
    LaggingNode,
}

/// The cause of one occurrence, or of the finding that it is the example of.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FindingCause {
    /// The name of the finding, for the file of accepted findings.
    pub id: String,
    #[serde(rename = "weight")]
    pub severity: Severity,
    /// The kind of violation, or the beginning of the store's message without its numbers.
    pub symptom: String,
    /// The whole message, without what differs between runs. Results of release 0.1.1 have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// The place in the store's code that the message came from, or else how the process exited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub location: Option<String>,
    /// How earlier releases named this crash, if they took a line that follows every panic for its message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former: Option<FormerName>,
    /// Whether the symptom alone tells this cause from others.
    #[serde(rename = "is_telling")]
    pub is_distinctive: bool,
    /// The classes of the faults before the violation of the example, each with a phrase for people. A varied setting is a class too.
    #[serde(rename = "events")]
    pub fault_classes: BTreeMap<String, String>,
    /// The Chinese phrase for each class of faults.
    #[serde(default, rename = "events_zh", skip_serializing_if = "BTreeMap::is_empty")]
    pub fault_classes_in_chinese: BTreeMap<String, String>,
    /// The classes that all occurrences have in common. They are a part of the id.
    pub needs: BTreeSet<String>,
    /// The fault classes in `needs` without which the finding's suite has passed. The title names no others.
    /// `None` for a suite that runs as it is, and in the results of older releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proven_needs: Option<BTreeSet<String>>,
    /// How many faults and injections at crash points the example had before its violation.
    pub faults: u64,
    /// Whether all faults of the class `kill` were stops with SIGTERM, in all occurrences. A kill may then be harmless.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_after_graceful_stops: bool,
    /// For a wrong value, the worst anomaly among the occurrences.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anomaly: Option<ValueAnomaly>,
    /// Whether the example has lost a write that was read, and never acknowledged.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_loss_only_read: bool,
    /// The worst thing that the audit of the example has proven about a replica.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub damage: Option<ReplicaDamage>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trigger: Option<Trigger>,
    /// The crash point of the injection that most likely caused the violation.
    pub point: Option<String>,
    /// The points of all injections before it, the likeliest culprit first.
    #[serde(skip)]
    pub suspects: Vec<String>,
    /// The functions and system calls at which threads were stalled before it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stalled_places: Vec<String>,
    /// The line of the source at which a stall is enough, such as `kv.c:57`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stalled_line: Option<String>,
    /// Whether another run had the violation without the stalls of the example. They then only make it likelier.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_come_without_stalls: bool,
    pub workloads: BTreeSet<String>,
    pub count: u64,
    /// From the start of the hunt to the first occurrence, in wall-clock seconds.
    pub first_after_seconds: f64,
    /// The strategy whose run had the first occurrence. Results of older releases do not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub found_by: Option<String>,
}

/// The faults of a class.
pub(super) fn faults_of(class: &str) -> Vec<String> {
    traits::faults_in_class(class).into_iter().map(str::to_owned).collect()
}

/// The causes that a hunt would find in a recorded run. A run that was killed has none.
pub fn of_run(judgement: &Judgement) -> Vec<FindingCause> {
    let Judgement { judged, recorded, plan, .. } = judgement;
    let Some(record) = &recorded.record else { return Vec::new() };
    let subject = Subject::from_suite(plan.suite.clone(), "");
    let run = FailedRun { subject: &subject, plan, judged, record };
    run.causes(&violated_checks(judged), 0.0).unwrap_or_default()
}

/// The checks that a run violates unexpectedly, the worst first. The audit and a node that stays down come last, so that they
/// change no id that a user has accepted.
pub(super) fn violated_checks(judged: &Judged) -> Vec<&Check> {
    let mut violated: Vec<&Check> = judged.checks.iter().filter(|check| check.is_unexpected()).collect();
    violated.sort_by_key(|check| {
        let severity = Severity::of(check.harm());
        (check.name == RECOVERS && severity == Severity::NodeDown, check.name == judge::AUDIT, severity)
    });
    violated
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TimedFault {
    pub(super) nodes: usize,
    pub(super) class: String,
    /// The kind of the fault in words.
    pub(super) phrase: traits::Phrase,
    pub(super) kind: String,
    pub(super) is_graceful: bool,
}

fn has_only_graceful_stops(timed: &[TimedFault], injections: &[&CrashPointHitRecord]) -> bool {
    let stops: Vec<&TimedFault> = timed.iter().filter(|fault| fault.class == FaultClass::KILL.id).collect();
    !stops.is_empty()
        && stops.iter().all(|fault| fault.is_graceful)
        && injections.iter().all(|injection| injection.how != CrashEffect::Kill)
}

/// A run with a violation.
pub(super) struct FailedRun<'a> {
    pub(super) subject: &'a Subject,
    pub(super) plan: &'a Plan,
    pub(super) judged: &'a Judged,
    pub(super) record: &'a RunRecord,
}

impl FailedRun<'_> {
    /// The causes of these violations, of which the worst comes first. Each different message of its check is a cause, so that an
    /// accepted one hides no other.
    pub(super) fn causes(&self, violated: &[&Check], after_seconds: f64) -> Option<Vec<FindingCause>> {
        let mut causes = self.causes_of_worst(violated, after_seconds)?;
        let loss = self.loss(violated, after_seconds);
        for cause in causes.iter_mut().filter(|cause| cause.symptom == WRONG_VALUE) {
            if let Some(loss) = loss.as_ref().filter(|loss| loss.needs == cause.needs) {
                cause.anomaly = loss.anomaly;
            } else if violated.iter().any(|check| check.harm() == Harm::StaleRead) {
                cause.anomaly = Some(ValueAnomaly::StaleRead);
            }
        }
        Some(causes)
    }

    /// A lost write or a wrong replica that may need other faults than the `first` wrong value of the run, and so may be another bug.
    pub(super) fn later_loss(&self, violated: &[&Check], first: &FindingCause) -> Option<FindingCause> {
        let loss = self.loss(violated, first.first_after_seconds)?;
        (first.symptom == WRONG_VALUE && first.needs != loss.needs).then_some(loss)
    }

    fn loss(&self, violated: &[&Check], after_seconds: f64) -> Option<FindingCause> {
        let lasting =
            violated.iter().filter_map(|check| Some((*check, ValueAnomaly::lasting(check.harm())?)));
        let (check, anomaly) = lasting.min_by_key(|(_, anomaly)| Reverse(*anomaly))?;
        let cause = self.causes_of_worst(&[check], after_seconds)?.pop()?;
        Some(FindingCause { anomaly: Some(anomaly), ..cause })
    }

    fn causes_of_worst(&self, violated: &[&Check], after_seconds: f64) -> Option<Vec<FindingCause>> {
        let severity = Severity::of(violated.first()?.harm());
        // A node that has crashed says more about an outage than the outage does.
        let exit =
            violated.iter().find(|check| check.name == NODES_STAY_UP && severity != Severity::WrongAnswer);
        let check = *exit.or(violated.first())?;
        let Verdict::Violated(found) = &check.verdict else { return None };
        // Only faults before this time can be its cause.
        let first_exit = if exit.is_some() { self.record.first_unexpected_exit() } else { None };
        let violated_at = judge::first_violation(std::slice::from_ref(check));
        let until = first_exit.map(|exit| exit.at).or(violated_at).unwrap_or(u64::MAX);
        let mut spans = run_files::fault_spans(self.judged);
        spans.retain(|span| span.may_have_caused(until));
        let injections = self.suspects(&spans, check, first_exit);
        let last = injections.first();
        let stalled = self.record.stalled_places.iter().filter(|(_, first)| **first <= until);
        let stalled_places: Vec<String> = stalled.map(|(place, _)| place.clone()).collect();
        // A stall that has held no thread is no fault.
        let mut timed = self.timed_faults(&spans);
        timed.retain(|fault| fault.class != FaultClass::STALL.id || !stalled_places.is_empty());
        let faults = (timed.len() + injections.len()) as u64;
        let trigger = self.trigger(&timed, &injections);
        let stop_became_kill = self.record.first_kill_after_sigterm.is_some_and(|at| at <= until);
        let is_after_graceful_stops = !stop_became_kill && has_only_graceful_stops(&timed, &injections);
        let before = self.faults_before(check, &timed, &injections, &stalled_places);
        let fault_classes = before.phrases(Language::En);
        // A distinctive symptom identifies its bug without the faults that led to it.
        let (symptom, is_distinctive) = match check.name.as_str() {
            _ if check.harm().is_of_values() => (WRONG_VALUE, false),
            RECOVERS if self.record.unformed.is_some() => (NEVER_FORMS, false),
            RECOVERS if self.record.has_recovered() => (NODE_STAYS_DOWN, false),
            name => (name, severity == Severity::BrokenRule),
        };
        let mut cause = FindingCause {
            id: String::new(),
            severity,
            symptom: symptom.to_owned(),
            message: None,
            location: None,
            former: None,
            is_distinctive,
            needs: fault_classes.keys().cloned().collect(),
            fault_classes,
            fault_classes_in_chinese: before.phrases(Language::Zh),
            faults,
            is_after_graceful_stops,
            anomaly: None,
            is_loss_only_read: judge::proof::is_loss_of_run_only_read(self.judged),
            damage: self.replica_damage(),
            trigger,
            point: last.map(|injection| injection.point.clone()),
            suspects: injections.iter().map(|injection| injection.point.clone()).collect(),
            stalled_places,
            stalled_line: None,
            has_come_without_stalls: false,
            proven_needs: (self.subject.faults != FaultSource::AsWritten).then(BTreeSet::new),
            workloads: self.subject.workloads_behind(&check.name, &self.plan.suite),
            count: 1,
            first_after_seconds: after_seconds,
            found_by: None,
        };
        cause.name();
        let with_messages = self.with_messages(&cause, check, found);
        Some(cause.or_distinct(with_messages))
    }

    fn replica_damage(&self) -> Option<ReplicaDamage> {
        self.judged.checks.iter().find(|check| check.name == judge::AUDIT && check.is_violated())?;
        ReplicaDamage::worst(&AuditRecord::read(&self.judged.directory).ok()?, self.record)
    }

    /// The injections at crash points before a violation, the likeliest culprit first.
    fn suspects<'s>(
        &self,
        spans: &'s [FaultSpan],
        check: &Check,
        first_exit: Option<&rundir::ExitRecord>,
    ) -> Vec<&'s CrashPointHitRecord> {
        let mut injections: Vec<&CrashPointHitRecord> =
            spans.iter().filter_map(FaultSpan::crash_point).collect();
        let unready = self.record.unformed.as_ref().and_then(|unformed| Some(unformed.node?.to_string()));
        let absent = self.record.silent_nodes(Silence::Confirmed).next().filter(|_| check.name == RECOVERS);
        let victim = first_exit
            .map(|exit| exit.node.clone())
            .or(unready)
            .or(absent.map(|silent| silent.node.to_string()));
        // The likeliest culprit is the last injection at the node that failed. The sort is stable, so the
        // later injections stay in front.
        injections.reverse();
        injections.sort_by_key(|injection| {
            victim
                .as_ref()
                .is_some_and(|victim| injection.nodes.iter().all(|node| node.to_string() != *victim))
        });
        if let Some(culprit) = shrink::behind_missed_write(check, &injections) {
            injections.sort_by_key(|injection| injection.at.abs_diff(culprit.at));
        }
        injections
    }

    fn faults_before<'f>(
        &'f self,
        check: &Check,
        timed: &'f [TimedFault],
        injections: &'f [&'f CrashPointHitRecord],
        stalled_places: &'f [String],
    ) -> FaultsBefore<'f> {
        // Only the audit reads what earlier episodes have written.
        let audit = self.judged.exercised.audit.as_ref().filter(|_| check.name == judge::AUDIT);
        FaultsBefore {
            timed,
            injections,
            stalled_places,
            earlier: audit.map(|audit| &audit.earlier_faults),
            settings: self.subject.varied_in(&self.plan.suite).collect(),
            cluster_size: self.plan.suite.system.nodes.into(),
        }
    }

    fn trigger(&self, timed: &[TimedFault], injections: &[&CrashPointHitRecord]) -> Option<Trigger> {
        let at_points =
            injections.iter().map(|injection| (traits::timed_fault(injection.how), injection.nodes.len()));
        let all = timed.iter().map(|fault| (fault.kind.as_str(), fault.nodes)).chain(at_points);
        let mut silences_node = false;
        for (kind, nodes) in all {
            let Some(traits) = traits::of(kind) else { continue };
            if traits.can_end_process && 2 * nodes > usize::from(self.plan.suite.system.nodes) {
                return None;
            }
            silences_node |= traits.silences_target.is_some() || traits.acts_on_links;
        }
        let has_faults = !timed.is_empty() || !injections.is_empty();
        if has_faults && self.judged.exercised.leader_changes.is_some_and(|changes| changes > 0) {
            return Some(Trigger::Failover);
        }
        silences_node.then_some(Trigger::LaggingNode)
    }

    /// A copy of `cause` for each message of the store, if this check is about messages.
    fn with_messages(
        &self,
        cause: &FindingCause,
        check: &Check,
        found: &Counterexample,
    ) -> Vec<FindingCause> {
        let Ok(dir) = RunDir::open(&self.judged.directory) else { return Vec::new() };
        let exits = Vec::from_iter(self.record.unexpected_exits());
        let of_exit = |exit| {
            cause.with_message(StoreMessage::from_exit(dir.path(), exit)).with_former_name(dir.path(), exit)
        };
        let messages = match check.name.as_str() {
            NODES_STAY_UP if exits.is_empty() => {
                found.evidence.iter().map(|crash| StoreMessage::from_line(dir.path(), &crash.what)).collect()
            }
            NODES_STAY_UP => return exits.into_iter().map(of_exit).collect(),
            "never" => StoreMessage::of_never_lines(&dir),
            "assertions" => StoreMessage::of_assertions(&dir),
            name @ (judge::LOAD | judge::INVARIANTS) => {
                StoreMessage::of_application(name, &self.plan.suite.system.facts(), &dir, self.record)
            }
            _ => Vec::new(),
        };
        messages.into_iter().map(|message| cause.with_message(message)).collect()
    }

    /// The faults in `spans` that were not injected at crash points, sorted by the number of their nodes.
    fn timed_faults(&self, spans: &[FaultSpan]) -> Vec<TimedFault> {
        let ledger =
            RunDir::open(&self.judged.directory).and_then(|dir| dir.ledger_entries()).unwrap_or_default();
        let mut faults = Vec::new();
        for span in spans {
            let Some(id) = span.id else { continue };
            let target = ledger.iter().find(|entry| entry.id.0 == id).map(|entry| &entry.target);
            let mut settings = self.plan.fault(id).map(|fault| fault.params.clone()).unwrap_or_default();
            // The faults of a scenario are not in the plan, and the class of an action is its name.
            if settings.0.is_empty()
                && let Some(Target::Acted(action)) = target
            {
                settings.0.insert("name".to_owned(), Param::Text(action.name.clone()));
            }
            let used = FaultUse { fault: span.kind.clone(), weight: 1, settings };
            if nemesis::faults::strikes_at_files(&used.fault, &used.settings) {
                continue;
            }
            let nodes = target.map_or(0, Target::processes_at_once);
            let is_graceful = traits::is_graceful(&used.fault, &used.settings);
            let phrase = traits::phrase(&used.fault, &used.settings);
            let class = class_of(&used);
            faults.push(TimedFault { nodes, class, phrase, kind: used.fault, is_graceful });
        }
        faults.sort();
        faults
    }
}

impl FindingCause {
    /// The causes in `with_messages` that have different ids, or this one if there is no message.
    fn or_distinct(self, with_messages: Vec<FindingCause>) -> Vec<FindingCause> {
        let mut causes: Vec<FindingCause> = Vec::new();
        for one in with_messages {
            if causes.len() < MESSAGES_MAX && causes.iter().all(|known| known.id != one.id) {
                causes.push(one);
            }
        }
        if causes.is_empty() { vec![self] } else { causes }
    }

    pub(super) fn with_message(&self, message: StoreMessage) -> FindingCause {
        let StoreMessage { line, message, location, is_distinctive } = message;
        let mut cause = FindingCause {
            symptom: symptom(&line),
            message: Some(message),
            location,
            is_distinctive,
            ..self.clone()
        };
        cause.name();
        cause
    }

    /// Copies the count, the time of discovery, the strategy and the workloads from the `earlier` cause that
    /// this cause replaces.
    pub(super) fn take_history_of(&mut self, earlier: &FindingCause) {
        (self.count, self.first_after_seconds) = (earlier.count, earlier.first_after_seconds);
        self.found_by.clone_from(&earlier.found_by);
        self.workloads.clone_from(&earlier.workloads);
    }

    /// Whether it shows a lost write or a wrong replica, and not only a stale read.
    pub(super) fn has_lost_data(&self) -> bool {
        self.anomaly > Some(ValueAnomaly::StaleRead)
    }

    /// Whether reads are stale without any fault. That shows in most episodes, and ends them before any other bug can.
    pub(super) fn is_stale_without_faults(&self) -> bool {
        self.needs.is_empty() && self.anomaly == Some(ValueAnomaly::StaleRead)
    }

    /// Whether the finding needs this class of faults, and not only its suite. A title names no other class.
    pub(super) fn is_needed(&self, class: &str) -> bool {
        self.is_proven(class) && !(class == FaultClass::STALL.id && self.has_come_without_stalls)
    }

    /// Whether no run of this cause, or not every one, had stalls.
    pub(super) fn is_seen_without_stalls(&self) -> bool {
        self.stalled_places.is_empty() || self.has_come_without_stalls
    }

    /// Whether its suite was shown to need this class of faults.
    pub(super) fn is_proven(&self, class: &str) -> bool {
        self.needs.contains(class) && self.proven_needs.as_ref().is_none_or(|proven| proven.contains(class))
    }

    /// The message of the store, if that identifies the finding.
    pub fn quote(&self) -> Option<&str> {
        let is_check = self.severity == Severity::BrokenRule && self.symptom == self.id;
        if !self.is_distinctive || is_check {
            return None;
        }
        Some(self.message.as_deref().unwrap_or(&self.symptom))
    }
}
