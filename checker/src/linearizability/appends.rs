//! Keys to which is appended, decided as registers.
//!
//! A read shows the whole past of a text or a list since it was last put. So where an element is appended once, what was there
//! before it is known as soon as somebody saw the element, and what is left is a register ([`spelling`]), with the rules and the
//! searches of registers.
//!
//! Invariant: an order of the register is replayed for the key, and "violated" rests on what is certain of it. Elements that are
//! appended twice, and texts that can be taken apart in several ways, are searched for an order as they are.

mod pieces;
mod spelling;
#[cfg(test)]
mod tests;

use super::kinds::Kind;
use super::search::{self, SearchResult};
use super::{Call, Contradiction, KeyResult, register, shrink, unique, witness};
use crate::model::List;
use crate::verdict::Budget;
use spelling::{IncludedStates, Spelling, Unclear};

/// Judges the calls of one key by the exact rule.
pub(super) fn judge(calls: &[Call<'_>], budget: &Budget<'_>) -> KeyResult {
    let mut spelling = match Spelling::new(calls) {
        Ok(spelling) => spelling,
        Err(Unclear::Contradiction(found)) => return KeyResult::Violated(found),
        Err(Unclear::NotCovered) => return KeyResult::NotCovered,
    };
    for included in [IncludedStates::Guesses, IncludedStates::Certain] {
        let translated = spelling.translated(calls, included);
        match unique::judge(&translated.calls(calls), budget) {
            KeyResult::Holds(order) if witness::replay(calls, &List, &order) => {
                return KeyResult::Holds(order);
            }
            KeyResult::Violated(found) if included == IncludedStates::Certain || !translated.guesses => {
                return KeyResult::Violated(translated.of_the_key(calls, found));
            }
            _ if !translated.guesses => break,
            _ => {}
        }
    }
    KeyResult::NotCovered
}

/// Decides what the rule does not cover.
pub(super) fn decide(calls: &[Call<'_>], budget: &Budget<'_>) -> SearchResult {
    let mut spelling = match Spelling::new(calls) {
        Ok(spelling) => spelling,
        Err(Unclear::Contradiction(_)) => return SearchResult::Violated,
        Err(Unclear::NotCovered) => return search::search(calls, &List, budget),
    };
    for included in [IncludedStates::Guesses, IncludedStates::Certain] {
        let translated = spelling.translated(calls, included);
        match register::decide(&translated.calls(calls), budget) {
            SearchResult::Holds(order) if witness::replay(calls, &List, &order) => {
                return SearchResult::Holds(order);
            }
            SearchResult::Violated if included == IncludedStates::Certain || !translated.guesses => {
                return SearchResult::Violated;
            }
            undecided @ SearchResult::Undecided(_) if (budget.expired)() => return undecided,
            _ if !translated.guesses => break,
            _ => {}
        }
    }
    search::search(calls, &List, budget)
}

/// The few calls of a violation that contradict each other.
pub(super) fn explain(calls: &[Call<'_>], budget: &Budget<'_>) -> Option<Contradiction> {
    let translated = Spelling::new(calls).ok()?.translated(calls, IncludedStates::Certain);
    let found = register::explain(&translated.calls(calls), budget)?;
    // The remaining calls of the register may depend on states of the key that other calls saw.
    Some(shrink::sharpen(calls, translated.of_the_key(calls, found), &Kind::List, budget))
}
