//! The functions of a native program, and the instructions in them at which a thread can be stalled.
//!
//! Invariant: a site is the first byte of an instruction, because a breakpoint anywhere else would change what the program does.
//! All addresses are those of the file. Deliberately not read: debug information in other files.

mod decode;
mod go_table;
mod inlined;
mod libraries;
mod loader;
mod names;

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use object::read::elf::ElfFile64;
use object::{Architecture, Endianness, Object, ObjectSegment, ObjectSymbol, SymbolKind};

use decode::Text;
pub(crate) use libraries::{FileRole, role_of};
pub(crate) use loader::LoaderHook;

/// The debug information of a program with more code of its own is not read. The fault would have to wait for a look-up of each site.
const RESOLVED_BYTES_MAX: u64 = 1 << 20;
const SUGGESTIONS: usize = 3;
const DIRECT_CALL_BYTES: u64 = 5;

/// A native program or library with names for its functions.
#[derive(Debug)]
pub struct Program {
    /// The address of the first byte of its file.
    base: u64,
    text: Text,
    /// Whether its functions are those of Go's table, which has nothing but code.
    has_go_table: bool,
    /// Sorted by name.
    functions: Vec<Function>,
}

/// All copies of one function, such as its closures and the instances of a generic one.
#[derive(Debug)]
pub struct Function {
    name: String,
    /// Empty if it was inlined everywhere.
    bodies: Vec<Body>,
    /// Its sites by the debug information. Without that, the bodies are decoded when they are needed.
    resolved: Option<Vec<Site>>,
}

/// The code of one symbol.
#[derive(Clone, Debug)]
struct Body {
    range: Range<u64>,
    kind: names::BodyKind,
}

/// The entry of a function, a call, or an atomic operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Site {
    pub(crate) address: u64,
    /// Such as "kv.c:57".
    pub(crate) line: Option<String>,
    /// The function into which that of the site was inlined there.
    inlined_into: Option<String>,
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

type Bodies = BTreeMap<String, Vec<Body>>;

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
        let file = elf(bytes).ok_or(NoFunctions::OtherProcessor)?;
        let text = Text::of(&file);
        let mut bodies = bodies_of_symbols(file.symbols());
        let mut has_go_table = false;
        if bodies.is_empty() {
            bodies = go_table::bodies(&file, &text);
            has_go_table = !bodies.is_empty();
        }
        if bodies.is_empty() {
            bodies = bodies_of_symbols(file.dynamic_symbols());
        }
        let own = bodies.iter().filter(|(name, _)| names::is_own(name));
        let own = Vec::from_iter(own.flat_map(|(name, all)| all.iter().map(move |body| (name, &body.range))));
        let own_bytes: u64 = own.iter().map(|(_, body)| body.end - body.start).fold(0, u64::saturating_add);
        if own_bytes == 0 {
            return Err(NoFunctions::Stripped);
        }
        let resolved = (own_bytes <= RESOLVED_BYTES_MAX).then(|| inlined::sites(&file, &text, &own));
        let mut resolved = resolved.flatten().unwrap_or_default();
        for name in resolved.keys() {
            bodies.entry(name.clone()).or_default();
        }
        let function = |(name, bodies)| Function { resolved: resolved.remove(&name), name, bodies };
        Ok(Self {
            base: base_of(&file),
            has_go_table,
            functions: bodies.into_iter().map(function).collect(),
            text,
        })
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

    /// The sites of a line of the source, such as `kv.c:57`.
    pub(crate) fn sites_at_line(&self, line: &str) -> Vec<Site> {
        let all = self.functions.iter().flat_map(|function| function.resolved.iter().flatten());
        all.filter(|site| site.line.as_deref() == Some(line)).cloned().collect()
    }

    pub(crate) fn sites(&self, function: &Function) -> Vec<Site> {
        function.resolved.clone().unwrap_or_else(|| {
            let addresses = function.bodies.iter().flat_map(|body| self.text.sites(&body.range));
            addresses.map(|address| Site { address, line: None, inlined_into: None }).collect()
        })
    }

    /// The sites of the store's own functions that this one calls directly.
    pub(crate) fn sites_of_callees(&self, function: &Function) -> Vec<Site> {
        let calls = self
            .sites(function)
            .into_iter()
            .map(|site| site.address..site.address.saturating_add(DIRECT_CALL_BYTES));
        let targets = Vec::from_iter(calls.flat_map(|call| self.text.callees(&call)));
        let sites_of = |other: &Function| match other
            .bodies
            .iter()
            .any(|body| targets.contains(&body.range.start))
        {
            true => self.sites(other),
            false => {
                let resolved = other.resolved.iter().flatten();
                resolved.filter(|site| site.inlined_into.as_ref() == Some(&function.name)).cloned().collect()
            }
        };
        self.own_functions().filter(|other| other.name != function.name).flat_map(sites_of).collect()
    }

    /// The sites at which a thread is first seen in a function. An inlined copy has no entry, so any of its sites may be the first.
    pub(crate) fn entries(&self, function: &Function) -> Vec<u64> {
        // The body of an async function of Rust is a closure, and the function around it is often gone.
        let kind = function.bodies.iter().map(|body| body.kind).min();
        let entered = function.bodies.iter().filter(|body| Some(body.kind) == kind);
        let is_code = |body: &&Body| {
            self.has_go_table || self.text.sites(&body.range).first() == Some(&body.range.start)
        };
        let sites = function.resolved.iter().flatten().map(|site| site.address);
        let inlined =
            sites.filter(|address| function.bodies.iter().all(|body| !body.range.contains(address)));
        entered.filter(is_code).map(|body| body.range.start).chain(inlined).collect()
    }

    /// The address at which its file begins, if the loader does not move it.
    pub(crate) fn base(&self) -> u64 {
        self.base
    }

    pub(crate) fn byte_at(&self, address: u64) -> Option<u8> {
        self.text.bytes(&(address..address.checked_add(1)?))?.first().copied()
    }
}

