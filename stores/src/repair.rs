//! What the harness knows about the operator's repair of a store: when it is due, and which nodes it stops and starts.

use serde::{Deserialize, Serialize};

/// An event after which a store may wait for its operator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RepairCause {
    /// Every node has exited, and none has rejoined.
    #[default]
    AllDown,
    /// No majority of the nodes was running and connected.
    MajorityLost,
    /// A node has got ENOSPC.
    DiskFull,
}

impl RepairCause {
    /// Each cause with its word in a store file.
    pub const WORDS: [(&str, RepairCause); 3] =
        [("all-down", Self::AllDown), ("majority-lost", Self::MajorityLost), ("disk-full", Self::DiskFull)];
    /// The causes if a store file names none. Any store may stop after a disk error, so an outage after one proves no bug while a
    /// repair is left to try.
    pub const USUAL: [RepairCause; 2] = [Self::AllDown, Self::DiskFull];

    /// The words after "after".
    pub fn text(self) -> &'static str {
        match self {
            Self::AllDown => "each node had been down",
            Self::MajorityLost => "the majority had been lost",
            Self::DiskFull => "a disk had been full",
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RepairFacts {
    /// Empty if the store has no repair.
    pub causes: Vec<RepairCause>,
    /// Whether all nodes are stopped first.
    pub stops_all: bool,
    /// Whether [`crate::system::System::repair_rank`] chooses the node.
    pub has_rank: bool,
    /// Whether that node is then started with another command, which [`crate::system::Bootstrap::Announced`] selects.
    pub has_start: bool,
}

/// An event after which one node waits for its operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeRepairCause {
    Restart,
    /// Another node has replaced it as the leader.
    Deposed,
}

impl NodeRepairCause {
    /// Each cause with its word in a store file.
    pub const WORDS: [(&str, NodeRepairCause); 2] = [("restart", Self::Restart), ("deposed", Self::Deposed)];

    /// The words after "after".
    pub fn text(self) -> &'static str {
        match self {
            Self::Restart => "a restart",
            Self::Deposed => "the loss of the leadership",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeRepairFacts {
    pub cause: NodeRepairCause,
    /// Whether the node is stopped before the step, and started after it.
    pub stops_node: bool,
}
