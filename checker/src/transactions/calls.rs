//! The transactions of a history that raftcheck recorded: calls of `txn` with a list of steps `[function, key, value]`.
//!
//! Invariant: each operation becomes one transaction, at the same position.

use rustc_hash::FxHashMap;

use super::{Element, Fate, MicroOp, Objects, Transaction, Transactions};
use crate::history::{Op, Operation, Recording, Reply, Value};
use crate::linearizability::describe;

/// The function, the key and the value of a step.
type Step<'h> = (&'h str, &'h Value, &'h Value);

impl Transactions {
    /// The transactions of a recording and their objects, or why it has none.
    pub fn of(recording: &Recording) -> Result<(Transactions, Objects), String> {
        let mut objects = Objects::Lists;
        for call in recording.operations() {
            let refusal = || format!("{} is no transaction", describe(call.op, call.reply()));
            let is_of_register = |(function, _, value): &Step<'_>| {
                *function == "w" || (*function == "r" && items(value).is_none())
            };
            let steps = steps(&call).ok_or_else(refusal)?;
            if steps.iter().any(|(function, ..)| *function == "append") {
                objects = Objects::Lists;
                break;
            } else if steps.iter().any(is_of_register) {
                objects = Objects::Registers;
            }
        }
        let mut numbering = Numbering { objects, ..Numbering::default() };
        for call in recording.operations() {
            let refusal =
                || format!("{} is no transaction on {}", describe(call.op, call.reply()), objects.plural());
            numbering.add(&call).ok_or_else(refusal)?;
        }
        Ok((numbering.all, objects))
    }
}

/// Gives numbers to keys and elements.
#[derive(Default)]
struct Numbering<'h> {
    objects: Objects,
    all: Transactions,
    keys: FxHashMap<&'h Value, u32>,
    elements: FxHashMap<(u32, &'h Value), Element>,
}

impl<'h> Numbering<'h> {
    fn add(&mut self, call: &Operation<'h>) -> Option<()> {
        let fate = match call.reply() {
            Some(_) => Fate::Committed,
            None if call.failed() => Fate::Aborted,
            None => Fate::Unknown,
        };
        let steps = steps(call)?.into_iter().map(|step| self.step(step, fate)).collect::<Option<_>>()?;
        self.all.list.push(Transaction {
            process: call.process,
            invoked: call.invoked.index + 1,
            completed: call.settled().map_or(usize::MAX, |end| end.index + 1),
            times: (call.invoked.time, call.settled().map(|end| end.time)),
            fate,
            steps,
        });
        Some(())
    }

    fn step(&mut self, (function, name, value): Step<'h>, fate: Fate) -> Option<MicroOp> {
        let key = *self.keys.entry(name).or_insert_with(|| {
            self.all.keys.push(name.clone());
            self.all.keys.len() as u32 - 1
        });
        let seen = match (function, self.objects) {
            ("append", Objects::Lists) | ("w", Objects::Registers) => {
                return Some(MicroOp::Append(self.element(key, value)));
            }
            ("r", _) if fate != Fate::Committed => return Some(MicroOp::Read { key, seen: None }),
            ("r", Objects::Registers) if *value != Value::Nil => std::slice::from_ref(value),
            ("r", _) => items(value)?,
            _ => return None,
        };
        Some(MicroOp::Read { key, seen: Some(seen.iter().map(|value| self.element(key, value)).collect()) })
    }

    fn element(&mut self, key: u32, value: &'h Value) -> Element {
        *self.elements.entry((key, value)).or_insert_with(|| {
            self.all.elements.push((key, value.clone()));
            Element(self.all.elements.len() as u32 - 1)
        })
    }
}

/// The items of a list. Nil is an empty list.
fn items(value: &Value) -> Option<&[Value]> {
    match value {
        Value::List(items) => Some(items),
        Value::Nil => Some(&[]),
        _ => None,
    }
}

/// The steps as they were answered, or as they were asked if there is no answer.
fn steps<'h>(call: &Operation<'h>) -> Option<Vec<Step<'h>>> {
    let Op::Other { argument, .. } = call.op else { return None };
    if call.op.name() != "txn" {
        return None;
    }
    let asked = items(argument)?;
    let returned = match call.reply() {
        None => asked,
        Some(Reply::Value(answer)) => items(answer)?,
        Some(Reply::Done | Reply::Mismatch(_)) => &[],
    };
    let step = |step: &'h Value| match items(step)? {
        [Value::Text(function), key, value] => Some((&**function, key, value)),
        [Value::Text(function), key] if call.reply().is_none() && **function == *"r" => {
            Some(("r", key, &Value::Nil))
        }
        _ => None,
    };
    (returned.len() == asked.len()).then(|| returned.iter().map(step).collect())?
}
