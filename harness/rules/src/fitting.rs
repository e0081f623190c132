//! Turns one scenario of a file of rules into an ordinary suite for one store.

use yaml::diagnostics::Diagnostics;
use yaml::fields::items;
use yaml::tree::{self, MapEntry, Quoting, YamlNode, YamlValue};
use yaml::write::block;

use crate::file::{self, CONDITIONS, RuleFile, words};
use crate::{Habits, NODES};

/// The keys of a scenario that belong into the section `rule` of its suite.
const RULE_KEYS: [&str; 6] = ["says", "must", "question", "keys", "checks", "cuts-log"];
/// The keys whose values are lists of steps.
const STEP_LISTS: [&str; 4] = ["steps", "do", "then", "else"];
/// The keys whose values are sentences, and no durations.
const PROSE: [&str; 4] = ["says", "must", "note", "missed"];
/// The bundled node would take a snapshot only after hours.
const BUNDLED_RULES: &str = ", rules: { snapshot: 400, log_keep: 0 }";

/// The tree of the suite. What `file` does not say itself has the place of the scenario's name.
pub(crate) fn suite(file: &RuleFile, scenario: &MapEntry, store: &str, habits: &Habits) -> YamlNode {
    let place = &scenario.key_place;
    let added = |node: &YamlNode| {
        let mut node = node.clone();
        node.move_to(place);
        node.entries().to_vec()
    };
    let map = |entries| YamlNode { place: place.clone(), value: YamlValue::Map(entries) };
    let section =
        |key: &str, entries| MapEntry { key: key.to_owned(), key_place: place.clone(), value: map(entries) };

    let rules = if store == stores::registry::BUNDLED.name { BUNDLED_RULES } else { "" };
    let [store, cell] = [store, &scenario.key].map(suite::write::word);
    let head = format!(
        "system: {{ use: {store}, nodes: {NODES}{rules} }}\nmatrix: [{{ cell: {cell}, expect: safe }}]"
    );
    let mut root =
        Vec::from_iter(["version", "name"].into_iter().filter_map(|key| file.root.entry(key).cloned()));
    root.extend(tree::parse(&head, &mut Diagnostics::default()).iter().flat_map(added));

    let own = over(added(&file.section("common").value), scenario.value.entries());
    let (of_rule, sections): (Vec<_>, Vec<_>) =
        own.into_iter().partition(|entry| RULE_KEYS.contains(&entry.key.as_str()));
    root.extend((!of_rule.is_empty()).then(|| section("rule", of_rule)));
    root.extend(sections);
    let procedures = over(added(&file::built_in("procedures").value), file.entries("procedures"));
    root.push(section("procedures", procedures));

    let mut root = fitted(&map(root), habits);
    // The reader refuses a procedure that no step calls.
    suite::drop_uncalled(&mut root);
    root
}

/// The suite as a file of its own.
pub(crate) fn text(suite: &YamlNode) -> String {
    let mut text = String::new();
    for entry in suite.entries() {
        match entry.key.as_str() {
            "rule" => write_map(entry, 0, &mut text),
            "procedures" if entry.value.entries().is_empty() => {}
            "procedures" => {
                text += "procedures:\n";
                entry.value.entries().iter().for_each(|procedure| write_map(procedure, 2, &mut text));
            }
            _ => write(entry, "", 0, &mut text),
        }
    }
    text
}

/// The `defaults` that `own` does not replace, and then `own`.
fn over(mut defaults: Vec<MapEntry>, own: &[MapEntry]) -> Vec<MapEntry> {
    defaults.retain(|default| own.iter().all(|entry| entry.key != default.key));
    defaults.extend_from_slice(own);
    defaults
}

/// Leaves out the steps that are for other stores, and turns failover times into durations.
fn fitted(node: &YamlNode, habits: &Habits) -> YamlNode {
    let is_for_store = |step: &&YamlNode| {
        words(step, "only-if").all(|habit| habits.has(habit))
            && !words(step, "unless").any(|habit| habits.has(habit))
    };
    let stays = |entry: &&MapEntry| {
        !CONDITIONS.contains(&entry.key.as_str()) && (entry.key != "bytes" || habits.has("large_values"))
    };
    let value = match &node.value {
        YamlValue::List(items) => {
            YamlValue::List(items.iter().filter(is_for_store).map(|item| fitted(item, habits)).collect())
        }
        YamlValue::Map(entries) => {
            let fit = |entry: &MapEntry| match PROSE.contains(&entry.key.as_str()) {
                true => entry.clone(),
                false => MapEntry { value: fitted(&entry.value, habits), ..entry.clone() },
            };
            YamlValue::Map(entries.iter().filter(stays).map(fit).collect())
        }
        YamlValue::Scalar(scalar) => {
            let mut scalar = scalar.clone();
            scalar.text = suite::scenario::expand_failovers(&scalar.text, habits.failover_ns());
            // A sum such as `1s 500ms` becomes one duration.
            if let Ok(ns) = scalar.text.split(' ').map(units::duration).sum::<Result<u64, _>>()
                && scalar.text.contains(' ')
                && scalar.style == Quoting::Plain
            {
                scalar.text = units::duration_text(ns);
            }
            YamlValue::Scalar(scalar)
        }
        YamlValue::Null => YamlValue::Null,
    };
    YamlNode { place: node.place.clone(), value }
}

fn write_map(map: &MapEntry, indent: usize, text: &mut String) {
    *text += &format!("{:indent$}{}:\n", "", suite::write::word(&map.key));
    let prefix = " ".repeat(indent + 2);
    map.value.entries().iter().for_each(|entry| write(entry, &prefix, prefix.len(), text));
}

/// Writes an entry after `prefix`, which is `indent` characters long. Each step gets lines of its own, which the step log names.
fn write(entry: &MapEntry, prefix: &str, indent: usize, text: &mut String) {
    let steps = if STEP_LISTS.contains(&entry.key.as_str()) { items(&entry.value) } else { &[] };
    if steps.is_empty() {
        *text += &format!("{prefix}{}\n", block(entry));
        return;
    }
    *text += &format!("{prefix}{}:\n", entry.key);
    for (at, inner) in steps.iter().flat_map(|step| step.entries().iter().enumerate()) {
        let prefix = format!("{:indent$}  {} ", "", if at == 0 { '-' } else { ' ' });
        write(inner, &prefix, indent + 4, text);
    }
}
