//! What lies under a node's data directory, where it can fail.
//!
//! Invariant: whoever puts it in trouble, counts what came of it or saves what is on it need not know which it is; what one of them
//! cannot do is refused with the reason.

use std::io;
use std::sync::Arc;
use std::time::Instant;

use super::watched::Watched;
use super::{Disk, DiskEdit, DiskState, DiskTrouble, EditError, NobodyWaits};
use stores::error::LeverError;

/// One or the other.
pub(crate) enum Ground {
    /// A disk in memory.
    Disk(Disk),
    /// A plain directory. What is in it stays there.
    Watched(Arc<Watched>),
}

impl Ground {
    pub(crate) fn state(&self) -> DiskState {
        match self {
            Ground::Disk(disk) => disk.state(),
            Ground::Watched(watched) => watched.state(),
        }
    }

    /// Changes what is wrong with it. What has waited is let go where nothing has to wait any more.
    pub(crate) fn set_trouble(&self, trouble: DiskTrouble) -> Result<Instant, LeverError> {
        match self {
            Ground::Disk(disk) => Ok(disk.set_trouble(trouble)),
            Ground::Watched(watched) if trouble.is_of_syncs() => Ok(watched.set_trouble(trouble)),
            Ground::Watched(_) => Err(LeverError::Unsupported(ONLY_SYNCS.to_owned())),
        }
    }

    /// Fails all that waits, and all that would have to wait as long as the result lives, so that a process that was killed can
    /// end.
    pub(crate) fn fail_waiting(&self) -> Option<NobodyWaits<'_>> {
        match self {
            Ground::Disk(disk) => Some(disk.fail_waiting()),
            // The kernel lets them go by itself.
            Ground::Watched(_) => None,
        }
    }

    /// Remembers how it is now, for [`DiskEdit::Rollback`].
    pub(crate) fn remember(&self) {
        if let Ground::Disk(disk) = self {
            disk.remember();
        }
    }

    /// Edits it while its node is down. Returns the proof.
    pub(crate) fn edit(&self, edit: &DiskEdit, seed: u64) -> Result<String, EditError> {
        match self {
            Ground::Disk(disk) => disk.edit(edit, seed),
            Ground::Watched(_) => Err(EditError::NoDisk(ONLY_SYNCS)),
        }
    }

    /// Makes everything durable that was written while its node was down.
    pub(crate) fn make_durable(&self) {
        if let Ground::Disk(disk) = self {
            disk.make_durable();
        }
    }

    /// Takes it away. Whoever still uses a disk gets errors.
    pub(crate) fn unplug(&self) {
        if let Ground::Disk(disk) = self {
            disk.unplug();
        }
    }

    /// Leaves what is on it in the data directory.
    pub(crate) fn copy_out(&self) -> io::Result<()> {
        match self {
            Ground::Disk(disk) => disk.copy_out(),
            Ground::Watched(_) => Ok(()),
        }
    }

    /// The directory that its node's processes are to be watched for.
    pub(crate) fn watched(&self) -> Option<&Arc<Watched>> {
        match self {
            Ground::Disk(_) => None,
            Ground::Watched(watched) => Some(watched),
        }
    }
}

const ONLY_SYNCS: &str = "the data lies in a plain directory, of which only syncs can wait or fail";
