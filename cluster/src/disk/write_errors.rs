//! Which open files have yet to hear of a failed write-back.
//!
//! Invariant: each file that was open at the failure gets the error once. A file that is opened later gets it only if nobody has had
//! it yet. Pure.
//! Reference: "Handling errors during writeback" in `Documentation/filesystems/vfs.rst` of Linux, and `lib/errseq.c`.

use std::collections::{HashMap, HashSet};

#[derive(Default)]
pub(super) struct WriteErrors {
    open: HashMap<u64, OpenFile>,
    last_handle: u64,
    /// The files whose last failure was reported to nobody.
    unreported: HashSet<u64>,
}

struct OpenFile {
    file: u64,
    has_error: bool,
}

impl WriteErrors {
    /// Returns the handle of a new open file. Descriptors from `dup` and `fork` share it.
    pub(super) fn open(&mut self, file: u64) -> u64 {
        self.last_handle += 1;
        self.open.insert(self.last_handle, OpenFile { file, has_error: self.unreported.contains(&file) });
        self.last_handle
    }

    pub(super) fn close(&mut self, handle: u64) {
        self.open.remove(&handle);
    }

    pub(super) fn note_failure(&mut self, file: u64) {
        self.unreported.insert(file);
        self.open.values_mut().filter(|open| open.file == file).for_each(|open| open.has_error = true);
    }

    /// Whether a sync through this handle has an error to report. The next one has none.
    pub(super) fn take(&mut self, handle: u64) -> bool {
        let Some(open) = self.open.get_mut(&handle).filter(|open| open.has_error) else { return false };
        open.has_error = false;
        self.unreported.remove(&open.file);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_open_file_hears_once_and_a_later_one_only_if_nobody_has() {
        let mut errors = WriteErrors::default();
        let [first, second, of_other_file] = [7, 7, 8].map(|file| errors.open(file));
        errors.note_failure(7);
        let before_report = errors.open(7);
        assert_eq!([errors.take(first), errors.take(first)], [true, false]);
        let after_report = errors.open(7);
        let heard = [second, before_report, after_report, of_other_file].map(|handle| errors.take(handle));
        assert_eq!(heard, [true, true, false, false]);
    }
}
