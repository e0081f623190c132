//! A primary ships its log to backups, as SQL databases do. A backup is promoted when the primary is silent.
//!
//! A write survives if three things hold. It waits for a backup. The promotion asks enough nodes to meet that backup, and takes
//! the most advanced log. Those nodes refuse the old primary from then on.
//! Reads wait like writes. A real primary mostly answers them alone, so it can be stale where this one is not.

use std::collections::BTreeMap;
use std::rc::Rc;

use raftkv::host::RequestResult;
use raftkv::raft::io::NodeId;
use raftkv::raft::message::ForeignKind::{Question, Write};
use raftkv::store::{Proposal, Store};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::failover::{self, Epoch, FAILOVER, FENCING, Leadership};
use crate::kind::{DesignKind, STORE_FUNCTIONS, Setup, Switch};
use crate::node::{self, Design, Node, TICK, TIMEOUT, done};

pub(crate) const KIND: DesignKind = DesignKind {
    name: "primary-backup",
    summary: "A bundled design: a primary ships its log to backups, with promotion and fencing.",
    functions: STORE_FUNCTIONS,
    has_leader: true,
    switches: &[ACK, PROMOTION, FENCING, FAILOVER],
    start: node::start::<Replica>,
};
const ACK: Switch = Switch {
    name: "ack",
    values: &["semi_sync_1", "async", "sync_all"],
    doc: "A write waits for one backup, for none, or for all.",
};
const PROMOTION: Switch = Switch {
    name: "promotion",
    values: &["most_advanced", "any"],
    doc: "A new primary takes the most advanced log that it finds, or keeps its own.",
};

/// The most entries in one message.
const BATCH: usize = 256;

/// The epoch of the primary, and a client's command. The first entry of a primary has no command.
type LogEntry = (Epoch, Vec<u8>);

#[derive(Clone, Serialize, Deserialize)]
enum Request {
    /// Asks for the log.
    Promote,
    /// Entries from a position on, and the epoch of the entry before them.
    Ship { from: usize, before: Epoch, entries: Vec<LogEntry> },
}

#[derive(Serialize, Deserialize)]
enum Response {
    Whole(Vec<LogEntry>),
    /// The logs agree up to this length.
    Has(usize),
    /// The entries do not fit. Ship from this position on.
    Lacks(usize),
}

#[derive(Serialize, Deserialize)]
enum Record {
    Entered(Epoch),
    /// These entries replace the log from this position on.
    Entries(usize, Vec<LogEntry>),
}

#[derive(Default)]
struct Replica {
    leadership: Leadership,
    log: Vec<LogEntry>,
    /// At the primary: the state after its whole log, and the length that each backup has confirmed.
    store: Store,
    confirmed: BTreeMap<NodeId, usize>,
}

impl Design for Replica {
    type Request = (Epoch, Request);
    type Response = Response;
    type Record = Record;

    fn apply(&mut self, record: Record) {
        match record {
            Record::Entered(epoch) => self.leadership.enter(epoch),
            Record::Entries(from, entries) => drop(self.log.splice(from.., entries)),
        }
    }

    fn start(node: &Rc<Node<Self>>) {
        node::spawn(failover::watch(node.clone(), |replica| &mut replica.leadership));
        for backup in node.setup.others() {
            node::spawn(ship(node.clone(), backup));
        }
    }

    fn on_request(node: &Node<Self>, _: NodeId, (epoch, request): Self::Request) -> Option<Response> {
        if epoch > node.state().leadership.epoch {
            node.record(Record::Entered(epoch));
        }
        if !node.state().leadership.admits(&node.setup, epoch) {
            return None;
        }
        let Request::Ship { from, before, entries } = request else {
            return Some(Response::Whole(node.state().log.clone()));
        };
        let length = node.state().log.len();
        if from > length || last_epoch(&node.state().log[..from]) != before {
            return Some(Response::Lacks(length.min(from.saturating_sub(BATCH))));
        }
        adopt(node, from, &entries);
        Some(Response::Has(from + entries.len()))
    }

