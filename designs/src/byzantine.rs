//! Raft with a member that lies. The core is that of `raftkv`. It forges messages between the core and the network.
//!
//! Two defences can be switched on. A MAC on each message stops a node without the cluster's key. A hash chain over the commands
//! stops accidental damage. A member has the key and can compute hashes, so neither stops its lies.
//! The keys are fixed texts. This is an experiment, and protects nothing.

use std::rc::Rc;

use raftkv::host::RequestResult;
use raftkv::raft::Raft;
use raftkv::raft::io::{NodeId, Refusal};
use raftkv::raft::log::{Entry, Log, Payload};
use raftkv::raft::message::{AppendEntries, AppendOutcome, AppendReply, HeartbeatReply, Message, VoteReply};
use raftkv::store::{Command, Proposal, Store};
use tokio::sync::Mutex;
use tokio::time::timeout;

use crate::failover::FAILOVER;
use crate::groups::{self, Application, Groups};
use crate::kind::{DesignKind, STORE_FUNCTIONS, Setup, Switch};
use crate::node::{self, Node, TIMEOUT, decode, done, encode, refused};

pub(crate) const KIND: DesignKind = DesignKind {
    name: "byzantine-raft",
    summary: "A bundled design: Raft in which a node can lie, with a MAC and a hash chain as defences.",
    functions: STORE_FUNCTIONS,
    has_leader: true,
    switches: &[LIE, AUTH, KEY, CHAIN, FAILOVER],
    start: node::start::<Groups<Member>>,
};
const LIE: Switch = Switch {
    name: "byzantine",
    values: &["none", "double_vote", "lie_ack", "forge_entry", "stale_term_replay", "flip_bit"],
    doc: "The lie of a node. Set it for one node, with `rules` in a `restart` step.",
};
const AUTH: Switch =
    Switch { name: "rpc_auth", values: &["mac", "none"], doc: "Whether the MAC of a message is checked." };
const KEY: Switch = Switch {
    name: "rpc_key",
    values: &["of_cluster", "guessed"],
    doc: "With `guessed`, the node is an outsider at a member's address.",
};
const CHAIN: Switch = Switch {
    name: "entry_hash_chain",
    values: &["on", "off"],
    doc: "Whether a follower checks the hash of each command and its predecessors.",
};

/// The size of the MAC before a message, and of the chain hash before a command.
const TAG: usize = 32;

#[derive(Default)]
struct Member {
    store: Store,
    /// Serializes the calls, because a command's chain hash depends on the previous command in the log.
    turn: Rc<Mutex<()>>,
}

impl Application for Member {
    fn groups(setup: &Setup) -> Vec<Vec<(&'static str, String)>> {
        let rules = [
            ("pre_vote", "off"),
            ("check_quorum", "off"),
            ("leader_stickiness", "off"),
            ("election_timer", setup.rule(&FAILOVER)),
        ];
        vec![rules.map(|(name, value)| (name, value.to_owned())).to_vec()]
    }

    fn apply(&mut self, _: usize, index: u64, command: &[u8]) -> RequestResult {
        done(self.store.apply(index, command.get(TAG..).unwrap_or_default()).reply)
    }

    async fn on_client(node: &Node<Groups<Self>>, call: Proposal) -> RequestResult {
        let turn = node.state().application.turn.clone();
        let Ok(_turn) = timeout(TIMEOUT, turn.lock()).await else {
            return refused("an earlier call is still open");
        };
        let status = node.state().cores[0].status();
        if status.leader != Some(node.setup.id) {
            return RequestResult::Refused(Refusal::NotLeader { leader: status.leader });
        }
        let command = linked(last_command(node.state().cores[0].log(), u64::MAX), &call.encode());
        groups::propose(node, 0, command).await
    }

    fn start(node: &Rc<Node<Groups<Self>>>) {
        if node.setup.rule(&LIE) == "forge_entry"
            && let Some(forgery) = forge(&node.state().cores[0])
        {
            node.setup.others().into_iter().for_each(|to| groups::send(node, to, vec![(0, forgery.clone())]));
        }
    }

    fn seal(setup: &Setup, to: NodeId, mut bundle: groups::Bundle) -> Vec<u8> {
        // Bad memory damages the copies for one follower. The MAC comes later, so it covers the damage.
        if setup.rule(&LIE) == "flip_bit" && setup.others().first() == Some(&to) {
            bundle.iter_mut().for_each(|(_, message)| flip_bit(message));
        }
        let bytes = encode(&bundle);
        [&mac(setup, setup.id, to, &bytes)[..], &bytes].concat()
    }

