//! Whether a node has stored any data on its disk. If no node has, disk faults had nothing to lose.
//!
//! Invariant: only what the node changes while it serves counts, because a start also writes configuration and empty tables.

use super::store::DiskStore;
use crate::written::{DataPaths, Purpose};

/// What a node has done with one file.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct FileUse {
    is_changed: bool,
    /// Whether the node has synced or read the changed file.
    is_relied_on: bool,
}

#[derive(Default)]
pub(super) struct Usage {
    pub(super) paths: DataPaths,
    pub(super) is_serving: bool,
    has_stored_data: bool,
}

impl Usage {
    pub(super) fn note_change(&self, store: &mut DiskStore, file: u64) {
        store.used_mut(file).into_iter().for_each(|used| used.is_changed |= self.is_serving);
    }

    /// Notes a sync or a read of the file.
    pub(super) fn note_reliance(&mut self, store: &mut DiskStore, file: u64) {
        if let Some(used) = store.used_mut(file).filter(|used| used.is_changed && !used.is_relied_on) {
            used.is_relied_on = true;
            // The file may be gone when somebody asks.
            self.has_stored_data(store);
        }
    }

    /// Looks at the files that exist now, and remembers a yes. So call it also before an edit removes files.
    pub(super) fn has_stored_data(&mut self, store: &DiskStore) -> bool {
        let is_data = |(path, number): &(std::path::PathBuf, u64)| {
            let Ok(inode) = store.inode(*number) else { return false };
            let used = inode.used;
            if !used.is_changed || inode.is_directory() || self.paths.excludes_below_data(path) {
                return false;
            }
            match Purpose::of(path) {
                _ if self.paths.is_named_as_storage(path) => true,
                Purpose::Runtime => false,
                // Only the use tells a write-ahead log from output for people.
                Purpose::Log | Purpose::Cache => used.is_relied_on,
                Purpose::Unknown => true,
            }
        };
        self.has_stored_data = self.has_stored_data || store.walk().iter().any(is_data);
        self.has_stored_data
    }
}

#[cfg(test)]
mod tests {
    use std::time::UNIX_EPOCH;

    use super::super::Metadata;
    use super::super::content::File;
    use super::super::store::{FileCreator, InodeKind, ROOT};
    use super::*;

    #[test]
    fn data_is_what_a_serving_node_changes_apart_from_its_output() {
        for (name, steps, is_data) in [
            ("table", "serve change", true),
            ("table", "change sync serve read", false),
            ("table", "serve change remove", false),
            ("table", "serve change sync remove", true),
            ("server.log", "serve change", false),
            ("server.log", "serve read change", false),
            ("kv.log", "serve change sync", true),
            ("kv.log", "serve change read remove", true),
            ("kv.pid", "serve change sync", false),
        ] {
            let creator = FileCreator { owner: (0, 0), now: UNIX_EPOCH };
            let mut store = DiskStore::new(Metadata::Journal, 1 << 20, creator);
            let file =
                store.make(ROOT, name.as_ref(), InodeKind::File(File::default()), 0o600, creator).unwrap();
            let mut usage = Usage::default();
            for step in steps.split(' ') {
                match step {
                    "serve" => usage.is_serving = true,
                    "change" => usage.note_change(&mut store, file),
                    "read" | "sync" => usage.note_reliance(&mut store, file),
                    _ => store.unlink(ROOT, name.as_ref(), UNIX_EPOCH).unwrap(),
                }
            }
            assert_eq!(usage.has_stored_data(&store), is_data, "{name}: {steps}");
        }
    }
}
