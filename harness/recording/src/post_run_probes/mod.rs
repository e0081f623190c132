//! Questions to the cluster after the history is closed: whether an outage ends, and whether every node serves and catches up.
//!
//! Invariant: no call of this part is in the history, and `run.json` is written before it begins. So it never adds a wrong answer
//! of a client to a verdict, although a crash or a `never` line still counts. Ctrl-C ends it at once.

mod catch_up;
mod node_liveness;
mod outage;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use checker::history::{Op, padding};
use cluster::cluster::{Cluster, NodeExited};
use rundir::plan::Plan;
use rundir::{CallCounts, Nanos, Phase, RunEvent, RunRecord};
use stores::system::NodeId;

use super::clock::RunClock;
use super::exits::Exits;
use super::leaders::LeaderWatch;
use super::output::{self, PROGRESS_EVERY};
use super::prober::Prober;
use super::timer_delay::TimerDelay;
use super::watch::NodeWatch;
use crate::error::Result;

/// The least timeout of a call.
pub(super) const OP_TIMEOUT_MIN: Duration = Duration::from_secs(2);

/// Calls that the store has acknowledged, and should acknowledge again.
#[derive(Default)]
pub(super) struct Examples {
    write: Option<Op>,
    read: Option<Op>,
    /// The last write without a condition that was not acknowledged. Other keys may lie in shards that are in order.
    stuck: Option<Op>,
    /// One call of each node that served before the first fault. A node may hold only some of the keys.
    before_faults: BTreeMap<NodeId, Op>,
}

impl Examples {
    /// Takes note of a call that a node has acknowledged in this phase.
    pub(super) fn acknowledged(&mut self, op: &Op, node: Option<NodeId>, phase: Option<Phase>) {
        // A revision may be compacted by the time of the repetition, and a healthy store may refuse a large value.
        if op.name() == "watch" || padding::has_unusual_size(op) {
            return;
        }
        let is_write = workloads::is_write(op);
        if let (Some(node), Some(Phase::WarmUp)) = (node, phase)
            && (!is_write || !self.before_faults.contains_key(&node))
        {
            self.before_faults.insert(node, op.clone());
        }
        if is_write { &mut self.write } else { &mut self.read }.get_or_insert_with(|| op.clone());
    }

    /// Takes note of a call that was not acknowledged.
    pub(super) fn unanswered(&mut self, op: &Op) {
        if matches!(op, Op::Write { .. } | Op::Append { .. } | Op::Add { .. })
            && !padding::has_unusual_size(op)
        {
            self.stuck = Some(op.clone());
        }
    }

    /// A write that succeeds once the outage is over. `None` if the store has never acknowledged one.
    fn stuck_write(&self) -> Option<&Op> {
        self.write.as_ref().map(|write| self.stuck.as_ref().unwrap_or(write))
    }
}

/// A cluster whose run is over, and what is known of it.
pub(super) struct PostRunProbes<'a> {
    pub(super) plan: &'a Plan,
    pub(super) cluster: Arc<Cluster>,
    pub(super) prober: Prober,
    pub(super) examples: Examples,
    pub(super) leaders: LeaderWatch,
    pub(super) timer_delay: TimerDelay,
    /// The members that steps have removed from the cluster.
    pub(super) removed: Vec<NodeId>,
    /// When each node has last failed to serve a call of the probes.
    pub(super) absent_until: BTreeMap<NodeId, Nanos>,
    pub(super) wait: InterruptibleWait,
}

/// Waits for something. Meanwhile it keeps the user informed and in control, and notes exits and `never` lines.
pub(super) struct InterruptibleWait {
    pub(super) clock: RunClock,
    pub(super) calls: CallCounts,
    pub(super) events: LateEvents,
    pub(super) exits: Exits,
    /// The reader of the logs, if they still count, or the error that has stopped it.
    pub(super) logs: Result<Option<NodeWatch>>,
    pub(super) is_interrupted: bool,
}

/// An event that still matters after the history is closed.
pub(super) enum LateEvent {
    /// The user wants the run to end.
    Interrupted,
    Exited(NodeExited),
}

pub(super) type LateEvents = Box<dyn FnMut(&mut Context<'_>) -> Poll<LateEvent>>;

impl InterruptibleWait {
    /// The result of `work`, or `None` if the user ends the run first. The live line shows `what`.
    pub(super) async fn with<T>(&mut self, what: &str, work: impl Future<Output = T>) -> Option<T> {
        let mut work = std::pin::pin!(work);
        let mut progress =
            tokio::time::interval_at(tokio::time::Instant::now() + PROGRESS_EVERY, PROGRESS_EVERY);
        while !self.is_interrupted {
            tokio::select! {
                done = &mut work => return Some(done),
                event = std::future::poll_fn(&mut self.events) => match event {
                    LateEvent::Interrupted => self.is_interrupted = true,
                    LateEvent::Exited(exited) => {
                        self.read_logs();
                        self.exits.note(self.clock.now(), exited);
                    }
                },
                _ = progress.tick() => {
                    self.read_logs();
                    let at = self.clock.now();
                    let calls = self.calls;
                    let active = vec![what.to_owned()];
                    output::event(&RunEvent::Progress { at, calls, leader: None, active });
                }
            }
        }
        None
    }

    fn read_logs(&mut self) {
        if let Ok(Some(watch)) = &mut self.logs
            && let Err(error) = watch.read_never_lines(self.clock.now())
        {
            self.logs = Err(error);
        }
    }

    /// Adds the exits and log lines since the end of the history to the record.
    pub(super) async fn finish(mut self, record: &mut RunRecord) -> Result {
        let next_report = async || match std::future::poll_fn(&mut self.events).await {
            LateEvent::Interrupted => None,
            LateEvent::Exited(exited) => Some(exited),
        };
        self.exits.note_outstanding(next_report).await;
        self.exits.update(record);
        self.logs.iter().flatten().for_each(NodeWatch::include_open_lines);
        self.read_logs();
        if let Some(watch) = self.logs? {
            record.log_lines = watch.log_lines;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use checker::history::{Key, Value};

    use super::*;

    #[test]
    fn an_outage_is_confirmed_at_a_key_that_has_it() {
        let write = |key| Op::Write { key: Key::new(key), value: Value::Int(1) };
        let mut examples = Examples::default();
        examples.unanswered(&write("early"));
        assert_eq!(examples.stuck_write(), None);
        examples.acknowledged(&write("a"), None, None);
        examples.unanswered(&write("b"));
        let large = padding::Padded { number: 1, bytes: 1 << 20 }.value();
        examples.unanswered(&Op::Write { key: Key::new("large"), value: large });
        examples.unanswered(&Op::Delete { key: Key::new("c") });
        assert_eq!(examples.stuck_write(), Some(&write("b")));
    }
}
