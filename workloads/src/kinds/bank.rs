//! `bank`: transfers between the accounts of a bank, and reads of all of its balances.
//!
//! ```yaml
//! workload: { kind: bank, accounts: 5, mix: { transfer: 1, balances: 1 } }
//! ```
//!
//! The key of a call names a bank. Its accounts begin at 0 and may be overdrawn, so their balances always add up to 0. No call has to
//! open the accounts, and so no such call can have an unknown outcome.

use vocabulary::params::{Params, Setting, SettingType};
use vocabulary::{Op, Outcome, ProcessId, Value, sql};

use super::{AfterRestore, WorkloadKind, call};
use crate::draw::Draws;
use crate::keys::KeyPool;
use crate::settings;
use crate::step::{Context, Step, Workload};

pub(super) const KIND: WorkloadKind = WorkloadKind {
    name: "bank",
    summary: "transfers between accounts, and reads of all balances",
    sees: "calls like `transfer b0-0 [1, 3, 20]` and `balances b0-0 -> [[1, -20], [3, 20]]`",
    example: "workload: { kind: bank, accounts: 5, mix: { transfer: 1, balances: 1 } }\n",
    settings: &[
        settings::keys("2"),
        settings::ops_per_key("100"),
        settings::SPREAD,
        settings::mix(&WORDS, "{ transfer: 1, balances: 1 }"),
        Setting {
            name: "accounts",
            kind: SettingType::Count { min: 2, max: 1000 },
            default: Some("5"),
            doc: "The accounts of each bank. Fewer accounts mean more conflicts.",
        },
        sql::PAUSE,
        sql::LEVEL,
        sql::READS,
    ],
    functions: |_| WORDS.to_vec(),
    model: "bank",
    checks: &["total-balance"],
    optional_checks: &[],
    after_restore: AfterRestore::ShowsDamage,
    build,
};

const WORDS: [&str; 2] = ["transfer", "balances"];
const AMOUNT_MAX: u64 = 100;

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    Ok(Box::new(Bank {
        draws: Draws::of(params, &WORDS, clients, seed)?,
        keys: KeyPool::of('b', params)?,
        accounts: settings::count(params, "accounts")?.max(2),
    }))
}

struct Bank {
    draws: Draws,
    keys: KeyPool,
    accounts: u64,
}

impl Workload for Bank {
    fn next(&mut self, cx: &Context) -> Step {
        let draw = self.draws.next(cx.client);
        let key = self.keys.take(draw.slot);
        if WORDS[draw.function] == "balances" {
            return Step::Call(call("balances", key, Value::Nil));
        }
        // One drawn number holds all three choices, as its digits.
        let (pick, others) = (u64::from(draw.pick), self.accounts - 1);
        let from = pick % self.accounts;
        let to = (from + 1 + pick / self.accounts % others) % self.accounts;
        let amount = 1 + pick / self.accounts / others % AMOUNT_MAX;
        let parts = [from + 1, to + 1, amount].map(|number| Value::Int(number as i64));
        Step::Call(call("transfer", key, Value::List(parts.into())))
    }

    fn completed(&mut self, _: ProcessId, _: &Op, _: &Outcome) {}

    fn final_reads(&mut self) -> Vec<Op> {
        self.keys.touched().iter().map(|key| call("balances", key.clone(), Value::Nil)).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::testing;

    #[test]
    fn money_moves_between_each_pair_of_different_accounts() {
        let mut pairs = BTreeSet::new();
        for call in testing::run(&KIND, &testing::defaults(&KIND), 4, 7, 2000).calls {
            let Op::Other { argument: Value::List(parts), .. } = call.op else { continue };
            let [Value::Int(from), Value::Int(to), Value::Int(1..=100)] = parts[..] else {
                panic!("{parts:?}")
            };
            assert_ne!(from, to);
            pairs.insert((from, to));
        }
        assert_eq!(pairs.len(), 5 * 4);
    }
}
