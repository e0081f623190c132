//! The call `watch`: a response that goes on and on, with one document of JSON on each line.
//!
//! A stream stays open between calls, as in a real client. The next call goes on with it if it asks for the revision after the last
//! event. Invariant: a call returns all events of the documents that it has read, in their order. It drops and repairs nothing, and a
//! stream is closed at the first thing that is not understood.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use http_body_util::BodyExt;
use hyper::body::Incoming;
use parking_lot::Mutex;
use serde_json::Value as Json;
use vocabulary::Value;

use super::CallStep;
use super::calls::{found, said};
use super::exchange::{self, Exchange};
use super::fill::{Escaping, PlaceholderValues, fill};
use super::outcome::Meaning;
use super::store_answer::{StoreAnswer, find_field};
use super::wire::Wire;
use crate::drivers::http::HttpError;
use crate::ids::NodeId;
use crate::obstacle::{ANSWER_HAS_NO, NO_ANSWER_IN_TIME};

/// How long a call waits for the first event of a stream. It waits as long again on a stream that it has just opened.
const QUIET: Duration = Duration::from_millis(50);
/// A stream that has had no event for this long is reopened, perhaps at another node.
const STALE: Duration = Duration::from_secs(20);
/// The most streams that one client keeps open, and the longest line.
const STREAMS_MAX: usize = 8;
const LINE_BYTES_MAX: usize = 64 << 20;

/// The open streams of one client, by key.
#[derive(Default)]
pub(super) struct Watches(Mutex<BTreeMap<String, Watch>>);

pub(super) struct Watch {
    pub(super) node: NodeId,
    _exchange: Exchange,
    /// The body of the response, or `None` after the stream has ended.
    body: Option<Incoming>,
    unread: Vec<u8>,
    /// The revision from which the stream continues.
    next: i64,
    last_event: Instant,
    next_wait: Duration,
}

impl Watches {
    /// The stream of a key, if it stands at this revision. Any other one is closed.
    pub(super) fn take(&self, key: &str, revision: i64) -> Option<Watch> {
        let watch = self.0.lock().remove(key)?;
        (watch.next == revision && watch.last_event.elapsed() < STALE).then_some(watch)
    }

    pub(super) fn keep(&self, key: &str, watch: Watch) {
        let mut all = self.0.lock();
        all.extend(watch.body.is_some().then(|| (key.to_owned(), watch)));
        let oldest = all.iter().min_by_key(|(_, watch)| watch.last_event).map(|(key, _)| key.clone());
        if all.len() > STREAMS_MAX
            && let Some(key) = oldest
        {
            all.remove(&key);
        }
    }
}

impl Watch {
    /// Asks a node for the events from `revision` on. `Err` says why it gives none.
    pub(super) async fn open(
        wire: &Wire,
        node: NodeId,
        address: SocketAddr,
        step: &CallStep,
        values: &PlaceholderValues,
        revision: i64,
        deadline: Instant,
    ) -> Result<Self, String> {
        let opening = async {
            let (exchange, response) = wire.begin(address, &step.request, values, deadline).await?;
            if !response.status().is_success() {
                return Err(HttpError::Unclear(said(&super::http::answer(
                    &exchange::whole(response).await?,
                ))));
            }
            let body = Some(response.into_body());
            let last_event = Instant::now();
            Ok(Self {
                node,
                _exchange: exchange,
                body,
                unread: Vec::new(),
                next: revision,
                last_event,
                next_wait: 2 * QUIET,
            })
        };
        let opened = tokio::time::timeout_at(deadline.into(), opening)
            .await
            .map_err(|_| NO_ANSWER_IN_TIME.to_owned())?;
        opened.map_err(|(HttpError::NotSent(why) | HttpError::Unclear(why))| why)
    }

    /// The events that have come, each as `[revision, value]`. After an `Err` the stream is of no use.
    pub(super) async fn events(
        &mut self,
        step: &CallStep,
        values: &PlaceholderValues,
        deadline: Instant,
    ) -> Result<Vec<Value>, String> {
        let mut until = deadline.min(Instant::now() + std::mem::replace(&mut self.next_wait, QUIET));
        let mut events = Vec::new();
        while let Some(body) = &mut self.body {
            let Ok(frame) = tokio::time::timeout_at(until.into(), body.frame()).await else { break };
            match frame {
                Some(Ok(frame)) => self.unread.extend(frame.data_ref().map_or(&[][..], |data| data)),
                Some(Err(error)) if events.is_empty() => return Err(error.to_string()),
                Some(Err(_)) => self.body = None,
                None => {
                    self.unread.push(b'\n');
                    self.body = None;
                }
            }
            match self
                .documents()
                .try_for_each(|document| read(&document, step, values).map(|new| events.extend(new)))
            {
                Err(why) if events.is_empty() => return Err(why),
                Err(_) => self.body = None,
                Ok(()) if self.unread.len() > LINE_BYTES_MAX => {
                    return Err("a line of the stream does not end".to_owned());
                }
                Ok(()) if Instant::now() >= deadline => break,
                // Only what has arrived by now is still taken.
                Ok(()) if !events.is_empty() => until = Instant::now(),
                Ok(()) => {}
            }
        }
        if let Some((revision, _)) = events.last() {
            (self.next, self.last_event) = (revision.saturating_add(1), Instant::now());
        }
        Ok(events
            .into_iter()
            .map(|(revision, value)| Value::List(vec![Value::Int(revision), value]))
            .collect())
    }

