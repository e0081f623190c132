//! The duties of a tracer that only looks on: it makes way for programs that need ptrace themselves.
//!
//! A process has one tracer at most. Debuggers trace their children, and a sanitizer traces its own process to find leaks. Both
//! are known by the symbols and libraries that their programs name, and a sanitizer also by `LD_PRELOAD`.
//!
//! Invariant: it allocates nothing and takes no lock.
//! Reference: elf(5).

use std::fs::File;
use std::os::unix::fs::FileExt;

use super::calls::open;
use super::follow::{Duties, Tracing};
use crate::bytes::contains;

/// In the dynamic string table, where each name has a zero byte before and after it.
const NAMES: [&[u8]; 5] = [b"\0ptrace\0", b"libasan.so", b"liblsan.so", b"__asan_init", b"__lsan_init"];
/// In the file names of the sanitizers that look for leaks, of GCC and of Clang.
const PRELOADED: [&[u8]; 6] =
    [b"libasan", b"liblsan", b"libhwasan", b"clang_rt.asan", b"clang_rt.lsan", b"clang_rt.hwasan"];
const PRELOAD: &[u8] = b"LD_PRELOAD=";
const CHUNK_BYTES: usize = 16 << 10;
/// More than the longest of the names, so that no chunk cuts one.
const OVERLAP_BYTES: usize = 16;

const SHT_STRTAB: u64 = 3;
const SHF_ALLOC: u64 = 2;

pub(super) struct ExitsOnly;

impl Duties for ExitsOnly {
    fn executed(&mut self, process: i32) -> Tracing {
        if open(format_args!("/proc/{process}/environ"))
            .is_some_and(|variables| preloads_sanitizer(&variables))
        {
            return Tracing::Release;
        }
        match open(format_args!("/proc/{process}/exe")).and_then(|program| needs_ptrace(&program)) {
            Some(true) => Tracing::Release,
            _ => Tracing::Keep,
        }
    }
}

/// `variables` is an environment, with a zero byte after each variable.
fn preloads_sanitizer(variables: &File) -> bool {
    let mut chunk = [0; CHUNK_BYTES];
    let mut at = 0;
    while let Ok(length @ 1..) = variables.read_at(&mut chunk, at) {
        // The next chunk begins with the variable that this one cuts.
        let whole = chunk[..length].iter().rposition(|byte| *byte == 0).map_or(length, |last| last + 1);
        let mut lists =
            chunk[..whole].split(|byte| *byte == 0).filter(|variable| variable.starts_with(PRELOAD));
        if lists.any(|list| PRELOADED.iter().any(|name| contains(list, name))) {
            return true;
        }
        at += whole as u64;
    }
    false
}

fn needs_ptrace(program: &File) -> Option<bool> {
    let (start, bytes) = dynamic_strings(program)?;
    let mut chunk = [0; CHUNK_BYTES];
    for at in (0..bytes).step_by(CHUNK_BYTES - OVERLAP_BYTES) {
        let chunk = &mut chunk[..(bytes - at).min(CHUNK_BYTES as u64) as usize];
        program.read_exact_at(chunk, start.checked_add(at)?).ok()?;
        if NAMES.iter().any(|name| contains(chunk, name)) {
            return Some(true);
        }
    }
    Some(false)
}

/// Where the dynamic string table of a 64-bit program lies, and its length. It is the only string table that is loaded.
fn dynamic_strings(program: &File) -> Option<(u64, u64)> {
    let block = |at: u64| {
        let mut block = [0; 64];
        program.read_exact_at(&mut block, at).ok().map(|()| block)
    };
    let header = block(0).filter(|header| header.starts_with(b"\x7fELF\x02"))?;
    let table = number(&header[0x28..0x30]);
    let count = number(&header[0x3c..0x3e]);
    let mut sections = (0..count).map_while(|index| block(table.checked_add(index * 64)?));
    let strings = sections
        .find(|section| number(&section[4..8]) == SHT_STRTAB && number(&section[8..16]) & SHF_ALLOC != 0)?;
    Some((number(&strings[24..32]), number(&strings[32..40])))
}

fn number(little_endian: &[u8]) -> u64 {
    little_endian.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A header, one section, and its strings.
    fn program(strings: &[u8]) -> File {
        let mut bytes = vec![0; 128];
        bytes[..5].copy_from_slice(b"\x7fELF\x02");
        (bytes[0x28], bytes[0x3c], bytes[64 + 4], bytes[64 + 8], bytes[64 + 24]) = (64, 1, 3, 2, 128);
        bytes[64 + 32..64 + 40].copy_from_slice(&(strings.len() as u64).to_le_bytes());
        let file = tempfile::tempfile().unwrap();
        file.write_all_at(&[&bytes, strings].concat(), 0).unwrap();
        file
    }

    #[test]
    fn a_preloaded_sanitizer_is_found_anywhere_in_the_environment() {
        let preloads = |variables: &[u8]| {
            let file = tempfile::tempfile().unwrap();
            file.write_all_at(variables, 0).unwrap();
            preloads_sanitizer(&file)
        };
        assert!(preloads(b"LD_PRELOAD=/lib/libm.so:/lib/libclang_rt.asan-x86_64.so\0"));
        assert!(preloads(&[&[b'x'; CHUNK_BYTES - 9][..], b"\0LD_PRELOAD=liblsan.so.0\0"].concat()));
        assert!(!preloads(b"LD_PRELOAD=libjemalloc.so\0OLD_PRELOAD=libasan.so\0"));
    }

    #[test]
    fn a_program_that_needs_ptrace_is_recognised() {
        assert_eq!(needs_ptrace(&program(b"\0read\0libasan.so.8\0")), Some(true));
        assert_eq!(needs_ptrace(&program(b"\0read\0no_ptraces\0")), Some(false));
        let across_chunks = [&[b'x'; CHUNK_BYTES - 3][..], b"\0ptrace\0"].concat();
        assert_eq!(needs_ptrace(&program(&across_chunks)), Some(true));
        for path in ["/bin/sh", "/proc/self/exe", "/proc/self/status"] {
            assert_ne!(needs_ptrace(&File::open(path).unwrap()), Some(true), "{path}");
        }
    }
}
