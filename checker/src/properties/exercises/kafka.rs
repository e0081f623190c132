//! The operations of Jepsen's workload `kafka` as `send` and `poll`. Reference: `jepsen.tests.kafka`.
//!
//! Jepsen does not record the offset that a poll asks for. A consumer goes on after the last message that it has polled. Invariant:
//! where that place is not certain, a poll counts as having asked for its first message. That is so after an `assign`, after a poll
//! without an answer, and always after a `subscribe`, because the logs of a group move between its consumers.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::{FxHashMap, FxHashSet};

use super::super::by_key::{answer, argument, items, precedes, undecided, violated};
use super::word;
use crate::history::{
    Event, EventBody, History, Key, Op, Operation, Outcome, ProcessId, Recording, Reply, Value, names,
};
use crate::properties::log_order::SendStart;
use crate::sort;
use crate::verdict::{Verdict, counted};

pub(super) const FUNCTIONS: [&str; 7] =
    ["send", "poll", "txn", "assign", "subscribe", "crash", "debug-topic-partitions"];

/// Whether the argument of a call is a list of `[:send key message]` and `[:poll]`.
pub(super) fn has_steps(op: &Op) -> bool {
    let Op::Other { argument: Value::List(steps), .. } = op else { return false };
    let name = steps.first().and_then(items).and_then(<[Value]>::first).and_then(word);
    matches!(name, Some("send" | "poll"))
}

/// The state of one process.
#[derive(Default)]
struct Consumer {
    /// The logs that the process polls. `None` if the history does not say.
    assigned: Option<BTreeSet<Key>>,
    is_subscribed: bool,
    /// For each log, the offset after the last message that the process has polled.
    next: BTreeMap<Key, i64>,
}

/// One of our calls, with its outcome if it has ended.
type Call = (Op, Option<Outcome>);

/// The history in our calls. The steps of one operation follow one another at its end.
pub(super) fn translate(recording: &Recording) -> Result<History, Verdict> {
    let mut consumers: FxHashMap<ProcessId, Consumer> = FxHashMap::default();
    let mut events = Vec::new();
    let mut logs = BTreeSet::new();
    let last_send = recording.operations().filter(|call| matches!(call.op.name(), "send" | "txn"));
    let last_send =
        last_send.filter(|call| steps_of(call).iter().any(is_send)).map(|call| call.invoked.index).max();
    for operation in recording.operations() {
        // Only the last polls can show that a message never comes. Before them, a poll of nothing is left out.
        let silent = if Some(operation.invoked.index) > last_send { &logs } else { &BTreeSet::new() };
        let calls =
            consumers.entry(operation.process).or_default().calls(&operation, silent).ok_or_else(|| {
                let call = crate::linearizability::describe(operation.op, operation.reply());
                undecided(format!("this is no operation of the workload `kafka`: {call}"))
            })?;
        let mut start = operation.invoked;
        for (op, outcome) in calls {
            logs.insert(op.key().clone());
            let event = |time, body| Event {
                time,
                process: operation.process,
                node: operation.node.map(str::to_owned),
                body,
            };
            let end = operation.completed.unwrap_or(start);
            let outcome = outcome.unwrap_or_else(|| Outcome::Unknown("no answer".to_owned()));
            events.push((start.index, event(start.time, EventBody::Invoke(op))));
            events.push((end.index, event(end.time, EventBody::Complete(outcome))));
            start = end;
        }
    }
    sort::by_number(&mut events, |(index, _)| *index);
    Ok(History { events: events.into_iter().map(|(_, event)| event).collect() })
}

/// [`translate`] keeps the start of an operation only for its first step.
pub(super) fn send_start(recording: &Recording) -> SendStart {
    let has_later_send = |call: Operation<'_>| steps_of(&call).iter().skip(1).any(is_send);
    if recording.operations().any(has_later_send) { SendStart::MayBeEarlier } else { SendStart::Recorded }
}

/// The steps with their results, or as they were asked if there is no answer.
fn steps_of<'h>(operation: &Operation<'h>) -> &'h [Value] {
    answer(operation).or_else(|| argument(operation, operation.op.name())).and_then(items).unwrap_or_default()
}

fn is_send(step: &Value) -> bool {
    items(step).and_then(<[Value]>::first).and_then(word) == Some("send")
}

fn log_named(name: &Value) -> Key {
    Key::new(names::plain(name))
}

