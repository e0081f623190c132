//! One request of the kernel to a disk: what it means, and what is answered.
//!
//! Invariant: every request gets one answer, now or (a sync or read that has to wait) later; a fault that touches a
//! request is counted when its answer is made. A sync that waits has its effect when it is answered, so that a power
//! failure meanwhile loses what it was asked to save.
//! Deliberately not served: extended attributes (ENOTSUP to programs), locks and `copy_file_range`, which the kernel then
//! does by itself. The kernel tells a FUSE server nothing of `sync(2)` and `syncfs(2)`: they make nothing durable here.

use std::collections::{BTreeSet, HashMap};
use std::ffi::{OsStr, OsString};
use std::ops::Range;
use std::os::unix::ffi::OsStrExt;
use std::time::{Duration, Instant, SystemTime};

use nix::errno::Errno;
use rand::{Rng, RngExt};
use rand_chacha::ChaCha12Rng;

use super::content::{PAGE, chance};
use super::fault::{DiskFault, DiskState, DiskStats, Errors, Wait};
use super::store::{DiskStore, Existing, FileCreator, InodeKind, SyncKind};
use super::wire::{Attributes, DirEntry, FuseReply, FuseRequest, SetAttributes, entries, op};

/// FUSE_WRITE_CACHE: the kernel writes a page back that a program has changed through a mapping.
const WRITE_CACHE: u32 = 1;

/// A disk in use.
pub(super) struct Core {
    pub(super) store: DiskStore,
    pub(super) fault: DiskFault,
    pub(super) stats: DiskStats,
    /// Requests that wait for their answer.
    pub(super) held: Vec<HeldRequest>,
    /// How many processes are being killed that may use it.
    pub(super) killed: u32,
    /// Whether the harness is writing files for a node that is down.
    pub(super) serves_harness: bool,
    /// The files with a refused write that the kernel may still have in its cache. See `Disk::forget_failed_writes`.
    pub(super) failed_writes: BTreeSet<u64>,
    errors: Errors,
    /// The files and ranges of the failed reads that the kernel has not tried again. It hides the error of a readahead, and asks once
    /// more for the page that a program needs. So a program sees an error only if that read fails too.
    failed_reads: Vec<(u64, Range<u64>)>,
    rng: ChaCha12Rng,
    /// Directories that are being read: the entries that they had when they were opened.
    open: HashMap<u64, Vec<DirEntry>>,
    next_handle: u64,
}

pub(super) struct HeldRequest {
    unique: u64,
    since: Instant,
    /// `None`: until it is let go.
    due: Option<Instant>,
    then: Then,
}

enum Then {
    Sync { number: u64, kind: SyncKind },
    SyncDirectory { number: u64 },
    Answer(FuseReply),
}

enum Outcome {
    Reply(FuseReply),
    Wait(Wait, Then),
    /// The kernel wants no answer.
    Nothing,
}

type Result<T> = std::result::Result<T, Errno>;

/// The way to release a waiting request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReleaseMode {
    /// The request is carried out.
    Succeeding,
    /// The request fails with `EIO`.
    Failing,
}

impl Core {
    pub(super) fn new(store: DiskStore, rng: ChaCha12Rng) -> Self {
        Self {
            store,
            fault: DiskFault::default(),
            stats: DiskStats::default(),
            held: Vec::new(),
            killed: 0,
            serves_harness: false,
            failed_writes: BTreeSet::new(),
            errors: Errors::default(),
            failed_reads: Vec::new(),
            rng,
            open: HashMap::new(),
            next_handle: 1,
        }
    }

    pub(super) fn state(&self) -> DiskState {
        DiskState { trouble: self.fault, stats: self.stats, waiting: self.held.len() as u64 }
    }

    pub(super) fn set_fault(&mut self, fault: DiskFault) {
        self.fault = fault;
        self.errors = Errors::default();
        self.failed_reads.clear();
        self.store.set_full(fault.full);
    }

    /// Forgets what belonged to the kernel's side of a mount.
    pub(super) fn unplugged(&mut self) {
        self.held.clear();
        self.open.clear();
        self.failed_writes.clear();
    }

