//! The forms in which raftcheck may write a value into a request, a command or a record.
//!
//! Invariant: each encoding of a placeholder is here, so that a secret is recognised when a store prints what it was sent.

use std::collections::BTreeSet;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;

use super::fill::{Escaping, fill};
use super::shell::Quotes;

/// A text in each encoding, and in each pair of encodings.
pub fn all(text: &str) -> BTreeSet<String> {
    encoded(text).iter().flat_map(|once| encoded(once)).collect()
}

/// A text as it stands between the quotes of a JSON string.
pub fn in_json(text: &str) -> String {
    let quoted = serde_json::Value::from(text).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

fn encoded(text: &str) -> BTreeSet<String> {
    let filled = |escaping| fill("{v}", &[("v".to_owned(), text.to_owned())].into(), escaping);
    let in_sql = text.replace('\'', "''");
    let escaped = [filled(Escaping::Url), filled(Escaping::Pointer), in_json(text)];
    let quoted =
        [Quotes::Single.protect(text), Quotes::Double.protect(text), in_sql.replace('\\', r"\\"), in_sql];
    let base64 = (0..3).map(|offset| inside_base64(text, offset));
    let whole = [text.to_owned(), BASE64_STANDARD.encode(text)];
    whole.into_iter().chain(escaped).chain(quoted).chain(base64).collect()
}

/// The characters that depend only on this text, if it begins this many bytes into a group of three.
fn inside_base64(text: &str, offset: usize) -> String {
    let encoded = BASE64_STANDARD.encode([&[0; 2][..offset], text.as_bytes()].concat());
    encoded.get((offset * 8).div_ceil(6)..(offset + text.len()) * 8 / 6).unwrap_or_default().to_owned()
}
