//! Finds out where a node keeps its data, from the changes in its layer and from the files that it opens, renames and syncs.
//!
//! Invariants: watching never changes the result of a call; a disk that a fault may hold is looked at only while its node is down.

mod file;
mod paths;
mod purpose;
mod watch;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Metadata};
use std::io::Read;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use nix::sys::statvfs::{FsFlags, statvfs};
use parking_lot::{Mutex, MutexGuard};

use crate::layer::{self, Layer};
use file::{FileUse, NodeUse};
pub(crate) use paths::DataPaths;
pub(crate) use purpose::Purpose;
pub use watch::WriteWatch;

/// The files that a fault acts on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reach {
    DataDirectory,
    /// The working directory, with `{data}`, `HOME` and `TMPDIR`.
    NodeDirectory,
}

/// How many files are followed. A node with more has shown its habits by then.
const FILES_MAX: usize = 4096;
/// How much of a file that may be mapped is compared. A later part is left out to bound the cost.
const COMPARED_BYTES_MAX: u64 = 16 << 20;

type Rule = fn(FileUse, NodeUse) -> bool;

/// The files of one host, over all its starts.
#[derive(Clone, Debug, Default)]
pub(crate) struct WrittenFiles(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The files outside `{data}`.
    files: BTreeMap<PathBuf, WrittenFile>,
    layer: Option<Arc<Layer>>,
    /// `None` while the node starts.
    serving_since: Option<SystemTime>,
    /// How many starts of the node have come to serve.
    lives: u64,
    has_opened_data: bool,
    /// Whether the node has changed `{data}` while it served.
    has_changed_data: bool,
    /// Whether data is known to lie beside `{data}`, even if it has been wiped since.
    had_data_beside: bool,
    /// The smallest reach of the faults so far.
    faulted: Option<Reach>,
}

#[derive(Debug)]
struct WrittenFile {
    used: FileUse,
    /// The root directory of the layer. For a volatile file, that of the last process that opened it.
    root: Arc<File>,
    /// Whether the file lies in the directory of the node.
    is_beside: bool,
    /// The program that first opened the file for writing.
    writer: Option<PathBuf>,
    /// Whether the file has been seen with content, and still exists. It may be empty now, after a checkpoint or in the middle of a rewrite.
    has_content: bool,
    /// Whether the file was empty at the last look.
    is_empty: bool,
    /// Whether the file holds changes from before this start.
    is_inherited: bool,
    /// When the node opened those changes for both reading and writing. Many loggers do that, and never read.
    reopened: Option<SystemTime>,
    /// The length when the node began to serve. Times of files are too coarse to show a change just after that.
    first_length: Option<u64>,
    /// Whether the node has opened the file for both reading and writing, which a writable mapping needs.
    may_be_mapped: bool,
    /// The checksum of such a file when the node began to serve. In a layer, a write through a mapping changes no time.
    first_checksum: Option<u32>,
    /// Whether the node has changed the file through a mapping.
    is_mapped: bool,
}

impl WrittenFile {
    fn new(used: FileUse, root: &Arc<File>) -> Self {
        Self {
            used,
            root: Arc::clone(root),
            is_beside: false,
            writer: None,
            has_content: false,
            is_empty: false,
            is_inherited: false,
            reopened: None,
            first_length: None,
            may_be_mapped: false,
            first_checksum: None,
            is_mapped: false,
        }
    }

    fn path_for_harness(&self, path: &Path) -> PathBuf {
        layer::below(&layer::path_of(&self.root), path)
    }

    fn metadata(&self, path: &Path) -> Option<Metadata> {
        fs::symlink_metadata(self.path_for_harness(path)).ok().filter(Metadata::is_file)
    }

    /// `None` unless the node may change the file through a mapping, and no change has been seen yet.
    fn checksum(&self, path: &Path) -> Option<u32> {
        if !self.may_be_mapped || self.used.is_changed || self.used.is_volatile {
            return None;
        }
        // The time of access has to show the node's reads alone.
        let flags = libc::O_NOATIME | libc::O_NOFOLLOW | libc::O_NONBLOCK;
        let file = File::options().read(true).custom_flags(flags).open(self.path_for_harness(path)).ok()?;
        let mut start = Vec::new();
        file.take(COMPARED_BYTES_MAX).read_to_end(&mut start).ok()?;
        Some(crc32fast::hash(&start))
    }

