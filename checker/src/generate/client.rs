//! A client of the simulated store: at most one open call, and what it saw last.

use crate::history::{Key, Op, ProcessId, Reply, Value};

pub(super) struct InvokedCall {
    pub(super) op: Op,
    /// The reply to the call, once the call took effect.
    pub(super) reply: Option<Reply>,
    /// Whether its outcome will be unknown.
    pub(super) ends_unknown: bool,
}

pub(super) struct GeneratedClient {
    pub(super) process: ProcessId,
    pub(super) open: Option<InvokedCall>,
    /// The key and the value that the client read last.
    pub(super) seen: Option<(Key, Value)>,
    /// The lock that the client holds.
    pub(super) holds: Option<Key>,
}

impl GeneratedClient {
    pub(super) fn new(process: ProcessId) -> Self {
        GeneratedClient { process, open: None, seen: None, holds: None }
    }

    pub(super) fn invoke(&mut self, op: Op) {
        self.open = Some(InvokedCall { op, reply: None, ends_unknown: false });
    }

    /// Remembers what its open call answered, where a CAS could use it.
    pub(super) fn saw(&mut self, reply: &Reply) {
        if let (Some(open), Reply::Value(value @ (Value::Int(_) | Value::Nil))) = (&self.open, reply) {
            self.seen = Some((open.op.key().clone(), value.clone()));
        }
    }
}
