//! Calls and their answers. The workloads, the clients of every store and the models share them.

use std::fmt;
use std::sync::Arc;

use crate::value::{TEXT_SHOWN, Value, by_its_ends, visible};

/// The prefix of the keys that a workload writes only once. The final reads take a sample of them.
pub const WRITE_ONCE_PREFIX: &str = "once-";

/// A key of the store. Cheap to clone.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Key(pub Arc<str>);

/// One call, as a client makes it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Op {
    /// Read one register.
    Read { key: Key },
    /// Write one register blindly.
    Write {
        key: Key,
        /// The value of the key after the write.
        value: Value,
    },
    /// Write `new` if the register holds `expected`.
    Cas {
        key: Key,
        /// The value that the key must hold before the CAS.
        expected: Value,
        /// The value of the key after the CAS.
        new: Value,
    },
    /// Remove the key.
    Delete { key: Key },
    /// Append one element to the list at `key`. The result of a read of that key is a [`Value::List`].
    Append {
        key: Key,
        /// The new last element.
        value: Value,
    },
    /// Add one element to the grow-only set `key`.
    Add { key: Key, value: Value },
    /// Read the whole set `key`. The reply is a [`Value::List`] in no particular order.
    Members { key: Key },
    /// Any other function, which a model knows by its name: `enqueue`, `acquire`, one of a model of your own. The reply is
    /// [`Reply::Value`] where there is a result, and [`Reply::Done`] otherwise.
    Other {
        /// The queue, lock or other object that the call works on.
        key: Key,
        function: Arc<str>,
        /// The argument of the call; [`Value::Nil`] if there is none.
        argument: Value,
    },
}

/// The answer of a call that took effect.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Reply {
    /// The call took effect and has nothing to say (write, append, add, delete, a CAS that swapped).
    Done,
    /// The value that a read saw.
    Value(Value),
    /// A CAS found another value than the expected one; that value if the system reports it.
    Mismatch(Option<Value>),
}

/// The logical process that made a call: it has at most one call open, and after an unknown outcome it is never used
/// again (its client goes on under a new id).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
pub struct ProcessId(pub u64);

/// The outcome of a call that has ended.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The call took effect, between invocation and completion, and this is what it answered.
    Ok(Reply),
    /// The call provably had no effect; why that is provable ("connection refused", "not the leader").
    Failed(String),
    /// The call may have taken effect, or may yet: a timeout, a cut connection, a 5xx.
    Unknown(String),
}

impl Key {
    pub fn new(name: impl AsRef<str>) -> Self {
        Self(Arc::from(name.as_ref()))
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Escapes control characters and shortens a long key, for display. The field holds the exact name.
impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&by_its_ends(&visible(&self.0), TEXT_SHOWN))
    }
}

impl Op {
    /// The key that this call touches.
    pub fn key(&self) -> &Key {
        match self {
            Op::Read { key }
            | Op::Write { key, .. }
            | Op::Cas { key, .. }
            | Op::Delete { key }
            | Op::Append { key, .. }
            | Op::Add { key, .. }
            | Op::Members { key }
            | Op::Other { key, .. } => key,
        }
    }

    /// The key that this call touches, to be renamed.
    pub fn key_mut(&mut self) -> &mut Key {
        match self {
            Op::Read { key }
            | Op::Write { key, .. }
            | Op::Cas { key, .. }
            | Op::Delete { key }
            | Op::Append { key, .. }
            | Op::Add { key, .. }
            | Op::Members { key }
            | Op::Other { key, .. } => key,
        }
    }

    /// The name of the function, as the history file spells it.
    pub fn name(&self) -> &str {
        match self {
            Op::Read { .. } => "read",
            Op::Write { .. } => "write",
            Op::Cas { .. } => "cas",
            Op::Delete { .. } => "delete",
            Op::Append { .. } => "append",
            Op::Add { .. } => "add",
            Op::Members { .. } => "members",
            Op::Other { function, .. } => function,
        }
    }

    /// Whether the call can only observe. A read whose outcome is unknown had no effect anyway.
    pub fn is_read(&self) -> bool {
        matches!(self, Op::Read { .. } | Op::Members { .. }) || self.name() == "balances"
    }
}
