//! Storage that can fail, under a node's data directory.
//!
//! Killing a process loses none of its writes, because the kernel still has them. To simulate a power
//! failure, each node therefore gets an in-memory disk that knows both what was written and what was made
//! durable. A thread of the harness serves it through `/dev/fuse`, and it is mounted only inside the sandbox.
//! Without FUSE, the fallback is a plain directory whose syncs can be delayed or fail.
//!
//! A [`DiskFault`] acts on the requests of a running node: it delays them, fails them or corrupts them. A
//! [`DiskEdit`], such as a power failure, changes the disk of a node that is down. The disk is unmounted for
//! an edit and mounted again, so that the kernel cannot serve lost data from its cache. The file system
//! itself is a plain value without IO, so it can be tested without a mount, and a snapshot for a rollback is
//! a clone.
//!
//! Invariants: data that a program was told is durable survives every power failure, and other data may or
//! may not. No other part of the harness ever writes to the disk of a running node.
//!
//! Deliberately not modelled: the latency of a real disk, attributes that lag behind, and a crash of the
//! kernel itself. The page cache outlives a killed program, and is lost only with [`DiskEdit::PowerFailure`].
//!
//! * [`content`]: the bytes of one file, before and after a power failure. Pure.
//! * [`names`]: directories, and when names become durable. Pure.
//! * [`store`]: a whole disk as a value. Pure.
//! * [`layout`]: a disk under the whole directory of a node.
//! * [`fault`]: the faults of a disk in use, and its counters.
//! * [`watched`]: the fallback, which intercepts the syncs of a node's processes.
//! * [`storage`]: the common interface of the in-memory disk and the fallback.
//! * [`wire`], [`serve`], [`server`]: the FUSE protocol, one request, and the mount with its thread.
//! * [`file_io`], [`write_errors`]: the requests on open files, and who hears of a failed write-back.
//! * [`cache_calls`]: the calls that FUSE does not pass on, such as `syncfs`.
//! * [`usage`]: whether a node has stored any data.
//! * [`killed`]: fails delayed requests, so that a killed process can exit.

mod cache_calls;
mod content;
#[cfg(test)]
mod ext4;
mod fault;
mod file_io;
mod killed;
mod layout;
mod losses;
mod names;
mod polling;
mod serve;
mod server;
mod storage;
mod store;
#[cfg(test)]
mod tests;
mod usage;
pub mod watched;
mod wire;
mod write_errors;

use std::collections::VecDeque;
use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use parking_lot::{Mutex, MutexGuard};
use rand::{Rng, RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use serde::{Deserialize, Serialize};
use stores::node_directory::{DATA, OUTPUTS};

pub use cache_calls::CacheCalls;
pub use content::{Lost, Survival};
pub use fault::{DiskFault, DiskState, DiskStats, Wait};
pub(crate) use killed::FailPendingIo;
pub use names::Metadata;
pub(crate) use storage::FaultyStorage;

use crate::written::{DataPaths, Reach};
use serve::{Core, ReleaseMode};
use server::{Server, Shared, lock};
use store::{DiskStore, FileCreator, InodeKind, ROOT};

/// How much a disk holds, unless the store states another size.
pub const USUAL_SIZE: u64 = 1 << 30;
/// How often a disk that may be rolled back is remembered, and for how long.
const REMEMBER_EVERY: Duration = Duration::from_millis(250);
const REMEMBER_FOR: Duration = Duration::from_secs(30);
/// The proof of a power failure that had nothing to take.
const UNUSED: &str =
    "the node has written no data to its disk since it first served, so nothing could be lost";

/// A change to the disk of a node that is down.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DiskEdit {
    /// Data that was not made durable is lost, completely or in part.
    PowerFailure {
        /// The part of that data that survives.
        survival: Survival,
    },
    /// Everything is as it was a while ago.
    Rollback {
        /// How long ago, in milliseconds.
        age_ms: u64,
    },
    /// Bits of one file change.
    FlipBits { bits: u32 },
    /// The end of one file is cut off.
    Truncate {
        /// How many bytes, at most.
        bytes: u64,
    },
    /// One file is removed.
    DeleteFile,
    /// Everything is removed.
    Wipe,
}

