//! `mutual-exclusion`: an earlier holder of a lock changes nothing after a later holder has begun to work.
//!
//! ```yaml
//! checks: [mutual-exclusion]
//! ```
//!
//! Every acknowledged `acquire` answers a fencing token, an integer larger than those of all holders before. From
//! then on, until it invokes a `release` or is refused the lock, a process does what it does as the holder. Two
//! things break the exclusion: a token that does not grow, and an acknowledged update of a key that was invoked
//! after an operation of a holder with a larger token on the same key had returned. The latter is what a holder
//! does that stood still while its lock ended, if nobody looks at its token. An update before the later holder's
//! first operation on that key harms nobody and is not one. An acquire of unknown outcome makes no holder, and what
//! it may have taken is not guessed. The reader of a violation sees both acquires, the operation of the later
//! holder, and the update.
//! Reference: Kleppmann, *How to do distributed locking*, 2016; the lock tests of Jepsen's analysis of etcd 3.4.3.

use rustc_hash::FxHashMap;

use super::sessions::SessionIndex;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Key, Operation, ProcessId, Reply, Value};
use crate::linearizability::describe;
use crate::model::{Turn, owner, token};
use crate::params::Params;
use crate::sort;
use crate::verdict::{Budget, Cause, Coverage, Summary, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::MUTUAL_EXCLUSION,
    summary: "The tokens of a lock grow. No update of an earlier holder takes effect after an operation of a later holder.",
    example: "checks: [mutual-exclusion]",
    settings: &[],
    needs: PropertyInput::History,
    shows: Harm::WrongAnswer,
    applies: Applies::Usually,
    judge,
};

/// A lock that was given to somebody.
#[derive(Clone, Copy)]
struct Grant {
    token: i64,
    /// The position of the acquire.
    at: usize,
}

/// A call that a client made while it held a lock.
#[derive(Clone, Copy)]
struct HolderCall {
    grant: Grant,
    /// The position of the operation.
    at: usize,
}

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let sessions = match SessionIndex::new(run.history, budget) {
        Ok(sessions) => sessions,
        Err(cause) => return Verdict::Inconclusive(cause),
    };
    let without_token = sessions.operations().find(|(_, operation)| acquired(operation) == Some(None));
    if let Some((_, without_token)) = without_token {
        let shown = describe(without_token.op, without_token.reply());
        let reason = format!("{shown} was answered without a token, so the order of the holders is unknown");
        return Verdict::Inconclusive(Cause::Evidence { reason });
    }
    if let Some(violated) = tokens(&sessions) {
        return violated;
    }
    let calls = calls(&sessions);
    for calls in calls.values() {
        if let Some(violated) = late(&sessions, calls) {
            return violated;
        }
    }
    let updates =
        |calls: &Vec<HolderCall>| calls.iter().filter(|call| updates(&sessions.operation(call.at))).count();
    let examined = calls.values().map(updates).sum::<usize>() as u64;
    Verdict::Holds(Coverage::new(examined, "updates by holders of locks"))
}

/// The token of an acknowledged acquire, the inner `None` if it returned none; `None` if it is no such operation.
fn acquired(operation: &Operation<'_>) -> Option<Option<i64>> {
    if Turn::of(operation.op) != Some(Turn::Acquire) {
        return None;
    }
    operation.acknowledged()?;
    Some(token(operation.reply()))
}

/// Whether an acknowledged operation changed something.
fn updates(operation: &Operation<'_>) -> bool {
    !operation.op.is_read() && !matches!(operation.reply(), Some(Reply::Mismatch(_)))
}

/// A token that is not larger than those before.
fn tokens(sessions: &SessionIndex<'_>) -> Option<Verdict> {
    let mut locks: FxHashMap<&Key, Vec<Grant>> = FxHashMap::default();
    for (at, operation) in sessions.operations() {
        if let Some(token) = acquired(&operation).flatten() {
            locks.entry(operation.op.key()).or_default().push(Grant { token, at });
        }
    }
    locks.values().find_map(|grants| {
        let mut owners: FxHashMap<i64, Grant> = FxHashMap::default();
        for grant in grants {
            let first = *owners.entry(grant.token).or_insert(*grant);
            if !same_owner(&sessions.operation(first.at), &sessions.operation(grant.at)) {
                return Some(not_grown(sessions, first, *grant));
            }
        }
        let returned: Vec<HolderCall> =
            grants.iter().map(|grant| HolderCall { grant: *grant, at: grant.at }).collect();
        let mut before = Before::new(sessions, &returned);
        grants.iter().find_map(|grant| {
            let largest = before.largest(grant.at)?;
            (largest.grant.token > grant.token).then(|| not_grown(sessions, largest.grant, *grant))
        })
    })
}

