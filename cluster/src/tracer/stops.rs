//! Threads that stay stopped until the harness lets them go on: at a breakpoint, before a system call, and after loading a program.
//!
//! The tracer only reports and obeys, because it may not allocate. [`crate::stalls`] decides.
//! Invariant: each message is one write to a pipe, so it arrives whole. Each report gets one answer.

use std::cell::Cell;
use std::fs::File;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, AsRawFd, OwnedFd, RawFd};
use std::time::Instant;

use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::{PollFd, PollFlags, poll};

use super::calls::{go_on, trace_into};
use crate::calls::timeout_until;

const MESSAGE_BYTES: usize = 16;

/// A thread that waits for [`Stops::resume`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// A process has loaded a program, and has not executed any of it.
    Executed { process: i32 },
    /// A thread has executed the breakpoint instruction at this address.
    Trapped { thread: i32, address: u64 },
    /// A thread is about to make the system call that the filter of stalls has marked with this number.
    Calling { thread: i32, mark: u16 },
}

/// How a thread goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Resume {
    AsItIs,
    /// The breakpoint was ours, and the instruction at this address is back in place.
    At(u64),
    /// The breakpoint was the program's own, so it gets its signal.
    WithTrap,
}

pub(crate) enum Waited {
    Stop(Stop),
    Nothing,
    /// The tracer is gone, and so are its threads.
    End,
}

/// The harness's end.
#[derive(Debug)]
pub(crate) struct Stops {
    reports: File,
    answers: File,
}

/// The tracer's end.
pub(super) struct StopReporter {
    reports: OwnedFd,
    answers: OwnedFd,
    /// Readable when a traced thread has changed its state.
    child_signals: RawFd,
    reports_calls: Cell<bool>,
}

