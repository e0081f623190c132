//! Which processes make up a node, and signals to all of them.
//!
//! Sessions, process groups, users and parents change when a server detaches. So the first process of a node gets a mark that all
//! its descendants inherit: a number of its own as the hard limit `RLIMIT_LOCKS`, which Linux has ignored since 2.4.25. The mark
//! passes fork, exec and new namespaces, and a zombie still shows it. A process that has changed this limit is known by its host.
//!
//! Invariant: a process belongs to one node at most, and the harness to none.
//! Deliberately lacks control groups, which an unprivileged sandbox cannot make, and a pid namespace for each node, in which all
//! nodes and all starts would have the same process ids.
//! Reference: getrlimit(2), prlimit(2).

use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::os::unix::fs::MetadataExt;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};

use stores::stop::{Recipients, StopSignal};

use crate::hosts::Netns;
use crate::procfs::{self, Stat};

/// The highest mark. Marks count down from here, because a hard limit can only be lowered.
static FIRST_MARK: LazyLock<u64> =
    LazyLock::new(|| limit_of(0).unwrap_or(u64::MAX).min(1 << 40).saturating_sub(1));
/// How many marks were given out.
static MARKS: AtomicU64 = AtomicU64::new(0);

/// The mark of one start of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Mark(u64);

impl Mark {
    pub(super) fn new() -> io::Result<Self> {
        let mark = FIRST_MARK.checked_sub(MARKS.fetch_add(1, Ordering::Relaxed));
        let used_up = || io::Error::other("the limit on file locks is too low: raise it with `ulimit -x`");
        mark.map(Self).ok_or_else(used_up)
    }

    /// The mark of a process, if it has one.
    fn of(process: i32) -> Option<Self> {
        let limit = limit_of(process)?;
        (FIRST_MARK.checked_sub(limit)? < MARKS.load(Ordering::Relaxed)).then_some(Self(limit))
    }

    /// Marks the calling process. Called between fork and exec: async-signal-safe.
    pub(super) fn take(self) -> io::Result<()> {
        let limit = libc::rlimit { rlim_cur: self.0, rlim_max: self.0 };
        // SAFETY: the pointer is valid for the call.
        match unsafe { libc::setrlimit(libc::RLIMIT_LOCKS, &raw const limit) } {
            0 => Ok(()),
            _ => Err(io::Error::last_os_error()),
        }
    }
}

fn limit_of(process: i32) -> Option<u64> {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: the pointer is valid for the call, and nothing is set.
    let read = unsafe { libc::prlimit(process, libc::RLIMIT_LOCKS, std::ptr::null(), &raw mut limit) };
    (read == 0).then_some(limit.rlim_max)
}

/// The processes of one start of a node.
#[derive(Debug)]
pub(super) struct Members {
    /// The first process. Its session and its process group have the same number.
    leader: i32,
    mark: Mark,
    network: u64,
}

impl Members {
    pub(super) fn new(leader: i32, mark: Mark, host: &Netns) -> io::Result<Self> {
        let network = File::from(host.as_fd().try_clone_to_owned()?).metadata()?.ino();
        Ok(Self { leader, mark, network })
    }

    /// Whether this process or zombie is one of them.
    pub(super) fn contains(&self, process: i32) -> bool {
        match Mark::of(process) {
            Some(mark) => mark == self.mark,
            None if process == std::process::id() as i32 => false,
            None => self.is_in_group(process) || procfs::network_of(process) == Some(self.network),
        }
    }

    /// All members, zombies too. Ids rise, so parents come before their children.
    pub(super) fn all(&self) -> Vec<i32> {
        procfs::ids().into_iter().filter(|id| self.contains(*id)).collect()
    }

    /// The members that have not exited.
    pub(super) fn living(&self) -> Vec<Stat> {
        self.all().into_iter().filter_map(procfs::process).filter(Stat::lives).collect()
    }

    /// Sends a stop signal, once to each recipient: a second one tells many programs to give up their orderly shutdown.
    pub(super) fn terminate(&self, StopSignal { number, to }: StopSignal) -> io::Result<()> {
        if to == Recipients::Main {
            send(self.leader, number);
            return Ok(());
        }
        let others = self.outside_of_group();
        self.signal_group(number)?;
        others.into_iter().for_each(|id| send(id, number));
        Ok(())
    }

    /// Sends SIGSTOP, parents first: a wrapper such as `su` stops itself when it sees its child stopped. A child that was being
    /// forked at the last scan may still run.
    pub(super) fn stop(&self) -> io::Result<()> {
        self.signal_group(libc::SIGSTOP)?;
        let mut signalled = Vec::new();
        loop {
            let mut new = self.outside_of_group();
            new.retain(|id| !signalled.contains(id));
            if new.is_empty() {
                return Ok(());
            }
            new.iter().for_each(|id| send(*id, libc::SIGSTOP));
            signalled.append(&mut new);
        }
    }

    /// Sends SIGCONT, children first.
    pub(super) fn resume(&self) -> io::Result<()> {
        self.outside_of_group().into_iter().rev().for_each(|id| send(id, libc::SIGCONT));
        self.signal_group(libc::SIGCONT)
    }

    /// Sends SIGKILL. A machine dies at once, so all are stopped first: none may act on the death of another.
    pub(super) fn kill(&self) -> io::Result<()> {
        if !self.outside_of_group().is_empty() {
            self.stop()?;
            self.outside_of_group().into_iter().rev().for_each(|id| send(id, libc::SIGKILL));
        }
        self.signal_group(libc::SIGKILL)
    }

    /// One signal reaches the whole group, also a child that is being forked.
    fn signal_group(&self, signal: i32) -> io::Result<()> {
        // SAFETY: a plain system call. The leader is reaped last, so the group is its own.
        match unsafe { libc::kill(-self.leader, signal) } {
            0 => Ok(()),
            _ => Err(io::Error::last_os_error()),
        }
    }

    fn outside_of_group(&self) -> Vec<i32> {
        let mut all = self.all();
        all.retain(|id| !self.is_in_group(*id));
        all
    }

    fn is_in_group(&self, process: i32) -> bool {
        procfs::group_of(process) == Some(self.leader)
    }
}

/// Signals a process that was just seen. One that has exited since needs no signal.
fn send(process: i32, signal: i32) {
    // SAFETY: a plain system call.
    unsafe { libc::kill(process, signal) };
}
