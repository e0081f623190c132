//! Executes the actions of steps on the cluster, and undoes all of them at the end.
//!
//! Invariant: every fault begins and ends in the [`FaultExecutor`], so healing needs only its ledger. Each cut of links has an
//! entry of its own there. Actions on one node run one at a time. All others run in parallel. Nodes and links were chosen before.

mod processes;
mod timers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, ControlError, Link, LinkRule, ProcessState};
use cluster::running_clock::RunningInstant;
use director::player::{Action, ActionResult, ActionStatus, StorageEdit};
use nemesis::claims::FaultId;
use nemesis::fault::Injection;
use nemesis::select::Selector;
use nemesis::snapshot::ClusterSnapshot;
use nemesis::target::{Cut, Target};
use rand::SeedableRng;
use rand_chacha::ChaCha12Rng;
use rundir::FaultEvent;
use stores::messages::MessageOrder;
use stores::order::{Elections, Fsync, Order, OrderKind};
use stores::system::NodeId;
use suite::FaultUse;
use tokio::sync::Mutex;
use tokio::task::JoinSet;

use super::error::{RecordingError, Result};
use super::faults::{AimedFault, FaultExecutor, FaultRequest};

/// The timeout for stopping a node, unless the step has a longer `within`.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
/// How often the nodes are asked while their timers are being armed.
const ARM_INTERVAL: Duration = Duration::from_millis(2);
const ANSWER_LIMIT: Duration = Duration::from_millis(250);

#[derive(Clone)]
pub(super) struct StepExecutor {
    cluster: Arc<Cluster>,
    faults: Arc<FaultExecutor>,
    active: Arc<Mutex<ActiveFaults>>,
    /// Held by the action that changes the process of a node, and taken before `active`.
    processes: Arc<BTreeMap<NodeId, Mutex<()>>>,
    /// For what is random in an action.
    seed: u64,
    /// The `within` of the current step, or zero. It extends the timeouts for stopping and starting a node.
    within: Duration,
    /// The time that the store file gives a node to start in the current step, or zero.
    startup: Duration,
}

#[derive(Default)]
struct ActiveFaults {
    /// The ledger's entries of each node that a step has taken down, or that may exit because of a step. A node has several only after a
    /// fault whose outcome is unknown.
    nodes: BTreeMap<NodeId, Vec<FaultId>>,
    /// The nodes in `nodes` whose process is proven to have exited. The others may be running while they
    /// still have an entry in the ledger.
    ended: BTreeSet<NodeId>,
    /// Cuts, oldest first.
    cuts: Vec<ActiveCut>,
    /// Faults of the registry, by label. Held while one is installed.
    faults: BTreeMap<String, Arc<Mutex<Option<Ongoing>>>>,
}

#[derive(Clone)]
struct ActiveCut {
    id: FaultId,
    links: Vec<Link>,
    what: String,
    kind: Kind,
}

/// A fault of the registry that no step has healed yet.
struct Ongoing {
    id: FaultId,
    /// The nodes whose processes it changes.
    nodes: Vec<NodeId>,
    state: OngoingState,
}

enum OngoingState {
    LastsUntilHealed,
    /// The fault only keeps its nodes down or paused, so it is over once steps have all of them running
    /// again.
    LastsUntilRunning,
    /// The fault is over, because steps got all of its nodes running again. The text says how it was undone.
    /// A later `heal` has nothing left to do.
    Ended(String),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Cut,
    Partition,
}

enum ActionError {
    /// A node was asked, and did not want to.
    Refused(String),
    /// Nothing was done, and nobody refused it.
    NotDone(String),
    /// A fault found no target.
    Unaimed(String),
    Failed(String),
    /// The harness cannot go on.
    Recording(RecordingError),
}

type Done<T = String> = std::result::Result<T, ActionError>;

impl ActionError {
    /// A refusal is a failure if a part of the action was done before it.
    fn after(self, done: &[String]) -> ActionError {
        match self {
            ActionError::Refused(why) | ActionError::NotDone(why) if !done.is_empty() => {
                ActionError::Failed(format!("{}; but {why}", done.join("; ")))
            }
            other => other,
        }
    }
}

impl From<ControlError> for ActionError {
    fn from(error: ControlError) -> Self {
        match error {
            ControlError::Refused(why) => ActionError::Refused(why),
            ControlError::WrongState(why) => ActionError::NotDone(why),
            ControlError::Unsupported(why) | ControlError::Failed(why) => ActionError::Failed(why),
        }
    }
}

impl From<RecordingError> for ActionError {
    fn from(error: RecordingError) -> Self {
        ActionError::Recording(error)
    }
}

