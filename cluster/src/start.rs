//! The options for starting a node differently than before, and the outcome of such a start.
//!
//! Invariant: a start that the node itself refuses is an outcome, not an error of the harness: it has an exit code and what
//! the node said.

use serde::{Deserialize, Serialize};

use stores::order::Failpoint;
use stores::system::{Bootstrap, NodeId};

/// The options for the next start of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct StartAs {
    /// Rules of this node alone, on top of those of the suite, instead of those that it had so far; it keeps them for later
    /// starts. Absent: those that it has.
    pub rules: Option<Vec<(String, String)>>,
    /// Failpoints that are armed before it serves anybody, at this start only.
    pub failpoints: Vec<Failpoint>,
    /// Whether it is told that an empty data directory is no loss, at this start only.
    pub bootstrap: Bootstrap,
    /// The name of its cluster, which it keeps for later starts. Absent: the one that it has, that of the suite at first.
    pub cluster: Option<String>,
    /// The initial members that it is given, which it keeps for later starts. If absent, it keeps those that it had.
    pub members: Option<Vec<NodeId>>,
    /// Which program it runs, by its name among [`crate::programs::Programs`]; it keeps that for later starts. Absent: the one
    /// that it ran.
    pub program: Option<String>,
    /// Start another node's twin on this host, which is a spare one; it stays that for later starts. Absent: what the host
    /// was so far.
    pub twin: Option<Twin>,
}

/// A second process that runs with the identity of an existing node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Twin {
    pub of: NodeId,
    pub data: TwinData,
}

/// The data that a twin starts with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TwinData {
    /// The twin uses the data directory of the original node.
    Shared,
    /// The twin uses the data directory of its own host, which may hold a copy of the node's data.
    #[default]
    Own,
}

/// The outcome of a start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartOutcome {
    /// The node answers.
    Answers,
    /// The process exited by itself before it answered.
    Refused {
        /// The exit code; absent if a signal killed it.
        code: Option<i32>,
        /// How it exited, in words.
        status: String,
        /// The last lines that it printed at this start.
        said: String,
    },
    /// The process is running and has not answered yet.
    Silent,
}
