//! Carries out the steps `fill`, `burst` and `pause-writes`, on keys of the audit. The audit later reads a sample of those keys, and
//! compares the replicas on the writes of unknown outcome, so the steps need no check of their own.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use rundir::{Nanos, WritesRecord};
use stores::facts::Speaker;
use stores::system::NodeId;
use suite::WritesStep;
use tokio::task::JoinSet;

use super::Auditor;
use crate::timeline::{Incoming, Timeline};

/// The clients of a fill. With many, the store syncs their writes in batches.
const FILLERS: usize = 24;
/// The most clients of a step, if each of them is a process.
const FILLING_PROGRAMS: usize = 6;
const BURSTING_PROGRAMS: usize = 20;

impl Timeline {
    /// Begins a step, which sends [`Incoming::Written`] when the next one may follow. The healing aborts it.
    pub(crate) fn begin_writes(&mut self, step: WritesStep, actor: Option<NodeId>) {
        let sender = self.sender.clone();
        // Once the run is over, nobody listens.
        let go_on = move || drop(sender.send(Incoming::Written));
        // The reader refuses a suite with such a step and no audit.
        let Some(auditor) = self.auditor.clone() else { return go_on() };
        let node = actor.filter(|_| matches!(step, WritesStep::Burst { .. }));
        let number =
            auditor.add_step(WritesRecord { step, at: self.clock.now(), node, sent: 0, acknowledged: 0 });
        self.step_writers.spawn(async move {
            match step {
                WritesStep::Fill { writes, within_ns } => {
                    let calls = auditor.fill(number, writes, within_ns).await;
                    go_on();
                    calls.join_all().await;
                }
                WritesStep::Burst { writes } => {
                    let calls = node.map(|node| auditor.burst(number, writes, node)).unwrap_or_default();
                    go_on();
                    calls.join_all().await;
                }
                WritesStep::PauseWrites { for_ns, ends_with_delete } => {
                    let _paused = auditor.pause.write().await;
                    if ends_with_delete {
                        auditor.delete_new_key(number).await;
                    }
                    go_on();
                    tokio::time::sleep(Duration::from_nanos(for_ns) / auditor.clock.speed()).await;
                }
            }
        });
    }
}

impl Auditor {
    /// The steps that have begun so far.
    pub(crate) fn steps(&self) -> Vec<WritesRecord> {
        self.keys().steps.clone()
    }

    fn add_step(&self, record: WritesRecord) -> usize {
        let steps = &mut self.keys().steps;
        steps.push(record);
        steps.len() - 1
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
        for home in self.serving().into_iter().cycle().take(count) {
            let (auditor, outage_deadline) = (Arc::clone(self), Arc::clone(&outage_deadline));
            fillers.spawn(async move {
                let mut writer = auditor.prober.through(home);
                while auditor.keys().steps[step].acknowledged < writes
                    && auditor.clock.now() < deadline.min(outage_deadline.load(Ordering::Relaxed))
                {
                    auditor.keys().steps[step].sent += 1;
                    if auditor.write_new_key(&mut writer).await {
                        auditor.keys().steps[step].acknowledged += 1;
                        outage_deadline.store(auditor.deadline(), Ordering::Relaxed);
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
                auditor.keys().steps[step].sent += 1;
                let is_acknowledged = auditor.write_new_key(&mut auditor.prober.direct(node)).await;
                auditor.keys().steps[step].acknowledged += u64::from(is_acknowledged);
            });
        }
        calls
    }

    /// Writes a key and deletes it, through one node after another until that is acknowledged.
    async fn delete_new_key(&self, step: usize) {
        for home in self.serving() {
            self.keys().steps[step].sent += 1;
            if self.write_and_delete(&mut self.prober.through(home)).await {
                self.keys().steps[step].acknowledged += 1;
                return;
            }
        }
    }
}
