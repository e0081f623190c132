//! From lines to events.

use std::borrow::Cow;

use rustc_hash::FxHashMap;
use serde::Deserialize;

use super::scalar::{CasFound, JsonName, JsonScalar, present};
use super::{FORMAT, VERSION};
use crate::history::operations::Problem;
use crate::history::processes::Processes;
use crate::history::{Event, EventBody, History, Key, Op, Outcome, ProcessId, Reply, Value};

/// Whether a history ended as its recorder meant it to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The last line is whole.
    Complete,
    /// The last line, this one, is cut off and was left out: the recorder was killed while it wrote it.
    Truncated(usize),
}

/// Why a history file could not be read. Lines and columns count from 1.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JsonlError {
    /// There is no header line, or one of another format.
    #[error(
        "line {0}: this is not a raftcheck history: it must start with {{\"format\":\"raftcheck-history\",\"version\":1}}"
    )]
    NotAHistory(usize),
    /// The header names a version that this reader does not know.
    #[error(
        "line {0}: this history has format version {1}, and this raftcheck reads version {VERSION}: use a newer one"
    )]
    Version(usize, u64),
    /// A line is damaged.
    #[error("line {0}, column {1}: {2}")]
    Line(usize, usize, String),
    /// The events contradict each other.
    #[error("line {0}: {1}")]
    Order(usize, String),
}

/// Reads a whole history from its lines (with or without their newlines). Empty lines are skipped.
pub fn read<L: AsRef<[u8]>>(lines: impl IntoIterator<Item = L>) -> Result<(History, Ending), JsonlError> {
    let mut reader = JsonlReader::default();
    let mut events = Vec::new();
    for (at, line) in lines.into_iter().enumerate() {
        events.extend(reader.line(at + 1, line.as_ref())?);
    }
    Ok((History { events }, reader.finish()?))
}

enum LineError {
    /// The line ends before it is whole.
    Unfinished(usize, String),
    Fatal(JsonlError),
}

/// The name of the only key, where none is named.
const ONLY: &str = "x";

/// Reads a history line by line.
#[derive(Default)]
pub struct JsonlReader {
    headed: bool,
    /// The error of an unfinished line. It is reported only if another line follows.
    held: Option<JsonlError>,
    number: usize,
    latest: u64,
    /// Whether events have times; unknown before the first one.
    timed: Option<bool>,
    processes: Processes,
    open: FxHashMap<ProcessId, (usize, Op)>,
    /// The keys, and whether each is called by a number.
    keys: FxHashMap<Box<str>, (Key, bool)>,
}

impl JsonlReader {
    /// Takes the line of this number, with or without its newline. Empty lines are skipped.
    pub fn line(&mut self, number: usize, line: &[u8]) -> Result<Option<Event>, JsonlError> {
        self.number = number;
        if line.trim_ascii().is_empty() {
            return Ok(None);
        }
        if let Some(error) = self.held.take() {
            return Err(error);
        }
        match self.event(number, line) {
            Ok(event) => Ok(event),
            // Only the last line may be cut off, and only then is it known which line is the last.
            Err(LineError::Unfinished(column, why)) if !line.ends_with(b"\n") => {
                self.held = Some(JsonlError::Line(number, column, why));
                Ok(None)
            }
            Err(LineError::Unfinished(column, why)) => Err(JsonlError::Line(number, column, why)),
            Err(LineError::Fatal(error)) => Err(error),
        }
    }

    /// Whether the events have times. If they have none, their line numbers are used.
    pub(crate) fn is_timed(&self) -> bool {
        self.timed != Some(false)
    }

    /// The processes that made the calls.
    pub(crate) fn into_processes(self) -> Processes {
        self.processes
    }

    /// Ends the input, and reports whether its last line was complete.
    pub fn finish(mut self) -> Result<Ending, JsonlError> {
        self.end()
    }

    /// Ends the text as [`JsonlReader::finish`] does, but keeps the reader for further questions.
    pub(crate) fn end(&mut self) -> Result<Ending, JsonlError> {
        match self.held.take() {
            None if self.headed => Ok(Ending::Complete),
            None => Err(JsonlError::NotAHistory(self.number.max(1))),
            // A cut header is no history at all.
            Some(JsonlError::Line(number, ..)) if self.headed => Ok(Ending::Truncated(number)),
            Some(JsonlError::Line(number, ..)) => Err(JsonlError::NotAHistory(number)),
            Some(error) => Err(error),
        }
    }

