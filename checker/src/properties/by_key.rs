//! The common part of the properties that look at the operations of one key at a time, in one pass.

use std::collections::BTreeMap;

use super::Run;
use crate::history::{Key, Op, Operation, Reply, Value};
use crate::linearizability::evidence;
use crate::params::{Param, Params};
use crate::verdict::{Budget, Cause, Coverage, Summary, Verdict};

/// How many things of a key were examined, or the verdict if the property does not simply hold there.
pub(super) type Examined = Result<u64, Verdict>;

/// Like [`count_in_keys`], as a verdict. It is inconclusive if there was nothing to examine.
pub(super) fn judge_keys(
    run: &Run<'_>,
    budget: &Budget<'_>,
    unit: &str,
    judge: &dyn Fn(&[Operation<'_>]) -> Examined,
) -> Verdict {
    match count_in_keys(run, budget, judge) {
        Ok(0) => undecided(format!("there were no {unit}")),
        Ok(examined) => Verdict::Holds(Coverage::new(examined, unit)),
        Err(verdict) => verdict,
    }
}

/// Judges the operations of each key, in the order of their invocations. A violation wins over a key that is undecided.
pub(super) fn count_in_keys(
    run: &Run<'_>,
    budget: &Budget<'_>,
    judge: &dyn Fn(&[Operation<'_>]) -> Examined,
) -> Examined {
    let mut keys: BTreeMap<&Key, Vec<usize>> = BTreeMap::new();
    for (at, operation) in run.history.operations().enumerate() {
        keys.entry(operation.op.key()).or_default().push(at);
    }
    let mut examined = 0;
    let mut open = None;
    for (key, positions) in keys {
        if (budget.expired)() {
            return Err(Verdict::Inconclusive(Cause::Time { reached: format!("key {key}") }));
        }
        let operations: Vec<_> = positions.into_iter().map(|at| run.history.operation(at)).collect();
        match judge(&operations) {
            Ok(count) => examined += count,
            Err(verdict @ Verdict::Violated(_)) => return Err(verdict),
            Err(verdict) => open = open.or(Some(verdict)),
        }
    }
    open.map_or(Ok(examined), Err)
}

/// A violation that these operations prove.
pub(super) fn violated(summary: impl Into<Summary>, proof: &[&Operation<'_>]) -> Verdict {
    super::evidence::violated(summary, proof.iter().copied().map(evidence).collect())
}

pub(super) fn undecided(reason: String) -> Verdict {
    Verdict::Inconclusive(Cause::Evidence { reason })
}

/// The argument, if the operation calls the function of this name.
pub(super) fn argument<'h>(operation: &Operation<'h>, name: &str) -> Option<&'h Value> {
    match operation.op {
        Op::Other { function, argument, .. } if **function == *name => Some(argument),
        _ => None,
    }
}

/// The answer of an acknowledged operation. An answer without a value is nil.
pub(super) fn answer<'h>(operation: &Operation<'h>) -> Option<&'h Value> {
    operation.reply().map(|reply| match reply {
        Reply::Value(value) => value,
        Reply::Done | Reply::Mismatch(_) => &Value::Nil,
    })
}

/// The items of a list. Nil is an empty list.
pub(super) fn items(value: &Value) -> Option<&[Value]> {
    match value {
        Value::List(items) => Some(items),
        Value::Nil => Some(&[]),
        _ => None,
    }
}

/// Whether `first` was acknowledged before `second` was invoked.
pub(super) fn precedes(first: &Operation<'_>, second: &Operation<'_>) -> bool {
    first.acknowledged().is_some_and(|end| end.index < second.invoked.index)
}

/// Whether the operation belongs to the final reads.
pub(super) fn is_final(run: &Run<'_>, operation: &Operation<'_>) -> bool {
    run.final_reads_from.is_some_and(|from| operation.invoked.index >= from)
}

/// Whether a setting is this word.
pub(super) fn is_set(params: &Params, setting: &str, word: &str) -> bool {
    matches!(params.0.get(setting), Some(Param::Text(text)) if text == word)
}
