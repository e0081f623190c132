//! One tmpfs of a quota: how much of it is in use, and by which files.
//!
//! Invariant: nothing here touches another file system, because a simulated disk may be holding all calls.

use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use nix::mount::{MsFlags, mount};
use nix::sys::statvfs::{Statvfs, fstatvfs, statvfs};

use super::FILE_BYTES;
use crate::mount_table::MountTable;

/// How the entries of a tmpfs appear to their writer.
#[derive(Debug)]
pub(crate) enum Layout {
    /// The files appear below the mount point.
    Plain,
    /// Each of these folders of the tmpfs is the upper directory of an overlay at the given path.
    Overlays(Vec<(PathBuf, PathBuf)>),
    /// Each folder on the second level is a part of the root directory of a container.
    Containers,
}

/// The totals of a tmpfs, which an overlay on it reports too. No two of them have the same number of inodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TmpfsId {
    blocks: u64,
    inodes: u64,
}

impl From<Statvfs> for TmpfsId {
    fn from(found: Statvfs) -> Self {
        Self { blocks: found.blocks(), inodes: found.files() }
    }
}

#[derive(Debug)]
pub(crate) struct Tmpfs {
    root: File,
    place: PathBuf,
    layout: Layout,
    id: TmpfsId,
}

/// A file or a folder in a tmpfs.
#[derive(Debug)]
pub(crate) struct Entry {
    /// The path as the writer sees it.
    pub(crate) path: PathBuf,
    /// The path at which the harness finds it.
    pub(crate) stored: PathBuf,
    pub(crate) found: Metadata,
}

impl Tmpfs {
    pub(super) fn mount(place: &Path, mode: u32, bytes: u64, layout: Layout) -> io::Result<Self> {
        static SERIAL: AtomicU64 = AtomicU64::new(0);
        let inodes = bytes / FILE_BYTES + SERIAL.fetch_add(1, Ordering::Relaxed);
        let options = format!("mode={mode:o},size={bytes},nr_inodes={inodes}");
        let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV;
        mount(Some("tmpfs"), place, Some("tmpfs"), flags, Some(options.as_str()))?;
        let root = File::open(place)?;
        Ok(Self { id: fstatvfs(&root)?.into(), root, place: place.to_owned(), layout })
    }

    /// A path that leads to it from any mount namespace, also after it is unmounted.
    pub(crate) fn path(&self) -> PathBuf {
        format!("/proc/self/fd/{}", std::os::fd::AsRawFd::as_raw_fd(&self.root)).into()
    }

    pub(super) fn id(&self) -> TmpfsId {
        self.id
    }

    /// The bytes in use, or the bytes that its inodes count as if those are more.
    pub(super) fn used(&self) -> u64 {
        fstatvfs(&self.root).map_or(0, |found| {
            let bytes = (found.blocks() - found.blocks_free()) * found.fragment_size();
            bytes.max((found.files() - found.files_free()) * FILE_BYTES)
        })
    }

    /// The top folders of its overlays are among them.
    pub(super) fn entries(&self) -> Vec<Entry> {
        let root = self.path();
        let mut open = match &self.layout {
            Layout::Plain => vec![(root.join("."), self.place.clone())],
            Layout::Overlays(all) => {
                Vec::from_iter(all.iter().map(|(upper, path)| (root.join(upper), path.clone())))
            }
            Layout::Containers => Vec::from_iter(
                children(&root).flat_map(|container| children(&container)).map(|part| (part, "/".into())),
            ),
        };
        let device = self.root.metadata().map_or(0, |found| found.dev());
        let mut entries = Vec::new();
        while let Some((stored, path)) = open.pop() {
            // A running node may remove any of them meanwhile.
            let Some(found) = stored.symlink_metadata().ok().filter(|found| found.dev() == device) else {
                continue;
            };
            if found.is_dir() {
                let with_path = |child: PathBuf| Some((child.clone(), path.join(child.file_name()?)));
                open.extend(children(&stored).filter_map(with_path));
            }
            entries.push(Entry { path, stored, found });
        }
        entries
    }
}

pub(super) fn children(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
}

/// The bytes that a file takes. Its holes take none.
pub(super) fn bytes_of(found: &Metadata) -> u64 {
    found.blocks() * 512
}

/// A descriptor of a process.
pub(super) struct OpenFile {
    pub(super) process: i32,
    pub(super) descriptor: i32,
}

impl OpenFile {
    pub(super) fn link(&self) -> PathBuf {
        format!("/proc/{}/fd/{}", self.process, self.descriptor).into()
    }

    /// The path of the file and the totals of its file system, if that is a tmpfs or an overlay.
    pub(super) fn in_memory(&self) -> Option<(PathBuf, TmpfsId)> {
        let path = self.link().read_link().ok()?;
        let mounts = MountTable::read(self.process).ok()?;
        let is_in_memory = matches!(&*mounts.holder(&path)?.kind, b"tmpfs" | b"overlay");
        Some((path, is_in_memory.then(|| statvfs(&self.link()))?.ok()?.into()))
    }
}
