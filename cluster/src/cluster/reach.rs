//! The data of the nodes that disk faults do not reach, and the disks that hold none or too much.
//!
//! Invariant: a node counts only if a fault was aimed at its files.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use serde::{Deserialize, Serialize};
use stores::node_directory::{DataLocation, HOME, SHARED};

use super::Cluster;
use super::node::NodeHost;
use crate::disk::Disk;
use crate::path_alias;
use crate::written::Reach;
use stores::system::NodeId;

const PATHS_MAX: usize = 3;

/// The files in which a node keeps data beyond the reach of a disk fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreachedData {
    pub node: NodeId,
    /// A few files, or the folders of many.
    pub paths: Vec<String>,
}

impl std::fmt::Display for UnreachedData {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let paths = self.paths.join(", ").replace(char::is_control, "?");
        write!(f, "{} keeps data outside `{{data}}`, in {paths}", self.node)
    }
}

/// A disk that its node has filled, although no fault made it full.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FilledDisk {
    pub node: NodeId,
    /// The size of the disk.
    pub bytes: u64,
}

impl std::fmt::Display for FilledDisk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (node, size) = (self.node, units::bytes_text(self.bytes));
        write!(
            f,
            "{node} has filled its simulated disk of {size}, so raise `disk-size` in the store file, or let it write less"
        )
    }
}

impl NodeHost {
    pub(super) fn data_beyond(&self, reach: Reach) -> Option<UnreachedData> {
        self.unreached(self.written.beyond(reach))
    }

    fn unreached(&self, paths: Vec<PathBuf>) -> Option<UnreachedData> {
        let paths = self.shown(paths);
        (!paths.is_empty()).then_some(UnreachedData { node: self.host(), paths })
    }

    /// The first few paths that may hold data, in a form that is the same in each run.
    fn shown(&self, mut paths: Vec<PathBuf>) -> Vec<String> {
        paths.retain(|path| !self.data_paths.excludes(path));
        if paths.len() > PATHS_MAX {
            paths.iter_mut().for_each(|path| path.set_file_name("*"));
        }
        let directory = &self.home.directory;
        let run = directory.ancestors().nth(2).unwrap_or(directory);
        let names =
            [(directory.join(HOME), "$HOME"), (directory.clone(), "."), (run.join(SHARED), "{shared}")];
        let shown = |path: &PathBuf| {
            let short =
                names.iter().find_map(|(top, name)| Some(Path::new(name).join(path.strip_prefix(top).ok()?)));
            short
                .unwrap_or_else(|| path_alias::of_user(path))
                .to_string_lossy()
                .replace(char::is_control, "?")
        };
        BTreeSet::from_iter(paths.iter().map(shown)).into_iter().take(PATHS_MAX).collect()
    }
}

impl Cluster {
    /// Follows the files that the nodes open, if the host allows that. Call this before the nodes start.
    pub fn watch_writes(&self) {
        self.watches_writes.store(self.intercepts_calls, Ordering::Relaxed);
        if self.intercepts_calls {
            self.nodes.iter().for_each(|node| node.written.follow(Arc::clone(node.machine.layer())));
        }
    }

    /// The data of this node that no disk fault could reach.
    pub fn unreachable_data(&self, node: NodeId) -> Option<UnreachedData> {
        self.node(node).ok()?.data_beyond(Reach::NodeDirectory)
    }

    /// The files outside `{data}` and the layer that may hold data of this node. No fault may hold its disk.
    pub fn writes_elsewhere(&self, node: NodeId) -> Vec<String> {
        self.node(node).map(|node| node.shown(node.written.changed_elsewhere())).unwrap_or_default()
    }

    /// Whether a disk fault has hit a node whose files nobody has followed, so that [`Self::unreached_data`] cannot know.
    pub fn is_reach_unknown(&self) -> bool {
        let is_in_doubt = |node: &NodeHost| {
            node.location != DataLocation::DataDirectory && node.written.faulted().is_some()
        };
        !self.watches_writes.load(Ordering::Relaxed) && self.nodes.iter().any(is_in_doubt)
    }

    /// Whether a fault has hit a simulated disk, and no node has changed any data on its own.
    pub fn are_disks_unused(&self) -> bool {
        let was_hit = |node: &NodeHost| node.own_disk().is_some() && node.written.faulted().is_some();
        self.nodes.iter().any(was_hit)
            && !self.nodes.iter().filter_map(NodeHost::own_disk).any(Disk::has_stored_data)
    }

    /// The first disk that was too small for its node. Such a run proves nothing about the store.
    pub fn filled_disk(&self) -> Option<FilledDisk> {
        let in_memory = |node: &NodeHost| {
            let (_, quota) = node.data_in_memory.as_ref()?;
            quota.excess().map(|_| FilledDisk { node: node.host(), bytes: quota.bytes() })
        };
        self.first_disk(Disk::exceeded_size).or_else(|| self.nodes.iter().find_map(in_memory))
    }

    /// The first disk that its node has found nearly full. The node may refuse to serve for that reason.
    pub fn nearly_filled_disk(&self) -> Option<FilledDisk> {
        self.first_disk(Disk::approached_size)
    }

    fn first_disk(&self, size_of: fn(&Disk) -> Option<u64>) -> Option<FilledDisk> {
        self.nodes
            .iter()
            .find_map(|node| Some(FilledDisk { node: node.host(), bytes: size_of(node.own_disk()?)? }))
    }

    /// Promises that no fault will refuse a write, which lets the kernel cache more. Call this before the nodes start.
    pub fn take_all_writes(&self) {
        self.nodes.iter().filter_map(NodeHost::own_disk).for_each(Disk::take_all_writes);
    }

    /// The first files that the disk faults so far have left untouched, and that may or may not hold data.
    pub fn possibly_unreached_data(&self) -> Option<UnreachedData> {
        self.nodes
            .iter()
            .find_map(|node| node.unreached(node.written.undecided_beyond(node.written.faulted()?)))
    }

    /// The data that the disk faults so far have left untouched.
    pub fn unreached_data(&self) -> Vec<UnreachedData> {
        self.nodes.iter().filter_map(|node| node.data_beyond(node.written.faulted()?)).collect()
    }
}
