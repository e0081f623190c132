//! The names of crash points, such as `write wal/#.log following create`, and the patterns that choose among them.
//!
//! Invariant: a name has nothing that differs between runs or nodes, and nothing that acts on a terminal.

use super::Side;
use crate::calls::Operation;

/// The pattern that fits every point.
pub const ANY: &str = "any";
/// A point that begins so is the entry of a function.
const ENTER: &str = "enter ";
const FOLLOWING: &str = " following ";
/// The word for the operation before the first one that a process makes on a file.
const OPEN: &str = "open";
const PATH_LENGTH_MAX: usize = 160;

/// In the order of [`Operation`].
const WORDS: [&str; 10] =
    ["create", "write", "sync", "truncate", "allocate", "rename", "link", "remove", "mkdir", "symlink"];

impl Operation {
    fn word(self) -> &'static str {
        WORDS[self as usize]
    }

    /// The name of this operation on a path below the data directory.
    pub(super) fn point(self, path: &str, before: Option<Operation>) -> String {
        let path = if path.is_empty() { ".".to_owned() } else { without_numbers(path) };
        let path = &path[..path.floor_char_boundary(PATH_LENGTH_MAX)];
        match self {
            Operation::Write | Operation::Sync | Operation::Truncate | Operation::Allocate => {
                format!("{} {path}{FOLLOWING}{}", self.word(), before.map_or(OPEN, Operation::word))
            }
            _ => format!("{} {path}", self.word()),
        }
    }
}

/// The name of the function, if this point or moment is its entry.
pub fn function_of(point: &str) -> Option<&str> {
    point.strip_prefix(ENTER).map(str::trim).filter(|name| !name.is_empty())
}

/// The parts of the name of a point, or of a pattern. In a pattern, the path may be empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PointName<'a> {
    /// Such as `write`, or `enter` for a function.
    pub operation: &'a str,
    /// The file or the function.
    pub path: &'a str,
    /// The operation that the process made on that file before.
    pub before: Option<&'a str>,
}

impl<'a> PointName<'a> {
    pub fn of(point: &'a str) -> Self {
        let (operation, rest) = point.split_once(' ').unwrap_or((point, ""));
        let (path, before) =
            rest.rsplit_once(FOLLOWING).map_or((rest, None), |(path, before)| (path, Some(before)));
        Self { operation, path, before }
    }

    /// Whether its file is empty on this side of the point, or only one step of replacing the file is done.
    pub fn is_half_written(self, side: Side) -> bool {
        let [create, truncate, rename] =
            [Operation::Create, Operation::Truncate, Operation::Rename].map(Operation::word);
        match side {
            Side::Before => self.before.is_some_and(|before| [create, truncate].contains(&before)),
            Side::After => [create, truncate, rename].contains(&self.operation),
        }
    }
}

/// Whether a pattern means this point. It may leave out the first folders of the path, or the path, and the operation before.
pub fn fits(pattern: &str, point: &str) -> bool {
    if function_of(point).is_some() {
        return pattern == point;
    }
    let PointName { operation, path, before } = PointName::of(pattern);
    let point = PointName::of(point);
    let is_its_end =
        |path: &str| point.path.strip_suffix(path).is_some_and(|rest| rest.is_empty() || rest.ends_with('/'));
    pattern == ANY
        || (operation == point.operation
            && (before.is_none() || before == point.before)
            && (path.is_empty() || is_its_end(&without_numbers(path))))
}

/// Whether a text begins as the name of a point does. `Err` says what is wrong with the rest.
pub fn is_pattern(text: &str) -> Result<bool, String> {
    if function_of(text).is_some() {
        return Ok(true);
    }
    let PointName { operation, before, .. } = PointName::of(text);
    match before.filter(|before| *before != OPEN && !WORDS.contains(before)) {
        Some(before) => Err(format!("a `point` cannot follow `{before}`, only {OPEN}, {}", WORDS.join(", "))),
        None => Ok(text == ANY || WORDS.contains(&operation)),
    }
}

/// How to write a pattern.
pub fn advice() -> String {
    format!(
        "write `{ANY}`, `{ENTER}FUNCTION`, or an operation and a file, such as `rename snap.tmp`. The operations are {}",
        WORDS.join(", ")
    )
}

/// The text with `#` for each number, hash and random word.
pub fn without_numbers(text: &str) -> String {
    let mut plain = String::new();
    for piece in text.split_inclusive(|c: char| !c.is_ascii_alphanumeric()) {
        let word = piece.trim_end_matches(|c: char| !c.is_ascii_alphanumeric());
        let stem = word.trim_end_matches(|c: char| c.is_ascii_digit());
        let is_hex = word.chars().all(|c| c.is_ascii_hexdigit()) && (word.len() > 5 || stem != word);
        if is_hex || stem.contains(|c: char| c.is_ascii_digit()) || looks_random(word) {
            plain.push('#');
        } else {
            plain.push_str(stem);
            if stem != word {
                plain.push('#');
            }
        }
        plain.extend(piece[word.len()..].chars().map(|c| if c.is_control() { '?' } else { c }));
    }
    plain
}

/// Whether letters change their case more often than those of `currentEpoch` or `IOException`.
fn looks_random(word: &str) -> bool {
    let runs: Vec<&str> = word.split(|c: char| c.is_ascii_uppercase()).collect();
    let has_hump = runs[..runs.len() - 1].iter().any(|run| !run.is_empty());
    let is_like_words = runs.iter().all(|run| run.len() != 1)
        && runs.iter().any(|run| run.len() >= 3)
        && !word.ends_with(char::is_uppercase);
    word.len() >= 6 && has_hump && !is_like_words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_keep_words_and_lose_what_differs_between_runs() {
        for (path, plain) in [
            ("member/wal/0000000000000000-00000000000003e9.wal", "member/wal/#-#.wal"),
            ("version-2/log.10000000a", "version-#/log.#"),
            ("snap/db.tmp.123456", "snap/db.tmp.#"),
            ("seg12/currentEpoch.tmp", "seg#/currentEpoch.tmp"),
            ("S-R3F-xYzAbCdE/UfshgCjW.XNgjsnU7", "S-#-#/#.#"),
            ("é\u{1b}[1", "é?[#"),
        ] {
            assert_eq!(without_numbers(path), plain);
            assert_eq!(without_numbers(plain), plain);
        }
    }

    #[test]
    fn a_pattern_may_leave_out_folders_and_the_operation_before() {
        let point = Operation::Write.point("wal/17.log", Some(Operation::Create));
        assert_eq!(point, "write wal/#.log following create");
        for pattern in [ANY, "write", "write 3.log", "write wal/#.log", &point] {
            assert!(fits(pattern, &point) && is_pattern(pattern) == Ok(true), "{pattern}");
        }
        for pattern in ["sync #.log", "write log", "write al/#.log", "write #.log following sync"] {
            assert!(!fits(pattern, &point), "{pattern}");
        }
        assert_eq!(is_pattern("mid_apply"), Ok(false));
        assert!(is_pattern("write a following wrote").is_err());
    }
}