    fn event(&mut self, number: usize, line: &[u8]) -> Result<Option<Event>, LineError> {
        let line = line.trim_ascii_end();
        let damaged = |e: serde_json::Error| match e.is_eof() {
            true => LineError::Unfinished(e.column(), plain_message(&e)),
            false => LineError::Fatal(JsonlError::Line(number, e.column(), plain_message(&e))),
        };
        if !self.headed {
            let header: Header<'_> = serde_json::from_slice(line).map_err(damaged)?;
            if header.format != FORMAT {
                return Err(LineError::Fatal(JsonlError::NotAHistory(number)));
            }
            if header.version != VERSION {
                return Err(LineError::Fatal(JsonlError::Version(number, header.version)));
            }
            self.headed = true;
            return Ok(None);
        }
        let line: Line<'_> = serde_json::from_slice(line).map_err(damaged)?;
        let Some(process) = self.process(&line).map_err(|why| missing(number, &why))? else {
            return Ok(None);
        };
        let call = matches!(line.kind, Type::Invoke);
        if matches!(line.kind, Type::Info)
            && !self.open.contains_key(&process)
            && self.processes.notes(process, number)
        {
            return Ok(None);
        }
        let timed = *self.timed.get_or_insert(line.t.is_some());
        let time = match (timed, line.t) {
            (false, None) => number as u64,
            (true, Some(time)) => time,
            _ => return Err(missing(number, "some events have a \"t\", and some have none")),
        };
        if time < self.latest {
            let why = Problem::TimeBackward(time, self.latest);
            let why = format!("{why}; if logs of several clients were joined, sort their lines by \"t\"");
            return Err(LineError::Fatal(JsonlError::Order(number, why)));
        }
        self.latest = time;
        if call {
            self.processes.calls(process).map_err(|why| missing(number, &why))?;
        }
        let body = match line.kind {
            Type::Invoke => {
                let op = self.op(number, &line)?;
                if let Some((since, _)) = self.open.insert(process, (number, op.clone())) {
                    let who = self.processes.called(process);
                    let why = format!("{who} invokes a call while its call of line {since} is still open");
                    return Err(LineError::Fatal(JsonlError::Order(number, why)));
                }
                EventBody::Invoke(op)
            }
            kind => {
                let Some((_, op)) = self.open.remove(&process) else {
                    let why =
                        format!("{} completes a call that it never invoked", self.processes.called(process));
                    return Err(LineError::Fatal(JsonlError::Order(number, why)));
                };
                EventBody::Complete(outcome(number, kind, &op, &line)?)
            }
        };
        let node = line.node.map(Cow::into_owned);
        Ok(Some(Event { time, process, node, body }))
    }

    /// The client that a line belongs to, or `None` for a line of the nemesis.
    fn process(&mut self, line: &Line<'_>) -> Result<Option<ProcessId>, String> {
        self.processes.of(match &line.p {
            None => Value::Nil,
            Some(JsonName::Number(number)) => Value::Int(*number),
            Some(JsonName::Text(name)) => Value::Text(name.as_ref().into()),
        })
    }

    /// The key of this name, one allocation for all its operations.
    fn key(&mut self, name: Option<&JsonName<'_>>) -> Result<Key, String> {
        let (name, is_number) = match name {
            None => (Cow::Borrowed(ONLY), false),
            Some(JsonName::Number(number)) => (Cow::Owned(number.to_string()), true),
            Some(JsonName::Text(name)) => (Cow::Borrowed(name.as_ref()), false),
        };
        match self.keys.get(name.as_ref()) {
            Some((key, as_number)) if *as_number == is_number => Ok(key.clone()),
            Some(_) => Err(format!(
                "this file has the number {name} and the text \"{name}\" as keys: write all keys as texts, so that it is \
                 clear which are the same"
            )),
            None => {
                let fresh = Key::new(&name);
                self.keys.insert(Box::from(name.as_ref()), (fresh.clone(), is_number));
                Ok(fresh)
            }
        }
    }

