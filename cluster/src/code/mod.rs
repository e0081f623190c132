//! The functions of a native program, and the instructions in them at which a thread can be stalled.
//!
//! Invariant: a site is the first byte of an instruction, because a breakpoint anywhere else would change what the program does.
//! All addresses are those of the file. Deliberately not read: shared libraries, and debug information in other files.

mod decode;
mod go_table;
mod inlined;
mod names;

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use object::read::elf::ElfFile64;
use object::{Architecture, Endianness, Object, ObjectSection, ObjectSymbol, SectionKind, SymbolKind};

use decode::Text;

/// The debug information of a program with more code of its own is not read. The fault would have to wait for a look-up of each site.
const RESOLVED_BYTES_MAX: u64 = 1 << 20;
const SUGGESTIONS: usize = 3;

/// A native program with names for its functions.
#[derive(Debug)]
pub struct Program {
    entry: u64,
    text: Text,
    /// Sorted by name.
    functions: Vec<Function>,
}

/// All copies of one function, such as its closures and the instances of a generic one.
#[derive(Debug)]
pub struct Function {
    name: String,
    code: Code,
}

#[derive(Debug)]
enum Code {
    /// They are decoded when they are needed.
    Bodies(Vec<Range<u64>>),
    Sites(Vec<Site>),
}

/// The entry of a function, a call, or an atomic operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Site {
    pub(crate) address: u64,
    /// Such as "kv.c:57".
    pub(crate) line: Option<String>,
}

/// Why the functions of a program are not known. Each text goes on after the name of the program.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum NoFunctions {
    #[error("cannot be read: {0}")]
    Unreadable(String),
    #[error("is an interpreter or a script, so the functions of the store are not in it")]
    Interpreted,
    #[error("is no program for x86-64, or is damaged")]
    OtherProcessor,
    #[error(
        "has no names of functions. Build it without `strip`, `-s` or `strip = true`. A program in Go needs only Go 1.18 or later"
    )]
    Stripped,
}

type Bodies = BTreeMap<String, Vec<Range<u64>>>;

impl Program {
    /// Reads a program. The path may be a link such as `/proc/PID/exe`.
    pub fn read(path: &Path) -> Result<Self, NoFunctions> {
        let target = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        if target.file_name().is_some_and(|name| names::is_interpreter(&name.to_string_lossy())) {
            return Err(NoFunctions::Interpreted);
        }
        let unreadable = |error: std::io::Error| NoFunctions::Unreadable(error.to_string());
        if !path.metadata().map_err(unreadable)?.is_file() {
            return Err(NoFunctions::Unreadable("it is no regular file".to_owned()));
        }
        Self::parse(&std::fs::read(path).map_err(unreadable)?)
    }

    fn parse(bytes: &[u8]) -> Result<Self, NoFunctions> {
        if bytes.starts_with(b"#!") {
            return Err(NoFunctions::Interpreted);
        }
        let file = ElfFile64::<Endianness>::parse(bytes).ok();
        let file = file.filter(|file| file.architecture() == Architecture::X86_64);
        let file = file.ok_or(NoFunctions::OtherProcessor)?;
        let sections = file.sections().filter(|section| section.kind() == SectionKind::Text);
        let text =
            Text::new(sections.filter_map(|one| Some((one.address(), one.data().ok()?.to_vec()))).collect());
        let mut bodies = bodies_of_symbols(file.symbols());
        if bodies.is_empty() {
            bodies = go_table::bodies(&file, &text);
        }
        if bodies.is_empty() {
            bodies = bodies_of_symbols(file.dynamic_symbols());
        }
        let own = || bodies.iter().filter(|(name, _)| names::is_own(name));
        let own_bytes: u64 = own().flat_map(|(_, all)| all).map(|body| body.end - body.start).sum();
        if own_bytes == 0 {
            return Err(NoFunctions::Stripped);
        }
        let resolved =
            (own_bytes <= RESOLVED_BYTES_MAX).then(|| inlined::sites(&file, &text, own())).flatten();
        let mut code = BTreeMap::from_iter(bodies.into_iter().map(|(name, all)| (name, Code::Bodies(all))));
        code.extend(resolved.into_iter().flatten().map(|(name, sites)| (name, Code::Sites(sites))));
        let functions = code.into_iter().map(|(name, code)| Function { name, code }).collect();
        Ok(Self { entry: file.entry(), text, functions })
    }

