//! Processes of a node that die while its first process goes on.
//!
//! Invariant: the deaths include no signal of ours, and no first process, whose exit is the exit of the node.

use std::os::unix::process::ExitStatusExt;
use std::sync::Arc;
use std::time::Instant;

use nix::sys::signal::Signal;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::mpsc;

use super::node::NodeHost;
use crate::process::NodeProcess;
use crate::system::NodeId;
use crate::tracer::ProcessExit;

/// The signals of a program that has gone wrong. With the others, programs end their own children.
const CRASHES: [i32; 7] =
    [libc::SIGSEGV, libc::SIGBUS, libc::SIGILL, libc::SIGFPE, libc::SIGABRT, libc::SIGSYS, libc::SIGTRAP];
/// How many deaths of one kind a host keeps, so that harmless ones never crowd out a crash.
const KEPT_MAX: usize = 100;

/// A process of a node, other than its first, has died by a signal that the harness did not send.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProcessDeath {
    pub node: NodeId,
    pub at: Instant,
    /// The name of its program, as the kernel has it: 15 bytes at most.
    pub program: String,
    /// Such as "SIGSEGV".
    pub signal: String,
    /// Whether the signal stands for a defect, unlike SIGTERM, SIGPIPE or SIGKILL.
    pub is_crash: bool,
    /// Whether a fault may have caused it: a disk error, a limit, or the exit of the node.
    pub excused: bool,
}

/// The deaths on one host, over all its starts.
#[derive(Debug, Default)]
pub(super) struct Deaths(Mutex<DeathLog>);

#[derive(Debug, Default)]
struct DeathLog {
    deaths: Vec<ProcessDeath>,
    /// Whether a process of an earlier start was not traced.
    has_gaps: bool,
}

impl Deaths {
    pub(super) fn all(&self) -> Vec<ProcessDeath> {
        self.lock().deaths.clone()
    }

    pub(super) fn has_gaps(&self) -> bool {
        self.lock().has_gaps
    }

    fn add(&self, death: ProcessDeath) {
        let kind = |death: &ProcessDeath| (death.is_crash, death.excused);
        let mut log = self.lock();
        if log.deaths.iter().filter(|other| kind(other) == kind(&death)).count() < KEPT_MAX {
            log.deaths.push(death);
        }
    }

    fn lock(&self) -> MutexGuard<'_, DeathLog> {
        self.0.lock()
    }
}

/// Notes the processes that fail during one start of a node. Its disk had given `errors_before` until that start.
pub(super) async fn note_deaths(
    nodes: Arc<[NodeHost]>,
    node: NodeId,
    errors_before: u64,
    process: Arc<NodeProcess>,
    mut exits: mpsc::UnboundedReceiver<ProcessExit>,
) {
    let Some(host) = nodes.iter().find(|host| host.host() == node) else { return };
    while let Some(exit) = exits.recv().await {
        let is_ending = process.was_ending(exit.at);
        let of_a_fault = host.disk_errors_to_blame(errors_before) + process.errors_to_blame() > 0
            || process.limits_excuse_exit();
        if let Some(signal) = exit.status.signal() {
            let is_crash = CRASHES.contains(&signal);
            let signal = Signal::try_from(signal).map_or(format!("signal {signal}"), |name| name.to_string());
            let at = exit.at;
            let program = exit.program.clone();
            let excused = of_a_fault || is_ending || host.is_damaged();
            if is_crash && !excused {
                host.note_failure(exit.status, None);
            }
            if is_crash || !is_ending {
                host.deaths.add(ProcessDeath { node, at, program, signal, is_crash, excused });
            }
        }
        if of_a_fault && !is_ending {
            process.note_victim(exit);
        }
    }
    host.deaths.lock().has_gaps |= !process.sees_all_exits();
}
