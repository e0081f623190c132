//! The system calls that load a file: the filter for them, and the path that one of them names.
//!
//! Deliberately not seen: io_uring, and programs that are executed by a descriptor.

use std::path::PathBuf;

use super::files::{of_descriptor, read_path};
use super::listener::Call;
use crate::seccomp::{
    ANY_BIT, ARCHITECTURE, EQUAL, LOAD_ARCHITECTURE, LOAD_CALL, RETURN, argument, jump, op,
};

/// An open with one of these flags loads nothing.
const WRITING: i32 = libc::O_WRONLY | libc::O_RDWR | libc::O_CREAT;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Exec,
    /// The argument after the path has the flags.
    Open,
    /// The flags lie in memory, where a filter cannot read them.
    OpenHow,
}

/// Each call with the position of its path. From the second position on, the argument before it is the folder in which it begins.
const CALLS: &[(libc::c_long, Kind, usize)] = &[
    (libc::SYS_execve, Kind::Exec, 0),
    (libc::SYS_execveat, Kind::Exec, 1),
    (libc::SYS_openat, Kind::Open, 1),
    (libc::SYS_openat2, Kind::OpenHow, 1),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_open, Kind::Open, 0),
];

/// A filter that hands these calls over, and leaves all others to `rest`.
pub(super) fn filter_before(rest: &[libc::sock_filter]) -> Vec<libc::sock_filter> {
    const HAND_OVER: libc::sock_filter = op(RETURN, libc::SECCOMP_RET_USER_NOTIF);
    let mut tests = Vec::new();
    for &(call, kind, path) in CALLS {
        let test = match kind {
            Kind::Open => vec![argument(path as u32 + 1), jump(ANY_BIT, WRITING as u32, 1, 0), HAND_OVER],
            Kind::Exec | Kind::OpenHow => vec![HAND_OVER],
        };
        tests.extend([LOAD_CALL, jump(EQUAL, call as u32, 0, test.len() as u8)]);
        tests.extend(test);
    }
    [&[LOAD_ARCHITECTURE, jump(EQUAL, ARCHITECTURE, 0, tests.len() as u8)], &tests[..], rest].concat()
}

/// A call that is about to execute a file, or to open it for reading.
pub(crate) struct LoadCall {
    pub(crate) thread: i32,
    /// The absolute path of the file, which may contain symbolic links and `..`.
    pub(crate) path: PathBuf,
    pub(crate) is_exec: bool,
}

impl LoadCall {
    pub(super) fn new(call: &Call) -> Option<Self> {
        let &(_, kind, at) = CALLS.iter().find(|(number, ..)| *number == call.number())?;
        let (thread, arguments) = (call.thread(), call.arguments());
        if kind == Kind::Open && arguments[at + 1] as i32 & WRITING != 0 {
            return None;
        }
        let mut path = read_path(thread, arguments[at])?;
        if path.is_relative() {
            let base = at.checked_sub(1).map_or(libc::AT_FDCWD, |before| arguments[before] as i32);
            path = of_descriptor(thread, base)?.join(path);
        }
        Some(Self { thread, path, is_exec: kind == Kind::Exec })
    }
}
