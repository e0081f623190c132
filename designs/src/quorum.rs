//! Quorum reads and writes (NWR). There is no leader. Any node asks R copies for a read, and writes W copies.
//!
//! W + R > N makes a read meet the last *finished* write. An unfinished write can still be read once and then vanish, unless the
//! reader writes it back. No setting makes compare-and-set safe, because that needs consensus.
//! Reference: Attiya, Bar-Noy and Dolev, "Sharing memory robustly in message-passing systems", 1995 (ABD).

use raftkv::host::{RequestResult, drawn_seed};
use raftkv::raft::io::NodeId;
use raftkv::raft::message::ForeignKind::{Question, Write};
use raftkv::store::{Command, CommandReply, Proposal, wall_clock_ms};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::kind::{DesignKind, Setup, Switch};
use crate::node::{self, Design, Node, done, refused};
use crate::register::{self, Copies, Versioned};

pub(crate) const KIND: DesignKind = DesignKind {
    name: "quorum",
    summary: "A bundled design: quorum reads and writes with versions, without a leader.",
    functions: register::FUNCTIONS,
    has_leader: false,
    switches: &[WRITE_QUORUM, READ_QUORUM, READ, VERSION, CAS],
    start: node::start::<Replica>,
};
const SIZES: &[&str] = &["majority", "one", "all"];
const WRITE_QUORUM: Switch =
    Switch { name: "write_quorum", values: SIZES, doc: "W: the copies that a write waits for." };
const READ_QUORUM: Switch =
    Switch { name: "read_quorum", values: SIZES, doc: "R: the copies that a read compares." };
const READ: Switch = Switch {
    name: "nwr_read",
    values: &["writeback", "max_version"],
    doc: "Whether a read writes the newest copy back before it answers.",
};
const VERSION: Switch = Switch {
    name: "nwr_version",
    values: &["lamport", "wall_clock"],
    doc: "A new version is one above the newest of R copies, or the time of day.",
};
const CAS: Switch = Switch {
    name: "nwr_cas",
    values: &["refuse", "read_then_write"],
    doc: "Whether compare-and-set is offered.",
};

/// A counter, and a random number that orders writers with the same counter.
type Version = (u64, u64);

#[derive(Clone, Serialize, Deserialize)]
enum Request {
    Read(String),
    Keep(String, Versioned<Version>),
}

#[derive(Default)]
struct Replica {
    copies: Copies<Version>,
    stored: u64,
}

impl Design for Replica {
    type Request = Request;
    /// The replica's copy after the request.
    type Response = Versioned<Version>;
    type Record = (String, Versioned<Version>);

    fn apply(&mut self, (key, copy): Self::Record) {
        self.copies.merge(key, copy);
        self.stored += 1;
    }

    fn on_request(node: &Node<Self>, _: NodeId, request: Request) -> Option<Self::Response> {
        let (Request::Read(key) | Request::Keep(key, _)) = &request;
        if let Request::Keep(_, copy) = &request
            && *copy > node.state().copies.get(key)
        {
            node.record((key.clone(), copy.clone()));
        }
        Some(node.state().copies.get(key))
    }

    async fn on_client(node: &Node<Self>, Proposal { command, .. }: Proposal) -> RequestResult {
        let setup = &node.setup;
        let key = command.key().to_owned();
        if matches!(command, Command::Cas(_)) && setup.rule(&CAS) == "refuse" {
            return refused("compare-and-set needs consensus");
        }
        let Some(copies) = node.quorum(size(setup, &READ_QUORUM), Question, Request::Read(key.clone())).await
        else {
            return refused("too few replicas answer");
        };
        let newest = copies.into_iter().max().unwrap_or_default();
        let (content, reply) = register::execute(&command, newest.content.clone());
        let copy = if matches!(reply, CommandReply::Done | CommandReply::Swapped) {
            // By the time of day, a later write loses against an earlier one from a faster clock.
            let counter =
                if setup.rule(&VERSION) == "lamport" { newest.version.0 + 1 } else { wall_clock_ms() };
            Versioned { version: (counter, drawn_seed()), content }
        } else if setup.rule(&READ) == "writeback" {
            newest
        } else {
            return done(reply);
        };
        match node.quorum(size(setup, &WRITE_QUORUM), Write, Request::Keep(key, copy)).await {
            Some(_) => done(reply),
            None => RequestResult::Unknown("too few replicas have confirmed the write"),
        }
    }

    fn status(node: &Node<Self>) -> Json {
        json!({ "last_log_index": node.state().stored })
    }
}

fn size(setup: &Setup, switch: &Switch) -> usize {
    match setup.rule(switch) {
        "one" => 1,
        "all" => setup.members.len(),
        _ => setup.majority(),
    }
}
