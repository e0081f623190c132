//! The process beside a Maelstrom program that carries its messages. Faults hit the two together.
//!
//! Messages travel over TCP, which would only delay them during a partition. Maelstrom loses them, and the exercises are about
//! that loss. So a connection is given up after [`LOSS_AFTER`], with all messages that wait for it. No message is sent twice.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::spawn;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::raw::Object;
use super::{CLIENT_PORT, COUNT_FROM_N1, Exercise, FirstNode, PEER_PORT, STRIDE, client_name, services};
use crate::ids::{CONTROL, NodeId};

/// Messages are lost if the kernel of their receiver has not acknowledged them for this long.
pub const LOSS_AFTER: Duration = Duration::from_millis(400);
/// For this long after the start, a peer that was never reached is taken to be still starting.
const START_LIMIT: Duration = Duration::from_secs(5);
const START_INTERVAL: Duration = Duration::from_millis(10);
/// An error shows this many characters of a message.
const SHOWN_MAX: usize = 300;

#[derive(Deserialize)]
struct HostSettings {
    exercise: Exercise,
    first_node: FirstNode,
    node: NodeId,
    members: Vec<(NodeId, IpAddr)>,
}

/// A queue of lines, which one thread writes.
type Outbox = Sender<String>;

struct Router {
    settings: HostSettings,
    program: Outbox,
    /// The number of messages that the program has got.
    delivered: AtomicU64,
    /// Whether the program has answered a client, beyond `init` and `topology`.
    has_served: AtomicBool,
    /// The other nodes and the services, by name.
    peers: BTreeMap<String, Outbox>,
    /// The clients of this node, by name.
    clients: Mutex<BTreeMap<String, Outbox>>,
}

/// Runs a program until it exits or breaks the protocol. Both are errors. `settings` is the JSON that the harness made.
pub fn run(settings: &str, command: &[String]) -> io::Result<()> {
    let settings: HostSettings = serde_json::from_str(settings)?;
    let own = settings.members.iter().find(|(node, _)| *node == settings.node);
    let (&(node, address), (name, arguments)) =
        own.zip(command.split_first()).ok_or(io::ErrorKind::InvalidInput)?;
    let peers = TcpListener::bind((address, PEER_PORT))?;
    let services = TcpStream::connect((CONTROL, PEER_PORT))?;
    services.set_nodelay(true)?;
    let child = Command::new(name).args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    let mut child = child.map_err(|error| io::Error::other(format!("{name} cannot be started: {error}")))?;
    let (input, output) = child.stdin.take().zip(child.stdout.take()).ok_or(io::ErrorKind::BrokenPipe)?;

    let to_services = outbox(services.try_clone()?);
    let others = settings.members.iter().filter(|(other, _)| *other != node);
    let others = others.map(|(other, address)| {
        (settings.first_node.name(*other), lossy_outbox((*address, PEER_PORT).into()))
    });
    let routes = others.chain(services::NAMES.map(|name| (name.to_owned(), to_services.clone())));
    let routes = routes.collect();
    let program = outbox(input);
    let router = Arc::new(Router {
        settings,
        program,
        delivered: 0.into(),
        has_served: false.into(),
        peers: routes,
        clients: Mutex::default(),
    });
    router.receive_from(services);
    let starting = Arc::clone(&router);
    spawn(move || {
        if let Err(error) = starting.start(address, peers) {
            eprintln!("error: {error}");
        }
    });
    for line in BufReader::new(output).lines() {
        if let Err(why) = router.route(&line?) {
            child.kill()?;
            child.wait()?;
            return Err(io::Error::other(why));
        }
    }
    let ended = format!("{name} has exited ({})", child.wait()?);
    // Only the first node has a name that a program for the other numbering does not know.
    if router.name() == "n0" && !router.has_served.load(Ordering::Relaxed) {
        eprintln!("note: this node is `n0` for the program. {COUNT_FROM_N1}");
    }
    Err(io::Error::other(ended))
}

