//! What a suite can ask of the transactions of a SQL client: their isolation level, the nodes that serve their reads, and pauses.
//!
//! The workloads declare these settings, the client obeys them, and the promise of the store follows from them.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::params::{Param, Params, Setting, SettingType};

/// An isolation level of the SQL standard, as a session asks for it. What a database then provides differs between databases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Level {
    ReadUncommitted,
    ReadCommitted,
    RepeatableRead,
    Serializable,
}

impl Level {
    /// The levels, weakest first.
    pub const ALL: [Self; 4] =
        [Self::ReadUncommitted, Self::ReadCommitted, Self::RepeatableRead, Self::Serializable];

    /// The word in store files and suites.
    pub const fn word(self) -> &'static str {
        match self {
            Self::ReadUncommitted => "read-uncommitted",
            Self::ReadCommitted => "read-committed",
            Self::RepeatableRead => "repeatable-read",
            Self::Serializable => "serializable",
        }
    }

    /// Reads a level as a file or a server spells it: `repeatable-read`, `repeatable read` or `REPEATABLE-READ`.
    pub fn named(text: &str) -> Option<Self> {
        let word = text.trim().to_ascii_lowercase().replace([' ', '_'], "-");
        Self::ALL.into_iter().find(|level| level.word() == word)
    }
}

/// The level as a statement spells it: `REPEATABLE READ`.
impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.word().to_ascii_uppercase().replace('-', " "))
    }
}

/// The nodes that serve a transaction which only reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Reads {
    /// A node that also takes writes.
    #[default]
    Primary,
    /// The client's own node, which may be a replica.
    Replica,
}

impl Reads {
    pub fn named(word: &str) -> Option<Self> {
        match word {
            "primary" => Some(Self::Primary),
            "replica" | "any" => Some(Self::Replica),
            _ => None,
        }
    }
}

/// The value of a setting that leaves the choice to the store file.
const DEFAULT: &str = "default";

pub const LEVEL: Setting = Setting {
    name: "level",
    kind: SettingType::Word(&[
        DEFAULT,
        Level::ReadUncommitted.word(),
        Level::ReadCommitted.word(),
        Level::RepeatableRead.word(),
        Level::Serializable.word(),
    ]),
    default: Some(DEFAULT),
    doc: "The isolation level that a SQL client asks for. The default is that of the store file.",
};

pub const READS: Setting = Setting {
    name: "reads",
    kind: SettingType::Word(&[DEFAULT, "primary", "replica"]),
    default: Some(DEFAULT),
    doc: "Where a SQL client runs the transactions that only read. The default is that of the store file.",
};

pub const PAUSE: Setting = Setting {
    name: "pause",
    kind: SettingType::Duration,
    default: Some("0s"),
    doc: "The longest random pause of a SQL client between two statements. Pauses make more transactions overlap.",
};

/// The values of [`LEVEL`], [`READS`] and [`PAUSE`]. `None` leaves the choice to the store file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TransactionOptions {
    pub level: Option<Level>,
    pub reads: Option<Reads>,
    pub pause_ns: u64,
}

impl TransactionOptions {
    /// Reads the settings of a workload. Other workloads, and the plans of older releases, lack them.
    pub fn of(params: &Params) -> Self {
        let word = |setting: Setting| match params.0.get(setting.name) {
            Some(Param::Text(word)) => word.as_str(),
            _ => DEFAULT,
        };
        let pause_ns = match params.0.get(PAUSE.name) {
            Some(Param::Duration(ns)) => *ns,
            _ => 0,
        };
        Self { level: Level::named(word(LEVEL)), reads: Reads::named(word(READS)), pause_ns }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_level_is_read_as_files_and_servers_spell_it() {
        for text in ["repeatable-read", "repeatable read", "REPEATABLE-READ", "Repeatable_Read"] {
            assert_eq!(Level::named(text), Some(Level::RepeatableRead), "{text}");
        }
        assert_eq!(Level::named("snapshot-isolation"), None);
        assert_eq!(Level::RepeatableRead.to_string(), "REPEATABLE READ");
    }
}