    /// The answer to a request; `None` if it has to wait, or wants none.
    pub(super) fn answer(&mut self, bytes: &[u8]) -> Option<Vec<u8>> {
        let request = FuseRequest::parse(bytes).ok()?;
        let unique = request.unique;
        match self.serve(request) {
            Ok(Outcome::Reply(reply)) => Some(FuseReply::message(unique, Ok(reply))),
            Ok(Outcome::Nothing) => None,
            Err(errno) => Some(FuseReply::message(unique, Err(errno))),
            Ok(Outcome::Wait(wait, then)) => {
                let since = Instant::now();
                let due = match if self.serves_harness { Wait::None } else { wait } {
                    Wait::None => return Some(FuseReply::message(unique, self.carry_out(then))),
                    _ if self.killed > 0 => return Some(FuseReply::message(unique, Err(Errno::EIO))),
                    Wait::For(us) => Some(since + Duration::from_micros(us.into())),
                    Wait::Held => None,
                };
                let counter = match then {
                    Then::Answer(_) => &mut self.stats.reads_waited,
                    Then::Sync { .. } | Then::SyncDirectory { .. } => &mut self.stats.syncs_waited,
                };
                *counter += 1;
                self.held.push(HeldRequest { unique, since, due, then });
                None
            }
        }
    }

    /// When the next of the waiting requests is due.
    pub(super) fn next_due(&self) -> Option<Instant> {
        self.held.iter().filter_map(|held| held.due).min()
    }

    /// The answers that are due.
    pub(super) fn due(&mut self, now: Instant) -> Vec<Vec<u8>> {
        if self.held.is_empty() {
            return Vec::new();
        }
        let is_due = |held: &mut HeldRequest| held.due.is_some_and(|due| due <= now);
        let due: Vec<HeldRequest> = self.held.extract_if(.., is_due).collect();
        due.into_iter().map(|held| self.end(held, ReleaseMode::Succeeding)).collect()
    }

    /// The answers to all that waits.
    pub(super) fn let_go(&mut self, how: ReleaseMode) -> Vec<Vec<u8>> {
        let held = std::mem::take(&mut self.held);
        held.into_iter().map(|held| self.end(held, how)).collect()
    }

    fn end(&mut self, held: HeldRequest, how: ReleaseMode) -> Vec<u8> {
        let waited = held.since.elapsed().as_micros() as u64;
        self.stats.waited_max_us = self.stats.waited_max_us.max(waited);
        let result = match how {
            ReleaseMode::Succeeding => self.carry_out(held.then),
            ReleaseMode::Failing => Err(Errno::EIO),
        };
        FuseReply::message(held.unique, result)
    }

    fn carry_out(&mut self, then: Then) -> Result<FuseReply> {
        match then {
            Then::Sync { number, kind } => self.store.sync(number, kind).map(|()| FuseReply::default()),
            Then::SyncDirectory { number } => {
                self.store.sync_directory(number);
                Ok(FuseReply::default())
            }
            Then::Answer(reply) => Ok(reply),
        }
    }

    fn serve(&mut self, request: FuseRequest<'_>) -> Result<Outcome> {
        if self.fault.read_only && op::CHANGES.contains(&request.opcode) && request.opcode != op::WRITE {
            self.stats.read_only += 1;
            return Err(Errno::EROFS);
        }
        match request.opcode {
            op::FORGET | op::BATCH_FORGET => self.forget(request).map(|()| Outcome::Nothing),
            op::READ => self.read(request),
            op::FSYNC | op::FSYNCDIR => self.sync(request),
            _ => self.serve_at_once(request).map(Outcome::Reply),
        }
    }