pub(super) fn pipes() -> io::Result<(Stops, StopReporter)> {
    let (read_reports, reports) = nix::unistd::pipe2(OFlag::O_CLOEXEC)?;
    let (answers, write_answers) = nix::unistd::pipe2(OFlag::O_CLOEXEC)?;
    fcntl(&answers, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
    let stops = Stops { reports: read_reports.into(), answers: write_answers.into() };
    Ok((stops, StopReporter { reports, answers, child_signals: -1, reports_calls: Cell::new(false) }))
}

/// The code is the mark of a system call in a report, and a signal in an answer. In all three parts, 0 stands for none. An answer
/// without a thread says by its code whether system calls are reported.
fn message(thread: i32, code: i32, address: u64) -> [u8; MESSAGE_BYTES] {
    (u128::from(thread as u32) << 96 | u128::from(code as u32) << 64 | u128::from(address)).to_ne_bytes()
}

fn parts(message: [u8; MESSAGE_BYTES]) -> (i32, i32, u64) {
    let number = u128::from_ne_bytes(message);
    ((number >> 96) as i32, (number >> 64) as i32, number as u64)
}

impl Stops {
    pub(crate) fn wait(&self, until: Option<Instant>) -> Waited {
        let mut ready = [PollFd::new(self.reports.as_fd(), PollFlags::POLLIN)];
        if poll(&mut ready, timeout_until(until)) != Ok(1) {
            return Waited::Nothing;
        }
        let mut report = [0; MESSAGE_BYTES];
        match (&self.reports).read_exact(&mut report).map(|()| parts(report)) {
            Ok((process, 0, 0)) => Waited::Stop(Stop::Executed { process }),
            Ok((thread, mark, 0)) => Waited::Stop(Stop::Calling { thread, mark: mark as u16 }),
            Ok((thread, _, address)) => Waited::Stop(Stop::Trapped { thread, address }),
            Err(_) => Waited::End,
        }
    }

    pub(crate) fn resume(&self, thread: i32, how: Resume) {
        let answer = match how {
            Resume::AsItIs => message(thread, 0, 0),
            Resume::At(address) => message(thread, 0, address),
            Resume::WithTrap => message(thread, libc::SIGTRAP, 0),
        };
        self.send(answer);
    }

    /// While no fault needs them, the tracer lets system calls go on by itself. That spares each a round trip to the harness.
    pub(crate) fn report_calls(&self, is_wanted: bool) {
        self.send(message(0, is_wanted.into(), 0));
    }

    fn send(&self, answer: [u8; MESSAGE_BYTES]) {
        // A tracer that is gone has taken its threads along.
        let _ = (&self.answers).write_all(&answer);
    }
}

impl StopReporter {
    pub(super) fn fds(&self) -> [RawFd; 2] {
        [self.reports.as_raw_fd(), self.answers.as_raw_fd()]
    }

    /// Called in the tracer, in which all signals are blocked.
    pub(super) fn watch_children(&mut self) {
        // SAFETY: all zeroes are an empty set, and the pointers are valid for the calls. The harness may have asked for no signal at stops.
        unsafe {
            let mut signals: libc::sigset_t = std::mem::zeroed();
            libc::sigaddset(&raw mut signals, libc::SIGCHLD);
            libc::signal(libc::SIGCHLD, libc::SIG_DFL);
            self.child_signals = libc::signalfd(-1, &raw const signals, libc::SFD_NONBLOCK);
        }
    }

    pub(super) fn report_exec(&self, process: i32) {
        let _ = nix::unistd::write(&self.reports, &message(process, 0, 0));
    }

    /// A filter has handed over a call. False if that was not the filter of stalls, which alone gives marks.
    pub(super) fn takes_call(&self, thread: i32) -> bool {
        let mut mark: libc::c_ulong = 0;
        // SAFETY: the kernel writes one such number.
        let _ = unsafe { trace_into(libc::PTRACE_GETEVENTMSG, thread, 0, &raw mut mark as u64) };
        match mark {
            0 => return false,
            _ if self.reports_calls.get() => {
                _ = nix::unistd::write(&self.reports, &message(thread, mark as i32, 0))
            }
            _ => go_on(thread, 0),
        }
        true
    }

    /// A thread has got SIGTRAP. Only that of a breakpoint instruction is reported.
    pub(super) fn report_trap(&self, thread: i32) {
        match breakpoint_address(thread) {
            Some(address) => drop(nix::unistd::write(&self.reports, &message(thread, 0, address))),
            None => go_on(thread, libc::SIGTRAP),
        }
    }

    /// Lets the threads go on that have got their answer. `None` if the harness does not answer any more.
    pub(super) fn obey(&self) -> Option<()> {
        let mut answer = [0; MESSAGE_BYTES];
        loop {
            match nix::unistd::read(&self.answers, &mut answer) {
                Ok(MESSAGE_BYTES) => {}
                Ok(_) => return None,
                Err(_) => return Some(()),
            }
            match parts(answer) {
                (0, is_wanted, _) => self.reports_calls.set(is_wanted != 0),
                (thread, signal, 0) => go_on(thread, signal),
                (thread, signal, address) => {
                    jump(thread, address);
                    go_on(thread, signal);
                }
            }
        }
    }

    /// Waits until there may be an answer, or news of a thread.
    pub(super) fn sleep(&self) {
        let readable = |fd| libc::pollfd { fd, events: libc::POLLIN, revents: 0 };
        let mut ready = [readable(self.answers.as_raw_fd()), readable(self.child_signals)];
        let timeout_ms = if self.child_signals < 0 { 1 } else { -1 };
        let mut signal = [0u8; size_of::<libc::signalfd_siginfo>()];
        // SAFETY: the buffers are as long as is said.
        unsafe {
            libc::poll(ready.as_mut_ptr(), 2, timeout_ms);
            libc::read(self.child_signals, signal.as_mut_ptr().cast(), signal.len());
        }
    }
}

#[cfg(target_arch = "x86_64")]
fn breakpoint_address(thread: i32) -> Option<u64> {
    // SAFETY: all zeroes is a valid value, and the kernel fills in exactly this structure.
    let signal = unsafe {
        let mut signal: libc::siginfo_t = std::mem::zeroed();
        trace_into(libc::PTRACE_GETSIGINFO, thread, 0, &raw mut signal as u64).ok()?;
        signal
    };
    // The thread stands behind the instruction, which has one byte.
    let registers =
        super::registers::Registers::of(thread).ok().filter(|_| signal.si_code == libc::SI_KERNEL)?;
    registers.instruction_pointer().checked_sub(1)
}

#[cfg(target_arch = "x86_64")]
fn jump(thread: i32, address: u64) {
    const INSTRUCTION_POINTER: usize = std::mem::offset_of!(libc::user_regs_struct, rip);
    // This fails only for a thread that has been killed.
    let _ = super::calls::trace(libc::PTRACE_POKEUSER, thread, INSTRUCTION_POINTER as u64, address);
}

/// Breakpoints are set only in programs for x86-64.
#[cfg(not(target_arch = "x86_64"))]
fn breakpoint_address(_: i32) -> Option<u64> {
    None
}

#[cfg(not(target_arch = "x86_64"))]
fn jump(_: i32, _: u64) {}
