//! The data directory: whose it is, and who holds it.
//!
//! Invariants: at most one process works in a directory (`flock` on the directory itself, which the kernel drops with the
//! process, however it exits); and a directory is only ever used by the node and the cluster that it was made for, so that a
//! node started on a foreign directory does not vote with somebody else's past.

use std::fs::{self, File, TryLockError};
use std::io::Write;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::raft::io::NodeId;
use crate::raft::recovery::RecoveryStatus;
use crate::raft::rules::{OnEmptyDir, Rules};
use crate::versions::{self, Newer, RELEASE};

/// The file that says whose the directory is.
pub(crate) const IDENTITY: &str = "identity.json";
/// The directory of the log.
const WAL: &str = "wal";
/// The file that remembers the other members.
const PEERS: &str = "peers.json";
/// The directory of snapshots.
const SNAPSHOTS: &str = "snapshots";
/// The directory of a persistent state machine.
const STATE: &str = "state";
/// The version of the layout, and of every file in it that has none of its own.
const FORMAT: u32 = 1;

/// Why a data directory cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DataDirError {
    /// The operating system refused.
    #[error("cannot {what} {}: {source}", .path.display())]
    Io { what: &'static str, path: PathBuf, source: std::io::Error },
    /// Another process has locked the directory.
    #[error("{} is in use: its node is running; stop it first", .0.display())]
    InUse(PathBuf),
    /// The directory was made for another node or cluster.
    #[error(
        "{} belongs to {found}, not to {wanted}: give this node its own directory, or an empty one", .path.display()
    )]
    Foreign {
        path: PathBuf,
        /// The owner that the directory names.
        found: Identity,
        /// The identity of the node that wants to open the directory.
        wanted: Identity,
    },
    /// The directory is empty, and `--bootstrap` was not given.
    #[error(
        "{} holds no data. If this is the first start of a new cluster, start every node once with --bootstrap. If {node} \
         has run before, its disk was lost: it must not vote under its old name; remove it from the cluster and add a new \
         member under another id", .path.display()
    )]
    Empty {
        path: PathBuf,
        /// The node that wants to open the directory.
        node: NodeId,
    },
    /// A newer release has written the directory.
    #[error("{}: {newer}", .path.display())]
    Newer { path: PathBuf, newer: Newer },
    /// A file that identifies the node or its peers is missing or cannot be read.
    #[error(
        "{} {what}; restore the directory from a copy, or remove the node from the cluster and add a new member under another \
         id", .path.display()
    )]
    Damaged { path: PathBuf, what: String },
}

impl DataDirError {
    /// Whether nothing is wrong but that the disk takes no more.
    pub(crate) fn is_for_lack_of_room(&self) -> bool {
        let Self::Io { source, .. } = self else { return false };
        matches!(source.raw_os_error(), Some(libc::ENOSPC | libc::EDQUOT | libc::EROFS))
    }
}

/// The node and the cluster that a data directory belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The version of the layout.
    pub format: u32,
    pub node: NodeId,
    pub cluster: String,
}

impl Identity {
    /// The identity of a node of a cluster, in the layout that this program writes.
    pub fn new(node: NodeId, cluster: &str) -> Self {
        Self { format: FORMAT, node, cluster: cluster.to_owned() }
    }
}

impl std::fmt::Display for Identity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "n{} of cluster `{}` (layout {})", self.node.0, self.cluster, self.format)
    }
}

/// Whether two cluster names are equal, or the rule `cluster_id_check` is off.
pub fn same_cluster(rules: &Rules, one: &str, other: &str) -> bool {
    // Correct rule: messages are between the members of one cluster. Terms and indices of another one mean nothing here,
    // and a quorum counted across both is none.
    one == other || !rules.storage.cluster_id_check
}

/// Whether the operator says that there can be no data yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FirstStart {
    /// `--bootstrap` was given.
    Announced,
    NotAnnounced,
}

