//! Calls that were reported as failed, and whose effect was seen anyway.
//!
//! A failed call had no effect, so it does not count. The most common mistake of a test is to report a timeout as a
//! failure, and then the effect comes from nowhere. Where a failed call explains a contradiction, the
//! counterexample names it.
//! Invariant: this changes no verdict, and what is said of a call holds for the operations that are shown.

use rustc_hash::{FxHashMap, FxHashSet};

use super::kinds::{CallTies, JudgedAgainst};
use super::shrink::observed;
use super::sub_budget::with_sub_budget;
use super::{Call, Contradiction, Decision, OPEN, decide};
use crate::history::{Key, Op, Operation, Outcome, Value};
use crate::sort;
use crate::verdict::{Budget, PERHAPS_UNKNOWN, Summary};

/// With more failed calls than this, a reader could not tell which ones matter.
const TRIED: usize = 4096;
/// The most failed calls that an explanation names.
const NAMED: usize = 3;
/// How often one trial may check the budget.
const BUDGET_CHECKS: u64 = 64;

/// The role of failed calls in a contradiction.
pub(super) struct Suspects {
    /// Why these operations contradict each other.
    pub(super) why: Summary,
    /// The positions in the history of the operations that show the contradiction.
    pub(super) origins: Vec<usize>,
}

/// The failed calls that explain a contradiction of the calls on this key, if there are any.
pub(super) fn suspects<'h>(
    key: &Key,
    calls: &[Call<'h>],
    found: &Contradiction,
    operations: impl Iterator<Item = Operation<'h>>,
    against: JudgedAgainst<'_>,
    budget: &Budget<'_>,
) -> Option<Suspects> {
    let failed: Vec<Failed<'h>> = operations
        .enumerate()
        .filter(|(_, operation)| operation.failed() && !operation.op.is_read() && operation.op.key() == key)
        .map(|(origin, operation)| Failed::new(origin, &operation))
        .collect();
    let by_mismatch = from_mismatch(calls, found);
    if by_mismatch.is_some() || failed.is_empty() {
        return by_mismatch;
    }
    from_nowhere(calls, found, &failed).or_else(|| needed(calls, found, failed, against, budget))
}

/// The only contradicting call saw a value that nothing wrote, except for one compare-and-set that was answered with a mismatch.
fn from_mismatch(calls: &[Call<'_>], found: &Contradiction) -> Option<Suspects> {
    let [reader] = found.calls[..] else { return None };
    let reader = &calls[reader];
    let value = reader.observes().filter(|value| calls.iter().all(|call| call.puts() != Some(value)))?;
    let swaps = calls.iter().filter(|call| matches!(call.op, Op::Cas { new, .. } if new == value));
    let [swap] = Vec::from_iter(swaps)[..] else { return None };
    (swap.call < reader.ret && swap.origin != reader.origin).then(|| Suspects {
        why: Summary::from(format!(
            "{reader} saw {value}, but the compare-and-set that put {value} there was answered with a mismatch"
        ))
        .then("If that call was sent twice, the second answer must repeat the first"),
        origins: vec![swap.origin as usize, reader.origin as usize],
    })
}

/// A failed call, as if its outcome were unknown, and why it failed.
#[derive(Clone, Copy)]
struct Failed<'h> {
    call: Call<'h>,
    why: &'h str,
}

impl<'h> Failed<'h> {
    fn new(origin: usize, operation: &Operation<'h>) -> Self {
        let call = operation.invoked.index as u32 + 1;
        let call = Call { op: operation.op, reply: None, call, ret: OPEN, origin: origin as u32 };
        let why = match operation.outcome {
            Some(Outcome::Failed(why)) => why,
            _ => "",
        };
        Failed { call, why }
    }

    /// The reason for the failure, as a suffix for "reported as failed".
    fn because(&self) -> String {
        match self.why {
            "" => String::new(),
            why => format!(" ({})", Value::Word(why.into())),
        }
    }
}

/// One of the contradicting calls saw a value that only a failed call put there.
fn from_nowhere(calls: &[Call<'_>], found: &Contradiction, failed: &[Failed<'_>]) -> Option<Suspects> {
    let made: FxHashSet<&Value> = calls.iter().filter_map(Call::puts).collect();
    let makers: FxHashMap<&Value, &Failed<'_>> = failed
        .iter()
        .filter_map(|failure| Some((failure.call.puts()?, failure)))
        .filter(|(value, _)| **value != Value::Nil && !made.contains(value))
        .collect();
    found.calls.iter().find_map(|&at| {
        let reader = &calls[at];
        let (value, maker) = observed(reader).find_map(|value| Some((value, makers.get(value)?)))?;
        (maker.call.call < reader.ret).then(|| Suspects {
            why: Summary::from(format!(
                "{reader} saw {value}, but the call that put {value} there was reported as failed{}",
                maker.because()
            ))
            .then(PERHAPS_UNKNOWN),
            origins: vec![maker.call.origin as usize, reader.origin as usize],
        })
    })
}

/// Looks for a few failed calls that would resolve the contradiction if they had taken effect.
fn needed<'h>(
    calls: &[Call<'h>],
    found: &Contradiction,
    mut failed: Vec<Failed<'h>>,
    against: JudgedAgainst<'_>,
    budget: &Budget<'_>,
) -> Option<Suspects> {
    let core: Vec<Call<'h>> = found.calls.iter().map(|&at| calls[at]).collect();
    // Calls that are tied by values were already examined. If values repeat, almost any failed call could explain something.
    if against.judge(&core).ok()?.ties() == CallTies::Values {
        return None;
    }
    let end = core.iter().map(|call| call.ret).max()?;
    failed.retain(|failure| failure.call.call < end);
    let explain = |failed: &[Failed<'h>]| {
        let mut all = core.clone();
        all.extend(failed.iter().map(|failure| failure.call));
        sort::by_number(&mut all, |call| call.call);
        with_sub_budget(budget, BUDGET_CHECKS, |budget| {
            matches!(decide(&all, against, budget), Decision::Holds(_))
        })
    };
    if failed.len() > TRIED || explain(&[]) || !explain(&failed) {
        return None;
    }
    let mut chunk = failed.len().div_ceil(2);
    while chunk > 0 {
        let mut end = failed.len();
        while end > 0 {
            let start = end.saturating_sub(chunk);
            let rest = [&failed[..start], &failed[end..]].concat();
            if !rest.is_empty() && explain(&rest) {
                failed = rest;
            }
            end = start.min(failed.len());
        }
        chunk /= 2;
    }
    if failed.len() > NAMED {
        return None;
    }
    let descriptions: Vec<String> = failed.iter().map(|failure| failure.call.to_string()).collect();
    let they_were = if failed.len() == 1 { "it was" } else { "they were" };
    let doubt = format!(
        "{} would explain that, but {they_were} reported as failed{}",
        descriptions.join(" and "),
        failed[0].because(),
    );
    Some(Suspects {
        why: found.why.clone().then(doubt).then(PERHAPS_UNKNOWN),
        origins: core
            .iter()
            .chain(failed.iter().map(|failure| &failure.call))
            .map(|call| call.origin as usize)
            .collect(),
    })
}

#[cfg(test)]
mod tests;
