//! The frame around a design: durable records, requests to peers, and a task for each client's call.
//!
//! All tasks share one thread, so the code between two `await`s is atomic.
//! Invariant: a record is on disk before it changes the state. Requests may be lost, late or repeated.

use std::cell::{Cell, RefCell, RefMut};
use std::collections::HashMap;
use std::pin::Pin;
use std::rc::Rc;
use std::time::Duration;

use raftkv::host::{Host, HostEvent, RequestResult, drawn_seed};
use raftkv::peers::Outbox;
use raftkv::raft::control::{AdminCommand, OrderOutcome};
use raftkv::raft::io::{NodeId, Persist, Refusal};
use raftkv::raft::log::{Entry, Payload};
use raftkv::raft::message::{ForeignKind, Message};
use raftkv::store::{CommandReply, Proposal};
use raftkv::wal::Wal;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;
use tokio::sync::{Notify, mpsc};

use tokio::time::{Instant, timeout, timeout_at};

use crate::kind::Setup;

/// The longest wait for other nodes.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(2);
/// The time between two heartbeats, and between two copies of a request.
pub(crate) const TICK: Duration = Duration::from_millis(50);

/// A protocol, and its state at one node.
pub(crate) trait Design: Default + 'static {
    type Request: Serialize + DeserializeOwned + Clone;
    type Response: Serialize + DeserializeOwned;
    type Record: Serialize + DeserializeOwned;

    /// Changes the state by a durable record. After a restart, all records come again.
    fn apply(&mut self, record: Self::Record);
    /// Answers a peer, or stays silent.
    fn on_request(node: &Node<Self>, from: NodeId, request: Self::Request) -> Option<Self::Response>;
    async fn on_client(node: &Node<Self>, call: Proposal) -> RequestResult;
    fn status(node: &Node<Self>) -> Json;
    /// Starts the tasks of the background, after the recovery.
    fn start(_: &Rc<Node<Self>>) {}
    /// Tries once to become the leader.
    async fn campaign(_: &Node<Self>) {}
}

#[derive(Serialize, serde::Deserialize)]
enum Envelope<Q, A> {
    Request(u64, Q),
    Response(u64, A),
}

/// Takes the messages that answer one request, each with its sender.
type Responses = mpsc::UnboundedSender<(NodeId, Vec<u8>)>;

pub(crate) struct Node<D: Design> {
    pub(crate) setup: Setup,
    state: RefCell<D>,
    wal: RefCell<Wal>,
    /// The number of records in the log. Each took one sync.
    syncs: Cell<u64>,
    sent: Cell<u64>,
    outbox: Outbox,
    /// The open requests, by their tags.
    open: RefCell<HashMap<u64, Responses>>,
    changed: Notify,
}

/// Recovers a node, and starts its tasks.
pub(crate) fn start<D: Design>(setup: Setup, host: Host) -> Result<(), String> {
    let Host { mut events, outbox, wal, recovered } = host;
    let mut state = D::default();
    for entry in &recovered {
        let record =
            if let Payload::Command(bytes) = &entry.payload { decode(bytes.as_bytes()) } else { None };
        state
            .apply(record.ok_or_else(|| format!("record {} of the log is not of this design", entry.index))?);
    }
    let node = Rc::new(Node {
        setup,
        state: state.into(),
        wal: wal.into(),
        syncs: Cell::new(recovered.len() as u64),
        sent: Cell::new(0),
        outbox,
        open: RefCell::default(),
        changed: Notify::new(),
    });
    D::start(&node);
    spawn(async move {
        loop {
            Rc::clone(&node).handle(events.next().await);
        }
    });
    Ok(())
}

impl<D: Design> Node<D> {
    /// Dispatches one event. A failure to send the answer is ignored, because the client may be gone.
    fn handle(self: Rc<Self>, event: HostEvent) {
        match event {
            HostEvent::Peer(from, bytes) => self.receive(from, bytes),
            HostEvent::Client(call, answer) => {
                spawn(async move { drop(answer.send(D::on_client(&self, call).await)) });
            }
            HostEvent::Order(AdminCommand::Campaign, answer) => {
                spawn(async move { D::campaign(&self).await });
                let _ = answer.send(OrderOutcome::Done(None));
            }
            HostEvent::Order(_, answer) => {
                let _ = answer.send(OrderOutcome::Refused("this design does not take that order".to_owned()));
            }
            HostEvent::Status(answer) => {
                let mut status = D::status(&self);
                (status["syncs"], status["sent"]) = (self.syncs.get().into(), self.sent.get().into());
                let _ = answer.send(status);
            }
        }
    }

    fn receive(&self, from: NodeId, bytes: Vec<u8>) {
        // Of a response, this reads only the tag. The asker reads the rest.
        match decode(&bytes) {
            Some(Envelope::Request(tag, request)) => {
                if let Some(response) = D::on_request(self, from, request) {
                    self.send(from, ForeignKind::Answer, &Envelope::Response(tag, response));
                }
            }
            Some(Envelope::Response(tag, ())) => {
                if let Some(asker) = self.open.borrow().get(&tag) {
                    let _ = asker.send((from, bytes));
                }
            }
            None => eprintln!("a message of {from} cannot be read"),
        }
    }

