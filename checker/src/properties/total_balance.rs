//! `total-balance`: the balances of a bank add up to 0 in every read, because each transfer takes from one account what it gives to another.
//!
//! A transfer of unknown outcome cannot change the total either, so a single read is the whole proof. Snapshot isolation and every
//! stronger level keep the total. Reference: the workload `bank` of Jepsen.

use super::by_key::{answer, items, judge_keys, undecided, violated};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::Value;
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

fn balances(answer: &Value) -> Option<Vec<i64>> {
    let balance = |pair: &Value| match items(pair)? {
        [_, Value::Int(balance)] => Some(*balance),
        _ => None,
    };
    items(answer)?.iter().map(balance).collect()
}
