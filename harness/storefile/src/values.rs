//! The kinds of values that many keys of a store file have: words, numbers, texts, commands and maps.

use std::path::{Component, Path};

use util::suggest;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, scalar};
use yaml::scalars;
use yaml::tree::{MapEntry, YamlNode, YamlValue};
use yaml::words::{malformed, word};

use super::known::KnownNames;

/// The value of a key that is one of some words.
pub(crate) fn choice<T: Copy>(
    fields: &mut Fields<'_>,
    key: &'static str,
    values: &[(&'static str, T)],
    out: &mut Diagnostics,
) -> Option<T> {
    let node = &fields.take(key)?.value;
    let words: Vec<&str> = values.iter().map(|(word, _)| *word).collect();
    let found = word(node, &scalar(node, &suggest::one_of(&words), out)?.text, &words, key, out)?;
    values.iter().find(|(word, _)| *word == found).map(|(_, value)| *value)
}

/// A command of this host.
pub(crate) fn words(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Vec<String> {
    let words = split(node, out);
    known.check_command(&words, &node.place, out);
    words
}

/// A list is taken word for word, and a text is split as a shell would.
pub(crate) fn split(node: &YamlNode, out: &mut Diagnostics) -> Vec<String> {
    let split = match &node.value {
        YamlValue::List(items) => items
            .iter()
            .filter_map(|item| Some(scalar(item, "a word of the command", out)?.text.clone()))
            .collect(),
        _ => {
            let Some(text) = scalar(node, "a command", out) else { return Vec::new() };
            match shlex::split(&text.text) {
                Some(words) => words,
                None => {
                    out.push(Diagnostic::new(node.place.clone(), "a quote of this command is not closed"));
                    return Vec::new();
                }
            }
        }
    };
    if split.is_empty() {
        out.push(Diagnostic::new(node.place.clone(), "the command is empty"));
    }
    split
}

pub(crate) fn command(
    fields: &mut Fields<'_>,
    name: &'static str,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Vec<String> {
    fields.take(name).map(|entry| words(&entry.value, known, out)).unwrap_or_default()
}

/// A map from names to texts. `check` reports what is wrong with one of them.
pub(crate) fn pairs(
    fields: &mut Fields<'_>,
    name: &'static str,
    out: &mut Diagnostics,
    check: impl Fn(&MapEntry, &str, &mut Diagnostics),
) -> Vec<(String, String)> {
    let Some(entry) = fields.take(name) else { return Vec::new() };
    let YamlValue::Map(entries) = &entry.value.value else {
        out.push(Diagnostic::new(
            entry.value.place.clone(),
            format!("`{name}` is a map from names to texts"),
        ));
        return Vec::new();
    };
    let pair = |entry: &MapEntry| {
        let text = &scalar(&entry.value, "a text", out)?.text;
        check(entry, text, out);
        Some((entry.key.clone(), text.clone()))
    };
    entries.iter().filter_map(pair).collect()
}

pub(crate) fn time(fields: &mut Fields<'_>, name: &'static str, out: &mut Diagnostics) -> u64 {
    let Some(entry) = fields.take(name) else { return 0 };
    let Some(text) = scalar(&entry.value, "a duration such as `30s`", out) else { return 0 };
    match scalars::duration(&text.text) {
        Ok(0) if name != "start-interval" => {
            let message = format!("`{name}: {}` is read as if the key were absent", text.text);
            out.warn(
                Diagnostic::new(entry.value.place.clone(), message)
                    .help("give a time above zero, or remove the key"),
            );
            0
        }
        Ok(ns) => ns,
        Err(error) => {
            out.push(malformed(entry.value.place.clone(), name, &text.text, error));
            0
        }
    }
}

pub(crate) fn flag(fields: &mut Fields<'_>, key: &'static str, out: &mut Diagnostics) -> Option<bool> {
    choice(fields, key, &[("true", true), ("false", false)], out)
}

/// A whole number from 1 to `most`.
pub(crate) fn count(node: &YamlNode, key: &str, most: u64, out: &mut Diagnostics) -> Option<u64> {
    let text = &scalar(node, "a whole number", out)?.text;
    scalars::count(text, 1, most)
        .map_err(|error| out.push(malformed(node.place.clone(), key, text, error)))
        .ok()
}

/// A text that may have placeholders.
pub(crate) fn text(
    fields: &mut Fields<'_>,
    key: &'static str,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Option<String> {
    let node = &fields.take(key)?.value;
    let text = &scalar(node, "a text", out)?.text;
    known.check(text, &node.place, out);
    Some(text.clone())
}

/// The entries of a map whose keys the author chooses.
pub(crate) fn entries<'n>(
    fields: &mut Fields<'n>,
    key: &'static str,
    example: &str,
    out: &mut Diagnostics,
) -> &'n [MapEntry] {
    match fields.take(key).map(|entry| &entry.value) {
        None => &[],
        Some(YamlNode { value: YamlValue::Map(entries), .. }) => entries,
        Some(other) => {
            let message = format!("`{key}` is a map from names to values, not {}", other.kind());
            out.push(Diagnostic::new(other.place.clone(), message).help(format!("write `{example}`")));
            &[]
        }
    }
}

/// `environment: { RUST_LOG: info }`.
pub(crate) fn environment(
    fields: &mut Fields<'_>,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Vec<(String, String)> {
    pairs(fields, "environment", out, |entry, text, out| {
        known.none().warn_of_unknown(&entry.key, &entry.key_place, out);
        known.check(text, &entry.value.place, out);
        known.warn_of_variables(text, &entry.value.place, out);
    })
}

/// A path below the data directory, without its optional `{data}/`. `None` if it may lie elsewhere, or has a placeholder.
pub(crate) fn below_data(text: &str) -> Option<&str> {
    let path = text.strip_prefix("{data}/").unwrap_or(text);
    let is_plain = |part| matches!(part, Component::Normal(_));
    if path.is_empty() || path.contains('{') || !Path::new(path).components().all(is_plain) {
        return None;
    }
    Some(path)
}
