//! `total-balance`: the balances of a bank add up to 0 in every read, because each transfer takes from one account what it gives to another.
//!
//! A transfer of unknown outcome cannot change the total either, so a single read is the whole proof. Snapshot isolation and every
//! stronger level keep the total. Reference: the workload `bank` of Jepsen.

use rustc_hash::FxHashMap;

use super::by_key::{answer, items, judge_keys, precedes, undecided, violated};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Operation, Recording, Value};
use crate::params::Params;
use crate::verdict::{Budget, Summary, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::TOTAL_BALANCE,
    summary: "Transfers between accounts neither create nor destroy money.",
    example: "checks: [total-balance]",
    settings: &[],
    needs: PropertyInput::History,
    shows: Harm::WrongAnswer,
    applies: Applies::WithItsWorkload,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    judge_keys(run, budget, "reads that show a transfer", &|operations| {
        let mut examined = 0;
        for read in operations.iter().filter(|call| call.op.name() == "balances") {
            let Some(answer) = answer(read) else { continue };
            let Some(balances) = balances(answer) else {
                return Err(undecided(format!("{answer} is no list of [account, balance]")));
            };
            let total: i128 = balances.iter().copied().map(i128::from).sum();
            if total != 0 {
                let (bank, amount) = (read.op.key(), total.abs());
                let change = if total > 0 { "appeared" } else { "vanished" };
                let summary = Summary::from(format!(
                    "the balances of the bank {bank} add up to {total}, but transfers keep that total at 0"
                ))
                .then(format!("So an amount of {amount} has {change}"));
                return Err(violated(summary, &[read]));
            }
            // A store that ignores all transfers keeps the total too.
            examined += u64::from(balances.iter().any(|balance| *balance != 0));
        }
        Ok(examined)
    })
}

/// Judges a history of Jepsen. Without a `total`, the proof is two reads with different ones, and the more common one counts as right.
pub(super) fn judge_recorded(run: &Run<'_>, total: Option<i64>, budget: &Budget<'_>) -> Verdict {
    judge_keys(run, budget, "reads of all balances", &|operations| {
        let (mut reads, mut unreadable, mut first_full) = (Vec::new(), None, None);
        let mut counts: FxHashMap<i128, usize> = FxHashMap::default();
        for read in operations.iter().filter(|call| call.op.name() == "read") {
            let Some(answer) = answer(read) else { continue };
            let Some(balances) = recorded_balances(answer) else {
                unreadable.get_or_insert(answer);
                continue;
            };
            if balances.is_empty() {
                // Only a read that has found the accounts proves that they were made before this one began.
                if first_full.is_some_and(|full| precedes(full, read)) {
                    reads.push((read, 0));
                }
                continue;
            }
            let end = |read: &Operation<'_>| read.acknowledged().map(|end| end.index);
            first_full = first_full.filter(|full| end(full) < end(read)).or(Some(read));
            let sum: i128 = balances.into_iter().map(i128::from).sum();
            *counts.entry(sum).or_default() += 1;
            reads.push((read, sum));
        }
        let without_violation = || match (unreadable, total, reads.len()) {
            (Some(answer), ..) => Err(undecided(format!("{answer} is no map or list of whole balances"))),
            (None, None, 1) => {
                Err(undecided("only one read shows the balances, and the total is not known".to_owned()))
            }
            (None, _, count) => Ok(count as u64),
        };
        let Some(&(usual, common)) = reads.iter().rev().max_by_key(|(_, sum)| counts.get(sum)) else {
            return without_violation();
        };
        let right = total.map_or(common, i128::from);
        match (reads.iter().find(|(_, sum)| *sum != right), total) {
            (None, _) => without_violation(),
            (Some((read, sum)), Some(_)) => Err(violated(
                format!("the balances add up to {sum}, but the total of the bank is {right}"),
                &[read],
            )),
            (Some((read, sum)), None) => Err(violated(
                format!(
                    "the balances add up to {right} in one read and to {sum} in another, but transfers keep the total"
                ),
                &[usual, read],
            )),
        }
    })
}

/// The lowest balance that a read of a history of Jepsen shows.
pub(super) fn lowest_recorded(recording: &Recording) -> Option<i64> {
    let reads = recording.operations().filter(|call| call.op.name() == "read");
    reads.filter_map(|read| recorded_balances(answer(&read)?)).flatten().min()
}

fn balances(answer: &Value) -> Option<Vec<i64>> {
    let balance = |pair: &Value| match items(pair)? {
        [_, Value::Int(balance)] => Some(*balance),
        _ => None,
    };
    items(answer)?.iter().map(balance).collect()
}

/// The balances of a map, or of a list of them or of `[account, balance]`. An account without one has 0.
fn recorded_balances(answer: &Value) -> Option<Vec<i64>> {
    let number = |balance: &Value| match balance {
        Value::Int(balance) => Some(*balance),
        Value::Nil => Some(0),
        _ => None,
    };
    let of_item = |item: &Value| match item {
        Value::List(pair) if pair.len() == 2 => number(&pair[1]),
        balance => number(balance),
    };
    match answer {
        Value::Map(accounts) => accounts.iter().map(|(_, balance)| number(balance)).collect(),
        _ => items(answer)?.iter().map(of_item).collect(),
    }
}
