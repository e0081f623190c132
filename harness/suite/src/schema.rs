//! The JSON schema of the suite format, for editors, made from the same registry that the reader uses.
//!
//! Invariant: every suite that the reader accepts is valid against it (scalars may stand with or without quotes). The
//! reverse does not hold: what hangs together across sections (nodes that exist, checks that fit) is the reader's
//! business. Reference: JSON Schema draft 2020-12.

mod expectation;
mod matrix;
mod question;
mod rules;
mod scenario;

use checker::params::{Setting, SettingType};
use events::moment::{ACTOR_TARGETS, ENTER, Moment};
use serde_json::{Map, Value, json};

use super::decode;
use super::entries::{MeasureEntry, Registry, RegistryEntry, RuleBook, SystemEntry, Unit};
use super::settings::{SELECTORS, describe};

const DURATION: &str = r"^ *(([0-9]+\.?[0-9]*|\.[0-9]+) *(ns|us|ms|s|m|h) *)+$";
const DURATION_RANGE: &str = r"^ *(([0-9]+\.?[0-9]*|\.[0-9]+) *(ns|us|ms|s|m|h) *)+(\.\. *(([0-9]+\.?[0-9]*|\.[0-9]+) *(ns|us|ms|s|m|h) *)+)?$";
const SIZE: &str = r"^ *(([0-9]+\.?[0-9]*|\.[0-9]+) *(B|kB|MB|GB|KiB|MiB|GiB) *)+$";
const RATE: &str = r"^[0-9]+(\.[0-9]+)?/(s|m|h)$";
const PERCENTAGE: &str = r"^[0-9]+(\.[0-9]+)? *%$";

/// The schema of a whole suite file: without a matrix, with one whose cells fill in templates, a portable scenario, or a file of rules.
pub fn schema(registry: &Registry) -> Value {
    let alone = suite(registry);
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "raftcheck suite",
        "description": "A suite of raftcheck: the store, its clients, the faults and the expected verdict.",
        "anyOf": [alone, matrix::suite(&alone, registry), scenario::scenario(&alone), rules::file(&alone)],
    })
}

/// The schema of a suite without a matrix.
fn suite(registry: &Registry) -> Value {
    let properties = json!({
        "version": { "description": "The version of this format.", "enum": [decode::VERSION, decode::VERSION.to_string()] },
        "name": {
            "description": "The name of the suite; its runs go to a directory of that name.",
            "type": ["string", "number"],
            "pattern": "^[a-z0-9][a-z0-9._-]{0,63}$",
        },
        "system": any_of("What is tested.", registry.systems.iter().map(system).chain(of_file(registry))),
        "workload": any_of("What the clients do.", registry.workloads.iter().map(|workload| self::workload(&workload.entry, registry))),
        "warm-up": duration("How long the clients work before the first fault can come.", Some(decode::WARM_UP)),
        "duration": duration("How long faults are injected.", None),
        "faults": faults(registry),
        "quiesce": duration("The longest that the cluster may take to acknowledge writes again after everything is healed. A store file's `recovery` replaces the default.", Some(decode::QUIESCE)),
        "stretch": { "type": "boolean", "default": false, "description": "On a store of yours, `run` makes the faults outlast its failover time, and demands a change of the leader." },
        "needs-answered-retry": { "type": "boolean", "default": false, "description": "On a store of yours, the run is vacuous unless a call that was sent again under its id gets an answer." },
        "audit": audit(),
        "checks": checks(registry),
        "thresholds": thresholds(&registry.measures),
        "expect": expectation::expect(registry),
        "question": question::question(),
        "steps": steps("The steps of a scenario, instead of `faults` and `duration`."),
        "procedures": procedures(),
        "within": duration("How long a wait of a step may take that says nothing else.", Some(decode::WITHIN)),
        "op-timeout": duration("How long an operation of a step may take.", Some(decode::STEP_TIMEOUT)),
        "attempts": attempts(),
        "rule": rule(),
        "finish": {
            "description": "The action after the last step.", "enum": ["heal", "as-is"], "default": "heal",
        },
    });
    json!({
        "description": "One suite.",
        "type": "object",
        "properties": properties,
        "required": ["version", "name", "system"],
        "anyOf": [{ "required": ["workload", "duration"] }, { "required": ["steps"] }],
        "additionalProperties": false,
    })
}

fn attempts() -> Value {
    let mut attempts = count(1, decode::ATTEMPTS_MAX);
    attempts["description"] = Value::from("How many runs are made at most while the scenario is missed.");
    attempts
}

