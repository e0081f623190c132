//! The one answer to "what did this run test?": which faults took effect, what each check has judged, and what was left out and why.
//!
//! Invariant: it comes from the files of the run alone. A pass counts toward a claim only if [`Exercised::covers`] what the claim requires.

mod clients;
pub(crate) mod faults;
mod feature;
mod omission;
mod required;
mod situation;
mod stalls;
mod success;
pub(crate) mod unchecked;
pub(crate) mod vacuity;

use std::collections::{BTreeMap, BTreeSet};

use checker::history::visible;
use checker::verdict::counted;
pub use clients::ClientAnswers;
pub use feature::Feature;
pub use omission::{Item, Omission};
pub use required::{Covered, Required};
use rundir::plan::Plan;
use rundir::{FaultOutcome, FaultSpan, Nanos, without_numbers};
use serde::{Deserialize, Serialize, Serializer};
use stalls::SymbolLevel;
use stores::system::NodeId;
pub(crate) use success::disturbances;
pub use success::{CallSuccess, FailingCalls};
use suite::NotTested;

use super::audit::AuditCoverage;
use super::evidence::RecordedRun;
use super::judged::{Check, FaultCounts};
use super::{Exceptions, LeakCheck, measures};

/// How many reasons for skipped faults the line names, and how many characters of each.
const REASONS_MAX: usize = 2;
const REASON_LENGTH_MAX: usize = 120;

/// What happened to the store in one run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Exercised {
    /// How often another node took the lead, from the first fault on. `None` if the run does not show it.
    pub leader_changes: Option<u64>,
    /// How often a node was started again. `None` if the run does not show it.
    pub restarts: Option<u64>,
    /// How many faults of each kind were installed, and had an effect.
    pub struck: BTreeMap<String, u64>,
    /// When a fault of each class first took effect. That tells the actions of a store apart, which are all of one kind.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub classes: BTreeMap<String, Nanos>,
    /// The names of the steps that have added writes or paused them, and have done so in full at least once.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub writes: BTreeSet<String>,
    /// The faults that were skipped, the most frequent reason first.
    pub skipped: Vec<Skipped>,
    /// How many processes crashed while their nodes went on, without a fault to explain it.
    pub crashes: u64,
    /// The remarks on exits, crashes and alarming log lines that violate no check.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub crash_notes: Vec<String>,
    /// The nodes that served nothing after the healing.
    pub silent: Vec<String>,
    /// The assertions of the store that want to be reached, and whether they were.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub assertions: BTreeMap<String, bool>,
    /// Lines of the logs that look like trouble, although no fault explains them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub logged: Vec<String>,
    /// The exceptions in the logs, which a hunt compares between its runs.
    #[serde(skip_serializing_if = "Exceptions::is_empty")]
    pub exceptions: Exceptions,
    /// How often a fault was injected at each crash point that a node has passed.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub crash_points: BTreeMap<String, u64>,
    /// What the program has revealed about the functions in which threads were stalled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub symbol_level: Option<SymbolLevel>,
    /// The moments that happened.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub moments: BTreeSet<String>,
    /// The checks that have a verdict, and whether each had anything to examine.
    pub checks: BTreeMap<String, bool>,
    /// The answers that the checks of the history have judged, with their nodes and keys. [`Self::audit`] has those of the audit.
    pub clients: ClientAnswers,
    /// How many calls of each function have succeeded.
    #[serde(skip_serializing_if = "CallSuccess::is_empty")]
    pub call_success: CallSuccess,
    /// The nodes whose stored data a fault has damaged.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub damaged: Vec<NodeId>,
    /// Why the disk faults had no data to reach, with what to do. Such a run is vacuous.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unreached_data: Option<String>,
    /// All that the suite or the store file asks for, and this run has not tested.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub omissions: Vec<Omission>,
    /// For readers of the JSON: the crash point or the moment that a kept suite aims at, if the run never reached it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unreached: Option<String>,
    /// `None` if no node ran through enough cycles of one fault.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leaks: Option<LeakCheck>,
    /// `None` if the suite has no audit, or the run did not come to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audit: Option<AuditCoverage>,
}

/// Faults of one kind that were skipped for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Skipped {
    pub fault: String,
    /// The reason of the first such fault. The others may name other nodes.
    pub why: String,
    pub count: u64,
}

impl Exercised {
    pub(super) fn new(plan: &Plan, recorded: &RecordedRun, checks: &[Check]) -> Self {
        let mut struck = BTreeMap::new();
        for fault in &recorded.faults.injected {
            *struck.entry(fault.clone()).or_default() += 1;
        }
        let deaths = recorded.record.iter().flat_map(|record| &record.deaths);
        let silent = recorded.record.iter().flat_map(|record| &record.silent);
        let aim = faults::missed_aim(plan, recorded);
        let unreached = match aim.as_ref().map(|aim| &aim.reason) {
            Some(NotTested::NotReached { what }) if plan.demands.is_kept_suite => Some(what.clone()),
            _ => None,
        };
        Self {
            crashes: deaths.filter(|death| death.is_crash && !death.is_excused).count() as u64,
            silent: silent.map(|silent| silent.node.to_string()).collect(),
            leader_changes: measures::leader_changes(recorded),
            restarts: recorded.record.as_ref().and_then(|record| record.restarts),
            struck,
            writes: faults::complete_writes(recorded),
            skipped: skipped(&recorded.faults.spans),
            assertions: recorded.assertions.reached.clone(),
            leaks: recorded.leaks.clone(),
            classes: faults::classes(plan, recorded),
            crash_points: recorded.record.as_ref().map(faults::crash_points).unwrap_or_default(),
            moments: recorded.record.iter().flat_map(|record| record.moments.keys().cloned()).collect(),
            symbol_level: recorded.record.as_ref().and_then(SymbolLevel::from_run),
            checks: required::judged_checks(&plan.suite, checks).collect(),
            clients: ClientAnswers::new(recorded),
            call_success: CallSuccess::from_run(&plan.suite, recorded),
            damaged: recorded.record.as_ref().map(|record| record.damaged.clone()).unwrap_or_default(),
            omissions: (aim.into_iter().chain(faults::without_effect(plan, recorded)))
                .chain(situation::omission(&plan.suite, recorded))
                .collect(),
            unreached,
            unreached_data: vacuity::unreached_data(recorded),
            ..Self::default()
        }
    }

