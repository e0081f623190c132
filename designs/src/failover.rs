//! Epochs and failure detection, for the designs in which a node takes over when the leader is silent.

use std::rc::Rc;
use std::time::Duration;

use raftkv::host::RequestResult;
use raftkv::raft::io::{NodeId, Refusal};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use tokio::time::sleep;

use crate::kind::{Setup, Switch};
use crate::node::{Design, Node, TICK, jitter};

pub(crate) const FAILOVER: Switch = Switch {
    name: "election_timer",
    values: &["random", "manual"],
    doc: "A node takes over after 300 to 600 ms of silence, or only at a `campaign` step.",
};
pub(crate) const FENCING: Switch = Switch {
    name: "fencing",
    values: &["epoch", "none"],
    doc: "Whether replicas refuse a leader once they know of a later one.",
};

const SILENCE: Duration = Duration::from_millis(300);

/// A leader's term, or a ballot of Paxos. No two nodes use the same epoch.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Epoch {
    pub(crate) number: u64,
    pub(crate) owner: Option<NodeId>,
}

impl Epoch {
    pub(crate) fn next(self, owner: NodeId) -> Self {
        Self { number: self.number + 1, owner: Some(owner) }
    }
}

/// A node's view of the leadership.
#[derive(Default)]
pub(crate) struct Leadership {
    /// The latest known epoch. It is durable.
    pub(crate) epoch: Epoch,
    /// Whether this node leads `epoch`. A restart clears this flag.
    pub(crate) leads: bool,
    /// Whether the leader was heard since the last check.
    pub(crate) heard: bool,
}

impl Leadership {
    pub(crate) fn enter(&mut self, epoch: Epoch) {
        *self = Self { epoch, leads: false, heard: true };
    }

    /// The epoch that this node leads.
    pub(crate) fn own(&self) -> Option<Epoch> {
        self.leads.then_some(self.epoch)
    }

    /// Whether a request of this epoch is obeyed.
    pub(crate) fn admits(&mut self, setup: &Setup, epoch: Epoch) -> bool {
        self.heard |= epoch == self.epoch;
        epoch >= self.epoch || (setup.rule(&FENCING) == "none" && !self.leads)
    }

    pub(crate) fn redirect(&self, id: NodeId) -> RequestResult {
        RequestResult::Refused(Refusal::NotLeader { leader: self.epoch.owner.filter(|owner| *owner != id) })
    }

    pub(crate) fn status(&self, last_index: usize) -> Json {
        json!({ "role": if self.leads { "leader" } else { "follower" }, "term": self.epoch.number, "last_log_index": last_index })
    }
}

/// Lets the node campaign whenever the leader is silent.
pub(crate) async fn watch<D: Design>(node: Rc<Node<D>>, leadership: fn(&mut D) -> &mut Leadership) {
    let mut silent = Duration::ZERO;
    let mut limit = SILENCE + jitter(SILENCE);
    while node.setup.rule(&FAILOVER) != "manual" {
        sleep(TICK).await;
        let leads = leadership(&mut node.state()).leads;
        let heard = std::mem::take(&mut leadership(&mut node.state()).heard);
        silent = if leads || heard { Duration::ZERO } else { silent + TICK };
        if silent >= limit {
            D::campaign(&node).await;
            limit = SILENCE + jitter(SILENCE);
        }
    }
}
