//! How far a file is read that a node appends to, and may empty or rewrite at any time.
//!
//! Invariant: a file that was emptied is read from its beginning, also if it has grown past its old length since.

use std::fs::File;
use std::os::unix::fs::FileExt;

/// The number of bytes before the cursor's offset that must be unchanged for the file to count as the same.
const ANCHOR_BYTES: usize = 256;

#[derive(Debug, Default)]
pub(crate) struct Cursor {
    offset: u64,
    /// The last bytes before the offset.
    anchor: Vec<u8>,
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
    /// The file was emptied or rewritten, and they are all of it.
    Rewritten,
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
        Self { offset: size, anchor: read(size - length, length) }
    }

    pub(crate) fn offset(&self) -> u64 {
        self.offset
    }

    /// Reads the file up to this size.
    pub(crate) fn advance(&mut self, size: u64, read: impl Fn(u64, u64) -> Vec<u8>) -> Growth {
        // One read has both the anchor and the new bytes, so the file cannot be emptied between them.
        let start = self.offset - self.anchor.len() as u64;
        let mut bytes = read(start, size.saturating_sub(start));
        let mut origin = Origin::Appended;
        if size >= self.offset && bytes.starts_with(&self.anchor) {
            bytes.drain(..self.anchor.len());
        } else {
            *self = Self::default();
            (origin, bytes) = (Origin::Rewritten, read(0, size));
        }
        self.pass(&bytes);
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
