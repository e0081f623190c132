//! The content of one file: the bytes in the page cache, those on the device, and those that a power failure leaves.
//!
//! A write makes a page *dirty*. A write-back hands it to the device, where it is *unflushed* until a sync. If the write-back fails,
//! the page is *stale*: the cache keeps it, but takes it for clean.
//!
//! Invariant: `now` and `durable` differ at most in the pages of these three kinds, after the shortest of `lengths`, and in length.
//! Pages that no write changed are shared, so a snapshot costs no copy of the data.
//! Pure: no clock, no IO, and random numbers are handed in.
//! Reference: the failure model of "All File Systems Are Not Created Equal" (Pillai et al., OSDI 2014), section 3.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::{Arc, LazyLock};

use rand::{Rng, RngExt};

/// The unit in which unsynced data survives or is lost.
pub(crate) const PAGE: u64 = 4096;
/// The unit that a disk writes whole.
pub(crate) const SECTOR: usize = 512;

type Page = Arc<[u8; PAGE as usize]>;

static ZEROS: LazyLock<Page> = LazyLock::new(|| Arc::new([0; PAGE as usize]));

/// The numbers of all pages.
pub(crate) const ALL_PAGES: Range<u64> = 0..u64::MAX;

/// The numbers of the pages that these bytes touch.
pub(crate) fn pages_of(offset: u64, length: u64) -> Range<u64> {
    offset / PAGE..offset.saturating_add(length).div_ceil(PAGE)
}

/// The fate of data that was written and not synced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Survival {
    /// All of it is lost.
    Nothing,
    /// Each page survives or not, on its own.
    Some {
        /// The share of pages that survive, in parts of a million.
        keep_ppm: u32,
        /// The share of the surviving pages of which only some sectors do, in parts of a million.
        torn_ppm: u32,
    },
}

/// The losses of a power failure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lost {
    /// The number of unsynced pages that were lost completely.
    pub pages: u64,
    /// Pages of which some sectors were lost.
    pub torn: u64,
    /// Unsynced pages that survived whole.
    pub kept: u64,
    /// Changes of names (new, removed and renamed entries) that were lost.
    pub names: u64,
    /// Changes of names that survived although nothing had made them durable.
    pub names_kept: u64,
}

/// A length and pages; a page that is missing reads as zeros, and bytes after the length are zero.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FileContent {
    size: u64,
    pages: BTreeMap<u64, Page>,
}

impl FileContent {
    fn truncate(&mut self, size: u64) {
        if size < self.size {
            drop(self.pages.split_off(&size.div_ceil(PAGE)));
            if let Some(page) = self.pages.get_mut(&(size / PAGE)) {
                Arc::make_mut(page)[(size % PAGE) as usize..].fill(0);
            }
        }
        self.size = size;
    }

    fn page(&self, number: u64) -> [u8; PAGE as usize] {
        self.pages.get(&number).map_or([0; PAGE as usize], |page| **page)
    }

    pub(crate) fn read(&self, offset: u64, length: u64) -> Vec<u8> {
        let end = offset.saturating_add(length).min(self.size);
        let mut bytes = vec![0; end.saturating_sub(offset) as usize];
        for (at, page, inside) in pieces(offset, bytes.len()) {
            if let Some(data) = self.pages.get(&page) {
                bytes[at..at + inside.len()].copy_from_slice(&data[inside]);
            }
        }
        bytes
    }

    /// The runs of pages that exist, as (offset, bytes), cut at the length.
    pub(crate) fn extents(&self) -> impl Iterator<Item = (u64, &[u8])> {
        self.pages.iter().map(|(number, page)| {
            let offset = number * PAGE;
            (offset, &page[..self.size.saturating_sub(offset).min(PAGE) as usize])
        })
    }

