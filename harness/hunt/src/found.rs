//! The folder of suites that have failed once. People commit it, and `hunt` and `run` try its suites first.
//!
//! Each subject has a folder of its own. A suite that failed under one setting says nothing about the store under another.

use std::path::{Path, PathBuf};
use std::{fs, io};

use basics::files;
use basics::files::named;
use suite::{Expect, Suite};

use super::store::Store;

/// The usual folder.
pub const FOLDER: &str = "raftcheck-found";

/// The name of a subject, and of its folder: `raftkv+fsync=never`, or `raftkv+mixed` for a suite.
pub fn key(store: &str, suite: Option<&str>, sets: &[String]) -> String {
    let mut sets: Vec<&str> = sets.iter().map(String::as_str).collect();
    sets.sort_unstable();
    let parts: Vec<&str> = [store].into_iter().chain(suite).chain(sets).collect();
    parts.join("+").replace(|c: char| !c.is_alphanumeric() && !"+=-_.,".contains(c), "-")
}

/// The suites in the folder of a subject, sorted by name.
pub fn files(folder: &Path) -> Vec<PathBuf> {
    let mut files: Vec<PathBuf> = fs::read_dir(folder)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path())
        .filter(|path| suite::is_suite(path))
        .collect();
    files.sort();
    files
}

/// A file for a new suite of this name. A file that is there may have been shrunk or edited.
pub fn free_file(folder: &Path, name: &str) -> PathBuf {
    let mut file = folder.join(format!("{name}.yaml"));
    for number in 2.. {
        if file.symlink_metadata().is_err() {
            break;
        }
        file = folder.join(format!("{name}-{number}.yaml"));
    }
    file
}

/// Writes a suite below these lines of comment. `text` makes the suite from the word after `use:`.
pub fn save(path: &Path, lines: &[String], text: &dyn Fn(&str) -> String, store: &Store) -> io::Result<()> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    fs::create_dir_all(folder).map_err(|error| named(folder, error))?;
    files::replace(path, (comment(lines) + &text(&store.word_in(folder))).as_bytes())
}

/// These lines as a comment of YAML.
pub fn comment(lines: &[String]) -> String {
    lines.iter().map(|line| format!("# {}\n", line.replace(char::is_control, " "))).collect()
}

/// Keeps the violated checks, which must hold from now on. A named check of traces that has nothing to judge would leave the suite undecided
/// after the bug is mended.
pub(super) fn narrow_checks(suite: &mut Suite, violated: &[&str]) {
    let first = suite.checks.first().cloned();
    suite.checks.retain(|used| violated.contains(&used.check.as_str()));
    if suite.checks.is_empty() {
        suite.checks.extend(first);
    }
    suite.expect = Expect::Safe;
}
