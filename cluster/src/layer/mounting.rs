//! Mounts the file tree of one layer, in the mount namespace of the calling thread.
//!
//! Invariant: a part of the host that has no overlay is read-only, or the layer is not made at all.
//! Reference: mount(2), mount_namespaces(7).

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

use nix::errno::Errno;
use nix::mount::{MsFlags, mount};
use nix::sys::statvfs::{FsFlags, statvfs};
use nix::unistd::{chdir, chroot};

use super::skeleton::{Skeleton, copy_attributes};
use super::{Overlay, ReadOnlyFolder, below, open_directory, path_of};
use crate::quota::Layout;

const NONE: Option<&str> = None;
/// The flags of a mount of the host, which a user namespace may not clear.
const LOCKED_FLAGS: [(FsFlags, MsFlags); 3] = [
    (FsFlags::ST_NOSUID, MsFlags::MS_NOSUID),
    (FsFlags::ST_NODEV, MsFlags::MS_NODEV),
    (FsFlags::ST_NOEXEC, MsFlags::MS_NOEXEC),
];

pub(super) struct Tree<'a> {
    skeleton: &'a Skeleton,
    root: PathBuf,
    pub(super) overlays: Vec<Overlay>,
    pub(super) read_only: Vec<ReadOnlyFolder>,
}

impl<'a> Tree<'a> {
    /// Where the upper directories will lie in the directory of a layer.
    pub(super) fn layout(skeleton: &Skeleton) -> Layout {
        let paths = [PathBuf::from("/")].into_iter().chain(skeleton.overlaid.iter().cloned());
        Layout::Overlays(paths.enumerate().map(|(number, path)| (upper_of(number), path)).collect())
    }

    /// Mounts the whole host, with its overlays, below the empty directory `directory`.
    pub(super) fn mount(skeleton: &'a Skeleton, directory: &Path) -> io::Result<Self> {
        let root = directory.join("root");
        fs::create_dir_all(&root)?;
        // The options of an overlay could not hold a path with a comma or a colon.
        chdir(directory)?;
        let read_only = skeleton.read_only.clone();
        let mut tree = Self { skeleton, root, overlays: Vec::new(), read_only };
        if let Err(error) = tree.overlay(0, "/".as_ref(), None) {
            bind(&skeleton.root, &tree.root)?;
            make_read_only(&tree.root)?;
            tree.read_only.push(refused("/".as_ref(), &error));
        }
        for (number, path) in (1..).zip(&skeleton.overlaid) {
            let Ok(host) = open_directory(path) else { continue };
            if let Err(error) = tree.overlay(number, path, Some(&host)) {
                tree.read_only.push(refused(path, &error));
            }
        }
        let folders = tree.read_only.iter().map(|folder| &folder.path).filter(|path| path.parent().is_some());
        for path in folders.clone().chain(&skeleton.files) {
            tree.show_read_only(path)?;
        }
        tree.hide_sockets(&Vec::from_iter(folders))?;
        tree.mount_kernel_files()?;
        Ok(tree)
    }

    /// Shows a path of the host as it is. The mounts that the harness makes there later appear too.
    pub(super) fn show_writable(&self, path: &Path) -> io::Result<()> {
        bind(path, &below(&self.root, path)).map_err(|error| failed(path, error))
    }

    /// Shows a path of the host and all mounts below it read-only, unless the path is gone.
    pub(super) fn show_read_only(&self, path: &Path) -> io::Result<()> {
        let place = below(&self.root, path);
        match bind(path, &place) {
            Err(Errno::ENOENT) => return Ok(()),
            bound => bound.map_err(|error| failed(path, error))?,
        }
        // A mount that arrived later would be writable.
        mount(NONE, &place, NONE, MsFlags::MS_REC | MsFlags::MS_PRIVATE, NONE)?;
        make_read_only(&place).map_err(|error| failed(path, error))?;
        for inner in self.skeleton.mounts.below(path).filter(|mount| !mount.is_trigger()) {
            match make_read_only(&below(&self.root, &inner.point)) {
                // Another mount covers this one, or the node cannot reach it either.
                Ok(())
                | Err(Errno::EINVAL | Errno::ENOENT | Errno::ENOTDIR | Errno::EACCES | Errno::ENOTCONN) => {}
                Err(error) => return Err(failed(&inner.point, error)),
            }
        }
        Ok(())
    }

