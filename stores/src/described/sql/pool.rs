//! The SQL connections of one client, or of the probes: at most one idle connection to each node.
//!
//! A login takes far longer than a query, and a probe may have only a fraction of a second. So a login is a task of its own. If its
//! caller runs out of time, it goes on, and the next caller gets its connection.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::task::JoinHandle;
use tokio::time::{timeout, timeout_at};

use super::super::store_answer::StoreAnswer;
use super::super::stream::connect;
use super::super::tls::Tls;
use super::connection::{Connection, Response, ServerError, Socket};
use super::{Database, mysql, postgres};
use crate::drivers::http::HttpError;
use crate::isolation::Dialect;
use crate::obstacle::{NO_ANSWER_IN_TIME, NO_CONNECTION_IN_TIME};

/// How long a server that has accepted a connection may take for the login.
const LOGIN_LIMIT: Duration = Duration::from_secs(10);

/// Why there is no connection.
#[derive(Debug)]
pub(in super::super) enum LoginError {
    /// The server has answered with an error, as for a wrong password or during its recovery.
    Refused(ServerError),
    Failed(String),
}

impl From<String> for LoginError {
    fn from(why: String) -> Self {
        Self::Failed(why)
    }
}

/// All that one login needs.
pub(super) struct Login {
    pub(super) database: Arc<Database>,
    pub(super) is_secure: bool,
    node: SocketAddr,
    own: Option<IpAddr>,
    tls: Arc<Tls>,
}

impl Login {
    async fn run(self, connect_deadline: Instant) -> Result<Connection, LoginError> {
        let stream = connect(self.node, self.own, connect_deadline).await;
        let stream = stream.map_err(|(HttpError::NotSent(why) | HttpError::Unclear(why))| why)?;
        let logged_in = timeout(LOGIN_LIMIT, self.log_in(Socket::new(Box::new(stream)))).await;
        logged_in.map_err(|_| NO_CONNECTION_IN_TIME.to_owned())?
    }

    async fn log_in(&self, socket: Socket) -> Result<Connection, LoginError> {
        let mut connection = match self.database.dialect {
            Dialect::PostgreSql => Connection::Postgres(postgres::Connection::log_in(socket, self).await?),
            Dialect::MySql => Connection::MySql(mysql::Connection::log_in(socket, self).await?),
        };
        // Only the probes bind an address. The statements of `session` are for the clients.
        for statement in self.database.session.iter().filter(|_| self.own.is_none()) {
            if let Some(error) = connection.query(statement).await?.error {
                return Err(LoginError::Refused(error));
            }
        }
        Ok(connection)
    }

    /// Both protocols begin in the clear, and switch to TLS once the server has agreed.
    pub(super) async fn secure(&self, socket: Socket) -> Result<Socket, String> {
        let stream = self.tls.secure(socket.into_stream(), self.node.ip()).await;
        Ok(Socket::new(Box::new(stream.map_err(|error| format!("the handshake of TLS failed: {error}"))?)))
    }
}

enum Slot {
    Idle(Connection),
    LoggingIn(JoinHandle<Result<Connection, LoginError>>),
}

pub(in super::super) struct Pool {
    pub(in super::super) database: Arc<Database>,
    tls: Arc<Tls>,
    /// The address that connections come from.
    own: Option<IpAddr>,
    /// How long a caller waits for a connection.
    connect_timeout: Duration,
    slots: Mutex<BTreeMap<SocketAddr, Slot>>,
}

impl Pool {
    pub(in super::super) fn new(
        database: Arc<Database>,
        tls: Arc<Tls>,
        own: Option<IpAddr>,
        connect_timeout: Duration,
    ) -> Self {
        Self { database, tls, own, connect_timeout, slots: Mutex::default() }
    }

    /// A connection to a node, without an open transaction.
    pub(in super::super) async fn take(
        &self,
        (node, is_secure): (SocketAddr, bool),
        deadline: Instant,
    ) -> Result<Connection, LoginError> {
        let slot = self.slots.lock().remove(&node);
        let (earlier, running) = match slot {
            Some(Slot::Idle(connection)) => (Some(connection), None),
            // The error of an earlier login may be out of date, so it is dropped.
            Some(Slot::LoggingIn(task)) if task.is_finished() => (task.await.ok().and_then(Result::ok), None),
            Some(Slot::LoggingIn(task)) => (None, Some(task)),
            None => (None, None),
        };
        if let Some(mut connection) = earlier
            && connection.is_idle()
        {
            return Ok(connection);
        }
        let connect_deadline = Instant::now() + self.connect_timeout;
        let mut task = running.unwrap_or_else(|| {
            let (database, tls) = (Arc::clone(&self.database), Arc::clone(&self.tls));
            tokio::spawn(Login { database, is_secure, node, own: self.own, tls }.run(connect_deadline))
        });
        let Ok(ended) = timeout_at(deadline.min(connect_deadline).into(), &mut task).await else {
            self.slots.lock().insert(node, Slot::LoggingIn(task));
            return Err(NO_CONNECTION_IN_TIME.to_owned().into());
        };
        ended.map_err(|error| error.to_string())?
    }

    /// Keeps a connection whose last response was read to its end. One with an open transaction is closed, which frees its locks.
    pub(in super::super) fn keep(&self, node: SocketAddr, connection: Connection) {
        if !connection.is_in_transaction() {
            self.slots.lock().insert(node, Slot::Idle(connection));
        }
    }

    pub(in super::super) fn close_all(&self) {
        self.slots.lock().clear();
    }

    /// Sends the query of a probe or an action, outside of any transaction of raftcheck. A refused login is its answer.
    pub(in super::super) async fn ask(
        &self,
        node: (SocketAddr, bool),
        query: &str,
        deadline: Instant,
    ) -> Result<StoreAnswer, HttpError> {
        let mut connection = match self.take(node, deadline).await {
            Ok(connection) => connection,
            Err(LoginError::Refused(error)) => return Ok(Response::of_error(error).answer()),
            Err(LoginError::Failed(why)) => return Err(HttpError::NotSent(why)),
        };
        let response = timeout_at(deadline.into(), connection.query(query)).await;
        let response =
            response.unwrap_or_else(|_| Err(NO_ANSWER_IN_TIME.to_owned())).map_err(HttpError::Unclear)?;
        self.keep(node.0, connection);
        Ok(response.answer())
    }
}
