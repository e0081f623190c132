//! The audit of a run: `writing` changes keys once, beside the workload, and `replicas` reads them from each node after the healing.
//!
//! Invariant: none of these calls is in the history. They have a file of their own, so they fit any workload.

mod digests;
mod members;
mod reading;
mod replicas;
mod sample;
mod start_files;
mod steps;
mod unknown_outcomes;
mod writing;

use std::sync::Arc;
use std::time::Duration;

use checker::history::{Key, Op, Value};
use cluster::cluster::Cluster;
use cluster::control::ClusterControl;
use judge::Restores;
use parking_lot::{Mutex, MutexGuard};
use replicas::Tour;
use rundir::audit::{AuditRecord, Change};
use rundir::plan::Plan;
use rundir::{FaultOutcome, FaultSpan, Nanos, RunRecord};
pub(super) use start_files::{inherit, save_files};
use stores::facts::{Consistency, Speaker};
use stores::system::{NodeId, StoreFacts};
use suite::{AuditUse, Suite};
use writing::Keys;

use super::clock::RunClock;
use super::event_loop::EventLoop;
use super::member_log::MemberLog;
use super::post_run_probes::{PostRunProbes, ReplicaProgress};
use super::prober::Prober;

/// The least timeout of a call.
const OP_TIMEOUT_MIN: Duration = Duration::from_millis(250);
const STATUS_TIMEOUT_MIN: Duration = Duration::from_secs(1);
/// How long a wrong answer must last, beside the time that the store may take to converge or to catch up.
const PATIENCE: Duration = Duration::from_secs(3);
/// How long an acknowledged write may still be on its way to a replica when a fault begins.
const IN_FLIGHT: Duration = Duration::from_millis(250);

pub(super) struct Auditor {
    cluster: Arc<Cluster>,
    members: Arc<MemberLog>,
    clock: RunClock,
    suite: Suite,
    settings: AuditUse,
    facts: StoreFacts,
    keys: Mutex<Keys>,
    /// Each steady writer holds it for reading during a call, and the step `pause-writes` holds it for writing.
    pause: tokio::sync::RwLock<()>,
    prober: Prober,
}

impl Auditor {
    /// `None` if the suite has no audit. `record` has the keys that the cluster starts with.
    pub(super) fn new(plan: &Plan, record: AuditRecord, event_loop: &EventLoop) -> Option<Arc<Self>> {
        let EventLoop { cluster, clock, prober, members, .. } = event_loop;
        let settings = plan.suite.audit.clone()?;
        let facts = cluster.system().facts();
        let catch_up_ns = facts.catch_up_ns.map(|stated| clock.span(Duration::from_nanos(stated)));
        let lag_ns = catch_up_ns.max(plan.suite.convergence_ns()).unwrap_or(0);
        let record = AuditRecord {
            patience_ns: clock.span(PATIENCE).saturating_add(lag_ns),
            is_lag_limited: facts.catch_up_ns.or(facts.converges_ns).is_some(),
            ..record
        };
        Some(Arc::new(Self {
            cluster: Arc::clone(cluster),
            members: Arc::clone(members),
            clock: *clock,
            suite: plan.suite.clone(),
            settings,
            facts: facts.clone(),
            keys: Mutex::new(Keys::new(record)),
            pause: Default::default(),
            prober: prober.with_timeout_min(OP_TIMEOUT_MIN),
        }))
    }

    /// Takes part in a run that has not begun.
    pub(super) fn join(self: &Arc<Self>, event_loop: &mut EventLoop) {
        event_loop.earlier_runs = self.keys().record.earlier_runs;
        for client in &mut event_loop.clients {
            *client = crate::key_suffix::with_fresh_keys(Arc::clone(client), event_loop.earlier_runs);
        }
        event_loop.director.await_preparation();
        event_loop.audit.writers = self.start_writers(&event_loop.sender);
        let (requests, received) = tokio::sync::mpsc::unbounded_channel();
        event_loop.audit.requests = Some(requests);
        event_loop.audit.steps.spawn(Arc::clone(self).serve_steps(received, event_loop.sender.clone()));
    }