impl Router {
    /// Sends `init` before any other message, and serves clients after the program has answered it.
    fn start(self: Arc<Self>, address: IpAddr, peers: TcpListener) -> io::Result<()> {
        let HostSettings { exercise, first_node, node, ref members } = self.settings;
        let client = client_name(0, node);
        let (sender, replies) = channel();
        self.clients().insert(client.clone(), sender);
        let ask = |body: Json| {
            let message = json!({ "src": client, "dest": self.name(), "body": body });
            self.route(&message.to_string()).map_err(io::Error::other)
        };
        let names: Vec<String> = members.iter().map(|(node, _)| first_node.name(*node)).collect();
        ask(json!({ "type": "init", "msg_id": 1, "node_id": self.name(), "node_ids": names }))?;
        let router = Arc::clone(&self);
        spawn(move || peers.incoming().flatten().for_each(|stream| router.receive_from(stream)));
        await_reply(&replies, 1, "init_ok")?;
        if exercise == Exercise::Broadcast {
            ask(json!({ "type": "topology", "msg_id": 2, "topology": grid(&names) }))?;
            await_reply(&replies, 2, "topology_ok")?;
        }
        self.clients().remove(&client);
        for stream in TcpListener::bind((address, CLIENT_PORT))?.incoming().flatten() {
            let router = Arc::clone(&self);
            spawn(move || router.serve_client(stream));
        }
        Ok(())
    }

    /// The first line of a client is its name. All further lines are messages.
    fn serve_client(&self, stream: TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let mut lines = BufReader::new(stream.try_clone()?).lines().map_while(Result::ok);
        let Some(client) = lines.next() else { return Ok(()) };
        self.clients().insert(client.clone(), outbox(stream));
        let served = lines.try_for_each(|line| self.route(&line));
        self.clients().remove(&client);
        served.map_err(io::Error::other)
    }

    /// Routes the messages of a connection. A line that was cut off is no message, and ends this.
    fn receive_from(self: &Arc<Self>, stream: TcpStream) {
        let router = Arc::clone(self);
        spawn(move || {
            BufReader::new(stream).lines().map_while(Result::ok).try_for_each(|line| router.route(&line))
        });
    }

    /// Passes a message on towards its `dest`. A message to a client that has gone is lost. `Err` says why the line is no message.
    fn route(&self, line: &str) -> Result<(), String> {
        if line.trim().is_empty() {
            return Ok(());
        }
        let message = Object::parse(line).unwrap_or_default();
        let dest = if message.json("body").starts_with('{') { message.text("dest") } else { None };
        let dest = dest.ok_or_else(|| {
            format!("the program printed a line that is no message (log to standard error): {}", shown(line))
        })?;
        if let Some(number) = dest.strip_prefix('c').and_then(|number| number.parse::<u64>().ok()) {
            self.has_served.fetch_or(number >= STRIDE, Ordering::Relaxed);
            let host = self.settings.first_node.name(NodeId((number % STRIDE) as u16));
            let peer = if number % STRIDE > 0 { self.peers.get(&host) } else { None };
            if let Some(outbox) = self.clients().get(&dest).or(peer) {
                post(outbox, line.to_owned());
            }
        } else if let Some(peer) = self.peers.get(&dest) {
            post(peer, line.to_owned());
        } else if dest == self.name() {
            self.deliver(message);
        } else {
            return Err(self.no_such_node(&dest, line));
        }
        Ok(())
    }

