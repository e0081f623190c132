//! The tree of directories on which the layers of a cluster are mounted.
//!
//! In a user namespace, a directory with a mount point below it cannot be the lower layer of an overlay. The skeleton has a copy of each
//! such directory, and each of its subdirectories gets an overlay of its own. The skeleton also lies between the host and the node's
//! changes in those overlays. There it supplies the directories that overlayfs could not copy up, because their owner or their ACL
//! names an id that is not mapped. It also hides the sockets and pid files of the host's servers.
//!
//! Invariant: the host is only read, and no automount is triggered.
//! Reference: "Overlay Filesystem" in the documentation of Linux; "Restrictions on mount namespaces" in mount_namespaces(7).

use std::collections::{BTreeSet, VecDeque};
use std::fs::{self, File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt, PermissionsExt, chown, symlink};
use std::path::{Path, PathBuf};

use nix::NixPath;
use nix::sys::stat::{Mode, SFlag, mknod};
use nix::unistd::{AccessFlags, access};

use super::{ReadOnlyFolder, below};
use crate::mount_table::{Mount, MountTable};

/// The entries of `/dev` that a node has. Disks and terminals of the host are not among them.
const DEVICES: [&str; 10] =
    ["null", "zero", "full", "random", "urandom", "tty", "fuse", "kvm", "net/tun", "shm"];
const DEVICE_LINKS: [(&str, &str); 5] = [
    ("fd", "/proc/self/fd"),
    ("stdin", "/proc/self/fd/0"),
    ("stdout", "/proc/self/fd/1"),
    ("stderr", "/proc/self/fd/2"),
    ("ptmx", "pts/ptmx"),
];
/// Servers write to the subdirectories of these.
const SYSTEM_FOLDERS: [&str; 3] = ["/run", "/var", "/usr/local"];
/// The limits on the files that are copied. The others are read-only.
const FILE_BYTES_MAX: u64 = 256 << 10;
const COPIED_BYTES_MAX: u64 = 32 << 20;
/// A directory with more subdirectories, such as that of Docker's images, is not worth an overlay for each, unless the run needs it.
const SUBDIRECTORIES_MAX: usize = 256;
/// How many directories of a project are examined, from its top down.
const PROJECT_DIRECTORIES_MAX: usize = 2000;

pub(super) struct Skeleton {
    pub(super) root: PathBuf,
    pub(super) mounts: MountTable,
    /// The directories that get an overlay.
    pub(super) overlaid: Vec<PathBuf>,
    /// The files and devices that are mounted read-only.
    pub(super) files: Vec<PathBuf>,
    pub(super) read_only: Vec<ReadOnlyFolder>,
    /// The directories with a mount point below them.
    copied: BTreeSet<PathBuf>,
    copied_bytes: u64,
    /// The paths that the run needs, without links.
    needed: Vec<PathBuf>,
    /// The mounts below this directory are the harness's own, and do not keep it from being a lower layer.
    run_dir: PathBuf,
}

impl Skeleton {
    /// Builds the skeleton in the new directory `root`.
    pub(super) fn build(root: PathBuf, run_dir: &Path, needed: Vec<PathBuf>) -> io::Result<Self> {
        let mut skeleton = Self {
            root,
            mounts: MountTable::read("thread-self")?,
            overlaid: Vec::new(),
            files: Vec::new(),
            read_only: Vec::new(),
            copied: BTreeSet::new(),
            copied_bytes: 0,
            needed,
            run_dir: run_dir.to_owned(),
        };
        skeleton.supply("/".as_ref())?;
        skeleton.copy_directory("/".as_ref())?;
        for path in skeleton.needed.iter().filter(|path| path.is_dir()) {
            skeleton.supply(path)?;
        }
        for folder in SYSTEM_FOLDERS {
            skeleton.subdirectories(folder.as_ref()).iter().try_for_each(|path| skeleton.supply(path))?;
        }
        skeleton.reset_runtime_folders()?;
        Ok(skeleton)
    }

    pub(super) fn place(&self, path: &Path) -> PathBuf {
        below(&self.root, path)
    }

    /// Makes sure that each layer has a place on which this file or directory of the host can be mounted.
    pub(super) fn add_mount_point(&self, path: &Path) -> io::Result<()> {
        if path.is_dir() {
            return self.supply(path);
        }
        path.parent().map_or(Ok(()), |parent| self.supply(parent))?;
        // It may be a whiteout.
        let _ = fs::remove_file(self.place(path));
        File::create(self.place(path)).map(drop)
    }