    fn open(node: &Node<Groups<Self>>, from: NodeId, bytes: &[u8]) -> Option<groups::Bundle> {
        let setup = &node.setup;
        let (tag, bytes) = bytes.split_at_checked(TAG)?;
        if setup.rule(&AUTH) == "mac" && tag != mac(setup, from, setup.id, bytes) {
            eprintln!("a message of {from} has a wrong MAC");
            return None;
        }
        let mut bundle: groups::Bundle = decode(bytes)?;
        let state = node.state();
        bundle.retain(|(_, message)| match lie(setup.rule(&LIE), &state.cores[0], message) {
            Some(answer) => {
                groups::send(node, from, vec![(0, answer)]);
                false
            }
            None => setup.rule(&CHAIN) == "off" || is_chained(state.cores[0].log(), message),
        });
        Some(bundle)
    }
}

/// The false answer to a message. The core does not see a message that gets one.
fn lie(kind: &str, core: &Raft, message: &Message) -> Option<Message> {
    let term = message.term();
    // It pretends to follow: always, or towards a leader whose term is over.
    let pretends = kind == "lie_ack" || (kind == "stale_term_replay" && term < core.term());
    Some(match message {
        Message::RequestVote(request) if kind == "double_vote" => Message::VoteReply(VoteReply {
            term,
            ballot: raftkv::raft::message::Ballot::Vote,
            granted: true,
            asker: request.asker,
            committed: Default::default(),
        }),
        Message::AppendEntries(append) if pretends => Message::AppendReply(AppendReply {
            term,
            outcome: AppendOutcome::Matched(append.prev_index + append.entries.len() as u64),
        }),
        Message::Heartbeat(heartbeat) if pretends => {
            Message::HeartbeatReply(HeartbeatReply { term, round: heartbeat.round, last_index: u64::MAX })
        }
        _ => return None,
    })
}

/// Claims to lead the next term, and overwrites the key of the last command. Raft never asks a leader to prove its election.
fn forge(core: &Raft) -> Option<Message> {
    let log = core.log();
    let term = core.term() + 1;
    let last = last_command(log, u64::MAX);
    let key = Proposal::decode(last.get(TAG..)?)?.command.key().to_owned();
    let put = Proposal { stamp_ms: 0, session: None, command: Command::Put(key, "forged".into()) };
    let entry = Entry {
        index: log.last_index() + 1,
        term,
        payload: Payload::Command(linked(last, &put.encode()).into()),
    };
    Some(Message::AppendEntries(AppendEntries {
        term,
        prev_index: log.last_index(),
        prev_term: log.last_term(),
        commit: entry.index,
        entries: vec![entry],
    }))
}

fn flip_bit(message: &mut Message) {
    let Message::AppendEntries(append) = message else { return };
    for entry in &mut append.entries {
        if let Some((last, rest)) = command_of(entry).and_then(<[u8]>::split_last) {
            entry.payload = Payload::Command([rest, &[last ^ 1]].concat().into());
        }
    }
}

fn mac(setup: &Setup, from: NodeId, to: NodeId, bytes: &[u8]) -> [u8; TAG] {
    hmac_sha256::HMAC::mac([&encode(&(from, to)), bytes].concat(), setup.rule(&KEY))
}

fn command_of(entry: &Entry) -> Option<&[u8]> {
    if let Payload::Command(command) = &entry.payload { Some(command.as_bytes()) } else { None }
}

/// The last command up to an index, with its link. It is empty if there is none.
fn last_command(log: &Log, index: u64) -> &[u8] {
    log.range(1, index).iter().rev().find_map(command_of).unwrap_or_default()
}

/// Prefixes a command with its link in the hash chain: the hash of its predecessor and of itself.
fn linked(before: &[u8], command: &[u8]) -> Vec<u8> {
    [&hmac_sha256::Hash::hash(&[before, command].concat())[..], command].concat()
}

fn is_chained(log: &Log, message: &Message) -> bool {
    let Message::AppendEntries(append) = message else { return true };
    let mut before = last_command(log, append.prev_index);
    // The core refuses entries that do not continue this log.
    log.term(append.prev_index) != Some(append.prev_term)
        || append.entries.iter().filter_map(command_of).all(|command| {
            command == linked(std::mem::replace(&mut before, command), command.get(TAG..).unwrap_or_default())
        })
}
