//! The operations of steps, as they were read: what is called, of whom, and what has to come of it.
//!
//! Invariant: values are still expressions, because a binding may stand there; the name that an operation goes by is one that
//! steps after it may use.

use serde::{Deserialize, Serialize};

use super::expr::Text;
use super::model::RunMode;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StepOperation {
    pub call: ScriptCall,
    /// This node alone is asked; any if absent.
    pub at: Option<Text>,
    /// With `at`: whose answer the step needs.
    #[serde(default, skip_serializing_if = "AnsweredBy::is_node")]
    pub answered_by: AnsweredBy,
    /// Without `at`: the node that is asked first.
    #[serde(default, skip_serializing_if = "Via::is_any")]
    pub via: Via,
    /// The name of the operation in conditions.
    pub name: Option<String>,
    /// The expected outcome of the operation; anything if empty.
    pub expect: Vec<OpExpect>,
    /// The value that a read has to return.
    pub sees: Option<Text>,
    /// How long it may take until its outcome is unknown, in nanoseconds, where it says so.
    pub timeout_ns: Option<u64>,
    /// How a read is answered, where it says so.
    pub mode: Option<stores::system::ReadMode>,
    pub write_mode: WriteUse,
    /// Whose session it belongs to; one of its own if absent.
    pub client: Option<String>,
    /// The retries after an attempt without a definite answer.
    pub retries: Retries,
    /// Whether the step ends when it does.
    #[serde(rename = "ground")]
    pub run_mode: RunMode,
    /// How long `pending` has to last, in nanoseconds.
    pub pending_ns: u64,
}

/// Who may answer a call that a step sends to one node. A client program may route it to another one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AnsweredBy {
    /// The step tests its node, so the answer of another one leaves the scenario untested.
    #[default]
    Node,
    /// The node is only a way into the cluster.
    Any,
}

impl AnsweredBy {
    fn is_node(&self) -> bool {
        *self == Self::Node
    }
}

/// Where a call begins that may go to any node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Via {
    /// The call is sent at once.
    #[default]
    Any,
    /// The call waits for a leader that can reach a majority, and begins there.
    Leader,
}

impl Via {
    fn is_any(&self) -> bool {
        *self == Self::Any
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WriteUse {
    #[default]
    Plain,
    /// The written value or the lock expires after the given number of milliseconds.
    Expiring(u64),
    /// The write takes effect only while a lock is held under the token that an operation was given.
    Fenced {
        /// The key of the lock.
        lock: String,
        /// The name of the operation that took the lock.
        by: String,
    },
    /// Applying the write causes a panic on the given node, or on all nodes for `None`.
    Poison(Option<Text>),
}

/// A call of a step. Values are expressions, because a binding may stand there.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ScriptCall {
    pub function: OpFunction,
    pub key: String,
    /// The value to write, append or add; what a compare-and-set writes.
    pub value: Option<Text>,
    /// The value that a compare-and-set expects.
    pub expected: Option<Text>,
    /// How many bytes the value is made to have, where it says so.
    pub bytes: Option<usize>,
    /// The time to live of a lease.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ttl_seconds: Option<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OpFunction {
    /// Write a register.
    Put,
    /// Read a register or a list.
    Get,
    Delete,
    Cas,
    /// Append to a list.
    Append,
    Add,
    Members,
    Lock,
    /// Release a lock.
    Unlock,
    /// Write a key that expires.
    GrantLease,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OpExpect {
    /// The operation takes effect.
    Ok,
    /// The operation provably has no effect.
    Failed,
    Unknown,
    /// The operation is not answered for a while, and stays open.
    Pending,
}

/// The party that repeats an operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Retries {
    /// Nobody: an attempt without a definite answer ends it, with an unknown outcome.
    #[default]
    None,
    /// A step `retry`.
    ByHand,
}

impl OpFunction {
    /// The name that the history has for it.
    pub fn name(self) -> &'static str {
        match self {
            OpFunction::Put => "write",
            OpFunction::Get => "read",
            OpFunction::Delete => "delete",
            OpFunction::Cas => "cas",
            OpFunction::Append => "append",
            OpFunction::Add => "add",
            OpFunction::Members => "members",
            OpFunction::Lock => "acquire",
            OpFunction::Unlock => "release",
            OpFunction::GrantLease => "grant-lease",
        }
    }
}
