//! The command that starts the first process of a node.
//!
//! Invariant: the process inherits nothing of the harness but the search path: no signal mask, no ignored signal, no terminal.
//! Deliberately lacks PR_SET_PDEATHSIG, which fires when the *thread* dies that started the node; pid 1 of the sandbox takes the
//! nodes with it anyway.
//! Reference: setsid(2), setns(2).

use std::io;
use std::os::fd::{AsFd, AsRawFd};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use nix::sys::signal::SigSet;

use super::members::Mark;
use crate::calls::FilterFd;
use crate::hosts::Netns;
use crate::machine::Machine;
use crate::output::NodeOutput;
use crate::tracer::TracerSocket;
use stores::system::NodeCommand;

const LEAK_OPTIONS: &str = "LSAN_OPTIONS";

/// Where a node's process lives.
#[derive(Clone, Debug)]
pub struct ProcessHome {
    /// The working directory.
    pub directory: PathBuf,
    /// The file that its standard output is copied to.
    pub stdout: PathBuf,
    /// The file that its standard error is copied to.
    pub stderr: PathBuf,
}

/// The hooks that the process runs between fork and exec.
#[derive(Clone, Copy)]
pub(super) struct PreExecHooks {
    pub(super) mark: Mark,
    pub(super) filter: Option<FilterFd>,
    pub(super) tracer: Option<TracerSocket>,
}

/// The command with nothing of the harness in it but its place.
pub(super) fn prepare(
    command: &NodeCommand,
    netns: &Netns,
    home: &ProcessHome,
    machine: Option<&Machine>,
    output: &NodeOutput,
    hooks: PreExecHooks,
) -> io::Result<Command> {
    let [stdout, stderr] = output.open()?;
    let mut prepared = Command::new(&command.program);
    prepared
        .args(&command.args)
        .env_clear()
        .env("PATH", std::env::var_os("PATH").unwrap_or_else(|| "/usr/local/bin:/usr/bin:/bin".into()))
        .env("HOME", &home.directory)
        .env("LANG", "C.UTF-8")
        .envs(command.env.iter().map(|(name, value)| (name, value)))
        .current_dir(&home.directory)
        .stdin(Stdio::null())
        .stdout(stdout)
        .stderr(stderr);
    if hooks.tracer.is_some_and(TracerSocket::is_permanent) {
        // A leak check traces its own process, and fails if that has a tracer. AddressSanitizer reads this variable too, and last.
        let own = command.env.iter().rfind(|(name, _)| name == LEAK_OPTIONS);
        let mut options = own.map(|(_, options)| options.clone()).unwrap_or_default();
        options.push(":detect_leaks=0");
        prepared.env(LEAK_OPTIONS, options);
    }
    if let Some(machine) = machine {
        machine.enter(&mut prepared)?;
    }
    let host = netns.as_fd().as_raw_fd();
    let nothing_blocked = SigSet::empty();
    let enter_host = move || {
        // The harness takes some signals with sigwait and has them blocked; a blocked signal stays blocked across exec,
        // and a node would sleep through every SIGTERM.
        nothing_blocked.thread_set_mask()?;
        // SAFETY: all of these are async-signal-safe system calls; `host` stays open in the parent until the child has
        // started its program.
        unsafe {
            if libc::setsid() < 0 || libc::setns(host, libc::CLONE_NEWNET) != 0 {
                return Err(io::Error::last_os_error());
            }
            // The harness ignores these; an ignored signal stays ignored across exec.
            libc::signal(libc::SIGTTOU, libc::SIG_DFL);
            // A shell ignores these for a command in the background, and so does `nohup`. Each may be the stop signal.
            for signal in [libc::SIGINT, libc::SIGQUIT, libc::SIGHUP] {
                libc::signal(signal, libc::SIG_DFL);
            }
            libc::signal(libc::SIGTTIN, libc::SIG_DFL);
            // A node that aborts would call the host's handler of core dumps, which runs outside the sandbox. At exactly 1 the
            // kernel makes no dump of whatever kind. Where the hard limit is 0 this fails, and only dumps to files are off.
            let no_dump = libc::rlimit { rlim_cur: 1, rlim_max: 1 };
            libc::setrlimit(libc::RLIMIT_CORE, &raw const no_dump);
        }
        hooks.mark.take()?;
        hooks.filter.map_or(Ok(()), FilterFd::enter)?;
        hooks.tracer.map_or(Ok(()), TracerSocket::enter)
    };
    // SAFETY: the closure allocates nothing and takes no lock.
    unsafe { prepared.pre_exec(enter_host) };
    Ok(prepared)
}
