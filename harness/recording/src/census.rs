//! Calls several nodes at one instant, to count how many of them serve.
//!
//! In many stores only the leader serves, or only the followers, or all but a witness. Which nodes those are changes with every
//! failover, but their number does not. So the number before the first fault is the control for the number after the healing.

use std::collections::BTreeMap;

use checker::history::{Op, Outcome};
use rundir::ServingCount;
use stores::system::NodeId;
use tokio::task::JoinSet;

use crate::prober::{Caller, Prober};

/// What each node has made of the same call. `Err` says why it has not served it.
pub(super) type Answers = BTreeMap<NodeId, Result<(), String>>;

pub(super) struct Census {
    prober: Prober,
    callers: BTreeMap<NodeId, Caller>,
}

/// The count before the first fault, and the read that it was taken with.
#[derive(Clone)]
pub(super) struct Baseline {
    pub(super) read: Op,
    pub(super) count: ServingCount,
}

#[derive(Default)]
pub(super) struct BaselineState {
    /// `None` unless at least two nodes have served side by side.
    pub(super) result: Option<Baseline>,
    /// Whether a count has ended in time, even if it gave no `result`.
    pub(super) is_counted: bool,
    pub(super) task: JoinSet<()>,
    pub(super) is_closed: bool,
    /// Whether the warm-up waits for the first count.
    pub(super) is_awaited: bool,
}

impl Census {
    pub(super) fn new(prober: Prober) -> Self {
        Self { prober, callers: BTreeMap::new() }
    }

    pub(super) async fn take(&mut self, nodes: &[NodeId], op: &Op) -> Answers {
        let mut calls = JoinSet::new();
        for &node in nodes {
            let mut caller = self.callers.remove(&node).unwrap_or_else(|| self.prober.direct(node));
            let op = op.clone();
            calls.spawn(async move { (node, caller.call(&op).await, caller) });
        }
        let mut answers = Answers::new();
        for (node, completion, caller) in calls.join_all().await {
            self.callers.insert(node, caller);
            let answer = match (completion.outcome, completion.node) {
                (Outcome::Ok(_), Some(other)) if other != node => Err(format!("its client turns to {other}")),
                (Outcome::Ok(_), _) => Ok(()),
                (Outcome::Failed(why) | Outcome::Unknown(why), _) => Err(why),
            };
            answers.insert(node, answer);
        }
        answers
    }

    /// Gives the node a new client for the next call. The old one may have turned to another node for good.
    pub(super) fn reconnect(&mut self, node: NodeId) {
        self.callers.remove(&node);
    }

    /// The nodes that serve, or `None` if none does. Several have to serve in two rounds in a row, because a leader and its successor
    /// may both answer in one round.
    pub(super) async fn stable_count(&mut self, nodes: &[NodeId], read: &Op) -> Option<ServingCount> {
        let first = count(&self.take(nodes, read).await);
        if first.serving.len() < 2 {
            return (!first.serving.is_empty()).then_some(first);
        }
        let second = count(&self.take(nodes, read).await);
        (first.serving == second.serving).then_some(second)
    }
}

fn count(answers: &Answers) -> ServingCount {
    let mut count = ServingCount::default();
    for (&node, answer) in answers {
        match answer {
            Ok(()) => count.serving.push(node),
            Err(why) => count.refusing.push((node, why.clone())),
        }
    }
    count
}
