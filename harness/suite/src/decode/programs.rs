//! `programs:` and `program:` of a system: other builds of the store, and which nodes run them.

use std::collections::BTreeMap;
use std::path::PathBuf;

use cluster::programs::OWN;
use stores::system::NodeId;

use super::unknown;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::fields::{Fields, scalar};
use crate::programs::ProgramUse;
use crate::settings::{self, Scope};
use crate::tree::{MapEntry, YamlNode, YamlValue};

type Programs = BTreeMap<String, ProgramUse>;

/// Reads the keys `programs` and `program`. Returns `None` if one of them is wrong.
pub(super) fn read(
    fields: &mut Fields<'_>,
    scope: &Scope,
    out: &mut Diagnostics,
) -> Option<(Programs, BTreeMap<NodeId, String>)> {
    let programs = match fields.take("programs") {
        None => Some(Programs::new()),
        Some(entry) => others(&entry.value, out),
    };
    let first = fields.take("program");
    let programs = programs?;
    let first = match first {
        None => BTreeMap::new(),
        Some(entry) => first_of(&entry.value, &programs, scope, out)?,
    };
    Some((programs, first))
}

/// `{ old: PATH, older: { path: PATH, get: COMMAND } }`
fn others(node: &YamlNode, out: &mut Diagnostics) -> Option<Programs> {
    let YamlValue::Map(entries) = &node.value else {
        let message = format!("`programs` is a map from names to executables, not {}", node.kind());
        out.push(Diagnostic::new(node.place.clone(), message).help("write `programs: { old: PATH }`"));
        return None;
    };
    let read: Vec<Option<(String, ProgramUse)>> = entries.iter().map(|entry| other(entry, out)).collect();
    read.into_iter().collect()
}

fn other(entry: &MapEntry, out: &mut Diagnostics) -> Option<(String, ProgramUse)> {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    if entry.key == OWN || entry.key.is_empty() || !entry.key.chars().all(plain) {
        let message = format!("`{}` cannot name a program", entry.key);
        let help = format!("use letters, digits, `-`, `_` and `.`; `{OWN}` is the one that runs anyway");
        out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
        return None;
    }
    let path = |node: &YamlNode, out: &mut Diagnostics| -> Option<PathBuf> {
        let text = &scalar(node, "the path of an executable", out)?.text;
        if text.is_empty() {
            out.push(Diagnostic::new(node.place.clone(), "this is no path"));
        }
        (!text.is_empty()).then(|| text.into())
    };
    let program = match &entry.value.value {
        YamlValue::Map(_) => {
            let owner = format!("the program `{}`", entry.key);
            let mut fields = Fields::new(&entry.value, owner, out)?.at(entry.key_place.clone());
            let executable = fields.require("path", "path: builds/store-1.0", out);
            let executable = executable.and_then(|entry| path(&entry.value, out));
            let get = match fields.take("get") {
                None => None,
                Some(entry) => Some(scalar(&entry.value, "the command that gets it", out)?.text.clone()),
            };
            fields.finish(out);
            ProgramUse { path: executable?, get }
        }
        _ => ProgramUse { path: path(&entry.value, out)?, get: None },
    };
    Some((entry.key.clone(), program))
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