impl StepExecutor {
    pub(super) fn new(cluster: Arc<Cluster>, faults: Arc<FaultExecutor>, seed: u64) -> Self {
        let hosts = cluster.nodes().into_iter().chain(cluster.spares());
        let processes = Arc::new(hosts.map(|node| (node, Mutex::default())).collect());
        let startup = cluster.system().startup().unwrap_or_default();
        Self { cluster, faults, active: Arc::default(), processes, seed, within: Duration::ZERO, startup }
    }

    /// The executor for a step with this `within`, in wall-clock time.
    pub(super) fn for_step(&self, within: Option<Duration>) -> Self {
        Self { within: within.unwrap_or_default(), ..self.clone() }
    }

    /// Replaces the `startup` of the store file, if this time is shorter.
    pub(super) fn limit_startup(&mut self, limit: Duration) {
        self.startup = self.startup.min(limit);
    }

    /// How long a node may take to answer after its start. A restart may have a log to replay, so a short `startup` of the store
    /// file does not shorten this.
    fn start_timeout(&self) -> Duration {
        self.startup.max(crate::READY_TIMEOUT).max(self.within)
    }

    pub(super) async fn execute(
        &self,
        ticket: u64,
        action: Action,
        snapshot: ClusterSnapshot,
    ) -> Result<ActionResult> {
        let mut refused = Vec::new();
        let rewrites = |node| self.cluster.disk(node).map(|disk| disk.stats.rewrites);
        let before = Vec::from_iter(self.everybody().into_iter().map(|node| (node, rewrites(node))));
        let done = self.carry_out(ticket, action, snapshot, &mut refused).await;
        let rewriters = before.into_iter().filter(|(node, count)| rewrites(*node) > *count);
        let rewriters = rewriters.map(|(node, _)| node).collect();
        let (outcome, said) = match done {
            Ok(said) => (ActionStatus::Done, said),
            Err(ActionError::Refused(why)) => (ActionStatus::Refused, why),
            Err(ActionError::NotDone(why)) => (ActionStatus::NotDone, why),
            Err(ActionError::Unaimed(why)) => (ActionStatus::Unaimed, why),
            Err(ActionError::Failed(why)) => (ActionStatus::Failed, why),
            Err(ActionError::Recording(error)) => return Err(error),
        };
        Ok(ActionResult { outcome, said, refused, rewriters })
    }

    async fn carry_out(
        &self,
        ticket: u64,
        action: Action,
        snapshot: ClusterSnapshot,
        refused: &mut Vec<NodeId>,
    ) -> Done {
        match action {
            Action::Signal { nodes, signal } => self.signal(&nodes, signal).await,
            Action::Start { nodes, first, how, expect } => {
                self.start(&nodes, first, &how, expect, refused).await
            }
            Action::PowerLoss { nodes } => self.power_loss(&nodes).await,
            Action::Cut { links, what } => {
                let mut active = self.active.lock().await;
                self.cut(&mut active, links, what, Kind::Cut).await
            }
            Action::Partition { links, what } => {
                let mut active = self.active.lock().await;
                let old: Vec<ActiveCut> =
                    active.cuts.iter().filter(|cut| cut.kind == Kind::Partition).cloned().collect();
                // The new one first, so that no link passes in between that both of them cut.
                let said = self.cut(&mut active, links, what, Kind::Partition).await?;
                for cut in old {
                    self.end_cut(&mut active, &cut).await?;
                }
                Ok(said)
            }
            Action::Heal { links } => self.heal_links(links).await,
            Action::Fault { label, used, actor } => {
                self.begin_fault(label, self.aim(ticket, &used, actor, snapshot)?).await
            }
            Action::Timers { nodes, speed } => self.set_timers(ticket, &nodes, &speed, snapshot).await,
            Action::EndFault { label } => self.end_fault(&label).await,
            Action::Order { orders } => self.order(orders).await,
            Action::Edit { nodes, edit } => self.edit(&nodes, edit).await,
        }
    }

    fn aim(
        &self,
        ticket: u64,
        used: &FaultUse,
        actor: Option<NodeId>,
        mut snapshot: ClusterSnapshot,
    ) -> Done<AimedFault> {
        // Links belong to the host, so they need no process. A target that is drawn still has to run.
        let acts_on_links = nemesis::traits::of(&used.fault).is_some_and(|traits| traits.acts_on_links);
        let target = Selector::read(&used.settings, self.processes.len());
        // Crash points can be armed for the next start of a node.
        let awaits_start = nemesis::faults::strikes_at_files(&used.fault, &used.settings)
            && matches!(target, Ok(Selector::Named(_)));
        if awaits_start || (acts_on_links && matches!(target, Ok(Selector::Named(_) | Selector::All))) {
            disregard_processes(&mut snapshot);
        }
        let random = &mut ChaCha12Rng::seed_from_u64(self.seed ^ ticket);
        let request =
            FaultRequest { kind: &used.fault, settings: &used.settings, actor, recorded: None, random };
        self.faults.aim(request, snapshot).map_err(ActionError::Unaimed)
    }

