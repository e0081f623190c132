//! The parts of which the JSON schemas are made. Reference: JSON Schema draft 2020-12.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::key::KeyDoc;

/// A map with the keys of these groups, and no others. A key replaces an earlier one of its name.
pub fn object<const N: usize>(groups: [Vec<KeyDoc>; N]) -> Value {
    let keys = BTreeMap::from_iter(groups.into_iter().flatten().map(|key| (key.name, key)));
    let property = |key: &KeyDoc| {
        let (description, mut shape) = (key.description(), key.shape());
        if !description.is_empty() {
            shape["description"] = description.into();
        }
        if let Some(default) = key.default {
            shape["default"] = unquoted(default).unwrap_or(default.into());
        }
        (key.name, shape)
    };
    let mut object = json!({ "type": "object", "additionalProperties": false });
    object["properties"] = keys.values().map(property).collect();
    let required = Vec::from_iter(keys.values().filter(|key| key.is_required).map(|key| key.name));
    if !required.is_empty() {
        object["required"] = required.into();
    }
    object
}

/// A small map of texts, such as `{ once: TEXT }`. The description of the key above it explains it.
pub fn texts(names: &[&'static str]) -> Value {
    object([names.iter().map(|name| KeyDoc::new(name, text(), "")).collect()])
}

/// A value that only the reader can check.
pub fn anything() -> Value {
    json!({})
}

/// Any scalar, since the reader takes it as text.
pub fn text() -> Value {
    json!({ "type": ["string", "number", "boolean"] })
}

/// A text that matches this regular expression.
pub fn pattern(pattern: &str) -> Value {
    json!({ "type": "string", "pattern": pattern })
}

pub fn count(min: u64, max: u64) -> Value {
    match max {
        u64::MAX => json!({ "type": "integer", "minimum": min }),
        _ => json!({ "type": "integer", "minimum": min, "maximum": max }),
    }
}

/// One of these words, with quotes or without.
pub fn words(words: &[&str]) -> Value {
    let spellings = words.iter().flat_map(|word| [Some(Value::from(*word)), unquoted(word)]).flatten();
    json!({ "enum": Value::from_iter(spellings) })
}

/// The boolean or the number that an editor takes this word for if it has no quotes.
fn unquoted(word: &str) -> Option<Value> {
    serde_json::from_str(word).ok().filter(|value: &Value| value.is_boolean() || value.is_number())
}

pub fn map(values: Value) -> Value {
    json!({ "type": "object", "additionalProperties": values })
}

/// A list of at least one item.
pub fn list(item: Value) -> Value {
    let mut list = json!({ "type": "array", "minItems": 1 });
    list["items"] = item;
    list
}

/// One item, or a list of them.
pub fn some(item: Value) -> Value {
    either(item.clone(), json!({ "type": "array", "items": item }))
}

/// One item, or a list of at least one.
pub fn one_or_more(item: Value) -> Value {
    either(item.clone(), list(item))
}

pub fn either(one: Value, other: Value) -> Value {
    any_of([one, other])
}

pub fn any_of(variants: impl IntoIterator<Item = Value>) -> Value {
    Value::from_iter([("anyOf", Value::from_iter(variants))])
}

/// Lets a map or a list be written as nothing.
pub fn or_nothing(mut shape: Value) -> Value {
    shape["type"] = json!([shape["type"], "null"]);
    shape
}

pub fn described(description: &str, mut shape: Value) -> Value {
    shape["description"] = description.into();
    shape
}
