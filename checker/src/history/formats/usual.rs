//! The usual names of functions: a history may have `Get`, `SET` or `del` where others have `read`, `write` and `delete`.
//!
//! Invariant: only what a model of this crate is asked about is renamed. A reader keeps the names, because somebody's own model may
//! know them.

use super::settle::{Unmodelled, by_event, respell};
use super::{NilReads, Recorded, Specification, jepsen};
use crate::history::{Key, Op, Outcome, Reply, Value};

/// The name under which the models know `function`. `None` if it already has that name, or is unknown.
pub(super) fn name(function: &str) -> Option<&'static str> {
    let is_known = |name: &&str| Specification::ALL.iter().any(|spec| spec.functions().contains(name));
    if is_known(&function) {
        return None;
    }
    let small = function.to_ascii_lowercase();
    match small.as_str() {
        "set" => Some("write"),
        "broadcast" => Some("add"),
        "del" | "remove" => Some("delete"),
        _ => Specification::ALL
            .iter()
            .flat_map(|spec| spec.functions())
            .find(|known| **known == small)
            .copied(),
    }
}

/// Gives all functions their usual names.
pub(super) fn rename(recorded: &mut Recorded, nil_reads: NilReads) -> Result<(), Unmodelled> {
    if recorded.functions.iter().all(|function| name(&function.name).is_none()) {
        return Ok(());
    }
    by_event(recorded, &|events| {
        respell(events, &|op, _| call(op), &|op, reply| answer(op, reply, nil_reads))
    })
}

fn call(op: &Op) -> Result<Op, String> {
    let Op::Other { key, function, argument } = op else { return Ok(op.clone()) };
    let Some(usual) = name(function) else { return Ok(op.clone()) };
    of(usual, key.clone(), argument.clone())
}

/// The call of a function by its usual name.
fn of(function: &str, key: Key, argument: Value) -> Result<Op, String> {
    Ok(match (function, argument) {
        ("read" | "get", _) => Op::Read { key },
        ("write" | "put", value) => Op::Write { key, value },
        ("cas", Value::List(pair)) if pair.len() == 2 => {
            Op::Cas { key, expected: pair[0].clone(), new: pair[1].clone() }
        }
        ("cas", _) => return Err("the value of a CAS is [expected new]".to_owned()),
        ("delete", _) => Op::Delete { key },
        ("append", value) => Op::Append { key, value },
        ("add", value) => Op::Add { key, value },
        ("members", _) => Op::Members { key },
        (_, argument) => Op::Other { key, function: function.into(), argument },
    })
}

fn answer(op: &Op, reply: Reply, nil_reads: NilReads) -> Result<Outcome, String> {
    Ok(Outcome::Ok(match (op, reply) {
        (Op::Other { .. }, reply) | (_, reply @ Reply::Mismatch(_)) => reply,
        (op, Reply::Done) if op.is_read() => {
            return Err("an answered read needs the value that it saw".to_owned());
        }
        (op, Reply::Value(Value::Nil)) if op.is_read() && nil_reads == NilReads::Ignored => {
            return Ok(Outcome::Unknown(jepsen::SAYS_NOTHING.to_owned()));
        }
        (op, reply) if op.is_read() => reply,
        _ => Reply::Done,
    }))
}
