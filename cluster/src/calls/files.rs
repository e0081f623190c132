//! The system calls that change files: the filter for them, and what one of them does to which path.
//!
//! Deliberately not seen: stores into mapped memory, and io_uring.

use std::ffi::OsString;
use std::fs::{self, File};
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use super::listener::Call;
use super::view::{self, plain};
use crate::seccomp::{
    ANY_BIT, ARCHITECTURE, EQUAL, LOAD_ARCHITECTURE, LOAD_CALL, RETURN, argument, jump, op,
};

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
    Symlink,
}

/// How a call names its file.
#[derive(Clone, Copy)]
enum Names {
    /// This argument is a descriptor.
    Descriptor(usize),
    /// The first argument is an address in a mapping. Only a call that waits for the disk counts.
    Mapping,
    /// The argument at this position is a path. Unless it is the first argument, the one before it is the
    /// descriptor of the directory that the path is relative to.
    Path(usize),
    /// As `Path`, and the next argument has the flags of open(2).
    Opened(usize),
    /// As `Path(1)`, and the next argument points to the `open_how` of openat2(2).
    OpenedHow,
    /// The second argument is the path, and there is no directory.
    #[cfg_attr(not(target_arch = "x86_64"), expect(dead_code))]
    SecondPath,
    /// As `Path(1)`. If that names a descriptor, the new name in `Path(3)` counts.
    Linked,
    /// The control blocks of io_submit(2). Each has its own descriptor and operation.
    Submitted,
}

/// The bit by which `O_TMPFILE` differs from `O_DIRECTORY`.
const TMPFILE: i32 = libc::O_TMPFILE & !libc::O_DIRECTORY;
/// The name of a file that was opened with `O_TMPFILE`.
const UNNAMED: &str = "(unnamed)";
/// The kernel adds this to the path of a file without a name.
const DELETED: &[u8] = b" (deleted)";
/// How many control blocks of one `io_submit` are looked at.
const SUBMITTED_MAX: u64 = 1024;

/// The crate `libc` lacks this number for aarch64.
const SYS_SENDFILE: libc::c_long = if cfg!(target_arch = "x86_64") { 40 } else { 71 };

const CALLS: &[(libc::c_long, Operation, Names)] = &[
    (libc::SYS_write, Operation::Write, Names::Descriptor(0)),
    (libc::SYS_pwrite64, Operation::Write, Names::Descriptor(0)),
    (libc::SYS_writev, Operation::Write, Names::Descriptor(0)),
    (libc::SYS_pwritev, Operation::Write, Names::Descriptor(0)),
    (libc::SYS_pwritev2, Operation::Write, Names::Descriptor(0)),
    (SYS_SENDFILE, Operation::Write, Names::Descriptor(0)),
    (libc::SYS_splice, Operation::Write, Names::Descriptor(2)),
    (libc::SYS_copy_file_range, Operation::Write, Names::Descriptor(2)),
    (libc::SYS_io_submit, Operation::Write, Names::Submitted),
    (libc::SYS_fsync, Operation::Sync, Names::Descriptor(0)),
    (libc::SYS_fdatasync, Operation::Sync, Names::Descriptor(0)),
    (libc::SYS_syncfs, Operation::Sync, Names::Descriptor(0)),
    (libc::SYS_msync, Operation::Sync, Names::Mapping),
    (libc::SYS_ftruncate, Operation::Truncate, Names::Descriptor(0)),
    (libc::SYS_truncate, Operation::Truncate, Names::Path(0)),
    (libc::SYS_fallocate, Operation::Allocate, Names::Descriptor(0)),
    (libc::SYS_openat, Operation::Create, Names::Opened(1)),
    (libc::SYS_openat2, Operation::Create, Names::OpenedHow),
    (libc::SYS_symlinkat, Operation::Symlink, Names::Path(2)),
    (libc::SYS_mkdirat, Operation::MakeDirectory, Names::Path(1)),
    (libc::SYS_unlinkat, Operation::Remove, Names::Path(1)),
    (libc::SYS_renameat2, Operation::Rename, Names::Path(1)),
    (libc::SYS_linkat, Operation::Link, Names::Linked),
    (super::SYS_RENAMEAT, Operation::Rename, Names::Path(1)),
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
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_symlink, Operation::Symlink, Names::SecondPath),
];

