//! The encoding of a history: UTF-8, or UTF-16 as Windows saves it, with or without a byte-order mark; and how its lines end.
//!
//! Invariant: a text in UTF-8 whose lines end as they do here is passed on as it is. Other encodings are not guessed: a user who
//! reads the text says where it is no UTF-8.

use std::io::{self, Read};

use encoding_rs::{Encoding, UTF_16BE, UTF_16LE};
use encoding_rs_io::DecodeReaderBytesBuilder;

/// The byte-order mark at the beginning of a UTF-8 text.
const MARK: [u8; 3] = [0xef, 0xbb, 0xbf];

/// The text of a source in UTF-8.
pub(super) fn text(mut source: Box<dyn Read + Send>) -> io::Result<Box<dyn Read + Send>> {
    let mut first = Vec::new();
    source.by_ref().take(4).read_to_end(&mut first)?;
    let encoding = utf16(&first);
    let skipped = if first.starts_with(&MARK) { MARK.len() } else { 0 };
    let whole = io::Cursor::new(first.split_off(skipped)).chain(source);
    Ok(match encoding {
        None => Box::new(whole),
        Some(encoding) => Box::new(DecodeReaderBytesBuilder::new().encoding(Some(encoding)).build(whole)),
    })
}

/// The kind of UTF-16 that a text begins like: with a mark, or with a letter of ASCII, which every history begins with.
fn utf16(first: &[u8]) -> Option<&'static Encoding> {
    match first {
        // UTF-32.
        [0xff, 0xfe, 0, 0] => None,
        [0xff, 0xfe, ..] => Some(UTF_16LE),
        [0xfe, 0xff, ..] => Some(UTF_16BE),
        [1..0x80, 0, 1..0x80, 0] => Some(UTF_16LE),
        [0, 1..0x80, 0, 1..0x80] => Some(UTF_16BE),
        _ => None,
    }
}

/// Whether all lines of a text that begins like this end with a carriage return alone.
pub(super) fn ends_with_returns(head: &[u8]) -> bool {
    head.contains(&b'\r') && !head.contains(&b'\n')
}

/// A text whose lines end with a carriage return, with newlines in their place.
pub(super) struct Newlines<R>(pub(super) R);

impl<R: Read> Read for Newlines<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let length = self.0.read(into)?;
        into[..length].iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
        Ok(length)
    }
}

/// Advice for a text that is not UTF-8.
pub(super) fn advice(head: &[u8]) -> Option<&'static str> {
    // The last character may be cut off.
    let is_utf8 = std::str::from_utf8(head).map_or_else(|error| error.error_len().is_none(), |_| true);
    (!is_utf8).then_some(
        "; the file is not in UTF-8. If it is in Windows-1252: iconv -f WINDOWS-1252 -t UTF-8 FILE | raftcheck check -",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: Vec<u8>) -> String {
        let mut read = String::new();
        text(Box::new(io::Cursor::new(bytes))).unwrap().read_to_string(&mut read).unwrap();
        read
    }

    #[test]
    fn a_text_is_the_same_in_every_encoding() {
        let text = "{:value \"é\"}\n";
        let units = || text.encode_utf16();
        assert_eq!(read(text.into()), text);
        assert_eq!(read([&MARK, text.as_bytes()].concat()), text);
        for mark in [None, Some(0xfeff)] {
            assert_eq!(read(mark.into_iter().chain(units()).flat_map(u16::to_le_bytes).collect()), text);
            assert_eq!(read(mark.into_iter().chain(units()).flat_map(u16::to_be_bytes).collect()), text);
        }
        assert_eq!(read(b"ab".to_vec()), "ab");
        assert_eq!(read(Vec::new()), "");
    }
}
