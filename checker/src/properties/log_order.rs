//! `log-order`: each message of a log has one offset, polls skip no message, and none is lost.
//!
//! `send` answers an offset. `poll` takes an offset and answers pairs `[offset, message]` from there on. Offsets may have gaps, and
//! a poll may end early. Messages must be unique. A committed offset may lag, but it never passes a message that nobody has
//! committed. Reference: the workload `kafka` of Maelstrom.

mod calls;
mod tail;

use std::borrow::Cow;
use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use super::by_key::{answer, is_set, precedes, undecided, violated};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Operation, Outcome, Value, visible};
use crate::params::{Params, Setting, SettingType};
use crate::verdict::{Budget, Cause, Coverage, Summary, Verdict};
use calls::{LogCalls, Poll};
use tail::Tail;

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::LOG_ORDER,
    summary: "Each message of a log has one offset, polls skip no message, and none is lost.",
    example: "checks: [log-order]",
    settings: &[
        Setting {
            name: "tail",
            kind: SettingType::Word(&Tail::WORDS),
            default: Some("complete"),
            doc: "Where the final polls must reach the last acknowledged message. With `may-lag` they need not.",
        },
        Setting {
            name: "start",
            kind: SettingType::Word(&["exact", "may-be-early"]),
            default: Some("exact"),
            doc: "Whether a poll may also return messages from before the offset that it asked for.",
        },
    ],
    needs: PropertyInput::HistoryAndFinalReads,
    shows: Harm::WrongAnswer,
    applies: Applies::WithItsWorkload,
    judge,
};

/// What a history shows about the start of each send.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SendStart {
    Recorded,
    /// The send may have begun before its recorded call, as a step of a longer operation.
    MayBeEarlier,
}

fn judge(run: &Run<'_>, params: &Params, budget: &Budget<'_>) -> Verdict {
    judge_logs(run, params, SendStart::Recorded, budget)
}

pub(super) fn judge_logs(run: &Run<'_>, params: &Params, starts: SendStart, budget: &Budget<'_>) -> Verdict {
    let logs = match calls::by_log(run.history) {
        Ok(logs) => logs,
        Err(verdict) => return verdict,
    };
    let mut examined = 0;
    let mut open = None;
    for (name, calls) in &logs {
        if (budget.expired)() {
            return Verdict::Inconclusive(Cause::Time { reached: format!("key {}", visible(name)) });
        }
        match of_log(run, params, starts, name, calls) {
            Ok(count) => examined += count,
            Err(verdict @ Verdict::Violated(_)) => return verdict,
            Err(verdict) => open = open.or(Some(verdict)),
        }
    }
    open.or_else(|| never_answered(run)).unwrap_or_else(|| match examined {
        0 => undecided("there were no messages".to_owned()),
        _ => Verdict::Holds(Coverage::new(examined, "messages")),
    })
}

/// Judges one log, and returns the number of its messages.
fn of_log(
    run: &Run<'_>,
    params: &Params,
    starts: SendStart,
    name: &str,
    calls: &LogCalls<'_>,
) -> Result<u64, Verdict> {
    let log = Log::new(name, calls, starts)?;
    for poll in &calls.polls {
        log.skips_nothing(poll)?;
        // A stored plan without this setting allowed an early start.
        if is_set(params, "start", "exact") {
            log.starts_in_time(poll)?;
        }
    }
    calls.listed.iter().try_for_each(|(listed, list)| log.was_committed(listed, list, &calls.commits))?;
    Tail::of(params).judge(run, calls, &log)?;
    Ok(log.messages.len() as u64)
}

/// A store that answers no call of a function has not shown that the function works.
fn never_answered(run: &Run<'_>) -> Option<Verdict> {
    ["poll-keys", "commit-offsets", "list-offsets"].into_iter().find_map(|function| {
        let calls = || run.history.operations().filter(|call| call.op.name() == function);
        if calls().any(|call| call.reply().is_some()) {
            return None;
        }
        let first = calls().next()?;
        let why = match first.outcome {
            Some(Outcome::Failed(why) | Outcome::Unknown(why)) => why,
            _ => "no answer",
        };
        Some(undecided(format!("no `{function}` succeeded: {}", visible(why))))
    })
}

/// The log that all answers show together.
struct Log<'h> {
    /// The name of the log, as messages show it.
    name: Cow<'h, str>,
    messages: BTreeMap<i64, Shown<'h>>,
}

/// A message, and the first call that showed it at its offset.
struct Shown<'h> {
    message: &'h Value,
    call: Operation<'h>,
}

