//! Characters that people take for others: no-break spaces, curly quotes, full-width colons, tabs.
//!
//! Web pages and word processors put them into what is copied from there, and YAML takes them for letters. Invariant: each
//! of them that changes what is read is named with its place. What is plainly meant is read like that, with a warning;
//! texts for people (`note`, `question`) keep every character. Deliberately absent: look-alike letters of other
//! alphabets, which no word of a suite accepts.

use super::diagnostics::{Diagnostic, Diagnostics, SourceSpan, SourceText};
use super::tree::{Quoting, YamlNode, YamlScalar, YamlValue};

/// Keys whose values are read by people alone.
const FREE_TEXT: [&str; 2] = ["note", "question"];

/// The character that people mistake another character for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Lookalike {
    /// A plain space.
    Space,
    /// Nothing at all.
    Nothing,
    /// A sign of YAML or of a condition.
    Sign(char),
}

/// The character that people mistake `c` for, and the name of `c`.
fn lookalike(c: char) -> Option<(Lookalike, &'static str)> {
    Some(match c {
        '\u{a0}' | '\u{202f}' => (Lookalike::Space, "a no-break space"),
        '\u{1680}' | '\u{2000}'..='\u{200a}' | '\u{205f}' | '\u{3000}' => (Lookalike::Space, "a wide space"),
        '\u{200b}' => (Lookalike::Nothing, "a zero-width space"),
        '\u{ad}'
        | '\u{200c}'..='\u{200f}'
        | '\u{202a}'..='\u{202e}'
        | '\u{2060}'..='\u{2069}'
        | '\u{feff}' => (Lookalike::Nothing, "an invisible character"),
        '“' | '”' | '„' | '‟' | '«' | '»' | '″' => (Lookalike::Sign('"'), "a typographic quote"),
        '‘' | '’' | '‚' | '‛' | '′' => (Lookalike::Sign('\''), "a typographic quote"),
        '‐' | '‑' | '‒' | '–' | '—' | '−' => (Lookalike::Sign('-'), "a typographic dash"),
        // The full-width forms of ASCII.
        '！'..='～' => (Lookalike::Sign(char::from_u32(c as u32 - 0xfee0)?), "a full-width character"),
        _ => return None,
    })
}

/// The character with its code, and what to write instead.
fn described(c: char) -> Option<(String, String)> {
    let (lookalike, name) = lookalike(c)?;
    let code = format!("U+{:04X}", c as u32);
    Some(match lookalike {
        Lookalike::Space => (format!("{name} ({code})"), "write a plain space".to_owned()),
        Lookalike::Nothing => (format!("{name} ({code})"), "delete it".to_owned()),
        Lookalike::Sign(sign) => (format!("{name}, `{c}` ({code})"), format!("write `{sign}`")),
    })
}

/// The first such character of a range of the source.
fn first(source: &str, range: std::ops::Range<usize>) -> Option<(usize, char)> {
    let text = source.get(range.clone())?;
    text.char_indices().find(|(_, c)| lookalike(*c).is_some()).map(|(at, c)| (range.start + at, c))
}

/// Reads scalars without quotes as they look, and warns of each that had to be changed.
pub fn clean(node: &mut YamlNode, source: &str, out: &mut Diagnostics) {
    match &mut node.value {
        YamlValue::Null => {}
        YamlValue::Scalar(scalar) => clean_scalar(scalar, &node.place, source, out),
        YamlValue::List(items) => items.iter_mut().for_each(|item| clean(item, source, out)),
        YamlValue::Map(entries) => {
            for entry in entries.iter_mut().filter(|entry| !FREE_TEXT.contains(&entry.key.as_str())) {
                if let Some(clean) = as_it_looks(&entry.key) {
                    warn(&entry.key_place, source, out);
                    entry.key = clean;
                }
                clean(&mut entry.value, source, out);
            }
        }
    }
}

fn clean_scalar(scalar: &mut YamlScalar, place: &SourceSpan, source: &str, out: &mut Diagnostics) {
    if scalar.style == Quoting::Quoted {
        return;
    }
    if let Some(inner) = in_curly_quotes(&scalar.text) {
        warn(place, source, out);
        *scalar = YamlScalar { text: inner.to_owned(), style: Quoting::Quoted };
    } else if let Some(clean) = as_it_looks(&scalar.text) {
        warn(place, source, out);
        scalar.text = clean;
    }
}

