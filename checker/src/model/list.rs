//! A key to which can be appended: one of a key-value store with `append`, beside all that a [`Register`] does. Initially nil,
//! which reads as the empty list and as the empty text too.
//!
//! | function | legal | then |
//! |---|---|---|
//! | `append` of `v` | always | `v` is the last |
//! | `read`, `get` -> `[a b c]` | while these are in it, in this order | - |
//! | `read`, `get` -> `"abc"` | while the texts in it make this one | - |
//! | `write`, `put` of `v` | always | `v` is all there is |
//! | `cas` of `[u v]` | while a read would show `u` | `v` is all there is |
//! | `delete` | always | it is nil |
//!
//! So it is a list or a text, as the reads have it: after `put "a"` and `append "b"` both `"ab"` and `["a" "b"]` are what a
//! store can answer. The models `append` and, with appends, `kv` are this one. A change of unknown outcome may have taken effect.

use super::{Class, Model, Register};
use crate::history::formats::Specification;
use crate::history::{Op, Reply, Value};

#[derive(Clone, Copy, Debug, Default)]
pub struct List;

/// The pieces of a value, in order. A scalar is one piece. Nil has no pieces.
pub(crate) fn pieces(value: &Value) -> &[Value] {
    match value {
        Value::Nil => &[],
        Value::List(items) => items,
        scalar => std::slice::from_ref(scalar),
    }
}

/// Whether a key that holds this is read as `seen`.
fn reads_as(held: &Value, seen: &Value) -> bool {
    pieces(held) == pieces(seen) || matches!(seen, Value::Text(text) if is_text_of(pieces(held), text))
}

fn is_text_of(pieces: &[Value], text: &str) -> bool {
    let rest = pieces.iter().try_fold(text, |rest, piece| match piece {
        Value::Text(piece) => rest.strip_prefix(&**piece),
        _ => None,
    });
    rest == Some("")
}

/// Whether a CAS that expects `expected` may be refused by a key that holds `held`. A store may distinguish
/// an absent key from an empty text.
fn may_refuse(held: &Value, expected: &Value) -> bool {
    !reads_as(held, expected) || (pieces(held).is_empty() && *expected == Value::Text("".into()))
}

impl Model for List {
    type State = Value;

    fn initial(&self) -> Value {
        Value::Nil
    }

    fn class(&self, op: &Op) -> Option<Class> {
        match op {
            Op::Append { .. } => Some(Class::Total),
            other => Register.class(other),
        }
    }

    fn step(&self, state: &Value, op: &Op, reply: Option<&Reply>) -> Option<Value> {
        match (op, reply) {
            (Op::Append { value, .. }, None | Some(Reply::Done)) => {
                Some(Value::List(pieces(state).iter().chain([value]).cloned().collect()))
            }
            (Op::Read { .. }, Some(Reply::Value(seen))) => reads_as(state, seen).then(|| state.clone()),
            (Op::Cas { expected, new, .. }, None | Some(Reply::Done)) => {
                reads_as(state, expected).then(|| new.clone())
            }
            (Op::Cas { expected, .. }, Some(Reply::Mismatch(reported))) => {
                let fits = reported.as_ref().is_none_or(|reported| reads_as(state, reported));
                (fits && may_refuse(state, expected)).then(|| state.clone())
            }
            _ => Register.step(state, op, reply),
        }
    }

    fn advance(&self, state: Value, op: &Op, reply: Option<&Reply>) -> Option<Value> {
        match (state, op, reply) {
            (Value::List(mut items), Op::Append { value, .. }, None | Some(Reply::Done)) => {
                items.push(value.clone());
                Some(Value::List(items))
            }
            (state, ..) => self.step(&state, op, reply),
        }
    }

    fn specification(&self) -> Option<Specification> {
        Some(Specification::Append)
    }
}
