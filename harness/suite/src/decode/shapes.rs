//! The schemas of values with a unit, and of the settings that the entries of the registry describe.

use checker::params::{Setting, SettingType};
use events::moment::ACTOR_TARGETS;
use serde_json::{Value, json};
use yaml::key::KeyDoc;
use yaml::shape::{
    any_of, count, described, either, list, object, one_or_more, or_nothing, pattern, text, words,
};

use crate::entries::RegistryEntry;
use crate::settings::{SELECTORS, WEIGHT_MAX, describe};

/// The regular expression of a duration. The fitter turns failovers into seconds.
pub(super) const DURATION: &str = r"(([0-9]+\.?[0-9]*|\.[0-9]+)( *(ns|us|ms|s|m|h)| failovers?) *)+";
/// The regular expression of a size.
pub(super) const SIZE: &str = r"(([0-9]+\.?[0-9]*|\.[0-9]+) *(B|kB|MB|GB|KiB|MiB|GiB) *)+";

pub(super) fn duration() -> Value {
    pattern(&format!("^ *{DURATION}$"))
}

pub(super) fn node() -> Value {
    pattern("^n[1-9][0-9]?$")
}

pub(super) fn of_type(kind: SettingType) -> Value {
    match kind {
        SettingType::Duration => duration(),
        SettingType::DurationRange => pattern(&format!(r"^ *{DURATION}(\.\. *{DURATION})?$")),
        SettingType::Count { min, max } => count(min, max),
        SettingType::Bytes { min, max } => either(count(min, max), pattern(&format!("^ *{SIZE}$"))),
        SettingType::Rate => pattern(r"^[0-9]+(\.[0-9]+)?/(s|m|h)$"),
        SettingType::Ratio => either(
            json!({ "type": "number", "minimum": 0, "maximum": 1 }),
            pattern(r"^[0-9]+(\.[0-9]+)? *%$"),
        ),
        SettingType::Flag => words(&["true", "false"]),
        SettingType::Text => text(),
        SettingType::Word(allowed) => words(allowed),
        SettingType::List(inner) => one_or_more(of_type(*inner)),
        SettingType::Weights(allowed) => {
            object([allowed.iter().map(|word| KeyDoc::new(word, count(0, WEIGHT_MAX), "")).collect()])
        }
        SettingType::Target => {
            let around_actor = ACTOR_TARGETS.join("|");
            let union = pattern(&format!("^({around_actor})(\\+({around_actor}))+$"));
            any_of([words(&[&SELECTORS[..], &ACTOR_TARGETS].concat()), node(), union])
        }
        SettingType::Groups => json!({ "type": "array", "items": list(node()) }),
    }
}

/// The keys that [`crate::settings::read`] takes.
pub(super) fn settings(settings: &[Setting]) -> Vec<KeyDoc> {
    let key = |setting: &Setting| {
        let mut shape = of_type(setting.kind);
        // Editors offer the failpoints, and take any operation on a file.
        if setting.name == "point" {
            shape = either(one_or_more(words(nemesis::faults::POINTS)), shape);
        }
        let mut key =
            KeyDoc::new(setting.name, shape, format!("{} It is {}.", setting.doc, describe(setting.kind)));
        key.default = setting.default;
        key.required_if(setting.default.is_none())
    };
    settings.iter().map(key).collect()
}

/// A map with the settings of an entry and these `keys`, one of which is the `selector` that has the entry's name.
pub(super) fn selected(entry: &RegistryEntry, selector: &str, keys: Vec<KeyDoc>) -> Value {
    let mut shape = object([settings(entry.settings), keys]);
    shape["properties"][selector]["const"] = entry.name.into();
    described(entry.summary, shape)
}

/// What [`super::named`] reads: the name of an entry alone, or a map from the name to its settings and these `keys`.
pub(super) fn named(entry: &RegistryEntry, keys: Vec<KeyDoc>) -> Vec<Value> {
    let settings = object([settings(entry.settings), keys]);
    let with = |settings| only(KeyDoc::new(entry.name, settings, entry.summary));
    match settings.get("required") {
        Some(_) => vec![with(settings)],
        None => {
            vec![json!({ "const": entry.name, "description": entry.summary }), with(or_nothing(settings))]
        }
    }
}

/// A map that has only this key.
pub(super) fn only(key: KeyDoc) -> Value {
    described(&key.meaning.clone(), object([vec![key.required_if(true)]]))
}
