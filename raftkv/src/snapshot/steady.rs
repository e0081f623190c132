//! A file that goes to the disk in small parts while it is written.
//!
//! The syncs of the log queue behind all other work of the disk. One sync of a whole snapshot would delay them for that long.
//! This makes nothing durable: the file still needs its sync. Reference: sync_file_range(2).

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsRawFd;

/// About this many bytes are in the disk's queue at a time.
const PART: i64 = 128 << 10;

/// A new file, written from its start.
pub(super) struct SteadyFile {
    file: File,
    /// How many bytes were written.
    written: i64,
    /// How many bytes were handed to the disk.
    handed_over: i64,
}

impl SteadyFile {
    pub(super) fn new(file: File) -> Self {
        Self { file, written: 0, handed_over: 0 }
    }

    /// Waits until the disk has taken the whole parts that were written. An error must be passed on: the kernel reports it only once.
    fn hand_over(&mut self) -> io::Result<()> {
        while self.written - self.handed_over >= PART {
            let flags = libc::SYNC_FILE_RANGE_WRITE | libc::SYNC_FILE_RANGE_WAIT_AFTER;
            // SAFETY: the call takes no pointer, and the descriptor is open.
            if unsafe { libc::sync_file_range(self.file.as_raw_fd(), self.handed_over, PART, flags) } != 0 {
                let error = io::Error::last_os_error();
                // Some sandboxes lack the call or forbid it.
                if !matches!(error.raw_os_error(), Some(libc::ENOSYS | libc::EPERM | libc::EOPNOTSUPP)) {
                    return Err(error);
                }
            }
            self.handed_over += PART;
        }
        Ok(())
    }
}

impl Write for SteadyFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // This comes first, because an error promises that none of the bytes were written.
        self.hand_over()?;
        let count = self.file.write(bytes)?;
        self.written += count as i64;
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whole_parts_are_handed_over_and_the_bytes_stay_as_they_are() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("snapshot");
        let bytes: Vec<u8> = (0..3 * PART + 60_000).map(|at| (at % 251) as u8).collect();
        let mut file = SteadyFile::new(File::create(&path).unwrap());
        bytes.chunks(10_000).for_each(|chunk| file.write_all(chunk).unwrap());
        assert_eq!(file.handed_over, 3 * PART);
        assert!(std::fs::read(&path).unwrap() == bytes);
    }
}
