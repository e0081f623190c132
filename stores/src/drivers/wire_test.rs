//! A server that misbehaves on command, for the tests of the clients.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use vocabulary::{Key, Op, Value};

use crate::system::NodeId;

/// The timeout of a call. Only [`Act::Hang`] lets it expire.
pub(crate) const OP_TIMEOUT: Duration = Duration::from_secs(60);

/// The hosts of a loopback subnet that no other test uses, so that a closed port stays closed.
pub(crate) fn own_subnet() -> impl Fn(u8) -> IpAddr {
    static SUBNETS: AtomicU16 = AtomicU16::new(77 << 8);
    let [high, low] = SUBNETS.fetch_add(1, Ordering::Relaxed).to_be_bytes();
    move |host| Ipv4Addr::new(127, high, low, host).into()
}

/// Awaits a call, and fails if it ignores its timeout.
pub(crate) async fn guarded<T>(call: impl Future<Output = T>) -> T {
    tokio::time::timeout(OP_TIMEOUT * 2, call).await.expect("the call ends with its timeout")
}

/// The behaviour of the server on one connection.
#[derive(Clone, Debug)]
pub(crate) enum Act {
    /// Answers one request with this status and body, and keeps the connection.
    Answer(u16, String),
    /// Like `Answer`, with this index in the header `raft-index`.
    Indexed(u16, u64, String),
    /// Closes before it reads anything.
    CloseAtOnce,
    /// Reads the request, then closes without an answer.
    CloseAfterRequest,
    /// Reads the request, sends a status and half a body, then closes.
    CloseInAnswer,
    /// Reads the request, advances the clock of the runtime by [`OP_TIMEOUT`], and never answers.
    Hang,
}

/// Servers on addresses of the loopback network, one per node, all on one port.
pub(crate) struct Servers {
    /// The members, as a client is given them.
    pub(crate) members: Vec<(NodeId, IpAddr)>,
    /// The port of all servers.
    pub(crate) port: u16,
    requests: Arc<Mutex<Vec<(NodeId, String)>>>,
}

/// Starts a node per script; each request consumes one act of its node's script, the last of which repeats. A node
/// without a script does not listen.
pub(crate) async fn serve(scripts: &[Option<Vec<Act>>]) -> Servers {
    let host = own_subnet();
    let address = |position: usize| host(position as u8 + 1);
    let requests = Arc::new(Mutex::new(Vec::new()));
    // The first to listen finds a free port; the addresses of the others are theirs alone.
    let mut port = 0;
    let mut members = Vec::new();
    for (position, script) in scripts.iter().enumerate() {
        let id = NodeId(position as u16 + 1);
        members.push((id, address(position)));
        let Some(script) = script else { continue };
        let listener =
            TcpListener::bind(SocketAddr::new(address(position), port)).await.expect("a free port");
        port = listener.local_addr().expect("an address").port();
        let acts = Arc::new(Mutex::new(script.clone()));
        tokio::spawn(listen(listener, id, acts, Arc::clone(&requests)));
    }
    Servers { members, port, requests }
}

impl Servers {
    /// The requests so far: which node, and the request with its head.
    pub(crate) fn requests(&self) -> Vec<(NodeId, String)> {
        self.requests.lock().clone()
    }

    /// The nodes that got the requests so far.
    pub(crate) fn visited(&self) -> Vec<u16> {
        self.requests().iter().map(|(node, _)| node.0).collect()
    }
}

async fn listen(
    listener: TcpListener,
    id: NodeId,
    acts: Arc<Mutex<Vec<Act>>>,
    requests: Arc<Mutex<Vec<(NodeId, String)>>>,
) {
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(converse(stream, id, Arc::clone(&acts), Arc::clone(&requests)));
    }
}

async fn converse(
    mut stream: TcpStream,
    id: NodeId,
    acts: Arc<Mutex<Vec<Act>>>,
    requests: Arc<Mutex<Vec<(NodeId, String)>>>,
) -> Option<()> {
    loop {
        let closes = matches!(acts.lock().first(), Some(Act::CloseAtOnce));
        if closes {
            next(&acts)?;
            return None;
        }
        let request = read_request(&mut stream).await?;
        requests.lock().push((id, request));
        match next(&acts)? {
            Act::Answer(status, body) => {
                let head = format!("HTTP/1.1 {status} x\r\ncontent-length: {}\r\n\r\n", body.len());
                stream.write_all(format!("{head}{body}").as_bytes()).await.ok()?;
            }
            Act::Indexed(status, index, body) => {
                let head = format!(
                    "HTTP/1.1 {status} x\r\nraft-index: {index}\r\ncontent-length: {}\r\n\r\n",
                    body.len()
                );
                stream.write_all(format!("{head}{body}").as_bytes()).await.ok()?;
            }
            Act::CloseInAnswer => {
                stream
                    .write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 100\r\n\r\n{\"swapped\":")
                    .await
                    .ok()?;
                return None;
            }
            Act::Hang => {
                tokio::time::pause();
                tokio::time::advance(OP_TIMEOUT).await;
                tokio::time::resume();
                return std::future::pending().await;
            }
            Act::CloseAtOnce | Act::CloseAfterRequest => return None,
        }
    }
}

fn next(acts: &Mutex<Vec<Act>>) -> Option<Act> {
    let mut acts = acts.lock();
    if acts.len() > 1 { Some(acts.remove(0)) } else { acts.first().cloned() }
}

async fn read_request(stream: &mut TcpStream) -> Option<String> {
    let mut bytes = Vec::new();
    loop {
        let text = String::from_utf8_lossy(&bytes).into_owned();
        if let Some((head, body)) = text.split_once("\r\n\r\n") {
            let length = head
                .lines()
                .find_map(|line| line.to_ascii_lowercase().strip_prefix("content-length: ")?.parse().ok());
            if body.len() >= length.unwrap_or(0) {
                return Some(text);
            }
        }
        let mut chunk = [0; 4096];
        match stream.read(&mut chunk).await.ok()? {
            0 => return None,
            got => bytes.extend_from_slice(&chunk[..got]),
        }
    }
}

/// One call of each function whose answer is read in a way of its own.
pub(crate) fn every_op() -> Vec<Op> {
    let key = || Key::new("k");
    let step = Value::List(vec![Value::Text("r".into()), Value::Int(1), Value::Nil]);
    let other = |function: &str| Op::Other {
        key: key(),
        function: function.into(),
        argument: Value::List(vec![step.clone()]),
    };
    let usual = [
        Op::Read { key: key() },
        Op::Members { key: key() },
        Op::Cas { key: key(), expected: Value::Nil, new: Value::Int(1) },
    ];
    usual.into_iter().chain(["txn", "poll", "acquire", "erase", "balances"].map(other)).collect()
}

/// A connection whose peer has sent these bytes and closed it.
pub(crate) fn scripted(bytes: &[u8]) -> Box<impl AsyncRead + AsyncWrite + Send + Sync + Unpin + use<>> {
    Box::new(tokio::io::join(std::io::Cursor::new(bytes.to_vec()), tokio::io::sink()))
}

/// Runs a future that needs neither a socket nor a timer.
pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(future)
}
