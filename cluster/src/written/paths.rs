//! What a store file says about the files of a node: which hold data, and which do not.

use std::path::{Path, PathBuf};

use stores::node_directory::{DATA, HOME, SHARED};
use stores::storage::{FileKind, Storage};

use crate::calls::plain;
use crate::data::matches;
use crate::path_alias;

#[derive(Clone, Debug, Default)]
pub(crate) struct DataPaths {
    data_directory: PathBuf,
    /// The patterns of `not-data`, as absolute paths.
    not_data: Vec<PathBuf>,
    /// The patterns under `storage`, below the data directory.
    storage: Vec<String>,
}

impl DataPaths {
    /// For the node with this directory.
    pub(crate) fn new(directory: &Path, not_data: &[String], storage: &Storage) -> Self {
        let run = directory.ancestors().nth(2).unwrap_or(directory);
        let tops = [
            ("{data}", directory.join(DATA)),
            ("$HOME", directory.join(HOME)),
            ("{shared}", run.join(SHARED)),
        ];
        let absolute = |pattern: &String| {
            let pattern = Path::new(pattern);
            let below_top =
                tops.iter().find_map(|(name, top)| Some(top.join(pattern.strip_prefix(name).ok()?)));
            plain(&below_top.unwrap_or_else(|| directory.join(pattern)))
        };
        let storage = FileKind::ALL.into_iter().flat_map(|kind| storage.patterns(kind).unwrap_or_default());
        Self {
            data_directory: directory.join(DATA),
            not_data: not_data.iter().map(absolute).collect(),
            storage: storage.cloned().collect(),
        }
    }

    /// Whether `not-data` names this absolute path, or a folder above it.
    pub(crate) fn excludes(&self, path: &Path) -> bool {
        let is_named = |path: &Path| self.not_data.iter().any(|pattern| fits(pattern, path));
        !self.not_data.is_empty()
            && path.ancestors().chain(path_alias::of_user(path).ancestors()).any(is_named)
    }

    /// Whether `not-data` names this path, which starts at the data directory, or a folder above it.
    pub(crate) fn excludes_below_data(&self, path: &Path) -> bool {
        self.excludes(&plain(&self.data_directory.join(path)))
    }

    /// Whether `storage` names this path, which starts at the data directory.
    pub(crate) fn is_named_as_storage(&self, path: &Path) -> bool {
        !path.starts_with("..") && self.storage.iter().any(|pattern| fits(pattern.as_ref(), path))
    }
}

fn fits(pattern: &Path, path: &Path) -> bool {
    matches(pattern.as_os_str().as_encoded_bytes(), path.as_os_str().as_encoded_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_excludes_files_and_whole_folders() {
        let patterns =
            ["{shared}/backups/", "{data}/*.bak", "./dumps", "$HOME/.kv", "/tmp/kv-*"].map(String::from);
        let paths = DataPaths::new("/run/nodes/n1".as_ref(), &patterns, &Storage::default());
        for (path, is_excluded) in [
            ("/run/shared/backups/n1/7", true),
            ("/run/shared/backups-2", false),
            ("/run/nodes/n1/data/old/table.bak", true),
            ("/run/nodes/n1/data/table", false),
            ("/run/nodes/n1/home/.kv/history", true),
            ("/tmp/kv-n1/profile", true),
        ] {
            assert_eq!(paths.excludes(path.as_ref()), is_excluded, "{path}");
        }
        assert!(
            paths.excludes_below_data("../dumps/1".as_ref())
                && !paths.excludes_below_data("dumps/1".as_ref())
        );
    }
}
