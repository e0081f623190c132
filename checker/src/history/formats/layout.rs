//! The layout of lines: a program that writes a history writes the same keys in the same order again and again.
//!
//! A layout remembers the gaps: the bytes between the values of a line. If the next line has the same gaps, only its
//! values are read.
//!
//! Invariant: a line is read as [`EdnReader`] reads it, or not at all. The way of that reader from one value to the next
//! depends only on the gap. This holds if the byte after the gap begins a value and the gap ends in white space, so that no
//! word continues.
//!
//! Left out on purpose: values that are not [`Atom`]s.

use std::hint::select_unpredictable;

use super::brief::{Atom, Brief, BriefCall, BriefKind};
use super::edn::{ENDS, EdnReader};
use super::entry::{Field, TextPosition};

/// The most layouts that are remembered. Calls, answers and errors may each have their own.
const MOST: usize = 4;

/// The longest gap between two values, in bytes. It has room for `#jepsen.history.Op{:index `.
const LONGEST: usize = 32;

/// Lists within each other are read to this depth.
const DEPTH: usize = 4;

/// A line that was read.
#[derive(Clone, Copy, Debug)]
pub(super) struct Line {
    pub(super) position: TextPosition,
    process: u64,
    time: Option<u64>,
    index: Option<u64>,
    kind: BriefKind,
    call: BriefCall,
    /// The range of the line's value in [`Layouts::atoms`].
    value: (usize, usize),
}

/// The layouts of a block of lines, and the values that were read by them.
#[derive(Default)]
pub(super) struct Layouts {
    known: Vec<Layout>,
    atoms: Vec<Atom>,
}

impl Layouts {
    /// Reads the line at the offset `at`, and returns it with its end. `None` if no known layout fits.
    #[inline]
    pub(super) fn read(&mut self, text: &[u8], at: usize, position: TextPosition) -> Option<(Line, usize)> {
        let from = self.atoms.len();
        for layout in &self.known {
            if let Some(read) = layout.read(text, at, position, &mut self.atoms) {
                return Some(read);
            }
            self.atoms.truncate(from);
        }
        None
    }

    /// Remembers the layout of the entry that this text begins with, unless it is too strange or there are enough.
    pub(super) fn learn(&mut self, text: &[u8]) {
        if self.known.len() < MOST
            && let Some(layout) = Layout::new(text)
            && !self.known.contains(&layout)
        {
            self.known.push(layout);
        }
    }

    /// The content of a line.
    #[inline]
    pub(super) fn brief(&self, line: &Line) -> Brief<'_> {
        let Line { process, time, index, kind, call, value: (from, to), .. } = *line;
        Brief { process, time, index, kind, call, value: &self.atoms[from..to] }
    }
}

/// The field of each value, with the gap before it. `end` is the gap after the last value.
#[derive(Debug, PartialEq, Eq)]
struct Layout {
    values: Vec<(Gap, Option<Field>)>,
    end: Gap,
}

impl Layout {
    fn new(text: &[u8]) -> Option<Layout> {
        let mut values = Vec::new();
        let mut behind = 0;
        let mut usable = true;
        let mut reader = EdnReader::new(text);
        let is_map = reader.fields(|field, _, range| {
            let known = values.iter().any(|(_, known)| field.is_some() && *known == field);
            let gap = Gap::of(&text[behind..range.start]);
            behind = range.end;
            match gap.filter(|gap| gap.ends_in_space() && !known) {
                Some(gap) => values.push((gap, field)),
                None => usable = false,
            }
        });
        let has = |field| values.iter().any(|(_, known)| *known == Some(field));
        let has_rare_fields = [Field::Key, Field::Node, Field::Error, Field::Final].into_iter().any(has);
        let whole = has(Field::Process) && has(Field::Type) && has(Field::Function);
        let end = Gap::of(&text[behind..reader.offset()])?;
        (is_map == Ok(true) && usable && whole && !has_rare_fields).then_some(Layout { values, end })
    }