/// The content of `identity.json`. Release 0.1.0 knows the first three parts. It drops the others when it is started in this directory.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct IdentityFile {
    #[serde(flatten)]
    identity: Identity,
    /// The random id that the directory got when it was created.
    #[serde(default = "drawn")]
    directory: String,
    #[serde(default)]
    standing: RecoveryStatus,
    /// The latest release that has worked here.
    #[serde(default)]
    release: String,
    /// Whether a log was created here, so that a missing log means lost data.
    #[serde(default)]
    has_log: bool,
}

/// The fields that every release finds in the file, even if newer releases add others.
#[derive(Deserialize)]
struct FormatFields {
    format: u32,
    release: Option<String>,
}

/// A new random id for a directory.
fn drawn() -> String {
    use std::hash::{BuildHasher, RandomState};
    // Each state is keyed by the system's random numbers.
    format!("{:016x}{:016x}", RandomState::new().hash_one(1), RandomState::new().hash_one(2))
}

/// A data directory that this process holds.
#[derive(Debug)]
pub struct DataDir {
    path: PathBuf,
    /// The content of `identity.json`; `None` if the directory was only locked.
    identity_file: Option<IdentityFile>,
    /// Holds the lock.
    lock: File,
}

impl Drop for DataDir {
    fn drop(&mut self) {
        // To close the file is not enough. If another thread is starting a program, that child has a copy of the descriptor
        // until its `exec`, and the copy keeps the lock (flock(2)). After an error, the close still ends the lock.
        let _ = self.lock.unlock();
    }
}

impl DataDir {
    /// Takes the directory for `identity` under the correct rules, creating it if it does not exist.
    pub fn open(path: &Path, identity: &Identity) -> Result<Self, DataDirError> {
        Self::open_under(&Rules::default(), path, identity, FirstStart::Announced)
    }

    /// Takes the directory for `identity`; makes it, if it is empty and may be.
    pub fn open_under(
        rules: &Rules,
        path: &Path,
        identity: &Identity,
        first_start: FirstStart,
    ) -> Result<Self, DataDirError> {
        if !path.exists() {
            fs::create_dir_all(path).map_err(io("create", path))?;
            if let Some(parent) = path.parent().filter(|parent| !parent.as_os_str().is_empty()) {
                sync_directory(parent)?;
            }
        }
        let mut this = Self::lock(path)?;
        let found = this.read_identity()?;
        let is_new = found.is_none();
        let mut identity_file = match found {
            Some(identity_file) => identity_file,
            None if this.wal().exists() => {
                let what = format!("holds a log but no {IDENTITY}");
                return Err(DataDirError::Damaged { path: path.into(), what });
            }
            None => {
                let standing = Self::status_when_empty(rules, path, identity.node, first_start)?;
                let directory = drawn();
                let release = RELEASE.to_owned();
                IdentityFile { identity: identity.clone(), directory, standing, release, has_log: false }
            }
        };
        let found = &identity_file.identity;
        let wanted = identity;
        if found.node != wanted.node || !same_cluster(rules, &found.cluster, &wanted.cluster) {
            return Err(DataDirError::Foreign {
                path: path.into(),
                found: identity_file.identity,
                wanted: wanted.clone(),
            });
        }
        if versions::is_later(RELEASE, &identity_file.release) {
            RELEASE.clone_into(&mut identity_file.release);
        }
        this.identity_file = Some(identity_file);
        match this.write_identity() {
            // Additions to the file can wait for the next start. The owner of a new directory must be written now.
            Err(error) if !is_new && error.is_for_lack_of_room() => tracing::warn!("{error}"),
            written => written?,
        }
        Ok(this)
    }

    /// Records in `identity.json` that the log exists, so that a later start notices its loss.
    pub(crate) fn log_was_begun(&mut self) -> Result<(), DataDirError> {
        match &mut self.identity_file {
            Some(identity_file) if !identity_file.has_log => identity_file.has_log = true,
            _ => return Ok(()),
        }
        match self.write_identity() {
            Err(error) if error.is_for_lack_of_room() => tracing::warn!("{error}"),
            written => written?,
        }
        Ok(())
    }