    /// Looks for the node's changes before its next call runs, because that call may truncate or remove the file.
    /// A volatile file is left out, because it goes with its node, and so cannot be told from one that the node has deleted.
    fn note_content(&mut self, path: &Path, serving_since: Option<SystemTime>) {
        if !(self.has_content || self.is_beside || self.used.is_volatile)
            && let Some(found) = self.metadata(path)
        {
            self.note_change(&found, serving_since);
            self.has_content = self.used.is_changed && found.len() > 0;
        }
    }

    fn note_change(&mut self, found: &Metadata, serving_since: Option<SystemTime>) {
        if let Some(since) = serving_since {
            self.used.is_changed |= found.modified().is_ok_and(|time| time > since)
                || self.first_length.is_some_and(|length| length != found.len());
        }
    }

    /// Notes what the node has done through its descriptors, which is not watched.
    fn refresh(&mut self, path: &Path, serving_since: Option<SystemTime>) {
        let Some(found) = self.metadata(path) else {
            self.has_content &= self.used.is_volatile;
            return;
        };
        self.is_empty = found.len() == 0;
        self.has_content |= !self.is_empty;
        self.note_change(&found, serving_since);
        if let Some(first) = self.first_checksum.filter(|_| serving_since.is_some())
            && self.checksum(path).is_some_and(|now| now != first)
        {
            (self.used.is_changed, self.is_mapped) = (true, true);
        }
        if let Some(before) = self.reopened {
            let hides_reads = match self.is_beside {
                true => self.used.purpose != Purpose::Log,
                false => statvfs(&self.path_for_harness(path))
                    .is_ok_and(|of| of.flags().contains(FsFlags::ST_NOATIME)),
            };
            let is_read = found.accessed().is_ok_and(|time| time > before);
            self.used.is_recovered |= hides_reads || self.is_mapped || is_read;
            self.used.is_replayed |= is_read && !self.is_beside;
        }
    }
}

impl State {
    /// Adds the files that the layer has, however they came there: through io_uring, a link, or a command under `run`.
    fn add_changes_of_layer(&mut self) {
        let Some(layer) = &self.layer else { return };
        for change in layer.changes().into_iter().filter(|change| change.found.is_file()) {
            let used = FileUse { purpose: Purpose::of(&change.path), ..FileUse::default() };
            if used.purpose != Purpose::Runtime && self.files.len() < FILES_MAX {
                self.files.entry(change.path).or_insert_with(|| WrittenFile::new(used, layer.root()));
            }
        }
    }

    fn refresh(&mut self, includes_disk: bool) {
        self.add_changes_of_layer();
        for (path, file) in self.files.iter_mut().filter(|(_, file)| includes_disk || !file.is_beside) {
            file.refresh(path, self.serving_since);
        }
    }

    /// Gives the files below a renamed directory their new paths. The node may still have them open.
    fn move_directory(&mut self, from: &Path, to: &Path) {
        let later = self.files.range(from.to_owned()..).map(|(path, _)| path).filter(|path| *path != from);
        let below = Vec::from_iter(later.map_while(|path| Some(path.strip_prefix(from).ok()?.to_owned())));
        for name in below {
            if let Some(file) = self.files.remove(&from.join(&name)) {
                self.files.insert(to.join(name), file);
            }
        }
    }

    fn select(&self, rule: Rule, is_beside: bool, has_other_data: bool) -> impl Iterator<Item = &PathBuf> {
        let node = NodeUse { has_other_data, has_restarted: self.lives > 1 };
        let is_selected = move |file: &WrittenFile| {
            file.is_beside == is_beside
                && (file.has_content || file.used.is_recovered)
                && rule(file.used, node)
        };
        self.files.iter().filter(move |(_, file)| is_selected(file)).map(|(path, _)| path)
    }
}

impl WrittenFiles {
    pub(crate) fn follow(&self, layer: Arc<Layer>) {
        self.locked().layer = Some(layer);
    }

