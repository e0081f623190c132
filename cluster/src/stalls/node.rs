//! Serves the threads that the tracer of one node has stopped.
//!
//! A breakpoint is removed before its thread is held, so the other threads pass the place meanwhile.
//! Invariant: each stopped thread goes on, whatever became of the fault that stopped it.

use std::io;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

use super::breakpoints::{Breakpoints, Trap};
use super::coverage::CoverageWatch;
use super::entries::EntryWatch;
use super::hold::{Departure, Hold};
use super::image::Image;
use super::process::{self, NoImage};
use super::schedule::{Arrival, Decision};
use super::stalling::{PlacedSite, StallMeans, Stalling};
use super::system_calls::CallStaller;
use crate::code::Program;
use crate::spawn;
use crate::tracer::{Resume, Stop, Stops, Waited};
use stores::system::NodeId;

/// The entry of a function is watched again this long after a thread has come to it, if that thread has left.
const ENTRY_REST: Duration = Duration::from_millis(1);

/// The stalls and breakpoints of one node, over all its starts.
#[derive(Debug)]
pub struct NodeStalls {
    pub(super) node: NodeId,
    means: OnceLock<StallMeans>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    breakpoints: Breakpoints,
    life: Life,
    /// Whether a watched function was entered. A crash at the next start is then the very thing that a suite looks for.
    has_entered: bool,
    doubt: Option<String>,
}

/// What belongs to one start of the node.
#[derive(Debug, Default)]
struct Life {
    stops: Weak<Stops>,
    held: Vec<Weak<Hold>>,
    was_stalled: bool,
    /// Whether the program has got the signal of a breakpoint that was not known to be ours.
    got_trap: bool,
}

/// What is left to do for an arrival.
enum Task {
    ResumeCall(i32),
    EndStall(Arc<Hold>),
    StallAgain(Arc<Image>, u64, Arc<Stalling>),
    WatchAgain(Arc<Image>, u64, Departure),
}

