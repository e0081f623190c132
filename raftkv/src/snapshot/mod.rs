//! Snapshots on disk: the file format, the directory, and the thread that writes, receives and reads them.
//!
//! Invariants: a snapshot that was reported durable survives any crash completely. An older snapshot is removed only after
//! that. A damaged file is refused, never loaded in part. At most one part of a file is in memory for each message.
//! Left out on purpose: the choice of which snapshot to take, send or install. The core makes that choice (`raft/snapshot.rs`,
//! `raft/install.rs`). The core also removes the log after a snapshot.
//! Reference: chapter 5 of the thesis; Pillai et al., "All File Systems Are Not Created Equal", OSDI 2014, for the guarantees
//! of a rename without the two syncs around it.

mod directory;
mod format;
mod steady;
mod worker;

use std::path::{Path, PathBuf};

#[cfg(feature = "simulation")]
use crate::raft::rules::Rules;
use crate::versions::Newer;
pub use directory::Directory;
pub(crate) use worker::{SnapshotJob, SnapshotResult, Worker};

/// Why a snapshot cannot be written or used.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// The operating system refused.
    #[error("cannot {what} {}: {source}", .path.display())]
    Io { what: &'static str, path: PathBuf, source: std::io::Error },
    /// The file is not what was written.
    #[error(
        "the snapshot {} is damaged: {what}; restore the directory from a copy, or remove the node from the cluster and add \
         a new member under another id", .path.display()
    )]
    Damaged { path: PathBuf, what: String },
    /// A newer release has written the snapshot.
    #[error("{}: {newer}", .path.display())]
    Newer { path: PathBuf, newer: Newer },
}

impl SnapshotError {
    fn io<'a>(what: &'static str, path: &'a Path) -> impl FnOnce(std::io::Error) -> Self + 'a {
        move |source| Self::Io { what, path: path.into(), source }
    }

    fn damaged(path: &Path, what: impl Into<String>) -> Self {
        Self::Damaged { path: path.into(), what: what.into() }
    }
}

/// Reads the bytes of a file as a start does, and writes what was read again; for fuzzers. Nothing if they are refused.
#[cfg(feature = "simulation")]
pub(crate) fn read_and_write(bytes: &[u8], is_verified: Verified, rules: &Rules) -> Option<(u64, Vec<u8>)> {
    let blocks = match is_verified {
        Verified::Yes => format::BlockChecks::Verified,
        Verified::No => format::BlockChecks::Believed,
    };
    let loaded = format::read(bytes, bytes.len() as u64, blocks, rules).ok()?;
    let hash = loaded.store.hash();
    let mut again = Vec::new();
    format::write(&mut again, &loaded.header, loaded.store.frozen(), || {})
        .expect("memory takes every write");
    Some((hash, again))
}

/// Whether the checksums in a file are compared.
#[cfg(feature = "simulation")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verified {
    Yes,
    /// The checksums are believed.
    No,
}

#[cfg(test)]
mod tests;
