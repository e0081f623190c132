//! A client whose requests stand in the description.
//!
//! Invariant: a call goes on to the next node only after an answer, or a lack of one, that proves that nothing was done. If a call
//! has several requests, it has no effect until it comes to the deciding request ([`steps`]).

mod pages;
mod transaction;
pub(super) mod written_texts;

use std::cmp::Ordering;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value as Json;
use vocabulary::sql::TransactionOptions;
use vocabulary::{Op, Outcome, ProcessId, Reply, Value, lease, padding};

use super::answers::{self, text_of, value_of};
use super::fill::{Escaping, PlaceholderValues, fill};
use super::outcome::Meaning;
use super::request_ids::OpenRequest;
use super::sql::{Database, statements};
use super::store_answer::{Body, Caveat, StoreAnswer};
use super::tls::Tls;
use super::watch::{Watch, Watches};
use super::wire::{Session, Wire};
use super::{CallStep, CallTemplate, Description, LOCAL_READ, RequestTemplate, Transport, steps};
use crate::client::{Client, Completion, RequestNumber, unclear};
use crate::drivers::http::HttpError;
use crate::drivers::route::Route;
use crate::drivers::values;
use crate::ids::{BoxFuture, NodeId};
use crate::obstacle::{ANSWER_HAS_NO, SAY_WHERE_THE_VALUE_IS};

/// A client that speaks by the requests of a description.
pub(super) struct TemplateClient {
    description: Arc<Description>,
    /// The settings of the suite.
    settings: PlaceholderValues,
    wire: Wire,
    route: Route,
    addresses: Vec<(NodeId, IpAddr)>,
    op_timeout: Duration,
    watches: Watches,
    request: OpenRequest,
    options: TransactionOptions,
    /// The call that reads the isolation level back, if the client speaks SQL.
    level_call: Option<CallTemplate>,
}

/// How a call ended at one node.
enum Ending {
    Reply(Reply),
    /// The call changed nothing and never will, so it may be tried at another node.
    NoEffect(String),
    /// The call changed nothing, and is redirected to `to`. After an `ASK`, that node must be sent `ASKING`
    /// first.
    Redirect {
        to: NodeId,
        is_ask: bool,
        why: String,
    },
    /// The call changed nothing, and is not tried at another node.
    Refused(String),
    /// The transaction was rolled back because of another one. The client stays with its node.
    Conflict(String),
    /// The time was over before the transaction could commit. The next call begins at the next node.
    TimedOut(String),
    /// The call may have changed something.
    Unclear(String),
}

impl TemplateClient {
    pub(super) fn new(
        (description, tls): (Arc<Description>, Arc<Tls>),
        settings: PlaceholderValues,
        members: &[(NodeId, IpAddr)],
        home: NodeId,
        op_timeout: Duration,
    ) -> Self {
        let route = Route::new(members, home, description.client.port);
        let wire = Wire::for_client(op_timeout, tls);
        Self {
            request: OpenRequest::new(description.functions_with_ids()),
            description,
            settings,
            wire,
            route,
            addresses: members.to_vec(),
            op_timeout,
            watches: Watches::default(),
            options: TransactionOptions::default(),
            level_call: None,
        }
    }

    /// Lets the client send SQL, if the store has a database.
    pub(super) fn with_database(self, database: Option<&Arc<Database>>, options: TransactionOptions) -> Self {
        let level_call = database.map(|database| statements::level_call(database.dialect));
        Self { wire: self.wire.with_database(database), options, level_call, ..self }
    }

    fn call_of(&self, op: &Op) -> Option<&CallTemplate> {
        self.description.client.calls.iter().chain(&self.level_call).find(|call| call.op == op.name())
    }

