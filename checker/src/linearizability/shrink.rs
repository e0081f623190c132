//! Makes a violation small: the fewest calls that still contradict each other.
//!
//! Invariant: every step keeps the proof. A call may be left out only under this condition: if the history with the call is
//! linearizable, then so is the history without it. The model decides which calls meet the condition. See [`values`] and
//! [`registers`] for models whose values show which writes a call can have seen. See [`parts`] for other models. Read-only
//! calls may always be left out. A call that completed after some instant may be treated as unknown. When the budget ends, the
//! smallest set so far is the answer.
//!
//! The result is minimal: if one more call is left out in this way, the contradiction disappears. This is true of the original
//! calls. Details that were forgotten during shrinking are restored at the end, which may make other calls unnecessary.

pub(super) mod parts;
mod registers;
mod texts;
pub(super) mod values;

use rustc_hash::{FxHashMap, FxHashSet};

use super::kinds::{CallTies, Judge};
use super::search::SearchResult;
use super::sub_budget::with_sub_budget;
use super::{Call, Contradiction, KeyResult, OPEN};
use crate::history::{Op, Value};
use crate::verdict::Budget;
use texts::TextPieces;

/// A call that is kept, with its place among the calls of its key. Its return may have been forgotten.
#[derive(Clone, Copy, Debug)]
pub(super) struct KeptCall<'h> {
    pub(super) call: Call<'h>,
    pub(super) position: usize,
}

/// How often one attempt to leave something out may check the budget: a single hard one must not use up the time of all
/// others.
const BUDGET_CHECKS_PER_ATTEMPT: u64 = 128;

/// A contradiction is not shrunk if one of its reads shows more elements than this. Shrinking would have to
/// keep the writer of each element, so the few calls that the rule names are the better proof.
const ELEMENTS_MAX: usize = 500;

/// Shrinks calls that this judge found violated.
pub(super) fn shrink<'h>(calls: &[Call<'h>], judge: &dyn Judge, budget: &Budget<'_>) -> Vec<KeptCall<'h>> {
    let violated = |kept: &[KeptCall<'h>], budget: &Budget<'_>| is_violated(kept, judge, budget);
    let in_time = |kept: &[KeptCall<'h>]| {
        with_sub_budget(budget, BUDGET_CHECKS_PER_ATTEMPT, |budget| violated(kept, budget))
    };
    let kept = shortest_prefix(keep_all(calls), judge, &in_time, budget);
    shrink_from(kept, calls, judge, &violated, budget)
}

/// Whether the kept calls are a violation. The exact rule decides if it can, and otherwise the search.
fn is_violated(kept: &[KeptCall<'_>], judge: &dyn Judge, budget: &Budget<'_>) -> bool {
    let calls = calls_of(kept);
    match judge.rule(&calls, budget) {
        KeyResult::Violated(_) => true,
        KeyResult::Holds(order) if judge.model().replays(&calls, &order) => false,
        _ => judge.search(&calls, budget) == SearchResult::Violated,
    }
}

/// Shrinks `kept`, a subset of `calls` for which `violated` holds.
pub(super) fn shrink_from<'h>(
    kept: Vec<KeptCall<'h>>,
    calls: &[Call<'h>],
    judge: &dyn Judge,
    violated: &dyn Fn(&[KeptCall<'h>], &Budget<'_>) -> bool,
    budget: &Budget<'_>,
) -> Vec<KeptCall<'h>> {
    let violated = |kept: &[KeptCall<'h>]| {
        with_sub_budget(budget, BUDGET_CHECKS_PER_ATTEMPT, |budget| violated(kept, budget))
    };
    let core = reduce(kept, judge, &violated, &budget.expired);
    // A call that has returned allows less than one that is open, so this is a contradiction as well.
    let whole: Vec<KeptCall<'h>> =
        core.iter().map(|kept| KeptCall { call: calls[kept.position], ..*kept }).collect();
    match whole.iter().zip(&core).any(|(whole, kept)| whole.call != kept.call) {
        true => reduce(whole, judge, &violated, &budget.expired),
        false => core,
    }
}

/// Shrinks a contradiction that the exact rule of this judge found, and words it for what is left.
pub(super) fn sharpen<'h>(
    calls: &[Call<'h>],
    found: Contradiction,
    judge: &dyn Judge,
    budget: &Budget<'_>,
) -> Contradiction {
    if found.calls.iter().any(|&at| observed(&calls[at]).count() > ELEMENTS_MAX) {
        return found;
    }
    let violated = |kept: &[KeptCall<'h>]| {
        with_sub_budget(budget, BUDGET_CHECKS_PER_ATTEMPT, |budget| is_violated(kept, judge, budget))
    };
    let near: Vec<KeptCall<'h>> = match judge.ties() {
        CallTies::Values => closure(calls, &found.calls),
        CallTies::Registers => {
            chosen(calls, registers::makers(calls, found.calls.clone()).into_iter().collect())
        }
        CallTies::Parts => chosen(calls, found.calls.iter().copied().collect()),
    };
    let kept = match violated(&near) {
        true => near,
        false => keep_all(calls),
    };
    // Where the time is up the rule's own few calls are the better answer than what happens to be left by then.
    let core = reduce(kept, judge, &violated, &budget.expired);
    if (budget.expired)() {
        return found;
    }
    let why = match judge.rule(&calls_of(&core), budget) {
        KeyResult::Violated(Contradiction { why, .. }) => why,
        // The rule does not decide the remaining calls, but they are still a contradiction.
        _ => unordered(core.len()).into(),
    };
    Contradiction::new(core.iter().map(|k| k.position).collect(), why)
}

/// The explanation of a contradiction that no rule recognises.
pub(super) fn unordered(operations: usize) -> String {
    format!("no possible order of these {operations} operations explains what they saw")
}

pub(super) fn calls_of<'h>(kept: &[KeptCall<'h>]) -> Vec<Call<'h>> {
    kept.iter().map(|kept| kept.call).collect()
}

