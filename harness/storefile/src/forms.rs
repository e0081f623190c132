//! The forms that the value of a key can have, and how each is read. A reader reports a wrong value, and returns as if the key were
//! absent.

use serde_json::{Value, json};
use util::suggest;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, scalar};
use yaml::scalars;
use yaml::tree::MapEntry;
use yaml::words::{malformed, word};

use super::key::{Form, Key};
use super::known::KnownNames;
use super::{shape, values};

/// A text without placeholders.
pub(crate) struct Text;
/// A text that may have placeholders.
pub(crate) struct Template;
/// A pointer into JSON, such as `/kv/value`.
pub(crate) struct Pointer;
/// A command of this host, as a text or as a list of words.
pub(crate) struct Command;
/// A duration above zero.
pub(crate) struct Time;
/// A duration that may be zero.
pub(crate) struct Delay;
pub(crate) struct Port;
/// A whole number from 1 to this one.
pub(crate) struct Count(pub(crate) u64);
/// A number of bytes in this range, with an example for messages.
pub(crate) struct Size(pub(crate) std::ops::RangeInclusive<u64>, pub(crate) &'static str);
pub(crate) struct Flag;
/// One of these words, each of which stands for a value.
pub(crate) struct Choice<T: 'static>(pub(crate) &'static [(&'static str, T)]);
/// A [`Choice`] whose first word is the default.
pub(crate) struct Mode<T: 'static>(pub(crate) &'static [(&'static str, T)]);
/// A value that has a reader of its own, with its schema.
pub(crate) struct Custom(pub(crate) fn() -> Value);

macro_rules! scalar_forms {
    ($($form:ty),+) => {
        $(impl Form for $form {
            fn shape(&self) -> Value {
                shape::text()
            }
        })+
    };
}
scalar_forms!(Text, Template, Pointer, Time, Delay, Port, Count, Size);

impl Form for Command {
    fn shape(&self) -> Value {
        shape::command()
    }
}

impl Form for Flag {
    fn shape(&self) -> Value {
        json!({ "enum": [true, false] })
    }
}

impl<T> Form for Choice<T> {
    fn shape(&self) -> Value {
        shape::words(&words_of(self.0))
    }
}

impl<T> Form for Mode<T> {
    fn shape(&self) -> Value {
        shape::words(&words_of(self.0))
    }

    fn default(&self) -> Option<&'static str> {
        Some(self.0[0].0)
    }
}

impl Form for Custom {
    fn shape(&self) -> Value {
        self.0()
    }
}

impl Key<Text> {
    pub(crate) fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<String> {
        Some(scalar(&self.take(fields)?.value, "a text", out)?.text.clone())
    }
}

impl Key<Template> {
    pub(crate) const fn or(self, default: &'static str) -> Self {
        Self { default: Some(default), ..self }
    }

    pub(crate) fn read(
        &self,
        fields: &mut Fields<'_>,
        known: &KnownNames,
        out: &mut Diagnostics,
    ) -> Option<String> {
        values::template(&self.take(fields)?.value, known, out)
    }

    /// The text that was read, or else the default.
    pub(crate) fn or_default(&self, text: Option<String>) -> String {
        text.unwrap_or_else(|| self.default.unwrap_or_default().to_owned())
    }
}

impl Key<Pointer> {
    /// An absent pointer is empty, which means the whole answer.
    pub(crate) fn read(&self, fields: &mut Fields<'_>, known: &KnownNames, out: &mut Diagnostics) -> String {
        self.take(fields).and_then(|entry| values::pointer(&entry.value, known, out)).unwrap_or_default()
    }
}

impl Key<Command> {
    pub(crate) fn read(
        &self,
        fields: &mut Fields<'_>,
        known: &KnownNames,
        out: &mut Diagnostics,
    ) -> Vec<String> {
        self.take(fields).map(|entry| values::words(&entry.value, known, out)).unwrap_or_default()
    }
}

impl Key<Time> {
    pub(crate) const fn or(self, default: &'static str) -> Self {
        Self { default: Some(default), ..self }
    }

    /// The duration that the file gives, in nanoseconds.
    pub(crate) fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<u64> {
        let entry = self.take(fields)?;
        let (text, ns) = duration(entry, out)?;
        if ns == 0 {
            let message = format!("`{}: {text}` is read as if the key were absent", self.name);
            out.warn(
                Diagnostic::new(entry.value.place.clone(), message)
                    .help("give a time above zero, or remove the key"),
            );
            return None;
        }
        Some(ns)
    }

    /// The default in nanoseconds, or 0 if the key has none.
    pub(crate) fn default_ns(&self) -> u64 {
        self.default.map_or(0, |text| scalars::duration(text).expect("the declared default is a duration"))
    }

    pub(crate) fn read_or_default(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> u64 {
        self.read(fields, out).unwrap_or(self.default_ns())
    }
}

impl Key<Delay> {
    pub(crate) fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> u64 {
        self.take(fields).and_then(|entry| duration(entry, out)).map_or(0, |(_, ns)| ns)
    }
}

impl Key<Port> {
    pub(crate) fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<u16> {
        values::port(&self.take(fields)?.value, out)
    }
}

impl Key<Count> {
    pub(crate) fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<u64> {
        values::count(&self.take(fields)?.value, self.name, self.form.0, out)
    }
}

impl Key<Size> {
    pub(crate) fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<u64> {
        let Size(range, example) = &self.form;
        let node = &self.take(fields)?.value;
        let text = &scalar(node, &format!("a size such as `{example}`"), out)?.text;
        scalars::size(text, *range.start(), *range.end())
            .map_err(|error| out.push(malformed(node.place.clone(), self.name, text, error)))
            .ok()
    }
}

impl Key<Flag> {
    pub(crate) fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<bool> {
        chosen(self.take(fields)?, &[("true", true), ("false", false)], out)
    }
}

impl<T: Copy> Key<Choice<T>> {
    pub(crate) fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<T> {
        chosen(self.take(fields)?, self.form.0, out)
    }
}

impl<T: Copy> Key<Mode<T>> {
    pub(crate) fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> T {
        let values = self.form.0;
        self.take(fields).and_then(|entry| chosen(entry, values, out)).unwrap_or(values[0].1)
    }
}

/// A duration as it is written, and in nanoseconds.
fn duration<'n>(entry: &'n MapEntry, out: &mut Diagnostics) -> Option<(&'n str, u64)> {
    let text = &scalar(&entry.value, "a duration such as `30s`", out)?.text;
    match scalars::duration(text) {
        Ok(ns) => Some((text, ns)),
        Err(error) => {
            out.push(malformed(entry.value.place.clone(), &entry.key, text, error));
            None
        }
    }
}

fn words_of<T>(values: &[(&'static str, T)]) -> Vec<&'static str> {
    values.iter().map(|(word, _)| *word).collect()
}

fn one_of(entry: &MapEntry, words: &[&'static str], out: &mut Diagnostics) -> Option<&'static str> {
    let text = &scalar(&entry.value, &suggest::one_of(words), out)?.text;
    word(&entry.value, text, words, &entry.key, out)
}

fn chosen<T: Copy>(entry: &MapEntry, values: &[(&'static str, T)], out: &mut Diagnostics) -> Option<T> {
    let found = one_of(entry, &words_of(values), out)?;
    values.iter().find(|(word, _)| *word == found).map(|(_, value)| *value)
}
