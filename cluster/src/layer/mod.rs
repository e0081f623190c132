//! The files of the host as one node, or the client programs, see them: under overlays whose upper directories lie in memory.
//!
//! Invariant: a process in a layer really writes only to the paths that were named for that. All its other changes stay in the layer,
//! which lives as long as its cluster, or they are refused. This guards against mistakes, and not against a hostile program.
//! Reference: "Overlay Filesystem" in the documentation of Linux.

mod changes;
mod locks;
mod mounting;
mod runtime_folders;
mod skeleton;

use std::collections::BTreeSet;
use std::ffi::CString;
use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use nix::fcntl::{OFlag, OpenHow, ResolveFlag, openat2};
use nix::mount::{MsFlags, mount};
use nix::sched::{CloneFlags, setns, unshare};
use nix::unistd::{chdir, chroot, fchdir};
use parking_lot::Mutex;

use crate::hosts::{on_thread, own_namespace};
use crate::quota::{Quota, Quotas, Tmpfs};
pub(crate) use changes::{Change, is_byproduct};
pub use locks::locked_in_several;
use mounting::Tree;
use skeleton::Skeleton;
pub(crate) use skeleton::maps_all_users;

const NONE: Option<&str> = None;
/// How much a layer may hold, unless the store file says otherwise.
pub(crate) const USUAL_SIZE: u64 = 256 << 20;
/// The folder of a run on which the skeleton and the upper directories are mounted while the layers are made.
const SCRATCH: &str = ".layers";

/// The devices of the mounts through which the layers of this sandbox show the host.
static DEVICES: Mutex<Vec<u64>> = Mutex::new(Vec::new());

/// Whether a directory on this device lies in a layer. Otherwise it is the host's own, or a container's.
pub(crate) fn has_device(device: u64) -> bool {
    DEVICES.lock().contains(&device)
}

/// A folder of the host that has no overlay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadOnlyFolder {
    pub path: PathBuf,
    pub reason: String,
}

/// What the layers of a cluster have in common. No path has a link in it.
pub(crate) struct LayerOptions<'a> {
    pub(crate) run_dir: &'a Path,
    /// The paths that all layers really write to.
    pub(crate) writable: &'a [PathBuf],
    /// The unpacked images. A container puts its own overlay on one, and the kernel stacks at most two.
    pub(crate) images: &'a [PathBuf],
    /// How much each layer may hold.
    pub(crate) bytes: u64,
    pub(crate) quotas: &'a Quotas,
}

#[derive(Debug)]
struct Overlay {
    path: PathBuf,
    /// The upper directory, relative to the storage of its layer.
    upper: PathBuf,
    device: u64,
}

#[derive(Debug)]
pub(crate) struct Layer {
    view: View,
    quota: Arc<Quota>,
    /// The file system of the upper directories.
    storage: Arc<Tmpfs>,
    skeleton: Arc<File>,
    overlays: Vec<Overlay>,
    read_only: Vec<ReadOnlyFolder>,
    devices: Vec<u64>,
    /// The real directory of all nodes and its path, until it is shown.
    all_nodes: Mutex<Option<(File, PathBuf)>>,
}

impl Layer {
    /// Makes one layer for each list of own directories. The disks must be mounted later, so that they arrive by propagation.
    pub(crate) fn build_all(options: &LayerOptions<'_>, own: &[Vec<PathBuf>]) -> io::Result<Vec<Arc<Self>>> {
        let scratch = options.run_dir.join(SCRATCH);
        fs::create_dir_all(&scratch)?;
        let layers = on_thread(|| {
            unshare(CloneFlags::CLONE_NEWNS)?;
            mount(NONE, "/", NONE, MsFlags::MS_REC | MsFlags::MS_SLAVE, NONE)?;
            mount(Some("tmpfs"), &scratch, Some("tmpfs"), MsFlags::empty(), Some("mode=0700"))?;
            let skeleton = build_skeleton(options, own, &scratch)?;
            let handle = Arc::new(open_directory(&skeleton.root)?);
            let build = |(number, own): (usize, &Vec<PathBuf>)| {
                let directory = scratch.join(number.to_string());
                on_thread(|| Self::build(&skeleton, &directory, options, own, &handle)).map(Arc::new)
            };
            own.iter().enumerate().map(build).collect()
        });
        fs::remove_dir(&scratch)?;
        layers
    }