/// The filter that hands these calls over. The first call allocates it.
pub(super) fn filter() -> &'static [libc::sock_filter] {
    const ABOVE: u16 = (libc::BPF_JMP | libc::BPF_JGT | libc::BPF_K) as u16;
    const ALLOW: libc::sock_filter = op(RETURN, libc::SECCOMP_RET_ALLOW);
    static FILTER: LazyLock<Vec<libc::sock_filter>> = LazyLock::new(|| {
        let only_if = |index: usize, test, value: i32| {
            vec![argument(index as u32), jump(test, value as u32, 1, 0), ALLOW]
        };
        let mut filter = vec![LOAD_ARCHITECTURE, jump(EQUAL, ARCHITECTURE, 1, 0), ALLOW, LOAD_CALL];
        for (call, operation, names) in CALLS {
            let test = match *names {
                Names::Descriptor(at) if *operation == Operation::Write => {
                    only_if(at, ABOVE, libc::STDERR_FILENO)
                }
                Names::Mapping => only_if(2, ANY_BIT, libc::MS_SYNC),
                Names::Opened(path) => only_if(path + 1, ANY_BIT, libc::O_CREAT | libc::O_TRUNC | TMPFILE),
                _ => Vec::new(),
            };
            filter.push(jump(EQUAL, *call as u32, 0, test.len() as u8 + 1));
            filter.extend(test.into_iter().chain([op(RETURN, libc::SECCOMP_RET_USER_NOTIF)]));
        }
        filter.push(ALLOW);
        filter
    });
    &FILTER
}

/// Whether this is one of these calls, and no write, which can also wait for a pipe, a socket or a device.
#[cfg(target_arch = "x86_64")]
pub(crate) fn is_on_files_only(number: libc::c_long) -> bool {
    let may_wait = |operation: &Operation, names: &Names| {
        *operation == Operation::Write && matches!(names, Names::Descriptor(_))
    };
    CALLS.iter().any(|(call, operation, names)| *call == number && !may_wait(operation, names))
}

/// What a call is about to do.
pub(crate) struct FileCall {
    /// As the calling thread sees it.
    pub(super) path: PathBuf,
    pub(super) thread: i32,
    pub(crate) operation: Operation,
    target: Target,
}

/// The file that a call needs in order to change anything.
#[derive(Clone, Copy)]
enum Target {
    /// The file is already open, or the call creates it without a name.
    Open,
    Existing,
    /// The call makes a new name.
    Absent,
    /// The call opens the file with these flags.
    Opened(i32),
}

impl FileCall {
    /// Empty if the call is about no file, or its process is gone. Only `io_submit` has several.
    pub(crate) fn all_of(call: &Call) -> Vec<Self> {
        let thread = call.thread();
        let arguments = call.arguments();
        match CALLS.iter().find(|(number, ..)| *number == call.number()) {
            Some((_, _, Names::Submitted)) => Self::submitted(thread, arguments[2], arguments[1]),
            Some((_, operation, names)) => Vec::from_iter(Self::new(thread, arguments, *operation, *names)),
            None => Vec::new(),
        }
    }

    fn new(thread: i32, arguments: [u64; 6], operation: Operation, names: Names) -> Option<Self> {
        let path_at = |at: usize| {
            let base = at.checked_sub(1).map_or(libc::AT_FDCWD, |before| arguments[before] as i32);
            absolute(thread, base, read_path(thread, arguments[at])?)
        };
        let by_name = match operation {
            Operation::Create => Target::Opened(libc::O_CREAT | libc::O_TRUNC),
            Operation::MakeDirectory | Operation::Symlink => Target::Absent,
            _ => Target::Existing,
        };
        let (path, target) = match names {
            Names::Descriptor(at) => (of_descriptor(thread, arguments[at] as i32)?, Target::Open),
            Names::Mapping => {
                let maps = fs::read_to_string(format!("/proc/{thread}/maps")).ok()?;
                (name_unnamed(maps.lines().find_map(|line| mapped(line, arguments[0]))?), Target::Open)
            }
            Names::Path(at) => (path_at(at)?, by_name),
            Names::SecondPath => {
                (absolute(thread, libc::AT_FDCWD, read_path(thread, arguments[1])?)?, by_name)
            }
            Names::Opened(at) => opened(path_at(at)?, arguments[at + 1] as i32)?,
            Names::OpenedHow => {
                let memory = memory(thread)?;
                let flags = u64::from_ne_bytes(read(&memory, arguments[2])?);
                let resolve = u64::from_ne_bytes(read(&memory, arguments[2].checked_add(16)?)?);
                let mut path = read_path(thread, arguments[1])?;
                if resolve & libc::RESOLVE_IN_ROOT != 0 {
                    path = plain(&path).iter().filter(|part| *part != "/").collect();
                }
                opened(absolute(thread, arguments[0] as i32, path)?, flags as i32)?
            }
            Names::Linked => {
                let old = read_path(thread, arguments[1])?;
                if old.as_os_str().is_empty() || old.starts_with("/proc") || old.starts_with("/dev/fd") {
                    (path_at(3)?, Target::Absent)
                } else {
                    (path_at(1)?, Target::Existing)
                }
            }
            Names::Submitted => return None,
        };
        path.is_absolute().then_some(Self { path, thread, operation, target })
    }

