//! Lists the functions of an ELF file, from Go's table, the symbol table, or else the exported symbols.

use std::ops::Range;

use object::{Object, ObjectSymbol, SymbolKind};

use super::decode::Text;
use super::{Elf, go_table, names};

/// One piece of code. A function has several if it is generic, has closures, or was split by the compiler.
pub(super) struct Symbol<'a> {
    pub(super) mangled: &'a str,
    /// The name of its function, as suites write it.
    pub(super) name: String,
    pub(super) range: Range<u64>,
    /// The source file, if the symbol is from Go's table.
    pub(super) go_file: Option<&'a str>,
    /// Whether it belongs to a C library that is linked statically.
    pub(super) is_of_libc: bool,
}

impl<'a> Symbol<'a> {
    pub(super) fn new(mangled: &'a str, range: Range<u64>) -> Self {
        Self { mangled, name: names::of_symbol(mangled), range, go_file: None, is_of_libc: false }
    }

    fn from_elf(symbol: &impl ObjectSymbol<'a>) -> Option<Self> {
        let is_function = symbol.kind() == SymbolKind::Text && symbol.is_definition() && symbol.size() > 0;
        let end = symbol.address().checked_add(symbol.size()).filter(|_| is_function)?;
        Some(Self::new(symbol.name().ok()?, symbol.address()..end))
    }
}

/// All functions of a file. The list is empty if the file is stripped, unless it is written in Go.
pub(super) fn all<'a>(file: &Elf<'a>, text: &Text) -> Vec<Symbol<'a>> {
    let mut all = go_table::symbols(file, text);
    let go_code = all.first().zip(all.last()).map_or(0..0, |(first, last)| first.range.start..last.range.end);
    let own_code = code_before_libc(file);
    // The local symbols of each object follow its name. GNU ld makes up a name in `.o` for the stripped objects of a library.
    let mut is_in_stripped_object = false;
    for symbol in file.symbols().filter(|symbol| !go_code.contains(&symbol.address())) {
        if symbol.kind() == SymbolKind::File {
            is_in_stripped_object = symbol.name().is_ok_and(|name| name.ends_with(".o"));
        }
        // mold adds symbols for the stubs that call into libraries.
        let Some(function) = Symbol::from_elf(&symbol).filter(|symbol| !symbol.mangled.contains("$plt"))
        else {
            continue;
        };
        let is_of_libc = own_code.as_ref().is_some_and(|own| {
            function.name != "main"
                && names::is_of_c(&function.name)
                && (!own.contains(&symbol.address()) || (is_in_stripped_object && symbol.is_local()))
        });
        all.push(Symbol { is_of_libc, ..function });
    }
    all
}

/// The functions that even a stripped file names, so that other files can call them.
pub(super) fn exported<'a>(file: &Elf<'a>) -> Vec<Symbol<'a>> {
    file.dynamic_symbols().filter_map(|symbol| Symbol::from_elf(&symbol)).collect()
}

/// The addresses of the program's own objects, if the C library is linked statically.
///
/// Linkers keep the order of their command line: the startup code, the objects of the program, and then the C library, beginning
/// with `__libc_start_main`. Only `main` and cold code are moved to the front.
fn code_before_libc(file: &Elf<'_>) -> Option<Range<u64>> {
    let libc = file.symbol_by_name("__libc_start_main").filter(ObjectSymbol::is_definition)?.address();
    Some(file.entry()..libc).filter(|own| !own.is_empty())
}
