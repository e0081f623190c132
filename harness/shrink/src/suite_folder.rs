//! Which files of a folder are suites.
//!
//! Invariant: no file is passed over because of its name if it says that it is a suite, except for hidden files and backups
//! that do not end in `.yaml`.

use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use rundir::audit::AuditRecord;
use suite::{has_any_key, has_system, is_yaml};
use util::files::named;

/// A larger file cannot be read as a suite.
const BYTES_MAX: u64 = 1 << 20;

/// What lies directly in a folder, sorted by name.
#[derive(Default)]
pub struct FolderListing {
    /// The YAML files, and the other files that have the keys of a suite. A command refuses those.
    pub suites: Vec<PathBuf>,
    /// The folders, without links that lead back to this one or above it, and without the saved files of a cluster, which may be YAML too.
    pub folders: Vec<PathBuf>,
}

impl FolderListing {
    pub fn read(folder: &Path) -> io::Result<Self> {
        Self::list(folder).map_err(|error| named(folder, error))
    }

    fn list(folder: &Path) -> io::Result<Self> {
        let real = folder.canonicalize()?;
        let mut paths =
            fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
        paths.sort();
        let (mut folders, mut suites): (Vec<_>, Vec<_>) = paths.into_iter().partition(|path| path.is_dir());
        folders.retain(|inner| !inner.canonicalize().is_ok_and(|inner| real.starts_with(inner)));
        folders.retain(|inner| AuditRecord::read(inner).is_err());
        suites.retain(|file| is_yaml(file) || is_misnamed_suite(file));
        Ok(Self { suites, folders })
    }
}

/// Whether a file has the keys of a suite or of a file of rules, but not its ending. Editors keep their copies in hidden files
/// and in `NAME~`, so those do not count.
fn is_misnamed_suite(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().as_bytes();
    let is_small_file = || path.metadata().is_ok_and(|file| file.is_file() && file.len() <= BYTES_MAX);
    let has_keys = |bytes: Vec<u8>| {
        has_any_key(&bytes, &["version"]) && (has_system(&bytes) || has_any_key(&bytes, &["rules"]))
    };
    !is_yaml(path)
        && !name.starts_with(b".")
        && !name.ends_with(b"~")
        && is_small_file()
        && fs::read(path).is_ok_and(has_keys)
}
