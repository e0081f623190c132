//! One request of a description to one node, over whichever protocol it names.
//!
//! Invariant: a request is sent at most once. [`HttpError::NotSent`] is said only if none of it was.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use hyper::Response;
use hyper::body::Incoming;
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::exchange::{self, Exchange};
use super::fill::{Escaping, PlaceholderValues, fill};
use super::resp::Connection;
use super::sql::{Database, Pool};
use super::store_answer::{Body, StoreAnswer};
use super::stream::{Stream, connect};
use super::tls::Tls;
use super::{RequestTemplate, Transport, http};
use crate::drivers::http::{Http, HttpError, HttpRequest, HttpResponse};
use crate::obstacle::{NO_ANSWER_IN_TIME, NO_CONNECTION_IN_TIME};

/// The longest answer to a line over TCP, in bytes.
const LINE_ANSWER_MAX: u64 = 1 << 20;

/// The connections of one client, or of the watcher that probes the nodes.
pub(super) struct Wire {
    http: Http,
    /// The idle connections to servers that speak RESP.
    idle: Mutex<BTreeMap<SocketAddr, Connection>>,
    /// The idle connections of HTTP over TLS.
    idle_https: Mutex<BTreeMap<SocketAddr, Exchange>>,
    /// `None` unless the store file has a connection line.
    pub(super) sql: Option<Pool>,
    tls: Arc<Tls>,
    /// The address that connections come from.
    own: Option<IpAddr>,
    /// How long a node may take until it accepts a connection.
    connect_timeout: Duration,
}

/// The connections that one call uses. Its commands must not move to a new connection: the server would run them outside of the
/// transaction that the call has opened.
#[derive(Default)]
pub(super) struct Session(Vec<(SocketAddr, Connection)>);

impl Wire {
    /// For the calls of one client.
    pub(super) fn for_client(op_timeout: Duration, tls: Arc<Tls>) -> Self {
        let http = Http::for_client(op_timeout);
        Self {
            http,
            tls,
            idle: Mutex::default(),
            idle_https: Mutex::default(),
            sql: None,
            own: None,
            connect_timeout: op_timeout / 2,
        }
    }

    /// For questions over the control link, which no fault cuts.
    pub(super) fn for_observer(own: IpAddr, tls: Arc<Tls>) -> Self {
        let http = Http::for_observer(own);
        Self {
            http,
            tls,
            idle: Mutex::default(),
            idle_https: Mutex::default(),
            sql: None,
            own: Some(own),
            connect_timeout: Duration::from_secs(1),
        }
    }

    /// Lets it send SQL, if the store has a database.
    pub(super) fn with_database(self, database: Option<&Arc<Database>>) -> Self {
        let pool =
            |database| Pool::new(Arc::clone(database), Arc::clone(&self.tls), self.own, self.connect_timeout);
        Self { sql: database.map(pool), ..self }
    }

    /// Sends a request and reads the whole answer.
    pub(super) async fn ask(
        &self,
        node: SocketAddr,
        request: &RequestTemplate,
        values: &PlaceholderValues,
        deadline: Instant,
    ) -> Result<StoreAnswer, HttpError> {
        let mut session = Session::default();
        let answer = self.ask_in(&mut session, node, request, values, deadline).await;
        self.keep(session);
        answer
    }

    /// Like [`Self::ask`], for one of several requests of a call.
    pub(super) async fn ask_in(
        &self,
        session: &mut Session,
        node: SocketAddr,
        request: &RequestTemplate,
        values: &PlaceholderValues,
        deadline: Instant,
    ) -> Result<StoreAnswer, HttpError> {
        let node = address(node, request);
        let is_secure = request.tls == Some(true);
        match &request.how {
            Transport::Http { method, path, body, headers } => {
                let request = http::request(node, method, path, body, headers, values)?;
                let response = if is_secure {
                    self.https(node, request, deadline).await
                } else {
                    self.http.send(request, deadline).await
                };
                Ok(http::answer(&response?))
            }
            Transport::Resp(words) => {
                let words: Vec<String> =
                    words.iter().map(|word| fill(word, values, Escaping::Plain)).collect();
                self.resp(session, node, is_secure, &words, deadline).await
            }
            Transport::Sql(text) => match &self.sql {
                Some(pool) => {
                    pool.ask((node, is_secure), &pool.database.statement(text, values), deadline).await
                }
                None => Err(HttpError::NotSent("`client` has no connection line for SQL".to_owned())),
            },
            Transport::Line(line) => {
                let line = fill(line, values, Escaping::Plain);
                let late = || HttpError::Unclear(NO_ANSWER_IN_TIME.to_owned());
                let text = tokio::time::timeout_at(deadline.into(), self.line((node, is_secure), &line));
                Ok(StoreAnswer {
                    good: true,
                    text: text.await.map_err(|_| late())??,
                    body: Body::UntilClose,
                    ..StoreAnswer::default()
                })
            }
            Transport::Run(_) | Transport::Client | Transport::Call(_) => {
                Err(HttpError::NotSent("only a request to a node can be sent to one".to_owned()))
            }
        }
    }

