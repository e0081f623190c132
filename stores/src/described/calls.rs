//! A client whose requests stand in the description.
//!
//! Invariant: a call goes on to the next node only after an answer, or a lack of one, that proves that nothing was done. If a call
//! has several requests, it has no effect until it comes to the last one, or to one that is marked with `changes`.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value as Json;
use vocabulary::{Op, Outcome, ProcessId, Reply, Value};

use super::answers::{self, text_of, value_of};
use super::fill::{Escaping, PlaceholderValues, fill};
use super::outcome::Meaning;
use super::wire::{Session, StoreAnswer, Wire};
use super::{CallStep, CallTemplate, Description};
use crate::client::{Client, Completion};
use crate::drivers::http::HttpError;
use crate::drivers::route::Route;
use crate::drivers::values;
use crate::ids::{BoxFuture, NodeId};

/// A client that speaks by the requests of a description.
pub(super) struct TemplateClient {
    description: Arc<Description>,
    /// The settings of the suite.
    settings: PlaceholderValues,
    wire: Wire,
    route: Route,
    addresses: Vec<(NodeId, IpAddr)>,
    op_timeout: Duration,
}

/// How a call ended at one node.
enum Ending {
    Reply(Reply),
    /// It changed nothing, and never will. Another node may do it.
    NoEffect(String),
    /// It changed nothing, and no other node would.
    Refused(String),
    /// It may have.
    Unclear(String),
}

impl TemplateClient {
    pub(super) fn new(
        description: Arc<Description>,
        settings: PlaceholderValues,
        members: &[(NodeId, IpAddr)],
        home: NodeId,
        op_timeout: Duration,
    ) -> Self {
        let route = Route::new(members, home, description.client.port);
        let wire = Wire::for_client(op_timeout);
        Self { description, settings, wire, route, addresses: members.to_vec(), op_timeout }
    }

    async fn perform(&self, op: &Op) -> Completion {
        let deadline = Instant::now() + self.op_timeout;
        let mut call_route = self.route.call_route();
        let call = self.description.client.calls.iter().find(|call| call.op == op.name());
        let Some(call) = call else {
            let why = format!("{} has no `{}`", self.description.name, op.name());
            return Completion { outcome: Outcome::Failed(why), node: None };
        };
        loop {
            let node = Some(call_route.node());
            let outcome = match self.at(call_route.node(), call, op, deadline).await {
                Ending::Reply(reply) => {
                    call_route.succeeded();
                    return Completion { outcome: Outcome::Ok(reply), node };
                }
                Ending::NoEffect(_) if call_route.go_on() => continue,
                Ending::NoEffect(why) | Ending::Refused(why) => Outcome::Failed(why),
                Ending::Unclear(why) => answers::unclear(op, why),
            };
            call_route.failed();
            return Completion { outcome, node };
        }
    }

    /// Carries a call out at one node.
    async fn at(&self, node: NodeId, call: &CallTemplate, op: &Op, deadline: Instant) -> Ending {
        let address = self.addresses.iter().find(|(id, _)| *id == node).map(|(_, address)| *address);
        let Some(address) = address else { return Ending::NoEffect(format!("{node} has no address")) };
        let node = SocketAddr::new(address, self.description.client.port);
        let mut names = self.settings.clone();
        names.extend(answers::arguments(op).map(|(name, value)| (name.to_owned(), text_of(&value))));
        let (mut session, mut done) = (Session::default(), None);
        for (at, step) in call.steps.iter().enumerate() {
            let answer = self.wire.ask_in(&mut session, node, &step.request, &names, deadline).await;
            let is_last = at + 1 == call.steps.len();
            let decides = done.is_none() && (step.changes || is_last);
            let ended = match &answer {
                Ok(answer) if decides => match meant(step, answer, op, &names) {
                    Ending::Reply(reply) => {
                        done = Some(reply);
                        None
                    }
                    other => Some(other),
                },
                Ok(answer) if done.is_some() => {
                    (meaning(step, answer, &names) != Meaning::Ok).then(|| Ending::Unclear(said(answer)))
                }
                Ok(answer) => match meaning(step, answer, &names) {
                    Meaning::Ok => take(step, answer, &mut names).err(),
                    Meaning::Missing | Meaning::Mismatch => Some(other_value()),
                    Meaning::Failed | Meaning::Unknown => Some(Ending::NoEffect(said(answer))),
                },
                Err(HttpError::Unclear(why)) if decides => Some(Ending::Unclear(why.clone())),
                Err(HttpError::NotSent(why) | HttpError::Unclear(why)) if done.is_some() => {
                    Some(Ending::Unclear(why.clone()))
                }
                Err(HttpError::NotSent(why) | HttpError::Unclear(why)) => Some(Ending::NoEffect(why.clone())),
            };
            // Before the last request, a transaction may be open on the connection. Such a connection is not used again.
            if is_last {
                self.wire.keep(std::mem::take(&mut session));
            }
            if let Some(ended) = ended {
                return ended;
            }
        }
        done.map_or_else(|| Ending::NoEffect(format!("`{}` has no request", call.op)), Ending::Reply)
    }
}

