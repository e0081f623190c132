//! Values of a given size. A history has the short form, `"17003 (65536 bytes)"`, and only the store gets all the bytes.
//!
//! Invariant: a text collapses to the short form only if each of its bytes is right. A damaged text collapses to a description of the
//! damage, which no client has written. The bytes are letters, digits and `_`, so they need no escaping in a URL, in JSON or in a shell.

use std::fmt;

use crate::op::{Key, Op};
use crate::value::Value;

/// The label of the first block fits into this many bytes.
pub const BYTES_MIN: u64 = 60;
pub const BYTES_MAX: u64 = 16 << 20;
/// A part of the name of each key that is read only after it was given the empty value.
pub const EMPTY_VALUE_KEY: &str = "empty-value-";

/// Each block begins with a label that names its value and its position, so that bytes of another value can be recognised.
const BLOCK_BYTES: usize = 256;
const LABEL_START: &str = "padded_";

/// A unique number, padded to a size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Padded {
    pub number: u64,
    pub bytes: u64,
}

impl fmt::Display for Padded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({} bytes)", self.number, self.bytes)
    }
}

impl Padded {
    /// The short form.
    pub fn value(self) -> Value {
        Value::Text(self.to_string().into())
    }

    /// The value that a short form stands for.
    pub fn of(value: &Value) -> Option<Self> {
        if let Value::Text(text) = value { Self::from_short_form(text) } else { None }
    }

    fn new(number: &str, bytes: &str) -> Option<Self> {
        let padded = Self { number: number.parse().ok()?, bytes: bytes.parse().ok()? };
        (BYTES_MIN..=BYTES_MAX).contains(&padded.bytes).then_some(padded)
    }

    fn from_short_form(text: &str) -> Option<Self> {
        let (number, bytes) = text.strip_suffix(" bytes)")?.split_once(" (")?;
        Self::new(number, bytes).filter(|padded| padded.to_string() == text)
    }

    /// The value whose label a text begins with.
    fn from_label(text: &str) -> Option<Self> {
        let mut fields = text.strip_prefix(LABEL_START)?.splitn(3, '_');
        let (number, bytes, _rest) = (fields.next()?, fields.next()?, fields.next()?);
        Self::new(number, bytes)
    }

    /// All the bytes. The letters are pseudo-random, so that compression does not make the value small.
    fn text(self) -> String {
        self.beginning(self.bytes as usize)
    }

    /// At most this many of the first bytes.
    fn beginning(self, length: usize) -> String {
        const LETTERS: &[u8; 32] = b"abcdefghijklmnopqrstuvwxyz234567";
        let (bytes, length) = (self.bytes, length.min(self.bytes as usize));
        let mut text = String::with_capacity(length + BLOCK_BYTES);
        let mut state = self.number;
        while text.len() < length {
            let offset = text.len();
            text.push_str(&format!("{LABEL_START}{}_{bytes}_{offset}_", self.number));
            for _ in text.len()..offset + BLOCK_BYTES {
                // The linear congruential generator of Knuth's MMIX.
                state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
                text.push(char::from(LETTERS[(state >> 59) as usize]));
            }
        }
        text.truncate(length);
        text
    }

    /// How a text differs from this value. `None` if it does not.
    fn damage(self, found: &str) -> Option<String> {
        // The size is what the store's text says, so no more is made than the comparison needs.
        let whole = self.beginning(found.len() + 1);
        if found == whole {
            return None;
        }
        if whole.starts_with(found) {
            return Some(format!("truncated to {} bytes", found.len()));
        }
        let intact = whole.bytes().zip(found.bytes()).take_while(|(wanted, found)| wanted == found).count();
        let mut labels =
            found.match_indices(LABEL_START).filter_map(|(at, _)| Self::from_label(&found[at..]));
        Some(match labels.find(|other| *other != self) {
            Some(other) => format!("mixed with the value {other} from byte {intact} on"),
            None if intact == whole.len() => format!("followed by {} more bytes", found.len() - intact),
            None => format!("corrupted from byte {intact} on"),
        })
    }
}

/// The text that a store gets for a text of the history.
pub fn expand(text: &str) -> String {
    Padded::from_short_form(text).map_or_else(|| text.to_owned(), Padded::text)
}

/// The value of the history for a text that a store has returned.
pub fn collapse(text: &str) -> Value {
    let Some(padded) = Padded::from_label(text) else { return Value::Text(text.into()) };
    padded
        .damage(text)
        .map_or_else(|| padded.value(), |damage| Value::Text(format!("{padded}, {damage}").into()))
}

/// The intact value and the description of its damage, if [`collapse`] has made this value of a damaged text.
pub fn damaged(value: &Value) -> Option<(Padded, &str)> {
    let Value::Text(text) = value else { return None };
    let (short_form, damage) = text.split_once(", ")?;
    Some((Padded::from_short_form(short_form)?, damage))
}

/// Whether an answer without a value means that this key has the empty value. For other keys it means that there is none.
pub fn holds_empty_value(key: &Key) -> bool {
    key.0.contains(EMPTY_VALUE_KEY)
}

/// Whether a healthy store may refuse this call for the size of its value.
pub fn has_unusual_size(op: &Op) -> bool {
    matches!(op, Op::Write { value: Value::Text(text), .. } if text.is_empty() || Padded::from_short_form(text).is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    const LARGE: Padded = Padded { number: 17003, bytes: 1000 };

    fn collapsed(text: &str) -> String {
        let Value::Text(text) = collapse(text) else { panic!("a text collapses to a text") };
        text.to_string()
    }

    #[test]
    fn a_value_has_its_size_and_collapses_to_its_short_form() {
        for bytes in [BYTES_MIN, 255, 256, 257, 65_536] {
            let padded = Padded { number: u64::MAX, bytes };
            let text = expand(&padded.to_string());
            assert_eq!(text.len() as u64, bytes);
            assert!(text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_'));
            assert_eq!(collapse(&text), padded.value());
        }
    }

    #[test]
    fn damage_is_described() {
        let text = LARGE.text();
        let other = Padded { number: 18001, bytes: 2000 }.text();
        for (found, damage) in [
            (text[..999].to_owned(), "truncated to 999 bytes"),
            (format!("{text}ab"), "followed by 2 more bytes"),
            (format!("{}é{}", &text[..300], &text[302..]), "corrupted from byte 300 on"),
            (
                format!("{text}{}", &other[1000..]),
                "mixed with the value 18001 (2000 bytes) from byte 1000 on",
            ),
        ] {
            assert_eq!(collapsed(&found), format!("17003 (1000 bytes), {damage}"));
        }
    }

    #[test]
    fn other_texts_stay_as_they_are() {
        for text in ["", "7", "1 (2 bytes)", "01 (100 bytes)", "padded_1_99999999999_0_", "padded_1_100"] {
            assert_eq!((expand(text), collapsed(text)), (text.to_owned(), text.to_owned()));
        }
    }
}
