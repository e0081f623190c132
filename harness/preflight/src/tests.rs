//! The calls of a trial against stores in memory: correct ones that refuse or lag, and ones whose file has a mistake.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use checker::history::{Key, Op, Outcome, ProcessId, Reply, Value};
use parking_lot::Mutex;
use stores::client::{Client, Completion};
use stores::facts::Speaker;
use stores::system::{BoxFuture, NodeId};

use super::calls::{Clients, Round};
use super::findings;
use super::script::Group;
use super::sharing::Sharing;

const FUNCTIONS: &[&str] = &[
    "read",
    "write",
    "cas",
    "delete",
    "append",
    "add",
    "members",
    "increment",
    "enqueue",
    "dequeue",
    "send",
    "poll",
    "txn",
    "acquire",
    "release",
    "fenced-write",
    "echo",
    "generate",
];

/// Answers a call at a node in place of the store.
type Twist = fn(u16, &Op, &mut Data) -> Option<Outcome>;

#[derive(Default)]
struct Data(BTreeMap<Key, Value>);

fn list(value: &Value) -> Vec<Value> {
    if let Value::List(items) = value { items.clone() } else { Vec::new() }
}

impl Data {
    fn get(&self, key: &Key) -> Value {
        self.0.get(key).cloned().unwrap_or(Value::Nil)
    }

    fn set(&mut self, key: &Key, value: Value) -> Reply {
        self.0.insert(key.clone(), value);
        Reply::Done
    }

    fn push(&mut self, key: &Key, value: &Value) -> Reply {
        self.set(key, Value::List([list(&self.get(key)), vec![value.clone()]].concat()))
    }

    fn count(&mut self, key: &Key) -> Reply {
        let next = Value::Int(if let Value::Int(sum) = self.get(key) { sum + 1 } else { 1 });
        self.set(key, next.clone());
        Reply::Value(next)
    }

    fn apply(&mut self, op: &Op) -> Reply {
        let key = op.key();
        let held = self.get(op.key());
        match op {
            Op::Read { .. } | Op::Members { .. } => Reply::Value(held),
            Op::Write { value, .. } => self.set(key, value.clone()),
            Op::Cas { expected, new, .. } if held == *expected => self.set(key, new.clone()),
            Op::Cas { .. } => Reply::Mismatch(Some(held)),
            Op::Delete { .. } => self.set(key, Value::Nil),
            Op::Append { value, .. } | Op::Add { value, .. } => self.push(key, value),
            Op::Other { argument, .. } => match op.name() {
                "increment" | "acquire" | "generate" => self.count(key),
                "enqueue" => self.push(key, argument),
                "dequeue" => {
                    self.set(key, Value::List(list(&held).into_iter().skip(1).collect()));
                    Reply::Value(list(&held).first().cloned().unwrap_or(Value::Nil))
                }
                "send" => {
                    let offset = Value::Int(list(&held).len() as i64 + 5);
                    self.push(key, &Value::List(vec![offset.clone(), argument.clone()]));
                    Reply::Value(offset)
                }
                "poll" => Reply::Value(Value::List(
                    list(&held).into_iter().filter(|pair| list(pair)[0] >= *argument).collect(),
                )),
                "txn" => {
                    let step = |step: &Value| match &list(step)[..] {
                        [read, item, Value::Nil] => {
                            Value::List(vec![read.clone(), item.clone(), self.get(key)])
                        }
                        parts => {
                            self.push(key, &parts[2]);
                            step.clone()
                        }
                    };
                    Reply::Value(Value::List(list(argument).iter().map(step).collect()))
                }
                "echo" => Reply::Value(argument.clone()),
                _ => Reply::Done,
            },
        }
    }
}

struct Node(u16, Arc<Mutex<Data>>, Twist);

impl Client for Node {
    fn call<'a>(&'a self, _: ProcessId, op: &'a Op) -> BoxFuture<'a, Completion> {
        let mut data = self.1.lock();
        let outcome = self.2(self.0, op, &mut data).unwrap_or_else(|| Outcome::Ok(data.apply(op)));
        Box::pin(async move { Completion { outcome, node: Some(NodeId(self.0)) } })
    }
}

