//! Keeps printed text from controlling the terminal. Any text may quote a store, so all output passes through [`escape`].
//!
//! Invariant: only the colours of raftcheck survive. They carry a mark that is drawn anew in each process and never printed, so no
//! store can imitate them. Escaped JSON has the same value. Reference: ECMA-48, 8.3.117 (SGR).

use std::fmt::Write as _;
use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;

/// The beginning of a control sequence.
const CSI: &str = "\x1b[";

/// The beginning of an own colour. The mark is one more parameter, so the sequence still takes no room in a layout.
static MARKED: LazyLock<String> = LazyLock::new(|| format!("{CSI}{};", RandomState::new().hash_one(())));

/// The sequence that selects a colour, such as `31;1`, in a text that is printed later.
pub fn colour(parameters: &str) -> String {
    format!("{}{parameters}m", *MARKED)
}

/// Keeps the colours of a message that a library has rendered for raftcheck. The message must not quote a store.
pub fn with_own_colours(rendered: &str) -> String {
    rendered.replace(CSI, &MARKED)
}

/// The text with an escape for each character that could act on a terminal. Line feeds, tabs and own colours stay.
pub fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for (at, character) in text.char_indices() {
        match character {
            '\n' | '\t' => escaped.push(character),
            '\x1b' if starts_with_own_colour(&text[at..]) => escaped.push(character),
            '\0'..='\x1f' => escaped.extend(character.escape_debug()),
            // JSON has these unescaped, so they get its notation: DEL, the C1 controls, and what reorders or breaks a line.
            '\x7f'..='\u{9f}'
            | '\u{61c}'
            | '\u{200e}'
            | '\u{200f}'
            | '\u{2028}'..='\u{202e}'
            | '\u{2066}'..='\u{2069}' => {
                let _ = write!(escaped, "\\u{:04x}", u32::from(character));
            }
            _ => escaped.push(character),
        }
    }
    escaped
}

fn starts_with_own_colour(text: &str) -> bool {
    let is_parameter = |character: char| character.is_ascii_digit() || character == ';';
    text.strip_prefix(MARKED.as_str())
        .is_some_and(|rest| rest.trim_start_matches(is_parameter).starts_with('m'))
}

/// The text as it is written to a stream: escaped, and with its colours as a terminal knows them.
pub fn for_stream(text: &str) -> String {
    escape(text).replace(MARKED.as_str(), CSI)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_own_colours_reach_a_stream() {
        let foreign = "\x1b]0;t\x07\x1b[31;1m\r\x08\u{9b}2J\u{202e}";
        let text = format!("{}{foreign}{}\n", colour("31;1"), colour("0"));
        let shown = r"\u{1b}]0;t\u{7}\u{1b}[31;1m\r\u{8}\u009b2J\u202e";
        assert_eq!(for_stream(&text), format!("\x1b[31;1m{shown}\x1b[0m\n"));
        assert_eq!(for_stream(&escape(&text)), for_stream(&text));
        assert_eq!(for_stream(&with_own_colours("\x1b[1ma\x1b[0m")), "\x1b[1ma\x1b[0m");
        assert!(!for_stream(&with_own_colours("\x1b[2J")).contains('\x1b'), "only a colour can be marked");
    }

    #[test]
    fn other_text_is_unchanged() {
        let text = "it's \"ä\" \\ e\u{301}\t节点\u{3000}挂了\n";
        assert_eq!(for_stream(text), text);
    }
}
