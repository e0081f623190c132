//! The storage under a node's data directory, if it can fail.
//!
//! Invariant: code that gives it a fault, counts its effects or saves what is on it need not know which it is; what one of them cannot
//! do is refused with the reason.

use std::io;
use std::sync::Arc;
use std::time::Instant;

use stores::error::ControlError;

use super::watched::WatchedDirectory;
use super::{Disk, DiskEdit, DiskEditError, DiskFault, DiskState, FailPendingIo};
use crate::written::Reach;

pub(crate) enum FaultyStorage {
    /// A disk in memory.
    Disk(Disk),
    /// A plain directory. What is in it stays there.
    Watched(Arc<WatchedDirectory>),
}

impl FaultyStorage {
    pub(crate) fn state(&self) -> DiskState {
        match self {
            FaultyStorage::Disk(disk) => disk.state(),
            FaultyStorage::Watched(watched) => watched.state(),
        }
    }

    /// Replaces the current disk fault. Delayed requests are released if the new fault delays nothing.
    pub(crate) fn set_fault(&self, fault: DiskFault) -> Result<Instant, ControlError> {
        match self {
            FaultyStorage::Disk(disk) => Ok(disk.set_fault(fault)),
            FaultyStorage::Watched(watched) if fault.is_of_syncs() => Ok(watched.set_fault(fault)),
            FaultyStorage::Watched(_) => Err(ControlError::Unsupported(ONLY_SYNCS.to_owned())),
        }
    }

    /// Fails the delayed requests, so that a killed process can exit. Requests that would be delayed later
    /// fail too, until the returned guard is dropped.
    pub(crate) fn fail_waiting(&self) -> Option<FailPendingIo<'_>> {
        match self {
            FaultyStorage::Disk(disk) => Some(disk.fail_waiting()),
            // The kernel lets them go by itself.
            FaultyStorage::Watched(_) => None,
        }
    }

    /// Takes a snapshot of the disk, for [`DiskEdit::Rollback`].
    pub(crate) fn remember(&self) {
        if let FaultyStorage::Disk(disk) = self {
            disk.remember();
        }
    }

    /// Edits it while its node is down. Returns the proof.
    pub(crate) fn edit(
        &self,
        edit: &DiskEdit,
        reach: Reach,
        seed: u64,
        losses: &mut Vec<String>,
    ) -> Result<String, DiskEditError> {
        match self {
            FaultyStorage::Disk(disk) => disk.edit(edit, reach, seed, losses),
            FaultyStorage::Watched(_) => Err(DiskEditError::NoDisk(ONLY_SYNCS)),
        }
    }

    /// Makes everything durable that was written while its node was down.
    pub(crate) fn make_durable(&self) {
        if let FaultyStorage::Disk(disk) = self {
            disk.make_durable();
        }
    }

    /// Unmounts an in-memory disk. A process that still uses it gets errors.
    pub(crate) fn unplug(&self) {
        if let FaultyStorage::Disk(disk) = self {
            disk.unplug();
        }
    }

    /// Writes the contents of an in-memory disk to the real data directory.
    pub(crate) fn copy_out(&self) -> io::Result<()> {
        match self {
            FaultyStorage::Disk(disk) => disk.copy_out(),
            FaultyStorage::Watched(_) => Ok(()),
        }
    }

    /// The directory whose syncs must be intercepted. `None` for an in-memory disk.
    pub(crate) fn watched(&self) -> Option<&Arc<WatchedDirectory>> {
        match self {
            FaultyStorage::Disk(_) => None,
            FaultyStorage::Watched(watched) => Some(watched),
        }
    }
}

const ONLY_SYNCS: &str = "the data lies in a plain directory, of which only syncs can wait or fail";