    async fn perform(&self, op: &Op, number: Option<RequestNumber>) -> Completion {
        self.request.begin(op.name(), number);
        written_texts::record(op);
        let deadline = Instant::now() + self.op_timeout;
        let mut call_route =
            if self.reads_at_home(op) { self.route.detour_from_home() } else { self.route.call_route() };
        let Some(call) = self.call_of(op) else {
            let why = format!("{} has no `{}`", self.description.name, op.name());
            return Completion { outcome: Outcome::Failed(why), node: None };
        };
        let open = self.open_watch(op);
        if let (Some(watch), [step]) = (open, &call.steps[..]) {
            let node = Some(watch.node);
            let outcome =
                self.watch(watch, step, op, deadline).await.map_or_else(Outcome::Failed, Outcome::Ok);
            return Completion { outcome, node };
        }
        let mut is_asked = false;
        loop {
            let node = Some(call_route.node());
            let outcome =
                match self.at(call_route.node(), std::mem::take(&mut is_asked), call, op, deadline).await {
                    Ending::Redirect { to, is_ask, .. } if call_route.follow(to) => {
                        is_asked = is_ask;
                        continue;
                    }
                    Ending::Reply(reply) => {
                        call_route.succeeded();
                        return Completion { outcome: Outcome::Ok(reply), node };
                    }
                    Ending::Conflict(why) => {
                        call_route.succeeded();
                        return Completion { outcome: Outcome::Failed(why), node };
                    }
                    Ending::TimedOut(why) => {
                        call_route.leave();
                        return Completion { outcome: Outcome::Failed(why), node };
                    }
                    Ending::NoEffect(_) | Ending::Redirect { .. } if call_route.go_on() => continue,
                    Ending::NoEffect(why) | Ending::Refused(why) | Ending::Redirect { why, .. } => {
                        Outcome::Failed(why)
                    }
                    Ending::Unclear(why) => unclear(op, why),
                };
            call_route.failed();
            return Completion { outcome, node };
        }
    }

    fn placeholders(&self, op: &Op) -> PlaceholderValues {
        let arguments = answers::arguments(op).map(|(name, value)| (name.to_owned(), text_of(&value)));
        let ids = self.request.values().map(|(name, value)| (name.to_owned(), value));
        ids.chain(self.settings.clone()).chain(arguments).collect()
    }

    /// The stream that this call can go on with.
    fn open_watch(&self, op: &Op) -> Option<Watch> {
        self.watches.take(&op.key().0, watched_revision(op)?)
    }

    /// Reads the next events of a stream, and keeps it for the next call.
    async fn watch(
        &self,
        mut watch: Watch,
        step: &CallStep,
        op: &Op,
        deadline: Instant,
    ) -> Result<Reply, String> {
        let events = watch.events(step, &self.placeholders(op), deadline).await?;
        self.watches.keep(&op.key().0, watch);
        Ok(Reply::Value(Value::List(events)))
    }

    /// The ending of a call whose answer is a redirect that the file wants followed, to a node of the cluster.
    fn redirect(&self, answer: &StoreAnswer) -> Option<Ending> {
        self.description.client.follow.contains(&answer.code).then_some(())?;
        let to = redirect_target(answer, &self.addresses)?;
        Some(Ending::Redirect { to, is_ask: answer.code == "ASK", why: said(answer) })
    }

    /// Carries a call out at one node, to which an `ASK` may have sent it.
    async fn at(
        &self,
        id: NodeId,
        is_asked: bool,
        call: &CallTemplate,
        op: &Op,
        deadline: Instant,
    ) -> Ending {
        let address = self.addresses.iter().find(|(node, _)| *node == id).map(|(_, address)| *address);
        let Some(address) = address else { return Ending::NoEffect(format!("{id} has no address")) };
        let node = SocketAddr::new(address, self.description.of(id).client.port);
        if let Some(pool) = self.wire.sql.as_ref().filter(|_| call.is_sql()) {
            return self.in_transaction(pool, node, (call, op), deadline).await;
        }
        let mut values = self.placeholders(op);
        if let (Some(revision), [step]) = (watched_revision(op), &call.steps[..]) {
            fill_own(step, &mut values);
            return match Watch::open(&self.wire, id, node, step, &values, revision, deadline).await {
                Ok(watch) => {
                    self.watch(watch, step, op, deadline).await.map_or_else(Ending::Refused, Ending::Reply)
                }
                Err(why) => Ending::NoEffect(why),
            };
        }
        self.requests(node, is_asked, (call, op), values, deadline).await
    }