    /// Adds what no check has judged, and returns the remarks on that.
    pub(super) fn add_unchecked(&mut self, omissions: Vec<Omission>) -> Vec<String> {
        let remarks = omissions.iter().map(Omission::to_string).collect();
        self.omissions.extend(omissions);
        remarks
    }

    /// The parts of the run that no check has judged.
    pub fn unchecked(&self) -> impl DoubleEndedIterator<Item = &Omission> {
        self.omissions.iter().filter(|omission| {
            omission.item != Item::Run && matches!(omission.reason, NotTested::Undecided { .. })
        })
    }

    /// Writes the fields, and the sentences of [`Self::unchecked`] for readers of the JSON.
    pub(crate) fn serialize_with_unchecked<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct WithSentences<'a> {
            #[serde(flatten)]
            fields: &'a Exercised,
            #[serde(skip_serializing_if = "Vec::is_empty")]
            unchecked: Vec<String>,
        }
        WithSentences { fields: self, unchecked: self.unchecked().map(Omission::to_string).collect() }
            .serialize(serializer)
    }

    /// The crash point or the moment that the suite aims at, if the run has injected nothing there.
    pub fn missed_aim(&self) -> Option<&Omission> {
        self.omissions.iter().find(|omission| matches!(omission.item, Item::CrashPoint(_) | Item::Moment(_)))
    }

    /// The counts that are not zero, for a list of runs, which shows no remarks of a pass: "9 faults, 1 skipped, 3 leader changes".
    pub fn brief(&self, counts: FaultCounts) -> String {
        let mut parts = vec![counted(counts.installed, "faults")];
        if counts.skipped > 0 {
            parts.push(format!("{} skipped", counts.skipped));
        }
        let events = [
            (self.leader_changes, "leader changes"),
            (self.restarts, "restarts"),
            (Some(self.crashes), "crashed child processes"),
            (Some(self.logged.len() as u64), "suspicious log lines"),
            (self.leaks.as_ref().map(|leaks| leaks.found.len() as u64), "possible leaks"),
        ];
        for (count, what) in events {
            if let Some(count @ 1..) = count {
                parts.push(counted(count, what));
            }
        }
        parts.extend(self.silent.iter().map(|node| format!("{node} serves nothing")));
        if self.unchecked().next().is_some() {
            parts.push("not all was checked".to_owned());
        }
        parts.join(", ")
    }

    /// One line for people: "9 faults installed (kill 4, pause 5), 1 skipped (kill: no leader is known); 3 leader changes, 4 restarts".
    pub fn line(&self, counts: FaultCounts) -> String {
        let within = |parts: Vec<String>| {
            if parts.is_empty() { String::new() } else { format!(" ({})", parts.join(", ")) }
        };
        let kinds = self.struck.iter().map(|(fault, count)| match self.struck.len() {
            1 => fault.clone(),
            _ => format!("{fault} {count}"),
        });
        let mut faults =
            vec![format!("{} installed{}", counted(counts.installed, "faults"), within(kinds.collect()))];
        let mut reasons = Vec::new();
        for skipped in self.skipped.iter().take(REASONS_MAX) {
            reasons.push(format!("{}: {}", skipped.fault, short(&skipped.why)));
        }
        if self.skipped.len() > REASONS_MAX {
            reasons.push("more in faults.jsonl".to_owned());
        }
        for (count, what) in [
            (counts.skipped, format!("skipped{}", within(reasons))),
            (counts.indeterminate, "indeterminate".to_owned()),
            (counts.idle, "without any effect".to_owned()),
        ] {
            if count > 0 {
                faults.push(format!("{count} {what}"));
            }
        }
        let leaders = self
            .leader_changes
            .map_or("leaders not visible".to_owned(), |count| counted(count, "leader changes"));
        let restarts = self.restarts.map(|count| format!(", {}", counted(count, "restarts")));
        format!("{}; {leaders}{}", faults.join(", "), restarts.unwrap_or_default())
    }
}

/// A reason in few words, and safe for a terminal.
fn short(why: &str) -> String {
    let end = why.floor_char_boundary(REASON_LENGTH_MAX);
    let ellipsis = if end < why.len() { "..." } else { "" };
    format!("{}{ellipsis}", visible(&why[..end]))
}

fn skipped(spans: &[FaultSpan]) -> Vec<Skipped> {
    let mut groups: BTreeMap<(&str, String), Skipped> = BTreeMap::new();
    for span in spans {
        if let FaultOutcome::Skipped { why } = &span.outcome {
            let first = || Skipped { fault: span.kind.clone(), why: why.clone(), count: 0 };
            groups.entry((&span.kind, without_numbers(why))).or_insert_with(first).count += 1;
        }
    }
    let mut groups: Vec<Skipped> = groups.into_values().collect();
    groups.sort_by_key(|group| std::cmp::Reverse(group.count));
    groups
}
