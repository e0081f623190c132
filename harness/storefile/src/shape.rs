//! The parts of which the JSON schema of store files is made.

use serde_json::{Value, json};

use super::key::KeyDoc;

/// A map with the keys of these groups, and no others.
pub(crate) fn object<const N: usize>(groups: [Vec<KeyDoc>; N]) -> Value {
    let described = |key: KeyDoc| {
        let description = key.description();
        let mut shape = key.shape();
        if !description.is_empty() {
            shape["description"] = description.into();
        }
        (key.name, shape)
    };
    let properties = Value::from_iter(groups.into_iter().flatten().map(described));
    json!({ "type": "object", "properties": properties, "additionalProperties": false })
}

/// A small map of texts, such as `{ once: TEXT }`. The description of the key above it explains it.
pub(crate) fn texts(names: &[&'static str]) -> Value {
    object([names.iter().map(|name| KeyDoc::new(name, text(), "")).collect()])
}

pub(crate) fn text() -> Value {
    json!({ "type": ["string", "number", "boolean"] })
}

pub(crate) fn command() -> Value {
    some(text())
}

pub(crate) fn words(words: &[&str]) -> Value {
    json!({ "enum": words })
}

pub(crate) fn map(values: Value) -> Value {
    json!({ "type": "object", "additionalProperties": values })
}

/// One item, or a list of them.
pub(crate) fn some(item: Value) -> Value {
    either(item.clone(), json!({ "type": "array", "items": item }))
}

pub(crate) fn either(one: Value, other: Value) -> Value {
    json!({ "anyOf": [one, other] })
}