fn call(function: &str, key: Key, argument: Value, outcome: Option<Outcome>) -> Call {
    (Op::Other { key, function: function.into(), argument }, outcome)
}

impl Consumer {
    /// The calls of one operation. A poll that returns nothing of a log of `silent` is a call, too.
    fn calls(&mut self, operation: &Operation<'_>, silent: &BTreeSet<Key>) -> Option<Vec<Call>> {
        let steps = steps_of(operation);
        let function = operation.op.name();
        if !matches!(function, "send" | "poll" | "txn") {
            self.next.clear();
            if matches!(function, "assign" | "subscribe") && operation.reply().is_some() {
                self.assigned.insert(BTreeSet::new()).extend(steps.iter().map(log_named));
            }
            self.is_subscribed |= function == "subscribe";
            return Some(Vec::new());
        }
        let mut calls = Vec::new();
        for step in steps {
            let (name, parts) = items(step)?.split_first()?;
            match (word(name)?, parts, operation.reply()) {
                ("send", [log, Value::List(pair)], Some(_)) => {
                    let [offset, message] = &pair[..] else { return None };
                    calls.push(call(
                        "send",
                        log_named(log),
                        message.clone(),
                        Some(Outcome::Ok(Reply::Value(offset.clone()))),
                    ));
                }
                ("send", [log, message], Some(_)) => {
                    calls.push(call("send", log_named(log), message.clone(), Some(Outcome::Ok(Reply::Done))));
                }
                ("send", [log, message], None) => {
                    calls.push(call("send", log_named(log), message.clone(), operation.outcome.cloned()));
                }
                ("poll", [Value::Map(logs)], Some(_)) => calls.extend(self.polls(logs, silent)?),
                ("poll", [] | [Value::Nil], Some(_)) => calls.extend(self.polls(&[], silent)?),
                ("poll", _, None) => self.next.clear(),
                _ => return None,
            }
        }
        if self.is_subscribed {
            self.next.clear();
        }
        Some(calls)
    }

    fn polls(&mut self, logs: &[(Value, Value)], silent: &BTreeSet<Key>) -> Option<Vec<Call>> {
        let asked = self.assigned.as_ref().unwrap_or(silent).iter().filter(|log| silent.contains(log));
        let mut answers: BTreeMap<Key, &[Value]> = BTreeMap::new();
        answers.extend(asked.map(|log| (log.clone(), &[][..])));
        for (log, messages) in logs {
            answers.insert(log_named(log), items(messages)?);
        }
        let offset = |pair: Option<&Value>| match items(pair?)? {
            [Value::Int(offset), _] => Some(*offset),
            _ => None,
        };
        let poll = |(log, messages): (Key, &[Value])| {
            let from = self.next.get(&log).copied().or(offset(messages.first())).unwrap_or(0);
            self.next.extend(offset(messages.last()).map(|last| (log.clone(), last.saturating_add(1))));
            call(
                "poll",
                log,
                Value::Int(from),
                Some(Outcome::Ok(Reply::Value(Value::List(messages.to_vec())))),
            )
        };
        Some(answers.into_iter().map(poll).collect())
    }
}

/// The verdict if no poll has returned an acknowledged message. It is a violation if its log was polled after it was acknowledged.
pub(super) fn unseen(calls: &Recording) -> Option<Verdict> {
    let mut seen = FxHashSet::default();
    let mut last_polls = FxHashMap::default();
    for poll in calls.operations().filter(|call| call.op.name() == "poll") {
        let pairs = answer(&poll).and_then(items).unwrap_or_default();
        seen.extend(pairs.iter().filter_map(|pair| Some((poll.op.key(), items(pair)?.last()?))));
        last_polls.insert(poll.op.key(), poll);
    }
    let sends = calls.operations().filter(|call| call.reply().is_some());
    let sends = sends.filter_map(|send| Some((send.op.key(), argument(&send, "send")?, send)));
    let missing: Vec<_> = sends.filter(|(log, message, _)| !seen.contains(&(*log, *message))).collect();
    let count = counted(missing.len() as u64, "acknowledged messages");
    let proof = missing.iter().find_map(|(log, message, send)| {
        let poll = last_polls.get(log).filter(|poll| precedes(send, poll))?;
        Some(violated(format!("no poll ever returned {count}, {message} of {log} among them"), &[send, poll]))
    });
    let (log, ..) = missing.first()?;
    Some(proof.unwrap_or_else(|| {
        undecided(format!("no poll returned {count}, and {log} was not polled at the end"))
    }))
}
