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

#[cfg(test)]
mod tests {
    use super::super::SqlClient;
    use super::*;
    use crate::described::calls::mutated_tests::read_as_any_call;
    use crate::drivers::wire_test::{block_on, scripted};

    /// Logs in to a server that sends these bytes, and runs a transaction.
    fn converse(dialect: Dialect, bytes: &[u8]) -> Option<Vec<Vec<Option<String>>>> {
        let client = SqlClient { dialect, user: "u".into(), password: "p".into(), ..SqlClient::default() };
        let database = Arc::new(Database::new(&client, &[].into()).unwrap());
        let login = Login {
            database,
            is_secure: false,
            node: ([127, 0, 0, 1], 1).into(),
            own: None,
            tls: Arc::default(),
        };
        let response = block_on(async {
            let mut connection = login.log_in(Socket::new(scripted(bytes))).await.ok()?;
            connection.begin(None, true).await.ok()?;
            connection.query("SELECT").await.ok()
        })?;
        read_as_any_call(&response.answer());
        login.database.commit(&response);
        super::super::statements::list_in(vocabulary::Value::Text(response.first_value()?.into()));
        Some(response.rows)
    }

    #[test]
    fn no_message_of_postgresql_panics() {
        let messages = |all: &[&[u8]]| {
            let framed = |message: &&[u8]| {
                [&message[..1], &(message.len() as u32 + 3).to_be_bytes(), &message[1..]].concat()
            };
            Vec::from_iter(all.iter().flat_map(framed))
        };
        let login = messages(&[
            b"R\0\0\0\x05salt",
            b"R\0\0\0\0",
            b"Sa\0b\0",
            b"K12345678",
            b"ZI",
            b"CBEGIN\0",
            b"ZT",
        ]);
        let rows = messages(&[
            b"T\0\0",
            b"D\0\x02\0\0\0\x02,5\xff\xff\xff\xff",
            b"NSWARNING\0Mlate\0\0",
            b"CSELECT 1\0",
            b"ZT",
        ]);
        let samples = [
            [&login[..], &rows].concat(),
            [login, messages(&[b"ESERROR\0C40001\0Mconflict\0\0", b"ZE"])].concat(),
            messages(&[
                b"R\0\0\0\x0aSCRAM-SHA-256\0\0",
                b"R\0\0\0\x0br=abc,s=c2FsdA==,i=4096",
                b"R\0\0\0\x0cv=YQ==",
            ]),
        ];
        assert_eq!(converse(Dialect::PostgreSql, &samples[0]), Some(vec![vec![Some(",5".into()), None]]));
        testkit::mutated::check(&samples, 10_000, |bytes| drop(converse(Dialect::PostgreSql, bytes)));
    }

    #[test]
    fn no_packet_of_mysql_panics() {
        const OK: &[u8] = b"\0\0\0\x01\0\0\0";
        const END: &[u8] = b"\xfe\0\0\x01\0";
        let session = |plugin: &[u8], login: &[(u8, &[u8])], last: (u8, &[u8])| {
            let greeting = [b"\x0a8.0.1\0\x01\0\0\0abcdefgh\0\xff\xf7\x2d\x02\0\xff\x81\x15\0\0\0\0\0\0\0\0\0\0ijklmnopqrst\0", plugin].concat();
            let query = [(1, OK), (1, OK), (1, b"\x02"), (2, b"\x03def"), (3, END), (4, b"\x02,5\xfb"), last];
            let framed =
                |(number, packet): &(u8, &[u8])| [&[packet.len() as u8, 0, 0, *number][..], packet].concat();
            Vec::from_iter([(0, &greeting[..])].iter().chain(login).chain(&query).flat_map(framed))
        };
        let switch = |request| [(2, request), (4, OK)];
        let samples = [
            session(b"mysql_native_password\0", &[(2, OK)], (5, END)),
            session(
                b"caching_sha2_password\0",
                &[(2, b"\x01\x03"), (3, OK)],
                (5, b"\xff\xbd\x04#40001deadlock"),
            ),
            session(
                b"caching_sha2_password\0",
                &[
                    (2, b"\x01\x04"),
                    (4, b"\x01-----BEGIN PUBLIC KEY-----\nMAYCAQUCAQM=\n-----END PUBLIC KEY-----"),
                ],
                (5, END),
            ),
            session(b"\0", &switch(b"\xfemysql_native_password\0abcdefghijklmnopqrst\0"), (5, END)),
            session(b"\0", &switch(b"\xfemysql_old_password\0abcdefgh\0"), (5, END)),
        ];
        assert_eq!(converse(Dialect::MySql, &samples[0]), Some(vec![vec![Some(",5".into()), None]]));
        let mut long_scramble = samples[0].clone();
        long_scramble[31] = 128;
        assert_eq!(converse(Dialect::MySql, &long_scramble), None);
        let cut_key = b"\x01-----BEGIN PUBLIC KEY-----\nMAYC\n-----END PUBLIC KEY-----";
        let login = session(b"caching_sha2_password\0", &[(2, b"\x01\x04"), (4, cut_key)], (5, END));
        assert_eq!(converse(Dialect::MySql, &login), None);
        testkit::mutated::check(&samples, 10_000, |bytes| drop(converse(Dialect::MySql, bytes)));
    }
}
