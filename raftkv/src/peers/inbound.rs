//! The receiving side: accepting, checking who speaks, and reading frames.
//!
//! Invariant: a member of the cluster is served whether this node has heard of it or not, and nobody is
//! served who is not the node that made the promises under its name (`known`). The members may have changed
//! while this node was away, and only a leader that it does not know may be left to tell it: "a server
//! accepts AppendEntries requests from a leader that is not part of the server's latest configuration" and
//! "grants its vote to a candidate that is not" (thesis, section 4.1).

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::task::{AbortHandle, spawn_blocking};
use tokio::time::{sleep, timeout};

use super::codec::{self, FRAME_MAX, FrameError, Hello, RefusalFrame};
use super::gate::Gate;
use super::known::{IncarnationStore, KnownPeers, PeerAdmission};
use super::{Backlog, Outbox};
use crate::datadir::same_cluster;
use crate::raft::io::NodeId;
use crate::raft::message::Message;
use crate::raft::rules::Rules;
use crate::task;

/// How long a connection may take to say who it is.
const HELLO_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a refused connection is held, so that its node does not try again at once.
const REFUSAL_PAUSE: Duration = Duration::from_secs(1);
/// How often the write of the known peers is retried while the disk is full.
const ROOM_INTERVAL: Duration = Duration::from_secs(1);
/// How many connections are allowed beyond one for each peer, for replaced connections and unknown nodes.
const SPARE_CONNECTIONS: usize = 32;

/// The connection that each peer opened last.
type Current = Arc<Mutex<HashMap<NodeId, AbortHandle>>>;

/// Accepts connections, for ever.
pub(super) async fn run(listener: TcpListener, outbox: Outbox, gate: Gate, backlog: Backlog) {
    let slots = Arc::new(Semaphore::new(outbox.config.others.len() + SPARE_CONNECTIONS));
    let receiver = Receiver { outbox, gate, backlog, current: Current::default() };
    loop {
        let (stream, address) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!("peers: cannot accept: {error}");
                // Out of descriptors, most likely: it does not get better by trying at once.
                sleep(Duration::from_millis(50)).await;
                continue;
            }
        };
        let Ok(slot) = slots.clone().try_acquire_owned() else {
            tracing::warn!("peers: too many connections, closed the one from {address}");
            continue;
        };
        let receiver = receiver.clone();
        task::spawn(async move {
            if let Err(error) = receiver.connection(stream).await {
                tracing::warn!("peers: closed the connection from {address}: {error}");
            }
            drop(slot);
        });
    }
}

/// Why a connection was closed by this side.
#[derive(Debug, thiserror::Error)]
enum Closed {
    #[error("{0}")]
    Frame(#[from] FrameError),
    #[error("it did not send its name")]
    Silent,
    #[error("{0}")]
    Refused(String),
}

#[derive(Clone)]
struct Receiver {
    outbox: Outbox,
    gate: Gate,
    backlog: Backlog,
    current: Current,
}

impl Receiver {
    /// Serves one connection. An end or a failure of the network is not an error.
    async fn connection(&self, stream: TcpStream) -> Result<(), Closed> {
        let rules = self.outbox.config.rules.clone();
        let comes_from = stream.peer_addr();
        let mut reader = Reader { stream, rules, buffer: Vec::new(), used: 0 };
        let hello = match timeout(HELLO_TIMEOUT, reader.hello()).await {
            Ok(Ok(Some(hello))) => hello,
            Ok(Ok(None)) => return Ok(()),
            Ok(Err(error @ FrameError::Protocol(_))) => {
                return Err(reader.refuse(&error.to_string(), Closed::Frame(error)).await);
            }
            Ok(Err(error)) => return Err(error.into()),
            Err(_) => return Err(Closed::Silent),
        };
        if let Err(reason) = self.check(&hello) {
            return Err(reader.refuse(&reason, Closed::Refused(reason.clone())).await);
        }
        self.is_member(&mut reader, hello.from).await?;
        if let Err(reason) = self.recognise(&hello).await {
            let closed = Closed::Refused(format!("{} is not who it was", hello.from));
            return Err(reader.refuse(&reason, closed).await);
        }
        let from = hello.from;
        if let Ok(comes_from) = comes_from
            && !self.outbox.knows(from)
        {
            // Where to answer. Its address in the configuration counts as soon as this node has that.
            self.outbox.know(from, reachable(hello.at, comes_from));
        }
        let receiver = self.clone();
        let reading = tokio::spawn(async move { receiver.messages(reader, from).await });
        let replaced = self.lock().insert(from, reading.abort_handle());
        if let Some(older) = replaced {
            older.abort();
        }
        match reading.await {
            Ok(result) => result,
            // Aborted, because the peer opened another connection.
            Err(_) => Ok(()),
        }
    }

    /// Whether the other side is a member of this cluster that means this node.
    fn check(&self, hello: &Hello) -> Result<(), String> {
        let config = &self.outbox.config;
        if !same_cluster(&config.rules, &hello.cluster, &config.cluster) {
            return Err(format!(
                "it belongs to cluster `{}`, this node to `{}`",
                hello.cluster, config.cluster
            ));
        }
        if hello.to != config.id {
            return Err(format!("it wants n{}, this is n{}", hello.to.0, config.id.0));
        }
        Ok(())
    }

