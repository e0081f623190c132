//! The answers that a store file declares to have no effect, and how often a run relied on each.
//!
//! A wrong `failed:` row makes a correct store look broken. So the report shows these answers. It also says why reads failed,
//! if enough did that the file probably does not fit the store's answers.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use checker::history::{Outcome, Recording, visible};
use stores::obstacle::excerpt;

use crate::restores::TAKEN_BACK;

/// How many kinds of answer are named, and how many characters of each.
const KINDS_MAX: usize = 4;
const LENGTH_MAX: usize = 60;

/// The sentences for the report.
pub(super) fn remarks(history: &Recording, final_reads_from: Option<usize>) -> Vec<String> {
    of_updates(history).into_iter().chain(of_reads(history, final_reads_from)).collect()
}

fn refusal(outcome: Option<&Outcome>) -> Option<&str> {
    match outcome? {
        Outcome::Failed(why) if why != TAKEN_BACK => Some(why),
        _ => None,
    }
}

/// `None` unless most reads failed. The final reads count only if no read was ever answered, because followers may refuse them.
fn of_reads(history: &Recording, final_reads_from: Option<usize>) -> Option<String> {
    let reads = || history.operations().filter(|call| !workloads::is_write(call.op));
    let end = match final_reads_from {
        Some(from) if reads().any(|call| call.reply().is_some()) => from,
        _ => usize::MAX,
    };
    let (mut count, mut failed, mut last) = (0, 0, None);
    for call in reads().take_while(|call| call.invoked.index < end) {
        count += 1;
        if let Some(why) = refusal(call.outcome) {
            failed += 1;
            last = Some(why);
        }
    }
    if 2 * failed <= count {
        return None;
    }
    let why = last?;
    Some(format!("{failed} of {count} reads failed, the last one with: {}", excerpt(why)))
}

/// `None` if no update failed.
fn of_updates(history: &Recording) -> Option<String> {
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    for call in history.operations().filter(|call| workloads::is_write(call.op)) {
        if let Some(why) = refusal(call.outcome) {
            // Details that differ from call to call follow a colon.
            let kind = why.split(": ").next().unwrap_or_default();
            *counts.entry(&kind[..kind.floor_char_boundary(LENGTH_MAX)]).or_default() += 1;
        }
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| Reverse(*count));
    let others: u64 = counts.iter().skip(KINDS_MAX).map(|(_, count)| count).sum();
    let named = counts.iter().take(KINDS_MAX).map(|(why, count)| format!("`{}` ({count})", visible(why)));
    let mut parts: Vec<String> = named.collect();
    if others > 0 {
        parts.push(format!("others ({others})"));
    }
    (!parts.is_empty()).then(|| {
        format!("these answers were taken as proof that an update had no effect: {}", parts.join(", "))
    })
}