/// Whether disks can be made here; the reason and its remedy if not. Called inside the sandbox.
pub fn available() -> Result<(), String> {
    server::open_device().map(drop).map_err(|error| {
        let fix = match error.kind() {
            // That is the mode which udev gives it. `setfacl` is missing from a plain Debian.
            io::ErrorKind::PermissionDenied => "sudo chmod a+rw /dev/fuse",
            _ => "sudo modprobe fuse; inside a container, start it with `--device /dev/fuse`",
        };
        format!("disk faults need access to /dev/fuse: {error}\n  to fix it: {fix}")
    })
}

/// The result of [`trial`].
#[derive(Clone, Debug)]
pub struct DiskTrial {
    /// How long each small write took that was made durable, in order of size.
    pub syncs: Vec<Duration>,
    /// How long a power failure took, with a new mount.
    pub power_failure: Duration,
}

/// Mounts a disk over an empty directory, writes and syncs this many times, and lets the power fail. `Err` says what did not
/// work. Called inside the sandbox.
pub fn trial(directory: &Path, rounds: usize) -> Result<DiskTrial, String> {
    available()?;
    let text = |error: io::Error| error.to_string();
    let disk = Disk::mount(directory, None, DiskFormat::default(), 1).map_err(text)?;
    let path = directory.join("file");
    let mut file = fs::File::create(&path).map_err(text)?;
    let mut syncs = Vec::with_capacity(rounds);
    for _ in 0..rounds {
        let begun = Instant::now();
        file.write_all(&[1; 256]).and_then(|()| file.sync_data()).map_err(text)?;
        syncs.push(begun.elapsed());
    }
    file.write_all(&[2; 256]).map_err(text)?;
    drop(file);
    let begun = Instant::now();
    let edit = DiskEdit::PowerFailure { survival: Survival::Nothing };
    disk.edit(&edit, Reach::DataDirectory, 1, &mut Vec::new()).map_err(|error| error.to_string())?;
    let power_failure = begun.elapsed();
    let left = fs::read(&path).map_err(text)?;
    disk.unplug();
    syncs.sort_unstable();
    if left.len() == rounds * 256 && left.iter().all(|byte| *byte == 1) {
        Ok(DiskTrial { syncs, power_failure })
    } else {
        Err(format!(
            "after a power failure {} bytes were left of {} that were synced",
            left.len(),
            rounds * 256
        ))
    }
}

/// How an empty disk is made.
pub(crate) struct DiskFormat {
    pub(crate) metadata: Metadata,
    pub(crate) bytes: u64,
    pub(crate) paths: DataPaths,
}

impl Default for DiskFormat {
    fn default() -> Self {
        Self { metadata: Metadata::Journal, bytes: USUAL_SIZE, paths: DataPaths::default() }
    }
}

/// The disk of one node.
pub(crate) struct Disk {
    directory: PathBuf,
    core: Shared,
    server: Mutex<Option<Server>>,
    past: Mutex<VecDeque<(Instant, DiskStore)>>,
    /// When the node first served. `None` until then.
    set_up: Mutex<Option<SystemTime>>,
}

impl Disk {
    /// An empty disk, mounted over a data directory. With `uncovered`, the second path of a node's directory, it covers that directory.
    pub(crate) fn mount(
        directory: &Path,
        uncovered: Option<&Path>,
        format: DiskFormat,
        seed: u64,
    ) -> io::Result<Self> {
        let owner = (nix::unistd::geteuid().as_raw(), nix::unistd::getegid().as_raw());
        let creator = FileCreator { owner, now: SystemTime::now() };
        let mut store = DiskStore::new(format.metadata, format.bytes, creator);
        if let Some(uncovered) = uncovered {
            layout::format(&mut store, uncovered, creator)?;
        }
        let core = Arc::new(Mutex::new(Core::new(store, ChaCha12Rng::seed_from_u64(seed))));
        lock(&core).usage.paths = format.paths;
        let server = Mutex::new(Some(Server::start(&core, directory)?));
        Ok(Self {
            directory: directory.to_owned(),
            core,
            server,
            past: Mutex::default(),
            set_up: Mutex::default(),
        })
    }

    /// Promises that no fault will refuse a write. Call it before the node starts.
    pub(crate) fn take_all_writes(&self) {
        lock(&self.core).io.takes_all_writes = true;
    }

