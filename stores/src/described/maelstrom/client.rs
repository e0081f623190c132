//! A client of a Maelstrom program. As in Maelstrom, it stays with one node.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use serde_json::{Value as Json, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::sync::Mutex;
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

use super::raw::{Object, exact};
use super::{CLIENT_PORT, Exercise, Maelstrom, client_name, logs};
use crate::client::{Client, Completion, unclear};
use crate::described::answers::{acknowledged, arguments};
use crate::described::stream::connect;
use crate::drivers::http::HttpError;
use crate::ids::{BoxFuture, NodeId};
use crate::obstacle::NO_ANSWER_IN_TIME;

/// The error codes that Maelstrom calls definite: the request had no effect and never will.
const DEFINITE: [u64; 9] = [1, 10, 11, 12, 14, 20, 21, 22, 30];
const KEY_DOES_NOT_EXIST: u64 = 20;

pub(super) struct MaelstromClient {
    shared: Arc<Maelstrom>,
    node: (NodeId, IpAddr),
    op_timeout: Duration,
    idle: Mutex<Option<Connection>>,
}

/// For the program, each connection is one client. As in Maelstrom, each counts its `msg_id` from 1.
struct Connection {
    stream: BufReader<TcpStream>,
    name: String,
    last_id: u64,
}

impl MaelstromClient {
    pub(super) fn new(shared: Arc<Maelstrom>, node: (NodeId, IpAddr), op_timeout: Duration) -> Self {
        Self { shared, node, op_timeout, idle: Mutex::default() }
    }

    async fn perform(&self, op: &Op) -> Outcome {
        let (request, field) = match self.request(op) {
            Ok(request) => request,
            Err(why) => return Outcome::Failed(why),
        };
        let body = match self.exchange(request.clone()).await {
            Ok(body) => body,
            Err(HttpError::NotSent(why)) => return Outcome::Failed(why),
            Err(HttpError::Unclear(why)) => return unclear(op, why),
        };
        let reply: Json = serde_json::from_str(&body).unwrap_or_default();
        if reply["type"] == "error" {
            return self.error(op, &reply);
        }
        let is_ok =
            reply["type"].as_str().and_then(|name| name.strip_suffix("_ok")) == request["type"].as_str();
        let value = if is_ok { reply.pointer(field) } else { None };
        let mut outcome = match value {
            Some(_) if op.name() == "generate" => {
                Outcome::Ok(Reply::Value(exact(Object::parse(&body).unwrap_or_default().json("id"))))
            }
            Some(value) if self.shared.exercise == Exercise::Kafka => {
                logs::outcome(op, value, &|key| self.number(key))
            }
            Some(value) => acknowledged(op, value),
            None => unclear(op, format!("this is no reply to {}: {reply}", request["type"])),
        };
        if let (Op::Members { key }, Outcome::Ok(Reply::Value(Value::List(members)))) = (op, &mut outcome) {
            let sets = self.shared.elements.lock();
            members.retain(|element| sets.get(element).is_none_or(|set| set == key));
        }
        outcome
    }

    /// The body of the request, and a pointer to the value in its reply.
    fn request(&self, op: &Op) -> Result<(Json, &'static str), String> {
        let of: Json = arguments(op).collect();
        let key = self.number(op.key());
        if let Op::Add { key, value } = op {
            self.shared.elements.lock().insert(value.clone(), key.clone());
        }
        Ok(match (self.shared.exercise, op.name()) {
            (Exercise::GCounter | Exercise::PnCounter, _) if key > 0 => {
                return Err("the program has only one counter: use `keys: 1`".to_owned());
            }
            (Exercise::Kafka, _) => return logs::request(op, &|key| self.number(key)),
            (Exercise::Broadcast, "add") => (json!({ "type": "broadcast", "message": of["value"] }), ""),
            (Exercise::Broadcast, "members") => (json!({ "type": "read" }), "/messages"),
            (Exercise::LinKv, "read") => (json!({ "type": "read", "key": key }), "/value"),
            (_, "read" | "members") => (json!({ "type": "read" }), "/value"),
            (_, "add") => (json!({ "type": "add", "element": of["value"] }), ""),
            (_, "increment") => (json!({ "type": "add", "delta": of["value"] }), ""),
            (_, "write") => (json!({ "type": "write", "key": key, "value": of["value"] }), ""),
            (_, "cas") => (json!({ "type": "cas", "key": key, "from": of["expected"], "to": of["new"] }), ""),
            (_, "generate") => (json!({ "type": "generate" }), "/id"),
            (_, "txn") => (json!({ "type": "txn", "txn": of["steps"] }), "/txn"),
            (_, "echo") => (json!({ "type": "echo", "echo": of["value"] }), "/echo"),
            (_, other) => return Err(format!("no exercise of Maelstrom has `{other}`")),
        })
    }

