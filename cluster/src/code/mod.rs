//! The functions of a native program, and the instructions in them at which a thread can be stalled.
//!
//! `symbols` lists the code of a file, and `names` gives each piece a name that survives a rebuild. `origin` decides which pieces
//! are the store's own. `decode` finds the *sites* in them, the instructions that can take a breakpoint, and rates each by the locks
//! and writes that `operations` sees next to it. With debug information, `inlined` moves each site to the function of its source.
//!
//! Invariant: a site is the first byte of an instruction, because a breakpoint anywhere else would change what the program does.
//! All addresses are those of the file. Deliberately not read: debug information in other files.

mod decode;
mod go_table;
mod inlined;
mod interpreters;
mod libraries;
mod loader;
mod names;
mod operations;
mod origin;
mod rust_names;
mod symbols;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

use object::read::elf::ElfFile64;
use object::{Architecture, Endianness, Object, ObjectSection, SectionKind};

use decode::Text;
pub use inlined::MissingNames;
use inlined::{DebugInfo, Resolved};
pub(crate) use libraries::{FileRole, role_of};
pub(crate) use loader::LoaderHook;
use operations::Operations;
use origin::{Origin, Origins};
use symbols::Symbol;

/// The debug information of a program with more code of its own is not read. The fault would have to wait for a look-up of each site.
const RESOLVED_BYTES_MAX: u64 = 1 << 20;
/// The store's functions are looked for in the generic code that it takes from libraries, if that is no larger than this.
const GENERIC_BYTES_MAX: u64 = 4 << 20;
const SUGGESTIONS: usize = 3;

/// A native program or library with names for its functions.
#[derive(Debug)]
pub struct Program {
    /// The difference between the addresses of its code and their offsets in the file.
    base: u64,
    text: Text,
    operations: Operations,
    /// Whether it is stripped, so that only the functions that it exports are known.
    is_stripped: bool,
    has_split_debug_info: bool,
    /// Sorted by name.
    functions: Vec<Function>,
}

/// All copies of one function, such as its closures and the instances of a generic one.
#[derive(Debug)]
pub struct Function {
    name: String,
    origin: Origin,
    /// Empty if it was inlined everywhere.
    bodies: Vec<Body>,
    /// The function's sites according to the debug information. If that gives none, the bodies are decoded
    /// when the sites are needed.
    resolved: Option<Vec<Site>>,
    /// If it has only one line, the sites in it that belong to other functions. They count only if a suite names it.
    shared_sites: Vec<Site>,
}

/// The code of one symbol.
#[derive(Clone, Debug)]
struct Body {
    range: Range<u64>,
    kind: names::BodyKind,
    /// Whether it is from Go's table, which has nothing but code.
    is_of_go: bool,
}

/// How likely a stall at a site is to open the window of a race, the least likely kind first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SiteKind {
    /// The entry of a function, a call, or an atomic operation.
    Other,
    /// The instruction before a lock, or the one after an unlock, a write, a sync, or a message to another thread.
    NearLockOrWrite,
    /// The instruction before a lock that follows an unlock in the same function.
    BetweenLocks,
}

/// An instruction at which a thread can be stalled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Site {
    pub(crate) address: u64,
    /// The instruction whose line it has. The site after an unlock has the line of that unlock.
    source_address: u64,
    pub(crate) kind: SiteKind,
    /// Such as "kv.c:57".
    pub(crate) line: Option<String>,
    /// The function into which that of the site was inlined there.
    inlined_into: Option<String>,
}

/// Why the functions of a program are not known. Each text goes on after the name of the program.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoFunctions {
    #[error("cannot be read: {0}")]
    Unreadable(String),
    #[error("is an interpreter or a script, so the functions of the store are not in it")]
    Interpreted,
    #[error("is no program for x86-64, or is damaged")]
    OtherProcessor,
    #[error("is a program for ARM64, and breakpoints work only on x86-64")]
    Arm64,
    #[error(
        "has no names of functions. Build it without `strip`, `-s` or `strip = true`. A program in Go needs only Go 1.18 or later"
    )]
    Stripped,
}

type Elf<'a> = ElfFile64<'a, Endianness>;

impl Program {
    /// Reads a program. The path may be a link such as `/proc/PID/exe`.
    pub fn read(path: &Path) -> Result<Self, NoFunctions> {
        let unreadable = |error: std::io::Error| NoFunctions::Unreadable(error.to_string());
        if !path.metadata().map_err(unreadable)?.is_file() {
            return Err(NoFunctions::Unreadable("it is no regular file".to_owned()));
        }
        let bytes = std::fs::read(path).map_err(unreadable)?;
        let target = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        if interpreters::is_interpreter(&target.file_name().unwrap_or_default().to_string_lossy(), &bytes) {
            return Err(NoFunctions::Interpreted);
        }
        Self::parse(&bytes)
    }

