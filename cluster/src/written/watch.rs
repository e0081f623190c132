//! Follows the opens, renames, syncs, truncations and removals of one start of a node.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::fs::{self, File};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use stores::node_directory::SHARED;

use super::file::FileUse;
use super::purpose::is_named_like_data;
use super::{FILES_MAX, Purpose, WrittenFile, WrittenFiles};
use crate::calls::{Access, AccessCall, CallHandler, DataView, Interest};

const SHARED_MEMORY: &str = "/dev/shm";
/// The times of files lag behind the clock by at most this much.
const TIME_LAG: Duration = Duration::from_millis(10);

#[derive(Clone, Debug)]
pub struct WriteWatch {
    files: WrittenFiles,
    view: DataView,
    /// The root directories of the node's processes, by device and inode.
    roots: HashMap<(u64, u64), Arc<File>>,
}

impl WriteWatch {
    pub(crate) fn new(files: WrittenFiles, view: DataView) -> Self {
        Self { files, view, roots: HashMap::new() }
    }

    fn root_of(&mut self, thread: i32) -> Option<Arc<File>> {
        let path = format!("/proc/{thread}/root");
        let found = fs::metadata(&path).ok()?;
        Some(match self.roots.entry((found.dev(), found.ino())) {
            Entry::Occupied(known) => Arc::clone(known.get()),
            Entry::Vacant(new) => Arc::clone(new.insert(Arc::new(File::open(path).ok()?))),
        })
    }

    fn note_in_data(&self, path: &Path, access: &Access) {
        let purpose = Purpose::of(path);
        if purpose == Purpose::Runtime || !access.may_store() {
            return;
        }
        let mut state = self.files.locked();
        let is_data = *access == Access::Sync || purpose == Purpose::Unknown;
        state.has_opened_data |= is_data || purpose != Purpose::Cache;
        state.has_changed_data |= access.has(libc::O_DSYNC) || (is_data && state.serving_since.is_some());
    }

    fn note_outside(&mut self, call: &AccessCall, path: PathBuf) -> Option<()> {
        let is_volatile = self.view.beside(&path).is_none()
            && (path.starts_with(SHARED_MEMORY) || self.view.is_in_container(call.thread));
        // The mounts below the root of a process go with a reboot. Those of the layer stay.
        let root = if is_volatile {
            self.root_of(call.thread)?
        } else {
            Arc::clone(self.files.locked().layer.as_ref()?.root())
        };
        let new = if call.access.may_store() { self.new_file(call, &path, &root) } else { None };
        let new = new.map(|new| WrittenFile { used: FileUse { is_volatile, ..new.used }, ..new });
        let mut state = self.files.locked();
        let serving_since = state.serving_since;
        let is_serving = serving_since.is_some();
        let moved = match &call.access {
            Access::Rename { from } => {
                state.move_directory(from, &path);
                state.files.remove(from)
            }
            _ => None,
        };
        if let Some(new) = new.filter(|_| state.files.len() < FILES_MAX) {
            state.files.entry(path.clone()).or_insert(new);
        }
        let file = state.files.get_mut(&path)?;
        file.root = root;
        file.note_content(&path, serving_since);
        file.used.is_synchronous |= call.access.has(libc::O_DSYNC) && call.access.may_store();
        file.may_be_mapped |= call.access.has(libc::O_RDWR);
        match &call.access {
            access if access.only_reads() => {
                file.used.is_read |= file.used.is_changed;
                file.used.is_recovered |= file.is_inherited;
                file.used.is_replayed |= file.is_inherited && file.writer == program_of(call.thread);
                return Some(());
            }
            Access::Discard => return Some(()),
            Access::Sync => file.used.syncs += u64::from(is_serving),
            Access::Rename { .. } => {
                file.is_inherited = moved.as_ref().is_some_and(|moved| moved.is_inherited);
                file.used.is_changed |= file.is_inherited;
                file.used.syncs += moved.as_ref().map_or(0, |moved| moved.used.syncs);
                file.used.is_synchronous |= moved.as_ref().is_some_and(|moved| moved.used.is_synchronous);
                file.used.is_recovered |= moved.is_some_and(|moved| moved.used.is_recovered);
            }
            access if access.has(libc::O_TRUNC) => file.is_inherited = false,
            access if access.has(libc::O_RDWR) && file.is_inherited => {
                file.reopened.get_or_insert(SystemTime::now() - TIME_LAG);
            }
            _ => {}
        }
        file.used.is_changed |= is_serving;
        Some(())
    }

    /// `None` if the file cannot be data.
    fn new_file(&self, call: &AccessCall, path: &Path, root: &Arc<File>) -> Option<WrittenFile> {
        let beside = self.view.beside(path);
        let is_segment = path.parent() == Some(SHARED_MEMORY.as_ref()) && call.access.has(libc::O_NOFOLLOW);
        let purpose = match Purpose::of(beside.unwrap_or(path)) {
            Purpose::Runtime => return None,
            _ if self.view.is_of_harness(path) => return None,
            // That is how shm_open(3) opens a file.
            _ if is_segment => Purpose::Cache,
            purpose => purpose,
        };
        let shared = self.view.directory().ancestors().nth(3).map(|run| run.join(SHARED));
        let is_shared = path.parent() == shared.as_deref() && !is_named_like_data(path);
        let used = FileUse { purpose, is_shared, ..FileUse::default() };
        Some(WrittenFile {
            is_beside: beside.is_some(),
            writer: program_of(call.thread),
            ..WrittenFile::new(used, root)
        })
    }
}

fn program_of(thread: i32) -> Option<PathBuf> {
    fs::read_link(format!("/proc/{thread}/exe")).ok()
}

fn is_of_kernel(path: &Path) -> bool {
    ["/proc", "/sys", "/dev"].iter().any(|top| path.starts_with(top)) && !path.starts_with(SHARED_MEMORY)
}

impl CallHandler for WriteWatch {
    fn interests(&self) -> &'static [Interest] {
        &[Interest::Syncs, Interest::Accesses]
    }

    fn sees_access(&mut self, call: &AccessCall) {
        if is_of_kernel(&call.path) || (!call.access.may_store() && self.files.locked().files.is_empty()) {
            return;
        }
        let path = call.resolved();
        if let Some(below) = self.view.find_path(call.thread, &path) {
            self.note_in_data(&below, &call.access);
        } else if !is_of_kernel(&path) {
            self.note_outside(call, path);
        }
    }
}
