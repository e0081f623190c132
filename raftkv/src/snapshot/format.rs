//! The bytes of a snapshot file.
//!
//! ```text
//! | "RAFTKVS1" | block | block | ... |      block: | len u32 | crc u32 | payload (len bytes) |
//! ```
//!
//! All numbers are little endian. The first block is the [`Header`], the last one the [`End`]; between them every block is a
//! sequence of [`Piece`]s of the state machine. A file without its end was not written to the end. The checksum that names
//! the snapshot in messages is that over all bytes of the file.
//!
//! Invariants: decoding any bytes returns a state or an error. It allocates no more than the length of the file. In every
//! release a file begins with the first 7 letters above, followed by a block that begins with the number of the format.
//! Left out on purpose: compression, and an order of the keys that is the same on two nodes.

use std::io::{self, Read, Write};

use serde::{Deserialize, Serialize};

use crate::raft::log::Position;
use crate::raft::quorum::Configuration;
use crate::raft::rules::Rules;
use crate::store::{Frozen, ImageBuilder, Piece, Store};
use crate::versions::Newer;

const MAGIC: &[u8; 8] = b"RAFTKVS1";
/// The version of what the blocks say.
const FORMAT: u32 = 1;
/// A block is closed when it has grown to this.
const BLOCK: usize = 64 << 10;

/// The metadata of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Header {
    pub(super) format: u32,
    /// The last entry that the snapshot covers.
    pub(super) last: Position,
    /// The configuration in force at `last`, and the index of the entry that it came from.
    pub(super) configuration: Option<(u64, Configuration)>,
}

impl Header {
    pub(super) fn new(last: Position, configuration: Option<(u64, Configuration)>) -> Self {
        Self { format: FORMAT, last, configuration }
    }
}

/// The end of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct End {
    /// How many pieces there are.
    pieces: u64,
}

/// Writes to `inner`, and keeps the checksum and count of what it wrote.
struct BlockWriter<W> {
    inner: W,
    hasher: crc32fast::Hasher,
    size: u64,
}

impl<W: Write> BlockWriter<W> {
    fn put(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hasher.update(bytes);
        self.size += bytes.len() as u64;
        self.inner.write_all(bytes)
    }

    fn block(&mut self, payload: &[u8]) -> io::Result<()> {
        let len = u32::try_from(payload.len())
            .map_err(|_| io::Error::other("a part of the state is longer than the 4 GiB of a block"))?;
        self.put(&len.to_le_bytes())?;
        self.put(&crc32fast::hash(payload).to_le_bytes())?;
        self.put(payload)
    }
}

fn encode<T: Serialize>(value: &T, buffer: &mut Vec<u8>) {
    postcard::to_extend(value, buffer).expect("a value always encodes into memory");
}

/// Writes a snapshot; its checksum and size. `wrote` is called after every block.
pub(super) fn write(
    out: impl Write,
    header: &Header,
    state: Frozen,
    mut wrote: impl FnMut(),
) -> io::Result<(u32, u64)> {
    let mut out = BlockWriter { inner: out, hasher: crc32fast::Hasher::new(), size: 0 };
    out.put(MAGIC)?;
    let mut buffer = Vec::with_capacity(2 * BLOCK);
    let mut pieces = 0;
    encode(header, &mut buffer);
    out.block(&buffer)?;
    wrote();
    buffer.clear();
    state.into_pieces(&mut |piece: &Piece<'_>| {
        pieces += 1;
        encode(piece, &mut buffer);
        if buffer.len() >= BLOCK {
            out.block(&buffer)?;
            wrote();
            buffer.clear();
            buffer.shrink_to(2 * BLOCK);
        }
        Ok::<(), io::Error>(())
    })?;
    if !buffer.is_empty() {
        out.block(&buffer)?;
    }
    buffer.clear();
    encode(&End { pieces }, &mut buffer);
    out.block(&buffer)?;
    out.inner.flush()?;
    Ok((out.hasher.finalize(), out.size))
}

/// Whether the checksums of blocks are verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BlockChecks {
    /// A block that differs is refused.
    Verified,
    /// Blocks are accepted without a check.
    Believed,
}

pub(super) struct LoadedSnapshot {
    pub(super) header: Header,
    pub(super) store: Store,
    pub(super) checksum: u32,
    pub(super) size: u64,
}

/// Why a file cannot be read.
pub(super) enum SnapshotReadError {
    Io(io::Error),
    Damaged(String),
    Newer(Newer),
}

