//! The wait for a new cluster, and the reason if it does not come up.
//!
//! Invariant: without a watcher, the wait ends only with the exit of a node or at the deadline. With one, it also ends at an
//! obstacle that has lasted for its grace period, unless the store says that it starts slowly or one of its nodes is ready.
//! An early `prepare` can harm a store that is still starting, so it precedes `ready` only when waiting for `ready` has failed.

use std::process::ExitStatus;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;

use super::node::NodeHost;
use super::starting::{READY_INTERVAL, first_answer};
use super::{Cluster, StartError};
use crate::process_state::Answered;
use crate::running_clock;
use stores::system::{NodeId, NodeSpec, Obstacle, Outlook};

/// How long a start may take before a watcher is told why.
const QUIET: Duration = Duration::from_secs(2);
/// Between two searches for the reason.
const EXPLAIN_INTERVAL: Duration = Duration::from_secs(1);
/// After this many rejections of `ready` in a row, one each [`EXPLAIN_INTERVAL`], the nodes are taken to wait for `prepare`.
const REJECTIONS: u32 = 4;

/// A callback that reports why a start takes long, once for each hint.
pub type StartWatcher<'a> = &'a (dyn Fn(&Obstacle) + Sync);

/// The obstacles of one wait.
struct Delay<'a> {
    watcher: Option<StartWatcher<'a>>,
    next_poll: Instant,
    /// The present obstacle, and since when it has had this hint.
    present: Option<(Obstacle, Instant)>,
    /// The hints that were already reported to the watcher.
    reported: Vec<String>,
}

impl<'a> Delay<'a> {
    fn new(watcher: Option<StartWatcher<'a>>) -> Self {
        Self { watcher, next_poll: Instant::now() + QUIET, present: None, reported: Vec::new() }
    }

    fn is_due(&self) -> bool {
        self.watcher.is_some() && Instant::now() >= self.next_poll
    }

    /// Records the result of a poll. Returns the obstacle if it has lasted for its grace period.
    fn note(&mut self, found: Option<Obstacle>) -> Option<&Obstacle> {
        self.next_poll = Instant::now() + EXPLAIN_INTERVAL;
        let before = self.present.take();
        let found = found?;
        if let Some(watcher) = self.watcher
            && !self.reported.contains(&found.cure)
        {
            self.reported.push(found.cure.clone());
            watcher(&found);
        }
        let before = before.filter(|(before, _)| before.cure == found.cure);
        let (obstacle, since) =
            self.present.insert((found, before.map_or_else(Instant::now, |(_, since)| since)));
        (running_clock::between(*since, Instant::now()) >= obstacle.outlook.patience()?).then_some(obstacle)
    }
}

impl Cluster {
    /// Waits until every node has answered once, and the cluster is prepared. A node that exits meanwhile is the error, not one
    /// that waits for it.
    pub(super) async fn become_usable(
        &self,
        deadline: Instant,
        timeout: Duration,
        prepares: bool,
        watcher: Option<StartWatcher<'_>>,
    ) -> Result<(), StartError> {
        let ready = async {
            let has_prepare = prepares && self.system.facts().has_prepare;
            let needs_prepare_first = tokio::select! {
                biased;
                ready = self.all_ready(deadline, timeout, Delay::new(watcher)) => match ready {
                    Ok(()) => false,
                    Err(error) if !has_prepare => return Err(error),
                    Err(_) if self.called().any(|node| !self.listens(node.id).is_empty()) => true,
                    Err(error) => return Err(with_remark(error, PREPARE_WAITS)),
                },
                () = self.ready_is_rejected(timeout, watcher), if has_prepare => true,
            };
            if needs_prepare_first {
                self.prepare_before_ready(timeout, watcher).await?;
            }
            self.initial().iter().filter_map(NodeHost::running).for_each(|process| process.has_answered());
            if prepares && !needs_prepare_first {
                self.prepared(self.extended_by_hits(deadline, timeout), Delay::new(watcher)).await
            } else {
                Ok(())
            }
        };
        tokio::select! {
            biased;
            (node, status) = self.first_exit() => Err(StartError::Exited(node, status, self.after_exit(node, status))),
            ready = ready => ready,
        }
    }

    /// The first members that clients call.
    fn called(&self) -> impl Iterator<Item = NodeSpec> {
        let facts = self.system.facts();
        self.initial().iter().map(|node| node.spec(&self.nodes)).filter(move |node| facts.serves(node.id))
    }

