//! The schema of a portable scenario. Its sections are completed by defaults, so their keys are left to the reader.

use serde_json::{Map, Value, json};

use super::question::both;
use super::{object, words};
use crate::scenario::{
    FAULT_MODELS, HITS, MAJORITIES, ONE_OF, OPTIONAL, ROLES, SIZES, TOPICS, VERSIONS, WORST_CASE,
};

/// The schema of a scenario, from that of a suite without a matrix.
pub(super) fn scenario(alone: &Value) -> Value {
    let any = |description: &str| json!({ "description": description, "type": "object" });
    let mut steps = alone["properties"]["steps"].clone();
    steps["items"]["properties"][OPTIONAL] = json!({ "description": "Whether the step is left out for a store that cannot take it. With `one-of`, it must be able to take one such step of the list.", "enum": [true, false, ONE_OF] });
    steps["items"]["properties"][WORST_CASE] = json!({ "description": "With `true`, only the worst case has the step. With `false`, only the ordinary case has it.", "type": "boolean" });
    let shared = [
        ("steps".to_owned(), steps),
        ("procedures".to_owned(), any("Steps with a name, for `call`.")),
        ("faults".to_owned(), any("Faults of the first start.")),
        ("workload".to_owned(), any("The keys of the workload that differ from the defaults.")),
    ];

    let mut cell = Map::from_iter(shared.clone());
    cell.insert("cell".to_owned(), json!({ "description": "The name of the cell.", "type": "string" }));
    cell.insert("values".to_owned(), any("The values of the templates in this cell."));
    cell.insert("situation".to_owned(), situation());
    let cell = object("A cell.", cell, &["cell", "situation"]);

    let mut section = both();
    section.insert("topic".to_owned(), choice("The part of the table that it belongs to.", &TOPICS));

    let mut properties = Map::from_iter(shared);
    for key in ["version", "name", "checks"] {
        properties.insert(key.to_owned(), alone["properties"][key].clone());
    }
    properties
        .insert("within".to_owned(), json!({ "description": "The limit for a wait.", "type": "string" }));
    properties.insert("system".to_owned(), any("The keys of the system that differ from the defaults."));
    properties.insert("scenario".to_owned(), object("The question.", section, &["topic", "en", "zh"]));
    properties.insert(
        "matrix".to_owned(),
        json!({ "description": "The cells.", "type": "array", "minItems": 1, "items": cell }),
    );
    object("A scenario that runs on any store.", properties, &["version", "name", "scenario", "matrix"])
}

fn situation() -> Value {
    let mut report = both();
    report.insert("brief".to_owned(), object("The same in a few words, for a table.", both(), &["en", "zh"]));
    let reports = json!({
        "description": "Sentences by label. Each is reported if the step with that label was done.",
        "type": "object",
        "additionalProperties": object("A sentence.", report, &["en", "zh"]),
    });
    let conditions =
        [("with", "The condition of the worst case."), ("without", "The condition of the ordinary case.")]
            .map(|(key, description)| (key.to_owned(), object(description, both(), &["en", "zh"])));
    let keys = [
        ("hits", choice("How many nodes the fault hits.", &HITS)),
        ("role", choice("The role of the node that the fault hits.", &ROLES)),
        (
            "store-role",
            json!({ "description": "The role of the store file that the fault hits.", "type": "string" }),
        ),
        ("versions", choice("How the versions of the nodes change.", &VERSIONS)),
        ("majority", choice("Whether a healthy majority is left during the fault.", &MAJORITIES)),
        ("brief", json!({ "description": "Whether the fault is undone at once.", "type": "boolean" })),
        ("fault-model", choice("Whether consensus promises to survive the fault.", &FAULT_MODELS)),
        ("size", choice("The number of nodes that the cell needs.", &SIZES)),
        (
            WORST_CASE,
            object("What the steps of the worst case add.", Map::from_iter(conditions), &["with", "without"]),
        ),
        ("race", json!({ "description": "Whether timing decides the outcome.", "type": "boolean" })),
        (
            "slowness",
            json!({ "description": "Whether the answer reports latency and rate.", "type": "boolean" }),
        ),
        ("without-fault", json!({ "description": "Whether the cell injects no fault.", "type": "boolean" })),
        ("reports", reports),
    ];
    let mut properties = both();
    properties.extend(keys.map(|(key, schema)| (key.to_owned(), schema)));
    object("What the cell does to the cluster.", properties, &["en", "zh"])
}

fn choice<T>(description: &str, choices: &[(&str, T)]) -> Value {
    let mut schema = words(choices.iter().map(|(word, _)| *word));
    schema["description"] = Value::from(description);
    schema
}
