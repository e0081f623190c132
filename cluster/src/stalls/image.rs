//! One program or library in a running process, and the breakpoints in it.
//!
//! Invariant: a byte is replaced only if it is that of the file.

use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use crate::code::Program;

/// `int3`.
const BREAKPOINT: u8 = 0xcc;

/// The inode, the length and the time of modification of a file. Its device differs from layer to layer.
pub(super) type FileId = (u64, u64, i64);

/// The memory of a process. It stays with one program, and does not follow the process through an exec.
#[derive(Debug)]
pub(super) struct Memory(pub(super) File);

impl Memory {
    pub(super) fn byte_at(&self, address: u64) -> Option<u8> {
        let mut byte = [0];
        self.0.read_exact_at(&mut byte, address).ok().map(|()| byte[0])
    }

    /// Whether the breakpoint is new.
    pub(super) fn set_breakpoint(&self, address: u64, original: u8) -> bool {
        original != BREAKPOINT && self.byte_at(address) == Some(original) && self.write(address, BREAKPOINT)
    }

    /// Another thread sees either the old byte or the new one, so nothing has to be stopped for this.
    fn write(&self, address: u64, byte: u8) -> bool {
        self.0.write_all_at(&[byte], address).is_ok()
    }
}

/// A program or library that is loaded in a running process. The methods take addresses as the file gives
/// them, without the load bias.
#[derive(Debug)]
pub(super) struct Image {
    pub(super) file: FileId,
    /// The name of that file.
    pub(super) name: String,
    pub(super) program: Arc<Program>,
    pub(super) memory: Arc<Memory>,
    /// What the loader has added to the addresses of the file.
    pub(super) bias: u64,
    /// The executable memory of the file in the process.
    pub(super) code: Vec<Range<u64>>,
}

impl Image {
    /// The address in the file of this address in the process, if it is one of its code.
    pub(super) fn in_file(&self, address: u64) -> Option<u64> {
        self.code.iter().any(|range| range.contains(&address)).then(|| address.wrapping_sub(self.bias))
    }

    /// Whether the breakpoint is new.
    pub(super) fn set_breakpoint(&self, address: u64) -> bool {
        self.site(address).is_some_and(|(at, original)| self.memory.set_breakpoint(at, original))
    }

    /// Whether it was there.
    pub(super) fn remove_breakpoint(&self, address: u64) -> bool {
        self.has_breakpoint(address)
            && self.site(address).is_some_and(|(at, original)| self.memory.write(at, original))
    }

    pub(super) fn has_breakpoint(&self, address: u64) -> bool {
        self.site(address).is_some_and(|(at, _)| self.memory.byte_at(at) == Some(BREAKPOINT))
    }

    /// The address in the process, and the byte of the file.
    fn site(&self, address: u64) -> Option<(u64, u8)> {
        let at = address.wrapping_add(self.bias);
        // Only the executable memory of this file may be changed.
        self.in_file(at)?;
        let original = self.program.byte_at(address)?;
        Some((at, original))
    }
}
