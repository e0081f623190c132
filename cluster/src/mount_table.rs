//! The mounts of a process.
//!
//! Reference: `/proc/PID/mountinfo` in proc(5).

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The mounts in the kernel's order, in which a later one covers an earlier one.
#[derive(Debug)]
pub(crate) struct MountTable(Vec<Mount>);

#[derive(Debug)]
pub(crate) struct Mount {
    pub(crate) device: Vec<u8>,
    /// The directory of the device that is mounted.
    pub(crate) source: PathBuf,
    pub(crate) point: PathBuf,
    /// The type of its file system.
    pub(crate) kind: Vec<u8>,
}

impl Mount {
    /// Whether this is a trigger of autofs, so that a look at it would mount something.
    pub(crate) fn is_trigger(&self) -> bool {
        self.kind == b"autofs"
    }
}

impl MountTable {
    /// `process` is a folder of `/proc`, such as `thread-self`.
    pub(crate) fn read(process: impl std::fmt::Display) -> io::Result<Self> {
        Ok(Self::parse(&fs::read(format!("/proc/{process}/mountinfo"))?))
    }

    pub(crate) fn parse(table: &[u8]) -> Self {
        let mount = |line: &[u8]| {
            let mut fields = line.split(|byte| *byte == b' ').skip(2);
            Some(Mount {
                device: fields.next()?.to_owned(),
                source: unescaped(fields.next()?),
                point: unescaped(fields.next()?),
                kind: fields.skip_while(|field| *field != b"-").nth(1).unwrap_or_default().to_owned(),
            })
        };
        Self(table.split(|byte| *byte == b'\n').filter_map(mount).collect())
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Mount> {
        self.0.iter()
    }

    /// The mount on which this path lies.
    pub(crate) fn holder(&self, path: &Path) -> Option<&Mount> {
        self.iter()
            .filter(|mount| path.starts_with(&mount.point))
            .max_by_key(|mount| mount.point.as_os_str().len())
    }

    /// The mounts strictly below this path.
    pub(crate) fn below(&self, path: &Path) -> impl Iterator<Item = &Mount> {
        self.iter().filter(move |mount| mount.point.starts_with(path) && mount.point != path)
    }
}

/// The kernel writes white space and the backslash as three octal digits, such as `\040`.
fn unescaped(field: &[u8]) -> PathBuf {
    let mut pieces = field.split(|byte| *byte == b'\\');
    let mut bytes = pieces.next().unwrap_or_default().to_vec();
    for piece in pieces {
        let (digits, rest) = piece.split_at(piece.len().min(3));
        bytes.extend(str::from_utf8(digits).ok().and_then(|digits| u8::from_str_radix(digits, 8).ok()));
        bytes.extend(rest);
    }
    OsString::from_vec(bytes).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_lies_on_the_last_of_its_deepest_mounts() {
        let table = MountTable::parse(
            b"1 0 8:1 / / rw - ext4 /dev/sda1 rw\n\
              2 1 0:40 / /net rw shared:3 - autofs systemd-1 rw\n\
              3 1 0:41 / /my\\040disk rw - autofs systemd-1 rw\n\
              4 3 8:2 / /my\\040disk rw - ext4 /dev/sda2 rw\n",
        );
        let is_trigger = |path: &str| table.holder(path.as_ref()).unwrap().is_trigger();
        assert_eq!(["/net/a", "/network", "/my disk/a"].map(is_trigger), [true, false, false]);
        assert_eq!(["/", "/net"].map(|path| table.below(path.as_ref()).count()), [3, 0]);
    }
}
