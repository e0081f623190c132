//! Decides registers that are read and written together: the stages, from the cheap to the costly.
//!
//! 1. What each register says for itself ([`projections`]): violated.
//! 2. A search until it has made some wrong choices. Where values are written once it makes hardly any.
//! 3. What must come before what ([`precedence`]): violated.
//! 4. The whole search.

#[cfg(test)]
mod tests;

use super::facts::{Facts, ShortestCalls};
use super::kinds::Kind;
use super::search::{self, SearchResult};
use super::{Call, Contradiction, KeyResult, precedence, projections, shrink};
use crate::history::formats::Specification;
use crate::model::MultiRegister;
use crate::verdict::{Budget, Cause};

/// The first search may make this many wrong choices, plus one for each call.
const WRONG: u64 = 1024;
/// Up to this many transactions, the rule looks for a cycle itself, so that it can explain a small proof.
const SMALL: usize = 64;

/// Judges transactions on registers by the exact rule.
pub(super) fn judge(calls: &[Call<'_>], budget: &Budget<'_>) -> KeyResult {
    match projections::judge(calls, budget) {
        KeyResult::NotCovered if calls.len() <= SMALL => {
            circle(calls, budget).map_or(KeyResult::NotCovered, KeyResult::Violated)
        }
        result => result,
    }
}

/// Decides what the rule does not cover.
pub(super) fn decide(calls: &[Call<'_>], budget: &Budget<'_>) -> SearchResult {
    let wrong = WRONG + calls.len() as u64;
    let first = search::search_limited(calls, &MultiRegister, wrong, budget);
    if !matches!(first, SearchResult::Undecided(Cause::Time { .. } | Cause::Memory { .. })) {
        return first;
    }
    match circle(calls, budget) {
        Some(_) => SearchResult::Violated,
        None => search::search(calls, &MultiRegister, budget),
    }
}

/// The few transactions of a violation that contradict each other, where that is a cycle.
pub(super) fn explain(calls: &[Call<'_>], budget: &Budget<'_>) -> Option<Contradiction> {
    circle(calls, budget).map(|found| shrink::sharpen(calls, found, &Kind::MultiRegister, budget))
}

fn circle(calls: &[Call<'_>], budget: &Budget<'_>) -> Option<Contradiction> {
    let facts = Facts::of(calls, Some(Specification::MultiRegister))?;
    let tight = facts.tightened(calls).unwrap_or_else(|| ShortestCalls::loose(calls));
    let found = precedence::find(&tight.calls, &facts, budget.expired)?;
    let why = match found.pair {
        Some((a, b)) => format!("{} must have come before {}, and after it", calls[a], calls[b]),
        None => shrink::unordered(found.members.len()),
    };
    Some(Contradiction::new(tight.reasons(found.members), why))
}
