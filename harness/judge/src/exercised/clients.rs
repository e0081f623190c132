//! What the store has answered to the clients of a run, and when.
//!
//! A check of the history also holds if nothing was written before a fault, or nothing was read after it. Only these facts tell such a
//! run from one that has tested the store.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use checker::history::formats::Specification;
use checker::history::padding::Padded;
use checker::history::{Key, Op, Operation, Recording, Reply};
use nemesis::traits::{self, FaultClass};
use rundir::{FaultSpan, Nanos, is_between_final_reads};
use serde::{Deserialize, Serialize};

use crate::evidence::RecordedRun;

/// Distinct keys are counted up to this number, which bounds the memory for a long run.
const KEYS_MAX: usize = 100_000;

/// The answers that the checks of the history had to judge. In a run without faults, every answer counts as before and after them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClientAnswers {
    /// The updates that were acknowledged before the last fault ended.
    pub updates_before_healing: u64,
    /// The answers after the first fault that could have contradicted another answer.
    pub observations: u64,
    /// The nodes that gave these answers, and the number of their keys.
    pub nodes: BTreeSet<String>,
    pub keys: u64,
    /// How many calls of each function succeeded after the first fault.
    pub successes: BTreeMap<String, u64>,
    /// The answers about a key whose value was written before a crash, and not since. Only these can show what the crash has lost.
    pub reads_across_crashes: u64,
    /// The size of the largest padded value whose write was acknowledged.
    pub value_bytes_max: u64,
    /// The size of the largest padded value that the store did not acknowledge, while it did acknowledge ordinary writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused_bytes_max: Option<u64>,
    /// The calls that were sent again after an unknown outcome, and then answered. `None` unless the calls have ids.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retries: Option<u64>,
}

impl ClientAnswers {
    pub(super) fn new(recorded: &RecordedRun) -> Self {
        let faults = || recorded.faults.spans.iter().filter(|span| span.may_have_caused(Nanos::MAX));
        let first_fault = faults().map(|span| span.start).min().unwrap_or(0);
        let end = |span: &FaultSpan| span.end().unwrap_or(Nanos::MAX);
        let healing = faults().map(end).max().unwrap_or(Nanos::MAX);
        let mut answers = Self::default();
        let (mut nodes, mut keys, mut successes) = (BTreeSet::new(), HashSet::new(), BTreeMap::new());
        for call in recorded.history.operations().filter(|call| !is_between_final_reads(call.op)) {
            let Some(answered) = call.acknowledged().map(|event| event.time) else { continue };
            if !call.op.is_read() && answered <= healing {
                answers.updates_before_healing += 1;
            }
            if let Op::Write { value, .. } = call.op
                && let Some(padded) = Padded::of(value)
            {
                answers.value_bytes_max = answers.value_bytes_max.max(padded.bytes);
            }
            if answered < first_fault {
                continue;
            }
            *successes.entry(call.op.name()).or_default() += 1;
            if is_observation(&call) {
                answers.observations += 1;
                nodes.extend(call.node);
                if keys.len() < KEYS_MAX {
                    keys.insert(call.op.key());
                }
            }
        }
        Self {
            reads_across_crashes: reads_across_crashes(recorded),
            refused_bytes_max: refused_bytes_max(&recorded.history),
            retries: recorded.record.as_ref().and_then(|record| Some(record.retries?.answered)),
            nodes: nodes.into_iter().map(str::to_owned).collect(),
            keys: keys.len() as u64,
            successes: successes.into_iter().map(|(name, count)| (name.to_owned(), count)).collect(),
            ..answers
        }
    }
}

/// A large write counts as refused only between two ordinary writes that succeed. Otherwise the store may just have been down.
fn refused_bytes_max(history: &Recording) -> Option<u64> {
    let (mut largest, mut unconfirmed, mut is_serving) = (None, None, false);
    for call in history.operations() {
        let Op::Write { value, .. } = call.op else { continue };
        match Padded::of(value) {
            Some(padded) if is_serving && call.reply().is_none() => {
                unconfirmed = unconfirmed.max(Some(padded.bytes));
            }
            Some(_) => {}
            None => {
                is_serving = call.reply().is_some();
                if is_serving {
                    largest = largest.max(unconfirmed);
                }
                unconfirmed = None;
            }
        }
    }
    largest
}

fn reads_across_crashes(recorded: &RecordedRun) -> u64 {
    let spans = recorded.faults.spans.iter().filter(|span| span.may_have_caused(Nanos::MAX));
    let fault_of = |span: &FaultSpan| {
        span.crash_point().map_or(span.kind.clone(), |hit| traits::timed_fault(hit.how).to_owned())
    };
    let crashes: Vec<Nanos> = spans.filter(|span| is_crash(&fault_of(span))).map(|span| span.start).collect();
    if crashes.is_empty() {
        return 0;
    }
    let mut written: HashMap<&Key, Nanos> = HashMap::new();
    let mut count = 0;
    for call in recorded.history.operations() {
        let Some(answered) = call.acknowledged().map(|event| event.time) else { continue };
        if is_observation(&call)
            && let Some(written_at) = written.get(call.op.key())
        {
            let next_crash = crashes.get(crashes.partition_point(|crash| crash < written_at));
            if next_crash.is_some_and(|crash| *crash <= call.invoked.time) {
                count += 1;
            }
        }
        if call.op.is_read() || (written.len() >= KEYS_MAX && !written.contains_key(call.op.key())) {
            continue;
        }
        // A set or a list keeps its older elements, so only these calls replace what a crash may have lost.
        let time = written.entry(call.op.key()).or_insert(answered);
        if matches!(call.op, Op::Write { .. } | Op::Delete { .. })
            || (matches!(call.op, Op::Cas { .. }) && call.reply() == Some(&Reply::Done))
        {
            *time = answered;
        }
    }
    count
}

/// Whether a fault of this kind kills or stops a node, or cuts its power.
pub(super) fn is_crash(fault: &str) -> bool {
    traits::of(fault)
        .and_then(|traits| traits.class)
        .is_some_and(|class| class == FaultClass::KILL || class == FaultClass::POWER_FAILURE)
}

/// Whether the answer to a call could have contradicted another answer. The checks ignore the answer to an increment.
pub(super) fn is_observation(call: &Operation<'_>) -> bool {
    call.op.name() != "increment" && Specification::observes(call)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exercised::success::tests::history;

    #[test]
    fn a_store_that_takes_no_ordinary_write_has_not_refused_a_size() {
        let refused =
            ["WlW", "WLW", "wlw", "WlwW", "WwlW", "Wl"].map(|calls| refused_bytes_max(&history(calls).0));
        assert_eq!(refused, [Some(9000), None, None, None, None, None]);
    }
}
