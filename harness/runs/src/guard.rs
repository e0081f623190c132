//! A command on this host that leaves no process behind: the `build` and the `version` of a store.
//!
//! Such a command needs the user's network, files and identity, so it gets no namespace. It runs below a guard instead, which is this
//! program once more. The guard inherits every orphan below it, whatever its session. Its standard input is a pipe that only its
//! parent holds, so it learns of the parent's end, however that comes. Invariant: when the command has exited, or the pipe is closed,
//! the guard kills every process below it.

use std::io;
use std::os::fd::AsFd;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use nix::poll::{PollFd, PollFlags, poll};
use nix::sys::signal::{SigSet, Signal};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::{Pid, setpgid};
use stores::orphans;
use stores::printed::Printed;

/// The exit code of a shell for a program that is not there.
pub(crate) const NOT_FOUND: i32 = 127;
/// How long processes may take to exit after SIGTERM. A build removes its half-written files in that time.
const GRACE: Duration = Duration::from_millis(500);
/// How long the guard tries to end what is left. It may not signal a process of another user.
const END_LIMIT: Duration = Duration::from_secs(5);
const POLL_INTERVAL_MS: u8 = 5;

/// A command below its guard. Dropping this ends both.
pub(crate) struct Guarded {
    guard: Child,
    pub(crate) stdout: Printed,
    pub(crate) stderr: Printed,
}

impl Guarded {
    /// Starts a command in a folder.
    pub(crate) fn start(executable: &Path, words: &[String], folder: &Path) -> io::Result<Self> {
        let (output, stdout) = io::pipe()?;
        let (errors, stderr) = io::pipe()?;
        let output = Printed::read(output)?;
        let errors = Printed::read(errors)?;
        let mut command = Command::new(executable);
        command.args(["guard", "--"]).args(words).current_dir(folder);
        let guard = command.stdin(Stdio::piped()).stdout(stdout).stderr(stderr).spawn()?;
        Ok(Self { guard, stdout: output, stderr: errors })
    }

    /// How the command exited, once it has. A signal is encoded as a shell encodes it.
    pub(crate) fn status(&mut self) -> io::Result<Option<ExitStatus>> {
        let status = self.guard.try_wait()?;
        if status.is_some() {
            [&self.stdout, &self.stderr].iter().for_each(|output| output.wait(END_LIMIT));
        }
        Ok(status)
    }
}

impl Drop for Guarded {
    fn drop(&mut self) {
        // This closes the pipe first.
        let _ = self.guard.wait();
    }
}

/// The guard itself. It ends with the exit code of the command.
pub fn main(words: &[String]) -> ! {
    let code = guard(words).unwrap_or_else(|error| {
        util::stderr::print(&format!(
            "{} cannot be run: {error}\n",
            words.first().map_or("", String::as_str)
        ));
        if error.kind() == io::ErrorKind::NotFound { NOT_FOUND } else { NOT_FOUND - 1 }
    });
    let begun = Instant::now();
    if orphans::are_running() {
        orphans::terminate();
    }
    orphans::wait(begun + GRACE, || begun.elapsed() >= END_LIMIT);
    std::process::exit(code)
}

fn guard(words: &[String]) -> io::Result<i32> {
    let (program, arguments) = words.split_first().ok_or(io::ErrorKind::InvalidInput)?;
    [Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP, Signal::SIGQUIT]
        .into_iter()
        .collect::<SigSet>()
        .thread_block()?;
    orphans::adopt()?;
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null());
    // SAFETY: setting the signal mask is async-signal-safe, and the closure allocates nothing.
    unsafe { command.pre_exec(|| Ok(SigSet::empty().thread_set_mask()?)) };
    let first = Pid::from_raw(command.spawn()?.id() as i32);
    // The command stays in the user's process group, so that it can ask for a password. The guard must survive a kill of that group.
    setpgid(Pid::from_raw(0), Pid::from_raw(0))?;
    loop {
        match waitpid(None, Some(WaitPidFlag::WNOHANG))? {
            WaitStatus::Exited(ended, code) if ended == first => return Ok(code),
            WaitStatus::Signaled(ended, signal, _) if ended == first => return Ok(128 + signal as i32),
            WaitStatus::StillAlive if parent_leaves() => return Ok(128 + Signal::SIGTERM as i32),
            _ => {}
        }
    }
}

/// Waits briefly, and returns whether the parent has closed the pipe. The parent never writes to it, so any
/// event means that it is closed.
fn parent_leaves() -> bool {
    poll(&mut [PollFd::new(io::stdin().as_fd(), PollFlags::POLLIN)], POLL_INTERVAL_MS)
        .is_ok_and(|ready| ready > 0)
}
