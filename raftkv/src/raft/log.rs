//! The replicated log in memory: entries without holes, each named by its index and term.
//!
//! Invariant: the entry at position `k` has the index `base.index + 1 + k`. What lies at and before the base is
//! covered by a snapshot; of it only the term at the base is known, and every question about the rest is
//! answered with "not here", never with a guess. The log knows nothing about commitment or durability; who may
//! truncate what is decided by its callers, and under weakened rules that may be a committed entry.
//! Reference: figure 2 and sections 5.3 and 7 of the Raft paper (Ongaro and Ousterhout, 2014, extended version).

use std::fmt;
use std::sync::Arc;

use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::quorum::Configuration;

/// The bytes of a client's command, shared by everything that holds the entry, so that a copy costs no
/// allocation.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct CommandBytes(Arc<[u8]>);

impl CommandBytes {
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl From<Vec<u8>> for CommandBytes {
    fn from(bytes: Vec<u8>) -> Self {
        Self(bytes.into())
    }
}

impl From<&[u8]> for CommandBytes {
    fn from(bytes: &[u8]) -> Self {
        Self(bytes.into())
    }
}

impl fmt::Debug for CommandBytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{}\"", self.0.escape_ascii())
    }
}

impl Serialize for CommandBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for CommandBytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Bytes;
        impl<'de> Visitor<'de> for Bytes {
            type Value = CommandBytes;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("the bytes of a command")
            }
            fn visit_bytes<E: Error>(self, bytes: &[u8]) -> Result<CommandBytes, E> {
                Ok(bytes.into())
            }
            fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<CommandBytes, A::Error> {
                let mut bytes = Vec::new();
                while let Some(byte) = seq.next_element()? {
                    bytes.push(byte);
                }
                Ok(bytes.into())
            }
        }
        deserializer.deserialize_bytes(Bytes)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Payload {
    /// Nothing: the marker of a new leader, or of a read that goes through the log.
    Noop,
    /// A command of a client, opaque to the core.
    Command(CommandBytes),
    /// The members from here on. Boxed: what is rare must not make every entry as large as itself.
    Configuration(Box<Configuration>),
    /// The part of a command that a witness keeps: the hash of its entry.
    Digest(u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The position in the log, from 1.
    pub index: u64,
    /// The term of the leader that created the entry.
    pub term: u64,
    pub payload: Payload,
}

impl Entry {
    /// A fixed 64-bit hash over term, kind and payload, the same on all nodes and in all versions: the trace
    /// compares entries by it. FNV-1a over 64-bit little-endian words, with a final mix because FNV's high
    /// bits spread poorly.
    pub fn hash(&self) -> u64 {
        if let Payload::Digest(hash) = self.payload {
            return hash;
        }
        let mut state = 0xcbf2_9ce4_8422_2325_u64;
        let mut word =
            |value: u64| state = (state ^ value).wrapping_mul(0x0000_0100_0000_01b3).rotate_left(23);
        word(self.term);
        match &self.payload {
            Payload::Noop => word(0),
            Payload::Command(command) => {
                word(1);
                word(command.as_bytes().len() as u64);
                for chunk in command.as_bytes().chunks(8) {
                    let mut bytes = [0; 8];
                    bytes[..chunk.len()].copy_from_slice(chunk);
                    word(u64::from_le_bytes(bytes));
                }
            }
            Payload::Configuration(configuration) => {
                word(2);
                configuration.words(&mut word);
            }
            Payload::Digest(hash) => word(*hash),
        }
        state ^= state >> 32;
        state = state.wrapping_mul(0xd6e8_feb8_6659_fd93);
        state ^ (state >> 32)
    }

    /// About how many bytes the entry takes in a message.
    pub fn size_bytes(&self) -> usize {
        match &self.payload {
            Payload::Noop => 16,
            Payload::Command(command) => 16 + command.as_bytes().len(),
            Payload::Configuration(configuration) => 16 + configuration.size_bytes(),
            Payload::Digest(_) => 24,
        }
    }

    /// Whether the entry's command is gone and only its hash is left.
    pub(super) fn is_digest(&self) -> bool {
        matches!(self.payload, Payload::Digest(_))
    }

    /// This entry without the command in it, if it has one; its hash stays.
    pub(super) fn digest(&self) -> Self {
        let payload = match &self.payload {
            Payload::Command(_) => Payload::Digest(self.hash()),
            kept => kept.clone(),
        };
        Self { payload, ..*self }
    }
}

/// A place in the log: an index, and the term of the entry there. Index 0 is the place before the first entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Position {
    pub index: u64,
    /// The term of the entry at that index.
    pub term: u64,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.index, self.term)
    }
}

/// How much of the log one message may carry.
#[derive(Clone, Copy, Debug)]
pub struct SliceLimit {
    /// At most this many entries.
    pub entries: usize,
    /// No further entry once this many bytes are in; the first entry is always taken, whatever its size.
    pub bytes: usize,
}