impl Function {
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Its package, module or source file, if that is known, and its name within that.
    pub(crate) fn group_and_name(&self) -> (Option<&str>, &str) {
        let line = || self.resolved.iter().flatten().find_map(|site| site.line.as_deref());
        match names::split_package(&self.name) {
            Some((package, name)) => (Some(package), name),
            None => (line().and_then(|line| Some(line.rsplit_once(':')?.0)), &self.name),
        }
    }
}

/// The names in these programs that are most like this one.
pub(crate) fn closest<'a>(programs: impl Iterator<Item = &'a Program>, name: &str) -> Vec<&'a str> {
    let mut all = Vec::from_iter(programs.flat_map(Program::own_functions).map(Function::name));
    all.sort_unstable();
    all.dedup();
    all.sort_by_cached_key(|full| names::distance(full, name));
    all.truncate(SUGGESTIONS);
    all
}

/// Whether a place is meant as a line of the source.
pub(crate) fn is_line(place: &str) -> bool {
    place.rsplit_once(':').is_some_and(|(_, number)| number.parse::<u32>().is_ok())
}

fn elf(bytes: &[u8]) -> Option<ElfFile64<'_, Endianness>> {
    ElfFile64::parse(bytes).ok().filter(|file| file.architecture() == Architecture::X86_64)
}

fn base_of(file: &ElfFile64<'_, Endianness>) -> u64 {
    file.segments().next().map_or(0, |first| first.address().wrapping_sub(first.file_range().0))
}

fn add_body(bodies: &mut Bodies, symbol: &str, range: Range<u64>) {
    bodies.entry(names::of_symbol(symbol)).or_default().push(Body { range, kind: names::body_kind(symbol) });
}

fn bodies_of_symbols<'a>(symbols: impl Iterator<Item = impl ObjectSymbol<'a>>) -> Bodies {
    let mut bodies = Bodies::new();
    for symbol in
        symbols.filter(|one| one.kind() == SymbolKind::Text && one.is_definition() && one.size() > 0)
    {
        if let (Ok(name), Some(end)) = (symbol.name(), symbol.address().checked_add(symbol.size())) {
            add_body(&mut bodies, name, symbol.address()..end);
        }
    }
    bodies
}

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    use super::*;

    #[test]
    fn a_function_is_found_by_the_end_of_its_name_and_a_misspelled_one_gets_suggestions() {
        let mut program = Program::read(Path::new("/proc/self/exe")).unwrap();
        // Edit distances to all functions of this program would take seconds.
        program.functions.retain(|function| function.name().starts_with("cluster::code"));
        let found: Vec<&Function> = program.named("code::Program::read").collect();
        assert_eq!(Vec::from_iter(found.iter().map(|one| one.name())), ["cluster::code::Program::read"]);
        assert!(program.sites(found[0]).len() > 3);
        assert_eq!(program.named("gram::read").count(), 0);
        assert_eq!(closest([&program].into_iter(), "Program::raed")[0], "cluster::code::Program::read");
        assert_eq!(program.entries(found[0]).len(), 1);
        assert_eq!(found[0].group_and_name(), (Some("cluster::code"), "Program::read"));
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