    /// From the first to the last byte before `end` in which the two differ.
    pub(crate) fn differing(&self, other: &Self, end: u64) -> Option<Range<u64>> {
        let is_shared = |number: &u64| match (self.pages.get(number), other.pages.get(number)) {
            (Some(one), Some(other)) => Arc::ptr_eq(one, other),
            _ => false,
        };
        let numbers: BTreeSet<u64> = self
            .pages
            .keys()
            .chain(other.pages.keys())
            .copied()
            .filter(|number| !is_shared(number))
            .collect();
        let mut places = numbers.into_iter().flat_map(|number| {
            let one = self.page(number);
            let other = other.page(number);
            let differs = move |place: &u64| one[*place as usize] != other[*place as usize];
            (0..PAGE)
                .filter(differs)
                .map(move |place| number * PAGE + place)
                .filter(move |place| *place < end)
        });
        let first = places.next()?;
        Some(first..places.next_back().unwrap_or(first) + 1)
    }

    pub(crate) fn size(&self) -> u64 {
        self.size
    }
}

/// The pages that `length` bytes at `offset` lie in: (where in the bytes, which page, where in the page).
fn pieces(offset: u64, length: usize) -> impl Iterator<Item = (usize, u64, Range<usize>)> {
    let mut at = 0;
    std::iter::from_fn(move || {
        (at < length).then(|| {
            let position = offset + at as u64;
            let inside = (position % PAGE) as usize;
            let count = (PAGE as usize - inside).min(length - at);
            let piece = (at, position / PAGE, inside..inside + count);
            at += count;
            piece
        })
    })
}

/// The lengths that a file was given since they were last durable: by ftruncate, O_TRUNC or fallocate, not by writing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Lengths {
    shortest: u64,
    last: u64,
}