    pub(crate) fn cache_calls(&self) -> CacheCalls {
        CacheCalls { core: Arc::clone(&self.core), directory: self.directory.clone() }
    }

    /// Whether the node has changed a file with data while it served.
    pub(crate) fn has_stored_data(&self) -> bool {
        let core = &mut *lock(&self.core);
        core.usage.has_stored_data(&core.store)
    }

    /// The size of the disk, if the node has run out of space although no fault had filled it.
    pub(crate) fn exceeded_size(&self) -> Option<u64> {
        let core = lock(&self.core);
        core.has_overflowed.then(|| core.store.space().0)
    }

    /// The size of the disk, if the node has seen that it has nearly filled it.
    pub(crate) fn approached_size(&self) -> Option<u64> {
        let core = lock(&self.core);
        core.has_looked_full.then(|| core.store.space().0)
    }

    /// When a sync has last reported an error of an earlier moment.
    pub(crate) fn last_late_error(&self) -> Option<Instant> {
        lock(&self.core).io.last_late_error
    }

    /// Notes that the node has exited, so that what changes until it serves again is no sign of data.
    pub(crate) fn note_down(&self) {
        self.has_stored_data();
        lock(&self.core).usage.is_serving = false;
    }

    /// Notes that a start is complete. The first one ends the setup, and makes durable what that has written outside `{data}`.
    pub(crate) fn note_serving(&self) {
        lock(&self.core).usage.is_serving = true;
        if self.set_up().is_none() {
            layout::spare(&mut lock(&self.core).store, None);
            *self.set_up() = Some(SystemTime::now());
        }
    }

    /// Notes that the node's next start sets it up again.
    pub(crate) fn note_wiped(&self) {
        *self.set_up() = None;
    }