    /// The writes and syncs in an array of pointers to `struct iocb`.
    fn submitted(thread: i32, array: u64, count: u64) -> Vec<Self> {
        let Some(memory) = memory(thread) else { return Vec::new() };
        let one = |position: u64| {
            let block = u64::from_ne_bytes(read(&memory, array.checked_add(8 * position)?)?);
            // IOCB_CMD_PWRITE and PWRITEV; FSYNC and FDSYNC.
            let operation = match u16::from_ne_bytes(read(&memory, block.checked_add(16)?)?) {
                1 | 8 => Operation::Write,
                2 | 3 => Operation::Sync,
                _ => return None,
            };
            let path = of_descriptor(thread, i32::from_ne_bytes(read(&memory, block.checked_add(20)?)?))?;
            path.is_absolute().then_some(Self { path, thread, operation, target: Target::Open })
        };
        (0..count.min(SUBMITTED_MAX)).filter_map(one).collect()
    }

    /// The path of the call, with the symbolic links among its directories resolved. `None` if that is the
    /// same path.
    pub(super) fn resolved(&self) -> Option<PathBuf> {
        match self.target {
            Target::Open if self.operation != Operation::Create => None,
            _ => view::resolve_directories(self.thread, &self.path),
        }
    }

    /// The change that the call will make to the file, which the harness sees at `path`. `None` if it only opens the file, or will
    /// fail. This asks the file system.
    pub(crate) fn change(&self, path: &Path) -> Option<Operation> {
        let exists = || path.symlink_metadata().is_ok();
        let has_entries = || fs::read_dir(path).is_ok_and(|mut entries| entries.next().is_some());
        let changes = match self.target {
            Target::Open => !path.as_os_str().as_encoded_bytes().ends_with(DELETED),
            Target::Existing if self.operation == Operation::Remove => exists() && !has_entries(),
            Target::Existing => exists(),
            Target::Absent => !exists(),
            Target::Opened(flags) if exists() => {
                return (flags & libc::O_TRUNC != 0).then_some(Operation::Truncate);
            }
            Target::Opened(flags) => flags & libc::O_CREAT != 0,
        };
        changes.then_some(self.operation)
    }
}

/// The file that an `open` with these flags may create or truncate. `None` if it can do neither.
fn opened(path: PathBuf, flags: i32) -> Option<(PathBuf, Target)> {
    if flags & TMPFILE != 0 {
        return Some((path.join(UNNAMED), Target::Open));
    }
    (flags & (libc::O_CREAT | libc::O_TRUNC) != 0).then_some((path, Target::Opened(flags)))
}

/// A path that begins in the directory of this descriptor, unless it is absolute.
pub(super) fn absolute(thread: i32, directory: i32, path: PathBuf) -> Option<PathBuf> {
    Some(plain(&if path.is_absolute() { path } else { of_descriptor(thread, directory)?.join(path) }))
}

pub(super) fn of_descriptor(thread: i32, descriptor: i32) -> Option<PathBuf> {
    let link = match descriptor {
        libc::AT_FDCWD => format!("/proc/{thread}/cwd"),
        _ => format!("/proc/{thread}/fd/{descriptor}"),
    };
    fs::read_link(link).ok().map(name_unnamed)
}

/// The kernel calls a file of `O_TMPFILE` `#INODE (deleted)`, or `/ (deleted)` on FUSE, even after it is linked.
fn name_unnamed(path: PathBuf) -> PathBuf {
    let name = path.file_name().and_then(|name| name.as_encoded_bytes().strip_suffix(DELETED));
    match name {
        Some([]) => path.with_file_name(UNNAMED),
        Some([b'#', inode @ ..]) if inode.iter().all(u8::is_ascii_digit) => path.with_file_name(UNNAMED),
        _ => path,
    }
}

pub(super) fn memory(thread: i32) -> Option<File> {
    File::open(format!("/proc/{thread}/mem")).ok()
}

pub(super) fn read<const LENGTH: usize>(memory: &File, address: u64) -> Option<[u8; LENGTH]> {
    let mut bytes = [0; LENGTH];
    memory.read_exact_at(&mut bytes, address).ok()?;
    Some(bytes)
}

pub(super) fn read_path(thread: i32, address: u64) -> Option<PathBuf> {
    let mut bytes = vec![0; libc::PATH_MAX as usize];
    // The read is short where the mapping ends.
    let length = memory(thread)?.read_at(&mut bytes, address).ok()?;
    bytes.truncate(bytes[..length].iter().position(|byte| *byte == 0)?);
    Some(OsString::from_vec(bytes).into())
}

/// The file of a line of `/proc/<pid>/maps`, if the address lies in it.
fn mapped(line: &str, address: u64) -> Option<PathBuf> {
    let (range, rest) = line.split_once(' ')?;
    let (first, end) = range.split_once('-')?;
    let number = |text| u64::from_str_radix(text, 16).ok();
    let inside = (number(first)?..number(end)?).contains(&address);
    if inside { rest.find('/').map(|at| rest[at..].into()) } else { None }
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
