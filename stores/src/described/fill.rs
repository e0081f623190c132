//! Placeholders in the texts of a description: `{address}`, `{key}`.
//!
//! Invariant: only `{word}` is one, and `{word:base64}` the same in base64. Every other brace stays as it is, so that JSON and
//! configuration files can be written down as they are. Deliberately lacks conditions and loops; lists of members are named lists.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::de::IgnoredAny;

use super::calls::written_texts;
use super::shell::{self, Quotes};
use super::{Description, NodeFile};

/// The placeholders whose values the author of the file has not written.
const PATHS: [&str; 2] = ["data", "folder"];

/// The values of the placeholders.
pub(super) type PlaceholderValues = BTreeMap<String, String>;

/// A placeholder in a text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placeholder<'t> {
    /// The bytes of the text that it takes, braces included.
    pub range: Range<usize>,
    pub name: &'t str,
    /// The text after the colon.
    pub form: Option<&'t str>,
}

/// All that looks like a placeholder: a word of lower-case letters, digits, `-` and `_` in braces. In JSON a brace is followed by a
/// quote, so that nothing of it looks like one.
pub fn placeholders(text: &str) -> impl Iterator<Item = Placeholder<'_>> {
    text.match_indices('{').filter_map(|(start, _)| {
        let inner = &text[start + 1..];
        let end = inner.find('}')?;
        let (name, form) = match inner[..end].split_once(':') {
            Some((name, form)) => (name, Some(form)),
            None => (&inner[..end], None),
        };
        let word = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '_');
        let is_name = name.starts_with(|c: char| c.is_ascii_lowercase()) && name.chars().all(word);
        // A shell writes a default as `${port:-1}`.
        let is_form =
            form.is_none_or(|form| !form.is_empty() && !form.starts_with('-') && form.chars().all(word));
        // Files that are older than `{shared}` may have a text such as `{shared:true}`.
        let is_text = name == "shared" && form.is_some_and(|form| form != "base64");
        (is_name && is_form && !is_text).then_some(Placeholder { range: start..start + end + 2, name, form })
    })
}

/// How a value is written at its place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Escaping {
    Plain,
    /// As a part of a URL.
    Url,
    /// As in a URL where it is the value of a field: `name={value}`.
    Form,
    /// As a part of a string of JSON, or as a whole value of JSON.
    Json,
    /// As one step of a pointer into JSON.
    Pointer,
}

/// The text with its placeholders replaced. One without a value stays: the reader of the file has refused those that are unknown.
pub(super) fn fill(text: &str, values: &PlaceholderValues, escaping: Escaping) -> String {
    replace(text, values, |placeholder, value, filled| {
        let before = &text[..placeholder.range.start];
        let is_value_of_field = || before.rsplit('&').next().is_some_and(|field| field.contains('='));
        let quoted = || serde_json::Value::from(value).to_string();
        match escaping {
            Escaping::Url => value.bytes().for_each(|byte| escape(byte, filled)),
            Escaping::Form if is_value_of_field() => value.bytes().for_each(|byte| escape(byte, filled)),
            Escaping::Json if ends_in_a_string(before) => {
                let quoted = quoted();
                filled.push_str(&quoted[1..quoted.len() - 1]);
            }
            Escaping::Json if is_text_in_json(placeholder.name, value) => filled.push_str(&quoted()),
            Escaping::Pointer => filled.push_str(&value.replace('~', "~0").replace('/', "~1")),
            Escaping::Plain | Escaping::Form | Escaping::Json => filled.push_str(value),
        }
    })
}

pub(super) fn is_json_template(text: &str) -> bool {
    let start = text.trim_start();
    start.starts_with(['{', '[', '"']) && placeholders(start).next().is_none_or(|first| first.range.start > 0)
}

/// A text that may be JSON, filled in. A setting or a list may be a piece of JSON itself, so a text that is right as it stands is left alone.
pub(super) fn fill_text(text: &str, values: &PlaceholderValues) -> String {
    let is_json = |text: &str| serde_json::from_str::<IgnoredAny>(text).is_ok();
    let plain = fill(text, values, Escaping::Plain);
    let escaped = (is_json_template(text) && !is_json(&plain)).then(|| fill(text, values, Escaping::Json));
    escaped.filter(|escaped| is_json(escaped)).unwrap_or(plain)
}

