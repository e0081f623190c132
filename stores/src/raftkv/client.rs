//! A recorded client of the bundled store.
//!
//! Invariant: without `resend-after`, a call is sent again only after an answer that proves that it had no effect, and then with the same
//! session number, so that the node can tell a repetition. Reads begin at the client's home node, whatever the writes
//! have learnt about the leader: with `read_mode: local` that node's own answer is what is to be judged. Where followers
//! answer reads (`read_mode: follower_*`) every read begins there, also after one that was redirected.
//! Every read carries the highest index that this client's answers had (`raft-session-index`); the rule `session_index`
//! of the node decides whether that counts. An index is only taken from an answer that the history has as well.

use std::net::IpAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use reqwest::Method;
use serde_json::{Value as Json, json};
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

use crate::client::{Client, Completion, RequestNumber, unclear};
use crate::system::{BoxFuture, NodeId, WriteMode};

use super::node_named;
use crate::drivers::http::{Http, HttpError, HttpRequest, HttpResponse};
use crate::drivers::route::{CallRoute, Route};
use crate::drivers::values::{escape, fence, list, text, value};

/// The operations of a lock, as histories name them.
const ACQUIRE: &str = "acquire";
const RELEASE: &str = "release";
const FENCED_WRITE: &str = "fenced-write";
const INCREMENT: &str = "increment";

/// Where a client's reads begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReadStart {
    /// A read begins at the node that answered the previous read.
    WhereAnswered,
    /// Every read begins at the client's home node.
    AtHome,
}

/// The node at which reads start under these rules. If a rule is named several times, the last value counts.
pub(super) fn reading(rules: &[(String, String)]) -> ReadStart {
    match rules.iter().rev().find(|(name, _)| name == "read_mode") {
        Some((_, mode)) if mode.starts_with("follower_") => ReadStart::AtHome,
        _ => ReadStart::WhereAnswered,
    }
}

pub(super) struct RaftKvClient {
    http: Http,
    reads: Route,
    writes: Route,
    reading: ReadStart,
    /// How the node is told to answer reads; by its rules if absent.
    mode: Option<&'static str>,
    /// The options of the client's writes.
    write_mode: WriteMode,
    /// The highest index whose effects an answer has shown.
    seen: AtomicU64,
    op_timeout: Duration,
    /// When a write without a clear answer is sent again.
    resend_after: Option<Duration>,
    session: Mutex<Session>,
}

/// Numbers the sessions of all clients of this program.
static SESSIONS: AtomicU64 = AtomicU64::new(0);

/// The session under which a client's current process writes. A node treats a write as a repetition if its number is not above
/// the last number of its session. It then answers without applying the write. So two processes must not share a session.
/// Neither may a process that continues under another client. Also, a node that has forgotten old sessions accepts a new one
/// only if it begins with its first number.
#[derive(Default)]
struct Session {
    process: Option<ProcessId>,
    id: u64,
    sequence: u64,
}

impl Session {
    /// The session and the number of the next write of this process.
    fn next(&mut self, process: ProcessId) -> RequestNumber {
        if self.process != Some(process) {
            let id = SESSIONS.fetch_add(1, Ordering::Relaxed) + 1;
            *self = Self { process: Some(process), id, sequence: 0 };
        }
        self.sequence += 1;
        RequestNumber { session: self.id, sequence: self.sequence }
    }
}

impl RaftKvClient {
    pub(super) fn new(members: &[(NodeId, IpAddr)], home: NodeId, op_timeout: Duration, port: u16) -> Self {
        Self {
            http: Http::for_client(op_timeout),
            reads: Route::new(members, home, port),
            writes: Route::new(members, home, port),
            reading: ReadStart::WhereAnswered,
            mode: None,
            write_mode: WriteMode::Plain,
            seen: AtomicU64::new(0),
            op_timeout,
            session: Mutex::default(),
            resend_after: None,
        }
    }

