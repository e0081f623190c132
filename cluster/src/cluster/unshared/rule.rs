//! Decides from the lookups of a command whether it misses a file of the clients.
//!
//! Invariant: a path of which any node has its own version is never missed, because nodes and clients may use equal paths.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::calls::Lookup;

pub(super) type Lookups = BTreeSet<(PathBuf, Lookup)>;

/// What a layer has at a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Content {
    /// A folder that the host lacks.
    Folder,
    Empty,
    Bytes,
}

pub(super) struct Layers {
    pub(super) of_clients: BTreeMap<PathBuf, Content>,
    /// The changes of all nodes, and of their commands.
    pub(super) of_nodes: BTreeMap<PathBuf, Content>,
}

fn has(lookups: &Lookups, path: &Path, lookup: Lookup) -> bool {
    lookups.contains(&(path.to_owned(), lookup))
}

fn looks_for(lookups: &Lookups, path: &Path) -> bool {
    has(lookups, path, Lookup::Ask) || has(lookups, path, Lookup::Read)
}

impl Layers {
    /// The files of the clients of which no node has a version with content.
    pub(super) fn files_of_clients(&self) -> impl Iterator<Item = &Path> {
        let is_theirs = |(path, content): &(&PathBuf, &Content)| {
            **content != Content::Folder && self.of_nodes.get(*path) != Some(&Content::Bytes)
        };
        self.of_clients.iter().filter(is_theirs).map(|(path, _)| path.as_path())
    }

    /// The files of the clients that are neither a node's nor the command's own.
    fn unseen<'a>(&'a self, at_node: &Lookups) -> impl Iterator<Item = &'a Path> {
        self.files_of_clients().filter(|path| {
            let is_created = has(at_node, path, Lookup::Create);
            let is_unseen = match self.of_nodes.get(*path) {
                // A file that the command creates and removes is its scratch file.
                None => !is_created,
                // The command has only made sure that the file exists.
                Some(_) => is_created && self.of_clients[*path] == Content::Bytes,
            };
            is_unseen && !has(at_node, path, Lookup::Replace)
        })
    }

    /// A file that the command has looked for by its name.
    pub(super) fn missed_by_name(&self, at_node: &Lookups) -> Option<&Path> {
        self.unseen(at_node).find(|path| looks_for(at_node, path))
    }

    /// Whether the command has looked at a folder that lacks a file of the clients. It may have wanted other files.
    pub(super) fn may_miss_by_listing(&self, at_node: &Lookups) -> bool {
        self.unseen(at_node).any(|path| path.ancestors().any(|folder| looks_for(at_node, folder)))
    }

    /// A file or a folder that the same command reads when it runs in the layer of the clients.
    pub(super) fn missed_by_listing(&self, at_node: &Lookups, at_clients: &Lookups) -> Option<&Path> {
        // The command may read all files of a folder, in which the node has its own.
        let has_own_files = |folder: &Path| {
            self.of_nodes.keys().any(|own| {
                own.parent() == Some(folder)
                    && has(at_node, own, Lookup::Read)
                    && !has(at_node, own, Lookup::Replace)
                    && !looks_for(at_clients, own)
            })
        };
        let is_missed_folder = |folder: &&Path| {
            self.of_clients.contains_key(*folder)
                && looks_for(at_node, folder)
                && has(at_clients, folder, Lookup::Read)
                && !self.of_nodes.keys().any(|own| own.parent() == Some(folder))
        };
        self.unseen(at_node).find_map(|path| {
            let folder = path.parent()?;
            let is_read = has(at_clients, path, Lookup::Read) && !has_own_files(folder);
            Some(folder).filter(is_missed_folder).or(is_read.then_some(path))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::Content::{Bytes, Empty, Folder};
    use super::Lookup::{Ask, Create, Read, Replace};
    use super::*;

    fn of<T: Copy, All: FromIterator<(PathBuf, T)>>(pairs: &[(&str, T)]) -> All {
        pairs.iter().map(|(path, value)| (path.into(), *value)).collect()
    }

    #[test]
    fn a_file_is_missed_by_its_name_unless_the_node_or_the_command_has_its_own() {
        for (what, of_clients, of_node, lookups, is_missed) in [
            ("a test whether it exists", Bytes, None, &[Ask][..], true),
            ("a marker", Empty, None, &[Read], true),
            ("a file that is touched and read", Bytes, Some(Empty), &[Create, Read], true),
            ("no lookup", Bytes, None, &[], false),
            ("the node's file", Bytes, Some(Bytes), &[Read], false),
            ("the node's empty list of errors", Bytes, Some(Empty), &[Ask], false),
            ("an empty output", Bytes, Some(Empty), &[Create, Replace, Read], false),
            ("an empty log", Bytes, Some(Empty), &[Create], false),
            ("a journal that is removed again", Bytes, None, &[Ask, Create, Read], false),
            ("a lock", Empty, Some(Empty), &[Create, Read], false),
        ] {
            let layers = Layers {
                of_clients: of(&[("/tmp/f", of_clients)]),
                of_nodes: of(of_node.map(|content| ("/tmp/f", content)).as_slice()),
            };
            let lookups = lookups.iter().map(|lookup| ("/tmp/f".into(), *lookup)).collect();
            assert_eq!(layers.missed_by_name(&lookups).is_some(), is_missed, "{what}");
        }
    }

    #[test]
    fn a_listing_misses_only_what_the_command_reads_among_the_clients() {
        let missed =
            |of_nodes: &[(&str, Content)], at_node: &[(&str, Lookup)], at_clients: &[(&str, Lookup)]| {
                let of_clients = of(&[("/tmp/a.log", Bytes), ("/tmp/keys", Folder), ("/tmp/keys/k", Empty)]);
                let layers = Layers { of_clients, of_nodes: of(of_nodes) };
                assert!(layers.may_miss_by_listing(&of(at_node)));
                layers.missed_by_listing(&of(at_node), &of(at_clients)).map(|path| path.display().to_string())
            };
        let (tmp, keys, log) = (("/tmp", Read), ("/tmp/keys", Read), ("/tmp/a.log", Read));
        assert_eq!(missed(&[], &[tmp], &[tmp, log]).unwrap(), "/tmp/a.log");
        assert_eq!(missed(&[], &[("/tmp/keys", Ask)], &[keys]).unwrap(), "/tmp/keys");
        assert_eq!(missed(&[("/tmp/keys", Folder)], &[keys], &[keys]).unwrap(), "/tmp/keys");

        assert_eq!(missed(&[], &[tmp], &[tmp, keys, ("/tmp/a.log", Ask)]), None, "a search for other files");
        assert_eq!(missed(&[("/tmp/n.log", Bytes)], &[tmp, ("/tmp/n.log", Read)], &[tmp, log]), None);
        assert_eq!(missed(&[("/tmp/keys/n", Empty)], &[keys], &[keys]), None);
    }
}
