//! The nodes' own reports: the traces of all nodes of a run, merged.
//!
//! The lines are described in `docs/reference/trace.md`. Invariant: the events of one node stand in the order in which it wrote
//! them; between nodes they are merged by time, which is good enough to read, and on which no property relies.
//! [`logs`] rebuilds from them what each node had in its log at any event. Those of a long run are [read] into a
//! [`PackedTrace`], which is what the properties are judged from.

mod landmarks;
pub mod logs;
mod packed;
mod parse;
mod read;
mod stream;

pub use packed::{Events, PackedTrace};
pub use parse::{TraceBuilder, TraceError};
pub use read::{ReadTraces, TraceReadError, TraceSource, read, read_at_speed};
pub use stream::TraceStream;

/// One log entry as a node names it: two entries are the same if and only if all three fields are equal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct TracedEntry {
    /// The place in the log, from 1.
    pub index: u64,
    /// The term in which a leader created the entry.
    pub term: u64,
    /// A hash of term, kind and payload.
    pub hash: u64,
}

/// A node, as its position in [`Trace::nodes`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct TracedNode(pub u16);

/// A part of [`Trace::entries`] or [`Trace::lists`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Span {
    start: u32,
    end: u32,
}

impl Span {
    fn length(self) -> u64 {
        u64::from(self.end - self.start)
    }
}

/// The role of a node in its term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TracedRole {
    /// Follows a leader, or waits for one.
    Follower,
    /// Asks whether it could win an election.
    PreCandidate,
    /// Asks for votes.
    Candidate,
    Leader,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotState {
    /// The node wrote a snapshot of its own state.
    Taken,
    /// The node replaced its state by one from the leader.
    Installed,
    /// The node removed the log entries that a snapshot covers.
    Compacted,
}

/// The kind of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TraceEventKind {
    /// The node recovered its state.
    Boot(Boot),
    /// The role changed; for a leader with the nodes that voted for it.
    Role(TracedRole, Span),
    /// The current term rose.
    Term,
    /// A vote was given to this node.
    Vote(TracedNode),
    /// Entries were added to the log, in memory.
    Append(Span),
    /// All entries from this index on were removed.
    Truncate(u64),
    /// The log up to this index is durable; term and vote too where the flag is set.
    Fsync(u64, bool),
    /// The node told the given node that its log matches up to this index.
    Ack(TracedNode, u64),
    /// The commit index rose.
    Commit(Commit),
    /// Entries were applied.
    Apply(Span),
    /// A read was answered in this way, at this applied index.
    Read(TracedReadMode, u64),
    /// The hash of the node's state after this index.
    State(u64, u64),
    /// A configuration came into the log, was committed, or is the latest again.
    Config(TracedConfig),
    /// A snapshot up to this index, whose last entry has this term.
    Snapshot(SnapshotState, u64, u64),
    /// An event that this reader does not know.
    Other,
}

/// How a read was served.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TracedReadMode {
    /// By the leader's lease alone.
    Lease,
    /// In any other way.
    Other,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigState {
    /// The configuration was added to the log.
    Append,
    Commit,
    /// Later configurations were removed, and this one is the latest again.
    Rollback,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TracedConfig {
    /// The place in the log; 0 for the initial one.
    pub index: u64,
    pub state: ConfigState,
    /// The voters.
    pub members: Span,
    /// The voters of the old part of a joint configuration.
    pub outgoing: Span,
}

/// The state that a node found on its disk at its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Boot {
    /// How often this data directory was started, from 1.
    pub count: u64,
    /// The vote of the node in its term.
    pub voted_for: Option<TracedNode>,
    /// The last entry of its log.
    pub last_index: u64,
    /// The term of the entry at `last_index`.
    pub last_term: u64,
    /// The last entry that its snapshot covers.
    pub snapshot_index: u64,
    /// The voters of its configuration.
    pub members: Span,
    /// The voters of the old part of a joint configuration.
    pub outgoing: Span,
}

/// The commit index rose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Commit {
    /// The new commit index.
    pub index: u64,
    /// The term of the entry at `index`.
    pub entry_term: u64,
    /// On a leader: the nodes that it counted. Empty on a follower.
    pub acks: Span,
}

/// One line of a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraceEvent {
    /// Nanoseconds since the start of the run.
    pub time: u64,
    pub node: TracedNode,
    /// The term of the node after the event.
    pub term: u64,
    pub what: TraceEventKind,
}

/// A line that was lost because its node was killed while writing it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Torn {
    /// The file.
    pub source: String,
    /// The line in the file, from 1.
    pub line: usize,
}

/// The traces of all nodes of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trace {
    /// The names of the nodes.
    pub nodes: Vec<String>,
    pub events: Vec<TraceEvent>,
    /// Lines that were cut off.
    pub torn: Vec<Torn>,
    entries: Vec<TracedEntry>,
    lists: Vec<TracedNode>,
}

impl Trace {
    /// The entries of an append or apply.
    pub fn entries(&self, span: Span) -> &[TracedEntry] {
        &self.entries[span.start as usize..span.end as usize]
    }

    /// The nodes of a list: votes, acks.
    pub fn list(&self, span: Span) -> &[TracedNode] {
        &self.lists[span.start as usize..span.end as usize]
    }

    pub fn name(&self, node: TracedNode) -> &str {
        self.nodes.get(node.0 as usize).map_or("?", String::as_str)
    }

    /// The positions of one node's events.
    pub fn of(&self, node: TracedNode) -> impl Iterator<Item = usize> {
        (0..self.events.len()).filter(move |&at| self.events[at].node == node)
    }

    pub fn all_nodes(&self) -> impl Iterator<Item = TracedNode> + use<> {
        (0..self.nodes.len() as u16).map(TracedNode)
    }
}