fn rule() -> Value {
    let key = |(name, description): (&str, &str)| (name.to_owned(), json!({ "description": description }));
    let keys = [
        ("says", "The rule in one sentence."),
        ("must", "What a store must do to keep it."),
        ("question", "The question of `raftcheck ask` that explains it."),
        ("keys", "A violation on one of these keys shows that the rule is broken."),
        ("checks", "A violation of one of these checks shows that the rule is broken."),
        (
            "cuts-log",
            "Whether the rule holds only if a crash point has hit a removal or a rewrite of the log.",
        ),
    ];
    object(
        "The rule that the scenario puts to the test.",
        keys.map(key).into_iter().collect(),
        &["says", "must"],
    )
}

/// Steps; what stands after a verb is the reader's business.
fn steps(description: &str) -> Value {
    let verbs = decode::VERBS.iter().flat_map(|(verb, what)| {
        [verb, nemesis::faults::registry_name(verb)]
            .map(|name| (name.to_owned(), json!({ "description": what })))
    });
    let beside = decode::BESIDE.into_iter();
    let beside = beside.map(|key| (key.to_owned(), json!({ "description": "Stands beside a verb." })));
    let properties: Map<String, Value> = verbs.chain(beside).collect();
    json!({
        "description": description,
        "type": ["array", "null"],
        "items": object("A verb with its arguments; see docs/reference/steps.md.", properties, &[]),
    })
}

fn writes_step(kind: &crate::writes::WritesKind) -> Value {
    let (properties, required) = settings_of(kind.settings);
    let settings = object(kind.summary, properties, &required);
    object(kind.summary, Map::from_iter([(kind.name.to_owned(), settings)]), &[kind.name])
}

fn audit() -> Value {
    let (properties, _) = settings_of(crate::audit::SETTINGS);
    let mut audit = object(
        "Keys that are written or deleted once, and read from every replica at the end.",
        properties,
        &[],
    );
    audit["type"] = json!(["object", "null"]);
    audit
}

fn procedures() -> Value {
    let takes = json!({ "description": "Its arguments.", "type": "array", "items": { "type": "string" } });
    let properties =
        Map::from_iter([("takes".to_owned(), takes), ("steps".to_owned(), steps("What it does."))]);
    json!({
        "description": "Steps with a name, for `call`.",
        "type": "object",
        "additionalProperties": object("A procedure.", properties, &["steps"]),
    })
}

fn any_of(description: &str, variants: impl Iterator<Item = Value>) -> Value {
    json!({ "description": description, "anyOf": variants.collect::<Vec<_>>() })
}

fn duration(description: &str, default: Option<&str>) -> Value {
    with_default(json!({ "description": description, "type": "string", "pattern": DURATION }), default)
}

fn with_default(mut schema: Value, default: Option<&str>) -> Value {
    if let Some(default) = default {
        schema["default"] = Value::from(default);
    }
    schema
}

/// An object of these properties and no others.
fn object(description: &str, properties: Map<String, Value>, required: &[&str]) -> Value {
    json!({
        "description": description,
        "type": "object",
        "properties": properties,
        "required": required,
        "additionalProperties": false,
    })
}

fn settings_of(settings: &[Setting]) -> (Map<String, Value>, Vec<&'static str>) {
    let properties =
        settings.iter().map(|setting| (setting.name.to_owned(), self::setting(setting))).collect();
    let required =
        settings.iter().filter(|setting| setting.default.is_none()).map(|setting| setting.name).collect();
    (properties, required)
}

fn setting(setting: &Setting) -> Value {
    let mut schema = kind(setting.kind);
    // Editors offer the failpoints, and take any operation on a file.
    if setting.name == "point" {
        schema = json!({ "anyOf": [kind(SettingType::List(&SettingType::Word(nemesis::faults::POINTS))), schema] });
    }
    schema["description"] = Value::from(format!("{} It is {}.", setting.doc, describe(setting.kind)));
    with_default(schema, setting.default)
}