    /// Sends the requests of a call to one node, one after the other.
    async fn requests(
        &self,
        node: SocketAddr,
        is_asked: bool,
        (call, op): (&CallTemplate, &Op),
        mut values: PlaceholderValues,
        deadline: Instant,
    ) -> Ending {
        let mut session = Session::default();
        let mut done = None;
        let deciding = steps::deciding(&call.steps);
        for (at, step) in call.steps.iter().enumerate() {
            let turn = Turn { node, step, op, order: at.cmp(&deciding), deadline };
            fill_own(step, &mut values);
            // It holds for one command, or for one transaction.
            if is_asked
                && at <= deciding
                && !steps::is_in_transaction(&call.steps, at)
                && let Err(HttpError::NotSent(why) | HttpError::Unclear(why)) =
                    self.send_asking(&mut session, &turn, &values).await
            {
                return Ending::NoEffect(why);
            }
            let answer = self.ask(&mut session, &turn, &values).await;
            // Before the last request, a transaction may be open on the connection. Such a connection is not used again.
            if at + 1 == call.steps.len() {
                self.wire.keep(std::mem::take(&mut session));
            }
            let answer = match (answer, turn.order) {
                (Ok(answer), _) => answer,
                (Err(HttpError::NotSent(why)), Ordering::Less | Ordering::Equal)
                | (Err(HttpError::Unclear(why)), Ordering::Less) => return Ending::NoEffect(why),
                (Err(HttpError::NotSent(why) | HttpError::Unclear(why)), _) => return Ending::Unclear(why),
            };
            if turn.order != Ordering::Greater
                && let Some(redirect) = self.redirect(&answer)
            {
                return redirect;
            }
            match turn.order {
                Ordering::Less => match before_the_change(step, &answer, &mut values) {
                    Some(ending) => return ending,
                    None => continue,
                },
                Ordering::Equal => match meant(step, &answer, op, &values) {
                    Ending::Reply(_) if step.page.is_some() => {
                        match self.pages(&turn, &answer, values.clone()).await {
                            Ok(reply) => done = Some(reply),
                            Err(why) => return Ending::NoEffect(why),
                        }
                    }
                    Ending::Reply(reply) => done = Some(reply),
                    other => return other,
                },
                Ordering::Greater if lets_go_on(step, &answer, &values) => {}
                Ordering::Greater => return Ending::Unclear(said(&answer)),
            }
            if at + 1 < call.steps.len()
                && let Err(why) = take(step, &answer, &mut values)
            {
                return Ending::Unclear(why);
            }
        }
        done.map_or_else(|| Ending::NoEffect(format!("`{}` has no request", call.op)), Ending::Reply)
    }

    /// Tells a node of a Redis cluster that the next command follows an `ASK`.
    async fn send_asking(
        &self,
        session: &mut Session,
        turn: &Turn<'_>,
        values: &PlaceholderValues,
    ) -> Result<StoreAnswer, HttpError> {
        let asking =
            RequestTemplate { how: Transport::Resp(vec!["ASKING".to_owned()]), ..turn.step.request.clone() };
        self.wire.ask_in(session, turn.node, &asking, values, turn.deadline).await
    }

    /// Sends one request. If the text of its answer matters and may not be what the store meant, there is no answer.
    async fn ask(
        &self,
        session: &mut Session,
        turn: &Turn<'_>,
        values: &PlaceholderValues,
    ) -> Result<StoreAnswer, HttpError> {
        let Turn { node, step, op, deadline, .. } = *turn;
        let answer = self.wire.ask_in(session, node, &step.request, values, deadline).await?;
        let why = match &answer.body {
            Body::Whole => return Ok(answer),
            _ if !turn.needs_text(&answer, values) => return Ok(answer),
            Body::Encoded(coding) => {
                format!("{}: the body is in the coding {coding}, which raftcheck does not read", answer.code)
            }
            Body::UntilClose => {
                // No text at all is also what a handler leaves that fails in a living server. A read can be asked again.
                let is_whole = if answer.text.is_empty() && op.is_read() {
                    self.wire
                        .ask_in(session, node, &step.request, values, deadline)
                        .await
                        .is_ok_and(|again| again == answer)
                } else {
                    self.wire.still_serves(node, &step.request, deadline).await
                };
                if is_whole {
                    return Ok(answer);
                }
                "the answer may be cut off: it has no length, and the node did not confirm it".to_owned()
            }
        };
        Err(HttpError::Unclear(why))
    }
}