    /// Whether there has to be a log.
    pub(crate) fn has_log(&self) -> bool {
        self.identity_file.as_ref().is_some_and(|identity_file| identity_file.has_log)
    }

    /// Writes the file, unless it says the same already.
    fn write_identity(&self) -> Result<(), DataDirError> {
        let path = self.path.join(IDENTITY);
        let text = serde_json::to_vec(&self.identity_file).expect("an identity is always JSON");
        // Also where a number was drawn just now for a directory that had none.
        if fs::read(&path).ok().as_deref() == Some(&text) { Ok(()) } else { replace_file(&path, &text) }
    }

    /// How a node with an empty directory takes part.
    fn status_when_empty(
        rules: &Rules,
        path: &Path,
        node: NodeId,
        first_start: FirstStart,
    ) -> Result<RecoveryStatus, DataDirError> {
        if first_start == FirstStart::Announced {
            return Ok(RecoveryStatus::Voter);
        }
        // Correct rule: what a member promised binds it for ever; "a server that loses any of its persistent state cannot
        // safely rejoin the cluster with its prior identity" (thesis, section 11.7.3).
        match rules.storage.on_empty_dir {
            OnEmptyDir::JoinAsVoter => Ok(RecoveryStatus::Voter),
            OnEmptyDir::Refuse => Err(DataDirError::Empty { path: path.into(), node }),
            OnEmptyDir::RejoinAsLearner => Ok(RecoveryStatus::Learner),
        }
    }

    /// The random id that the directory got when it was created.
    pub fn directory(&self) -> &str {
        self.identity_file.as_ref().map_or("", |identity_file| &identity_file.directory)
    }

    /// Whether its node may vote.
    pub fn standing(&self) -> RecoveryStatus {
        self.identity_file.as_ref().map(|identity_file| identity_file.standing).unwrap_or_default()
    }

    /// Where the other members are remembered.
    pub fn known_peers(&self) -> PathBuf {
        self.path.join(PEERS)
    }

    /// Takes the existing directory of a stopped node, whosever it is.
    pub fn open_stopped(path: &Path) -> Result<(Self, Identity), DataDirError> {
        let mut this = Self::lock(path)?;
        let identity_file = this.read_identity()?.ok_or_else(|| DataDirError::Damaged {
            path: path.into(),
            what: format!("is not the data directory of a node: it has no {IDENTITY}"),
        })?;
        let identity = identity_file.identity.clone();
        this.identity_file = Some(identity_file);
        Ok((this, identity))
    }

    /// Where the log lies.
    pub fn wal(&self) -> PathBuf {
        self.path.join(WAL)
    }

    /// Where the snapshots lie.
    pub fn snapshots(&self) -> PathBuf {
        self.path.join(SNAPSHOTS)
    }

    /// Where a state machine is kept that outlives its process.
    pub fn state(&self) -> PathBuf {
        self.path.join(STATE)
    }

    /// Takes the existing directory, whatever is in it.
    pub(crate) fn lock(path: &Path) -> Result<Self, DataDirError> {
        let lock = File::open(path).map_err(io("open", path))?;
        match lock.try_lock() {
            Ok(()) => Ok(Self { path: path.into(), identity_file: None, lock }),
            Err(TryLockError::WouldBlock) => Err(DataDirError::InUse(path.into())),
            Err(TryLockError::Error(source)) => Err(io("lock", path)(source)),
        }
    }

