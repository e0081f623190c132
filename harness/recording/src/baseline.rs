//! Counts the nodes that serve before the first fault, beside the workload.
//!
//! Invariant: only reads are sent, because a write that is not in the history would falsify it.

use std::time::Duration;

use checker::history::{Key, Op};
use rundir::{FINAL_WRITES, Phase};

use crate::census::{Baseline, Census};
use crate::event_loop::{EventLoop, Incoming};
use crate::post_run_probes::OP_TIMEOUT_MIN;
use crate::served::CallKind;

/// The first pause before a count is repeated because some node refused. It doubles each time.
const FIRST_PAUSE: Duration = Duration::from_millis(100);

impl EventLoop {
    /// Begins to count, once the cluster has acknowledged a call. It goes on until all nodes serve, or until the first fault.
    pub(super) fn begin_baseline(&mut self) {
        let state = &mut self.state.baseline;
        if state.is_closed || !state.task.is_empty() {
            return;
        }
        let nodes = self.facts.serving(self.plan.suite.system.nodes);
        // Further clients could take the connections that the workload needs.
        if nodes.len() < 2 || self.facts.limits.clients.is_some() {
            state.is_closed = true;
            return;
        }
        let own_read = || self.facts.has_registers.then(|| Op::Read { key: Key::new(FINAL_WRITES) });
        let Some(read) = self.state.served.example(None, CallKind::Read).cloned().or_else(own_read) else {
            return;
        };
        debug_assert_eq!(CallKind::of(&read), CallKind::Read, "a write would falsify the history");
        let mut census = Census::new(self.prober.with_timeout_min(OP_TIMEOUT_MIN));
        let sender = self.sender.clone();
        state.task.spawn(async move {
            let mut pause = FIRST_PAUSE;
            loop {
                let count = census.stable_count(&nodes, &read).await;
                let is_complete = count.as_ref().is_some_and(|count| count.refusing.is_empty());
                let baseline = count.map(|count| Baseline { read: read.clone(), count });
                if sender.send(Incoming::Counted(baseline)).is_err() || is_complete {
                    return;
                }
                tokio::time::sleep(pause).await;
                pause = pause.saturating_mul(2);
            }
        });
        if self.phase() == Phase::WarmUp {
            self.state.baseline.is_awaited = true;
            self.director.await_preparation();
        }
    }

    /// Keeps the highest count, because a node may be slow to join. Returns whether the warm-up was waiting for it.
    pub(super) fn note_baseline(&mut self, baseline: Option<Baseline>) -> bool {
        // The replicas of a key may move to a shard of another size.
        let has_shards = self.facts.roles.iter().any(|role| role.has_shards);
        let state = &mut self.state.baseline;
        state.is_counted |= !state.is_closed && baseline.is_some();
        let baseline = baseline.filter(|Baseline { count, .. }| {
            count.serving.len() >= 2 && (!has_shards || count.refusing.is_empty())
        });
        let serving =
            |baseline: &Option<Baseline>| baseline.as_ref().map_or(0, |known| known.count.serving.len());
        if !state.is_closed && serving(&baseline) > serving(&state.result) {
            state.result = baseline;
        }
        std::mem::take(&mut state.is_awaited)
    }

    /// Ends the counting, because a fault or a step is about to change the cluster.
    pub(super) fn close_baseline(&mut self) {
        self.state.baseline.is_closed = true;
        self.state.baseline.task.abort_all();
        self.state.served.is_disturbed = true;
    }
}