/// The mistakes and the advice for three nodes with this twist.
async fn tried(twist: Twist) -> (String, String) {
    let data = Arc::default();
    let node = |id| (NodeId(id), Arc::new(Node(id, Arc::clone(&data), twist)) as Arc<dyn Client>);
    let clients = Clients::new((1..=3).map(node).collect(), FUNCTIONS, Duration::ZERO);
    let mut evidence = Vec::new();
    for (number, first) in (1..).zip(&clients.all) {
        for group in Group::of(FUNCTIONS, Group::ListTransactions) {
            let clients = &clients;
            let evidence = &mut evidence;
            group.play(&mut Round { number, clients, first, evidence, show: &|_| (), is_sure: true }).await;
        }
    }
    let mistakes = findings::mistakes(&evidence, Speaker::Requests, clients.lag);
    (mistakes.join("\n"), findings::advice(&evidence, Speaker::Requests).join("\n"))
}

fn answer(value: Value) -> Outcome {
    Outcome::Ok(Reply::Value(value))
}

fn error(op: &Op, words: &str) -> Outcome {
    if op.is_read() { Outcome::Failed(words.to_owned()) } else { Outcome::Unknown(words.to_owned()) }
}

#[tokio::test]
async fn followers_may_refuse_redirect_and_lag() {
    let correct: [Twist; 4] = [
        |_, _, _| None,
        |node, _, _| (node != 2).then(|| Outcome::Failed("421".to_owned())),
        |node, op, _| (node != 3 && (op.is_read() || op.name() == "poll")).then(|| answer(Value::Nil)),
        |_, op, data| match op {
            Op::Cas { key, expected, .. } if data.get(key) != *expected => {
                Some(Outcome::Failed("error 22".to_owned()))
            }
            _ => None,
        },
    ];
    for twist in correct {
        assert_eq!(tried(twist).await, Default::default());
    }
    let (mistakes, advice) = tried(|node, op, _| (node != 2).then(|| error(op, "307: see n2"))).await;
    assert!(mistakes.is_empty() && advice.matches("`failed: 307`").count() == 1, "{mistakes}{advice}");
}

#[tokio::test]
async fn each_function_is_judged() {
    fn always(op: &Op, function: &str, outcome: Outcome) -> Option<Outcome> {
        (op.name() == function).then_some(outcome)
    }
    const DONE: Outcome = Outcome::Ok(Reply::Done);
    let wrong: [(Twist, &str); 17] = [
        (
            |_, op, _| always(op, "read", answer(Value::Text("{value}".into()))),
            "a read must return what was written",
        ),
        (
            |node, op, _| if node == 3 { always(op, "write", DONE) } else { None },
            "but: read try-kv-3 -> nothing there",
        ),
        (
            |_, op, _| always(op, "cas", Outcome::Ok(Reply::Mismatch(None))),
            "cas try-kv-1 10 -> 11 -> mismatch",
        ),
        (|_, op, _| always(op, "cas", DONE), "a cas must mismatch"),
        (
            |_, op, data| always(op, "cas", DONE).filter(|_| data.get(op.key()) == Value::Nil),
            "a cas must not succeed on a deleted key",
        ),
        (|_, op, _| always(op, "delete", DONE), "a read of a deleted key"),
        (|_, op, _| always(op, "append", DONE), "the list of all that was appended"),
        (
            |_, op, _| always(op, "members", answer(Value::List(vec![Value::Int(10)]))),
            "`members` must return all",
        ),
        (|_, op, _| always(op, "increment", DONE), "the sum of all increments"),
        (|_, op, data| always(op, "dequeue", answer(list(&data.get(op.key())).pop()?)), "an empty queue"),
        (|_, op, data| always(op, "poll", answer(data.get(op.key()))), "a poll must begin at its offset"),
        (|_, op, _| always(op, "send", answer(Value::Int(1))), "two offsets"),
        (
            |_, op, data| (op.name() == "txn").then(|| data.set(op.key(), Value::Nil)).and(None),
            "what an earlier one wrote",
        ),
        (|_, op, _| always(op, "acquire", answer(Value::Int(1))), "a higher token"),
        (|_, op, _| always(op, "echo", answer(Value::Nil)), "an echo"),
        (|_, op, _| always(op, "generate", answer(Value::Int(1))), "two ids"),
        (|_, op, _| always(op, "release", error(op, "405")), "correct the method"),
    ];
    for (twist, expected) in wrong {
        let (mistakes, _) = tried(twist).await;
        assert!(mistakes.contains(expected), "{expected}: {mistakes}");
    }
}

