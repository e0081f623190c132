//! `log`: unique messages sent to logs, and polled by their offsets.
//!
//! ```yaml
//! workload: { kind: log, keys: 4, mix: { send: 1, poll: 1 } }
//! ```
//!
//! Several clients see each message. At the end, every log is read from offset 0 to its end. A poll may return any part of the log,
//! so a final poll that ends before a known message is repeated.
//!
//! `poll-keys`, `commit-offsets` and `list-offsets` are for the exercise `kafka` of Maelstrom. Each names several logs in its argument.

use std::collections::BTreeMap;

use vocabulary::params::{Params, Setting, SettingType};
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

use super::{AfterRestore, WorkloadKind, call};
use crate::draw::{Draw, Draws};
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
        Setting {
            name: "from",
            kind: SettingType::Word(&["newest", "own"]),
            default: Some("newest"),
            doc: "Whether a poll begins a little before the newest message that any client has polled, or after the last one of this client.",
        },
    ],
    functions: |params| [&WORDS[..2], &settings::weighted(params, &WORDS[2..])].concat(),
    model: "log",
    checks: &["log-order"],
    optional_checks: &[],
    after_restore: AfterRestore::Invalid("a restored store reuses offsets that a client may still hold"),
    build,
};

const WORDS: [&str; 5] = ["send", "poll", "poll-keys", "commit-offsets", "list-offsets"];
/// With `from: newest`, a poll begins less than this many offsets before the newest one.
const OVERLAP: u32 = 8;
/// With `from: own`, one poll in this many begins at 0 again, as a new consumer does.
const REWIND_EVERY: u32 = 8;
/// A call names at most this many logs.
const LOGS_MAX: usize = 4;
/// Final polls are repeated this often at one offset, at all nodes together.
const REPEATS_MAX: u32 = 32;

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    Ok(Box::new(Log {
        draws: Draws::of(params, &WORDS, clients, seed)?,
        keys: KeyPool::of('g', params)?,
        values: UniqueValues::new(clients)?,
        from_own: settings::is(params, "from", "own"),
        callers: BTreeMap::new(),
        logs: BTreeMap::new(),
    }))
}

struct Log {
    draws: Draws,
    keys: KeyPool,
    values: UniqueValues,
    from_own: bool,
    /// The client of each open call.
    callers: BTreeMap<ProcessId, usize>,
    logs: BTreeMap<Key, Progress>,
}

/// What the answers have shown of one log.
#[derive(Default)]
struct Progress {
    /// The highest offset in any answer.
    known: Option<i64>,
    /// For each client, the highest offset that it has polled.
    polled: BTreeMap<usize, i64>,
    /// For each offset, how often a final poll from there was repeated.
    repeats: BTreeMap<i64, u32>,
}

impl Log {
    /// The offset at which a poll begins.
    fn start(&self, client: usize, key: &Key, pick: u32) -> i64 {
        let Some(log) = self.logs.get(key) else { return 0 };
        let last = match self.from_own {
            true if pick.is_multiple_of(REWIND_EVERY) => None,
            true => log.polled.get(&client).copied(),
            false => log.polled.values().max().map(|newest| newest.saturating_sub((pick % OVERLAP).into())),
        };
        last.map_or(0, |last| last.saturating_add(1).max(0))
    }

    /// A call that names the log `first`, and those of the next slots.
    fn of_several(&mut self, client: usize, first: Key, draw: Draw) -> Op {
        let slots = self.keys.in_use();
        let count = (2 + (draw.pick >> 16) as usize % (LOGS_MAX - 1)).min(slots);
        let mut keys = vec![first.clone()];
        keys.extend((1..count).map(|more| self.keys.take((draw.slot + more) % slots)));
        let name = |key: &Key| Value::Text(key.0.clone());
        let pair = |key: &Key, offset| Value::List(vec![name(key), Value::Int(offset)]);
        let processed = |key| Some(pair(key, *self.logs.get(key)?.polled.get(&client)?));
        let commits: Vec<Value> = keys.iter().filter_map(processed).collect();
        let (function, entries) = match WORDS[draw.function] {
            "poll-keys" => {
                ("poll-keys", keys.iter().map(|key| pair(key, self.start(client, key, draw.pick))).collect())
            }
            "list-offsets" => ("list-offsets", keys.iter().map(name).collect()),
            // A client commits only what it has polled.
            _ if commits.is_empty() => return call("poll", first, Value::Int(0)),
            commit => (commit, commits),
        };
        call(function, first, Value::List(entries))
    }

    fn note_poll(&mut self, client: Option<usize>, key: Key, messages: &Value) {
        let (Some(last), log) = (last_offset(messages), self.logs.entry(key).or_default()) else { return };
        log.known = log.known.max(Some(last));
        if let Some(client) = client {
            let polled = log.polled.entry(client).or_insert(last);
            *polled = last.max(*polled);
        }
    }
}

fn items(value: &Value) -> &[Value] {
    if let Value::List(items) = value { items } else { &[] }
}

