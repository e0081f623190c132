//! Shows another text in place of a file of the host, in the calling thread's mount namespace.
//!
//! Invariant: the host's file is never written. The text lies in a tmpfs that has no other path, and goes with the namespace.

use std::ffi::CString;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use nix::errno::Errno;
use nix::fcntl::{OFlag, open};
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sys::stat::{Mode, fchmod};

/// A text, and the file that it is to cover.
#[derive(Debug)]
pub struct FileCover {
    target: CString,
    text: Vec<u8>,
    staging: CString,
    staged: CString,
}

impl FileCover {
    /// `staging` is a directory that nobody needs during [`Self::mount`], which hides it for a moment.
    pub fn new(target: &str, text: impl Into<Vec<u8>>, staging: &Path) -> io::Result<Self> {
        Ok(Self {
            target: CString::new(target)?,
            text: text.into(),
            staging: CString::new(staging.as_os_str().as_bytes())?,
            staged: CString::new(staging.join("cover").as_os_str().as_bytes())?,
        })
    }

    /// Returns false if the host has no such file. Async-signal-safe.
    pub fn mount(&self) -> io::Result<bool> {
        let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV;
        mount(Some(c"tmpfs"), self.staging.as_c_str(), Some(c"tmpfs"), flags, Some(c"size=4m"))?;
        let bound = self.write_and_bind();
        umount2(self.staging.as_c_str(), MntFlags::MNT_DETACH)?;
        match bound {
            Ok(()) => Ok(true),
            Err(Errno::ENOENT) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    fn write_and_bind(&self) -> nix::Result<()> {
        let readable = Mode::from_bits_truncate(0o644);
        let file =
            open(self.staged.as_c_str(), OFlag::O_WRONLY | OFlag::O_CREAT | OFlag::O_CLOEXEC, readable)?;
        // The umask must not hide it from a node that changes its user.
        fchmod(&file, readable)?;
        let mut rest = self.text.as_slice();
        while !rest.is_empty() {
            rest = &rest[nix::unistd::write(&file, rest)?..];
        }
        let staged = self.staged.as_c_str();
        let target = self.target.as_c_str();
        mount(Some(staged), target, None::<&str>, MsFlags::MS_BIND, None::<&str>)
    }
}
