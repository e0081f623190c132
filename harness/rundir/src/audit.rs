//! `audit.json`: keys that were written or deleted once, and what each replica has answered for them after the healing.
//!
//! Invariant: a key whose write or delete was not acknowledged is in the record only if two replicas disagree on it for good.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

pub use cluster::cluster::link_folder;
use serde::{Deserialize, Serialize};
use stores::system::NodeId;
use util::files;

use crate::Nanos;

const FILE: &str = "audit.json";
const FORMAT: u32 = 2;
/// The folder of a run directory with the files that its nodes started from, and the record of the run that left them.
pub const START_FILES: &str = "start-files";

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
    /// Whether the store file says how long a replica may lag. That time is included in `patience_ns`.
    #[serde(default)]
    pub is_lag_limited: bool,
    /// From this time on, a fault may have kept writes from a replica, in a store that has not promised to send them again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub may_miss_writes_from: Option<Nanos>,
    /// How many acknowledged updates no replica of an eventually consistent store had, after a crash that may have taken the only copy.
    #[serde(default)]
    pub lost_in_crashes: u64,
    pub readings: Vec<Reading>,
    /// The digests of the replicas, with writes between one round and the next.
    pub digests: Vec<DigestRound>,
    /// How many of those writes have changed the digest of every replica.
    #[serde(default)]
    pub writes_in_digests: usize,
    /// Why these replicas were not read.
    pub gaps: BTreeMap<NodeId, Gap>,
    /// `None` unless a member was removed for good, and a later write has shown that the removal is committed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removal: Option<Removal>,
    #[serde(default)]
    pub members: Members,
    #[serde(default)]
    pub unknown_outcomes: UnknownOutcomes,
    /// Why no digests were compared, although the store file has `digest`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest_failure: Option<String>,
}

/// The comparison of the keys whose write or delete has an unknown outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnknownOutcomes {
    /// The number of those keys for which at least two replicas have answered.
    pub compared: u64,
    /// The keys on which two replicas disagree. [`AuditRecord::keys`] has them in the state that the reference shows.
    pub disputes: BTreeMap<u64, Dispute>,
    /// The replicas that have not answered for all of those keys, or whose different answers may be due to a lag.
    pub undecided: BTreeSet<NodeId>,
}

/// A call of unknown outcome, and the last answer of the replica with which another one is compared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Dispute {
    pub change: Change,
    pub reference: NodeId,
    pub read: KeyRead,
}

/// The members as the leader and the replicas that have all audited keys list them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Members {
    /// The running nodes that no fault has removed, or whose return a leader has confirmed.
    pub expected: Vec<NodeId>,
    /// How long a difference must last to be wrong.
    pub patience_ns: Nanos,
    pub lists: BTreeMap<NodeId, MemberList>,
    /// The replicas that gave no list after a change of the members, although another node did.
    pub silent: Vec<NodeId>,
}

/// A committed removal of a member, and whether the replicas that have all audited keys still know of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Removal {
    pub node: NodeId,
    /// When it was asked for, and when a leader had listed the members without the node.
    pub start: Nanos,
    pub end: Nanos,
    /// How long a list with the node must last to be wrong.
    pub patience_ns: Nanos,
    pub lists: BTreeMap<NodeId, MemberList>,
}

/// The last answer of a node to `membership`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberList {
    pub voters: Vec<NodeId>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub learners: Vec<NodeId>,
    pub is_leader: bool,
    /// When the node first gave this answer in this role, and when it was last asked.
    pub since: Nanos,
    pub until: Nanos,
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
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reading {
    /// `None` if nobody knows whose state has answered.
    pub replica: Option<Replica>,
    /// When the first pass over the keys ended. Later reads are of keys that were wrong. Format 1 has those of newer keys too.
    pub first_pass_end: Nanos,
    /// The reads that were answered. Those of one key are in order.
    pub reads: Vec<KeyRead>,
    /// If `reads` are local ones: the ordinary reads of wrong keys through the same node. They give a read repair its chance.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ordinary_reads: Vec<KeyRead>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub neighbours: Vec<Neighbour>,
    /// The wrong keys that got a second value, each with the time at which the first of those writes began.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub rewrites: BTreeMap<u64, Nanos>,
}

