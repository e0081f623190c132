//! Questions to the cluster after the history is closed: whether an outage ends, and whether every node serves and catches up.
//!
//! Invariant: no call of this part is in the history, and `run.json` is written before it begins. So it never adds a wrong answer
//! of a client to a verdict, although a crash or a `never` line still counts. Ctrl-C ends it at once.

mod catch_up;
mod majority;
mod node_liveness;
mod outage;
mod pauses;
mod role_changes;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use checker::properties::names::COMMIT_ADVANCES;
use cluster::cluster::{Cluster, NodeExited};
use cluster::control::ClusterControl;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::roster::Excuse;
use rundir::{CallCounts, Nanos, RunEvent, RunRecord};
use stores::system::NodeId;
use suite::Expect;

pub(super) use self::majority::ReplicaProgress;
use super::census::Baseline;
use super::clock::RunClock;
use super::exits::Exits;
use super::member_log::MemberLog;
use super::output::{self, PROGRESS_EVERY};
use super::prober::Prober;
use super::served::Served;
use super::timer_delay::TimerDelay;
use super::watch::NodeWatch;
use crate::error::Result;

/// The least timeout of a call.
pub(super) const OP_TIMEOUT_MIN: Duration = Duration::from_secs(2);
/// The shortest further wait that confirms an outage. A busy host can stall a healthy cluster for some seconds.
pub(super) const CONFIRMATION_MIN: Duration = Duration::from_secs(10);

/// A cluster whose run is over, and what is known of it.
pub(super) struct PostRunProbes<'a> {
    pub(super) plan: &'a Plan,
    pub(super) cluster: Arc<Cluster>,
    pub(super) prober: Prober,
    pub(super) served: Served,
    pub(super) dir: RunDir,
    pub(super) baseline: Option<Baseline>,
    /// Whether the nodes that serve were counted before the faults, even if that gave no `baseline`.
    pub(super) is_counted: bool,
    pub(super) timer_delay: TimerDelay,
    /// The number of the first freeze since the clients began.
    pub(super) first_freeze: usize,
    pub(super) members: Arc<MemberLog>,
    /// When each node has last failed to serve a call of the probes.
    pub(super) absent_until: BTreeMap<NodeId, Nanos>,
    /// The nodes for which the final reads have already waited in vain, for as long as a confirmation takes.
    pub(super) overdue: Vec<NodeId>,
    pub(super) application: Option<crate::application::Application>,
    pub(super) wait: InterruptibleWait,
}

impl PostRunProbes<'_> {
    /// Asks the recovered cluster for each invariant, until that holds or its time is over.
    async fn examine_invariants(&mut self, record: &mut RunRecord) {
        let Some(application) = self.application.clone().filter(|_| self.plan.permanent.is_none()) else {
            return;
        };
        let (roster, cluster) = (self.members.roster(), self.cluster.clone());
        // The cluster serves, so its nodes cannot all have retired.
        let are_all_retired =
            cluster.nodes().iter().all(|node| roster.excuse(*node) == Some(Excuse::Retired));
        let is_due = |node| (are_all_retired || roster.excuse(node).is_none()) && !cluster.is_damaged(node);
        self.wait.with("checking the invariants", application.conclude_invariants(&is_due)).await;
        record.application = Some(application.record());
    }

    /// Asks the healed cluster what the judge needs for `recovers` and `commit-advances`.
    pub(super) async fn examine(&mut self, record: &mut RunRecord) {
        let Some(healed) = record.healed_at() else { return };
        self.examine_outage(healed, record).await;
        if record.has_recovered() {
            self.wait.with("asking for the members", self.members.ask_store()).await;
            let judges_commits = self.plan.suite.checks.iter().any(|used| used.check == COMMIT_ADVANCES);
            if judges_commits && self.plan.permanent.is_none() {
                self.examine_commits(record).await;
            }
            self.examine_nodes(healed, record).await;
            self.examine_invariants(record).await;
        }
        record.roster = Some(self.members.roster());
        record.freezes = self.wait.clock.freezes(self.first_freeze);
    }

    /// Whether reads and single nodes have to come back too. A suite that expects other harm does not ask that.
    fn demands_full_recovery(&self) -> bool {
        let expect = &self.plan.suite.expect;
        *expect == Expect::Safe || expect.violates(judge::RECOVERS)
    }

    /// The further time that a cluster or a node gets after its time for recovery.
    fn confirmation_time(&self) -> Duration {
        self.plan.suite.quiesce().max(CONFIRMATION_MIN)
    }

    /// Saves what is known before a long wait, during which the deadline of a hunt may kill this process.
    fn save(&self, record: &mut RunRecord) {
        record.roster = Some(self.members.roster());
        record.note_timer_delay(self.timer_delay.mean_ns());
        if let Err(error) = crate::host_limits::write(record, &self.cluster, self.wait.clock, &self.dir) {
            tracing::warn!("the state of the recovery could not be saved: {error}");
        }
    }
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
                        self.exits.note(self.clock.now(), exited, None);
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
        self.exits.note_outstanding(None, next_report).await;
        self.exits.update(record);
        if let Ok(Some(watch)) = &self.logs {
            watch.include_open_lines();
        }
        self.read_logs();
        if let Some(watch) = self.logs? {
            record.log_lines = watch.log_lines;
            crate::limitations::note_skipped_logs(record, watch.skipped_log_bytes());
        }
        Ok(())
    }
}
