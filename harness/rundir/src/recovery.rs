//! The parts of `run.json` that say whether the cluster and its nodes came back after the healing, and what help they got.

use serde::{Deserialize, Serialize};
use stores::repair::{NodeRepairCause, RepairCause};
use stores::system::NodeId;

use crate::roster::Excuse;
use crate::{Nanos, Phase, RunRecord};

/// An outage that outlasted its run, and was examined on the same cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outage {
    /// How long the harness waited after the final reads.
    pub waited_ns: Nanos,
    pub end: OutageEnd,
}

/// What ended an outage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OutageEnd {
    /// Waiting longer ended it. The store, or the host, may only be slow.
    Waiting,
    /// Waiting did not end it, and no restart was tried.
    NotWaiting,
    /// A restart of all nodes from their files ended it.
    Restart,
    /// Neither waiting nor a restart ended it.
    Nothing,
}

/// A node that served nothing after the healing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SilentNode {
    pub node: NodeId,
    /// When it was last called, from the healing on.
    pub after_ns: Nanos,
    /// The node's last answer, or its state.
    pub why: String,
    /// The error at the end of its output, before the harness stopped it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// `None` if no restart was tried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restart: Option<NodeRestart>,
    #[serde(default)]
    pub silence: Silence,
    /// What was measured. Older runs have `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub absence: Option<Absence>,
}

/// How a node was seen not to serve.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum Absence {
    Down,
    /// The node does not answer `ready`, although every node did in the first start.
    NotReady,
    /// The node refuses reads. The fields count the nodes that served reads at one instant, before the faults and after them.
    FewerServe {
        before: usize,
        now: usize,
    },
    /// The node refuses a call, but its role may explain the refusal.
    Refuses,
    /// The node refuses a call that other nodes serve, even after it was paused. For a read, each other node was paused too.
    RefusesInEveryRole,
    /// No write succeeded while these nodes were paused, but one did with the node `control` in its place.
    NotInMajority {
        paused: Vec<NodeId>,
        control: NodeId,
    },
    /// No write succeeded while these nodes were paused, and none did after they had been resumed.
    StopsTheCluster {
        paused: Vec<NodeId>,
    },
    /// The node's replica lags, and a write that needed it took far longer than with the node `control` in its place.
    LateInMajority {
        took_ms: u64,
        control: NodeId,
    },
}

/// What the nodes made of the same read at one instant, before the first fault.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServingCount {
    pub serving: Vec<NodeId>,
    /// The other nodes, each with its answer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refusing: Vec<(NodeId, String)>,
}

/// The restart of a node that served nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRestart {
    pub has_helped: bool,
    /// Whether the new process still ran in the end.
    pub is_running: bool,
}

/// A node that served again in the end, and the last time at which it was seen not to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeReturn {
    pub node: NodeId,
    pub absent_until: Nanos,
}

/// Whether the silence of a node counts against the store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Silence {
    /// The node may be right not to serve, for example because its data is damaged. The nodes of older runs all have this value.
    #[default]
    Excused,
    /// The node has to serve, but the run ended before it had got all of its time.
    Unconfirmed,
    /// The node has to serve, and a longer wait did not bring it back.
    Confirmed,
}

/// Something that raftcheck did in the place of an operator, after the healing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum Intervention {
    /// A restart of the `nodes` that had got a disk error.
    Restart { at: Nanos, nodes: Vec<NodeId> },
    /// The `repair` of the store file was run. Unless `is_cause_certain`, the nodes may only have been away in turn.
    Repair {
        at: Nanos,
        #[serde(default)]
        cause: RepairCause,
        #[serde(rename = "were_all_down")]
        is_cause_certain: bool,
        error: Option<String>,
    },
}

/// The `repair` of the store file for one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRepairRecord {
    pub node: NodeId,
    pub after: NodeRepairCause,
    /// When its cause was seen.
    pub at: Nanos,
    /// False for the step of a former leader, if the node was not seen to lead.
    pub is_cause_certain: bool,
    /// The last error, if no attempt has succeeded.
    pub error: Option<String>,
}

impl Intervention {
    /// When it began.
    pub fn at(&self) -> Nanos {
        let (Self::Restart { at, .. } | Self::Repair { at, .. }) = self;
        *at
    }

    /// One sentence for people.
    pub fn text(&self) -> String {
        match self {
            Self::Restart { nodes, .. } => {
                format!(
                    "{} made no progress after a disk error, and got one restart",
                    stores::ids::list(nodes)
                )
            }
            Self::Repair { cause, is_cause_certain, error, .. } => {
                let cause = match cause {
                    RepairCause::MajorityLost if !is_cause_certain => {
                        "half of the nodes had been under a fault"
                    }
                    _ => cause.text(),
                };
                let error = error.as_ref().map(|error| format!(", but {}", checker::history::visible(error)));
                format!(
                    "the cluster stayed down after {cause}, so raftcheck ran the `repair` of the store file{}",
                    error.unwrap_or_default()
                )
            }
        }
    }
}

impl RunRecord {
    /// When all faults were undone.
    pub fn healed_at(&self) -> Option<Nanos> {
        self.phases.iter().find(|phase| phase.phase == Phase::Recovery).map(|phase| phase.at)
    }

    /// Whether the healed cluster has served writes and reads. Single nodes may still be down.
    pub fn has_recovered(&self) -> bool {
        self.recovered_after.is_some() && self.read_outage.is_none()
    }

    /// Whether the run ended in its first start, because the cluster did not form or a node exited.
    pub fn has_first_start_failed(&self) -> bool {
        self.unformed.is_some() || (self.phases.is_empty() && self.first_unexpected_exit().is_some())
    }

    pub fn repair(&self) -> Option<&Intervention> {
        self.interventions.iter().find(|intervention| matches!(intervention, Intervention::Repair { .. }))
    }

    pub fn done_node_repairs(&self) -> impl Iterator<Item = &NodeRepairRecord> {
        self.node_repairs.iter().filter(|step| step.error.is_none())
    }

    /// The silent nodes of this kind. The roster can excuse one that the recording has waited for.
    pub fn silent_nodes(&self, silence: Silence) -> impl Iterator<Item = &SilentNode> {
        self.silent.iter().filter(move |silent| {
            silence == if self.excuse(silent.node).is_some() { Silence::Excused } else { silent.silence }
        })
    }

    pub fn excuse(&self, node: NodeId) -> Option<Excuse> {
        self.roster.as_ref()?.excuse(node)
    }

    /// Keeps the mean delay of the harness's timers if it may explain why the cluster or a node does not work.
    pub fn note_timer_delay(&mut self, mean_ns: Nanos) {
        self.timer_delay_ns = (!self.has_recovered() || !self.silent.is_empty()).then_some(mean_ns);
    }
}
