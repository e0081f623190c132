//! What the operator's steps for single nodes do to `recovers`, and the advice for a store file that has none.
//!
//! Invariant: a step that has failed, or whose cause was not seen, makes the check undecided. It never makes it pass.

use std::collections::BTreeSet;

use rundir::{NodeRepairRecord, RunRecord};
use stores::ids::list;
use stores::repair::NodeRepairCause;
use stores::system::{NodeId, StoreFacts};

use super::excerpt;

/// Why these nodes may be down through no fault of the store: the last step for one of them has not succeeded.
pub(super) fn failure(record: &RunRecord, nodes: impl IntoIterator<Item = NodeId>) -> Option<String> {
    nodes.into_iter().find_map(|node| {
        let last = record.node_repairs.iter().rfind(|step| step.node == node)?;
        let error = excerpt(last.error.as_ref()?);
        Some(format!(
            "the operator's step for {node} after {} has failed: {error}. Check `repair` in the store file",
            last.after.text()
        ))
    })
}

/// The doubt about a node that has needed the step of a former leader, although it was not seen to lead.
pub(super) fn doubt(record: &RunRecord) -> Option<String> {
    let node = record.node_repairs.iter().find(|step| !step.is_cause_certain)?.node;
    Some(format!(
        "{node} stayed unready until it got the `repair` of a former leader, although it was not seen to lead. That is a bug, \
         unless it has led for only a moment"
    ))
}

/// One remark for each cause.
pub(super) fn remarks(record: &RunRecord) -> impl Iterator<Item = String> {
    NodeRepairCause::WORDS.into_iter().filter_map(|(_, cause)| {
        let steps = Vec::from_iter(record.done_node_repairs().filter(|step| step.after == cause));
        let nodes =
            Vec::from_iter(BTreeSet::from_iter(steps.iter().map(|step: &&NodeRepairRecord| step.node)));
        let times =
            if steps.len() > nodes.len() { format!(", {} times in all", steps.len()) } else { String::new() };
        (!nodes.is_empty()).then(|| {
            format!(
                "raftcheck ran the `repair` of the store file for {} after {}{times}",
                list(&nodes),
                cause.text()
            )
        })
    })
}

/// The sentence on the step that these nodes may be waiting for.
pub(super) fn advice(facts: &StoreFacts, record: &RunRecord, nodes: &[NodeId]) -> Option<String> {
    let has_happened = |node: NodeId, cause| match cause {
        NodeRepairCause::Restart => record.exits.iter().any(|exit| exit.record.node == node.to_string()),
        NodeRepairCause::Deposed => {
            record.leaders.iter().flatten().rev().skip(1).any(|leader| leader.node == node)
        }
    };
    let has_step = |node, cause| {
        facts.role_of(node).is_some_and(|role| role.node_repairs.iter().any(|step| step.cause == cause))
    };
    let (word, cause) = NodeRepairCause::WORDS.into_iter().find(|&(_, cause)| {
        facts.has_store_file && nodes.iter().any(|&node| has_happened(node, cause) && !has_step(node, cause))
    })?;
    Some(format!(
        "if a node of your store waits for an operator after {}, name that step in the store file: `repair: {{ after: {word}, ... }}`",
        cause.text()
    ))
}