    /// Accepts `node` if it is known, or if it sends a message. A node that waits to be added connects
    /// repeatedly but stays silent. It is refused and not remembered, so that it may still start with a new
    /// data directory.
    async fn is_member(&self, reader: &mut Reader, node: NodeId) -> Result<(), Closed> {
        if self.outbox.knows(node) {
            return Ok(());
        }
        let speaks = timeout(REFUSAL_PAUSE, reader.has_next::<Message>(FRAME_MAX)).await;
        if speaks.unwrap_or(Ok(false))? || self.outbox.knows(node) {
            return Ok(());
        }
        Err(Closed::Refused(format!("{node} is not a member and has nothing to say")))
    }

    /// Whether the other side is the member that this node knows under that name; if not, why.
    async fn recognise(&self, hello: &Hello) -> Result<(), String> {
        let node = hello.from;
        let incarnation = hello.incarnation.clone();
        let known_peers = self.outbox.config.known_peers.clone();
        match known_peers.judge(node, &incarnation) {
            PeerAdmission::Known => Ok(()),
            PeerAdmission::New => {
                let known = known_peers.clone();
                let kept = spawn_blocking(move || known_peers.remember(node, incarnation)).await;
                let kept = kept.unwrap_or_else(|error| Err(error.to_string()))?;
                if kept == IncarnationStore::InMemory {
                    tracing::warn!(
                        "peers: the disk has no room to remember {node}, a restart would forget it"
                    );
                    task::spawn(write_when_there_is_room(known));
                }
                Ok(())
            }
            PeerAdmission::Refused(reason) => {
                tracing::error!("peers: {reason}");
                Err(reason)
            }
        }
    }

    async fn messages(&self, mut reader: Reader, from: NodeId) -> Result<(), Closed> {
        while let Some(message) = reader.next::<Message>(FRAME_MAX).await? {
            if !self.gate.arrive(from, message) {
                return Ok(());
            }
            while self.backlog.is_full() {
                sleep(Duration::from_millis(1)).await;
            }
        }
        Ok(())
    }

    fn lock(&self) -> parking_lot::MutexGuard<'_, HashMap<NodeId, AbortHandle>> {
        self.current.lock()
    }
}

async fn write_when_there_is_room(known: KnownPeers) {
    let mut kept = IncarnationStore::InMemory;
    while kept == IncarnationStore::InMemory {
        sleep(ROOM_INTERVAL).await;
        let known = known.clone();
        kept = spawn_blocking(move || known.write_again()).await.unwrap_or(IncarnationStore::OnDisk);
    }
}

/// The address of a peer that listens `at`. An unspecified IP is replaced by the source of its connection.
fn reachable(at: SocketAddr, comes_from: SocketAddr) -> SocketAddr {
    if at.ip().is_unspecified() { SocketAddr::new(comes_from.ip(), at.port()) } else { at }
}

/// Reads frames from a stream.
struct Reader {
    stream: TcpStream,
    rules: Rules,
    buffer: Vec<u8>,
    /// How much of the buffer was decoded already.
    used: usize,
}

impl Reader {
    /// How much is read at once.
    const CHUNK: usize = 64 << 10;

    /// The first frame; `None` when the connection has ended.
    async fn hello(&mut self) -> Result<Option<Hello>, FrameError> {
        loop {
            if let Some((hello, len)) = codec::decode_hello(&self.rules, &self.buffer)? {
                self.used = len;
                return Ok(Some(hello));
            }
            if self.read().await == 0 {
                return Ok(None);
            }
        }
    }

    /// Sends the peer the reason for its refusal, and returns `closed`. It waits first, because the peer
    /// would reconnect at once.
    async fn refuse(&mut self, why: &str, closed: Closed) -> Closed {
        sleep(REFUSAL_PAUSE).await;
        let mut bytes = Vec::new();
        codec::encode(&RefusalFrame::new(why), &mut bytes);
        if let Err(error) = self.stream.write_all(&bytes).await {
            tracing::debug!("peers: a refusal could not be sent: {error}");
        }
        closed
    }

    /// The next frame; `None` when the connection has ended.
    async fn next<T: for<'de> serde::Deserialize<'de>>(
        &mut self,
        max: usize,
    ) -> Result<Option<T>, FrameError> {
        loop {
            if let Some((value, len)) = codec::decode_under(&self.rules, &self.buffer[self.used..], max)? {
                self.used += len;
                return Ok(Some(value));
            }
            if self.read().await == 0 {
                return Ok(None);
            }
        }
    }

    /// Waits until there is a next frame, and leaves it there; false when the connection has ended.
    async fn has_next<T: for<'de> serde::Deserialize<'de>>(
        &mut self,
        max: usize,
    ) -> Result<bool, FrameError> {
        while codec::decode_under::<T>(&self.rules, &self.buffer[self.used..], max)?.is_none() {
            if self.read().await == 0 {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Reads what is there; nothing when the connection has ended.
    async fn read(&mut self) -> usize {
        self.buffer.drain(..self.used);
        self.used = 0;
        if self.buffer.is_empty() {
            self.buffer.shrink_to(Self::CHUNK);
        }
        self.buffer.reserve(Self::CHUNK);
        self.stream.read_buf(&mut self.buffer).await.unwrap_or(0)
    }
}
