//! What guests add to a verdict: the exit code of their command, and the limits of a history that they took part in.
//!
//! Invariant: a run without guests is not touched. A session in which nothing was checked is no pass.

use std::collections::HashSet;

use checker::history::{Key, Op, Recording, Reply, Value, visible};
use checker::properties::names::LOST_COMMITS;
use checker::properties::{self, Harm};
use checker::verdict::{Actor, Cause, Coverage, Evidence, Verdict, counted};
use rundir::guests::{CommandRecord, GuestRecord};
use suite::Suite;

use super::evidence::RecordedRun;
use super::judged::Check;
use super::{COMMAND, expected, undecided, violated};

fn of(recorded: &RecordedRun) -> Option<&GuestRecord> {
    recorded.record.as_ref()?.guests.as_ref()
}

/// Adds the check of the command, and takes back what the checks cannot know. Returns the remarks on that.
pub(super) fn amend(suite: &Suite, recorded: &RecordedRun, checks: &mut Vec<Check>) -> Vec<String> {
    let Some(guests) = of(recorded) else { return Vec::new() };
    let mut remarks = Vec::new();
    if guests.failed_steps > 0 {
        remarks.push(format!("{} of the session did not come about", counted(guests.failed_steps, "steps")));
    }
    if guests.own_calls > 0 && checks.iter().any(|check| check.harm() == Harm::WrongValue) {
        // The client of the store file may spell keys and values otherwise, so it does not read those of a guest.
        let is_unread = |check: &mut Check| {
            check.name == LOST_COMMITS
                && matches!(check.verdict, Verdict::Inconclusive(Cause::Evidence { .. }))
        };
        if checks.extract_if(.., is_unread).count() > 0 {
            remarks.push("only your own reads can show that a write of your program was lost".to_owned());
        }
    }
    if guests.programs > 0 {
        remarks.extend(doubt(guests, &recorded.history, checks));
    }
    if let Some(command) = &guests.command {
        let verdict = verdict(command);
        checks.push(Check::new(COMMAND, expected(COMMAND, suite), verdict));
        if let Some((ended, _)) = command.ended
            && let Some(first_fault) = recorded.faults.spans.first()
            && ended < first_fault.start
        {
            remarks.push("the command exited before the first fault".to_owned());
        }
        if guests.own_calls == 0 {
            remarks.push("the command recorded no call, so only its exit code was checked".to_owned());
        }
    }
    remarks
}

/// A program may write without recording it. If a read shows that, the history is incomplete and proves nothing.
fn doubt(guests: &GuestRecord, history: &Recording, checks: &mut [Check]) -> Option<String> {
    let is_of_history =
        |check: &Check| properties::find(&check.name).is_some_and(|kind| !kind.needs.is_trace());
    let doubtful: Vec<&mut Check> =
        checks.iter_mut().filter(|check| check.is_violated() && is_of_history(check)).collect();
    if doubtful.is_empty() {
        return None;
    }
    let unwritten = if guests.is_live { unwritten(history) } else { None };
    let Some((key, value)) = unwritten else {
        return Some(
            "a program ran in the clients' network. This verdict holds only if it recorded each write to these keys, and sent \
             none twice"
                .to_owned(),
        );
    };
    let why =
        format!("a read of {key} saw {value}, which no recorded call wrote. A program may have written it");
    for check in doubtful {
        check.verdict = undecided(why.clone());
    }
    None
}

/// The first value that was read, and that no call of the history has tried to write.
fn unwritten(history: &Recording) -> Option<(&Key, &Value)> {
    let written: HashSet<(&Key, &Value)> = history
        .operations()
        .filter_map(|call| match call.op {
            Op::Write { key, value } | Op::Append { key, value } | Op::Add { key, value } => {
                Some((key, value))
            }
            Op::Cas { key, new, .. } => Some((key, new)),
            _ => None,
        })
        .collect();
    history.operations().find_map(|call| {
        let seen: &[Value] = match call.reply()? {
            Reply::Value(Value::List(items)) if call.op.is_read() => items,
            Reply::Value(Value::Set(items)) if call.op.is_read() => items,
            Reply::Value(value) if call.op.is_read() => std::slice::from_ref(value),
            Reply::Mismatch(Some(value)) => std::slice::from_ref(value),
            _ => return None,
        };
        let mut seen = seen.iter().map(|value| (call.op.key(), value));
        seen.find(|pair| *pair.1 != Value::Nil && !written.contains(pair))
    })
}

fn verdict(CommandRecord { text, ended }: &CommandRecord) -> Verdict {
    let text = visible(text);
    match *ended {
        None => undecided(format!("`{text}` did not come to its end")),
        Some((_, 0)) => Verdict::Holds(Coverage::new(1, "exit code")),
        Some((at, code)) => {
            let what = format!("exited with code {code}");
            let summary = format!("`{text}` {what}");
            violated(summary, vec![Evidence::event(at, Actor::other("your command"), what)])
        }
    }
}

/// Why a session says too little for a pass, if it does.
pub(super) fn vacuity(suite: &Suite, recorded: &RecordedRun) -> Option<String> {
    let guests = of(recorded).filter(|guests| guests.is_live && guests.command.is_none())?;
    if suite.checks.is_empty() {
        return Some("no check fits the steps of a session on this store".to_owned());
    }
    (guests.step_calls + guests.own_calls_ok == 0)
        .then(|| "no call of the session was acknowledged, such as `put x 1`".to_owned())
}
