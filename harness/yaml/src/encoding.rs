//! From the bytes of a file to its text.
//!
//! A file is UTF-8, unless a byte order mark says that it is UTF-16.
//! Invariant: damage is refused with its place, and no encoding is guessed.

use std::path::Path;

use util::exit::Failure;
use util::files;

use super::diagnostics::{Diagnostic, Diagnostics, SourceSpan};

/// The longest suite file.
const BYTES_MAX: usize = 1 << 20;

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
    let (text, encoding, is_damaged) = encoding_rs::UTF_8.decode(bytes);
    // UTF-16 without its mark is valid UTF-8 with zero bytes.
    let is_foreign =
        |character| character == '\0' || (is_damaged && character == char::REPLACEMENT_CHARACTER);
    if let Some((start, found)) = text.match_indices(is_foreign).next() {
        let message = format!("the file is not {}", encoding.name());
        let mistake = Diagnostic::new(SourceSpan::file(start..start + found.len()), message);
        out.push(mistake.label("this is no character of a text").help("save the file as UTF-8"));
    }
    text.into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> (String, usize) {
        let mut out = Diagnostics::default();
        (text(bytes, &mut out), out.len())
    }

    #[test]
    fn utf_16_is_read_in_both_orders_but_only_with_its_mark() {
        let text = "name: 日志 𝄞\n";
        let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for (mark, bytes) in [([0xff, 0xfe], little), ([0xfe, 0xff], big)] {
            assert_eq!(read(&[&mark, &bytes[..]].concat()), (text.to_owned(), 0));
            assert_eq!(read(&bytes).1, 1);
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
