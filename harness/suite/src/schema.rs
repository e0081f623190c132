//! The JSON schema of the suite format, for editors. It is put together from the keys that the reader declares.
//!
//! Invariant: every suite that the reader accepts is valid against it, unless a number or a boolean stands in quotes. The
//! reverse does not hold: what hangs together across sections (nodes that exist, checks that fit) is the reader's
//! business. Reference: JSON Schema draft 2020-12.

use serde_json::{Value, json};
use yaml::shape::{any_of, described, either, object, pattern};

use super::decode::{self, DURATION, STEPS, WORKLOAD};
use super::entries::Registry;
use super::rule_keys;
use super::scenario::Scenario;

/// The schema of a whole suite file: without a matrix, with one whose cells fill in templates, a portable scenario, or a file of rules.
pub fn schema(registry: &Registry) -> Value {
    let sections = decode::sections(registry);
    let mut alone = object([sections.clone()]);
    alone["anyOf"] = json!([{ "required": [WORKLOAD.name, DURATION.name] }, { "required": [STEPS.name] }]);
    let matrix = decode::matrix_shape(&sections, decode::cell_keys(&sections));
    let mut schema = any_of([
        described("One suite.", alone),
        described("A suite for each cell of a matrix.", with_templates(matrix)),
        described("A scenario that runs on any store.", with_templates(Scenario::shape(&sections))),
        described("Rules that `run` tests on any store.", rule_keys::shape(&sections)),
    ]);
    schema["$schema"] = "https://json-schema.org/draft/2020-12/schema".into();
    schema["title"] = "raftcheck suite".into();
    described("A suite of raftcheck: the store, its clients, the faults and the expected verdict.", schema)
}

/// Lets `${{ name }}` stand wherever a value may stand within this schema.
fn with_templates(mut schema: Value) -> Value {
    yaml::schema::parts(&mut schema).into_iter().for_each(allow_template);
    schema
}

fn allow_template(schema: &mut Value) {
    *schema = with_templates(schema.take());
    let Some(keywords) = schema.as_object_mut().filter(|keywords| !keywords.contains_key("anyOf")) else {
        return;
    };
    if keywords.contains_key("type") || keywords.contains_key("enum") {
        let description = keywords.remove("description");
        *schema = either(schema.take(), pattern(r"\$\{\{.*\}\}"));
        schema["description"] = description.unwrap_or("A value.".into());
    }
}