    fn serve_at_once(&mut self, mut request: FuseRequest<'_>) -> Result<FuseReply> {
        let node = request.node;
        let now = SystemTime::now();
        let creator = FileCreator { owner: request.owner, now };
        let body = &mut request.body;
        match request.opcode {
            op::LOOKUP => self.store.lookup(node, body.name()?).and_then(|number| self.entry(number)),
            op::GETATTR => self.attributes(node).map(|of| FuseReply::attributes(&of)),
            op::SETATTR => self.set_attributes(node, SetAttributes::parse(body, now)?, now),
            op::READLINK => match &self.store.inode(node)?.kind {
                InodeKind::Link(target) => Ok(FuseReply::bytes(target.as_bytes().to_vec())),
                _ => Err(Errno::EINVAL),
            },
            op::SYMLINK | op::MKNOD | op::MKDIR | op::CREATE | op::TMPFILE => self.create(request, creator),
            op::UNLINK => self.store.unlink(node, body.name()?, now).map(|()| FuseReply::default()),
            op::RMDIR => self.store.remove_directory(node, body.name()?, now).map(|()| FuseReply::default()),
            op::RENAME => {
                let to = body.u64()?;
                let old = body.name()?;
                let new = body.name()?;
                self.rename((node, old), (to, new), 0, now)
            }
            op::LINK => {
                let number = body.u64()?;
                self.store.link(number, node, body.name()?, now)?;
                self.entry(number)
            }
            op::WRITE => self.write(request, now),
            op::STATFS => Ok(self.space()),
            op::INIT => {
                body.skip(8)?;
                Ok(FuseReply::init(body.u32()?, body.u32()?))
            }
            op::OPENDIR => self.open_directory(node),
            op::READDIR => {
                let handle = body.u64()?;
                let offset = body.u64()?;
                let size = body.u32()?;
                let all = self.open.get(&handle).ok_or(Errno::EBADF)?;
                Ok(entries(all, offset, size as usize))
            }
            op::RELEASEDIR => {
                self.open.remove(&body.u64()?);
                Ok(FuseReply::default())
            }
            op::RELEASE | op::DESTROY => Ok(FuseReply::default()),
            op::FALLOCATE => {
                body.skip(8)?;
                let range = (body.u64()?, body.u64()?);
                let mode = body.u32()? as i32;
                let done = self.store.allocate(node, mode, range, now);
                self.with_space(done).map(|()| FuseReply::default())
            }
            op::RENAME2 => {
                let to = body.u64()?;
                let flags = body.u32()?;
                body.skip(4)?;
                let old = body.name()?;
                let new = body.name()?;
                self.rename((node, old), (to, new), flags, now)
            }
            _ => Err(Errno::ENOSYS),
        }
    }

    /// Serves the requests that make a new inode.
    fn create(&mut self, mut request: FuseRequest<'_>, creator: FileCreator) -> Result<FuseReply> {
        let node = request.node;
        let body = &mut request.body;
        match request.opcode {
            op::SYMLINK => {
                let name = body.name()?;
                let target = body.name()?.to_owned();
                self.make(node, name, InodeKind::Link(target), 0o777, creator)
            }
            op::MKNOD => {
                let mode = body.u32()?;
                let device = body.u32()?;
                body.skip(8)?;
                self.make(node, body.name()?, kind_of(mode, device), mode, creator)
            }
            op::MKDIR => {
                let mode = body.u32()?;
                body.skip(4)?;
                self.make(node, body.name()?, InodeKind::Directory, mode, creator)
            }
            op::CREATE => {
                body.skip(4)?;
                let mode = body.u32()?;
                body.skip(8)?;
                let kind = InodeKind::File(super::content::File::default());
                // The reply to an open follows the entry. It has no handle and no flags.
                self.make(node, body.name()?, kind, mode, creator).map(|entry| entry.zeros(16))
            }
            op::TMPFILE => {
                body.skip(4)?;
                let number = self.store.make_unnamed(body.u32()?, creator);
                self.entry(number).map(|entry| entry.zeros(16))
            }
            _ => Err(Errno::ENOSYS),
        }
    }

    // ---- names -----------------------------------------------------------------------------------------------------

    fn entry(&mut self, number: u64) -> Result<FuseReply> {
        let reply = FuseReply::entry(&self.attributes(number)?);
        self.store.reference(number);
        Ok(reply)
    }

    fn make(
        &mut self,
        node: u64,
        name: &OsStr,
        kind: InodeKind,
        mode: u32,
        creator: FileCreator,
    ) -> Result<FuseReply> {
        let number = self.store.make(node, name, kind, mode, creator)?;
        self.entry(number)
    }

