//! Takes back the changes of a layer in `/run`, which a real host keeps in memory.
//!
//! The changes are undone through the overlays, because the kernel allows no change beneath them. So all mounts below `/run` stay.
//! Invariant: only directories of an overlay are changed, never one that `writable` shows in its place.
//! Reference: "/run" in the Filesystem Hierarchy Standard.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt, symlink};
use std::path::{Path, PathBuf};

use super::skeleton::copy_attributes;
use super::{Layer, Overlay, below, open_directory, path_of};

/// On most hosts, the second is a link to the first.
const FOLDERS: [&str; 2] = ["/run", "/var/run"];

impl Layer {
    /// Makes `/run` look as it did before the node's first start. The node must be down.
    pub(crate) fn reset_runtime_folders(&self) -> io::Result<()> {
        let host = open_directory("/")?;
        let folders = BTreeSet::from_iter(FOLDERS.iter().filter_map(|folder| fs::canonicalize(folder).ok()));
        self.run(|| {
            for (overlay, folder) in
                self.overlays.iter().flat_map(|one| folders.iter().map(move |f| (one, f)))
            {
                let top = match () {
                    () if overlay.path.starts_with(folder) => &overlay.path,
                    () if folder.starts_with(&overlay.path) => folder,
                    () => continue,
                };
                // The root's overlay shows only the skeleton.
                let of_host = overlay.path.parent().map(|_| path_of(&host));
                let lower = [path_of(&self.skeleton)].into_iter().chain(of_host).collect();
                Reset { overlay, upper: self.storage.path().join(&overlay.upper), lower }.folder(top)?;
            }
            Ok(())
        })
    }
}

/// The reset of one overlay. All paths of its functions are those of the node.
struct Reset<'a> {
    overlay: &'a Overlay,
    upper: PathBuf,
    /// The root directories of the lower layers, the higher one first.
    lower: Vec<PathBuf>,
}

impl Reset<'_> {
    /// Resets a directory that the node has, and that it had at first.
    fn folder(&self, path: &Path) -> io::Result<()> {
        let stored = self.stored(path);
        let is_on_top = path.symlink_metadata().is_ok_and(|top| top.dev() == self.overlay.device);
        if !is_on_top || !stored.symlink_metadata().is_ok_and(|found| found.is_dir()) {
            return Ok(());
        }
        // A folder that was removed and made again hides its original entries, and has no whiteouts for them.
        let originals = self.lower.iter().flat_map(|root| names_in(&below(root, path)));
        for name in BTreeSet::from_iter(names_in(&stored).chain(originals)) {
            match self.entry(&path.join(name)) {
                // A command under `run` may still be at work.
                Err(error) if is_race(&error) => {}
                done => done?,
            }
        }
        self.original(path).map_or(Ok(()), |(_, found)| copy_attributes(&found, path))
    }

    fn entry(&self, path: &Path) -> io::Result<()> {
        let present = path.symlink_metadata().ok();
        if present.is_some() && self.stored(path).symlink_metadata().is_err() {
            return Ok(());
        }
        let original = self.original(path);
        match present {
            Some(now) if !now.is_dir() => fs::remove_file(path)?,
            Some(_) if original.as_ref().is_some_and(|(_, found)| found.is_dir()) => {
                return self.folder(path);
            }
            // A mount point lies in the skeleton, so none is below a folder that the node has made.
            Some(_) => fs::remove_dir_all(path)?,
            None => {}
        }
        match original {
            Some((_, found)) if found.is_dir() => fs::create_dir(path).and_then(|()| self.folder(path)),
            Some((source, found)) if found.is_symlink() => symlink(source.read_link()?, path),
            Some((source, found)) if found.is_file() => {
                fs::copy(source, path).and_then(|_| copy_attributes(&found, path))
            }
            _ => Ok(()),
        }
    }

    fn stored(&self, path: &Path) -> PathBuf {
        self.upper.join(path.strip_prefix(&self.overlay.path).unwrap_or(path))
    }

    /// The entry of the lower layers, unless the skeleton hides it with a whiteout.
    fn original(&self, path: &Path) -> Option<(PathBuf, Metadata)> {
        let mut places = self.lower.iter().map(|root| below(root, path));
        let first = places.find_map(|place| place.symlink_metadata().ok().map(|found| (place, found)));
        first.filter(|(_, found)| !found.file_type().is_char_device())
    }
}

fn names_in(folder: &Path) -> impl Iterator<Item = OsString> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.file_name())
}

fn is_race(error: &io::Error) -> bool {
    use io::ErrorKind::{AlreadyExists, DirectoryNotEmpty, NotFound};
    matches!(error.kind(), NotFound | AlreadyExists | DirectoryNotEmpty)
}
