//! Recognises a history that has the functions of a model, but whose reads return something else, such as a map of counters.
//!
//! Invariant: a history is refused only if none of its answers fits. One malformed answer among good ones is the store's mistake.

use rustc_hash::FxHashSet;

use super::settle::Unmodelled;
use super::{Recorded, Specification, usual};
use crate::history::{Op, Operation, Reply, Value};

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Shape {
    Scalar,
    Collection,
    Map,
}

fn shape(value: &Value) -> Shape {
    match value {
        Value::List(_) | Value::Set(_) => Shape::Collection,
        Value::Map(_) => Shape::Map,
        _ => Shape::Scalar,
    }
}

/// The name by which the models know the function of a call.
pub(super) fn function(op: &Op) -> &str {
    match op {
        Op::Other { function, .. } => usual::name(function).unwrap_or(function),
        _ => op.name(),
    }
}

/// The value or the element that a call stores.
pub(super) fn written(op: &Op) -> Option<&Value> {
    match op {
        Op::Write { value, .. }
        | Op::Cas { new: value, .. }
        | Op::Append { value, .. }
        | Op::Add { value, .. } => Some(value),
        Op::Other { argument, .. }
            if matches!(function(op), "write" | "put" | "append" | "add" | "enqueue") =>
        {
            Some(argument)
        }
        _ => None,
    }
}

/// The answer of a read or a dequeue that has found something.
pub(super) fn returned<'h>(call: &Operation<'h>) -> Option<&'h Value> {
    let Reply::Value(value) = call.reply()? else { return None };
    let reads = matches!(function(call.op), "read" | "get" | "members" | "dequeue" | "drain");
    (reads && *value != Value::Nil).then_some(value)
}

pub(super) fn elements(value: &Value) -> Option<&[Value]> {
    match value {
        Value::List(items) => Some(items),
        Value::Set(items) => Some(items),
        _ => None,
    }
}

/// Fails if the history has answers, and the model could give none of them for any order of the calls.
pub(super) fn check(specification: Specification, recorded: &Recorded) -> Result<(), Unmodelled> {
    use Specification as S;
    let calls = || recorded.recording.operations();
    let stored: FxHashSet<Shape> = calls().filter_map(|call| written(call.op)).map(shape).collect();
    // Without any write, the reads show the initial value.
    let is_stored = |value: &Value| stored.is_empty() || stored.contains(&shape(value));
    let has_stored = |value: &Value| elements(value).is_some_and(|items| items.iter().any(is_stored));
    let holds_lists = specification.holds_lists(&recorded.functions);
    let mut misfit = None;
    for call in calls() {
        let Some(value) = returned(&call) else { continue };
        let fits = match specification {
            S::MultiRegister => true,
            S::Counter => matches!(value, Value::Int(_)),
            _ if elements(value).is_some_and(<[Value]>::is_empty) => continue,
            S::Set => has_stored(value),
            _ if holds_lists || function(call.op) == "drain" => has_stored(value) || is_stored(value),
            _ => is_stored(value),
        };
        if fits {
            return Ok(());
        }
        misfit.get_or_insert((call.op, value));
    }
    let Some((op, value)) = misfit else { return Ok(()) };
    let why = format!(
        "it returns values such as {value}, whose shape does not fit the updates of the model {specification}. Convert the \
         history so that each call has one :key, and each read returns only the value of that key"
    );
    Err(Unmodelled { function: op.name().to_owned(), why })
}