impl Client for TemplateClient {
    fn call<'a>(&'a self, _: ProcessId, op: &'a Op) -> BoxFuture<'a, Completion> {
        Box::pin(self.perform(op))
    }
}

/// Takes from the answer of an early request what later ones need. `Err` if the call ends here.
fn take(step: &CallStep, answer: &StoreAnswer, names: &mut PlaceholderValues) -> Result<(), Ending> {
    for (name, pointer) in &step.take {
        let Some(part) = answer.part(pointer) else {
            return Err(Ending::NoEffect(format!("the answer has no {pointer}: {}", short(&answer.text))));
        };
        names.insert(name.clone(), text_of(&part));
    }
    if let Some(wanted) = &step.equals {
        let wanted = values::value(&fill(wanted, names, Escaping::Plain));
        if found(step, answer).is_none_or(|found| found != wanted) {
            return Err(other_value());
        }
    }
    Ok(())
}

/// An early request found another value than the call is for. It may have asked a node that lags, so this says nothing about what
/// the store holds: it is a refusal and not an observation.
fn other_value() -> Ending {
    Ending::Refused("another value was found, and nothing was changed".to_owned())
}

/// The row that an answer fits.
fn meaning(step: &CallStep, answer: &StoreAnswer, names: &PlaceholderValues) -> Meaning {
    let is_enough = |least: &String| {
        let least = values::value(&fill(least, names, Escaping::Plain));
        matches!((found(step, answer), least), (Some(Value::Int(found)), Value::Int(least)) if found >= least)
    };
    match step.meanings.of(answer) {
        Meaning::Ok if !step.at_least.as_ref().is_none_or(is_enough) => Meaning::Unknown,
        meaning => meaning,
    }
}

/// The meaning of the answer to the request that does the work of the call.
fn meant(step: &CallStep, answer: &StoreAnswer, op: &Op, names: &PlaceholderValues) -> Ending {
    let reply = |value| answers::reply(op, value).map_or_else(Ending::Unclear, Ending::Reply);
    match meaning(step, answer, names) {
        Meaning::Ok if !answers::has_value(op) => Ending::Reply(Reply::Done),
        Meaning::Ok => match found(step, answer) {
            Some(value) => reply(value),
            None if step.value.is_empty() => Ending::Unclear(format!(
                "say with `value: /pointer` where the value is in {}",
                short(&answer.text)
            )),
            None => Ending::Unclear(format!(
                "the answer has no value at `{}`: {}",
                step.value,
                short(&answer.text)
            )),
        },
        Meaning::Missing if answers::may_find_nothing(op) => reply(Value::Nil),
        Meaning::Missing | Meaning::Mismatch if op.name() == "cas" => Ending::Reply(Reply::Mismatch(None)),
        Meaning::Mismatch => Ending::Refused(said(answer)),
        Meaning::Missing | Meaning::Failed => Ending::NoEffect(said(answer)),
        Meaning::Unknown => Ending::Unclear(said(answer)),
    }
}

