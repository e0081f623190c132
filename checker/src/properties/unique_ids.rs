//! `unique-ids`: no generator answers the same id twice.
//!
//! An id may be any value. Reference: the workload `unique-ids` of Maelstrom.

use rustc_hash::FxHashMap;

use super::by_key::{answer, judge_keys, violated};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::params::Params;
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::UNIQUE_IDS,
    summary: "No generator answers the same id twice.",
    example: "checks: [unique-ids]",
    settings: &[],
    needs: PropertyInput::History,
    shows: Harm::WrongAnswer,
    applies: Applies::WithItsWorkload,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    judge_keys(run, budget, "ids", &|operations| {
        let mut given = FxHashMap::default();
        for call in operations.iter().filter(|call| call.op.name() == "generate") {
            let Some(id) = answer(call) else { continue };
            if let Some(first) = given.insert(id, call) {
                return Err(violated(format!("the id {id} was given out twice"), &[first, call]));
            }
        }
        Ok(given.len() as u64)
    })
}
