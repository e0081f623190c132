//! The calls that are not in the history: those of the audit, and those of the probes after a run.
//!
//! Invariant: no process of these calls is one of the history, or is used again after an unknown outcome. So a store with sessions
//! never takes a call for the repetition of another.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use checker::history::{Op, Outcome, ProcessId, Reply};
use cluster::cluster::Cluster;
use rundir::Nanos;
use stores::client::{Client, Completion};
use stores::facts::Speaker;
use stores::system::{Direct, NodeId, ReadMode};
use tokio::task::JoinSet;

use super::clock::RunClock;

/// The pause before a call or a question that has failed is repeated.
pub(super) const RETRY_AFTER: Duration = Duration::from_millis(25);
const FIRST_PROCESS: u64 = 2_000_000_000;

/// Makes [`Caller`]s. Its copies share one range of processes.
#[derive(Clone)]
pub(super) struct Prober {
    cluster: Arc<Cluster>,
    clock: RunClock,
    op_timeout: Duration,
    /// The pause before each call, if the store file limits their rate.
    pace: Option<Duration>,
    is_program: bool,
    next_process: Arc<AtomicU64>,
}

/// A client with at most one open call.
pub(super) struct Caller {
    prober: Prober,
    client: Arc<dyn Client>,
    process: ProcessId,
    /// With this, an answer of another node does not count. A client program may turn to one by itself.
    only: Option<NodeId>,
}

/// An acknowledged call.
pub(super) struct Answer {
    pub(super) start: Nanos,
    pub(super) end: Nanos,
    pub(super) reply: Reply,
}

impl Prober {
    pub(super) fn new(cluster: &Arc<Cluster>, clock: RunClock, op_timeout: Duration) -> Self {
        let facts = cluster.system().facts();
        let is_program = facts.speaker == Speaker::Program;
        let pace = facts.limits.rate().map(|rate| Duration::from_secs_f64(1.0 / rate));
        let next_process = Arc::new(AtomicU64::new(FIRST_PROCESS));
        Self { cluster: Arc::clone(cluster), clock, op_timeout, pace, is_program, next_process }
    }

    /// A copy whose calls get at least this time. The timeout of the workload may be meant to give up early.
    pub(super) fn with_timeout_min(&self, timeout: Duration) -> Self {
        Self { op_timeout: self.op_timeout.max(timeout), ..self.clone() }
    }

    /// An ordinary client, which may go on to other nodes.
    pub(super) fn through(&self, home: NodeId) -> Caller {
        self.caller(self.cluster.connect(home, self.op_timeout), None)
    }

    /// A client that asks this node alone. `None` if the store has none with such reads.
    pub(super) fn at(&self, node: NodeId, read_mode: ReadMode) -> Option<Caller> {
        let direct = Direct { op_timeout: self.op_timeout, read_mode, write_mode: Default::default() };
        Some(self.caller(self.cluster.connect_to(node, direct).ok()?, Some(node)))
    }

    /// A client for calls at this node. A client program gets all nodes, because it may need them, and this one as its home.
    pub(super) fn direct(&self, node: NodeId) -> Caller {
        let direct = if self.is_program { None } else { self.at(node, ReadMode::ByRules) };
        direct.unwrap_or_else(|| self.through(node))
    }

    /// Whether a client of any of these nodes gets this call acknowledged within `limit`, by whichever node.
    pub(super) async fn is_served(&self, nodes: &[NodeId], op: &Op, limit: Duration) -> bool {
        let mut callers = JoinSet::new();
        for &node in nodes {
            let (mut caller, op) = (self.through(node), op.clone());
            callers.spawn(async move { caller.repeat(&op, Nanos::MAX).await });
        }
        matches!(cluster::running_clock::timeout(limit, callers.join_next()).await, Some(Some(Ok(Some(_)))))
    }

    fn caller(&self, client: Arc<dyn Client>, only: Option<NodeId>) -> Caller {
        Caller { prober: self.clone(), client, process: self.new_process(), only }
    }

    fn new_process(&self) -> ProcessId {
        ProcessId(self.next_process.fetch_add(1, Ordering::Relaxed))
    }
}

impl Caller {
    pub(super) async fn call(&mut self, op: &Op) -> Completion {
        if let Some(pace) = self.prober.pace {
            tokio::time::sleep(pace).await;
        }
        let completion = self.client.call(self.process, op).await;
        if matches!(completion.outcome, Outcome::Unknown(_)) {
            self.process = self.prober.new_process();
        }
        completion
    }

    /// Calls once, and pauses if that is not acknowledged.
    pub(super) async fn attempt(&mut self, op: &Op) -> Option<Answer> {
        let start = self.prober.clock.now();
        let Completion { outcome, node } = self.call(op).await;
        let is_of_other = self.only.zip(node).is_some_and(|(asked, answered)| asked != answered);
        match outcome {
            Outcome::Ok(reply) if !is_of_other => Some(Answer { start, end: self.prober.clock.now(), reply }),
            _ => {
                tokio::time::sleep(RETRY_AFTER).await;
                None
            }
        }
    }

    /// Repeats a call until it is acknowledged. `None` if the deadline comes first.
    pub(super) async fn repeat(&mut self, op: &Op, deadline: Nanos) -> Option<Answer> {
        loop {
            let answer = self.attempt(op).await;
            if answer.is_some() || self.prober.clock.now() >= deadline {
                return answer;
            }
        }
    }
}
