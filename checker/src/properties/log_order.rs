//! `log-order`: each message of a log has one offset, polls skip no message, and none is lost.
//!
//! `send` answers an offset. `poll` takes an offset and answers pairs `[offset, message]` from there on. Offsets may have gaps, and
//! a poll may end early. Messages must be unique. Reference: the workload `kafka` of Maelstrom.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use super::by_key::{answer, argument, is_final, is_set, items, judge_keys, precedes, undecided, violated};
use super::{PackedRun, PropertyInput, PropertyKind};
use crate::history::{Operation, Value};
use crate::params::{Params, Setting, SettingType};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: "log-order",
    summary: "Each message of a log has one offset, polls skip no message, and none is lost.",
    example: "checks: [log-order]",
    settings: &[Setting {
        name: "tail",
        kind: SettingType::Word(&["complete", "may-lag"]),
        default: Some("complete"),
        doc: "Whether the final polls must reach the last acknowledged message.",
    }],
    needs: PropertyInput::HistoryAndFinalReads,
    judge: |run, params, budget| super::judge_history(run, params, budget, judge),
    judge_packed: judge,
};

fn judge(run: &PackedRun<'_>, params: &Params, budget: &Budget<'_>) -> Verdict {
    let may_lag = is_set(params, "tail", "may-lag");
    judge_keys(run, budget, "messages", |operations| {
        let polls: Vec<Poll<'_>> = operations.iter().filter_map(poll).collect::<Result<_, _>>()?;
        let log = offsets(operations, &polls)?;
        polls.iter().try_for_each(|poll| skips_nothing(poll, &log))?;
        if !may_lag {
            reaches_the_end(run, &polls, &log)?;
        }
        Ok(log.len() as u64)
    })
}

/// An answered poll.
struct Poll<'h> {
    call: &'h Operation<'h>,
    from: i64,
    messages: Vec<(i64, &'h Value)>,
}

/// For each known offset, its message and an operation that showed it there.
type Log<'h> = BTreeMap<i64, (&'h Value, &'h Operation<'h>)>;

fn poll<'h>(call: &'h Operation<'h>) -> Option<Result<Poll<'h>, Verdict>> {
    let (from, seen) = argument(call, "poll").zip(answer(call))?;
    let pair = |pair: &'h Value| match items(pair)? {
        [Value::Int(offset), message] => Some((*offset, message)),
        _ => None,
    };
    Some(match (from, items(seen).and_then(|pairs| pairs.iter().map(pair).collect())) {
        (Value::Int(from), Some(messages)) => Ok(Poll { call, from: *from, messages }),
        _ => Err(undecided(format!("a poll saw {seen}, which is no list of [offset, message]"))),
    })
}

/// Puts together the log that all answers show.
fn offsets<'h>(operations: &'h [Operation<'h>], polls: &[Poll<'h>]) -> Result<Log<'h>, Verdict> {
    let key = operations[0].op.key();
    let (mut sends, mut latest, mut shown) = (FxHashMap::default(), FxHashMap::default(), Vec::new());
    for send in operations {
        let Some(message) = argument(send, "send") else { continue };
        if sends.insert(message, send).is_some() {
            return Err(undecided(format!("{message} was sent to {key} twice")));
        }
        let Some(&Value::Int(offset)) = answer(send) else { continue };
        if let Some((before, earlier)) = latest.insert(send.process, (offset, send))
            && offset < before
        {
            return Err(violated(
                format!("the offsets of one sender went back from {before} to {offset}"),
                &[earlier, send],
            ));
        }
        shown.push((offset, message, send));
    }
    let polled = polls
        .iter()
        .flat_map(|poll| poll.messages.iter().map(|&(offset, message)| (offset, message, poll.call)));
    let (mut log, mut places) = (Log::new(), FxHashMap::default());
    for (offset, message, call) in shown.into_iter().chain(polled) {
        let Some(send) = sends.get(message) else {
            return Err(violated(format!("{key} holds {message}, which nobody sent"), &[call]));
        };
        if send.failed() {
            return Err(violated(format!("{key} holds {message}, whose send had failed"), &[send, call]));
        }
        let (other, first) = *log.entry(offset).or_insert((message, call));
        if other != message {
            return Err(violated(
                format!("offset {offset} of {key} holds both {other} and {message}"),
                &[first, call],
            ));
        }
        let (place, first) = *places.entry(message).or_insert((offset, call));
        if place != offset {
            return Err(violated(
                format!("{message} is in {key} twice, at {place} and at {offset}"),
                &[first, call],
            ));
        }
    }
    Ok(log)
}

fn skips_nothing(poll: &Poll<'_>, log: &Log<'_>) -> Result<(), Verdict> {
    if !poll.messages.is_sorted_by(|one, next| one.0 < next.0) {
        return Err(violated("the offsets in one poll do not grow".to_owned(), &[poll.call]));
    }
    let returned = poll.messages.iter().filter(|(offset, _)| *offset >= poll.from);
    match log.range(poll.from..).zip(returned).find(|(known, returned)| *known.0 != returned.0) {
        Some(((offset, (message, shown)), _)) => {
            Err(violated(format!("a poll skipped {message} at offset {offset}"), &[shown, poll.call]))
        }
        None => Ok(()),
    }
}

/// A final poll without a new message says that the log ends there.
fn reaches_the_end(run: &PackedRun<'_>, polls: &[Poll<'_>], log: &Log<'_>) -> Result<(), Verdict> {
    let Some(key) = log.values().next().map(|(_, call)| call.op.key()) else { return Ok(()) };
    let is_end = |poll: &&Poll<'_>| {
        is_final(run, poll.call) && poll.messages.iter().all(|(offset, _)| *offset < poll.from)
    };
    let end = polls.iter().filter(is_end).max_by_key(|poll| poll.from);
    let end = end.ok_or_else(|| undecided(format!("{key} was not read to its end")))?;
    match log.range(end.from..).find(|(_, (_, shown))| precedes(shown, end.call)) {
        Some((offset, (message, shown))) => Err(violated(
            format!("{message} at offset {offset} is gone: {key} ends before it"),
            &[shown, end.call],
        )),
        None => Ok(()),
    }
}
