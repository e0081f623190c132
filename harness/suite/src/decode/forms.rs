//! The forms of values that only suites have, each with its schema and its reader.

use serde_json::{Value, json};
use yaml::key::{Form, Read};
use yaml::words::{DIRECTORY_NAMES, malformed, names_a_directory};

use super::shapes;
use crate::diagnostics::{Diagnostic, Diagnostics, SourceSpan};
use crate::fields::scalar;
use crate::scalars;
use crate::tree::{MapEntry, YamlNode};

/// A duration.
pub(crate) struct Time {
    /// A usual value, for messages.
    example: &'static str,
    /// Why it cannot be 0, if it cannot.
    against_zero: Option<&'static str>,
}

/// A duration that may be 0.
pub(super) const TIME: Time = Time { example: "30s", against_zero: None };

/// A time with its place.
#[derive(Clone, Debug)]
pub(crate) struct Timed {
    pub(super) ns: u64,
    pub(super) place: SourceSpan,
}

impl Time {
    pub(super) const fn above_zero(example: &'static str, why: &'static str) -> Self {
        Self { example, against_zero: Some(why) }
    }

    pub(super) fn parse(&self, node: &YamlNode, name: &str, out: &mut Diagnostics) -> Option<Timed> {
        let text = &scalar(node, &format!("a duration such as `{}`", self.example), out)?.text;
        let place = node.place.clone();
        out.push(match (scalars::duration(text), self.against_zero) {
            (Ok(0), Some(why)) => Diagnostic::new(place, format!("`{name}` cannot be 0")).label(why),
            (Ok(ns), _) => return Some(Timed { ns, place }),
            (Err(error), _) => malformed(place, name, text, error),
        });
        None
    }
}

impl Form for Time {
    fn shape(&self) -> Value {
        shapes::duration()
    }
}

impl Read for Time {
    type Value = Timed;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<Timed> {
        self.parse(&entry.value, &entry.key, out)
    }
}

/// The name of such a thing, which is also the name of the directory of its runs.
pub(crate) struct DirectoryName(pub(super) &'static str);

impl Form for DirectoryName {
    fn shape(&self) -> Value {
        json!({ "type": ["string", "number"], "pattern": "^[a-z0-9][a-z0-9._-]{0,63}$" })
    }
}

impl Read for DirectoryName {
    type Value = String;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<String> {
        let thing = self.0;
        let text = &scalar(&entry.value, &format!("the name of a {thing}"), out)?.text;
        if names_a_directory(text) {
            return Some(text.clone());
        }
        let message =
            format!("`{text}` cannot name a {thing}, because its runs go to a directory of that name");
        out.push(
            Diagnostic::new(entry.value.place.clone(), message)
                .label(like_a_directory(text))
                .help(DIRECTORY_NAMES),
        );
        None
    }
}

/// The nearest name that a directory may have: "did you mean `leader-failover`?"
fn like_a_directory(text: &str) -> String {
    let letters = text.chars().map(|c| c.to_ascii_lowercase());
    let plain = letters.map(|c| if c.is_ascii_alphanumeric() || c == '_' || c == '.' { c } else { '-' });
    let parts: String = plain.take(64).collect();
    let name = parts.split('-').filter(|part| !part.is_empty()).collect::<Vec<_>>().join("-");
    if text.is_ascii() && names_a_directory(&name) {
        format!("did you mean `{name}`?")
    } else {
        String::new()
    }
}