fn kind(kind: SettingType) -> Value {
    match kind {
        SettingType::Duration => json!({ "type": "string", "pattern": DURATION }),
        SettingType::DurationRange => json!({ "type": "string", "pattern": DURATION_RANGE }),
        SettingType::Count { min, max } => count(min, max),
        SettingType::Bytes { min, max } => {
            json!({ "anyOf": [count(min, max), { "type": "string", "pattern": SIZE }] })
        }
        SettingType::Rate => json!({ "type": "string", "pattern": RATE }),
        SettingType::Ratio => json!({ "anyOf": [
            { "type": "number", "minimum": 0, "maximum": 1 },
            { "type": "string", "pattern": PERCENTAGE },
        ] }),
        SettingType::Flag => words(["true", "false"].into_iter()),
        SettingType::Text => text(),
        SettingType::Word(allowed) => words(allowed.iter().copied()),
        SettingType::List(inner) => {
            let inner = self::kind(*inner);
            json!({ "anyOf": [inner, { "type": "array", "items": inner, "minItems": 1 }] })
        }
        SettingType::Weights(allowed) => {
            let properties = allowed.iter().map(|word| ((*word).to_owned(), count(0, 1_000_000))).collect();
            object("Relative weights.", properties, &[])
        }
        SettingType::Target => {
            let around_actor = ACTOR_TARGETS.join("|");
            let union =
                json!({ "type": "string", "pattern": format!("^({around_actor})(\\+({around_actor}))+$") });
            json!({ "anyOf": [words(SELECTORS.into_iter().chain(ACTOR_TARGETS)), node(), union] })
        }
        SettingType::Groups => json!({
            "type": "array", "items": { "type": "array", "minItems": 1, "items": node() },
        }),
    }
}

fn count(min: u64, max: u64) -> Value {
    match max {
        u64::MAX => json!({ "type": "integer", "minimum": min }),
        _ => json!({ "type": "integer", "minimum": min, "maximum": max }),
    }
}

fn node() -> Value {
    json!({ "type": "string", "pattern": "^n[1-9][0-9]?$" })
}

/// Any scalar, since the reader takes it as text.
fn text() -> Value {
    json!({ "type": ["string", "number", "boolean"] })
}

/// The schema of a value that is one of the `allowed` words. Without quotes, an editor takes some of them for
/// a boolean or a number, so the schema allows those values too.
fn words<'w>(allowed: impl Iterator<Item = &'w str>) -> Value {
    let mut values = Vec::new();
    for word in allowed {
        values.push(Value::from(word));
        if let Ok(value @ (Value::Bool(_) | Value::Number(_))) = serde_json::from_str(word) {
            values.push(value);
        }
    }
    json!({ "enum": values })
}

fn system(system: &SystemEntry) -> Value {
    let (mut properties, mut required) = settings_of(system.entry.settings);
    properties.insert("use".to_owned(), json!({ "const": system.entry.name }));
    required.push("use");
    let mut nodes = count(1, decode::NODES_MAX);
    nodes["description"] = Value::from("How many nodes.");
    nodes["default"] = Value::from(decode::NODES);
    properties.insert("nodes".to_owned(), nodes);
    let mut spares = count(0, decode::NODES_MAX - 1);
    spares["description"] =
        Value::from("How many hosts beside them, for nodes that steps add and for twins.");
    spares["default"] = Value::from(0);
    properties.insert("spares".to_owned(), spares);
    let mut data = words(["disk", "memory"].into_iter());
    data["description"] = Value::from("Where the nodes keep their data.");
    data["default"] = Value::from("disk");
    properties.insert("data".to_owned(), data);
    let mut network = words(["switch", "kernel"].into_iter());
    network["description"] =
        Value::from("The network between nodes and clients. `kernel` can only cut links.");
    network["default"] = Value::from("switch");
    properties.insert("network".to_owned(), network);
    let speed = "The speed of the clocks of the nodes and of the run, such as `10x`.";
    properties.insert("speed".to_owned(), json!({ "description": speed, "type": ["string", "integer"] }));
    properties.insert(
        "tcp-retry".to_owned(),
        duration("The shortest time until TCP sends a lost segment again.", Some("200ms")),
    );
    let program = json!({
        "description": "The settings or the program in which a version differs, with the command that gets it.", "type": "object",
        "additionalProperties": false,
        "properties": { "path": text(), "get": text(), "role": text(), "settings": { "type": "object", "additionalProperties": text() } },
    });
    let programs = json!({
        "description": "Other versions of the store, by name. A text is the path of a program.",
        "type": "object", "additionalProperties": { "anyOf": [text(), program] },
    });
    properties.insert("programs".to_owned(), programs);
    let first = json!({
        "description": "The program that nodes run from the beginning: one for all, or a map from nodes to programs.",
        "anyOf": [text(), { "type": "object", "additionalProperties": text() }], "default": "own",
    });
    properties.insert("program".to_owned(), first);
    if let Some(rule_book) = &system.rules {
        properties.insert("rules".to_owned(), settings_of_store(rule_book));
    }
    object(system.entry.summary, properties, &required)
}