    fn set_up(&self) -> MutexGuard<'_, Option<SystemTime>> {
        self.set_up.lock()
    }

    /// The entries of a directory, or of `{data}` for `None`. All `peek` methods bypass the disk's faults.
    pub(crate) fn peek_entries(&self, directory: Option<u64>) -> Vec<(std::ffi::OsString, u64)> {
        let store = &lock(&self.core).store;
        directory.or(store.base().ok()).map(|directory| store.entries(directory)).unwrap_or_default()
    }

    /// The size of a regular file.
    pub(crate) fn peek_size(&self, inode: u64) -> Option<u64> {
        match &lock(&self.core).store.inode(inode).ok()?.kind {
            InodeKind::File(file) => Some(file.now().size()),
            _ => None,
        }
    }

    pub(crate) fn peek(&self, inode: u64, offset: u64, length: u64) -> Vec<u8> {
        lock(&self.core).store.read(inode, offset, length).unwrap_or_default()
    }

    pub(crate) fn state(&self) -> DiskState {
        lock(&self.core).state()
    }

    /// Replaces the current disk fault. Delayed requests are released if the new fault delays nothing.
    pub(crate) fn set_fault(&self, fault: DiskFault) -> Instant {
        let server = self.server();
        let (answers, files) = {
            let mut core = lock(&self.core);
            core.set_fault(fault);
            let answers = if fault.sync_wait == Wait::None && fault.read_wait == Wait::None {
                core.let_go(ReleaseMode::Succeeding)
            } else {
                Vec::new()
            };
            (answers, if fault.affects_reads() { core.store.files() } else { Vec::new() })
        };
        let effective = Instant::now();
        if let Some(server) = server.as_ref() {
            server.send(&answers);
            // Otherwise the kernel would serve reads from its cache and never ask the disk.
            server.send(&files.into_iter().map(wire::forget_cache_of).collect::<Vec<_>>());
        }
        effective
    }

    /// Fails the delayed requests, so that a killed process can exit. Requests that would be delayed later
    /// fail too, until the returned guard is dropped.
    pub(crate) fn fail_waiting(&self) -> FailPendingIo<'_> {
        let server = self.server();
        let (nobody_waits, answers) = FailPendingIo::for_disk(&self.core);
        if let Some(server) = server.as_ref() {
            server.send(&answers);
        }
        nobody_waits
    }

    /// Lets nothing wait while the harness uses the disk of a node that is down. If the harness were killed in such a wait, it could
    /// never exit: its last thread would keep the connection open, and wait for an answer from the one that is gone.
    pub(crate) fn without_waits<T>(&self, work: impl FnOnce() -> T) -> T {
        lock(&self.core).serves_harness = true;
        let result = work();
        lock(&self.core).serves_harness = false;
        result
    }

    /// Takes a snapshot of the disk, for [`DiskEdit::Rollback`].
    pub(crate) fn remember(&self) {
        let now = Instant::now();
        let store = lock(&self.core).store.clone();
        let mut past = self.past.lock();
        past.retain(|(at, _)| now.duration_since(*at) < REMEMBER_FOR);
        past.push_back((now, store));
    }

    /// How often [`Disk::remember`] wants to be called.
    pub(crate) fn remember_interval() -> Duration {
        REMEMBER_EVERY
    }

    /// Edits the disk of a node that is down, with fresh caches afterwards. Returns the proof, and adds to `losses`.
    pub(crate) fn edit(
        &self,
        edit: &DiskEdit,
        reach: Reach,
        seed: u64,
        losses: &mut Vec<String>,
    ) -> Result<String, DiskEditError> {
        let mut server = self.server();
        drop(server.take());
        let proof = {
            let mut core = lock(&self.core);
            core.unplugged();
            self.change(&mut core, edit, reach, &mut ChaCha12Rng::seed_from_u64(seed), losses)
        };
        *server = Some(Server::start(&self.core, &self.directory).map_err(DiskEditError::Mount)?);
        proof
    }

    fn change(
        &self,
        Core { store, usage, .. }: &mut Core,
        edit: &DiskEdit,
        reach: Reach,
        rng: &mut dyn Rng,
        losses: &mut Vec<String>,
    ) -> Result<String, DiskEditError> {
        let is_used = usage.has_stored_data(store);
        if !matches!(edit, DiskEdit::PowerFailure { .. }) {
            // A program that was merely killed loses nothing that it wrote.
            store.unmounted();
            store.sync_all();
        }
        match edit {
            DiskEdit::PowerFailure { survival } => {
                let set_up = *self.set_up();
                layout::spare(store, set_up);
                let (lost, words) = store.power_failure(*survival, rng);
                *losses = words;
                Ok(if is_used || set_up.is_none() || !losses.is_empty() {
                    losses::proof(lost, losses)
                } else {
                    UNUSED.to_owned()
                })
            }
            DiskEdit::Rollback { age_ms } => self.roll_back(store, reach, Duration::from_millis(*age_ms)),
            DiskEdit::Wipe => {
                let files = store.files().len();
                if let Ok(data) = store.base() {
                    store.clear(data, |_| false);
                }
                if reach == Reach::NodeDirectory {
                    store.clear(ROOT, |name| name == DATA || OUTPUTS.iter().any(|output| name == *output));
                }
                self.note_wiped();
                Ok(format!("{} files removed", files - store.files().len()))
            }
            DiskEdit::FlipBits { bits } => damage(store, reach, rng, |file, rng| {
                for _ in 0..*bits {
                    file.flip(rng.random_range(0..file.now().size()), rng.random_range(0..8));
                }
                format!("{bits} bits flipped")
            }),
            DiskEdit::Truncate { bytes } => damage(store, reach, rng, |file, _| {
                let size = file.now().size();
                file.truncate(size.saturating_sub(*bytes));
                file.sync();
                format!("{} of {size} bytes cut off", size.min(*bytes))
            }),
            DiskEdit::DeleteFile => {
                let (path, _) = pick(store, reach, rng)?;
                store.delete(&path).map_err(|errno| DiskEditError::Nothing(errno.to_string()))?;
                Ok(format!("{} deleted", path.display()))
            }
        }
    }

    fn roll_back(&self, store: &mut DiskStore, reach: Reach, age: Duration) -> Result<String, DiskEditError> {
        let mut past = self.past.lock();
        let now = Instant::now();
        let position = past.iter().rposition(|(at, _)| now.duration_since(*at) >= age);
        let position = position
            .ok_or_else(|| DiskEditError::Nothing(format!("nothing is remembered from {age:?} ago")))?;
        let age = now.duration_since(past[position].0);
        let before = store.contents();
        let full = store.is_full();
        *store = past[position].1.clone();
        store.set_full(full);
        layout::spare(store, self.set_up().filter(|_| reach == Reach::NodeDirectory));
        // As a copy of the disk at that moment would be: with what was durable then.
        store.power_failure(Survival::Nothing, &mut ChaCha12Rng::seed_from_u64(0));
        past.truncate(position + 1);
        if store.contents() == before {
            return Err(DiskEditError::Nothing(format!("nothing has changed in the last {age:.1?}")));
        }
        Ok(format!("rolled back by {age:.1?}"))
    }

    /// Makes everything durable.
    pub(crate) fn make_durable(&self) {
        lock(&self.core).store.sync_all();
    }

    /// Unmounts it. A process that still uses it gets errors.
    pub(crate) fn unplug(&self) {
        drop(self.server().take());
    }

    /// Unmounts it and writes what is on it into the directory that it was mounted over.
    pub(crate) fn copy_out(&self) -> io::Result<()> {
        let mut server = self.server();
        if server.take().is_none() {
            return Ok(());
        }
        let mut core = lock(&self.core);
        core.unplugged();
        if core.store.base() != Ok(ROOT) {
            // The files of the harness lie under the disk, and must not be overwritten.
            let is_taken = |name: &std::ffi::OsStr| self.directory.join(name).is_file();
            core.store.clear(ROOT, |name| !is_taken(name) && OUTPUTS.iter().all(|output| name != *output));
        }
        write_directory(&core.store, ROOT, &self.directory)
    }

    fn server(&self) -> MutexGuard<'_, Option<Server>> {
        self.server.lock()
    }
}

