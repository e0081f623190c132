//! The functions of a stripped Go program. Its runtime needs their names for tracebacks, so they stay in a table of its own.
//!
//! Invariant: the table is used only if the calls in the code agree with it. Reference: `pcHeader` and `functab` in Go's
//! `runtime/symtab.go`, from Go 1.18 on.

use std::ffi::CStr;
use std::ops::Range;

use object::{Object, ObjectSection};

use super::decode::Text;
use super::{Bodies, names};

/// The second name is that in a position-independent program.
const SECTIONS: [&str; 2] = [".gopclntab", ".data.rel.ro.gopclntab"];
/// Those of Go 1.18, and of Go 1.20 and later.
const MAGIC_NUMBERS: [u32; 2] = [0xffff_fff0, 0xffff_fff1];
/// The calls of this many functions are compared with the table.
const SAMPLE: usize = 200;

pub(super) fn bodies<'a>(file: &impl Object<'a>, text: &Text) -> Bodies {
    let table = SECTIONS.iter().find_map(|name| file.section_by_name(name)?.data().ok());
    let text_start = file.section_by_name(".text").map_or(0, |section| section.address());
    let functions =
        table.and_then(|table| read(table, text_start)).filter(|all| agrees_with_calls(all, text));
    let mut bodies = Bodies::new();
    for (name, body) in functions.into_iter().flatten() {
        bodies.entry(names::of_symbol(name)).or_default().push(body);
    }
    bodies
}

/// The functions in the order of their addresses. A header that leaves the start of the code to the loader gets `text_start`.
fn read(table: &[u8], text_start: u64) -> Option<Vec<(&str, Range<u64>)>> {
    let small = |at: usize| Some(u32::from_le_bytes(*table.get(at..)?.first_chunk()?));
    let field = |number: usize| Some(u64::from_le_bytes(*table.get(8 + 8 * number..)?.first_chunk()?));
    if !MAGIC_NUMBERS.contains(&small(0)?) {
        return None;
    }
    let start = Some(field(2)?).filter(|start| *start != 0).unwrap_or(text_start);
    let inside = |offset: u64| usize::try_from(offset).ok().filter(|offset| *offset <= table.len());
    let (count, names, entries) = (inside(field(0)?)?, inside(field(3)?)?, inside(field(7)?)?);
    let address = |index: usize| start.checked_add(small(entries + 8 * index)?.into());
    let function = |index: usize| {
        let record = entries + small(entries + 8 * index + 4)? as usize;
        let name = CStr::from_bytes_until_nul(table.get(names + small(record + 4)? as usize..)?).ok()?;
        let body = Some(address(index)?..address(index + 1)?).filter(|body| body.start <= body.end)?;
        Some((name.to_str().ok()?, body))
    };
    (0..count).map(function).collect()
}

/// With a wrong start of the code, few calls would lead to the entry of a function. With the right one, nearly all do.
fn agrees_with_calls(functions: &[(&str, Range<u64>)], text: &Text) -> bool {
    let sample = functions.iter().step_by(functions.len() / SAMPLE + 1);
    let callees: Vec<u64> = sample.flat_map(|(_, body)| text.callees(body)).collect();
    let is_entry = |callee: &&u64| functions.binary_search_by_key(*callee, |(_, body)| body.start).is_ok();
    callees.iter().filter(is_entry).count() * 4 > callees.len() * 3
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
        let (stated, relocated) = (table(100), table(0));
        let functions = read(&stated, 96).unwrap();
        assert_eq!(functions, [("main.a", 100..106), ("main.b", 106..107)]);
        assert!(agrees_with_calls(&functions, &text));
        assert!(!agrees_with_calls(&read(&relocated, 96).unwrap(), &text));
        assert!((0..stated.len()).all(|length| read(&stated[..length], 96).is_none()));
    }
}
