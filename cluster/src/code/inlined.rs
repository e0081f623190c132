//! Gives each site to the function in whose source it stands, by the debug information.
//!
//! A compiler inlines other functions in each build, so a name that a suite keeps must not depend on that. A function of one line, such
//! as a wrapper of a lock, is an exception: its sites belong to its callers, because only they tell one use from another.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use addr2line::Context;
use addr2line::gimli::{Dwarf, EndianSlice, LittleEndian};
use object::{CompressionFormat, Object, ObjectSection};

use super::decode::Text;
use super::{Site, names};

type Debug<'a> = Context<EndianSlice<'a, LittleEndian>>;

/// A function that a site lies in, and the line in that function.
struct Frame {
    function: String,
    line: Option<String>,
}

/// The sites of these bodies, by the names of the functions of the source. `None` without debug information.
pub(super) fn sites<'a>(
    file: &impl Object<'a>,
    text: &Text,
    bodies: &[(&String, &Range<u64>)],
) -> Option<BTreeMap<String, Vec<Site>>> {
    let debug = debug_information(file)?;
    let mut stacks: Vec<(u64, Vec<Frame>)> = Vec::new();
    for (name, body) in bodies {
        let addresses = text.sites(body).into_iter();
        stacks.extend(addresses.map(|address| (address, frames(&debug, address, name))));
    }
    let mut lines: BTreeMap<&str, BTreeSet<&Option<String>>> = BTreeMap::new();
    for frame in stacks.iter().flat_map(|(_, frames)| frames) {
        lines.entry(&frame.function).or_default().insert(&frame.line);
    }
    let is_telling =
        |frame: &&Frame| names::is_own(&frame.function) && lines[frame.function.as_str()].len() > 1;
    let mut sites: BTreeMap<String, Vec<Site>> = BTreeMap::new();
    for (address, frames) in &stacks {
        let mut telling = frames.iter().filter(is_telling).chain(frames.last());
        let frame = telling.next()?;
        let inlined_into =
            telling.find(|outer| outer.function != frame.function).map(|outer| outer.function.clone());
        let site = Site { address: *address, line: frame.line.clone(), inlined_into };
        sites.entry(frame.function.clone()).or_default().push(site);
    }
    Some(sites)
}

fn debug_information<'a>(file: &impl Object<'a>) -> Option<Debug<'a>> {
    let plain = |name: &str| {
        let data = file.section_by_name(name)?.compressed_data().ok()?;
        (data.format == CompressionFormat::None).then_some(data.data)
    };
    plain(".debug_info")?;
    let dwarf =
        Dwarf::load(|id| Ok::<_, ()>(EndianSlice::new(plain(id.name()).unwrap_or_default(), LittleEndian)));
    Context::from_dwarf(dwarf.ok()?).ok()
}

/// The innermost frame comes first, and the last one is that of `symbol`.
fn frames(debug: &Debug<'_>, address: u64, symbol: &str) -> Vec<Frame> {
    let mut frames = Vec::new();
    if let Ok(mut found) = debug.find_frames(address).skip_all_loads() {
        while let Ok(Some(frame)) = found.next() {
            let name = frame.function.as_ref().and_then(|function| function.raw_name().ok());
            let line =
                frame.location.and_then(|at| Some(format!("{}:{}", at.file?.rsplit('/').next()?, at.line?)));
            frames.push(Frame {
                function: name.map_or(symbol.to_owned(), |name| names::of_symbol(&name)),
                line,
            });
        }
    }
    let line = frames.pop().and_then(|outermost| outermost.line);
    frames.push(Frame { function: symbol.to_owned(), line });
    frames
}