/// A key that was written after the first pass, and whose name sorts right next to that of a wrong key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Neighbour {
    pub of: u64,
    pub side: Side,
    /// No other key has this number.
    pub number: u64,
    /// When its write was acknowledged.
    pub written: Nanos,
    /// When the last read began that did not find it.
    pub missed: Option<Nanos>,
    /// When the first read ended that found it.
    pub shown: Option<Nanos>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Side {
    Before,
    After,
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
    /// The value with which the key was created.
    ItsValue,
    /// The value of a rewrite. It hides whether the replica ever had the state before it.
    SecondValue,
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
    Proxy,
    Down,
    NoAnswer,
    Lags,
    AwaitsRepair,
    AfterViolation,
    NoDigest,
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
            Self::Proxy => "it is a proxy",
            Self::Down => "it was down, or no member",
            Self::NoAnswer => "it did not answer all reads",
            Self::NoDigest => "`client.digest` failed",
            Self::Lags => {
                "it did not catch up in time; `catch-up` in the store file would make that a violation"
            }
            Self::AwaitsRepair => {
                "it lacks writes from the time of the faults; `catch-up` in the store file would say by when it must have them"
            }
            Self::AfterViolation => "the audit ended at its first violation",
        }
    }
}

impl KnownKey {
    pub fn is_inherited(self) -> bool {
        self.end == 0
    }
}

impl Side {
    /// The name of the neighbour with this number. No key of [`key_name`] sorts between it and `key`.
    pub fn name(self, key: u64, number: u64) -> String {
        let name = key_name(key);
        let stem = &name[..name.len() - 1];
        match (self, key % 10) {
            (Self::After, _) => format!("{name}-{number}"),
            (Self::Before, 0) => format!("{stem}-{number}"),
            (Self::Before, digit) => format!("{stem}{}z{number}", digit - 1),
        }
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

/// The value with which a key is created. No two keys have the same.
pub fn value_of(key: u64) -> i64 {
    const FIRST: i64 = 700_000_000;
    FIRST.saturating_add_unsigned(key)
}

/// The value of a rewrite.
pub fn second_value_of(key: u64) -> i64 {
    value_of(key).saturating_add(100_000_000)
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
        let reads = reads.filter(|read| !self.unknown_outcomes.disputes.contains_key(&read.key));
        let right = reads.filter(|read| self.is_right(read) && !self.is_rewritten(read.key));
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
        let text = serde_json::to_string(self)?;
        files::replace(&folder.join(FILE), stores::secrets::of_process().mask_json(&text).as_bytes())
    }

    /// Whether a read has shown the final state of its key.
    pub fn is_right(&self, read: &KeyRead) -> bool {
        let change = self.keys.get(&read.key).map(|known| known.change);
        matches!(
            (change, &read.found),
            (Some(Change::Write), Found::ItsValue) | (Some(Change::Delete), Found::Nothing)
        )
    }

    pub fn is_rewritten(&self, key: u64) -> bool {
        self.readings.iter().any(|reading| reading.rewrites.contains_key(&key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_key_sorts_between_a_key_and_its_neighbours() {
        let mut names: Vec<String> = (0..1200).map(key_name).collect();
        names.sort();
        for key in 0..1200 {
            let place = |name: String| names.partition_point(|other| *other < name);
            let own = place(key_name(key));
            assert_eq!([Side::Before, Side::After].map(|side| place(side.name(key, 4321))), [own, own + 1]);
        }
    }

    #[test]
    fn a_later_run_inherits_the_keys_that_were_read_and_the_faults_that_may_have_left_damage() {
        let class = |id: &str| BTreeMap::from([(id.to_owned(), String::new())]);
        let known = |change| KnownKey { change, start: 1, end: 2, node: None };
        let read = |key, found| KeyRead { key, start: 50, end: 51, found };
        let reads = vec![read(1, Found::ItsValue), read(2, Found::Nothing), read(4, Found::ItsValue)];
        let mut earlier = AuditRecord {
            earlier_faults: class("clock"),
            keys: (1..)
                .zip([Change::Write, Change::Delete, Change::Write, Change::Write].map(known))
                .collect(),
            readings: vec![Reading { reads, rewrites: [(4, 200)].into(), ..Reading::default() }],
            ..AuditRecord::new(3)
        };
        let later = earlier.for_saved_files(class("kill")).inherited();
        assert!(later.keys.keys().eq(&[1, 2]) && later.keys.values().all(|known| known.is_inherited()));
        assert_eq!((later.earlier_runs, later.earlier_faults), (1, class("kill")));
        earlier.gaps.insert(NodeId(3), Gap::NeverLed);
        assert!(earlier.for_saved_files(class("kill")).earlier_faults.keys().eq(["clock", "kill"]));
    }
}
