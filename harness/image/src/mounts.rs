//! The file tree of a container: the image under a layer in memory, the default file systems, and directories of the host.
//!
//! Invariant: no mount point is created in a directory of the host, wherever the links of the image lead.
//! Reference: the OCI Runtime Specification, "Default Filesystems", "Default Devices" and "Dev symbolic links"; pivot_root(2); and
//! "Overlay Filesystem" in the documentation of Linux.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::{env, io};

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sched::{CloneFlags, unshare};
use nix::unistd::pivot_root;

use crate::enter::failed;
use crate::paths::{inside, make_directory, remove};

const NONE: Option<&str> = None;
const DEVICES: [&str; 6] = ["null", "zero", "full", "random", "urandom", "tty"];
const DEVICE_LINKS: [(&str, &str); 5] = [
    ("fd", "/proc/self/fd"),
    ("stdin", "/proc/self/fd/0"),
    ("stdout", "/proc/self/fd/1"),
    ("stderr", "/proc/self/fd/2"),
    ("ptmx", "pts/ptmx"),
];

/// From now on, only this process and its children see its mounts.
pub(crate) fn make_private() -> io::Result<()> {
    unshare(CloneFlags::CLONE_NEWNS)
        .and_then(|()| mount(NONE, "/", NONE, MsFlags::MS_REC | MsFlags::MS_PRIVATE, NONE))
        .map_err(failed("create a mount namespace"))
}

pub(crate) fn bind(source: &Path, place: &Path) -> io::Result<()> {
    mount(Some(source), place, NONE, MsFlags::MS_BIND | MsFlags::MS_REC, NONE)
        .map_err(failed(&format!("mount {}", source.display())))
}

/// Creates a folder unless it exists, and mounts it.
fn mount_folder(folder: &Path, mode: u32, place: &Path) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    fs::set_permissions(folder, Permissions::from_mode(mode))?;
    bind(folder, place)
}

/// Keeps a mount out of all later bind mounts of the directories above it.
pub(crate) fn make_unbindable(place: &Path) -> io::Result<()> {
    Ok(mount(NONE, place, NONE, MsFlags::MS_UNBINDABLE, NONE)?)
}

/// The root of a container that is being set up.
pub(crate) struct Root {
    path: PathBuf,
    /// The folder of this container, with its upper directory and its `/dev`.
    own_folder: PathBuf,
    /// The places below it at which directories of the host are mounted.
    of_host: Vec<PathBuf>,
}

impl Root {
    /// Mounts the image with a layer over it, which lies in a new folder of the file system at `scratch`. Only one process may do so at a time.
    ///
    /// To name a file that fills `scratch`, the harness takes each folder on its second level for a part of a root directory.
    pub(crate) fn new(image: &Path, scratch: &Path) -> io::Result<Self> {
        let own_folder = scratch.join(fs::read_dir(scratch)?.count().to_string());
        fs::create_dir(&own_folder)?;
        env::set_current_dir(&own_folder)?;
        ["lower", "upper", "work", "root"].iter().try_for_each(fs::create_dir)?;
        // The options could not hold a path with a comma or a colon.
        bind(image, "lower".as_ref())?;
        let options = Some("lowerdir=lower,upperdir=upper,workdir=work,userxattr");
        mount(Some("overlay"), "root", Some("overlay"), MsFlags::empty(), options)
            .map_err(failed("mount the image, which needs overlayfs of Linux 5.11 or later"))?;
        Ok(Self { path: own_folder.join("root"), own_folder, of_host: Vec::new() })
    }

    pub(crate) fn own_folder(&self) -> &Path {
        &self.own_folder
    }

