//! How far a file is read that a node appends to, and may empty or rewrite at any time.
//!
//! Invariant: a file that was emptied is read from its beginning, also if it has grown past its old length since. A reading
//! has a bounded size, and each byte that no reading has is counted as skipped.

use std::fs::File;
use std::os::unix::fs::FileExt;

/// The number of bytes before the cursor's offset that must be unchanged for the file to count as the same.
const ANCHOR_BYTES: usize = 256;

#[derive(Debug, Default)]
pub(crate) struct Cursor {
    offset: u64,
    /// The last bytes before the offset.
    anchor: Vec<u8>,
    /// How many bytes the last reading has left for the next ones.
    backlog: u64,
    skipped: u64,
}

/// How much of a file that grows too fast is read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReadLimit {
    /// The most bytes of one reading.
    pub(crate) batch: u64,
    /// If more bytes than this are unread, all but the last batch are skipped.
    pub(crate) backlog: u64,
}

/// The new bytes of a file.
#[derive(Debug)]
pub(crate) struct Growth {
    pub(crate) origin: Origin,
    pub(crate) bytes: Vec<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The new bytes follow those that were read before.
    Appended,
    /// The file was emptied or rewritten, and they are its beginning.
    Rewritten,
    /// Some bytes were skipped, and the new ones begin with a later line.
    Skipped,
}

impl Growth {
    pub(crate) fn is_nothing(&self) -> bool {
        self.origin == Origin::Appended && self.bytes.is_empty()
    }
}

impl Cursor {
    /// A cursor behind all that a file has. `read` takes an offset and a length.
    pub(crate) fn at_end(size: u64, read: impl Fn(u64, u64) -> Vec<u8>) -> Self {
        let length = size.min(ANCHOR_BYTES as u64);
        Self { offset: size, anchor: read(size - length, length), ..Self::default() }
    }

    pub(crate) fn offset(&self) -> u64 {
        self.offset
    }

    /// Whether the last reading has not reached the end of the file.
    pub(crate) fn is_behind(&self) -> bool {
        self.backlog > 0
    }

    /// Counts the bytes that the last reading has left as skipped.
    pub(crate) fn skip_backlog(&mut self) {
        self.skipped += std::mem::take(&mut self.backlog);
    }

    /// The number of bytes that were skipped since the last call.
    pub(crate) fn take_skipped(&mut self) -> u64 {
        std::mem::take(&mut self.skipped)
    }

    /// Reads the next part of a file of this size.
    pub(crate) fn advance(
        &mut self,
        size: u64,
        limit: ReadLimit,
        read: impl Fn(u64, u64) -> Vec<u8>,
    ) -> Growth {
        // One read has both the anchor and the new bytes, so the file cannot be emptied between them.
        let start = self.offset - self.anchor.len() as u64;
        let mut bytes = read(start, size.min(self.offset + limit.batch).saturating_sub(start));
        let mut origin = Origin::Appended;
        if size >= self.offset && bytes.starts_with(&self.anchor) {
            bytes.drain(..self.anchor.len());
        } else {
            *self = Self { skipped: self.skipped + self.backlog, ..Self::default() };
            (origin, bytes) = (Origin::Rewritten, read(0, size.min(limit.batch)));
        }
        if size - self.offset > limit.backlog {
            let from = size - limit.batch;
            (origin, bytes) = (Origin::Skipped, read(from, limit.batch));
            let fragment = bytes.iter().position(|byte| *byte == b'\n').map_or(0, |end| end + 1);
            bytes.drain(..fragment);
            let offset = from + fragment as u64;
            *self = Self { offset, skipped: self.skipped + offset - self.offset, ..Self::default() };
        }
        self.pass(&bytes);
        self.backlog = if bytes.is_empty() { 0 } else { size - self.offset };
        Growth { origin, bytes }
    }

    /// Moves behind these bytes, which are the next ones of the file.
    pub(crate) fn pass(&mut self, bytes: &[u8]) {
        self.offset += bytes.len() as u64;
        self.anchor.extend(&bytes[bytes.len().saturating_sub(ANCHOR_BYTES)..]);
        self.anchor.drain(..self.anchor.len().saturating_sub(ANCHOR_BYTES));
    }
}

/// A part of a file, or as much of it as the file still has.
pub(crate) fn read_at(file: &File, offset: u64, length: u64) -> Vec<u8> {
    let mut bytes = vec![0; length as usize];
    let mut filled = 0;
    while filled < bytes.len() {
        match file.read_at(&mut bytes[filled..], offset + filled as u64) {
            Ok(0) | Err(_) => break,
            Ok(count) => filled += count,
        }
    }
    bytes.truncate(filled);
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_is_read_in_batches_and_a_flood_is_skipped_up_to_a_line() {
        let mut cursor = Cursor::default();
        let mut advance = |file: &str| {
            let read = |at: u64, length: u64| file.bytes().skip(at as usize).take(length as usize).collect();
            let growth = cursor.advance(file.len() as u64, ReadLimit { batch: 4, backlog: 8 }, read);
            (
                growth.origin,
                String::from_utf8(growth.bytes).unwrap(),
                cursor.is_behind(),
                cursor.take_skipped(),
            )
        };
        assert_eq!(advance("a\nb\nc\n"), (Origin::Appended, "a\nb\n".into(), true, 0));
        assert_eq!(advance("a\nb\nc\n"), (Origin::Appended, "c\n".into(), false, 0));
        assert_eq!(advance("a\nb\nc\nflooded\nz\n"), (Origin::Skipped, "z\n".into(), false, 8));
        assert_eq!(advance("new\nold\n"), (Origin::Rewritten, "new\n".into(), true, 0));
        assert_eq!(advance("x\n"), (Origin::Rewritten, "x\n".into(), false, 4));
    }
}
