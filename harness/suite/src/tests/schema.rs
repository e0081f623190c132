//! The schema against suites: what the reader accepts is valid, and what a schema can refuse is not.

use std::cell::RefCell;
use std::collections::HashMap;

use regex::Regex;
use serde_json::{Value, json};

use super::reading::{PARTITION, accept};
use super::registry::registry;
use crate::diagnostics::Diagnostics;
use crate::schema;
use crate::tree::{self, Quoting, YamlNode};

/// YAML as JSON, with plain scalars typed as an editor would type them.
fn json_of(node: &YamlNode) -> Value {
    match &node.value {
        tree::YamlValue::Null => Value::Null,
        tree::YamlValue::Scalar(scalar) => match serde_json::from_str::<Value>(&scalar.text) {
            Ok(typed @ (Value::Bool(_) | Value::Number(_))) if scalar.style == Quoting::Plain => typed,
            _ => Value::from(scalar.text.as_str()),
        },
        tree::YamlValue::List(items) => items.iter().map(json_of).collect(),
        tree::YamlValue::Map(entries) => {
            Value::Object(entries.iter().map(|entry| (entry.key.clone(), json_of(&entry.value))).collect())
        }
    }
}

pub(super) fn yaml(source: &str) -> Value {
    let mut out = Diagnostics::default();
    let node = tree::parse(source, &mut out).expect("the source is YAML");
    assert!(out.is_empty());
    json_of(&node)
}

fn matches(pattern: &str, text: &str) -> bool {
    thread_local!(static COMPILED: RefCell<HashMap<String, Regex>> = RefCell::default());
    COMPILED.with_borrow_mut(|compiled| {
        compiled.entry(pattern.to_owned()).or_insert_with(|| Regex::new(pattern).unwrap()).is_match(text)
    })
}

/// Where `value` breaks `schema`: the part of JSON Schema that the generated schema uses.
pub(super) fn invalid(schema: &Value, value: &Value, path: &str) -> Option<String> {
    if let (Some(pattern), Some(text)) = (schema["pattern"].as_str(), value.as_str())
        && !matches(pattern, text)
    {
        return Some(format!("{path}: {value} does not match {pattern}"));
    }
    if let Some(allowed) = schema.get("const").filter(|allowed| *allowed != value) {
        return Some(format!("{path}: {value} is not {allowed}"));
    }
    if let Some(allowed) =
        schema.get("enum").and_then(Value::as_array).filter(|allowed| !allowed.contains(value))
    {
        return Some(format!("{path}: {value} is not one of {allowed:?}"));
    }
    if let Some(variants) = schema.get("anyOf").and_then(Value::as_array) {
        let failures: Vec<String> =
            variants.iter().map_while(|variant| invalid(variant, value, path)).collect();
        if failures.len() == variants.len() {
            return Some(failures.join("; "));
        }
    }
    invalid_type(schema, value, path)
        .or_else(|| invalid_number(schema, value, path))
        .or_else(|| invalid_items(schema, value, path))
        .or_else(|| invalid_members(schema, value, path))
}

fn invalid_type(schema: &Value, value: &Value, path: &str) -> Option<String> {
    let is = |name: &str| match name {
        "object" => value.is_object(),
        "array" => value.is_array(),
        "string" => value.is_string(),
        "number" => value.is_number(),
        "integer" => value.is_u64() || value.is_i64(),
        "boolean" => value.is_boolean(),
        "null" => value.is_null(),
        other => panic!("`{other}` is no type of JSON Schema"),
    };
    let matches = match schema.get("type") {
        None => true,
        Some(Value::String(name)) => is(name),
        Some(Value::Array(names)) => names.iter().filter_map(Value::as_str).any(is),
        Some(other) => panic!("`type` cannot be {other}"),
    };
    (!matches).then(|| format!("{path}: {value} is no {}", schema["type"]))
}

fn invalid_number(schema: &Value, value: &Value, path: &str) -> Option<String> {
    let number = value.as_f64()?;
    let below = schema.get("minimum").and_then(Value::as_f64).is_some_and(|min| number < min);
    let above = schema.get("maximum").and_then(Value::as_f64).is_some_and(|max| number > max);
    (below || above).then(|| format!("{path}: {number} is out of bounds"))
}

fn invalid_items(schema: &Value, value: &Value, path: &str) -> Option<String> {
    let items = value.as_array()?;
    if schema.get("minItems").and_then(Value::as_u64).is_some_and(|min| (items.len() as u64) < min) {
        return Some(format!("{path}: too few items"));
    }
    let each = schema.get("items")?;
    items.iter().enumerate().find_map(|(index, item)| invalid(each, item, &format!("{path}[{index}]")))
}

fn invalid_members(schema: &Value, value: &Value, path: &str) -> Option<String> {
    let members = value.as_object()?;
    let required =
        schema.get("required").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);
    if let Some(missing) = required.into_iter().find(|name| !members.contains_key(*name)) {
        return Some(format!("{path}: `{missing}` is missing"));
    }
    let properties = schema.get("properties").and_then(Value::as_object);
    members.iter().find_map(|(name, member)| match properties.and_then(|properties| properties.get(name)) {
        Some(property) => invalid(property, member, &format!("{path}.{name}")),
        None if schema.get("additionalProperties") == Some(&json!(false)) => {
            Some(format!("{path}: `{name}` is unknown"))
        }
        None => invalid(schema.get("additionalProperties")?, member, &format!("{path}.{name}")),
    })
}

