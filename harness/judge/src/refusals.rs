//! The answers that a store file declares to have no effect, and how often a run relied on each.
//!
//! A wrong `failed:` row makes a correct store look broken. So the report shows these answers. It also says why reads failed,
//! if enough did that the file probably does not fit the store's answers.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use checker::history::{Outcome, Recording, visible};
use stores::obstacle::excerpt;

/// How many kinds of answer are named, and how many characters of each.
const KINDS_MAX: usize = 4;
const LENGTH_MAX: usize = 40;

/// The sentences for the report.
pub(super) fn remarks(history: &Recording) -> Vec<String> {
    of_updates(history).into_iter().chain(of_reads(history)).collect()
}

/// `None` unless most reads failed.
fn of_reads(history: &Recording) -> Option<String> {
    let mut reads = 0;
    let mut failed = 0;
    let mut last = None;
    for call in history.operations().filter(|call| !workloads::is_write(call.op)) {
        match call.outcome {
            Some(Outcome::Ok(_)) => {}
            Some(Outcome::Failed(why)) => {
                failed += 1;
                last = Some(why);
            }
            _ => continue,
        }
        reads += 1;
    }
    let why = last?;
    (2 * failed > reads).then(|| {
        format!(
            "{failed} of {reads} reads failed, counting the final reads; the last error was: {}",
            excerpt(why)
        )
    })
}

/// `None` if no update failed.
fn of_updates(history: &Recording) -> Option<String> {
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    for call in history.operations().filter(|call| workloads::is_write(call.op)) {
        if let Some(Outcome::Failed(why)) = call.outcome {
            // Details that differ from call to call follow a colon.
            let kind = why.split(": ").next().unwrap_or_default();
            *counts.entry(&kind[..kind.floor_char_boundary(LENGTH_MAX)]).or_default() += 1;
        }
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| Reverse(*count));
    let others: u64 = counts.iter().skip(KINDS_MAX).map(|(_, count)| count).sum();
    let named = counts.iter().take(KINDS_MAX).map(|(why, count)| format!("`{}` ({count})", visible(why)));
    let parts: Vec<String> = named.chain((others > 0).then(|| format!("others ({others})"))).collect();
    (!parts.is_empty()).then(|| {
        format!("these answers were taken as proof that an update had no effect: {}", parts.join(", "))
    })
}
