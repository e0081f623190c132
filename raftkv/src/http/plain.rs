//! The short way for the usual request: a read or a write of a key, with known headers, that arrives in one piece.
//!
//! It builds no map of headers and no stream for the body. At the first other request, the connection goes to hyper for good.
//! So every refusal, limit and special case of HTTP has one place.
//!
//! Invariant: a request gets the same answer on both ways. A request that is handed over has reached nothing.

use std::io;
use std::mem::MaybeUninit;
use std::time::{SystemTime, UNIX_EPOCH};

use hyper::Method;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::request::{self, Head, HttpRoute, ReadShape, SEQUENCE, SESSION, SESSION_INDEX, WriteVerb};
use super::respond::{Answer, INDEX};
use super::{HttpConfig, forward};
use crate::inbox::ClientRequest;

/// A request with more bytes is left to hyper.
const REQUEST_MAX: usize = 8 << 10;
/// A request with more headers is left to hyper.
const HEADERS_MAX: usize = 12;
/// These headers change nothing about a request here.
const IGNORED: [&str; 5] = ["host", "accept", "accept-encoding", "content-type", "user-agent"];

/// A connection on the fast path, which bypasses hyper.
pub(super) struct PlainConnection<'s> {
    stream: &'s mut TcpStream,
    /// The bytes that were read and belong to no request that was taken.
    unread: Vec<u8>,
    response: Vec<u8>,
    /// The value of the header `date`, and its second since 1970.
    date: (String, u64),
}

/// The next event of a connection.
pub(super) enum Arrival {
    Request(ClientRequest, ReadShape),
    /// Anything else. The connection must be handed over.
    Other,
    Closed,
}

impl<'s> PlainConnection<'s> {
    pub(super) fn new(stream: &'s mut TcpStream) -> Self {
        let unread = Vec::with_capacity(REQUEST_MAX);
        Self { stream, unread, response: Vec::new(), date: (String::new(), u64::MAX) }
    }

    /// Waits for the next request.
    pub(super) async fn next(&mut self, config: &HttpConfig) -> io::Result<Arrival> {
        if self.unread.is_empty() && self.stream.read_buf(&mut self.unread).await? == 0 {
            return Ok(Arrival::Closed);
        }
        let Some((ask, shape, length)) = parse(&self.unread, config) else { return Ok(Arrival::Other) };
        self.unread.drain(..length);
        Ok(Arrival::Request(ask, shape))
    }

    /// Ends if the client goes away. It does not look further once the client has sent its next request.
    pub(super) async fn closed(&mut self) {
        if !self.unread.is_empty()
            || self.stream.read_buf(&mut self.unread).await.is_ok_and(|count| count > 0)
        {
            std::future::pending().await
        }
    }

    /// Sends the answer to the last request.
    pub(super) async fn respond(&mut self, answer: &Answer) -> io::Result<()> {
        let now = SystemTime::now().max(UNIX_EPOCH);
        let second = now.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
        if self.date.1 != second {
            self.date = (httpdate::fmt_http_date(now), second);
        }
        self.response.clear();
        self.response.shrink_to(REQUEST_MAX);
        encode(answer, &self.date.0, &mut self.response);
        self.stream.write_all(&self.response).await
    }

    /// The bytes that hyper has to see first.
    pub(super) fn into_unread(self) -> Vec<u8> {
        self.unread
    }
}

/// The usual request at the start of `bytes`, and its length.
pub(super) fn parse(bytes: &[u8], config: &HttpConfig) -> Option<(ClientRequest, ReadShape, usize)> {
    let mut headers = [const { MaybeUninit::uninit() }; HEADERS_MAX];
    let mut parsed = httparse::Request::new(&mut []);
    let httparse::Status::Complete(head_length) =
        parsed.parse_with_uninit_headers(bytes, &mut headers).ok()?
    else {
        return None;
    };
    let target = parsed.path.filter(|target| parsed.version == Some(1) && target.bytes().all(is_plain))?;
    let (path, query) = target.split_once('?').map_or((target, None), |(path, query)| (path, Some(query)));
    let mut head = Head { query, ..Head::default() };
    let mut content_length = None;
    for header in &*parsed.headers {
        let is = |name: &str| header.name.eq_ignore_ascii_case(name);
        let field = match () {
            () if IGNORED.into_iter().any(is) => continue,
            () if is("connection") && header.value.eq_ignore_ascii_case(b"keep-alive") => continue,
            () if is("content-length") => &mut content_length,
            () if is(SESSION) => &mut head.session,
            () if is(SEQUENCE) => &mut head.sequence,
            () if is(SESSION_INDEX) => &mut head.seen,
            () => return None,
        };
        if field.replace(header.value).is_some() {
            return None;
        }
    }
    let body = bytes[head_length..].get(..content_length.map_or(Some(0), length)?)?;
    let method = Method::from_bytes(parsed.method?.as_bytes()).ok()?;
    let (ask, shape) = match request::route(&method, path).ok()? {
        HttpRoute::Get(key, shape) if body.is_empty() => {
            (request::read(key, &head, &config.read_mode), shape)
        }
        HttpRoute::Write(key, verb)
            if verb != WriteVerb::Poison && body.len() <= config.body_max && !forward::is_proxy(config) =>
        {
            (request::write(key, verb, &head, body), ReadShape::Any)
        }
        _ => return None,
    };
    Some((ask.ok()?, shape, head_length + body.len()))
}

/// Whether this byte of a target means the same to every reader of URLs.
fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric()
        || matches!(byte, b'/' | b'%' | b'-' | b'.' | b'_' | b'~' | b'?' | b'=' | b'&')
}

/// The value of `content-length`. It has digits only, and no sign (RFC 9110, section 8.6).
fn length(value: &[u8]) -> Option<usize> {
    str::from_utf8(value).ok().filter(|text| !text.starts_with('+'))?.parse().ok()
}

fn encode(answer: &Answer, date: &str, out: &mut Vec<u8>) {
    let mut put = |parts: &[&str]| parts.iter().for_each(|part| out.extend_from_slice(part.as_bytes()));
    let reason = answer.status.canonical_reason().unwrap_or_default();
    put(&["HTTP/1.1 ", answer.status.as_str(), " ", reason, "\r\ncontent-type: application/json\r\n"]);
    let mut number = itoa::Buffer::new();
    if let Some(index) = answer.index {
        put(&[INDEX, ": ", number.format(index), "\r\n"]);
    }
    put(&["content-length: ", number.format(answer.body.len()), "\r\ndate: ", date, "\r\n\r\n"]);
    out.extend_from_slice(&answer.body);
}
