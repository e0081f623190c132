//! Finds the code of the store in a running process: its program, and its own libraries.
//!
//! The loader maps libraries after the exec, and even the program if it is started as `ld.so PROGRAM`. A breakpoint in the loader tells
//! when to look again. Invariant: only a process that our tracer follows is changed, because any other would die of a breakpoint.

use std::collections::{BTreeMap, HashMap};
use std::fs::{self, File};
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{Arc, LazyLock};

use parking_lot::Mutex;

use super::image::{FileId, Image, Memory};
use crate::code::{FileRole, LoaderHook, NoFunctions, Program, role_of};

/// The commands with which raftcheck is a store. With any other, it is a helper of the harness inside a node.
const OWN_STORES: [&[u8]; 2] = [b"node", b"design-node"];

#[derive(Debug)]
pub(super) struct Process {
    memory: Arc<Memory>,
    /// An address that has memory for as long as this program runs.
    anchor: u64,
    pub(super) images: Vec<Arc<Image>>,
    /// Why the functions of its program are not known, or only those that it exports.
    pub(super) obstacle: Option<NoImage>,
    /// The address of the breakpoint in the loader, and the one at which a thread goes on from there.
    hook: Option<(u64, u64)>,
}

/// Why a process gets no breakpoints.
#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum NoImage {
    /// The process has exited, is in the middle of an `exec`, or belongs to the harness.
    #[error("no program of the node is running")]
    Absent,
    #[error("`{0}` {1}")]
    Unnamed(String, NoFunctions),
    #[error("raftcheck does not trace `{0}`. It needs ptrace, and makes way for debuggers and sanitizers")]
    Untraced(String),
    #[error("the code of `{0}` cannot be changed: {1}")]
    Closed(String, String),
}

/// Where a file lies in a process.
struct Mapping {
    /// The address of its code, minus the offset of that code in the file.
    start: u64,
    code: Vec<Range<u64>>,
}

/// The process of a thread, and its tracer.
pub(super) fn owners(thread: i32) -> Option<(i32, i32)> {
    let status = fs::read(format!("/proc/{thread}/status")).ok()?;
    let status = String::from_utf8_lossy(&status);
    let field = |name: &str| status.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
    field("Tgid:").zip(field("TracerPid:"))
}

impl Process {
    pub(super) fn new(thread: i32, tracer: Option<i32>) -> Result<Self, NoImage> {
        let (file, anchor) = loaded(thread).ok_or(NoImage::Absent)?;
        if is_helper(thread, file) {
            return Err(NoImage::Absent);
        }
        let name = file_name(&program_path(thread));
        let (_, traced_by) = owners(thread).ok_or(NoImage::Absent)?;
        if Some(traced_by) != tracer {
            return Err(NoImage::Untraced(name));
        }
        let memory = File::options().read(true).write(true).open(format!("/proc/{thread}/mem"));
        // After an exec in between, the memory may be that of another program.
        if loaded(thread) != Some((file, anchor)) {
            return Err(NoImage::Absent);
        }
        let memory = Arc::new(Memory(memory.map_err(|error| NoImage::Closed(name, error.to_string()))?));
        let mut process = Self { memory, anchor, images: Vec::new(), obstacle: None, hook: None };
        process.look(thread);
        Ok(process)
    }

    pub(super) fn is_alive(&self) -> bool {
        self.memory.byte_at(self.anchor).is_some()
    }

    /// Whether breakpoints can reach all of the store's code in it.
    pub(super) fn has_known_functions(&self) -> bool {
        self.obstacle.is_none()
            && !self.images.is_empty()
            && self.images.iter().all(|image| !image.program.is_stripped())
    }

    /// Where a thread goes on, if this is the address of the breakpoint in the loader.
    pub(super) fn after_hook(&self, address: u64) -> Option<u64> {
        self.hook.filter(|(entry, _)| *entry == address).map(|(_, exit)| exit)
    }

    /// Brings its images up to date, and returns the new ones.
    pub(super) fn look(&mut self, thread: i32) -> Vec<Arc<Image>> {
        let (mappings, executed) = (mappings(thread), program_path(thread));
        let paths = Vec::from_iter(mappings.keys().map(String::as_str));
        let before = std::mem::take(&mut self.images);
        // The file of the program stays reachable after it was replaced. The name of any other then ends in "(deleted)".
        let reachable = |path: &str| match path == executed {
            true => format!("/proc/{thread}/exe"),
            false => format!("/proc/{thread}/root{path}"),
        };
        let mut programs = paths.iter().filter(|path| role_of(path, &paths) == FileRole::Program);
        let interpreter = programs.find(|path| is_interpreter(&reachable(path)));
        self.obstacle = interpreter.map(|path| NoImage::Unnamed(file_name(path), NoFunctions::Interpreted));
        // If the loader has started the interpreter, it has its breakpoint already, and each fork must recognise that.
        if interpreter.is_some_and(|path| **path == executed) {
            return Vec::new();
        }
        let mut new = Vec::new();
        for (path, Mapping { start, code }) in &mappings {
            let (role, name, reachable) = (role_of(path, &paths), file_name(path), reachable(path));
            if role == FileRole::Other {
                continue;
            }
            let Some(file) = file_id(&reachable) else { continue };
            if role == FileRole::Loader {
                self.set_hook(*start, &reachable);
            }
            if role == FileRole::Loader || interpreter.is_some() {
                continue;
            }
            match read_once(file, &reachable) {
                Ok(program) => {
                    if program.is_stripped() && role == FileRole::Program {
                        self.obstacle = Some(NoImage::Unnamed(name.clone(), NoFunctions::Stripped));
                    }
                    let bias = start.wrapping_sub(program.base());
                    let known = before
                        .iter()
                        .find(|image| (image.file, image.bias, &image.code) == (file, bias, code));
                    // An unchanged image keeps its `Arc`, because pending tasks recognise it by that pointer.
                    if let Some(image) = known {
                        self.images.push(Arc::clone(image));
                    } else {
                        let (memory, code) = (Arc::clone(&self.memory), code.clone());
                        let image = Arc::new(Image { file, name, program, memory, bias, code });
                        new.push(Arc::clone(&image));
                        self.images.push(image);
                    }
                }
                Err(why) if role == FileRole::Program => self.obstacle = Some(NoImage::Unnamed(name, why)),
                Err(_) => {}
            }
        }
        new
    }

