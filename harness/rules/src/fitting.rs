//! Writes one scenario of `raft.yaml` as the text of an ordinary suite.

use yaml::fields::items;
use yaml::tree::{MapEntry, YamlNode, YamlValue};
use yaml::write::block;

use crate::file::{self, words};
use crate::{Habits, NAME, NODES};

/// The keys of a scenario that belong into the section `rule` of its suite.
const RULE_KEYS: [&str; 6] = ["says", "must", "question", "keys", "checks", "cuts-log"];
/// The keys that say which stores a scenario or a step is for.
const CONDITIONS: [&str; 3] = ["needs", "only-if", "unless"];
/// The keys whose values are lists of steps.
const STEP_LISTS: [&str; 4] = ["steps", "do", "then", "else"];
/// The bundled node would take a snapshot only after hours.
const BUNDLED_RULES: &str = ", rules: { snapshot: 400, log_keep: 0 }";

pub(crate) fn text(cell: &str, store: &str, scenario: &YamlNode, habits: &Habits) -> String {
    let [common, scenario, procedures] =
        [file::section("common"), scenario, file::section("procedures")].map(|node| fitted(node, habits));
    let rules = if store == stores::registry::BUNDLED.name { BUNDLED_RULES } else { "" };
    let mut text = format!(
        "version: 1\nname: {NAME}\nsystem: {{ use: {}, nodes: {NODES}{rules} }}\nmatrix: [{{ cell: {cell}, expect: safe }}]\n",
        suite::write::word(store)
    );
    let (of_rule, sections): (Vec<&MapEntry>, Vec<&MapEntry>) = common
        .entries()
        .iter()
        .chain(scenario.entries())
        .partition(|entry| RULE_KEYS.contains(&entry.key.as_str()));
    if !of_rule.is_empty() {
        text += "rule:\n";
        of_rule.into_iter().for_each(|entry| write(entry, "  ", 2, &mut text));
    }
    sections.into_iter().for_each(|entry| write(entry, "", 0, &mut text));
    // The reader refuses a procedure that no step calls.
    let mut called = Vec::new();
    add_calls(&scenario, &procedures, &mut called);
    text += "procedures:\n";
    for procedure in procedures.entries().iter().filter(|procedure| called.contains(&procedure.key.as_str()))
    {
        text += &format!("  {}:\n", procedure.key);
        procedure.value.entries().iter().for_each(|entry| write(entry, "    ", 4, &mut text));
    }
    text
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
            let fit = |entry: &MapEntry| MapEntry { value: fitted(&entry.value, habits), ..entry.clone() };
            YamlValue::Map(entries.iter().filter(stays).map(fit).collect())
        }
        YamlValue::Scalar(scalar) => {
            let mut scalar = scalar.clone();
            scalar.text = suite::scenario::expand_failovers(&scalar.text, habits.failover_ns());
            // A sum such as `1s 500ms` becomes one duration.
            if let Ok(ns) = scalar.text.split(' ').map(units::duration).sum::<Result<u64, _>>()
                && scalar.text.contains(' ')
            {
                scalar.text = units::duration_text(ns);
            }
            YamlValue::Scalar(scalar)
        }
        YamlValue::Null => YamlValue::Null,
    };
    YamlNode { place: node.place.clone(), value }
}

fn add_calls<'n>(node: &'n YamlNode, procedures: &'n YamlNode, called: &mut Vec<&'n str>) {
    for name in words(node, "call") {
        if let Some(procedure) = procedures.entry(name).filter(|_| !called.contains(&name)) {
            called.push(name);
            add_calls(&procedure.value, procedures, called);
        }
    }
    let lists = node.entries().iter().filter(|entry| STEP_LISTS.contains(&entry.key.as_str()));
    lists.flat_map(|entry| items(&entry.value)).for_each(|step| add_calls(step, procedures, called));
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
