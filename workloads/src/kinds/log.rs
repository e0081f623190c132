//! `log`: unique messages sent to logs, and polled by their offsets.
//!
//! ```yaml
//! workload: { kind: log, keys: 4, mix: { send: 1, poll: 1 } }
//! ```
//!
//! A poll begins a little before the newest offset that any poll has reached, so several clients see each message. At the end,
//! every log is read from offset 0 to its end.

use std::collections::BTreeMap;

use vocabulary::params::Params;
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

use super::{WorkloadKind, call};
use crate::draw::Draws;
use crate::keys::KeyPool;
use crate::settings;
use crate::step::{Context, Step, Workload};
use crate::values::UniqueValues;

pub(super) const KIND: WorkloadKind = WorkloadKind {
    name: "log",
    summary: "unique messages sent to logs, and polled by their offsets",
    sees: "calls like `send g1-0 17003 -> 5` and `poll g1-0 5 -> [[5, 17003]]`",
    example: "workload: { kind: log, keys: 4, mix: { send: 1, poll: 1 } }\n",
    settings: &[
        settings::keys("4"),
        settings::ops_per_key("300"),
        settings::SPREAD,
        settings::mix(&WORDS, "{ send: 1, poll: 1 }"),
    ],
    functions: |_| WORDS.to_vec(),
    model: "log",
    checks: &["log-order"],
    build,
};

const WORDS: [&str; 2] = ["send", "poll"];

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    Ok(Box::new(Log {
        draws: Draws::of(params, &WORDS, clients, seed)?,
        keys: KeyPool::of('g', params)?,
        values: UniqueValues::new(clients)?,
        reached: BTreeMap::new(),
    }))
}

struct Log {
    draws: Draws,
    keys: KeyPool,
    values: UniqueValues,
    /// For each log, the offset after the newest polled message.
    reached: BTreeMap<Key, i64>,
}

/// A poll begins less than this many offsets before the newest one.
const OVERLAP: u32 = 8;

/// The offset after the last message, if this is a poll that brought new ones.
fn after(op: &Op, reply: &Reply) -> Option<i64> {
    let (Op::Other { argument: Value::Int(from), .. }, Reply::Value(Value::List(pairs))) = (op, reply) else {
        return None;
    };
    let Value::List(pair) = pairs.last()? else { return None };
    let Value::Int(offset) = pair.first()? else { return None };
    offset.checked_add(1).filter(|next| next > from)
}

impl Workload for Log {
    fn next(&mut self, cx: &Context) -> Step {
        let draw = self.draws.next(cx.client);
        let key = self.keys.take(draw.slot);
        if WORDS[draw.function] == "send" {
            return Step::Call(call("send", key, self.values.fresh(cx.client)));
        }
        let from = self.reached.get(&key).map_or(0, |reached| reached - i64::from(draw.pick % OVERLAP));
        Step::Call(call("poll", key, Value::Int(from.max(0))))
    }

    fn completed(&mut self, _: ProcessId, op: &Op, outcome: &Outcome) {
        if let Outcome::Ok(reply) = outcome
            && let Some(next) = after(op, reply)
        {
            let reached = self.reached.entry(op.key().clone()).or_default();
            *reached = next.max(*reached);
        }
    }

    fn final_reads(&mut self) -> Vec<Op> {
        self.keys.touched().iter().map(|key| call("poll", key.clone(), Value::Int(0))).collect()
    }

    fn next_final_read(&mut self, answered: &Op, reply: &Reply) -> Option<Op> {
        Some(call("poll", answered.key().clone(), Value::Int(after(answered, reply)?)))
    }
}
