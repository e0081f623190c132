//! What a run has seen of the load and the invariants of its store file, and of the calls that its clients have retried.
//!
//! Invariant: these are facts. The judge decides which of them are violations.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stores::application::InvariantAnswer;
use stores::system::NodeId;

use crate::Nanos;

/// The folder of a run that has the assertions of the load.
pub const LOAD_FOLDER: &str = "load";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ApplicationRecord {
    pub load: Option<LoadRecord>,
    pub invariants: BTreeMap<String, InvariantRecord>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LoadRecord {
    /// Whether it has made a connection before the faults, while nothing else did.
    pub has_connected: bool,
    pub starts: u64,
    /// How often it has exited with 0, and with a code that is no violation.
    pub successes: u64,
    pub failures: u64,
    /// When it has first exited with 0 for each node.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub first_successes: BTreeMap<NodeId, Nanos>,
    /// The first failures after it has worked on the new cluster, and the last failure of all.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub first_failures: Vec<LoadExit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_failure: Option<LoadExit>,
    /// The exits with a code that the store file lists under `violation`.
    pub violations: Vec<LoadExit>,
    /// `None` unless it was started on the recovered cluster.
    pub after_recovery: Option<LoadTrial>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadExit {
    /// When the command was started. Older runs do not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<Nanos>,
    pub at: Nanos,
    /// The node that its placeholders have described.
    pub node: NodeId,
    pub code: i32,
    pub last_lines: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LoadTrial {
    Works,
    /// The load exited with 0 earlier in the run, but on the recovered cluster it was still running when its time was over.
    Undecided,
    /// Each start from this time on has failed. This is the last exit for each node.
    Fails {
        since: Nanos,
        exits: Vec<LoadExit>,
    },
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct InvariantRecord {
    /// The nodes that it is about, each with whether it has answered before the faults.
    pub control: BTreeMap<NodeId, bool>,
    /// How many answers it has got since then.
    pub answers: u64,
    pub breaches: Vec<Breach>,
    /// `None` unless it was asked on the recovered cluster.
    pub after_recovery: Option<LastAnswers>,
}

/// A time in which a node gave other answers than the expected one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Breach {
    pub node: NodeId,
    /// The first of these requests, and its answer.
    pub asked: Nanos,
    pub answered: Nanos,
    pub answer: String,
    pub has_ended: bool,
}

/// The answers with which the wait for an invariant has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastAnswers {
    pub since: Nanos,
    pub at: Nanos,
    pub answers: BTreeMap<NodeId, InvariantAnswer>,
}

impl InvariantRecord {
    /// Whether this node has to answer. A request that only some nodes have answered may follow a role, which can move.
    pub fn is_answered_by_all(&self) -> bool {
        self.control.values().all(|has_answered| *has_answered)
    }
}

/// The calls that clients have sent again after an unknown outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetryCounts {
    pub calls: u64,
    /// How many of them a later attempt has got an answer for.
    pub answered: u64,
}
