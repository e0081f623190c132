//! The JSON schema of store files, for editors. `raftcheck list store-keys` prints its descriptions.

use checker::transactions::Isolation;
use serde_json::{Value, json};
use stores::described::FUNCTIONS;
use stores::described::maelstrom::Exercise;

/// The schema. The reader checks more: placeholders, durations, and keys that need one another.
pub fn store_schema() -> Value {
    let levels = Isolation::WORDS;
    let list =
        object([("of", words(&["members", "others", "first"])), ("each", text()), ("between", text())]);
    let probe = || object(request().chain(texts(&["value", "has", "term"])));
    let keys = [
        ("name", text(), "The name of the store in reports."),
        ("about", text(), "One sentence about the store."),
        ("install", text(), "The command that installs the store. It is shown if the store is missing."),
        ("version", command(), "A command that prints the version. If it fails, the store is missing."),
        ("build", command(), "A command that builds the store. It runs beside the store file."),
        ("settings", map(some(text())), "The values that a suite can choose from. The first is the default."),
        ("members", text(), "The text for one node in {members}, {others} and {first}."),
        ("lists", map(list), "More lists of nodes. The name of each is a placeholder."),
        (
            "start",
            either(command(), object([("first", command()), ("again", command())])),
            "The command of a node.",
        ),
        ("files", map(either(text(), object([("once", text())]))), "Files in the data directory of a node."),
        ("environment", map(text()), "Environment variables of a node."),
        ("user", words(&["root", "ordinary"]), "Say `ordinary` if the server refuses to run as root."),
        ("ready", probe(), "A request that succeeds when a node serves."),
        ("leader", probe(), "A request, and the text that the answer of a leader has."),
        ("prepare", either(words(&["client"]), probe()), "A request that makes a new cluster usable."),
        ("startup", text(), "How long a new cluster may take to start."),
        ("start-interval", text(), "The time between the first starts of two nodes."),
        ("recovery", text(), "How long the store may take to accept writes after faults."),
        ("failover", text(), "How long the store needs to replace a leader that is cut off."),
        ("crashes", words(&["note", "violation"]), "What it means if a further process of a node crashes."),
        ("converges", text(), "For an eventually consistent store: how long the nodes may take to agree."),
        ("isolation", words(&levels), "The isolation level that transactions promise."),
        ("keeps", words(&["everything", "nothing"]), "Say `nothing` if a killed node forgets its data."),
        (
            "maelstrom",
            words(&Exercise::ALL.map(|(name, _)| name)),
            "The exercise, if `start` is a Maelstrom program.",
        ),
        ("first-node", words(&["n0", "n1"]), "The name of the first node for a Maelstrom program."),
        ("client", client(), "How clients speak to the store."),
    ];
    let mut schema = object(keys.map(|(key, mut schema, description)| {
        schema["description"] = description.into();
        (key, schema)
    }));
    schema["$schema"] = "https://json-schema.org/draft/2020-12/schema".into();
    schema["title"] = "raftcheck store".into();
    schema["required"] = json!(["name", "start"]);
    schema
}

type Property = (&'static str, Value);

fn client() -> Value {
    let rows = || {
        ["ok", "missing", "mismatch", "failed"]
            .map(|row| (row, some(either(text(), object(texts(&["status", "has", "lacks"]))))))
    };
    let own = texts(&["value", "equals", "at-least", "changes"])
        .chain([("take", map(text())), ("decode", words(&["base64"]))]);
    let call = some(either(text(), object(request().chain(rows()).chain(own))));
    let names = FUNCTIONS.map(|(name, _)| name);
    let general =
        [("port", text()), ("program", command()), ("headers", map(text())), ("calls", some(words(&names)))];
    object(general.into_iter().chain(rows()).chain(names.map(|name| (name, call.clone()))))
}

fn request() -> impl Iterator<Item = Property> {
    texts(&["get", "put", "post", "delete", "patch", "line", "body", "port"]).chain([
        ("resp", command()),
        ("run", command()),
        ("headers", map(text())),
    ])
}

fn object(properties: impl IntoIterator<Item = Property>) -> Value {
    json!({ "type": "object", "properties": Value::from_iter(properties), "additionalProperties": false })
}

fn texts(keys: &'static [&'static str]) -> impl Iterator<Item = Property> {
    keys.iter().map(|key| (*key, text()))
}

fn text() -> Value {
    json!({ "type": ["string", "number", "boolean"] })
}

fn command() -> Value {
    some(text())
}

fn words(words: &[&str]) -> Value {
    json!({ "enum": words })
}

fn map(values: Value) -> Value {
    json!({ "type": "object", "additionalProperties": values })
}

/// One item, or a list of them.
fn some(item: Value) -> Value {
    either(item.clone(), json!({ "type": "array", "items": item }))
}

fn either(one: Value, other: Value) -> Value {
    json!({ "anyOf": [one, other] })
}
