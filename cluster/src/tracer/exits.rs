//! The processes of a node that exit by a signal or with a failing code, on their way from the tracer to the harness.
//!
//! The tracer learns of an exit before the parent does, so the zombie still has its name.
//!
//! Invariant: a report is one write, whole or lost. The tracer never waits for the harness.

use std::io;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::time::{Duration, Instant};

use nix::fcntl::OFlag;
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe::Receiver;

use super::calls::read_file;
use crate::procfs::{self, Stat};

/// A report: the time in 8 bytes, the status in 4, and the beginning of `/proc/PID/stat`.
const REPORT_BYTES: usize = 256;

/// A process that has failed.
#[derive(Clone, Debug)]
pub struct ProcessExit {
    pub(crate) at: Instant,
    pub(crate) status: ExitStatus,
    pub(crate) program: String,
    pub(crate) stat: Stat,
}

/// The harness's end of the pipe.
#[derive(Debug)]
pub(crate) struct Exits {
    pipe: OwnedFd,
    origin: Instant,
}

/// The tracer's end of the pipe.
pub(super) struct ExitReporter {
    pipe: OwnedFd,
    origin: Instant,
}

pub(super) fn pipe() -> io::Result<(Exits, ExitReporter)> {
    let (read, write) = nix::unistd::pipe2(OFlag::O_CLOEXEC | OFlag::O_NONBLOCK)?;
    let origin = Instant::now();
    Ok((Exits { pipe: read, origin }, ExitReporter { pipe: write, origin }))
}

/// Whether a thread is the first one of its process. That one exits last.
pub(super) fn is_process(thread: i32) -> bool {
    // SAFETY: signal 0 only asks whether the thread is one of this process.
    unsafe { libc::syscall(libc::SYS_tgkill, thread, thread, 0) == 0 }
}

impl ExitReporter {
    pub(super) fn fd(&self) -> RawFd {
        self.pipe.as_raw_fd()
    }

    /// Reports a process that has ended with this wait status, unless it has succeeded.
    pub(super) fn report(&self, zombie: i32, status: i32) {
        if status == 0 {
            return;
        }
        let mut report = [b' '; REPORT_BYTES];
        report[..8].copy_from_slice(&(self.origin.elapsed().as_nanos() as u64).to_ne_bytes());
        report[8..12].copy_from_slice(&status.to_ne_bytes());
        if read_file(format_args!("/proc/{zombie}/stat"), &mut report[12..]).is_some() {
            let _ = nix::unistd::write(&self.pipe, &report);
        }
    }
}

impl Exits {
    /// Hands on each end, until the tracer is gone.
    pub(crate) async fn for_each(self, mut take: impl FnMut(ProcessExit)) {
        let Ok(mut pipe) = Receiver::from_owned_fd(self.pipe) else { return };
        let mut report = [0; REPORT_BYTES];
        while pipe.read_exact(&mut report).await.is_ok() {
            parse(&report, self.origin).into_iter().for_each(&mut take);
        }
    }
}

fn parse(report: &[u8], origin: Instant) -> Option<ProcessExit> {
    let (at, rest) = report.split_first_chunk()?;
    let (status, line) = rest.split_first_chunk()?;
    let line = String::from_utf8_lossy(line);
    Some(ProcessExit {
        at: origin + Duration::from_nanos(u64::from_ne_bytes(*at)),
        status: ExitStatus::from_raw(i32::from_ne_bytes(*status)),
        program: line.get(line.find('(')? + 1..line.rfind(')')?)?.to_owned(),
        stat: procfs::parse_stat(&line)?,
    })
}