/// One request of a call at one node.
struct Turn<'c> {
    node: SocketAddr,
    step: &'c CallStep,
    op: &'c Op,
    /// The position of this request relative to the request that decides the outcome of the call.
    order: Ordering,
    deadline: Instant,
}

impl Turn<'_> {
    /// Whether the status of an answer is not enough.
    fn needs_text(&self, answer: &StoreAnswer, values: &PlaceholderValues) -> bool {
        let step = self.step;
        let gives_the_value = self.order == Ordering::Equal && answers::has_value(self.op);
        let is_read =
            gives_the_value || !step.take.is_empty() || step.equals.is_some() || step.at_least.is_some();
        let may_go_on = step.meanings.of(answer, values) == Meaning::Ok || answer.caveat.is_some();
        answer.code.is_empty() || step.meanings.look_at_text(answer, values) || (is_read && may_go_on)
    }
}

impl Client for TemplateClient {
    fn call<'a>(&'a self, _: ProcessId, op: &'a Op) -> BoxFuture<'a, Completion> {
        Box::pin(self.perform(op, None))
    }

    fn call_as<'a>(&'a self, _: ProcessId, op: &'a Op, number: RequestNumber) -> BoxFuture<'a, Completion> {
        Box::pin(self.perform(op, Some(number)))
    }
}

/// The node that a redirect names, by its address or its host name: `Location: http://n2:8000/kv/x`, `MOVED 3999 10.77.0.2:6379`,
/// or `{"leader": "n2"}`. If a text names several nodes, the last one counts.
fn redirect_target(answer: &StoreAnswer, nodes: &[(NodeId, IpAddr)]) -> Option<NodeId> {
    let place = match &answer.location {
        Some(url) => url.split_once("//").map_or(url.as_str(), |(_, rest)| rest).split(['/', '?']).next()?,
        None => &answer.text,
    };
    place.rsplit(|c: char| !c.is_alphanumeric() && !".-_".contains(c)).find_map(|word| {
        let host = word.trim_end_matches('.').to_ascii_lowercase();
        let named =
            nodes.iter().find(|(node, address)| address.to_string() == host || node.to_string() == host);
        named.map(|(node, _)| *node)
    })
}

/// The revision that a `watch` asks for.
fn watched_revision(op: &Op) -> Option<i64> {
    match op {
        Op::Other { argument: Value::Int(revision), .. } if op.name() == "watch" => Some(*revision),
        _ => None,
    }
}

/// Adds the placeholders that a request makes for itself.
pub(super) fn fill_own(step: &CallStep, values: &mut PlaceholderValues) {
    for (name, text) in &step.with {
        values.insert(name.clone(), fill(text, values, Escaping::Plain));
    }
    if let Some(paging) = &step.page {
        values.insert("page".to_owned(), fill(&paging.first, values, Escaping::Plain));
    }
}

/// How the answer to an early request ends the call; `None` if it goes on.
fn before_the_change(
    step: &CallStep,
    answer: &StoreAnswer,
    values: &mut PlaceholderValues,
) -> Option<Ending> {
    // An early request has no effect to prove: the store may only accept it, or find that a key is prepared already.
    let is_excused = answer.code == "202" || answer.caveat == Some(Caveat::Declined);
    let excused = is_excused.then(|| StoreAnswer { caveat: None, ..answer.clone() });
    let answer = excused.as_ref().unwrap_or(answer);
    match meaning(step, answer, values) {
        Meaning::Missing | Meaning::Mismatch => return Some(other_value()),
        Meaning::Unknown if answer.caveat == Some(Caveat::Queued) => return None,
        Meaning::Ok => {}
        Meaning::Failed | Meaning::Unknown => return Some(Ending::NoEffect(said(answer))),
    }
    match take(step, answer, values) {
        Ok(()) if is_as_wanted(step, answer, values) => None,
        Ok(()) if found(step, answer, values).is_none() => Some(Ending::Refused(format!(
            "{ANSWER_HAS_NO} value at `{}`: {}",
            step.value,
            short(&answer.text)
        ))),
        Ok(()) => Some(other_value()),
        Err(why) => Some(Ending::NoEffect(why)),
    }
}

