//! The limits of a node as plain data.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The limits of a node; none by default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Limits {
    /// How many more files, sockets and the like each of its processes may open beside those that it has. Absent: as many as
    /// it could.
    pub descriptors: Option<u32>,
    /// How many more bytes of writable memory each of its processes may get beside those that it has. Absent: as many as it
    /// could.
    pub memory: Option<u64>,
    /// When it may run. Absent: always.
    pub duty: Option<Duty>,
}

impl Limits {
    /// Whether they excuse an exit of the node, because the kernel may have refused what it asked for.
    pub fn may_crash_node(&self) -> bool {
        self.descriptors.is_some() || self.memory.is_some()
    }
}

/// A node runs for a part of each period and is stopped for the rest of it, as a container does that has used up its quota.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Duty {
    /// How long it runs in each period, in microseconds.
    pub run_us: u32,
    /// How long it is stopped after that, in microseconds.
    pub stop_us: u32,
}

/// The limits of a node, and what they did since they were set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LimitState {
    pub limits: Limits,
    /// How many descriptors its processes have open.
    pub open: u64,
    /// The fewest descriptors that any process may still open. `None` without a limit or without a process.
    pub left: Option<u64>,
    /// How many bytes of writable memory its processes have, used or not.
    pub memory: u64,
    /// The fewest bytes that any process may still allocate. `None` without a limit or without a process.
    pub memory_left: Option<u64>,
    /// How often it was stopped because of its duty.
    pub stops: u64,
    /// For how long in all it stood still because of its duty, at least.
    pub stopped: Duration,
    /// For how long in all it could run between that, at most.
    pub ran: Duration,
    /// How long its processes were on a processor since the duty was set, to 10 ms.
    pub used: Duration,
}