    /// Reads the replicas of the healed cluster, and has the probes test those in doubt. `None` if the user ends the run first.
    pub(super) async fn conclude(
        self: &Arc<Self>,
        probes: &mut PostRunProbes<'_>,
        run: &mut RunRecord,
    ) -> Option<AuditRecord> {
        let dir = &probes.dir.clone();
        let mut spans = dir.fault_spans();
        let restores = Restores::read(dir, &spans);
        spans.retain(|span| !matches!(span.outcome, FaultOutcome::Skipped { .. }));
        let sample = {
            let mut keys = self.keys();
            keys.record.may_miss_writes_from =
                if keys.record.is_lag_limited { None } else { self.first_missable_write(&spans) };
            // A store that orders updates by their timestamps may then put a delete before its write.
            let clock_fault = spans.iter().filter(|span| span.kind == "clock").map(|span| span.start).min();
            if let Some(at) = clock_fault.filter(|_| self.facts.converges_ns.is_some()) {
                keys.record.keys.retain(|_, known| known.change == Change::Write || known.end < at);
            }
            keys.record.keys.retain(|_, known| !restores.takes_back(known.start, known.end));
            let troubles: Vec<_> = spans.iter().map(|span| span.start).chain(keys.failures.clone()).collect();
            sample::choose(&keys.record.keys, &troubles, self.settings.reads as usize)
        };
        if sample.is_empty() {
            probes.examine_majority(&ReplicaProgress::default(), run).await;
        } else {
            let mut tour = Tour::new(self, sample);
            let rest = probes.wait.with("auditing the replicas", tour.begin()).await?;
            // A new leader starts afresh with each follower, so it could hide one that the present leader has given up on.
            if !tour.has_violation() {
                probes.examine_majority(&tour.progress(), run).await;
            }
            probes.wait.with("auditing the replicas", tour.finish(rest)).await?;
        }
        // A restore may bring back the members of its backup, or those of the first start.
        if restores.is_empty() {
            let removal = self.committed_removal(dir, &spans);
            probes.wait.with("auditing the members", self.read_member_lists(removal, &spans)).await?;
        }
        Some(self.keys().record.clone())
    }

    /// From when on a fault may have kept writes from a replica for good. A leader sends its log again, so `None` for a store with one.
    fn first_missable_write(&self, spans: &[FaultSpan]) -> Option<Nanos> {
        // Such a store promises a write only to a quorum, even without a fault.
        if self.facts.consistency == Consistency::ReadAfterWrite {
            return Some(0);
        }
        if self.facts.reports_leader {
            return None;
        }
        let first = spans.first()?;
        let is_damaged = self.cluster.nodes().into_iter().any(|node| self.cluster.is_damaged(node));
        Some(if is_damaged { 0 } else { first.start.saturating_sub(self.clock.span(IN_FLIGHT)) })
    }

    fn keys(&self) -> MutexGuard<'_, Keys> {
        self.keys.lock()
    }

    fn can_call(&self, function: &str) -> bool {
        self.facts.ops.contains(&function)
    }

    fn serving(&self) -> Vec<NodeId> {
        self.facts.serving(self.suite.system.nodes)
    }

    fn replicas(&self) -> Vec<NodeId> {
        self.facts.replicas(self.suite.system.nodes)
    }

    /// Whether the store can take many clients at once. Each client of a program is a process.
    fn takes_many_clients(&self) -> bool {
        let limits = self.facts.limits;
        self.facts.speaker != Speaker::Program && limits.clients.is_none() && limits.rate().is_none()
    }

    /// A node gets as long for its status as for a call.
    fn status_timeout(&self) -> Duration {
        self.suite.op_timeout().max(STATUS_TIMEOUT_MIN)
    }

    /// When a wait that begins now is over, by the clock of the run.
    fn deadline(&self) -> u64 {
        self.clock.now().saturating_add(self.settings.within_ns)
    }
}

fn write_of(key: String, value: i64) -> Op {
    Op::Write { key: Key::new(key), value: Value::Int(value) }
}
