//! `lock`: clients take a lock, write under it, and release it.
//!
//! ```yaml
//! workload: { kind: lock, writes: fenced, hold: 10ms }
//! ```
//!
//! An acquire answers a fencing token. The holder writes the register `<lock>-data` twice, with `hold` between the writes. A
//! `fenced-write` carries `[lock, token, value]`, so that the store can refuse a holder whose lock has ended. Each attempt has a new
//! owner, so a release that arrives late cannot end a later turn. A fault can leave a lock taken forever. Such a lock is replaced
//! after `ops-per-key` attempts.

use std::collections::{BTreeMap, VecDeque};

use vocabulary::params::{Params, Setting, SettingType};
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

use super::{AfterRestore, WorkloadKind, call};
use crate::draw::Draws;
use crate::keys::KeyPool;
use crate::settings;
use crate::step::{Context, Step, Workload};
use crate::values::UniqueValues;

pub(super) const KIND: WorkloadKind = WorkloadKind {
    name: "lock",
    summary: "clients take a lock, write under it, and release it",
    sees: "calls like `acquire k1-0 17003 -> 42` and `release k1-0 17003`",
    example: "workload: { kind: lock, writes: fenced, hold: 10ms }\n",
    settings: &[
        settings::keys("4"),
        settings::ops_per_key("40"),
        settings::SPREAD,
        Setting {
            name: "writes",
            kind: SettingType::Word(&["fenced", "plain"]),
            default: Some("fenced"),
            doc: "Whether the writes of a holder carry its token.",
        },
        Setting {
            name: "hold",
            kind: SettingType::Duration,
            default: Some("10ms"),
            doc: "The time between the two writes of a holder.",
        },
    ],
    functions: |params| vec!["acquire", "release", if is_fenced(params) { "fenced-write" } else { "write" }],
    model: "fenced-lock",
    checks: &["mutual-exclusion"],
    optional_checks: &[],
    after_restore: AfterRestore::ShowsLittle,
    build,
};

const WORDS: [&str; 1] = ["acquire"];

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    Ok(Box::new(Lock {
        draws: Draws::of(params, &WORDS, clients, seed)?,
        keys: KeyPool::of('k', params)?,
        values: UniqueValues::new(clients)?,
        fenced: is_fenced(params),
        hold_ns: settings::duration(params, "hold")?,
        acquiring: BTreeMap::new(),
        turns: BTreeMap::new(),
    }))
}

struct Lock {
    draws: Draws,
    keys: KeyPool,
    values: UniqueValues,
    fenced: bool,
    hold_ns: u64,
    /// The client of each process whose acquire is open.
    acquiring: BTreeMap<ProcessId, usize>,
    turns: BTreeMap<usize, VecDeque<Next>>,
}

fn is_fenced(params: &Params) -> bool {
    !settings::is(params, "writes", "plain")
}

/// The rest of the turn of a client that has a lock, or may have it.
enum Next {
    Call(Op),
    Hold,
}

impl Lock {
    fn write(&mut self, client: usize, lock: &Key, token: i64) -> Next {
        let key = Key::new(format!("{}-data", lock.0));
        let value = self.values.fresh(client);
        if !self.fenced {
            return Next::Call(Op::Write { key, value });
        }
        Next::Call(call(
            "fenced-write",
            key,
            Value::List(vec![Value::Text(lock.0.clone()), Value::Int(token), value]),
        ))
    }
}

impl Workload for Lock {
    fn next(&mut self, cx: &Context) -> Step {
        match self.turns.get_mut(&cx.client).and_then(VecDeque::pop_front) {
            Some(Next::Call(op)) => Step::Call(op),
            Some(Next::Hold) => Step::WaitUntil(cx.now_ns.saturating_add(self.hold_ns)),
            None => {
                self.acquiring.insert(cx.process, cx.client);
                let lock = self.keys.take(self.draws.next(cx.client).slot);
                Step::Call(call("acquire", lock, self.values.fresh(cx.client)))
            }
        }
    }

    fn completed(&mut self, process: ProcessId, op: &Op, outcome: &Outcome) {
        let (Some(client), Op::Other { key, argument: owner, .. }) = (self.acquiring.remove(&process), op)
        else {
            return;
        };
        let release = Next::Call(call("release", key.clone(), owner.clone()));
        let turn = match outcome {
            Outcome::Failed(_) => return,
            Outcome::Ok(Reply::Value(Value::Int(token))) => {
                [self.write(client, key, *token), Next::Hold, self.write(client, key, *token), release].into()
            }
            Outcome::Ok(_) | Outcome::Unknown(_) => [release].into(),
        };
        self.turns.insert(client, turn);
    }

    fn final_reads(&mut self) -> Vec<Op> {
        Vec::new()
    }
}
