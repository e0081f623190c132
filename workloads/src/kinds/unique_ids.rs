//! `unique-ids`: requests for ids, of which no two may be equal.
//!
//! ```yaml
//! workload: { kind: unique-ids }
//! ```
//!
//! Each key is one generator. Keys are never replaced, because that would hide an id that comes again after a restart.

use vocabulary::params::Params;
use vocabulary::{Op, Outcome, ProcessId, Value};

use super::{AfterRestore, WorkloadKind, call};
use crate::draw::Draws;
use crate::keys::KeyPool;
use crate::settings;
use crate::step::{Context, Step, Workload};

pub(super) const KIND: WorkloadKind = WorkloadKind {
    name: "unique-ids",
    summary: "requests for ids, of which no two may be equal",
    sees: "calls like `generate u0-0 -> \"n2-17\"`",
    example: "workload: { kind: unique-ids }\n",
    settings: &[settings::keys("1")],
    functions: |_| WORDS.to_vec(),
    model: "unique-ids",
    checks: &["unique-ids"],
    optional_checks: &[],
    after_restore: AfterRestore::ShowsLittle,
    build,
};

const WORDS: [&str; 1] = ["generate"];

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    Ok(Box::new(UniqueIds {
        draws: Draws::of(params, &WORDS, clients, seed)?,
        keys: KeyPool::new('u', settings::count(params, "keys")? as usize, u64::MAX),
    }))
}

struct UniqueIds {
    draws: Draws,
    keys: KeyPool,
}

impl Workload for UniqueIds {
    fn next(&mut self, cx: &Context) -> Step {
        let draw = self.draws.next(cx.client);
        Step::Call(call("generate", self.keys.take(draw.slot), Value::Nil))
    }

    fn completed(&mut self, _: ProcessId, _: &Op, _: &Outcome) {}

    fn final_reads(&mut self) -> Vec<Op> {
        Vec::new()
    }
}
