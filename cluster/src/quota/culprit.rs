//! Finds the file or folder that takes most of a quota, for the message. No verdict depends on it.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::FILE_BYTES;
use super::tmpfs::{Entry, OpenFile, Tmpfs, bytes_of, children};
use crate::{path_alias, procfs};

/// A folder is named in place of its largest entry if that has less than one part in this many.
const PARTS_MAX: u64 = 10;

/// What has filled a layer. Each path is the one that the writer uses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Culprit {
    File(String),
    /// The many files in this folder.
    Folder(String),
    /// Probably a copy of this file of the host. An overlay gives a copy its name only when it is complete.
    Copy(String),
}

impl Culprit {
    pub(super) fn file(path: &Path) -> Self {
        Self::File(shown(path))
    }
}

impl std::fmt::Display for Culprit {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let shown = |path: &str| path.replace(char::is_control, "?");
        match self {
            Self::File(path) => write!(f, "with {}", shown(path)),
            Self::Folder(path) => write!(f, "with the files in {}", shown(path)),
            Self::Copy(path) => {
                write!(f, "probably with a copy of {}, which was opened for writing", shown(path))
            }
        }
    }
}

fn shown(path: &Path) -> String {
    path_alias::of_user(path).to_string_lossy().into_owned()
}

/// What takes most of the `used` bytes of these file systems.
pub(super) fn find(file_systems: &[Arc<Tmpfs>], used: u64) -> Option<Culprit> {
    let entries = Vec::from_iter(file_systems.iter().flat_map(|tmpfs| tmpfs.entries()));
    let weigh = |entry: &Entry| (entry.path.clone(), bytes_of(&entry.found).max(FILE_BYTES));
    let mut weights = Vec::from_iter(entries.iter().map(weigh));
    let unexplained =
        |weights: &[(PathBuf, u64)]| used.saturating_sub(weights.iter().map(|(_, bytes)| bytes).sum());
    if unexplained(&weights) > used / 2 {
        weights.extend(removed_but_open(file_systems));
    }
    match unexplained(&weights) {
        bytes if bytes > used / 2 => being_copied(&entries, bytes).map(|path| Culprit::Copy(shown(&path))),
        _ => Some(heaviest(&weights)),
    }
}

/// The files that have no name any more, with their former paths.
fn removed_but_open(file_systems: &[Arc<Tmpfs>]) -> BTreeMap<PathBuf, u64> {
    let weight = |process: i32, link: PathBuf| {
        link.read_link().ok().filter(|path| path.as_os_str().as_bytes().ends_with(b" (deleted)"))?;
        let file = OpenFile { process, descriptor: link.file_name()?.to_str()?.parse().ok()? };
        let (path, id) = file.in_memory()?;
        file_systems.iter().find(|tmpfs| tmpfs.id() == id)?;
        Some((path, bytes_of(&fs::metadata(link).ok()?)))
    };
    let of_process = |process: i32| {
        children(format!("/proc/{process}/fd").as_ref()).filter_map(move |link| weight(process, link))
    };
    procfs::ids().into_iter().flat_map(of_process).collect()
}

/// A file of the host with at least this many bytes. An overlay copies the folder before the file, so the newest folder is the likeliest.
fn being_copied(entries: &[Entry], bytes: u64) -> Option<PathBuf> {
    let mut folders = Vec::from_iter(entries.iter().filter(|entry| entry.found.is_dir()));
    folders.sort_by_key(|folder| std::cmp::Reverse(folder.found.created().ok()));
    // Only a directory could be the mount point of a simulated disk.
    let length = |file: fs::DirEntry| {
        file.file_type().ok().filter(fs::FileType::is_file)?;
        Some((file.metadata().ok()?.len(), file.path()))
    };
    let largest = |folder: &&Entry| fs::read_dir(&folder.path).ok()?.flatten().filter_map(length).max();
    folders.iter().filter_map(largest).find(|(length, _)| *length >= bytes).map(|(_, path)| path)
}

/// Descends from the root into the heaviest entry of each folder, as long as one stands out.
fn heaviest(weights: &[(PathBuf, u64)]) -> Culprit {
    let mut path = PathBuf::from("/");
    loop {
        let mut entries = BTreeMap::new();
        for (other, bytes) in weights {
            if let Some(name) = other.strip_prefix(&path).ok().and_then(|below| below.iter().next()) {
                *entries.entry(name).or_insert(0) += bytes;
            }
        }
        let total: u64 = entries.values().sum();
        match entries.into_iter().max_by_key(|(_, bytes)| *bytes) {
            None => return Culprit::file(&path),
            Some((name, bytes)) if bytes * PARTS_MAX >= total => path.push(name),
            Some(_) => return Culprit::Folder(shown(&path)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_file_is_named_and_many_small_ones_are_named_by_their_folder() {
        let with_spool = |large: &[(&str, u64)]| {
            let small = (0..100).map(|number| (PathBuf::from(format!("/var/spool/{number}")), 1));
            heaviest(&Vec::from_iter(small.chain(large.iter().map(|(path, bytes)| (path.into(), *bytes)))))
        };
        assert_eq!(with_spool(&[("/tmp/a", 60)]), Culprit::Folder("/var/spool".to_owned()));
        assert_eq!(with_spool(&[("/tmp/a", 60), ("/tmp/b", 70)]), Culprit::File("/tmp/b".to_owned()));
        assert_eq!(with_spool(&[("/var/spool/log", 30)]), Culprit::File("/var/spool/log".to_owned()));
    }
}