#[tokio::test]
async fn an_answer_without_a_row_gets_its_row_and_not_that_of_a_redirect() {
    let (mistakes, _) = tried(|node, op, data| match op {
        _ if node != 1 => Some(error(op, "307")),
        Op::Read { key } if data.get(key) == Value::Nil => Some(error(op, "410: gone")),
        Op::Cas { key, expected, .. } if data.get(key) != *expected => Some(error(op, "409: conflict")),
        _ => None,
    })
    .await;
    assert!(
        mistakes.contains("`missing: 410` in `read`") && mistakes.contains("`mismatch: 409` in `cas`"),
        "{mistakes}"
    );
    assert_eq!(mistakes.matches("to fix it").count(), 2, "{mistakes}");
}

/// The check of shared data on nodes that use the stores with these numbers.
async fn shared(stores: &[usize], group: Group, twist: Twist) -> Result<String, String> {
    let data: [Arc<Mutex<Data>>; 3] = Default::default();
    let node = |(id, store): (u16, &usize)| {
        (NodeId(id), Arc::new(Node(id, Arc::clone(&data[*store]), twist)) as Arc<dyn Client>)
    };
    let clients = Clients::new((1..).zip(stores).map(node).collect(), FUNCTIONS, Duration::ZERO);
    let sharing = Sharing { clients: &clients, nodes: clients.all.iter().collect(), limit: Duration::ZERO };
    let (sentences, unchecked) = sharing.check(&[group]).await?;
    Ok(format!("{}\n{} unchecked", sentences.join("\n"), unchecked.len()))
}

#[tokio::test]
async fn every_split_of_the_nodes_is_found_by_every_workload() {
    use Group::*;
    for group in [Register, List, Set, Queue, Log, ListTransactions, Lock, Ids] {
        assert_eq!(shared(&[0, 0, 0], group, |_, _, _| None).await.err(), None);
        for stores in [[0, 1, 2], [1, 0, 0], [0, 1, 0], [0, 0, 1]] {
            assert!(shared(&stores, group, |_, _, _| None).await.is_err(), "{group:?} {stores:?}");
        }
    }
    let read_only: Twist = |node, op, _| (node != 1 && !op.is_read()).then(|| error(op, "READONLY"));
    for group in [Register, Counter] {
        let mistake = shared(&[0, 0, 1], group, read_only).await.unwrap_err();
        assert!(mistake.starts_with("n3 does not return what n1 acknowledged"), "{mistake}");
    }
    let two_leaders: Twist = |node, op, _| (node % 2 == 0).then(|| error(op, "421"));
    assert!(shared(&[0, 0, 1, 1], Register, two_leaders).await.is_err());
    let empty_followers: Twist = |node, op, _| (node != 1 && op.is_read()).then(|| answer(Value::Nil));
    assert!(shared(&[0, 0, 0], Register, empty_followers).await.is_err());
}

#[tokio::test]
async fn nodes_that_lag_or_refuse_and_a_witness_are_not_taken_for_unconnected_ones() {
    let lags_by_one_read: Twist = |_, op, data| {
        let reads = Key::new(format!("reads of {}", op.key()));
        (op.is_read() && data.count(&reads) == Reply::Value(Value::Int(1))).then(|| answer(Value::Nil))
    };
    let correct: [(Twist, &str); 3] = [
        (lags_by_one_read, "a read at n1 n2 n3"),
        (|node, op, _| (node != 2).then(|| error(op, "421")), "3 unchecked"),
        (|node, op, _| (node == 3 && op.is_read()).then(|| answer(Value::Nil)), "no read at n3"),
    ];
    for (twist, expected) in correct {
        let sentences = shared(&[0, 0, 0], Group::Register, twist).await.unwrap();
        assert!(sentences.contains(expected), "{sentences}");
    }
}

#[tokio::test]
async fn a_line_names_the_node_that_answered_in_the_place_of_another() {
    let at_leader: Arc<dyn Client> = Arc::new(Node(1, Arc::default(), |_, _, _| None));
    let all = [1, 2].map(|home| (NodeId(home), Arc::clone(&at_leader)));
    let clients = &Clients::new(all.into(), FUNCTIONS, Duration::ZERO);
    for first in &clients.all {
        let calls = std::cell::RefCell::new(Vec::new());
        let show = &|call| calls.borrow_mut().push(call);
        let evidence = &mut Vec::new();
        Group::Echo.play(&mut Round { number: 1, clients, first, evidence, show, is_sure: true }).await;
        let redirected = if first.0 == NodeId(2) { "; 1 redirected to n1" } else { "" };
        let rows = crate::report::rows_of_node(first.0, calls.take());
        assert_eq!(rows, [format!("1 call answered correctly{redirected}")]);
    }
}
