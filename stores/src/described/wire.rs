//! One request of a description to one node, and the answer in one form, however it travelled.
//!
//! Invariant: a request is sent at most once. [`HttpError::NotSent`] is said only if none of it was.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use serde_json::Value as Json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::fill::{Escaping, PlaceholderValues, fill};
use super::resp::{Connection, connect};
use super::{RequestTemplate, Transport, http};
use crate::drivers::http::{Http, HttpError};
use crate::obstacle::NO_ANSWER_IN_TIME;

/// The longest answer to a line over TCP, in bytes.
const LINE_ANSWER_MAX: u64 = 1 << 20;

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct StoreAnswer {
    /// The answer in one word, if it is not a text: `404`, `nil`, `READONLY`.
    pub(super) code: String,
    /// Whether its protocol calls it a success.
    pub(super) good: bool,
    pub(super) text: String,
    /// The parts of the answer, if the protocol has any.
    pub(super) json: Option<Json>,
    pub(super) body: Body,
    pub(super) caveat: Option<Caveat>,
}

/// Whether the text of an answer is what the store meant to say.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Body {
    #[default]
    Whole,
    /// Only the end of the connection marks its end. A node that dies also ends its connections.
    UntilClose,
    /// It came in this coding, and is not read.
    Encoded(String),
}

/// Why an answer is no plain success, although it is no error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Caveat {
    /// It proves no effect, for this reason, unless the file lists it under `ok`.
    Unproven(&'static str),
    /// The command waits for `EXEC`.
    Queued,
    /// `EXEC` ran no command, because a watched key had changed.
    Aborted,
    /// A write with a condition was not done.
    Declined,
    /// A command of a transaction failed with this error, and others did not.
    Partly(String),
}

impl StoreAnswer {
    /// The part at a pointer such as `/kv/value`.
    pub(super) fn part(&self, pointer: &str) -> Option<Json> {
        match &self.json {
            Some(json) => json.pointer(pointer).cloned(),
            None => serde_json::from_str::<Json>(&self.text).ok()?.pointer(pointer).cloned(),
        }
    }
}

/// The connections of one client, or of the one who watches the nodes.
pub(super) struct Wire {
    http: Http,
    /// The idle connections to servers that speak RESP.
    idle: Mutex<BTreeMap<SocketAddr, Connection>>,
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
    pub(super) fn for_client(op_timeout: Duration) -> Self {
        let http = Http::for_client(op_timeout);
        Self { http, idle: Mutex::default(), own: None, connect_timeout: op_timeout / 2 }
    }

    /// For questions over the control link, which no fault cuts.
    pub(super) fn for_observer(own: IpAddr) -> Self {
        let http = Http::for_observer(own);
        Self { http, idle: Mutex::default(), own: Some(own), connect_timeout: Duration::from_secs(1) }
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
        match &request.how {
            Transport::Http { method, path, body, headers } => {
                let request = http::request(node, (method, path), body, headers, values)?;
                Ok(http::answer(&self.http.send(request, deadline).await?))
            }
            Transport::Resp(words) => {
                let words: Vec<String> =
                    words.iter().map(|word| fill(word, values, Escaping::Plain)).collect();
                self.resp(session, node, &words, deadline).await
            }
            Transport::Line(line) => {
                let line = fill(line, values, Escaping::Plain);
                let late = || HttpError::Unclear(NO_ANSWER_IN_TIME.to_owned());
                let text = tokio::time::timeout_at(deadline.into(), self.line(node, &line));
                Ok(StoreAnswer {
                    good: true,
                    text: text.await.map_err(|_| late())??,
                    body: Body::UntilClose,
                    ..StoreAnswer::default()
                })
            }
            Transport::Run(_) | Transport::Client => {
                Err(HttpError::NotSent("only a request to a node can be sent to one".to_owned()))
            }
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
        self.idle.lock().unwrap_or_else(PoisonError::into_inner).extend(session.0);
    }

    async fn resp(
        &self,
        session: &mut Session,
        node: SocketAddr,
        words: &[String],
        deadline: Instant,
    ) -> Result<StoreAnswer, HttpError> {
        let open = match session.0.iter().position(|(to, _)| *to == node) {
            Some(at) => Some(session.0.swap_remove(at).1),
            None => self
                .idle
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .remove(&node)
                .filter(|idle| idle.is_open_to(node)),
        };
        let mut connection = match open {
            Some(connection) => connection,
            None => Connection::new(
                connect(node, self.own, deadline.min(Instant::now() + self.connect_timeout)).await?,
                node,
            ),
        };
        // An error drops the connection, so that a late answer is not taken for that of the next request.
        let answer = tokio::time::timeout_at(deadline.into(), connection.ask(words)).await;
        let answer =
            answer.unwrap_or_else(|_| Err(NO_ANSWER_IN_TIME.to_owned())).map_err(HttpError::Unclear)?;
        session.0.push((node, connection));
        Ok(answer)
    }

    async fn line(&self, node: SocketAddr, line: &str) -> Result<String, HttpError> {
        let mut stream = connect(node, self.own, Instant::now() + self.connect_timeout).await?;
        let unclear = |error: std::io::Error| HttpError::Unclear(error.to_string());
        stream.write_all(format!("{line}\n").as_bytes()).await.map_err(unclear)?;
        let mut answer = Vec::new();
        stream.take(LINE_ANSWER_MAX).read_to_end(&mut answer).await.map_err(unclear)?;
        if answer.len() as u64 == LINE_ANSWER_MAX {
            return Err(HttpError::Unclear("the answer has a megabyte or more".to_owned()));
        }
        Ok(String::from_utf8_lossy(&answer).into_owned())
    }
}

fn address(node: SocketAddr, request: &RequestTemplate) -> SocketAddr {
    if request.port == 0 { node } else { SocketAddr::new(node.ip(), request.port) }
}
