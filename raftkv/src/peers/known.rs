//! The last known identity of each other member: how a wiped, cloned or restored node is distinguished from
//! the node that made the promises.
//!
//! Invariants:
//! * A data directory draws a number of its own when it is made ([`Incarnation::directory`]), and counts its starts. Both
//!   come with the first frame of a connection, and the highest that was seen is kept on disk before the connection is used. Only
//!   while the disk takes nothing more it is used at once, and written down as soon as there is room; a restart until then
//!   forgets it.
//! * A member that comes back with another directory has lost its votes and its log; one that counts fewer starts, or the
//!   same start a second time, is a copy. What it says is not listened to, so it votes and acknowledges nothing here.
//!
//! * A vote is for the process that asked for it, and the other one under its name does not count it (`raft::election`).
//!
//! Limits: this check cannot tell two copies apart if they never speak to the same member. It also cannot detect a copy that
//! was started more often than the original. From then on the original is ignored instead of the copy.
//! Reference: KIP-853 of Apache Kafka (directory ids of voters); section 4.4 of the thesis on identities.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

use crate::datadir::{self, DataDirError};
use crate::raft::io::NodeId;
use crate::raft::recovery::{RecoveryStatus, name_is_enough};
use crate::raft::rules::Rules;

/// One start of one data directory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Incarnation {
    /// The random id of the data directory.
    pub directory: String,
    /// How often a node was started on this directory.
    pub boot: u64,
    /// The random id of this start.
    pub start: u64,
    /// Whether the node still has its earlier votes and entries, and so may vote.
    pub standing: RecoveryStatus,
}

/// The members that this node has heard of.
#[derive(Clone, Debug, Default)]
pub struct KnownPeers {
    rules: Rules,
    /// The file that stores the known peers. Tests have none.
    path: Option<PathBuf>,
    /// The last incarnation of each peer. This lock is never held during disk IO.
    known: Arc<Mutex<BTreeMap<NodeId, Incarnation>>>,
    /// Serializes the writes of the file.
    writing: Arc<Mutex<()>>,
}

/// Whether a member is listened to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PeerAdmission {
    /// The peer is accepted, and nothing has to be stored.
    Known,
    /// The peer is accepted once its new incarnation is stored.
    New,
    /// The peer is a wiped, cloned or restored node. Holds the explanation.
    Refused(String),
}

/// Where an incarnation is remembered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum IncarnationStore {
    /// For good.
    OnDisk,
    /// Until this node stops: its disk has no room.
    InMemory,
}

impl KnownPeers {
    /// Reads the peers that are kept in this file.
    pub fn open(rules: &Rules, path: PathBuf) -> Result<Self, DataDirError> {
        let known = match fs::read(&path) {
            Ok(text) => serde_json::from_slice(&text).map_err(|error| DataDirError::Damaged {
                path: path.clone(),
                what: format!("cannot be read ({error})"),
            })?,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => BTreeMap::new(),
            Err(source) => return Err(DataDirError::Io { what: "read", path, source }),
        };
        Ok(Self {
            rules: rules.clone(),
            path: Some(path),
            known: Arc::new(Mutex::new(known)),
            ..Self::default()
        })
    }

    /// Whether `node` in this incarnation is listened to.
    pub(super) fn judge(&self, node: NodeId, now: &Incarnation) -> PeerAdmission {
        if name_is_enough(&self.rules) {
            return PeerAdmission::Known;
        }
        let known = self.lock();
        let Some(before) = known.get(&node) else { return PeerAdmission::New };
        let is_other = before.directory != now.directory;
        if is_other && now.standing == RecoveryStatus::Voter {
            return PeerAdmission::Refused(format!(
                "{node} comes with another data directory than before: it has lost its votes and its log, or another \
                 cluster's node has its address; remove it from the cluster and add a new member under another id"
            ));
        }
        if !is_other && (now.boot, now.start) == (before.boot, before.start) {
            return PeerAdmission::Known;
        }
        if !is_other && now.boot <= before.boot {
            return PeerAdmission::Refused(format!(
                "{node} comes with start {} of its data directory, but start {} was heard before: it runs twice, or on an \
                 older copy; stop the copy, remove {node} from the cluster and add a new member under another id",
                now.boot, before.boot
            ));
        }
        PeerAdmission::New
    }

