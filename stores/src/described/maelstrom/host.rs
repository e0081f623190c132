//! The process beside a Maelstrom program that carries its messages. Faults strike the two together.
//!
//! Messages travel over TCP, which would only delay them during a partition. Maelstrom loses them, and the exercises are about
//! that loss. So a connection is given up after [`LOSS_AFTER`], with all messages that wait for it. No message is sent twice.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::spawn;
use std::time::{Duration, Instant};

use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::{CLIENT_PORT, Exercise, PEER_PORT, services};
use crate::ids::{CONTROL, NodeId};

/// Messages are lost if the kernel of their receiver has not acknowledged them for this long.
pub const LOSS_AFTER: Duration = Duration::from_millis(400);
/// For this long after the start, a peer that was never reached is taken to be still starting.
const START_LIMIT: Duration = Duration::from_secs(5);
const START_INTERVAL: Duration = Duration::from_millis(10);
/// The number of a client, modulo this, is the number of its node. So any node can answer any client.
const CLIENT_STRIDE: u64 = 100;

#[derive(Deserialize)]
struct HostSettings {
    exercise: Exercise,
    node: NodeId,
    members: Vec<(NodeId, IpAddr)>,
}

/// A queue of lines, which one thread writes.
type Outbox = Sender<String>;

struct Router {
    node: NodeId,
    program: Outbox,
    /// The other nodes and the services, by name.
    peers: BTreeMap<String, Outbox>,
    /// The clients of this node, by name. They get the bodies of their messages.
    clients: Mutex<BTreeMap<String, Outbox>>,
}

/// Runs a program until it ends or breaks the protocol. Both are errors. `settings` is the JSON that the harness made.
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
    let others =
        others.map(|(other, address)| (other.to_string(), lossy_outbox((*address, PEER_PORT).into())));
    let routes = others.chain(services::NAMES.map(|name| (name.to_owned(), to_services.clone())));
    let router =
        Arc::new(Router { node, program: outbox(input), peers: routes.collect(), clients: Mutex::default() });
    router.receive_from(services);
    let starting = Arc::clone(&router);
    spawn(move || {
        if let Err(error) = starting.start(&settings, address, peers) {
            eprintln!("error: {error}");
        }
    });
    for line in BufReader::new(output).lines() {
        if let Err(why) = router.route(line?) {
            child.kill()?;
            child.wait()?;
            return Err(io::Error::other(why));
        }
    }
    Err(io::Error::other(format!("{name} has ended ({})", child.wait()?)))
}

impl Router {
    /// Sends `init` before any other message, and serves clients after the program has answered it.
    fn start(
        self: Arc<Self>,
        settings: &HostSettings,
        address: IpAddr,
        peers: TcpListener,
    ) -> io::Result<()> {
        let (sender, replies) = channel();
        let client = self.add_client(0, sender);
        let expect = |wanted: &str| {
            let reply: Json = serde_json::from_str(&replies.recv().unwrap_or_default())?;
            if reply["type"] == wanted {
                Ok(())
            } else {
                Err(io::Error::other(format!("expected {wanted}, not {reply}")))
            }
        };
        let names: Vec<String> = settings.members.iter().map(|(node, _)| node.to_string()).collect();
        self.request(
            &client,
            &json!({ "type": "init", "msg_id": 1, "node_id": self.node.to_string(), "node_ids": names }),
        );
        let router = Arc::clone(&self);
        spawn(move || peers.incoming().flatten().for_each(|stream| router.receive_from(stream)));
        expect("init_ok")?;
        if settings.exercise == Exercise::Broadcast {
            self.request(&client, &json!({ "type": "topology", "msg_id": 2, "topology": grid(&names) }));
            expect("topology_ok")?;
        }
        for (number, stream) in (1..).zip(TcpListener::bind((address, CLIENT_PORT))?.incoming().flatten()) {
            let router = Arc::clone(&self);
            spawn(move || router.serve_client(number, stream));
        }
        Ok(())
    }

    fn serve_client(&self, number: u64, stream: TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let client = self.add_client(number, outbox(stream.try_clone()?));
        for body in BufReader::new(stream).lines().map_while(|line| serde_json::from_str(&line.ok()?).ok()) {
            self.request(&client, &body);
        }
        self.clients().remove(&client);
        Ok(())
    }

    fn add_client(&self, number: u64, replies: Outbox) -> String {
        let name = format!("c{}", number * CLIENT_STRIDE + u64::from(self.node.0));
        self.clients().insert(name.clone(), replies);
        name
    }

    fn request(&self, client: &str, body: &Json) {
        post(
            &self.program,
            json!({ "id": body["msg_id"], "src": client, "dest": self.node.to_string(), "body": body })
                .to_string(),
        );
    }

    /// Routes the messages of a connection. A line that was cut off is no message, and ends this.
    fn receive_from(self: &Arc<Self>, stream: TcpStream) {
        let router = Arc::clone(self);
        spawn(move || {
            BufReader::new(stream).lines().map_while(Result::ok).try_for_each(|line| router.route(line))
        });
    }

    /// Passes a message on towards its `dest`. `Err` says why the line is no message.
    fn route(&self, line: String) -> Result<(), String> {
        if line.trim().is_empty() {
            return Ok(());
        }
        let message: Json = serde_json::from_str(&line).unwrap_or_default();
        let dest = message["dest"].as_str().filter(|_| message["body"].is_object());
        let dest = dest.ok_or_else(|| {
            format!("the program printed a line that is no message (log to standard error): {line}")
        })?;
        let client = dest.strip_prefix('c').and_then(|number| number.parse::<u64>().ok());
        let host = client.map_or_else(|| dest.to_owned(), |number| format!("n{}", number % CLIENT_STRIDE));
        if let Some(peer) = self.peers.get(&host) {
            post(peer, line);
        } else if host != self.node.to_string() {
            return Err(format!(
                "the program sent a message to `{dest}`, which is not in `node_ids`: {line}"
            ));
        } else if client.is_none() {
            post(&self.program, line);
        } else if let Some(client) = self.clients().get(dest) {
            post(client, message["body"].to_string());
        }
        Ok(())
    }

    fn clients(&self) -> MutexGuard<'_, BTreeMap<String, Outbox>> {
        self.clients.lock().unwrap_or_else(PoisonError::into_inner)
    }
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
    names.iter().enumerate().map(|(one, name)| (name, neighbours(one).collect::<Json>())).collect()
}
