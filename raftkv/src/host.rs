//! The HTTP server, the peers and the log of a node, for a protocol other than this crate's Raft.
//!
//! A host always takes orders, and believes the names of its peers. It is for experiments only.

use std::error::Error;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

pub use crate::clock::drawn_seed;
use crate::datadir::{DataDir, Identity};
use crate::http::{self, AddressBook, ControlAccess, HttpConfig, HttpTimeouts};
pub use crate::inbox::RequestResult;
use crate::inbox::{Arrivals, ClientCall, ClientRequest, Inbox, NodeEvent};
use crate::node::{Member, peer_addresses};
use crate::peers::known::{Incarnation, KnownPeers};
use crate::peers::{Backlog, Outbox, Peers, PeersConfig, QueueLimit};
use crate::raft::control::{AdminCommand, OrderOutcome};
use crate::raft::io::NodeId;
use crate::raft::log::Entry;
use crate::raft::message::Message;
use crate::raft::rules::Rules;
use crate::store::{Command, Proposal};
use crate::wal::{Sizes, Wal};

/// The port for clients.
pub const CLIENT_PORT: u16 = 7001;
const PEER_PORT: u16 = 7002;
const CONTROL_PORT: u16 = 7003;

/// A node that listens, and has read its log.
pub struct Host {
    pub events: HostEvents,
    pub outbox: Outbox,
    pub wal: Wal,
    /// The entries of the log.
    pub recovered: Vec<Entry>,
}

/// An input of the protocol.
pub enum HostEvent {
    /// The bytes of a [`Message::Guest`].
    Peer(NodeId, Vec<u8>),
    /// A write or a read.
    Client(Proposal, oneshot::Sender<RequestResult>),
    Order(AdminCommand, oneshot::Sender<OrderOutcome>),
    /// A question for the body of `/status`.
    Status(oneshot::Sender<serde_json::Value>),
}

/// The inputs of the protocol. The data directory stays locked while this lives.
pub struct HostEvents {
    arrivals: Arrivals,
    statuses: mpsc::UnboundedReceiver<oneshot::Sender<serde_json::Value>>,
    backlog: Backlog,
    _data_dir: DataDir,
}

impl Host {
    /// Opens the directory and the ports. Call it in a runtime. A directory of another node or `cluster` is refused.
    pub fn open(
        id: NodeId,
        members: &[Member],
        cluster: &str,
        directory: &Path,
    ) -> Result<Self, Box<dyn Error>> {
        let own = members
            .iter()
            .find(|member| member.id == id)
            .ok_or(format!("--members does not name {id}"))?
            .address;
        let listen = |port| {
            TcpListener::bind((own, port)).map_err(|error| format!("cannot listen on {own}:{port}: {error}"))
        };
        let mut rules = Rules::default();
        rules.set("node_identity", "configured")?;
        let data_dir = DataDir::open(directory, &Identity::new(id, cluster))?;
        let (mut wal, recovered) = Wal::open(&data_dir.wal(), Sizes::default())?;
        let boot = wal.begin_boot()?;

        let (inbox, arrivals) = Inbox::new();
        let config = PeersConfig {
            id,
            at: SocketAddr::new(own, PEER_PORT),
            cluster: cluster.to_owned(),
            others: peer_addresses(members, id, PEER_PORT),
            queue_limit: QueueLimit::Bounded,
            incarnation: Incarnation::default(),
            known_peers: KnownPeers::open(&rules, data_dir.known_peers())?,
            rules: rules.clone(),
        };
        let to_node = inbox.clone();
        let peers = Peers::spawn(
            config,
            listen(PEER_PORT)?,
            Arc::new(move |from, message| to_node.put(NodeEvent::Peer(from, message))),
        )?;
        let (foreign_status, statuses) = mpsc::unbounded_channel();
        let config = HttpConfig {
            addresses: AddressBook::new(
                CLIENT_PORT,
                members.iter().map(|member| (member.id, member.address)),
            ),
            boot,
            body_max: http::BODY_MAX,
            read_mode: cluster.to_owned(),
            rules,
            // No request is forwarded.
            request_timeout: Duration::ZERO,
            limits: HttpTimeouts::default(),
            control: ControlAccess::On,
            gate: peers.gate(),
            foreign_status: Some(foreign_status),
        };
        for port in [CLIENT_PORT, CONTROL_PORT] {
            http::spawn(config.clone(), listen(port)?, inbox.clone())?;
        }
        let events = HostEvents { arrivals, statuses, backlog: peers.backlog(), _data_dir: data_dir };
        Ok(Self { events, outbox: peers.outbox(), wal, recovered: recovered.entries })
    }
}

impl HostEvents {
    /// Waits for the next input.
    pub async fn next(&mut self) -> HostEvent {
        let mut taken = Vec::new();
        loop {
            tokio::select! {
                Some(answer) = self.statuses.recv() => return HostEvent::Status(answer),
                _ = self.arrivals.take(&mut taken, 1) => {}
            }
            if let Some(event) = taken.pop().and_then(|event| self.translate(event)) {
                return event;
            }
        }
    }

    fn translate(&self, event: NodeEvent) -> Option<HostEvent> {
        match event {
            NodeEvent::Peer(from, message) => {
                self.backlog.taken();
                let Message::Guest(_, bytes) = message else { return None };
                Some(HostEvent::Peer(from, bytes))
            }
            NodeEvent::Call(ClientCall { ask, answer }) => {
                let proposal = match ask {
                    ClientRequest::Propose(bytes) | ClientRequest::ReadLog(bytes) => {
                        Proposal::decode(&bytes)?
                    }
                    ClientRequest::Read(key, _) => {
                        Proposal { stamp_ms: 0, session: None, command: Command::Get(key) }
                    }
                };
                Some(HostEvent::Client(proposal, answer))
            }
            NodeEvent::Order(order, answer) => Some(HostEvent::Order(order, answer)),
            _ => None,
        }
    }
}