/// Removes the calls of this range that may be left out, and the calls that are tied to them.
pub(super) fn without<'h>(
    kept: &[KeptCall<'h>],
    judge: &dyn Judge,
    range: std::ops::Range<usize>,
) -> Vec<KeptCall<'h>> {
    match judge.ties() {
        CallTies::Values => values::without(kept, range),
        CallTies::Registers => registers::without(kept, range),
        CallTies::Parts => parts::without(kept, judge, range),
    }
}

fn keep_all<'h>(calls: &[Call<'h>]) -> Vec<KeptCall<'h>> {
    calls.iter().enumerate().map(|(position, &call)| KeptCall { call, position }).collect()
}

/// The chosen calls and their support: the calls that wrote their values, and the calls that saw the value of one that is known to
/// have happened only because of that, or to have changed this only because of that.
fn closure<'h>(calls: &[Call<'h>], named: &[usize]) -> Vec<KeptCall<'h>> {
    let text_pieces = TextPieces::new(calls.iter());
    let mut makers: FxHashMap<&Value, Vec<usize>> = FxHashMap::default();
    let mut observers: FxHashMap<&Value, usize> = FxHashMap::default();
    for (at, call) in calls.iter().enumerate() {
        let put = call.puts().into_iter().flat_map(texts::parts);
        put.for_each(|value| makers.entry(value).or_default().push(at));
        if call.ret != OPEN {
            text_pieces.seen_by(call, &mut |value| {
                observers.entry(value).or_insert(at);
            });
        }
    }
    let mut open: Vec<usize> = named.to_vec();
    let mut picked: FxHashSet<usize> = FxHashSet::default();
    while let Some(at) = open.pop() {
        if !picked.insert(at) {
            continue;
        }
        let call = &calls[at];
        text_pieces.seen_by(call, &mut |value| open.extend(makers.get(value).into_iter().flatten()));
        if call.ret == OPEN || matches!(call.op, Op::Append { .. }) {
            open.extend(call.puts().and_then(|value| observers.get(value)));
        }
    }
    chosen(calls, picked)
}

