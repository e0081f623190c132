//! A whole disk as a value: files, names, attributes, and what a power failure leaves of them.
//!
//! Invariant: the operations mean what the system calls of the same name mean on a local file system; content becomes
//! durable by [`DiskStore::sync`] alone, names and the lengths that files are given as [`Metadata`] says. Attributes (mode,
//! owner, times) and the targets of symbolic links are not part of the model of power failures: they are durable with the
//! name. Pure: the time and random numbers are handed in. Deliberately lacks permissions, which the kernel checks, and
//! access times.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use nix::errno::Errno;
use rand::Rng;

use super::content::{ALL_PAGES, File, FileContent, Lost, PAGE, Survival};
use super::losses;
use super::names::{Metadata, NameChange, NameTable};
use super::usage::FileUse;

/// The number of the root directory, as FUSE wants it.
pub(crate) const ROOT: u64 = 1;

/// The kind of object that a name refers to.
#[derive(Clone, Debug)]
pub(crate) enum InodeKind {
    File(File),
    Directory,
    Link(OsString),
    /// A socket, a FIFO or a device: type bits of the mode, and the number of the device.
    Special(u32, u32),
}

#[derive(Clone, Debug)]
pub(crate) struct Inode {
    pub(crate) kind: InodeKind,
    /// Permission bits.
    pub(crate) mode: u32,
    pub(crate) owner: (u32, u32),
    pub(crate) names: u32,
    pub(crate) modified: SystemTime,
    pub(crate) changed: SystemTime,
    pub(super) used: FileUse,
    /// How many references the kernel holds.
    references: u64,
}

impl Inode {
    pub(crate) fn is_directory(&self) -> bool {
        matches!(self.kind, InodeKind::Directory)
    }
}

/// The owner of a new file, and its creation time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FileCreator {
    pub(crate) owner: (u32, u32),
    pub(crate) now: SystemTime,
}

/// How much a sync makes durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SyncKind {
    /// fsync.
    Full,
    /// fdatasync.
    Data,
}

/// The behaviour of a rename if the target name exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Existing {
    Replace,
    Refuse,
    Exchange,
}

#[derive(Clone, Debug)]
pub(crate) struct DiskStore {
    model: Metadata,
    inodes: BTreeMap<u64, Inode>,
    names: NameTable,
    next: u64,
    /// The size of the disk in pages, which is also the unit of `used`.
    capacity: u64,
    used: u64,
    full: bool,
    /// Files without a durable name: a sync of data alone has to write their names too.
    fresh: BTreeSet<u64>,
    /// Files whose inode has changed since the journal was last committed. Only their fsync commits it.
    uncommitted: BTreeSet<u64>,
    /// Files without a name.
    orphans: BTreeSet<u64>,
    /// The entry of the root from which paths are given, unless that is the root itself.
    base: Option<&'static OsStr>,
}

type Result<T> = std::result::Result<T, Errno>;

impl DiskStore {
    /// An empty disk of `capacity` bytes.
    pub(crate) fn new(model: Metadata, capacity: u64, creator: FileCreator) -> Self {
        let mut store = Self {
            model,
            inodes: BTreeMap::new(),
            names: NameTable::with_root(ROOT),
            next: ROOT + 1,
            capacity: capacity / PAGE,
            used: 0,
            full: false,
            fresh: BTreeSet::new(),
            uncommitted: BTreeSet::new(),
            orphans: BTreeSet::new(),
            base: None,
        };
        store.inodes.insert(ROOT, inode(InodeKind::Directory, 0o700, creator));
        store
    }

    pub(crate) fn set_base(&mut self, name: &'static OsStr) {
        self.base = Some(name);
    }

    /// The directory from which paths are given.
    pub(crate) fn base(&self) -> Result<u64> {
        self.base.map_or(Ok(ROOT), |name| self.lookup(ROOT, name))
    }

    /// The capacity and the used space, in bytes.
    pub(crate) fn space(&self) -> (u64, u64) {
        (self.capacity * PAGE, self.used * PAGE)
    }

    pub(crate) fn inode(&self, number: u64) -> Result<&Inode> {
        self.inodes.get(&number).ok_or(Errno::ENOENT)
    }