    /// Returns when all nodes that clients call keep rejecting `ready`. Meanwhile it tells the watcher what `prepare` waits for.
    async fn ready_is_rejected(&self, timeout: Duration, mut watcher: Option<StartWatcher<'_>>) {
        let nodes: Vec<NodeSpec> = self.called().collect();
        let begun = Instant::now();
        let mut rejections = 0;
        while rejections < REJECTIONS {
            tokio::time::sleep(EXPLAIN_INTERVAL).await;
            if let Some(watcher) = watcher.take_if(|_| begun.elapsed() > QUIET) {
                let hint = format!("it is sent anyway within {timeout:?}. {EARLIER_READY}");
                watcher(&Obstacle::new(PREPARE_WAITS, (Outlook::Doubtful, hint)));
            }
            rejections += 1;
            for node in &nodes {
                if !self.system.rejects_ready(node).await {
                    rejections = 0;
                    break;
                }
            }
        }
    }

    /// Prepares a cluster whose nodes are not ready, and waits for them with a new timeout.
    async fn prepare_before_ready(
        &self,
        timeout: Duration,
        watcher: Option<StartWatcher<'_>>,
    ) -> Result<(), StartError> {
        const SENT: &str = "`ready` does not succeed, so `prepare` is sent first";
        tracing::info!("{SENT}. {EARLIER_READY}");
        if let Some(watcher) = watcher {
            watcher(&Obstacle::new(SENT, (Outlook::MayPass, EARLIER_READY)));
        }
        let deadline = Instant::now() + timeout;
        let hits = self.crash_point_hits().len();
        let (prepared, ready) = tokio::join!(
            self.prepared(deadline, Delay::new(watcher)),
            self.all_ready(deadline, timeout, Delay::new(None)),
        );
        match (prepared, ready) {
            (Ok(()), Err(silent)) => {
                Err(with_remark(silent, "`prepare` has succeeded, so the node does not wait for that"))
            }
            // After a crash during `prepare`, its failure is the cause of the silence.
            (Err(why), Err(silent)) if self.crash_point_hits().len() == hits => Err(with_remark(
                silent,
                &format!("`prepare` was sent without waiting for `ready`, but {why}"),
            )),
            (prepared, _) => prepared,
        }
    }

    /// The start timeout begins again with each injected crash, and leaves freezes out.
    fn extended_by_hits(&self, deadline: Instant, timeout: Duration) -> Instant {
        let deadline =
            self.crash_point_hits().last().map_or(deadline, |last| deadline.max(last.at + timeout));
        deadline + running_clock::frozen(deadline.checked_sub(timeout).unwrap_or(deadline)..Instant::now())
    }

    /// How a node exited, with its crash message and what to do. `None` while it runs.
    pub fn describe_exit(&self, node: NodeId) -> Option<String> {
        let status = self.node(node).ok()?.lock().as_ref()?.exit_status()?;
        Some(format!("{node} exited ({status})\n{}", self.after_exit(node, status)).trim_end().to_owned())
    }

    /// Whether the latest process of a node has lived until all nodes of the new cluster were ready.
    pub fn was_ready(&self, node: NodeId) -> bool {
        let process = self.node(node).ok().and_then(|host| host.lock().clone());
        process.is_some_and(|process| process.answered() == Answered::Once)
    }

    pub(super) fn initial(&self) -> &[NodeHost] {
        &self.nodes[..self.members.len()]
    }

    async fn first_exit(&self) -> (NodeId, ExitStatus) {
        loop {
            let ended = |node: &NodeHost| {
                let process = node.lock().clone()?;
                let status = process.exit_status()?;
                // An armed crash point restarts its victims.
                (process.asked().is_none() && process.errors_to_blame() == 0).then_some((node.host(), status))
            };
            if let Some(ended) = self.initial().iter().find_map(ended) {
                return ended;
            }
            tokio::time::sleep(READY_INTERVAL).await;
        }
    }

