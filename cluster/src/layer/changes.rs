//! The files that a layer has and the host lacks, or has otherwise, and their place in a copy of a cluster.
//!
//! Invariant: a copy has only new files. A changed file of the host may hold a secret of the user, and copies are published.
//! Reference: "whiteouts and opaque directories" in "Overlay Filesystem", in the documentation of Linux.

use std::ffi::OsStr;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::{FileTypeExt, symlink};
use std::path::{Path, PathBuf};

use super::{Layer, below, open_directory, path_of};

/// An entry of an upper directory.
#[derive(Debug)]
pub(crate) struct Change {
    /// The path as the node sees it.
    pub(crate) path: PathBuf,
    pub(crate) found: Metadata,
    /// The path at which the harness finds it.
    stored: PathBuf,
}

impl Change {
    pub(crate) fn is_removal(&self) -> bool {
        self.found.file_type().is_char_device()
    }

    fn is_new(&self) -> bool {
        !self.is_removal() && self.path.symlink_metadata().is_err()
    }

    fn copy_to(&self, target: &Path) -> io::Result<()> {
        target.parent().map_or(Ok(()), fs::create_dir_all)?;
        if self.found.is_dir() {
            fs::create_dir_all(target)
        } else if self.found.is_symlink() {
            symlink(self.stored.read_link()?, target)
        } else if self.found.is_file() {
            fs::copy(&self.stored, target).map(drop)
        } else {
            Ok(())
        }
    }
}

impl Layer {
    /// The files that were created, changed or removed, and the new directories that are empty. Pid files and the caches of runtimes
    /// are left out.
    pub(crate) fn changes(&self) -> Vec<Change> {
        let storage = self.storage.path();
        let mut changes = Vec::from_iter(
            self.overlays.iter().flat_map(|overlay| leaves(&storage.join(&overlay.upper), &overlay.path)),
        );
        changes.retain(|change| !is_byproduct(&change.path) && (!change.found.is_dir() || change.is_new()));
        changes.sort_by(|one, other| one.path.cmp(&other.path));
        changes
    }

    /// Copies the new files into a folder, which is created if there are any. Those below `run_dir` would mean nothing to another run.
    pub(crate) fn save(&self, folder: &Path, run_dir: &Path) -> io::Result<()> {
        let changes = self.changes();
        let mut kept = changes.iter().filter(|change| change.is_new() && !change.path.starts_with(run_dir));
        kept.try_for_each(|change| change.copy_to(&below(folder, &change.path)))
    }

    /// Puts the files of [`Self::save`] into this layer. A copy from another host may have paths that cannot be made here.
    pub(crate) fn load(&self, folder: &Path) -> io::Result<()> {
        let Ok(saved) = open_directory(folder) else { return Ok(()) };
        // Only there does no link lead out of the layer.
        self.run(|| {
            for change in leaves(&path_of(&saved), "/".as_ref()).iter().filter(|change| change.is_new()) {
                if let Err(error) = change.copy_to(&change.path) {
                    tracing::warn!("the copy of the cluster lacks {}: {error}", change.path.display());
                }
            }
            Ok(())
        })
    }
}

/// Whether this is a pid file, or a file that the runtime of a language writes for itself.
pub(crate) fn is_byproduct(path: &Path) -> bool {
    let is_of_runtime =
        |part: &OsStr| part == "__pycache__" || part.as_encoded_bytes().starts_with(b"hsperfdata_");
    path.extension().is_some_and(|ending| ending == "pid") || path.iter().rev().take(2).any(is_of_runtime)
}

/// All entries below `stored` that have no entries themselves. `path` is the place of that directory.
fn leaves(stored: &Path, path: &Path) -> Vec<Change> {
    let mut all = Vec::new();
    // A running node may remove any of them meanwhile.
    for entry in fs::read_dir(stored).into_iter().flatten().flatten() {
        let Ok(found) = entry.metadata() else { continue };
        let change = Change { path: path.join(entry.file_name()), found, stored: entry.path() };
        let inner = if change.found.is_dir() { leaves(&change.stored, &change.path) } else { Vec::new() };
        if inner.is_empty() {
            all.push(change);
        }
        all.extend(inner);
    }
    all
}