    async fn campaign(node: &Node<Self>) {
        let setup = &node.setup;
        let epoch = node.state().leadership.epoch.next(setup.id);
        // Any set of this many nodes includes a copy of each acknowledged write. With `async`, only all of them would.
        let asked = setup.members.len() - backups_needed(setup).max(1);
        let Some(found) = node.quorum(asked, Question, (epoch, Request::Promote)).await else { return };
        if node.state().leadership.epoch != epoch {
            return;
        }
        let mut log = node.state().log.clone();
        let candidates = if setup.rule(&PROMOTION) == "most_advanced" { found } else { Vec::new() };
        for response in candidates {
            if let Response::Whole(other) = response
                && (last_epoch(&other), other.len()) > (last_epoch(&log), log.len())
            {
                log = other;
            }
        }
        log.push((epoch, Vec::new()));
        adopt(node, 0, &log);
        let mut replica = node.state();
        (replica.store, replica.confirmed, replica.leadership.leads) =
            (Store::default(), BTreeMap::new(), true);
        for ((_, command), index) in log.iter().zip(1..) {
            replica.store.apply(index, command);
        }
    }

    async fn on_client(node: &Node<Self>, call: Proposal) -> RequestResult {
        let own = node.state().leadership.own();
        let Some(epoch) = own else { return node.state().leadership.redirect(node.setup.id) };
        let position = node.state().log.len();
        let command = call.encode();
        let reply = node.state().store.apply(position as u64 + 1, &command).reply;
        node.record(Record::Entries(position, vec![(epoch, command)]));
        let is_confirmed = |replica: &Replica| {
            let copies = replica.confirmed.values().filter(|length| **length > position).count();
            replica.leadership.own() == own && copies >= backups_needed(&node.setup)
        };
        if node.until(TIMEOUT, is_confirmed).await {
            done(reply)
        } else {
            RequestResult::Unknown("too few backups have confirmed it")
        }
    }

    fn status(node: &Node<Self>) -> Json {
        let replica = node.state();
        replica.leadership.status(replica.log.len())
    }
}

fn backups_needed(setup: &Setup) -> usize {
    let backups = setup.members.len() - 1;
    match setup.rule(&ACK) {
        "async" => 0,
        "sync_all" => backups,
        _ => backups.min(1),
    }
}

fn last_epoch(log: &[LogEntry]) -> Epoch {
    log.last().map(|(epoch, _)| *epoch).unwrap_or_default()
}

/// Takes entries into the log. Own entries go only from the first difference on, so a late message removes nothing.
fn adopt(node: &Node<Replica>, from: usize, entries: &[LogEntry]) {
    let known = node.state().log[from..].iter().zip(entries).take_while(|(own, new)| own.0 == new.0).count();
    if known < entries.len() {
        node.record(Record::Entries(from + known, entries[known..].to_vec()));
    }
}

/// Feeds one backup whenever this node is the primary. An empty shipment is the heartbeat.
async fn ship(node: Rc<Node<Replica>>, backup: NodeId) {
    let mut next = usize::MAX;
    loop {
        node.until(TICK, |replica| replica.leadership.leads && replica.log.len() != next).await;
        let Some(epoch) = node.state().leadership.own() else { continue };
        let request = {
            let log = &node.state().log;
            let (old, new) = log.split_at(next.min(log.len()));
            Request::Ship {
                from: old.len(),
                before: last_epoch(old),
                entries: new.iter().take(BATCH).cloned().collect(),
            }
        };
        let is_over = || node.state().leadership.own() != Some(epoch);
        let responses = node
            .ask(&[backup], Write, (epoch, request), |responses| !responses.is_empty() || is_over())
            .await;
        let response = if is_over() { None } else { responses.unwrap_or_default().pop() };
        match response {
            Some(Response::Has(length)) => {
                next = length;
                node.state().confirmed.insert(backup, length);
                node.wake();
            }
            Some(Response::Lacks(from)) => next = from,
            _ => {}
        }
    }
}
