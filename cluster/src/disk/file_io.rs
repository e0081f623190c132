//! The requests that open, read, write and sync a file, under the fault of the disk.
//!
//! Invariants: the bytes of a refused write are seen by nobody, if the kernel offers [`IoMode::Direct`]; no sync succeeds that was to
//! save a page whose write-back has failed, unless its open file has had that error already.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::{Instant, SystemTime};

use nix::errno::Errno;
use rand::RngExt;

use super::content::{ALL_PAGES, chance, pages_of};
use super::serve::{Core, Outcome, Then};
use super::store::SyncKind;
use super::wire::{FuseReply, FuseRequest, IoMode, Offer, Transfer, op};
use super::write_errors::WriteErrors;

type Result<T> = std::result::Result<T, Errno>;

/// What a disk knows about its open files and the kernel's cache.
#[derive(Default)]
pub(super) struct FileIo {
    pub(super) offer: Offer,
    /// Whether no fault will refuse a write. Reads are faster then, because the kernel's cache can answer them.
    pub(super) takes_all_writes: bool,
    pub(super) write_errors: WriteErrors,
    /// When a sync has last reported the failure of an earlier write-back. That may be long after the fault.
    pub(super) last_late_error: Option<Instant>,
    /// The files and ranges of the failed reads that the kernel has not tried again. It hides the error of a readahead, and asks once
    /// more for the page that a program needs. So a program sees an error only if that read fails too.
    failed_reads: Vec<(u64, Range<u64>)>,
    /// The files and pages that were read or written during a fault of reads. A local file system would have them in its cache.
    cached: BTreeSet<(u64, u64)>,
    /// The files that a synchronous write has extended before it failed. The kernel then appends at their old end.
    grown_unnoticed: BTreeSet<u64>,
}

impl FileIo {
    fn mode(&self) -> IoMode {
        if self.takes_all_writes || !self.offer.can_map_direct_files() {
            IoMode::Cached
        } else {
            IoMode::Direct
        }
    }

    pub(super) fn note_new_fault(&mut self) {
        self.failed_reads.clear();
        self.cached.clear();
    }

    /// Forgets what belonged to the kernel's side of a mount.
    pub(super) fn unplugged(&mut self) {
        *self = Self { takes_all_writes: self.takes_all_writes, ..Self::default() };
    }
}

/// A sync of a file, through one of its open files.
#[derive(Clone, Copy)]
pub(super) struct FileSync {
    file: u64,
    handle: u64,
    kind: SyncKind,
    /// Whether it is part of a write that has extended the file.
    has_extended: bool,
}

/// An append to a preallocated file replaces only zeros, and may repeat the beginning of its page.
fn changes_stored_bytes(stored: &[u8], written: &[u8]) -> bool {
    stored.iter().zip(written).any(|(old, new)| *old != 0 && old != new)
}

impl Core {
    /// Opens a file with the flags of open(2), and appends that to the reply.
    pub(super) fn open_file(&mut self, file: u64, flags: i32, reply: FuseReply) -> FuseReply {
        if flags & libc::O_ACCMODE == libc::O_RDONLY {
            self.usage.note_reliance(&mut self.store, file);
        }
        reply.opened(self.io.write_errors.open(file), self.io.mode())
    }

    pub(super) fn write(&mut self, mut request: FuseRequest<'_>) -> Result<Outcome> {
        let (file, write) = (request.node, Transfer::parse(&mut request.body)?);
        let data = request.body.take(write.size as usize)?;
        let reply = FuseReply::default().u32(write.size).zeros(4);
        self.usage.note_change(&mut self.store, file);
        if write.writes_mapping() {
            return self.write_mapped_pages(file, write.offset, data).map(|()| Outcome::Reply(reply));
        }
        if self.fault.read_only {
            self.stats.read_only += 1;
            return Err(Errno::EROFS);
        }
        if self.write_fails() {
            return Err(Errno::EIO);
        }
        let end = self.store.file(file)?.now().size();
        let is_misplaced = write.has(libc::O_APPEND) && self.io.grown_unnoticed.contains(&file);
        let offset = if is_misplaced { end } else { write.offset };
        let pages = pages_of(offset, write.size.into());
        let is_rewrite =
            changes_stored_bytes(&self.store.file(file)?.now().read(offset, write.size.into()), data);
        if write.has(libc::O_DIRECT) {
            self.store.evict(file, pages.clone());
            self.store_bytes(file, offset, data)?;
            self.store.write_back(file, pages);
        } else {
            self.store_bytes(file, offset, data)?;
            self.note_cached(file, pages);
        }
        self.stats.rewrites += u64::from(is_rewrite);
        // With direct I/O, the kernel leaves the sync of such a write to the file system.
        if self.io.mode() == IoMode::Direct && write.has(libc::O_DSYNC) {
            let kind = if write.has(libc::O_SYNC) { SyncKind::Full } else { SyncKind::Data };
            let has_extended = offset + u64::from(write.size) > end;
            return self.begin_sync(FileSync { file, handle: write.handle, kind, has_extended }, reply);
        }
        Ok(Outcome::Reply(reply))
    }

