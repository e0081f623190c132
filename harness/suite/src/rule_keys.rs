//! The keys of a file of rules, and of each rule in it.
//!
//! A rule is one map with the sections of a suite, the keys of the section `rule`, and `needs`. Its `checks` and its
//! `question` are those of the section `rule`.

use serde_json::Value;
use yaml::forms::Custom;
use yaml::key::{Derived, Key, KeyDoc, key, keys};
use yaml::shape::{anything, described, map, object, text};

use crate::decode::{self, DirectoryName, FAULTS, MATRIX, PROCEDURES, RULE, SYSTEM, VERSION};

/// The keys of a suite that a rule cannot have, because they come from the top of its file and from the command line.
pub(crate) const GENERATED: [&str; 6] =
    [VERSION.name, NAME.name, SYSTEM.name, MATRIX.name, RULE.name, PROCEDURES.name];

/// A rule must have this section of a suite.
pub(crate) const STEPS: Key<Custom> = decode::STEPS.required("steps: [call: settle]");

keys! {
    /// The keys of a file of rules, beside the [`VERSION`] and the [`PROCEDURES`] of a suite.
    fn file_keys(of_rule: &[KeyDoc]);

    /// The name of these rules. Their runs go to a directory of that name.
    pub(crate) const NAME: Key<DirectoryName> = decode::NAME.required("name: my-rules");
    /// The sections that all scenarios share.
    pub(crate) const COMMON: Key<Derived<[KeyDoc]>> = key("common", Derived(|keys| scenario(keys, |_| false)));
    /// By capability: what to say if the store lacks it.
    pub(crate) const LACKS: Key<Custom> = key("lacks", Custom(|| map(text())));
    /// The scenario that measures the capabilities of a store.
    pub(crate) const HABITS: Key<Derived<[KeyDoc]>> =
        key("habits", Derived(|keys| scenario(keys, |key| key.name == STEPS.name)));
    /// The rules, by name.
    pub(crate) const RULES: Key<Derived<[KeyDoc]>> =
        key("rules", Derived(rules)).required("rules: { vote-is-durable: { says: ..., must: ..., steps: [...] } }");
}

/// The schema of a file of rules, from the sections of a suite.
pub(crate) fn shape(sections: &[KeyDoc]) -> Value {
    let (generated, own): (Vec<_>, Vec<_>) =
        sections.iter().cloned().partition(|key| GENERATED.contains(&key.name));
    let shared = generated.into_iter().filter(|key| [VERSION.name, PROCEDURES.name].contains(&key.name));
    // Each of these faults may have conditions beside it.
    let faults = KeyDoc::new(FAULTS.name, map(anything()), "Faults of the first start.");
    object([
        shared.collect(),
        file_keys(&[own, vec![faults], decode::rule::rule_keys(), crate::conditions::of_rule()].concat()),
    ])
}

fn rules(keys: &[KeyDoc]) -> Value {
    map(described(
        "A rule and its scenario.",
        scenario(keys, |key| key.is_required || key.name == STEPS.name),
    ))
}

fn scenario(keys: &[KeyDoc], is_required: fn(&KeyDoc) -> bool) -> Value {
    object([keys.iter().map(|key| key.clone().required_if(is_required(key))).collect()])
}
