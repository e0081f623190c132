//! Filters of system calls: their instructions, and installing one between fork and exec.
//!
//! Invariant: a filter binds the process that installs it and all that it starts, permanently. Several may be installed: each is asked
//! for every call, and the strictest answer counts, so that filters that watch different calls do not see each other. Reference:
//! seccomp(2).

use std::io;
use std::os::fd::RawFd;

const LOAD: u16 = (libc::BPF_LD | libc::BPF_W | libc::BPF_ABS) as u16;
pub(crate) const EQUAL: u16 = (libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K) as u16;
pub(crate) const GREATER: u16 = (libc::BPF_JMP | libc::BPF_JGT | libc::BPF_K) as u16;
pub(crate) const ANY_BIT: u16 = (libc::BPF_JMP | libc::BPF_JSET | libc::BPF_K) as u16;
pub(crate) const AND: u16 = (libc::BPF_ALU | libc::BPF_AND | libc::BPF_K) as u16;
pub(crate) const RETURN: u16 = (libc::BPF_RET | libc::BPF_K) as u16;

/// AUDIT_ARCH_X86_64, or AUDIT_ARCH_AARCH64: the numbers of system calls are those of one architecture.
pub(crate) const ARCHITECTURE: u32 = if cfg!(target_arch = "x86_64") { 0xc000_003e } else { 0xc000_00b7 };

/// Loads the number of the call.
pub(crate) const LOAD_CALL: libc::sock_filter = op(LOAD, 0);
/// Loads the architecture of the call.
pub(crate) const LOAD_ARCHITECTURE: libc::sock_filter = op(LOAD, 4);

pub(crate) const fn op(code: u16, k: u32) -> libc::sock_filter {
    libc::sock_filter { code, jt: 0, jf: 0, k }
}

pub(crate) const fn jump(code: u16, k: u32, jt: u8, jf: u8) -> libc::sock_filter {
    libc::sock_filter { code, jt, jf, k }
}

/// A jump from line `from` to line `to` where the system call is this one.
pub(crate) const fn call(from: u8, number: libc::c_long, to: u8) -> libc::sock_filter {
    jump(EQUAL, number as u32, to - from - 1, 0)
}

/// Loads the lower half of an argument of the call.
pub(crate) const fn argument(index: u32) -> libc::sock_filter {
    op(LOAD, 16 + 8 * index)
}

/// Loads the upper half of an argument of the call.
pub(crate) const fn upper_half(index: u32) -> libc::sock_filter {
    op(LOAD, 20 + 8 * index)
}

/// A filter that hands these calls over to its listener. Any other call passes through the instructions of `more`, and then those of `rest`.
pub(crate) fn hand_over(
    calls: impl IntoIterator<Item = libc::c_long>,
    more: &[libc::sock_filter],
    rest: &[libc::sock_filter],
) -> Vec<libc::sock_filter> {
    let mut tests = vec![LOAD_CALL];
    for call in calls {
        tests.extend([jump(EQUAL, call as u32, 0, 1), op(RETURN, libc::SECCOMP_RET_USER_NOTIF)]);
    }
    tests.extend(more);
    [&[LOAD_ARCHITECTURE, jump(EQUAL, ARCHITECTURE, 0, tests.len() as u8)], &tests[..], rest].concat()
}

/// Installs a filter for the calling process. Returns what the kernel does: a listener if the flags ask for one, else 0.
/// Async-signal-safe.
pub(crate) fn install(filter: &'static [libc::sock_filter], flags: libc::c_ulong) -> io::Result<RawFd> {
    let program = libc::sock_fprog { len: filter.len() as u16, filter: filter.as_ptr().cast_mut() };
    let install = || {
        let mode = libc::SECCOMP_SET_MODE_FILTER;
        // SAFETY: the program is live, and the kernel copies it.
        let result = unsafe { libc::syscall(libc::SYS_seccomp, mode, flags, &raw const program) };
        if result < 0 { Err(io::Error::last_os_error()) } else { Ok(result as RawFd) }
    };
    // Root of the sandbox may; another user may once it has given up gaining rights by exec.
    install().or_else(|error| {
        // SAFETY: sets an attribute of this process.
        let given_up = error.raw_os_error() == Some(libc::EACCES)
            && unsafe { libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) } == 0;
        if given_up { install() } else { Err(error) }
    })
}