/// What was found in the processes of a node.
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

    /// Call this before the node starts.
    pub(crate) fn cover(&self, coverage: &Arc<CoverageWatch>) {
        self.state().breakpoints.coverage = Some(Arc::clone(coverage));
    }

    /// Serves a new start of the node until its tracer is gone. It must run before the first process is started.
    pub(crate) fn serve(self: &Arc<Self>, tracer: i32, stops: Stops) -> io::Result<()> {
        let (stops, mut state) = (Arc::new(stops), self.state());
        state.life = Life { stops: Arc::downgrade(&stops), ..Life::default() };
        state.breakpoints.begin_life(tracer);
        state.ask_for_calls();
        let this = Arc::clone(self);
        spawn::thread("stalls", move || this.serve_stops(&stops)).map(drop)
    }

    /// Stalls these processes, and all that the node starts from now on.
    pub(crate) fn begin(&self, stalling: &Arc<Stalling>, processes: &[i32]) -> Armed {
        let mut state = self.state();
        state.breakpoints.stalling = Some(Arc::clone(stalling));
        state.ask_for_calls();
        let processes = if stalling.has_breakpoints() { processes } else { &[] };
        state.in_each_image(processes, Breakpoints::set_for_stalls)
    }

    /// Removes the breakpoints. Threads that are held go on at their time.
    pub(crate) fn end(&self, stalling: &Arc<Stalling>) {
        let mut state = self.state();
        if state.breakpoints.stalling.take_if(|active| Arc::ptr_eq(active, stalling)).is_none() {
            return;
        }
        state.ask_for_calls();
        if stalling.has_breakpoints() {
            state.breakpoints.remove_needless(|image| {
                stalling
                    .sites_in(image.file, &image.program)
                    .iter()
                    .map(|placed| placed.site.address)
                    .collect()
            });
        }
    }

    /// Watches a function in these processes, and in all that the node starts from now on.
    pub(crate) fn begin_watch(&self, watch: &Arc<EntryWatch>, processes: &[i32]) -> Armed {
        let mut state = self.state();
        state.breakpoints.watches.push(Arc::clone(watch));
        state.in_each_image(processes, |breakpoints, image| {
            breakpoints.set_for_watches(image);
            watch.entries_in(image).len()
        })
    }

    pub(crate) fn end_watch(&self, watch: &Arc<EntryWatch>) {
        let mut state = self.state();
        state.breakpoints.watches.retain(|other| !Arc::ptr_eq(other, watch));
        state.breakpoints.remove_needless(|image| watch.entries_in(image).to_vec());
    }

    /// Tells the coverage that these processes are servers.
    pub(crate) fn note_servers(&self, processes: &[i32]) -> Armed {
        self.state().in_each_image(processes, |breakpoints, image| {
            if let Some(coverage) = &breakpoints.coverage {
                coverage.note_server(image.file);
            }
            0
        })
    }

    /// The node is being paused. Its threads at breakpoints stay where they are, but no longer keep the pause waiting.
    pub(crate) fn stop_held_threads(&self) {
        let held = std::mem::take(&mut self.state().life.held);
        for hold in held.iter().filter_map(Weak::upgrade) {
            hold.end_with_stop();
        }
    }

    pub(super) fn active(&self) -> Option<Arc<Stalling>> {
        self.state().breakpoints.stalling.clone()
    }

    /// Whether breakpoints can reach all code in the process of this thread. `None` if it is no process of the store.
    pub(super) fn is_native(&self, thread: i32) -> Option<bool> {
        match self.state().breakpoints.process(thread) {
            Err(NoImage::Absent) => None,
            process => Some(process.is_ok_and(|process| process.has_known_functions())),
        }
    }

    /// Notes that a process of the node has failed, and that no other fault explains it. `said` are the node's last lines.
    pub(crate) fn note_failure(&self, status: ExitStatus, said: &[String]) {
        let mut state = self.state();
        if said.iter().any(|line| line.contains("LeakSanitizer does not work under ptrace")) {
            state.doubt = Some(format!(
                "the leak sanitizer of {} failed, because raftcheck traces the node. Start the program with LSAN_OPTIONS=detect_leaks=0",
                self.node
            ));
        }
        let has_aimed_ones = state.breakpoints.had_aimed_ones;
        if !has_aimed_ones && state.breakpoints.coverage.is_none() {
            return;
        }
        let cause = if state.life.got_trap || status.signal() == Some(libc::SIGTRAP) {
            "after it had got SIGTRAP"
        } else if has_aimed_ones && !state.life.was_stalled && !state.has_entered {
            "before any of its threads was held"
        } else {
            return;
        };
        state.doubt.get_or_insert(format!(
            "{} failed {cause}, so raftcheck's breakpoints may be the cause. If its program checks its own code or handles \
             SIGTRAP, name no functions in the suite, and stall it at system calls, as in `at: syscall write`",
            self.node
        ));
    }

    /// Why a failure of this node says nothing about the store, if that is so.
    pub(crate) fn doubt(&self) -> Option<String> {
        self.state().doubt.clone()
    }

    fn serve_stops(&self, stops: &Arc<Stops>) {
        let mut tasks: Vec<(Instant, Task)> = Vec::new();
        let mut calls = CallStaller::default();
        loop {
            let next_due = tasks.iter().map(|(due, _)| *due).min();
            match stops.wait(next_due) {
                Waited::Stop(Stop::Executed { process }) => {
                    if self.means().breakpoints {
                        self.state().breakpoints.executed(process);
                    }
                    stops.resume(process, Resume::AsItIs);
                }
                Waited::Stop(Stop::Trapped { thread, address }) => {
                    tasks.extend(self.trapped(stops, thread, address))
                }
                Waited::Stop(Stop::Calling { thread, mark }) => {
                    let due = calls.stall(self, thread, mark).unwrap_or_else(Instant::now);
                    tasks.push((due, Task::ResumeCall(thread)));
                }
                Waited::Nothing => {}
                Waited::End => return,
            }
            let now = Instant::now();
            let due = Vec::from_iter(tasks.extract_if(.., |(due, _)| *due <= now));
            for (_, task) in due {
                if let Some(unfinished) = self.carry_out(task, stops) {
                    tasks.push((now + ENTRY_REST, unfinished));
                }
            }
        }
    }

    /// Returns a task that has to wait longer.
    fn carry_out(&self, task: Task, stops: &Stops) -> Option<Task> {
        let set_again = |image: &Arc<Image>, address, is_wanted: &dyn Fn(&Breakpoints) -> bool| {
            let state = self.state();
            if is_wanted(&state.breakpoints) && state.breakpoints.has_image(image) {
                image.set_breakpoint(address);
            }
        };
        match task {
            Task::ResumeCall(thread) => stops.resume(thread, Resume::AsItIs),
            Task::EndStall(hold) => drop(hold),
            Task::StallAgain(image, address, stalling) => set_again(&image, address, &|now| {
                now.stalling.as_ref().is_some_and(|active| Arc::ptr_eq(active, &stalling))
            }),
            Task::WatchAgain(_, _, ref departure) if !departure.has_happened() => return Some(task),
            Task::WatchAgain(image, address, _) => {
                set_again(&image, address, &|now| !now.watches_at(&image, address).is_empty())
            }
        }
        None
    }

    fn trapped(&self, stops: &Arc<Stops>, thread: i32, in_process: u64) -> Vec<(Instant, Task)> {
        let mut state = self.state();
        let trap = if self.means().breakpoints {
            state.breakpoints.identify(thread, in_process)
        } else {
            Trap::Foreign
        };
        let (image, address) = match trap {
            Trap::Ours(image, address) => (image, address),
            Trap::Loader(exit) => {
                stops.resume(thread, Resume::At(exit));
                return Vec::new();
            }
            Trap::Foreign => {
                state.life.got_trap |= process::owners(thread).is_some();
                stops.resume(thread, Resume::WithTrap);
                return Vec::new();
            }
        };
        let (at, hold) = (Instant::now(), Hold::new(thread, in_process, Arc::downgrade(stops)));
        // Of the threads that have come to a breakpoint together, only the first one is held. The others go
        // on as soon as `hold` is dropped.
        if !image.remove_breakpoint(address) {
            return Vec::new();
        }
        state.breakpoints.note_reached(image.file, address);
        state.life.held.retain(|other| other.strong_count() > 0);
        state.life.held.push(Arc::downgrade(&hold));
        // The thread goes on when the last holder of `hold` drops it. A stall holds it until its time is over.
        let mut tasks = Vec::new();
        if let Some((stalling, PlacedSite { place, place_kind, site })) =
            state.breakpoints.stalled_site(&image, address)
        {
            let arrival = Arrival {
                node: self.node,
                place: &place,
                place_kind,
                site: address,
                kind: site.kind,
                line: site.line.as_deref(),
                at,
            };
            let Decision { resume, again } = stalling.schedule().decide(&arrival);
            debug_assert!(
                again.is_none_or(|again| again >= resume),
                "a site rests at least until its stall is over"
            );
            state.life.was_stalled |= resume > at;
            tasks.push((resume, Task::EndStall(Arc::clone(&hold))));
            if let Some(due) = again {
                tasks.push((due, Task::StallAgain(Arc::clone(&image), address, stalling)));
            }
        }
        // A step that waits for this function holds the thread until it has injected its faults.
        let watches = state.breakpoints.watches_at(&image, address);
        state.has_entered |= !watches.is_empty();
        drop(state);
        if !watches.is_empty() {
            tasks.push((at + ENTRY_REST, Task::WatchAgain(image, address, hold.departure())));
            for watch in &watches {
                watch.report(self.node, &hold);
            }
        }
        tasks
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    /// Tells the tracer whether system calls are of interest now.
    fn ask_for_calls(&self) {
        let wants_calls = self.breakpoints.stalling.as_ref().is_some_and(|active| active.has_system_calls());
        if let Some(stops) = self.life.stops.upgrade() {
            stops.report_calls(wants_calls);
        }
    }

    /// `set` returns how many breakpoints an image has.
    fn in_each_image(&mut self, processes: &[i32], set: impl Fn(&mut Breakpoints, &Image) -> usize) -> Armed {
        let mut armed = Armed::default();
        for id in processes {
            let (images, obstacle) = match self.breakpoints.process(*id) {
                Ok(process) => (process.images.clone(), process.obstacle.clone()),
                Err(NoImage::Absent) => continue,
                Err(why) => (Vec::new(), Some(why)),
            };
            if let Some(why) = obstacle {
                armed.obstacles.push(why.to_string());
            }
            for image in images {
                armed.breakpoints += set(&mut self.breakpoints, &image);
                armed.programs.push(Arc::clone(&image.program));
            }
        }
        armed
    }
}
