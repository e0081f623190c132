//! Writes the tree of a fitted cell as a suite of its own. Each step gets lines of its own, which the step log names.

use yaml::write::{block, flow};

use crate::fields::items;
use crate::tree::MapEntry;
use crate::tree::YamlNode;
use crate::write::word;

/// The keys whose values are lists of steps.
const STEP_LISTS: [&str; 4] = ["steps", "do", "then", "else"];

/// A cell of a matrix keeps its name, as the only cell of the text.
pub(super) fn text(suite: &YamlNode, cell: Option<&str>) -> String {
    let matrix = cell.zip(suite.entry("expect"));
    let mut text = String::new();
    for entry in suite.entries() {
        match entry.key.as_str() {
            "rule" => write_map(entry, 0, &mut text),
            "expect" if matrix.is_some() => {}
            "procedures" if entry.value.entries().is_empty() => {}
            "procedures" => {
                text += "procedures:\n";
                entry.value.entries().iter().for_each(|procedure| write_map(procedure, 2, &mut text));
            }
            _ => write(entry, "", 0, &mut text),
        }
        if let Some((cell, expect)) = matrix.filter(|_| entry.key == "system") {
            text += &format!("matrix: [{{ cell: {}, expect: {} }}]\n", word(cell), flow(&expect.value));
        }
    }
    text
}

fn write_map(map: &MapEntry, indent: usize, text: &mut String) {
    *text += &format!("{:indent$}{}:\n", "", word(&map.key));
    let prefix = " ".repeat(indent + 2);
    map.value.entries().iter().for_each(|entry| write(entry, &prefix, prefix.len(), text));
}

/// Writes an entry after `prefix`, which is `indent` characters long.
fn write(entry: &MapEntry, prefix: &str, indent: usize, text: &mut String) {
    let steps = if STEP_LISTS.contains(&entry.key.as_str()) { items(&entry.value) } else { &[] };
    if steps.is_empty() {
        *text += &format!("{prefix}{}\n", block(entry));
        return;
    }
    *text += &format!("{prefix}{}:\n", entry.key);
    for step in steps {
        if step.entries().is_empty() {
            *text += &format!("{:indent$}  - {}\n", "", flow(step));
        }
        for (at, inner) in step.entries().iter().enumerate() {
            let prefix = format!("{:indent$}  {} ", "", if at == 0 { '-' } else { ' ' });
            write(inner, &prefix, indent + 4, text);
        }
    }
}
