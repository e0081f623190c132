//! Finds the file of a call in the data directory, also if the process reaches it by another path: through a link, or through a
//! volume of its container.
//!
//! Invariant: the mounts of a container are complete when it gets its root, so they are read once for each root.
//! Reference: `/proc/PID/mountinfo` in proc(5); openat2(2).

use std::fs::{self, File};
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};

use nix::fcntl::{OFlag, OpenHow, ResolveFlag, openat2};
use stores::node_directory::{self, DataLocation};

use super::FileCall;
use crate::layer;
use crate::mount_table::MountTable;

/// The volumes are kept for this many roots. Each service of a node has its own.
const ROOTS_MAX: usize = 32;

/// The device and the inode of a root directory.
type RootId = (u64, u64);

/// A data directory, as the processes of a node see it.
#[derive(Clone, Debug)]
pub(crate) struct DataView {
    directory: PathBuf,
    location: DataLocation,
    own_root: Option<RootId>,
    containers: Vec<(RootId, Vec<MountPoint>)>,
}

/// A mount point of a container.
#[derive(Clone, Debug, PartialEq, Eq)]
struct MountPoint {
    path: PathBuf,
    /// The part of the data directory that is mounted there, if any.
    in_data: Option<PathBuf>,
}

impl DataView {
    pub(crate) fn new(directory: PathBuf, location: DataLocation) -> Self {
        Self { directory, location, own_root: root_id("/"), containers: Vec::new() }
    }

    pub(crate) fn directory(&self) -> &Path {
        &self.directory
    }

    /// The path of the file relative to the data directory. `None` if it lies outside the node's directory.
    pub(crate) fn find(&mut self, file: &FileCall) -> Option<PathBuf> {
        if let Some(below) = self.find_path(file.thread, &file.path) {
            return Some(below);
        }
        let resolved = file.resolved();
        let below = resolved.as_ref().and_then(|path| self.find_path(file.thread, path));
        below.or_else(|| Some(Path::new("..").join(self.beside(resolved.as_ref().unwrap_or(&file.path))?)))
    }

    /// The path relative to the node's directory, if faults reach the file there.
    pub(crate) fn beside<'p>(&self, path: &'p Path) -> Option<&'p Path> {
        let below = path.strip_prefix(self.directory.parent()?).ok()?;
        (self.location == DataLocation::Host && !self.is_of_harness(path)).then_some(below)
    }

    /// Whether the path leads to one of the harness's files in the directory of a node.
    pub(crate) fn is_of_harness(&self, path: &Path) -> bool {
        let in_run = self.directory.ancestors().nth(3).and_then(|run| path.strip_prefix(run).ok());
        in_run.and_then(|path| path.iter().nth(2)).is_some_and(node_directory::is_of_harness)
    }

    pub(crate) fn is_in_container(&self, thread: i32) -> bool {
        self.container_of(thread).is_some()
    }

    /// `None` if the thread sees the host, be it through a layer.
    fn container_of(&self, thread: i32) -> Option<RootId> {
        let root = root_id(&format!("/proc/{thread}/root"))?;
        (Some(root) != self.own_root && !layer::has_device(root.0)).then_some(root)
    }

    /// The path below the data directory. `None` if the file lies elsewhere.
    pub(crate) fn find_path(&mut self, thread: i32, path: &Path) -> Option<PathBuf> {
        if let Ok(below) = path.strip_prefix(&self.directory) {
            return Some(below.to_owned());
        }
        let root = self.container_of(thread)?;
        if self.containers.iter().all(|(known, _)| *known != root) {
            let own = MountTable::read("self").ok()?;
            let theirs = MountTable::read(thread).ok()?;
            if self.containers.len() == ROOTS_MAX {
                self.containers.clear();
            }
            self.containers.push((root, mount_points(&self.directory, &own, &theirs)?));
        }
        let (_, points) = self.containers.iter().find(|(known, _)| *known == root)?;
        below_data(points, path)
    }
}

fn root_id(path: &str) -> Option<RootId> {
    fs::metadata(path).ok().map(|root| (root.dev(), root.ino()))
}

fn below_data(points: &[MountPoint], path: &Path) -> Option<PathBuf> {
    // A later mount covers an earlier one.
    let point = points
        .iter()
        .filter(|point| path.starts_with(&point.path))
        .max_by_key(|point| point.path.as_os_str().len())?;
    Some(point.in_data.as_ref()?.iter().chain(path.strip_prefix(&point.path).ok()?).collect())
}

/// The mount points of a container, from the `mountinfo` of the harness and from that of the container.
fn mount_points(data: &Path, own: &MountTable, theirs: &MountTable) -> Option<Vec<MountPoint>> {
    let holder = own.holder(data)?;
    let data_on_device = holder.source.join(data.strip_prefix(&holder.point).ok()?);
    let points = theirs.iter().map(|mount| {
        let in_data = match mount.source.strip_prefix(&data_on_device) {
            Ok(below) if mount.device == holder.device => Some(below.to_owned()),
            _ => None,
        };
        MountPoint { path: mount.point.clone(), in_data }
    });
    Some(points.collect())
}

/// The path with the links among its directories resolved, as this thread would resolve them. Needs Linux 5.6.
pub(super) fn resolve_directories(thread: i32, path: &Path) -> Option<PathBuf> {
    let root = File::open(format!("/proc/{thread}/root")).ok()?;
    let how = OpenHow::new().flags(OFlag::O_PATH | OFlag::O_CLOEXEC).resolve(ResolveFlag::RESOLVE_IN_ROOT);
    let directory = openat2(root, path.parent()?, how).ok()?;
    Some(fs::read_link(format!("/proc/self/fd/{}", directory.as_raw_fd())).ok()?.join(path.file_name()?))
}

/// As [`resolve_directories`], and the file itself may be a link, even to a file that does not exist yet.
pub(super) fn resolve(thread: i32, path: &Path) -> Option<PathBuf> {
    let path = resolve_directories(thread, path)?;
    match fs::read_link(Path::new(&format!("/proc/{thread}/root")).join(path.strip_prefix("/").ok()?)) {
        Ok(target) => resolve_directories(thread, &path.parent()?.join(target)),
        Err(_) => Some(path),
    }
}

/// The path without `.` and `..`.
pub(crate) fn plain(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir {
            plain.pop();
        } else {
            plain.push(part);
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_in_a_volume_is_found_in_the_data_directory() {
        let own = b"1 0 8:1 / / rw\n2 1 8:1 /my\\040runs /srv/run rw\n";
        let theirs = b"5 4 0:40 / / rw\n\
            6 5 8:1 /my\\040runs/data/volume-db /db rw\n\
            7 6 8:1 /my\\040runs/data/volume-db-log /db/log rw\n\
            8 6 0:41 /my\\040runs/data/volume-db /db/other rw\n\
            9 5 8:1 /my\\040runs/database /base rw\n";
        let points =
            mount_points("/srv/run/data".as_ref(), &MountTable::parse(own), &MountTable::parse(theirs))
                .unwrap();
        let found = |path: &str| below_data(&points, path.as_ref()).map(|path| path.display().to_string());
        assert_eq!(found("/db").unwrap(), "volume-db");
        assert_eq!(found("/db/logs").unwrap(), "volume-db/logs");
        assert_eq!(found("/db/log/1").unwrap(), "volume-db-log/1");
        assert_eq!(["/db/other/a", "/base/a", "/dbx"].map(found), [None, None, None]);
    }
}
