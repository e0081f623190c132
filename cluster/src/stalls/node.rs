//! Sets the breakpoints of one node, and serves the threads that its tracer has stopped.
//!
//! A breakpoint is removed before its thread is held, so the other threads pass the place meanwhile.
//! Invariant: an address that has had a breakpoint is recognised for as long as the node runs. A thread may have executed it just before
//! its removal, and a forked process has a copy of it.

use std::collections::HashMap;
use std::io;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::Instant;

use super::image::{self, FileId, Image, NoImage};
use super::schedule::{Arrival, Decision};
use super::system_calls::CallStaller;
use super::{PlacedSite, StallMeans, Stalling};
use crate::code::Program;
use crate::spawn;
use crate::system::NodeId;
use crate::tracer::{Resume, Stop, Stops, Waited};

/// The stalls of one node, over all its starts.
#[derive(Debug)]
pub struct NodeStalls {
    pub(super) node: NodeId,
    means: OnceLock<StallMeans>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    active: Option<Arc<Stalling>>,
    /// Each site that has had a breakpoint.
    sites: HashMap<(FileId, u64), PlacedSite>,
    life: Life,
    doubt: Option<String>,
}

/// What belongs to one start of the node.
#[derive(Debug, Default)]
struct Life {
    tracer: Option<i32>,
    stops: Weak<Stops>,
    /// By the id of their process.
    images: HashMap<i32, Arc<Image>>,
    had_breakpoints: bool,
    was_stalled: bool,
    /// Whether the program has got the signal of a breakpoint that was not known to be ours.
    got_trap: bool,
}

/// What is left to do for an arrival.
enum Task {
    Resume(i32, Resume),
    SetAgain(Arc<Image>, u64, Arc<Stalling>),
}

/// What a fault has found in the processes of a node.
#[derive(Default)]
pub(crate) struct Armed {
    pub(crate) programs: Vec<Arc<Program>>,
    pub(crate) breakpoints: usize,
    /// Why a process has none.
    pub(crate) obstacles: Vec<String>,
}

impl NodeStalls {
    pub(crate) fn new(node: NodeId) -> Arc<Self> {
        Arc::new(Self { node, means: OnceLock::new(), state: Mutex::default() })
    }

    /// Call this once, before the node starts.
    pub(crate) fn allow(&self, means: StallMeans) {
        self.means.get_or_init(|| means);
    }

    pub(crate) fn means(&self) -> StallMeans {
        self.means.get().copied().unwrap_or_default()
    }

    /// Serves a new start of the node until its tracer is gone. It must run before the first process is started.
    pub(crate) fn serve(self: &Arc<Self>, tracer: i32, stops: Stops) -> io::Result<()> {
        let (stops, mut state) = (Arc::new(stops), self.state());
        state.life = Life { tracer: Some(tracer), stops: Arc::downgrade(&stops), ..Life::default() };
        state.ask_for_calls();
        let this = Arc::clone(self);
        spawn::thread("stalls", move || this.serve_stops(&stops)).map(drop)
    }

    /// Stalls these processes, and all that the node starts from now on.
    pub(crate) fn begin(&self, stalling: &Arc<Stalling>, processes: &[i32]) -> Armed {
        // Reading a program takes a while, during which the threads at earlier breakpoints must go on.
        let tracer = self.state().life.tracer;
        if stalling.has_breakpoints() {
            processes.iter().for_each(|process| drop(Image::of(*process, tracer)));
        }
        let mut state = self.state();
        state.active = Some(Arc::clone(stalling));
        state.ask_for_calls();
        let mut armed = Armed::default();
        for process in processes.iter().filter(|_| stalling.has_breakpoints()) {
            match state.image(*process) {
                Ok(image) => {
                    armed.breakpoints += state.set_breakpoints(&image, stalling);
                    armed.programs.push(Arc::clone(&image.program));
                }
                Err(NoImage::Absent) => {}
                Err(why) => armed.obstacles.push(why.to_string()),
            }
        }
        armed
    }

    /// Removes the breakpoints. Threads that are held go on at their time.
    pub(crate) fn end(&self, stalling: &Arc<Stalling>) {
        let mut state = self.state();
        if state.active.take_if(|active| Arc::ptr_eq(active, stalling)).is_none() {
            return;
        }
        state.ask_for_calls();
        if stalling.has_breakpoints() {
            for image in state.life.images.values() {
                let sites = stalling.sites_in(image.file, &image.program);
                sites.iter().for_each(|placed| _ = image.remove_breakpoint(placed.site.address));
            }
        }
    }

    pub(super) fn active(&self) -> Option<Arc<Stalling>> {
        self.state().active.clone()
    }

    /// Whether the process of this thread can have breakpoints. `None` if it is no process of the store.
    pub(super) fn is_native(&self, thread: i32) -> Option<bool> {
        match self.state().image(thread) {
            Err(NoImage::Absent) => None,
            image => Some(image.is_ok()),
        }
    }

    /// Notes that a process of the node has failed, and that no other fault explains it.
    pub(crate) fn note_failure(&self, status: ExitStatus) {
        let mut state = self.state();
        let Life { had_breakpoints, was_stalled, got_trap, .. } = state.life;
        let cause = match () {
            () if !had_breakpoints => return,
            () if got_trap || status.signal() == Some(libc::SIGTRAP) => "after it had got SIGTRAP",
            () if !was_stalled => "before any of its threads was stalled",
            () => return,
        };
        state.doubt.get_or_insert(format!(
            "{} failed {cause}, so the breakpoints of `stall-thread` may be the cause. If its program checks its own code or handles \
             SIGTRAP, stall it at system calls, as in `at: syscall write`",
            self.node
        ));
    }

