//! Syncs that wait or fail on any disk: what can be had of a faulty disk without `/dev/fuse`.
//!
//! The data lies in a plain directory. The kernel asks the harness before each sync of a node's processes, and the
//! answer comes late, or is EIO.
//!
//! Invariants: a sync of a file elsewhere goes on at once; one that waits has its effect when it is let go, not before.
//! Deliberately lacks everything that needs a disk which knows what is durable. A sync that failed was not carried out, and its
//! pages stay as they were, so that a later one does make them durable. Not seen are writes that sync by themselves (`O_SYNC`,
//! `O_DSYNC`) and those of io_uring.

use std::io;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;
use stores::node_directory::DataLocation;

use super::fault::{DiskFault, DiskState, DiskStats, Errors, Wait};
use crate::calls::{
    self, Call, CallHandler, DataView, FileCall, Interest, Listener, Operation, Reply, ReplyDelivery,
};

/// A plain data directory whose syncs are intercepted, so that they can be delayed or made to fail.
#[derive(Debug)]
pub struct WatchedDirectory {
    state: Mutex<WatchState>,
}

#[derive(Debug)]
struct WatchState {
    directory: DataView,
    fault: DiskFault,
    stats: DiskStats,
    errors: Errors,
    rng: ChaCha12Rng,
    held: Vec<HeldSync>,
}

/// A sync that waits.
#[derive(Debug)]
struct HeldSync {
    listener: Arc<Listener>,
    id: u64,
    since: Instant,
    /// `None`: until it is let go.
    due: Option<Instant>,
}

impl WatchedDirectory {
    /// Creates the state for a directory that has no fault yet.
    pub(crate) fn of(directory: DataView, seed: u64) -> Arc<Self> {
        let state = WatchState {
            directory,
            fault: DiskFault::default(),
            stats: DiskStats::default(),
            errors: Errors::default(),
            rng: ChaCha12Rng::seed_from_u64(seed),
            held: Vec::new(),
        };
        Arc::new(Self { state: Mutex::new(state) })
    }

    pub(crate) fn state(&self) -> DiskState {
        let mut state = self.locked();
        // A killed process no longer waits.
        state.held.retain(|held| held.listener.is_waiting(held.id));
        DiskState { trouble: state.fault, stats: state.stats, waiting: state.held.len() as u64 }
    }

    /// Replaces the current disk fault. Delayed requests are released if the new fault delays nothing.
    pub(crate) fn set_fault(&self, fault: DiskFault) -> Instant {
        let mut state = self.locked();
        state.fault = fault;
        state.errors = Errors::default();
        if fault.sync_wait == Wait::None {
            state.let_go(|_| true);
        }
        Instant::now()
    }

    fn locked(&self) -> MutexGuard<'_, WatchState> {
        self.state.lock()
    }
}

impl CallHandler for Arc<WatchedDirectory> {
    fn interests(&self) -> &'static [Interest] {
        &[Interest::Syncs]
    }

    fn takes(&mut self, listener: &Arc<Listener>, call: &Call, file: &FileCall) -> bool {
        let is_ours = file.operation == Operation::Sync && self.locked().directory.find(file).is_some();
        if is_ours {
            self.locked().decide(listener, call.id());
        }
        is_ours
    }

    fn answer_due(&self) -> Option<Instant> {
        let mut state = self.locked();
        let now = Instant::now();
        state.let_go(|held| held.due.is_some_and(|due| due <= now));
        state.held.iter().filter_map(|held| held.due).min()
    }
}

impl WatchState {
    fn decide(&mut self, listener: &Arc<Listener>, id: u64) {
        self.stats.syncs += 1;
        if self.errors.draw(self.fault.sync_error_ppm, &self.fault, &mut self.rng) {
            self.stats.sync_errors += u64::from(listener.answer(id, Reply::Fail) == ReplyDelivery::Yes);
            return;
        }
        let since = Instant::now();
        let due = match self.fault.sync_wait {
            Wait::None => {
                listener.answer(id, Reply::GoOn);
                return;
            }
            Wait::For(us) => Some(since + Duration::from_micros(us.into())),
            Wait::Held => None,
        };
        self.stats.syncs_waited += 1;
        self.held.push(HeldSync { listener: Arc::clone(listener), id, since, due });
    }

    fn let_go(&mut self, which: impl Fn(&HeldSync) -> bool) {
        for held in self.held.extract_if(.., |held| which(held)) {
            if held.listener.answer(held.id, Reply::GoOn) == ReplyDelivery::Yes {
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
    let temporary = tempfile::tempdir().map_err(text)?;
    let directory = temporary.path().canonicalize().map_err(text)?;
    let watched = WatchedDirectory::of(DataView::new(directory.clone(), DataLocation::DataDirectory), 1);
    watched.set_fault(DiskFault { sync_error_ppm: 1_000_000, ..DiskFault::default() });
    let listening =
        calls::listen(vec![Box::new(Arc::clone(&watched))]).map_err(text)?.ok_or("nobody listens")?;
    let filter_fd = listening.fd();
    let mut program = Command::new("dd");
    program
        .args(["if=/dev/zero", "bs=1", "count=1", "conv=fsync"])
        .arg(format!("of={}", directory.join("file").display()));
    program.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // SAFETY: entering allocates nothing and takes no lock.
    unsafe { std::os::unix::process::CommandExt::pre_exec(&mut program, move || filter_fd.enter()) };
    let begun = Instant::now();
    let refused =
        |error| format!("the syncs of a program cannot be watched: {error}\n  to fix it: allow seccomp");
    let mut program = program.spawn().map_err(refused)?;
    listening.confirm().map_err(refused)?;
    let ended = program.wait().map_err(text)?;
    match (watched.state().stats.sync_errors, ended.success()) {
        (1.., false) => Ok(begun.elapsed()),
        (errors, _) => {
            Err(format!("a program whose syncs should fail ended with {ended} after {errors} errors"))
        }
    }
}
