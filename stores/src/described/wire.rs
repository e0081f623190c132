//! One request of a description to one node, and the answer in one form, however it travelled.
//!
//! Invariant: a request is sent at most once. [`HttpError::NotSent`] is said only if none of it was.

use std::net::{IpAddr, SocketAddr};
use std::time::{Duration, Instant};

use reqwest::Method;
use reqwest::header::{CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use serde_json::Value as Json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::Mutex;

use super::fill::{Escaping, PlaceholderValues, fill, fill_all};
use super::resp::{Connection, connect};
use super::{RequestTemplate, Transport};
use crate::drivers::http::{Http, HttpError, HttpRequest};

/// The longest answer to a line over TCP, in bytes.
const LINE_ANSWER_MAX: u64 = 1 << 20;

/// A complete answer.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct StoreAnswer {
    /// What it is in one word, if it is no text: `404`, `nil`, `READONLY`.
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
    resp: Mutex<Option<Connection>>,
    /// The address that connections come from.
    own: Option<IpAddr>,
    /// How long a node may take until it accepts a connection.
    patience: Duration,
}

impl Wire {
    /// For the calls of one client.
    pub(super) fn for_client(op_timeout: Duration) -> Self {
        let http = Http::for_client(op_timeout);
        Self { http, resp: Mutex::default(), own: None, patience: op_timeout / 2 }
    }

    /// For questions over the control link, which no fault cuts.
    pub(super) fn for_observer(own: IpAddr) -> Self {
        let http = Http::for_observer(own);
        Self { http, resp: Mutex::default(), own: Some(own), patience: Duration::from_secs(1) }
    }

    /// Sends a request and reads the whole answer.
    pub(super) async fn ask(
        &self,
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
            Transport::Resp(words) => self.resp(node, &fill_all(words, names), deadline).await,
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

    /// Drops what a call has begun on a connection and not finished.
    pub(super) async fn reset(&self) {
        *self.resp.lock().await = None;
    }

    async fn resp(
        &self,
        node: SocketAddr,
        words: &[String],
        deadline: Instant,
    ) -> Result<StoreAnswer, HttpError> {
        let mut place = self.resp.lock().await;
        if !place.as_ref().is_some_and(|open| open.is_open_to(node)) {
            *place = None;
            let until = deadline.min(Instant::now() + self.patience);
            *place = Some(Connection::new(connect(node, self.own, until).await?, node));
        }
        let Some(connection) = place.as_mut() else {
            return Err(HttpError::NotSent("no connection".to_owned()));
        };
        let answer = match tokio::time::timeout_at(deadline.into(), connection.ask(words)).await {
            Ok(answer) => answer,
            Err(_) => Err("no answer in time".to_owned()),
        };
        // A late answer must not be taken for that of the next request.
        answer.map_err(|why| {
            *place = None;
            HttpError::Unclear(why)
        })
    }

    async fn line(&self, node: SocketAddr, line: &str) -> Result<String, HttpError> {
        let mut stream = connect(node, self.own, Instant::now() + self.patience).await?;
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
    // Many servers take no JSON without being told that it is some.
    if body.trim_start().starts_with(['{', '[', '"']) {
        fields.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    }
    for (name, value) in headers {
        let value = fill(value, names, Escaping::Plain);
        let name = HeaderName::from_bytes(name.as_bytes()).map_err(|error| wrong(error.to_string()))?;
        fields.insert(name, HeaderValue::from_str(&value).map_err(|error| wrong(error.to_string()))?);
    }
    let body = fill(body, names, Escaping::Plain).into_bytes();
    Ok(HttpRequest { method, url, headers: fields, body })
}
