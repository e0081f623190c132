//! The places of the host in which the nodes of a cluster need room.

use std::io;
use std::time::Instant;

use stores::node_directory::DATA;

use super::files::Files;
use super::node::NodeHost;
use super::{Cluster, ClusterOptions, Medium};
use crate::host_disks::{HostDisks, LowDisk};

/// Watches each file system of the host that a node writes to. A simulated disk is none of them.
pub(super) fn watch(files: &Files, options: &ClusterOptions) -> io::Result<HostDisks> {
    let mut places = vec![
        ("the run directory (--out)".to_owned(), files.run_dir.clone()),
        ("the layers in memory".to_owned(), files.clients_layer.storage()),
    ];
    places.extend(
        files
            .writable
            .iter()
            .map(|path| ("a path under `writable`".to_owned(), path.clone()))
            .filter(|(_, path)| path.is_dir()),
    );
    if options.medium == Medium::Memory {
        let data = |node: &NodeHost| ("`data: memory`".to_owned(), node.home.directory.join(DATA));
        places.extend(files.nodes.iter().map(data));
    }
    HostDisks::watch(places)
}

impl Cluster {
    /// The file system of the host that had the least room so far, if any had little. `time_of` gives the time of the run.
    pub fn low_host_disk(&self, time_of: &dyn Fn(Instant) -> u64) -> Option<LowDisk> {
        self.host_disks.lowest(time_of)
    }
}
