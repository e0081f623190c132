//! The claims of a suite beside its checks: progress in time, a cost, an event.
//!
//! Invariant: a claim of progress states its bound, a claim of cost names the cell that it is compared with, and a claim
//! of an event names one that the traces of nodes hold; nothing here is judged from what steps or faults were meant to
//! do. Deliberately absent: the judging, see the crate `judge`.

use events::{EventKind, EventKinds};
use serde::{Deserialize, Serialize};

/// One claim. All of them presuppose that no check is violated.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Claim {
    /// Progress is never missing for longer than the bound.
    Live(Liveness),
    /// Progress is missing for at least the bound.
    Stalls(Liveness),
    /// A measure is worse, or not worse, than in another cell of the same run.
    Degrades(Degrades),
    /// An event of the nodes happened, or did not.
    Behaviour(Behaviour),
}

/// Progress, and how long one may wait for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Liveness {
    pub of: ProgressKind,
    /// The bound, above 0.
    pub bound_ns: u64,
    /// The part of the run that is looked at.
    #[serde(flatten)]
    pub part: RunSection,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProgressKind {
    /// A write was acknowledged.
    Writes,
    /// A read was answered.
    Reads,
    /// A node was elected.
    Elections,
}

/// A part of a run, between two labelled steps. Without a label: from the first fault or step, and until healing begins.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct RunSection {
    /// From the end of the step with this label.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    /// Until the begin of the step with this label.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<String>,
}

/// How a measure compares with that of another cell.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Degrades {
    /// The measure: `latency`.
    pub measure: String,
    /// Which number of it: `p99`.
    pub aggregate: String,
    /// Of which node, where a measure is one of nodes; the most of any if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The cell that it is compared with.
    pub control: String,
    /// How much worse it is, as a factor: 2 is twice the time, or half the throughput.
    pub factor: Factor,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Factor {
    AtLeast(f64),
    AtMost(f64),
}

/// An event of the nodes, and whether it has to happen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Behaviour {
    pub when: When,
    pub event: ClaimedEvent,
    /// Of this node only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// In this term only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    /// The part of the run that is looked at.
    #[serde(flatten)]
    pub part: RunSection,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum When {
    Occurs,
    Never,
}

/// The events that a claim can name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClaimedEvent {
    Elected,
    /// A node asks for votes.
    Campaigns,
    /// A node asks whether it could win an election.
    AsksPreVote,
    /// A node that led, or stood for election, follows.
    Follows,
    /// A node gives a vote to another.
    Votes,
    /// A node removes entries from the end of its log.
    Truncates,
    /// A node takes a snapshot of its own state.
    TakesSnapshot,
    /// A node installs a snapshot of its leader.
    InstallsSnapshot,
    /// A node starts again with what it had.
    Restarts,
    /// A leader commits an entry of an earlier term by an entry of that term.
    CommitsOldTerm,
    /// A node exits although no fault killed it.
    Exits,
}

impl ClaimedEvent {
    /// All of them, with their names in suite files.
    pub const ALL: [(&'static str, ClaimedEvent); 11] = [
        ("elected", ClaimedEvent::Elected),
        ("campaigns", ClaimedEvent::Campaigns),
        ("asks-pre-vote", ClaimedEvent::AsksPreVote),
        ("follows", ClaimedEvent::Follows),
        ("votes", ClaimedEvent::Votes),
        ("truncates", ClaimedEvent::Truncates),
        ("takes-snapshot", ClaimedEvent::TakesSnapshot),
        ("installs-snapshot", ClaimedEvent::InstallsSnapshot),
        ("restarts", ClaimedEvent::Restarts),
        ("commits-old-term", ClaimedEvent::CommitsOldTerm),
        ("exits", ClaimedEvent::Exits),
    ];

    /// The events that a trace must hold to decide it.
    pub fn needs(self) -> EventKinds {
        EventKinds::of(match self {
            Self::Elected | Self::Campaigns | Self::AsksPreVote => &[EventKind::Role],
            Self::Follows => &[EventKind::Boot, EventKind::Role],
            Self::Votes => &[EventKind::Vote],
            Self::Truncates => &[EventKind::Truncate],
            Self::TakesSnapshot | Self::InstallsSnapshot => &[EventKind::Snapshot],
            Self::Restarts => &[EventKind::Boot],
            Self::CommitsOldTerm => &[EventKind::Commit],
            Self::Exits => &[],
        })
    }

    /// The name of the event in suite files.
    pub fn name(self) -> &'static str {
        Self::ALL.iter().find(|(_, event)| *event == self).map_or("", |(name, _)| name)
    }
}

impl ProgressKind {
    /// All kinds, with their names in suite files.
    pub const ALL: [(&'static str, ProgressKind); 3] = [
        ("writes", ProgressKind::Writes),
        ("reads", ProgressKind::Reads),
        ("elections", ProgressKind::Elections),
    ];

    /// The name of this kind of progress in suite files.
    pub fn name(self) -> &'static str {
        Self::ALL.iter().find(|(_, progress)| *progress == self).map_or("", |(name, _)| name)
    }
}

impl Claim {
    /// The key of the claim in suite files, which is also the name of its verdict.
    pub fn name(&self) -> &'static str {
        match self {
            Claim::Live(_) => "live",
            Claim::Stalls(_) => "stalls",
            Claim::Degrades(_) => "degrades",
            Claim::Behaviour(_) => "behaviour",
        }
    }

    /// The claim in words: "stalls (no writes for 2s)".
    pub fn words(&self) -> String {
        let time = super::duration_text;
        match self {
            Claim::Live(claim) => format!("live ({} within {})", claim.of.name(), time(claim.bound_ns)),
            Claim::Stalls(claim) => format!("stalls (no {} for {})", claim.of.name(), time(claim.bound_ns)),
            Claim::Degrades(claim) => {
                let (how, factor) = match claim.factor {
                    Factor::AtLeast(factor) => ("at least", factor),
                    Factor::AtMost(factor) => ("at most", factor),
                };
                let measured = claim.measured();
                let control = &claim.control;
                format!("{measured} {how} {factor} times worse than in {control}")
            }
            Claim::Behaviour(claim) => claim.words(),
        }
    }
}

impl Degrades {
    /// The name of the measure: `latency.p99`, `memory.max of n1`.
    pub fn measured(&self) -> String {
        let node = self.node.as_ref().map_or_else(String::new, |node| format!(" of {node}"));
        format!("{}.{}{node}", self.measure, self.aggregate)
    }
}

impl Behaviour {
    fn words(&self) -> String {
        let who = self.node.as_deref().unwrap_or("a node");
        let event = self.event.name();
        let term = self.term.map_or_else(String::new, |term| format!(" in term {term}"));
        match self.when {
            When::Occurs => format!("{who}: {event}{term}"),
            When::Never => format!("{who}: never {event}{term}"),
        }
    }
}
