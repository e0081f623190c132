//! The files in which a node keeps its log, its vote and its snapshots.
//!
//! Invariant: only the names of the files are known here, never their format.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::edit::FileEdit;

/// What a file of a node holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FileKind {
    Log,
    Vote,
    Snapshot,
}

impl FileKind {
    pub const ALL: [FileKind; 3] = [FileKind::Log, FileKind::Vote, FileKind::Snapshot];

    /// The key of this kind under `storage` in a store file.
    pub fn name(self) -> &'static str {
        match self {
            FileKind::Log => "log",
            FileKind::Vote => "vote",
            FileKind::Snapshot => "snapshot",
        }
    }

    /// The full path of this kind's key in a store file, such as `storage.log`.
    pub fn key(self) -> &'static str {
        match self {
            FileKind::Log => "storage.log",
            FileKind::Vote => "storage.vote",
            FileKind::Snapshot => "storage.snapshot",
        }
    }

    /// The kind that the `file` of a fault or a step stands for, if it is `{log}`, `{vote}` or `{snapshot}`.
    pub fn in_placeholder(file: &str) -> Option<FileKind> {
        let name = file.strip_prefix('{')?.strip_suffix('}')?;
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// The files that this edit changes. `None` if the edit is impossible without knowing their format.
    pub fn of_edit(edit: &FileEdit) -> Option<FileKind> {
        match edit {
            FileEdit::TruncateLog { .. } | FileEdit::TornWrite { .. } => Some(FileKind::Log),
            FileEdit::LoseVote | FileEdit::LoseTerm => Some(FileKind::Vote),
            FileEdit::EditHardState { .. }
            | FileEdit::RaiseTerm { .. }
            | FileEdit::SeedLog { .. }
            | FileEdit::CorruptRecord { .. } => None,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Files {
    /// Patterns below the data directory, in which `*` stands for any characters.
    Patterns(Vec<String>),
    /// The store has no such file, for this reason.
    Absent(String),
}

/// What is known about the files of one kind of node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Storage(BTreeMap<FileKind, Files>);

impl Storage {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn set_patterns(&mut self, kind: FileKind, patterns: Vec<String>) {
        self.0.insert(kind, Files::Patterns(patterns));
    }

    /// States that the store has no file of this kind.
    pub fn set_absent(&mut self, kind: FileKind, reason: String) {
        self.0.insert(kind, Files::Absent(reason));
    }

    pub fn patterns(&self, kind: FileKind) -> Result<&[String], MissingFiles> {
        match self.0.get(&kind) {
            Some(Files::Patterns(patterns)) => Ok(patterns),
            Some(Files::Absent(reason)) => Err(MissingFiles { kind, reason: Some(reason.clone()) }),
            None => Err(MissingFiles { kind, reason: None }),
        }
    }

    /// Why no fault can be aimed at the files of this kind.
    pub fn missing(&self, kind: FileKind) -> Option<MissingFiles> {
        self.patterns(kind).err()
    }
}

/// The files of one kind are not known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissingFiles {
    pub kind: FileKind,
    /// Why the store has no such file. Without a reason, the store file only lacks [`FileKind::key`].
    pub reason: Option<String>,
}

impl fmt::Display for MissingFiles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.kind.name();
        match &self.reason {
            Some(reason) => write!(f, "it has no {name} file: {reason}"),
            None => write!(
                f,
                "its {name} files are not known: name them under `{}` in a store file",
                self.kind.key()
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_key_differs_from_a_store_without_such_files() {
        let mut storage = Storage::default();
        storage.set_patterns(FileKind::Log, vec!["wal/*".to_owned()]);
        storage.set_absent(FileKind::Vote, "it is in the log".to_owned());
        assert_eq!(storage.missing(FileKind::Log), None);
        assert_eq!(
            storage.missing(FileKind::Vote).unwrap().to_string(),
            "it has no vote file: it is in the log"
        );
        assert!(storage.missing(FileKind::Snapshot).unwrap().to_string().contains("`storage.snapshot`"));

        let stored = r#"{"log":{"patterns":["wal/*"]},"vote":{"absent":"it is in the log"}}"#;
        assert_eq!(serde_json::to_string(&storage).unwrap(), stored);
        assert_eq!(serde_json::from_str::<Storage>(stored).unwrap(), storage);
    }

    #[test]
    fn only_a_whole_placeholder_names_a_kind() {
        assert_eq!(FileKind::in_placeholder("{snapshot}"), Some(FileKind::Snapshot));
        for literal in ["log", "{log}/*", "{wal}", ""] {
            assert_eq!(FileKind::in_placeholder(literal), None, "{literal}");
        }
    }
}
