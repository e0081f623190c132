//! Gives each site to the function in whose source it stands, by the debug information.
//!
//! A compiler inlines other functions in each build, so a name that a suite keeps must not depend on that. It also inlines the
//! store's functions into the generic code of libraries, such as the code that starts a thread. A function of one line, such as a
//! wrapper of a lock, is an exception: its sites belong to its callers, because only they tell one use from another.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

use addr2line::Context;
use addr2line::gimli::{Dwarf, EndianSlice, LittleEndian};
use object::{CompressionFormat, Object, ObjectSection};

use super::origin::{self, Origin, Origins};
use super::{Elf, Site, names};

type Reader<'a> = EndianSlice<'a, LittleEndian>;

/// The name that the debug information gives an inlined lambda of C++.
const LAMBDA: &str = "operator()";

/// Whether a frame is of a lambda, or of a closure or async block of Rust whose debug information has only line tables.
fn is_lambda(frame: &Frame<'_>) -> bool {
    frame.function == LAMBDA || frame.function.starts_with('{')
}

/// What the debug information of a program lacks for the full names of its inlined functions. Each text follows the program's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MissingNames {
    #[error(
        "has only line tables, so its inlined functions lack their modules and types, and those with the same name count as one. \
         Build it with `debug = \"limited\"` or more"
    )]
    OnlyLineTables,
    #[error(
        "has its debug information in other files, so its inlined functions are missing. Build it with \
         `split-debuginfo = \"off\"`, or without `-gsplit-dwarf`"
    )]
    Split,
}

/// The debug information of a program. It is empty if the program has none, or only a compressed one.
#[derive(Default)]
pub(super) struct DebugInfo<'a> {
    dwarf: Option<Dwarf<Reader<'a>>>,
    /// The source file of each compilation unit.
    units: Vec<String>,
    /// The code of the units in the order of its addresses, each piece with the position of its unit.
    ranges: Vec<(Range<u64>, usize)>,
    /// Whether the details of a unit lie in another file.
    pub(super) is_split: bool,
}

/// A function that a site lies in, and the position in that function.
struct Frame<'a> {
    function: String,
    line: Option<(&'a str, u32)>,
}

/// A site and the functions that it lies in, the innermost one first.
type Stack<'a> = (Site, Vec<Frame<'a>>);

/// What the debug information says about a function.
pub(super) struct Resolved {
    pub(super) origin: Origin,
    /// Empty unless the function is the store's own.
    pub(super) sites: Vec<Site>,
    /// For a function of one line, the sites in it that belong to its callers or its callees.
    pub(super) shared_sites: Vec<Site>,
}

impl<'a> DebugInfo<'a> {
    /// Reads only the headers of the compilation units, which is quick even in a large program.
    pub(super) fn new(file: &Elf<'a>) -> Self {
        let plain = |name: &str| {
            let data = file.section_by_name(name)?.compressed_data().ok()?;
            (data.format == CompressionFormat::None).then_some(data.data)
        };
        let section = |name| EndianSlice::new(plain(name).unwrap_or_default(), LittleEndian);
        let Ok(dwarf) = Dwarf::load(|id| Ok::<_, ()>(section(id.name()))) else { return Self::default() };
        let (mut units, mut ranges, mut headers) = (Vec::new(), Vec::new(), dwarf.units());
        let mut is_split = false;
        while let Ok(Some(header)) = headers.next() {
            let Ok(unit) = dwarf.unit(header) else { continue };
            let Ok(mut own) = dwarf.unit_ranges(&unit) else { continue };
            while let Ok(Some(range)) = own.next() {
                ranges.push((range.begin..range.end, units.len()));
            }
            let [folder, name] = [unit.comp_dir, unit.name]
                .map(|text| text.map(|text| text.to_string_lossy()).unwrap_or_default());
            units.push(Path::new(&*folder).join(&*name).to_string_lossy().into_owned());
            is_split |= unit.dwo_id.is_some();
        }
        // The linker gives the address 0 to code that it has dropped.
        ranges.retain(|(range, _)| range.start > 0);
        ranges.sort_by_key(|(range, _)| range.start);
        Self { dwarf: Some(dwarf), units, ranges, is_split }
    }