    /// The crash message of a node that has exited, with a hint if one is known.
    fn after_exit(&self, node: NodeId, status: ExitStatus) -> String {
        const FOREGROUND: &str = "the server must stay in the foreground, because a node is down when its first process exits. \
                                  Switch its daemon mode off, and do not end `start` with `&`";
        let said = self.last_output(node);
        const READ_ONLY: &str = "a node cannot write to a folder that has no layer, or to a path that passes through a folder or file of \
                                 another user or group. Use `{data}`, or list the path under `writable`. `raftcheck doctor` names the \
                                 folders without a layer";
        const WITH_ACL: &str = "unless you are root, a write fails with that error if an ACL of the file or of a folder above it names \
                                another user or group. In that case, use `{data}`, or list the path under `writable`";
        let says = |error: &str| said.to_lowercase().contains(error);
        let general = match () {
            () if says("read-only file system") || says("value too large for") => Some(READ_ONLY),
            () if says("invalid argument") && !crate::layer::maps_all_users() => Some(WITH_ACL),
            () => status.success().then_some(FOREGROUND),
        };
        match self.system.cure_for_exit(&said).or_else(|| general.map(str::to_owned)) {
            Some(hint) => format!("{said}  to fix it: {hint}\n"),
            None => said,
        }
    }

    async fn all_ready(
        &self,
        deadline: Instant,
        timeout: Duration,
        mut delay: Delay<'_>,
    ) -> Result<(), StartError> {
        let mut silent: Vec<NodeId> = self.members.iter().map(|(id, _)| *id).collect();
        let mut answers = JoinSet::new();
        for node in self.initial() {
            answers.spawn(first_answer(Arc::clone(&self.system), node.spec(&self.nodes)));
        }
        while let Some(node) = silent.first().copied() {
            match tokio::time::timeout(READY_INTERVAL, answers.join_next()).await {
                Ok(Some(Ok(id))) => {
                    silent.retain(|other| *other != id);
                    continue;
                }
                // A task that panicked never answers; the deadline says so.
                Ok(_) => tokio::time::sleep(READY_INTERVAL).await,
                Err(_) => {}
            }
            let left = self.extended_by_hits(deadline, timeout).saturating_duration_since(Instant::now());
            if left.is_zero() {
                let why = self.why_unready(node).await.map(|why| format!("  {why}\n")).unwrap_or_default();
                return Err(StartError::Silent(node, timeout, why + &self.last_output(node)));
            }
            if delay.is_due()
                && let Some(obstacle) = delay.note(self.why_unready(node).await)
                && self.system.startup().is_none()
                && silent.len() == self.members.len()
            {
                let waited = Duration::from_secs(timeout.saturating_sub(left).as_secs());
                let why = format!("  {obstacle}\n  {SLOW_START}\n{}", self.last_output(node));
                return Err(StartError::Silent(node, waited, why));
            }
        }
        Ok(())
    }

    /// Why a node that runs does not answer, if its store can tell.
    pub async fn why_unready(&self, node: NodeId) -> Option<Obstacle> {
        self.system.why_unready(&self.spec(node)?, &self.listens(node)).await
    }

    async fn prepared(&self, deadline: Instant, mut delay: Delay<'_>) -> Result<(), StartError> {
        let members: Vec<NodeSpec> = self.initial().iter().map(|node| node.spec(&self.nodes)).collect();
        let hopeless = async {
            loop {
                tokio::time::sleep_until(delay.next_poll.into()).await;
                let may_give_up = delay.watcher.is_some() && self.system.startup().is_none();
                if let Some(obstacle) = delay.note(self.system.why_unprepared())
                    && may_give_up
                {
                    return format!("the new cluster could not be prepared: {obstacle}\n  {SLOW_START}");
                }
            }
        };
        tokio::select! {
            biased;
            prepared = self.system.prepare(&members, deadline) => prepared.map_err(StartError::Unprepared),
            why = hopeless => Err(StartError::Unprepared(why)),
        }
    }
}

/// Adds a line to the error about a node that is not ready.
fn with_remark(error: StartError, remark: &str) -> StartError {
    match error {
        StartError::Silent(node, waited, why) => {
            StartError::Silent(node, waited, format!("  {remark}\n{why}"))
        }
        other => other,
    }
}

const PREPARE_WAITS: &str = "`prepare` was not sent, because it waits for `ready` at all nodes";
const EARLIER_READY: &str =
    "If `ready` needs `prepare`, each start is faster with a `ready` that succeeds without it";

/// The hint for a store that may only have needed more time to start.
const SLOW_START: &str =
    "If your store only does this while it starts, give the time that it needs: `startup: 1m`.";
