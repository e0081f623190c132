//! `echo`: texts that the store sends back.
//!
//! ```yaml
//! workload: { kind: echo }
//! ```
//!
//! This is the first exercise of Maelstrom. It shows that a program starts and speaks the protocol.

use vocabulary::params::Params;
use vocabulary::{Op, Outcome, ProcessId, Value};

use super::{AfterRestore, WorkloadKind, call};
use crate::draw::Draws;
use crate::keys::KeyPool;
use crate::settings;
use crate::step::{Context, Step, Workload};
use crate::values::UniqueValues;

pub(super) const KIND: WorkloadKind = WorkloadKind {
    name: "echo",
    summary: "texts that the store sends back",
    sees: "calls like `echo e0-0 text-17003 -> text-17003`",
    example: "workload: { kind: echo }\n",
    settings: &[settings::keys("1"), settings::ops_per_key("1000")],
    functions: |_| WORDS.to_vec(),
    model: "echo",
    checks: &["echoes"],
    optional_checks: &[],
    after_restore: AfterRestore::ShowsLittle,
    build,
};

const WORDS: [&str; 1] = ["echo"];

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    Ok(Box::new(Echo {
        draws: Draws::of(params, &WORDS, clients, seed)?,
        keys: KeyPool::of('e', params)?,
        values: UniqueValues::new(clients)?,
    }))
}

struct Echo {
    draws: Draws,
    keys: KeyPool,
    values: UniqueValues,
}

impl Workload for Echo {
    fn next(&mut self, cx: &Context) -> Step {
        let draw = self.draws.next(cx.client);
        let key = self.keys.take(draw.slot);
        Step::Call(call("echo", key, Value::Text(format!("text-{}", self.values.fresh(cx.client)).into())))
    }

    fn completed(&mut self, _: ProcessId, _: &Op, _: &Outcome) {}

    fn final_reads(&mut self) -> Vec<Op> {
        Vec::new()
    }
}
