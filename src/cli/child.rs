//! This program once more, as a child that measures or tries something and says what it found.
//!
//! Invariant: the child never outlives this process, however it exits; a sandbox that it has entered goes with it. Its temporary
//! files lie in a directory of this process, which is removed also where the child was killed.

use std::ffi::OsStr;
use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Command, Output, Stdio};

use nix::sys::wait::{Id, WaitPidFlag, waitid};
use nix::unistd::{Pid, getppid};

use crate::interrupt::runner;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StderrMode {
    Shown,
    Dropped,
}

/// Runs this program with these arguments to its end. Call from a thread that lives as long as this process, and after
/// [`crate::interrupt::watch`].
pub fn run(arguments: &[impl AsRef<OsStr>], stderr: StderrMode) -> io::Result<Output> {
    let scratch = tempfile::Builder::new().prefix("raftcheck-").tempdir()?;
    let mut command = Command::new(runner().executable()?);
    command
        .args(arguments)
        .env("TMPDIR", scratch.path())
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(if stderr == StderrMode::Shown { Stdio::inherit() } else { Stdio::null() });
    let parent = Pid::this();
    // SAFETY: prctl and getppid are async-signal-safe, and the closure allocates nothing.
    unsafe {
        command.pre_exec(move || {
            if libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL) != 0 {
                return Err(io::Error::last_os_error());
            }
            // The parent may have ended before that line.
            if getppid() == parent { Ok(()) } else { Err(io::Error::from_raw_os_error(libc::ESRCH)) }
        });
    }
    let mut child = command.spawn()?;
    let registered = runner().interrupt().register_to_kill(child.id());
    let mut output = Vec::new();
    if let Some(mut stdout) = child.stdout.take() {
        io::copy(&mut stdout, &mut output)?;
    }
    // Its process id is nobody else's before it was waited for.
    waitid(Id::Pid(Pid::from_raw(child.id() as i32)), WaitPidFlag::WEXITED | WaitPidFlag::WNOWAIT)?;
    drop(registered);
    Ok(Output { status: child.wait()?, stdout: output, stderr: Vec::new() })
}