/// A store that a file of the user describes. Its settings are not known here.
fn of_file(registry: &Registry) -> Option<Value> {
    let mut schema = system(
        registry
            .systems
            .iter()
            .find(|system| system.description.is_some() && system.entry.settings.is_empty())?,
    );
    schema["description"] = "A store that a file describes.".into();
    schema["properties"]["use"] =
        json!({ "description": "The path of the store file.", "type": "string", "pattern": r"/|\.ya?ml$" });
    schema["properties"]["rules"] =
        json!({ "description": "Values for the `settings` of the store file.", "type": "object" });
    Some(schema)
}

fn settings_of_store(rule_book: &RuleBook) -> Value {
    let mut properties = Map::new();
    for rule in &rule_book.rules {
        let mut schema =
            if rule.values.is_empty() { text() } else { words(rule.values.iter().map(String::as_str)) };
        schema["description"] = Value::from(rule.summary.as_str());
        schema["default"] = Value::from(rule.default.as_str());
        properties.insert(rule.name.clone(), schema);
    }
    let mut preset = words(rule_book.presets.iter().map(|(name, _)| name.as_str()));
    preset["description"] = Value::from("The starting set of rules. Your other rules change it.");
    preset["default"] = Value::from(rule_book.default_preset.as_str());
    properties.insert("preset".to_owned(), preset);
    json!({ "description": "Protocol rules.", "type": ["object", "null"], "properties": properties, "additionalProperties": false })
}

fn workload(entry: &RegistryEntry, registry: &Registry) -> Value {
    let (mut properties, mut required) = settings_of(entry.settings);
    properties.insert("kind".to_owned(), json!({ "const": entry.name }));
    required.push("kind");
    let mut clients = count(1, decode::CLIENTS_MAX);
    clients["description"] = Value::from("How many clients.");
    clients["default"] = Value::from(decode::CLIENTS);
    properties.insert("clients".to_owned(), clients);
    let rate = json!({
        "description": "Operations per second over all clients, or `max` for as many as they can.",
        "anyOf": [{ "const": decode::RATE_MAX }, { "type": "string", "pattern": RATE }],
        "default": format!("{}/s", decode::RATE),
    });
    properties.insert("rate".to_owned(), rate);
    let timeout = duration(
        "The longest that one call may take until its outcome is unknown.",
        Some(decode::OP_TIMEOUT),
    );
    properties.insert("op-timeout".to_owned(), timeout);
    let further = workloads::further_kinds().filter_map(|kind| registry.workload(kind));
    let further = any_of("A further workload.", further.flat_map(|further| named(&further.entry, [])));
    let also = json!({ "description": "Further workloads, which share the clients.", "type": "array", "items": further });
    properties.extend(workloads::takes_further_kinds(entry.name).then(|| ("also".to_owned(), also)));
    object(entry.summary, properties, &required)
}