    /// The program has changed these pages long ago, so they cannot be refused. A real disk that is full or read-only refuses a
    /// mapped page when the program first touches it, and an I/O error makes the next sync fail.
    fn write_mapped_pages(&mut self, file: u64, offset: u64, data: &[u8]) -> Result<()> {
        self.store.set_full(false);
        let stored = self.store_bytes(file, offset, data);
        self.store.set_full(self.fault.full);
        stored?;
        if self.write_fails() && self.store.fail_write_back(file, pages_of(offset, data.len() as u64)) {
            self.io.write_errors.note_failure(file);
        }
        Ok(())
    }

    fn write_fails(&mut self) -> bool {
        let fails = self.fails(self.fault.write_error_ppm);
        self.stats.writes += 1;
        self.stats.write_errors += u64::from(fails);
        fails
    }

    fn store_bytes(&mut self, file: u64, offset: u64, data: &[u8]) -> Result<()> {
        let (flip_ppm, now) = (self.fault.flip_ppm, SystemTime::now());
        let done = if !data.is_empty() && flip_ppm > 0 && chance(flip_ppm, &mut self.rng) {
            let mut wrong = data.to_vec();
            let at = self.rng.random_range(0..wrong.len());
            wrong[at] ^= 1 << self.rng.random_range(0..8);
            self.stats.flipped += 1;
            self.store.write(file, offset, &wrong, now)
        } else {
            self.store.write(file, offset, data, now)
        };
        self.with_space(done)
    }

    pub(super) fn read(&mut self, mut request: FuseRequest<'_>) -> Result<Outcome> {
        let (file, read) = (request.node, Transfer::parse(&mut request.body)?);
        let (offset, size) = (read.offset, u64::from(read.size));
        self.usage.note_reliance(&mut self.store, file);
        if read.has(libc::O_DIRECT) && !read.fills_cache() {
            self.read_under_fault(file, read)?;
            self.store.write_back(file, pages_of(offset, size));
            let data = self.store.file(file)?.read_device(offset, size);
            return Ok(Outcome::Wait(self.fault.read_wait, Then::Answer(FuseReply::bytes(data))));
        }
        let content = self.store.file(file)?;
        let data = content.now().read(offset, size);
        let pages = pages_of(offset, data.len() as u64);
        let is_cached = |page| content.is_dirty(page) || self.io.cached.contains(&(file, page));
        if self.io.mode() == IoMode::Direct && (data.is_empty() || pages.clone().all(is_cached)) {
            return Ok(Outcome::Reply(FuseReply::bytes(data)));
        }
        self.read_under_fault(file, read)?;
        self.note_cached(file, pages);
        Ok(Outcome::Wait(self.fault.read_wait, Then::Answer(FuseReply::bytes(data))))
    }

    /// Counts a read that reaches the device, and decides whether it fails.
    fn read_under_fault(&mut self, file: u64, read: Transfer) -> Result<()> {
        self.stats.reads += 1;
        let is_retry = |(of, bytes): &(u64, Range<u64>)| *of == file && bytes.contains(&read.offset);
        if let Some(at) = self.io.failed_reads.iter().position(is_retry) {
            self.io.failed_reads.swap_remove(at);
        } else if !self.fails(self.fault.read_error_ppm) {
            return Ok(());
        } else if read.fills_cache() {
            self.io.failed_reads.push((file, read.offset..read.offset.saturating_add(read.size.into())));
        }
        self.stats.read_errors += 1;
        Err(Errno::EIO)
    }

    fn note_cached(&mut self, file: u64, pages: Range<u64>) {
        if self.io.mode() == IoMode::Direct && self.fault.affects_reads() {
            self.io.cached.extend(pages.map(|page| (file, page)));
        }
    }

