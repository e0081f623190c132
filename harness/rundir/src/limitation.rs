//! The reasons why raftcheck or its host may be to blame for a failure, or why raftcheck could not see something.
//!
//! These are only facts. `limitations.rs` of the judge says what each kind does to a verdict.

use cluster::cluster::{FilledDisk, FilledLayer, InterruptibleNode, UnreachedData, UnsharedFile};
use cluster::host_disks::LowDisk;
use cluster::running_clock::Overload;
use serde::{Deserialize, Serialize};

/// A limit of raftcheck or of its host that a run has met.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum Limitation {
    /// A node has used a timer that did not follow its clocks. `why` names the node, and says what to do.
    UnscaledTime { why: String },
    /// A node may have failed because of a breakpoint. `why` names the node, and says what to do.
    Breakpoint { why: String },
    /// A simulated disk was too small for its node.
    FilledDisk(FilledDisk),
    /// A node has found its simulated disk nearly full.
    NearlyFilledDisk(FilledDisk),
    /// A layer was too small for its node, or for the client programs.
    FilledLayer(FilledLayer),
    /// An invariant has looked for a file that lies in the layer of the client programs.
    UnsharedFile(UnsharedFile),
    /// raftcheck may have caused EINTR in a node.
    InterruptibleNode(InterruptibleNode),
    /// A file system of the host had little room. This is the one that had the least.
    LowHostDisk(LowDisk),
    /// An overload of the host has ended the run.
    Overload(Overload),
    /// The disk faults have not reached this data of a node.
    UnreachedData(UnreachedData),
    /// The disk faults have not reached these files, which may or may not hold data.
    PossiblyUnreachedData(UnreachedData),
    /// There were disk faults, and no node has changed any data on its disk.
    UnusedDisks,
    /// There were disk faults, and the host did not allow a search for the data beyond their reach.
    UnknownReach,
    /// A process could not be traced, so its death would not be recorded.
    UntracedProcess,
    /// The nodes logged too fast, so `bytes` bytes of their logs were not compared with the patterns.
    SkippedLogs { bytes: u64 },
    /// A fault has had breakpoints for stalls in a file that names only its exported functions.
    StallsInStrippedFile,
}

impl Limitation {
    /// The data that the disk faults have not reached, if this is about such data.
    pub fn unreached_data(&self) -> Option<&UnreachedData> {
        if let Self::UnreachedData(data) = self { Some(data) } else { None }
    }
}