/// Whether two acquires are by the same owner, which may get its token again. After an unknown outcome an owner goes on
/// as another process, and under the same name if the lock knows names.
fn same_owner(a: &Operation<'_>, b: &Operation<'_>) -> bool {
    a.process == b.process
        || (owner(a.op) == owner(b.op) && owner(a.op).is_some_and(|name| *name != Value::Nil))
}

fn not_grown(sessions: &SessionIndex<'_>, before: Grant, grant: Grant) -> Verdict {
    let first = sessions.operation(before.at);
    let second = sessions.operation(grant.at);
    let summary = Summary::default()
        .and_process(first.process)
        .and(format!(" got {} and ", describe(first.op, first.reply())))
        .and_process(second.process)
        .and(format!(" got {}, and the token has not grown", describe(second.op, second.reply())));
    sessions.violated(summary, &[before.at, grant.at])
}

/// The calls of lock holders, by lock and key, in the order of the invocations.
fn calls<'h>(sessions: &SessionIndex<'h>) -> FxHashMap<(&'h Key, &'h Key), Vec<HolderCall>> {
    let mut held: FxHashMap<ProcessId, Vec<(&'h Key, Grant)>> = FxHashMap::default();
    let mut calls: FxHashMap<(&'h Key, &'h Key), Vec<HolderCall>> = FxHashMap::default();
    for (at, operation) in sessions.operations() {
        let held = held.entry(operation.process).or_default();
        let key = operation.op.key();
        if Turn::of(operation.op).is_some() {
            // A client that gives a lock back, or hears that another one has it, does not rely on it any more.
            held.retain(|(lock, _)| *lock != key);
            held.extend(acquired(&operation).flatten().map(|token| (key, Grant { token, at })));
        } else if operation.acknowledged().is_some() {
            for (lock, grant) in held.iter().filter(|(lock, _)| *lock != key) {
                calls.entry((lock, key)).or_default().push(HolderCall { grant: *grant, at });
            }
        }
    }
    calls
}

/// An update that came after the call of a later holder.
fn late(sessions: &SessionIndex<'_>, calls: &[HolderCall]) -> Option<Verdict> {
    let mut before = Before::new(sessions, calls);
    for call in calls {
        let Some(later) = before.largest(call.at).filter(|later| later.grant.token > call.grant.token) else {
            continue;
        };
        let update = sessions.operation(call.at);
        let seen = sessions.operation(later.at);
        if !updates(&update) {
            continue;
        }
        let summary = Summary::default()
            .and_process(update.process)
            .and(format!(
                " did {} under token {} of {} after ",
                describe(update.op, update.reply()),
                call.grant.token,
                sessions.operation(call.grant.at).op.key(),
            ))
            .and_process(seen.process)
            .and(format!(" had done {} under token {}", describe(seen.op, seen.reply()), later.grant.token));
        return Some(sessions.violated(summary, &[call.grant.at, later.grant.at, later.at, call.at]));
    }
    None
}

/// The call with the largest token of those that had returned before some operation was invoked. Asked in the order
/// of the invocations.
struct Before<'s, 'h> {
    sessions: &'s SessionIndex<'h>,
    /// The calls that are not counted in `largest` yet, each with its return, latest first.
    left: Vec<(usize, HolderCall)>,
    largest: Option<HolderCall>,
}

impl<'s, 'h> Before<'s, 'h> {
    fn new(sessions: &'s SessionIndex<'h>, calls: &[HolderCall]) -> Self {
        let returned = |call: &HolderCall| Some((sessions.operation(call.at).acknowledged()?.index, *call));
        let mut left: Vec<(usize, HolderCall)> = calls.iter().filter_map(returned).collect();
        sort::by_number(&mut left, |(returned, _)| std::cmp::Reverse(*returned));
        Self { sessions, left, largest: None }
    }

    fn largest(&mut self, operation: usize) -> Option<HolderCall> {
        let invoked = self.sessions.operation(operation).invoked.index;
        while let Some((_, call)) = self.left.pop_if(|(returned, _)| *returned < invoked) {
            if self.largest.is_none_or(|largest| largest.grant.token < call.grant.token) {
                self.largest = Some(call);
            }
        }
        self.largest
    }
}
