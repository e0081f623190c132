//! The functions of a Go program, and their source files. Its runtime needs both for tracebacks, so stripping leaves them in.
//!
//! Invariant: the table is used only if the calls in the code agree with it. Reference: `pcHeader` and `functab` in Go's
//! `runtime/symtab.go`, from Go 1.18 on.

use std::ffi::CStr;
use std::ops::Range;

use object::{Object, ObjectSection};

use super::decode::Text;
use super::symbols::Symbol;

/// A position-independent program has the table in the second section, which an external linker merges into the third one.
const SECTIONS: [&str; 3] = [".gopclntab", ".data.rel.ro.gopclntab", ".data.rel.ro"];
/// The header of a table for x86-64, from the second byte of its magic number on.
const HEADER: &[u8] = b"\xff\xff\xff\x00\x00\x01\x08";
/// The first words of the tables of Go 1.18, and of Go 1.20 and later.
const MAGIC_NUMBERS: [u32; 2] = [0xffff_fff0, 0xffff_fff1];
/// The calls of this many functions are compared with the table.
const SAMPLE: usize = 100;
/// The offset of `text` in `moduledata`.
const MODULE_TEXT: usize = 22 * 8;
/// The start of the code is looked for this far into its section.
const FOREIGN_BYTES_MAX: u64 = 8192;
const ALIGNMENT: usize = 16;

/// The name, the code and the source file.
type Function<'a> = (&'a str, Range<u64>, &'a str);

/// The functions in the order of their addresses. The list is empty if the program has no table.
pub(super) fn symbols<'a>(file: &impl Object<'a>, text: &Text) -> Vec<Symbol<'a>> {
    let data = |name: &str| file.section_by_name(name)?.data().ok();
    let table_in = |section: &'a [u8]| {
        memchr::memmem::find_iter(section, HEADER).find_map(|at| read(&section[at.checked_sub(1)?..]))
    };
    let Some((stated_start, functions)) = SECTIONS.into_iter().filter_map(data).find_map(table_in) else {
        return Vec::new();
    };
    // From Go 1.26 on, the table leaves the start of the code to the runtime's `moduledata`. In a position-independent program, only the
    // loader fills that in. A linker of C puts some code of its own first.
    let of_module = data(".go.module")
        .and_then(|module| Some(u64::from_le_bytes(*module.get(MODULE_TEXT..)?.first_chunk()?)));
    let section = file.section_by_name(".text").map_or(0, |section| section.address());
    let guesses = (0..FOREIGN_BYTES_MAX).step_by(ALIGNMENT).map(|offset| section.wrapping_add(offset));
    let mut starts = [stated_start].into_iter().chain(of_module).chain(guesses);
    let Some(start) = starts.find(|start| agrees_with_calls(&functions, *start, text)) else {
        return Vec::new();
    };
    let symbol =
        |(name, body, file)| Symbol { go_file: Some(file), ..Symbol::new(name, moved(&body, start)) };
    functions.into_iter().map(symbol).collect()
}

fn moved(body: &Range<u64>, start: u64) -> Range<u64> {
    start.saturating_add(body.start)..start.saturating_add(body.end)
}

/// The start of the code as the header has it, and the functions in the order of their offsets from there.
fn read(table: &[u8]) -> Option<(u64, Vec<Function<'_>>)> {
    let small = |at: usize| Some(u32::from_le_bytes(*table.get(at..)?.first_chunk()?));
    let field = |number: usize| Some(u64::from_le_bytes(*table.get(8 + 8 * number..)?.first_chunk()?));
    if !MAGIC_NUMBERS.contains(&small(0)?) {
        return None;
    }
    let inside = |offset: u64| usize::try_from(offset).ok().filter(|offset| *offset <= table.len());
    let (count, names, entries) = (inside(field(0)?)?, inside(field(3)?)?, inside(field(7)?)?);
    let address = |index: usize| small(entries + 8 * index).map(u64::from);
    let text_at = |at: usize| CStr::from_bytes_until_nul(table.get(at..)?).ok()?.to_str().ok();
    let (units, files, values) = (inside(field(4)?)?, inside(field(5)?)?, inside(field(6)?)?);
    // `pcfile` of a record leads to the number of the file in its compilation unit, and `cuOffset` to the files of that unit.
    let file = |record: usize| {
        let number = first_value(table.get(values + small(record + 20)? as usize..)?)?;
        text_at(files + small(units + 4 * (small(record + 32)? as usize + number))? as usize)
    };
    let function = |index: usize| {
        let record = entries + small(entries + 8 * index + 4)? as usize;
        let name = text_at(names + small(record + 4)? as usize)?;
        let body = Some(address(index)?..address(index + 1)?).filter(|body| body.start <= body.end)?;
        Some((name, body, file(record).unwrap_or_default()))
    };
    field(2).zip((0..count).map(function).collect())
}

/// The value that a table has for the entry of its function. It is stored as the difference from -1, in a zigzag varint.
fn first_value(table: &[u8]) -> Option<usize> {
    let last = table.iter().take(5).position(|byte| byte & 0x80 == 0)?;
    let zigzag = table[..=last].iter().rev().fold(0, |value, byte| value << 7 | usize::from(byte & 0x7f));
    (zigzag / 2).checked_sub(1)
}

/// With a wrong start of the code, few calls would lead to the entry of a function. With the right one, nearly all do.
fn agrees_with_calls(functions: &[Function<'_>], start: u64, text: &Text) -> bool {
    let sample = functions.iter().step_by(functions.len() / SAMPLE + 1);
    let callees: Vec<u64> = sample.flat_map(|(_, body, _)| text.callees(&moved(body, start))).collect();
    let is_entry = |callee: &&u64| {
        functions.binary_search_by_key(&callee.wrapping_sub(start), |(_, body, _)| body.start).is_ok()
    };
    let hits = callees.iter().filter(is_entry).count();
    // Misplaced bodies seldom decode at all, so a few calls prove nothing.
    hits * 4 > callees.len() * 3 && hits * 2 >= functions.len().min(SAMPLE)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `main.a` calls `main.b`, which returns.
    fn table(start: u64) -> Vec<u8> {
        let header = [0xffff_fff1, 2, 0, start, 72, 0, 0, 0, 88].map(u64::to_le_bytes).concat();
        let entries = [0u32, 20, 6, 28, 7, 0, 0, 6, 7].map(u32::to_le_bytes).concat();
        [&header[..], b"main.a\0main.b\0\0\0", &entries].concat()
    }

    #[test]
    fn a_table_counts_only_if_the_calls_lead_to_its_functions() {
        let text = Text::new(vec![(96, b"\x90\x90\x90\x90\xe8\x01\x00\x00\x00\xc3\xc3".to_vec())]);
        let table = table(100);
        let (start, functions) = read(&table).unwrap();
        assert_eq!((start, &functions[..]), (100, &[("main.a", 0..6, ""), ("main.b", 6..7, "")][..]));
        assert!(agrees_with_calls(&functions, 100, &text));
        assert!(!agrees_with_calls(&functions, 96, &text));
        assert!((0..table.len()).all(|length| read(&table[..length]).is_none()));
    }
}
