//! Flipping a bit in the record of one entry, as a disk does that returns what it was not given. Only the editing of a
//! stopped node's files does this.
//!
//! Invariant: exactly one bit of one file changes, in the record that a replay takes for this entry.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use super::frame::{self, FrameScan};
use super::record::WalRecord;
use super::{WalError, segment};
use crate::raft::rules::Rules;

/// Where a bit was flipped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FlippedBit {
    pub path: PathBuf,
    pub offset: u64,
    /// The term of the entry.
    pub term: u64,
}

/// Flips a bit of the last byte in the record of this entry, which belongs to the value of a command. An entry that was
/// written more than once is damaged where it was written last. What was damaged before is no obstacle, and stays damaged.
/// `None` if the log has no record of the entry.
pub fn damage_entry(directory: &Path, index: u64) -> Result<Option<FlippedBit>, WalError> {
    let mut found = None;
    for sequence in segment::list(directory)? {
        let path = segment::path(directory, sequence);
        let mut bytes = fs::read(&path).map_err(|e| WalError::io("read", &path, e))?;
        if let Some(place) = last_record(&bytes, index) {
            let byte = damaged(&mut bytes, &place);
            found = Some((FlippedBit { path, offset: place.last as u64, term: place.term }, byte));
        }
    }
    let Some((damage, byte)) = found else { return Ok(None) };
    let path = &damage.path;
    let file = OpenOptions::new().write(true).open(path).map_err(|e| WalError::io("open", path, e))?;
    file.write_all_at(&[byte], damage.offset).map_err(|e| WalError::io("write", path, e))?;
    file.sync_data().map_err(|e| WalError::io("sync", path, e))?;
    Ok(Some(damage))
}

/// Where the record of an entry lies in a segment.
struct Place {
    frame: usize,
    last: usize,
    term: u64,
}

/// Returns the last byte of the record with one bit flipped. It picks a bit that leaves the frame invalid,
/// because flipping the same bit twice would repair it.
fn damaged(segment: &mut [u8], place: &Place) -> u8 {
    let whole = segment[place.last];
    let flips = (0..8).map(|bit| whole ^ 1 << bit);
    for byte in flips {
        segment[place.last] = byte;
        if !matches!(frame::read(&Rules::default(), segment, place.frame), FrameScan::Frame { .. }) {
            return byte;
        }
    }
    whole ^ 1
}

/// The last record of this entry in a segment.
fn last_record(segment: &[u8], index: u64) -> Option<Place> {
    let mut found = None;
    for (frame, payload) in frames(segment) {
        let mut rest = payload;
        while let Ok((record, behind)) = postcard::take_from_bytes::<WalRecord<'static>>(rest) {
            let last = frame + frame::HEADER + payload.len() - behind.len() - 1;
            if let WalRecord::Entry(entry) = record
                && entry.index == index
            {
                found = Some(Place { frame, last, term: entry.term });
            }
            if behind.is_empty() {
                break;
            }
            rest = behind;
        }
    }
    found
}

/// The frames of a segment: where each begins, and what it carries. Those that were damaged since they were written are among them
/// if their heads can be read; a torn tail is not.
fn frames(segment: &[u8]) -> Vec<(usize, &[u8])> {
    let honest = Rules::default();
    let mut trusting = Rules::default();
    trusting.storage.wal_checksum = false;
    let mut frames = Vec::new();
    let mut at = 0;
    let mut next = None;
    loop {
        let whole_behind = |ordinal| frame::proof_of(&honest, segment, at, ordinal);
        let (ordinal, payload, end) = match frame::read(&honest, segment, at) {
            FrameScan::Frame { ordinal, payload, end } => (ordinal, payload, end),
            FrameScan::Blank => return frames,
            FrameScan::Bad => {
                let head = match frame::read(&trusting, segment, at) {
                    FrameScan::Frame { ordinal, payload, end } => Some((ordinal, payload, end)),
                    FrameScan::Blank | FrameScan::Bad => None,
                };
                // The rest is the proof that this was more than a torn tail.
                let Some(behind) = next.or(head.map(|head| head.0)).and_then(whole_behind) else {
                    return frames;
                };
                match head {
                    // A length that reaches into the next whole frame is the damage itself.
                    Some(head) if head.2 <= behind => head,
                    _ => {
                        at = behind;
                        continue;
                    }
                }
            }
        };
        frames.push((at, payload));
        (at, next) = (end, Some(ordinal + 1));
    }
}
