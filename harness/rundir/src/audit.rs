//! `audit.json`: keys that were written or deleted once, and what each replica has answered for them after the healing.
//!
//! The rules that tell a loss from a lag are here too, because the recording process asks again until they decide.
//! Invariant: a key whose write or delete was not acknowledged is not in the record, so no unknown outcome is ever judged.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

pub use cluster::cluster::link_folder;
use serde::{Deserialize, Serialize};
use stores::system::NodeId;
use util::files;

use crate::Nanos;

const FILE: &str = "audit.json";
const FORMAT: u32 = 1;
/// The folder of a run directory with the files that its nodes started from, and the record of the run that left them.
pub const START_FILES: &str = "start-files";
/// A replica does not lag once it has shown this many newer writes. One is too few, because a store may replicate its keys in
/// several groups.
pub const NEWER_KEYS: usize = 20;
/// Digests differ for good after this many rounds. The first one only shows that the later ones have changed.
pub const DIGEST_ROUNDS: usize = 3;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditRecord {
    pub format: u32,
    pub nodes: u16,
    /// How many runs the cluster had lived through before this one.
    pub earlier_runs: u64,
    /// The classes of the faults of those runs that may have left damage in the files, each with a phrase for people.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub earlier_faults: BTreeMap<String, String>,
    /// The keys whose state is certain, by their numbers.
    pub keys: BTreeMap<u64, KnownKey>,
    /// No key from this number on has ever been written.
    pub next_key: u64,
    /// How many keys were known before the first fault.
    pub keys_at_start: u64,
    /// How long a wrong answer must last.
    pub patience_ns: Nanos,
    pub readings: Vec<Reading>,
    /// The digests of the replicas, with a write between one round and the next.
    pub digests: Vec<DigestRound>,
    /// Why these replicas were not read.
    pub gaps: BTreeMap<NodeId, Gap>,
}

/// The acknowledged call that gave a key its final state. Both times are 0 if an earlier run made it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownKey {
    pub change: Change,
    pub start: Nanos,
    pub end: Nanos,
    /// The node that acknowledged it, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Change {
    Write,
    Delete,
}

/// The answers of one replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading {
    /// `None` if nobody knows whose state has answered.
    pub replica: Option<Replica>,
    /// When the first pass over the keys ended. Later reads are of keys that were wrong, and of newer keys.
    pub first_pass_end: Nanos,
    /// The reads that were answered. Those of one key are in order.
    pub reads: Vec<KeyRead>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replica {
    pub node: NodeId,
    pub method: ReadMethod,
}

/// How the state of a replica was seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReadMethod {
    LocalRead,
    Digest,
    AsLeader,
    OnlyNode,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRead {
    pub key: u64,
    pub start: Nanos,
    pub end: Nanos,
    pub found: Found,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Found {
    Nothing,
    /// The one value that was ever written to the key.
    ItsValue,
    Other(String),
}

/// A time in which every replica answered with the same digest as before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DigestRound {
    pub start: Nanos,
    pub end: Nanos,
    pub digests: BTreeMap<NodeId, String>,
}

/// Why a replica was not audited.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Gap {
    LeaderUnknown,
    NeverLed,
    Sharded,
    NotCalled,
    Down,
    NoAnswer,
    Lags,
    AfterViolation,
}

/// A wrong answer that no lag explains.
#[derive(Clone, Copy, Debug)]
pub struct LastingError<'r> {
    pub key: KnownKey,
    pub first: &'r KeyRead,
    pub last: &'r KeyRead,
}

impl ReadMethod {
    /// The words after "was read".
    pub fn text(self) -> &'static str {
        match self {
            Self::LocalRead => "by local reads",
            Self::Digest => "by its digest",
            Self::AsLeader => "as the leader",
            Self::OnlyNode => "as the only node",
        }
    }
}

impl Gap {
    /// A clause about one replica, with the key that would help.
    pub fn text(self) -> &'static str {
        match self {
            Self::LeaderUnknown => "the store file has neither `client.local-read` nor `leader`",
            Self::NeverLed => "it did not become the leader; `client.local-read` would read it without that",
            Self::Sharded => "it holds only a shard of the keys",
            Self::NotCalled => "clients do not call its role",
            Self::Down => "it was down, or no member",
            Self::NoAnswer => "it did not answer all reads",
            Self::Lags => "it did not catch up in time",
            Self::AfterViolation => "the audit ended at its first violation",
        }
    }
}

impl KnownKey {
    pub fn is_inherited(self) -> bool {
        self.end == 0
    }
}

impl DigestRound {
    pub fn agrees(&self) -> bool {
        self.digests.values().min() == self.digests.values().max()
    }
}

/// The name of a key in the store.
pub fn key_name(key: u64) -> String {
    format!("audit-{key}")
}

