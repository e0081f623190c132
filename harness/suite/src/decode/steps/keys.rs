//! The keys of a suite of steps, of a procedure, and of a step. What stands after a verb is only the business of its reader.

use script::model::Finish;
use serde_json::{Value, json};
use yaml::forms::{Count, Custom, Mode, Text};
use yaml::key::{Key, KeyDoc, key, keys};
use yaml::shape::{anything, described, map, object, or_nothing, some, text};

use super::super::forms::{TIME, Time};
use super::{VERBS, args, rule};
use crate::conditions;

keys! {
    /// The keys that only a suite of steps has.
    pub(crate) fn scenario_keys;

    /// The steps of a scenario, instead of `faults` and `duration`.
    pub(crate) const STEPS: Key<Custom> = key("steps", Custom(steps));
    /// Steps with a name, for `call`.
    pub(crate) const PROCEDURES: Key<Custom> =
        key("procedures", Custom(|| map(described("A procedure.", object([procedure_keys()])))));
    /// How long a wait of a step may take that says nothing else.
    pub(crate) const WITHIN: Key<Time> = key("within", TIME).or("5s");
    /// How long an operation of a step may take.
    pub(crate) const OP_TIMEOUT: Key<Time> = key("op-timeout", TIME).or("1s");
    /// The action after the last step.
    pub(crate) const FINISH: Key<Mode<Finish>> = key("finish", Mode(&[("heal", Finish::Heal), ("as-is", Finish::AsIs)]));
    /// How many runs are made at most while the scenario is missed.
    pub(crate) const ATTEMPTS: Key<Count> = key("attempts", Count(1, 10));
    /// The rule that the scenario puts to the test.
    pub(crate) const RULE: Key<Custom> = key("rule", Custom(|| object([rule::rule_keys()])));
}

keys! {
    fn procedure_keys;

    /// The arguments of the procedure.
    pub(super) const TAKES: Key<Custom> = key("takes", Custom(|| some(text())));
    /// What the procedure does.
    pub(super) const BODY: Key<Custom> = STEPS.required("steps: [{ campaign: node }]");
}

keys! {
    fn beside_keys;

    /// A name for this step, by which later steps and `expect` refer to it.
    pub(super) const LABEL: Key<Custom> = key("label", Custom(text));
    /// A sentence about this step, for the report.
    pub(super) const NOTE: Key<Text> = key("note", Text("a sentence"));
    /// A sentence that says what it means if this step is missed.
    pub(super) const MISSED: Key<Text> = key("missed", Text("a sentence"));
    /// How long this step may wait.
    pub(super) const LIMIT: Key<Time> = key(WITHIN.name, args::DURATION);
    /// How long the condition of a `wait` must hold, or an operation must stay pending.
    pub(super) const FOR: Key<Time> = key("for", args::DURATION);
    /// The steps that follow if the condition of `if` or `wait` holds.
    pub(super) const THEN: Key<Custom> = key("then", Custom(anything));
    /// The steps that follow if the condition of `if` does not hold, or if a `wait` times out.
    pub(super) const ELSE: Key<Custom> = key("else", Custom(anything));
    /// The steps that `repeat` or `for-each` runs.
    pub(super) const DO: Key<Custom> = key("do", Custom(anything));
    /// The condition that ends a `repeat`.
    pub(super) const UNTIL: Key<Custom> = key("until", Custom(text));
    /// The arguments of a `call`.
    pub(super) const WITH: Key<Custom> = key("with", Custom(|| map(anything())));
}

/// Keys that stand beside a verb.
pub const BESIDE: [&str; 10] = [
    LABEL.name,
    NOTE.name,
    MISSED.name,
    LIMIT.name,
    FOR.name,
    THEN.name,
    ELSE.name,
    DO.name,
    UNTIL.name,
    WITH.name,
];

fn steps() -> Value {
    let verbs = VERBS.iter().flat_map(|(verb, what)| {
        [verb, nemesis::faults::registry_name(verb)].map(|name| KeyDoc::new(name, anything(), *what))
    });
    let step = object([verbs.collect(), beside_keys(), conditions::of_step()]);
    let step = described("A verb with its arguments; see docs/reference/steps.md.", step);
    or_nothing(json!({ "type": "array", "items": step }))
}
