//! `echoes`: every echo is answered with the value that was sent.
//!
//! Reference: the workload `echo` of Maelstrom.

use super::by_key::{answer, argument, judge_keys, violated};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::params::Params;
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::ECHOES,
    summary: "Every echo is answered with the value that was sent.",
    example: "checks: [echoes]",
    settings: &[],
    needs: PropertyInput::History,
    shows: Harm::WrongAnswer,
    applies: Applies::WithItsWorkload,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    judge_keys(run, budget, "answered calls", &|operations| {
        let mut examined = 0;
        for call in operations {
            let Some((sent, got)) = argument(call, "echo").zip(answer(call)) else { continue };
            if sent != got {
                return Err(violated(format!("the echo of {sent} was {got}"), &[call]));
            }
            examined += 1;
        }
        Ok(examined)
    })
}
