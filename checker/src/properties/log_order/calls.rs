//! The calls of a history, sorted by log. A call that names several logs stands under each of them.
//!
//! Invariant: an answer of the wrong shape makes the check undecided, never violated.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use super::super::by_key::{answer, items, undecided};
use crate::history::{Op, Operation, Recording, Value};
use crate::verdict::Verdict;

/// The calls on one log, each kind in the order of invocation.
#[derive(Default)]
pub(super) struct LogCalls<'h> {
    /// Each send with its message.
    pub(super) sends: Vec<(&'h Value, Operation<'h>)>,
    /// The answered polls.
    pub(super) polls: Vec<Poll<'h>>,
    /// The polls without an answer.
    pub(super) unanswered: Vec<Operation<'h>>,
    /// The offsets that clients have committed, or may have.
    pub(super) commits: Vec<(i64, Operation<'h>)>,
    /// The offsets that the store has listed as committed.
    pub(super) listed: Vec<(i64, Operation<'h>)>,
}

/// The part of an answered poll that concerns one log.
pub(super) struct Poll<'h> {
    pub(super) call: Operation<'h>,
    pub(super) from: i64,
    pub(super) messages: Vec<(i64, &'h Value)>,
}

/// The calls by the name of their log.
pub(super) fn by_log(history: &Recording) -> Result<BTreeMap<&str, LogCalls<'_>>, Verdict> {
    let mut logs = BTreeMap::new();
    for call in history.operations() {
        sort_in(call, &mut logs).ok_or_else(|| {
            let call = crate::linearizability::describe(call.op, call.reply());
            undecided(format!("this is no call of a log with its answer: {call}"))
        })?;
    }
    Ok(logs)
}

fn sort_in<'h>(call: Operation<'h>, logs: &mut BTreeMap<&'h str, LogCalls<'h>>) -> Option<()> {
    let Op::Other { key, argument, .. } = call.op else { return Some(()) };
    match (call.op.name(), answer(&call)) {
        ("send", _) => logs.entry(&key.0).or_default().sends.push((argument, call)),
        ("poll", None) => logs.entry(&key.0).or_default().unanswered.push(call),
        ("poll", Some(seen)) => logs.entry(&key.0).or_default().polls.push(poll(call, argument, seen)?),
        ("poll-keys", Some(seen)) => {
            let seen = entries(seen)?;
            for (log, from) in entries(argument)? {
                let seen = seen.get(log).copied().unwrap_or(&Value::Nil);
                logs.entry(log).or_default().polls.push(poll(call, from, seen)?);
            }
        }
        ("commit-offsets", _) if !call.failed() => {
            for (log, committed) in entries(argument)? {
                logs.entry(log).or_default().commits.push((offset(committed)?, call));
            }
        }
        ("list-offsets", Some(seen)) => {
            for (log, listed) in entries(seen)? {
                logs.entry(log).or_default().listed.push((offset(listed)?, call));
            }
        }
        _ => {}
    }
    Some(())
}

fn poll<'h>(call: Operation<'h>, from: &Value, seen: &'h Value) -> Option<Poll<'h>> {
    let pair = |pair: &'h Value| match items(pair)? {
        [at, message] => Some((offset(at)?, message)),
        _ => None,
    };
    Some(Poll { call, from: offset(from)?, messages: items(seen)?.iter().map(pair).collect::<Option<_>>()? })
}

/// A list of `[log, anything]`.
fn entries(list: &Value) -> Option<FxHashMap<&str, &Value>> {
    let entry = |entry| match items(entry)? {
        [Value::Text(log), value] => Some((&**log, value)),
        _ => None,
    };
    items(list)?.iter().map(entry).collect()
}

fn offset(value: &Value) -> Option<i64> {
    if let Value::Int(offset) = value { Some(*offset) } else { None }
}