    /// The source file of the compilation unit that has this address.
    pub(super) fn unit_at(&self, address: u64) -> Option<&str> {
        let (range, unit) =
            self.ranges[..self.ranges.partition_point(|(range, _)| range.start <= address)].last()?;
        range.contains(&address).then(|| self.units[*unit].as_str())
    }

    /// Sorts sites by the functions of the source. Each comes with the name of the symbol in whose code it lies.
    pub(super) fn resolve(self, sites: Vec<(&str, Site)>, origins: &Origins) -> BTreeMap<String, Resolved> {
        let context =
            self.dwarf.filter(|_| !sites.is_empty()).and_then(|dwarf| Context::from_dwarf(dwarf).ok());
        let Some(context) = context else { return BTreeMap::new() };
        let with_frames = |(symbol, site): (&str, Site)| {
            let frames = frames(&context, site.source_address, symbol);
            (site, frames)
        };
        let mut stacks = Vec::from_iter(sites.into_iter().map(with_frames));
        name_lambdas(&mut stacks);
        let mut lines: BTreeMap<&str, BTreeSet<(&str, u32)>> = BTreeMap::new();
        for frame in stacks.iter().flat_map(|(_, frames)| frames) {
            lines.entry(&frame.function).or_default().extend(frame.line);
        }
        let mut functions = BTreeMap::new();
        for (name, lines) in lines.iter().filter(|(name, _)| !origin::is_reserved(name)) {
            let origin = lines.iter().map(|(file, _)| origins.of_file(file)).min();
            functions.extend(origin.map(|origin| {
                ((*name).to_owned(), Resolved { origin, sites: Vec::new(), shared_sites: Vec::new() })
            }));
        }
        for (site, frames) in &stacks {
            let is_own = |frame: &&Frame<'_>| {
                functions.get(&frame.function).is_some_and(|function| function.origin.is_own())
            };
            let own = Vec::from_iter(frames.iter().filter(is_own));
            let has_one_line = |frame: &Frame<'_>| lines[frame.function.as_str()].len() == 1;
            let mut telling = own.iter().filter(|frame| !has_one_line(frame)).chain(own.last());
            let Some(frame) = telling.next() else { continue };
            let site = Site {
                line: frame
                    .line
                    .map(|(file, line)| format!("{}:{line}", file.rsplit('/').next().unwrap_or(file))),
                inlined_into: telling
                    .map(|outer| &outer.function)
                    .find(|outer| **outer != frame.function)
                    .cloned(),
                ..site.clone()
            };
            for wrapper in own.iter().filter(|other| has_one_line(other) && other.function != frame.function)
            {
                functions
                    .entry(wrapper.function.clone())
                    .and_modify(|function| function.shared_sites.push(site.clone()));
            }
            functions.entry(frame.function.clone()).and_modify(|function| function.sites.push(site));
        }
        functions
    }
}

/// Names each inlined lambda after the function in which it is written: the last one that begins before it in its file.
fn name_lambdas(stacks: &mut [Stack<'_>]) {
    let named = stacks.iter().flat_map(|(_, frames)| frames).filter(|frame| !is_lambda(frame));
    let functions =
        BTreeMap::from_iter(named.filter_map(|frame| Some((frame.line?, frame.function.clone()))));
    for frame in stacks.iter_mut().flat_map(|(_, frames)| frames).filter(|frame| is_lambda(frame)) {
        let before =
            frame.line.and_then(|(file, line)| functions.range((file, 0)..=(file, line)).next_back());
        if let Some((_, function)) = before {
            frame.function.clone_from(function);
        }
    }
}

/// The innermost frame comes first, and the last one is that of `symbol`.
fn frames<'c>(context: &'c Context<Reader<'_>>, address: u64, symbol: &str) -> Vec<Frame<'c>> {
    let mut frames = Vec::new();
    if let Ok(mut found) = context.find_frames(address).skip_all_loads() {
        while let Ok(Some(frame)) = found.next() {
            let name = frame.function.as_ref().and_then(|function| function.raw_name().ok());
            frames.push(Frame {
                function: name.map_or(symbol.to_owned(), |name| names::of_symbol(&name)),
                line: frame.location.and_then(|at| at.file.zip(at.line)),
            });
        }
    }
    let line = frames.pop().and_then(|outermost| outermost.line);
    frames.push(Frame { function: symbol.to_owned(), line });
    frames
}