    async fn cut(&self, active: &mut ActiveFaults, links: Vec<Link>, what: String, kind: Kind) -> Done {
        if links.is_empty() {
            return Err(ActionError::NotDone("this cuts no link".to_owned()));
        }
        let rules = links.iter().map(|link| (*link, LinkRule::Drop)).collect();
        let target = Target::Links(Cut { rules, what: what.clone() });
        let (id, proof) = self.begin(AimedFault::at(target, "partition", what.clone())).await?;
        active.cuts.push(ActiveCut { id, links, what, kind });
        Ok(proof)
    }

    async fn end_cut(&self, active: &mut ActiveFaults, cut: &ActiveCut) -> Done<()> {
        undone(cut.id, self.faults.end(cut.id).await?)?;
        active.cuts.retain(|other| other.id != cut.id);
        Ok(())
    }

    /// Ends the cuts of these links, or all. What is left of a cut stays one, and its links never pass in between.
    async fn heal_links(&self, links: Option<Vec<Link>>) -> Done {
        let mut active = self.active.lock().await;
        let mut healed = 0;
        for cut in active.cuts.clone() {
            let is_healed = |link: &Link| links.as_ref().is_none_or(|links| links.contains(link));
            let (gone, left): (Vec<Link>, Vec<Link>) = cut.links.iter().copied().partition(is_healed);
            if gone.is_empty() {
                continue;
            }
            healed += gone.len();
            if !left.is_empty() {
                self.cut(&mut active, left, format!("what is left of {}", cut.what), cut.kind).await?;
            }
            self.end_cut(&mut active, &cut).await?;
        }
        Ok(format!("{healed} links released"))
    }

    /// Returns the number of the fault, and the proof that it is in force.
    async fn begin(&self, aimed: AimedFault) -> Done<(FaultId, String)> {
        let id = self.faults.next_id();
        Ok((id, proof_of(self.faults.begin(id, aimed).await?)?))
    }

    async fn begin_fault(&self, label: String, aimed: AimedFault) -> Done {
        let nodes = aimed.target.processes().to_vec();
        let _alone = self.lock_nodes(&nodes).await;
        let slot = Arc::clone(self.active.lock().await.faults.entry(label).or_default());
        let mut slot = slot.lock().await;
        let state = if aimed.target.only_keeps_nodes_out() {
            OngoingState::LastsUntilRunning
        } else {
            OngoingState::LastsUntilHealed
        };
        let (id, proof) = self.begin(aimed).await?;
        *slot = Some(Ongoing { id, nodes, state });
        Ok(proof)
    }

    async fn end_fault(&self, label: &str) -> Done {
        let slot = self.active.lock().await.faults.get(label).cloned();
        let ongoing = match slot {
            Some(slot) => slot.lock().await.take(),
            None => None,
        };
        let Some(Ongoing { id, nodes, state }) = ongoing else {
            return Err(ActionError::NotDone(format!("the fault {label} is not in force")));
        };
        if let OngoingState::Ended(how) = state {
            return Ok(how);
        }
        let _alone = self.lock_nodes(&nodes).await;
        let how = undone(id, self.faults.end(id).await?)?;
        self.release_running(&nodes).await?;
        Ok(how)
    }

    async fn order(&self, orders: Vec<(NodeId, Order)>) -> Done {
        // A node that is told to kill itself needs its entry in the ledger before it gets the order.
        let doomed = Action::Order { orders: orders.clone() }.dooms();
        let alone = self.lock_nodes(&doomed).await;
        let mut reserved = BTreeMap::new();
        for node in doomed {
            if let Some(id) = self.reserve(node).await? {
                reserved.insert(node, id);
            }
        }
        drop(alone);
        let mut said = Vec::new();
        for (node, order) in orders {
            let requested = self.faults.now();
            let answer = self.cluster.order(node, order).await;
            let answer = answer.map_err(|error| ActionError::from(error).after(&said))?;
            if let Some(id) = reserved.remove(&node) {
                self.faults.confirm(id, requested, format!("{node} will kill itself at a failpoint"))?;
            }
            said.push(format!("{node} {answer}"));
        }
        Ok(said.join("; "))
    }

