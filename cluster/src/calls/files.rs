//! The system calls that change files: the filter for them, and what one of them does to which path.
//!
//! Deliberately not seen: stores into mapped memory, io_uring, `copy_file_range` and `sendfile`.

use std::ffi::OsString;
use std::fs::{self, File};
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::FileExt;
use std::path::{Component, Path, PathBuf};
use std::sync::LazyLock;

use super::listener::Call;
use crate::seccomp::{ARCHITECTURE, EQUAL, LOAD_ARCHITECTURE, LOAD_CALL, RETURN, argument, jump, op};

/// A change of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operation {
    Create,
    Write,
    Sync,
    Truncate,
    Allocate,
    Rename,
    Link,
    Remove,
    MakeDirectory,
}

/// How a call names its file.
#[derive(Clone, Copy)]
enum Names {
    /// The first argument is a descriptor.
    Descriptor,
    /// The first argument is an address in a mapping. Only a call that waits for the disk counts.
    Mapping,
    /// This argument is a path. From the second on, the one before it is the directory in which the path begins.
    Path(usize),
    /// As `Path`, and the next argument has the flags of open(2).
    Opened(usize),
}

const CALLS: &[(libc::c_long, Operation, Names)] = &[
    (libc::SYS_write, Operation::Write, Names::Descriptor),
    (libc::SYS_pwrite64, Operation::Write, Names::Descriptor),
    (libc::SYS_writev, Operation::Write, Names::Descriptor),
    (libc::SYS_pwritev, Operation::Write, Names::Descriptor),
    (libc::SYS_pwritev2, Operation::Write, Names::Descriptor),
    (libc::SYS_fsync, Operation::Sync, Names::Descriptor),
    (libc::SYS_fdatasync, Operation::Sync, Names::Descriptor),
    (libc::SYS_syncfs, Operation::Sync, Names::Descriptor),
    (libc::SYS_msync, Operation::Sync, Names::Mapping),
    (libc::SYS_ftruncate, Operation::Truncate, Names::Descriptor),
    (libc::SYS_truncate, Operation::Truncate, Names::Path(0)),
    (libc::SYS_fallocate, Operation::Allocate, Names::Descriptor),
    (libc::SYS_openat, Operation::Create, Names::Opened(1)),
    (libc::SYS_mkdirat, Operation::MakeDirectory, Names::Path(1)),
    (libc::SYS_unlinkat, Operation::Remove, Names::Path(1)),
    (libc::SYS_renameat2, Operation::Rename, Names::Path(1)),
    (libc::SYS_linkat, Operation::Link, Names::Path(1)),
    #[cfg(target_arch = "aarch64")]
    (38, Operation::Rename, Names::Path(1)),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_renameat, Operation::Rename, Names::Path(1)),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_rename, Operation::Rename, Names::Path(0)),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_open, Operation::Create, Names::Opened(0)),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_creat, Operation::Create, Names::Path(0)),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_mkdir, Operation::MakeDirectory, Names::Path(0)),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_unlink, Operation::Remove, Names::Path(0)),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_rmdir, Operation::Remove, Names::Path(0)),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_link, Operation::Link, Names::Path(0)),
];

/// The filter that hands these calls over. The first call allocates it.
pub(super) fn filter() -> &'static [libc::sock_filter] {
    const ANY_BIT: u16 = (libc::BPF_JMP | libc::BPF_JSET | libc::BPF_K) as u16;
    const ABOVE: u16 = (libc::BPF_JMP | libc::BPF_JGT | libc::BPF_K) as u16;
    const ALLOW: libc::sock_filter = op(RETURN, libc::SECCOMP_RET_ALLOW);
    static FILTER: LazyLock<Vec<libc::sock_filter>> = LazyLock::new(|| {
        let only_if = |index: usize, test, value: i32| {
            vec![argument(index as u32), jump(test, value as u32, 1, 0), ALLOW]
        };
        let mut filter = vec![LOAD_ARCHITECTURE, jump(EQUAL, ARCHITECTURE, 1, 0), ALLOW, LOAD_CALL];
        for (call, operation, names) in CALLS {
            let test = match *names {
                Names::Descriptor if *operation == Operation::Write => only_if(0, ABOVE, libc::STDERR_FILENO),
                Names::Mapping => only_if(2, ANY_BIT, libc::MS_SYNC),
                Names::Opened(path) => only_if(path + 1, ANY_BIT, libc::O_CREAT | libc::O_TRUNC),
                Names::Descriptor | Names::Path(_) => Vec::new(),
            };
            filter.push(jump(EQUAL, *call as u32, 0, test.len() as u8 + 1));
            filter.extend(test.into_iter().chain([op(RETURN, libc::SECCOMP_RET_USER_NOTIF)]));
        }
        filter.push(ALLOW);
        filter
    });
    &FILTER
}

