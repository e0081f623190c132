//! SQL as a kind of request, over the protocols of PostgreSQL and MySQL.
//!
//! * This file has [`SqlClient`], which is what a store file says, and `Database`, which is the same under the settings of a suite.
//! * `statements` has raftcheck's tables and the default statement of each function. `quoting` puts values into a statement.
//! * `postgres` and `mysql` log in and exchange one query for its response. `pool` keeps their connections.
//! * `errors` says what an error means. The transaction around a call is in `calls/transaction.rs`.
//!
//! The crates `postgres-protocol` and `mysql_common` encode the messages and compute the answers to password challenges. Only the order
//! of the messages is written here, because the drivers on top of these crates do not fit. `mysql_async` opens its own socket, but a
//! probe must bind the address of the control link. `tokio-postgres` hides the tag and the warnings of a `COMMIT`, which decide its outcome.
//!
//! Invariant: no statement is ever cancelled or sent twice. After a timeout, the connection is closed. PostgreSQL answers a cancelled
//! wait for a synchronous standby with a success, so a cancel would make a correct cluster lose an acknowledged write.

mod connection;
pub(super) mod errors;
mod mysql;
mod pool;
mod postgres;
mod quoting;
pub mod statements;

use serde::{Deserialize, Serialize};
use vocabulary::sql::{Level, Reads};

use super::fill::{Escaping, PlaceholderValues, fill};
use super::outcome::Pattern;
use crate::isolation::Dialect;
pub(super) use connection::{Connection, Response};
pub use errors::is_of_read_only_node;
pub(super) use pool::{LoginError, Pool};
pub(super) use quoting::is_outside_literals;
pub use quoting::{ends_transaction, has_several_statements};

/// Stands for a `{` that begins no placeholder, in the user, the password and the database of a [`SqlClient`].
pub const LEFT_BRACE: &str = "{left-brace}";

/// The SQL keys of `client`. The texts may hold the placeholders of settings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct SqlClient {
    pub dialect: Dialect,
    pub user: String,
    pub password: String,
    pub database: String,
    /// The isolation level that transactions ask for. Empty: the default of the server.
    pub level: String,
    /// Where transactions run that only read. Empty: at a primary.
    pub reads: String,
    /// The statements with which a client begins each connection.
    pub session: Vec<String>,
    /// The statements with which a client begins each transaction.
    pub each_transaction: Vec<String>,
    /// The further errors that prove a rollback at `COMMIT`.
    pub failed: Vec<Pattern>,
    /// The names of those of raftcheck's own tables that the calls use.
    pub tables: Vec<String>,
}

/// A [`SqlClient`] whose placeholders are filled.
#[derive(Debug)]
pub(super) struct Database {
    pub(super) dialect: Dialect,
    user: String,
    password: String,
    name: String,
    pub(super) level: Option<Level>,
    pub(super) reads: Reads,
    session: Vec<String>,
    pub(super) each_transaction: Vec<String>,
    failed: Vec<Pattern>,
    settings: PlaceholderValues,
}

impl Database {
    /// The error says which setting has a value that its key does not take.
    pub(super) fn new(client: &SqlClient, settings: &PlaceholderValues) -> Result<Self, String> {
        let with_brace =
            settings.clone().into_iter().chain([("left-brace".to_owned(), "{".to_owned())]).collect();
        let filled = |text: &String| fill(text, &with_brace, Escaping::Plain);
        let statements = |texts: &[String]| {
            texts
                .iter()
                .map(|text| quoting::fill_statement(text, settings, settings, client.dialect))
                .collect()
        };
        let level = match filled(&client.level).as_str() {
            "" => None,
            word => Some(Level::named(word).ok_or_else(|| format!("`{word}` is no isolation level of SQL"))?),
        };
        let reads = match filled(&client.reads).as_str() {
            "" => Reads::Primary,
            word => Reads::named(word)
                .ok_or_else(|| format!("`reads` is `primary` or `replica`, not `{word}`"))?,
        };
        Ok(Self {
            dialect: client.dialect,
            user: filled(&client.user),
            password: filled(&client.password),
            name: filled(&client.database),
            level,
            reads,
            session: statements(&client.session),
            each_transaction: statements(&client.each_transaction),
            failed: client.failed.clone(),
            settings: settings.clone(),
        })
    }

    /// A statement of the store file, ready to be sent.
    pub(super) fn statement(&self, text: &str, values: &PlaceholderValues) -> String {
        quoting::fill_statement(text, values, &self.settings, self.dialect)
    }

    /// The query that creates those of raftcheck's tables that have these names. It runs `session`, which may choose their schema.
    pub(super) fn create_tables(&self, names: &[String]) -> String {
        let database = quoting::mysql_identifier(&self.name);
        let mut query = match self.dialect {
            Dialect::PostgreSql => Vec::new(),
            Dialect::MySql => {
                vec![format!("CREATE DATABASE IF NOT EXISTS {database}"), format!("USE {database}")]
            }
        };
        query.extend_from_slice(&self.session);
        let wanted = statements::TABLES.iter().filter(|table| names.iter().any(|name| name == table.name));
        query.extend(wanted.map(|table| table.create(self.dialect)));
        joined(&query)
    }

    /// The query that fails unless a client finds these tables.
    pub(super) fn find_tables(&self, names: &[String]) -> String {
        joined(&[&self.session[..], &[format!("SELECT 1 FROM {} LIMIT 1", names.join(", "))]].concat())
    }
}

/// One query of these statements. Each ends its line, because it may end with a comment.
fn joined(statements: &[String]) -> String {
    Vec::from_iter(statements.iter().map(|statement| statement.trim().trim_end_matches(';'))).join("\n;")
}