    fn parse(bytes: &[u8]) -> Result<Self, NoFunctions> {
        if bytes.starts_with(b"#!") {
            return Err(NoFunctions::Interpreted);
        }
        let file = elf(bytes).ok_or_else(|| why_foreign(bytes))?;
        let text = Text::of(&file);
        let mut symbols = symbols::all(&file, &text);
        let is_stripped = symbols.is_empty();
        if is_stripped {
            symbols = symbols::exported(&file);
        }
        let operations = Operations::new(&file, &symbols);
        let (base, debug) = (base_of(&file), DebugInfo::new(&file));
        let has_split_debug_info = debug.is_split;
        let mut program =
            Self { base, text, operations, is_stripped, has_split_debug_info, functions: Vec::new() };
        program.functions = program.functions_of(&file, &symbols, debug);
        if program.functions.iter().all(|function| function.origin == Origin::Runtime) {
            return Err(NoFunctions::Stripped);
        }
        Ok(program)
    }

    fn functions_of(&self, file: &Elf<'_>, symbols: &[Symbol<'_>], debug: DebugInfo<'_>) -> Vec<Function> {
        let origins = Origins::new(file, symbols, &debug);
        let mut functions: BTreeMap<String, Function> = BTreeMap::new();
        // These have debug information: the store's own code, and the code of libraries that was compiled together with it.
        let (mut own, mut generic) = (Vec::new(), Vec::new());
        for symbol in symbols {
            let unit = debug.unit_at(symbol.range.start);
            let origin = origins.of_symbol(symbol, unit);
            match unit {
                Some(_) if origin.is_own() => own.push(symbol),
                Some(unit) if !symbol.is_of_libc && origins.of_file(unit).is_own() => generic.push(symbol),
                _ => {}
            }
            let function =
                functions.entry(symbol.name.clone()).or_insert_with_key(|name| Function::new(name));
            function.origin = origin.min(function.origin.clone());
            let (kind, is_of_go) = (names::body_kind(symbol.mangled), symbol.go_file.is_some());
            function.bodies.push(Body { range: symbol.range.clone(), kind, is_of_go });
        }
        if size_of_code(&own) > RESOLVED_BYTES_MAX {
            return functions.into_values().collect();
        }
        if size_of_code(&generic) <= GENERIC_BYTES_MAX {
            own.extend(generic);
        }
        let sites = own.iter().flat_map(|symbol| {
            self.text
                .sites(&symbol.range, &self.operations)
                .into_iter()
                .map(|site| (symbol.name.as_str(), site))
        });
        for (name, Resolved { origin, sites, shared_sites }) in debug.resolve(sites.collect(), &origins) {
            if !sites.is_empty() || !shared_sites.is_empty() || functions.contains_key(&name) {
                let function = functions.entry(name).or_insert_with_key(|name| Function::new(name));
                function.origin = origin;
                function.shared_sites = shared_sites;
                function.resolved = Some(sites).filter(|sites| !sites.is_empty());
            }
        }
        functions.into_values().collect()
    }

    /// Whether only the functions that it exports are known. They may be a small part of its code.
    pub fn is_stripped(&self) -> bool {
        self.is_stripped
    }

    /// Why its inlined functions do not have the names that the manual gives them, although it has debug information.
    pub fn missing_names(&self) -> Option<MissingNames> {
        let lacks_path = |function: &Function| {
            let mut sites = function.resolved.iter().flatten().chain(&function.shared_sites);
            let is_of_rust = sites.any(|site| site.line.as_deref().is_some_and(|line| line.contains(".rs:")));
            is_of_rust && function.bodies.is_empty() && !function.name.contains("::")
        };
        if self.has_split_debug_info {
            Some(MissingNames::Split)
        } else {
            self.own_functions().any(lacks_path).then_some(MissingNames::OnlyLineTables)
        }
    }

    /// The functions of the store itself, without those of its runtime and its dependencies.
    pub fn own_functions(&self) -> impl Iterator<Item = &Function> {
        let has_own_code = |function: &&Function| !function.bodies.is_empty() || function.resolved.is_some();
        self.functions.iter().filter(|function| function.origin.is_own()).filter(has_own_code)
    }

    /// The functions that a name in a suite stands for. It may lack the beginning of the package or the module.
    pub(crate) fn named(&self, written: &str) -> impl Iterator<Item = &Function> + use<'_> {
        let name = names::of_written(written);
        let rules: [&dyn Fn(&str) -> bool; 3] = [
            &|full| full == written || full == name,
            &|full| names::ends_with(full, written) || names::ends_with(full, &name),
            &|full| names::is_same_method(full, &name),
        ];
        let mut found = rules
            .into_iter()
            .map(|fits| Vec::from_iter(self.functions.iter().filter(|function| fits(&function.name))));
        found.find(|functions| !functions.is_empty()).into_iter().flatten()
    }

    /// The sites of a line of the source, such as `kv.c:57`.
    pub(crate) fn sites_at_line(&self, line: &str) -> Vec<Site> {
        let all = self.functions.iter().flat_map(|function| function.resolved.iter().flatten());
        all.filter(|site| site.line.as_deref() == Some(line)).cloned().collect()
    }

    pub(crate) fn sites(&self, function: &Function) -> Vec<Site> {
        function.resolved.clone().unwrap_or_else(|| {
            function.bodies.iter().flat_map(|body| self.text.sites(&body.range, &self.operations)).collect()
        })
    }

    /// The sites of a function that a suite names.
    pub(crate) fn sites_by_name(&self, function: &Function) -> Vec<Site> {
        [self.sites(function), function.shared_sites.clone()].concat()
    }

    /// The sites of the store's own functions that this one calls directly.
    pub(crate) fn sites_of_callees(&self, function: &Function) -> Vec<Site> {
        let calls = self
            .sites_by_name(function)
            .into_iter()
            .filter_map(|site| self.text.decode_at(site.address).next());
        let targets = Vec::from_iter(calls.flat_map(|call| self.operations.route(call, &self.text)));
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
        let is_code = |body: &&Body| body.is_of_go || self.text.has_entry(&body.range);
        // The instruction after an unlock may belong to the caller already.
        let sites = function.resolved.iter().flatten().map(|site| site.source_address);
        let inlined = BTreeSet::from_iter(
            sites.filter(|address| function.bodies.iter().all(|body| !body.range.contains(address))),
        );
        entered.filter(is_code).map(|body| body.range.start).chain(inlined).collect()
    }

    /// The difference between the addresses of its code and their offsets in the file.
    pub(crate) fn base(&self) -> u64 {
        self.base
    }

    pub(crate) fn byte_at(&self, address: u64) -> Option<u8> {
        self.text.bytes(&(address..address.checked_add(1)?))?.first().copied()
    }
}

