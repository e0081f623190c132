//! The states of the process of a node, and the signals that change them.

use serde::{Deserialize, Serialize};

/// A signal that a fault sends to all processes of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeSignal {
    /// SIGKILL.
    Kill,
    /// The orderly stop of the store, which is SIGTERM by default.
    Terminate,
    /// SIGSTOP.
    Pause,
    /// SIGCONT.
    Resume,
}

/// The state of a node's process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProcessState {
    /// The process is running, as far as the kernel knows.
    Running,
    /// The process is stopped by `SIGSTOP`.
    Paused,
    /// The process does not exist.
    Down,
}

/// Whether a process has ever answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answered {
    /// A process that ends without being asked has refused to start.
    Never,
    Once,
}
