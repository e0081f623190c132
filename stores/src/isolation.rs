//! Which isolation level a store promises for its transactions.
//!
//! The levels of SQL mean different things in different databases. So the promise of a SQL store follows from what its sessions ask
//! for and from its protocol, unless its file states one. Invariant: a derived promise is the weakest that a correct database of that
//! protocol gives, so it accuses none of them.

use serde::{Deserialize, Serialize};
pub use vocabulary::sql::{Level, Reads, TransactionOptions};

use crate::facts::StoreFacts;

/// The protocol of a SQL store, which also decides the wording of its statements.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Dialect {
    /// PostgreSQL, CockroachDB and YugabyteDB.
    #[default]
    PostgreSql,
    /// MySQL, MariaDB, Galera and TiDB.
    MySql,
}

/// The sessions of a store whose clients speak SQL, under the settings in force.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SqlFacts {
    pub dialect: Dialect,
    /// `None`: the default of the server.
    pub level: Option<Level>,
    pub reads: Reads,
    /// Whether the store file shows that only one of several nodes takes writes at a time.
    pub has_one_primary: bool,
    /// The promises that the store file states for single levels.
    pub stated: Vec<(Level, String)>,
}

impl SqlFacts {
    fn derived_promise(&self, level: Option<Level>, reads: Reads, nodes: u16) -> &'static str {
        match (self.dialect, level, reads) {
            (Dialect::MySql, Some(Level::ReadUncommitted), _) => "read-uncommitted",
            // A replica may show commits in another order than its primary, which is a long fork.
            (_, _, Reads::Replica) => "read-committed",
            (Dialect::PostgreSql, Some(Level::RepeatableRead), _) => "snapshot-isolation",
            (Dialect::PostgreSql, Some(Level::Serializable), _) => "serializable",
            // InnoDB takes read locks for it, and those hold at one node only.
            (Dialect::MySql, Some(Level::Serializable), _) if self.has_one_primary || nodes == 1 => {
                "serializable"
            }
            // The REPEATABLE READ of InnoDB loses updates.
            _ => "read-committed",
        }
    }
}

impl StoreFacts {
    /// The level that the check `isolation` demands of a workload with these options, on this many nodes. `None`: the strictest.
    pub fn promised_isolation(&self, options: TransactionOptions, nodes: u16) -> Option<String> {
        let Some(sql) = &self.sql else { return self.isolation.clone() };
        let (level, reads) = (options.level.or(sql.level), options.reads.unwrap_or(sql.reads));
        // What the file states is about the sessions that it describes.
        let of_file = self.isolation.as_ref().filter(|_| level == sql.level);
        let of_level = sql.stated.iter().find(|(asked, _)| Some(*asked) == level).map(|(_, promise)| promise);
        let stated = of_file.or(of_level).filter(|_| reads == sql.reads || reads == Reads::Primary);
        Some(stated.map_or(sql.derived_promise(level, reads, nodes), String::as_str).to_owned())
    }
}

#[cfg(test)]
mod tests {
    use Level::{ReadCommitted, ReadUncommitted, RepeatableRead, Serializable};

    use super::*;

    fn promise(sql: SqlFacts, of_file: Option<&str>, level: Option<Level>, reads: Option<Reads>) -> String {
        let facts =
            StoreFacts { sql: Some(sql), isolation: of_file.map(str::to_owned), ..StoreFacts::default() };
        facts.promised_isolation(TransactionOptions { level, reads, pause_ns: 0 }, 3).unwrap()
    }

    #[test]
    fn the_promise_follows_from_the_level_and_the_database() {
        let by_level = |dialect, has_one_primary| {
            [None, Some(ReadUncommitted), Some(ReadCommitted), Some(RepeatableRead), Some(Serializable)].map(
                |level| {
                    promise(SqlFacts { dialect, has_one_primary, ..SqlFacts::default() }, None, level, None)
                },
            )
        };
        let (weak, weakest) = ("read-committed", "read-uncommitted");
        assert_eq!(
            by_level(Dialect::PostgreSql, false),
            [weak, weak, weak, "snapshot-isolation", "serializable"]
        );
        assert_eq!(by_level(Dialect::MySql, true), [weak, weakest, weak, weak, "serializable"]);
        assert_eq!(by_level(Dialect::MySql, false), [weak, weakest, weak, weak, weak]);
    }

    #[test]
    fn a_stated_promise_holds_only_for_the_sessions_of_the_file() {
        let stated = vec![(RepeatableRead, "snapshot-isolation".to_owned())];
        let sql =
            SqlFacts { dialect: Dialect::MySql, level: Some(Serializable), stated, ..SqlFacts::default() };
        let promised = |level, reads| promise(sql.clone(), Some("strict-serializable"), level, reads);
        assert_eq!(promised(None, None), "strict-serializable");
        assert_eq!(promised(Some(RepeatableRead), None), "snapshot-isolation");
        assert_eq!(promised(Some(ReadCommitted), None), "read-committed");
        assert_eq!(promised(None, Some(Reads::Replica)), "read-committed");
    }
}
