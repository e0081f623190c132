//! A disk that holds the whole directory of a node: `{data}`, the working directory, `HOME` and `TMPDIR`.
//!
//! Invariant: a power failure spares what a real host would have written back long before, such as generated configuration and secrets.

use std::ffi::OsStr;
use std::path::Path;
use std::time::SystemTime;

use nix::errno::Errno;
use stores::node_directory::{DATA, HOME, OUTPUTS, TEMPORARY};

use super::store::{DiskStore, FileCreator, InodeKind, ROOT};
use crate::written::Purpose;

/// Lays out an empty disk. The outputs of the node are links into the directory `uncovered`.
pub(super) fn format(store: &mut DiskStore, uncovered: &Path, creator: FileCreator) -> Result<(), Errno> {
    for name in [DATA, HOME, TEMPORARY] {
        store.make(ROOT, name.as_ref(), InodeKind::Directory, 0o700, creator)?;
    }
    for name in OUTPUTS {
        store.make(ROOT, name.as_ref(), InodeKind::Link(uncovered.join(name).into()), 0o777, creator)?;
    }
    store.set_base(OsStr::new(DATA));
    store.sync_all();
    Ok(())
}

/// Whether a path of [`DiskStore::paths`] lies outside `{data}`.
pub(super) fn is_beside(path: &Path) -> bool {
    path.starts_with("..")
}

/// Makes the files outside `{data}` durable that hold no data. Until the node is set up, none does.
pub(super) fn spare(store: &mut DiskStore, set_up: Option<SystemTime>) {
    let is_data = |path: &Path| match Purpose::of(path) {
        Purpose::Log => !is_beside(path),
        purpose => purpose == Purpose::Unknown,
    };
    let has_data = changed(store, set_up).any(|path| is_data(&path));
    let is_spared = |path: &Path| match Purpose::of(path) {
        Purpose::Runtime => true,
        Purpose::Cache => has_data,
        Purpose::Log | Purpose::Unknown => false,
    };
    store.make_durable(|path| is_beside(path) && (set_up.is_none() || is_spared(path)));
}

/// The files that may hold data, and that were modified after this time.
fn changed(store: &DiskStore, since: Option<SystemTime>) -> impl Iterator<Item = std::path::PathBuf> {
    let is_changed = move |number| store.inode(number).is_ok_and(|inode| Some(inode.modified) > since);
    let files = store.paths().into_iter().filter(move |(_, number)| is_changed(*number));
    files.map(|(path, _)| path).filter(|path| Purpose::of(path) != Purpose::Runtime)
}
