//! One request of the kernel to a disk: what it means, and what is answered.
//!
//! Invariant: every request gets one answer, now or (a sync or read that has to wait) later; a fault that touches a
//! request is counted when its answer is made. A sync that waits has its effect when it is answered, so that a power
//! failure meanwhile loses what it was asked to save.
//! Deliberately not served: extended attributes (ENOTSUP to programs), locks and `copy_file_range`, which the kernel then
//! does by itself. Opening, reading, writing and syncing are in [`super::file_io`].

use std::collections::HashMap;
use std::ffi::{OsStr, OsString};
use std::os::unix::ffi::OsStrExt;
use std::time::{Duration, Instant, SystemTime};

use nix::errno::Errno;
use rand_chacha::ChaCha12Rng;

use super::content::PAGE;
use super::fault::{DiskFault, DiskState, DiskStats, Errors, Wait};
use super::file_io::{FileIo, FileSync};
use super::store::{DiskStore, Existing, FileCreator, InodeKind};
use super::usage::Usage;
use super::wire::{Attributes, DirEntry, FuseReply, FuseRequest, Offer, SetAttributes, entries, op};

/// Stores begin to refuse writes when their disk is about this full.
const WATERMARK_PERCENT: u64 = 80;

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
    /// Whether a request has found the disk full, although no fault made it so.
    pub(super) has_overflowed: bool,
    /// Whether the node has asked for the free space, and found little of it.
    pub(super) has_looked_full: bool,
    pub(super) usage: Usage,
    pub(super) io: FileIo,
    pub(super) errors: Errors,
    pub(super) rng: ChaCha12Rng,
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

pub(super) enum Then {
    /// A sync, and the reply if it succeeds.
    Sync(FileSync, FuseReply),
    SyncDirectory {
        number: u64,
    },
    Answer(FuseReply),
}

pub(super) enum Outcome {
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
            has_overflowed: false,
            has_looked_full: false,
            usage: Usage::default(),
            io: FileIo::default(),
            errors: Errors::default(),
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
        self.io.note_new_fault();
        self.store.set_full(fault.full);
    }

    /// Forgets what belonged to the kernel's side of a mount.
    pub(super) fn unplugged(&mut self) {
        self.held.clear();
        self.open.clear();
        self.io.unplugged();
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
                    Then::Sync(..) | Then::SyncDirectory { .. } => &mut self.stats.syncs_waited,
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
            Then::Sync(sync, reply) => self.finish_sync(sync).map(|()| reply),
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
            op::WRITE => self.write(request),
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
            op::UNLINK => self.store.unlink(node, body.name()?, now).map(|()| self.rewritten()),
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
            op::STATFS => Ok(self.space()),
            op::INIT => {
                self.io.offer = Offer::parse(body)?;
                Ok(FuseReply::init(self.io.offer))
            }
            op::OPEN => Ok(self.open_file(node, body.u32()? as i32, FuseReply::default())),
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
            op::RELEASE => {
                self.io.write_errors.close(body.u64()?);
                Ok(FuseReply::default())
            }
            op::DESTROY => Ok(FuseReply::default()),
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
                let (flags, mode) = (body.u32()? as i32, body.u32()?);
                body.skip(8)?;
                let kind = InodeKind::File(super::content::File::default());
                let number = self.store.make(node, body.name()?, kind, mode, creator)?;
                self.new_entry(number).map(|entry| self.open_file(number, flags, entry))
            }
            op::TMPFILE => {
                let flags = body.u32()? as i32;
                let number = self.store.make_unnamed(body.u32()?, creator);
                self.new_entry(number).map(|entry| self.open_file(number, flags, entry))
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

    fn new_entry(&mut self, number: u64) -> Result<FuseReply> {
        self.usage.note_change(&mut self.store, number);
        self.entry(number)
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
        self.new_entry(number)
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
        self.store.rename(from, to, existing, now).map(|()| self.rewritten())
    }

    /// Counts a request that has taken a file away from its name, and returns the reply to it.
    fn rewritten(&mut self) -> FuseReply {
        self.stats.rewrites += 1;
        FuseReply::default()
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
            let shrinks = self.store.file(node).is_ok_and(|file| size < file.now().size());
            self.store.truncate(node, size, now)?;
            self.stats.rewrites += u64::from(shrinks);
        }
        self.store.change_inode(node, |inode| {
            inode.mode = set.mode.map_or(inode.mode, |mode| mode & 0o7777);
            inode.owner = (set.uid.unwrap_or(inode.owner.0), set.gid.unwrap_or(inode.owner.1));
            inode.modified = set.modified.unwrap_or(inode.modified);
            inode.changed = now;
        })?;
        self.attributes(node).map(|of| FuseReply::attributes(&of))
    }

    fn space(&mut self) -> FuseReply {
        let (capacity, used) = self.store.space();
        self.has_looked_full |= used >= capacity / 100 * WATERMARK_PERCENT;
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

    /// Notes a lack of space. Only that of a fault counts as an injected error.
    pub(super) fn with_space(&mut self, done: Result<()>) -> Result<()> {
        match done {
            Err(Errno::ENOSPC) if self.store.is_full() => self.stats.no_space += 1,
            Err(Errno::ENOSPC) => self.has_overflowed = true,
            _ => {}
        }
        done
    }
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