    /// Supplies the directories of a project that you may write to, and that overlayfs could not copy up together with those above them.
    pub(super) fn supply_project(&self, project: &Path) -> io::Result<()> {
        let run_dir = crate::path_alias::of_user(&self.run_dir);
        let mut open = VecDeque::from([(project.to_owned(), false)]);
        for _ in 0..PROJECT_DIRECTORIES_MAX {
            let Some((path, is_below_obstacle)) = open.pop_front() else { break };
            let Ok(found) = path.metadata() else { continue };
            let mut has_obstacle = is_below_obstacle || is_unmapped(&found) || has_acl(&path);
            if has_obstacle && access(&path, AccessFlags::W_OK).is_ok() {
                self.supply(&path)?;
                has_obstacle = false;
            }
            // Most file systems count the subdirectories among the links. Earlier runs would use up the limit.
            let is_skipped = found.nlink() == 2
                || (path != project && run_dir.starts_with(&path))
                || ["/proc", "/sys", "/dev"].map(Path::new).contains(&&*path);
            if !is_skipped {
                open.extend(self.subdirectories(&path).into_iter().map(|inner| (inner, has_obstacle)));
            }
        }
        Ok(())
    }

    /// Creates a directory and those above it, with the attributes that they have on the host.
    fn supply(&self, path: &Path) -> io::Result<()> {
        let place = self.place(path);
        if place.is_dir() {
            return Ok(());
        }
        path.parent().map_or(Ok(()), |parent| self.supply(parent))?;
        fs::create_dir(&place)?;
        path.metadata().map_or(Ok(()), |found| copy_attributes(&found, &place))
    }

    fn copy_directory(&mut self, directory: &Path) -> io::Result<()> {
        self.copied.insert(directory.to_owned());
        // A directory may be searchable without being readable.
        let known = self.mounts.iter().map(|mount| &mount.point).chain(&self.needed);
        let mut entries: BTreeSet<PathBuf> = known
            .filter_map(|path| Some(directory.join(path.strip_prefix(directory).ok()?.iter().next()?)))
            .collect();
        entries.extend(entries_of(directory).map(|entry| entry.path()));
        entries.iter().try_for_each(|path| self.copy_entry(path))
    }

    fn copy_entry(&mut self, path: &Path) -> io::Result<()> {
        let has_mounts = self.mounts.below(path).any(|mount| !self.is_own(&mount.point));
        if !has_mounts && self.is_trigger(path) {
            return fs::create_dir(self.place(path));
        }
        // Entries come and go, above all in `/tmp`.
        let Ok(found) = path.symlink_metadata() else { return Ok(()) };
        if found.is_symlink() {
            return path.read_link().map_or(Ok(()), |target| symlink(target, self.place(path)));
        }
        if !found.is_dir() {
            return self.copy_file(path, &found);
        }
        self.supply(path)?;
        match path.to_str() {
            Some("/proc" | "/sys") => {}
            Some("/dev") => self.copy_devices()?,
            _ if access(path, AccessFlags::X_OK).is_err() => {}
            _ if !has_mounts => self.overlaid.push(path.to_owned()),
            _ if self.is_worth_copying(path) => self.copy_directory(path)?,
            _ => self.read_only.push(ReadOnlyFolder {
                path: path.to_owned(),
                reason: format!("it has mount points, and more than {SUBDIRECTORIES_MAX} folders"),
            }),
        }
        Ok(())
    }

    fn copy_file(&mut self, path: &Path, found: &Metadata) -> io::Result<()> {
        let is_device = found.file_type().is_char_device() && path.starts_with("/dev");
        if !(found.is_file() || is_device) || is_left_by_server(path) {
            return Ok(());
        }
        let mut copy = File::create(self.place(path))?;
        let is_small = found.len() <= FILE_BYTES_MAX && self.copied_bytes + found.len() <= COPIED_BYTES_MAX;
        if is_device
            || !is_small
            || File::open(path).and_then(|mut file| io::copy(&mut file, &mut copy)).is_err()
        {
            self.files.push(path.to_owned());
            return Ok(());
        }
        self.copied_bytes += found.len();
        copy.set_modified(found.modified()?)?;
        copy_attributes(found, &self.place(path))
    }

