//! Accepting connections and serving requests.

use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::body::{Body, Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, oneshot};
use tokio::time::{sleep, timeout};

use super::forward::{self, ClientWrite};
use super::plain::{Arrival, PlainConnection};
use super::request::{self, Head, HttpRoute, ReadShape, Refused, WriteVerb};
use super::respond::{self, Answer};
use super::{CONNECTIONS_MAX, ControlAccess, HttpConfig, control, messages, status};
use crate::inbox::{ClientCall, ClientRequest, Inbox, NodeEvent, RequestResult};
use crate::raft::io::Refusal;
use crate::task;

/// Serves, for ever.
pub(super) async fn run(listener: TcpListener, config: HttpConfig, inbox: Inbox) {
    let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    let server = Server { config: Arc::new(config), inbox };
    loop {
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                tracing::warn!("http: cannot accept: {error}");
                // Out of descriptors, most likely: it does not get better by trying at once.
                sleep(Duration::from_millis(50)).await;
                continue;
            }
        };
        let slot = slots.clone().try_acquire_owned();
        let server = server.clone();
        task::spawn(async move {
            match slot {
                Ok(_slot) => server.connection(stream).await,
                Err(_) => turn_away(stream).await,
            }
        });
    }
}

/// How long `/status` waits for the core before it reports the node as busy.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);

/// The answer to a connection too many.
const TOO_MANY: &str = r#"{"error":"busy","reason":"too many connections"}"#;

/// Says that there are too many connections.
async fn turn_away(mut stream: TcpStream) {
    let answer = format!(
        "HTTP/1.1 503 Service Unavailable\r\ncontent-type: application/json\r\ncontent-length: {}\r\n\
         connection: close\r\n\r\n{TOO_MANY}",
        TOO_MANY.len()
    );
    // The client may be gone; there is nothing to do about it.
    let _ = timeout(Duration::from_secs(1), async {
        stream.write_all(answer.as_bytes()).await?;
        stream.shutdown().await?;
        // The request is read to its end. Otherwise the close would reset the connection before the client has the answer.
        tokio::io::copy(&mut stream, &mut tokio::io::sink()).await
    })
    .await;
}

#[derive(Clone)]
struct Server {
    config: Arc<HttpConfig>,
    inbox: Inbox,
}

/// Counters that show whether a connection is idle.
#[derive(Default)]
struct Activity {
    /// The number of requests in progress on the connection.
    open: AtomicUsize,
    /// How often `open` has changed.
    changes: AtomicUsize,
}

impl Activity {
    fn begin(&self) {
        self.open.fetch_add(1, Ordering::Relaxed);
        self.changes.fetch_add(1, Ordering::Relaxed);
    }

    fn end(&self) {
        self.open.fetch_sub(1, Ordering::Relaxed);
        self.changes.fetch_add(1, Ordering::Relaxed);
    }

    /// Waits until nothing has happened for `idle`, or up to twice as long: requests do not move any timer.
    async fn ceased(&self, idle: Duration) {
        loop {
            let before = self.changes.load(Ordering::Relaxed);
            sleep(idle).await;
            if self.open.load(Ordering::Relaxed) == 0 && self.changes.load(Ordering::Relaxed) == before {
                return;
            }
        }
    }
}