/// The text of a file of a node, filled in. In the script of a shell, values stay texts as they do in a command.
pub(super) fn fill_file(store: &Description, file: &NodeFile, values: &PlaceholderValues) -> String {
    match store.as_script(file) {
        Some(command) => fill_command(store, &command, values).pop().unwrap_or_default(),
        None => fill_text(&file.text, values),
    }
}

/// The words of a command of this store, filled in. In the script of a shell, a value stays text, and only its spaces split it outside
/// quotes. The exception is what the store file itself spells out: a list, and outside quotes the value of a setting.
pub(super) fn fill_command(store: &Description, words: &[String], values: &PlaceholderValues) -> Vec<String> {
    let fill_word = |(index, word): (usize, &String)| {
        replace(word, values, |placeholder, value, filled| {
            let layers = shell::has_syntax(value).then(|| quotes_around(words, index, placeholder));
            let layers = layers.flatten().unwrap_or_default();
            let protect =
                |text: &str| layers.iter().fold(text.to_owned(), |text, quotes| quotes.protect(&text));
            let is_list =
                store.parts().flat_map(|part| &part.lists).any(|list| list.name == placeholder.name);
            let is_quoted = layers.first() != Some(&Quotes::None);
            if PATHS.contains(&placeholder.name) || is_one_word(value) || is_quoted && !is_list {
                filled.push_str(&protect(value));
            } else if is_list || store.spells_out(placeholder.name, value) {
                filled.push_str(value);
            } else {
                filled.push_str(&Vec::from_iter(value.split_whitespace().map(protect)).join(" "));
            }
        })
    };
    words.iter().enumerate().map(fill_word).collect()
}

/// Whether this command has the placeholder at a place where a shell would interpret its value.
pub(super) fn is_outside_quotes(words: &[String], name: &str) -> bool {
    let is_exposed = |(index, placeholder): (usize, Placeholder<'_>)| {
        quotes_around(words, index, &placeholder).is_none_or(|layers| layers.first() == Some(&Quotes::None))
    };
    placeholders_of(words).filter(|(_, found)| found.name == name && found.form.is_none()).any(is_exposed)
}

fn placeholders_of(words: &[String]) -> impl Iterator<Item = (usize, Placeholder<'_>)> {
    words.iter().enumerate().flat_map(|(index, word)| placeholders(word).map(move |found| (index, found)))
}

/// The name of a path that [`fill_command`] cannot keep whole in this command.
pub(super) fn unquotable<'w>(words: &'w [String], values: &PlaceholderValues) -> Option<&'w str> {
    placeholders_of(words)
        .filter(|(_, placeholder)| PATHS.contains(&placeholder.name) && placeholder.form.is_none())
        .filter(|(_, placeholder)| values.get(placeholder.name).is_some_and(|path| shell::has_syntax(path)))
        .find(|(index, placeholder)| quotes_around(words, *index, placeholder).is_none())
        .map(|(_, placeholder)| placeholder.name)
}

fn quotes_around(words: &[String], index: usize, placeholder: &Placeholder<'_>) -> Option<Vec<Quotes>> {
    let mut marked = words.to_vec();
    marked[index].replace_range(placeholder.range.clone(), &shell::MARK.to_string());
    shell::place_of(&marked)
}

/// Whether a setting or list is plainly meant as one word although a shell would end a command in it: `a:1;b:2`, `x=1&y=2`.
fn is_one_word(value: &str) -> bool {
    let parts = [';', '&', '|'];
    value.trim_matches(parts).contains(parts)
        && !shell::has_syntax(&value.replace(parts, "").replace('?', ""))
}