    /// The number of links that stat shows.
    pub(crate) fn links(&self, number: u64) -> u32 {
        let Some(inode) = self.inodes.get(&number) else { return 0 };
        let is_directory =
            |to: u64| matches!(self.inodes.get(&to).map(|to| &to.kind), Some(InodeKind::Directory));
        match inode.kind {
            InodeKind::Directory => {
                2 + self.names.entries(number).filter(|(_, to)| is_directory(*to)).count() as u32
            }
            _ => inode.names,
        }
    }

    // ---- names -----------------------------------------------------------------------------------------------------

    pub(crate) fn lookup(&self, directory: u64, name: &OsStr) -> Result<u64> {
        self.names.find(directory, name).ok_or(Errno::ENOENT)
    }

    pub(crate) fn entries(&self, directory: u64) -> Vec<(OsString, u64)> {
        self.names.entries(directory).map(|(name, to)| (name.clone(), to)).collect()
    }

    pub(crate) fn make(
        &mut self,
        directory: u64,
        name: &OsStr,
        kind: InodeKind,
        mode: u32,
        creator: FileCreator,
    ) -> Result<u64> {
        self.living_directory(directory)?;
        if self.names.find(directory, name).is_some() {
            return Err(Errno::EEXIST);
        }
        let number = self.next;
        self.next += 1;
        self.inodes.insert(number, inode(kind, mode & 0o7777, creator));
        self.fresh.insert(number);
        self.names.change(vec![change(directory, name, Some(number))]);
        self.touch(directory, creator.now);
        Ok(number)
    }

    /// A file that has no name until it is linked (`O_TMPFILE`).
    pub(crate) fn make_unnamed(&mut self, mode: u32, creator: FileCreator) -> u64 {
        let number = self.next;
        self.next += 1;
        let file = inode(InodeKind::File(File::default()), mode & 0o7777, creator);
        self.inodes.insert(number, Inode { names: 0, ..file });
        self.orphans.insert(number);
        self.uncommitted.insert(number);
        number
    }

    pub(crate) fn link(&mut self, number: u64, directory: u64, name: &OsStr, now: SystemTime) -> Result<()> {
        self.living_directory(directory)?;
        if self.names.find(directory, name).is_some() {
            return Err(Errno::EEXIST);
        }
        let inode = self.inodes.get_mut(&number).ok_or(Errno::ENOENT)?;
        if inode.is_directory() {
            return Err(Errno::EPERM);
        }
        inode.names += 1;
        inode.changed = now;
        if self.orphans.remove(&number) {
            self.fresh.insert(number);
        }
        self.uncommitted.insert(number);
        self.names.change(vec![change(directory, name, Some(number))]);
        self.touch(directory, now);
        Ok(())
    }

    pub(crate) fn unlink(&mut self, directory: u64, name: &OsStr, now: SystemTime) -> Result<()> {
        let number = self.lookup(directory, name)?;
        if self.inode(number)?.is_directory() {
            return Err(Errno::EISDIR);
        }
        self.names.change(vec![change(directory, name, None)]);
        self.drop_name(number, now);
        self.touch(directory, now);
        Ok(())
    }

    pub(crate) fn remove_directory(&mut self, directory: u64, name: &OsStr, now: SystemTime) -> Result<()> {
        let number = self.lookup(directory, name)?;
        self.empty_directory(number)?;
        self.names.change(vec![change(directory, name, None)]);
        self.drop_name(number, now);
        self.touch(directory, now);
        Ok(())
    }

