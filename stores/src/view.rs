//! A node's own report of its state.
//!
//! Invariant: a field is `None` where the system, or the node in its present state, does not report it; nothing here is
//! guessed or carried over from an earlier look. What a node says is evidence for waiting and for aiming, never for a verdict.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ids::NodeId;
use crate::messages::MessageState;

/// The role that a node believes it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Follower, or learner.
    Follower,
    /// The node is in the pre-vote phase of an election (thesis, section 9.6).
    PreCandidate,
    /// The node stands for election.
    Candidate,
    Leader,
}

/// A node's own report of its state, as far as its system gives one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct View {
    pub role: Option<Role>,
    pub term: Option<u64>,
    /// The leader, as far as this node knows.
    pub leader: Option<NodeId>,
    /// The vote in the current term.
    pub voted_for: Option<Vote>,
    /// The highest index that the node knows to be committed.
    pub commit_index: Option<u64>,
    /// The highest index that the node has applied.
    pub last_applied: Option<u64>,
    /// The last index of its log.
    pub last_log_index: Option<u64>,
    /// The term of its last entry.
    pub last_log_term: Option<u64>,
    /// How far its log is on its disk.
    pub durable_index: Option<u64>,
    /// The last entry that its newest snapshot covers; 0 without one.
    pub snapshot_index: Option<u64>,
    /// The end of its log, up to [`LOG_TAIL_MAX`] entries, oldest first.
    pub log: Option<Vec<LogEntry>>,
    /// At a leader: how far each other member is.
    pub progress: Option<Vec<PeerProgress>>,
    /// The configuration in force, committed or not.
    pub config: Option<Membership>,
    /// The target of a leadership transfer that is in progress.
    pub transfer: Option<NodeId>,
    /// At a leader that answers reads by a lease: whether it has one.
    pub lease: Option<Lease>,
    /// The threads that stand at a failpoint.
    pub held: Option<Vec<HeldThread>>,
    /// How the node treats arriving messages.
    pub messages: Option<MessageState>,
    /// How often the node was started on its data directory.
    pub boot: Option<u64>,
    /// Whether each condition and invariant of its store file gets its expected answer, if steps ask for that.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub conditions: BTreeMap<String, bool>,
}

/// A field of [`View`]. A store lists those that its nodes ever report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViewField {
    Role,
    Term,
    Leader,
    VotedFor,
    CommitIndex,
    LastApplied,
    LastLogIndex,
    LastLogTerm,
    DurableIndex,
    SnapshotIndex,
    Log,
    Progress,
    Config,
    Transfer,
    Lease,
    Held,
    Messages,
    Boot,
}

impl ViewField {
    pub const ALL: &[ViewField] = &[
        ViewField::Role,
        ViewField::Term,
        ViewField::Leader,
        ViewField::VotedFor,
        ViewField::CommitIndex,
        ViewField::LastApplied,
        ViewField::LastLogIndex,
        ViewField::LastLogTerm,
        ViewField::DurableIndex,
        ViewField::SnapshotIndex,
        ViewField::Log,
        ViewField::Progress,
        ViewField::Config,
        ViewField::Transfer,
        ViewField::Lease,
        ViewField::Held,
        ViewField::Messages,
        ViewField::Boot,
    ];
}

/// The most entries that a view has of a log.
pub const LOG_TAIL_MAX: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Vote {
    /// The node has not voted in its current term.
    Nobody,
    /// The node has voted for this candidate.
    For(NodeId),
}

/// One entry of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogEntry {
    pub index: u64,
    pub term: u64,
    pub kind: EntryKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EntryKind {
    /// The empty entry of a new leader.
    Noop,
    /// A client's command.
    Command,
    /// A configuration.
    Config,
    /// The part of a command that a witness keeps.
    Digest,
}

/// How far a leader knows a member to be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerProgress {
    pub node: NodeId,
    /// The last entry that the member is known to have.
    pub match_index: u64,
    /// The next entry to send to the member.
    pub next_index: u64,
}

/// A configuration of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Membership {
    /// The members that count; of a joint configuration those of C-new.
    pub voters: Vec<NodeId>,
    /// In a joint configuration: the members that count as well, as C-old.
    pub outgoing: Vec<NodeId>,
    /// The members that get the log and do not count.
    pub learners: Vec<NodeId>,
    /// The voters that keep no state machine.
    pub witnesses: Vec<NodeId>,
    /// The log index of the configuration; 0 for the initial configuration.
    pub index: u64,
    /// Whether the configuration is committed, as far as the node knows.
    pub committed: bool,
}

/// A leader's lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Lease {
    /// The leader has no lease, or its lease has expired.
    Absent,
    /// The lease lasts this many more microseconds, by the leader's clock.
    Lasts { us: u64 },
}

/// A thread that stands at a failpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldThread {
    /// The name of the point.
    pub point: String,
    /// The name of the thread.
    pub thread: String,
    /// The index of the entry that the thread is working on.
    #[serde(default)]
    pub index: Option<u64>,
    /// The key of the command that the thread is working on.
    #[serde(default)]
    pub key: Option<String>,
}

impl View {
    /// Whether a thread stands at this failpoint; `None` if the system does not report it.
    pub fn is_held_at(&self, point: &str) -> Option<bool> {
        self.held.as_ref().map(|held| held.iter().any(|thread| thread.point == point))
    }
}

/// Picks the leader among the nodes that claim to lead. Each claim comes with its term.
///
/// The highest term counts, because a deposed leader behind a partition says so too. Without terms, or within one term, it is the
/// node with the lowest number.
pub fn leader_among<T: Ord>(claims: impl IntoIterator<Item = (NodeId, Option<T>)>) -> Option<NodeId> {
    claims.into_iter().map(|(node, term)| (term, std::cmp::Reverse(node))).max().map(|(_, node)| node.0)
}

/// The leader by these views; see [`leader_among`].
pub fn leader<'v>(views: impl IntoIterator<Item = (NodeId, &'v View)>) -> Option<NodeId> {
    let leading = views.into_iter().filter(|(_, view)| view.role == Some(Role::Leader));
    leader_among(leading.map(|(node, view)| (node, view.term)))
}
