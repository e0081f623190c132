//! The code of one running process, and the breakpoints in it.
//!
//! Invariant: only a process that our tracer follows is changed, because any other would die of a breakpoint. A byte is replaced only
//! if it is that of the program's file.

use std::collections::HashMap;
use std::fs::{self, File};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::PathBuf;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use crate::code::{NoFunctions, Program};

/// `int3`.
const BREAKPOINT: u8 = 0xcc;
/// The commands with which raftcheck is a store. With any other, it is a helper of the harness inside a node.
const OWN_STORES: [&[u8]; 2] = [b"node", b"design-node"];

/// The device and the inode of a program.
pub(super) type FileId = (u64, u64);

#[derive(Debug)]
pub(super) struct Image {
    pub(super) file: FileId,
    pub(super) program: Arc<Program>,
    /// It stays with this program, and does not follow the process through an exec.
    memory: File,
    /// What the loader has added to the addresses of the file.
    bias: u64,
}

/// Why a process gets no breakpoints.
#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum NoImage {
    /// It has exited, is in the middle of an exec, or belongs to the harness.
    #[error("no program of the node is running")]
    Absent,
    #[error("`{0}` {1}")]
    Unnamed(String, NoFunctions),
    #[error("raftcheck does not trace `{0}`. It needs ptrace, and makes way for debuggers and sanitizers")]
    Untraced(String),
    #[error("the code of `{0}` cannot be changed: {1}")]
    Closed(String, String),
}

/// The process of a thread, and its tracer.
pub(super) fn owners(thread: i32) -> Option<(i32, i32)> {
    let status = fs::read(format!("/proc/{thread}/status")).ok()?;
    let status = String::from_utf8_lossy(&status);
    let field = |name: &str| status.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
    field("Tgid:").zip(field("TracerPid:"))
}

impl Image {
    pub(super) fn of(thread: i32, tracer: Option<i32>) -> Result<Self, NoImage> {
        let (file, entry) =
            loaded(thread).filter(|(file, _)| !is_helper(thread, *file)).ok_or(NoImage::Absent)?;
        let path = PathBuf::from(format!("/proc/{thread}/exe"));
        let name =
            fs::read_link(&path).unwrap_or_default().file_name().unwrap_or_default().display().to_string();
        let program = read_once(file, &path).map_err(|why| NoImage::Unnamed(name.clone(), why))?;
        if Some(owners(thread).ok_or(NoImage::Absent)?.1) != tracer {
            return Err(NoImage::Untraced(name));
        }
        let memory = File::options().read(true).write(true).open(format!("/proc/{thread}/mem"));
        // After an exec in between, the memory may be that of another program.
        if loaded(thread) != Some((file, entry)) {
            return Err(NoImage::Absent);
        }
        let memory = memory.map_err(|error| NoImage::Closed(name, error.to_string()))?;
        Ok(Self { file, bias: entry.wrapping_sub(program.entry()), program, memory })
    }

    pub(super) fn is_alive(&self) -> bool {
        self.byte_at(self.program.entry()).is_some()
    }

    /// The address in the file of this address in the process.
    pub(super) fn in_file(&self, address: u64) -> u64 {
        address.wrapping_sub(self.bias)
    }

    /// Whether the breakpoint is new.
    pub(super) fn set_breakpoint(&self, address: u64) -> bool {
        let original = self.program.byte_at(address).filter(|byte| *byte != BREAKPOINT);
        original.is_some() && self.byte_at(address) == original && self.write(address, BREAKPOINT)
    }

    /// Whether it was there.
    pub(super) fn remove_breakpoint(&self, address: u64) -> bool {
        self.has_breakpoint(address)
            && self.program.byte_at(address).is_some_and(|byte| self.write(address, byte))
    }

    pub(super) fn has_breakpoint(&self, address: u64) -> bool {
        self.byte_at(address) == Some(BREAKPOINT)
    }

    fn byte_at(&self, address: u64) -> Option<u8> {
        let mut byte = [0];
        self.memory.read_exact_at(&mut byte, address.wrapping_add(self.bias)).ok().map(|()| byte[0])
    }

    /// Another thread sees either the old byte or the new one, so nothing has to be stopped for this.
    fn write(&self, address: u64, byte: u8) -> bool {
        self.memory.write_all_at(&[byte], address.wrapping_add(self.bias)).is_ok()
    }
}

fn file_id(path: &str) -> Option<FileId> {
    fs::metadata(path).ok().map(|file| (file.dev(), file.ino()))
}

/// The program of a thread, and the address of its first instruction.
fn loaded(thread: i32) -> Option<(FileId, u64)> {
    let vector = fs::read(format!("/proc/{thread}/auxv")).ok()?;
    let words: Vec<u64> = vector.as_chunks().0.iter().map(|word| u64::from_ne_bytes(*word)).collect();
    let entry = words.chunks_exact(2).find(|pair| pair[0] == libc::AT_ENTRY)?[1];
    Some((file_id(&format!("/proc/{thread}/exe"))?, entry))
}

fn is_helper(thread: i32, file: FileId) -> bool {
    let is_store = || {
        let line = fs::read(format!("/proc/{thread}/cmdline")).unwrap_or_default();
        line.split(|byte| *byte == 0).nth(1).is_some_and(|command| OWN_STORES.contains(&command))
    };
    file_id("/proc/self/exe") == Some(file) && !is_store()
}

/// All nodes of a run share what is known of a program.
fn read_once(file: FileId, path: &std::path::Path) -> Result<Arc<Program>, NoFunctions> {
    type Known = HashMap<FileId, Result<Arc<Program>, NoFunctions>>;
    static KNOWN: LazyLock<Mutex<Known>> = LazyLock::new(Mutex::default);
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(program) = known.get(&file) {
        return program.clone();
    }
    let program = Program::read(path).map(Arc::new);
    // A process that has exited or loaded another program meanwhile says nothing about this file.
    if file_id(&path.to_string_lossy()) != Some(file) {
        return Err(NoFunctions::Unreadable("its process has ended".to_owned()));
    }
    known.entry(file).or_insert(program).clone()
}
