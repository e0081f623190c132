//! `counter`: counters that are changed and read.
//!
//! ```yaml
//! workload: { kind: counter, mix: { increment: 3, decrement: 1, read: 3 } }
//! ```
//!
//! A decrement is an `increment` by a negative number. An update that is applied twice, or not at all, shows in every later read.
//! Updates are not unique, so a key gets few operations: the search for an order grows with the unknown ones.

use vocabulary::params::{Params, Setting, SettingType};
use vocabulary::{Op, Outcome, ProcessId, Reply, Value};

use super::{AfterRestore, WorkloadKind, call};
use crate::draw::Draws;
use crate::keys::KeyPool;
use crate::settings;
use crate::step::{Context, Step, Workload};

pub(super) const KIND: WorkloadKind = WorkloadKind {
    name: "counter",
    summary: "counters that are changed and read",
    sees: "calls like `increment c1-0 1` and `read c1-0 -> 17`",
    example: "workload: { kind: counter, mix: { increment: 3, decrement: 1, read: 3 } }\n",
    settings: &[
        settings::keys("4"),
        settings::ops_per_key("100"),
        settings::SPREAD,
        settings::mix(&WORDS, "{ increment: 1, read: 1 }"),
        Setting {
            name: "step",
            kind: SettingType::Count { min: 1, max: 1000 },
            default: Some("1"),
            doc: "The largest amount of one update.",
        },
    ],
    functions: |_| vec!["increment", "read"],
    model: "counter",
    checks: &["linearizable"],
    optional_checks: &["converges", "lost-commits", "read-after-write"],
    after_restore: AfterRestore::ShowsLittle,
    build,
};

const WORDS: [&str; 3] = ["increment", "decrement", "read"];

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    Ok(Box::new(Counter {
        draws: Draws::of(params, &WORDS, clients, seed)?,
        keys: KeyPool::of('c', params)?,
        step: settings::count(params, "step")?.max(1),
    }))
}

struct Counter {
    draws: Draws,
    keys: KeyPool,
    step: u64,
}

impl Workload for Counter {
    fn next(&mut self, cx: &Context) -> Step {
        let draw = self.draws.next(cx.client);
        let key = self.keys.take(draw.slot);
        let amount = (u64::from(draw.pick) % self.step) as i64 + 1;
        Step::Call(match WORDS[draw.function] {
            "increment" => call("increment", key, Value::Int(amount)),
            "decrement" => call("increment", key, Value::Int(-amount)),
            _ => Op::Read { key },
        })
    }

    fn follow_up(&self, update: &Op, _: &Reply) -> Option<Op> {
        Some(Op::Read { key: update.key().clone() })
    }

    fn completed(&mut self, _: ProcessId, _: &Op, _: &Outcome) {}

    fn final_reads(&mut self) -> Vec<Op> {
        self.keys.touched().iter().map(|key| Op::Read { key: key.clone() }).collect()
    }
}
