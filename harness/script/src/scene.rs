//! The known state of the cluster and of the operations while steps run.
//!
//! Invariant: everything has the time at which it was asked for, so that an expression can refuse what is older than the
//! step that it belongs to.

use std::collections::{BTreeMap, BTreeSet};

use checker::history::{Outcome, Reply};
use cluster::control::ProcessState;
use events::moment::Moment;
use events::{Nanos, NodeEvent};
use stores::messages::MessageFilter;
use stores::system::{NodeId, View};

#[derive(Clone, Debug, Default)]
pub struct Scene {
    /// Every node, spare ones included.
    pub nodes: BTreeMap<NodeId, ObservedNode>,
    /// The nodes of the beginning.
    pub members: BTreeSet<NodeId>,
    /// The members that a step has removed from the cluster, and that no step has added again.
    pub removed: BTreeSet<NodeId>,
    /// Whether the store does not report its leader.
    pub is_leaderless: bool,
    /// Operations by name, the latest of each.
    pub operations: BTreeMap<String, OperationState>,
    /// How many operations the steps have begun.
    pub calls: u64,
    /// Moments by name.
    pub labels: BTreeMap<String, Nanos>,
    /// The nodes that have rewritten a file during the last action with each label.
    pub rewriters: BTreeMap<String, Vec<NodeId>>,
    /// Messages that are held back by name: where, and which.
    pub messages: BTreeMap<String, (NodeId, MessageFilter)>,
    /// The events of the kinds that conditions ask for, as far as they were read.
    pub events: Vec<NodeEvent>,
    /// Up to when they were read.
    pub events_read: Nanos,
    /// The moments that steps wait for, each with its actor and its time.
    pub moments: Vec<(Moment, NodeId, Nanos)>,
}

#[derive(Clone, Debug)]
pub struct ObservedNode {
    /// The state that the node reported when it was asked; `None` if it did not answer.
    pub view: Option<View>,
    /// When it was asked for that; `None` if never.
    pub asked: Option<Nanos>,
    pub process: ProcessState,
    /// When that was looked at.
    pub process_at: Nanos,
    /// Whether it ended instead of answering when it was started last.
    pub refused: bool,
    pub group: Group,
}

/// The replica group of a node. In most stores, all nodes belong to the same one.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Group {
    /// The name of its role in the store file.
    pub role: String,
    /// Whether that role holds none of the clients' data.
    pub is_internal: bool,
    /// Whether clients call that role, and it passes their calls on.
    pub is_proxy: bool,
    pub shard: Option<String>,
}

impl Default for ObservedNode {
    fn default() -> Self {
        let process = ProcessState::Running;
        Self { view: None, asked: None, process, process_at: 0, refused: false, group: Group::default() }
    }
}

#[derive(Clone, Debug, Default)]
pub struct OperationState {
    /// How it ended; `None` while it has not.
    pub outcome: Option<Outcome>,
    /// Whether the operation's last attempt ended without a definite answer, and the operation can be
    /// repeated.
    pub unanswered: bool,
}

impl OperationState {
    /// The reply to the operation, if it took effect and was answered.
    pub fn reply(&self) -> Option<&Reply> {
        match &self.outcome {
            Some(Outcome::Ok(reply)) => Some(reply),
            _ => None,
        }
    }
}
