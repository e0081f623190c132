//! The forms of values that only store files have, and how each is read. A reader reports a wrong value, and returns as if the key
//! were absent.

use serde_json::Value;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::Fields;
use yaml::forms::parsed;
use yaml::key::{Form, Key, Read};
use yaml::tree::MapEntry;
use yaml::{scalars, shape};

use super::known::KnownNames;
use super::values;

/// A text that may have placeholders.
pub(crate) struct Template;
/// A pointer into JSON, such as `/kv/value`.
pub(crate) struct Pointer;
/// A command of this host, as a text or as a list of words.
pub(crate) struct Command;
/// A duration above zero, in nanoseconds.
pub(crate) struct Time;
/// A duration that may be zero, in nanoseconds.
pub(crate) struct Delay;
pub(crate) struct Port;
/// A number of bytes in this range, with an example for messages.
pub(crate) struct Size(pub(crate) std::ops::RangeInclusive<u64>, pub(crate) &'static str);

macro_rules! scalar_forms {
    ($($form:ty),+) => {
        $(impl Form for $form {
            fn shape(&self) -> Value {
                shape::text()
            }
        })+
    };
}
scalar_forms!(Template, Pointer, Time, Delay, Port, Size);

impl Form for Command {
    fn shape(&self) -> Value {
        command()
    }
}

/// The schema of a [`Command`].
pub(crate) fn command() -> Value {
    shape::some(shape::text())
}

/// A key whose value may have placeholders.
pub(crate) trait WithPlaceholders {
    type Value;

    fn read(&self, fields: &mut Fields<'_>, known: &KnownNames, out: &mut Diagnostics) -> Self::Value;
}

impl WithPlaceholders for Key<Template> {
    type Value = Option<String>;

    fn read(&self, fields: &mut Fields<'_>, known: &KnownNames, out: &mut Diagnostics) -> Option<String> {
        values::template(&self.take(fields)?.value, known, out)
    }
}

impl WithPlaceholders for Key<Pointer> {
    type Value = String;

    /// An absent pointer is empty, which means the whole answer.
    fn read(&self, fields: &mut Fields<'_>, known: &KnownNames, out: &mut Diagnostics) -> String {
        self.take(fields).and_then(|entry| values::pointer(&entry.value, known, out)).unwrap_or_default()
    }
}

impl WithPlaceholders for Key<Command> {
    type Value = Vec<String>;

    fn read(&self, fields: &mut Fields<'_>, known: &KnownNames, out: &mut Diagnostics) -> Vec<String> {
        self.take(fields).map(|entry| values::words(&entry.value, known, out)).unwrap_or_default()
    }
}

/// The text that was read, or else the default of its key.
pub(crate) fn text_or_default(key: Key<Template>, text: Option<String>) -> String {
    text.unwrap_or_else(|| key.default.unwrap_or_default().to_owned())
}

/// The duration that the file gives, or else the default, or 0 if the key has none.
pub(crate) fn time_or_default(key: Key<Time>, fields: &mut Fields<'_>, out: &mut Diagnostics) -> u64 {
    key.read(fields, out).or_else(|| key.default_in(fields)).unwrap_or(0)
}

impl Read for Time {
    type Value = u64;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<u64> {
        let (text, ns) = parsed(
            &entry.value,
            &entry.key,
            DURATION,
            |text| Ok((text.to_owned(), scalars::duration(text)?)),
            out,
        )?;
        if ns == 0 {
            let message = format!("`{}: {text}` is read as if the key were absent", entry.key);
            out.warn(
                Diagnostic::new(entry.value.place.clone(), message)
                    .help("give a time above zero, or remove the key"),
            );
            return None;
        }
        Some(ns)
    }
}

const DURATION: &str = "a duration such as `30s`";

impl Read for Delay {
    type Value = u64;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<u64> {
        parsed(&entry.value, &entry.key, DURATION, scalars::duration, out)
    }
}

impl Read for Port {
    type Value = u16;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<u16> {
        values::port(&entry.value, out)
    }
}

impl Read for Size {
    type Value = u64;

    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<u64> {
        let Size(range, example) = self;
        let size = |text: &str| scalars::size(text, *range.start(), *range.end());
        parsed(&entry.value, &entry.key, &format!("a size such as `{example}`"), size, out)
    }
}
