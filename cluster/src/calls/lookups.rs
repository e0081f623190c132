//! The system calls with which a program looks for a file: opens, and the questions whether a file exists.
//!
//! A signal can make such a question fail with EINTR, so only a command whose answer does not count may run under this filter.

use std::path::PathBuf;

use super::files::{absolute, memory, read, read_path};
use super::listener::Call;
use crate::seccomp;

#[derive(Clone, Copy)]
enum Kind {
    /// The argument after the path has the flags.
    Open,
    /// The argument after the path points to the flags.
    OpenHow,
    Question,
}

/// Each call with the position of its path. From the second position on, the argument before it is the folder in which it begins.
const CALLS: &[(libc::c_long, Kind, usize)] = &[
    (libc::SYS_openat, Kind::Open, 1),
    (libc::SYS_openat2, Kind::OpenHow, 1),
    (libc::SYS_newfstatat, Kind::Question, 1),
    (libc::SYS_statx, Kind::Question, 1),
    (libc::SYS_faccessat, Kind::Question, 1),
    (libc::SYS_faccessat2, Kind::Question, 1),
    (libc::SYS_chdir, Kind::Question, 0),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_open, Kind::Open, 0),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_stat, Kind::Question, 0),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_lstat, Kind::Question, 0),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_access, Kind::Question, 0),
];

/// A filter that hands these calls over, and leaves all others to `rest`.
pub(super) fn filter_before(rest: &[libc::sock_filter]) -> Vec<libc::sock_filter> {
    seccomp::hand_over(CALLS.iter().map(|(call, ..)| *call), &[], rest)
}

/// What a call does with its path.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lookup {
    /// The call asks whether the file exists, or for its attributes.
    Ask,
    /// The call opens a file or a folder for reading.
    Read,
    /// The call creates the file if that is missing.
    Create,
    /// The call needs no earlier content, because it truncates the file or demands a new one.
    Replace,
}

impl Lookup {
    /// The absolute path of a call, which may have links in it, and all that the call does with it.
    pub(crate) fn all_of(call: &Call) -> Option<(PathBuf, Vec<Self>)> {
        let &(_, kind, at) = CALLS.iter().find(|(number, ..)| *number == call.number())?;
        let (thread, arguments) = (call.thread(), call.arguments());
        // An empty path stands for a file that is open already.
        let path = read_path(thread, arguments[at]).filter(|path| !path.as_os_str().is_empty())?;
        let base = at.checked_sub(1).map_or(libc::AT_FDCWD, |before| arguments[before] as i32);
        let flags = match kind {
            Kind::Open => arguments[at + 1] as i32,
            Kind::OpenHow => u64::from_ne_bytes(read(&memory(thread)?, arguments[at + 1])?) as i32,
            Kind::Question => libc::O_PATH,
        };
        let has = |flag: i32| flags & flag != 0;
        let lookups = [
            (Self::Ask, has(libc::O_PATH)),
            (Self::Read, !has(libc::O_PATH | libc::O_WRONLY)),
            (Self::Create, has(libc::O_CREAT)),
            (Self::Replace, has(libc::O_TRUNC | libc::O_EXCL)),
        ];
        let lookups = lookups.into_iter().filter_map(|(lookup, applies)| applies.then_some(lookup));
        Some((absolute(thread, base, path)?, lookups.collect()))
    }
}
