//! Lost updates of counters. An update stays in the sum for ever, so the final reads show a loss unless other updates make up for it.

use super::Durable;
use crate::history::{Operation, Value};
use crate::properties::Run;
use crate::properties::by_key::{answer, argument, is_final, judge_keys, precedes, undecided, violated};
use crate::properties::converges::Increments;
use crate::verdict::{Budget, Summary, Verdict};

/// Violated if every final read of a counter lacks updates that were acknowledged, or that an earlier read saw.
pub(in crate::properties) fn judge(run: &Run<'_>, durable: Durable, budget: &Budget<'_>) -> Verdict {
    judge_keys(run, budget, "acknowledged updates", &|calls| {
        let acknowledged =
            calls.iter().filter(|call| amount(call).is_some() && call.reply().is_some()).count();
        let reads =
            calls.iter().filter(|call| call.op.is_read() && is_final(run, call) && call.reply().is_some());
        let earlier: Vec<&Operation<'_>> =
            calls.iter().filter(|call| call.op.is_read() && !is_final(run, call)).collect();
        let increments = Increments::new(calls.iter());
        let any_loss = |read| match durable {
            Durable::Observed => loss(calls, read).or_else(|| increments.observed_loss(&earlier, read)),
            Durable::Acknowledged => loss(calls, read),
        };
        let losses: Option<Vec<Verdict>> = reads.map(any_loss).collect();
        match losses.map(|losses| losses.into_iter().next()) {
            Some(Some(lost)) => Err(lost),
            Some(None) if acknowledged > 0 => {
                Err(undecided(format!("key {} was never read at the end", calls[0].op.key())))
            }
            _ => Ok(acknowledged as u64),
        }
    })
}

fn amount(call: &Operation<'_>) -> Option<i128> {
    match argument(call, "increment") {
        Some(Value::Int(by)) if !call.failed() => Some((*by).into()),
        _ => None,
    }
}

/// The violation, if no outcome of the unknown updates explains the read, and a missing update would.
fn loss(calls: &[Operation<'_>], read: &Operation<'_>) -> Option<Verdict> {
    let seen = match answer(read)? {
        Value::Int(sum) => i128::from(*sum),
        Value::Nil => 0,
        _ => return None,
    };
    let (certain, open): (Vec<_>, Vec<_>) = calls.iter().partition(|call| precedes(call, read));
    let sum: i128 = certain.iter().copied().filter_map(amount).sum();
    let direction = (sum - seen).signum();
    let excused: i128 = open.into_iter().filter_map(amount).filter(|by| by.signum() == -direction).sum();
    let missing = sum + excused - seen;
    if direction == 0 || missing.signum() != direction {
        return None;
    }
    let latest = certain.into_iter().rfind(|call| amount(call).is_some_and(|by| by.signum() == direction))?;
    let summary = Summary::from(format!(
        "lost update: the acknowledged updates of {} add up to {sum}, but the final read saw {seen}",
        read.op.key()
    ))
    .then("No update of unknown outcome explains that");
    Some(violated(summary, &[latest, read]))
}
