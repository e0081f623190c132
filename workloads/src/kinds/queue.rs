//! `queue`: unique elements put into queues and taken out.
//!
//! ```yaml
//! workload: { kind: queue, keys: 2, mix: { enqueue: 6, dequeue: 5 } }
//! ```
//!
//! A dequeue of an empty queue answers nil. At the end, every queue is emptied. Few brokers promise a strict order when nodes fail,
//! so `linearizable` is checked only if the suite names it.

use vocabulary::params::Params;
use vocabulary::{Op, Outcome, ProcessId, Reply, Value};

use super::{AfterRestore, WorkloadKind, call};
use crate::draw::Draws;
use crate::keys::KeyPool;
use crate::settings;
use crate::step::{Context, Step, Workload};
use crate::values::UniqueValues;

pub(super) const KIND: WorkloadKind = WorkloadKind {
    name: "queue",
    summary: "unique elements put into queues and taken out",
    sees: "calls like `enqueue q1-0 17003` and `dequeue q1-0 -> 17003`",
    example: "workload: { kind: queue, keys: 2, mix: { enqueue: 6, dequeue: 5 } }\n",
    settings: &[
        settings::keys("2"),
        settings::ops_per_key("1000"),
        settings::SPREAD,
        settings::mix(&WORDS, "{ enqueue: 6, dequeue: 5 }"),
    ],
    functions: |_| WORDS.to_vec(),
    model: "fifo-queue",
    checks: &["delivery"],
    optional_checks: &["linearizable"],
    after_restore: AfterRestore::ShowsLittle,
    build,
};

const WORDS: [&str; 2] = ["enqueue", "dequeue"];

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    Ok(Box::new(Queue {
        draws: Draws::of(params, &WORDS, clients, seed)?,
        keys: KeyPool::of('q', params)?,
        values: UniqueValues::new(clients)?,
    }))
}

struct Queue {
    draws: Draws,
    keys: KeyPool,
    values: UniqueValues,
}

impl Workload for Queue {
    fn next(&mut self, cx: &Context) -> Step {
        let draw = self.draws.next(cx.client);
        let key = self.keys.take(draw.slot);
        Step::Call(match WORDS[draw.function] {
            "enqueue" => call("enqueue", key, self.values.fresh(cx.client)),
            _ => call("dequeue", key, Value::Nil),
        })
    }

    fn completed(&mut self, _: ProcessId, _: &Op, _: &Outcome) {}

    fn final_reads(&mut self) -> Vec<Op> {
        self.keys.touched().iter().map(|key| call("dequeue", key.clone(), Value::Nil)).collect()
    }

    fn next_final_read(&mut self, answered: &Op, reply: &Reply) -> Option<Op> {
        let took_one = matches!(reply, Reply::Value(element) if *element != Value::Nil);
        (answered.name() == "dequeue" && took_one).then(|| answered.clone())
    }
}