    fn send(&self, to: NodeId, kind: ForeignKind, envelope: &Envelope<&D::Request, D::Response>) {
        self.sent.set(self.sent.get() + 1);
        self.outbox.send(to, Message::Guest(kind, encode(envelope)));
    }

    /// The state. Drop it before you call another method of the node.
    pub(crate) fn state(&self) -> RefMut<'_, D> {
        self.state.borrow_mut()
    }

    /// Writes and syncs a record, and then applies it.
    pub(crate) fn record(&self, record: D::Record) {
        self.persist(&record);
        self.state().apply(record);
        self.wake();
    }

    /// Writes and syncs a record. The node stops if its disk fails.
    pub(crate) fn persist(&self, record: &D::Record) {
        self.syncs.set(self.syncs.get() + 1);
        let entry =
            Entry { index: self.syncs.get(), term: 0, payload: Payload::Command(encode(record).into()) };
        let mut wal = self.wal.borrow_mut();
        wal.stage(&Persist { entries: vec![entry], ..Persist::default() });
        wal.commit().unwrap_or_else(|error| stop(error));
    }

    /// Sends a request once, and waits for no answer.
    pub(crate) fn notify(&self, to: NodeId, kind: ForeignKind, request: &D::Request) {
        self.send(to, kind, &Envelope::Request(0, request));
    }

    /// Asks nodes until their responses are `enough`. This node answers first, if it is among them. `None` after [`TIMEOUT`].
    pub(crate) async fn ask(
        &self,
        nodes: &[NodeId],
        kind: ForeignKind,
        request: D::Request,
        enough: impl Fn(&[&D::Response]) -> bool,
    ) -> Option<Vec<D::Response>> {
        // A random tag, so that no response from before a restart fits.
        let id = self.setup.id;
        let tag = drawn_seed();
        let mut responses = Vec::new();
        let (sender, mut receiver) = mpsc::unbounded_channel();
        self.open.borrow_mut().insert(tag, sender);
        if nodes.contains(&id) {
            responses.extend(D::on_request(self, id, request.clone()).map(|response| (id, response)));
        }
        let gather = async {
            'again: loop {
                for &to in
                    nodes.iter().filter(|to| **to != id && responses.iter().all(|(from, _)| from != *to))
                {
                    self.send(to, kind, &Envelope::Request(tag, &request));
                }
                let due = Instant::now() + TICK;
                while !enough(&responses.iter().map(|(_, response)| response).collect::<Vec<_>>()) {
                    let Ok(Some((from, bytes))) = timeout_at(due, receiver.recv()).await else {
                        continue 'again;
                    };
                    add_response(&mut responses, from, &bytes);
                }
                return;
            }
        };
        let gathered = timeout(TIMEOUT, gather).await;
        self.open.borrow_mut().remove(&tag);
        gathered.ok().map(|()| responses.into_iter().map(|(_, response)| response).collect())
    }

    /// Asks all nodes, and returns the first `count` responses.
    pub(crate) async fn quorum(
        &self,
        count: usize,
        kind: ForeignKind,
        request: D::Request,
    ) -> Option<Vec<D::Response>> {
        self.ask(&self.setup.members, kind, request, |responses| responses.len() >= count).await
    }

    /// Waits until the state meets a condition, at most for `limit`. Returns whether it does.
    pub(crate) async fn until(&self, limit: Duration, condition: impl Fn(&D) -> bool) -> bool {
        let wait = async {
            while !condition(&self.state()) {
                self.changed.notified().await;
            }
        };
        let _ = timeout(limit, wait).await;
        condition(&self.state())
    }

    /// Lets each `until` look again. `record` does this by itself.
    pub(crate) fn wake(&self) {
        self.changed.notify_waiters();
    }
}

/// Keeps the latest response of each node, in the order of their ids.
fn add_response<A: DeserializeOwned>(responses: &mut Vec<(NodeId, A)>, from: NodeId, message: &[u8]) {
    let Some(Envelope::<(), A>::Response(_, response)) = decode(message) else {
        return eprintln!("a message of {from} cannot be read");
    };
    match responses.binary_search_by_key(&from, |(node, _)| *node) {
        Ok(position) => responses[position].1 = response,
        Err(position) => responses.insert(position, (from, response)),
    }
}

/// Starts a task. It is boxed, so that tokio's machinery is compiled once for all tasks of all designs.
pub(crate) fn spawn(task: impl Future<Output = ()> + 'static) {
    tokio::task::spawn_local(Box::pin(task) as Pin<Box<dyn Future<Output = ()>>>);
}

pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("a value always encodes into memory")
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    postcard::from_bytes(bytes).ok()
}

/// A random time below `limit`.
pub(crate) fn jitter(limit: Duration) -> Duration {
    limit * (drawn_seed() % 1000) as u32 / 1000
}

pub(crate) fn done(reply: CommandReply) -> RequestResult {
    RequestResult::Done { index: 0, reply }
}

/// The answer to a call that provably had no effect.
pub(crate) fn refused(why: &'static str) -> RequestResult {
    RequestResult::Refused(Refusal::Busy(why))
}

/// Stops a node that cannot keep its promises.
pub(crate) fn stop(why: impl std::fmt::Display) -> ! {
    eprintln!("error: the node stops: {why}");
    std::process::exit(70)
}