/// The calls at the positions `picked`, in their original order.
pub(super) fn chosen<'h>(calls: &[Call<'h>], picked: FxHashSet<usize>) -> Vec<KeptCall<'h>> {
    let mut picked: Vec<usize> = picked.into_iter().collect();
    picked.sort_unstable();
    picked.into_iter().map(|position| KeptCall { call: calls[position], position }).collect()
}

/// Leaves out as much as it can: halves first, single calls at last, until no single one can go.
fn reduce<'h>(
    mut kept: Vec<KeptCall<'h>>,
    judge: &dyn Judge,
    violated: &dyn Fn(&[KeptCall<'h>]) -> bool,
    expired: &dyn Fn() -> bool,
) -> Vec<KeptCall<'h>> {
    let mut chunk = (kept.len() / 2).max(1);
    loop {
        let before = kept.len();
        kept = without_chunks(kept, chunk, judge, violated, expired);
        if expired() || (chunk == 1 && kept.len() == before) {
            return kept;
        }
        chunk = (chunk / 2).max(1);
    }
}

/// Forgets everything from the first instant on at which the violation is complete.
fn shortest_prefix<'h>(
    all: Vec<KeptCall<'h>>,
    judge: &dyn Judge,
    violated: &dyn Fn(&[KeptCall<'h>]) -> bool,
    budget: &Budget<'_>,
) -> Vec<KeptCall<'h>> {
    let mut returns: Vec<u32> = all.iter().map(|k| k.call.ret).filter(|&ret| ret != OPEN).collect();
    returns.sort_unstable();
    let mut low = 0;
    let mut high = returns.len().saturating_sub(1);
    while low < high && !(budget.expired)() {
        let middle = (low + high) / 2;
        match violated(&cut_off(&all, judge, returns[middle])) {
            true => high = middle,
            false => low = middle + 1,
        }
    }
    match returns.get(high) {
        // Only the last, whole prefix needs no proof of its own.
        Some(&ret) if high + 1 < returns.len() => cut_off(&all, judge, ret),
        _ => all,
    }
}

/// The calls as they are known at this instant. Calls that begin later do not exist. Calls that return later are open.
pub(super) fn prefix<'h>(calls: &[Call<'h>], judge: &dyn Judge, until: u32) -> Vec<KeptCall<'h>> {
    cut_off(&keep_all(calls), judge, until)
}

fn cut_off<'h>(all: &[KeptCall<'h>], judge: &dyn Judge, until: u32) -> Vec<KeptCall<'h>> {
    all.iter()
        .filter(|k| k.call.call <= until)
        .filter(|k| k.call.ret <= until || !judge.model().is_read_only(&k.call))
        .map(|k| match k.call.ret <= until {
            true => *k,
            false => KeptCall { call: Call { ret: OPEN, reply: None, ..k.call }, position: k.position },
        })
        .collect()
}

/// Leaves out chunk after chunk, where the rest still is a violation.
fn without_chunks<'h>(
    mut kept: Vec<KeptCall<'h>>,
    chunk: usize,
    judge: &dyn Judge,
    violated: &dyn Fn(&[KeptCall<'h>]) -> bool,
    expired: &dyn Fn() -> bool,
) -> Vec<KeptCall<'h>> {
    let mut end = kept.len();
    while end > 0 && !expired() {
        let start = end.saturating_sub(chunk);
        let rest = without(&kept, judge, start..end);
        if rest.len() < kept.len() && violated(&rest) {
            kept = rest;
        }
        end = start.min(kept.len());
    }
    kept
}

/// The value that a call saw, and the elements of it.
pub(super) fn observed<'h>(call: &Call<'h>) -> impl Iterator<Item = &'h Value> {
    let seen = call.observes();
    let items = match seen {
        Some(Value::List(items)) => items.as_slice(),
        _ => &[],
    };
    seen.into_iter().chain(items)
}
