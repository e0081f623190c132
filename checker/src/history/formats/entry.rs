//! One entry of a history, whatever it is written in: the fields that count, and no others.

use super::brief::Brief;
use super::edn::Edn;

/// A field of an entry that the checker uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Field {
    Process,
    /// `:invoke`, `:ok`, `:fail` or `:info`.
    Type,
    Function,
    /// The argument or the answer of the call.
    Value,
    /// Nanoseconds.
    Time,
    /// Which key, where the value does not say it.
    Key,
    Node,
    /// Why the call failed.
    Error,
    /// Whether the call is a final read, after which nothing changes.
    Final,
    /// The number of the entry, where the recorder gave it one.
    Index,
}

impl Field {
    /// The field of this name.
    pub(crate) fn of(name: &[u8]) -> Option<Field> {
        Some(match name {
            b"process" => Field::Process,
            b"type" => Field::Type,
            b"f" => Field::Function,
            b"value" => Field::Value,
            b"time" => Field::Time,
            b"key" => Field::Key,
            b"node" => Field::Node,
            b"error" => Field::Error,
            b"final?" => Field::Final,
            b"index" => Field::Index,
            _ => return None,
        })
    }
}

/// An entry of a history. If a field occurs twice, its first value counts.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct HistoryEntry<'a> {
    /// Whether the entry is a map.
    pub(crate) is_map: bool,
    fields: [Option<Edn<'a>>; 10],
}

impl<'a> HistoryEntry<'a> {
    /// A map without fields. The default is no map.
    pub(crate) fn map() -> Self {
        HistoryEntry { is_map: true, ..HistoryEntry::default() }
    }

    /// Sets a field that is not there yet.
    pub(crate) fn put(&mut self, field: Field, value: Edn<'a>) {
        self.fields[field as usize].get_or_insert(value);
    }

    pub(crate) fn get(&self, field: Field) -> Option<&Edn<'a>> {
        self.fields[field as usize].as_ref()
    }
}

/// Where an entry begins. Both count from 1, the column in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TextPosition {
    pub(crate) line: usize,
    pub(crate) column: usize,
}

impl TextPosition {
    /// Where a text begins.
    pub(crate) const START: TextPosition = TextPosition { line: 1, column: 1 };

    /// The place after this text, which begins here.
    pub(crate) fn behind(self, text: &[u8]) -> TextPosition {
        match text.iter().rposition(|&byte| byte == b'\n') {
            None => TextPosition { line: self.line, column: self.column + text.len() },
            Some(last) => TextPosition {
                line: self.line + text.iter().filter(|&&byte| byte == b'\n').count(),
                column: text.len() - last,
            },
        }
    }

    /// Converts `inner`, a position in a text that begins at `self`, into a position in the whole input.
    pub(crate) fn then(self, inner: TextPosition) -> TextPosition {
        match inner.line {
            1 => TextPosition { line: self.line, column: self.column + inner.column - 1 },
            line => TextPosition { line: self.line + line - 1, column: inner.column },
        }
    }
}

/// Takes entries, oldest first.
pub(crate) trait Sink {
    /// Takes the entry at this place; or says what is wrong with it.
    fn accept(&mut self, entry: &HistoryEntry<'_>, position: TextPosition) -> Result<(), String>;

    /// Takes an entry in its compact form. An override must have the same effect as `accept`.
    fn take_brief(&mut self, brief: &Brief<'_>, position: TextPosition) -> Result<(), String> {
        self.accept(&brief.entry(), position)
    }

    /// The approximate number of bytes that the sink holds.
    fn held(&self) -> usize;
}