impl Lengths {
    /// Applies these length changes to `content`. A range that was truncated and then extended again reads as
    /// zeros.
    fn give(self, content: &mut FileContent) {
        content.truncate(self.shortest.min(content.size));
        content.truncate(self.last);
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct File {
    now: FileContent,
    durable: FileContent,
    dirty: BTreeSet<u64>,
    /// What the device has in place of each dirty or stale page.
    on_device: BTreeMap<u64, Page>,
    unflushed: BTreeSet<u64>,
    /// The lengths that its durable part was not given yet.
    lengths: Option<Lengths>,
    /// How many pages from the beginning are promised to exist (fallocate), whether written or not.
    reserved: u64,
}

impl File {
    /// The bytes that a reader sees.
    pub(crate) fn now(&self) -> &FileContent {
        &self.now
    }

    /// How many pages it occupies.
    pub(crate) fn pages(&self) -> u64 {
        self.reserved + self.now.pages.range(self.reserved..).count() as u64
    }

    /// How many more pages it would occupy after a write.
    pub(crate) fn growth(&self, offset: u64, length: u64) -> u64 {
        let new = |page: &u64| *page >= self.reserved && !self.now.pages.contains_key(page);
        pages_of(offset, length).filter(new).count() as u64
    }

    /// How many more pages it would occupy if it had room up to `end`.
    pub(crate) fn growth_reserving(&self, end: u64) -> u64 {
        let reserved = self.reserved.max(end.div_ceil(PAGE));
        reserved + self.now.pages.range(reserved..).count() as u64 - self.pages()
    }

    pub(crate) fn write(&mut self, offset: u64, data: &[u8]) {
        self.prepare_growth(offset);
        for (at, page, inside) in pieces(offset, data.len()) {
            let count = inside.len();
            self.make_dirty(page)[inside].copy_from_slice(&data[at..at + count]);
        }
        self.now.size = self.now.size.max(offset + data.len() as u64);
    }

    /// Before a file grows to this size, ext4 zeroes the rest of its last page in the cache. So it writes even a stale one again.
    fn prepare_growth(&mut self, size: u64) {
        let last = self.now.size / PAGE;
        if size > self.now.size && self.on_device.contains_key(&last) {
            self.dirty.insert(last);
        }
    }

    fn make_dirty(&mut self, page: u64) -> &mut [u8; PAGE as usize] {
        let slot = self.now.pages.entry(page).or_insert_with(|| Arc::clone(&ZEROS));
        self.on_device.entry(page).or_insert_with(|| Arc::clone(slot));
        self.dirty.insert(page);
        Arc::make_mut(slot)
    }

    pub(crate) fn truncate(&mut self, size: u64) {
        self.prepare_growth(size);
        let pages = size.div_ceil(PAGE);
        drop((self.dirty.split_off(&pages), self.unflushed.split_off(&pages)));
        drop(self.on_device.split_off(&pages));
        // ext4 zeroes the rest of the new last page too.
        if let Some(last) = self.on_device.get_mut(&(size / PAGE)) {
            Arc::make_mut(last)[(size % PAGE) as usize..].fill(0);
            self.dirty.insert(size / PAGE);
        }
        if size < self.now.size {
            self.reserved = self.reserved.min(pages);
        }
        if size != self.now.size {
            let shortest = self.lengths.map_or(size, |lengths| lengths.shortest.min(size));
            self.lengths = Some(Lengths { shortest, last: size });
        }
        self.now.truncate(size);
    }

    /// Makes room without writing (fallocate); the file is at least `size` long afterwards.
    pub(crate) fn reserve(&mut self, end: u64, size: u64) {
        self.prepare_growth(size);
        self.reserved = self.reserved.max(end.div_ceil(PAGE));
        if size > self.lengths.map_or(self.durable.size, |lengths| lengths.last) {
            let shortest = self.lengths.map_or(size, |lengths| lengths.shortest);
            self.lengths = Some(Lengths { shortest, last: size });
        }
        self.now.size = self.now.size.max(size);
    }

    /// Makes a range read as zeros; the length stays.
    pub(crate) fn clear(&mut self, offset: u64, length: u64) {
        if offset >= self.now.size {
            return;
        }
        let length = length.min(self.now.size.next_multiple_of(PAGE) - offset);
        for (_, page, inside) in pieces(offset, length as usize) {
            if !self.now.pages.contains_key(&page) {
                continue;
            }
            if inside.len() == PAGE as usize {
                self.now.pages.remove(&page);
                self.write_back(page..page + 1);
                self.on_device.remove(&page);
                self.unflushed.insert(page);
            } else {
                self.make_dirty(page)[inside].fill(0);
            }
        }
    }

    pub(crate) fn has_unsynced_pages(&self) -> bool {
        !self.dirty.is_empty() || !self.unflushed.is_empty()
    }

    pub(crate) fn is_dirty(&self, page: u64) -> bool {
        self.dirty.contains(&page)
    }

    /// Whether the length differs from the durable one.
    pub(crate) fn length_is_new(&self) -> bool {
        self.now.size != self.durable.size || self.lengths.is_some()
    }

    /// Makes the lengths durable that it was given, and nothing that was written.
    pub(crate) fn sync_lengths(&mut self) {
        if let Some(lengths) = self.lengths.take() {
            lengths.give(&mut self.durable);
        }
    }

    /// Makes everything durable, except the stale pages.
    pub(crate) fn sync(&mut self) {
        self.sync_lengths();
        self.write_back(ALL_PAGES);
        for page in std::mem::take(&mut self.unflushed) {
            match self.device_page(page).cloned() {
                Some(data) => self.durable.pages.insert(page, data),
                None => self.durable.pages.remove(&page),
            };
        }
        self.durable.size = self.now.size;
    }

    /// Hands the dirty ones of these pages to the device. That does not make them durable.
    pub(crate) fn write_back(&mut self, pages: Range<u64>) {
        for page in self.dirty.extract_if(pages, |_| true) {
            self.on_device.remove(&page);
            self.unflushed.insert(page);
        }
    }

    /// Makes the dirty ones of these pages stale, and returns whether there were any. ext4 and XFS do the same, so the next sync
    /// succeeds without writing them ("fsyncgate", 2018).
    pub(crate) fn fail_write_back(&mut self, pages: Range<u64>) -> bool {
        self.dirty.extract_if(pages, |_| true).count() > 0
    }

    /// Drops the stale ones of these pages from the cache, so that a reader sees what the device has.
    pub(crate) fn evict(&mut self, pages: Range<u64>) {
        self.now.pages.extend(self.on_device.extract_if(pages, |page, _| !self.dirty.contains(page)));
    }

    /// The bytes that the device has.
    pub(crate) fn read_device(&self, offset: u64, length: u64) -> Vec<u8> {
        let mut bytes = self.now.read(offset, length);
        for (at, page, inside) in pieces(offset, bytes.len()) {
            if let Some(data) = self.on_device.get(&page) {
                bytes[at..at + inside.len()].copy_from_slice(&data[inside]);
            }
        }
        bytes
    }

    /// `None` for a hole.
    fn device_page(&self, page: u64) -> Option<&Page> {
        self.on_device.get(&page).or(self.now.pages.get(&page))
    }

    /// Changes one bit, durable or not. The offset lies in the file.
    pub(crate) fn flip(&mut self, offset: u64, bit: u32) {
        for content in [&mut self.now, &mut self.durable] {
            if offset < content.size {
                let slot = content.pages.entry(offset / PAGE).or_insert_with(|| Arc::new([0; PAGE as usize]));
                Arc::make_mut(slot)[(offset % PAGE) as usize] ^= 1 << (bit % 8);
            }
        }
    }

    /// Reverts the file to its durable content, plus the unsynced changes that `survival` keeps.
    pub(crate) fn power_failure(&mut self, survival: Survival, rng: &mut dyn Rng, lost: &mut Lost) {
        self.evict(ALL_PAGES);
        self.write_back(ALL_PAGES);
        let unsynced = std::mem::take(&mut self.unflushed);
        let lengths = self.lengths.take();
        let mut left = std::mem::take(&mut self.durable);
        match survival {
            Survival::Nothing => lost.pages += unsynced.len() as u64,
            Survival::Some { keep_ppm, torn_ppm } => {
                // Data that was written after a truncation can survive only if the truncation survives.
                let lengths_are_kept = chance(keep_ppm, rng);
                let behind = match lengths {
                    Some(lengths) if lengths_are_kept => {
                        lengths.give(&mut left);
                        u64::MAX
                    }
                    Some(lengths) if lengths.shortest < left.size => lengths.shortest / PAGE,
                    _ => u64::MAX,
                };
                for page in &unsynced {
                    if *page >= behind || !chance(keep_ppm, rng) {
                        lost.pages += 1;
                        continue;
                    }
                    let mut data = self.now.page(*page);
                    if chance(torn_ppm, rng) {
                        tear(&mut data, &left.page(*page), rng);
                        lost.torn += 1;
                    } else {
                        lost.kept += 1;
                    }
                    left.pages.insert(*page, Arc::new(data));
                    left.size = left.size.max(self.now.size.min((page + 1) * PAGE));
                }
            }
        }
        self.reserved = self.reserved.min(left.size.div_ceil(PAGE));
        self.now = left.clone();
        self.durable = left;
    }
}

/// True in this share of the draws.
pub(crate) fn chance(ppm: u32, rng: &mut dyn Rng) -> bool {
    rng.random_range(0..1_000_000) < ppm
}

/// Puts some of the old sectors back, at least one and not all.
fn tear(data: &mut [u8; PAGE as usize], old: &[u8; PAGE as usize], rng: &mut dyn Rng) {
    let sectors = PAGE as usize / SECTOR;
    let mask = rng.random_range(1..(1_u32 << sectors) - 1);
    for sector in (0..sectors).filter(|sector| mask >> sector & 1 == 1) {
        let range = sector * SECTOR..(sector + 1) * SECTOR;
        data[range.clone()].copy_from_slice(&old[range]);
    }
}
