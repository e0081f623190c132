//! The boundary of the pure core: what goes in, what comes out.
//!
//! `Raft::step(now, Input) -> Effects` does no IO, reads no clock and draws no random number that was not
//! handed in. The driver carries the fields of [`Effects`] out in the order in which they stand here. Only
//! what is named `durable` waits for the disk; the rest goes on meanwhile.
//! Reference: the `Ready` value of etcd-io/raft, and section 10.2.1 of the thesis for writing to the leader's
//! disk in parallel with sending.

use super::control::{AdminCommand, OrderOutcome};
pub use super::ids::{Micros, NodeId, PersistId, RequestId};
use super::log::{Entry, Position};
use super::message::Message;
use super::rules::ReadMode;
use super::snapshot_io::{SnapshotId, SnapshotReport, SnapshotWork};
use super::trace::RaftEvent;

/// The readings of a node's clocks at one moment. Timers use `monotonic`, and a leader's lease uses `lease`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Now {
    /// A clock that nobody sets.
    pub monotonic: Micros,
    /// The clock of the rule `lease_clock`, since any start of its own.
    pub lease: Micros,
}

impl From<Micros> for Now {
    /// Uses one reading for both clocks.
    fn from(now: Micros) -> Self {
        Self { monotonic: now, lease: now }
    }
}

#[derive(Clone, Debug)]
pub enum Input {
    /// Time has passed: at the latest at the deadline that the last [`Effects`] named.
    Tick,
    /// A peer's message arrived.
    Message { from: NodeId, message: Message },
    /// A client wants this command in the log. Answered through [`Effects::refused`] (at once),
    /// [`Effects::applied`] or [`Effects::dropped`]: exactly one of them, unless the node stops first.
    Propose {
        /// Returned with the answer.
        request: RequestId,
        /// Opaque bytes.
        command: Vec<u8>,
    },
    /// A client wants to read. Answered through [`Effects::reads`] or [`Effects::refused`]: exactly one of them, unless the
    /// node stops first. A read through the log waits until its entry is committed or its leader deposed, any other one for
    /// `read_timeout` at the longest.
    Read {
        /// Returned with the answer.
        request: RequestId,
        /// The kind of read that the client asks for.
        ask: ReadAsk,
    },
    /// Everything up to and including this [`Persist`] is as durable as it asked for.
    Persisted(PersistId),
    /// The disk takes nothing more, or takes writes again.
    Disk(DiskSpace),
    /// How some [`SnapshotWork`] ended.
    Snapshot(SnapshotReport),
    /// An operator orders something. Answered through [`Effects::ordered`].
    Order {
        /// Returned with the answer.
        request: RequestId,
        order: AdminCommand,
    },
}

/// A client's options for a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReadAsk {
    /// The read mode that the client chose. With `None`, the rule `read_mode` decides.
    pub mode: Option<ReadMode>,
    /// The highest index whose effects the client has seen, 0 if it does not say. The rule `session_index` makes a
    /// node heed it.
    pub seen: u64,
}

/// The part of a node's state that must survive a crash beside the log (figure 2 of the paper).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct HardState {
    /// The latest term that this node has seen.
    pub term: u64,
    /// The candidate that this node voted for in `term`.
    pub voted_for: Option<NodeId>,
}

/// Whether the disk has room. While it is full, issued writes stay pending, and so do the messages that
/// depend on them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskSpace {
    /// The disk accepts writes.
    Free,
    Full,
}

/// When a write has to be forced to the disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Flush {
    /// Before the write is reported as [`Input::Persisted`].
    #[default]
    Now,
    /// At most this many milliseconds after the write is reported as persisted.
    Within(u64),
    /// Whenever the operating system does it.
    Never,
}

/// One batch of writes to the disk. The driver may write several before one fsync (group commit).
#[derive(Clone, Debug, Default)]
pub struct Persist {
    pub id: PersistId,
    /// The new hard state, if it changed.
    pub hard_state: Option<HardState>,
    /// Remove all entries and continue the log after this position, because a durable snapshot has replaced
    /// them. This comes before the truncation and the append.
    pub reset: Option<Position>,
    /// Remove entries with an index >= this, before appending.
    pub truncate_from: Option<u64>,
    /// Entries to append.
    pub entries: Vec<Entry>,
    /// Entries up to this index are not needed any more. They may be removed once all the rest is durable, and
    /// whenever that suits: nothing depends on it.
    pub compact: Option<u64>,
    /// The commit index, if it is to be remembered.
    pub commit: Option<u64>,
    /// A hard state to write after the rest of the batch, without a sync.
    pub cached: Option<HardState>,
    /// When everything but `cached` has to be on the disk.
    pub flush: Flush,
}

