//! The forms of values that both suites and store files have, each with its schema and its reader.

use serde_json::{Value, json};
use units::UnitError;
use util::suggest;

use crate::diagnostics::Diagnostics;
use crate::fields::{Fields, scalar};
use crate::key::{Form, Key, Read};
use crate::tree::{MapEntry, YamlNode};
use crate::words::{malformed, word};
use crate::{scalars, shape};

/// Any single value. Messages call it by this noun phrase.
pub struct Text(pub &'static str);
pub const TEXT: Text = Text("a text");
/// A whole number within these bounds.
pub struct Count(pub u64, pub u64);
pub struct Flag;
/// One of these words, each of which stands for a value.
pub struct Choice<T: 'static>(pub &'static [(&'static str, T)]);
/// A [`Choice`] whose first word is the default.
pub struct Mode<T: 'static>(pub &'static [(&'static str, T)]);
/// A value with this schema, which this function reads.
pub struct Parsed<T>(pub fn() -> Value, pub fn(&MapEntry, &mut Diagnostics) -> Option<T>);
/// A value with this schema, whose reader needs to know more than the value.
pub struct Custom(pub fn() -> Value);

impl Form for Text {
    fn shape(&self) -> Value {
        shape::text()
    }
}

impl Read for Text {
    type Value = String;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<String> {
        Some(scalar(&entry.value, self.0, out)?.text.clone())
    }
}

impl Form for Count {
    fn shape(&self) -> Value {
        shape::count(self.0, self.1)
    }
}

impl Read for Count {
    type Value = u64;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<u64> {
        count(&entry.value, &entry.key, self.0, self.1, out)
    }
}

impl Form for Flag {
    fn shape(&self) -> Value {
        json!({ "enum": [true, false] })
    }
}

impl Read for Flag {
    type Value = bool;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<bool> {
        Choice(&[("true", true), ("false", false)]).read(entry, out)
    }
}

impl<T> Form for Choice<T> {
    fn shape(&self) -> Value {
        shape::words(&words_of(self.0))
    }
}

impl<T: Copy> Read for Choice<T> {
    type Value = T;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<T> {
        chosen(&entry.value, &entry.key, self.0, out)
    }
}

impl<T> Form for Mode<T> {
    fn shape(&self) -> Value {
        Choice(self.0).shape()
    }

    fn default(&self) -> Option<&'static str> {
        Some(self.0[0].0)
    }
}

impl<T: Copy> Key<Mode<T>> {
    /// Reports a wrong value, and returns the default for it.
    pub fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> T {
        let values = self.form.0;
        self.take(fields).and_then(|entry| Choice(values).read(entry, out)).unwrap_or(values[0].1)
    }
}

impl<T: 'static> Form for Parsed<T> {
    fn shape(&self) -> Value {
        self.0()
    }
}

impl<T: 'static> Read for Parsed<T> {
    type Value = T;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<T> {
        self.1(entry, out)
    }
}

impl Form for Custom {
    fn shape(&self) -> Value {
        self.0()
    }
}

/// What `parse` makes of a single value. `expected` is a noun phrase, for the message about a list or a map.
pub fn parsed<T>(
    node: &YamlNode,
    name: &str,
    expected: &str,
    parse: impl FnOnce(&str) -> Result<T, UnitError>,
    out: &mut Diagnostics,
) -> Option<T> {
    let text = &scalar(node, expected, out)?.text;
    parse(text).map_err(|error| out.push(malformed(node.place.clone(), name, text, error))).ok()
}

/// A whole number within bounds.
pub fn count(node: &YamlNode, name: &str, min: u64, max: u64, out: &mut Diagnostics) -> Option<u64> {
    parsed(node, name, &scalars::whole_number(min, max), |text| scalars::count(text, min, max), out)
}

/// The value that the word at this node stands for.
pub fn chosen<T: Copy>(
    node: &YamlNode,
    name: &str,
    values: &[(&'static str, T)],
    out: &mut Diagnostics,
) -> Option<T> {
    let words = words_of(values);
    let found = word(node, &scalar(node, &suggest::one_of(&words), out)?.text, &words, name, out)?;
    values.iter().find(|(word, _)| *word == found).map(|(_, value)| *value)
}

fn words_of<T>(values: &[(&'static str, T)]) -> Vec<&'static str> {
    values.iter().map(|(word, _)| *word).collect()
}