/// Whether the answer to a request after the change leaves the success standing.
fn lets_go_on(step: &CallStep, answer: &StoreAnswer, values: &PlaceholderValues) -> bool {
    answer.caveat == Some(Caveat::Queued)
        || (meaning(step, answer, values) == Meaning::Ok && is_as_wanted(step, answer, values))
}

/// Takes from an answer what later requests need. `Err` says what it lacks.
pub(super) fn take(
    step: &CallStep,
    answer: &StoreAnswer,
    values: &mut PlaceholderValues,
) -> Result<(), String> {
    for (name, pointer) in &step.take {
        let Some(part) = answer.part(&fill(pointer, values, Escaping::Pointer)) else {
            return Err(format!("{ANSWER_HAS_NO} {pointer}: {}", short(&answer.text)));
        };
        values.insert(name.clone(), text_of(&part));
    }
    Ok(())
}

/// Whether the answer has the value that `equals` asks for.
pub(super) fn is_as_wanted(step: &CallStep, answer: &StoreAnswer, values: &PlaceholderValues) -> bool {
    step.equals.as_ref().is_none_or(|wanted| {
        let wanted = fill(wanted, values, Escaping::Plain);
        let number = wanted.parse().ok().map(|number| value_of(&Json::Number(number)));
        found(step, answer, values)
            .is_some_and(|found| found == values::value(&wanted) || Some(found) == number)
    })
}

/// An early request found another value than the call is for. It may have asked a node that lags, so this says nothing about what
/// the store holds: it is a refusal and not an observation.
fn other_value() -> Ending {
    Ending::Refused("another value was found, and nothing was changed".to_owned())
}

/// The meaning of an answer, by the response matchers and the `at_least` of its request.
pub(super) fn meaning(step: &CallStep, answer: &StoreAnswer, values: &PlaceholderValues) -> Meaning {
    let is_enough = |least: &String| {
        let least = values::value(&fill(least, values, Escaping::Plain));
        matches!((found(step, answer, values), least), (Some(Value::Int(found)), Value::Int(least)) if found >= least)
    };
    match step.meanings.of(answer, values) {
        Meaning::Ok if !step.at_least.as_ref().is_none_or(is_enough) => Meaning::Unknown,
        meaning => meaning,
    }
}

/// The meaning of the answer to the request that does the work of the call.
fn meant(step: &CallStep, answer: &StoreAnswer, op: &Op, values: &PlaceholderValues) -> Ending {
    let reply = |value| answers::reply(op, value).map_or_else(Ending::Unclear, Ending::Reply);
    match meaning(step, answer, values) {
        Meaning::Ok if let Some(text) = as_written(step, answer, op) => match text {
            "null" if step.meanings.missing.is_empty() => Ending::Refused(
                "`null` may be the text that was written, or an absent key: give `read` a `missing`"
                    .to_owned(),
            ),
            _ => Ending::Reply(Reply::Value(Value::Text(text.into()))),
        },
        Meaning::Ok if answers::has_value(op) => match found(step, answer, values) {
            // The empty value is an empty body, or a field that the store leaves out.
            None | Some(Value::Nil) if padding::holds_empty_value(op.key()) => reply(Value::Text("".into())),
            Some(value) => reply(value),
            None if step.value.is_empty() => Ending::Unclear(format!(
                "{SAY_WHERE_THE_VALUE_IS}: /pointer` where the value is in {}",
                short(&answer.text)
            )),
            None => {
                Ending::Unclear(format!("{ANSWER_HAS_NO} value at `{}`: {}", step.value, short(&answer.text)))
            }
        },
        Meaning::Ok if is_as_wanted(step, answer, values) => Ending::Reply(Reply::Done),
        Meaning::Ok => Ending::Unclear(format!("the answer lacks the value of `equals`: {}", said(answer))),
        Meaning::Missing if answers::may_find_nothing(op) => reply(Value::Nil),
        Meaning::Missing | Meaning::Mismatch if op.name() == "cas" => Ending::Reply(Reply::Mismatch(None)),
        Meaning::Missing | Meaning::Mismatch if op.name() == lease::RENEW => Ending::Reply(lease::expired()),
        Meaning::Mismatch => Ending::Refused(said(answer)),
        Meaning::Failed if matches!(answer.caveat, Some(Caveat::Aborted | Caveat::Declined)) => {
            Ending::Refused(said(answer))
        }
        Meaning::Missing | Meaning::Failed => Ending::NoEffect(said(answer)),
        Meaning::Unknown => Ending::Unclear(said(answer)),
    }
}

