//! A client whose requests stand in the description.
//!
//! Invariant: a call goes on to the next node only after an answer, or a lack of one, that proves that nothing was done. If a call
//! has several requests, only its last one can change anything, so everything that ends it before has no effect.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use checker::history::{Op, Outcome, ProcessId, Reply, Value};
use serde_json::Value as Json;

use super::fill::{Escaping, PlaceholderValues, fill};
use super::outcome::Meaning;
use super::wire::{StoreAnswer, Wire};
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
        let (call, names) = match (call, self.names(op)) {
            (Some(call), Ok(names)) => (call, names),
            (None, _) => {
                let why = format!("{} has no `{}`", self.description.name, op.name());
                return Completion { outcome: Outcome::Failed(why), node: None };
            }
            (_, Err(why)) => return Completion { outcome: Outcome::Failed(why), node: None },
        };
        loop {
            let node = Some(call_route.node());
            let outcome = match self.at(call_route.node(), call, names.clone(), op, deadline).await {
                Ending::Reply(reply) => {
                    call_route.succeeded();
                    return Completion { outcome: Outcome::Ok(reply), node };
                }
                Ending::NoEffect(_) if call_route.go_on() => continue,
                Ending::NoEffect(why) | Ending::Refused(why) => Outcome::Failed(why),
                Ending::Unclear(why) if op.is_read() => Outcome::Failed(why),
                Ending::Unclear(why) => Outcome::Unknown(why),
            };
            call_route.failed();
            return Completion { outcome, node };
        }
    }

    /// What the placeholders of a call stand for.
    fn names(&self, op: &Op) -> Result<PlaceholderValues, String> {
        let mut names = self.settings.clone();
        let mut put = |name: &str, text: String| drop(names.insert(name.to_owned(), text));
        put("key", op.key().to_string());
        match op {
            Op::Write { value, .. } | Op::Append { value, .. } | Op::Add { value, .. } => {
                put("value", values::text(value)?);
            }
            Op::Cas { expected, new, .. } => {
                put("expected", values::text(expected)?);
                put("new", values::text(new)?);
            }
            _ => {}
        }
        Ok(names)
    }

    /// Carries a call out at one node.
    async fn at(
        &self,
        node: NodeId,
        call: &CallTemplate,
        mut names: PlaceholderValues,
        op: &Op,
        deadline: Instant,
    ) -> Ending {
        let address = self.addresses.iter().find(|(id, _)| *id == node).map(|(_, address)| *address);
        let Some(address) = address else { return Ending::NoEffect(format!("{node} has no address")) };
        let node = SocketAddr::new(address, self.description.client.port);
        let Some((last, before)) = call.steps.split_last() else {
            return Ending::NoEffect(format!("`{}` has no request", call.op));
        };
        for step in before {
            let answer = self.wire.ask(node, &step.request, &names, deadline).await;
            let ended = match answer {
                Ok(answer) => match step.meanings.of(&answer) {
                    Meaning::Ok => take(step, &answer, &mut names).err(),
                    Meaning::Missing | Meaning::Mismatch => Some(other_value()),
                    Meaning::Failed | Meaning::Unknown => Some(Ending::NoEffect(said(&answer))),
                },
                Err(HttpError::NotSent(why) | HttpError::Unclear(why)) => Some(Ending::NoEffect(why)),
            };
            if let Some(ended) = ended {
                // A command may have opened a transaction on the connection.
                self.wire.reset().await;
                return ended;
            }
        }
        match self.wire.ask(node, &last.request, &names, deadline).await {
            Ok(answer) => meant(last, &answer, op),
            Err(HttpError::NotSent(why)) => Ending::NoEffect(why),
            Err(HttpError::Unclear(why)) => Ending::Unclear(why),
        }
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

/// What the answer to the last request means.
fn meant(step: &CallStep, answer: &StoreAnswer, op: &Op) -> Ending {
    let nothing = || match op.name() {
        "members" => Value::List(Vec::new()),
        _ => Value::Nil,
    };
    match step.meanings.of(answer) {
        Meaning::Ok if op.is_read() => match found(step, answer) {
            Some(Value::Nil) => Ending::Reply(Reply::Value(nothing())),
            Some(value) => Ending::Reply(Reply::Value(value)),
            None => Ending::NoEffect(format!("the answer has no {}: {}", step.value, short(&answer.text))),
        },
        Meaning::Ok => Ending::Reply(Reply::Done),
        Meaning::Missing if op.is_read() => Ending::Reply(Reply::Value(nothing())),
        Meaning::Missing | Meaning::Mismatch if op.name() == "cas" => Ending::Reply(Reply::Mismatch(None)),
        // Nothing to delete is as good as deleted.
        Meaning::Missing if op.name() == "delete" => Ending::Reply(Reply::Done),
        Meaning::Missing | Meaning::Mismatch | Meaning::Failed => Ending::NoEffect(said(answer)),
        Meaning::Unknown => Ending::Unclear(said(answer)),
    }
}

/// The value in an answer; `None` if it has no such part.
fn found(step: &CallStep, answer: &StoreAnswer) -> Option<Value> {
    if !step.value.is_empty() {
        return Some(value_of(&answer.part(&step.value)?));
    }
    if let Some(json) = &answer.json {
        return Some(value_of(json));
    }
    // Many servers end what they say with a line break.
    let text = answer.text.trim_end_matches(['\r', '\n']);
    let list = text.starts_with('[').then(|| serde_json::from_str::<Vec<Json>>(text).ok()).flatten();
    Some(match list {
        Some(items) => Value::List(items.iter().map(value_of).collect()),
        None if text.is_empty() => Value::Nil,
        None => values::value(text),
    })
}

/// A value as JSON has it. A number in a text is the number: stores differ in that, and a history must not.
pub(super) fn value_of(json: &Json) -> Value {
    match json {
        Json::Null => Value::Nil,
        Json::Array(items) => Value::List(items.iter().map(value_of).collect()),
        other => values::value(&text_of(other)),
    }
}

fn text_of(json: &Json) -> String {
    json.as_str().map_or_else(|| json.to_string(), str::to_owned)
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
