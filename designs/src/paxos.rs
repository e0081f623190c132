//! A register by Paxos. Each node is an acceptor, and proposes for its own clients. There is no leader and no log.
//!
//! A round has two phases. *Prepare* collects promises from a majority, with their last accepted values. The proposer applies the
//! command to the latest of those. *Accept* writes the result to a majority, and then it is chosen.
//! References: Lamport, "Paxos made simple", 2001; Rystsov, "CASPaxos", 2018.

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;
use std::time::Duration;

use raftkv::host::{RequestResult, drawn_seed};
use raftkv::raft::io::NodeId;
use raftkv::raft::message::ForeignKind::{Question, Write};
use raftkv::store::{Command, CommandReply, Proposal};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use tokio::sync::Mutex;
use tokio::time::{Instant, sleep};

use crate::failover::Epoch;
use crate::kind::{DesignKind, Switch};
use crate::node::{self, Design, Node, TIMEOUT, done, jitter, refused};
use crate::register::{self, Content};

pub(crate) const KIND: DesignKind = DesignKind {
    name: "paxos",
    summary: "A bundled design: each key is a register by Paxos, without a leader.",
    functions: register::FUNCTIONS,
    has_leader: false,
    switches: &[READ, BACKOFF],
    start: node::start::<Acceptor>,
};
const READ: Switch = Switch {
    name: "paxos_read",
    values: &["full_round", "local", "majority_agree", "majority_max"],
    doc: "A read runs both phases. Or it only looks: at one acceptor, for a majority that agrees, or for the latest of a majority.",
};
const BACKOFF: Switch = Switch {
    name: "backoff",
    values: &["random", "none"],
    doc: "Whether a proposer waits after it has lost a round.",
};

/// A proposer gives up after this time.
const GIVE_UP: Duration = Duration::from_secs(5);

#[derive(Clone, Default, Serialize, Deserialize)]
struct Value {
    content: Content,
    /// The last call of each proposer that this value includes, and its reply. A rival may finish a round that seemed lost. The
    /// next round must not apply that call again.
    calls: BTreeMap<NodeId, (u64, CommandReply)>,
}

/// An acceptor's state for one key.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Slot {
    promised: Epoch,
    accepted: Epoch,
    value: Value,
}

#[derive(Clone, Serialize, Deserialize)]
enum Request {
    Look,
    Prepare(Epoch),
    Accept(Epoch, Value),
}

#[derive(Default)]
struct Acceptor {
    slots: HashMap<String, Slot>,
    accepts: u64,
    /// A node proposes one call of a key at a time.
    turns: HashMap<String, Rc<Mutex<()>>>,
}

impl Acceptor {
    fn slot(&self, key: &str) -> Slot {
        self.slots.get(key).cloned().unwrap_or_default()
    }
}

impl Design for Acceptor {
    type Request = (String, Request);
    /// The slot after the request. A higher promise in it is a refusal.
    type Response = Slot;
    type Record = (String, Slot);

    fn apply(&mut self, (key, slot): Self::Record) {
        self.accepts += u64::from(slot.accepted == slot.promised);
        self.slots.insert(key, slot);
    }

    fn on_request(node: &Node<Self>, _: NodeId, (key, request): Self::Request) -> Option<Slot> {
        let slot = node.state().slot(&key);
        let slot = match request {
            Request::Prepare(ballot) if ballot > slot.promised => Slot { promised: ballot, ..slot },
            Request::Accept(ballot, value) if ballot >= slot.promised && ballot > slot.accepted => {
                Slot { promised: ballot, accepted: ballot, value }
            }
            _ => return Some(slot),
        };
        node.record((key, slot.clone()));
        Some(slot)
    }

    async fn on_client(node: &Node<Self>, Proposal { command, .. }: Proposal) -> RequestResult {
        if matches!(command, Command::Get(_)) && node.setup.rule(&READ) != "full_round" {
            return look(node, &command).await;
        }
        let begun = Instant::now();
        let call = drawn_seed();
        let mut rival = Epoch::default();
        let turn = node.state().turns.entry(command.key().to_owned()).or_default().clone();
        let _turn = turn.lock().await;
        let first_round = Instant::now();
        while begun.elapsed() < GIVE_UP {
            let ballot = node.state().slot(command.key()).promised.max(rival).next(node.setup.id);
            match round(node, ballot, call, &command).await {
                Ok(reply) => return done(reply),
                Err(higher) => rival = higher,
            }
            // Without a pause, each prepare cancels the accept of the rival, perhaps forever.
            if node.setup.rule(&BACKOFF) == "random" {
                sleep(jitter((2 * first_round.elapsed()).min(TIMEOUT / 2))).await;
            }
        }
        RequestResult::Unknown("no round has reached a majority")
    }

    fn status(node: &Node<Self>) -> Json {
        json!({ "last_log_index": node.state().accepts })
    }
}

/// Both phases. `Err` has the highest ballot that was seen.
async fn round(
    node: &Node<Acceptor>,
    ballot: Epoch,
    call: u64,
    command: &Command,
) -> Result<CommandReply, Epoch> {
    let phase = async |kind, request| {
        let is_decided = |slots: &[&Slot]| {
            slots.len() >= node.setup.majority() || slots.iter().any(|slot| slot.promised > ballot)
        };
        let slots = node
            .ask(&node.setup.members, kind, (command.key().to_owned(), request), is_decided)
            .await
            .ok_or(ballot)?;
        let higher = slots.iter().map(|slot| slot.promised).max().filter(|promised| *promised > ballot);
        higher.map_or(Ok(slots), Err)
    };
    let mut value = latest(phase(Question, Request::Prepare(ballot)).await?).value;
    if value.calls.get(&node.setup.id).is_none_or(|(included, _)| *included != call) {
        let reply;
        (value.content, reply) = register::execute(command, value.content);
        value.calls.insert(node.setup.id, (call, reply));
    }
    let reply = value.calls[&node.setup.id].1.clone();
    phase(Write, Request::Accept(ballot, value)).await.map(|_| reply)
}

fn latest(slots: Vec<Slot>) -> Slot {
    slots.into_iter().max_by_key(|slot| slot.accepted).unwrap_or_default()
}

/// A read without a round. A chosen value may be on one acceptor of this majority only, and so may a value that is never chosen.
async fn look(node: &Node<Acceptor>, command: &Command) -> RequestResult {
    let mode = node.setup.rule(&READ);
    let count = if mode == "local" { 1 } else { node.setup.majority() };
    let Some(slots) = node.quorum(count, Question, (command.key().to_owned(), Request::Look)).await else {
        return refused("too few acceptors answer");
    };
    let counts = mode != "majority_agree" || slots.iter().all(|slot| slot.accepted == slots[0].accepted);
    let content = if counts { latest(slots).value.content } else { None };
    done(register::execute(command, content).1)
}
