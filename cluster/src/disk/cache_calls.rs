//! The system calls that act on the page cache, and of which the kernel tells a FUSE server nothing.
//!
//! Invariant: each takes effect on the disk before the kernel carries it out. No fault delays it or makes it fail.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

use super::content::{PAGE, pages_of};
use super::server::{Shared, lock};
use crate::calls::{Access, AccessCall, CallHandler, Interest};

/// Passes `sync`, `syncfs` and `POSIX_FADV_DONTNEED` of a node and its commands on to its disk.
#[derive(Clone)]
pub struct CacheCalls {
    pub(super) core: Shared,
    /// Where the disk is mounted.
    pub(super) directory: PathBuf,
}

impl std::fmt::Debug for CacheCalls {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("CacheCalls").field(&self.directory).finish()
    }
}

impl CacheCalls {
    /// The inode of the call's file, if that lies on this disk.
    fn inode_of(&self, call: &AccessCall) -> Option<u64> {
        let file = fs::metadata(&call.path).ok()?;
        (file.dev() == fs::metadata(&self.directory).ok()?.dev()).then_some(file.ino())
    }

    fn sync_all(&self) {
        let core = &mut *lock(&self.core);
        for file in core.store.files() {
            core.usage.note_reliance(&mut core.store, file);
        }
        core.store.sync_all();
    }

    /// As `POSIX_FADV_DONTNEED`: dirty pages are written back, and clean ones are dropped if the range covers all of their bytes.
    pub(super) fn evict(&self, file: u64, offset: u64, length: u64) {
        let store = &mut lock(&self.core).store;
        let Ok(size) = store.file(file).map(|file| file.now().size()) else { return };
        let end = if length == 0 { u64::MAX } else { offset.saturating_add(length) };
        let (first, last) =
            (offset.div_ceil(PAGE), if end == size { end.div_ceil(PAGE) } else { end / PAGE });
        store.write_back(file, pages_of(offset, end - offset));
        store.evict(file, first..last.max(first));
    }
}

impl CallHandler for CacheCalls {
    fn interests(&self) -> &'static [Interest] {
        &[Interest::Cache]
    }

    fn sees_access(&mut self, call: &AccessCall) {
        match call.access {
            Access::SyncAll => self.sync_all(),
            Access::SyncFileSystem if self.inode_of(call).is_some() => self.sync_all(),
            Access::Evict { offset, length } => {
                self.inode_of(call).into_iter().for_each(|file| self.evict(file, offset, length));
            }
            _ => {}
        }
    }
}
