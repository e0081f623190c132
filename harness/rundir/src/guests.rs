//! Guests: people and programs that take part in a run over its socket. `docs/reference/socket.md` has the protocol.
//!
//! Invariant: the record holds all that the judge needs to know of them.

use serde::{Deserialize, Serialize};

use crate::Nanos;

/// What the guests of a run did.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GuestRecord {
    /// Whether the steps came from them.
    pub is_live: bool,
    /// How many calls of their steps were acknowledged.
    pub step_calls: u64,
    /// How many of their steps were refused or missed.
    pub failed_steps: u64,
    /// How many calls they have recorded themselves, and how many of those were acknowledged.
    pub own_calls: u64,
    pub own_calls_ok: u64,
    /// How many programs were started in the clients' network. Their calls may be missing from the history.
    pub programs: u64,
    pub command: Option<CommandRecord>,
}

/// The command whose exit code is a check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CommandRecord {
    /// As a shell reads it.
    pub text: String,
    /// When it exited by itself, and its exit code. A signal is encoded as a shell encodes it.
    pub ended: Option<(Nanos, i32)>,
}