    fn op(&mut self, number: usize, line: &Line<'_>) -> Result<Op, LineError> {
        let Some(f) = &line.f else {
            return Err(missing(number, "an invocation needs an \"f\", the name of its function"));
        };
        let key = self.key(line.key.as_ref()).map_err(|why| missing(number, &why))?;
        let value =
            || line.value.clone().map(|v| v.0).ok_or_else(|| missing(number, "this call needs a \"value\""));
        Ok(match f.as_ref() {
            "read" | "get" => Op::Read { key },
            "write" | "put" => Op::Write { key, value: value()? },
            "cas" => match value()? {
                Value::List(mut pair) if pair.len() == 2 => {
                    let new = pair.pop().unwrap_or_default();
                    Op::Cas { key, expected: pair.pop().unwrap_or_default(), new }
                }
                _ => return Err(missing(number, "the \"value\" of a cas is [expected, new]")),
            },
            "delete" => Op::Delete { key },
            "append" => Op::Append { key, value: value()? },
            "add" => Op::Add { key, value: value()? },
            "members" => Op::Members { key },
            other => {
                let argument = line.value.clone().map_or(Value::Nil, |v| v.0);
                Op::Other { key, function: other.into(), argument }
            }
        })
    }
}

fn outcome(number: usize, kind: Type, op: &Op, line: &Line<'_>) -> Result<Outcome, LineError> {
    let same_f = line.f.as_ref().is_none_or(|f| match f.as_ref() {
        "get" => op.name() == "read",
        "put" => op.name() == "write",
        f => f == op.name(),
    });
    let same_key = line.key.as_ref().is_none_or(|key| match key {
        JsonName::Number(number) => number.to_string() == *op.key().0,
        JsonName::Text(name) => name.as_ref() == &*op.key().0,
    });
    if !same_f || !same_key {
        let why = format!("this completes another call than the open one, {} {}", op.name(), op.key());
        return Err(missing(number, &why));
    }
    let why = || line.error.as_ref().map_or_else(String::new, |e| e.to_string());
    Ok(match kind {
        Type::Fail => Outcome::Failed(why()),
        Type::Info => Outcome::Unknown(why()),
        Type::Ok | Type::Invoke if matches!(op, Op::Other { .. }) && line.mismatch.is_none() => {
            Outcome::Ok(line.value.as_ref().map_or(Reply::Done, |value| Reply::Value(value.0.clone())))
        }
        Type::Ok | Type::Invoke => Outcome::Ok(match (&line.mismatch, op.is_read()) {
            (Some(CasFound::Reported(value)), false) => Reply::Mismatch(Some(value.0.clone())),
            (Some(CasFound::Unreported), false) => Reply::Mismatch(None),
            (_, true) => match &line.value {
                Some(value) => Reply::Value(value.0.clone()),
                None => return Err(missing(number, "an ok read needs the \"value\" that it saw")),
            },
            (None, false) => Reply::Done,
        }),
    })
}

fn missing(number: usize, why: &str) -> LineError {
    LineError::Fatal(JsonlError::Line(number, 1, why.to_owned()))
}

/// The message without serde_json's own position, which counts lines within our line.
fn plain_message(error: &serde_json::Error) -> String {
    let text = error.to_string();
    match text.rfind(" at line ") {
        Some(at) => text[..at].to_owned(),
        None => text,
    }
}

#[derive(Deserialize)]
struct Header<'a> {
    #[serde(borrow, default)]
    format: Cow<'a, str>,
    #[serde(default)]
    version: u64,
}

#[derive(Deserialize)]
struct Line<'a> {
    t: Option<u64>,
    #[serde(borrow)]
    p: Option<JsonName<'a>>,
    #[serde(rename = "type")]
    kind: Type,
    #[serde(borrow)]
    f: Option<Cow<'a, str>>,
    #[serde(borrow)]
    key: Option<JsonName<'a>>,
    #[serde(default, deserialize_with = "present")]
    value: Option<JsonScalar>,
    #[serde(default, deserialize_with = "present")]
    mismatch: Option<CasFound>,
    #[serde(borrow)]
    node: Option<Cow<'a, str>>,
    #[serde(borrow)]
    error: Option<Cow<'a, str>>,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Type {
    Invoke,
    Ok,
    Fail,
    Info,
}
