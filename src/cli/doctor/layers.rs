//! Whether the nodes' changes to the host's files are thrown away, or refused.

use std::path::PathBuf;

use checker::history::visible;
use cluster::layer::ReadOnlyFolder;

use super::Diagnosis;

pub(super) const LAYERS: &str = "a layer for each node (overlayfs)";
const FOLDERS_SHOWN: usize = 12;

/// A read-only folder is a problem only if stores are likely to write to it.
pub(super) fn diagnosis(read_only: &[ReadOnlyFolder]) -> Diagnosis {
    let usual = ["/tmp", "/run"].map(PathBuf::from).into_iter().chain(std::env::current_dir());
    let usual = Vec::from_iter(usual);
    let is_usual = |folder: &ReadOnlyFolder| {
        folder.path.parent().is_some() && usual.iter().any(|path| path.starts_with(&folder.path))
    };
    let mut reasons = Vec::from_iter(read_only.iter().map(|folder| &folder.reason));
    reasons.sort();
    reasons.dedup();
    let line = |reason: &String| {
        let mut folders = Vec::from_iter(read_only.iter().filter(|folder| folder.reason == *reason));
        folders.sort_by_key(|folder| (!is_usual(folder), folder.path.components().count()));
        let mut paths =
            Vec::from_iter(folders.iter().take(FOLDERS_SHOWN).map(|folder| folder.path.to_string_lossy()));
        if folders.len() > FOLDERS_SHOWN {
            paths.push(format!("and {} more", folders.len() - FOLDERS_SHOWN).into());
        }
        format!("\nread-only, because {reason}: {}", visible(&paths.join(" ")))
    };
    let list: String = reasons.into_iter().map(line).collect();
    let result = if read_only.iter().any(is_usual) {
        Err(format!(
            "a node cannot write to some folders of the host{list}\nto fix it: use Linux 5.11 or later and a local file system such as \
             ext4, or list the paths that your store changes under `writable`"
        ))
    } else {
        Ok(format!("what a node changes on the host is thrown away{list}"))
    };
    Diagnosis::new(LAYERS, false, result)
}
