//! The store that a command tests if its command line names none: the store file of this folder that says `default: true`.
//!
//! Invariant: without that mark, a command that has a store of its own keeps it, so a new store file changes no script.

use std::path::{Path, PathBuf};

use report::terminal::note;
use util::exit::Failure;
use util::shell;

/// A larger YAML file is no store file, and is not read.
const BYTES_MAX: u64 = 1 << 20;
/// A message names at most this many files.
const NAMED_MAX: usize = 3;

/// The store files of the working directory, by name.
struct StoreFiles {
    all: Vec<PathBuf>,
    marked: Vec<PathBuf>,
}

impl StoreFiles {
    fn here() -> Self {
        let entries = std::fs::read_dir(".").into_iter().flatten().flatten();
        let mut paths: Vec<PathBuf> = entries.map(|entry| entry.file_name().into()).collect();
        paths.sort();
        let mut files = Self { all: Vec::new(), marked: Vec::new() };
        for path in paths.into_iter().filter(|path| suite::is_yaml(path)) {
            if !path.metadata().is_ok_and(|file| file.is_file() && file.len() <= BYTES_MAX) {
                continue;
            }
            let bytes = std::fs::read(&path).unwrap_or_default();
            if suite::is_default_store(&bytes) {
                files.marked.push(path.clone());
            } else if !suite::describes_store(&bytes) {
                continue;
            }
            files.all.push(path);
        }
        files
    }

    fn default(&self) -> Result<Option<PathBuf>, Failure> {
        match &self.marked[..] {
            [] => Ok(None),
            [file] => {
                note(&format!("testing {}, the default store of this folder", shell::path(file)));
                Ok(Some(file.clone()))
            }
            several => Err(Failure::usage(format!(
                "several store files say `default: true`: {}\n  remove that line from all but one, or name the store",
                listed(several)
            ))),
        }
    }
}

fn listed(files: &[PathBuf]) -> String {
    let mut names = Vec::from_iter(files.iter().take(NAMED_MAX).map(|file| shell::path(file).to_string()));
    if files.len() > NAMED_MAX {
        names.push(format!("and {} more", files.len() - NAMED_MAX));
    }
    names.join(", ")
}

/// Whether a file of this folder has the mark.
pub(super) fn exists() -> bool {
    !StoreFiles::here().marked.is_empty()
}

/// The default store, for a command that otherwise tests a bundled one. `command` would test a store if its name followed.
pub(super) fn instead_of_bundled(command: &str) -> Result<Option<PathBuf>, Failure> {
    let files = StoreFiles::here();
    let default = files.default()?;
    if let (None, Some(first)) = (&default, files.all.first()) {
        note(&format!(
            "note: this does not test {}. To test yours: raftcheck {command} {}\n  \
             Or add `default: true` to that file, and leave its name out.",
            listed(&files.all),
            shell::path(first)
        ));
    }
    Ok(default)
}

/// The default store, or else the only store file, for a command that needs one. `command` is as for [`instead_of_bundled`].
pub(super) fn required(command: &str) -> Result<PathBuf, Failure> {
    let files = StoreFiles::here();
    match (files.default()?, &files.all[..]) {
        (Some(file), _) => Ok(file),
        (None, [only]) => {
            note(&format!("testing {}, the only store file of this folder", shell::path(only)));
            Ok(only.clone())
        }
        (None, []) => Err(Failure::usage(format!(
            "this folder has no store file\n  `raftcheck init` writes one. Or name a file or a built-in store: raftcheck {command} STORE"
        ))),
        (None, several) => Err(Failure::usage(format!(
            "this folder has several store files: {}\n  add `default: true` to one of them, or name it: raftcheck {command} {}",
            listed(several),
            shell::path(several.first().map_or(Path::new(""), PathBuf::as_path))
        ))),
    }
}
