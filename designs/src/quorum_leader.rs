//! Quorum writes with a leader. The leader orders the writes of each key, writes its own copy first, and then a majority.
//!
//! The plain form has three holes. Its leader shows values that only it has. A new leader may lack finished writes. An old leader
//! goes on writing. Each switch closes one hole. With all three, this is Multi-Paxos for each key.

use std::rc::Rc;

use raftkv::host::RequestResult;
use raftkv::raft::io::NodeId;
use raftkv::raft::message::ForeignKind::{Question, Write};
use raftkv::store::{Command, Proposal};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use tokio::time::sleep;

use crate::failover::{self, Epoch, FAILOVER, FENCING, Leadership};
use crate::kind::{DesignKind, Switch};
use crate::node::{self, Design, Node, TICK, done};
use crate::register::{self, Copies, Versioned};

pub(crate) const KIND: DesignKind = DesignKind {
    name: "quorum-leader",
    summary: "A bundled design: quorum writes through a leader that is written first.",
    functions: register::FUNCTIONS,
    has_leader: true,
    switches: &[READ, RECOVERY, FENCING, FAILOVER],
    start: node::start::<Replica>,
};
const READ: Switch = Switch {
    name: "leader_read",
    values: &["confirmed", "own_copy"],
    doc: "Whether a majority must have a value before the leader shows it.",
};
const RECOVERY: Switch = Switch {
    name: "leader_recovery",
    values: &["read_quorum", "none"],
    doc: "Whether a new leader first takes the newest copies of a majority.",
};

/// The epoch of the writer, and a counter.
type Version = (Epoch, u64);

#[derive(Clone, Serialize, Deserialize)]
enum Request {
    /// Asks for all copies.
    TakeOver,
    Heartbeat,
    Keep(String, Versioned<Version>),
}

#[derive(Serialize, Deserialize)]
enum Record {
    Entered(Epoch),
    Kept(String, Versioned<Version>),
}

#[derive(Default)]
struct Replica {
    leadership: Leadership,
    copies: Copies<Version>,
    stored: usize,
}

impl Design for Replica {
    type Request = (Epoch, Request);
    type Response = Copies<Version>;
    type Record = Record;

    fn apply(&mut self, record: Record) {
        match record {
            Record::Entered(epoch) => self.leadership.enter(epoch),
            Record::Kept(key, copy) => {
                self.copies.merge(key, copy);
                self.stored += 1;
            }
        }
    }

    fn start(node: &Rc<Node<Self>>) {
        node::spawn(failover::watch(node.clone(), |replica| &mut replica.leadership));
        node::spawn(send_heartbeats(node.clone()));
    }

    fn on_request(node: &Node<Self>, _: NodeId, (epoch, request): Self::Request) -> Option<Self::Response> {
        if epoch > node.state().leadership.epoch {
            node.record(Record::Entered(epoch));
        }
        if !node.state().leadership.admits(&node.setup, epoch) {
            return None;
        }
        match request {
            Request::Heartbeat => None,
            Request::TakeOver => Some(node.state().copies.clone()),
            Request::Keep(key, copy) => {
                // A newer copy of the same leader includes this write. One of a later leader does not, but only fencing notices that.
                node.record(Record::Kept(key, copy));
                Some(Copies::default())
            }
        }
    }

    async fn campaign(node: &Node<Self>) {
        let epoch = node.state().leadership.epoch.next(node.setup.id);
        let Some(found) = node.quorum(node.setup.majority(), Question, (epoch, Request::TakeOver)).await
        else {
            return;
        };
        let mut replica = node.state();
        if replica.leadership.epoch != epoch {
            return;
        }
        if node.setup.rule(&RECOVERY) == "read_quorum" {
            // These need no sync. Each is written again, in this epoch, when a client uses it.
            found
                .into_iter()
                .flat_map(|copies| copies.0)
                .for_each(|(key, copy)| replica.copies.merge(key, copy));
        }
        replica.leadership.leads = true;
    }

    async fn on_client(node: &Node<Self>, Proposal { command, .. }: Proposal) -> RequestResult {
        let own = node.state().leadership.own();
        let Some(epoch) = own else { return node.state().leadership.redirect(node.setup.id) };
        let before = node.state().copies.get(command.key());
        let (content, reply) = register::execute(&command, before.content);
        if matches!(command, Command::Get(_)) && node.setup.rule(&READ) == "own_copy" {
            return done(reply);
        }
        let request = Request::Keep(
            command.key().to_owned(),
            Versioned { version: (epoch, before.version.1 + 1), content },
        );
        match node.quorum(node.setup.majority(), Write, (epoch, request)).await {
            Some(_) => done(reply),
            None => RequestResult::Unknown("no majority has confirmed the write"),
        }
    }

    fn status(node: &Node<Self>) -> Json {
        let replica = node.state();
        replica.leadership.status(replica.stored)
    }
}

async fn send_heartbeats(node: Rc<Node<Replica>>) {
    loop {
        sleep(TICK).await;
        let Some(epoch) = node.state().leadership.own() else { continue };
        for to in node.setup.others() {
            node.notify(to, Question, &(epoch, Request::Heartbeat));
        }
    }
}
