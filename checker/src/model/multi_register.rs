//! Several registers that are read and written together: a transaction of steps on registers, all at one instant. The
//! registers are coupled, so they are one key to the judge. Initially all nil.
//!
//! | function | value | legal | then |
//! |---|---|---|---|
//! | `txn` | `[[r x 1] [w y 2]]` | while each `r`, in turn, sees what is there | each `w` is done |
//! | `read` | `{x 1, y 2}`, or steps | while all of them are there | - |
//! | `write` | `{x 1, y 2}`, or steps | always | they are there |
//! | `cas` | `[{x 1} {x 2}]` | while the first are there | the second are |
//!
//! All of them are a `txn` once a history is read, `:read` and `:write` may be spelled out, and a CAS is a transaction
//! of steps `is` and `w`. A read of nil says that the register was never written, or nothing, as
//! [`NilReads`](crate::history::formats::NilReads) has it. A `:fail` had no effect; a transaction of unknown outcome may
//! have done all of its writes or none.
//! Reference: `knossos.model/multi-register`.

use std::collections::BTreeMap;

use super::{Class, Model};
use crate::history::formats::Specification;
use crate::history::{Op, Reply, Value};

#[derive(Clone, Copy, Debug, Default)]
pub struct MultiRegister;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RegisterStep<'o> {
    /// The register and the value that was seen; before the answer is known, `None`.
    Read(&'o Value, Option<&'o Value>),
    /// The transaction goes on only if the register holds the value.
    Is(&'o Value, &'o Value),
    Write(&'o Value, &'o Value),
}

/// The steps of an operation with as much of their answers as there is; `None` if it is no transaction.
pub(crate) fn steps<'o>(op: &'o Op, reply: Option<&'o Reply>) -> Option<Vec<RegisterStep<'o>>> {
    let Op::Other { function, argument, .. } = op else { return None };
    if &**function != "txn" {
        return None;
    }
    let (returned, answered) = match reply {
        Some(Reply::Value(returned @ Value::List(_))) => (returned, true),
        None | Some(Reply::Done) => (argument, false),
        Some(_) => return None,
    };
    let Value::List(steps) = returned else { return None };
    steps.iter().map(|step| self::step(step, answered)).collect()
}

fn step(step: &Value, answered: bool) -> Option<RegisterStep<'_>> {
    let Value::List(parts) = step else { return None };
    let [Value::Text(function), register, value] = parts.as_slice() else { return None };
    match &**function {
        "r" => Some(RegisterStep::Read(register, answered.then_some(value))),
        "is" => Some(RegisterStep::Is(register, value)),
        "w" => Some(RegisterStep::Write(register, value)),
        _ => None,
    }
}

impl Model for MultiRegister {
    /// The registers that are not nil.
    type State = BTreeMap<Value, Value>;

    fn initial(&self) -> BTreeMap<Value, Value> {
        BTreeMap::new()
    }

    fn class(&self, op: &Op) -> Option<Class> {
        let steps = steps(op, None)?;
        match steps.iter().any(|step| matches!(step, RegisterStep::Write(..))) {
            true => Some(Class::Conditional),
            false => Some(Class::ReadOnly),
        }
    }

    fn step(
        &self,
        state: &BTreeMap<Value, Value>,
        op: &Op,
        reply: Option<&Reply>,
    ) -> Option<BTreeMap<Value, Value>> {
        self.advance(state.clone(), op, reply)
    }

    fn advance(
        &self,
        mut next: BTreeMap<Value, Value>,
        op: &Op,
        reply: Option<&Reply>,
    ) -> Option<BTreeMap<Value, Value>> {
        for step in steps(op, reply)? {
            match step {
                RegisterStep::Read(_, None) => {}
                RegisterStep::Read(register, Some(seen)) | RegisterStep::Is(register, seen) => {
                    if next.get(register).unwrap_or(&Value::Nil) != seen {
                        return None;
                    }
                }
                RegisterStep::Write(register, Value::Nil) => drop(next.remove(register)),
                RegisterStep::Write(register, value) => drop(next.insert(register.clone(), value.clone())),
            }
        }
        Some(next)
    }

    fn specification(&self) -> Option<Specification> {
        Some(Specification::MultiRegister)
    }
}
