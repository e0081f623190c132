//! The system calls that show which files a program uses: opens, renames, syncs, truncations, removals and the dropping of cached pages.
//!
//! Deliberately not seen: io_uring.

use std::path::PathBuf;

use super::files::{FileCall, Operation, absolute, memory, read, read_path};
use super::listener::Call;
use super::view;
use crate::seccomp::{EQUAL, RETURN, argument, hand_over, jump, op};

#[derive(Clone, Copy)]
enum Kind {
    /// The argument after the path has the flags.
    Open,
    /// The argument after the path points to the flags.
    OpenHow,
    #[cfg_attr(not(target_arch = "x86_64"), expect(dead_code))]
    Create,
    Rename,
}

/// The crate `libc` lacks this number for aarch64.
const SYS_FADVISE: libc::c_long = if cfg!(target_arch = "x86_64") { 221 } else { 223 };

/// Each call, and whether a directory comes before each of its paths.
const CALLS: &[(libc::c_long, Kind, bool)] = &[
    (libc::SYS_openat, Kind::Open, true),
    (libc::SYS_openat2, Kind::OpenHow, true),
    (libc::SYS_renameat2, Kind::Rename, true),
    (super::SYS_RENAMEAT, Kind::Rename, true),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_open, Kind::Open, false),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_creat, Kind::Create, false),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_rename, Kind::Rename, false),
];

/// The calls that truncate or remove a file.
const DISCARDS: &[libc::c_long] = &[
    libc::SYS_ftruncate,
    libc::SYS_truncate,
    libc::SYS_unlinkat,
    #[cfg(target_arch = "x86_64")]
    libc::SYS_unlink,
];

/// A filter that hands all these calls over, and leaves all other calls to `rest`.
pub(super) fn filter_before(rest: &[libc::sock_filter]) -> Vec<libc::sock_filter> {
    hand_over(CALLS.iter().map(|(call, ..)| *call).chain(DISCARDS.iter().copied()), &[], rest)
}

/// A filter that hands `sync`, `syncfs` and `POSIX_FADV_DONTNEED` over, and leaves all other calls to `rest`.
pub(super) fn cache_filter_before(rest: &[libc::sock_filter]) -> Vec<libc::sock_filter> {
    let eviction = [
        jump(EQUAL, SYS_FADVISE as u32, 0, 3),
        argument(3),
        jump(EQUAL, libc::POSIX_FADV_DONTNEED as u32, 0, 1),
        op(RETURN, libc::SECCOMP_RET_USER_NOTIF),
    ];
    hand_over([libc::SYS_sync, libc::SYS_syncfs], &eviction, rest)
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Access {
    Open {
        flags: i32,
    },
    Rename {
        from: PathBuf,
    },
    Sync,
    /// A truncation or a removal.
    Discard,
    /// `syncfs`. The path is that of its descriptor in `/proc`.
    SyncFileSystem,
    /// `sync`. The path is that of the root directory in `/proc`.
    SyncAll,
    /// `POSIX_FADV_DONTNEED`, to the end of the file if the length is 0. The path is that of its descriptor in `/proc`.
    Evict {
        offset: u64,
        length: u64,
    },
}

impl Access {
    pub(crate) fn has(&self, flag: i32) -> bool {
        matches!(self, Self::Open { flags } if flags & flag != 0)
    }

    pub(crate) fn only_reads(&self) -> bool {
        matches!(self, Self::Open { .. }) && !self.has(libc::O_WRONLY | libc::O_RDWR)
    }

    /// Whether the call can be part of storing data.
    pub(crate) fn may_store(&self) -> bool {
        !self.only_reads() && *self != Self::Discard
    }
}

pub(crate) struct AccessCall {
    pub(crate) thread: i32,
    /// The path is absolute, and may have links in it.
    pub(crate) path: PathBuf,
    pub(crate) access: Access,
}

impl AccessCall {
    /// `changes` are those of the same call.
    pub(super) fn new(call: &Call, changes: &[FileCall]) -> Option<Self> {
        let (thread, arguments) = (call.thread(), call.arguments());
        let of_cache = match call.number() {
            libc::SYS_sync => Some(("root".to_owned(), Access::SyncAll)),
            libc::SYS_syncfs => Some((format!("fd/{}", arguments[0] as i32), Access::SyncFileSystem)),
            SYS_FADVISE => {
                let access = Access::Evict { offset: arguments[1], length: arguments[2] };
                Some((format!("fd/{}", arguments[0] as i32), access))
            }
            _ => None,
        };
        if let Some((link, access)) = of_cache {
            return Some(Self { thread, path: format!("/proc/{thread}/{link}").into(), access });
        }
        if let Some(sync) = changes.iter().find(|change| change.operation == Operation::Sync) {
            return Some(Self { thread, path: sync.path.clone(), access: Access::Sync });
        }
        if DISCARDS.contains(&call.number()) {
            return Some(Self { thread, path: changes.first()?.path.clone(), access: Access::Discard });
        }
        let &(_, kind, has_directories) = CALLS.iter().find(|(number, ..)| *number == call.number())?;
        let path = |nth: usize| match has_directories {
            true => absolute(thread, arguments[2 * nth] as i32, read_path(thread, arguments[2 * nth + 1])?),
            false => absolute(thread, libc::AT_FDCWD, read_path(thread, arguments[nth])?),
        };
        let flags = match kind {
            Kind::Open => arguments[1 + usize::from(has_directories)] as i32,
            Kind::OpenHow => u64::from_ne_bytes(read(&memory(thread)?, arguments[2])?) as i32,
            Kind::Create => libc::O_WRONLY | libc::O_TRUNC,
            Kind::Rename => {
                let from = path(0)?;
                let from = view::resolve_directories(thread, &from).unwrap_or(from);
                return Some(Self { thread, path: path(1)?, access: Access::Rename { from } });
            }
        };
        if flags & (libc::O_DIRECTORY | libc::O_PATH) != 0 {
            return None;
        }
        Some(Self { thread, path: path(0)?, access: Access::Open { flags } })
    }

    /// The path without links.
    pub(crate) fn resolved(&self) -> PathBuf {
        let resolved = match self.access {
            Access::Sync | Access::SyncFileSystem | Access::SyncAll | Access::Evict { .. } => None,
            Access::Rename { .. } => view::resolve_directories(self.thread, &self.path),
            Access::Open { .. } | Access::Discard => view::resolve(self.thread, &self.path),
        };
        resolved.unwrap_or_else(|| self.path.clone())
    }
}