    /// Gives the program a message, with an `id` that no other message to any node has.
    fn deliver(&self, mut message: Object<'_>) {
        let id = self.delivered.fetch_add(1, Ordering::Relaxed) * STRIDE + u64::from(self.settings.node.0);
        // The order of Maelstrom, for programs that cut the line by hand.
        let [src, dest, body] = ["src", "dest", "body"].map(|name| message.0.remove(name).unwrap_or("null"));
        let others = message.0.iter().filter(|(name, _)| *name != "id");
        let others: String = others.map(|(name, value)| format!(",{}:{value}", json!(name))).collect();
        post(&self.program, format!(r#"{{"id":{id},"src":{src},"dest":{dest},"body":{body}{others}}}"#));
    }

    fn no_such_node(&self, dest: &str, line: &str) -> String {
        let HostSettings { first_node, ref members, .. } = self.settings;
        let names = |first: FirstNode| members.iter().map(move |(node, _)| first.name(*node));
        let hint = match FirstNode::ALL.iter().find(|(_, first)| names(*first).any(|name| name == dest)) {
            Some((word, _)) => {
                format!("If your program counts from {word}, write `first-node: {word}` in the store file")
            }
            None => "Take the names from `node_ids`, or start more nodes with --nodes".to_owned(),
        };
        let known = names(first_node).collect::<Vec<_>>().join(", ");
        format!(
            "the program sent a message to `{}`, which is not in `node_ids` ({known}). {hint}: {}",
            shown(dest),
            shown(line)
        )
    }

    /// The name of this node for the program.
    fn name(&self) -> String {
        self.settings.first_node.name(self.settings.node)
    }

    fn clients(&self) -> MutexGuard<'_, BTreeMap<String, Outbox>> {
        self.clients.lock()
    }
}

/// Waits for the reply to one request. Other messages are ignored, such as a second `init_ok`.
fn await_reply(replies: &Receiver<String>, id: u64, wanted: &str) -> io::Result<()> {
    for line in replies {
        let message: Json = serde_json::from_str(&line).unwrap_or_default();
        let body = &message["body"];
        if body["type"] == wanted {
            return Ok(());
        }
        if body["in_reply_to"] == id {
            return Err(io::Error::other(format!("expected {wanted}, not {}", shown(&body.to_string()))));
        }
    }
    Err(io::ErrorKind::BrokenPipe.into())
}

/// The beginning of a text of the program, for an error.
fn shown(text: &str) -> String {
    let end = text.char_indices().nth(SHOWN_MAX).map_or(text.len(), |(at, _)| at);
    format!("{}{}", vocabulary::visible(&text[..end]), if end < text.len() { "..." } else { "" })
}

/// Queues a line. If its receiver is gone, the line is lost.
fn post(outbox: &Outbox, line: String) {
    let _ = outbox.send(line + "\n");
}

fn outbox(mut out: impl Write + Send + 'static) -> Outbox {
    let (sender, lines) = channel::<String>();
    spawn(move || lines.iter().try_for_each(|line| out.write_all(line.as_bytes())));
    sender
}

fn lossy_outbox(peer: SocketAddr) -> Outbox {
    let (sender, lines) = channel();
    spawn(move || send_or_lose(peer, &lines));
    sender
}

fn send_or_lose(peer: SocketAddr, lines: &Receiver<String>) {
    let begun = Instant::now();
    let mut link = connect(peer).ok();
    while link.is_none() && begun.elapsed() < START_LIMIT {
        std::thread::sleep(START_INTERVAL);
        link = connect(peer).ok();
    }
    for line in lines {
        let send = |mut stream: TcpStream| stream.write_all(line.as_bytes()).ok().map(|()| stream);
        // A write that failed has not sent the end of its line. So a second try makes no duplicate.
        link = link.and_then(send).or_else(|| send(connect(peer).ok()?));
        if link.is_none() {
            lines.try_iter().for_each(drop);
        }
    }
}

fn connect(peer: SocketAddr) -> io::Result<TcpStream> {
    let stream = TcpStream::connect_timeout(&peer, LOSS_AFTER)?;
    stream.set_nodelay(true)?;
    socket2::SockRef::from(&stream).set_tcp_user_timeout(Some(LOSS_AFTER))?;
    Ok(stream)
}

/// The neighbours of each node in a square grid, which is the default topology of Maelstrom.
fn grid(names: &[String]) -> Json {
    let side = names.len().saturating_sub(1).isqrt() + 1;
    let distance =
        |one: usize, other: usize| (one / side).abs_diff(other / side) + (one % side).abs_diff(other % side);
    let neighbours = |one| {
        (0..names.len()).filter(move |other| distance(one, *other) == 1).map(|other| names[other].as_str())
    };
    names.iter().enumerate().map(|(index, name)| (name, neighbours(index).collect::<Json>())).collect()
}