    fn read_identity(&self) -> Result<Option<IdentityFile>, DataDirError> {
        let path = self.path.join(IDENTITY);
        let text = match fs::read(&path) {
            Ok(text) => text,
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(e) => return Err(io("read", &path)(e)),
        };
        let damaged = |e: serde_json::Error| DataDirError::Damaged {
            path: self.path.clone(),
            what: format!("has an {IDENTITY} that cannot be read ({e})"),
        };
        let head: FormatFields = serde_json::from_slice(&text).map_err(damaged)?;
        if head.format > FORMAT {
            let found = head.format;
            let release = head.release;
            let newer = Newer { what: "the data directory", found, known: FORMAT, release };
            return Err(DataDirError::Newer { path: self.path.clone(), newer });
        }
        if head.format < FORMAT {
            let what = format!("has an {IDENTITY} of format {}, which no release has written", head.format);
            return Err(DataDirError::Damaged { path: self.path.clone(), what });
        }
        serde_json::from_slice(&text).map(Some).map_err(damaged)
    }
}

/// Temporary file, fsync, rename, fsync of the directory: after a crash the file holds the old contents or the new ones.
pub fn replace_file(path: &Path, contents: &[u8]) -> Result<(), DataDirError> {
    let temporary = path.with_extension("tmp");
    let write = |path: &Path| {
        let mut file = File::create(path)?;
        file.write_all(contents)?;
        file.sync_all()
    };
    write(&temporary).map_err(|error| {
        // On a full disk the half of a file would only be in the way.
        let _ = fs::remove_file(&temporary);
        io("write", &temporary)(error)
    })?;
    fs::rename(&temporary, path).map_err(io("rename", &temporary))?;
    sync_directory(path.parent().unwrap_or(Path::new(".")))
}

fn sync_directory(path: &Path) -> Result<(), DataDirError> {
    File::open(path).and_then(|file| file.sync_all()).map_err(io("sync the directory", path))
}