    /// Sends a request of HTTP on a new connection, and waits for the head of its response.
    pub(super) async fn begin(
        &self,
        node: SocketAddr,
        request: &RequestTemplate,
        values: &PlaceholderValues,
        deadline: Instant,
    ) -> Result<(Exchange, Response<Incoming>), HttpError> {
        let Transport::Http { method, path, body, headers } = &request.how else {
            return Err(HttpError::NotSent("only HTTP has streams".to_owned()));
        };
        let node = address(node, request);
        let mut exchange =
            Exchange::over(self.open((node, request.tls == Some(true)), deadline).await?).await?;
        let response = exchange.begin(http::request(node, method, path, body, headers, values)?).await?;
        Ok((exchange, response))
    }

    async fn https(
        &self,
        node: SocketAddr,
        request: HttpRequest,
        deadline: Instant,
    ) -> Result<HttpResponse, HttpError> {
        let mut idle = self.idle_https.lock().remove(&node);
        let is_open = async { idle.as_mut()?.is_open().await.then_some(()) };
        let is_open =
            tokio::time::timeout_at(deadline.into(), is_open).await.is_ok_and(|open| open.is_some());
        let mut exchange = match idle {
            Some(exchange) if is_open => exchange,
            _ => Exchange::over(self.open((node, true), deadline).await?).await?,
        };
        let whole = async { exchange::whole(exchange.begin(request).await?).await };
        let response = tokio::time::timeout_at(deadline.into(), whole).await;
        let response = response.map_err(|_| HttpError::Unclear(NO_ANSWER_IN_TIME.to_owned()))??;
        self.idle_https.lock().insert(node, exchange);
        Ok(response)
    }

    /// A new connection. Nothing of a request is sent before the handshake of TLS is over.
    async fn open(
        &self,
        (node, is_secure): (SocketAddr, bool),
        deadline: Instant,
    ) -> Result<Stream, HttpError> {
        let deadline = deadline.min(Instant::now() + self.connect_timeout);
        let stream = connect(node, self.own, deadline).await?;
        if !is_secure {
            return Ok(Box::new(stream));
        }
        match tokio::time::timeout_at(deadline.into(), self.tls.secure(Box::new(stream), node.ip())).await {
            Ok(Ok(stream)) => Ok(Box::new(stream)),
            Ok(Err(error)) => Err(HttpError::NotSent(format!("the handshake of TLS failed: {error}"))),
            Err(_) => Err(HttpError::NotSent(NO_CONNECTION_IN_TIME.to_owned())),
        }
    }

    /// Whether the server of a request still runs: it takes a connection, and ends it in good order when nothing is asked. The
    /// kernel refuses or resets the connections of a server that has died.
    pub(super) async fn still_serves(
        &self,
        node: SocketAddr,
        request: &RequestTemplate,
        deadline: Instant,
    ) -> bool {
        let Ok(mut stream) = connect(address(node, request), self.own, deadline).await else { return false };
        let ends_well = async { stream.shutdown().await.is_ok() && stream.read(&mut [0]).await.is_ok() };
        tokio::time::timeout_at(deadline.into(), ends_well).await.unwrap_or(false)
    }

    /// Keeps the connections of a finished call for later calls.
    pub(super) fn keep(&self, session: Session) {
        self.idle.lock().extend(session.0);
    }

    async fn resp(
        &self,
        session: &mut Session,
        node: SocketAddr,
        is_secure: bool,
        words: &[String],
        deadline: Instant,
    ) -> Result<StoreAnswer, HttpError> {
        let open = match session.0.iter().position(|(to, _)| *to == node) {
            Some(at) => Some(session.0.swap_remove(at).1),
            None => self.idle.lock().remove(&node).and_then(|mut idle| idle.is_open_to(node).then_some(idle)),
        };
        let mut connection = match open {
            Some(connection) => connection,
            None => Connection::new(self.open((node, is_secure), deadline).await?, node),
        };
        // An error drops the connection, so that a late answer is not taken for that of the next request.
        let answer = tokio::time::timeout_at(deadline.into(), connection.ask(words)).await;
        let answer =
            answer.unwrap_or_else(|_| Err(NO_ANSWER_IN_TIME.to_owned())).map_err(HttpError::Unclear)?;
        session.0.push((node, connection));
        Ok(answer)
    }

    async fn line(&self, node: (SocketAddr, bool), line: &str) -> Result<String, HttpError> {
        let mut stream = self.open(node, Instant::now() + self.connect_timeout).await?;
        let unclear = |error: std::io::Error| HttpError::Unclear(error.to_string());
        stream.write_all(format!("{line}\n").as_bytes()).await.map_err(unclear)?;
        let mut answer = Vec::new();
        stream.flush().await.map_err(unclear)?;
        stream.take(LINE_ANSWER_MAX).read_to_end(&mut answer).await.map_err(unclear)?;
        if answer.len() as u64 == LINE_ANSWER_MAX {
            return Err(HttpError::Unclear("the answer has a megabyte or more".to_owned()));
        }
        Ok(String::from_utf8_lossy(&answer).into_owned())
    }
}

/// Where a request to this node goes.
pub(super) fn address(node: SocketAddr, request: &RequestTemplate) -> SocketAddr {
    if request.port == 0 { node } else { SocketAddr::new(node.ip(), request.port) }
}
