//! Two-phase commit. The first node coordinates. Each write is a transaction that all other nodes must commit, or none.
//!
//! A participant that votes yes locks the key, and can no longer decide alone. If the coordinator fails then, the participant is
//! *in doubt*. It can wait, which blocks, or guess, which breaks atomicity.
//! A transaction without a commit record is aborted (Mohan, Lindsay and Obermarck, 1986: presumed abort).

use std::collections::{HashMap, HashSet};
use std::rc::Rc;

use raftkv::host::{RequestResult, drawn_seed};
use raftkv::raft::io::{NodeId, Refusal};
use raftkv::raft::message::ForeignKind::{Question, Write};
use raftkv::store::{Command, CommandReply, Proposal};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use tokio::time::sleep;

use crate::kind::{DesignKind, Switch};
use crate::node::{self, Design, Node, TICK, TIMEOUT, done, refused};
use crate::register::{self, Content};

pub(crate) const KIND: DesignKind = DesignKind {
    name: "two-phase-commit",
    summary: "A bundled design: n1 coordinates each write as a two-phase commit over the other nodes.",
    functions: &["read", "write", "delete"],
    has_leader: false,
    switches: &[IN_DOUBT],
    start: node::start::<Site>,
};
const IN_DOUBT: Switch = Switch {
    name: "in_doubt",
    values: &["wait", "ask_others", "abort"],
    doc: "Without its coordinator, a participant waits, asks the other participants, or aborts after 400 ms.",
};

/// With `in_doubt=abort`, a participant asks this many times before it guesses.
const QUESTIONS: u32 = 8;

type Transaction = u64;

#[derive(Clone, Serialize, Deserialize)]
enum Request {
    Prepare(Transaction, String, Content),
    /// The decision on a transaction: `true` commits it, and `false` aborts it.
    Decide(Transaction, bool),
    /// Asks for the decision on a transaction. A node that knows it replies with `Decide`.
    Inquire(Transaction),
}

#[derive(Serialize, Deserialize)]
enum Record {
    Prepared(Transaction, String, Content),
    Decided(Transaction, bool),
}

struct Lock {
    transaction: Transaction,
    content: Content,
    questions: u32,
}

#[derive(Default)]
struct Site {
    values: HashMap<String, Content>,
    locks: HashMap<String, Lock>,
    decided: HashMap<Transaction, bool>,
    /// At the coordinator: the transactions that wait for votes. A restart forgets them, and so aborts them.
    voting: HashSet<Transaction>,
    records: u64,
}

impl Design for Site {
    type Request = Request;
    /// A vote.
    type Response = bool;
    type Record = Record;

    fn apply(&mut self, record: Record) {
        self.records += 1;
        match record {
            Record::Prepared(transaction, key, content) => {
                self.locks.insert(key, Lock { transaction, content, questions: 0 });
            }
            Record::Decided(transaction, commits) => {
                self.decided.insert(transaction, commits);
                for (key, lock) in self.locks.extract_if(|_, lock| lock.transaction == transaction) {
                    if commits {
                        self.values.insert(key, lock.content);
                    }
                }
            }
        }
    }

    fn start(node: &Rc<Node<Self>>) {
        node::spawn(resolve_doubts(node.clone()));
    }

    fn on_request(node: &Node<Self>, from: NodeId, request: Request) -> Option<bool> {
        let (Request::Prepare(transaction, ..)
        | Request::Decide(transaction, _)
        | Request::Inquire(transaction)) = request;
        let decision = node.state().decided.get(&transaction).copied();
        match request {
            Request::Prepare(_, key, content) if decision.is_none() => {
                if !node.state().locks.contains_key(&key) {
                    node.record(Record::Prepared(transaction, key.clone(), content));
                }
                return Some(node.state().locks[&key].transaction == transaction);
            }
            Request::Prepare(..) => return decision,
            Request::Decide(_, commits) if decision.is_none() => {
                node.record(Record::Decided(transaction, commits))
            }
            Request::Decide(..) => {}
            Request::Inquire(_) => {
                let is_forgotten =
                    node.setup.id == node.setup.members[0] && !node.state().voting.contains(&transaction);
                let commits = decision.or(is_forgotten.then_some(false))?;
                node.notify(from, Write, &Request::Decide(transaction, commits));
            }
        }
        None
    }

    async fn on_client(node: &Node<Self>, Proposal { command, .. }: Proposal) -> RequestResult {
        let [coordinator, participant, ..] = node.setup.members[..] else {
            return refused("there is no participant");
        };
        let redirect = |to| RequestResult::Refused(Refusal::NotLeader { leader: Some(to) });
        match (command, node.setup.id == coordinator) {
            (Command::Get(_), true) => redirect(participant),
            (read @ Command::Get(_), false) => {
                if !node.until(TIMEOUT, |site| !site.locks.contains_key(read.key())).await {
                    return refused("a transaction in doubt has locked the key");
                }
                done(register::execute(&read, node.state().values.get(read.key()).cloned().flatten()).1)
            }
            (_, false) => redirect(coordinator),
            (Command::Put(key, value), true) => coordinate(node, key, Some(value)).await,
            (Command::Delete(key), true) => coordinate(node, key, None).await,
            _ => refused("this design only reads, writes and deletes"),
        }
    }

    fn status(node: &Node<Self>) -> Json {
        json!({ "last_log_index": node.state().records })
    }
}

async fn coordinate(node: &Node<Site>, key: String, content: Content) -> RequestResult {
    let transaction = drawn_seed();
    let participants = node.setup.others();
    node.state().voting.insert(transaction);
    let is_decided = |votes: &[&bool]| votes.len() == participants.len() || votes.contains(&&false);
    let votes =
        node.ask(&participants, Question, Request::Prepare(transaction, key, content), is_decided).await;
    let commits = votes.is_some_and(|votes| !votes.contains(&false));
    if commits {
        // This sync is the commit point.
        node.record(Record::Decided(transaction, true));
    }
    node.state().voting.remove(&transaction);
    for participant in participants {
        node.notify(participant, Write, &Request::Decide(transaction, commits));
    }
    if commits { done(CommandReply::Done) } else { refused("the transaction was aborted") }
}

async fn resolve_doubts(node: Rc<Node<Site>>) {
    let mode = node.setup.rule(&IN_DOUBT);
    let asked = if mode == "ask_others" { node.setup.others() } else { vec![node.setup.members[0]] };
    loop {
        sleep(TICK).await;
        node.state().locks.values_mut().for_each(|lock| lock.questions += 1);
        let doubts: Vec<_> =
            node.state().locks.values().map(|lock| (lock.transaction, lock.questions)).collect();
        for (transaction, questions) in doubts {
            if mode == "abort" && questions > QUESTIONS {
                node.record(Record::Decided(transaction, false));
            } else {
                asked.iter().for_each(|to| node.notify(*to, Question, &Request::Inquire(transaction)));
            }
        }
    }
}