    fn build(
        skeleton: &Skeleton,
        directory: &Path,
        options: &LayerOptions<'_>,
        own: &[PathBuf],
        skeleton_root: &Arc<File>,
    ) -> io::Result<Self> {
        let working_directory = std::env::current_dir().ok();
        unshare(CloneFlags::CLONE_NEWNS)?;
        let quota = options.quotas.add(options.bytes);
        fs::create_dir(directory)?;
        let storage = quota.mount(directory, 0o700, Tree::layout(skeleton))?;
        let tree = Tree::mount(skeleton, directory)?;
        options.images.iter().try_for_each(|image| tree.show_read_only(image))?;
        let real = Vec::from_iter(options.writable.iter().chain(own));
        let is_outermost =
            |path: &&&PathBuf| !real.iter().any(|outer| path.starts_with(outer) && outer != *path);
        real.iter().filter(is_outermost).try_for_each(|path| tree.show_writable(path))?;
        let nodes = options.run_dir.join("nodes");
        let all_nodes = Mutex::new(Some((open_directory(&nodes)?, nodes)));
        tree.become_root()?;
        // If it cannot be entered, the harness could not use it either.
        let _ = working_directory.map(std::env::set_current_dir);
        let view = View::of_this_thread()?;
        let Tree { overlays, read_only, .. } = tree;
        let devices = overlays.iter().map(|overlay| overlay.device).chain([view.root.metadata()?.dev()]);
        let devices = Vec::from_iter(devices);
        DEVICES.lock().extend(&devices);
        let skeleton = Arc::clone(skeleton_root);
        Ok(Self { view, quota, storage, skeleton, overlays, read_only, devices, all_nodes })
    }

    pub(crate) fn read_only_folders(&self) -> &[ReadOnlyFolder] {
        &self.read_only
    }

    pub(crate) fn root(&self) -> &Arc<File> {
        &self.view.root
    }

    /// The limit on the layer, and on all other files that its host keeps in memory.
    pub(crate) fn quota(&self) -> &Quota {
        &self.quota
    }

    /// Does some work on a thread that sees this layer.
    pub(crate) fn run<T: Send>(&self, work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
        self.view.run(work)
    }

    /// Makes a command see this layer. Call this after its directory is set.
    pub(crate) fn enter(&self, command: &mut Command) -> io::Result<()> {
        self.view.enter(command)
    }

    /// The path by which the harness reaches what the node finds at `path`, which may be an earlier result. Links are followed in the layer.
    pub(crate) fn locate(&self, path: &Path) -> Option<PathBuf> {
        let root = path_of(self.root());
        Some(below(&root, &self.resolve(path.strip_prefix(&root).unwrap_or(path))?))
    }

    /// The path without links of a file that exists in this layer.
    pub(crate) fn resolve(&self, path: &Path) -> Option<PathBuf> {
        let how =
            OpenHow::new().flags(OFlag::O_PATH | OFlag::O_CLOEXEC).resolve(ResolveFlag::RESOLVE_IN_ROOT);
        path_of(&openat2(self.root(), path, how).ok()?).read_link().ok()
    }

    /// Lets a twin really write to the directory of its original. Returns whether that is new.
    pub(crate) fn show_all_nodes(&self) -> io::Result<bool> {
        let Some((nodes, place)) = self.all_nodes.lock().take() else { return Ok(false) };
        self.run(|| Ok(mounting::bind(&path_of(&nodes), &place)?)).map(|()| true)
    }

    /// Drops the cached lookups, so that a program that was rebuilt on the host since then is seen.
    pub(crate) fn refresh(&self) -> io::Result<()> {
        self.run(|| {
            // Any other file system that has come to cover the path must not be remounted.
            let is_on_top =
                |overlay: &&Overlay| overlay.path.metadata().is_ok_and(|top| top.dev() == overlay.device);
            let remount =
                |overlay: &Overlay| Ok(mount(NONE, &overlay.path, NONE, MsFlags::MS_REMOUNT, NONE)?);
            self.overlays.iter().filter(is_on_top).try_for_each(remount)
        })
    }
}