    pub(super) fn reading(self, reading: ReadStart) -> Self {
        Self { reading, ..self }
    }

    pub(super) fn reading_by(self, mode: Option<&'static str>) -> Self {
        Self { mode, ..self }
    }

    pub(super) fn writing_by(self, write_mode: WriteMode) -> Self {
        Self { write_mode, ..self }
    }

    pub(super) fn resending(self, resend_after: Option<Duration>) -> Self {
        Self { resend_after, ..self }
    }

    fn call_route(&self, op: &Op) -> CallRoute<'_> {
        match self.reading {
            _ if !op.is_read() => self.writes.call_route(),
            ReadStart::WhereAnswered => self.reads.call_route(),
            ReadStart::AtHome => self.reads.route_from_home(),
        }
    }

    /// Remembers the index of an answer.
    fn saw(&self, answer: &HttpResponse) {
        let index = answer.headers.get("raft-index").and_then(|index| index.to_str().ok()?.parse().ok());
        self.seen.fetch_max(index.unwrap_or(0), Ordering::Relaxed);
    }

    /// The session and the number of a call of this process.
    fn next_number(&self, process: ProcessId) -> RequestNumber {
        self.session.lock().next(process)
    }

    /// Performs a call. A write keeps its number when it goes on to another node.
    async fn perform(&self, op: &Op, number: Option<RequestNumber>) -> Completion {
        let deadline = Instant::now() + self.op_timeout;
        let resend_after = if number.is_some() { self.resend_after } else { None };
        let Some(resend_after) = resend_after else {
            return self.attempt(op, number, deadline).await;
        };
        let mut due = deadline.min(Instant::now() + resend_after);
        let first = self.attempt(op, number, due).await;
        while matches!(first.outcome, Outcome::Unknown(_)) && due < deadline {
            tokio::time::sleep_until(due.into()).await;
            due = deadline.min(Instant::now() + resend_after);
            let again = self.attempt(op, number, due).await;
            // A refusal says nothing about the attempts before it.
            if matches!(again.outcome, Outcome::Ok(_)) {
                return again;
            }
        }
        first
    }

    async fn attempt(&self, op: &Op, number: Option<RequestNumber>, deadline: Instant) -> Completion {
        let mut call_route = self.call_route(op);
        loop {
            let node = Some(call_route.node());
            let done = |outcome| Completion { outcome, node };
            let request = match (request(call_route.base(), op, self.mode, &self.write_mode), number) {
                (Ok(request), None) => match self.seen.load(Ordering::Relaxed) {
                    0 => request,
                    seen => request.header("raft-session-index", seen),
                },
                (Ok(request), Some(number)) => {
                    request.header("raft-session", number.session).header("raft-seq", number.sequence)
                }
                (Err(why), _) => return done(Outcome::Failed(why)),
            };
            let why = match self.http.send(request, deadline).await {
                Ok(answer) => match interpret(op, &answer) {
                    Meaning::Done(reply) => {
                        call_route.succeeded();
                        self.saw(&answer);
                        return done(Outcome::Ok(reply));
                    }
                    Meaning::NotLeader(Some(hint)) if call_route.follow(hint) => continue,
                    Meaning::NotLeader(hint) => not_leading(call_route.node(), hint),
                    Meaning::Refused(why) => {
                        call_route.failed();
                        return done(Outcome::Failed(why));
                    }
                    Meaning::Unclear(why) => {
                        call_route.failed();
                        return done(unclear(op, why));
                    }
                },
                Err(HttpError::Unclear(why)) => {
                    call_route.failed();
                    return done(unclear(op, why));
                }
                Err(HttpError::NotSent(why)) => why,
            };
            call_route.failed();
            if !call_route.go_on() {
                return done(Outcome::Failed(why));
            }
        }
    }
}

