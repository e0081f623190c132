//! An event at a node, from any source.

use checker::trace::{
    ConfigState, SnapshotState, Span, Trace, TraceEvent, TraceEventKind, TracedNode, TracedRole,
};
use serde_json::{Map, Value as Json};
use stores::system::{NodeId, Role};

use crate::{EventKind, Nanos};

/// One event. While a run goes on, `N` is the host of a node. In a recorded run it is the number of a node in the trace.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeEvent<N = NodeId> {
    /// When it happened. Only a trace records that; for other sources this is when the harness saw it.
    pub at: Nanos,
    pub node: N,
    pub group: Group,
    pub source: Source,
    /// The term of the node after the event, if the source reports it.
    pub term: Option<u64>,
    pub what: Happening<N>,
    /// All fields of its line in a trace, if a condition may ask for them.
    pub(crate) details: Map<String, Json>,
}

/// The nodes that have one leader among them, such as a shard. The default is the whole cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Group(pub u16);

/// The source of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    Trace,
    /// Two views of the node differ.
    View,
    /// The kernel.
    Process,
    /// The node's standard output or error.
    Log,
}

/// What has happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Happening<N = NodeId> {
    /// The node is up. `count` is the number of starts on its data directory.
    Boot {
        count: Option<u64>,
    },
    /// A leader may name those who voted for it.
    Role {
        role: Role,
        votes: Vec<N>,
    },
    Vote {
        to: N,
    },
    Truncate {
        from: u64,
    },
    /// A leader names the nodes that it has counted.
    Commit {
        index: u64,
        entry_term: u64,
        acks: Vec<N>,
    },
    /// `is_ordered`: the successor was just told to stand for election.
    Transfer {
        is_ordered: bool,
    },
    Config(ConfigState),
    Snapshot {
        state: SnapshotState,
        index: u64,
    },
    Exit {
        status: String,
    },
    Line(String),
    /// An event of which only the kind matters here, such as a new term.
    Plain(EventKind),
    /// A line of a trace that this release does not know.
    Unknown,
}

impl<N> NodeEvent<N> {
    /// An event of the whole cluster's group, without a term.
    pub fn new(at: Nanos, node: N, source: Source, what: Happening<N>) -> Self {
        Self { at, node, group: Group::default(), source, term: None, what, details: Map::new() }
    }

    /// An event of a trace, whose nodes are called as `name` says.
    pub(crate) fn traced(trace: &Trace, event: &TraceEvent, name: &dyn Fn(TracedNode) -> N) -> Self {
        let list = |span: Span| trace.list(span).iter().map(|node| name(*node)).collect();
        let what = match event.what {
            TraceEventKind::Boot(boot) => Happening::Boot { count: Some(boot.count) },
            TraceEventKind::Role(role, votes) => Happening::Role { role: role_of(role), votes: list(votes) },
            TraceEventKind::Vote(to) => Happening::Vote { to: name(to) },
            TraceEventKind::Truncate(from) => Happening::Truncate { from },
            TraceEventKind::Commit(commit) => Happening::Commit {
                index: commit.index,
                entry_term: commit.entry_term,
                acks: list(commit.acks),
            },
            TraceEventKind::Config(config) => Happening::Config(config.state),
            TraceEventKind::Snapshot(state, index, _) => Happening::Snapshot { state, index },
            TraceEventKind::Term => Happening::Plain(EventKind::Term),
            TraceEventKind::Append(_) => Happening::Plain(EventKind::Append),
            TraceEventKind::Fsync(..) => Happening::Plain(EventKind::Fsync),
            TraceEventKind::Ack(..) => Happening::Plain(EventKind::Ack),
            TraceEventKind::Apply(_) => Happening::Plain(EventKind::Apply),
            TraceEventKind::Read(..) => Happening::Plain(EventKind::Read),
            TraceEventKind::State(..) => Happening::Plain(EventKind::State),
            TraceEventKind::Other => Happening::Unknown,
        };
        Self { term: Some(event.term), ..Self::new(event.time, name(event.node), Source::Trace, what) }
    }

    pub fn kind(&self) -> Option<EventKind> {
        Some(match self.what {
            Happening::Boot { .. } => EventKind::Boot,
            Happening::Role { .. } => EventKind::Role,
            Happening::Vote { .. } => EventKind::Vote,
            Happening::Truncate { .. } => EventKind::Truncate,
            Happening::Commit { .. } => EventKind::Commit,
            Happening::Transfer { .. } => EventKind::Transfer,
            Happening::Config(_) => EventKind::Config,
            Happening::Snapshot { .. } => EventKind::Snapshot,
            Happening::Exit { .. } => EventKind::Exit,
            Happening::Line(_) => EventKind::Log,
            Happening::Plain(kind) => kind,
            Happening::Unknown => return None,
        })
    }

    /// The value of a field as a condition writes it (`docs/reference/steps.md`).
    pub fn field(&self, name: &str) -> Option<String> {
        let text = |value: &Json| match value {
            Json::String(text) => text.clone(),
            Json::Null => "none".to_owned(),
            other => other.to_string(),
        };
        match (name, &self.what) {
            ("term", _) if self.term.is_some() => self.term.map(|term| term.to_string()),
            ("role", Happening::Role { role, .. }) => serde_json::to_value(role).ok().as_ref().map(text),
            ("status", Happening::Exit { status: text }) | ("text", Happening::Line(text)) => {
                Some(text.clone())
            }
            _ => self.details.get(name).map(text),
        }
    }
}

fn role_of(role: TracedRole) -> Role {
    match role {
        TracedRole::Follower => Role::Follower,
        TracedRole::PreCandidate => Role::PreCandidate,
        TracedRole::Candidate => Role::Candidate,
        TracedRole::Leader => Role::Leader,
    }
}