/// The offset of the last message that a poll has returned.
fn last_offset(messages: &Value) -> Option<i64> {
    match items(items(messages).last()?) {
        [Value::Int(offset), _] => Some(*offset),
        _ => None,
    }
}

impl Workload for Log {
    fn next(&mut self, cx: &Context) -> Step {
        let draw = self.draws.next(cx.client);
        let key = self.keys.take(draw.slot);
        self.callers.insert(cx.process, cx.client);
        Step::Call(match WORDS[draw.function] {
            "send" => call("send", key, self.values.fresh(cx.client)),
            "poll" => call("poll", key.clone(), Value::Int(self.start(cx.client, &key, draw.pick))),
            _ => self.of_several(cx.client, key, draw),
        })
    }

    fn completed(&mut self, process: ProcessId, op: &Op, outcome: &Outcome) {
        let client = self.callers.remove(&process);
        let Outcome::Ok(Reply::Value(answer)) = outcome else { return };
        match (op.name(), answer) {
            ("send", Value::Int(offset)) => {
                let log = self.logs.entry(op.key().clone()).or_default();
                log.known = log.known.max(Some(*offset));
            }
            ("poll", messages) => self.note_poll(client, op.key().clone(), messages),
            ("poll-keys", logs) => {
                for log in items(logs) {
                    if let [Value::Text(key), messages] = items(log) {
                        self.note_poll(client, Key(key.clone()), messages);
                    }
                }
            }
            _ => {}
        }
    }

    fn final_reads(&mut self) -> Vec<Op> {
        self.keys.touched().iter().map(|key| call("poll", key.clone(), Value::Int(0))).collect()
    }

    fn next_final_read(&mut self, answered: &Op, reply: &Reply) -> Option<Op> {
        let (Op::Other { key, argument: Value::Int(from), .. }, Reply::Value(messages)) = (answered, reply)
        else {
            return None;
        };
        if let Some(last) = last_offset(messages).filter(|last| last >= from) {
            return Some(call("poll", key.clone(), Value::Int(last.checked_add(1)?)));
        }
        let log = self.logs.get_mut(key).filter(|log| log.known >= Some(*from))?;
        let repeats = log.repeats.entry(*from).or_default();
        *repeats += 1;
        (*repeats <= REPEATS_MAX).then(|| answered.clone())
    }
}

#[cfg(test)]
mod tests {
    use vocabulary::params::Param;

    use super::*;
    use crate::testing;

    fn messages(offsets: &[i64]) -> Value {
        Value::List(offsets.iter().map(|offset| Value::List(vec![Value::Int(*offset), Value::Nil])).collect())
    }

    #[test]
    fn final_polls_go_on_after_a_part_and_after_nothing_while_a_message_is_missing() {
        let mut log = build(&testing::defaults(&KIND), 1, 1).unwrap();
        let of = |function, number| call(function, Key::new("g"), Value::Int(number));
        log.completed(ProcessId(0), &of("send", 1000), &Outcome::Ok(Reply::Value(Value::Int(5))));
        let mut after =
            |from, offsets: &[i64]| log.next_final_read(&of("poll", from), &Reply::Value(messages(offsets)));
        assert_eq!(after(0, &[0, 2]), Some(of("poll", 3)));
        assert_eq!(std::iter::from_fn(|| after(3, &[])).count(), REPEATS_MAX as usize);
        assert_eq!(after(3, &[5]), Some(of("poll", 6)));
        assert_eq!(after(6, &[]), None);
    }

    #[test]
    fn a_consumer_asks_and_commits_only_offsets_that_it_has_reached_itself() {
        let mut params = testing::defaults(&KIND);
        assert_eq!((KIND.functions)(&params), ["send", "poll"]);
        let mix = ["poll-keys", "commit-offsets"].map(|word| (word.to_owned(), 1));
        params.0.insert("mix".to_owned(), Param::Weights(mix.into()));
        params.0.insert("from".to_owned(), Param::Text("own".to_owned()));
        let mut log = build(&params, 2, 1).unwrap();
        let mut asked = std::collections::BTreeSet::new();
        for client in [0, 1].repeat(100) {
            let process = ProcessId(client as u64);
            let Step::Call(op) = log.next(&Context { client, process, now_ns: 0 }) else { panic!("no call") };
            let Op::Other { argument, .. } = &op else { panic!("{op:?}") };
            asked.extend(
                items(argument).iter().map(|pair| (client, op.name().to_owned(), items(pair)[1].to_string())),
            );
            // Only the node of client 0 has a message.
            let answer = Outcome::Ok(Reply::Value(if client == 0 { messages(&[40]) } else { Value::Nil }));
            log.completed(process, &call("poll", op.key().clone(), Value::Int(0)), &answer);
        }
        let expected = [
            (0, "commit-offsets", "40"),
            (0, "poll-keys", "0"),
            (0, "poll-keys", "41"),
            (1, "poll-keys", "0"),
        ];
        assert_eq!(
            asked,
            expected.map(|(client, name, offset)| (client, name.to_owned(), offset.to_owned())).into()
        );
    }
}