    pub(crate) fn rename(
        &mut self,
        from: (u64, &OsStr),
        to: (u64, &OsStr),
        existing: Existing,
        now: SystemTime,
    ) -> Result<()> {
        let moved = self.lookup(from.0, from.1)?;
        self.living_directory(to.0)?;
        let target = self.names.find(to.0, to.1);
        match (existing, target) {
            (Existing::Refuse, Some(_)) => return Err(Errno::EEXIST),
            (Existing::Exchange, None) => return Err(Errno::ENOENT),
            (Existing::Exchange, Some(other)) => {
                self.names.change(vec![change(from.0, from.1, Some(other)), change(to.0, to.1, Some(moved))]);
            }
            // Two names of one file: POSIX wants both to stay.
            (_, Some(other)) if other == moved => return Ok(()),
            (_, target) => {
                if let Some(other) = target {
                    self.replaceable(moved, other)?;
                }
                self.names.change(vec![change(from.0, from.1, None), change(to.0, to.1, Some(moved))]);
                if let Some(other) = target {
                    self.drop_name(other, now);
                }
            }
        }
        self.uncommitted.insert(moved);
        self.uncommitted.extend(target);
        self.touch(from.0, now);
        self.touch(to.0, now);
        Ok(())
    }

    fn replaceable(&self, moved: u64, other: u64) -> Result<()> {
        let is_directory = |number| Ok(self.inode(number)?.is_directory());
        match (is_directory(moved)?, is_directory(other)?) {
            (true, true) => self.empty_directory(other),
            (true, false) => Err(Errno::ENOTDIR),
            (false, true) => Err(Errno::EISDIR),
            (false, false) => Ok(()),
        }
    }

    fn empty_directory(&self, number: u64) -> Result<()> {
        if !self.inode(number)?.is_directory() {
            return Err(Errno::ENOTDIR);
        }
        if self.names.entries(number).next().is_some() { Err(Errno::ENOTEMPTY) } else { Ok(()) }
    }

    /// A directory that was removed while somebody had it open takes no new names.
    fn living_directory(&self, number: u64) -> Result<()> {
        let inode = self.inode(number)?;
        match inode.kind {
            InodeKind::Directory if inode.names > 0 => Ok(()),
            InodeKind::Directory => Err(Errno::ENOENT),
            _ => Err(Errno::ENOTDIR),
        }
    }

    fn touch(&mut self, number: u64, now: SystemTime) {
        if let Some(inode) = self.inodes.get_mut(&number) {
            inode.modified = now;
            inode.changed = now;
        }
    }

    fn drop_name(&mut self, number: u64, now: SystemTime) {
        if let Some(inode) = self.inodes.get_mut(&number) {
            self.uncommitted.insert(number);
            inode.names -= 1;
            inode.changed = now;
            if inode.names == 0 {
                self.orphans.insert(number);
            }
        }
    }

    // ---- content ---------------------------------------------------------------------------------------------------

    pub(crate) fn file(&self, number: u64) -> Result<&File> {
        match &self.inode(number)?.kind {
            InodeKind::File(file) => Ok(file),
            InodeKind::Directory => Err(Errno::EISDIR),
            _ => Err(Errno::EINVAL),
        }
    }

    /// A file, for a change of the state of its pages. That changes neither its times nor the space that it takes.
    fn cached_file(&mut self, number: u64) -> Option<&mut File> {
        match &mut self.inodes.get_mut(&number)?.kind {
            InodeKind::File(file) => Some(file),
            _ => None,
        }
    }

    pub(super) fn used_mut(&mut self, number: u64) -> Option<&mut FileUse> {
        self.inodes.get_mut(&number).map(|inode| &mut inode.used)
    }

    /// Changes a file and keeps count of the pages.
    fn change_file<T>(
        &mut self,
        number: u64,
        now: SystemTime,
        act: impl FnOnce(&mut File) -> T,
    ) -> Result<T> {
        let inode = self.inodes.get_mut(&number).ok_or(Errno::ENOENT)?;
        let InodeKind::File(file) = &mut inode.kind else { return Err(Errno::EINVAL) };
        let before = file.pages();
        let result = act(file);
        self.used = self.used + file.pages() - before;
        self.uncommitted.insert(number);
        inode.modified = now;
        inode.changed = now;
        Ok(result)
    }

    pub(crate) fn read(&self, number: u64, offset: u64, length: u64) -> Result<Vec<u8>> {
        Ok(self.file(number)?.now().read(offset, length))
    }