    /// Stores a new incarnation on disk, and only then in memory. On a full disk it is kept in memory alone.
    /// Blocks for the write.
    pub(super) fn remember(&self, node: NodeId, now: Incarnation) -> Result<IncarnationStore, String> {
        let _writing = self.writing.lock();
        // Another connection may have come first, also that of a copy.
        match self.judge(node, &now) {
            PeerAdmission::New => {}
            PeerAdmission::Known => return Ok(IncarnationStore::OnDisk),
            PeerAdmission::Refused(reason) => return Err(reason),
        }
        let mut known = self.lock().clone();
        known.insert(node, now);
        let kept = match self.write(&known) {
            Ok(()) => IncarnationStore::OnDisk,
            // A node whose disk is full still hears its leader.
            Err(error) if error.is_for_lack_of_room() => IncarnationStore::InMemory,
            Err(error) => return Err(error.to_string()),
        };
        *self.lock() = known;
        Ok(kept)
    }

    /// Writes down all that are known. Blocks for the disk.
    pub(super) fn write_again(&self) -> IncarnationStore {
        let _writing = self.writing.lock();
        let known = self.lock().clone();
        if self.write(&known).is_ok() { IncarnationStore::OnDisk } else { IncarnationStore::InMemory }
    }

    fn write(&self, known: &BTreeMap<NodeId, Incarnation>) -> Result<(), DataDirError> {
        let Some(path) = &self.path else { return Ok(()) };
        datadir::replace_file(path, &serde_json::to_vec(known).expect("a map is always JSON"))
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<NodeId, Incarnation>> {
        self.known.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(directory: &str, boot: u64, start: u64) -> Incarnation {
        Incarnation { directory: directory.into(), boot, start, standing: RecoveryStatus::Voter }
    }

    fn refusal(verdict: PeerAdmission) -> String {
        match verdict {
            PeerAdmission::Refused(reason) => reason,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn wiped_cloned_and_restored_nodes_are_distinguished_from_the_original() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("peers.json");
        let n2 = NodeId(2);
        let open = |rules: &Rules| KnownPeers::open(rules, path.clone()).unwrap();
        let known = open(&Rules::default());
        assert_eq!(known.judge(n2, &at("a", 4, 11)), PeerAdmission::New);
        known.remember(n2, at("a", 4, 11)).unwrap();
        // The following checks hold after a restart of this node too.
        let known = open(&Rules::default());
        assert_eq!(
            known.judge(n2, &at("a", 4, 11)),
            PeerAdmission::Known,
            "another connection of the same start"
        );
        assert_eq!(known.judge(n2, &at("a", 5, 12)), PeerAdmission::New, "an ordinary restart");
        assert!(refusal(known.judge(n2, &at("b", 1, 13))).contains("another data directory"), "wiped");
        assert!(refusal(known.judge(n2, &at("a", 4, 14))).contains("runs twice"), "cloned");
        assert!(refusal(known.judge(n2, &at("a", 3, 15))).contains("older copy"), "restored");
        let learner = Incarnation { standing: RecoveryStatus::Learner, ..at("b", 1, 16) };
        assert_eq!(known.judge(n2, &learner), PeerAdmission::New, "it says that it has lost its promises");
        assert_eq!(known.judge(NodeId(3), &at("c", 1, 17)), PeerAdmission::New);

        // Two copies come at once, and both were new when they were looked at.
        known.remember(n2, at("a", 5, 12)).unwrap();
        assert!(known.remember(n2, at("a", 5, 18)).unwrap_err().contains("runs twice"));
        known.remember(n2, at("a", 5, 12)).unwrap();

        let mut rules = Rules::default();
        rules.set("node_identity", "configured").unwrap();
        assert_eq!(open(&rules).judge(n2, &at("b", 1, 13)), PeerAdmission::Known, "its name is enough");
    }
}
