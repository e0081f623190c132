//! The life of a tracer, after its fork.
//!
//! Invariants: it allocates nothing and takes no lock; a thread that is stopped by SIGSTOP stays so until SIGCONT (PTRACE_LISTEN).
//! Reference: ptrace(2), "Group-stop" and "PTRACE_EVENT stops".

use std::os::fd::RawFd;

use super::calls::{SYSCALL_STOP, close_all_but, errno, go_on, trace};
use super::exits::ExitReporter;
use super::shared::TracerState;
use super::stops::StopReporter;

/// The most threads that are counted as stopped.
const STOPPED_MAX: usize = 1 << 16;

const OPTIONS: i32 = libc::PTRACE_O_TRACEEXEC
    | libc::PTRACE_O_TRACEFORK
    | libc::PTRACE_O_TRACEVFORK
    | libc::PTRACE_O_TRACECLONE
    | libc::PTRACE_O_TRACESYSGOOD
    | libc::PTRACE_O_EXITKILL;

/// What a tracer does beside following. All but [`Duties::filter`] runs in the tracer, and may not allocate.
pub(crate) trait Duties {
    /// The filter that hands system calls to [`Duties::call_begins`].
    fn filter(&self) -> Option<&'static [libc::sock_filter]> {
        None
    }

    /// A process has loaded a program. It stays stopped.
    fn executed(&mut self, process: i32) -> Tracing;

    /// A thread is about to make a call that the filter hands over. This lets it go on.
    fn call_begins(&mut self, thread: i32) {
        go_on(thread, 0);
    }

    /// A call has returned that went on with PTRACE_SYSCALL. The thread stays stopped.
    fn call_ends(&mut self, _thread: i32) {}

    /// A thread has exited.
    fn forget(&mut self, _thread: i32) {}
}

/// Whether a process is traced any further.
pub(crate) enum Tracing {
    Keep,
    Release,
}

pub(super) struct Follower<'a, D> {
    duties: D,
    state: &'a TracerState,
    exits: ExitReporter,
    /// `None` unless the threads of the node may be stalled.
    stops: Option<StopReporter>,
    /// Whether system calls are handed over. They would fail in a process that has been released.
    has_filter: bool,
    /// The threads that a stop of their group holds.
    stopped: Vec<i32>,
}

impl<'a, D: Duties> Follower<'a, D> {
    /// Called before the fork, because it allocates.
    pub(super) fn new(
        duties: D,
        state: &'a TracerState,
        exits: ExitReporter,
        stops: Option<StopReporter>,
        has_filter: bool,
    ) -> Self {
        Self { duties, state, exits, stops, has_filter, stopped: Vec::with_capacity(STOPPED_MAX) }
    }

    /// Seizes the process that asks on the socket, and follows it.
    pub(super) fn run(mut self, socket: RawFd) -> ! {
        // All other descriptors of this process belong to the harness. A socket or a pipe that stayed open here would never end.
        let [reports, answers] = self.stops.as_ref().map_or([socket; 2], StopReporter::fds);
        close_all_but(&mut [socket, self.exits.fd(), reports, answers]);
        self.stops.iter_mut().for_each(StopReporter::watch_children);
        // SAFETY: the name is a C string.
        unsafe { libc::prctl(libc::PR_SET_NAME, c"node-tracer".as_ptr()) };
        let mut caller = [0u8; 4];
        // SAFETY: the buffer is as long as is said.
        if unsafe { libc::recv(socket, caller.as_mut_ptr().cast(), 4, 0) } == 4 {
            let options = OPTIONS | if self.has_filter { libc::PTRACE_O_TRACESECCOMP } else { 0 };
            let seized = trace(libc::PTRACE_SEIZE, i32::from_ne_bytes(caller), 0, options as u64);
            let answer = seized.map(|()| self.state.note_seized()).map_or_else(|()| errno(), |()| 0);
            // SAFETY: as above. One that does not listen any more has been killed.
            unsafe { libc::send(socket, answer.to_ne_bytes().as_ptr().cast(), 4, libc::MSG_NOSIGNAL) };
            while self.next().is_some() {}
        }
        // SAFETY: ends this process without running anything of the harness.
        unsafe { libc::_exit(0) }
    }

