//! The arguments of a call and the value of its answer, as JSON. All kinds of clients share this.
//!
//! Invariant: an answer that does not have the shape of its function is never recorded as a success. A mistake in a store file
//! must not look like a bug of the store.

use serde_json::Value as Json;
use vocabulary::{Op, Outcome, Reply, Value, padding};

use super::{DIGEST, FUNCTIONS, ISOLATION_LEVEL, LOCAL_READ};
use crate::client::unclear;
use crate::drivers::values;
use crate::obstacle::ANSWER_TO;

/// The arguments of a call, each with its name in [`FUNCTIONS`].
pub(super) fn arguments(op: &Op) -> impl Iterator<Item = (&'static str, Json)> {
    let names = FUNCTIONS.iter().find(|(name, _)| *name == op.name()).map_or(&[][..], |(_, names)| names);
    let mut values = vec![Json::from(&*op.key().0)];
    match op {
        Op::Read { .. } | Op::Delete { .. } | Op::Members { .. } => {}
        Op::Write { value, .. } | Op::Append { value, .. } | Op::Add { value, .. } => {
            values.push(json_of(value))
        }
        Op::Cas { expected, new, .. } => values.extend([expected, new].map(json_of)),
        Op::Other { argument: Value::List(parts), .. } if names.len() > 2 => {
            values.extend(parts.iter().map(json_of))
        }
        Op::Other { argument, .. } => values.push(json_of(argument)),
    }
    names.iter().copied().zip(values)
}

/// Whether the answer to this call has a value.
pub(super) fn has_value(op: &Op) -> bool {
    op.is_read() || answers_with_a_value(op.name())
}

/// Whether the answer to this function of [`FUNCTIONS`] has a value.
pub fn answers_with_a_value(function: &str) -> bool {
    const WITH_A_VALUE: [&str; 13] = [
        "read", "members", "dequeue", "send", "poll", "txn", "acquire", "echo", "generate", "change",
        "erase", "watch", "balances",
    ];
    [LOCAL_READ, DIGEST, ISOLATION_LEVEL].contains(&function) || WITH_A_VALUE.contains(&function)
}

/// Whether "there is nothing" is a good answer to this call.
pub(super) fn may_find_nothing(op: &Op) -> bool {
    op.is_read() || matches!(op.name(), LOCAL_READ | "dequeue" | "poll" | "delete" | "erase" | "watch")
}

/// The reply of a call that took effect and answered this value. `Err` says which shape was expected.
pub(super) fn reply(op: &Op, value: Value) -> Result<Reply, String> {
    let wants_list = matches!(op.name(), "members" | "poll" | "txn" | "watch" | "balances");
    let value = match value {
        _ if !has_value(op) => return Ok(Reply::Done),
        Value::Nil if wants_list => Value::List(Vec::new()),
        // A script of the store may answer JSON as a text.
        Value::Text(text) if wants_list => {
            serde_json::from_str(&text).map_or(Value::Text(text), |json| value_of(&json))
        }
        value => value,
    };
    let is_pair = |pair: &Value| matches!(items(pair), Some([Value::Int(_), _]));
    let (fits, shape) = match op.name() {
        "members" => (items(&value).is_some(), "a list"),
        "erase" => (matches!(value, Value::Int(_) | Value::Nil), "a whole number"),
        "watch" => {
            (items(&value).is_some_and(|pairs| pairs.iter().all(is_pair)), "a list of [revision, value]")
        }
        "send" | "acquire" | "change" => (matches!(value, Value::Int(_)), "a whole number"),
        "poll" => {
            (items(&value).is_some_and(|pairs| pairs.iter().all(is_pair)), "a list of [offset, message]")
        }
        "balances" => {
            let is_balance = |pair: &Value| matches!(items(pair), Some([_, Value::Int(_)]));
            (items(&value).is_some_and(|pairs| pairs.iter().all(is_balance)), "a list of [account, balance]")
        }
        "txn" => (has_same_steps(op, &value), "its steps, with the values that were read"),
        _ => return Ok(Reply::Value(value)),
    };
    if fits {
        Ok(Reply::Value(value))
    } else {
        Err(format!("{ANSWER_TO}{}` must be {shape}, not {value}", op.name()))
    }
}

/// The outcome of a call that took effect and answered this JSON.
pub(super) fn acknowledged(op: &Op, value: &Json) -> Outcome {
    reply(op, value_of(value)).map_or_else(|why| unclear(op, why), Outcome::Ok)
}

fn has_same_steps(op: &Op, answer: &Value) -> bool {
    let (Op::Other { argument: Value::List(asked), .. }, Value::List(answered)) = (op, answer) else {
        return false;
    };
    let same = |(asked, answered)| match (items(asked), items(answered)) {
        (Some([read @ .., Value::Nil]), Some([same @ .., _])) => read == same,
        _ => asked == answered,
    };
    asked.len() == answered.len() && asked.iter().zip(answered).all(same)
}

fn items(value: &Value) -> Option<&[Value]> {
    if let Value::List(items) = value { Some(items) } else { None }
}

/// A value as JSON has it. A number in a text is the number: stores differ in that, and a history must not.
pub(super) fn value_of(json: &Json) -> Value {
    match json {
        Json::Null => Value::Nil,
        Json::Array(items) => Value::List(items.iter().map(value_of).collect()),
        other => match other.as_f64().and_then(whole_number) {
            Some(number) => Value::Int(number),
            None => values::value(&text_of(other)),
        },
    }
}

/// The whole number that `5.0` or `5e0` stands for. From 2^53 on, such a spelling stands for several.
pub(super) fn whole_number(number: f64) -> Option<i64> {
    (number.fract() == 0.0 && number.abs() < (1u64 << 53) as f64).then_some(number as i64)
}

pub(super) fn text_of(json: &Json) -> String {
    json.as_str().map_or_else(|| json.to_string(), str::to_owned)
}

fn json_of(value: &Value) -> Json {
    match value {
        Value::Nil => Json::Null,
        Value::Int(number) => (*number).into(),
        Value::Text(text) => padding::expand(text).into(),
        Value::List(items) => items.iter().map(json_of).collect(),
        // No workload writes one.
        Value::Word(_) | Value::Set(_) | Value::Map(_) => value.to_string().into(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use vocabulary::Key;

    use super::*;

    #[test]
    fn an_answer_of_the_wrong_shape_is_unknown() {
        let steps = json!([["r", 1, null], ["append", 2, 7]]);
        for (function, argument, good, bad) in [
            ("send", json!(5), json!("3"), json!("OK")),
            ("poll", json!(0), json!("[[1,5]]"), json!([5])),
            ("txn", steps.clone(), json!([["r", 1, [4]], ["append", 2, 7]]), json!([["r", 1, [4]]])),
            ("txn", steps.clone(), steps, json!([["r", 1, null], ["append", 2, 8]])),
        ] {
            let op =
                Op::Other { key: Key::new("k"), function: function.into(), argument: value_of(&argument) };
            assert!(matches!(acknowledged(&op, &good), Outcome::Ok(Reply::Value(_))), "{good}");
            assert!(matches!(acknowledged(&op, &bad), Outcome::Unknown(_)), "{bad}");
        }
    }
}
