//! Drive the faults of `raftcheck up` from your own tests, and record their calls. `docs/guides/own-tests.md` has an example.
//!
//! Invariant: a call is recorded before it is sent. Its outcome is unknown unless you report another one.

#![forbid(unsafe_code)]

mod call;
mod launch;

use std::fmt::{self, Display};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

pub use call::Call;
pub use launch::{test, test_with};
pub use serde_json::{Value, json};

const SOCKET: &str = "RAFTCHECK_SOCKET";

/// raftcheck has refused a request, a step was missed, the cluster is gone, or your call has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error(String);

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Error {}

pub type Result<T = ()> = std::result::Result<T, Error>;

/// A node, as it was when you asked. It is displayed as its name, so it fits into a step.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Node {
    pub name: String,
    pub host: String,
    /// The port for clients, or 0 if the node serves none.
    pub port: u16,
    /// `running`, `paused` or `down`.
    pub process: String,
    pub role: Option<String>,
    pub term: Option<u64>,
}

impl Node {
    /// `host:port`
    pub fn address(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }
}

impl Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

/// A connection to the cluster that this program runs beside. Its requests wait for each other, so give each thread its own.
#[derive(Debug)]
pub struct Cluster(Mutex<BufReader<UnixStream>>);

impl Cluster {
    /// Connects to the cluster of the `raftcheck` that has started this program.
    pub fn connect() -> Result<Self> {
        let advice = "no cluster is up for this program. Use `raftcheck_client::test`, or start it like this: \
                      raftcheck up my-kv.yaml -- PROGRAM";
        Self::connect_to(std::env::var_os(SOCKET).ok_or_else(|| Error(advice.to_owned()))?)
    }

    pub fn connect_to(socket: impl AsRef<Path>) -> Result<Self> {
        let socket = socket.as_ref();
        let stream = UnixStream::connect(socket)
            .map_err(|error| Error(format!("no cluster can be reached at {}: {error}", socket.display())))?;
        Ok(Self(Mutex::new(BufReader::new(stream))))
    }

    /// Sends any request of the protocol, and returns its reply.
    pub fn request(&self, request: &Value) -> Result<Value> {
        let mut stream = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut line = String::new();
        let sent = stream.get_mut().write_all(format!("{request}\n").as_bytes());
        let reply =
            sent.and_then(|()| stream.read_line(&mut line)).ok().and_then(|_| line.parse::<Value>().ok());
        let reply = reply.ok_or_else(|| Error("the cluster is gone".to_owned()))?;
        match reply["error"].as_str() {
            Some(why) => Err(Error(why.to_owned())),
            None => Ok(reply),
        }
    }

    /// All nodes, as they are now.
    pub fn nodes(&self) -> Result<Vec<Node>> {
        let node = |node: &Value| {
            let text = |name: &str| node[name].as_str().map(str::to_owned);
            Node {
                name: text("name").unwrap_or_default(),
                host: text("host").unwrap_or_default(),
                port: node["port"].as_u64().and_then(|port| port.try_into().ok()).unwrap_or(0),
                process: text("process").unwrap_or_default(),
                role: text("role"),
                term: node["term"].as_u64(),
            }
        };
        Ok(self.request(&json!({ "op": "status" }))?["nodes"]
            .as_array()
            .into_iter()
            .flatten()
            .map(node)
            .collect())
    }

    /// Waits for a leader.
    pub fn leader(&self) -> Result<Node> {
        self.leader_other_than("")
    }

    /// Waits for a leader other than `old`. A leader that is cut off may go on saying that it leads.
    pub fn leader_other_than(&self, old: impl Display) -> Result<Node> {
        let old = old.to_string();
        let others = || Ok(self.nodes()?.into_iter().filter(|node| node.port != 0 && node.name != old));
        let leads: Vec<String> = others()?.map(|node| format!("role({node}) = leader")).collect();
        loop {
            self.step(format!("wait {}", leads.join(" or ")))?;
            let leaders = others()?.filter(|node| node.role.as_deref() == Some("leader"));
            if let Some(leader) = leaders.max_by_key(|node| node.term) {
                return Ok(leader);
            }
        }
    }

    /// Takes any step, as at the prompt: `partition n1 | n2 n3`. Returns its result.
    pub fn step(&self, step: impl AsRef<str>) -> Result<String> {
        let step = step.as_ref();
        let reply = self.request(&json!({ "op": "step", "step": step }));
        Ok(reply.map_err(|why| Error(format!("{step}: {why}")))?["said"]
            .as_str()
            .unwrap_or_default()
            .to_owned())
    }

    /// Cuts a node off from all other nodes. Clients still reach it.
    pub fn isolate(&self, node: impl Display) -> Result {
        self.step(format!("isolate {node}")).map(drop)
    }

    /// Restores all links.
    pub fn heal(&self) -> Result {
        self.step("heal").map(drop)
    }

    /// Sends SIGKILL.
    pub fn kill(&self, node: impl Display) -> Result {
        self.step(format!("kill {node}")).map(drop)
    }

    /// Starts a node on its old data, and waits until it answers.
    pub fn start(&self, node: impl Display) -> Result {
        self.step(format!("start {node}")).map(drop)
    }

    /// Sends SIGSTOP.
    pub fn pause(&self, node: impl Display) -> Result {
        self.step(format!("pause {node}")).map(drop)
    }

    /// Sends SIGCONT.
    pub fn resume(&self, node: impl Display) -> Result {
        self.step(format!("resume {node}")).map(drop)
    }
}