/// The name alone, or a map from the name to settings.
fn named(entry: &RegistryEntry, more: impl IntoIterator<Item = (&'static str, Value)>) -> Vec<Value> {
    let (mut properties, required) = settings_of(entry.settings);
    for (name, schema) in more {
        properties.insert(name.to_owned(), schema);
    }
    let mut settings = object(entry.summary, properties, &required);
    let mut variants = Vec::new();
    if required.is_empty() {
        settings["type"] = json!(["object", "null"]);
        variants.push(json!({ "const": entry.name, "description": entry.summary }));
    }
    variants.push(json!({
        "type": "object", "properties": { entry.name: settings }, "required": [entry.name], "additionalProperties": false,
    }));
    variants
}

fn faults(registry: &Registry) -> Value {
    let mut weight = count(1, decode::WEIGHT_MAX);
    weight["description"] = Value::from("How often it is chosen, relative to the others.");
    weight["default"] = Value::from(1);
    let when = json!({ "description": "When the fault is due, it waits for this moment.", "anyOf": [{ "enum": Moment::NAMES }, { "type": "string", "pattern": format!("^{ENTER}") }] });
    let role =
        json!({ "description": "The role of the store file whose nodes it targets.", "type": "string" });
    let second_names = nemesis::faults::TWO_NAMES
        .iter()
        .filter_map(|(fault, name)| Some(RegistryEntry { name, ..registry.fault(fault)?.entry.clone() }));
    let entries: Vec<_> =
        registry.faults.iter().map(|fault| fault.entry.clone()).chain(second_names).collect();
    let variants = entries.iter().flat_map(|entry| {
        named(entry, [("weight", weight.clone()), ("when", when.clone()), ("role", role.clone())])
    });
    let mix = json!({ "description": "The faults to draw from.", "type": "array", "minItems": 1, "items": any_of("A fault.", variants) });
    let every = json!({
        "description": "The time between two injections, and before the first.", "type": "string", "pattern": DURATION_RANGE,
    });
    let described = |mut schema: Value, description: &str| {
        schema["description"] = Value::from(description);
        schema
    };
    let seed = described(count(0, u64::MAX), "Fixes its random choices.");
    let single =
        || entries.iter().flat_map(|entry| named(entry, [("seed", seed.clone()), ("role", role.clone())]));
    let wait = any_of("A moment or a duration.", [when.clone(), duration("A time.", None)].into_iter());
    let wait = object("A wait.", Map::from_iter([("wait".to_owned(), wait)]), &["wait"]);
    let after = Map::from_iter([("after".to_owned(), when.clone())]);
    let after = object("A wait that keeps the actor.", after, &["after"]);
    let kinds = one_or_more("Kinds of faults.", words(entries.iter().map(|entry| entry.name)));
    let heal = object("Ends earlier faults.", Map::from_iter([("heal".to_owned(), kinds)]), &["heal"]);
    let steps = single().chain([wait, after, heal]).chain(crate::writes::KINDS.map(writes_step));
    let step = any_of("A fault, a wait, the end of faults, or a change of the writes.", steps);
    let properties = [
        ("every", every),
        ("mix", mix),
        (
            "order",
            described(
                words(["random", "in-turn"].into_iter()),
                "Whether the faults of the mix are drawn, or take turns.",
            ),
        ),
        (
            "steps",
            json!({ "description": "Faults and waits in order.", "type": "array", "minItems": 1, "items": step }),
        ),
        ("repeat", described(count(1, decode::REPEAT_MAX), "How often the steps are taken.")),
        (
            "end",
            described(
                words(["in-time", "after-failover"].into_iter()),
                "Whether the faults of steps end early, once a new leader has acknowledged a write.",
            ),
        ),
        ("within", duration("The longest wait for a moment.", Some("1s"))),
        ("permanent", any_of("A fault that stays while the rest of the cluster must recover.", single())),
    ];
    let mut faults = object(
        "Faults drawn at random, or in order.",
        properties.into_iter().map(|(name, schema)| (name.to_owned(), schema)).collect(),
        &[],
    );
    faults["anyOf"] = json!([{ "required": ["every", "mix"] }, { "required": ["steps"] }]);
    faults
}

fn one_or_more(description: &str, item: Value) -> Value {
    json!({ "description": description, "anyOf": [item, { "type": "array", "minItems": 1, "items": item }] })
}

fn checks(registry: &Registry) -> Value {
    let timeout = duration("The most time that its judgement may take.", Some(decode::TIMEOUT));
    let variants =
        registry.checks.iter().flat_map(|check| named(&check.entry, Some(("timeout", timeout.clone()))));
    one_or_more("The checks. By default, you get all checks that fit.", any_of("A check.", variants))
}

fn thresholds(measures: &[MeasureEntry]) -> Value {
    let properties =
        measures.iter().map(|measure| (measure.name.to_owned(), self::measure(measure))).collect();
    object("Bounds on what was measured.", properties, &[])
}

fn measure(measure: &MeasureEntry) -> Value {
    let value = |unit: &Unit| match unit {
        Unit::Number => "[0-9]+",
        Unit::Time => r"(([0-9]+\.?[0-9]*|\.[0-9]+) *(ns|us|ms|s|m|h) *)+",
        Unit::Ratio => r"[0-9.]+%?",
        Unit::Bytes => r"(([0-9]+\.?[0-9]*|\.[0-9]+) *(B|kB|MB|GB|KiB|MiB|GiB) *)+",
    };
    let bound = |(name, unit): &(&str, Unit)| format!("{name} *(>=|<=|==|>|<) *{}", value(unit));
    let forms: Vec<String> = measure.aggregates.iter().map(bound).collect();
    let bound = json!({ "type": "string", "pattern": format!("^({})$", forms.join("|")) });
    with_default(one_or_more(measure.summary, bound), measure.default)
}
