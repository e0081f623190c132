//! The values that a store holds and that clients see.
//!
//! Invariant: two values are equal exactly if Clojure and JSON call them equal: `true`, `:true` and `"true"` are three values, a
//! set and a map have no order, a vector has. [`Value::edn`] spells each in a way that no other has.

use std::fmt::{self, Write as _};
use std::sync::Arc;

/// A value of the store. The bundled workloads write integers only; recorded histories of others hold the rest.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Default)]
pub enum Value {
    /// The key is absent.
    #[default]
    Nil,
    Int(i64),
    Text(Arc<str>),
    /// The content of a list or of a set, in the order in which the store returned it.
    List(Vec<Value>),
    /// Any other scalar in the words of EDN: `true`, `:name`, `1.5`, `\a`.
    Word(Arc<str>),
    /// A set that is a value like any other. Made by [`Value::set`], which gives it its one order.
    Set(Arc<[Value]>),
    /// A map. Made by [`Value::map`], which gives it its one order.
    Map(Arc<[(Value, Value)]>),
}

impl Value {
    /// `true` or `false`.
    pub fn boolean(value: bool) -> Self {
        Value::Word(if value { "true" } else { "false" }.into())
    }

    /// A set of these items, sorted and without duplicates.
    pub fn set(mut items: Vec<Value>) -> Self {
        items.sort_unstable();
        items.dedup();
        Value::Set(items.into())
    }

    /// A map of these entries, sorted by key.
    pub fn map(mut entries: Vec<(Value, Value)>) -> Self {
        entries.sort_unstable();
        Value::Map(entries.into())
    }

    /// The value in EDN, so that a reader gets it back.
    pub fn edn(&self) -> String {
        let mut text = String::new();
        self.put_edn(&mut text);
        text
    }

    /// Appends the value in EDN.
    pub fn put_edn(&self, out: &mut String) {
        match self {
            Value::Nil => out.push_str("nil"),
            Value::Int(number) => {
                // Writing to a String cannot fail.
                let _ = write!(out, "{number}");
            }
            Value::Text(text) => put_text(out, text),
            Value::Word(word) => out.push_str(word),
            Value::List(items) => put_items(out, "[", "]", items),
            Value::Set(items) => put_items(out, "#{", "}", items),
            Value::Map(entries) => {
                out.push('{');
                for (at, (key, value)) in entries.iter().enumerate() {
                    out.push_str(if at > 0 { ", " } else { "" });
                    key.put_edn(out);
                    out.push(' ');
                    value.put_edn(out);
                }
                out.push('}');
            }
        }
    }
}

fn put_items(out: &mut String, open: &str, close: &str, items: &[Value]) {
    out.push_str(open);
    for (at, item) in items.iter().enumerate() {
        out.push_str(if at > 0 { " " } else { "" });
        item.put_edn(out);
    }
    out.push_str(close);
}

fn put_text(out: &mut String, text: &str) {
    out.push('"');
    for character in text.chars() {
        match character {
            '"' | '\\' => out.extend(['\\', character]),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            other => out.push(other),
        }
    }
    out.push('"');
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Escapes control characters and shortens a long value, for display. [`Value::edn`] gives the whole value.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (whole, most) = match self {
            Value::Nil => return f.write_str("nil"),
            Value::Int(n) => return write!(f, "{n}"),
            Value::Text(text) => (format!("{text:?}"), TEXT_SHOWN),
            Value::Word(word) => (visible(word).into_owned(), TEXT_SHOWN),
            Value::List(items) => (format!("{items:?}"), COLLECTION_SHOWN),
            Value::Set(items) => {
                (format!("#{{{}}}", joined(items.iter().map(Value::to_string))), COLLECTION_SHOWN)
            }
            Value::Map(entries) => {
                let entries = entries.iter().map(|(key, value)| format!("{key} {value}"));
                (format!("{{{}}}", joined(entries)), COLLECTION_SHOWN)
            }
        };
        f.write_str(&by_its_ends(&whole, most))
    }
}

/// The most characters that people see of a text, and of a list, set or map.
pub(crate) const TEXT_SHOWN: usize = 200;
const COLLECTION_SHOWN: usize = 1000;

fn joined(items: impl Iterator<Item = String>) -> String {
    items.collect::<Vec<_>>().join(", ")
}

/// The text itself if it has at most `most` characters, or else its beginning and its end.
pub(crate) fn by_its_ends(text: &str, most: usize) -> std::borrow::Cow<'_, str> {
    let length = text.chars().count();
    if length <= most {
        return text.into();
    }
    let head = most / 2;
    let tail = most / 4;
    let begin: String = text.chars().take(head).collect();
    let end: String = text.chars().skip(length - tail).collect();
    format!("{begin}...({} more characters)...{end}", length - head - tail).into()
}

/// Makes a foreign text one line that cannot control a terminal. Anything but letters, signs and spaces is escaped, as within
/// the quotes of a value.
pub fn visible(text: &str) -> std::borrow::Cow<'_, str> {
    if text.bytes().all(|byte| (b' '..=b'~').contains(&byte)) {
        return text.into();
    }
    let mut shown = String::with_capacity(text.len() + 8);
    // Quotes and backslashes need no escape where there are no quotes around them.
    for piece in text.split_inclusive(['"', '\'', '\\']) {
        let plain = piece.trim_end_matches(['"', '\'', '\\']);
        shown.extend(plain.escape_debug());
        shown.push_str(&piece[plain.len()..]);
    }
    shown.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_no_larger_than_a_list() {
        assert_eq!(size_of::<Value>(), size_of::<Vec<Value>>());
    }

    #[test]
    fn what_acts_on_a_terminal_is_written_as_an_escape() {
        assert_eq!(visible("a\u{1b}[31m\nPASS"), "a\\u{1b}[31m\\nPASS");
        assert_eq!(visible("it's \"ä\" \\ \u{202e}x"), "it's \"ä\" \\ \\u{202e}x");
        assert!(matches!(visible("it's a \"key\""), std::borrow::Cow::Borrowed(_)));
    }

    #[test]
    fn a_long_value_is_shown_by_its_ends_and_stored_whole() {
        let text = Value::Text(format!("begin{}end", "é".repeat(100_000)).into());
        let shown = text.to_string();
        assert!(
            shown.starts_with("\"beginé")
                && shown.ends_with("éend\"")
                && shown.contains("(99860 more characters)")
        );
        assert!(text.edn().len() > 200_000);
        let nested = Value::List(vec![Value::set((0..9000).map(Value::Int).collect()), text]);
        assert!(Value::map(vec![(nested.clone(), nested)]).to_string().chars().count() <= COLLECTION_SHOWN);
    }

    #[test]
    fn sets_and_maps_have_no_order() {
        let int = Value::Int;
        assert_eq!(Value::set(vec![int(2), int(1)]), Value::set(vec![int(1), int(2), int(1)]));
        let map = Value::map(vec![(int(2), Value::Nil), (int(1), Value::boolean(true))]);
        assert_eq!(map.to_string(), "{1 true, 2 nil}");
        assert_ne!(Value::set(vec![int(1)]), Value::List(vec![int(1)]));
        assert_ne!(Value::boolean(true), Value::Text("true".into()));
    }
}