impl Server {
    async fn connection(&self, mut stream: TcpStream) {
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!("http: TCP_NODELAY: {error}");
        }
        let activity = Activity::default();
        let serving = async {
            match self.serve_plainly(&mut stream, &activity).await? {
                Some(unread) => self.serve_by_hyper(&mut stream, &unread, &activity).await,
                None => Ok(()),
            }
        };
        tokio::select! {
            biased;
            served = serving => {
                if let Err(error) = served {
                    tracing::debug!("http: connection ended: {error}");
                }
            }
            () = activity.ceased(self.config.limits.idle) => tracing::debug!("http: closed an idle connection"),
        }
    }

    /// Serves requests on the fast path. Returns the unread bytes at the first request that needs hyper, or
    /// `None` when the client has gone.
    async fn serve_plainly(
        &self,
        stream: &mut TcpStream,
        activity: &Activity,
    ) -> io::Result<Option<Vec<u8>>> {
        let mut connection = PlainConnection::new(stream);
        loop {
            let (ask, shape) = match connection.next(&self.config).await? {
                Arrival::Request(ask, shape) => (ask, shape),
                Arrival::Other => return Ok(Some(connection.into_unread())),
                Arrival::Closed => return Ok(None),
            };
            activity.begin();
            let answer = tokio::select! {
                biased;
                answer = self.ask(ask, shape) => answer,
                () = connection.closed() => return Ok(None),
            };
            activity.end();
            connection.respond(&answer).await?;
        }
    }

    async fn serve_by_hyper(
        &self,
        stream: &mut TcpStream,
        unread: &[u8],
        activity: &Activity,
    ) -> io::Result<()> {
        let service = service_fn(|request| async {
            activity.begin();
            let answer = self.respond(request).await;
            activity.end();
            Ok::<_, Infallible>(Response::from(answer))
        });
        let (read, write) = stream.split();
        let stream = TokioIo::new(tokio::io::join(unread.chain(read), write));
        // Answers are small: to copy head and body together costs less than to gather them.
        let mut protocol = hyper::server::conn::http1::Builder::new();
        protocol.writev(false).serve_connection(stream, service).await.map_err(io::Error::other)
    }

    async fn respond(&self, request: Request<Incoming>) -> Answer {
        match self.handle(request).await {
            Ok(response) => response,
            Err(refused) => respond::refused(&refused),
        }
    }

    async fn handle(&self, request: Request<Incoming>) -> Result<Answer, Refused> {
        match request::route(request.method(), request.uri().path())? {
            HttpRoute::Status => Ok(self.status(request.uri().query()).await),
            HttpRoute::Control(path) => self.control(&path, request).await,
            HttpRoute::Get(key, shape) => {
                let (head, _body) = request.into_parts();
                let ask = request::read(key, &Head::new(&head), &self.config.read_mode)?;
                Ok(self.ask(ask, shape).await)
            }
            HttpRoute::Write(key, verb) => {
                if verb == WriteVerb::Poison && self.config.control == ControlAccess::Off {
                    return Err(control::off());
                }
                let (head, body) = request.into_parts();
                let body = self.body(body).await?;
                let ask = request::write(key, verb, &Head::new(&head), &body)?;
                match self.answer(ask).await {
                    Some(RequestResult::Refused(Refusal::NotLeader { leader }))
                        if forward::is_forwarded(&self.config, &head) =>
                    {
                        Ok(forward::forward(&self.config, &self.inbox, ClientWrite { head, body }, leader)
                            .await)
                    }
                    answer => Ok(self.response(answer, ReadShape::Any)),
                }
            }
        }
    }

    /// Asks the node and waits for its answer.
    async fn ask(&self, ask: ClientRequest, shape: ReadShape) -> Answer {
        let answer = self.answer(ask).await;
        self.response(answer, shape)
    }

    /// The node's answer; `None` if it has stopped.
    async fn answer(&self, ask: ClientRequest) -> Option<RequestResult> {
        let (sender, receiver) = oneshot::channel();
        // If the node has stopped, the receiver learns of it.
        self.inbox.put(NodeEvent::Call(ClientCall { ask, answer: sender }));
        receiver.await.ok()
    }

    fn response(&self, answer: Option<RequestResult>, shape: ReadShape) -> Answer {
        match answer {
            Some(answer) => respond::answer(answer, shape, &self.config),
            None => respond::unknown("this node is stopping"),
        }
    }

    async fn control(&self, path: &str, request: Request<Incoming>) -> Result<Answer, Refused> {
        if self.config.control == ControlAccess::Off {
            return Err(control::off());
        }
        let (head, body) = request.into_parts();
        let order = match control::read(&head.method, path, &self.body(body).await?)? {
            control::AdminRequest::Order(order) => order,
            control::AdminRequest::Arm(plan) => return Ok(control::arm(plan)),
            control::AdminRequest::Disarm(point) => return Ok(control::disarm(point)),
            control::AdminRequest::List => return Ok(control::list()),
            control::AdminRequest::Messages(order) => {
                return Ok(messages::carry_out(&self.config.gate, order));
            }
        };
        let (sender, receiver) = oneshot::channel();
        self.inbox.put(NodeEvent::Order(order, sender));
        Ok(match receiver.await {
            Ok(outcome) => control::ordered(outcome),
            Err(_) => respond::unknown("this node is stopping"),
        })
    }

    async fn body(&self, body: Incoming) -> Result<Bytes, Refused> {
        let body = timeout(self.config.limits.body, read_body(body, self.config.body_max)).await;
        body.map_err(|_| Refused::slow_body())?
    }

    async fn status(&self, query: Option<&str>) -> Answer {
        if let Some(foreign_status) = &self.config.foreign_status {
            let (sender, receiver) = oneshot::channel();
            // If the node has stopped, the receiver learns of it.
            let _ = foreign_status.send(sender);
            let Ok(mut status) = receiver.await else { return respond::unknown("this node is stopping") };
            status["messages"] = messages::status(&self.config.gate);
            return respond::object(StatusCode::OK, &status);
        }
        let (sender, receiver) = oneshot::channel();
        self.inbox.put(NodeEvent::Status(sender));
        // Asked at the control port, which a held node still serves.
        tokio::select! {
            biased;
            status = receiver => match status {
                Ok(status) => respond::json_response(StatusCode::OK, status::body(&status, &self.config, query)),
                Err(_) => respond::unknown("this node is stopping"),
            },
            () = control::core_is_held() => control::held(&self.config.gate),
            () = sleep(STATUS_TIMEOUT) => control::held(&self.config.gate),
        }
    }
}

/// Reads a body, up to the limit.
async fn read_body(body: Incoming, max: usize) -> Result<Bytes, Refused> {
    if body.size_hint().lower() > max as u64 {
        return Err(Refused::too_large(max));
    }
    match Limited::new(body, max).collect().await {
        Ok(collected) => Ok(collected.to_bytes()),
        Err(error) if error.is::<LengthLimitError>() => Err(Refused::too_large(max)),
        Err(error) => Err(Refused::broken_body(&error)),
    }
}