impl Persist {
    /// Applies this batch to a log in memory, for the simulated disks of scripts and of the simulation.
    pub fn write_to(self, log: &mut Vec<Entry>) {
        if self.reset.is_some() {
            log.clear();
        }
        if let Some(from) = self.truncate_from {
            log.retain(|entry| entry.index < from);
        }
        log.extend(self.entries);
        if let Some(index) = self.compact {
            log.retain(|entry| entry.index > index);
        }
    }

    /// Whether this batch must be synced before it is reported as persisted.
    pub fn must_be_synced(&self) -> bool {
        self.flush == Flush::Now && self.writes()
    }

    /// Whether anything in this batch has to become durable, sooner or later.
    pub fn writes(&self) -> bool {
        self.hard_state.is_some()
            || self.reset.is_some()
            || self.truncate_from.is_some()
            || !self.entries.is_empty()
    }
}

/// Why a request is refused. Each of these proves that it had no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// This node does not lead, or no longer does.
    NotLeader {
        /// The leader, as far as this node knows.
        leader: Option<NodeId>,
    },
    /// This node cannot take the request at present, for example because too much is in flight or leadership
    /// is being transferred.
    Busy(&'static str),
    /// The entry would be larger than the rules allow.
    TooLarge {
        /// The size of the command, in bytes.
        bytes: usize,
        /// The largest size that the rules allow, in bytes.
        max: usize,
    },
}

/// The work for the driver, in this order.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    /// The reason why the node must stop. The driver then writes `trace` and carries out nothing else.
    pub halt: Option<String>,
    /// Trace lines, before anything that they describe becomes visible to others.
    pub trace: Vec<RaftEvent>,
    /// Messages that promise nothing about this node's disk: a leader's AppendEntries and heartbeats,
    /// pre-vote requests, answers that refuse.
    pub send: Vec<(NodeId, Message)>,
    /// The state that must become durable.
    pub persist: Option<Persist>,
    /// Trace lines of what holds only once `persist` (or, if that is `None`, every earlier one) is durable:
    /// the fsync itself, then votes and acknowledgements. To be written then, before `send_durable` leaves.
    /// The driver leaves [`super::trace::EventKind::Fsync`] out if it did not really sync.
    pub trace_durable: Vec<RaftEvent>,
    /// Messages that may leave only once `persist` and all earlier writes are durable: granted votes,
    /// acknowledged appends, vote requests (the candidate's own vote must be durable), and every answer that
    /// depends on a term that is not durable yet. After them the driver reports [`Input::Persisted`].
    pub send_durable: Vec<(NodeId, Message)>,
    /// Writes to acknowledge early, with their indexes, although they are not committed. Only unsafe values
    /// of `ack_at` produce them. Each comes again in `applied`, unless this node is deposed first.
    pub acknowledged: Vec<(RequestId, u64)>,
    /// Before anything else is applied, the state of this snapshot, which [`SnapshotReport::Received`] announced,
    /// replaces the state machine's.
    pub restore: Option<SnapshotId>,
    /// Entries to apply, in order: committed (or not even that, under `apply_at: append`), never handed out
    /// before by this process. Need not wait for `persist`.
    pub apply: Vec<Entry>,
    /// The commit index after `apply`.
    pub commit: u64,
    /// Requests with the index of their entry, which is in this or an earlier `apply`. They are answered
    /// with the result of applying it.
    pub applied: Vec<(RequestId, u64)>,
    /// Reads that may be answered from the state machine once it has applied this index; never above the last
    /// index of `apply` or of an earlier one.
    pub reads: Vec<(RequestId, u64)>,
    /// The work on snapshots, which follows `apply`.
    pub snapshots: Vec<SnapshotWork>,
    /// Orders that are done or refused.
    pub ordered: Vec<(RequestId, OrderOutcome)>,
    /// Requests that are refused, provably without effect.
    pub refused: Vec<(RequestId, Refusal)>,
    /// Proposals that this node can no longer speak for (it was deposed while they were open): their outcome
    /// is unknown to the client.
    pub dropped: Vec<RequestId>,
    /// When to call with [`Input::Tick`] at the latest; `None`: only when something arrives.
    pub deadline: Option<Micros>,
}