    pub(crate) fn write(&mut self, number: u64, offset: u64, data: &[u8], now: SystemTime) -> Result<()> {
        let growth = self.file(number)?.growth(offset, data.len() as u64);
        self.room(growth)?;
        let inode = self.inodes.get_mut(&number).ok_or(Errno::ENOENT)?;
        let InodeKind::File(file) = &mut inode.kind else { return Err(Errno::EINVAL) };
        file.write(offset, data);
        self.used += growth;
        self.uncommitted.insert(number);
        inode.modified = now;
        inode.changed = now;
        Ok(())
    }

    pub(crate) fn truncate(&mut self, number: u64, size: u64, now: SystemTime) -> Result<()> {
        self.change_file(number, now, |file| file.truncate(size))
    }

    /// fallocate; the bits of `mode` are those of the system call.
    pub(crate) fn allocate(
        &mut self,
        number: u64,
        mode: i32,
        range: (u64, u64),
        now: SystemTime,
    ) -> Result<()> {
        let (offset, length) = range;
        let end = offset.checked_add(length).ok_or(Errno::EFBIG)?;
        let keep_size = mode & libc::FALLOC_FL_KEEP_SIZE != 0;
        match mode & !libc::FALLOC_FL_KEEP_SIZE {
            0 => {}
            libc::FALLOC_FL_PUNCH_HOLE if keep_size => {
                return self.change_file(number, now, |file| file.clear(offset, length));
            }
            libc::FALLOC_FL_ZERO_RANGE => self.change_file(number, now, |file| file.clear(offset, length))?,
            _ => return Err(Errno::EOPNOTSUPP),
        }
        self.room(self.file(number)?.growth_reserving(end))?;
        self.change_file(number, now, |file| file.reserve(end, if keep_size { 0 } else { end }))
    }

    fn room(&mut self, pages: u64) -> Result<()> {
        if pages == 0 {
            return Ok(());
        }
        if !self.full && self.used + pages > self.capacity {
            // As ext4 does before it gives up: a commit frees the pages of removed files.
            self.commit();
        }
        if self.full || self.used + pages > self.capacity { Err(Errno::ENOSPC) } else { Ok(()) }
    }

    pub(crate) fn change_inode(&mut self, number: u64, act: impl FnOnce(&mut Inode)) -> Result<()> {
        self.uncommitted.insert(number);
        self.inodes.get_mut(&number).map(act).ok_or(Errno::ENOENT)
    }

    // ---- what is durable -------------------------------------------------------------------------------------------

    /// fsync or fdatasync of a file. ext4 and XFS commit their journal only up to the last change of that file's inode.
    pub(crate) fn sync(&mut self, number: u64, kind: SyncKind) -> Result<()> {
        let inode = self.inodes.get_mut(&number).ok_or(Errno::ENOENT)?;
        let mut names = self.fresh.contains(&number);
        if let InodeKind::File(file) = &mut inode.kind {
            // Writing pages back may allocate blocks, which changes the inode.
            if file.has_unsynced_pages() {
                self.uncommitted.insert(number);
            }
            names |= file.length_is_new();
            file.sync();
        }
        names |= kind == SyncKind::Full && self.uncommitted.contains(&number);
        if names && self.model == Metadata::Journal {
            self.commit();
        }
        Ok(())
    }

    /// A sync that failed. Names stay pending: a journal that cannot be written stops the disk permanently, and this does not.
    /// Returns whether the write-back of a page has failed.
    pub(crate) fn sync_failed(&mut self, number: u64) -> bool {
        self.fail_write_back(number, ALL_PAGES)
    }

    /// See [`File::fail_write_back`].
    pub(crate) fn fail_write_back(&mut self, number: u64, pages: Range<u64>) -> bool {
        self.cached_file(number).is_some_and(|file| file.fail_write_back(pages))
    }

    /// See [`File::write_back`].
    pub(crate) fn write_back(&mut self, number: u64, pages: Range<u64>) {
        self.cached_file(number).into_iter().for_each(|file| file.write_back(pages.clone()));
    }

    /// See [`File::evict`].
    pub(crate) fn evict(&mut self, number: u64, pages: Range<u64>) {
        self.cached_file(number).into_iter().for_each(|file| file.evict(pages.clone()));
    }

    /// All regular files.
    pub(crate) fn files(&self) -> Vec<u64> {
        let is_file = |inode: &Inode| matches!(inode.kind, InodeKind::File(_));
        self.inodes.iter().filter(|(_, inode)| is_file(inode)).map(|(number, _)| *number).collect()
    }

