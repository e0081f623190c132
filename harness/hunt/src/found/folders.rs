//! Finds the folders in which hunts may have kept suites, and reads which store file each suite names.
//!
//! Invariant: a folder above the store file is searched only if it has the same owner. A suite can start programs, and anybody
//! may write to a place such as /tmp. The search ends at the top of the repository, or at `/` outside of one.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use shrink::suite_folder::FolderListing;
use util::files::shown;

use super::FOLDER;

/// Why a root such as `raftcheck-found` is searched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// `--found` names the root, or the root is in the working directory.
    Chosen,
    /// The root lies beside a store file or a suite of the command.
    Beside,
    /// The root lies in a folder above a store file or a suite of the command.
    Above,
}

/// A root, or a folder below one.
pub(super) struct Folder {
    pub(super) path: PathBuf,
    pub(super) origin: Origin,
    /// 0 for a root, and 1 for the folder of a subject.
    pub(super) depth: usize,
    pub(super) suites: Vec<(PathBuf, NamedStore)>,
    /// Why its files cannot be listed.
    pub(super) error: Option<io::Error>,
}

/// What a suite has after `use:`.
pub(super) enum NamedStore {
    BuiltIn,
    File {
        name: String,
        folder: PathBuf,
        file_name: PathBuf,
    },
    /// A store file that is missing or has mistakes, as the suite spells it.
    Unreadable(String),
}

impl Folder {
    pub(super) fn name(&self) -> String {
        self.path.file_name().unwrap_or_default().to_string_lossy().into_owned()
    }
}

/// All folders below `chosen`, and below the roots in and above the folders in `near`.
pub(super) fn all(chosen: &Path, near: &[PathBuf]) -> Vec<Folder> {
    let mut roots = vec![(chosen.to_owned(), Origin::Chosen)];
    let near: Vec<PathBuf> = near.iter().filter_map(|folder| folder.canonicalize().ok()).collect();
    roots.extend(near.iter().map(|folder| (folder.join(FOLDER), Origin::Beside)));
    roots.extend(near.iter().flat_map(|folder| roots_above(folder)).map(|root| (root, Origin::Above)));
    let mut seen = Vec::new();
    let mut folders = Vec::new();
    for (root, origin) in roots {
        if let Ok(real) = root.canonicalize()
            && !seen.contains(&real)
        {
            seen.push(real);
            let root = if origin == Origin::Chosen { root } else { shown(&root).into() };
            collect(root, origin, 0, &mut folders);
        }
    }
    folders
}

fn roots_above(folder: &Path) -> Vec<PathBuf> {
    let owner = |path: &Path| path.metadata().ok().map(|metadata| metadata.uid());
    let mut roots = Vec::new();
    for (inner, outer) in folder.ancestors().zip(folder.ancestors().skip(1)) {
        if inner.join(".git").exists() {
            break;
        }
        let root = outer.join(FOLDER);
        if owner(&root) == owner(folder) {
            roots.push(root);
        }
    }
    roots
}

fn collect(path: PathBuf, origin: Origin, depth: usize, folders: &mut Vec<Folder>) {
    let (listing, error) = match FolderListing::read(&path) {
        Ok(listing) => (listing, None),
        Err(error) => (FolderListing::default(), Some(error)),
    };
    let mut suites = Vec::new();
    for file in listing.suites {
        let bytes = fs::read(&file).unwrap_or_default();
        // A file that is neither a suite nor a store file is a damaged suite. So is any file in the folder of a subject.
        if depth == 1 || !suite::describes_store(&bytes) {
            suites.push((file, named_store(&path, &bytes)));
        }
    }
    folders.push(Folder { path, origin, depth, suites, error });
    for inner in listing.folders {
        collect(inner, origin, depth + 1, folders);
    }
}

fn named_store(folder: &Path, suite: &[u8]) -> NamedStore {
    let Some(written) = suite::store_file_of(suite) else { return NamedStore::BuiltIn };
    let read = || {
        let file = folder.join(&written);
        let folder = file.parent()?.canonicalize().ok()?;
        let store = suite::read_store(&written, &fs::read(&file).ok()?, &folder).ok()?;
        Some(NamedStore::File { name: store.name, folder, file_name: file.file_name()?.into() })
    };
    read().unwrap_or(NamedStore::Unreadable(written))
}