    /// Why a failure of this node says nothing about the store, if that is so.
    pub(crate) fn doubt(&self) -> Option<String> {
        self.state().doubt.clone()
    }

    fn serve_stops(&self, stops: &Stops) {
        let mut tasks: Vec<(Instant, Task)> = Vec::new();
        let mut calls = CallStaller::default();
        loop {
            match stops.wait(tasks.iter().map(|(due, _)| *due).min()) {
                Waited::Stop(Stop::Executed { process }) => {
                    self.state().executed(process);
                    stops.resume(process, Resume::AsItIs);
                }
                Waited::Stop(Stop::Trapped { thread, address }) => {
                    tasks.extend(self.trapped(thread, address))
                }
                Waited::Stop(Stop::Calling { thread, mark }) => {
                    let due = calls.stall(self, thread, mark).unwrap_or_else(Instant::now);
                    tasks.push((due, Task::Resume(thread, Resume::AsItIs)));
                }
                Waited::Nothing => {}
                Waited::End => return,
            }
            let now = Instant::now();
            for (_, task) in tasks.extract_if(.., |(due, _)| *due <= now) {
                match task {
                    Task::Resume(thread, how) => stops.resume(thread, how),
                    Task::SetAgain(image, address, stalling) => {
                        let state = self.state();
                        if state.active.as_ref().is_some_and(|active| Arc::ptr_eq(active, &stalling)) {
                            image.set_breakpoint(address);
                        }
                    }
                }
            }
        }
    }

    fn trapped(&self, thread: i32, address: u64) -> Vec<(Instant, Task)> {
        let mut state = self.state();
        let at = Instant::now();
        let image = state.life.had_breakpoints.then(|| state.image(thread).ok()).flatten();
        let known = |image: &Arc<Image>| state.sites.get(&(image.file, image.in_file(address))).cloned();
        let Some((PlacedSite { place, site }, image)) = image.as_ref().and_then(known).zip(image) else {
            state.life.got_trap |= image::owners(thread).is_some();
            return vec![(at, Task::Resume(thread, Resume::WithTrap))];
        };
        let go_on = Task::Resume(thread, Resume::At(address));
        // Of the threads that have come to a breakpoint together, only the first one is held.
        let is_first = image.remove_breakpoint(site.address);
        let is_its_site = |active: &Arc<Stalling>| {
            active.sites_in(image.file, &image.program).iter().any(|one| one.site.address == site.address)
        };
        let Some(stalling) = state.active.clone().filter(|active| is_first && is_its_site(active)) else {
            return vec![(at, go_on)];
        };
        let arrival =
            Arrival { node: self.node, place: &place, site: site.address, line: site.line.as_deref(), at };
        let Decision { resume, again } = stalling.schedule().decide(&arrival);
        state.life.was_stalled |= resume > at;
        let set_again = again.map(|due| (due, Task::SetAgain(image, site.address, stalling)));
        [(resume, go_on)].into_iter().chain(set_again).collect()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A panic cannot leave a map half changed.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Stalling {
    fn has_breakpoints(&self) -> bool {
        self.stall.places.is_empty() || self.functions().next().is_some()
    }

    fn has_system_calls(&self) -> bool {
        self.stall.places.is_empty() || self.functions().count() < self.stall.places.len()
    }
}

impl State {
    /// Tells the tracer whether system calls are of interest now.
    fn ask_for_calls(&self) {
        let wants_calls = self.active.as_ref().is_some_and(|active| active.has_system_calls());
        self.life.stops.upgrade().iter().for_each(|stops| stops.report_calls(wants_calls));
    }

    fn executed(&mut self, process: i32) {
        self.life.images.remove(&process);
        if let Some(stalling) = self.active.clone().filter(|active| active.has_breakpoints())
            && let Ok(image) = self.image(process)
        {
            self.set_breakpoints(&image, &stalling);
        }
    }

    fn image(&mut self, thread: i32) -> Result<Arc<Image>, NoImage> {
        let (process, _) = image::owners(thread).ok_or(NoImage::Absent)?;
        if let Some(image) = self.life.images.get(&process).filter(|image| image.is_alive()) {
            return Ok(Arc::clone(image));
        }
        let image = Arc::new(Image::of(thread, self.life.tracer)?);
        self.life.images.retain(|_, other| other.is_alive());
        self.life.images.insert(process, Arc::clone(&image));
        Ok(image)
    }

    /// Returns how many the process has now.
    fn set_breakpoints(&mut self, image: &Image, stalling: &Stalling) -> usize {
        let mut count = 0;
        for placed in stalling.sites_in(image.file, &image.program).iter() {
            let address = placed.site.address;
            // A forked process may still have one of an earlier fault.
            let is_inherited =
                || self.sites.contains_key(&(image.file, address)) && image.has_breakpoint(address);
            if stalling.schedule().wants(&placed.place) && (image.set_breakpoint(address) || is_inherited()) {
                self.sites.insert((image.file, address), placed.clone());
                count += 1;
            }
        }
        self.life.had_breakpoints |= count > 0;
        count
    }
}
