//! The seam between a recorded call and a store's wire protocol.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::SystemTime;

use vocabulary::{Op, Outcome, ProcessId};

use serde::{Deserialize, Serialize};

use crate::ids::{BoxFuture, NodeId};

pub use crate::drivers::http::lack;

/// The outcome of a call, and the node that handled it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Completion {
    pub outcome: Outcome,
    /// The node that the last request went to.
    pub node: Option<NodeId>,
}

/// The outcome of a call that may have taken effect. A read has no effect in any case.
pub(crate) fn unclear(op: &Op, why: String) -> Outcome {
    if op.is_read() { Outcome::Failed(why) } else { Outcome::Unknown(why) }
}

/// Under which number a write is sent, so that a store can tell a repetition from a new write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RequestNumber {
    /// The session. Clients number theirs from 1 on; a caller that chooses one takes it far from there.
    pub session: u64,
    /// The number in the session: from 1 on, never falling.
    pub sequence: u64,
}

/// The numbers of one new session. No earlier run has had it, so a cluster that starts from saved files does not know it.
pub struct RequestNumbers(RequestNumber);

impl Default for RequestNumbers {
    fn default() -> Self {
        static LAST: AtomicU64 = AtomicU64::new(0);
        // A number of JSON holds the microseconds since 1970 exactly.
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_micros() as u64;
        LAST.fetch_max(now, Ordering::Relaxed);
        Self(RequestNumber { session: LAST.fetch_add(1, Ordering::Relaxed), sequence: 0 })
    }
}

impl RequestNumbers {
    pub fn fresh(&mut self) -> RequestNumber {
        self.0.sequence += 1;
        self.0
    }

    /// The number that no update of the session has.
    pub(crate) fn none(&self) -> RequestNumber {
        RequestNumber { sequence: 0, ..self.0 }
    }
}

/// One client of a store. It has at most one call open.
///
/// The rule that everything depends on: `Outcome::Failed` only when the call provably had no effect and never will
/// (the connection was refused, the node said that it is not the leader, the compare failed), and `Outcome::Unknown`
/// for every write that timed out, was cut off after it may have been sent, or got a 5xx that does not rule an effect
/// out. Hidden retries and redirects of an HTTP library are off. A client may itself send a call again after an
/// answer that proves that the first attempt had no effect.
pub trait Client: Send + Sync {
    /// Performs one call and says how it ended. Returns within the operation timeout of the client plus a few
    /// milliseconds.
    fn call<'a>(&'a self, process: ProcessId, op: &'a Op) -> BoxFuture<'a, Completion>;

    /// Like [`Client::call`], under this number. That is how a call is repeated, here or through another client. A store that has no
    /// sessions cannot tell the difference.
    fn call_as<'a>(
        &'a self,
        process: ProcessId,
        op: &'a Op,
        number: RequestNumber,
    ) -> BoxFuture<'a, Completion> {
        let _ = number;
        self.call(process, op)
    }

    /// The highest index whose effects an answer has shown, for somebody who goes on through another client; 0 where the
    /// store reports none.
    fn seen(&self) -> u64 {
        0
    }

    /// Continues a session that has already seen the effects up to `index` through another client.
    fn has_seen(&self, index: u64) {
        let _ = index;
    }
}
