//! The system calls that a tracer makes.
//!
//! Invariant: nothing here allocates or takes a lock.

use std::fmt;
use std::fs::File;
use std::io::{Read, Write};
use std::os::fd::{FromRawFd, RawFd};

/// How a stop at the end of a system call shows (PTRACE_O_TRACESYSGOOD).
pub(crate) const SYSCALL_STOP: i32 = libc::SIGTRAP | 0x80;

pub(crate) fn errno() -> i32 {
    // SAFETY: the location of this thread's errno is always valid.
    unsafe { *libc::__errno_location() }
}

/// One ptrace request whose result is only success.
pub(crate) fn trace(request: impl Into<i64>, pid: i32, address: u64, data: u64) -> Result<(), ()> {
    // SAFETY: none of the requests that are made through this writes to memory of this process.
    unsafe { trace_into(request, pid, address, data) }
}

/// Makes a ptrace request as a raw system call. It avoids the C library's `ptrace`, because a program that
/// imports that symbol is left untraced, and raftcheck is a part of some nodes.
///
/// # Safety
/// If the request writes to `data`, that is the address of a value of the right type.
pub(crate) unsafe fn trace_into(
    request: impl Into<i64>,
    pid: i32,
    address: u64,
    data: u64,
) -> Result<(), ()> {
    // SAFETY: the caller's promise.
    let result = unsafe { libc::syscall(libc::SYS_ptrace, request.into(), i64::from(pid), address, data) };
    if result < 0 { Err(()) } else { Ok(()) }
}

/// Lets a thread go on, with a signal or 0. If that fails, the thread has been killed, and is waited for next.
pub(crate) fn go_on(thread: i32, signal: i32) {
    let _ = trace(libc::PTRACE_CONT, thread, 0, signal as u64);
}

/// Opens a file with a short path.
pub(crate) fn open(path: fmt::Arguments<'_>) -> Option<File> {
    let mut name = [0u8; 64];
    (&mut name[..63]).write_fmt(path).ok()?;
    // SAFETY: the name ends with a zero byte; the descriptor is new and belongs to nobody else.
    unsafe {
        let fd = libc::open(name.as_ptr().cast(), libc::O_RDONLY | libc::O_CLOEXEC);
        (fd >= 0).then(|| File::from_raw_fd(fd))
    }
}

/// As much of the beginning of a file as the buffer holds.
pub(crate) fn read_file<'a>(path: fmt::Arguments<'_>, buffer: &'a mut [u8]) -> Option<&'a [u8]> {
    let mut file = open(path)?;
    let mut filled = 0;
    while let bytes @ 1.. = file.read(&mut buffer[filled..]).ok()? {
        filled += bytes;
    }
    Some(&buffer[..filled])
}

/// Closes all descriptors of this process but these. One may be named twice.
pub(super) fn close_all_but(kept: &mut [RawFd]) {
    kept.sort_unstable();
    // SAFETY: nothing in this process uses the descriptors any more.
    let close = |first: i32, last: i32| unsafe {
        // Linux has `close_range` from 5.9 on.
        if first <= last && libc::syscall(libc::SYS_close_range, first, last, 0) != 0 {
            for fd in first..=last.min(libc::sysconf(libc::_SC_OPEN_MAX) as i32) {
                libc::close(fd);
            }
        }
    };
    let mut first = 0;
    for fd in kept {
        close(first, *fd - 1);
        first = *fd + 1;
    }
    close(first, i32::MAX);
}
