//! The tasks that write for the audit, as far as the event loop controls them. Without an audit there are none.

use rundir::Phase;
use stores::system::NodeId;
use suite::WritesStep;
use tokio::sync::mpsc::UnboundedSender;
use tokio::task::JoinSet;

/// A step that adds writes or pauses them, with the actor.
pub(super) type StepRequest = (WritesStep, Option<NodeId>);

#[derive(Default)]
pub(super) struct AuditTasks {
    /// The tasks that write at a steady rate. They stop with the clients.
    pub(super) writers: JoinSet<()>,
    /// The task that carries out `fill`, `burst` and `pause-writes`. It stops with the faults.
    pub(super) steps: JoinSet<()>,
    pub(super) requests: Option<UnboundedSender<StepRequest>>,
}

impl AuditTasks {
    /// Returns false if no task will carry the step out.
    pub(super) fn request(&self, step: StepRequest) -> bool {
        self.requests.as_ref().is_some_and(|requests| requests.send(step).is_ok())
    }

    pub(super) fn enter(&mut self, phase: Phase) {
        if phase > Phase::Faults {
            self.steps.abort_all();
        }
        if phase >= Phase::Settling {
            self.writers.abort_all();
        }
    }
}
