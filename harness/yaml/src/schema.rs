//! Makes a JSON schema small enough for an editor: each part that occurs more than once is written once, under `$defs`.

use std::collections::HashMap;

use serde_json::{Map, Value, json};

/// A shorter part takes less room than a reference to it and its definition.
const SHARED_BYTES_MIN: usize = 80;

/// Replaces the repeated parts of a schema by references to its `$defs`.
pub fn with_definitions(mut schema: Value) -> Value {
    let mut sharing = Sharing::default();
    sharing.count(&mut schema);
    sharing.refer(&mut schema);
    schema["$defs"] = sharing.definitions.into();
    schema
}

#[derive(Default)]
struct Sharing {
    /// By the text of a part. The parts within it are counted once, however often it occurs.
    uses: HashMap<String, usize>,
    names: HashMap<String, String>,
    definitions: Map<String, Value>,
}

impl Sharing {
    fn count(&mut self, schema: &mut Value) {
        for part in parts(schema) {
            let uses = self.uses.entry(part.to_string()).or_default();
            *uses += 1;
            if *uses == 1 {
                self.count(part);
            }
        }
    }

    fn refer(&mut self, schema: &mut Value) {
        for part in parts(schema) {
            let text = part.to_string();
            if self.uses[&text] == 1 || text.len() < SHARED_BYTES_MIN {
                self.refer(part);
                continue;
            }
            let next = self.names.len().to_string();
            let name = self.names.entry(text).or_insert(next).clone();
            let mut definition = std::mem::replace(part, json!({ "$ref": format!("#/$defs/{name}") }));
            if !self.definitions.contains_key(&name) {
                self.refer(&mut definition);
                self.definitions.insert(name, definition);
            }
        }
    }
}

/// The schemas directly within a schema.
pub fn parts(schema: &mut Value) -> Vec<&mut Value> {
    let mut parts = Vec::new();
    for (keyword, value) in schema.as_object_mut().into_iter().flatten() {
        match (keyword.as_str(), value) {
            ("properties" | "patternProperties", Value::Object(members)) => {
                parts.extend(members.values_mut())
            }
            ("anyOf" | "oneOf" | "allOf", Value::Array(variants)) => parts.extend(variants),
            ("items" | "additionalProperties", part @ Value::Object(_)) => parts.push(part),
            _ => {}
        }
    }
    parts
}