/// The log of one node.
#[derive(Clone, Debug, Default)]
pub struct Log {
    base: Position,
    entries: Vec<Entry>,
}

/// Whether a recovered log and a recovered snapshot fit together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fit {
    /// The entries on disk go on after the snapshot, or overlap it.
    Joined,
    /// The entries on disk end before the snapshot or contradict it: the snapshot replaces all of them, and the
    /// disk has yet to be told so.
    Voided,
}

impl Log {
    /// The log as it was recovered from disk, with the place up to which the recovered snapshot reaches (the
    /// default without one). The entries must be contiguous, and none may be missing between the two.
    ///
    /// A snapshot that was received replaces the log in two writes, the file first; where a crash came between
    /// them, this finishes the job.
    pub fn recovered(snapshot: Position, mut entries: Vec<Entry>) -> Result<(Self, Fit), String> {
        let first = entries.first().map_or(snapshot.index + 1, |entry| entry.index);
        for (entry, expected) in entries.iter().zip(first..) {
            if entry.index != expected {
                return Err(format!(
                    "the recovered log has entry {} where entry {expected} belongs",
                    entry.index
                ));
            }
        }
        if first == 0 || first > snapshot.index + 1 {
            return Err(format!(
                "the log begins with entry {first} and the snapshot ends with entry {}. The entries between them are \
                 missing. Restore the directory from a copy, or remove the node from the cluster and add a new \
                 member under another id",
                snapshot.index
            ));
        }
        // Without entries the disk may not know yet where the log goes on. After a snapshot no term is lower: such entries are
        // what is left of a log that it replaced.
        let follows = match entries.first() {
            Some(entry) => entry.term >= snapshot.term,
            None => snapshot.index == 0,
        };
        let there = snapshot.index.checked_sub(first).and_then(|at| entries.get(at as usize));
        match there.map(|entry| entry.term) {
            // Nothing overlaps.
            None if snapshot.index < first && follows => Ok((Self { base: snapshot, entries }, Fit::Joined)),
            Some(term) if term == snapshot.term => {
                // The first entry is given up for the term before the others, unless that is known to be 0.
                let base = if first == 1 {
                    Position::default()
                } else {
                    let given_up = entries.remove(0);
                    Position { index: given_up.index, term: given_up.term }
                };
                Ok((Self { base, entries }, Fit::Joined))
            }
            None | Some(_) => Ok((Self { base: snapshot, entries: Vec::new() }, Fit::Voided)),
        }
    }

    /// The place before the first entry.
    pub fn base(&self) -> Position {
        self.base
    }

    /// The index of the first entry that is kept, or of the next one if there is none.
    pub fn first_index(&self) -> u64 {
        self.base.index + 1
    }

    /// The index of the last entry, that of the base for an empty log.
    pub fn last_index(&self) -> u64 {
        self.base.index + self.entries.len() as u64
    }

    /// The term of the last entry, that of the base for an empty log.
    pub fn last_term(&self) -> u64 {
        self.entries.last().map_or(self.base.term, |entry| entry.term)
    }

    /// The term of the entry at `index`, also at the base; 0 at index 0; `None` where the log has no entry, or
    /// has it no more.
    pub fn term(&self, index: u64) -> Option<u64> {
        if index == self.base.index {
            return Some(self.base.term);
        }
        self.get(index).map(|entry| entry.term)
    }

    pub fn get(&self, index: u64) -> Option<&Entry> {
        let position = index.checked_sub(self.base.index + 1)?;
        self.entries.get(usize::try_from(position).ok()?)
    }

    /// The entries from `from` to `to`, both included, as far as they exist.
    pub fn range(&self, from: u64, to: u64) -> &[Entry] {
        let start = from.max(self.base.index + 1) - self.base.index - 1;
        let end = to.min(self.last_index()).saturating_sub(self.base.index);
        if start >= end { &[] } else { &self.entries[start as usize..end as usize] }
    }

    /// Copies the entries from `from` on, as many as `limit` allows.
    pub fn slice(&self, from: u64, limit: SliceLimit) -> Vec<Entry> {
        let mut bytes = 0;
        let mut taken = Vec::new();
        for entry in self.range(from, self.last_index()).iter().take(limit.entries) {
            bytes += entry.size_bytes();
            if !taken.is_empty() && bytes > limit.bytes {
                break;
            }
            taken.push(entry.clone());
        }
        taken
    }

    /// Adds an entry of `term` at the end.
    pub fn push(&mut self, term: u64, payload: Payload) -> &Entry {
        let index = self.last_index() + 1;
        self.entries.push(Entry { index, term, payload });
        &self.entries[self.entries.len() - 1]
    }

