//! The wish to end: passed on to the runs in progress, which heal and are still judged.
//!
//! Runs live in process groups of their own, so that a terminal's Ctrl-C reaches the caller alone and each run gets it exactly
//! once. A second wish stops waiting and ends the runs with SIGKILL; nothing survives that either. Children that have nothing to
//! heal or to judge end at the first.

use std::collections::BTreeMap;
use std::mem::MaybeUninit;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use nix::libc;
use nix::sys::signal::{SigHandler, SigSet, Signal, kill, signal};
use nix::unistd::Pid;
use parking_lot::{Mutex, MutexGuard};

/// Ends the runs of a [`crate::Runner`], from any thread. Its clones end the same runs.
#[derive(Clone, Debug, Default)]
pub struct Interrupt(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    requests: AtomicUsize,
    child_has_ctrl_c: AtomicBool,
    /// The children by their process ids, each with what the first request becomes.
    children: Mutex<BTreeMap<i32, Signal>>,
}

/// A child that requests are passed on to while this value lives.
pub struct Registered(Interrupt, i32);

impl Interrupt {
    /// Asks for the end. The first request lets runs heal, and any later one kills them.
    pub fn request(&self) {
        let earlier = self.0.requests.fetch_add(1, Ordering::SeqCst);
        for (&child, &first) in self.children().iter() {
            // One that has just ended is no error.
            let _ = kill(Pid::from_raw(child), if earlier == 0 { first } else { Signal::SIGKILL });
        }
    }

    /// Takes SIGINT, SIGTERM and SIGHUP as requests. Call this before any other thread exists: the signals are blocked everywhere
    /// and taken by one thread.
    pub fn on_signals(&self) -> nix::Result<()> {
        let mut signals: SigSet = [Signal::SIGINT, Signal::SIGTERM].into_iter().collect();
        // A blocked signal arrives even if it is ignored, and `nohup` must keep working.
        if !is_ignored(Signal::SIGHUP) {
            signals.add(Signal::SIGHUP);
        }
        signals.thread_block()?;
        let interrupt = self.clone();
        std::thread::spawn(move || {
            while let Ok(signal) = signals.wait() {
                if signal != Signal::SIGINT || !interrupt.0.child_has_ctrl_c.load(Ordering::SeqCst) {
                    interrupt.request();
                }
            }
        });
        Ok(())
    }

    /// Says whether SIGINT is meant for a child that has the terminal, and so is no request.
    pub fn leave_ctrl_c_to_child(&self, is_left: bool) {
        self.0.child_has_ctrl_c.store(is_left, Ordering::SeqCst);
    }

    pub fn is_requested(&self) -> bool {
        self.0.requests.load(Ordering::SeqCst) > 0
    }

    /// Whether the end was requested again, so that runs were killed.
    pub(crate) fn is_urgent(&self) -> bool {
        self.0.requests.load(Ordering::SeqCst) > 1
    }

    /// Passes requests on to the run `pid` from now on: as Ctrl-C at first, so that it heals.
    pub fn register(&self, pid: u32) -> Registered {
        self.add(pid, Signal::SIGINT)
    }

    /// Kills the process `pid` at the first request from now on.
    pub fn register_to_kill(&self, pid: u32) -> Registered {
        self.add(pid, Signal::SIGKILL)
    }

    fn add(&self, pid: u32, first: Signal) -> Registered {
        let pid = pid as i32;
        self.children().insert(pid, first);
        if self.is_requested() {
            let _ = kill(Pid::from_raw(pid), first);
        }
        Registered(self.clone(), pid)
    }

    fn children(&self) -> MutexGuard<'_, BTreeMap<i32, Signal>> {
        self.0.children.lock()
    }
}

/// Undoes an inherited SIG_IGN of SIGINT, as a background job of a script has it. Otherwise the signal would be lost until
/// [`Interrupt::on_signals`] is called, and would work from then on.
pub fn stop_ignoring_ctrl_c() {
    if is_ignored(Signal::SIGINT) {
        // SAFETY: the default disposition runs no code of this program.
        let _ = unsafe { signal(Signal::SIGINT, SigHandler::SigDfl) };
    }
}

fn is_ignored(signal: Signal) -> bool {
    let mut action = MaybeUninit::<libc::sigaction>::zeroed();
    // SAFETY: without a new action the call only fills `action`, which is valid also while it is all zeros.
    unsafe {
        libc::sigaction(signal as i32, std::ptr::null(), action.as_mut_ptr());
        action.assume_init().sa_sigaction == libc::SIG_IGN
    }
}

impl Drop for Registered {
    fn drop(&mut self) {
        self.0.children().remove(&self.1);
    }
}
