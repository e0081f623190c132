//! Reads that show maps: a value of one register, several registers that are read together, or the accounts of a bank.
//!
//! Invariant: a history is judged as one of them only if its writes say which. Where none wrote what was read, it is refused,
//! because every model would accuse the store of something else.

use rustc_hash::FxHashSet;

use super::{Recorded, Specification, UnknownFunction, usual};
use crate::history::{Op, Outcome, Reply, Value};

/// The map that an answer shows.
fn map_of(outcome: Option<&Outcome>) -> Option<&Value> {
    match outcome {
        Some(Outcome::Ok(Reply::Value(value @ Value::Map(_)))) => Some(value),
        _ => None,
    }
}

/// Chooses the specification for a history whose functions are those of a register.
pub(super) fn specification(
    recorded: &Recorded,
    otherwise: Specification,
) -> Result<Specification, UnknownFunction> {
    let read = || recorded.recording.operations().filter_map(|operation| map_of(operation.outcome));
    if recorded.recording.outcomes().iter().all(|outcome| map_of(Some(outcome)).is_none()) {
        return Ok(otherwise);
    }
    let mut written: FxHashSet<&Value> = FxHashSet::default();
    let mut entries: FxHashSet<&(Value, Value)> = FxHashSet::default();
    for operation in recorded.recording.operations() {
        if let Op::Write { value, .. } | Op::Cas { new: value, .. } = operation.op {
            written.insert(value);
            if let Value::Map(map) = value {
                entries.extend(map.iter());
            }
        }
    }
    let unwritten = read().find(|value| !written.contains(value));
    let Some(Value::Map(map)) = unwritten else { return Ok(otherwise) };
    if !entries.is_empty() && map.iter().all(|entry| entry.1 == Value::Nil || entries.contains(entry)) {
        return Ok(Specification::MultiRegister);
    }
    let reads = recorded.functions.iter().find(|function| {
        let name = function.name.as_str();
        matches!(usual::name(name).unwrap_or(name), "read" | "get")
    });
    let Some(function) = reads else { return Ok(otherwise) };
    let map = Value::Map(map.clone());
    let against = format!(
        "its reads show maps that nobody wrote, such as {map}. Name the model: --model multi-register if each entry is a \
         register, --model register if a map is one value; add --initial '{map}' if it was there at first. There is no model for \
         the accounts of a bank"
    );
    Err(UnknownFunction { function: function.clone(), against })
}
