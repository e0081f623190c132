//! The commands and replies of the state machine: the vocabulary, without behaviour.
//!
//! Invariant: these types are on disk and on the wire, encoded by postcard, so variants are only added at the end.
//! Deliberately without knowledge of HTTP: names and shapes there are `http`'s.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::sessions::SessionCall;

/// A client's command for the state machine, which goes through the log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Command {
    /// Read a key at this place of the log.
    Get(String),
    /// Bind a key to a text, whatever it was before.
    Put(String, #[serde(deserialize_with = "shared")] Arc<str>),
    /// Remove a key.
    Delete(String),
    /// Bind a key to a text if it is bound to another one now.
    Cas(Cas),
    /// Add an element at the end of the list under a key.
    Append(String, #[serde(deserialize_with = "shared")] Arc<str>),
    /// Add an element to the set under a key.
    Add(String, #[serde(deserialize_with = "shared")] Arc<str>),
    /// Bind a key to a text that expires after this many milliseconds.
    PutFor(String, #[serde(deserialize_with = "shared")] Arc<str>, u64),
    /// Add to the number under a key, 0 if there is none.
    Increment(String, i64),
    /// Take the lock under a key, unless somebody else has it.
    Lock(Lock),
    /// Give the lock under a key back, if this owner has it.
    Unlock(String, Arc<str>),
    /// Carries only the proposer's clock, so that keys expire even without writes.
    Tick,
    /// A command whose application panics: what a bug in a state machine looks like. Only an experiment sends it.
    Poison(Poison),
    /// Bind a key to a text, if a lock is held under a token: a write that a client that has lost the lock cannot make any more.
    PutFenced(Fenced),
}

/// Deserializes a string directly into an `Arc<str>`. Serde's own way goes through a `Box`, which costs
/// another copy.
fn shared<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Arc<str>, D::Error> {
    struct Text;
    impl Visitor<'_> for Text {
        type Value = Arc<str>;
        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a text")
        }
        fn visit_str<E: Error>(self, text: &str) -> Result<Arc<str>, E> {
            Ok(text.into())
        }
    }
    deserializer.deserialize_str(Text)
}

impl Command {
    /// The key of the command, or the empty string if it has none.
    pub fn key(&self) -> &str {
        match self {
            Command::Get(key)
            | Command::Put(key, _)
            | Command::Delete(key)
            | Command::Append(key, _)
            | Command::Add(key, _)
            | Command::PutFor(key, ..)
            | Command::Increment(key, _)
            | Command::Unlock(key, _) => key,
            Command::Cas(cas) => &cas.key,
            Command::Lock(lock) => &lock.key,
            Command::Poison(poison) => &poison.key,
            Command::PutFenced(fenced) => &fenced.key,
            Command::Tick => "",
        }
    }

    /// Whether its result is the same in every state, so that it can be answered before it is applied.
    pub fn is_blind(&self) -> bool {
        matches!(self, Command::Put(..) | Command::PutFor(..) | Command::Delete(_))
    }
}

/// A compare-and-set.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Cas {
    pub key: String,
    /// The value that the key must have; `None`: it must not exist.
    pub expected: Option<Arc<str>>,
    /// The new value.
    pub new: Arc<str>,
}

/// A request for a lock.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lock {
    pub key: String,
    /// The client that wants the lock. The current holder gets the same token again.
    pub owner: Arc<str>,
    /// After how many milliseconds the lock expires; `None`: never.
    pub ttl_ms: Option<u64>,
}

/// A put of the holder of a lock.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Fenced {
    pub key: String,
    /// The new value.
    pub value: Arc<str>,
    /// The key of the lock.
    pub lock: String,
    /// The token under which the lock was taken.
    pub token: u64,
}

/// A put that some replicas cannot apply.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Poison {
    pub key: String,
    /// The new value at the replicas that can apply it.
    pub value: Arc<str>,
    /// The number of the only node that panics; `None`: all do.
    pub only: Option<u16>,
}

/// An entry's payload: a command and, for an exactly-once write, its place in a session.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Proposal {
    /// The proposer's clock, in milliseconds since 1970: what the state machine knows of time.
    pub stamp_ms: u64,
    /// The place in a session.
    pub session: Option<SessionCall>,
    pub command: Command,
}

impl Proposal {
    /// The bytes that go into the log.
    pub fn encode(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("a command always encodes into memory")
    }

    /// The command in these bytes of the log, if they are one.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        postcard::from_bytes(bytes).ok()
    }
}

/// The value of a key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum StoredValue {
    Text(Arc<str>),
    /// A list, in the order of the log.
    List(Vec<Arc<str>>),
    /// A grow-only set.
    Set(BTreeSet<Arc<str>>),
    /// A lock that this owner has; the token rises with every owner (a fencing token).
    Lock(Arc<str>, u64),
}

impl StoredValue {
    /// The name of the value's type.
    pub fn kind(&self) -> &'static str {
        match self {
            StoredValue::Text(_) => "text",
            StoredValue::List(_) => "list",
            StoredValue::Set(_) => "set",
            StoredValue::Lock(..) => "lock",
        }
    }
}

/// A reply of the state machine.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum CommandReply {
    /// The write took effect.
    Done,
    /// The key is bound to this.
    Value(Option<StoredValue>),
    /// The compare-and-set took effect.
    Swapped,
    /// The compare-and-set failed, because the key has this value.
    NotSwapped(Option<StoredValue>),
    /// The key is bound to something that the command does not work on. No effect.
    WrongType(String),
    /// The session was forgotten; whether the command took effect earlier is not known any more. No effect now.
    SessionExpired,
    /// The session has a later command already. No effect now.
    StaleSequence {
        /// The last number that was applied.
        last: u64,
    },
    /// The bytes are not a command. No effect.
    Malformed,
    /// The number is this now.
    Number(i64),
    /// The lock is the asker's, under this fencing token.
    Locked(u64),
    /// The client does not hold the lock, so its lock, unlock or fenced write had no effect. Holds the value
    /// of the lock's key.
    NotLocked(Option<StoredValue>),
    /// Applying the command panicked, and the rules say that the entry is left out.
    Skipped,
}
