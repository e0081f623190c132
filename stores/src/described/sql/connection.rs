//! A connection to a SQL server, and its response to one query, in one form for both protocols.
//!
//! Invariant: a connection serves another query only after the whole response to the last one was read.

use std::fmt;
use std::task::{Context, Waker};

use bytes::BytesMut;
use serde_json::Value as Json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use vocabulary::sql::Level;

use super::super::store_answer::StoreAnswer;
use super::super::stream::Stream;
use super::statements::NO_ROWS;
use super::{mysql, postgres};
use crate::obstacle::IS_NO_REPLY;

/// The longest message of a server, in bytes. The length field of another protocol can look like gigabytes.
pub(super) const MESSAGE_BYTES_MAX: usize = 128 << 20;

/// An error that the server has sent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in super::super) struct ServerError {
    /// The SQLSTATE of PostgreSQL, or the error number of MySQL.
    pub(super) code: String,
    /// The SQLSTATE.
    pub(super) state: String,
    pub(super) message: String,
}

impl fmt::Display for ServerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.code, self.message)
    }
}

/// The response to a query of one or more statements.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in super::super) struct Response {
    /// The rows of the last statement that returns rows. `None` is NULL.
    pub(super) rows: Vec<Vec<Option<String>>>,
    /// The number of rows that the last statement has returned or matched. `None` if the server did not say.
    pub(super) count: Option<u64>,
    pub(in super::super) error: Option<ServerError>,
    /// The first warning. MySQL sends only their number.
    pub(super) warning: Option<String>,
    /// Whether PostgreSQL has named the statement `ROLLBACK`, as it does for the `COMMIT` of an aborted transaction.
    pub(super) is_rolled_back: bool,
}

impl Response {
    pub(in super::super) fn of_error(error: ServerError) -> Self {
        Self { error: Some(error), ..Self::default() }
    }

    /// The error, with the code of the server's own refusal, of a node at which this variable forbids writes.
    pub(super) fn of_read_only_node(code: &str, variable: &str) -> Self {
        let message = format!("the node takes no writes, because `{variable}` is on");
        Self::of_error(ServerError { code: code.to_owned(), state: "25006".to_owned(), message })
    }

    pub(super) fn first_value(&self) -> Option<&str> {
        self.rows.first()?.first()?.as_deref().filter(|_| self.error.is_none())
    }

    /// The rows as lines with tabs between the columns, and as a list of lists.
    pub(in super::super) fn answer(&self) -> StoreAnswer {
        if let Some(error) = &self.error {
            return StoreAnswer {
                code: error.code.clone(),
                text: error.to_string(),
                ..StoreAnswer::default()
            };
        }
        let line = |row: &Vec<Option<String>>| {
            Vec::from_iter(row.iter().map(|value| value.as_deref().unwrap_or("NULL"))).join("\t")
        };
        let has_no_rows = self.rows.is_empty() && self.count == Some(0);
        StoreAnswer {
            code: if has_no_rows { NO_ROWS.to_owned() } else { String::new() },
            good: true,
            text: Vec::from_iter(self.rows.iter().map(line)).join("\n"),
            json: Some(Json::from(self.rows.clone())),
            ..StoreAnswer::default()
        }
    }
}

/// A stream, and the bytes that have arrived on it and are not decoded yet.
pub(super) struct Socket {
    stream: Stream,
    pub(super) received: BytesMut,
}

impl Socket {
    pub(super) fn new(stream: Stream) -> Self {
        Self { stream, received: BytesMut::new() }
    }

    pub(super) async fn send(&mut self, bytes: &[u8]) -> Result<(), String> {
        self.stream.write_all(bytes).await.map_err(|error| error.to_string())?;
        self.stream.flush().await.map_err(|error| error.to_string())
    }

    /// Waits for more bytes.
    pub(super) async fn receive(&mut self) -> Result<(), String> {
        self.received.reserve(4096);
        match self.stream.read_buf(&mut self.received).await {
            Ok(0) => Err("the server closed the connection".to_owned()),
            Ok(_) => Ok(()),
            Err(error) => Err(error.to_string()),
        }
    }

    /// The stream, for the handshake of TLS.
    pub(super) fn into_stream(self) -> Stream {
        self.stream
    }

    /// Whether nothing has arrived: neither the end of the connection, nor the error that a server sends before it.
    fn is_silent(&mut self) -> bool {
        let is_empty = self.received.is_empty();
        let arriving = std::pin::pin!(tokio::task::coop::unconstrained(self.receive()));
        is_empty && arriving.poll(&mut Context::from_waker(Waker::noop())).is_pending()
    }
}

/// The error for bytes that do not follow the protocol.
pub(super) fn malformed(cause: impl fmt::Display) -> String {
    format!("{cause}: this {IS_NO_REPLY}")
}

pub(in super::super) enum Connection {
    Postgres(postgres::Connection),
    MySql(mysql::Connection),
}

impl Connection {
    /// Sends a query and reads its whole response. After an `Err`, the connection must be dropped.
    pub(in super::super) async fn query(&mut self, query: &str) -> Result<Response, String> {
        match self {
            Self::Postgres(connection) => connection.query(query).await,
            Self::MySql(connection) => connection.query(query).await,
        }
    }

    /// Begins a transaction. With `needs_primary`, it is refused at a node that takes no writes, even if it would only read.
    pub(in super::super) async fn begin(
        &mut self,
        level: Option<Level>,
        needs_primary: bool,
    ) -> Result<Response, String> {
        match self {
            Self::Postgres(connection) => connection.begin(level, needs_primary).await,
            Self::MySql(connection) => connection.begin(level, needs_primary).await,
        }
    }

    /// Whether a transaction is open, or may be.
    pub(in super::super) fn is_in_transaction(&self) -> bool {
        match self {
            Self::Postgres(connection) => connection.is_in_transaction,
            Self::MySql(connection) => connection.is_in_transaction,
        }
    }

    /// Whether another call or probe can use this connection.
    pub(super) fn is_idle(&mut self) -> bool {
        let is_in_transaction = self.is_in_transaction();
        let socket = match self {
            Self::Postgres(connection) => &mut connection.socket,
            Self::MySql(connection) => &mut connection.socket,
        };
        !is_in_transaction && socket.is_silent()
    }
}
