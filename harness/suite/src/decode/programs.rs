//! `programs:` and `program:` of a system: other versions of the store, and which nodes run them.

use std::collections::BTreeMap;

use stores::system::NodeId;
use stores::version::{OLD, OWN, Version};
use yaml::forms::Custom;
use yaml::key::{Key, key, keys};
use yaml::shape::{either, map, text};

use super::unknown;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::entries::SystemEntry;
use crate::fields::{Fields, items, scalar};
use crate::settings::{self, Scope};
use crate::tree::{MapEntry, YamlNode, YamlValue};

keys! {
    pub(super) fn program_keys;

    /// Other versions of the store, by name. A text is the path of a program.
    const PROGRAMS: Key<Custom> = key("programs", Custom(|| map(storefile::version_shape())));
    /// The program that nodes run from the beginning: one for all, or a map from nodes to programs.
    const PROGRAM: Key<Custom> = key("program", Custom(|| either(text(), map(text())))).or(OWN);
}

type Programs = BTreeMap<String, Version>;

/// Reads the keys `programs` and `program`. Returns `None` if one of them is wrong. A suite that `needs_old` version gets that of
/// its store file, unless it has one of its own.
pub(super) fn read(
    fields: &mut Fields<'_>,
    (store, needs_old): (Option<&SystemEntry>, bool),
    scope: &Scope,
    out: &mut Diagnostics,
) -> Option<(Programs, BTreeMap<NodeId, String>)> {
    let programs = match PROGRAMS.take(fields) {
        None => Some(Programs::new()),
        Some(entry) => others(&entry.value, store, out),
    };
    let first = PROGRAM.take(fields);
    let mut programs = programs?;
    if let Some(old) = store.and_then(|store| store.old_version.as_ref()).filter(|_| needs_old) {
        programs.entry(OLD.to_owned()).or_insert_with(|| old.clone());
    }
    let first = match first {
        None => BTreeMap::new(),
        Some(entry) => first_of(&entry.value, &programs, scope, out)?,
    };
    Some((programs, first))
}

/// Whether a part of a suite starts a node with the version `old`, or has the fault `upgrade`.
pub(super) fn mentions_old(entry: &MapEntry) -> bool {
    let is_old = |node: &YamlNode| matches!(&node.value, YamlValue::Scalar(word) if word.text == OLD);
    let names_old = is_old(&entry.value) || entry.value.entries().iter().any(|node| is_old(&node.value));
    let mut below = items(&entry.value).iter().flat_map(YamlNode::entries);
    entry.key == "upgrade" || (entry.key == PROGRAM.name && names_old) || below.any(mentions_old)
}

/// `{ old: PATH, older: { settings: { NAME: VALUE } } }`
fn others(node: &YamlNode, store: Option<&SystemEntry>, out: &mut Diagnostics) -> Option<Programs> {
    let YamlValue::Map(entries) = &node.value else {
        let message = format!("`programs` is a map from names to versions, not {}", node.kind());
        out.push(Diagnostic::new(node.place.clone(), message).help("write `programs: { old: PATH }`"));
        return None;
    };
    let read = Vec::from_iter(entries.iter().map(|entry| other(entry, store, out)));
    read.into_iter().collect()
}

fn other(entry: &MapEntry, store: Option<&SystemEntry>, out: &mut Diagnostics) -> Option<(String, Version)> {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    if entry.key == OWN || entry.key.is_empty() || !entry.key.chars().all(plain) {
        let message = format!("`{}` cannot name a program", entry.key);
        let help = format!("use letters, digits, `-`, `_` and `.`; `{OWN}` is the one that runs anyway");
        out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
        return None;
    }
    let version = storefile::read_version(entry, out)?;
    if let Some(mistake) = store.and_then(|store| store.mistake_in_version(&version)) {
        out.push(Diagnostic::new(entry.value.place.clone(), mistake));
        return None;
    }
    Some((entry.key.clone(), version))
}

/// `old`, or `{ n1: old, n3: old }`
fn first_of(
    node: &YamlNode,
    programs: &Programs,
    scope: &Scope,
    out: &mut Diagnostics,
) -> Option<BTreeMap<NodeId, String>> {
    let YamlValue::Map(entries) = &node.value else {
        let program = named(node, programs, out)?;
        return Some((1..=scope.nodes?).map(|id| (NodeId(id), program.clone())).collect());
    };
    let before = out.len();
    let mut first = BTreeMap::new();
    for entry in entries {
        let key = YamlNode { value: YamlValue::Null, place: entry.key_place.clone() };
        let is_node = settings::is_node(&key, &entry.key, scope, out);
        if let (true, Some(program)) = (is_node, named(&entry.value, programs, out)) {
            first.extend(entry.key[1..].parse().map(|id| (NodeId(id), program)));
        }
    }
    (out.len() == before).then_some(first)
}

/// The name of a program that a node can run.
pub(super) fn named(node: &YamlNode, programs: &Programs, out: &mut Diagnostics) -> Option<String> {
    let name = &scalar(node, "the name of a program", out)?.text;
    if name == OWN || programs.contains_key(name) {
        return Some(name.clone());
    }
    let known: Vec<&str> = std::iter::once(OWN).chain(programs.keys().map(String::as_str)).collect();
    out.push(unknown(&node.place, "program", name, &known));
    None
}
