//! The work on snapshots that the core asks for, and the reports that it gets back.

use serde::{Deserialize, Serialize};

use super::ids::NodeId;
use super::log::{Entry, Position};
use super::message::{InstallSnapshot, Message};
use super::quorum::Configuration;

/// The identity of a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SnapshotId {
    /// The last entry that the snapshot covers.
    pub last: Position,
    /// The checksum of the whole file.
    pub checksum: u32,
}

/// A snapshot on disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotMeta {
    pub id: SnapshotId,
    /// In bytes.
    pub size: u64,
    /// The configuration in force at its place, and the index of the entry that it came from.
    pub configuration: Option<(u64, Configuration)>,
}

/// The driver's work on snapshots. Everything is done in the order in which it was asked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SnapshotWork {
    /// Take a snapshot of the state machine as it is now. Answered by [`SnapshotReport::Taken`].
    Take(SnapshotRequest),
    /// Keep a part of a snapshot that a leader sends; at offset 0 a new one begins. A failure is reported as
    /// [`SnapshotReport::NotReceived`].
    Store(Chunk),
    /// All parts are there: make them a snapshot. Answered by [`SnapshotReport::Received`].
    Complete(SnapshotId, Verification),
    /// Send a part of a snapshot of this node to a follower.
    Send(SendChunk),
}

/// The parts of a snapshot beside the state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotRequest {
    /// The last entry that the snapshot covers.
    pub last: Position,
    /// Unapplied entries that the snapshot also covers. Empty under the correct rules.
    pub beyond: Vec<Entry>,
    /// The configuration in force at `last`, and the index of the entry that it came from.
    pub configuration: Option<(u64, Configuration)>,
    /// The treatment of the clients' sessions.
    pub sessions: SnapshotSessions,
}

/// Whether the sessions of clients go into a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotSessions {
    Kept,
    LeftOut,
}

/// Whether a received snapshot is compared with the checksum that its leader named.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verification {
    Whole,
    /// The snapshot is used without that comparison.
    None,
}

/// A part of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chunk {
    pub id: SnapshotId,
    /// The offset of `data` in the snapshot.
    pub offset: u64,
    pub data: Vec<u8>,
}

/// A part that is to be read and sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SendChunk {
    pub to: NodeId,
    /// The leader's term when it asked for the part to be sent.
    pub term: u64,
    pub id: SnapshotId,
    /// The size of the whole snapshot.
    pub total: u64,
    /// Where the part begins.
    pub offset: u64,
    /// The length of the part. An empty part asks the follower for its offset.
    pub len: usize,
}

impl SendChunk {
    pub fn message(&self, data: Vec<u8>) -> Message {
        let Self { term, id, total, offset, .. } = *self;
        Message::InstallSnapshot(InstallSnapshot { term, id, total, offset, data })
    }
}

/// The driver's reports on snapshots.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SnapshotReport {
    /// A snapshot of this node's own state is durable.
    Taken(SnapshotMeta),
    /// A snapshot could not be taken, for this reason.
    NotTaken(String),
    /// A received snapshot is durable, and its state is ready to replace the state machine's.
    Received(SnapshotMeta),
    /// A received snapshot could not be used, because it failed verification or the disk failed.
    NotReceived(SnapshotId, String),
    /// A part that was to be sent could not be read.
    NotSent(NodeId, SnapshotId),
}