    pub(super) fn sync(&mut self, mut request: FuseRequest<'_>) -> Result<Outcome> {
        let (file, handle) = (request.node, request.body.u64()?);
        let kind = if request.body.u32()? & 1 == 0 { SyncKind::Full } else { SyncKind::Data };
        if request.opcode == op::FSYNC {
            return self
                .begin_sync(FileSync { file, handle, kind, has_extended: false }, FuseReply::default());
        }
        if self.sync_fails() {
            return Err(Errno::EIO);
        }
        Ok(Outcome::Wait(self.fault.sync_wait, Then::SyncDirectory { number: file }))
    }

    fn begin_sync(&mut self, sync: FileSync, reply: FuseReply) -> Result<Outcome> {
        self.usage.note_reliance(&mut self.store, sync.file);
        if !self.sync_fails() {
            return Ok(Outcome::Wait(self.fault.sync_wait, Then::Sync(sync, reply)));
        }
        // Without dirty pages, only the flush of the device has failed, and only the caller hears of that.
        if self.store.sync_failed(sync.file) {
            self.io.write_errors.note_failure(sync.file);
        }
        self.io.write_errors.take(sync.handle);
        Err(self.refuse(sync))
    }

    /// Carries out a sync whose wait is over. Another one may have failed meanwhile.
    pub(super) fn finish_sync(&mut self, sync: FileSync) -> Result<()> {
        if !self.io.write_errors.take(sync.handle) {
            return self.store.sync(sync.file, sync.kind);
        }
        // ext4 writes the dirty pages, and then returns the error before it flushes anything.
        self.store.write_back(sync.file, ALL_PAGES);
        self.stats.sync_errors += 1;
        self.io.last_late_error = Some(Instant::now());
        Err(self.refuse(sync))
    }

    fn refuse(&mut self, sync: FileSync) -> Errno {
        self.io.grown_unnoticed.extend(sync.has_extended.then_some(sync.file));
        Errno::EIO
    }

    fn sync_fails(&mut self) -> bool {
        let fails = self.fails(self.fault.sync_error_ppm);
        self.stats.syncs += 1;
        self.stats.sync_errors += u64::from(fails);
        fails
    }

    /// Whether this request is one of those that fail.
    fn fails(&mut self, ppm: u32) -> bool {
        self.errors.draw(ppm, &self.fault, &mut self.rng)
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha12Rng;

    use super::super::content::{File, PAGE};
    use super::super::store::{DiskStore, FileCreator, InodeKind, ROOT};
    use super::super::{DiskFault, Metadata};
    use super::*;

    #[test]
    fn a_full_or_read_only_disk_takes_the_pages_of_a_mapping() {
        let full = DiskFault { full: true, ..DiskFault::default() };
        for (fault, refusal) in [(full, libc::ENOSPC), (DiskFault { read_only: true, ..full }, libc::EROFS)] {
            let creator = FileCreator { owner: (0, 0), now: SystemTime::UNIX_EPOCH };
            let mut store = DiskStore::new(Metadata::Journal, 1 << 20, creator);
            let file =
                store.make(ROOT, "a".as_ref(), InodeKind::File(File::default()), 0o600, creator).unwrap();
            let mut core = Core::new(store, ChaCha12Rng::seed_from_u64(1));
            core.set_fault(fault);
            let mut error_of = |page: u64, flags: u32| {
                let head = [
                    [81, op::WRITE].map(u32::to_ne_bytes).concat(),
                    [1, file].map(u64::to_ne_bytes).concat(),
                ];
                let body = [
                    [0, page * PAGE].map(u64::to_ne_bytes).concat(),
                    [1, flags].map(u32::to_ne_bytes).concat(),
                ];
                let request = [head.concat(), vec![0; 16], body.concat(), vec![0; 17]].concat();
                -i32::from_ne_bytes(core.answer(&request).unwrap()[4..8].try_into().unwrap())
            };
            assert_eq!([error_of(0, 1), error_of(1, 0)], [0, refusal]);
        }
    }

    #[test]
    fn only_a_write_that_changes_stored_bytes_is_a_rewrite() {
        let stored: [&[u8]; 4] = [b"", b"ab\0", b"ab", b"ax"];
        assert_eq!(stored.map(|stored| changes_stored_bytes(stored, b"abc")), [false, false, false, true]);
    }
}