    /// The number that stands for a key. Keys are counted from 0, in the order of their first use.
    fn number(&self, key: &Key) -> usize {
        let mut keys = self.shared.keys.lock();
        let unused = keys.len();
        *keys.entry(key.clone()).or_insert(unused)
    }

    /// A refused compare-and-set is a failure and no observation, as in Maelstrom.
    fn error(&self, op: &Op, reply: &Json) -> Outcome {
        let why = format!("error {}: {}", reply["code"], reply["text"].as_str().unwrap_or("no text"));
        match reply["code"].as_u64() {
            Some(KEY_DOES_NOT_EXIST) if op.is_read() && self.shared.exercise == Exercise::LinKv => {
                acknowledged(op, &Json::Null)
            }
            Some(code) if DEFINITE.contains(&code) => Outcome::Failed(why),
            _ => unclear(op, why),
        }
    }

    /// Sends a request, and returns the body of its reply. Replies to other requests are ignored.
    async fn exchange(&self, mut request: Json) -> Result<String, HttpError> {
        let deadline = Instant::now() + self.op_timeout;
        let mut idle = self.idle.lock().await;
        let mut connection = match idle.take() {
            Some(connection) => connection,
            None => self.connect(deadline).await?,
        };
        let Connection { stream, name, last_id } = &mut connection;
        let greeting = if *last_id == 0 { format!("{name}\n") } else { String::new() };
        *last_id += 1;
        request["msg_id"] = (*last_id).into();
        let message =
            json!({ "src": name, "dest": self.shared.first_node.name(self.node.0), "body": request });
        let exchange = async {
            stream.write_all(format!("{greeting}{message}\n").as_bytes()).await.ok()?;
            loop {
                let mut line = String::new();
                stream.read_line(&mut line).await.ok()?;
                let body = Object::parse(&line)?.json("body");
                // Some languages write every number as a float.
                if Object::parse(body)?.json("in_reply_to").parse() == Ok(*last_id as f64) {
                    return Some(body.to_owned());
                }
            }
        };
        let reply = tokio::time::timeout_at(deadline.into(), exchange).await;
        let reply = reply.map_err(|_| HttpError::Unclear(NO_ANSWER_IN_TIME.to_owned()))?;
        let reply = reply.ok_or_else(|| HttpError::Unclear("the connection was closed".to_owned()))?;
        *idle = Some(connection);
        Ok(reply)
    }

    async fn connect(&self, deadline: Instant) -> Result<Connection, HttpError> {
        let stream = connect(SocketAddr::new(self.node.1, CLIENT_PORT), None, deadline).await?;
        let number = self.shared.connections.fetch_add(1, Ordering::Relaxed) + 1;
        Ok(Connection { stream: BufReader::new(stream), name: client_name(number, self.node.0), last_id: 0 })
    }
}

impl Client for MaelstromClient {
    fn call<'a>(&'a self, _: ProcessId, op: &'a Op) -> BoxFuture<'a, Completion> {
        Box::pin(async move { Completion { outcome: self.perform(op).await, node: Some(self.node.0) } })
    }
}
