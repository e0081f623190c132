//! The preallocated file for the next segment. It is zeroed in small parts, in step with the log.
//!
//! The syncs of the log queue behind all other work of the disk. Zeroing a segment at once delays many of them, and so does
//! freeing one. So the zeros are spread over the life of the present segment, and a covered segment is used again.
//!
//! Invariant: a file that is handed out holds only zeros, and they are durable. Until then it has a temporary name, so a start
//! removes it. An error here only costs time: the file is given up, and the log makes one when it needs it.

use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use super::{Wal, WalError, disk, segment};

/// This many bytes are zeroed at a time.
const PART: u64 = 64 << 10;
/// At most this many covered segments wait for their next use. One snapshot may cover two at once.
const SPARES_MAX: usize = 2;

/// The files that will be segments.
#[derive(Debug, Default)]
pub(super) struct Blanks {
    next: Next,
    /// Covered segments of the largest size, under temporary names.
    spares: Vec<PathBuf>,
}

#[derive(Debug, Default)]
enum Next {
    #[default]
    NotBegun,
    Begun(Blank),
    /// Preallocation failed, and is not tried again during the current segment.
    GivenUp,
}

/// A file under the temporary name of the next segment.
#[derive(Debug)]
struct Blank {
    file: File,
    path: PathBuf,
    size: u64,
    /// The file is zeroed up to here. It is durable when this reaches the size.
    zeroed: u64,
}

impl Blank {
    /// Zeroes the file up to `due` bytes. If that is not the end, it waits until a whole part is due.
    fn advance(&mut self, due: u64) -> std::io::Result<()> {
        let part = PART.min(self.size.div_ceil(4));
        let from = self.zeroed;
        let to = if due >= self.size { self.size } else { due - due % part };
        if to <= from {
            return Ok(());
        }
        segment::write_zeros(&self.file, &self.path, from, to)?;
        match to == self.size {
            true => disk::sync(&self.file, &self.path)?,
            false => disk::begin_writing_out(&self.file, from..to),
        }
        self.zeroed = to;
        Ok(())
    }
}

impl Wal {
    /// Zeroes the part of the next segment that is due. Call it after a write, when nobody waits for that write any more.
    pub(crate) fn prepare_next(&mut self) {
        // A short log needs no second segment. A long one has it ready before the present one is full.
        let begin = self.sizes.first.min(self.capacity) / 2;
        let end = self.capacity - self.capacity / 8;
        if self.offset > begin {
            let share = (self.offset - begin) as f64 / (end - begin) as f64;
            self.zero_next((self.next_size() as f64 * share) as u64);
        }
    }

    /// The preallocated file for the next segment, unless it could not be made or has less than `size` bytes.
    pub(super) fn take_blank(&mut self, size: u64) -> Option<File> {
        if self.next_size() >= size {
            self.zero_next(u64::MAX);
        }
        match std::mem::take(&mut self.blanks.next) {
            Next::Begun(blank) if blank.size >= size => Some(blank.file),
            _ => None,
        }
    }

    /// Takes a covered segment out of the log. Its name is durably gone afterwards.
    pub(super) fn retire(&mut self, sequence: u64) -> Result<(), WalError> {
        let path = segment::path(&self.directory, sequence);
        // Where names are not synced, a power failure could bring the old name back with the zeros in it.
        // A file with a second name may be somebody's backup.
        let is_kept = disk::syncs_names(&self.rules)
            && self.blanks.spares.len() < SPARES_MAX
            && path
                .metadata()
                .is_ok_and(|metadata| metadata.len() == self.sizes.max && metadata.nlink() == 1);
        if is_kept {
            let spare = segment::temporary_path(&self.directory, sequence);
            disk::rename(&path, &spare)?;
            self.blanks.spares.push(spare);
        } else {
            disk::remove(&path)?;
        }
        disk::sync_directory(&self.rules, &self.directory)
    }

    /// Frees the room of the covered segments that wait for their next use.
    pub(crate) fn remove_spares(&mut self) {
        self.blanks.spares.drain(..).for_each(|path| discard(&path));
    }

    fn zero_next(&mut self, due: u64) {
        if matches!(self.blanks.next, Next::NotBegun) {
            self.blanks.next = self.begin_blank().map_or(Next::GivenUp, Next::Begun);
        }
        if let Next::Begun(blank) = &mut self.blanks.next
            && blank.advance(due).is_err()
        {
            discard(&blank.path);
            self.blanks.next = Next::GivenUp;
        }
    }

    fn begin_blank(&mut self) -> Option<Blank> {
        let path = segment::temporary_path(&self.directory, self.sequence + 1);
        let size = self.next_size();
        let file = match self.blanks.spares.pop_if(|_| size == self.sizes.max) {
            Some(spare) => disk::rename(&spare, &path).ok().and_then(|()| disk::open(&path).ok())?,
            None => disk::create(&path).ok()?,
        };
        Some(Blank { file, path, size, zeroed: 0 })
    }
}

/// Removes a temporary file. If that fails, the next start removes it.
fn discard(path: &Path) {
    let _ = disk::remove(path);
}