    /// Adds a leader's entries at the end. Their indices must continue the log.
    pub fn extend(&mut self, entries: &[Entry]) {
        if let Some(first) = entries.first() {
            assert_eq!(first.index, self.last_index() + 1, "entries must continue the log");
        }
        self.entries.extend_from_slice(entries);
    }

    /// Removes all entries with an index >= `from`.
    pub fn truncate_from(&mut self, from: u64) {
        let keep = from.saturating_sub(self.base.index + 1);
        self.entries.truncate(usize::try_from(keep).unwrap_or(usize::MAX));
    }

    /// Forgets the entries up to `index`, as far as the log has them; the last of them becomes the base.
    pub fn compact(&mut self, index: u64) {
        let index = index.min(self.last_index());
        if index <= self.base.index {
            return;
        }
        let Some(term) = self.term(index) else { return };
        self.entries.drain(..(index - self.base.index) as usize);
        // A log that was long once does not keep its room.
        self.entries.shrink_to(self.entries.len() * 2);
        self.base = Position { index, term };
    }

    /// Forgets everything; the log goes on after `base`.
    pub fn reset(&mut self, base: Position) {
        *self = Self { base, entries: Vec::new() };
    }

    /// The largest index <= `index` whose term is <= `term`, and that term: where two logs can agree at the
    /// latest. Both sides of a rejected append skip whole terms with it (end of section 5.3 of the paper).
    /// Before the base terms are not known: the search ends there, and what the leader then looks for it does
    /// not find, so that it sends a snapshot.
    pub fn agreement_bound(&self, index: u64, term: u64) -> (u64, u64) {
        let mut at = index.min(self.last_index());
        loop {
            match self.term(at) {
                Some(own) if own > term && at > 0 => at -= 1,
                Some(own) => return (at, own),
                None => return (at, self.base.term.min(term)),
            }
        }
    }
}