    async fn edit(&self, nodes: &[NodeId], edit: StorageEdit) -> Done {
        let mut proofs = Vec::new();
        for node in nodes {
            let proof = match &edit {
                StorageEdit::File(edit) => self.cluster.edit(*node, edit.clone()).await,
                StorageEdit::Data(edit) => self.cluster.edit_data(*node, edit.clone()).await,
            };
            let proof = proof.map_err(|error| ActionError::from(error).after(&proofs))?;
            proofs.push(format!("{node}: {proof}"));
        }
        Ok(proofs.join("; "))
    }

    /// Undoes everything: the orders that nodes were given, then what the ledger holds. Then elections begin by themselves again.
    pub(super) async fn finish(&self) -> Result {
        let nodes = self.everybody();
        let resets = [
            (OrderKind::Messages, Order::Messages(MessageOrder::Clear)),
            (OrderKind::Failpoint, Order::ReleaseFailpoint { point: None }),
            (OrderKind::Fsync, Order::Fsync(Fsync::Release)),
        ];
        let knows = |kind: &OrderKind| self.cluster.system().facts().orders.contains(kind);
        for (_, order) in resets.into_iter().filter(|(kind, _)| knows(kind)) {
            self.order_all(&nodes, &order).await;
        }
        self.abandon_twins().await;
        let healed = self.faults.heal().await;
        if knows(&OrderKind::Elections) {
            self.arm(&nodes).await;
        }
        healed
    }

    /// Leaves the twins that have exited down. A twin is an experiment of the steps and no part of the cluster: started again, it
    /// would vote a second time in the name of its node.
    async fn abandon_twins(&self) {
        let mut active = self.active.lock().await;
        for node in self.everybody() {
            if self.cluster.is_twin(node) && self.cluster.process(node) == ProcessState::Down {
                self.faults.nemesis.abandon(node);
                active.nodes.remove(&node);
            }
        }
    }

    /// All hosts on which a process runs or ran.
    fn everybody(&self) -> Vec<NodeId> {
        self.cluster.nodes().into_iter().chain(self.cluster.spares()).collect()
    }

    /// Sends an order to every running node. One that is down or does not answer misses it, and healing takes care of that.
    async fn order_all(&self, nodes: &[NodeId], order: &Order) {
        let mut orders = JoinSet::new();
        let runs = |node: &&NodeId| self.cluster.process(**node) == ProcessState::Running;
        for node in nodes.iter().filter(runs).copied() {
            let cluster = Arc::clone(&self.cluster);
            let order = order.clone();
            orders.spawn(async move { (node, cluster.order(node, order).await) });
        }
        while let Some(resets) = orders.join_next().await {
            if let Ok((node, Err(error))) = resets {
                tracing::debug!("at the end, {node}: {error}");
            }
        }
    }

    /// Arms the election timers of all nodes that run, as soon as each answers: a manual one would stay without a leader.
    async fn arm(&self, nodes: &[NodeId]) {
        let deadline = RunningInstant::now() + self.start_timeout();
        let mut arming = JoinSet::new();
        for node in nodes.iter().copied() {
            let cluster = Arc::clone(&self.cluster);
            arming.spawn(async move {
                while RunningInstant::now() < deadline && cluster.process(node) == ProcessState::Running {
                    if cluster.observe(node, ANSWER_LIMIT).await.is_some()
                        && cluster.order(node, Order::Elections(Elections::Armed)).await.is_ok()
                    {
                        return;
                    }
                    tokio::time::sleep(ARM_INTERVAL).await;
                }
            });
        }
        while arming.join_next().await.is_some() {}
    }
}

/// Makes all nodes look free, also those that are down or paused.
fn disregard_processes(snapshot: &mut ClusterSnapshot) {
    snapshot.nodes.iter_mut().for_each(|node| node.process = ProcessState::Running);
    snapshot.active.0.retain(|(_, target)| target.processes().is_empty());
}

/// The proof that a fault is in force.
fn proof_of(injection: Injection) -> Done {
    match injection {
        Injection::Installed(installed) => Ok(installed.proof),
        Injection::Skipped(why) => Err(ActionError::NotDone(why)),
        Injection::Indeterminate(why) => Err(ActionError::Failed(why)),
    }
}

/// How a fault was undone, in words.
fn undone(id: FaultId, event: Option<FaultEvent>) -> Done {
    match event {
        Some(FaultEvent::Undone { how, .. }) => Ok(how),
        Some(FaultEvent::Stuck { why }) => {
            Err(ActionError::Failed(format!("{id} could not be undone: {why}")))
        }
        _ => Err(ActionError::Failed(format!("{id} is not active"))),
    }
}