#[test]
fn the_built_in_rules_are_valid() {
    let (schema, text) = (schema(&registry()), include_str!("../../../gate/src/raft.yaml"));
    assert_eq!(invalid(&schema, &yaml(text), "rules"), None);
    assert!(invalid(&schema, &yaml(&text.replacen("  needs:", "  need:", 1)), "rules").is_some());
}

#[test]
fn each_suite_of_steps_can_have_conditions() {
    let schema = schema(&registry());
    let steps =
        "steps: [{ kill: n1, only-if: keeps, unless: [disks, term], optional: one-of, worst-case: true }]";
    let situation = "situation: { en: A crash., zh: 崩溃。 }";
    for body in [
        format!("system: {{ use: raftkv }}\n{steps}"),
        format!("system: {{ use: raftkv }}\nmatrix: [{{ cell: a, expect: safe, {steps} }}]"),
        format!("scenario: {{ topic: nodes, en: A, zh: B }}\nmatrix: [{{ cell: a, {situation}, {steps} }}]"),
        format!("rules: {{ a: {{ says: A, must: B, needs: term, {steps} }} }}"),
    ] {
        let check = |body: &str| invalid(&schema, &yaml(&format!("version: 1\nname: a\n{body}")), "suite");
        assert_eq!(check(&body), None);
        for (from, to) in
            [("one-of", "maybe"), ("case: true", "case: 1"), ("only-if", "only"), ("disks", "disk")]
        {
            assert!(check(&body.replace(from, to)).is_some(), "{to} is valid in {body}");
        }
    }
}

#[test]
fn a_duration_can_be_written_in_failovers() {
    let schema = schema(&registry());
    for (from, to, is_valid) in [
        ("duration: 30s", "duration: 20 failovers", true),
        ("duration: 30s", "duration: failovers", false),
        ("every: 2s..5s", "every: 1 failover 500ms..2.5 failovers", true),
        ("every: 2s..5s", "every: 1..2 failovers", false),
        ("for: 1s..3s", "for: 2 failovers", true),
        ("max<8s", "max<8 failovers", true),
    ] {
        assert!(PARTITION.contains(from), "{from} does not occur");
        let mistake = invalid(&schema, &yaml(&PARTITION.replace(from, to)), "suite");
        assert_eq!(mistake.is_none(), is_valid, "{to}: {mistake:?}");
    }
}

/// A key that is taken by its bare name would be missing from the schema. Only the arguments of verbs are read like that.
#[test]
fn the_reader_takes_only_declared_keys() {
    let sources = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let sections = sources.join("decode").read_dir().unwrap().map(|entry| entry.unwrap().path());
    let others = ["decode/steps/mod.rs", "decode/steps/flow.rs", "scenario/outline.rs"];
    for file in sections.filter(|path| path.is_file()).chain(others.map(|name| sources.join(name))) {
        let code = std::fs::read_to_string(&file).unwrap().replace([' ', '\n'], "");
        assert!(!code.contains(".take(\"") && !code.contains(".require(\""), "{}", file.display());
    }
}

#[test]
fn what_the_reader_accepts_is_valid() {
    let schema = schema(&registry());
    let short =
        PARTITION.replace("- kill: { target: leader, for: 1s..3s, weight: 3 }", "- kill\n    - pause:");
    for source in [PARTITION, &short] {
        accept(source);
        assert_eq!(invalid(&schema, &yaml(source), "suite"), None);
    }
}

#[test]
fn what_a_schema_can_refuse_is_refused() {
    let schema = schema(&registry());
    for (from, to) in [
        ("version: 1", "version: 2"),
        ("name: partition", "nam: partition"),
        ("duration: 30s", "duration: 30"),
        ("nodes: 5", "nodes: 33"),
        ("kind: register", "kind: registers"),
        ("keys: 8", "keys: 0"),
        ("keys: 8", "keys: many"),
        ("cas: 1", "swap: 1"),
        ("bridge", "bridges"),
        ("weight: 3", "weight: 0"),
        ("- kill:", "- slay:"),
        ("lost-commits", "lost-commit"),
        ("max<8s", "8"),
        ("ops_ok", "ops_good"),
        ("expect: safe", "expect: fine"),
        ("expect: safe", "expect: { violates: [] }"),
        ("preset: production", "preset: production, read_mode: stale"),
        ("every: 2s..5s", "evry: 2s..5s"),
    ] {
        let broken = PARTITION.replace(from, to);
        assert_ne!(broken, PARTITION, "{from} does not occur");
        assert!(invalid(&schema, &yaml(&broken), "suite").is_some(), "{to} is valid");
    }
}

#[test]
fn every_part_of_the_schema_is_described() {
    fn undescribed(schema: &Value, path: &str, found: &mut Vec<String>) {
        let Some(object) = schema.as_object() else { return };
        for (name, property) in object.get("properties").and_then(Value::as_object).into_iter().flatten() {
            let path = format!("{path}.{name}");
            let constant = property.get("const").is_some();
            let weight = property.get("type") == Some(&json!("integer"));
            if property.get("description").is_none() && !constant && !weight {
                found.push(path.clone());
            }
            undescribed(property, &path, found);
        }
        for variant in object.get("anyOf").and_then(Value::as_array).into_iter().flatten() {
            undescribed(variant, path, found);
        }
    }
    let mut found = Vec::new();
    undescribed(&schema(&registry()), "suite", &mut found);
    assert!(found.is_empty(), "{found:?}");
}