impl<'h> Log<'h> {
    fn new(name: &'h str, calls: &LogCalls<'h>, starts: SendStart) -> Result<Self, Verdict> {
        let key = visible(name);
        let sends: FxHashMap<&Value, &Operation<'_>> =
            calls.sends.iter().map(|(message, send)| (*message, send)).collect();
        if sends.len() < calls.sends.len() {
            return Err(undecided(format!("a message was sent to {key} twice")));
        }
        let polled = calls
            .polls
            .iter()
            .flat_map(|poll| poll.messages.iter().map(|&(offset, message)| (offset, message, &poll.call)));
        let mut messages = BTreeMap::new();
        let mut places = FxHashMap::default();
        for (offset, message, call) in acknowledged(calls)?.into_iter().chain(polled) {
            let Some(send) = sends.get(message) else {
                return Err(violated(format!("{key} holds {message}, which nobody sent there"), &[call]));
            };
            if send.failed() {
                return Err(violated(format!("{key} holds {message}, whose send had failed"), &[send, call]));
            }
            if starts == SendStart::Recorded && precedes(call, send) {
                return Err(violated(format!("{key} holds {message} before its send began"), &[call, send]));
            }
            let first = messages.entry(offset).or_insert(Shown { message, call: *call });
            if first.message != message {
                let summary = format!("offset {offset} of {key} holds both {} and {message}", first.message);
                return Err(violated(summary, &[&first.call, call]));
            }
            let (place, first) = *places.entry(message).or_insert((offset, call));
            if place != offset {
                let summary = format!("{message} is in {key} twice, at {place} and at {offset}");
                return Err(violated(summary, &[first, call]));
            }
        }
        Ok(Self { name: key, messages })
    }

    fn skips_nothing(&self, poll: &Poll<'_>) -> Result<(), Verdict> {
        if !poll.messages.is_sorted_by(|one, next| one.0 < next.0) {
            return Err(violated(
                format!("the offsets in one poll of {} do not grow", self.name),
                &[&poll.call],
            ));
        }
        let returned = poll.messages.iter().filter(|(offset, _)| *offset >= poll.from);
        match self.messages.range(poll.from..).zip(returned).find(|(known, returned)| *known.0 != returned.0)
        {
            Some(((offset, Shown { message, call }), _)) => Err(violated(
                format!("a poll of {} skipped {message} at offset {offset}", self.name),
                &[call, &poll.call],
            )),
            None => Ok(()),
        }
    }

    fn starts_in_time(&self, poll: &Poll<'_>) -> Result<(), Verdict> {
        let Some((offset, _)) = poll.messages.first().filter(|(offset, _)| *offset < poll.from) else {
            return Ok(());
        };
        let summary = format!(
            "a poll of {} from offset {} went back to offset {offset}, so a consumer gets messages twice",
            self.name, poll.from
        );
        Err(violated(summary, &[&poll.call]))
    }

    /// A new consumer begins at the listed offset, so all messages before it must have been committed.
    fn was_committed(
        &self,
        listed: &i64,
        list: &Operation<'_>,
        commits: &[(i64, Operation<'_>)],
    ) -> Result<(), Verdict> {
        let Some((offset, Shown { message, call })) = self.messages.range(..listed).next_back() else {
            return Ok(());
        };
        let in_time = commits
            .iter()
            .take_while(|(_, commit)| list.completed.is_none_or(|end| commit.invoked.index < end.index));
        if in_time.map(|(committed, _)| committed).any(|committed| committed >= offset) {
            return Ok(());
        }
        let summary = Summary::from(format!(
            "{listed} is listed as the committed offset of {}, but no client had committed {message} at offset {offset}",
            self.name
        )).then("A new consumer would skip it");
        Err(violated(summary, &[call, list]))
    }
}

/// The offset, the message and the call of each acknowledged send.
fn acknowledged<'c, 'h>(
    calls: &'c LogCalls<'h>,
) -> Result<Vec<(i64, &'h Value, &'c Operation<'h>)>, Verdict> {
    let mut latest = FxHashMap::default();
    let mut all = Vec::new();
    for (message, send) in &calls.sends {
        let Some(&Value::Int(offset)) = answer(send) else { continue };
        if let Some((before, earlier)) = latest.insert(send.process, (offset, send))
            && offset < before
        {
            let summary = format!("the offsets of one sender went back from {before} to {offset}");
            return Err(violated(summary, &[earlier, send]));
        }
        all.push((offset, *message, send));
    }
    Ok(all)
}
