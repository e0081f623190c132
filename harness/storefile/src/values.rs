//! Readers of the values that many keys of a store file have: numbers, texts, pointers, commands and maps.

use std::path::{Component, Path};

use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::scalar;
use yaml::forms::parsed;
use yaml::scalars;
use yaml::tree::{MapEntry, YamlNode, YamlValue};

use super::known::KnownNames;
use super::shell_syntax;

/// A command of this host.
pub(crate) fn words(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Vec<String> {
    let words = split(node, out);
    words.iter().for_each(|word| known.check_for_program(word, &node.place, out));
    shell_syntax::refuse(node, &words, known, out);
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

/// A map from names to texts. `check` reports what is wrong with one of them.
pub(crate) fn pairs(
    entry: Option<&MapEntry>,
    out: &mut Diagnostics,
    check: impl Fn(&MapEntry, &str, &mut Diagnostics),
) -> Vec<(String, String)> {
    let Some(entry) = entry else { return Vec::new() };
    let YamlValue::Map(entries) = &entry.value.value else {
        out.push(Diagnostic::new(
            entry.value.place.clone(),
            format!("`{}` is a map from names to texts", entry.key),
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

/// A text that may have placeholders.
pub(crate) fn template(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Option<String> {
    let text = &scalar(node, "a text", out)?.text;
    known.check(text, &node.place, out);
    Some(text.clone())
}

/// A pointer into JSON: `/kv/value`.
pub(crate) fn pointer(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Option<String> {
    let text = scalar(node, "a pointer into JSON such as `/kv/value`", out)?.text.clone();
    known.check_sent(&text, &node.place, out);
    let has_index = |step: &str| {
        step.strip_suffix(']')
            .and_then(|step| step.rsplit_once('['))
            .is_some_and(|(_, index)| index.parse::<usize>().is_ok())
    };
    if !text.starts_with('/') || text.split(['/', '.']).any(has_index) {
        let steps: Vec<&str> = text
            .trim_start_matches(['$', '#'])
            .split(['/', '.', '[', ']'])
            .filter(|step| !step.is_empty())
            .collect();
        let help = match steps.join("/") {
            steps if steps.is_empty() => "leave it out to get the whole answer".to_owned(),
            steps => format!("did you mean `/{steps}`?"),
        };
        if text.starts_with('/') {
            let message = format!("in `{text}`, the brackets are part of a field's name, and no index");
            out.warn(Diagnostic::new(node.place.clone(), message).help(help));
        } else {
            out.push(
                Diagnostic::new(node.place.clone(), format!("`{text}` is no pointer into JSON")).help(help),
            );
        }
    }
    Some(text)
}

pub(crate) fn port(node: &YamlNode, out: &mut Diagnostics) -> Option<u16> {
    let port = |text: &str| scalars::count(text, 1, u16::MAX.into());
    parsed(node, "port", "the number of a port", port, out)?.try_into().ok()
}

/// The entries of a map whose keys the author chooses.
pub(crate) fn entries<'n>(
    entry: Option<&'n MapEntry>,
    example: &str,
    out: &mut Diagnostics,
) -> &'n [MapEntry] {
    let Some(MapEntry { key, value, .. }) = entry else { return &[] };
    if let YamlValue::Map(entries) = &value.value {
        return entries;
    }
    let message = format!("`{key}` is a map from names to values, not {}", value.kind());
    out.push(Diagnostic::new(value.place.clone(), message).help(format!("write `{example}`")));
    &[]
}

/// `environment: { RUST_LOG: info }`.
pub(crate) fn environment(
    entry: Option<&MapEntry>,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Vec<(String, String)> {
    pairs(entry, out, |entry, text, out| {
        known.none().check(&entry.key, &entry.key_place, out);
        known.check(text, &entry.value.place, out);
        known.refuse_variables(text, &entry.value.place, out);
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
