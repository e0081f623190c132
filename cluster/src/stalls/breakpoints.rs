//! The breakpoints in the processes of one node, and who wants them: a fault that stalls threads, the watches of entries, and the coverage.
//!
//! Invariant: an address that has had a breakpoint is recognised for as long as the node runs. A thread may have executed it just before
//! its removal, and a forked process has a copy of it.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use super::coverage::CoverageWatch;
use super::entries::EntryWatch;
use super::image::{FileId, Image};
use super::process::{self, NoImage, Process};
use super::stalling::{PlacedSite, Stalling};

#[derive(Debug, Default)]
pub(super) struct Breakpoints {
    pub(super) stalling: Option<Arc<Stalling>>,
    pub(super) watches: Vec<Arc<EntryWatch>>,
    pub(super) coverage: Option<Arc<CoverageWatch>>,
    /// Each site that has had a breakpoint.
    known: HashSet<(FileId, u64)>,
    /// The process id of the tracer. This field and those below it belong to one start of the node.
    tracer: Option<i32>,
    /// The node's processes, by their ids.
    processes: HashMap<i32, Process>,
    /// Whether a fault or a moment has set a breakpoint. Coverage breakpoints do not count, because a hunt
    /// tests their effect itself.
    pub(super) had_aimed_ones: bool,
}

/// What a thread has executed.
pub(super) enum Trap {
    /// Our breakpoint at this address of a file.
    Ours(Arc<Image>, u64),
    /// Our breakpoint in the loader. The thread goes on at this address.
    Loader(u64),
    Foreign,
}

impl Breakpoints {
    pub(super) fn begin_life(&mut self, tracer: i32) {
        (self.tracer, self.had_aimed_ones) = (Some(tracer), false);
        self.processes.clear();
    }

    /// A process has loaded another program.
    pub(super) fn executed(&mut self, id: i32) {
        self.processes.remove(&id);
        let _ = self.process(id);
    }

    /// The process of a thread. One that is new gets all breakpoints that are wanted.
    pub(super) fn process(&mut self, thread: i32) -> Result<&mut Process, NoImage> {
        let (id, _) = process::owners(thread).ok_or(NoImage::Absent)?;
        if !self.processes.get(&id).is_some_and(Process::is_alive) {
            let process = Process::new(crate::procfs::live_thread(thread), self.tracer)?;
            for image in &process.images {
                self.set_all(image);
            }
            self.processes.retain(|_, other| other.is_alive());
            self.processes.insert(id, process);
        }
        self.processes.get_mut(&id).ok_or(NoImage::Absent)
    }

    pub(super) fn identify(&mut self, thread: i32, address: u64) -> Trap {
        let Ok(process) = self.process(thread) else { return Trap::Foreign };
        // The loader may have mapped new libraries. They get their breakpoints before this thread goes on.
        if let Some(exit) = process.after_hook(address) {
            let before = Vec::from_iter(process.images.iter().map(|image| image.file));
            for image in process.look(thread) {
                self.set_all(&image);
                if let Some(coverage) = &self.coverage {
                    coverage.note_loaded(image.file, &before);
                }
            }
            return Trap::Loader(exit);
        }
        let site = process.images.iter().find_map(|image| Some((Arc::clone(image), image.in_file(address)?)));
        match site {
            Some((image, address)) if self.known.contains(&(image.file, address)) => {
                Trap::Ours(image, address)
            }
            _ => Trap::Foreign,
        }
    }

    fn set_all(&mut self, image: &Image) {
        self.set_for_stalls(image);
        self.set_for_watches(image);
        if let Some(coverage) = self.coverage.clone() {
            for address in coverage.open_entries(image) {
                self.set(image, address);
            }
        }
    }

    /// Returns how many the image has now.
    pub(super) fn set_for_stalls(&mut self, image: &Image) -> usize {
        let Some(stalling) = self.stalling.clone().filter(|stalling| stalling.has_breakpoints()) else {
            return 0;
        };
        let sites = stalling.sites_in(image.file, &image.program);
        let mut count = 0;
        for placed in sites.iter() {
            let is_wanted = stalling.schedule().wants(&placed.place);
            if is_wanted && self.set(image, placed.site.address) {
                count += 1;
            }
        }
        self.had_aimed_ones |= count > 0;
        count
    }

    pub(super) fn set_for_watches(&mut self, image: &Image) {
        for watch in self.watches.clone() {
            for address in watch.entries_in(image).iter() {
                self.had_aimed_ones |= self.set(image, *address);
            }
        }
    }

    /// Sets a breakpoint, and returns whether one of ours is at that address afterwards.
    fn set(&mut self, image: &Image, address: u64) -> bool {
        let site = (image.file, address);
        // A forked process may have inherited the breakpoint. At an unknown site, it would not be ours.
        let is_there =
            image.set_breakpoint(address) || (self.known.contains(&site) && image.has_breakpoint(address));
        if is_there {
            self.known.insert(site);
        }
        is_there
    }

    /// The site of the fault that stalls threads, if it has one at this address.
    pub(super) fn stalled_site(&self, image: &Image, address: u64) -> Option<(Arc<Stalling>, PlacedSite)> {
        let stalling = self.stalling.as_ref().filter(|stalling| stalling.has_breakpoints())?;
        let sites = stalling.sites_in(image.file, &image.program);
        let placed = sites.iter().find(|placed| placed.site.address == address)?;
        Some((Arc::clone(stalling), placed.clone()))
    }

    pub(super) fn watches_at(&self, image: &Image, address: u64) -> Vec<Arc<EntryWatch>> {
        self.watches.iter().filter(|watch| watch.entries_in(image).contains(&address)).cloned().collect()
    }

    /// Notes that a thread has come to an address. Its function loses the breakpoints of the coverage in all processes, because each
    /// later fork of a server would otherwise meet them again.
    pub(super) fn note_reached(&self, file: FileId, address: u64) {
        let closed = self.coverage.as_ref().map(|coverage| coverage.note(file, address)).unwrap_or_default();
        self.remove_needless(|image| if image.file == file { closed.clone() } else { Vec::new() });
    }

    /// Removes those of these breakpoints that nobody wants any more.
    pub(super) fn remove_needless(&self, addresses: impl Fn(&Image) -> Vec<u64>) {
        for image in self.processes.values().flat_map(|process| &process.images) {
            for address in addresses(image) {
                let is_wanted =
                    self.coverage.as_ref().is_some_and(|coverage| coverage.is_open(image.file, address))
                        || self.stalled_site(image, address).is_some()
                        || !self.watches_at(image, address).is_empty();
                if !is_wanted {
                    image.remove_breakpoint(address);
                }
            }
        }
    }

    /// Whether a process still has this image. The memory of a library that was unloaded may belong to another one by now.
    pub(super) fn has_image(&self, image: &Arc<Image>) -> bool {
        self.processes.values().flat_map(|process| &process.images).any(|loaded| Arc::ptr_eq(loaded, image))
    }
}
