//! Whether the situation that a scenario is about has come about.
//!
//! Invariant: `run`, the gate, the rules and the answers of `ask` all take this from the one [`Omission`] here, so none of them passes a run
//! that another one calls untested. What a scenario demands is written in its file.

use std::collections::{BTreeMap, BTreeSet};

use nemesis::target::Effect;
use rundir::{Nanos, StepStatus};
use script::rule::NO_EFFECT;
use stores::isolation::{Reads, TransactionOptions};
use stores::system::NodeId;
use suite::{NotTested, Suite};

use super::{Item, Omission};
use crate::evidence::RecordedRun;

/// The first part of the situation that did not come about.
pub(super) fn omission(suite: &Suite, recorded: &RecordedRun) -> Option<Omission> {
    let script = suite.script.as_ref()?;
    let of_portable = || {
        let why = idle_fault(recorded)
            .or_else(|| uncontended_locks(recorded))
            .or_else(|| unread_replicas(suite, recorded));
        why.filter(|_| script.is_portable && recorded.is_whole())
    };
    let reason = match stated_by_steps(recorded).or_else(of_portable) {
        Some(why) => NotTested::NoEffect { why },
        None if script.assumes_leader && !is_sole_writer(first_replica(suite)?, recorded) => {
            NotTested::MissingKeys { keys: vec!["leader".to_owned()] }
        }
        None => return None,
    };
    Some(Omission { item: Item::Situation, reason })
}

/// The note of the first step with the label `no_effect`.
pub(super) fn stated_by_steps(recorded: &RecordedRun) -> Option<String> {
    let mut done = recorded.steps.iter().filter(|step| step.came == StepStatus::Done);
    let step = done.find(|step| step.label.as_deref() == Some(NO_EFFECT))?;
    Some(suite::clause(&step.note.clone().unwrap_or_else(|| step.text())))
}

fn idle_fault(recorded: &RecordedRun) -> Option<String> {
    recorded.faults.spans.iter().find_map(|span| match &span.undone.as_ref()?.effect {
        Effect::None(why) => Some(suite::clause(&format!("{} {}: {why}", span.kind, span.target))),
        _ => None,
    })
}

/// A store that grants every acquire looks correct until two clients ask for one lock.
pub(super) fn uncontended_locks(recorded: &RecordedRun) -> Option<String> {
    let mut acquires = recorded.history.operations().filter(|call| call.op.name() == "acquire").peekable();
    acquires.peek()?;
    let mut first_to_ask = BTreeMap::new();
    let is_contended =
        acquires.any(|call| *first_to_ask.entry(call.op.key()).or_insert(call.process) != call.process);
    (!is_contended)
        .then(|| "not checked: whether a lock excludes others. No two clients asked for the same lock, so raise `clients`".to_owned())
}

fn unread_replicas(suite: &Suite, recorded: &RecordedRun) -> Option<String> {
    (TransactionOptions::of(&suite.workload.settings).reads? == Reads::Replica).then_some(())?;
    let answered = recorded.history.operations().filter(|call| call.reply().is_some());
    let nodes = BTreeSet::from_iter(answered.filter_map(|call| call.node));
    (nodes.len() == 1)
        .then(|| "one node answered all transactions, so none is known to have read at a replica".to_owned())
}

/// The node that stands in for the leader of a store that reports none.
fn first_replica(suite: &Suite) -> Option<NodeId> {
    suite.system.facts().replicas(suite.system.nodes).first().copied()
}

/// Whether no other node has acknowledged a write before the first fault, as in a database with a fixed primary.
fn is_sole_writer(node: NodeId, recorded: &RecordedRun) -> bool {
    let faults = recorded.faults.spans.iter().filter(|span| span.was_injected());
    let first_fault = faults.map(|span| span.start).min().unwrap_or(Nanos::MAX);
    let name = node.to_string();
    (recorded.history.operations().filter(|call| workloads::is_write(call.op)))
        .filter(|call| call.acknowledged().is_some_and(|answer| answer.time < first_fault))
        .all(|call| call.node == Some(&name))
}

#[cfg(test)]
mod tests;
