//! What a finding has in common with others of the same bug: its weight, its symptom, and the real events before it.
//!
//! Invariant: only the files of the run count. A fault that was skipped, had no effect, or came after the violation is no event.

use std::collections::{BTreeMap, BTreeSet};

use checker::history::visible;
use checker::params::Param;
use checker::verdict::{Counterexample, Verdict};
use judge::{Check, Judged, NODES_STAY_UP, RECOVERS};
use nemesis::target::Effect;
use records::plan::Plan;
use records::rundir::RunDir;
use records::{Blow, FaultEvent, RunRecord, Stage, StrikeRecord, last_words, without_numbers};
use serde::{Deserialize, Serialize};
use suite::{EvidenceSource, FaultUse, Suite};

use super::run_files;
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
const SYMPTOM_LENGTH_MAX: usize = 160;
/// Stands in an id for the events of a finding that needs none.
pub(super) const NO_FAULT: &str = "no-fault";

/// The real events that several faults stand for. Every other fault, and each action, is an event of its own name.
const EVENTS: [(&str, &str, &[&str]); 9] = [
    ("kill", "a kill", &["kill", "stop", "rolling-restart"]),
    ("power-failure", "a power failure", &["power-failure"]),
    ("disk-error", "a failing disk", &["disk-error", "disk-full"]),
    ("slow-disk", "a slow disk", &["disk-slow"]),
    ("pause", "a pause", &["pause", "starve"]),
    ("network", "a bad network", &["partition", "network", "flap", "connections", "messages"]),
    ("clock", "a wrong clock", &["clock"]),
    ("members", "a change of members", &["change-members", "remove-member", "add-member"]),
    ("upgrade", "an upgrade", &["upgrade"]),
];

/// How bad a finding is. The worst comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Weight {
    WrongAnswer,
    ClusterDown,
    NodeDown,
    /// The nodes broke a rule of their protocol, and no client has noticed.
    BrokenRule,
}

impl Weight {
    pub fn text(self) -> &'static str {
        match self {
            Weight::WrongAnswer => "A wrong answer or a lost write",
            Weight::ClusterDown => "The cluster stays down",
            Weight::NodeDown => "A node ends, or cannot start",
            Weight::BrokenRule => "A rule is broken inside the store",
        }
    }
}

/// The cause of one finding, or of the group that it is the example of.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Cause {
    /// The name of the group, for the file of accepted findings.
    pub id: String,
    pub weight: Weight,
    /// The kind of violation, or the last words of a node without their numbers.
    pub symptom: String,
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
    let text = |name| nemesis::settings::text(&used.settings, name).unwrap_or_default();
    let fault = match used.fault.as_str() {
        "action" => return text("name").to_owned(),
        "crash-at" => {
            fault_of(Blow::ALL.into_iter().find(|blow| blow.word() == text("how")).unwrap_or(Blow::Kill))
        }
        fault => fault,
    };
    event_named(fault).to_owned()
}

fn event_named(fault: &str) -> &str {
    EVENTS.iter().find(|(.., faults)| faults.contains(&fault)).map_or(fault, |(event, ..)| event)
}

/// The faults that make a real event.
pub(super) fn faults_of(event: &str) -> Vec<String> {
    let known = EVENTS.iter().find(|(name, ..)| *name == event);
    known.map_or_else(
        || vec![event.to_owned()],
        |(.., faults)| faults.iter().map(|fault| (*fault).to_owned()).collect(),
    )
}

/// The fault that does by the clock what this blow does at a point.
pub(super) fn fault_of(blow: Blow) -> &'static str {
    match blow {
        Blow::Kill => "kill",
        Blow::PowerFailure => "power-failure",
        Blow::Error => "disk-error",
        Blow::Hold => "disk-slow",
    }
}

/// The workload with its calls: "register (read, write)".
pub(super) fn workload_of(suite: &Suite, subject: &Subject) -> String {
    let entry = subject.store.vocabulary.workload(&suite.workload.kind);
    let calls = entry.map(|entry| (entry.functions)(&suite.workload.settings)).unwrap_or_default();
    format!("{} ({})", suite.workload.kind, calls.join(", "))
}

/// A run with a violation.
pub(super) struct Violated<'a> {
    pub(super) subject: &'a Subject,
    pub(super) plan: &'a Plan,
    pub(super) judged: &'a Judged,
    pub(super) record: &'a RunRecord,
}

