//! Wipes and copies of the files that a node keeps beside `{data}`: in its working directory, `HOME` and `TMPDIR`.
//!
//! Invariant: `{data}` and the files of the harness are left out.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use stores::node_directory::{DATA, is_of_harness};

use super::{DataError, EditPaths, clear_entries, copy_entries, failed};
use stores::edit::DataEdit;

fn is_own(name: &OsStr) -> bool {
    name != DATA && !is_of_harness(name)
}

/// The folder for these files that belongs to a copy of `{data}`.
pub(crate) fn folder_of(copy: &Path) -> PathBuf {
    copy.with_extension("workdir")
}

/// Replaces the files in `to` by those in `from`, and returns their number.
pub(crate) fn replace(from: &Path, to: &Path) -> Result<usize, DataError> {
    fs::create_dir_all(to).map_err(failed("create", to))?;
    clear_entries(to, is_own)?;
    copy_entries(from, to, is_own)
}

/// Repeats an edit of a whole data directory. Returns the words to add to its proof.
pub(crate) fn edit(paths: &EditPaths, edit: &DataEdit) -> Result<&'static str, DataError> {
    let directory = paths.data.with_file_name("");
    let copy = |name: &str| folder_of(&paths.copies.join(name));
    match (edit, &paths.other) {
        (DataEdit::Wipe, _) => clear_entries(&directory, is_own)?,
        (DataEdit::Save { name }, _) => _ = replace(&directory, &copy(name))?,
        (DataEdit::Restore { name, .. }, _) => _ = replace(&copy(name), &directory)?,
        (DataEdit::Swap { .. }, Some(other)) => {
            let (other, aside) = (other.with_file_name(""), copy(".swap"));
            for (from, to) in [(&directory, &aside), (&other, &directory), (&aside, &other)] {
                replace(from, to)?;
            }
            fs::remove_dir_all(&aside).map_err(failed("remove", &aside))?;
        }
        _ => return Ok(""),
    }
    Ok(" (and the files of the working directory and HOME, which are not counted)")
}
