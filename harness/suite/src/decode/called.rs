//! Which procedures the cells of a matrix call.
//!
//! A cell may choose among procedures, and leaves the others uncalled; as a suite of its own it would be told to remove
//! them. Invariant: a procedure that no cell calls stays in every cell, so that the reader of steps refuses it; one that
//! some cell calls is read in the cells that call it. Deliberately absent: whether what is called exists.

use std::collections::BTreeSet;

use super::{PROCEDURES, STEPS};
use crate::tree::{MapEntry, YamlNode, YamlValue};

/// Removes, from every root, the procedures that only other roots call.
pub(super) fn keep_called(roots: &mut [&mut YamlNode]) {
    let called: Vec<BTreeSet<String>> = roots.iter().map(|root| called(root)).collect();
    let by_any: BTreeSet<&String> = called.iter().flatten().collect();
    for (root, own) in roots.iter_mut().zip(&called) {
        let Some(procedures) = procedures(root) else { continue };
        procedures.retain(|procedure| own.contains(&procedure.key) || !by_any.contains(&procedure.key));
    }
}

/// Removes the procedures that the steps of this root do not call.
pub(crate) fn drop_uncalled(root: &mut YamlNode) {
    let called = called(root);
    if let Some(procedures) = procedures(root) {
        procedures.retain(|procedure| called.contains(&procedure.key));
    }
}

fn procedures(root: &mut YamlNode) -> Option<&mut Vec<MapEntry>> {
    let YamlValue::Map(entries) = &mut root.value else { return None };
    let found = entries.iter_mut().find(|entry| entry.key == PROCEDURES.name)?;
    match &mut found.value.value {
        YamlValue::Map(procedures) => Some(procedures),
        _ => None,
    }
}

/// The procedures that the steps call, and those that these call in turn.
fn called(root: &YamlNode) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut open = Vec::new();
    if let Some(steps) = STEPS.of(root) {
        calls(&steps.value, &mut open);
    }
    while let Some(name) = open.pop() {
        let body = PROCEDURES.of(root).and_then(|procedures| procedures.value.entry(&name));
        if found.insert(name)
            && let Some(body) = body
        {
            calls(&body.value, &mut open);
        }
    }
    found
}

/// The names after every `call` in this part of the file.
fn calls(node: &YamlNode, out: &mut Vec<String>) {
    match &node.value {
        YamlValue::List(items) => items.iter().for_each(|item| calls(item, out)),
        YamlValue::Map(entries) => {
            for entry in entries {
                match &entry.value.value {
                    YamlValue::Scalar(name) if entry.key == "call" => out.push(name.text.clone()),
                    _ => calls(&entry.value, out),
                }
            }
        }
        YamlValue::Null | YamlValue::Scalar(_) => {}
    }
}
