//! The schema of a file of rules. Its durations may be in failovers, so the values of its sections are left to the reader.

use serde_json::{Map, Value, json};

use super::object;

/// The schema of a file of rules, from that of a suite without a matrix.
pub(super) fn file(alone: &Value) -> Value {
    let of_suite = &alone["properties"];
    let described = |description: &str| json!({ "description": description });
    let mut steps = of_suite["steps"].clone();
    steps["items"]["properties"]["only-if"] =
        described("The step stays if the store has all of these habits.");
    steps["items"]["properties"]["unless"] =
        described("The step stays if the store has none of these habits.");
    let mut procedures = of_suite["procedures"].clone();
    procedures["additionalProperties"]["properties"]["steps"] = steps.clone();

    let sections = of_suite.as_object().into_iter().flatten();
    let sections = sections
        .filter(|(key, _)| !["version", "name", "system", "rule", "procedures"].contains(&key.as_str()));
    let mut scenario = Map::from_iter(
        sections.map(|(key, section)| (key.clone(), json!({ "description": section["description"] }))),
    );
    scenario.insert("steps".to_owned(), steps);
    let mut rule = scenario.clone();
    rule.extend(of_suite["rule"]["properties"].as_object().cloned().unwrap_or_default());
    rule.insert("needs".to_owned(), described("The habits without which the rule is not tested."));
    let rule = object("A rule and its scenario.", rule, &["says", "must", "steps"]);

    let properties = [
        ("version", of_suite["version"].clone()),
        ("name", of_suite["name"].clone()),
        (
            "rules",
            json!({ "description": "The rules, by name.", "type": "object", "additionalProperties": rule }),
        ),
        ("procedures", procedures),
        ("common", object("The sections that all scenarios share.", scenario.clone(), &[])),
        ("habits", object("The scenario that measures the habits of a store.", scenario, &["steps"])),
        ("lacks", json!({ "description": "By habit: what to say if the store lacks it.", "type": "object" })),
    ];
    let properties = properties.into_iter().map(|(key, schema)| (key.to_owned(), schema)).collect();
    object("Rules that `run` tests on any store.", properties, &["version", "name", "rules"])
}
