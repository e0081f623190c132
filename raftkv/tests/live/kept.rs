//! Finds the files that earlier releases have left in `tests/releases/` of the workspace.

use std::path::{Path, PathBuf};

/// The files of all releases with this ending.
pub(crate) fn kept(ending: &str) -> Vec<PathBuf> {
    let place = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/releases");
    let files = std::fs::read_dir(place).unwrap().map(|entry| entry.unwrap().path());
    let mut kept: Vec<PathBuf> = files.filter(|path| path.to_string_lossy().ends_with(ending)).collect();
    kept.sort();
    assert!(!kept.is_empty(), "no release has left a {ending}");
    kept
}