    /// The regular files that hold anything, with their paths, in the order of these.
    pub(crate) fn paths(&self) -> Vec<(PathBuf, u64)> {
        let mut found = self.walk();
        found.retain(|(_, number)| self.file(*number).is_ok_and(|file| file.now().size() > 0));
        found.sort_unstable();
        found
    }

    /// Every name, by its path from the base. A directory comes before its entries.
    pub(super) fn walk(&self) -> Vec<(PathBuf, u64)> {
        let mut found = Vec::new();
        let mut listed = BTreeSet::new();
        let mut left = vec![(PathBuf::from(if self.base.is_some() { ".." } else { "" }), ROOT)];
        while let Some((path, number)) = left.pop() {
            if listed.insert(number) {
                for (name, entry) in self.names.entries(number) {
                    let is_base = number == ROOT && self.base == Some(name.as_os_str());
                    left.push((if is_base { PathBuf::new() } else { path.join(name) }, entry));
                }
            }
            found.push((path, number));
        }
        found
    }

    /// Makes the contents of the chosen files and directories durable, without a commit of the journal.
    pub(crate) fn make_durable(&mut self, is_chosen: impl Fn(&Path) -> bool) {
        for (_, number) in self.walk().into_iter().filter(|(path, _)| is_chosen(path)) {
            match self.inodes.get_mut(&number).map(|inode| &mut inode.kind) {
                Some(InodeKind::File(file)) => file.sync(),
                Some(InodeKind::Directory) => self.names.sync_directory(number),
                _ => {}
            }
        }
    }

    /// Durably removes the entries of a directory that are not to be kept, with all that lies below them. The disk must be unmounted.
    pub(crate) fn clear(&mut self, directory: u64, is_kept: impl Fn(&OsStr) -> bool) {
        for (name, _) in self.entries(directory).into_iter().filter(|(name, _)| !is_kept(name)) {
            self.names.change(vec![change(directory, &name, None)]);
        }
        self.names.sync();
        self.unmounted();
    }

    /// Changes a file without updating its modification time.
    pub(crate) fn damage<T>(&mut self, number: u64, act: impl FnOnce(&mut File) -> T) -> Result<T> {
        let now = self.inode(number)?.modified;
        self.change_file(number, now, act)
    }

    /// Removes the file of this path.
    pub(crate) fn delete(&mut self, path: &Path) -> Result<()> {
        let mut directory = self.base()?;
        for part in path.parent().into_iter().flatten() {
            directory = if part == ".." { ROOT } else { self.lookup(directory, part)? };
        }
        let now = self.inode(directory)?.modified;
        self.unlink(directory, path.file_name().ok_or(Errno::EINVAL)?, now)?;
        self.sync_all();
        Ok(())
    }

    /// Every file's path and bytes, to compare disks with.
    pub(crate) fn contents(&self) -> Vec<(PathBuf, FileContent)> {
        let content = |number| self.file(number).map(|file| file.now().clone()).unwrap_or_default();
        self.paths().into_iter().map(|(path, number)| (path, content(number))).collect()
    }

    pub(crate) fn is_full(&self) -> bool {
        self.full
    }

    /// Whether nothing may grow any more.
    pub(crate) fn set_full(&mut self, full: bool) {
        self.full = full;
    }

    /// fsync of a directory.
    pub(crate) fn sync_directory(&mut self, number: u64) {
        match self.model {
            Metadata::Journal => self.commit(),
            Metadata::Strict => {
                self.names.sync_directory(number);
                self.collect();
            }
        }
    }

    /// Makes everything durable, as an orderly unmount does.
    pub(crate) fn sync_all(&mut self) {
        for inode in self.inodes.values_mut() {
            if let InodeKind::File(file) = &mut inode.kind {
                file.sync();
            }
        }
        self.commit();
    }

    /// Writes the journal. Lengths that files were given are in it like names, and what was written to them is not: where that made
    /// a file longer, its new length is logged once the data is on the disk.
    fn commit(&mut self) {
        self.names.sync();
        for inode in self.inodes.values_mut() {
            if let InodeKind::File(file) = &mut inode.kind {
                file.sync_lengths();
            }
        }
        self.fresh.clear();
        self.uncommitted.clear();
        self.collect();
    }