    /// Makes this tree the root of the namespace. Unlike pivot_root(2), this also works if the host's root is an initramfs.
    pub(super) fn become_root(&self) -> io::Result<()> {
        chdir(&self.root)?;
        mount(Some("."), "/", NONE, MsFlags::MS_MOVE, NONE)?;
        Ok(chroot(".")?)
    }

    fn overlay(&mut self, number: usize, path: &Path, host: Option<&File>) -> io::Result<()> {
        let (upper, work) = (upper_of(number), PathBuf::from(format!("work-{number}")));
        [&upper, &work].into_iter().try_for_each(fs::create_dir)?;
        let middle = open_directory(self.skeleton.place(path))?;
        copy_attributes(&middle.metadata()?, &upper)?;
        let lower =
            Vec::from_iter([&middle].into_iter().chain(host).map(|file| path_of(file).display().to_string()));
        // Without `xino`, a file keeps the inode number that it has on the host.
        let directories =
            format!("lowerdir={},upperdir={},workdir={}", lower.join(":"), upper.display(), work.display());
        let options = directories + ",userxattr,xino=off";
        let place = below(&self.root, path);
        mount(Some("overlay"), &place, Some("overlay"), MsFlags::empty(), Some(options.as_str()))?;
        self.overlays.push(Overlay { path: path.to_owned(), upper, device: place.metadata()?.dev() });
        Ok(())
    }

    /// A socket below an overlay refuses connections, but one in a read-only folder would accept them.
    fn hide_sockets(&self, folders: &[&PathBuf]) -> io::Result<()> {
        if folders.is_empty() {
            return Ok(());
        }
        let sockets = crate::sandbox::sockets_of_host().iter().filter_map(|path| path.canonicalize().ok());
        for path in sockets.filter(|path| folders.iter().any(|folder| path.starts_with(folder))) {
            let place = below(&self.root, &path);
            if place.metadata().is_ok_and(|found| found.file_type().is_socket()) {
                bind("/dev/null".as_ref(), &place).map_err(|error| failed(&path, error))?;
            }
        }
        Ok(())
    }

    /// Of the kernel's settings, a node may change only those of its own network.
    fn mount_kernel_files(&self) -> io::Result<()> {
        self.show_writable("/proc".as_ref())?;
        ["/sys", "/proc/sys", "/proc/sysrq-trigger"]
            .iter()
            .try_for_each(|path| self.show_read_only(path.as_ref()))?;
        self.show_writable("/proc/sys/net".as_ref())?;
        let options = Some("newinstance,ptmxmode=0666,mode=0620");
        // Some kernels have no terminals, and few stores need one.
        let _ =
            mount(Some("devpts"), &self.root.join("dev/pts"), Some("devpts"), MsFlags::MS_NOSUID, options);
        Ok(())
    }
}

fn upper_of(number: usize) -> PathBuf {
    format!("upper-{number}").into()
}

pub(super) fn bind(source: &Path, place: &Path) -> nix::Result<()> {
    mount(Some(source), place, NONE, MsFlags::MS_BIND | MsFlags::MS_REC, NONE)
}

fn make_read_only(place: &Path) -> nix::Result<()> {
    let present = statvfs(place)?.flags();
    let locked = LOCKED_FLAGS.into_iter().filter(|(flag, _)| present.contains(*flag)).map(|(_, flag)| flag);
    let flags = MsFlags::MS_REMOUNT | MsFlags::MS_BIND | MsFlags::MS_RDONLY | MsFlags::from_iter(locked);
    mount(NONE, place, NONE, flags, NONE)
}

fn refused(path: &Path, error: &io::Error) -> ReadOnlyFolder {
    ReadOnlyFolder { path: path.to_owned(), reason: format!("the kernel refuses an overlay: {error}") }
}

fn failed(path: &Path, error: Errno) -> io::Error {
    let error = io::Error::from(error);
    io::Error::new(error.kind(), format!("cannot mount {}: {error}", path.display()))
}
