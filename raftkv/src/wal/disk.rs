//! The calls that change the disk: the only ones that the log makes.
//!
//! Invariant: nothing else in this folder writes, renames, removes or syncs. That is what lets the tests write down every
//! call, let any of them fail, and build what a power failure leaves between any two of them.
//! Deliberately without a file system of its own: outside of tests these are bare system calls.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;
use std::path::Path;

use super::WalError;
use crate::raft::rules::Rules;

/// Reports a call to the tests, which may let it fail.
macro_rules! note {
    ($($op:tt)*) => {
        #[cfg(test)]
        super::crash_tests::note(|| super::crash_tests::Op::$($op)*)?;
    };
}

/// Makes an empty file, or empties it.
pub(super) fn create(path: &Path) -> io::Result<File> {
    note!(Create(path.into()));
    OpenOptions::new().read(true).write(true).create(true).truncate(true).open(path)
}

/// Opens a file that is there, to write into it.
pub(super) fn open(path: &Path) -> io::Result<File> {
    OpenOptions::new().read(true).write(true).open(path)
}

pub(super) fn write(file: &File, path: &Path, bytes: &[u8], offset: u64) -> io::Result<()> {
    let _ = path;
    note!(Write { path: path.into(), offset, bytes: bytes.into() });
    file.write_all_at(bytes, offset)
}

/// Lets the disk begin with these bytes now. It promises nothing, and the next sync of the file reports any error.
pub(super) fn begin_writing_out(file: &File, bytes: Range<u64>) {
    let from = bytes.start as i64;
    let length = (bytes.end - bytes.start) as i64;
    // SAFETY: the call takes no pointer, and the descriptor is open.
    unsafe { libc::sync_file_range(file.as_raw_fd(), from, length, libc::SYNC_FILE_RANGE_WRITE) };
}

/// Makes the contents of a file durable.
pub(super) fn sync(file: &File, path: &Path) -> io::Result<()> {
    let _ = path;
    note!(Sync(path.into()));
    file.sync_data()
}

pub(super) fn rename(from: &Path, to: &Path) -> Result<(), WalError> {
    let call = || {
        note!(Rename(from.into(), to.into()));
        fs::rename(from, to)
    };
    call().map_err(|e| WalError::io("rename", from, e))
}

pub(super) fn remove(path: &Path) -> Result<(), WalError> {
    let call = || {
        note!(Remove(path.into()));
        fs::remove_file(path)
    };
    call().map_err(|e| WalError::io("remove", path, e))
}

/// Whether the rules sync a directory after its entries have changed.
pub(crate) fn syncs_names(rules: &Rules) -> bool {
    rules.storage.fsync_dir
}

/// Makes the names in a directory durable.
pub(super) fn sync_directory(rules: &Rules, path: &Path) -> Result<(), WalError> {
    // Correct rule: fsync of a file says nothing about its name ("calling fsync() does not necessarily ensure that the
    // entry in the directory containing the file has also reached disk", fsync(2)). A segment whose name is lost in a power
    // failure is lost with everything in it (etcd issue 6368).
    if !syncs_names(rules) {
        return Ok(());
    }
    let call = || {
        note!(SyncDirectory(path.into()));
        File::open(path).and_then(|directory| directory.sync_all())
    };
    call().map_err(|e| WalError::io("sync the directory", path, e))
}
