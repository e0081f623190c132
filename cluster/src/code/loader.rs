//! The function by which the dynamic loader tells a debugger that it has loaded or removed libraries.
//!
//! Invariant: the function is used only if it does nothing. A thread at its breakpoint can then go on at any return instruction, so the
//! breakpoint stays in place and misses no call. Reference: `r_brk` in `link.h`.

use std::path::Path;

use object::{Object, ObjectSymbol};

use super::decode::Text;
use super::{base_of, elf};

/// glibc and musl both export it.
const NAME: &str = "_dl_debug_state";
const RETURN: u8 = 0xc3;
/// `ret`, `rep ret`, and `endbr64` before `ret`.
const EMPTY_BODIES: [&[u8]; 3] = [b"\xc3", b"\xf3\xc3", b"\xf3\x0f\x1e\xfa\xc3"];

/// The empty function that the dynamic loader calls to notify a debugger when it loads or removes libraries.
/// `entry` and `exit` are offsets in the loader's file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LoaderHook {
    pub(crate) entry: u64,
    pub(crate) first_byte: u8,
    /// A return instruction elsewhere.
    pub(crate) exit: u64,
}

impl LoaderHook {
    pub(crate) fn read(loader: &Path) -> Option<Self> {
        let bytes = std::fs::read(loader).ok()?;
        let file = elf(&bytes)?;
        let (text, base) = (Text::of(&file), base_of(&file));
        let entry = file.dynamic_symbols().find(|symbol| symbol.name() == Ok(NAME))?.address();
        let begins_with =
            |body: &&[u8]| text.bytes(&(entry..entry.saturating_add(body.len() as u64))) == Some(body);
        let body = EMPTY_BODIES.into_iter().find(begins_with)?;
        let exit = text.find(RETURN).find(|address| *address != entry)?;
        Some(Self { entry: entry.wrapping_sub(base), first_byte: body[0], exit: exit.wrapping_sub(base) })
    }
}
