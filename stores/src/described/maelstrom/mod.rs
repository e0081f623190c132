//! Programs that speak the protocol of Maelstrom on their standard input and output.
//!
//! A [`host`] runs beside each program and carries its messages over the network of the run. The services, such as `lin-kv`, run in
//! the harness, where no fault reaches them. On all connections a message is one line of JSON.
//! Reference: `doc/protocol.md` and `doc/workloads.md` of <https://github.com/jepsen-io/maelstrom>.

mod client;
pub mod host;
mod logs;
mod raw;
mod services;

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, TcpListener};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use vocabulary::{Key, Value};

use super::{CallTemplate, ClientDescription};
use crate::client::Client;
pub use crate::facts::Exercise;
use crate::ids::{CONTROL, NodeId};
use crate::system::NodeSpec;

/// The port at which a host takes the messages of other hosts. The services listen at the same port of [`CONTROL`].
const PEER_PORT: u16 = 7000;
/// The port for clients. It opens after the program has answered `init`.
const CLIENT_PORT: u16 = 8000;

/// The number of a client or a message, modulo this, is the number of its node. So any node can answer any client.
const STRIDE: u64 = 100;

/// The fix for a program that expects the names `n1`, `n2` and so on.
const COUNT_FROM_N1: &str = "If your program counts from n1, write `first-node: n1` in the store file";

/// The name that a program gets for the first node. Suites and run directories always call that node `n1`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FirstNode {
    /// The first node is `n0`, as in Maelstrom.
    N0,
    /// The first node is `n1`, as in raftcheck. This is the default for a stored description.
    #[default]
    N1,
}

impl FirstNode {
    /// Both variants, with their spellings in a store file.
    pub const ALL: [(&str, FirstNode); 2] = [("n0", Self::N0), ("n1", Self::N1)];

    /// The name of a node for the program.
    pub fn name(self, node: NodeId) -> String {
        match self {
            Self::N0 => format!("n{}", node.0.saturating_sub(1)),
            Self::N1 => node.to_string(),
        }
    }

    /// A sentence for the user, if the program has other names than raftcheck.
    pub fn note(self) -> Option<String> {
        (self == Self::N0).then(|| {
            format!("raftcheck's nodes n1, n2, ... are `n0`, `n1`, ... for your program. {COUNT_FROM_N1}")
        })
    }
}

/// The name of a client of this node. Client 0 sends `init`.
fn client_name(number: u64, node: NodeId) -> String {
    format!("c{}", number * STRIDE + u64::from(node.0))
}

impl Exercise {
    /// All exercises, by their names in Maelstrom.
    pub const ALL: [(&str, Exercise); 10] = [
        ("echo", Self::Echo),
        ("unique-ids", Self::UniqueIds),
        ("broadcast", Self::Broadcast),
        ("g-set", Self::GSet),
        ("g-counter", Self::GCounter),
        ("pn-counter", Self::PnCounter),
        ("lin-kv", Self::LinKv),
        ("kafka", Self::Kafka),
        ("txn-list-append", Self::TxnListAppend),
        ("txn-rw-register", Self::TxnRwRegister),
    ];

    /// The port and the functions for its clients.
    pub fn client(self) -> ClientDescription {
        let functions: &[&str] = match self {
            Self::Echo => &["echo"],
            Self::UniqueIds => &["generate"],
            Self::Broadcast | Self::GSet => &["add", "members"],
            Self::GCounter | Self::PnCounter => &["increment", "read"],
            Self::LinKv => &["read", "write", "cas"],
            Self::Kafka => &["send", "poll", "poll-keys", "commit-offsets", "list-offsets"],
            Self::TxnListAppend | Self::TxnRwRegister => &["txn"],
        };
        let calls = functions.iter().map(|op| CallTemplate { op: (*op).to_owned(), steps: Vec::new() });
        ClientDescription { port: CLIENT_PORT, calls: calls.collect(), ..ClientDescription::default() }
    }

    /// The entries of the `workload` that the exercise asks for, as a suite writes them.
    pub fn workload(self) -> &'static str {
        match self {
            Self::Echo => "kind: echo",
            Self::UniqueIds => "kind: unique-ids",
            Self::Broadcast | Self::GSet => "kind: set, keys: 1, mix: { add: 1, members: 1 }",
            Self::GCounter => "kind: counter, keys: 1, ops-per-key: 100000, step: 5",
            Self::PnCounter => {
                "kind: counter, keys: 1, ops-per-key: 100000, step: 5, mix: { increment: 2, decrement: 1, read: 2 }"
            }
            Self::LinKv => "kind: register, keys: 2",
            Self::Kafka => {
                "kind: log, from: own, mix: { send: 8, poll: 2, poll-keys: 5, commit-offsets: 2, list-offsets: 1 }"
            }
            Self::TxnListAppend => "kind: transactions, of: lists",
            Self::TxnRwRegister => "kind: transactions, of: registers",
        }
    }

    /// The rate of calls, as a suite writes it. Solutions are not written for speed, but ids from a clock collide only at speed.
    pub fn rate(self) -> &'static str {
        if self == Self::UniqueIds { "1000/s" } else { "50/s" }
    }

    /// How long a client of Maelstrom waits for a reply.
    pub fn op_timeout(self) -> Duration {
        Duration::from_secs(if self == Self::LinKv { 1 } else { 5 })
    }

    /// Whether the exercise lets a read lag behind.
    pub fn is_eventual(self) -> bool {
        matches!(self, Self::Broadcast | Self::GSet | Self::GCounter | Self::PnCounter | Self::Kafka)
    }
}

/// The state that all clients of one run share.
pub(super) struct Maelstrom {
    exercise: Exercise,
    first_node: FirstNode,
    services_started: AtomicBool,
    /// The number of connections so far. Each has a name of its own, so a late reply is never taken for another.
    connections: AtomicU64,
    /// A number for each key. The keys of Maelstrom are numbers.
    keys: Mutex<BTreeMap<Key, usize>>,
    /// The set that each element was added to. A program has one set, which holds the elements of all keys.
    elements: Mutex<BTreeMap<Value, Key>>,
}

impl Maelstrom {
    pub(super) fn new(exercise: Exercise, first_node: FirstNode) -> Self {
        Self {
            exercise,
            first_node,
            services_started: false.into(),
            connections: 0.into(),
            keys: Mutex::default(),
            elements: Mutex::default(),
        }
    }

    /// The words before the command of the program: raftcheck itself, as its host.
    pub(super) fn host_command(&self, node: &NodeSpec) -> [String; 4] {
        let own = std::env::current_exe()
            .map_or_else(|_| "raftcheck".to_owned(), |path| path.display().to_string());
        let settings = serde_json::json!({
            "exercise": self.exercise,
            "first_node": self.first_node,
            "node": node.id,
            "members": &node.members[..],
        });
        [own, "maelstrom-host".to_owned(), settings.to_string(), "--".to_owned()]
    }

    /// Starts the services, unless they run. They end with this process.
    pub(super) fn start_services(&self) -> io::Result<()> {
        if !self.services_started.swap(true, Ordering::SeqCst) {
            let listener = TcpListener::bind((CONTROL, PEER_PORT))?;
            std::thread::Builder::new()
                .name("services".to_owned())
                .spawn(move || services::serve(&listener))?;
        }
        Ok(())
    }

    /// A client of one node.
    pub(super) fn client(
        self: &Arc<Self>,
        node: (NodeId, IpAddr),
        op_timeout: Duration,
    ) -> impl Client + use<> {
        client::MaelstromClient::new(Arc::clone(self), node, op_timeout)
    }
}