/// The whole answer to a read, if a client has written that very text to its key.
fn as_written<'a>(step: &CallStep, answer: &'a StoreAnswer, op: &Op) -> Option<&'a str> {
    let is_whole = answer.json.is_none() && step.value.is_empty() && !step.base64;
    let is_read = is_whole && matches!(op.name(), "read" | LOCAL_READ);
    let texts = [answer.text.as_str(), without_line_break(&answer.text)];
    texts.into_iter().find(|text| is_read && written_texts::contains(op.key(), text))
}

/// The value in an answer; `None` if it has no such part.
pub(super) fn found(step: &CallStep, answer: &StoreAnswer, values: &PlaceholderValues) -> Option<Value> {
    let pointer = fill(&step.value, values, Escaping::Pointer);
    if step.base64 {
        let part = if pointer.is_empty() { answer.text.trim().into() } else { answer.part(&pointer)? };
        return decoded(&part);
    }
    let text = without_line_break(&answer.text);
    match answer.part(&pointer) {
        // Clients write no objects, so the file has not said where in it the value is.
        Some(json) if has_an_object(&json) => None,
        Some(json) => Some(value_of(&json)),
        None if !pointer.is_empty() => None,
        None if text.is_empty() => Some(Value::Nil),
        None => Some(values::value(text)),
    }
}

/// Many servers end what they say with a line break.
fn without_line_break(text: &str) -> &str {
    text.trim_end_matches(['\r', '\n'])
}

/// A value in base64, or a list of such values.
fn decoded(json: &Json) -> Option<Value> {
    match json {
        Json::Null => Some(Value::Nil),
        Json::Array(items) => items.iter().map(decoded).collect::<Option<_>>().map(Value::List),
        other => Some(values::value(&String::from_utf8(BASE64_STANDARD.decode(other.as_str()?).ok()?).ok()?)),
    }
}

fn has_an_object(json: &Json) -> bool {
    json.is_object() || json.as_array().is_some_and(|items| items.iter().any(has_an_object))
}

/// The store's own words, and what its protocol says about them.
pub(super) fn said(answer: &StoreAnswer) -> String {
    let code = answer.code.as_str();
    let text = short(&answer.text);
    let words = match code {
        _ if text.starts_with(code) => text,
        _ if text.is_empty() => code.to_owned(),
        _ => format!("{code}: {text}"),
    };
    match &answer.caveat {
        None => words,
        Some(Caveat::Unproven(why)) if code.is_empty() => format!("{words} ({why})"),
        Some(Caveat::Unproven(why)) => {
            format!(
                "{code}: {why}. If it proves the effect in this store, list {code} under `ok`, beside the other successes"
            )
        }
        Some(Caveat::Queued) => "QUEUED: the command waits for an EXEC".to_owned(),
        Some(Caveat::Aborted) => "nil: EXEC did nothing, because a watched key had changed".to_owned(),
        Some(Caveat::Declined) => format!("{words}: the condition of the command did not hold"),
        Some(Caveat::Partly(error)) => {
            format!("a command of the transaction failed, and others did not: {}", short(error))
        }
    }
}

/// The first line, cut to a readable length.
fn short(text: &str) -> String {
    crate::secrets::mask(text.trim().lines().next().unwrap_or_default()).chars().take(120).collect()
}

#[cfg(test)]
pub(super) mod mutated_tests;
#[cfg(test)]
mod tests;