impl Drop for Layer {
    fn drop(&mut self) {
        // The kernel gives the numbers to later mounts.
        DEVICES.lock().retain(|device| !self.devices.contains(device));
    }
}

fn build_skeleton(options: &LayerOptions<'_>, own: &[Vec<PathBuf>], scratch: &Path) -> io::Result<Skeleton> {
    let resolved =
        |paths: Vec<PathBuf>| Vec::from_iter(paths.iter().filter_map(|path| path.canonicalize().ok()));
    let projects =
        resolved(crate::path_alias::store_folders().into_iter().chain(std::env::current_dir()).collect());
    let mut needed = ["/tmp", "/var/tmp", "/run", "/etc"].map(PathBuf::from).to_vec();
    needed.extend([options.run_dir.to_owned(), std::env::temp_dir()]);
    needed.extend(std::env::home_dir().into_iter().chain(std::env::current_exe()).chain(projects.clone()));
    let skeleton = Skeleton::build(scratch.join("skeleton"), options.run_dir, resolved(needed))?;
    if !maps_all_users() {
        BTreeSet::from_iter(&projects)
            .into_iter()
            .try_for_each(|project| skeleton.supply_project(project))?;
    }
    let mut mounted = own.iter().flatten().chain(options.writable).chain(options.images);
    mounted.try_for_each(|path| skeleton.add_mount_point(path))?;
    Ok(skeleton)
}

/// A mount namespace, with a root and a working directory in it. `setns` resets both of these.
#[derive(Clone, Debug)]
pub(crate) struct View {
    mounts: Arc<OwnedFd>,
    root: Arc<File>,
    working_directory: Option<Arc<File>>,
}

impl View {
    pub(crate) fn of_this_thread() -> io::Result<Self> {
        Ok(Self {
            mounts: Arc::new(own_namespace("mnt")?),
            root: Arc::new(open_directory("/")?),
            working_directory: open_directory(".").ok().map(Arc::new),
        })
    }

    /// Does some work on a thread that has this view.
    pub(crate) fn run<T: Send>(&self, work: impl FnOnce() -> io::Result<T> + Send) -> io::Result<T> {
        on_thread(|| {
            unshare(CloneFlags::CLONE_FS)?;
            self.move_here()?;
            work()
        })
    }

    /// Gives a command this view. Call this after its directory is set.
    pub(crate) fn enter(&self, command: &mut Command) -> io::Result<()> {
        let directory = command.get_current_dir().map(|path| CString::new(path.as_os_str().as_bytes()));
        let (view, directory) = (self.clone(), directory.transpose()?);
        let enter = move || {
            view.move_here()?;
            Ok(directory.as_deref().map_or(Ok(()), chdir)?)
        };
        // SAFETY: the closure makes only system calls, and allocates nothing.
        unsafe { command.pre_exec(enter) };
        Ok(())
    }

    /// Async-signal-safe.
    fn move_here(&self) -> io::Result<()> {
        setns(&self.mounts, CloneFlags::CLONE_NEWNS)?;
        fchdir(&self.root)?;
        chroot(c".")?;
        Ok(self.working_directory.as_ref().map_or(Ok(()), fchdir)?)
    }
}

pub(crate) fn open_directory(path: impl AsRef<Path>) -> io::Result<File> {
    OpenOptions::new().read(true).custom_flags(libc::O_PATH | libc::O_DIRECTORY).open(path)
}

/// A path that leads to an open file from any mount namespace.
pub(crate) fn path_of(file: &impl AsRawFd) -> PathBuf {
    format!("/proc/self/fd/{}", file.as_raw_fd()).into()
}

/// The place of an absolute path in the tree with this root.
pub(crate) fn below(root: &Path, path: &Path) -> PathBuf {
    root.join(path.strip_prefix("/").unwrap_or(path))
}
