//! HTTP as a recorded client needs it: one request, one answer, and an honest word about what became of it.
//!
//! Invariant: a request is put on the wire at most once, and [`HttpError::NotSent`] is said only if none of it ever was.
//! Redirects, proxies and retries by answer are off. The connection pool below reqwest may take another connection
//! when the one it had picked was closed before it took the request up; nothing was sent by then, so this stays within
//! the invariant.

use std::net::IpAddr;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use reqwest::Method;
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};

use crate::obstacle::{NO_ANSWER_IN_TIME, NO_CONNECTION_IN_TIME};

/// A client with connections of its own.
pub(crate) struct Http {
    client: Result<reqwest::Client, String>,
}

/// A request to one node.
pub(crate) struct HttpRequest {
    pub(crate) method: Method,
    pub(crate) url: String,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Vec<u8>,
}

impl HttpRequest {
    pub(crate) fn new(method: Method, url: String, body: impl Into<Vec<u8>>) -> Self {
        Self { method, url, headers: HeaderMap::new(), body: body.into() }
    }

    pub(crate) fn header(mut self, name: &'static str, value: u64) -> Self {
        self.headers.insert(HeaderName::from_static(name), HeaderValue::from(value));
        self
    }
}

/// A complete answer.
#[derive(Debug)]
pub(crate) struct HttpResponse {
    pub(crate) status: u16,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Vec<u8>,
}

/// Why there is no complete answer.
#[derive(Debug)]
pub(crate) enum HttpError {
    /// Nothing of the request reached the node.
    NotSent(String),
    /// The request may have reached the node.
    Unclear(String),
}

impl Http {
    /// For the calls of one client. A node that does not even accept a connection gets half the time of a call, so
    /// that another one can be asked.
    pub(crate) fn for_client(op_timeout: Duration) -> Self {
        Self::new(op_timeout / 2, None)
    }

    /// For watching nodes over the control link.
    pub(crate) fn for_observer(own: IpAddr) -> Self {
        Self::new(Duration::from_secs(1), Some(own))
    }

    fn new(connect_timeout: Duration, own: Option<IpAddr>) -> Self {
        let client = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .retry(reqwest::retry::never())
            .no_proxy()
            .http1_only()
            .tcp_nodelay(true)
            .local_address(own)
            .connect_timeout(connect_timeout)
            .build()
            .map_err(|error| describe(&error));
        Self { client }
    }

    /// Sends a request and reads the whole answer, until `deadline` at the latest.
    pub(crate) async fn send(
        &self,
        request: HttpRequest,
        deadline: Instant,
    ) -> Result<HttpResponse, HttpError> {
        let client = self.client.as_ref().map_err(|why| HttpError::NotSent(why.clone()))?;
        let left = deadline.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Err(HttpError::NotSent("no time was left to send it".into()));
        }
        let sent = client
            .request(request.method, request.url)
            .headers(request.headers)
            .body(request.body)
            .timeout(left)
            .send()
            .await;
        let mut answer = sent.map_err(classify)?;
        let status = answer.status().as_u16();
        let headers = std::mem::take(answer.headers_mut());
        // From here on, the node has certainly seen the request.
        let body = answer.bytes().await.map_err(|error| HttpError::Unclear(describe(&error)))?;
        Ok(HttpResponse { status, headers, body: body.into() })
    }
}

/// The first error in which this process lacked descriptors, ports or memory for a connection.
static LACK: OnceLock<String> = OnceLock::new();

/// Why this process could not open a connection, if it lacked descriptors, ports or memory for one. Calls that failed for that
/// say nothing about the store.
pub fn lack() -> Option<&'static str> {
    LACK.get().map(String::as_str)
}

/// Whether an error is about this host and not about the other end.
fn is_lack(error: &(dyn std::error::Error + 'static)) -> bool {
    let io = error.downcast_ref::<std::io::Error>();
    let code = io.and_then(std::io::Error::raw_os_error);
    code.is_some_and(|code| {
        [libc::EMFILE, libc::ENFILE, libc::ENOMEM, libc::ENOBUFS, libc::EADDRNOTAVAIL].contains(&code)
    })
}

/// Remembers an error of a connection that is about this host and not about the other end.
pub(crate) fn note_lack(error: &std::io::Error) {
    if is_lack(error) {
        LACK.get_or_init(|| error.to_string());
    }
}

/// A request that found no connection, or was no request, was not sent. Of everything else nobody can be sure.
fn classify(error: reqwest::Error) -> HttpError {
    let why = describe(&error);
    let causes = std::iter::successors(std::error::Error::source(&error), |cause| cause.source());
    if error.is_connect() && causes.into_iter().any(is_lack) {
        LACK.get_or_init(|| why.clone());
    }
    if error.is_connect() || error.is_builder() { HttpError::NotSent(why) } else { HttpError::Unclear(why) }
}

/// The cause at the bottom, which names what happened; the layers above only say that something did.
fn describe(error: &reqwest::Error) -> String {
    if error.is_timeout() {
        return if error.is_connect() { NO_CONNECTION_IN_TIME.into() } else { NO_ANSWER_IN_TIME.into() };
    }
    let mut cause: &dyn std::error::Error = error;
    while let Some(next) = cause.source() {
        cause = next;
    }
    cause.to_string()
}

#[cfg(test)]
mod tests {
    use super::is_lack;

    #[test]
    fn a_lack_of_this_host_is_told_from_a_refusal_of_the_other() {
        let lack = |code| is_lack(&std::io::Error::from_raw_os_error(code));
        assert!(lack(libc::EMFILE) && lack(libc::EADDRNOTAVAIL));
        assert!(!lack(libc::ECONNREFUSED) && !lack(libc::ETIMEDOUT) && !lack(libc::ENETUNREACH));
    }
}
