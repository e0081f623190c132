//! Writes parts of a tree as YAML again. Invariant: the text is read as the same tree.

use super::tree::{MapEntry, Quoting, YamlNode, YamlValue};

/// An entry on a line of its own.
pub fn block(entry: &MapEntry) -> String {
    let value = match &entry.value.value {
        YamlValue::Scalar(scalar) => word(&scalar.text, scalar.style, ""),
        _ => flow(&entry.value),
    };
    format!("{}: {value}", word(&entry.key, Quoting::Plain, ""))
}

/// A value on one line.
pub fn flow(node: &YamlNode) -> String {
    const SPECIAL: &str = ",[]{}";
    let entry =
        |entry: &MapEntry| format!("{}: {}", word(&entry.key, Quoting::Plain, SPECIAL), flow(&entry.value));
    match &node.value {
        YamlValue::Null => "null".to_owned(),
        YamlValue::Scalar(scalar) => word(&scalar.text, scalar.style, SPECIAL),
        YamlValue::List(items) => format!("[{}]", items.iter().map(flow).collect::<Vec<_>>().join(", ")),
        YamlValue::Map(entries) => {
            format!("{{ {} }}", entries.iter().map(entry).collect::<Vec<_>>().join(", "))
        }
    }
}

/// A scalar, in quotes if it had them or needs them.
fn word(text: &str, style: Quoting, special: &str) -> String {
    let is_plain = style == Quoting::Plain
        && text
            .trim_start_matches('-')
            .starts_with(|first: char| first.is_alphanumeric() || "(./_".contains(first))
        && !text.contains(|character: char| character.is_control() || special.contains(character))
        && !text.ends_with([':', ' '])
        && !text.contains(": ")
        && !text.contains(" #");
    if is_plain { text.to_owned() } else { serde_json::Value::from(text).to_string() }
}
