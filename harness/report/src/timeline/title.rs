//! What happened in a run, in one short sentence.

use checker::verdict::Counterexample;
use judge::{Check, Judgement};

use super::message;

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