    #[inline]
    fn read(
        &self,
        text: &[u8],
        mut at: usize,
        position: TextPosition,
        atoms: &mut Vec<Atom>,
    ) -> Option<(Line, usize)> {
        let from = atoms.len();
        let mut process = 0;
        let mut time = None;
        let mut index = None;
        let mut kind = BriefKind::Invoke;
        let mut call = BriefCall::Read;
        for (gap, field) in &self.values {
            at = gap.pass(text, at)?;
            at = match field {
                Some(Field::Process) => {
                    let (number, end) = number(text, at)?;
                    process = number;
                    end
                }
                Some(Field::Time) => {
                    let (number, end) = number(text, at)?;
                    time = Some(number);
                    end
                }
                Some(Field::Index) => {
                    let (number, end) = number(text, at)?;
                    index = Some(number);
                    end
                }
                Some(Field::Type) => {
                    let (which, end) = one_of(&KINDS, text, at)?;
                    kind = BriefKind::ALL[which];
                    end
                }
                Some(Field::Function) => {
                    let (which, end) = one_of(&CALLS, text, at)?;
                    call = BriefCall::ALL[which];
                    end
                }
                Some(_) => match scalar(text, at) {
                    Some((atom, end)) => {
                        atoms.push(atom);
                        end
                    }
                    None => value(text, at, atoms, DEPTH)?,
                },
                None => number(text, at)?.1,
            };
        }
        let end = self.end.pass(text, at)?;
        Some((Line { position, process, time, index, kind, call, value: (from, atoms.len()) }, end))
    }
}

/// The bytes between two values. They are stored as numbers, so that they can be compared at once.
#[derive(Debug, PartialEq, Eq)]
struct Gap {
    bytes: [u128; 2],
    mask: [u128; 2],
    length: usize,
}

impl Gap {
    /// Returns `None` if `text` is too long for a gap, or contains a newline.
    fn of(text: &[u8]) -> Option<Gap> {
        if text.len() > LONGEST || text.contains(&b'\n') {
            return None;
        }
        let mut bytes = [0; LONGEST];
        let mut mask = [0; LONGEST];
        bytes[..text.len()].copy_from_slice(text);
        mask[..text.len()].fill(0xff);
        Some(Gap { bytes: halves(&bytes), mask: halves(&mask), length: text.len() })
    }

    fn ends_in_space(&self) -> bool {
        let last = self.length.checked_sub(1).map(|last| self.bytes[last / 16].to_le_bytes()[last % 16]);
        matches!(last, Some(b' ' | b'\t' | b','))
    }

    /// The offset after this gap, if `text` has the gap at `at`. Near the end of the text, nothing matches.
    #[inline]
    fn pass(&self, text: &[u8], at: usize) -> Option<usize> {
        let [low, high] = halves(text.get(at..at + LONGEST)?.try_into().ok()?);
        let other = (low ^ self.bytes[0]) & self.mask[0] | (high ^ self.bytes[1]) & self.mask[1];
        (other == 0).then_some(at + self.length)
    }
}

#[inline]
fn halves(bytes: &[u8; LONGEST]) -> [u128; 2] {
    let half = |from: usize| {
        let mut half = [0; 16];
        half.copy_from_slice(&bytes[from..from + 16]);
        u128::from_le_bytes(half)
    };
    [half(0), half(16)]
}

/// A number of a few digits and where it ends.
#[inline]
fn number(text: &[u8], at: usize) -> Option<(u64, usize)> {
    let (mut number, digits) = text.get(at..).and_then(<[u8]>::first_chunk).map_or((0, 0), leading_digits);
    let mut end = at + digits;
    loop {
        let byte = *text.get(end)?;
        let digit = byte.wrapping_sub(b'0');
        if digit > 9 {
            let whole = end > at && end - at <= 18 && ENDS[usize::from(byte)];
            return whole.then_some((number, end));
        }
        number = number.wrapping_mul(10).wrapping_add(u64::from(digit));
        end += 1;
    }
}

/// The number at the start of eight bytes, and how many digits it has. All digits are read at once, without a branch for each.
/// Reference: Lemire, "Number parsing at a gigabyte per second", 2021.
#[inline]
fn leading_digits(bytes: &[u8; 8]) -> (u64, usize) {
    const EACH: u64 = 0x0101_0101_0101_0101;
    let values = u64::from_le_bytes(*bytes) ^ (EACH * 0x30);
    // The top bit of a byte above 9 is set now. A carry only changes later bytes, which do not count.
    let others = (values | values.wrapping_add(EACH * 0x76)) & (EACH * 0x80);
    let digits = others.trailing_zeros() / 8;
    let ones = values.unbounded_shl(64 - 8 * digits);
    let twos = (ones * 10 + (ones >> 8)) & 0x00ff_00ff_00ff_00ff;
    let fours = (twos * 100 + (twos >> 16)) & 0x0000_ffff_0000_ffff;
    ((fours & 0xffff) * 10_000 + (fours >> 32), digits as usize)
}

/// A keyword of at most seven bytes with its colon, as a number.
#[derive(Clone, Copy)]
struct ShortKeyword {
    bytes: u64,
    mask: u64,
    length: usize,
}

impl ShortKeyword {
    const fn new(name: &str) -> Self {
        let mut bytes = [0; 8];
        let length = name.len() + 1;
        bytes[0] = b':';
        bytes.split_at_mut(length).0.split_at_mut(1).1.copy_from_slice(name.as_bytes());
        Self { bytes: u64::from_le_bytes(bytes), mask: (1 << (8 * length)) - 1, length }
    }
}

