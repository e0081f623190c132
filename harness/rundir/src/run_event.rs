//! The one type at which a run and its reporters meet.
//!
//! The process inside the sandbox writes these as JSON lines to its standard output; the process outside reads them
//! and hands them to whatever shows them. A reporter sees nothing else of a run until the run directory is judged.

use serde::{Deserialize, Serialize};
use suite::Lack;

/// The stages of a run, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    /// The nodes are being started.
    Starting,
    /// Clients work and nothing is broken yet.
    WarmUp,
    /// Clients work while faults come and go.
    Faults,
    /// Everything is undone from the ledger.
    Healing,
    /// Clients work until the cluster has shown progress.
    Recovery,
    /// Clients are silent until all nodes have applied the same.
    Settling,
    /// The final state is read.
    FinalReads,
    /// The nodes are being stopped.
    Stopping,
}

impl Phase {
    /// A word or two for the status line.
    pub fn label(self) -> &'static str {
        match self {
            Phase::Starting => "starting",
            Phase::WarmUp => "warm-up",
            Phase::Faults => "faults",
            Phase::Healing => "healing",
            Phase::Recovery => "recovery",
            Phase::Settling => "settling",
            Phase::FinalReads => "final reads",
            Phase::Stopping => "stopping",
        }
    }
}

/// Counts of completed calls.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallCounts {
    /// Took effect.
    pub ok: u64,
    /// Provably without effect.
    pub failed: u64,
    /// Of unknown outcome.
    pub unknown: u64,
}

/// One thing that happened in a run. Times are nanoseconds since the start of the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "event")]
pub enum RunEvent {
    /// A phase began.
    Phase { at: u64, phase: Phase },
    /// Some time has passed.
    Progress {
        at: u64,
        /// Calls so far.
        calls: CallCounts,
        /// The known state of leadership: "n3 leads term 7".
        leader: Option<String>,
        /// The faults in force, as short texts.
        active: Vec<String>,
    },
    /// A fault was installed, skipped, or undone.
    Fault {
        at: u64,
        /// One line: "partition isolate-leader n3 | n1 n2 n4 n5: installed".
        text: String,
    },
    /// A step of a scenario is done, or was missed.
    Step {
        at: u64,
        /// One line: "campaign: n1: told to stand for election, which it has begun".
        text: String,
    },
    /// A node's process exited although no fault killed it.
    NodeExited {
        at: u64,
        node: String,
        /// How: "signal 6".
        status: String,
    },
    /// The nodes are kept running for the user to look at.
    Kept {
        /// The command to type in order to reach the nodes.
        hint: String,
    },
    /// The run could not be carried out; says nothing about the system under test.
    HarnessFailure {
        /// The message: the problem, its place, and the remedy.
        message: String,
        /// Whether the harness has worked, and the store did not come up as its file and the suite describe it.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_setup_error: bool,
    },
    /// This host cannot run it.
    Unavailable {
        /// The missing requirement, and how to get it.
        message: String,
        lack: Lack,
    },
    /// The run is over and its directory complete.
    Finished {
        at: u64,
        /// Whether the user cut it short.
        interrupted: bool,
    },
}
