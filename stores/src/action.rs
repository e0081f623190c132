//! Actions: what an operator can ask of a store, under a name that its file has chosen.

use serde::{Deserialize, Serialize};

use crate::ids::NodeId;

/// The actions that take a backup, and that put it on empty nodes.
pub const BACKUP: &str = "backup";
pub const RESTORE: &str = "restore";

/// How a backup gets onto empty nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestoreFacts {
    /// The action goes to each node, before that starts.
    BeforeStart,
    /// The action goes to the leader of the new cluster, or to its first node if the store reports no leader.
    AfterStart,
}

/// One use of an action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActionCall {
    pub name: String,
    /// The node that the action is about.
    pub target: NodeId,
    /// Whether the action is taken back.
    pub is_undo: bool,
}

impl ActionCall {
    pub fn new(name: &str, target: NodeId, is_undo: bool) -> Self {
        Self { name: name.to_owned(), target, is_undo }
    }
}

/// The node that gets the requests of an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Asked {
    Leader,
    Target,
}

/// What a fault needs to know about an action whose name means nothing to raftcheck.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionFacts {
    pub name: String,
    pub at: Asked,
    /// The target of the fault, unless a suite names another one.
    pub target: String,
    /// Whether its requests name the target, which must then be another node than the leader that is asked.
    pub names_target: bool,
    pub has_undo: bool,
}

/// How a store takes a member back that was removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Rejoin {
    /// Whether the member comes back as a new node, without its data.
    pub is_empty: bool,
    /// Whether the member rejoins as a learner, and is promoted afterwards.
    pub has_learners: bool,
}
