//! The steps that take the process of a node down, and those that have it running again.
//!
//! Invariant: the nemesis injects each kill, stop, pause and power failure. The steps hold an entry of the ledger for a node, from the
//! first such fault until the node runs again. A later fault takes the place of the earlier one, which is recorded as ended.

use std::sync::Arc;
use std::time::Duration;

use checker::history::visible;
use cluster::control::{ClusterControl, NodeSignal, ProcessState};
use cluster::start::{StartAs, StartOutcome};
use nemesis::claims::FaultId;
use nemesis::fault::Injection;
use nemesis::node_fault::{NodeFault, NodeFaultKind};
use script::model::{BeforeStart, Signal, StartExpect};
use stores::ids::list;
use stores::system::NodeId;
use tokio::sync::MutexGuard;
use tokio::task::JoinSet;

use super::{ActionError, Done, Ongoing, OngoingState, STOP_TIMEOUT, StepExecutor, proof_of, undone};
use crate::error::Result;
use crate::faults::{AimedFault, RestoredBy};

impl StepExecutor {
    /// Waits until no other action changes the processes of these nodes.
    pub(super) async fn lock_nodes(&self, nodes: &[NodeId]) -> Vec<MutexGuard<'_, ()>> {
        let mut held = Vec::new();
        // In one order everywhere, so that no two wait for each other.
        for (_, process) in self.processes.iter().filter(|(node, _)| nodes.contains(node)) {
            held.push(process.lock().await);
        }
        held
    }

    pub(super) async fn signal(&self, nodes: &[NodeId], signal: Signal) -> Done {
        let (fault, word) = match signal {
            Signal::Kill => (Some(NodeFaultKind::Kill), "killed and reaped"),
            Signal::Stop => (Some(NodeFaultKind::Stop { timeout: self.within.max(STOP_TIMEOUT) }), "ended"),
            Signal::Pause => (Some(NodeFaultKind::Pause), "stopped by the kernel"),
            Signal::Resume => (None, "running again"),
        };
        let _alone = self.lock_nodes(nodes).await;
        let (mut done, mut first_error) = (Vec::new(), None);
        // A node that is down already must not spare the others: `kill all` leaves none running.
        for node in nodes.iter().copied() {
            let outcome = match fault {
                Some(kind) => self.inject(NodeFault { node, kind }).await.map(drop),
                None => self.resume(node).await,
            };
            match outcome {
                Ok(()) => done.push(format!("{node} {word}")),
                Err(error @ ActionError::Recording(_)) => return Err(error),
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }
        match first_error {
            Some(error) => Err(error.after(&done)),
            None => Ok(format!("{} {word}", list(nodes))),
        }
    }

    /// The nodes lose their power at the same time. Otherwise, the last one could sync while the first one loses its data.
    pub(super) async fn power_loss(&self, nodes: &[NodeId]) -> Done {
        let _alone = self.lock_nodes(nodes).await;
        let mut injections = JoinSet::new();
        for node in nodes.iter().copied() {
            let this = self.clone();
            let fault = NodeFault { node, kind: NodeFaultKind::PowerFailure };
            injections.spawn(async move { (node, this.inject(fault).await) });
        }
        let mut outcomes = injections.join_all().await;
        outcomes.sort_by_key(|(node, _)| *node);
        let mut proofs = Vec::new();
        for (_, outcome) in outcomes {
            proofs.push(outcome.map_err(|error| error.after(&proofs))?);
        }
        Ok(proofs.join("; "))
    }

    pub(super) async fn start(
        &self,
        nodes: &[NodeId],
        first: BeforeStart,
        how: &StartAs,
        expect: StartExpect,
        refused: &mut Vec<NodeId>,
    ) -> Done {
        let _alone = self.lock_nodes(nodes).await;
        let waits = expect != StartExpect::Running;
        let timeout = if waits { self.start_timeout() } else { Duration::ZERO };
        let mut starts = JoinSet::new();
        for node in nodes.iter().copied() {
            if self.cluster.process(node) == ProcessState::Down {
                self.reserve(node).await?;
            } else if first == BeforeStart::Kill {
                self.inject(NodeFault { node, kind: NodeFaultKind::Kill }).await?;
            }
            let cluster = Arc::clone(&self.cluster);
            let how = how.clone();
            starts.spawn(async move { (node, cluster.start_as(node, how, timeout).await) });
        }
        // A node that runs again leaves the ledger. One that has exited stays in it, so the healing starts it.
        let mut up = Vec::new();
        let mut ended = Vec::new();
        let mut silent = Vec::new();
        while let Some(started) = starts.join_next().await {
            let (node, outcome) = started.map_err(|error| ActionError::Failed(error.to_string()))?;
            match outcome? {
                StartOutcome::Answers => {
                    self.release(node).await?;
                    up.push(node);
                }
                StartOutcome::Refused { status, said, .. } => {
                    refused.push(node);
                    let said = visible(said.lines().last().unwrap_or_default().trim()).into_owned();
                    ended.push(format!("{node} exited ({status}) before it answered: {said}"));
                }
                // Its process runs, so it is no longer down. It may just be slow, or wait for a quorum.
                StartOutcome::Silent => {
                    self.release(node).await?;
                    silent.push(node);
                }
            }
        }
        up.sort_unstable();
        silent.sort_unstable();
        // Without a wait, it is chance whether an early exit comes before the end of the step.
        if !waits {
            Ok(format!("{} started", list(nodes)))
        } else if !silent.is_empty() {
            ended.push(format!("{} did not answer within {timeout:?}", list(&silent)));
            Err(ActionError::Failed(ended.join("; ")))
        } else if ended.is_empty() {
            Ok(format!("{} answers", list(&up)))
        } else {
            Err(ActionError::Refused(ended.join("; ")))
        }
    }

    /// Returns the proof that the fault is in force.
    async fn inject(&self, fault: NodeFault) -> Done {
        let id = self.faults.next_id();
        let injection = self.faults.begin(id, AimedFault::at_node(fault)).await?;
        let mut active = self.active.lock().await;
        match injection {
            Injection::Installed(_) => {
                for earlier in active.nodes.insert(fault.node, vec![id]).unwrap_or_default() {
                    self.faults.supersede(earlier, fault.kind.name())?;
                }
                if fault.kind == NodeFaultKind::Pause {
                    active.ended.remove(&fault.node);
                } else {
                    active.ended.insert(fault.node);
                }
            }
            // The earlier fault may still be in force: a paused node ignores SIGTERM.
            Injection::Indeterminate(_) => active.nodes.entry(fault.node).or_default().push(id),
            Injection::Skipped(_) => {}
        }
        proof_of(injection)
    }

    async fn resume(&self, node: NodeId) -> Done<()> {
        self.cluster.signal(node, NodeSignal::Resume).await?;
        self.release(node).await
    }

    /// Gives a node that may exit an entry in the ledger, so that healing starts it. Returns `None` if a fault holds the node already.
    pub(super) async fn reserve(&self, node: NodeId) -> Result<Option<FaultId>> {
        let mut active = self.active.lock().await;
        if active.nodes.contains_key(&node) || self.faults.nemesis.claims().holder(node).is_some() {
            return Ok(None);
        }
        let id = self.faults.reserve(node)?;
        active.nodes.insert(node, vec![id]);
        Ok(Some(id))
    }

    /// Ends the faults that have kept a node down or paused, because the node runs.
    async fn release(&self, node: NodeId) -> Done<()> {
        let mut active = self.active.lock().await;
        // A node that has exited since its start stays in the ledger, so the healing starts it.
        if self.cluster.process(node) == ProcessState::Down {
            return Ok(());
        }
        active.ended.remove(&node);
        for id in active.nodes.remove(&node).unwrap_or_default() {
            undone(id, self.faults.hand_back(id, RestoredBy::Step).await?)?;
        }
        // A fault whose slot is locked is still being installed, and so is about other nodes.
        for mut slot in active.faults.values().filter_map(|slot| slot.try_lock().ok()) {
            let Some(Ongoing { id, nodes, state: state @ OngoingState::LastsUntilRunning }) = &mut *slot
            else {
                continue;
            };
            let runs = |node: &NodeId| self.cluster.process(*node) == ProcessState::Running;
            if nodes.contains(&node) && nodes.iter().all(runs) {
                *state =
                    OngoingState::Ended(undone(*id, self.faults.hand_back(*id, RestoredBy::Step).await?)?);
            }
        }
        Ok(())
    }

    /// Whether a step has ended the process of this node, and none has started it again. It is `false` while an action is recorded.
    pub(crate) fn holds_down(&self, node: NodeId) -> bool {
        self.active.try_lock().is_ok_and(|active| active.ended.contains(&node))
    }

    /// Ends the faults that hold a node down if the node runs, although no step has started it.
    pub(crate) async fn release_restarted(&self, node: NodeId) -> Result {
        let _alone = self.lock_nodes(&[node]).await;
        let mut active = self.active.lock().await;
        if self.cluster.process(node) == ProcessState::Running && active.ended.remove(&node) {
            for id in active.nodes.remove(&node).unwrap_or_default() {
                self.faults.hand_back(id, RestoredBy::OtherFault).await?;
            }
        }
        Ok(())
    }

    /// The end of a fault of the registry may restart a node that a step has killed meanwhile.
    pub(super) async fn release_running(&self, nodes: &[NodeId]) -> Done<()> {
        for node in nodes.iter().filter(|node| self.cluster.process(**node) == ProcessState::Running) {
            self.release(*node).await?;
        }
        Ok(())
    }
}
