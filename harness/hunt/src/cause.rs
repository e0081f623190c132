//! What a finding has in common with others of the same bug: its severity, its symptom, and the real events before it.
//!
//! Invariant: only the files of the run count. A fault that was skipped, had no effect, or came after the violation is no event.

use std::collections::{BTreeMap, BTreeSet};

use checker::history::visible;
use checker::params::Params;
use checker::verdict::{Counterexample, Verdict};
use judge::{Check, Judged, Judgement, NODES_STAY_UP, RECOVERS};
use nemesis::traits;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{CrashEffect, CrashPointHitRecord, FaultSpan, RunRecord, Stage};
use serde::{Deserialize, Serialize};
use suite::{FaultUse, Suite};

use super::run_files;
use super::said::Said;
use super::severity::Severity;
use super::subject::Subject;

/// One lost write or old value fails any of these, so they have one symptom.
const VALUE_CHECKS: [&str; 7] = [
    "linearizable",
    "lost-commits",
    "stale-read",
    "monotonic-reads",
    "read-your-writes",
    "exactly-once",
    "converges",
];
pub(super) const WRONG_VALUE: &str = "wrong-value";
/// The most failures with different messages that are taken from one run.
const MESSAGES_MAX: usize = 8;

pub(super) fn is_value_check(name: &str) -> bool {
    VALUE_CHECKS.contains(&name)
}

/// The cause of one finding, or of the group that it is the example of.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Cause {
    /// The name of the group, for the file of accepted findings.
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
    /// Whether the symptom alone tells this cause from others.
    pub is_telling: bool,
    /// The real events before the violation of the example, each with its words.
    pub events: BTreeMap<String, String>,
    /// Those that the group is known by.
    pub needs: BTreeSet<String>,
    /// How many faults and strikes the example had before its violation.
    pub faults: u64,
    /// The crash point of the last strike before the violation.
    pub point: Option<String>,
    /// The points of all strikes before it, the likeliest culprit first.
    #[serde(skip)]
    pub suspects: Vec<String>,
    pub workloads: BTreeSet<String>,
    pub count: u64,
    /// From the start of the hunt to the first finding of the group, in true seconds.
    pub first_after_seconds: f64,
}

/// The real event that a fault stands for.
pub(super) fn event_of(used: &FaultUse) -> String {
    traits::class_id(&used.fault, &used.settings)
}

/// The faults that make a real event.
pub(super) fn faults_of(event: &str) -> Vec<String> {
    traits::faults_in_class(event).into_iter().map(str::to_owned).collect()
}

/// The workload with its calls: "register (read, write)".
pub(super) fn workload_of(suite: &Suite, subject: &Subject) -> String {
    let entry = subject.store.vocabulary.workload(&suite.workload.kind);
    let calls = entry.map(|entry| (entry.functions)(&suite.workload.settings)).unwrap_or_default();
    format!("{} ({})", suite.workload.kind, calls.join(", "))
}

/// The causes that a hunt would find in a recorded run. A run that was killed has none.
pub fn of_run(judgement: &Judgement) -> Vec<Cause> {
    let Judgement { judged, recorded, plan, .. } = judgement;
    let Some(record) = &recorded.record else { return Vec::new() };
    let subject = Subject::of_suite(plan.suite.clone(), "");
    let run = Violated { subject: &subject, plan, judged, record };
    let mut violated: Vec<&Check> = judged.checks.iter().filter(|check| check.is_unexpected()).collect();
    violated.sort_by_key(|check| Severity::of(check, &judged.directory));
    run.causes(&violated, 0.0).unwrap_or_default()
}

/// A run with a violation.
pub(super) struct Violated<'a> {
    pub(super) subject: &'a Subject,
    pub(super) plan: &'a Plan,
    pub(super) judged: &'a Judged,
    pub(super) record: &'a RunRecord,
}

