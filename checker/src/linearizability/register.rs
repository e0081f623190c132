//! Decides registers whose values repeat: the stages, from the cheap to the costly.
//!
//! 1. A value that was seen and that nobody can have put there ([`sources`]): violated.
//! 2. Wing & Gong's search ([`search`]) until it has made some wrong choices: an easy history is decided by it, faster than by
//!    anything else, and a hard one has lost little.
//! 3. The frontier ([`frontier`]), which is itself a beam that proves "holds", stretches that prove "violated", and an exact
//!    sweep for what is left.
//! 4. The whole of that search, where more calls are open at once than the frontier has slots for, or where it
//!    needs more memory than there is.
//!
//! Invariant: "violated" of the frontier is asked again of the plain search, which prunes by almost no rule, on the calls
//! that are said to contradict each other. Where the two disagree nothing is decided.

#[cfg(test)]
mod tests;

use super::frontier::{self, Decided, InitialValue};
use super::kinds::{Judge, Kind};
use super::search::{self, SearchResult};
use super::shrink::{self, KeptCall};
use super::sub_budget::with_sub_budget;
use super::{Call, Contradiction, KeyResult, sources};
use crate::history::{Op, Reply, Value};
use crate::model::Register;
use crate::verdict::{Budget, Cause, Summary};

/// The first search may make this many wrong choices, plus one for every two calls.
const WRONG: u64 = 64;
/// How often the plain search may poll the budget when it confirms a violation of the frontier.
const SECOND_OPINION: u64 = 32;
/// The most initial values that the plain search tries when it confirms a violation.
const SECOND_STARTS: usize = 8;

/// Decides the calls of one register.
pub(super) fn decide(calls: &[Call<'_>], budget: &Budget<'_>) -> SearchResult {
    if sources::find(calls).is_some() {
        return SearchResult::Violated;
    }
    let wrong = WRONG + calls.len() as u64 / 2;
    let first = search::search_limited(calls, &Register, wrong, budget);
    if !matches!(first, SearchResult::Undecided(Cause::Time { .. } | Cause::Memory { .. })) {
        return first;
    }
    match frontier::decide(calls, budget) {
        Some(Decided::Holds(order)) => SearchResult::Holds(order),
        Some(Decided::Violated(kept, start)) if refuted(&kept, start, budget) => {
            let reason = "two stages of the checker disagree; please report this history".to_owned();
            SearchResult::Undecided(Cause::Evidence { reason })
        }
        Some(Decided::Violated(..)) => SearchResult::Violated,
        None | Some(Decided::Undecided(Cause::Memory { .. })) => search::search(calls, &Register, budget),
        Some(Decided::Undecided(cause)) => SearchResult::Undecided(cause),
    }
}

/// Whether the plain search finds an order after all.
fn refuted(kept: &[KeptCall<'_>], start: InitialValue, budget: &Budget<'_>) -> bool {
    let calls = shrink::calls_of(kept);
    let holds = |calls: &[Call<'_>]| {
        let again = with_sub_budget(budget, SECOND_OPINION, |budget| search::blind(calls, &Register, budget));
        matches!(again, SearchResult::Holds(_))
    };
    if holds(&calls) {
        return true;
    }
    let mut values: Vec<&Value> = match start {
        InitialValue::Whatever => calls.iter().filter_map(Call::observes).collect(),
        InitialValue::Initially => Vec::new(),
    };
    values.sort();
    values.dedup();
    // A few of the values that the register may have held before the stretch: each is a write before everything.
    values.into_iter().take(SECOND_STARTS).any(|value| {
        let op = Op::Write { key: calls[0].op.key().clone(), value: value.clone() };
        let before = Call { op: &op, reply: Some(&Reply::Done), call: 0, ret: 0, origin: u32::MAX };
        let mut all = vec![before];
        all.extend(&calls);
        holds(&all)
    })
}

/// The few calls of a violated register that contradict each other, and why.
pub(super) fn explain(calls: &[Call<'_>], budget: &Budget<'_>) -> Option<Contradiction> {
    let (kept, start) = match sources::find(calls) {
        Some(found) => {
            (shrink::chosen(calls, found.calls(calls).into_iter().collect()), InitialValue::Initially)
        }
        None => match frontier::decide(calls, budget)? {
            Decided::Violated(kept, start) => (kept, start),
            _ => return None,
        },
    };
    let violated = |kept: &[KeptCall<'_>], budget: &Budget<'_>| match start {
        InitialValue::Whatever => frontier::is_contradiction(kept, budget),
        InitialValue::Initially => decide(&shrink::calls_of(kept), budget) == SearchResult::Violated,
    };
    let core = shrink::shrink_from(kept, calls, &Kind::Register, &violated, budget);
    let picked = core.iter().map(|kept| kept.position).collect();
    Some(Contradiction::new(picked, reason(calls, &core, start, budget)))
}

/// Why the calls of a core are a contradiction, in one sentence.
fn reason(calls: &[Call<'_>], core: &[KeptCall<'_>], start: InitialValue, budget: &Budget<'_>) -> Summary {
    let small = shrink::calls_of(core);
    if start == InitialValue::Initially {
        if let Some(found) = sources::find(&small) {
            // Every other call that put the value there is counted, too.
            return found.moved(|at| core[at].position).why(calls).into();
        }
        if let KeyResult::Violated(found) = Kind::Register.rule(&small, budget) {
            return found.why;
        }
    }
    let whatever = match start {
        InitialValue::Whatever => ", whatever was there before",
        InitialValue::Initially => "",
    };
    format!("{}{whatever}", shrink::unordered(core.len())).into()
}