/// A log of empty entries with these terms.
#[cfg(test)]
pub(super) fn log_of(terms: &[u64]) -> Log {
    let mut log = Log::default();
    for &term in terms {
        log.push(term, Payload::Noop);
    }
    log
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_and_ranges() {
        let log = log_of(&[1, 1, 4, 6]);
        assert_eq!((log.last_index(), log.last_term()), (4, 6));
        assert_eq!((log.term(0), log.term(3), log.term(5)), (Some(0), Some(4), None));
        assert_eq!(log.range(2, 3).iter().map(|e| e.index).collect::<Vec<_>>(), [2, 3]);
        assert!(log.range(5, 9).is_empty());
        assert!(log.range(3, 2).is_empty());
    }

    #[test]
    fn a_slice_takes_at_least_one_entry_and_honours_both_limits() {
        let mut log = Log::default();
        for _ in 0..5 {
            log.push(1, Payload::Command(vec![7; 100].into()));
        }
        assert_eq!(log.slice(1, SliceLimit { entries: 3, bytes: 10_000 }).len(), 3);
        assert_eq!(log.slice(1, SliceLimit { entries: 9, bytes: 1 }).len(), 1);
        assert_eq!(log.slice(4, SliceLimit { entries: 9, bytes: 10_000 }).len(), 2);
        assert_eq!(log.slice(6, SliceLimit { entries: 9, bytes: 10_000 }).len(), 0);
    }

    #[test]
    fn truncation_and_growth() {
        let mut log = log_of(&[1, 1, 4]);
        log.truncate_from(2);
        assert_eq!(log.last_index(), 1);
        log.truncate_from(7);
        assert_eq!(log.last_index(), 1);
        assert_eq!(log.push(5, Payload::Noop).index, 2);
    }

    #[test]
    fn the_agreement_bound_skips_whole_terms() {
        let log = log_of(&[1, 1, 4, 4, 5, 5, 6]);
        assert_eq!(log.agreement_bound(7, 4), (4, 4));
        assert_eq!(log.agreement_bound(7, 3), (2, 1));
        assert_eq!(log.agreement_bound(9, 6), (7, 6));
        assert_eq!(log.agreement_bound(7, 0), (0, 0));
    }

    #[test]
    fn a_hole_in_a_recovered_log_is_refused() {
        let mut entries = log_of(&[1, 1, 2]).range(1, 3).to_vec();
        let nothing = Position::default();
        assert!(Log::recovered(nothing, entries.clone()).is_ok());
        entries.remove(1);
        assert!(Log::recovered(nothing, entries).unwrap_err().contains("entry 3 where entry 2 belongs"));
    }

    /// Entries `from..` of these terms, after a snapshot.
    fn joined(snapshot: (u64, u64), from: u64, terms: &[u64]) -> Result<(Position, Vec<u64>, Fit), String> {
        let entry = |(index, &term)| Entry { index, term, payload: Payload::Noop };
        let entries = (from..).zip(terms).map(entry).collect();
        let (log, fit) = Log::recovered(Position { index: snapshot.0, term: snapshot.1 }, entries)?;
        Ok((log.base(), log.range(0, u64::MAX).iter().map(|entry| entry.index).collect(), fit))
    }

    #[test]
    fn a_snapshot_and_a_log_are_joined_or_refused() {
        let at = |index, term| Position { index, term };
        assert_eq!(joined((0, 0), 1, &[]), Ok((at(0, 0), vec![], Fit::Joined)));
        assert_eq!(joined((4, 2), 1, &[]), Ok((at(4, 2), vec![], Fit::Voided)), "only a snapshot");
        assert_eq!(joined((4, 2), 5, &[1, 1]), Ok((at(4, 2), vec![], Fit::Voided)), "left of an older log");
        assert_eq!(joined((4, 2), 5, &[2, 3]), Ok((at(4, 2), vec![5, 6], Fit::Joined)), "it follows");
        assert_eq!(
            joined((2, 1), 1, &[1, 1, 2]),
            Ok((at(0, 0), vec![1, 2, 3], Fit::Joined)),
            "the whole log"
        );
        assert_eq!(joined((4, 2), 3, &[1, 2, 2]), Ok((at(3, 1), vec![4, 5], Fit::Joined)), "some is kept");
        assert_eq!(joined((4, 2), 4, &[2]), Ok((at(4, 2), vec![], Fit::Joined)));
        assert_eq!(joined((9, 2), 1, &[1, 1]), Ok((at(9, 2), vec![], Fit::Voided)), "the log is behind");
        assert_eq!(joined((2, 3), 1, &[1, 1, 1]), Ok((at(2, 3), vec![], Fit::Voided)), "it contradicts");
        let message = joined((4, 2), 6, &[2]).unwrap_err();
        assert!(message.contains("begins with entry 6 and the snapshot ends with entry 4"), "{message}");
        assert!(joined((0, 0), 2, &[1]).is_err());
        assert!(joined((0, 0), 0, &[1]).is_err());
    }

    #[test]
    fn what_was_compacted_is_not_there_and_never_out_of_range() {
        let mut log = log_of(&[1, 1, 2, 2, 3]);
        log.compact(3);
        assert_eq!((log.base(), log.first_index(), log.last_index()), (Position { index: 3, term: 2 }, 4, 5));
        assert_eq!((log.term(2), log.term(3), log.term(4)), (None, Some(2), Some(2)));
        assert_eq!((log.get(3), log.range(0, 4).len(), log.range(1, 3).len()), (None, 1, 0));
        assert_eq!(log.slice(1, SliceLimit { entries: 9, bytes: 9_999 }).len(), 2);
        assert_eq!(log.agreement_bound(5, 2), (4, 2));
        assert_eq!(log.agreement_bound(5, 1), (2, 1), "below the base nothing is known");
        assert_eq!(log.agreement_bound(1, 1), (1, 1));
        log.compact(2);
        assert_eq!(log.base().index, 3, "never back");
        log.truncate_from(2);
        assert_eq!((log.last_index(), log.last_term()), (3, 2), "the base stays");
        assert_eq!(log.push(4, Payload::Noop).index, 4);
        log.compact(99);
        assert_eq!((log.base().index, log.last_index()), (4, 4));
        log.reset(Position { index: 20, term: 7 });
        assert_eq!((log.last_index(), log.last_term(), log.push(7, Payload::Noop).index), (20, 7, 21));
    }

    #[test]
    fn the_hash_depends_on_term_kind_and_payload_and_never_changes() {
        let entry = |term, payload| Entry { index: 1, term, payload };
        let noop = entry(1, Payload::Noop);
        let command = entry(1, Payload::Command(b"x=1".as_slice().into()));
        let empty = entry(1, Payload::Command(Vec::new().into()));
        let hashes = [noop.hash(), command.hash(), empty.hash(), entry(2, Payload::Noop).hash()];
        for (position, hash) in hashes.iter().enumerate() {
            assert!(!hashes[..position].contains(hash));
        }
        assert_eq!(Entry { index: 9, ..noop.clone() }.hash(), noop.hash(), "the index is not part of it");
        // Stored traces are judged by later versions: these values are fixed for ever.
        let fixed = ["ece1fb9205ebf287", "16e962760449df5c", "a3b343bacfe4a890", "63787b59f1d5b6b6"];
        assert_eq!(hashes.map(|hash| format!("{hash:016x}")), fixed);
    }

    #[test]
    fn a_command_survives_postcard() {
        let entry = Entry { index: 3, term: 2, payload: Payload::Command(b"\x00\xffx".as_slice().into()) };
        let bytes = postcard::to_vec(&entry).unwrap();
        assert_eq!(postcard::from_bytes::<Entry>(&bytes).unwrap(), entry);
    }
}