impl Client for RaftKvClient {
    fn call<'a>(&'a self, process: ProcessId, op: &'a Op) -> BoxFuture<'a, Completion> {
        // Numbers of one session only rise.
        let number = (!op.is_read()).then(|| self.next_number(process));
        Box::pin(self.perform(op, number))
    }

    fn call_as<'a>(&'a self, _: ProcessId, op: &'a Op, number: RequestNumber) -> BoxFuture<'a, Completion> {
        Box::pin(self.perform(op, (!op.is_read()).then_some(number)))
    }

    fn seen(&self) -> u64 {
        self.seen.load(Ordering::Relaxed)
    }

    fn has_seen(&self, index: u64) {
        self.seen.fetch_max(index, Ordering::Relaxed);
    }
}

fn not_leading(node: NodeId, hint: Option<NodeId>) -> String {
    match hint {
        Some(leader) => format!("{node} does not lead, and names {leader}"),
        None => format!("{node} does not lead, and knows no leader"),
    }
}

/// The request for a call; an error if the store has no such value.
fn request(base: &str, op: &Op, mode: Option<&str>, write_mode: &WriteMode) -> Result<HttpRequest, String> {
    let kv = |key: &Key| format!("{base}/kv/{}", escape(key));
    let set = |key: &Key| format!("{base}/set/{}", escape(key));
    Ok(match op {
        Op::Read { key } => HttpRequest::new(Method::GET, kv(key) + &query(mode), Vec::new()),
        Op::Write { key, value } => match write_mode {
            WriteMode::Plain => HttpRequest::new(Method::PUT, kv(key), text(value)?),
            WriteMode::Expiring { ttl_ms } => {
                HttpRequest::new(Method::PUT, format!("{}?ttl={ttl_ms}ms", kv(key)), text(value)?)
            }
            WriteMode::Fenced { lock, token } => {
                let fence = format!("lock={}&token={token}", escape(&Key::new(lock)));
                HttpRequest::new(Method::PUT, format!("{}?{fence}", kv(key)), text(value)?)
            }
            WriteMode::Poison { only } => {
                let only = only.map_or_else(String::new, |node| format!("?only={node}"));
                HttpRequest::new(Method::POST, format!("{}/poison{only}", kv(key)), text(value)?)
            }
        },
        Op::Delete { key } => HttpRequest::new(Method::DELETE, kv(key), Vec::new()),
        Op::Append { key, value } => {
            HttpRequest::new(Method::POST, format!("{}/append", kv(key)), text(value)?)
        }
        Op::Add { key, value } => HttpRequest::new(Method::POST, set(key), text(value)?),
        Op::Members { key } => HttpRequest::new(Method::GET, set(key) + &query(mode), Vec::new()),
        Op::Other { key, function, argument } => match &**function {
            ACQUIRE => {
                let ttl = match write_mode {
                    WriteMode::Expiring { ttl_ms } => format!("?ttl={ttl_ms}ms"),
                    _ => String::new(),
                };
                HttpRequest::new(Method::POST, format!("{}/lock{ttl}", kv(key)), text(argument)?)
            }
            RELEASE => HttpRequest::new(Method::POST, format!("{}/unlock", kv(key)), text(argument)?),
            INCREMENT => HttpRequest::new(Method::POST, format!("{}/incr", kv(key)), text(argument)?),
            FENCED_WRITE => {
                let (lock, token, value) = fence(argument)?;
                let write = Op::Write { key: key.clone(), value: value.clone() };
                request(
                    base,
                    &write,
                    mode,
                    &WriteMode::Fenced { lock: lock.to_owned(), token: token.unsigned_abs() },
                )?
            }
            _ => return Err(format!("the store has no {function}")),
        },
        Op::Cas { key, expected, new } => {
            let expected = if *expected == Value::Nil { Json::Null } else { text(expected)?.into() };
            let body = json!({ "expected": expected, "new": text(new)? });
            HttpRequest::new(Method::POST, format!("{}/cas", kv(key)), body.to_string())
        }
    })
}