/// The text in which `write` has put the value of each placeholder.
pub(super) fn replace(
    text: &str,
    values: &PlaceholderValues,
    mut write: impl FnMut(&Placeholder<'_>, &str, &mut String),
) -> String {
    let mut filled = String::with_capacity(text.len());
    let mut done = 0;
    for placeholder in placeholders(text) {
        let Some(value) = values.get(placeholder.name) else { continue };
        let rest = &text[placeholder.range.end..];
        if placeholder.name == "folder"
            && rest.strip_prefix('/').is_some_and(|rest| begins_with_a_path(rest, values))
        {
            filled.push_str(&text[done..placeholder.range.start]);
            done = placeholder.range.end + 1;
            continue;
        }
        let before = &text[done..placeholder.range.start];
        let is_whole = |start: &&str| {
            !start.ends_with('.') && begins_with_a_path(&text[placeholder.range.start..], values)
        };
        filled.push_str(before.strip_suffix("./").filter(is_whole).unwrap_or(before));
        let value = match placeholder.form {
            Some("base64") => Cow::Owned(BASE64_STANDARD.encode(value)),
            _ => Cow::Borrowed(value.as_str()),
        };
        write(&placeholder, &value, &mut filled);
        done = placeholder.range.end;
    }
    filled.push_str(&text[done..]);
    filled
}

/// Whether a text begins with a placeholder for the absolute path of a file, which needs no `{folder}/` or `./` before it.
fn begins_with_a_path(text: &str, values: &PlaceholderValues) -> bool {
    let first = placeholders(text).next().filter(|found| found.range.start == 0 && found.form.is_none());
    let value = first.and_then(|found| values.get(found.name)).map(Path::new);
    value.is_some_and(|path| path.is_absolute() && path.exists())
}

/// Whether a value that stands for a whole value of JSON needs quotes. What a client writes is a number or a text, even `[1, 2]`.
fn is_text_in_json(name: &str, value: &str) -> bool {
    let is_written = ["value", "new", "expected"].contains(&name) && written_texts::has_anywhere(value);
    (is_written && value.parse::<i64>().is_err()) || serde_json::from_str::<IgnoredAny>(value).is_err()
}

fn ends_in_a_string(json: &str) -> bool {
    json.replace(r"\\", "").replace(r#"\""#, "").matches('"').count() % 2 == 1
}

fn escape(byte: u8, out: &mut String) {
    match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' | b'~' | b'.' => out.push(byte as char),
        _ => out.push_str(&format!("%{byte:02X}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filled(text: &str) -> String {
        let values =
            [("key", "a/b"), ("value", "7")].map(|(name, value)| (name.to_owned(), value.to_owned()));
        fill(text, &values.into(), Escaping::Plain)
    }

    #[test]
    fn a_value_is_escaped_in_a_text_that_is_json() {
        let values = [("v".to_owned(), r#"a"b"#.to_owned())].into();
        assert_eq!(fill_text(r#"{"v": "{v}"}"#, &values), r#"{"v": "a\"b"}"#);
        assert_eq!(fill_text("[server]\nv = {v}", &values), "[server]\nv = a\"b");
    }

    #[test]
    fn only_known_words_in_braces_are_replaced() {
        assert_eq!(filled("/kv/{key}?v={value}"), "/kv/a/b?v=7");
        assert_eq!(filled(r#"{"key":"{key}","n":{value},"o":{}}"#), r#"{"key":"a/b","n":7,"o":{}}"#);
        assert_eq!(filled("jetstream { store: {value} }"), "jetstream { store: 7 }");
        assert_eq!(filled("{other} {Key} { key } {key"), "{other} {Key} { key } {key");
        assert_eq!(placeholders("{shared:true}").count(), 0);
        assert_eq!(filled("{value:base64}"), "Nw==");
    }

    #[test]
    fn a_written_text_stays_a_text_in_json() {
        use vocabulary::{Key, Op, Value};
        written_texts::record(&Op::Write { key: Key::new("json"), value: Value::Text("[7, 8]".into()) });
        let values = ["value", "steps"].map(|name| (name.to_owned(), "[7, 8]".to_owned())).into();
        assert_eq!(fill("[{value}, {steps}]", &values, Escaping::Json), r#"["[7, 8]", [7, 8]]"#);
    }

    #[test]
    fn an_absolute_path_gets_no_second_folder() {
        let values = [("folder", "/srv/kv"), ("new", "bin/kv"), ("old", "/bin/sh")];
        let values = values.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let filled = fill("{folder}/{new} {folder}/{old} ./{new} ./{old} ../{new}", &values, Escaping::Plain);
        assert_eq!(filled, "/srv/kv/bin/kv /bin/sh ./bin/kv /bin/sh ../bin/kv");
    }

    #[test]
    fn a_value_in_a_path_is_one_segment() {
        let values = [("key".to_owned(), "a/b ü".to_owned())].into();
        assert_eq!(fill("/kv/{key}", &values, Escaping::Url), "/kv/a%2Fb%20%C3%BC");
    }
}
