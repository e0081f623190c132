//! `transactions`: transactions of reads and updates on lists or registers.
//!
//! ```yaml
//! workload: { kind: transactions, of: lists, steps: 4 }
//! ```
//!
//! The key of a call names a group of four lists or registers, and all steps of a transaction stay in that group. The store sees
//! only the numbers of those lists or registers, which are unique in the run. With `write-once`, a share of the transactions that
//! write get a group of their own. With `read-only`, a share of the transactions only reads, and reads several members of its group.

use std::collections::BTreeMap;

use vocabulary::params::{Param, Params, Setting, SettingType};
use vocabulary::{Key, Op, Outcome, ProcessId, Value, WRITE_ONCE_PREFIX, sql};

use super::{AfterRestore, WorkloadKind, call};
use crate::draw::Draws;
use crate::keys::KeyPool;
use crate::settings;
use crate::step::{Context, Step, Workload};
use crate::values::UniqueValues;
use crate::write_once::{self, WriteOnce};

pub(super) const KIND: WorkloadKind = WorkloadKind {
    name: "transactions",
    summary: "transactions of reads and updates on lists or registers",
    sees: "calls like `txn t1-0 [[append, 4, 17003], [r, 5, nil]]`",
    example: "workload: { kind: transactions, of: lists, steps: 4 }\n",
    settings: &[
        settings::keys("2"),
        settings::ops_per_key("100"),
        settings::SPREAD,
        Setting {
            name: "of",
            kind: SettingType::Word(&["lists", "registers"]),
            default: Some("lists"),
            doc: "Whether an update appends to a list or writes a register.",
        },
        Setting {
            name: "steps",
            kind: SettingType::Count { min: 1, max: 8 },
            default: Some("4"),
            doc: "The most steps of one transaction.",
        },
        write_once::SETTING,
        READ_ONLY,
        sql::PAUSE,
        sql::LEVEL,
        sql::READS,
    ],
    functions: |_| WORDS.to_vec(),
    model: "transactions",
    checks: &["isolation"],
    optional_checks: &["lost-commits"],
    after_restore: AfterRestore::ShowsDamage,
    build,
};

const WORDS: [&str; 1] = ["txn"];

const READ_ONLY: Setting = Setting {
    name: "read-only",
    kind: SettingType::Ratio,
    default: Some("0%"),
    doc: "The share of the transactions that read several keys and write none. A long fork needs two such readers.",
};

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    Ok(Box::new(Transactions {
        draws: Draws::of(params, &WORDS, clients, seed)?,
        keys: KeyPool::of('t', params)?,
        values: UniqueValues::new(clients)?,
        update: if settings::is(params, "of", "registers") { "w" } else { "append" },
        steps: settings::count(params, "steps")?.clamp(1, 8) as u32,
        groups: BTreeMap::new(),
        once: WriteOnce::new(params, clients),
        // Stored plans may lack the setting.
        read_only: if let Some(Param::Number(share)) = params.0.get(READ_ONLY.name) { *share } else { 0.0 },
        clients: BTreeMap::new(),
    }))
}

struct Transactions {
    draws: Draws,
    keys: KeyPool,
    values: UniqueValues,
    /// The function of a step that updates.
    update: &'static str,
    steps: u32,
    /// For each group, the number of its first member.
    groups: BTreeMap<Key, i64>,
    once: WriteOnce,
    read_only: f64,
    /// The client of each process whose call is open.
    clients: BTreeMap<ProcessId, usize>,
}

/// How many lists or registers a group has.
const GROUP: u32 = 4;

fn step(function: &str, key: i64, value: Value) -> Value {
    Value::List(vec![Value::Text(function.into()), Value::Int(key), value])
}

impl Workload for Transactions {
    fn next(&mut self, cx: &Context) -> Step {
        let draw = self.draws.next(cx.client);
        // One drawn number holds all choices, as its digits. Eight steps need 27 of its 32 bits.
        let mut digits = draw.pick;
        let mut choose = |count: u32| {
            let digit = digits % count;
            digits /= count;
            digit
        };
        let mut drawn = Vec::new();
        // The highest bits decide this, so that a share of 0 leaves the transactions of a seed as they are.
        if f64::from(draw.pick) < self.read_only * (f64::from(u32::MAX) + 1.0) {
            let first = choose(GROUP);
            drawn.extend((0..self.steps.min(GROUP)).map(|step| (i64::from((first + step) % GROUP), None)));
        } else {
            for _ in 0..=choose(self.steps) {
                let member = i64::from(choose(GROUP));
                drawn.push((member, (choose(2) != 0).then(|| self.values.fresh(cx.client))));
            }
        }
        let written = drawn.iter().find_map(|(_, value)| value.as_ref());
        let once = written.and_then(|value| self.once.key_for(cx.client, value));
        let key = once.unwrap_or_else(|| self.keys.take(draw.slot));
        let unused = self.groups.len() as i64 * i64::from(GROUP);
        let first = *self.groups.entry(key.clone()).or_insert(unused);
        let steps = drawn.into_iter().map(|(member, value)| match value {
            None => step("r", first + member, Value::Nil),
            Some(value) => step(self.update, first + member, value),
        });
        self.clients.insert(cx.process, cx.client);
        Step::Call(call("txn", key, Value::List(steps.collect())))
    }

    fn completed(&mut self, process: ProcessId, op: &Op, outcome: &Outcome) {
        if let Some(client) = self.clients.remove(&process) {
            self.once.completed(client, op, outcome);
        }
    }

    fn final_reads(&mut self) -> Vec<Op> {
        let shared = self.groups.keys().filter(|key| !key.0.starts_with(WRITE_ONCE_PREFIX)).cloned();
        let read = |key: Key| {
            let first = self.groups[&key];
            let steps = (first..first + i64::from(GROUP)).map(|member| step("r", member, Value::Nil));
            call("txn", key, Value::List(steps.collect()))
        };
        shared.chain(self.once.final_reads()).map(read).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{is_write, testing};

    #[test]
    fn the_read_only_share_reads_whole_groups() {
        let whole_reads = |share: f64| {
            let mut params = testing::defaults(&KIND);
            params.0.insert(READ_ONLY.name.to_owned(), Param::Number(share));
            let calls = testing::run(&KIND, &params, 5, 3, 2000).calls;
            let has_all_steps =
                |op: &Op| matches!(op, Op::Other { argument: Value::List(steps), .. } if steps.len() == 4);
            calls.iter().filter(|call| !is_write(&call.op) && has_all_steps(&call.op)).count()
        };
        assert!(whole_reads(0.0) < 80);
        assert!((1100..1350).contains(&whole_reads(0.6)));
        assert_eq!(whole_reads(1.0), 2000);
    }
}