    fn set_hook(&mut self, start: u64, loader: &str) {
        if self.hook.is_none()
            && let Some(LoaderHook { entry, first_byte, exit }) = LoaderHook::read(Path::new(loader))
        {
            // A forked process has inherited the breakpoint.
            self.memory.set_breakpoint(start.wrapping_add(entry), first_byte);
            self.hook = Some((start.wrapping_add(entry), start.wrapping_add(exit)));
        }
    }
}

/// The files with code in a process, by their paths.
fn mappings(thread: i32) -> BTreeMap<String, Mapping> {
    let maps = fs::read(format!("/proc/{thread}/maps")).unwrap_or_default();
    let mut files: BTreeMap<String, Mapping> = BTreeMap::new();
    for line in String::from_utf8_lossy(&maps).lines() {
        let Some((range, access, offset, path)) = fields(line) else { continue };
        // A write to a shared mapping would change the file.
        if access.ends_with("xp") {
            let first = Mapping { start: range.start.wrapping_sub(offset), code: Vec::new() };
            files.entry(path.to_owned()).or_insert(first).code.push(range);
        }
    }
    files
}

fn fields(line: &str) -> Option<(Range<u64>, &str, u64, &str)> {
    let number = |text| u64::from_str_radix(text, 16).ok();
    let mut fields = line.split(' ');
    let (start, end) = fields.next()?.split_once('-')?;
    let range = number(start)?..number(end)?;
    let access = fields.next()?;
    let offset = number(fields.next()?)?;
    // The path may contain spaces, so it is the whole rest of the line.
    let path = &line[line.find('/')?..];
    Some((range, access, offset, path))
}

fn program_path(thread: i32) -> String {
    fs::read_link(format!("/proc/{thread}/exe")).unwrap_or_default().to_string_lossy().into_owned()
}

fn file_name(path: &str) -> String {
    path.rsplit('/').next().unwrap_or(path).to_owned()
}

fn file_id(path: &str) -> Option<FileId> {
    fs::metadata(path).ok().map(|file| (file.ino(), file.len(), file.mtime()))
}

/// Whether this is the file of raftcheck itself.
pub(super) fn is_own_program(file: FileId) -> bool {
    file_id("/proc/self/exe") == Some(file)
}

/// The program of a thread, and the address of its first instruction.
fn loaded(thread: i32) -> Option<(FileId, u64)> {
    let vector = fs::read(format!("/proc/{thread}/auxv")).ok()?;
    let words: Vec<u64> = vector.as_chunks().0.iter().map(|word| u64::from_ne_bytes(*word)).collect();
    let entry = words.as_chunks::<2>().0.iter().find(|pair| pair[0] == libc::AT_ENTRY)?[1];
    Some((file_id(&format!("/proc/{thread}/exe"))?, entry))
}

fn is_helper(thread: i32, file: FileId) -> bool {
    let is_store = || {
        let line = fs::read(format!("/proc/{thread}/cmdline")).unwrap_or_default();
        line.split(|byte| *byte == 0).nth(1).is_some_and(|command| OWN_STORES.contains(&command))
    };
    is_own_program(file) && !is_store()
}

fn is_interpreter(path: &str) -> bool {
    file_id(path).is_some_and(|file| matches!(read_once(file, path), Err(NoFunctions::Interpreted)))
}

/// All nodes of a run share what is known of a program.
fn read_once(file: FileId, path: &str) -> Result<Arc<Program>, NoFunctions> {
    type Known = HashMap<FileId, Result<Arc<Program>, NoFunctions>>;
    static KNOWN: LazyLock<Mutex<Known>> = LazyLock::new(Mutex::default);
    let mut known = KNOWN.lock();
    if let Some(program) = known.get(&file) {
        return program.clone();
    }
    let program = Program::read(Path::new(path)).map(Arc::new);
    // A process that has exited or loaded another program meanwhile says nothing about this file.
    if file_id(path) != Some(file) {
        return Err(NoFunctions::Unreadable("its process has ended".to_owned()));
    }
    known.entry(file).or_insert(program).clone()
}