impl Function {
    fn new(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            origin: Origin::Runtime,
            bodies: Vec::new(),
            resolved: None,
            shared_sites: Vec::new(),
        }
    }

    /// The function's module, if the function counts as the store's own only because that module implements
    /// consensus.
    pub(crate) fn library(&self) -> Option<&str> {
        match &self.origin {
            Origin::ConsensusLibrary(module) => Some(module),
            _ => None,
        }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// The function's package, module or source file, if that is known, and the function's name within it.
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

fn elf(bytes: &[u8]) -> Option<Elf<'_>> {
    ElfFile64::parse(bytes).ok().filter(|file| file.architecture() == Architecture::X86_64)
}

fn why_foreign(bytes: &[u8]) -> NoFunctions {
    match Elf::parse(bytes).map(|file| file.architecture()) {
        Ok(Architecture::Aarch64) => NoFunctions::Arm64,
        _ => NoFunctions::OtherProcessor,
    }
}

/// The address of the code minus its offset in the file. With lld and mold, the other segments have other differences.
fn base_of(file: &Elf<'_>) -> u64 {
    let code = file.sections().filter(|section| section.kind() == SectionKind::Text);
    let first = code.min_by_key(ObjectSection::address);
    first.and_then(|code| Some(code.address().wrapping_sub(code.file_range()?.0))).unwrap_or(0)
}

fn size_of_code(symbols: &[&Symbol<'_>]) -> u64 {
    symbols.iter().map(|symbol| symbol.range.end - symbol.range.start).fold(0, u64::saturating_add)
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
        assert_eq!(
            Vec::from_iter(found.iter().map(|function| function.name())),
            ["cluster::code::Program::read"]
        );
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
        let mut whole = std::fs::read("/proc/self/exe").unwrap();
        for length in [0, 3, 64, 4096, whole.len() / 2] {
            assert!(Program::parse(&whole[..length]).is_err(), "{length}");
        }
        let machine = std::mem::offset_of!(libc::Elf64_Ehdr, e_machine);
        whole[machine..][..2].copy_from_slice(&libc::EM_AARCH64.to_le_bytes());
        assert_eq!(Program::parse(&whole).unwrap_err(), NoFunctions::Arm64);
    }
}