    /// The functions of the store itself, without those of its runtime and of common libraries.
    pub fn own_functions(&self) -> impl Iterator<Item = &Function> {
        self.functions.iter().filter(|function| names::is_own(&function.name))
    }

    /// The functions of this name. It may lack the beginning of the package or the module.
    pub(crate) fn named<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Function> {
        let has_exact = self.functions.iter().any(|function| function.name == name);
        let fits = move |full: &str| full == name || (!has_exact && names::ends_with(full, name));
        self.functions.iter().filter(move |function| fits(&function.name))
    }

    /// The names that are most like this one.
    pub(crate) fn closest(&self, name: &str) -> Vec<&str> {
        let mut all = Vec::from_iter(self.own_functions().map(Function::name));
        all.sort_by_cached_key(|full| names::distance(full, name));
        all.truncate(SUGGESTIONS);
        all
    }

    pub(crate) fn sites(&self, function: &Function) -> Vec<Site> {
        match &function.code {
            Code::Sites(sites) => sites.clone(),
            Code::Bodies(bodies) => {
                let addresses = bodies.iter().flat_map(|body| self.text.sites(body));
                addresses.map(|address| Site { address, line: None }).collect()
            }
        }
    }

    /// The address of its first instruction. The kernel tells where that lies in a process.
    pub(crate) fn entry(&self) -> u64 {
        self.entry
    }

    pub(crate) fn byte_at(&self, address: u64) -> Option<u8> {
        self.text.bytes(&(address..address.checked_add(1)?))?.first().copied()
    }
}

impl Function {
    pub fn name(&self) -> &str {
        &self.name
    }
}

fn bodies_of_symbols<'a>(symbols: impl Iterator<Item = impl ObjectSymbol<'a>>) -> Bodies {
    let mut bodies = Bodies::new();
    for symbol in
        symbols.filter(|one| one.kind() == SymbolKind::Text && one.is_definition() && one.size() > 0)
    {
        if let (Ok(name), Some(end)) = (symbol.name(), symbol.address().checked_add(symbol.size())) {
            bodies.entry(names::of_symbol(name)).or_default().push(symbol.address()..end);
        }
    }
    bodies
}

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    use super::*;

    #[test]
    fn a_function_is_found_by_the_end_of_its_name_and_a_misspelled_one_gets_suggestions() {
        let program = Program::read(Path::new("/proc/self/exe")).unwrap();
        let found: Vec<&Function> = program.named("code::Program::read").collect();
        assert_eq!(Vec::from_iter(found.iter().map(|one| one.name())), ["cluster::code::Program::read"]);
        assert!(program.sites(found[0]).len() > 3);
        assert_eq!(program.named("gram::read").count(), 0);
        assert_eq!(program.closest("Program::raed")[0], "cluster::code::Program::read");
    }

    #[test]
    fn a_file_without_functions_gets_its_reason() {
        assert_eq!(Program::read(Path::new("/bin/sh")).unwrap_err(), NoFunctions::Interpreted);
        assert!(matches!(Program::read(Path::new("/dev/zero")), Err(NoFunctions::Unreadable(_))));
        assert_eq!(Program::parse(b"#!/bin/sh\n").unwrap_err(), NoFunctions::Interpreted);
        let whole = std::fs::read("/proc/self/exe").unwrap();
        for length in [0, 3, 64, 4096, whole.len() / 2] {
            assert!(Program::parse(&whole[..length]).is_err(), "{length}");
        }
    }
}