/// The keywords of `$kind::ALL`, in that order.
macro_rules! keywords {
    ($kind:ident) => {{
        let mut keywords = [ShortKeyword::new(""); $kind::ALL.len()];
        let mut at = 0;
        while at < keywords.len() {
            keywords[at] = ShortKeyword::new($kind::ALL[at].name());
            at += 1;
        }
        keywords
    }};
}

const KINDS: [ShortKeyword; BriefKind::ALL.len()] = keywords!(BriefKind);
const CALLS: [ShortKeyword; BriefCall::ALL.len()] = keywords!(BriefCall);

/// The position of the keyword that stands here, and where it ends. It uses no branch for the choice, because a processor cannot
/// predict the next operation of a history.
#[inline]
fn one_of<const N: usize>(keywords: &[ShortKeyword; N], text: &[u8], at: usize) -> Option<(usize, usize)> {
    let bytes: &[u8; 8] = text.get(at..)?.first_chunk()?;
    let mut which = N;
    let mut length = 0;
    for (position, keyword) in keywords.iter().enumerate() {
        let fits = u64::from_le_bytes(*bytes) & keyword.mask == keyword.bytes;
        which = select_unpredictable(fits, position, which);
        length = select_unpredictable(fits, keyword.length, length);
    }
    (which < N && ENDS[usize::from(bytes[length % 8])]).then_some((which, at + length))
}

/// A keyword without its colon, and where it ends.
#[inline]
fn keyword(text: &[u8], at: usize) -> Option<(&[u8], usize)> {
    let rest = text.get(at..)?.strip_prefix(b":")?;
    let length = rest.iter().position(|&byte| ENDS[usize::from(byte)])?;
    Some((&rest[..length], at + 1 + length))
}

/// `nil` or a number of at most seven digits, and where it ends. Like [`one_of`], it uses no branch for the choice.
#[inline]
fn scalar(text: &[u8], at: usize) -> Option<(Atom, usize)> {
    let bytes: &[u8; 8] = text.get(at..)?.first_chunk()?;
    let is_nil = u64::from_le_bytes(*bytes) & 0xff_ffff == u64::from_le_bytes(*b"nil\0\0\0\0\0");
    let (number, digits) = leading_digits(bytes);
    let length = select_unpredictable(is_nil, 3, digits);
    let atom = select_unpredictable(is_nil, Atom::Nil, Atom::Int(number as i64));
    (length > 0 && ENDS[usize::from(*bytes.get(length)?)]).then_some((atom, at + length))
}

/// Reads a value, and says where it ends.
fn value(text: &[u8], at: usize, atoms: &mut Vec<Atom>, depth: usize) -> Option<usize> {
    let (atom, end) = match text.get(at)? {
        b'0'..=b'9' => {
            let (number, end) = number(text, at)?;
            (Atom::Int(number as i64), end)
        }
        b'n' if text[at..].starts_with(b"nil") && ENDS[usize::from(*text.get(at + 3)?)] => {
            (Atom::Nil, at + 3)
        }
        b':' => match keyword(text, at)? {
            (b"r", end) => (Atom::R, end),
            (b"append", end) => (Atom::Append, end),
            _ => return None,
        },
        b'[' if depth > 0 => return list(text, at, atoms, depth - 1),
        _ => return None,
    };
    atoms.push(atom);
    Some(end)
}

fn list(text: &[u8], mut at: usize, atoms: &mut Vec<Atom>, depth: usize) -> Option<usize> {
    let start = atoms.len();
    atoms.push(Atom::List(0));
    at += 1;
    loop {
        match text.get(at)? {
            b' ' | b',' => at += 1,
            b']' => break,
            _ => at = value(text, at, atoms, depth)?,
        }
    }
    atoms[start] = Atom::List((atoms.len() - start - 1) as u32);
    Some(at + 1)
}

#[cfg(test)]
mod tests {
    use super::leading_digits;

    #[test]
    fn digits_are_read_up_to_any_other_byte() {
        for text in [b"99999999", b"12345678", b"00000000", b"90807060"] {
            for (length, other) in (0..=8).flat_map(|length| (0..=255_u8).map(move |other| (length, other))) {
                let mut bytes = *text;
                bytes.iter_mut().skip(length).take(1).for_each(|byte| *byte = other);
                let digits = bytes.iter().take_while(|byte| byte.is_ascii_digit());
                let number = digits.clone().fold(0, |number, digit| number * 10 + u64::from(digit - b'0'));
                assert_eq!(leading_digits(&bytes), (number, digits.count()), "{bytes:?}");
            }
        }
    }
}