    fn rename(
        &mut self,
        from: (u64, &OsStr),
        to: (u64, &OsStr),
        flags: u32,
        now: SystemTime,
    ) -> Result<FuseReply> {
        let existing = match flags {
            0 => Existing::Replace,
            libc::RENAME_NOREPLACE => Existing::Refuse,
            libc::RENAME_EXCHANGE => Existing::Exchange,
            _ => return Err(Errno::EINVAL),
        };
        self.store.rename(from, to, existing, now).map(|()| FuseReply::default())
    }

    fn open_directory(&mut self, node: u64) -> Result<FuseReply> {
        let mut all: Vec<DirEntry> =
            [".", ".."].iter().map(|name| (OsString::from(name), node, libc::S_IFDIR)).collect();
        for (name, number) in self.store.entries(node) {
            let kind = type_bits(&self.store.inode(number)?.kind);
            all.push((name, number, kind));
        }
        let handle = self.next_handle;
        self.next_handle += 1;
        self.open.insert(handle, all);
        Ok(FuseReply::default().u64(handle).zeros(8))
    }

    fn forget(&mut self, mut request: FuseRequest<'_>) -> Result<()> {
        if request.opcode == op::FORGET {
            self.store.forget(request.node, request.body.u64()?);
            return Ok(());
        }
        let count = request.body.u32()?;
        request.body.skip(4)?;
        for _ in 0..count {
            self.store.forget(request.body.u64()?, request.body.u64()?);
        }
        Ok(())
    }

    fn attributes(&self, number: u64) -> Result<Attributes> {
        let inode = self.store.inode(number)?;
        let (size, pages, device) = match &inode.kind {
            InodeKind::File(file) => (file.now().size(), file.pages(), 0),
            InodeKind::Directory => (PAGE, 1, 0),
            InodeKind::Link(target) => (target.len() as u64, 0, 0),
            InodeKind::Special(_, device) => (0, 0, *device),
        };
        Ok(Attributes {
            number,
            size,
            pages,
            mode: type_bits(&inode.kind) | inode.mode,
            links: self.store.links(number),
            owner: inode.owner,
            device,
            modified: inode.modified,
            changed: inode.changed,
        })
    }

    fn set_attributes(&mut self, node: u64, set: SetAttributes, now: SystemTime) -> Result<FuseReply> {
        if let Some(size) = set.size {
            self.store.truncate(node, size, now)?;
        }
        self.store.change_inode(node, |inode| {
            inode.mode = set.mode.map_or(inode.mode, |mode| mode & 0o7777);
            inode.owner = (set.uid.unwrap_or(inode.owner.0), set.gid.unwrap_or(inode.owner.1));
            inode.modified = set.modified.unwrap_or(inode.modified);
            inode.changed = now;
        })?;
        self.attributes(node).map(|of| FuseReply::attributes(&of))
    }

    fn space(&self) -> FuseReply {
        let (capacity, used) = self.store.space();
        let all = capacity / PAGE;
        let free = capacity.saturating_sub(used) / PAGE;
        let free = if self.fault.full { 0 } else { free };
        FuseReply::default()
            .u64(all)
            .u64(free)
            .u64(free)
            .u64(1 << 20)
            .u64(1 << 19)
            .u32(PAGE as u32)
            .u32(255)
            .u32(PAGE as u32)
            .zeros(28)
    }

    // ---- content ---------------------------------------------------------------------------------------------------

    fn write(&mut self, mut request: FuseRequest<'_>, now: SystemTime) -> Result<FuseReply> {
        let body = &mut request.body;
        body.skip(8)?;
        let offset = body.u64()?;
        let size = body.u32()?;
        // A real disk refuses a mapped page when the program first touches it. Refused now, it would be lost without a word.
        let is_of_mapping = body.u32()? & WRITE_CACHE != 0;
        body.skip(16)?;
        let data = body.take(size as usize)?;
        let written = self.write_under_fault(request.node, offset, data, is_of_mapping, now);
        if written.is_err() && !is_of_mapping {
            self.failed_writes.insert(request.node);
        }
        written.map(|()| FuseReply::default().u32(size).zeros(4))
    }

