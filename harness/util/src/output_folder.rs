//! The folder of `--out`, which git is told to ignore.
//!
//! Invariant: only a folder that holds nothing but our output gets a `.gitignore`, and an existing one is never replaced.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::Path;

use crate::files::named;

/// The default folders. An earlier release, or a command that writes below them, may have made them without the file.
const DEFAULTS: [&str; 2] = ["raftcheck-runs", "raftcheck-profile"];
const RULES: &str = "# raftcheck has written this file, because runs do not belong in a commit.\n*\n";

/// Makes an output folder, unless it exists. The error names the folder.
pub fn create(folder: &Path) -> io::Result<()> {
    let is_new = !folder.exists() && !folder.as_os_str().is_empty();
    fs::create_dir_all(folder).map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => {
            named(folder, io::Error::new(ErrorKind::NotADirectory, "this is no directory"))
        }
        _ => named(folder, error),
    })?;
    let default = DEFAULTS.into_iter().map(Path::new).find(|default| folder.starts_with(default));
    let Some(own) = default.or(is_new.then_some(folder)) else { return Ok(()) };
    let file = own.join(".gitignore");
    match File::create_new(&file).and_then(|mut new| new.write_all(RULES.as_bytes())) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(named(&file, error)),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_new_folder_is_ignored() {
        let place = tempfile::tempdir().unwrap();
        let at = |name: &str| place.path().join(name);
        create(&at("build/runs")).unwrap();
        assert_eq!(fs::read_to_string(at("build/runs/.gitignore")).unwrap(), RULES);
        create(&at("build")).unwrap();
        assert!(!at("build/.gitignore").exists());
    }
}