/// The text without invisible characters and with plain spaces; `None` if it has none of them.
fn as_it_looks(text: &str) -> Option<String> {
    let seen = |c: char| match lookalike(c) {
        Some((Lookalike::Space, _)) => Some(' '),
        Some((Lookalike::Nothing, _)) => None,
        _ => Some(c),
    };
    let clean: String = text.chars().filter_map(seen).collect();
    (clean != text).then(|| clean.trim().to_owned())
}

/// The text between two typographic quotes.
fn in_curly_quotes(text: &str) -> Option<&str> {
    let is_quote = |c: char| matches!(lookalike(c), Some((Lookalike::Sign('"' | '\''), _)));
    let inner = text.strip_prefix(is_quote)?.strip_suffix(is_quote)?;
    (!inner.contains(is_quote)).then_some(inner)
}

fn warn(place: &SourceSpan, source: &str, out: &mut Diagnostics) {
    // A scalar of several lines is shown by its first.
    let Some((at, c)) = first(source, place.range.start..source.len()) else { return };
    if let Some((what, instead)) = described(c) {
        let place = SourceSpan::file(at..at + c.len_utf8());
        out.warn(
            Diagnostic::new(place, format!("{what} stands here, and is read as it looks")).label(instead),
        );
    }
}

/// The character that makes a file no YAML, if it stands near the place at which reading ended. `ends_at` says where the
/// reading of a text ends.
pub fn culprit(source: &str, at: usize, ends_at: impl Fn(&str) -> Option<usize>) -> Option<Diagnostic> {
    let start = source[..at].rfind('\n').map_or(0, |end| end + 1);
    let line_at = |from: usize| from..source[from..].find('\n').map_or(source.len(), |end| from + end + 1);
    let here = line_at(start);
    let before = source[..start.saturating_sub(1)].rfind('\n').map_or(0, |end| end + 1);
    // The reader may look ahead by a line, or notice it one line later.
    let next = line_at(here.end);
    if let Some(tab) = tab(source, here.clone()).or_else(|| tab(source, next.clone())) {
        return Some(tab);
    }
    for line in [here.clone(), next, before..start] {
        let Some((at, c)) = first(source, line.clone()) else { continue };
        let repaired =
            [&source[..line.start], &straightened(&source[line.clone()]), &source[line.end..]].concat();
        let is_it = ends_at(&repaired).is_none_or(|end| end > here.end.max(line.end));
        if is_it && let Some((what, instead)) = described(c) {
            let place = SourceSpan::file(at..at + c.len_utf8());
            return Some(Diagnostic::new(place, format!("{what} stands here")).label(instead));
        }
    }
    None
}

/// A tab among the spaces that a line begins with.
fn tab(source: &str, line: std::ops::Range<usize>) -> Option<Diagnostic> {
    let text = &source[line.clone()];
    let indentation = text.len() - text.trim_start_matches([' ', '\t']).len();
    let at = line.start + text[..indentation].find('\t')?;
    Some(
        Diagnostic::new(SourceSpan::file(at..at + 1), "a tab indents this line")
            .label("YAML indents with spaces"),
    )
}

/// The text with what people take these characters for.
fn straightened(text: &str) -> String {
    let plain = |c: char| match lookalike(c) {
        Some((Lookalike::Space, _)) => Some(' '),
        Some((Lookalike::Nothing, _)) => None,
        Some((Lookalike::Sign(sign), _)) => Some(sign),
        None => Some(c),
    };
    // A full-width comma or colon is as wide as one with the space after it.
    text.chars().filter_map(plain).collect::<String>().replace(",", ", ").replace(":", ": ")
}

/// Adds to a problem the character that probably causes it.
pub fn explain(found: &mut Diagnostic, source: &str) {
    if found.place.origin != SourceText::File {
        return;
    }
    if let Some((what, instead)) = first(source, found.place.range.clone()).and_then(|(_, c)| described(c)) {
        let help = format!("{what} stands here: {instead}");
        if !found.message.contains(&what) {
            found.help.insert(0, help);
        }
    }
}
