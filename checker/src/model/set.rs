//! A grow-only set: add one element, read all members. Initially empty; the order of members means nothing.
//!
//! | function | legal | then |
//! |---|---|---|
//! | `add` of `v` | always | `v` is a member |
//! | `read`, `members` -> `#{a b}` | while these are the members | - |
//!
//! An add of unknown outcome may have taken effect. This is stricter than Jepsen's `checker/set`, which looks at the last
//! read only. Reference: `knossos.model/set`.

use std::collections::BTreeSet;

use super::{Class, Model};
use crate::history::formats::Specification;
use crate::history::{Op, Reply, Value};

#[derive(Clone, Copy, Debug, Default)]
pub struct GrowSet;

impl Model for GrowSet {
    type State = BTreeSet<Value>;

    fn initial(&self) -> BTreeSet<Value> {
        BTreeSet::new()
    }

    fn class(&self, op: &Op) -> Option<Class> {
        match op {
            Op::Members { .. } => Some(Class::ReadOnly),
            Op::Add { .. } => Some(Class::Total),
            _ => None,
        }
    }

    fn step(&self, state: &BTreeSet<Value>, op: &Op, reply: Option<&Reply>) -> Option<BTreeSet<Value>> {
        self.advance(state.clone(), op, reply)
    }

    fn advance(&self, mut state: BTreeSet<Value>, op: &Op, reply: Option<&Reply>) -> Option<BTreeSet<Value>> {
        let is_legal = match (op, reply) {
            (Op::Add { value, .. }, None | Some(Reply::Done)) => {
                state.insert(value.clone());
                true
            }
            // A member that is listed twice is no set.
            (Op::Members { .. }, Some(Reply::Value(Value::List(seen)))) => {
                seen.len() == state.len() && {
                    let mut members: Vec<&Value> = seen.iter().collect();
                    members.sort();
                    members.into_iter().eq(&state)
                }
            }
            (Op::Members { .. }, Some(Reply::Value(Value::Nil))) => state.is_empty(),
            (Op::Members { .. }, None) => true,
            _ => false,
        };
        is_legal.then_some(state)
    }

    fn specification(&self) -> Option<Specification> {
        Some(Specification::Set)
    }
}
