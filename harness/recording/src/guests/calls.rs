//! The calls that guests make with their own clients, as events of the history.
//!
//! Invariant: a process has one open call at most, and none after one of unknown outcome. A call that its guest does not complete
//! stays unknown. An answer that does not fit its call is refused, and never guessed.

use std::collections::BTreeMap;

use checker::history::{Key, Op, Outcome, ProcessId, Reply, Value};
use script::eval::stored;
use serde::{Deserialize, Deserializer};
use serde_json::Value as Json;

#[derive(Debug, Deserialize)]
pub(crate) struct Invoked {
    f: String,
    key: String,
    #[serde(default)]
    value: Json,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Completed {
    call: u64,
    #[serde(rename = "type")]
    ending: Ending,
    /// `null` is an absent key, and no `value` is a mistake.
    #[serde(default, deserialize_with = "present")]
    value: Option<Json>,
    #[serde(default)]
    mismatch: bool,
    #[serde(default)]
    error: String,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Ending {
    Ok,
    Fail,
    #[serde(alias = "info")]
    Unknown,
}

fn present<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Json>, D::Error> {
    Json::deserialize(from).map(Some)
}

struct OpenCall {
    connection: u64,
    process: ProcessId,
    op: Op,
}

#[derive(Default)]
pub(super) struct Calls {
    pub(super) begun: u64,
    pub(super) acknowledged: u64,
    processes: u64,
    open: BTreeMap<u64, OpenCall>,
    /// The process under which each connection goes on.
    idle: BTreeMap<u64, ProcessId>,
}

impl Calls {
    /// Returns the number of the call, and what the history needs.
    pub(super) fn invoke(
        &mut self,
        connection: u64,
        invoked: &Invoked,
    ) -> Result<(u64, ProcessId, Op), String> {
        let op = op(invoked)?;
        let process = match self.idle.remove(&connection) {
            Some(idle) => idle,
            None => {
                self.processes += 1;
                ProcessId(rundir::GUEST_PROCESSES.start + self.processes)
            }
        };
        self.begun += 1;
        self.open.insert(self.begun, OpenCall { connection, process, op: op.clone() });
        Ok((self.begun, process, op))
    }

    pub(super) fn complete(&mut self, completed: &Completed) -> Result<(ProcessId, Outcome), String> {
        let number = completed.call;
        let call = self.open.get(&number).ok_or_else(|| format!("call {number} is not open"))?;
        let process = call.process;
        let outcome = outcome(&call.op, completed)?;
        // A call of unknown outcome may still take effect, so its process is not used again.
        if !matches!(outcome, Outcome::Unknown(_)) {
            self.idle.insert(call.connection, process);
        }
        self.acknowledged += u64::from(matches!(outcome, Outcome::Ok(_)));
        self.open.remove(&number);
        Ok((process, outcome))
    }

    /// Forgets a connection. Returns the processes of its open calls.
    pub(super) fn lose(&mut self, connection: u64) -> Vec<ProcessId> {
        self.idle.remove(&connection);
        let lost = self.open.extract_if(.., |_, call| call.connection == connection);
        lost.map(|(_, call)| call.process).collect()
    }
}

fn op(Invoked { f, key, value }: &Invoked) -> Result<Op, String> {
    let key = Key::new(key);
    let written = |value: &Json| match value {
        Json::Null | Json::Array(_) => Err(format!("`{f}` needs a text or a whole number to write")),
        _ => datum(value),
    };
    Ok(match (f.as_str(), value.as_array().map(Vec::as_slice)) {
        ("read", _) => Op::Read { key },
        ("members", _) => Op::Members { key },
        ("delete", _) => Op::Delete { key },
        ("write", _) => Op::Write { key, value: written(value)? },
        ("append", _) => Op::Append { key, value: written(value)? },
        ("add", _) => Op::Add { key, value: written(value)? },
        ("cas", Some([expected, new])) => Op::Cas { key, expected: datum(expected)?, new: written(new)? },
        ("cas", _) => return Err("the `value` of `cas` is [expected, new]".to_owned()),
        _ => {
            return Err(format!(
                "there is no function `{f}`; there is read, write, cas, delete, append, add and members"
            ));
        }
    })
}

fn outcome(op: &Op, completed: &Completed) -> Result<Outcome, String> {
    Ok(match (completed.ending, op, &completed.value) {
        (Ending::Fail, ..) => Outcome::Failed(completed.error.clone()),
        (Ending::Unknown, ..) => Outcome::Unknown(completed.error.clone()),
        (Ending::Ok, Op::Cas { .. }, _) if completed.mismatch => Outcome::Ok(Reply::Mismatch(None)),
        (Ending::Ok, ..) if completed.mismatch => return Err("only `cas` can end with `mismatch`".to_owned()),
        (Ending::Ok, Op::Read { .. }, Some(value))
        | (Ending::Ok, Op::Members { .. }, Some(value @ Json::Array(_))) => {
            Outcome::Ok(Reply::Value(datum(value)?))
        }
        (Ending::Ok, Op::Read { .. }, None) => {
            return Err("a read needs the `value` that it saw, or null for an absent key".to_owned());
        }
        (Ending::Ok, Op::Members { .. }, _) => return Err("`members` needs a list as its `value`".to_owned()),
        (Ending::Ok, ..) => Outcome::Ok(Reply::Done),
    })
}

/// Stores hold texts, so `7` equals `"7"`.
fn datum(value: &Json) -> Result<Value, String> {
    match value {
        Json::Null => Ok(Value::Nil),
        Json::String(text) => Ok(stored(text)),
        Json::Number(number) if !number.is_f64() => Ok(stored(&number.to_string())),
        Json::Array(items) => items.iter().map(datum).collect::<Result<_, _>>().map(Value::List),
        _ => Err(format!("a value is a text, a whole number, a list or null, not {value}")),
    }
}
