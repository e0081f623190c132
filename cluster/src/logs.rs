//! The end of a log file, for error messages.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::ops::Range;
use std::path::Path;

/// How many lines of each file an error message shows.
pub(crate) const TAIL_LINES: usize = 12;
/// How much of a file is looked at for them. The stacks of all threads may follow the reason of an end.
const TAIL_BYTES: u64 = 256 << 10;
/// Sets a quoted line apart from the name of its file.
const INDENT: &str = "    ";

/// The last lines of a file before the offset `end`, each indented and under its name; empty if there is nothing to show.
pub(crate) fn last_lines(path: &Path, end: u64, count: usize) -> String {
    let text = read(path, 0..end).unwrap_or_default();
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    if lines.is_empty() {
        return String::new();
    }
    let shown = &lines[lines.len().saturating_sub(count)..];
    let mut message = format!("  the end of {}:\n", crate::path_alias::of_user(path).display());
    for line in shown {
        message.push_str(&format!("{INDENT}{line}\n"));
    }
    message
}

/// The lines that a text of `last_lines` quotes, without the names of their files. Runs store such texts.
pub fn quoted_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter_map(|line| line.strip_prefix(INDENT))
}

/// The last lines of this part of a file.
pub(crate) fn lines_in(path: &Path, part: Range<u64>, count: usize) -> Vec<String> {
    let text = read(path, part).unwrap_or_default();
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    lines[lines.len().saturating_sub(count)..].iter().map(|line| (*line).to_owned()).collect()
}

/// The text of a part of a file, limited to its last `TAIL_BYTES`.
fn read(path: &Path, part: Range<u64>) -> std::io::Result<String> {
    let mut file = File::open(path)?;
    let end = file.metadata()?.len().min(part.end);
    // The file may have been shortened since.
    let start = if part.start > end && end > TAIL_BYTES { 0 } else { part.start };
    let start = file.seek(SeekFrom::Start(end.saturating_sub(TAIL_BYTES).max(start)))?;
    let mut bytes = Vec::new();
    file.take(end.saturating_sub(start)).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_is_shown() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("log");
        assert_eq!(last_lines(&path, u64::MAX, 2), "");
        std::fs::write(&path, b"a\nb\n\nc\xff\n").unwrap();
        let shown = last_lines(&path, u64::MAX, 2);
        assert!(shown.starts_with(&format!("  the end of {}:\n    b\n    c", path.display())), "{shown}");
        assert!(!shown.contains("    a"), "{shown}");
        assert_eq!(lines_in(&path, 2..u64::MAX, 9), ["b", "c\u{fffd}"]);
        assert_eq!(lines_in(&path, 2..4, 9), ["b"]);
        assert_eq!(lines_in(&path, 99..u64::MAX, 9), Vec::<String>::new());
    }

    #[test]
    fn quoted_lines_are_read_as_they_were_printed() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("log");
        let printed = ["  the end of time:", "\tat a | b", "    deep"];
        std::fs::write(&path, printed.join("\n")).unwrap();
        let of_two_files = last_lines(&path, u64::MAX, 3).repeat(2);
        assert_eq!(quoted_lines(&of_two_files).collect::<Vec<_>>(), printed.repeat(2));
    }
}