/// The one value of a key. No two keys have the same.
pub fn value_of(key: u64) -> i64 {
    const FIRST: i64 = 700_000_000;
    FIRST.saturating_add_unsigned(key)
}

impl AuditRecord {
    pub fn new(nodes: u16) -> Self {
        Self { format: FORMAT, nodes, ..Self::default() }
    }

    /// The record that is saved with the files of this run, which had faults of these classes. It has only the keys that were read,
    /// because this run may have lost any other key unnoticed.
    pub fn for_saved_files(&self, mut faults: BTreeMap<String, String>) -> Self {
        // A replica that was not read may still carry older damage.
        if !self.gaps.is_empty() {
            faults.extend(self.earlier_faults.clone());
        }
        let reads = self.readings.iter().flat_map(|reading| &reading.reads);
        let right = reads.filter(|read| self.is_right(read));
        Self {
            earlier_runs: self.earlier_runs,
            earlier_faults: faults,
            keys: right.filter_map(|read| Some((read.key, *self.keys.get(&read.key)?))).collect(),
            next_key: self.next_key,
            ..Self::new(self.nodes)
        }
    }

    /// The record with which a run begins that starts from the files of this one.
    pub fn inherited(self) -> Self {
        let keys = self.keys.into_iter().map(|(key, known)| (key, KnownKey { start: 0, end: 0, ..known }));
        Self {
            earlier_runs: self.earlier_runs.saturating_add(1),
            earlier_faults: self.earlier_faults,
            keys: keys.collect(),
            next_key: self.next_key,
            ..Self::new(self.nodes)
        }
    }

    /// Reads the record in a run directory, or in a folder of saved files. The error names the file.
    pub fn read(folder: &Path) -> io::Result<Self> {
        let path = folder.join(FILE);
        let record: Self = crate::layout::parse_file(&path)?;
        if record.format > FORMAT {
            let why = format!("it has format {}; use the release that wrote it", record.format);
            return Err(files::named(&path, io::Error::new(io::ErrorKind::Unsupported, why)));
        }
        Ok(record)
    }

    pub fn write(&self, folder: &Path) -> io::Result<()> {
        files::replace(&folder.join(FILE), &serde_json::to_vec(self)?)
    }

    /// Whether a read has shown the final state of its key.
    pub fn is_right(&self, read: &KeyRead) -> bool {
        let change = self.keys.get(&read.key).map(|known| known.change);
        matches!(
            (change, &read.found),
            (Some(Change::Write), Found::ItsValue) | (Some(Change::Delete), Found::Nothing)
        )
    }

    /// The keys of the first pass that the replica has not answered rightly at any time. The newest come first, so that a
    /// violation names an inherited key only if this run has lost none of its own.
    pub fn wrong_keys(&self, reading: &Reading) -> Vec<u64> {
        let is_old = |key: &u64| self.keys.get(key).is_some_and(|known| known.end <= reading.first_pass_end);
        let mut wrong: BTreeSet<u64> = reading.reads.iter().map(|read| read.key).filter(is_old).collect();
        for read in reading.reads.iter().filter(|read| self.is_right(read)) {
            wrong.remove(&read.key);
        }
        wrong.into_iter().rev().collect()
    }

    /// The first [`NEWER_KEYS`] keys that were written after the first pass, each with the time at which the replica showed it.
    pub fn newer_keys(&self, reading: &Reading) -> Vec<(u64, Option<Nanos>)> {
        let shown = |key| reading.reads.iter().find(|read| read.key == key && self.is_right(read));
        let newer = self.keys.iter().filter(|(_, known)| known.start > reading.first_pass_end);
        newer.take(NEWER_KEYS).map(|(key, _)| (*key, shown(*key).map(|read| read.end))).collect()
    }