    /// The place of a directory of the container. It is created if it is missing.
    pub(crate) fn directory(&self, path: &Path) -> io::Result<PathBuf> {
        let place = inside(&self.path, path)?;
        if place.is_dir() {
            return Ok(place);
        }
        if self.of_host.iter().any(|shared| place.starts_with(shared)) {
            return Err(io::Error::other(format!(
                "cannot create {}: a link in the image leads from there into a directory of the host",
                path.display()
            )));
        }
        make_directory(&place).map_err(failed(&format!("create {} in the image", path.display())))?;
        // It may lie in a volume, and the store would not be to blame for its loss.
        for parent in place.ancestors().skip(1).take_while(|parent| parent.starts_with(&self.path)) {
            File::open(parent)?.sync_all()?;
        }
        Ok(place)
    }

    /// Mounts `/proc`, `/sys` and a new `/dev`. All containers of this start share its `shm`.
    pub(crate) fn mount_defaults(&mut self) -> io::Result<()> {
        for name in ["proc", "sys"] {
            let source = Path::new("/").join(name);
            let place = self.path.join(name);
            make_directory(&place)?;
            if source.is_dir() {
                bind(&source, &place)?;
                self.of_host.push(place);
            }
        }
        let dev = self.path.join("dev");
        make_directory(&dev)?;
        mount_folder(&self.own_folder.join("devices/dev"), 0o755, &dev)?;
        for name in DEVICES {
            // A user namespace cannot create devices.
            let device = Path::new("/dev").join(name);
            if device.exists() {
                File::create(dev.join(name))?;
                bind(&device, &dev.join(name))?;
            }
        }
        DEVICE_LINKS.iter().try_for_each(|(name, target)| symlink(target, dev.join(name)))?;
        ["pts", "shm"].iter().try_for_each(|name| fs::create_dir(dev.join(name)))?;
        let options = Some("newinstance,ptmxmode=0666,mode=0620");
        // Some kernels have no terminals, and few stores need one.
        let _ = mount(Some("devpts"), &dev.join("pts"), Some("devpts"), MsFlags::MS_NOSUID, options);
        mount_folder(
            &self.own_folder.with_file_name("common").join("memory/dev/shm"),
            0o1777,
            &dev.join("shm"),
        )
    }

    /// Replaces a file in `/etc`, also if it is a link. Call this before [`Self::share`].
    pub(crate) fn write_in_etc(&self, name: &str, content: &[u8]) -> io::Result<()> {
        let place = self.directory("/etc".as_ref())?.join(name);
        remove(&place)
            .and_then(|()| fs::write(&place, content))
            .map_err(failed(&format!("write /etc/{name}")))
    }

    /// Shows a directory of the host at its own path. It does not cover the places in `kept`: the entries around them are mounted
    /// one by one.
    pub(crate) fn share(&mut self, directory: &Path, kept: &[PathBuf]) -> io::Result<()> {
        let place = self.directory(directory)?;
        if !kept.iter().any(|kept| kept.starts_with(&place)) {
            bind(directory, &place)?;
            self.of_host.push(place);
            return Ok(());
        }
        if kept.contains(&place) {
            return Ok(());
        }
        for entry in fs::read_dir(directory)? {
            let entry = entry?;
            let source = entry.path();
            let target = place.join(entry.file_name());
            let kind = entry.file_type()?;
            if kind.is_dir() {
                make_directory(&target)?;
                self.share(&source, kept)?;
            } else if !kept.iter().any(|kept| kept.starts_with(&target)) {
                remove(&target)?;
                if kind.is_symlink() {
                    symlink(fs::read_link(&source)?, &target)?;
                } else {
                    File::create_new(&target)?;
                    bind(&source, &target)?;
                }
            }
        }
        Ok(())
    }

    /// The path that a place has inside the container.
    pub(crate) fn path_of(&self, place: &Path) -> PathBuf {
        Path::new("/").join(place.strip_prefix(&self.path).unwrap_or(place))
    }

    /// Makes it the root of this process, which then sees nothing else of the host.
    pub(crate) fn enter(self) -> io::Result<()> {
        env::set_current_dir(&self.path)?;
        pivot_root(".", ".")
            .and_then(|()| umount2(".", MntFlags::MNT_DETACH))
            .map_err(failed("enter the image"))
    }
}