impl Violated<'_> {
    /// The causes of these violations, of which the worst comes first. Each different message of its check is a cause, so that an
    /// accepted one hides no other.
    pub(super) fn causes(&self, violated: &[&Check], after_seconds: f64) -> Option<Vec<Cause>> {
        let severity = Severity::of(violated.first()?, &self.judged.directory);
        // A node that has ended says more about an outage than the outage does.
        let exit =
            violated.iter().find(|check| check.name == NODES_STAY_UP && severity != Severity::WrongAnswer);
        let check = *exit.or(violated.first())?;
        let Verdict::Violated(found) = &check.verdict else { return None };
        let first_exit = self.record.unexpected_exits.first().filter(|_| exit.is_some());
        let until = first_exit.map(|exit| exit.at).or(judge::first_violation(std::slice::from_ref(check)));
        let mut spans = run_files::fault_spans(self.judged);
        spans.retain(|span| span.may_have_caused(until.unwrap_or(u64::MAX)));
        let mut strikes: Vec<&CrashPointHitRecord> =
            spans.iter().filter_map(FaultSpan::crash_point).collect();
        let unready = self.record.unformed.as_ref().and_then(|unformed| Some(unformed.node?.to_string()));
        let victim = first_exit.map(|exit| exit.node.clone()).or(unready);
        // The likeliest culprit comes first: the last strike of the node that failed.
        strikes.reverse();
        strikes.sort_by_key(|strike| {
            victim.as_ref().is_some_and(|victim| strike.nodes.iter().all(|node| node.to_string() != *victim))
        });
        let last = strikes.first();
        let among =
            if strikes.len() > 1 { format!(" (one of {} strikes)", strikes.len()) } else { String::new() };
        let mut events = self.events(&spans);
        let faults = (events.len() + strikes.len()) as u64;
        if let Some(strike) = last {
            let event = traits::class_id(traits::timed_fault(strike.how), &Params::default());
            let by_clock =
                events.iter().rfind(|(other, _)| *other == event).map(|(_, words)| format!("{words}, and "));
            events.push((event, by_clock.unwrap_or_default() + &self.of_strike(strike) + &among));
        }
        events.extend(self.subject.varied_in(&self.plan.suite).map(|set| (set.clone(), format!("`{set}`"))));
        let events: BTreeMap<String, String> = events.into_iter().collect();
        let (symptom, is_telling) = match check.name.as_str() {
            name if is_value_check(name) => (WRONG_VALUE, false),
            RECOVERS if self.record.unformed.is_some() => ("never-forms", false),
            name => (name, severity == Severity::BrokenRule),
        };
        let mut cause = Cause {
            id: String::new(),
            severity,
            symptom: symptom.to_owned(),
            message: None,
            location: None,
            is_telling,
            needs: events.keys().cloned().collect(),
            events,
            faults,
            point: last.map(|strike| strike.point.clone()),
            suspects: strikes.iter().map(|strike| strike.point.clone()).collect(),
            workloads: [workload_of(&self.plan.suite, self.subject)].into(),
            count: 1,
            first_after_seconds: after_seconds,
        };
        cause.name();
        let mut causes: Vec<Cause> = Vec::new();
        for Said { symptom, message, location, is_distinctive } in self.messages(check, found) {
            let mut one = Cause {
                symptom,
                message: Some(message),
                location,
                is_telling: is_distinctive,
                ..cause.clone()
            };
            one.name();
            if causes.len() < MESSAGES_MAX && causes.iter().all(|known| known.id != one.id) {
                causes.push(one);
            }
        }
        Some(if causes.is_empty() { vec![cause] } else { causes })
    }

    /// What the store said, if this check is about that.
    fn messages(&self, check: &Check, found: &Counterexample) -> Vec<Said> {
        let Ok(dir) = RunDir::open(&self.judged.directory) else { return Vec::new() };
        let exits = &self.record.unexpected_exits;
        match check.name.as_str() {
            NODES_STAY_UP if exits.is_empty() => {
                found.evidence.iter().map(|death| Said::of_line(dir.path(), &death.what)).collect()
            }
            NODES_STAY_UP => exits.iter().map(|exit| Said::of_exit(dir.path(), exit)).collect(),
            "never" => Said::of_never_lines(&dir),
            "assertions" => Said::of_assertions(&dir),
            _ => Vec::new(),
        }
    }

    /// The event and the words of each of these faults. Of one event, the widest comes last.
    fn events(&self, spans: &[FaultSpan]) -> Vec<(String, String)> {
        let ledger =
            RunDir::open(&self.judged.directory).and_then(|dir| dir.ledger_entries()).unwrap_or_default();
        let mut events = Vec::new();
        for span in spans {
            let Some(id) = span.id else { continue };
            let settings = self.plan.fault(id).map(|fault| fault.params.clone()).unwrap_or_default();
            let used = FaultUse { fault: span.kind.clone(), weight: 1, settings };
            if nemesis::faults::strikes_at_files(&used.fault, &used.settings) {
                continue;
            }
            let nodes = ledger
                .iter()
                .find(|entry| entry.id.0 == id)
                .map_or(0, |entry| entry.target.processes().len());
            events.push((
                nodes,
                event_of(&used),
                traits::phrase(&used.fault, &used.settings) + &self.at_once(nodes),
            ));
        }
        events.sort();
        events.into_iter().map(|(_, event, words)| (event, words)).collect()
    }

    fn of_strike(&self, strike: &CrashPointHitRecord) -> String {
        let stage = match strike.stage {
            Stage::FirstStart => ", in the first start",
            Stage::Recovery => ", during a recovery",
            Stage::Run => "",
        };
        let side = if strike.how == CrashEffect::Error { "at" } else { strike.side.word() };
        format!(
            "{}{} {side} `{}`{stage}",
            strike.how.event(&strike.point),
            self.at_once(strike.nodes.len()),
            strike.point
        )
    }

    fn at_once(&self, nodes: usize) -> String {
        match nodes {
            0 | 1 => String::new(),
            _ if nodes >= self.plan.suite.system.nodes.into() => " on all nodes at once".to_owned(),
            _ => format!(" on {nodes} nodes at once"),
        }
    }
}

impl Cause {
    /// What the store said, if the finding is known by that.
    pub fn quote(&self) -> Option<&str> {
        let is_check = self.severity == Severity::BrokenRule && self.symptom == self.id;
        (self.is_telling && !is_check).then(|| self.message.as_ref().unwrap_or(&self.symptom).as_str())
    }

    /// That, with its place, as a sentence.
    pub fn said(&self) -> Option<String> {
        let place = self.location.as_ref().map(|location| format!(" ({location})")).unwrap_or_default();
        Some(visible(&format!("The store said: {}{place}", report::cut::lines(self.quote()?))).into_owned())
    }

    /// The real events in one sentence.
    pub fn sentence(&self) -> String {
        let words: Vec<&str> = self.events.values().map(String::as_str).collect();
        let sentence = match words[..] {
            [] => "No fault was needed.".to_owned(),
            [only] => format!("It came after {only}, with no other kind of fault."),
            _ => format!("It came after: {}. Not all of them may be needed.", words.join("; ")),
        };
        visible(&sentence).into_owned()
    }
}
