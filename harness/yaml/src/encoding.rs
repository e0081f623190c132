//! From the bytes of a file to its text.
//!
//! UTF-8 is read, and UTF-16 where a byte-order mark or the first characters say so: Windows calls it "Unicode". Invariant:
//! what is not text is refused with its place, and never guessed. Deliberately absent: code pages, in which the same byte is
//! another letter in every country.

use std::path::Path;

use util::exit::Failure;
use util::files;

use super::diagnostics::{Diagnostic, Diagnostics, SourceSpan};

/// The longest suite file.
const BYTES_MAX: usize = 1 << 20;
/// A binary file is damaged text in very many places.
const DAMAGED_PLACES_MAX: usize = 100;

/// The text of a file; what stands in `out` afterwards is about a text that is damaged.
pub fn text(bytes: &[u8], out: &mut Diagnostics) -> String {
    if bytes.len() > BYTES_MAX {
        let message = format!("the file has {} bytes, and a suite at most {BYTES_MAX}", bytes.len());
        out.push(Diagnostic::new(SourceSpan::file(0..0), message));
        return String::new();
    }
    decode(bytes, out)
}

/// The text of a file of any length that a user may have saved. The error names the file, and the line of any damage.
pub fn read(file: &Path) -> Result<String, Failure> {
    read_unnamed(file).map_err(|error| match error {
        ReadError::Io(error) => Failure::usage(files::named(file, error)),
        ReadError::Damaged { .. } => Failure::usage(format!("{}:{error}", file.display())),
    })
}

/// Why a file has no text.
#[derive(Debug)]
pub enum ReadError {
    Io(std::io::Error),
    Damaged { line: usize, damage: String },
}

impl std::fmt::Display for ReadError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Io(error) => error.fmt(f),
            Self::Damaged { line, damage } => write!(f, "{line}: {damage}. Save it as UTF-8"),
        }
    }
}

/// Like [`read`], for a caller that names the file itself.
pub fn read_unnamed(file: &Path) -> Result<String, ReadError> {
    let bytes = std::fs::read(file).map_err(ReadError::Io)?;
    let mut damage = Diagnostics::default();
    let text = decode(&bytes, &mut damage);
    let Some(first) = damage.first() else { return Ok(text) };
    let line = text[..first.place.range.start].matches('\n').count() + 1;
    Err(ReadError::Damaged { line, damage: first.message.clone() })
}

fn decode(bytes: &[u8], out: &mut Diagnostics) -> String {
    if let Some((unit, bytes)) = utf16(bytes) {
        return wide(unit, bytes, out);
    }
    let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
    let text = String::from_utf8_lossy(bytes).into_owned();
    if let Err(error) = std::str::from_utf8(bytes) {
        // Up to here the text and the bytes are the same.
        damaged(error.valid_up_to(), "the file is not UTF-8", "this byte begins no character", out);
    }
    text
}

/// Reads two bytes as a unit of UTF-16.
type Unit = fn([u8; 2]) -> u16;

/// The byte order, and the bytes after the byte order mark.
fn utf16(bytes: &[u8]) -> Option<(Unit, &[u8])> {
    match bytes {
        [0xff, 0xfe, rest @ ..] => Some((u16::from_le_bytes, rest)),
        [0xfe, 0xff, rest @ ..] => Some((u16::from_be_bytes, rest)),
        // No suite has a zero byte, and every one begins with a letter or a sign of ASCII.
        [1..=255, 0, 1..=255, 0, ..] => Some((u16::from_le_bytes, bytes)),
        [0, 1..=255, 0, 1..=255, ..] => Some((u16::from_be_bytes, bytes)),
        _ => None,
    }
}

fn wide(unit: Unit, bytes: &[u8], out: &mut Diagnostics) -> String {
    let (pairs, rest) = bytes.as_chunks::<2>();
    let mut text = String::with_capacity(bytes.len());
    for found in char::decode_utf16(pairs.iter().map(|pair| unit(*pair))) {
        if found.is_err() && out.len() < DAMAGED_PLACES_MAX {
            damaged(text.len(), "the file is not UTF-16", "half a character stands here", out);
        }
        text.push(found.unwrap_or(char::REPLACEMENT_CHARACTER));
    }
    if !rest.is_empty() {
        damaged(text.len(), "the file is not UTF-16", "it ends within a character", out);
        text.push(char::REPLACEMENT_CHARACTER);
    }
    text
}

fn damaged(start: usize, message: &str, label: &str, out: &mut Diagnostics) {
    let place = SourceSpan::file(start..start + char::REPLACEMENT_CHARACTER.len_utf8());
    out.push(Diagnostic::new(place, message).label(label).help("save the file as UTF-8"));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> (String, usize) {
        let mut out = Diagnostics::default();
        (text(bytes, &mut out), out.len())
    }

    #[test]
    fn utf_16_is_read_in_both_orders_with_a_mark_and_without() {
        let text = "name: 日志 𝄞\n";
        let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for bytes in [[&[0xff, 0xfe], &little[..]].concat(), [&[0xfe, 0xff], &big[..]].concat(), little, big]
        {
            assert_eq!(read(&bytes), (text.to_owned(), 0));
        }
    }

    #[test]
    fn a_saved_file_may_be_longer_than_a_suite() {
        let file = std::env::temp_dir().join(format!("raftcheck-encoding-{}", std::process::id()));
        let text = "[]\n".repeat(BYTES_MAX);
        std::fs::write(&file, format!("\u{feff}{text}")).unwrap();
        let long = super::read(&file);
        std::fs::write(&file, b"one\ncaf\xe9").unwrap();
        let damaged = super::read(&file);
        std::fs::remove_file(&file).unwrap();
        assert!(long == Ok(text));
        assert!(damaged.unwrap_err().message.ends_with(":2: the file is not UTF-8. Save it as UTF-8"));
    }

    #[test]
    fn damage_is_refused() {
        assert_eq!(read(b"name: caf\xe9\n"), ("name: caf\u{fffd}\n".to_owned(), 1));
        assert_eq!(read(&[0xff, 0xfe, b'a', 0, b'b']), ("a\u{fffd}".to_owned(), 1));
        assert_eq!(read(&[0xff, 0xfe, 0, 0xd8, b'b', 0]), ("\u{fffd}b".to_owned(), 1));
    }
}
