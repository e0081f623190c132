//! The events of a node, and the queue in which they wait for the driver.
//!
//! Every task that has an event for the node holds a clone of the [`Inbox`] and puts a [`NodeEvent`] into it: the tasks of the same
//! thread (HTTP, peers) as well as other threads (the writer, whatever works in the background). The driver takes all that is there at
//! once, so what arrives together shares one step of the core and one write to the disk.
//!
//! A new kind of input is a variant of [`NodeEvent`] and an arm of `Driver::handle_event`. A new question of
//! clients is a variant of [`ClientRequest`] and an arm of `Driver::call`; it is answered with a
//! [`RequestResult`] through the sender that came with it. What the core wants done is carried out in
//! `Driver::carry_out` and nowhere else.
//!
//! Invariant: order is kept, and putting never blocks. The queue itself has no limit; each of its sources has one: clients
//! by their connections, peers by [`Backlog`](crate::peers::Backlog), the writer by the jobs that it was given.

use std::time::Duration;

use tokio::sync::{mpsc, oneshot};

use crate::raft::control::{AdminCommand, OrderOutcome};
use crate::raft::io::{NodeId, ReadAsk, Refusal};
use crate::raft::message::Message;
use crate::raft::status::Status;
use crate::snapshot::SnapshotResult;
use crate::store::CommandReply;
use crate::writer::WriteReport;

/// An event that a node has to handle.
#[derive(Debug)]
pub(crate) enum NodeEvent {
    /// A peer's message arrived.
    Peer(NodeId, Message),
    /// A client asks for something.
    Call(ClientCall),
    /// Somebody wants to know the state.
    Status(oneshot::Sender<NodeStatus>),
    /// An operator orders something.
    Order(AdminCommand, oneshot::Sender<OrderOutcome>),
    /// The writer has something to say.
    Writer(WriteReport),
    /// Something about a snapshot is done.
    Snapshots(SnapshotResult),
    /// The node is to stop.
    Stop,
}

#[derive(Debug)]
pub(crate) struct ClientCall {
    pub(crate) ask: ClientRequest,
    /// Where the answer goes.
    pub(crate) answer: oneshot::Sender<RequestResult>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ClientRequest {
    /// A command through the log.
    Propose(Vec<u8>),
    /// A read of a key through the log, whatever the rules say.
    ReadLog(Vec<u8>),
    /// A read of a key without an entry of its own, unless the rules say so.
    Read(String, ReadAsk),
}

/// How a request ended.
#[derive(Debug)]
pub enum RequestResult {
    /// The state machine's reply, at this index of the log.
    Done { index: u64, reply: CommandReply },
    /// Refused without effect.
    Refused(Refusal),
    /// The request may or may not take effect. Holds the reason.
    Unknown(&'static str),
}

/// The state of the node around the core.
#[derive(Debug)]
pub(crate) struct NodeStatus {
    pub(crate) raft: Status,
    /// How much longer a leader's lease lasts, as far as it knows.
    pub(crate) lease_left: Option<Duration>,
    /// The end of the log: index, term and kind of each entry, oldest first.
    pub(crate) log: Vec<(u64, u64, &'static str)>,
    /// Keys in the store.
    pub(crate) keys: usize,
    /// Sessions in the store.
    pub(crate) sessions: usize,
    /// Open requests.
    pub(crate) pending: usize,
}

/// The way to the driver. Cheap to clone, usable from every thread.
#[derive(Clone, Debug)]
pub(crate) struct Inbox(mpsc::UnboundedSender<NodeEvent>);

/// Where the driver finds what was put into the [`Inbox`].
#[derive(Debug)]
pub(crate) struct Arrivals(mpsc::UnboundedReceiver<NodeEvent>);

impl Inbox {
    /// An empty queue and its end.
    pub(crate) fn new() -> (Self, Arrivals) {
        let (sender, receiver) = mpsc::unbounded_channel();
        (Self(sender), Arrivals(receiver))
    }

    /// Sends an event to the node. Returns false if it has stopped. The event is then dropped, and with it the sender of its answer.
    pub(crate) fn put(&self, event: NodeEvent) -> bool {
        self.0.send(event).is_ok()
    }
}

impl Arrivals {
    /// Waits until something is there and moves up to `max` of it to `taken`; returns how much, 0 if nothing can come any
    /// more. Nothing is lost if the future is dropped.
    pub(crate) async fn take(&mut self, taken: &mut Vec<NodeEvent>, max: usize) -> usize {
        self.0.recv_many(taken, max).await
    }
}