    /// Handles one event. `None` once no traced process is left.
    fn next(&mut self) -> Option<()> {
        let (thread, end) = self.peek()?;
        if let Some(status) = end
            && super::exits::is_process(thread)
        {
            self.state.note_end();
            self.exits.report(thread, status);
        }
        // A thread that was killed since the look stays a zombie, and is the subject of a later one.
        let kind = if end.is_some() { libc::WEXITED } else { libc::WSTOPPED };
        let Ok(Some(taken)) = wait(libc::P_PID, thread, kind | libc::WNOHANG) else { return Some(()) };
        self.no_longer_stopped(thread);
        match end {
            Some(_) => self.duties.forget(thread),
            // SAFETY: waitid has filled in the fields of a child.
            None => self.handle_stop(thread, unsafe { taken.si_status() }),
        }
        Some(())
    }

    /// The code has the signal in its lowest byte, and the event above it.
    fn handle_stop(&mut self, thread: i32, code: i32) {
        match (code >> 8, code & 0xff) {
            (libc::PTRACE_EVENT_STOP, libc::SIGSTOP | libc::SIGTSTP | libc::SIGTTIN | libc::SIGTTOU) => {
                if trace(libc::PTRACE_LISTEN, thread, 0, 0).is_ok() && self.stopped.len() < STOPPED_MAX {
                    self.stopped.push(thread);
                    self.state.set_stopped(self.stopped.len());
                }
            }
            (libc::PTRACE_EVENT_EXEC, _) => match (self.duties.executed(thread), &self.stops) {
                (Tracing::Release, _) if !self.has_filter => {
                    self.state.note_released();
                    let _ = trace(libc::PTRACE_DETACH, thread, 0, 0);
                }
                (_, Some(stops)) => stops.report_exec(thread),
                (_, None) => go_on(thread, 0),
            },
            (libc::PTRACE_EVENT_SECCOMP, _) => {
                if !self.stops.as_ref().is_some_and(|stops| stops.takes_call(thread)) {
                    self.duties.call_begins(thread);
                }
            }
            (0, SYSCALL_STOP) => {
                self.duties.call_ends(thread);
                go_on(thread, 0);
            }
            (0, signal) => match &self.stops {
                Some(stops) if signal == libc::SIGTRAP => stops.report_trap(thread),
                _ => {
                    super::restart::after_signal(thread);
                    go_on(thread, signal);
                }
            },
            _ => go_on(thread, 0),
        }
    }

    /// Waits until a thread stops or ends, and leaves that event in place. Returns the thread, and its wait status if it has exited.
    fn peek(&self) -> Option<(i32, Option<i32>)> {
        const LOOK: i32 = libc::WEXITED | libc::WSTOPPED | libc::WNOWAIT;
        let event = match &self.stops {
            None => wait(libc::P_ALL, 0, LOOK).ok()??,
            Some(stops) => loop {
                stops.obey()?;
                match wait(libc::P_ALL, 0, LOOK | libc::WNOHANG).ok()? {
                    Some(event) => break event,
                    None => stops.sleep(),
                }
            },
        };
        // SAFETY: waitid has filled in the fields of a child.
        let (thread, status) = unsafe { (event.si_pid(), event.si_status()) };
        let end = match event.si_code {
            libc::CLD_EXITED => Some(status << 8),
            libc::CLD_KILLED | libc::CLD_DUMPED => Some(status),
            _ => None,
        };
        Some((thread, end))
    }

    fn no_longer_stopped(&mut self, thread: i32) {
        if let Some(at) = self.stopped.iter().position(|other| *other == thread) {
            self.stopped.swap_remove(at);
            self.state.set_stopped(self.stopped.len());
        }
    }
}

/// `Err` if there is no such thread. All signals are blocked in a tracer, so nothing interrupts this.
fn wait(kind: libc::idtype_t, id: i32, flags: i32) -> Result<Option<libc::siginfo_t>, ()> {
    // SAFETY: all zeroes is a valid siginfo_t, and the pointer is valid for the call.
    unsafe {
        let mut event: libc::siginfo_t = std::mem::zeroed();
        let waited = libc::waitid(kind, id as libc::id_t, &raw mut event, flags | libc::__WALL);
        if waited == 0 { Ok((event.si_pid() != 0).then_some(event)) } else { Err(()) }
    }
}
