//! The places of the host in which the nodes of a cluster need room.

use std::io;
use std::time::Instant;

use super::Cluster;
use super::files::Files;
use crate::host_disks::{HostDisks, LowDisk};

/// Watches each file system of the host that a node writes to. A simulated disk is none of them, nor is one that has a quota.
pub(super) fn watch(files: &Files) -> io::Result<HostDisks> {
    let mut places = vec![("the run directory (--out)".to_owned(), files.run_dir.clone())];
    let folders = files.writable.paths.iter().filter(|path| path.is_dir());
    places.extend(folders.map(|path| ("a path under `writable`".to_owned(), path.clone())));
    HostDisks::watch(places)
}

impl Cluster {
    /// The file system of the host that had the least room so far, if any had little. `time_of` gives the time of the run.
    pub fn low_host_disk(&self, time_of: &dyn Fn(Instant) -> u64) -> Option<LowDisk> {
        self.host_disks.lowest(time_of)
    }
}
