//! `watch`: changes of keys, and watchers that follow them from a revision on.
//!
//! ```yaml
//! workload: { kind: watch, keys: 2, mix: { change: 5, erase: 1, watch: 6 } }
//! ```
//!
//! A client watches each key from the revision after its last event on. Sometimes it goes back to an earlier one, as a client does that
//! has lost its place. If the store refuses, perhaps after a compaction, the client tries a later revision that it knows.

use std::collections::{BTreeMap, BTreeSet};

use vocabulary::params::Params;
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

use super::{AfterRestore, WorkloadKind, call};
use crate::draw::Draws;
use crate::keys::KeyPool;
use crate::settings;
use crate::step::{Context, Step, Workload};
use crate::values::UniqueValues;

pub(super) const KIND: WorkloadKind = WorkloadKind {
    name: "watch",
    summary: "changes of keys, and watchers that follow them",
    sees: "calls like `change w0-0 17 -> 40` and `watch w0-0 39 -> [[40 17] [42 nil]]`",
    example: "workload: { kind: watch, keys: 2, mix: { change: 5, erase: 1, watch: 6 } }\n",
    settings: &[settings::keys("2"), settings::mix(&WORDS, "{ change: 5, erase: 1, watch: 6 }")],
    functions: |params| {
        let weights = settings::weights(params, "mix").ok();
        WORDS
            .into_iter()
            .filter(|word| weights.is_none_or(|weights| weights.get(*word).is_some_and(|weight| *weight > 0)))
            .collect()
    },
    model: "watch",
    checks: &["watch-order"],
    optional_checks: &[],
    after_restore: AfterRestore::Invalid("a restored store reuses revisions that a client may still hold"),
    build,
};

const WORDS: [&str; 3] = ["change", "erase", "watch"];
/// One watch in this many goes back, by at most [`REMEMBERED`] changes of its key.
const GOES_BACK: u32 = 16;
const REMEMBERED: usize = 64;

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    Ok(Box::new(Watch {
        draws: Draws::of(params, &WORDS, clients, seed)?,
        keys: KeyPool::new('w', settings::count(params, "keys")? as usize, u64::MAX),
        values: UniqueValues::new(clients)?,
        revisions: BTreeMap::new(),
        next: BTreeMap::new(),
        watchers: BTreeMap::new(),
    }))
}

struct Watch {
    draws: Draws,
    keys: KeyPool,
    values: UniqueValues,
    /// The latest revisions of each key that the store has acknowledged.
    revisions: BTreeMap<Key, BTreeSet<i64>>,
    /// The revision from which each client goes on with each key.
    next: BTreeMap<(usize, Key), i64>,
    /// The clients of the open watches.
    watchers: BTreeMap<ProcessId, usize>,
}

impl Workload for Watch {
    fn next(&mut self, cx: &Context) -> Step {
        let draw = self.draws.next(cx.client);
        let key = self.keys.take(draw.slot);
        let known = self
            .revisions
            .get(&key)
            .and_then(|known| known.iter().nth((draw.pick / GOES_BACK) as usize % known.len()));
        Step::Call(match (WORDS[draw.function], known) {
            ("erase", _) => call("erase", key, Value::Nil),
            ("watch", Some(known)) => {
                let next = self.next.remove(&(cx.client, key.clone()));
                let from = if draw.pick.is_multiple_of(GOES_BACK) { *known } else { next.unwrap_or(*known) };
                self.watchers.insert(cx.process, cx.client);
                call("watch", key, Value::Int(from))
            }
            // Before the first change, nobody knows a revision to begin with.
            _ => call("change", key, self.values.fresh(cx.client)),
        })
    }

    fn follow_up(&self, update: &Op, reply: &Reply) -> Option<Op> {
        let Reply::Value(revision @ Value::Int(_)) = reply else { return None };
        Some(call("watch", update.key().clone(), revision.clone()))
    }

    fn completed(&mut self, process: ProcessId, op: &Op, outcome: &Outcome) {
        let client = self.watchers.remove(&process);
        match (op, outcome, client) {
            (
                Op::Other { key, argument: Value::Int(from), .. },
                Outcome::Ok(Reply::Value(Value::List(events))),
                Some(client),
            ) => {
                let after = |event: &Value| match event {
                    Value::List(parts) => parts.first().and_then(|revision| {
                        if let Value::Int(revision) = revision { revision.checked_add(1) } else { None }
                    }),
                    _ => None,
                };
                self.next.insert((client, key.clone()), events.last().and_then(after).unwrap_or(*from));
            }
            (Op::Other { key, argument: Value::Int(from), .. }, Outcome::Failed(_), Some(client)) => {
                let later: Vec<i64> = self
                    .revisions
                    .get(key)
                    .into_iter()
                    .flatten()
                    .copied()
                    .filter(|known| known > from)
                    .collect();
                self.next.extend(later.get(later.len() / 2).map(|halfway| ((client, key.clone()), *halfway)));
            }
            (_, Outcome::Ok(Reply::Value(Value::Int(revision))), None) => {
                let known = self.revisions.entry(op.key().clone()).or_default();
                known.insert(*revision);
                if known.len() > REMEMBERED {
                    known.pop_first();
                }
            }
            _ => {}
        }
    }

    /// A watch of each key from its last change on.
    fn final_reads(&mut self) -> Vec<Op> {
        self.revisions
            .iter()
            .filter_map(|(key, known)| Some(call("watch", key.clone(), Value::Int(*known.last()?))))
            .collect()
    }
}