    fn copy_devices(&mut self) -> io::Result<()> {
        let dev = Path::new("/dev");
        ["net", "pts", "mqueue"].iter().try_for_each(|name| fs::create_dir(self.place(&dev.join(name))))?;
        DEVICE_LINKS.iter().try_for_each(|(name, target)| symlink(target, self.place(&dev.join(name))))?;
        DEVICES.iter().try_for_each(|name| self.copy_entry(&dev.join(name)))
    }

    /// Makes `/run` and `/tmp` look as they do before the host's servers start. A node may write to the folder of any package in `/run`.
    fn reset_runtime_folders(&self) -> io::Result<()> {
        let packages = self.subdirectories("/run".as_ref());
        for place in packages.iter().map(|path| self.place(path)) {
            let found = place.metadata()?;
            if found.uid() != 0 {
                fs::set_permissions(&place, Permissions::from_mode(found.mode() | 0o077))?;
            }
        }
        let folders = packages.iter().map(PathBuf::as_path).chain(["/run", "/tmp"].map(Path::new));
        for folder in folders.filter(|folder| !self.copied.contains(*folder) && !folder.is_symlink()) {
            for path in entries_of(folder).map(|entry| entry.path()).filter(|path| is_left_by_server(path)) {
                // A kernel that refuses a whiteout has no overlays for a user namespace either.
                let _ = mknod(&self.place(&path), SFlag::S_IFCHR, Mode::empty(), 0);
            }
        }
        Ok(())
    }

    /// The subdirectories that can be entered.
    fn subdirectories(&self, directory: &Path) -> Vec<PathBuf> {
        if directory.canonicalize().ok().as_deref() != Some(directory) {
            return Vec::new();
        }
        let found = entries_of(directory).filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
        let is_open = |path: &PathBuf| !self.is_trigger(path) && access(path, AccessFlags::X_OK).is_ok();
        found.map(|entry| entry.path()).filter(is_open).collect()
    }

    fn is_worth_copying(&self, directory: &Path) -> bool {
        self.needed.iter().any(|path| path.starts_with(directory))
            || self.subdirectories(directory).len() <= SUBDIRECTORIES_MAX
    }

    fn is_trigger(&self, path: &Path) -> bool {
        self.mounts.holder(path).is_some_and(Mount::is_trigger)
    }

    fn is_own(&self, point: &Path) -> bool {
        point.starts_with(&self.run_dir) && point != self.run_dir
    }
}

fn entries_of(directory: &Path) -> impl Iterator<Item = fs::DirEntry> + use<> {
    fs::read_dir(directory).into_iter().flatten().flatten()
}

/// Whether this is the socket of a server of the host, the lock of such a socket, or its pid file. Those would keep a node from starting.
fn is_left_by_server(path: &Path) -> bool {
    let is_socket = |path: &Path| path.symlink_metadata().is_ok_and(|found| found.file_type().is_socket());
    match path.extension().and_then(|ending| ending.to_str()) {
        Some("pid") => path.starts_with("/run"),
        Some("lock") => is_socket(&path.with_extension("")),
        _ => is_socket(path),
    }
}

/// The kernel shows an id that is not mapped as that of `nobody`.
fn is_unmapped(found: &Metadata) -> bool {
    const OVERFLOW_ID: u32 = 65534;
    [found.uid(), found.gid()].contains(&OVERFLOW_ID)
}

fn has_acl(path: &Path) -> bool {
    [c"system.posix_acl_access", c"system.posix_acl_default"].iter().any(|name| {
        // SAFETY: both texts end with a zero. With a size of 0, the call only returns the length of the value.
        let length = |path: &std::ffi::CStr| unsafe {
            libc::getxattr(path.as_ptr(), name.as_ptr(), std::ptr::null_mut(), 0)
        };
        path.with_nix_path(length).is_ok_and(|length| length > 0)
    })
}

/// Whether the sandbox has all users of the host. Only then can overlayfs copy up any file.
pub(crate) fn maps_all_users() -> bool {
    let map = fs::read_to_string("/proc/self/uid_map").unwrap_or_default();
    map.split_whitespace().nth(2).and_then(|count| count.parse().ok()) == Some(u32::MAX)
}

pub(super) fn copy_attributes(found: &Metadata, place: &Path) -> io::Result<()> {
    // An owner that is not mapped is refused, and the copy then belongs to the node.
    let _ = chown(place, Some(found.uid()), Some(found.gid()));
    fs::set_permissions(place, found.permissions())
}
