//! The content of a frame: a sequence of records in postcard encoding.
//!
//! Invariants: the order of the variants is the file format; a new one is added at the end, and raises [`FORMAT`], because an
//! older release cannot read it. In every release the first record of a segment begins with the number 0 and then the
//! format, and lies in the first frame, which is laid out as in `frame`.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::failpoints::{self, Point};
use crate::raft::io::HardState;
use crate::raft::log::{Entry, Position};

/// The version of the format that this code writes and reads.
pub(super) const FORMAT: u32 = 2;

/// One step of the replay.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum WalRecord<'a> {
    /// The first record of a segment.
    Segment(SegmentStart),
    /// Term and vote from here on.
    HardState(HardState),
    /// All entries with an index >= this are gone.
    Truncate(u64),
    /// The next entry.
    Entry(Cow<'a, Entry>),
    /// The node was started for the n-th time.
    Boot(u64),
    /// A snapshot that reaches to here replaces all entries before this record; the log goes on after it.
    Base(Position),
    /// Entries up to here were committed.
    Commit(u64),
}

/// How a segment begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SegmentStart {
    /// [`FORMAT`].
    pub(super) format: u32,
    /// The number in its file name: a renamed file is noticed.
    pub(super) sequence: u64,
    /// Whether older segments are part of the log.
    pub(super) continues: Continuity,
}

/// Whether the replay may begin at a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Continuity {
    /// The log begins here: every older segment is superseded.
    Base,
    /// The log goes on from the segment before.
    Continued,
}

/// The format that the first frame of a segment names, whatever else a newer release has written there.
pub(super) fn format_of(payload: &[u8]) -> Option<u32> {
    /// The number of [`WalRecord::Segment`].
    const SEGMENT: u32 = 0;
    let ((kind, format), _) = postcard::take_from_bytes::<(u32, u32)>(payload).ok()?;
    (kind == SEGMENT).then_some(format)
}

/// Appends a record to a frame's payload.
pub(super) fn encode(record: &WalRecord<'_>, buffer: &mut Vec<u8>) {
    postcard::to_extend(record, buffer).expect("a record always encodes into memory");
}

/// Reads the records of a payload. `None` if they do not fill it exactly.
pub(super) fn decode(payload: &[u8]) -> Option<Vec<WalRecord<'static>>> {
    records(payload).collect()
}

/// Iterates over the records of a payload. Malformed bytes yield one `None` item, which ends the iteration.
pub(super) fn records(mut payload: &[u8]) -> impl Iterator<Item = Option<WalRecord<'static>>> {
    std::iter::from_fn(move || {
        if payload.is_empty() {
            return None;
        }
        let (record, rest) =
            postcard::take_from_bytes(payload).map_or((None, &[][..]), |(r, rest)| (Some(r), rest));
        payload = rest;
        Some(record)
    })
}

/// Hits the failpoints that lie in the middle of a write with this payload.
pub(super) fn hit_points(payload: &[u8]) {
    for record in decode(payload).unwrap_or_default() {
        match record {
            WalRecord::HardState(_) => failpoints::hit(Point::HardStateMidWrite),
            WalRecord::Entry(entry) => failpoints::hit_at(Point::WalMidRecord, || entry.as_ref().into()),
            _ => {}
        }
    }
}
