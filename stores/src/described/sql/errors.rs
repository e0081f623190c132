//! What the error of a statement means for its transaction.
//!
//! Invariant: the phase decides, and the code only refines that. Nothing takes effect before `COMMIT` is sent, so each earlier error
//! is a failure. At `COMMIT`, only a listed code is one, and every other answer but a plain success is unknown.

use super::Database;
use super::connection::{Response, ServerError};
use crate::isolation::Dialect;

/// A serialization failure and a deadlock. The rest of the class 40 is not listed, because 40003 means an unknown outcome.
const POSTGRES_CONFLICTS: [&str; 2] = ["40001", "40P01"];
/// YugabyteDB has sent these words with 40001 for transactions that did commit.
const EXPIRED: &str = "operation expired";
/// A deadlock, which is also a failed certification of Galera, and the write conflicts of TiDB. 1180, 3100 and 3101 are not listed,
/// because a node also sends them when it loses its group, and the group may have the transaction by then.
const MYSQL_CONFLICTS: [&str; 4] = ["1213", "8002", "8005", "9007"];
/// A lock wait timeout and a row that has changed since the snapshot. They are conflicts of one statement.
const MYSQL_STATEMENT_CONFLICTS: [&str; 2] = ["1205", "1020"];
const READ_ONLY: [&str; 4] = ["25006", "1290", "1792", "1836"];

/// Why a statement before `COMMIT` has failed. That decides only where the client goes next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in super::super) enum ErrorClass {
    /// Another transaction was in its way. The node is fine.
    Conflict,
    /// The statement or its data is wrong, so every node would refuse it.
    Statement,
    /// This node cannot serve it, but another one may.
    Node,
}

/// What the response to `COMMIT` proves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in super::super) enum Commit {
    Done,
    RolledBack(String),
    Unknown(String),
}

/// Whether a node has refused a statement with this code because it takes no writes.
pub(in super::super) fn is_read_only(code: &str) -> bool {
    READ_ONLY.contains(&code)
}

/// Whether the text of a failed call is such a refusal. It begins with the server's code.
pub fn is_of_read_only_node(error: &str) -> bool {
    error.split_once(':').is_some_and(|(code, _)| is_read_only(code))
}

impl Database {
    fn is_conflict(&self, error: &ServerError) -> bool {
        match self.dialect {
            Dialect::PostgreSql => POSTGRES_CONFLICTS.contains(&error.code.as_str()),
            Dialect::MySql => MYSQL_CONFLICTS.contains(&error.code.as_str()),
        }
    }

    pub(in super::super) fn cause(&self, error: &ServerError) -> ErrorClass {
        // These classes of SQLSTATE are data exceptions, violated constraints, and mistakes in the syntax or the names.
        let is_wrong = ["22", "23", "42"].iter().any(|class| error.state.starts_with(class));
        if self.is_conflict(error) || MYSQL_STATEMENT_CONFLICTS.contains(&error.code.as_str()) {
            ErrorClass::Conflict
        } else if is_wrong {
            ErrorClass::Statement
        } else {
            ErrorClass::Node
        }
    }

    pub(in super::super) fn commit(&self, response: &Response) -> Commit {
        // The words of a warning depend on the language of the server, so any warning counts.
        if let Some(warning) = &response.warning {
            return Commit::Unknown(format!("COMMIT was answered with a warning: {warning}"));
        }
        let Some(error) = &response.error else {
            return match response.is_rolled_back {
                true => Commit::RolledBack("COMMIT was answered with ROLLBACK".to_owned()),
                false => Commit::Done,
            };
        };
        let is_conflict = self.is_conflict(error) && !error.message.to_lowercase().contains(EXPIRED);
        let answer = response.answer();
        let why = format!("{error} (at COMMIT)");
        if is_conflict || self.failed.iter().any(|pattern| pattern.fits(&answer, &self.settings)) {
            Commit::RolledBack(why)
        } else {
            Commit::Unknown(why)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::SqlClient;
    use super::*;
    use crate::described::outcome::Pattern;

    fn is_failure(dialect: Dialect, code: &str, message: &str) -> bool {
        let failed = vec![Pattern { code: "4242".to_owned(), ..Pattern::default() }];
        let database =
            Database::new(&SqlClient { dialect, failed, ..SqlClient::default() }, &[].into()).unwrap();
        // MySQL sends the SQLSTATE of a serialization failure with other errors too.
        let error =
            ServerError { code: code.to_owned(), state: "40001".to_owned(), message: message.to_owned() };
        let commit = database.commit(&Response { error: Some(error), ..Response::default() });
        assert_ne!(commit, Commit::Done);
        matches!(commit, Commit::RolledBack(_))
    }

    #[test]
    fn only_listed_codes_prove_a_rollback_at_commit() {
        let postgres = ["40001", "40P01", "4242", "40003", "40000", "08007", "57P01", "23505", "1213"];
        let failures = |dialect, codes: &[&'static str]| {
            Vec::from_iter(codes.iter().copied().filter(|code| is_failure(dialect, code, "")))
        };
        assert_eq!(failures(Dialect::PostgreSql, &postgres), ["40001", "40P01", "4242"]);
        let mysql = ["1213", "8002", "8005", "9007", "1180", "3100", "3101", "1205", "1047", "1290"];
        assert_eq!(failures(Dialect::MySql, &mysql), ["1213", "8002", "8005", "9007"]);
        assert!(!is_failure(Dialect::PostgreSql, "40001", "Operation expired: Heartbeat timed out"));
    }

    #[test]
    fn a_commit_without_an_error_may_be_no_success() {
        let database = Database::new(&SqlClient::default(), &[].into()).unwrap();
        assert_eq!(database.commit(&Response::default()), Commit::Done);
        let rolled_back = Response { is_rolled_back: true, ..Response::default() };
        assert!(matches!(database.commit(&rolled_back), Commit::RolledBack(_)));
        let warned = Response { warning: Some("canceling wait".to_owned()), ..Response::default() };
        assert!(matches!(database.commit(&warned), Commit::Unknown(_)));
    }
}