fn io<'a>(what: &'static str, path: &'a Path) -> impl FnOnce(std::io::Error) -> DataDirError + 'a {
    move |source| DataDirError::Io { what, path: path.into(), source }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_of_the_descriptor_does_not_keep_the_lock() {
        let dir = tempfile::tempdir().unwrap();
        let held = DataDir::lock(dir.path()).unwrap();
        let _as_in_a_forked_child = held.lock.try_clone().unwrap();
        drop(held);
        DataDir::lock(dir.path()).unwrap();
    }

    #[test]
    fn a_directory_belongs_to_one_node_and_one_process() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a/b");
        let mine = Identity::new(NodeId(1), "c");
        let other = Identity::new(NodeId(2), "c");
        let held = DataDir::open(&path, &mine).unwrap();
        assert!(matches!(DataDir::open(&path, &mine), Err(DataDirError::InUse(_))));
        assert!(matches!(DataDir::open_stopped(&path), Err(DataDirError::InUse(_))));
        drop(held);
        assert!(matches!(DataDir::open(&path, &other), Err(DataDirError::Foreign { .. })));
        let elsewhere = Identity::new(NodeId(1), "d");
        let message = DataDir::open(&path, &elsewhere).unwrap_err().to_string();
        assert!(message.contains("belongs to n1 of cluster `c`"), "{message}");
        assert_eq!(DataDir::open_stopped(&path).unwrap().1, mine);
        DataDir::open(&path, &mine).unwrap();
    }

    #[test]
    fn a_log_without_an_owner_is_refused() {
        let dir = tempfile::tempdir().unwrap();
        let mine = Identity::new(NodeId(1), "c");
        fs::create_dir(dir.path().join(WAL)).unwrap();
        let message = DataDir::open(dir.path(), &mine).unwrap_err().to_string();
        assert!(message.contains("holds a log but no identity.json"), "{message}");
        fs::write(dir.path().join(IDENTITY), "{").unwrap();
        let message = DataDir::open(dir.path(), &mine).unwrap_err().to_string();
        assert!(message.contains("cannot be read"), "{message}");
    }

    #[test]
    fn the_directory_of_a_newer_release_is_left_alone() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join(IDENTITY);
        let text = r#"{"format":2,"release":"7.1.0","node":{"what":"nobody knows today"}}"#;
        fs::write(&path, text).unwrap();
        for refused in [
            DataDir::open(dir.path(), &Identity::new(NodeId(1), "c")).unwrap_err(),
            DataDir::open_stopped(dir.path()).unwrap_err(),
        ] {
            let message = refused.to_string();
            let advice = "start the node with raftcheck 7.1.0 or a later release";
            assert!(
                message.contains("raftcheck 7.1.0 has written the data directory in format 2"),
                "{message}"
            );
            assert!(message.ends_with(advice), "{message}");
        }
        assert_eq!(fs::read_to_string(path).unwrap(), text);
    }

    #[test]
    fn it_says_which_release_was_there_last() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join(IDENTITY);
        let mine = Identity::new(NodeId(1), "c");
        let text = |path| fs::read_to_string(path).unwrap();
        // The file as release 0.1.0 wrote it.
        fs::write(&path, r#"{"format":1,"node":1,"cluster":"c","directory":"d0","standing":"voter"}"#)
            .unwrap();
        let mut opened = DataDir::open(dir.path(), &mine).unwrap();
        assert_eq!((opened.directory(), opened.has_log()), ("d0", false));
        assert!(text(&path).contains(&format!(r#""release":"{RELEASE}""#)), "{}", text(&path));
        opened.log_was_begun().unwrap();
        drop(opened);
        // A newer one was here, and changed nothing that this one cannot read.
        fs::write(&path, text(&path).replace(RELEASE, "99.0.0")).unwrap();
        assert!(DataDir::open(dir.path(), &mine).unwrap().has_log());
        assert!(text(&path).contains(r#""release":"99.0.0""#), "{}", text(&path));
    }

    #[test]
    fn an_empty_directory_needs_a_word() {
        let dir = tempfile::tempdir().unwrap();
        let mine = Identity::new(NodeId(1), "c");
        let open = |path: &str, value: &str, first| {
            let mut rules = Rules::default();
            rules.set("on_empty_dir", value).unwrap();
            DataDir::open_under(&rules, &dir.path().join(path), &mine, first)
        };
        let refused = open("a", "refuse", FirstStart::NotAnnounced).unwrap_err().to_string();
        assert!(refused.contains("--bootstrap") && refused.contains("n1 has run before"), "{refused}");
        let held = open("a", "refuse", FirstStart::Announced).unwrap();
        let drawn = held.directory().to_owned();
        assert_eq!((drawn.len(), held.standing()), (32, RecoveryStatus::Voter));
        drop(held);
        let again = open("a", "refuse", FirstStart::NotAnnounced).unwrap();
        assert_eq!(again.directory(), drawn, "a directory keeps its number");
        assert_ne!(open("b", "refuse", FirstStart::Announced).unwrap().directory(), drawn);
        assert_eq!(
            open("c", "join_as_voter", FirstStart::NotAnnounced).unwrap().standing(),
            RecoveryStatus::Voter
        );
        let learner = open("d", "rejoin_as_learner", FirstStart::NotAnnounced).unwrap();
        assert_eq!(learner.standing(), RecoveryStatus::Learner);
        drop(learner);
        let again = open("d", "join_as_voter", FirstStart::Announced).unwrap();
        assert_eq!(again.standing(), RecoveryStatus::Learner, "for as long as the directory lives");
    }

    #[test]
    fn another_cluster_may_be_mixed_in_only_by_rule() {
        let dir = tempfile::tempdir().unwrap();
        drop(DataDir::open(dir.path(), &Identity::new(NodeId(1), "c")).unwrap());
        let other = Identity::new(NodeId(1), "d");
        assert!(matches!(DataDir::open(dir.path(), &other), Err(DataDirError::Foreign { .. })));
        let mut rules = Rules::default();
        rules.set("cluster_id_check", "false").unwrap();
        DataDir::open_under(&rules, dir.path(), &other, FirstStart::NotAnnounced).unwrap();
    }
}
