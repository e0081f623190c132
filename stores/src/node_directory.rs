//! The directory of a node, such as `nodes/n1`: which entries are the store's, and which are the harness's.
//!
//! Invariant: a disk that can fail may cover the directory, and the harness's entries never lie on that disk.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use crate::ids::NodeId;

pub const DATA: &str = "data";
pub const HOME: &str = "home";
pub const TEMPORARY: &str = "tmp";
pub const CERTIFICATES: &str = "tls";
/// The mount point of the file system in which the containers of a node keep their changes.
pub const CONTAINERS: &str = "container";
/// The beginning of the names of the files of assertions.
pub const ASSERTIONS_FILES: &str = "assertions-";
/// The files of the harness that a node may also write by their names.
pub const OUTPUTS: [&str; 3] = ["stdout.log", "stderr.log", "trace.jsonl"];
/// The folder that the nodes and clients share, in a run and in a copy of a cluster.
pub const SHARED: &str = "shared";
/// The folder of a run that shows `nodes` without the disks, while these are mounted.
pub const UNCOVERED: &str = ".nodes";

/// Where a node may keep its data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DataLocation {
    /// The node is known to use only its data directory.
    DataDirectory,
    Host,
    Container,
}

pub fn of_node(run_dir: &Path, node: NodeId) -> PathBuf {
    run_dir.join("nodes").join(node.to_string())
}

/// Whether an entry of a node's directory belongs to the harness.
pub fn is_of_harness(name: &OsStr) -> bool {
    is_record(name) || [CERTIFICATES, "copies", CONTAINERS].iter().any(|own| name == *own)
}

/// Whether an entry of a node's directory is a log, a trace or a file of assertions, which the judge reads.
pub fn is_record(name: &OsStr) -> bool {
    let name = name.to_string_lossy();
    [ASSERTIONS_FILES, "timed.log"].iter().chain(&OUTPUTS).any(|start| name.starts_with(start))
}

/// The path at which the harness's entries of this directory are found now.
pub fn uncovered(directory: &Path) -> PathBuf {
    let second = directory.parent().map(|nodes| nodes.with_file_name(UNCOVERED)).filter(|path| path.is_dir());
    second.zip(directory.file_name()).map_or_else(|| directory.to_owned(), |(nodes, name)| nodes.join(name))
}
