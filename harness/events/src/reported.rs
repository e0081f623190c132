//! What the nodes of a run have reported in their logs and their status: the lines of `events.jsonl`.
//!
//! Invariant: this is a stored format. The reports of one node are in the order in which they were read.

use checker::trace::{ConfigState, SnapshotState};
use serde::{Deserialize, Serialize};
use stores::logs::{LineMatch, LogEvent, LoggedEvent};
use stores::system::{NodeId, Role, View};
use stores::view::ViewField;

use crate::{EventKind, Happening, Nanos, NodeEvent, Source};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// When the harness read it. It has happened before that.
    pub t: Nanos,
    pub node: NodeId,
    /// Two reports with the same life are of one process, which has forgotten nothing between them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub life: Option<(u64, u64)>,
    #[serde(flatten)]
    pub what: Reported,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reported {
    Line(LogLine),
    /// A view that differs from the one before, or confirms it for the first time.
    Status(Status),
    /// The node has exited, in this way.
    Exit(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogLine {
    pub finding: LineMatch,
    /// Only the lines of one file are in order.
    pub file: u64,
    /// Whether a fault gave the node a reason to give up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_excused: bool,
    /// The line, or its beginning.
    pub text: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Status {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<Role>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<String>,
    /// Whether the harness waited for the commands that supply it. Otherwise their answers may be older than `life`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_fresh: bool,
}

/// The file of a run that lists the sources which delivered anything, one [`UsedSource`] on each line. Older runs have none.
pub const USED_SOURCES: &str = "sources.jsonl";

/// A source of reports that has delivered something at a node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct UsedSource {
    pub node: NodeId,
    pub source: ReportSource,
}

/// A part of the logs or of the status.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReportSource {
    /// The standard output or error.
    Output,
    /// This pattern of `files` under `logs`.
    LogFile(String),
    /// A number of a view, by its key under `status`.
    Field(String),
    /// The node has named its shard.
    Group,
    /// The node has said that it leads.
    Leader,
}

/// A number that the `status` of a store file can name.
pub struct StatusNumber {
    pub field: ViewField,
    /// Its key in the store file.
    pub key: &'static str,
    pub of_view: fn(&View) -> Option<u64>,
}

pub const STATUS_NUMBERS: [StatusNumber; 5] = [
    StatusNumber { field: ViewField::Term, key: "term", of_view: |view| view.term },
    StatusNumber { field: ViewField::CommitIndex, key: "commit", of_view: |view| view.commit_index },
    StatusNumber { field: ViewField::LastApplied, key: "applied", of_view: |view| view.last_applied },
    StatusNumber { field: ViewField::LastLogIndex, key: "last-index", of_view: |view| view.last_log_index },
    StatusNumber { field: ViewField::SnapshotIndex, key: "snapshot", of_view: |view| view.snapshot_index },
];

impl Report {
    /// The event of a line, with the line.
    pub fn logged(&self) -> Option<(&LoggedEvent, &LogLine)> {
        match &self.what {
            Reported::Line(line @ LogLine { finding: LineMatch::Event(event), .. }) => Some((event, line)),
            _ => None,
        }
    }

    /// The event of a line under its name in the store file, such as `install`, if no [`EventKind`] has that name. Only conditions
    /// look at it.
    pub fn named_event(&self) -> Option<NodeEvent> {
        let (event, line) = self.logged()?;
        if event.set != 0 || EventKind::named(event.ev.name()).is_some() {
            return None;
        }
        let mut made = NodeEvent::new(self.t, self.node, Source::Log, Happening::Unknown);
        let details = serde_json::json!({
            "logged": event.ev.name(), "term": event.term, "index": event.index, "to": event.to, "from": event.from, "text": line.text,
        });
        for (name, value) in details.as_object()?.iter().filter(|(_, value)| !value.is_null()) {
            made.details.insert(name.clone(), value.clone());
        }
        Some(made)
    }

    /// The event of a line that the store itself has printed, and no other program of its node.
    pub fn event(&self) -> Option<NodeEvent> {
        let (event, line) = self.logged().filter(|(event, _)| event.set == 0)?;
        let index = event.index.unwrap_or(0);
        let role = |role| Happening::Role { role, votes: Vec::new() };
        let (what, state) = match event.ev {
            LogEvent::Leader => (role(Role::Leader), None),
            LogEvent::Follower => (role(Role::Follower), None),
            LogEvent::Candidate => (role(Role::Candidate), None),
            LogEvent::Vote | LogEvent::SavedVote => {
                // The store's own name for a node means nothing here, unless it is ours.
                let to = event.to.as_deref().and_then(|to| to.trim_start_matches('n').parse().ok());
                (Happening::Vote { to: NodeId(to.unwrap_or(0)) }, None)
            }
            LogEvent::Transfer => (Happening::Transfer { is_ordered: true }, Some("told")),
            LogEvent::Commit => (Happening::Commit { index, entry_term: 0, acks: Vec::new() }, None),
            LogEvent::Truncate => (Happening::Truncate { from: index }, None),
            LogEvent::Config => (Happening::Config(ConfigState::Append), Some("append")),
            LogEvent::Snapshot => (Happening::Snapshot { state: SnapshotState::Taken, index }, Some("taken")),
            LogEvent::Install => {
                (Happening::Snapshot { state: SnapshotState::Installed, index }, Some("installed"))
            }
            LogEvent::GotVote => return None,
            other => (Happening::Plain(other.kind()), None),
        };
        let mut made = NodeEvent { term: event.term, ..NodeEvent::new(self.t, self.node, Source::Log, what) };
        let index_name = if event.ev.kind() == EventKind::Truncate { "from" } else { "index" };
        let texts = [("state", state), ("to", event.to.as_deref()), ("text", Some(&line.text))];
        made.details
            .extend(texts.into_iter().filter_map(|(name, text)| Some((name.to_owned(), text?.into()))));
        made.details.extend(event.index.map(|index| (index_name.to_owned(), index.into())));
        Some(made)
    }
}