/// The value in an answer; `None` if it has no such part.
fn found(step: &CallStep, answer: &StoreAnswer) -> Option<Value> {
    if step.base64 {
        let part =
            if step.value.is_empty() { answer.text.trim().into() } else { answer.part(&step.value)? };
        let Some(text) = part.as_str() else { return part.is_null().then_some(Value::Nil) };
        return Some(values::value(&String::from_utf8(BASE64_STANDARD.decode(text).ok()?).ok()?));
    }
    if !step.value.is_empty() {
        return Some(value_of(&answer.part(&step.value)?));
    }
    if let Some(json) = &answer.json {
        return Some(value_of(json));
    }
    // Many servers end what they say with a line break.
    let text = answer.text.trim_end_matches(['\r', '\n']);
    Some(match serde_json::from_str(text) {
        Ok(json @ (Json::Array(_) | Json::String(_) | Json::Null)) => value_of(&json),
        // Clients write no objects, so the file has not said where in it the value is.
        Ok(Json::Object(_)) => return None,
        _ if text.is_empty() => Value::Nil,
        _ => values::value(text),
    })
}

/// The store's own words.
fn said(answer: &StoreAnswer) -> String {
    let text = short(&answer.text);
    match (answer.code.as_str(), text.is_empty()) {
        ("", _) => text,
        (code, true) => code.to_owned(),
        (code, false) if text.starts_with(code) => text,
        (code, false) => format!("{code}: {text}"),
    }
}

/// The first line, no longer than a reader has patience for.
fn short(text: &str) -> String {
    text.trim().lines().next().unwrap_or_default().chars().take(120).collect()
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;
    use vocabulary::Key;

    use super::super::outcome::{Meanings, Pattern};
    use super::super::{ClientDescription, RequestTemplate, Transport};
    use super::*;

    fn step(word: &str) -> CallStep {
        let failed = vec![Pattern { code: "READONLY".to_owned(), ..Pattern::default() }];
        let request = RequestTemplate { how: Transport::Resp(vec![word.to_owned()]), port: 0 };
        CallStep { request, meanings: Meanings { failed, ..Meanings::default() }, ..CallStep::default() }
    }

    /// A write of these steps. The server gives these replies on each connection, and then closes it.
    async fn write(steps: Vec<CallStep>, replies: &'static [&str]) -> Outcome {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let node = listener.local_addr().unwrap();
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                for reply in replies {
                    if stream.read(&mut [0; 64]).await.unwrap() > 0 {
                        stream.write_all(format!("{reply}\r\n").as_bytes()).await.unwrap();
                    }
                }
            }
        });
        let calls = vec![CallTemplate { op: "write".to_owned(), steps }];
        let client = ClientDescription { port: node.port(), program: Vec::new(), calls };
        let store = Arc::new(Description { client, ..Description::default() });
        let client = TemplateClient::new(
            store,
            [].into(),
            &[(NodeId(1), node.ip())],
            NodeId(1),
            Duration::from_secs(30),
        );
        client.perform(&Op::Write { key: Key::new("k"), value: Value::Int(1) }).await.outcome
    }

    #[tokio::test]
    async fn after_a_change_nothing_proves_a_failure() {
        let steps = || {
            vec![
                CallStep { changes: true, ..step("SET") },
                CallStep { at_least: Some("2".to_owned()), ..step("WAIT") },
            ]
        };
        assert_eq!(write(steps(), &["+OK", ":2"]).await, Outcome::Ok(Reply::Done));
        assert!(matches!(write(steps(), &["-READONLY"]).await, Outcome::Failed(_)));
        for replies in [&["+OK", ":1"][..], &["+OK", "-READONLY"], &["+OK"]] {
            assert!(matches!(write(steps(), replies).await, Outcome::Unknown(_)), "{replies:?}");
        }
    }

    #[tokio::test]
    async fn a_transaction_does_not_go_on_over_a_new_connection() {
        let outcome = write(["MULTI", "SET", "EXEC"].map(step).into(), &["+OK"]).await;
        assert!(matches!(outcome, Outcome::Failed(_)), "{outcome:?}");
    }
}