impl From<io::Error> for SnapshotReadError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::UnexpectedEof => Self::Damaged("it ends too early".into()),
            _ => Self::Io(error),
        }
    }
}

fn damaged(what: impl Into<String>) -> SnapshotReadError {
    SnapshotReadError::Damaged(what.into())
}

struct BlockReader<R> {
    inner: R,
    left: u64,
    hasher: crc32fast::Hasher,
    size: u64,
    blocks: BlockChecks,
}

impl<R: Read> BlockReader<R> {
    fn exactly(&mut self, len: usize) -> Result<Vec<u8>, SnapshotReadError> {
        if len as u64 > self.left {
            return Err(damaged(format!("at byte {} it ends too early", self.size)));
        }
        let mut bytes = vec![0; len];
        self.inner.read_exact(&mut bytes)?;
        self.hasher.update(&bytes);
        self.size += len as u64;
        self.left -= len as u64;
        Ok(bytes)
    }

    fn number(&mut self) -> Result<u32, SnapshotReadError> {
        let bytes = self.exactly(4)?;
        Ok(bytes.iter().rev().fold(0, |number, &byte| number << 8 | u32::from(byte)))
    }

    fn block(&mut self) -> Result<Vec<u8>, SnapshotReadError> {
        let at = self.size;
        let len = self.number()? as usize;
        let crc = self.number()?;
        if len == 0 {
            return Err(damaged(format!("at byte {at} stands an empty block")));
        }
        let payload = self.exactly(len)?;
        if self.blocks == BlockChecks::Verified && crc32fast::hash(&payload) != crc {
            return Err(damaged(format!("the checksum of the block at byte {at} is wrong")));
        }
        Ok(payload)
    }
}

/// Reads a snapshot of `len` bytes.
pub(super) fn read(
    from: impl Read,
    len: u64,
    blocks: BlockChecks,
    rules: &Rules,
) -> Result<LoadedSnapshot, SnapshotReadError> {
    let mut from = BlockReader { inner: from, left: len, hasher: crc32fast::Hasher::new(), size: 0, blocks };
    let magic = from.exactly(MAGIC.len())?;
    if magic[..MAGIC.len() - 1] != MAGIC[..MAGIC.len() - 1] {
        return Err(damaged("it is no snapshot"));
    }
    let header = from.block()?;
    match postcard::take_from_bytes::<u32>(&header) {
        Ok((found, _)) if found > FORMAT => {
            return Err(SnapshotReadError::Newer(Newer {
                what: "a snapshot",
                found,
                known: FORMAT,
                release: None,
            }));
        }
        Ok((FORMAT, _)) if magic == MAGIC => {}
        _ => return Err(damaged("it begins like none that a release has written")),
    }
    let header: Header = postcard::from_bytes(&header).map_err(|_| damaged("its header is malformed"))?;
    let mut state = ImageBuilder::new(rules);
    let mut pieces = 0;
    let end = loop {
        let block = from.block()?;
        if from.left == 0 {
            break postcard::from_bytes::<End>(&block).map_err(|_| damaged("its end is malformed"))?;
        }
        let mut rest = block.as_slice();
        while !rest.is_empty() {
            let (piece, behind) = postcard::take_from_bytes::<Piece<'static>>(rest).map_err(|_| {
                damaged(format!("a piece in the block before byte {} is malformed", from.size))
            })?;
            state.take(piece);
            pieces += 1;
            rest = behind;
        }
    };
    if end.pieces != pieces {
        return Err(damaged(format!("it has {pieces} pieces and should have {}", end.pieces)));
    }
    let store = match blocks {
        BlockChecks::Verified => state.verified().map_err(|error| damaged(error.to_string()))?,
        BlockChecks::Believed => state.believed(),
    };
    Ok(LoadedSnapshot { header, store, checksum: from.hasher.finalize(), size: from.size })
}

/// The checksum and size of a file, whatever it is.
pub(super) fn sum(mut from: impl Read) -> io::Result<(u32, u64)> {
    let mut hasher = crc32fast::Hasher::new();
    let mut size = 0;
    let mut buffer = vec![0; BLOCK];
    loop {
        match from.read(&mut buffer)? {
            0 => return Ok((hasher.finalize(), size)),
            len => {
                hasher.update(&buffer[..len]);
                size += len as u64;
            }
        }
    }
}
