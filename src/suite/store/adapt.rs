//! A suite that was written for another store, made to fit this one: `raftcheck run partition --store my-kv.yaml`.
//!
//! Invariant: nothing is left out silently; every change is a sentence for the user. What is left out is what the store cannot
//! do (faults and calls that it lacks) and what was said about the other store: its rules, its bounds, the checks of its traces.
//! Deliberately absent: suites of steps and matrices. Their point is one store.

use super::super::decode::{self, SystemSection};
use super::super::diagnostics::{Diagnostics, SourceSpan};
use super::super::settings;
use super::super::tree::{MapEntry, Quoting, YamlNode, YamlScalar, YamlValue};
use super::super::vocabulary::{SystemEntry, Vocabulary};

/// What of `system` says nothing about the store itself.
const KEPT: [&str; 4] = ["nodes", "spares", "data", "network"];
/// What of `workload` says nothing about what is called.
const CLIENTS: [&str; 4] = ["clients", "rate", "keys", "op-timeout"];

/// Changes the tree of a suite so that it runs on this store. Returns what was changed.
pub(in super::super) fn adapt(
    root: &mut YamlNode,
    store: &SystemEntry,
    vocabulary: &Vocabulary,
) -> Vec<String> {
    let mut notes = Vec::new();
    let name = store.entry.name;
    let YamlValue::Map(suite) = &mut root.value else { return notes };
    for (key, why) in [
        ("checks", "all checks that fit are made"),
        ("thresholds", "the usual bounds apply"),
        ("quiesce", ""),
    ] {
        let before = suite.len();
        suite.retain(|entry| entry.key != key);
        if suite.len() < before && !why.is_empty() {
            notes.push(format!("`{key}` was written for another store: {why}"));
        }
    }
    if let Some(system) = suite.iter_mut().find(|entry| entry.key == "system")
        && let YamlValue::Map(entries) = &mut system.value.value
    {
        entries.retain(|entry| KEPT.contains(&entry.key.as_str()));
        let place = system.key_place.clone();
        entries.insert(
            0,
            MapEntry { key: "use".to_owned(), key_place: place.clone(), value: text(name, &place) },
        );
    }
    if let Some(workload) = suite.iter_mut().find(|entry| entry.key == "workload") {
        calls(&mut workload.value, store, vocabulary, &workload.key_place, &mut notes);
    }
    faults(suite, store, vocabulary, &mut notes);
    notes
}

/// Lets the clients read and write registers if the store does not know what the suite calls.
fn calls(
    workload: &mut YamlNode,
    store: &SystemEntry,
    vocabulary: &Vocabulary,
    place: &SourceSpan,
    notes: &mut Vec<String>,
) {
    let ops = store.capabilities.ops;
    let YamlValue::Map(entries) = &mut workload.value else { return };
    let kind = entries.iter().find(|entry| entry.key == "kind").map(|entry| &entry.value.value);
    let Some(YamlValue::Scalar(kind)) = kind else { return };
    let Some(found) = vocabulary.workload(&kind.text) else { return };
    let called = (found.functions)(&settings::defaults(found.entry.settings));
    let Some(missing) = called.into_iter().find(|function| !ops.contains(function)) else { return };
    notes.push(format!(
        "{} has no `{missing}`: its clients call what it has of read, write and cas",
        store.entry.name
    ));
    entries.retain(|entry| CLIENTS.contains(&entry.key.as_str()));
    let entry =
        |key: &str, value: YamlNode| MapEntry { key: key.to_owned(), key_place: place.clone(), value };
    let mix = [("read", "5"), ("write", "4"), ("cas", "1")].into_iter().filter(|(op, _)| ops.contains(op));
    let mix = mix.map(|(op, weight)| entry(op, text(weight, place))).collect();
    entries.push(entry("kind", text("register", place)));
    entries.push(entry("mix", YamlNode { place: place.clone(), value: YamlValue::Map(mix) }));
}

/// Leaves faults out that cannot be done to the store.
fn faults(suite: &mut Vec<MapEntry>, store: &SystemEntry, vocabulary: &Vocabulary, notes: &mut Vec<String>) {
    let Some(faults) = suite.iter_mut().find(|entry| entry.key == "faults") else { return };
    let YamlValue::Map(entries) = &mut faults.value.value else { return };
    let Some(mix) = entries.iter_mut().find(|entry| entry.key == "mix") else { return };
    let YamlValue::List(items) = &mut mix.value.value else { return };
    if !store.capabilities.roles {
        notes.push(format!("{} does not tell which node leads: faults strike any node", store.entry.name));
        items.iter_mut().for_each(strike_any);
    }
    items.retain(|item| {
        // What is wrong with the fault itself is for the reader to show.
        let used = decode::fault(item, &SystemSection::default(), vocabulary, &mut Diagnostics::default());
        let Some((kind, used)) = used.and_then(|used| Some((vocabulary.fault(&used.fault)?, used))) else {
            return true;
        };
        let needs = (kind.needs)(&used.settings);
        let mut lacks = needs.missing(&store.capabilities);
        if needs.programs {
            lacks.push("the programs of the suite are builds of another store".to_owned());
        }
        if let Some(why) = lacks.first() {
            notes.push(format!("`{}` is left out: {why}", used.fault));
        }
        lacks.is_empty()
    });
    if items.is_empty() {
        notes.push("no fault of the suite is left: its clients work undisturbed".to_owned());
        suite.retain(|entry| entry.key != "faults");
    }
}

/// Aims a fault at any node where it would need to know who leads.
fn strike_any(node: &mut YamlNode) {
    const OF_ROLES: [&str; 3] = ["leader", "follower", "isolate-leader"];
    match &mut node.value {
        YamlValue::Map(entries) => entries.iter_mut().for_each(|entry| strike_any(&mut entry.value)),
        YamlValue::List(items) => {
            let needs_role = |item: &YamlNode| matches!(&item.value, YamlValue::Scalar(word) if OF_ROLES.contains(&word.text.as_str()));
            items.retain(|item| !needs_role(item));
            items.iter_mut().for_each(strike_any);
        }
        YamlValue::Scalar(word) if matches!(word.text.as_str(), "leader" | "follower") => {
            "any".clone_into(&mut word.text)
        }
        YamlValue::Scalar(word) if word.text == "isolate-leader" => "isolate".clone_into(&mut word.text),
        YamlValue::Scalar(_) | YamlValue::Null => {}
    }
}

fn text(text: &str, place: &SourceSpan) -> YamlNode {
    let scalar = YamlScalar { text: text.to_owned(), style: Quoting::Plain };
    YamlNode { place: place.clone(), value: YamlValue::Scalar(scalar) }
}