/// Why a disk was not edited.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DiskEditError {
    /// The node's storage is not a disk that can be edited, for this reason.
    #[error("{0}")]
    NoDisk(&'static str),
    /// There was nothing that this could have changed.
    #[error("{0}")]
    Nothing(String),
    /// The disk could not be mounted again.
    #[error("the disk could not be mounted again: {0}")]
    Mount(io::Error),
}

/// One file with something in it.
fn pick(store: &DiskStore, reach: Reach, rng: &mut dyn Rng) -> Result<(PathBuf, u64), DiskEditError> {
    let mut files = store.paths();
    files.retain(|(path, _)| reach == Reach::NodeDirectory || !layout::is_beside(path));
    if files.is_empty() {
        return Err(DiskEditError::Nothing("no file on the disk has anything in it".to_owned()));
    }
    let position = rng.random_range(0..files.len());
    Ok(files.swap_remove(position))
}

fn damage(
    store: &mut DiskStore,
    reach: Reach,
    rng: &mut dyn Rng,
    act: impl FnOnce(&mut content::File, &mut dyn Rng) -> String,
) -> Result<String, DiskEditError> {
    let (path, number) = pick(store, reach, rng)?;
    let done = store.damage(number, |file| act(file, rng));
    done.map(|what| format!("{}: {what}", path.display()))
        .map_err(|errno| DiskEditError::Nothing(errno.to_string()))
}

/// Writes a directory of a disk to a real one. Holes stay holes, so that a file costs what it holds.
fn write_directory(store: &DiskStore, number: u64, directory: &Path) -> io::Result<()> {
    for (name, entry) in store.entries(number) {
        let Ok(inode) = store.inode(entry) else { continue };
        let path = directory.join(name);
        match &inode.kind {
            InodeKind::Directory => {
                fs::create_dir_all(&path)?;
                write_directory(store, entry, &path)?;
                fs::set_permissions(&path, fs::Permissions::from_mode(inode.mode | 0o700))?;
            }
            InodeKind::File(content) => {
                let file = fs::File::create(&path)?;
                file.set_len(content.now().size())?;
                for (offset, bytes) in content.now().extents() {
                    file.write_all_at(bytes, offset)?;
                }
                file.set_permissions(fs::Permissions::from_mode(inode.mode))?;
            }
            InodeKind::Link(target) => symlink(target, &path)?,
            // A socket of a process that is gone.
            InodeKind::Special(..) => {}
        }
    }
    Ok(())
}

impl std::fmt::Display for Lost {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if *self == Lost::default() {
            return write!(f, "everything was durable, so nothing was lost");
        }
        let Lost { pages, torn, kept, names, names_kept } = self;
        write!(f, "{pages} unsynced pages and {names} unsynced names were lost")?;
        if torn + kept + names_kept > 0 {
            write!(f, ", {torn} pages torn, {kept} pages and {names_kept} names kept")?;
        }
        Ok(())
    }
}
