//! What happened in a run, in one short sentence.
//!
//! Invariant: a title names the harm. It names a node only if that node is at fault, and not if it has merely answered a call.

use checker::properties::Harm;
use checker::verdict::{Counterexample, ViolationKind};
use judge::{Check, Judgement};

use super::message;

/// The title of a loss, if the proof below it does not single out one write.
pub(super) fn of_loss(judgement: &Judgement) -> String {
    match judge::proof::is_loss_only_read(&judgement.judged.checks, &judgement.recorded.history) {
        true => "A write was read, and then lost".to_owned(),
        false => "An acknowledged write was lost".to_owned(),
    }
}

pub(super) fn of_violation(check: &Check, found: &Counterexample, judgement: &Judgement) -> String {
    let recorded = &judgement.recorded;
    let exit = recorded.record.as_ref().and_then(|record| record.first_unexpected_exit());
    if check.name == judge::NODES_STAY_UP
        && let Some(exit) = exit
    {
        return match &exit.words {
            Some(words) => {
                format!("{} crashed: {}", exit.node, message::of(words).trim_start_matches("Caused by: "))
            }
            None => format!("{} {}", exit.node, exit.summary()),
        };
    }
    if check.harm() == Harm::LostWrite && found.kind == ViolationKind::Other {
        return of_loss(judgement);
    }
    capitalised(&found.title)
}

/// A name such as `n1` keeps its small letter.
pub(crate) fn capitalised(sentence: &str) -> String {
    let mut text = sentence.to_owned();
    let first = sentence.split([' ', ':']).next().unwrap_or_default();
    if !first.is_empty() && first.bytes().all(|byte| byte.is_ascii_lowercase()) {
        text[..1].make_ascii_uppercase();
    }
    text
}
