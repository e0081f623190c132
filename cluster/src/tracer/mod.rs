//! The tracer of a node: a process inside the sandbox that follows, with ptrace, everything the node starts.
//!
//! A process can have only one tracer, so this one serves all features that need ptrace:
//!
//! * It reports the processes that fail ([`exits`]). The harness would otherwise miss the crash of a server
//!   whose parent is a wrapper script.
//! * It holds threads at breakpoints and system calls until the harness resumes them ([`stops`]).
//! * It performs its [`Duties`], such as giving each new program the node's own clocks.
//!
//! Each start of a node gets a new tracer, which is forked before the node. Between fork and exec, the node's
//! first process sends its pid over a [`TracerSocket`] and waits until it has been seized, so no instruction
//! of the store runs untraced. The kernel attaches all later threads and children. The loop in [`follow`]
//! handles their events one at a time. Signals, stops and exits take effect as they would without a tracer.
//!
//! Stopping at every system call would be slow, so seccomp filters select the calls that the tracer sees.
//! Those calls would fail without a tracer, so a process with a filter is never released. Without filters,
//! tracing is optional: the node runs untraced if the host forbids ptrace, and programs that need ptrace
//! themselves are released ([`exits_only`]).
//!
//! Invariants:
//!
//! * No traced process outlives its tracer (`PTRACE_O_EXITKILL`), and the tracer exits with the last of them.
//! * The tracer allocates nothing and takes no lock. It is forked from a process with threads, one of which
//!   may have held a lock at that moment. So its buffers are allocated before the fork, it reports through
//!   pipes and shared atomics ([`shared`]), and the harness makes the decisions about stalls.
//!
//! Reference: ptrace(2).

pub(crate) mod calls;
mod exits;
mod exits_only;
mod follow;
pub(crate) mod registers;
mod restart;
mod shared;
mod stops;

use std::io;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::sync::Arc;

use nix::sys::signal::{SigSet, SigmaskHow, sigprocmask};
use nix::sys::socket::{AddressFamily, SockFlag, SockType, socketpair};

use crate::seccomp;
pub(crate) use exits::Exits;
pub use exits::ProcessExit;
use exits_only::ExitsOnly;
use follow::Follower;
pub(crate) use follow::{Duties, Tracing};
pub(crate) use restart::RESTARTS_CALLS;
pub(crate) use shared::TracerState;
pub(crate) use stops::{Resume, Stop, Stops, Waited};

/// With this variable set to `off`, only clocks bring a node under a tracer. You can then attach a debugger.
const TRACER_VARIABLE: &str = "RAFTCHECK_TRACER";

pub(crate) fn is_switched_off() -> bool {
    std::env::var_os(TRACER_VARIABLE).is_some_and(|value| value == "off")
}

/// The handle of a tracer process, which may still be waiting for its node. Dropping it kills the tracer and
/// all traced processes.
#[derive(Debug)]
pub(crate) struct Tracer {
    pid: i32,
    /// The socket on which the node's first process asks to be traced. It is closed once that process has
    /// started.
    socket: Option<OwnedFd>,
    filters: Filters,
    state: Arc<TracerState>,
    exits: Option<Exits>,
    stops: Option<Stops>,
    reaped: bool,
}

