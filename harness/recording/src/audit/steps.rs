//! Carries out the steps `fill`, `burst` and `pause-writes`, on keys of the audit. The audit later reads a sample of those keys, and
//! compares the replicas on the writes of unknown outcome, so the steps need no check of their own.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use checker::history::Outcome;
use rundir::{Nanos, WritesRecord};
use stores::facts::Speaker;
use stores::system::NodeId;
use suite::WritesStep;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender};
use tokio::task::JoinSet;

use super::Auditor;
use crate::audit_tasks::StepRequest;
use crate::event_loop::Incoming;

/// The clients of a fill. With many, the store syncs their writes in batches.
const FILLERS: usize = 24;
/// The most clients of a step, if each of them is a process.
const FILLING_PROGRAMS: usize = 6;
const BURSTING_PROGRAMS: usize = 20;

impl Auditor {
    /// Carries out each request until it is aborted. The calls of a step may still be open when the next one begins.
    pub(super) async fn serve_steps(
        self: Arc<Self>,
        mut requests: UnboundedReceiver<StepRequest>,
        sender: UnboundedSender<Incoming>,
    ) {
        let mut steps = JoinSet::new();
        while let Some(request) = requests.recv().await {
            steps.spawn(Arc::clone(&self).carry_out(request, sender.clone()));
        }
    }

    /// Sends [`Incoming::Written`] when the next step may follow.
    async fn carry_out(self: Arc<Self>, (step, actor): StepRequest, sender: UnboundedSender<Incoming>) {
        let node = if matches!(step, WritesStep::Burst { .. }) { actor } else { None };
        let number = self.add_step(WritesRecord::new(step, self.clock.now(), node));
        let go_on = || {
            self.keys().steps[number].until = Some(self.clock.now());
            // Once the run is over, nobody listens.
            let _ = sender.send(Incoming::Written);
        };
        match step {
            WritesStep::Fill { writes, within_ns } => {
                let calls = self.fill(number, writes, within_ns).await;
                go_on();
                calls.join_all().await;
            }
            WritesStep::Burst { writes } => {
                let calls = match node {
                    Some(node) => self.burst(number, writes, node),
                    None => JoinSet::new(),
                };
                go_on();
                calls.join_all().await;
            }
            WritesStep::PauseWrites { for_ns, ends_with_delete } => {
                let _paused = self.pause.write().await;
                if ends_with_delete {
                    self.delete_new_key(number).await;
                }
                go_on();
                tokio::time::sleep(Duration::from_nanos(for_ns) / self.clock.speed()).await;
            }
        }
    }

    /// The steps that have begun so far.
    pub(crate) fn steps(&self) -> Vec<WritesRecord> {
        self.keys().steps.clone()
    }

    fn add_step(&self, record: WritesRecord) -> usize {
        let steps = &mut self.keys().steps;
        steps.push(record);
        steps.len() - 1
    }

    /// Counts a write for the step of this number. Returns whether it was acknowledged.
    async fn counted(&self, step: usize, write: impl Future<Output = Outcome>) -> bool {
        self.keys().steps[step].sent += 1;
        let outcome = write.await;
        let record = &mut self.keys().steps[step];
        match outcome {
            Outcome::Ok(_) => record.acknowledged += 1,
            Outcome::Failed(_) => record.failed += 1,
            Outcome::Unknown(_) => {}
        }
        matches!(outcome, Outcome::Ok(_))
    }

    /// How many clients a step may add. A store file with a limit gets one, because the workload has the others.
    fn clients_of_step(&self, wanted: usize, programs_max: usize) -> usize {
        let limits = self.facts.limits;
        if limits.clients.is_some() || limits.rate().is_some() {
            1
        } else if self.facts.speaker == Speaker::Program {
            wanted.min(programs_max)
        } else {
            wanted
        }
    }

    /// Writes until enough writes are acknowledged, the time is over, or the cluster has stopped acknowledging. Returns the
    /// fillers whose last call is still open.
    async fn fill(self: &Arc<Self>, step: usize, writes: u64, within_ns: Nanos) -> JoinSet<()> {
        let deadline = self.clock.now().saturating_add(within_ns);
        let outage_deadline = Arc::new(AtomicU64::new(self.deadline()));
        let count = self.clients_of_step(FILLERS.min(writes as usize), FILLING_PROGRAMS);
        let mut fillers = JoinSet::new();
        for number in 0..count {
            let (auditor, outage_deadline) = (Arc::clone(self), Arc::clone(&outage_deadline));
            fillers.spawn(async move {
                // A filler leaves a node that does not answer, or the only filler could stay at the node that is away.
                let homes = auditor.serving().into_iter().cycle().skip(number);
                let mut writers = homes.map(|home| auditor.prober.through(home));
                let Some(mut writer) = writers.next() else { return };
                while auditor.keys().steps[step].acknowledged < writes
                    && auditor.clock.now() < deadline.min(outage_deadline.load(Ordering::Relaxed))
                {
                    if auditor.counted(step, auditor.write_new_key(&mut writer)).await {
                        outage_deadline.store(auditor.deadline(), Ordering::Relaxed);
                    } else if let Some(next) = writers.next() {
                        writer = next;
                    }
                }
            });
        }
        // The fillers at a node that is away wait for their timeouts, so the first one that is done ends the step.
        fillers.join_next().await;
        fillers
    }

    /// Sends the writes, each from a client of its own, because a node that is cut off answers none of them.
    fn burst(self: &Arc<Self>, step: usize, writes: u64, node: NodeId) -> JoinSet<()> {
        let mut calls = JoinSet::new();
        for _ in 0..self.clients_of_step(writes as usize, BURSTING_PROGRAMS) {
            let auditor = Arc::clone(self);
            calls.spawn(async move {
                auditor.counted(step, auditor.write_new_key(&mut auditor.prober.direct(node))).await;
            });
        }
        calls
    }

    /// Writes a key and deletes it, through one node after another until that is acknowledged.
    async fn delete_new_key(&self, step: usize) {
        for home in self.serving() {
            if self.counted(step, self.write_and_delete(&mut self.prober.through(home))).await {
                return;
            }
        }
    }
}
