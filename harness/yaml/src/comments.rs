//! Values that lose their end to a comment: in `point: create #.log`, YAML reads only `create`.
//!
//! Invariant: `# words` after a value never gets a warning, and neither does a comment after a number.

use std::ops::Range;

use super::diagnostics::{Diagnostic, Diagnostics, SourceSpan};

/// The key of crash points, in which `#` stands for a number in a file name.
const POINT: &str = "point";

/// Warns if the comment after the unquoted value at `value` looks like the rest of that value.
pub(crate) fn warn_if_cut(source: &str, value: Range<usize>, key: &str, out: &mut Diagnostics) {
    let text = source[value.clone()].trim_end();
    let end = value.start + text.len();
    let rest = source[end..].lines().next().unwrap_or_default().trim_end();
    let Some(comment) = rest.trim_start().strip_prefix('#') else { return };
    // A comment that is set off by several spaces is meant as one.
    if text.is_empty() || !rest.starts_with(" #") || !continues(key, text, comment) {
        return;
    }
    let place = SourceSpan::file(end + 1..end + rest.len());
    let last_line = text.lines().last().unwrap_or_default().trim();
    out.warn(
        Diagnostic::new(
            place,
            format!("YAML reads `#{comment}` as a comment, so the value ends with `{last_line}`"),
        )
        .help("if it belongs to the value, put the whole value in quotes")
        .help("if it is a comment, write two spaces before the `#`"),
    );
}

/// Whether `comment`, the text after a `#`, probably belongs to the value before it.
fn continues(key: &str, value: &str, comment: &str) -> bool {
    let is_detached = comment.is_empty() || comment.starts_with([' ', '\t']);
    if key == POINT {
        return !is_detached || comment.is_empty() || comment.starts_with(" following ");
    }
    let has_several_words = value.contains(' ');
    let is_number = !has_several_words && value.starts_with(|c: char| c.is_ascii_digit());
    if is_detached || is_number || comment.starts_with("# ") || comment.chars().all(|c| c == '#') {
        return false;
    }
    let first_word = comment.split(' ').next().unwrap_or_default().trim_end_matches([':', ',', '.']);
    let looks_like_data = first_word.contains(|c: char| c.is_ascii_digit() || "./\\{[(_=*#".contains(c));
    let follows_an_option =
        value.rsplit(' ').next().is_some_and(|word| word.starts_with('-')) && first_word == comment;
    looks_like_data || (has_several_words && follows_an_option) || comment.contains(" {")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree;

    fn warnings(source: &str) -> usize {
        let mut out = Diagnostics::default();
        tree::parse(source, &mut out).unwrap();
        out.into_warnings("a.yaml", source, &[]).map_or(0, |warnings| warnings.all().len())
    }

    #[test]
    fn a_value_that_lost_its_end_gets_a_warning() {
        for source in [
            "point: sync #.wal\nhow: kill",
            "point: rename #\r\nhow: kill",
            "point: write # following create",
            "point:\n  - sync log\n  - unlink #seg",
            "has: leader #1",
            "start: ./kv --room #main",
            "start: ./kv\n  --tag #a --data {data}\nname: b",
            "never: failed #(\\d+)",
        ] {
            assert_eq!(warnings(source), 1, "{source}");
        }
    }

    #[test]
    fn a_real_comment_gets_none() {
        for source in [
            "point: sync log # the journal",
            "point: 'sync #.wal' #.wal",
            "point: sync  #.wal",
            "nodes: 3 #5",
            "target: leader #follower",
            "start: ./kv {data} #the server",
            "name: a #TODO: rename",
            "name: a #名字",
            "name: a ## note",
            "faults: #.old\n  every: 1s",
            "name: a\n#.b",
        ] {
            assert_eq!(warnings(source), 0, "{source}");
        }
    }
}