    /// Goes back to what is durable, and to what survives beside it. The kernel has forgotten all its references.
    /// Returns the numbers of the losses, and each one in words.
    pub(crate) fn power_failure(&mut self, survival: Survival, rng: &mut dyn Rng) -> (Lost, Vec<String>) {
        let mut lost = Lost::default();
        let mut paths = self.all_paths();
        let transactions = self.names.power_failure(self.model, survival, rng, &mut lost);
        paths.extend(self.all_paths());
        let mut words: Vec<String> =
            transactions.iter().filter_map(|transaction| losses::of_names(transaction, &paths)).collect();
        // Files without a name now are lost with it, and their pages are not worth a mention.
        self.forget_unreachable();
        for (number, inode) in &mut self.inodes {
            if let InodeKind::File(file) = &mut inode.kind {
                let seen = file.now().clone();
                file.power_failure(survival, rng, &mut lost);
                words.extend(paths.get(number).and_then(|path| losses::of_file(path, &seen, file.now())));
            }
        }
        self.count_pages();
        (lost, words)
    }

    fn all_paths(&self) -> losses::Paths {
        self.walk().into_iter().map(|(path, number)| (number, path)).collect()
    }

    /// Updates the store after the kernel has released everything. Files without a name are removed.
    pub(crate) fn unmounted(&mut self) {
        self.forget_unreachable();
        // A file that only a power failure could bring back is gone with the chance of one.
        self.names.sync();
        self.fresh.clear();
        self.count_pages();
    }

    fn forget_unreachable(&mut self) {
        let reachable = self.names.reachable(ROOT);
        self.names.retain(&reachable);
        self.inodes.retain(|number, _| reachable.contains_key(number));
        for (number, inode) in &mut self.inodes {
            inode.references = 0;
            inode.names = reachable.get(number).copied().unwrap_or(0);
        }
        self.orphans.clear();
        self.uncommitted.clear();
        self.fresh.clear();
    }

    fn count_pages(&mut self) {
        let pages = self.inodes.values().map(|inode| match &inode.kind {
            InodeKind::File(file) => file.pages(),
            _ => 0,
        });
        self.used = pages.sum();
    }

    // ---- the kernel's references -----------------------------------------------------------------------------------

    /// Counts a reference that the kernel now holds to this file.
    pub(crate) fn reference(&mut self, number: u64) {
        if let Some(inode) = self.inodes.get_mut(&number) {
            inode.references += 1;
        }
    }

    /// The kernel has forgotten `count` references.
    pub(crate) fn forget(&mut self, number: u64, count: u64) {
        if let Some(inode) = self.inodes.get_mut(&number) {
            inode.references = inode.references.saturating_sub(count);
            if inode.references == 0 && self.orphans.contains(&number) {
                self.collect();
            }
        }
    }

    /// Frees the files that nobody can ever see again.
    fn collect(&mut self) {
        if self.orphans.is_empty() {
            return;
        }
        let recoverable = self.names.recoverable();
        let gone = |number: &u64| {
            !recoverable.contains(number) && self.inodes.get(number).is_none_or(|inode| inode.references == 0)
        };
        let gone: Vec<u64> = self.orphans.iter().copied().filter(gone).collect();
        for number in gone {
            self.orphans.remove(&number);
            self.fresh.remove(&number);
            self.uncommitted.remove(&number);
            if let Some(Inode { kind: InodeKind::File(file), .. }) = self.inodes.remove(&number) {
                self.used -= file.pages();
            }
        }
    }
}

fn inode(kind: InodeKind, mode: u32, creator: FileCreator) -> Inode {
    Inode {
        kind,
        mode,
        owner: creator.owner,
        names: 1,
        modified: creator.now,
        changed: creator.now,
        used: FileUse::default(),
        references: 0,
    }
}

fn change(directory: u64, name: &OsStr, to: Option<u64>) -> NameChange {
    NameChange { directory, name: name.to_owned(), to }
}