/// What a call is about to do.
pub(crate) struct FileCall {
    pub(crate) path: PathBuf,
    pub(crate) operation: Operation,
    is_by_name: bool,
    empties: bool,
}

impl FileCall {
    /// `None` if the call is about no file, or its process is gone.
    pub(crate) fn of(call: &Call) -> Option<Self> {
        let (thread, arguments) = (call.thread(), call.arguments());
        let (_, operation, names) = *CALLS.iter().find(|(number, ..)| *number == call.number())?;
        let path = match names {
            Names::Descriptor => of_descriptor(thread, arguments[0] as i32)?,
            Names::Mapping => {
                let maps = fs::read_to_string(format!("/proc/{thread}/maps")).ok()?;
                maps.lines().find_map(|line| mapped(line, arguments[0]))?
            }
            Names::Path(at) | Names::Opened(at) => {
                let path = read_path(thread, arguments[at])?;
                let base = at.checked_sub(1).map_or(libc::AT_FDCWD, |before| arguments[before] as i32);
                plain(&if path.is_absolute() { path } else { of_descriptor(thread, base)?.join(path) })
            }
        };
        let empties = !matches!(names, Names::Opened(at) if arguments[at + 1] as i32 & libc::O_TRUNC == 0);
        let is_by_name = matches!(names, Names::Path(_) | Names::Opened(_));
        path.is_absolute().then_some(Self { path, operation, is_by_name, empties })
    }

    /// The change that the call will make. `None` if it only opens a file, or will fail. This asks the file system.
    pub(crate) fn change(&self) -> Option<Operation> {
        if !self.is_by_name {
            // The kernel adds this to the path of a file that has no name any more.
            return (!self.path.as_os_str().as_encoded_bytes().ends_with(b" (deleted)"))
                .then_some(self.operation);
        }
        match (self.operation, self.path.symlink_metadata().is_ok()) {
            (Operation::Remove, _)
                if fs::read_dir(&self.path).is_ok_and(|mut entries| entries.next().is_some()) =>
            {
                None
            }
            (Operation::Create, true) => self.empties.then_some(Operation::Truncate),
            (Operation::Create | Operation::MakeDirectory, exists) => (!exists).then_some(self.operation),
            (_, exists) => exists.then_some(self.operation),
        }
    }
}

fn of_descriptor(thread: i32, descriptor: i32) -> Option<PathBuf> {
    let link = match descriptor {
        libc::AT_FDCWD => format!("/proc/{thread}/cwd"),
        _ => format!("/proc/{thread}/fd/{descriptor}"),
    };
    fs::read_link(link).ok()
}

fn read_path(thread: i32, address: u64) -> Option<PathBuf> {
    let mut bytes = vec![0; libc::PATH_MAX as usize];
    // The read is short where the mapping ends.
    let length = File::open(format!("/proc/{thread}/mem")).ok()?.read_at(&mut bytes, address).ok()?;
    bytes.truncate(bytes[..length].iter().position(|byte| *byte == 0)?);
    Some(OsString::from_vec(bytes).into())
}

/// The path without `.` and `..`.
fn plain(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir {
            plain.pop();
        } else {
            plain.push(part);
        }
    }
    plain
}

/// The file of a line of `/proc/<pid>/maps`, if the address lies in it.
fn mapped(line: &str, address: u64) -> Option<PathBuf> {
    let (range, rest) = line.split_once(' ')?;
    let (first, end) = range.split_once('-')?;
    let number = |text| u64::from_str_radix(text, 16).ok();
    let inside = (number(first)?..number(end)?).contains(&address);
    inside.then(|| rest.find('/').map(|at| rest[at..].into())).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_of_a_mapping_is_found_by_any_address_in_it() {
        let line = "7f0000001000-7f0000003000 rw-s 00000000 08:01 1234        /data/a b";
        assert_eq!(mapped(line, 0x7f00_0000_1000), Some("/data/a b".into()));
        assert_eq!(mapped(line, 0x7f00_0000_2fff), Some("/data/a b".into()));
        assert_eq!(mapped(line, 0x7f00_0000_3000), None);
        assert_eq!(mapped("7f0000001000-7f0000003000 rw-p 00000000 00:00 0 ", 0x7f00_0000_1000), None);
    }
}
