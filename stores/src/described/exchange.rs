//! HTTP over a connection that the caller has made: for TLS, and for answers that never end.
//!
//! Invariant: as in [`crate::drivers::http`], a request is put on the wire at most once.

use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::HOST;
use hyper::{Request, Response, Uri};
use hyper_util::rt::TokioIo;

use super::stream::Stream;
use crate::drivers::http::{HttpError, HttpRequest, HttpResponse};

/// One connection. It is closed when this and the body of its last response are gone.
pub(super) struct Exchange(SendRequest<Full<Bytes>>);

/// The innermost cause, which names what happened.
pub(super) fn unclear(error: hyper::Error) -> HttpError {
    let causes = std::iter::successors(Some(&error as &dyn std::error::Error), |cause| cause.source());
    HttpError::Unclear(causes.last().map(ToString::to_string).unwrap_or_default())
}

impl Exchange {
    pub(super) async fn over(stream: Stream) -> Result<Self, HttpError> {
        let made = handshake(TokioIo::new(stream)).await;
        let (sender, connection) = made.map_err(|error| HttpError::NotSent(error.to_string()))?;
        tokio::spawn(connection);
        Ok(Self(sender))
    }

    /// Whether the connection can take another request.
    pub(super) async fn is_open(&mut self) -> bool {
        self.0.ready().await.is_ok()
    }

    /// Sends a request, and waits for the head of its response.
    pub(super) async fn begin(&mut self, request: HttpRequest) -> Result<Response<Incoming>, HttpError> {
        let wrong = |error: &dyn std::error::Error| HttpError::NotSent(error.to_string());
        // The parser of URLs escapes what a path may not have.
        let url = reqwest::Url::parse(&request.url).map_err(|error| wrong(&error))?;
        let uri: Uri = url.as_str().parse().map_err(|error| wrong(&error))?;
        let mut sent = Request::builder()
            .method(request.method)
            .uri(uri.path_and_query().map_or("/", |path| path.as_str()))
            .header(HOST, url.authority())
            .body(Full::new(request.body.into()))
            .map_err(|error| wrong(&error))?;
        sent.headers_mut().extend(request.headers);
        self.0.ready().await.map_err(|error| wrong(&error))?;
        self.0.try_send_request(sent).await.map_err(|mut error| match error.take_message() {
            Some(_) => wrong(&error.into_error()),
            None => unclear(error.into_error()),
        })
    }
}

/// Reads a response to its end.
pub(super) async fn whole(response: Response<Incoming>) -> Result<HttpResponse, HttpError> {
    let (head, body) = response.into_parts();
    let body = body.collect().await.map_err(unclear)?.to_bytes().into();
    Ok(HttpResponse { status: head.status.as_u16(), headers: head.headers, body })
}