/// Which threads a tracer stops for the harness. Unless that is none, the harness must answer the tracer's [`Stops`].
#[derive(Clone, Copy, Debug)]
pub(crate) enum Stopping {
    Nothing,
    AtBreakpoints,
    /// The tracer stops threads at breakpoints, and at the system calls that this filter marks.
    AtCalls(&'static [libc::sock_filter]),
}

/// The system calls that a tracer needs to see. A process with such filters cannot run without its tracer.
type Filters = [Option<&'static [libc::sock_filter]>; 2];

/// The socket by which a starting process asks to be traced.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TracerSocket(RawFd, Filters);

impl Tracer {
    /// A tracer that only reports ends. The node runs without it where the host forbids tracing. `None` if it is switched off.
    pub(crate) fn exits_only(stopping: Stopping) -> io::Result<Option<Self>> {
        (!is_switched_off()).then(|| Self::start(ExitsOnly, stopping)).transpose()
    }

    pub(crate) fn start(duties: impl Duties, stopping: Stopping) -> io::Result<Self> {
        let (socket, inner) =
            socketpair(AddressFamily::Unix, SockType::SeqPacket, None, SockFlag::SOCK_CLOEXEC)?;
        let of_stalls = if let Stopping::AtCalls(filter) = stopping { Some(filter) } else { None };
        let filters = [duties.filter(), of_stalls];
        let state = Arc::new(TracerState::new()?);
        let (exits, reporter) = exits::pipe()?;
        let (stops, stop_reporter) =
            (!matches!(stopping, Stopping::Nothing)).then(stops::pipes).transpose()?.unzip();
        let follower =
            Follower::new(duties, &state, reporter, stop_reporter, filters.iter().any(Option::is_some));
        let mut before = SigSet::empty();
        // A handler of this process has no meaning in the tracer, which shares its pipes.
        sigprocmask(SigmaskHow::SIG_SETMASK, Some(&SigSet::all()), Some(&mut before))?;
        // SAFETY: the child allocates nothing and takes no lock (see the head of this file).
        let pid = unsafe { libc::fork() };
        if pid == 0 {
            follower.run(inner.as_raw_fd());
        }
        let forked = if pid < 0 { Err(io::Error::last_os_error()) } else { Ok(()) };
        sigprocmask(SigmaskHow::SIG_SETMASK, Some(&before), None)?;
        forked?;
        drop(follower);
        Ok(Self { pid, socket: Some(socket), filters, state, exits: Some(exits), stops, reaped: false })
    }

    /// The tracer's knowledge of the node, in shared memory.
    pub(crate) fn state(&self) -> Arc<TracerState> {
        Arc::clone(&self.state)
    }

    /// The processes that fail. There is one receiver.
    pub(crate) fn take_exits(&mut self) -> Option<Exits> {
        self.exits.take()
    }

    /// Takes the tracer's process id and the receiver that reports the threads that wait for the harness.
    /// There is only one receiver, so later calls return `None`.
    pub(crate) fn take_stops(&mut self) -> Option<(i32, Stops)> {
        Some(self.pid).zip(self.stops.take())
    }

    /// The socket on which the node's first process calls [`TracerSocket::enter`].
    pub(crate) fn socket(&self) -> Option<TracerSocket> {
        self.socket.as_ref().map(|socket| TracerSocket(socket.as_raw_fd(), self.filters))
    }

    /// To be called once the first process has been started, or will never be.
    pub(crate) fn close_socket(&mut self) {
        self.socket = None;
    }

    /// Whether it has exited, as it does after the last process that it traces. Reaps it.
    pub(crate) fn has_exited(&mut self) -> bool {
        if !self.reaped {
            // SAFETY: a plain system call on a child that is not reaped yet.
            self.reaped = unsafe { libc::waitpid(self.pid, std::ptr::null_mut(), libc::WNOHANG) } != 0;
        }
        self.reaped
    }
}

impl Drop for Tracer {
    fn drop(&mut self) {
        if !self.reaped {
            // SAFETY: plain system calls on a child that is not reaped yet.
            unsafe {
                libc::kill(self.pid, libc::SIGKILL);
                libc::waitpid(self.pid, std::ptr::null_mut(), 0);
            }
        }
    }
}

impl TracerSocket {
    /// Whether the tracer can release no process, because it handles system calls.
    pub(crate) fn is_permanent(self) -> bool {
        self.1.iter().any(Option::is_some)
    }

    /// Has the calling process traced from its next exec on. Called between fork and exec: async-signal-safe.
    pub(crate) fn enter(self) -> io::Result<()> {
        let asked = self.ask();
        let mut filters = self.1.into_iter().flatten().peekable();
        if filters.peek().is_none() {
            return Ok(());
        }
        asked.and_then(|()| filters.try_for_each(|filter| seccomp::install(filter, 0).map(drop)))
    }

    fn ask(self) -> io::Result<()> {
        let mut answer = [0u8; 4];
        // SAFETY: getpid always succeeds; the buffers are as long as is said.
        let answered = unsafe {
            let own = libc::getpid().to_ne_bytes();
            libc::send(self.0, own.as_ptr().cast(), 4, libc::MSG_NOSIGNAL) == 4
                && libc::recv(self.0, answer.as_mut_ptr().cast(), 4, 0) == 4
        };
        match if answered { i32::from_ne_bytes(answer) } else { libc::ESRCH } {
            0 => Ok(()),
            error => Err(io::Error::from_raw_os_error(error)),
        }
    }
}
