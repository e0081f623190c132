//! One request of a description to one node, and the answer in one form, however it travelled.
//!
//! Invariant: a request is sent at most once. [`HttpError::NotSent`] is said only if none of it was.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use reqwest::Method;
use reqwest::header::{CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use serde_json::Value as Json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::fill::{Escaping, PlaceholderValues, fill, fill_all};
use super::resp::{Connection, connect};
use super::{RequestTemplate, Transport};
use crate::drivers::http::{Http, HttpError, HttpRequest};

/// The longest answer to a line over TCP, in bytes.
const LINE_ANSWER_MAX: u64 = 1 << 20;

/// A complete answer.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct StoreAnswer {
    /// The answer in one word, if it is not a text: `404`, `nil`, `READONLY`.
    pub(super) code: String,
    /// Whether its protocol calls it a success.
    pub(super) good: bool,
    pub(super) text: String,
    /// Its parts, if the protocol has any.
    pub(super) json: Option<Json>,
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
        names: &PlaceholderValues,
        deadline: Instant,
    ) -> Result<StoreAnswer, HttpError> {
        let mut session = Session::default();
        let answer = self.ask_in(&mut session, node, request, names, deadline).await;
        self.keep(session);
        answer
    }

    /// The same for one of several requests of a call.
    pub(super) async fn ask_in(
        &self,
        session: &mut Session,
        node: SocketAddr,
        request: &RequestTemplate,
        names: &PlaceholderValues,
        deadline: Instant,
    ) -> Result<StoreAnswer, HttpError> {
        let node = if request.port == 0 { node } else { SocketAddr::new(node.ip(), request.port) };
        match &request.how {
            Transport::Http { method, path, body, headers } => {
                let request = http_request(node, (method, path), body, headers, names)?;
                let answer = self.http.send(request, deadline).await?;
                let text = String::from_utf8_lossy(&answer.body).into_owned();
                let good = (200..300).contains(&answer.status);
                Ok(StoreAnswer { code: answer.status.to_string(), good, text, json: None })
            }
            Transport::Resp(words) => self.resp(session, node, &fill_all(words, names), deadline).await,
            Transport::Line(line) => {
                let line = fill(line, names, Escaping::Plain);
                let late = || HttpError::Unclear("no answer in time".to_owned());
                let text = tokio::time::timeout_at(deadline.into(), self.line(node, &line));
                Ok(StoreAnswer {
                    good: true,
                    text: text.await.map_err(|_| late())??,
                    ..StoreAnswer::default()
                })
            }
            Transport::Run(_) | Transport::Client => {
                Err(HttpError::NotSent("only a request to a node can be sent to one".to_owned()))
            }
        }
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
            answer.unwrap_or_else(|_| Err("no answer in time".to_owned())).map_err(HttpError::Unclear)?;
        session.0.push((node, connection));
        Ok(answer)
    }

    async fn line(&self, node: SocketAddr, line: &str) -> Result<String, HttpError> {
        let mut stream = connect(node, self.own, Instant::now() + self.connect_timeout).await?;
        let unclear = |error: std::io::Error| HttpError::Unclear(error.to_string());
        stream.write_all(format!("{line}\n").as_bytes()).await.map_err(unclear)?;
        let mut answer = Vec::new();
        stream.take(LINE_ANSWER_MAX).read_to_end(&mut answer).await.map_err(unclear)?;
        Ok(String::from_utf8_lossy(&answer).into_owned())
    }
}

fn http_request(
    node: SocketAddr,
    (method, path): (&str, &str),
    body: &str,
    headers: &[(String, String)],
    names: &PlaceholderValues,
) -> Result<HttpRequest, HttpError> {
    let wrong = |what: String| HttpError::NotSent(what);
    let method = Method::from_bytes(method.as_bytes()).map_err(|error| wrong(error.to_string()))?;
    let url = format!("http://{node}{}", fill(path, names, Escaping::Url));
    let mut fields = HeaderMap::new();
    let body = fill(body, names, Escaping::Plain);
    // Many servers take no JSON without being told that it is some.
    if body.trim_start().starts_with(['{', '[', '"']) {
        fields.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    }
    for (name, value) in headers {
        let value = fill(value, names, Escaping::Plain);
        let name = HeaderName::from_bytes(name.as_bytes()).map_err(|error| wrong(error.to_string()))?;
        fields.insert(name, HeaderValue::from_str(&value).map_err(|error| wrong(error.to_string()))?);
    }
    Ok(HttpRequest { method, url, headers: fields, body: body.into_bytes() })
}
