//! Registers that are read and written together, looked at one at a time.
//!
//! Leaving out all steps but those on one register turns an order of the transactions into one of reads, writes and CAS of
//! that register. So what is violated for one register is violated for all, and the rules for registers find it without a
//! search over all of them. That no single register is violated says nothing, unless there is only one.

use std::collections::BTreeMap;

use super::kinds::{Judge, Kind};
use super::search::SearchResult;
use super::sub_budget::with_sub_budget;
use super::{Call, Contradiction, KeyResult, shrink};
use crate::history::{Key, Op, Reply, Value};
use crate::model::{RegisterStep, steps};
use crate::verdict::Budget;

/// The operations of the transactions on one register.
#[derive(Default)]
struct Projection {
    /// The positions of the transactions.
    origins: Vec<usize>,
    operations: Vec<(Op, Option<Reply>)>,
}

/// Judges transactions on registers.
pub(super) fn judge(calls: &[Call<'_>], budget: &Budget<'_>) -> KeyResult {
    let projections = match project(calls) {
        Ok(projections) => projections,
        Err(result) => return result,
    };
    let only = projections.len() == 1;
    for projection in projections.values() {
        let view: Vec<Call<'_>> = projection
            .origins
            .iter()
            .zip(&projection.operations)
            .map(|(&at, (op, reply))| Call { op, reply: reply.as_ref(), ..calls[at] })
            .collect();
        match of_one(&view, budget) {
            KeyResult::Violated(found) => {
                let picked = found.calls.iter().map(|&at| projection.origins[at]).collect();
                return KeyResult::Violated(Contradiction::new(picked, found.why));
            }
            KeyResult::Holds(order) if only && view.len() == calls.len() => return KeyResult::Holds(order),
            _ => {}
        }
    }
    KeyResult::NotCovered
}

/// Judges one register, with a small part of the budget.
fn of_one(calls: &[Call<'_>], budget: &Budget<'_>) -> KeyResult {
    match Kind::Register.rule(calls, budget) {
        KeyResult::Violated(found) => {
            return KeyResult::Violated(shrink::sharpen(calls, found, &Kind::Register, budget));
        }
        KeyResult::Holds(order) => return KeyResult::Holds(order),
        _ => {}
    }
    let looks = 64 + calls.len() as u64 / 16;
    match with_sub_budget(budget, looks, |budget| Kind::Register.search(calls, budget)) {
        SearchResult::Violated => {
            let core = shrink::shrink(calls, &Kind::Register, budget);
            let why = format!(
                "no possible order of these {} transactions explains what they saw of one register",
                core.len()
            );
            KeyResult::Violated(Contradiction::new(core.iter().map(|kept| kept.position).collect(), why))
        }
        _ => KeyResult::NotCovered,
    }
}

/// The effect of a transaction on one register.
#[derive(Clone, Copy, Default)]
pub(super) struct ProjectedEffect<'h> {
    /// The value that the transaction found in the register.
    pub(super) found: Option<&'h Value>,
    /// The value that the transaction left in the register.
    pub(super) put: Option<&'h Value>,
}

/// The effect of a call on each register that it names. `Err` says why the call has no such effects.
pub(super) fn effects<'h>(
    call: &Call<'h>,
) -> Result<BTreeMap<&'h Value, ProjectedEffect<'h>>, NotProjectable> {
    let mut effects: BTreeMap<&Value, ProjectedEffect<'_>> = BTreeMap::new();
    for step in steps(call.op, call.reply).ok_or(NotProjectable::Unknown)? {
        let (register, seen) = match step {
            RegisterStep::Read(register, None) => {
                effects.entry(register).or_default();
                continue;
            }
            RegisterStep::Read(register, Some(seen)) | RegisterStep::Is(register, seen) => (register, seen),
            RegisterStep::Write(register, value) => {
                effects.entry(register).or_default().put = Some(value);
                continue;
            }
        };
        let effect = effects.entry(register).or_default();
        if effect.put.or(effect.found).is_some_and(|held| held != seen) {
            return Err(NotProjectable::Contradicts(seen.clone()));
        }
        if effect.put.is_none() {
            effect.found = Some(seen);
        }
    }
    Ok(effects)
}

/// Why a call cannot be split into effects on single registers.
pub(super) enum NotProjectable {
    /// The call is no transaction.
    Unknown,
    /// The call saw this value where it had seen or put another one.
    Contradicts(Value),
}

fn project(calls: &[Call<'_>]) -> Result<BTreeMap<Value, Projection>, KeyResult> {
    let mut projections: BTreeMap<Value, Projection> = BTreeMap::new();
    for (at, call) in calls.iter().enumerate() {
        let effects = match effects(call) {
            Ok(effects) => effects,
            Err(NotProjectable::Contradicts(seen)) if call.reply.is_some() => {
                let why = format!(
                    "{call} contradicts itself: it saw {seen} after it had seen or written another value"
                );
                return Err(KeyResult::Violated(Contradiction::new(vec![at], why)));
            }
            Err(_) => return Err(KeyResult::NotCovered),
        };
        for (register, ProjectedEffect { found, put }) in effects {
            // Also one of which nothing is known here counts as a register of this history.
            let projection = projections.entry(register.clone()).or_default();
            let key = Key::new(match register {
                Value::Text(name) => name.to_string(),
                other => other.to_string(),
            });
            let done = call.reply.map(|_| Reply::Done);
            let operation = match (found, put) {
                (Some(found), Some(put)) => {
                    (Op::Cas { key, expected: found.clone(), new: put.clone() }, done)
                }
                (None, Some(put)) => (Op::Write { key, value: put.clone() }, done),
                (Some(found), None) if call.reply.is_some() => {
                    (Op::Read { key }, Some(Reply::Value(found.clone())))
                }
                _ => continue,
            };
            projection.origins.push(at);
            projection.operations.push(operation);
        }
    }
    Ok(projections)
}
