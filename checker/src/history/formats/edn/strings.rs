//! Strings of EDN and their escapes.

use std::borrow::Cow;

use super::{Edn, EdnReader};
use crate::history::formats::FormatError;

/// The first character of the last plane for private use.
const PRIVATE: u32 = 0x10_0000;

impl<'a> EdnReader<'a> {
    pub(super) fn string(&mut self) -> Result<Edn<'a>, FormatError> {
        let start = self.at;
        let plain = self.text[start + 1..].iter().take_while(|&&byte| byte != b'"' && byte != b'\\').count();
        if self.text.get(start + 1 + plain) == Some(&b'"') {
            self.at += plain + 2;
            return match std::str::from_utf8(&self.text[start + 1..][..plain]) {
                Ok(text) => Ok(Edn::Text(Cow::Borrowed(text))),
                Err(_) => Err(FormatError::at(self.text, start, "this string is not UTF-8")),
            };
        }
        self.escaped()
    }

    fn escaped(&mut self) -> Result<Edn<'a>, FormatError> {
        let start = self.at;
        self.at += 1;
        let mut bytes = Vec::new();
        loop {
            match self.peek() {
                None => return Err(FormatError::at(self.text, start, "this string has no end")),
                Some(b'"') => break,
                Some(b'\\') => {
                    self.at += 1;
                    bytes.extend_from_slice(self.escape()?.encode_utf8(&mut [0; 4]).as_bytes());
                }
                Some(byte) => {
                    bytes.push(byte);
                    self.at += 1;
                }
            }
        }
        self.at += 1;
        match String::from_utf8(bytes) {
            Ok(text) => Ok(Edn::Text(Cow::Owned(text))),
            Err(_) => Err(FormatError::at(self.text, start, "this string is not UTF-8")),
        }
    }

    /// The character that an escape stands for, of which the backslash was read.
    fn escape(&mut self) -> Result<char, FormatError> {
        let plain = match self.peek() {
            Some(b'n') => '\n',
            Some(b't') => '\t',
            Some(b'r') => '\r',
            Some(b'b') => '\u{8}',
            Some(b'f') => '\u{c}',
            Some(b @ (b'"' | b'\\')) => char::from(b),
            Some(b'u') => return self.utf16(),
            _ => return self.error("an unknown escape in a string"),
        };
        self.at += 1;
        Ok(plain)
    }

    /// `u00e4`; or `ud83d\ude00`, the two halves of one character. A half without the other is no character: each becomes one
    /// of its own among those for private use, so that different texts stay different.
    fn utf16(&mut self) -> Result<char, FormatError> {
        let first = self.unit()?;
        if let Some(character) = char::from_u32(first.into()) {
            return Ok(character);
        }
        let behind = self.at;
        if self.peek() == Some(b'\\') && self.peek_at(1) == Some(b'u') {
            self.at += 1;
            let pair = [first, self.unit()?];
            if let Some(Ok(character)) = char::decode_utf16(pair).next() {
                return Ok(character);
            }
            self.at = behind;
        }
        Ok(char::from_u32(PRIVATE + u32::from(first)).unwrap_or(char::REPLACEMENT_CHARACTER))
    }

    /// `u` and four hexadecimal digits.
    fn unit(&mut self) -> Result<u16, FormatError> {
        let mut unit = 0;
        for ahead in 1..=4 {
            let digit = self.peek_at(ahead).and_then(|byte| char::from(byte).to_digit(16));
            let Some(digit) = digit else { return self.error("an unknown escape in a string") };
            unit = unit << 4 | digit as u16;
        }
        self.at += 5;
        Ok(unit)
    }
}
