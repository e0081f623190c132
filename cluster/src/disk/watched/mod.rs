//! Syncs that wait or fail on any disk: what can be had of a disk in trouble without `/dev/fuse`.
//!
//! The data lies in a plain directory. The kernel asks the harness before each sync of a node's processes ([`listener`]), and the
//! answer comes late, or is EIO.
//!
//! Invariants: a sync of a file elsewhere goes on at once; one that waits has its effect when it is let go, not before.
//! Deliberately lacks everything that needs a disk which knows what is durable. A sync that failed was not carried out, and its
//! pages stay as they were, so that a later one does make them durable. Not seen are writes that sync by themselves (`O_SYNC`,
//! `O_DSYNC`) and those of io_uring.

mod listener;

use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;

use super::fault::{DiskFault, DiskState, DiskStats, Errors, Wait};
use listener::{Listener, ListenerEvent, ReplyDelivery, SyncCall, SyncReply};

pub(crate) use listener::{SyncFilter, SyncFilterFd};

/// A directory, and what the processes do to it whose data it holds.
#[derive(Debug)]
pub struct WatchedDirectory {
    place: PathBuf,
    state: Mutex<WatchState>,
}

#[derive(Debug)]
struct WatchState {
    trouble: DiskFault,
    stats: DiskStats,
    errors: Errors,
    rng: ChaCha12Rng,
    held: Vec<Held>,
}

/// A sync that waits.
#[derive(Debug)]
struct Held {
    listener: Arc<Listener>,
    id: u64,
    since: Instant,
    /// `None`: until it is let go.
    due: Option<Instant>,
}

impl WatchedDirectory {
    /// This directory, sound.
    pub(crate) fn of(place: &Path, seed: u64) -> Arc<Self> {
        let state = WatchState {
            trouble: DiskFault::default(),
            stats: DiskStats::default(),
            errors: Errors::default(),
            rng: ChaCha12Rng::seed_from_u64(seed),
            held: Vec::new(),
        };
        Arc::new(Self { place: place.to_owned(), state: Mutex::new(state) })
    }

    /// Answers for a process that was started through this entrance, and for all that it starts, until they are gone.
    pub(crate) fn watch(self: &Arc<Self>, sync_filter: SyncFilter) -> io::Result<()> {
        let (watched, listener) = (Arc::clone(self), Arc::new(sync_filter.listener()?));
        let thread = std::thread::Builder::new().name("watched".to_owned());
        thread.spawn(move || watched.serve(&listener)).map(drop)
    }

    pub(crate) fn state(&self) -> DiskState {
        let mut state = self.locked();
        // A killed process no longer waits.
        state.held.retain(|held| held.listener.is_waiting(held.id));
        DiskState { trouble: state.trouble, stats: state.stats, waiting: state.held.len() as u64 }
    }

    /// Changes what is wrong with it. What has waited is let go where nothing has to wait any more.
    pub(crate) fn set_trouble(&self, trouble: DiskFault) -> Instant {
        let mut state = self.locked();
        state.trouble = trouble;
        state.errors = Errors::default();
        if trouble.sync_wait == Wait::None {
            state.let_go(|_| true);
        }
        Instant::now()
    }

    fn serve(&self, listener: &Arc<Listener>) {
        loop {
            let due = self.locked().held.iter().filter_map(|held| held.due).min();
            match listener.hear(due) {
                ListenerEvent::Call(call) => self.decide(listener, &call),
                ListenerEvent::Nothing => {}
                ListenerEvent::End => return,
            }
            let now = Instant::now();
            self.locked().let_go(|held| held.due.is_some_and(|due| due <= now));
        }
    }

    fn decide(&self, listener: &Arc<Listener>, call: &SyncCall) {
        if call.file().is_some_and(|file| file.starts_with(&self.place)) {
            self.locked().decide(listener, call.id());
        } else {
            listener.answer(call.id(), SyncReply::GoOn);
        }
    }

    fn locked(&self) -> MutexGuard<'_, WatchState> {
        // A panic can leave no more than a count or a sync behind.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl WatchState {
    fn decide(&mut self, listener: &Arc<Listener>, id: u64) {
        self.stats.syncs += 1;
        if self.errors.draw(self.trouble.sync_error_ppm, &self.trouble, &mut self.rng) {
            self.stats.sync_errors += u64::from(listener.answer(id, SyncReply::Fail) == ReplyDelivery::Yes);
            return;
        }
        let since = Instant::now();
        let due = match self.trouble.sync_wait {
            Wait::None => {
                listener.answer(id, SyncReply::GoOn);
                return;
            }
            Wait::For(us) => Some(since + Duration::from_micros(us.into())),
            Wait::Held => None,
        };
        self.stats.syncs_waited += 1;
        self.held.push(Held { listener: Arc::clone(listener), id, since, due });
    }

    fn let_go(&mut self, which: impl Fn(&Held) -> bool) {
        for held in self.held.extract_if(.., |held| which(held)) {
            if held.listener.answer(held.id, SyncReply::GoOn) == ReplyDelivery::Yes {
                let waited = held.since.elapsed().as_micros() as u64;
                self.stats.waited_max_us = self.stats.waited_max_us.max(waited);
            }
        }
    }
}

/// Starts a program and refuses its sync: whether this host lets us, and how long the program took. `Err` says what did not work.
/// Called inside the sandbox.
pub fn trial() -> Result<Duration, String> {
    let text = |error: io::Error| error.to_string();
    let directory =
        tempfile::tempdir().and_then(|directory| directory.path().canonicalize().map(|at| (directory, at)));
    let (_directory, place) = directory.map_err(text)?;
    let watched = WatchedDirectory::of(&place, 1);
    watched.set_trouble(DiskFault { sync_error_ppm: 1_000_000, ..DiskFault::default() });
    let sync_filter = SyncFilter::new().map_err(text)?;
    let door = sync_filter.door();
    let mut program = Command::new("dd");
    program
        .args(["if=/dev/zero", "bs=1", "count=1", "conv=fsync"])
        .arg(format!("of={}", place.join("file").display()));
    program.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // SAFETY: entering allocates nothing and takes no lock.
    unsafe { std::os::unix::process::CommandExt::pre_exec(&mut program, move || door.enter()) };
    let begun = Instant::now();
    let refused =
        |error| format!("the syncs of a program cannot be watched: {error}\n  to fix it: allow seccomp");
    let mut program = program.spawn().map_err(refused)?;
    watched.watch(sync_filter).map_err(refused)?;
    let ended = program.wait().map_err(text)?;
    match (watched.state().stats.sync_errors, ended.success()) {
        (1.., false) => Ok(begun.elapsed()),
        (errors, _) => {
            Err(format!("a program whose syncs should fail ended with {ended} after {errors} errors"))
        }
    }
}

#[deprecated(note = "renamed to `WatchedDirectory`")]
#[doc(hidden)]
pub type Watched = WatchedDirectory;