fn query(mode: Option<&str>) -> String {
    mode.map(|mode| format!("?mode={mode}")).unwrap_or_default()
}

/// The meaning of an answer for a call.
#[derive(Debug, PartialEq)]
enum Meaning {
    Done(Reply),
    /// The call provably had no effect, because the node does not lead. The field is its hint at the leader.
    NotLeader(Option<NodeId>),
    /// Provably without effect.
    Refused(String),
    Unclear(String),
}

fn interpret(op: &Op, answer: &HttpResponse) -> Meaning {
    let body: Json = serde_json::from_slice(&answer.body).unwrap_or(Json::Null);
    let error = || body.get("error").and_then(Json::as_str).unwrap_or("no reason given").to_owned();
    match answer.status {
        200 | 204 => success(op, &body),
        409 if body.get("swapped") == Some(&Json::Bool(false)) => mismatch(&body),
        // Decided in the log: the lock is not this client's, or not under this token.
        409 if body.get("locked") == Some(&Json::Bool(false)) => Meaning::Refused(held(&body)),
        421 => Meaning::NotLeader(body.get("leader").and_then(node_named)),
        // 413: too large for an entry, and refused before anything was done.
        413 | 503 => Meaning::Refused(error()),
        status => Meaning::Unclear(format!("HTTP {status}: {}", error())),
    }
}

fn success(op: &Op, body: &Json) -> Meaning {
    let unreadable = || Meaning::Unclear(format!("an answer to {} that says nothing: {body}", op.name()));
    match op {
        Op::Write { .. } | Op::Delete { .. } | Op::Append { .. } | Op::Add { .. } => {
            Meaning::Done(Reply::Done)
        }
        Op::Cas { .. } => match body.get("swapped").and_then(Json::as_bool) {
            Some(true) => Meaning::Done(Reply::Done),
            Some(false) => mismatch(body),
            None => unreadable(),
        },
        // A lock is read as the token under which it is held.
        Op::Read { .. } if body.get("token").is_some() => match token(body) {
            Some(token) => Meaning::Done(Reply::Value(Value::Int(token))),
            None => unreadable(),
        },
        Op::Read { .. } => match (body.get("list").and_then(list), body.get("value")) {
            (Some(items), _) => Meaning::Done(Reply::Value(items)),
            (None, Some(Json::Null)) => Meaning::Done(Reply::Value(Value::Nil)),
            (None, Some(Json::String(text))) => Meaning::Done(Reply::Value(value(text))),
            _ => unreadable(),
        },
        Op::Members { .. } => match body.get("members").and_then(list) {
            Some(members) => Meaning::Done(Reply::Value(members)),
            None => unreadable(),
        },
        Op::Other { function, .. } => match (&**function, token(body)) {
            (ACQUIRE, Some(token)) => Meaning::Done(Reply::Value(Value::Int(token))),
            (RELEASE | FENCED_WRITE | INCREMENT, _) => Meaning::Done(Reply::Done),
            _ => unreadable(),
        },
    }
}

fn token(body: &Json) -> Option<i64> {
    body.get("token").and_then(Json::as_i64)
}

/// Names the owner that holds the lock instead.
fn held(body: &Json) -> String {
    let Some(actual) = body.get("actual").filter(|actual| !actual.is_null()) else {
        return "nobody has the lock".to_owned();
    };
    match (actual.get("owner").and_then(Json::as_str), token(actual)) {
        (Some(owner), Some(token)) => format!("{owner} has the lock, under token {token}"),
        _ => format!("the value is no lock: {actual}"),
    }
}

fn mismatch(body: &Json) -> Meaning {
    let actual = match body.get("actual") {
        Some(Json::Null) => Some(Value::Nil),
        Some(Json::String(text)) => Some(value(text)),
        _ => None,
    };
    Meaning::Done(Reply::Mismatch(actual))
}

#[cfg(test)]
#[path = "client_tests.rs"]
mod tests;
