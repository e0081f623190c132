//! EDN, and what Clojure prints beside it: regular expressions, vars, maps of one namespace, objects without a reader.
//!
//! Invariant: any input gives a value or an error with its place, and a text that ends too early is distinguished from one that is
//! wrong ([`EdnReader::needs_input`]). Two scalars that Clojure calls equal are the same value here, and no others are. Metadata are
//! skipped, and so are the tags of collections. Reference: github.com/edn-format/edn.

mod rare;
mod strings;
mod value;
mod words;

use std::borrow::Cow;
use std::ops::Range;

use super::FormatError;
use super::entry::{Field, HistoryEntry};

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Edn<'a> {
    Nil,
    Bool(bool),
    Int(i64),
    /// A string, unescaped.
    Text(Cow<'a, str>),
    /// `:name`, without the colon.
    Keyword(&'a str),
    /// Any other scalar, in its canonical spelling: a symbol, `1.5`, `\a`, `#"a b"`, `#inst "2024"`.
    Word(Cow<'a, str>),
    /// A vector or a list.
    List(Vec<Edn<'a>>),
    Set(Vec<Edn<'a>>),
    Map(Vec<(Edn<'a>, Edn<'a>)>),
}

/// The deepest nesting that is accepted. No history needs more, and the limit prevents a stack overflow.
const DEPTH: usize = 64;

/// Whether a byte ends a word.
pub(super) const ENDS: [bool; 256] = {
    let mut ends = [false; 256];
    let bytes = b" \t\n\r\x0c,;\"()[]{}";
    let mut at = 0;
    while at < bytes.len() {
        ends[bytes[at] as usize] = true;
        at += 1;
    }
    ends
};

/// Reads value after value.
pub(crate) struct EdnReader<'a> {
    text: &'a [u8],
    at: usize,
    /// How many values are open within each other, discarded ones too.
    depth: usize,
    /// Whether the reader has looked for a byte beyond the end of the text.
    needs_input: bool,
}

impl<'a> EdnReader<'a> {
    pub(crate) fn new(text: &'a [u8]) -> Self {
        EdnReader { text, at: 0, depth: 0, needs_input: false }
    }

    pub(crate) fn offset(&self) -> usize {
        self.at
    }

    /// Goes on after something that was read in another way.
    pub(super) fn skip_to(&mut self, offset: usize) {
        self.at = offset;
    }

    /// Whether more text could have changed what was read so far.
    pub(crate) fn needs_input(&self) -> bool {
        self.needs_input
    }

    /// The next byte.
    fn peek(&mut self) -> Option<u8> {
        self.peek_at(0)
    }

    fn peek_at(&mut self, ahead: usize) -> Option<u8> {
        let byte = self.text.get(self.at + ahead).copied();
        self.needs_input |= byte.is_none();
        byte
    }

    /// The next value; `None` at the end of the text.
    pub(crate) fn next(&mut self) -> Result<Option<Edn<'a>>, FormatError> {
        self.blank()?;
        match self.at == self.text.len() {
            true => Ok(None),
            false => self.value().map(Some),
        }
    }

    /// Skips white space, and nothing else; whether anything is left. It never asks for more input.
    pub(crate) fn space(&mut self) -> bool {
        let space = |byte: &u8| matches!(byte, b' ' | b'\t' | b'\r' | b'\n' | b',' | 0x0c);
        self.at += self.text[self.at..].iter().take_while(|byte| space(byte)).count();
        self.at < self.text.len()
    }

    /// Enters a vector or list, so that its items can be read one by one.
    pub(crate) fn enter(&mut self) -> Option<u8> {
        let close = match self.peek()? {
            b'[' => b']',
            b'(' => b')',
            _ => return None,
        };
        self.at += 1;
        Some(close)
    }

    /// Consumes `close`, the closing bracket of a collection, if it is next. Returns whether it was.
    pub(crate) fn leave(&mut self, close: u8) -> bool {
        let ends = self.peek() == Some(close);
        self.at += usize::from(ends);
        ends
    }

    fn error<T>(&self, problem: &str) -> Result<T, FormatError> {
        Err(FormatError::at(self.text, self.at, problem))
    }

    /// Skips white space, commas, comments, discarded values and metadata.
    #[inline]
    pub(crate) fn blank(&mut self) -> Result<(), FormatError> {
        while let Some(byte) = self.peek() {
            match byte {
                b' ' | b'\t' | b'\r' | b'\n' | b',' | 0x0c => self.at += 1,
                b';' => self.at += self.text[self.at..].iter().take_while(|&&b| b != b'\n').count(),
                b'#' if matches!(self.peek_at(1), Some(b'_' | b'^')) => self.discard(2)?,
                b'^' => self.discard(1)?,
                _ => break,
            }
        }
        Ok(())
    }

    #[cold]
    fn discard(&mut self, sign: usize) -> Result<(), FormatError> {
        self.at += sign;
        self.deeper(|reader| {
            reader.blank()?;
            reader.value()
        })?;
        Ok(())
    }

    /// Reads something that lies within something else. After an error nothing more is read, so the depth need not be right.
    #[inline]
    fn deeper<T>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T, FormatError>,
    ) -> Result<T, FormatError> {
        if self.depth == DEPTH {
            return self.error("nested too deeply");
        }
        self.depth += 1;
        let value = read(self)?;
        self.depth -= 1;
        Ok(value)
    }

    /// The next value, as an entry of a history if it is a map, tagged or not. There has to be one, and it lies in no other.
    #[inline]
    pub(crate) fn entry(&mut self) -> Result<HistoryEntry<'a>, FormatError> {
        let mut entry = HistoryEntry::map();
        let is_map = self.fields(|field, value, _| {
            // All others are read and forgotten.
            if let Some(field) = field {
                entry.put(field, value);
            }
        })?;
        Ok(if is_map { entry } else { HistoryEntry::default() })
    }

    /// Reads the next value, and returns whether it is a map. For each entry of a map, `out` receives the
    /// field (`None` for an unknown key), the value, and the byte range of the value.
    #[inline]
    pub(crate) fn fields(
        &mut self,
        mut out: impl FnMut(Option<Field>, Edn<'a>, Range<usize>),
    ) -> Result<bool, FormatError> {
        loop {
            self.blank()?;
            match self.peek() {
                Some(b'{') => break,
                Some(b'#') if self.is_tag() && self.depth < DEPTH => {
                    self.at += 1;
                    self.word()?;
                    self.depth += 1;
                }
                _ => {
                    self.value()?;
                    self.depth = 0;
                    return Ok(false);
                }
            }
        }
        let start = self.at;
        self.at += 1;
        loop {
            self.blank()?;
            if self.leave(b'}') {
                self.depth = 0;
                return Ok(true);
            }
            let field = self.field()?;
            self.blank()?;
            if self.leave(b'}') {
                return Err(FormatError::at(self.text, start, "a map with a key that has no value"));
            }
            let from = self.at;
            let value = self.value()?;
            out(field, value, from..self.at);
        }
    }

    /// The field that a key names; nothing for any other key.
    fn field(&mut self) -> Result<Option<Field>, FormatError> {
        let rest = &self.text[self.at..];
        if rest.first() == Some(&b':')
            && let Some(length) = rest[1..].iter().position(|&byte| ENDS[byte as usize])
            && let Some(field) = Field::of(&rest[1..][..length])
        {
            self.at += 1 + length;
            return Ok(Some(field));
        }
        match self.value()? {
            Edn::Keyword(name) => Ok(Field::of(name.as_bytes())),
            _ => Ok(None),
        }
    }

    /// The value that begins here; there is nothing to be skipped before it.
    fn value(&mut self) -> Result<Edn<'a>, FormatError> {
        self.deeper(Self::value_here)
    }

    fn value_here(&mut self) -> Result<Edn<'a>, FormatError> {
        match self.peek() {
            None => self.error("the text ends in the middle of a value"),
            Some(b'[') => self.items(b']').map(Edn::List),
            Some(b'(') => self.items(b')').map(Edn::List),
            Some(b'{') => self.map(),
            Some(b'"') => self.string(),
            Some(b'#') => self.dispatched(),
            Some(b']' | b')' | b'}') => self.error("this closes nothing"),
            Some(b':') => {
                self.at += 1;
                self.word().map(Edn::Keyword)
            }
            Some(b'\\') => self.character(),
            Some(b'0'..=b'9') => match self.digits() {
                Some(number) => Ok(Edn::Int(number)),
                None => self.named(),
            },
            Some(_) => self.named(),
        }
    }

    /// A number of a few digits and nothing else, which most words of a history are.
    fn digits(&mut self) -> Option<i64> {
        let mut at = self.at;
        let mut number = 0;
        while let Some(&byte) = self.text.get(at) {
            match byte {
                b'0'..=b'9' if at - self.at < 18 => number = number * 10 + i64::from(byte - b'0'),
                byte if ENDS[byte as usize] => {
                    self.at = at;
                    return Some(number);
                }
                _ => return None,
            }
            at += 1;
        }
        None
    }

    fn named(&mut self) -> Result<Edn<'a>, FormatError> {
        self.word().map(|word| match word {
            "nil" => Edn::Nil,
            "true" => Edn::Bool(true),
            "false" => Edn::Bool(false),
            _ => match word.strip_suffix('N').unwrap_or(word).parse() {
                Ok(number) => Edn::Int(number),
                Err(_) => Edn::Word(words::number(word).unwrap_or(Cow::Borrowed(word))),
            },
        })
    }

    fn items(&mut self, close: u8) -> Result<Vec<Edn<'a>>, FormatError> {
        self.at += 1;
        let mut items = Vec::new();
        loop {
            self.blank()?;
            if self.leave(close) {
                return Ok(items);
            }
            items.push(self.value()?);
        }
    }

    fn map(&mut self) -> Result<Edn<'a>, FormatError> {
        let start = self.at;
        let mut items = self.items(b'}')?.into_iter();
        let mut pairs = Vec::new();
        while let Some(key) = items.next() {
            match items.next() {
                Some(value) => pairs.push((key, value)),
                None => return Err(FormatError::at(self.text, start, "a map with a key that has no value")),
            }
        }
        Ok(Edn::Map(pairs))
    }

    fn word(&mut self) -> Result<&'a str, FormatError> {
        let rest = &self.text[self.at..];
        let length = match rest.iter().position(|&byte| ENDS[byte as usize]) {
            Some(length) => length,
            None => {
                self.needs_input = true;
                rest.len()
            }
        };
        if length == 0 {
            return self.error("a name was expected here");
        }
        let Ok(word) = std::str::from_utf8(&rest[..length]) else {
            return self.error("this is not UTF-8");
        };
        self.at += length;
        Ok(word)
    }
}
