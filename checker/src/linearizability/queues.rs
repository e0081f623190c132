//! Queues, in O(n log n). First-in-first-out with values that are enqueued once each; without an order also with values that
//! repeat, as long as no dequeue found nothing. What it says is exact. With unknown dequeues there are rare histories about
//! which it says nothing, because it matters which element each of them took.
//!
//! First in, first out: besides a value from nowhere, one that is taken twice, and one that is taken before it is put,
//! only two things can be wrong (Henzinger, Sezgin & Vafeiadis, *Aspect-oriented linearizability proofs*, 2013). *Order*:
//! `a` was put before `b`, and `b` was taken before `a`, or `a` never was. *Emptiness*: a dequeue found nothing, though at
//! every instant of it some element had been put for certain and had not been taken yet. An unknown dequeue may have taken
//! an element that nobody saw leave; each such element needs one that began in time, and what was put for certain first
//! gets the earliest. The order of the elements follows from both sides, and puts and takes are merged along it.
//!
//! Without an order, elements do not bother each other: everything is put as early and taken as late as it can be.

mod elements;
mod merge;

use super::{Call, Contradiction, KeyResult};
use crate::history::Value;
use crate::model::Passing;
use elements::{Discipline, ElementSide, Elements, QueueElement};

/// Judges a queue that is first in, first out.
pub(super) fn fifo(calls: &[Call<'_>]) -> KeyResult {
    let mut elements = match Elements::collect(calls) {
        Ok(elements) => elements,
        Err(result) => return result,
    };
    if let Some(found) = elements.overtaken().or_else(|| elements.assign(Discipline::FirstInFirstOut)) {
        return KeyResult::Violated(found);
    }
    if let Some(found) = elements.never_empty() {
        return KeyResult::Violated(found);
    }
    let known = elements.settled();
    match merge::order(&known).and_then(|order| merge::merge(&known, &order)) {
        Some(order) => KeyResult::Holds(order),
        None => KeyResult::NotCovered,
    }
}

/// Judges a queue without an order.
pub(super) fn unordered(calls: &[Call<'_>]) -> KeyResult {
    let Some(passing) = calls.iter().map(|call| Passing::of(call.op, call.reply)).collect::<Option<Vec<_>>>()
    else {
        return KeyResult::NotCovered;
    };
    if let Some(found) = too_many_taken(calls, &passing) {
        return KeyResult::Violated(found);
    }
    if !passing.contains(&Passing::Empty) {
        return KeyResult::Holds(extremes(calls, &passing));
    }
    let mut elements = match Elements::collect(calls) {
        Ok(elements) => elements,
        Err(result) => return result,
    };
    if let Some(found) = elements.assign(Discipline::AnyOrder).or_else(|| elements.never_empty()) {
        return KeyResult::Violated(found);
    }
    elements.around_the_empty().map_or(KeyResult::NotCovered, KeyResult::Holds)
}

/// Finds a value that was dequeued more often than it was enqueued, even if every enqueue takes effect at its
/// invocation and every dequeue at its return.
fn too_many_taken(calls: &[Call<'_>], passing: &[Passing<'_>]) -> Option<Contradiction> {
    let mut of: std::collections::BTreeMap<&Value, Vec<(u32, bool, usize)>> = Default::default();
    for (at, &pass) in passing.iter().enumerate() {
        match pass {
            Passing::Enqueue(value) => of.entry(value).or_default().push((calls[at].call, false, at)),
            Passing::Dequeue(value) => of.entry(value).or_default().push((calls[at].ret, true, at)),
            Passing::Empty | Passing::Unseen => {}
        }
    }
    for (value, mut moves) in of {
        moves.sort_unstable();
        let mut held = 0usize;
        for (position, &(_, takes, at)) in moves.iter().enumerate() {
            match (takes, held) {
                (false, _) => held += 1,
                (true, 1..) => held -= 1,
                (true, 0) => {
                    let picked: Vec<usize> = moves[..=position].iter().map(|step| step.2).collect();
                    let why = match (picked.len(), moves.iter().any(|step| !step.1)) {
                        (_, false) => {
                            format!("{} took an element that no operation had put there", calls[at])
                        }
                        (1, true) => {
                            let put = moves.iter().find(|step| !step.1).map_or(at, |step| step.2);
                            format!("{} ended before {} began", calls[at], calls[put])
                        }
                        (count, true) => format!(
                            "{value} was taken {} times, but by then it had been put there at most {} times",
                            count - moves[..=position].iter().filter(|step| !step.1).count(),
                            moves[..=position].iter().filter(|step| !step.1).count(),
                        ),
                    };
                    return Some(Contradiction::new(picked, why));
                }
            }
        }
    }
    None
}

fn extremes(calls: &[Call<'_>], passing: &[Passing<'_>]) -> Vec<usize> {
    let mut moves: Vec<(u32, bool, usize)> = Vec::new();
    for (at, pass) in passing.iter().enumerate() {
        match pass {
            Passing::Enqueue(_) => moves.push((calls[at].call, false, at)),
            Passing::Dequeue(_) => moves.push((calls[at].ret, true, at)),
            Passing::Empty | Passing::Unseen => {}
        }
    }
    moves.sort_unstable();
    moves.into_iter().map(|step| step.2).collect()
}