    fn write_under_fault(
        &mut self,
        file: u64,
        offset: u64,
        data: &[u8],
        is_of_mapping: bool,
        now: SystemTime,
    ) -> Result<()> {
        if self.fault.read_only && !is_of_mapping {
            self.stats.read_only += 1;
            return Err(Errno::EROFS);
        }
        self.stats.writes += 1;
        if self.fails(self.fault.write_error_ppm) {
            self.stats.write_errors += 1;
            return Err(Errno::EIO);
        }
        self.store.set_full(self.fault.full && !is_of_mapping);
        let done = if !data.is_empty() && chance_if(self.fault.flip_ppm, &mut self.rng) {
            let mut wrong = data.to_vec();
            let at = self.rng.random_range(0..wrong.len());
            wrong[at] ^= 1 << self.rng.random_range(0..8);
            self.stats.flipped += 1;
            self.store.write(file, offset, &wrong, now)
        } else {
            self.store.write(file, offset, data, now)
        };
        self.store.set_full(self.fault.full);
        self.with_space(done)
    }

    /// Counts a lack of space.
    fn with_space(&mut self, done: Result<()>) -> Result<()> {
        if done == Err(Errno::ENOSPC) {
            self.stats.no_space += 1;
        }
        done
    }

    fn read(&mut self, mut request: FuseRequest<'_>) -> Result<Outcome> {
        request.body.skip(8)?;
        let offset = request.body.u64()?;
        let size = request.body.u32()?;
        // The flags of the read and the owner of its locks come before the flags of the open file.
        request.body.skip(12)?;
        let is_direct = request.body.u32()? & libc::O_DIRECT as u32 != 0;
        self.stats.reads += 1;
        let is_retry = |(file, bytes): &(u64, Range<u64>)| *file == request.node && bytes.contains(&offset);
        if let Some(at) = self.failed_reads.iter().position(is_retry) {
            self.failed_reads.swap_remove(at);
            self.stats.read_errors += 1;
            return Err(Errno::EIO);
        }
        if self.fails(self.fault.read_error_ppm) {
            self.stats.read_errors += 1;
            if !is_direct {
                self.failed_reads.push((request.node, offset..offset.saturating_add(size.into())));
            }
            return Err(Errno::EIO);
        }
        let data = self.store.read(request.node, offset, size.into())?;
        Ok(Outcome::Wait(self.fault.read_wait, Then::Answer(FuseReply::bytes(data))))
    }

    fn sync(&mut self, mut request: FuseRequest<'_>) -> Result<Outcome> {
        request.body.skip(8)?;
        let data_only = request.body.u32()? & 1 != 0;
        self.stats.syncs += 1;
        if self.fails(self.fault.sync_error_ppm) {
            self.stats.sync_errors += 1;
            self.store.sync_failed(request.node);
            return Err(Errno::EIO);
        }
        let number = request.node;
        let then = match request.opcode {
            op::FSYNCDIR => Then::SyncDirectory { number },
            _ => Then::Sync { number, kind: if data_only { SyncKind::Data } else { SyncKind::Full } },
        };
        Ok(Outcome::Wait(self.fault.sync_wait, then))
    }

    /// Whether this request is one of those that fail.
    fn fails(&mut self, ppm: u32) -> bool {
        self.errors.draw(ppm, &self.fault, &mut self.rng)
    }
}

/// Returns true with a probability of `ppm` millionths. It consumes no random number if `ppm` is 0.
fn chance_if(ppm: u32, rng: &mut dyn Rng) -> bool {
    ppm > 0 && chance(ppm, rng)
}

fn kind_of(mode: u32, device: u32) -> InodeKind {
    match mode & libc::S_IFMT {
        libc::S_IFREG | 0 => InodeKind::File(super::content::File::default()),
        other => InodeKind::Special(other, device),
    }
}

fn type_bits(kind: &InodeKind) -> u32 {
    match kind {
        InodeKind::File(_) => libc::S_IFREG,
        InodeKind::Directory => libc::S_IFDIR,
        InodeKind::Link(_) => libc::S_IFLNK,
        InodeKind::Special(bits, _) => *bits,
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::super::Metadata;
    use super::super::content::File;
    use super::super::store::ROOT;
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
            assert_eq!([error_of(0, WRITE_CACHE), error_of(1, 0)], [0, refusal]);
        }
    }
}