    /// A key that was still wrong after the patience was over, and after the replica had shown all newer keys.
    pub fn lasting_error<'r>(&self, reading: &'r Reading) -> Option<LastingError<'r>> {
        let shown: Vec<Nanos> = self.newer_keys(reading).into_iter().filter_map(|(_, at)| at).collect();
        if shown.len() < NEWER_KEYS {
            return None;
        }
        let from =
            shown.into_iter().fold(reading.first_pass_end.saturating_add(self.patience_ns), Nanos::max);
        self.wrong_keys(reading).into_iter().find_map(|key| {
            let mut reads = reading.reads.iter().filter(|read| read.key == key);
            let first = reads.next()?;
            let last = reads.next_back().filter(|last| last.start >= from)?;
            Some(LastingError { key: *self.keys.get(&key)?, first, last })
        })
    }

    /// The last round, if the digests differ although every replica follows each write, and then rests.
    pub fn lasting_digest_difference(&self) -> Option<&DigestRound> {
        let rounds: &[DigestRound; DIGEST_ROUNDS] = self.digests.last_chunk()?;
        let is_proof = |pair: &[DigestRound]| {
            let (before, round) = (&pair[0], &pair[1]);
            let all_follow = round.digests.iter().all(|(node, own)| before.digests.get(node) != Some(own));
            all_follow && !round.agrees() && round.end.saturating_sub(round.start) >= self.patience_ns
        };
        if rounds.windows(2).all(is_proof) { rounds.last() } else { None }
    }

    pub fn has_violation(&self) -> bool {
        self.lasting_digest_difference().is_some()
            || self.readings.iter().any(|reading| self.lasting_error(reading).is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Nanos = 1000;
    const NEWER: std::ops::Range<u64> = 10..10 + NEWER_KEYS as u64;

    /// Key 1 was written and key 2 deleted before the first pass, which ended at 100. The newer keys came after it.
    fn record() -> AuditRecord {
        let known = |change, start| KnownKey { change, start, end: start + 1, node: None };
        let mut record = AuditRecord { patience_ns: PATIENCE, ..AuditRecord::new(3) };
        record.keys.extend([(1, known(Change::Write, 1)), (2, known(Change::Delete, 5))]);
        record.keys.extend(NEWER.map(|key| (key, known(Change::Write, 200))));
        record
    }

    fn read(key: u64, start: Nanos, found: Found) -> KeyRead {
        KeyRead { key, start, end: start + 1, found }
    }

    /// The key of the lasting error of a replica that shows all newer keys at this time, apart from those in `reads`.
    fn error(reads: &[KeyRead], shown_at: Nanos) -> Option<u64> {
        let newer = NEWER.filter(|key| reads.iter().all(|read| read.key != *key));
        let newer = newer.map(|key| read(key, shown_at, Found::ItsValue));
        let reads = reads.iter().cloned().chain(newer).collect();
        let reading = Reading { replica: None, first_pass_end: 100, reads };
        record().lasting_error(&reading).map(|error| error.last.key)
    }

    #[test]
    fn a_missing_key_a_deleted_key_and_a_foreign_value_are_errors() {
        for (key, found) in [(1, Found::Nothing), (2, Found::ItsValue), (1, Found::Other("7".to_owned()))] {
            assert_eq!(error(&[read(key, 50, found.clone()), read(key, 1100, found)], 300), Some(key));
        }
    }

    #[test]
    fn a_lag_is_no_error() {
        let missing = |at| read(1, at, Found::Nothing);
        assert_eq!(error(&[missing(50), missing(1099)], 300), None, "the patience is not over");
        assert_eq!(error(&[missing(50), missing(5000)], 5001), None, "it caught up after the last read");
        assert_eq!(error(&[missing(50), missing(5000), read(1, 6000, Found::ItsValue)], 300), None);
        let group_lags =
            [missing(50), missing(5000), read(17, 300, Found::Nothing), read(17, 5000, Found::Nothing)];
        assert_eq!(error(&group_lags, 300), None);
    }

    #[test]
    fn a_key_of_unknown_outcome_may_have_any_state() {
        for found in [Found::Nothing, Found::ItsValue] {
            assert_eq!(error(&[read(3, 50, found.clone()), read(3, 5000, found)], 300), None);
        }
    }

    #[test]
    fn a_later_run_inherits_the_keys_that_were_read_and_the_faults_that_may_have_left_damage() {
        let class = |id: &str| BTreeMap::from([(id.to_owned(), String::new())]);
        let reads = vec![read(1, 50, Found::ItsValue), read(2, 50, Found::Nothing)];
        let mut earlier = AuditRecord {
            earlier_faults: class("clock"),
            readings: vec![Reading { replica: None, first_pass_end: 100, reads }],
            ..record()
        };
        let later = earlier.for_saved_files(class("kill")).inherited();
        assert!(later.keys.keys().eq(&[1, 2]) && later.keys.values().all(|known| known.is_inherited()));
        assert_eq!((later.earlier_runs, later.earlier_faults), (1, class("kill")));
        earlier.gaps.insert(NodeId(3), Gap::NeverLed);
        assert!(earlier.for_saved_files(class("kill")).earlier_faults.keys().eq(["clock", "kill"]));
    }

    #[test]
    fn digests_differ_only_if_every_replica_follows_the_writes_and_rests() {
        let differ = |rounds: [[&str; 2]; 3], lasts| {
            let round = |pair: [&str; 2]| DigestRound {
                start: 0,
                end: lasts,
                digests: (1..).map(NodeId).zip(pair.map(str::to_owned)).collect(),
            };
            AuditRecord { digests: rounds.map(round).into(), ..record() }.has_violation()
        };
        assert!(differ([["a", "x"], ["b", "y"], ["c", "z"]], PATIENCE));
        assert!(!differ([["a", "x"], ["b", "y"], ["c", "z"]], PATIENCE - 1));
        assert!(!differ([["a", "x"], ["b", "y"], ["c", "y"]], PATIENCE));
        assert!(!differ([["a", "x"], ["b", "y"], ["c", "c"]], PATIENCE));
    }
}