    /// Takes stock after the node has exited, and before its files are edited or it starts again.
    pub(crate) fn note_down(&self) {
        let mut state = self.locked();
        state.refresh(true);
        state.serving_since = None;
        state.files.retain(|_, file| file.has_content || file.used.is_recovered);
        state.files.values_mut().for_each(|file| file.is_inherited = file.used.is_changed);
    }

    pub(crate) fn note_serving(&self) {
        let mut state = self.locked();
        if state.serving_since.is_none() {
            state.serving_since = Some(SystemTime::now());
            state.lives += 1;
            state.add_changes_of_layer();
            for file in state.files.values_mut().filter(|file| file.used.is_changed) {
                file.used.note_restart(file.is_empty);
            }
            for (path, file) in state.files.iter_mut().filter(|(_, file)| !file.is_beside) {
                file.first_length = file.metadata(path).map(|found| found.len());
                file.first_checksum = file.checksum(path);
            }
        }
    }

    pub(crate) fn note_fault(&self, reach: Reach) {
        let mut state = self.locked();
        state.faulted = Some(state.faulted.map_or(reach, |before| before.min(reach)));
    }

    pub(crate) fn faulted(&self) -> Option<Reach> {
        self.locked().faulted
    }

    pub(crate) fn note_data_beside(&self) {
        self.locked().had_data_beside = true;
    }

    /// Whether a wipe or a copy of the node has to include its whole directory. Call [`Self::note_down`] first.
    pub(crate) fn has_data_beside(&self) -> bool {
        let mut state = self.locked();
        let is_only_place = |file: &WrittenFile| {
            file.is_beside && (!state.has_opened_data || (file.used.is_changed && !state.has_changed_data))
        };
        let has_data = state.files.values().any(is_only_place)
            || state.select(FileUse::is_data, true, true).next().is_some();
        state.had_data_beside |= has_data;
        state.had_data_beside
    }

    /// Whether the changes of this file in the node's directory are crash points. The path is relative to that directory.
    pub(crate) fn has_crash_points(&self, directory: &Path, path: &Path) -> bool {
        let state = self.locked();
        let is_synced = || state.files.get(&directory.join(path)).is_some_and(|file| file.used.syncs > 0);
        match Purpose::of(path) {
            _ if state.lives == 0 => false,
            Purpose::Runtime => false,
            Purpose::Unknown if !path.starts_with(stores::node_directory::TEMPORARY) => true,
            _ => !state.has_opened_data || is_synced(),
        }
    }

    /// The files with data that a fault of this reach leaves untouched.
    pub(crate) fn beyond(&self, reach: Reach) -> Vec<PathBuf> {
        self.untouched(FileUse::is_data, reach)
    }

    /// The untouched files of which nothing has shown yet whether they hold data.
    pub(crate) fn undecided_beyond(&self, reach: Reach) -> Vec<PathBuf> {
        self.untouched(FileUse::is_undecided, reach)
    }

    fn untouched(&self, rule: Rule, reach: Reach) -> Vec<PathBuf> {
        let mut state = self.locked();
        state.refresh(false);
        let is_in_use = |file: &WrittenFile| file.is_beside && file.used.syncs > 0;
        let has_other_data = state.has_changed_data || state.files.values().any(is_in_use);
        let beside =
            state.select(rule, true, state.has_changed_data).filter(|_| reach == Reach::DataDirectory);
        state.select(rule, false, has_other_data).chain(beside).cloned().collect()
    }

    /// The files outside `{data}` and the layer that the node has changed while it served. Those that faults reach are left out if it changes `{data}` too.
    pub(crate) fn changed_elsewhere(&self) -> Vec<PathBuf> {
        let mut state = self.locked();
        state.refresh(true);
        let changed = state.files.iter().filter(|(_, file)| file.has_content && file.used.is_changed);
        let in_layer = BTreeSet::from_iter(
            state.layer.iter().flat_map(|layer| layer.changes()).map(|change| change.path),
        );
        changed
            .filter(|(path, file)| !(in_layer.contains(*path) || file.is_beside && state.has_changed_data))
            .map(|(path, _)| path.clone())
            .collect()
    }

    fn locked(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }
}
