//! The files of the host that several layers have locked at once. Each has locked its own, so no lock excludes another.
//!
//! Reference: proc(5), `/proc/PID/fdinfo`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use super::{below, has_device};
use crate::{path_alias, procfs};

/// The paths on which the running processes of more than one layer hold an exclusive lock.
pub fn locked_in_several() -> Vec<PathBuf> {
    let mut devices: BTreeMap<PathBuf, BTreeSet<u64>> = BTreeMap::new();
    for process in procfs::ids() {
        let process = PathBuf::from(format!("/proc/{process}"));
        for descriptor in fs::read_dir(process.join("fd")).into_iter().flatten().flatten() {
            if let Some((path, device)) = lock_of(&process, descriptor.file_name().as_ref()) {
                devices.entry(path).or_default().insert(device);
            }
        }
    }
    devices
        .into_iter()
        .filter(|(_, devices)| devices.len() > 1)
        .map(|(path, _)| path_alias::of_user(&path))
        .collect()
}

/// The path that a descriptor has locked, and the device of its overlay.
fn lock_of(process: &Path, descriptor: &Path) -> Option<(PathBuf, u64)> {
    let about = fs::read_to_string(process.join("fdinfo").join(descriptor)).ok()?;
    about.lines().find(|line| line.starts_with("lock:") && line.contains(" WRITE "))?;
    let path = process.join("fd").join(descriptor).read_link().ok()?;
    let device = below(&process.join("root"), path.parent()?).metadata().ok()?.dev();
    has_device(device).then_some((path, device))
}
