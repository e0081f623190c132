//! Reading a workload's settings, and the settings that several workloads share.
//!
//! The suite reader has already checked types and bounds and filled in the defaults; a mistake found here is one of
//! the caller, and is still an error, never a panic.

use std::collections::BTreeMap;

use vocabulary::params::{Param, Params, Setting, SettingType};

/// How many keys are in use at a time.
pub(crate) const fn keys(default: &'static str) -> Setting {
    Setting {
        name: "keys",
        kind: SettingType::Count { min: 1, max: 10_000 },
        default: Some(default),
        doc: "How many keys are in use at a time. Fewer keys mean more concurrency on each.",
    }
}

/// How many operations a key gets until it is replaced.
pub(crate) const fn ops_per_key(default: &'static str) -> Setting {
    Setting {
        name: "ops-per-key",
        kind: SettingType::Count { min: 1, max: 100_000 },
        default: Some(default),
        doc: "How many operations a key gets before a fresh key replaces it. This limits the cost of the check.",
    }
}

/// How calls are spread over the keys.
pub(crate) const SPREAD: Setting = Setting {
    name: "spread",
    kind: SettingType::Word(&["even", "hot"]),
    default: Some("even"),
    doc: "How keys are chosen. With `hot`, an eighth of the keys gets half of the calls.",
};

/// The weights of these functions.
pub(crate) const fn mix(words: &'static [&'static str], default: &'static str) -> Setting {
    Setting {
        name: "mix",
        kind: SettingType::Weights(words),
        default: Some(default),
        doc: "How often each function is called, relative to the others. A function that is not listed is not called.",
    }
}

/// Whether a setting is this word.
pub(crate) fn is(params: &Params, name: &str, word: &str) -> bool {
    matches!(params.0.get(name), Some(Param::Text(text)) if text == word)
}

pub(crate) fn count(params: &Params, name: &str) -> Result<u64, String> {
    match params.0.get(name) {
        Some(Param::Count(count)) => Ok(*count),
        other => Err(mistyped(name, "a whole number", other)),
    }
}

/// A duration, in nanoseconds.
pub(crate) fn duration(params: &Params, name: &str) -> Result<u64, String> {
    match params.0.get(name) {
        Some(Param::Duration(ns)) => Ok(*ns),
        other => Err(mistyped(name, "a duration", other)),
    }
}

pub(crate) fn weights<'a>(params: &'a Params, name: &str) -> Result<&'a BTreeMap<String, u64>, String> {
    match params.0.get(name) {
        Some(Param::Weights(weights)) => Ok(weights),
        other => Err(mistyped(name, "a map of weights", other)),
    }
}

/// The `words` whose weight in the setting `mix` is above 0.
pub(crate) fn weighted(params: &Params, words: &[&'static str]) -> Vec<&'static str> {
    let Some(Param::Weights(weights)) = params.0.get("mix") else {
        return words.to_vec();
    };
    words.iter().copied().filter(|word| weights.get(*word).is_some_and(|weight| *weight > 0)).collect()
}

fn mistyped(name: &str, expected: &str, found: Option<&Param>) -> String {
    match found {
        Some(found) => format!("{name}: expected {expected}, not {found:?}"),
        None => format!("{name}: expected {expected}, but it is missing"),
    }
}