    /// Takes the whole lines. Of server-sent events, only the data counts.
    fn documents(&mut self) -> impl Iterator<Item = String> + use<> {
        let end = self.unread.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        let text = String::from_utf8_lossy(&self.unread.drain(..end).collect::<Vec<u8>>()).into_owned();
        let lines = text.lines().map(|line| line.strip_prefix("data:").unwrap_or(line).trim());
        let is_field =
            |line: &str| ["event:", "id:", "retry:", ":"].iter().any(|field| line.starts_with(field));
        lines
            .filter(|line| !line.is_empty() && !is_field(line))
            .map(str::to_owned)
            .collect::<Vec<_>>()
            .into_iter()
    }
}

/// The events of one document. One without events only keeps the stream alive.
fn read(document: &str, step: &CallStep, values: &PlaceholderValues) -> Result<Vec<(i64, Value)>, String> {
    let json =
        Some(serde_json::from_str(document).map_err(|_| {
            format!("a line of the stream is no JSON: {}", crate::obstacle::excerpt(document))
        })?);
    let answer = StoreAnswer {
        code: "200".to_owned(),
        good: true,
        text: document.to_owned(),
        json,
        ..StoreAnswer::default()
    };
    if step.meanings.of(&answer, values) == Meaning::Failed {
        return Err(said(&answer));
    }
    let [events_at, revision_at, value_at] =
        [&step.events, &step.revision, &step.value].map(|pointer| fill(pointer, values, Escaping::Pointer));
    let events = match answer.part(&events_at) {
        Some(Json::Array(events)) => events,
        Some(Json::Null) => Vec::new(),
        None => {
            let is_event =
                |item: &Json| item.pointer(&revision_at).is_some() && item.pointer(&value_at).is_some();
            let has_events = |_: &str, field: &Json| {
                is_event(field) || field.as_array().is_some_and(|items| items.iter().any(is_event))
            };
            if let Some(other) = answer.json.as_ref().and_then(|json| find_field(json, &has_events)) {
                return Err(format!("{ANSWER_HAS_NO} events at `{events_at}`, but at `{other}`"));
            }
            Vec::new()
        }
        Some(event) => vec![event],
    };
    let event = |json: Json| {
        let event = StoreAnswer { text: json.to_string(), json: Some(json), ..StoreAnswer::default() };
        let revision =
            event.part(&revision_at).and_then(|revision| super::answers::text_of(&revision).parse().ok());
        let lacks =
            |what: &str, place: &str| format!("{ANSWER_HAS_NO} {what} at `{place}`: {}", said(&event));
        let revision = revision.ok_or_else(|| lacks("revision", &step.revision))?;
        let value = match event.part(&value_at) {
            Some(_) => found(step, &event, values),
            None if event.json.as_ref().is_some_and(|json| has_a_value_elsewhere(json, &value_at)) => None,
            // The event of an erased key has no value.
            None => Some(Value::Nil),
        };
        Ok((revision, value.ok_or_else(|| lacks("value", &step.value))?))
    };
    events.into_iter().map(event).collect()
}

/// Whether an event that has nothing at `pointer` seems to have its value in another field, so that it is no erasure.
fn has_a_value_elsewhere(event: &Json, pointer: &str) -> bool {
    let wanted = pointer.rsplit('/').next().unwrap_or_default();
    let is_value = |name: &str, field: &Json| {
        let is_named_so = [wanted, "value", "val"].iter().any(|usual| name.eq_ignore_ascii_case(usual));
        is_named_so && (field.is_number() || field.as_str().is_some_and(|text| !text.is_empty()))
    };
    // The event of an erasure may have the value that the key had before.
    let is_earlier =
        |place: &str| ["prev", "old", "before"].iter().any(|sign| place.to_ascii_lowercase().contains(sign));
    find_field(event, &is_value).is_some_and(|place| !is_earlier(&place))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn events(document: &str, events: &str, value: &str) -> Result<Vec<(i64, Value)>, String> {
        let step = CallStep {
            events: events.into(),
            revision: "/at".into(),
            value: value.into(),
            ..CallStep::default()
        };
        read(document, &step, &[("key".to_owned(), "k".to_owned())].into())
    }

    #[test]
    fn a_wrong_pointer_makes_neither_a_quiet_stream_nor_an_erasure() {
        let change = r#"{"batch": [{"at": 4, "value": 7}]}"#;
        assert_eq!(events(change, "/batch", "/value"), Ok(vec![(4, Value::Int(7))]));
        assert!(events(change, "/bacth", "/value").unwrap_err().contains("but at `/batch`"));
        assert!(events(change, "/batch", "/vaule").unwrap_err().contains("no value at `/vaule`"));
        assert_eq!(events(r#"{"header": {"at": 4}}"#, "/batch", "/value"), Ok(Vec::new()));
        assert_eq!(events(r#"{"at": 5, "prev": {"value": 7}}"#, "", "/value"), Ok(vec![(5, Value::Nil)]));
        assert_eq!(events(r#"{"at": 6, "k": 8}"#, "", "/{key}"), Ok(vec![(6, Value::Int(8))]));
    }

    #[test]
    fn no_document_of_a_stream_panics() {
        let [events, revision, value] = ["/result/events", "/kv/revision", "/kv/value"].map(str::to_owned);
        let step = CallStep { events, revision, value, base64: true, ..CallStep::default() };
        let samples = [
            r#"{"result": {"events": [{"kv": {"revision": "7", "value": "NQ=="}}, {"kv": {"revision": 8}, "prev": {"val": 5}}]}}"#,
            r#"{"change": {"kv": {"revision": 9, "value": 1}}}"#,
        ];
        testkit::mutated::check(&samples, 4000, |bytes| {
            drop(read(&String::from_utf8_lossy(bytes), &step, &[].into()))
        });
    }
}