impl Violated<'_> {
    pub(super) fn weight(&self, check: &Check) -> Weight {
        let evidence = self.subject.store.vocabulary.check(&check.name).map(|entry| &entry.evidence);
        let ended = BTreeSet::from_iter(self.record.unexpected_exits.iter().map(|exit| &exit.node));
        match (check.name.as_str(), evidence) {
            (RECOVERS, _) => Weight::ClusterDown,
            (NODES_STAY_UP, _) if ended.len() * 2 > self.plan.suite.system.nodes.into() => {
                Weight::ClusterDown
            }
            (NODES_STAY_UP, _) => Weight::NodeDown,
            (_, Some(EvidenceSource::Trace(_) | EvidenceSource::Reports(_))) => Weight::BrokenRule,
            _ => Weight::WrongAnswer,
        }
    }

    /// The cause of these violations, of which the worst comes first.
    pub(super) fn cause(&self, violated: &[&Check], after_seconds: f64) -> Option<Cause> {
        let weight = self.weight(violated.first()?);
        // A node that has ended says more about an outage than the outage does.
        let exit = violated.iter().find(|check| check.name == NODES_STAY_UP && weight != Weight::WrongAnswer);
        let check = *exit.or(violated.first())?;
        let Verdict::Violated(found) = &check.verdict else { return None };
        let first_exit = self.record.unexpected_exits.first().filter(|_| exit.is_some());
        let until = first_exit.map(|exit| exit.at).or(judge::first_violation(std::slice::from_ref(check)));
        let mut strikes: Vec<&StrikeRecord> = self
            .record
            .strikes
            .iter()
            .filter(|strike| until.is_none_or(|until| strike.at <= until))
            .collect();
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
        let mut events = self.events(until.unwrap_or(u64::MAX));
        let faults = (events.len() + strikes.len()) as u64;
        if let Some(strike) = last {
            let event = event_named(fault_of(strike.how)).to_owned();
            let by_clock =
                events.iter().rfind(|(other, _)| *other == event).map(|(_, words)| format!("{words}, and "));
            events.push((event, by_clock.unwrap_or_default() + &self.of_strike(strike) + &among));
        }
        events.extend(self.subject.varied_in(&self.plan.suite).map(|set| (set.clone(), format!("`{set}`"))));
        let events: BTreeMap<String, String> = events.into_iter().collect();
        let (symptom, is_telling) = match first_exit {
            Some(exit) => (plain(exit.words.as_deref().unwrap_or(&exit.status)), exit.words.is_some()),
            None => self.symptom(check, found, weight),
        };
        let mut cause = Cause {
            id: String::new(),
            weight,
            symptom,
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
        Some(cause)
    }

    fn symptom(&self, check: &Check, found: &Counterexample, weight: Weight) -> (String, bool) {
        match check.name.as_str() {
            name if VALUE_CHECKS.contains(&name) => ("wrong-value".to_owned(), false),
            RECOVERS if self.record.unformed.is_some() => ("never-forms".to_owned(), false),
            "assertions" => (plain(&found.summary), true),
            "never" | NODES_STAY_UP => (plain(found.evidence.first().map_or("", |first| &first.what)), true),
            name => (name.to_owned(), weight == Weight::BrokenRule),
        }
    }

    /// The event and the words of each fault that struck until then. Of one event, the widest comes last.
    fn events(&self, until: u64) -> Vec<(String, String)> {
        let lines = run_files::fault_lines(self.judged);
        let ledger =
            RunDir::open(&self.judged.directory).and_then(|dir| dir.ledger_entries()).unwrap_or_default();
        let is_idle = |id| {
            lines.iter().any(|line| {
                line.id == id && matches!(line.event, FaultEvent::Undone { effect: Effect::None(_), .. })
            })
        };
        let mut events = Vec::new();
        for line in &lines {
            let began = match line.event {
                FaultEvent::Installed { requested, .. } => requested,
                FaultEvent::Indeterminate { .. } => line.t,
                _ => continue,
            };
            let settings = self.plan.fault(line.id).map(|fault| fault.params.clone()).unwrap_or_default();
            let used = FaultUse { fault: line.fault.clone(), weight: 1, settings };
            if began > until
                || is_idle(line.id)
                || nemesis::faults::strikes_at_files(&used.fault, &used.settings)
            {
                continue;
            }
            let nodes = ledger
                .iter()
                .find(|entry| entry.id.0 == line.id)
                .map_or(0, |entry| entry.target.processes().len());
            events.push((nodes, event_of(&used), in_words(&used) + &self.at_once(nodes)));
        }
        events.sort();
        events.into_iter().map(|(_, event, words)| (event, words)).collect()
    }

    fn of_strike(&self, strike: &StrikeRecord) -> String {
        let stage = match strike.stage {
            Stage::FirstStart => ", in the first start",
            Stage::Recovery => ", during a recovery",
            Stage::Run => "",
        };
        let side = if strike.how == Blow::Error { "at" } else { strike.side.word() };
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

fn in_words(used: &FaultUse) -> String {
    let event = event_of(used);
    match (used.fault.as_str(), used.settings.0.get("on")) {
        ("disk-error", Some(Param::Text(operation))) => format!("a failed {operation}"),
        ("disk-full", _) => "a full or read-only disk".to_owned(),
        ("partition", _) => "a partition".to_owned(),
        _ => EVENTS
            .iter()
            .find(|(name, ..)| *name == event)
            .map_or(format!("`{event}`"), |(_, words, _)| (*words).to_owned()),
    }
}

/// A line without what differs between runs: numbers, folders, quoted data, and the time at its start.
pub(super) fn plain(line: &str) -> String {
    let word = |word: &str| match word.split_once('/').zip(word.rsplit_once('/')) {
        Some(((before, _), (_, name))) if !before.ends_with(char::is_alphanumeric) => {
            format!("{before}{name}")
        }
        _ => word.to_owned(),
    };
    let words = last_words::without_date(line).split_whitespace().map(|one| without_numbers(&word(one)));
    let text = words.collect::<Vec<_>>().join(" ");
    let text = before_data(&text);
    let text = text.trim_start_matches(|c: char| !c.is_alphabetic());
    let text = text.strip_prefix("Caused by: ").unwrap_or(text);
    visible(&text[..text.floor_char_boundary(SYMPTOM_LENGTH_MAX)]).into_owned()
}

/// The text before a closing quotation of data, such as the damaged line of a file. Data has numbers, or goes on in the next line.
fn before_data(text: &str) -> &str {
    const WORDS_MIN: usize = 4;
    let Some((before, quoted)) = text.split_once(" \"") else { return text };
    let is_data = match quoted.split_once('"') {
        None => true,
        Some((data, after)) => {
            after.len() <= 1 && (data.matches('#').count() >= 3 || !data.contains(char::is_alphabetic))
        }
    };
    let is_telling = before.split(' ').filter(|word| word.contains(char::is_alphabetic)).count() >= WORDS_MIN;
    if is_data && is_telling { before } else { text }
}

impl Cause {
    /// Gives it the id of its symptom and its needs.
    pub(super) fn name(&mut self) {
        const WORDS_MAX: usize = 10;
        let slug = |text: &str| {
            let words = text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
            words.take(WORDS_MAX).collect::<Vec<_>>().join("-").to_lowercase()
        };
        let needs = match (self.is_telling, self.needs.is_empty()) {
            (true, _) => Vec::new(),
            (false, true) => vec![NO_FAULT.to_owned()],
            (false, false) => self.needs.iter().map(|event| slug(event)).collect(),
        };
        let symptom =
            Some(slug(&self.symptom)).filter(|slug| !slug.is_empty()).unwrap_or_else(|| "ended".to_owned());
        self.id = [vec![symptom], needs].concat().join("+");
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

#[cfg(test)]
mod tests {
    #[test]
    fn last_words_are_the_same_in_every_run() {
        for (line, plain) in [
            (
                "2026-01-02 10:11:12.5 FATAL cannot open /tmp/run-7/n2/data/log.1a: EOF",
                "FATAL cannot open log.#: EOF",
            ),
            (
                "Caused by: java.io.IOException: read/write of '/a/b' failed",
                "java.io.IOException: read/write of 'b' failed",
            ),
            (
                "7:M 27 Dec 2026 11:20:25.1 # corrupted cluster config file \"vars epoch 6",
                "corrupted cluster config file",
            ),
            ("corrupted cluster config file \"63ab 10.0.0.3:6379 master\".", "corrupted cluster config file"),
            ("unwrap on an error: \"index 7 is gone\"", "unwrap on an error: \"index # is gone\""),
        ] {
            assert_eq!(super::plain(line), plain);
        }
    }
}
