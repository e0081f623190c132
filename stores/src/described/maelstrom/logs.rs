//! The calls of the workload `log` as the messages of the exercise `kafka`.
//!
//! The program knows a log by its number in a string: `"0"`, `"1"`. Invariant: a reply of another shape is never a success. Logs that
//! nobody asked for are ignored.

use serde_json::{Value as Json, json};
use vocabulary::{Key, Op, Outcome, Reply, Value};

use crate::client::unclear;
use crate::described::answers::{acknowledged, arguments, value_of};

/// Gives the number of a log.
type Numbers<'n> = &'n dyn Fn(&Key) -> usize;

/// The body of the request, and a pointer to the value in its reply.
pub(super) fn request(op: &Op, number: Numbers<'_>) -> Result<(Json, &'static str), String> {
    let of: Json = arguments(op).collect();
    let key = number(op.key()).to_string();
    let named = || named_logs(op).map(|(key, offset)| (number(&key).to_string(), offset));
    Ok(match op.name() {
        "send" => (json!({ "type": "send", "key": key, "msg": of["value"] }), "/offset"),
        "poll" => (json!({ "type": "poll", "offsets": { key: of["offset"] } }), "/msgs"),
        "poll-keys" => (json!({ "type": "poll", "offsets": named().collect::<Json>() }), "/msgs"),
        "commit-offsets" => (json!({ "type": "commit_offsets", "offsets": named().collect::<Json>() }), ""),
        "list-offsets" => {
            let keys: Json = named().map(|(key, _)| key).collect();
            (json!({ "type": "list_committed_offsets", "keys": keys }), "/offsets")
        }
        other => return Err(format!("the exercise `kafka` has no `{other}`")),
    })
}

/// The outcome of a call whose reply holds this value.
pub(super) fn outcome(op: &Op, value: &Json, number: Numbers<'_>) -> Outcome {
    let of = |key: &Key| &value[number(key).to_string()];
    let (fits, shape): (fn(&Json) -> bool, _) = match op.name() {
        "send" => return acknowledged(op, value),
        "commit-offsets" => return Outcome::Ok(Reply::Done),
        "list-offsets" => (Json::is_i64, "an offset"),
        _ => (is_messages, "a list of [offset, message]"),
    };
    let is_map = value.is_object() || value.is_null();
    if is_map && op.name() == "poll" {
        return acknowledged(op, of(op.key()));
    }
    let answered: Vec<Key> = named_logs(op).map(|(key, _)| key).filter(|key| !of(key).is_null()).collect();
    if !is_map || !answered.iter().all(|key| fits(of(key))) {
        return unclear(op, format!("the reply must map each key to {shape}, and it is {value}"));
    }
    let entry = |key: Key| Value::List(vec![Value::Text(key.0.clone()), value_of(of(&key))]);
    Outcome::Ok(Reply::Value(Value::List(answered.into_iter().map(entry).collect())))
}

fn is_messages(value: &Json) -> bool {
    let is_pair =
        |pair: &Json| matches!(pair.as_array().map(Vec::as_slice), Some([offset, _]) if offset.is_i64());
    value.as_array().is_some_and(|pairs| pairs.iter().all(is_pair))
}

/// The logs in the argument of a call of several logs, each with its offset if it has one.
fn named_logs(op: &Op) -> impl Iterator<Item = (Key, Option<i64>)> {
    let entries = match op {
        Op::Other { argument: Value::List(entries), .. } => &entries[..],
        _ => &[],
    };
    entries.iter().filter_map(|entry| match entry {
        Value::Text(key) => Some((Key(key.clone()), None)),
        Value::List(pair) => match &pair[..] {
            [Value::Text(key), Value::Int(offset)] => Some((Key(key.clone()), Some(*offset))),
            _ => None,
        },
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(function: &str, argument: Json) -> Op {
        Op::Other { key: Key::new("a"), function: function.into(), argument: value_of(&argument) }
    }

    fn number(key: &Key) -> usize {
        usize::from(&*key.0 == "b")
    }

    #[test]
    fn keys_are_numbers_in_strings() {
        for (op, body) in [
            (call("send", json!(7)), json!({ "type": "send", "key": "0", "msg": 7 })),
            (
                call("poll-keys", json!([["a", 3], ["b", 0]])),
                json!({ "type": "poll", "offsets": { "0": 3, "1": 0 } }),
            ),
            (
                call("commit-offsets", json!([["b", 2]])),
                json!({ "type": "commit_offsets", "offsets": { "1": 2 } }),
            ),
            (call("list-offsets", json!(["b"])), json!({ "type": "list_committed_offsets", "keys": ["1"] })),
        ] {
            assert_eq!(request(&op, &number).unwrap().0, body);
        }
    }

    #[test]
    fn a_reply_may_omit_logs_and_must_keep_its_shape() {
        let poll = call("poll-keys", json!([["a", 0], ["b", 0]]));
        let answered = outcome(&poll, &json!({ "1": [[0, 7]], "9": [[0, 8]] }), &number);
        assert_eq!(answered, Outcome::Ok(Reply::Value(value_of(&json!([["b", [[0, 7]]]])))));
        for (op, value) in [
            (&poll, json!({ "0": [7] })),
            (&call("poll", json!(0)), json!([[0, 7]])),
            (&call("list-offsets", json!(["a"])), json!({ "0": [1] })),
        ] {
            assert!(matches!(outcome(op, &value, &number), Outcome::Unknown(_)), "{value}");
        }
    }

    #[test]
    fn no_reply_of_a_program_panics() {
        testkit::mutated::check(&[r#"{"0": [[0, 7], [1, 8.5]]}"#, r#"{"0": 3}"#, "17"], 4000, |bytes| {
            let Ok(value) = serde_json::from_slice(bytes) else { return };
            super::super::raw::exact(String::from_utf8_lossy(bytes).trim());
            for function in ["send", "poll", "poll-keys", "list-offsets"] {
                let argument = value_of(&json!([["a", 0]]));
                outcome(
                    &Op::Other { key: Key::new("a"), function: function.into(), argument },
                    &value,
                    &|_| 0,
                );
            }
        });
    }
}
