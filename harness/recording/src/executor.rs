//! Executes the actions of steps on the cluster, and undoes all of them at the end.
//!
//! Invariant: each change is written to the ledger before it is made. Healing reads only the ledger. A node that a step takes down,
//! or may take down, has one entry until a step has it running again. Each cut of links has an entry of its own.
//! Actions on one node run one at a time. All others run in parallel. Nodes and links were chosen before.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use checker::history::visible;
use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, ControlError, Link, LinkRule, NodeSignal, ProcessState};
use cluster::disk::{DiskEdit, Survival};
use cluster::start::{StartAs, StartOutcome};
use director::player::{Action, ActionResult, ActionStatus, StorageEdit};
use nemesis::claims::FaultId;
use nemesis::fault::{Fault, Injection, Installed, TargetChoice};
use nemesis::nemesis::{Healed, Nemesis, NemesisError};
use nemesis::snapshot::ClusterSnapshot;
use nemesis::target::{Cut, Effect, Target};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha12Rng;
use records::FaultEvent;
use script::model::{BeforeStart, Signal};
use stores::ids::list;
use stores::messages::MessageOrder;
use stores::order::{Elections, Fsync, Order, OrderKind};
use stores::system::NodeId;
use suite::FaultUse;
use tokio::sync::{Mutex, MutexGuard};
use tokio::task::JoinSet;

/// How long a node that is started may take until it answers or ends.
const START_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a node may take over SIGTERM.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the nodes may take at the end until they answer and take orders.
const ARM_TIMEOUT: Duration = Duration::from_secs(3);
/// How often they are asked meanwhile.
const ARM_INTERVAL: Duration = Duration::from_millis(2);
const ANSWER_LIMIT: Duration = Duration::from_millis(250);

/// An event of a fault that a step began or ended, for the record.
pub(super) struct StepFaultEvent {
    pub(super) id: u64,
    pub(super) fault: String,
    pub(super) what: String,
    /// When it was in force or over.
    pub(super) at: Instant,
    pub(super) event: FaultEvent,
}

/// Executes the actions of steps.
#[derive(Clone)]
pub(super) struct StepExecutor {
    cluster: Arc<Cluster>,
    nemesis: Arc<Nemesis>,
    active: Arc<Mutex<ActiveFaults>>,
    /// Held by the action that changes the process of a node, before the book.
    processes: Arc<BTreeMap<NodeId, Mutex<()>>>,
    /// For what is random in an action.
    seed: u64,
}

/// The faults that are in force.
#[derive(Default)]
struct ActiveFaults {
    last: u64,
    /// The entry of each node that is not left to itself.
    nodes: BTreeMap<NodeId, (FaultId, String)>,
    /// Cuts, oldest first.
    cuts: Vec<ActiveCut>,
    /// Faults of the registry, by label. Held while one is installed.
    faults: BTreeMap<String, Arc<Mutex<Option<Ongoing>>>>,
    events: Vec<StepFaultEvent>,
}

/// A cut that is in force.
#[derive(Clone)]
struct ActiveCut {
    id: FaultId,
    links: Vec<Link>,
    what: String,
    kind: Kind,
}

/// A fault of the registry that is in force.
struct Ongoing {
    id: FaultId,
    fault: String,
    what: String,
    /// The nodes whose processes it changes.
    nodes: Vec<NodeId>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Cut,
    Partition,
}

/// Why an action was not done.
enum ActionError {
    /// A node was asked, and did not want to.
    Refused(String),
    /// Nothing was done, and nobody refused it.
    NotDone(String),
    Failed(String),
}

type Done<T = String> = Result<T, ActionError>;

impl ActionError {
    /// The same, where this much had been done before.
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

impl From<NemesisError> for ActionError {
    fn from(error: NemesisError) -> Self {
        ActionError::Failed(error.to_string())
    }
}

impl StepExecutor {
    pub(super) fn new(cluster: Arc<Cluster>, nemesis: Arc<Nemesis>, seed: u64) -> Self {
        let hosts = cluster.nodes().into_iter().chain(cluster.spares());
        let processes = Arc::new(hosts.map(|node| (node, Mutex::default())).collect());
        Self { cluster, nemesis, active: Arc::default(), processes, seed }
    }

    /// Executes an action. Returns its result, and the faults that it began or ended.
    pub(super) async fn execute(
        &self,
        ticket: u64,
        action: Action,
        snapshot: ClusterSnapshot,
    ) -> (ActionResult, Vec<StepFaultEvent>) {
        let mut refused = Vec::new();
        let done = self.carry_out(ticket, action, snapshot, &mut refused).await;
        let (outcome, said) = match done {
            Ok(said) => (ActionStatus::Done, said),
            Err(ActionError::Refused(why)) => (ActionStatus::Refused, why),
            Err(ActionError::NotDone(why)) => (ActionStatus::NotDone, why),
            Err(ActionError::Failed(why)) => (ActionStatus::Failed, why),
        };
        let events = std::mem::take(&mut self.active.lock().await.events);
        (ActionResult { outcome, said, refused }, events)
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
            Action::Start { nodes, first, how } => self.start(&nodes, first, &how, refused).await,
            Action::PowerLoss { nodes } => self.power_loss(&nodes, ticket).await,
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
            Action::Fault { label, used } => self.begin_fault(label, &used, ticket, &snapshot).await,
            Action::EndFault { label } => self.end_fault(&label).await,
            Action::Order { orders } => self.order(orders).await,
            Action::Edit { nodes, edit } => self.edit(&nodes, edit).await,
        }
    }

    /// Waits until no other action changes the processes of these nodes.
    async fn lock_nodes(&self, nodes: &[NodeId]) -> Vec<MutexGuard<'_, ()>> {
        let mut held = Vec::new();
        // In one order everywhere, so that no two wait for each other.
        for (_, process) in self.processes.iter().filter(|(node, _)| nodes.contains(node)) {
            held.push(process.lock().await);
        }
        held
    }

    /// Gives a node an entry in the ledger, unless it has one.
    async fn claim_node(&self, node: NodeId, fault: &str) -> Done<()> {
        let mut active = self.active.lock().await;
        if active.nodes.contains_key(&node) || self.nemesis.claims().holder(node).is_some() {
            return Ok(());
        }
        let id = active.next();
        // Undoing this also lets go who is paused; a later step may still kill it.
        self.nemesis.begin(id, fault, Target::Down(vec![node]))?;
        active.nodes.insert(node, (id, fault.to_owned()));
        let proof = "as the step wants".to_owned();
        active.event(
            id,
            fault,
            &node.to_string(),
            FaultEvent::Installed { requested: 0, effective: 0, proof },
        );
        Ok(())
    }

    /// Takes the entry of a node from the ledger: it is as it should be.
    async fn release_node(&self, node: NodeId) -> Done<()> {
        let mut active = self.active.lock().await;
        let Some((id, fault)) = active.nodes.remove(&node) else { return Ok(()) };
        let ended = self.nemesis.undo(id).await?;
        // The state that undoing finds was caused by the step that ended the fault.
        let effect = Effect::Seen("until a step had it running again".to_owned());
        active.event(id, &fault, &node.to_string(), FaultEvent::Undone { how: ended.undone.done, effect });
        Ok(())
    }

    async fn signal(&self, nodes: &[NodeId], signal: Signal) -> Done {
        let word = match signal {
            Signal::Kill => "killed and reaped",
            Signal::Stop => "ended",
            Signal::Pause => "stopped by the kernel",
            Signal::Resume => "running again",
        };
        let _alone = self.lock_nodes(nodes).await;
        let mut done = Vec::new();
        for node in nodes {
            self.signal_one(*node, signal).await.map_err(|trouble| trouble.after(&done))?;
            done.push(format!("{node} {word}"));
        }
        Ok(format!("{} {word}", list(nodes)))
    }

    async fn signal_one(&self, node: NodeId, signal: Signal) -> Done<()> {
        match signal {
            Signal::Kill => {
                self.claim_node(node, "kill").await?;
                self.cluster.signal(node, NodeSignal::Kill).await?;
            }
            Signal::Stop => {
                self.claim_node(node, "stop").await?;
                self.cluster.signal(node, NodeSignal::Terminate).await?;
                if !self.cluster.wait_down(node, STOP_TIMEOUT).await {
                    return Err(ActionError::Failed(format!("{node} did not end within {STOP_TIMEOUT:?}")));
                }
            }
            Signal::Pause => {
                self.claim_node(node, "pause").await?;
                self.cluster.signal(node, NodeSignal::Pause).await?;
            }
            Signal::Resume => {
                self.cluster.signal(node, NodeSignal::Resume).await?;
                self.release_node(node).await?;
            }
        }
        Ok(())
    }

    async fn start(
        &self,
        nodes: &[NodeId],
        first: BeforeStart,
        how: &StartAs,
        refused: &mut Vec<NodeId>,
    ) -> Done {
        let _alone = self.lock_nodes(nodes).await;
        let mut starts = JoinSet::new();
        for node in nodes.iter().copied() {
            self.claim_node(node, "kill").await?;
            if first == BeforeStart::Kill && self.cluster.process(node) != ProcessState::Down {
                self.cluster.signal(node, NodeSignal::Kill).await?;
            }
            let (cluster, how) = (Arc::clone(&self.cluster), how.clone());
            starts.spawn(async move { (node, cluster.start_as(node, how, START_TIMEOUT).await) });
        }
        let (mut up, mut ended) = (Vec::new(), Vec::new());
        while let Some(started) = starts.join_next().await {
            let (node, outcome) = started.map_err(|error| ActionError::Failed(error.to_string()))?;
            match outcome? {
                StartOutcome::Answers => {
                    self.release_node(node).await?;
                    up.push(node);
                }
                StartOutcome::Refused { status, said, .. } => {
                    refused.push(node);
                    let said = visible(said.lines().last().unwrap_or_default().trim()).into_owned();
                    ended.push(format!("{node} ended ({status}) before it answered: {said}"));
                }
                StartOutcome::Silent => {
                    return Err(ActionError::Failed(format!(
                        "{node} did not answer within {START_TIMEOUT:?}"
                    )));
                }
            }
        }
        up.sort_unstable();
        if ended.is_empty() {
            Ok(format!("{} answers", list(&up)))
        } else {
            Err(ActionError::Refused(ended.join("; ")))
        }
    }

    async fn power_loss(&self, nodes: &[NodeId], ticket: u64) -> Done {
        let _alone = self.lock_nodes(nodes).await;
        for node in nodes {
            self.claim_node(*node, "power-failure").await?;
            if self.cluster.process(*node) != ProcessState::Down {
                self.cluster.signal(*node, NodeSignal::Kill).await?;
            }
        }
        let mut proofs = Vec::new();
        for node in nodes {
            let edit = DiskEdit::PowerFailure { survival: Survival::Nothing };
            let lost = self.cluster.edit_disk(*node, edit, self.seed ^ ticket).await;
            proofs.push(match lost {
                Ok(proof) => format!("{node}: {proof}"),
                // Everything was synced: the power is gone anyway.
                Err(ControlError::WrongState(why)) => format!("{node}: {why}"),
                Err(error) => return Err(error.into()),
            });
        }
        Ok(proofs.join("; "))
    }

    async fn cut(&self, active: &mut ActiveFaults, links: Vec<Link>, what: String, kind: Kind) -> Done {
        if links.is_empty() {
            return Err(ActionError::NotDone("this cuts no link".to_owned()));
        }
        let id = active.next();
        let rules = links.iter().map(|link| (*link, LinkRule::Drop)).collect();
        let fault = Links { target: Target::Links(Cut { rules, what: what.clone() }) };
        self.nemesis.begin(id, "partition", fault.target.clone())?;
        match self.nemesis.inject(id, &fault).await? {
            Injection::Installed(installed) => {
                let (requested, effective) = (0, 0);
                let proof = installed.proof.clone();
                active.event(id, "partition", &what, FaultEvent::Installed { requested, effective, proof });
                active.cuts.push(ActiveCut { id, links, what, kind });
                Ok(installed.proof)
            }
            Injection::Skipped(why) => Err(ActionError::NotDone(why)),
            Injection::Indeterminate(why) => Err(ActionError::Failed(why)),
        }
    }

    async fn end_cut(&self, active: &mut ActiveFaults, cut: &ActiveCut) -> Done<()> {
        let ended = self.nemesis.undo(cut.id).await?;
        active.cuts.retain(|other| other.id != cut.id);
        let event = FaultEvent::Undone { how: ended.undone.done, effect: ended.effect };
        active.event(cut.id, "partition", &cut.what, event);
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

    async fn begin_fault(
        &self,
        label: String,
        used: &FaultUse,
        ticket: u64,
        snapshot: &ClusterSnapshot,
    ) -> Done {
        let kind = nemesis::faults::find(&used.fault)
            .ok_or_else(|| ActionError::Failed(format!("no fault is called {}", used.fault)))?;
        let fault = (kind.build)(&used.settings, self.everybody().len()).map_err(ActionError::Failed)?;
        let mut rng = ChaCha12Rng::seed_from_u64(self.seed ^ ticket);
        let target = match fault.choose(snapshot, &mut rng) {
            TargetChoice::Target(target) => target,
            TargetChoice::Skipped(why) => return Err(ActionError::NotDone(why)),
        };
        let nodes = target.processes().to_vec();
        let _alone = self.lock_nodes(&nodes).await;
        let (id, slot) = {
            let mut active = self.active.lock().await;
            (active.next(), Arc::clone(active.faults.entry(label).or_default()))
        };
        let mut slot = slot.lock().await;
        let what = target.describe();
        self.nemesis.begin(id, &used.fault, target)?;
        let injection = self.nemesis.inject(id, fault.as_ref()).await?;
        let (event, done) = match injection {
            Injection::Installed(Installed { proof, .. }) => {
                (FaultEvent::Installed { requested: 0, effective: 0, proof: proof.clone() }, Ok(proof))
            }
            Injection::Skipped(why) => {
                (FaultEvent::Skipped { why: why.clone() }, Err(ActionError::NotDone(why)))
            }
            Injection::Indeterminate(why) => {
                (FaultEvent::Indeterminate { why: why.clone() }, Err(ActionError::Failed(why)))
            }
        };
        self.active.lock().await.event(id, &used.fault, &what, event);
        if done.is_ok() {
            *slot = Some(Ongoing { id, fault: used.fault.clone(), what, nodes });
        }
        done
    }

    async fn end_fault(&self, label: &str) -> Done {
        let slot = self.active.lock().await.faults.get(label).cloned();
        let ongoing = match slot {
            Some(slot) => slot.lock().await.take(),
            None => None,
        };
        let Some(Ongoing { id, fault, what, nodes }) = ongoing else {
            return Err(ActionError::NotDone(format!("the fault {label} is not in force")));
        };
        let _alone = self.lock_nodes(&nodes).await;
        let ended = self.nemesis.undo(id).await?;
        let how = ended.undone.done.clone();
        let undone = FaultEvent::Undone { how: how.clone(), effect: ended.effect };
        self.active.lock().await.event(id, &fault, &what, undone);
        Ok(how)
    }

    async fn order(&self, orders: Vec<(NodeId, Order)>) -> Done {
        let doomed = Action::Order { orders: orders.clone() }.dooms();
        let alone = self.lock_nodes(&doomed).await;
        for node in doomed {
            self.claim_node(node, "kill").await?;
        }
        drop(alone);
        let mut said = Vec::new();
        for (node, order) in orders {
            let answer = self.cluster.order(node, order).await;
            let answer = answer.map_err(|error| ActionError::from(error).after(&said))?;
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

    /// Undoes everything: what nodes were told, then what the ledger holds. Then elections begin by themselves again.
    pub(super) async fn finish(&self) -> Healed {
        let nodes = self.everybody();
        let told = [
            (OrderKind::Messages, Order::Messages(MessageOrder::Clear)),
            (OrderKind::Failpoint, Order::ReleaseFailpoint { point: None }),
            (OrderKind::Fsync, Order::Fsync(Fsync::Release)),
        ];
        let knows = |kind: &OrderKind| self.cluster.system().capabilities().orders.contains(kind);
        for (_, order) in told.into_iter().filter(|(kind, _)| knows(kind)) {
            self.tell_all(&nodes, &order).await;
        }
        self.abandon_twins().await;
        let healed = self.nemesis.heal().await;
        if knows(&OrderKind::Elections) {
            self.arm(&nodes).await;
        }
        healed
    }

    /// Leaves the twins down that have ended. A twin is an experiment of the steps and no part of the cluster: started again, it
    /// would vote a second time in the name of its node.
    async fn abandon_twins(&self) {
        let mut active = self.active.lock().await;
        for node in self.everybody() {
            if self.cluster.is_twin(node) && self.cluster.process(node) == ProcessState::Down {
                self.nemesis.abandon(node);
                active.nodes.remove(&node);
            }
        }
    }

    /// All hosts on which a process runs or ran.
    fn everybody(&self) -> Vec<NodeId> {
        self.cluster.nodes().into_iter().chain(self.cluster.spares()).collect()
    }

    /// Tells every node that runs. One that is down or does not answer cannot be told, and healing sees to it.
    async fn tell_all(&self, nodes: &[NodeId], order: &Order) {
        let mut orders = JoinSet::new();
        let runs = |node: &&NodeId| self.cluster.process(**node) == ProcessState::Running;
        for node in nodes.iter().filter(runs).copied() {
            let (cluster, order) = (Arc::clone(&self.cluster), order.clone());
            orders.spawn(async move { (node, cluster.order(node, order).await) });
        }
        while let Some(told) = orders.join_next().await {
            if let Ok((node, Err(error))) = told {
                tracing::debug!("at the end, {node}: {error}");
            }
        }
    }

    /// Arms the election timers of all nodes that run, as soon as each answers: a manual one would stay without a leader.
    async fn arm(&self, nodes: &[NodeId]) {
        let mut arming = JoinSet::new();
        for node in nodes.iter().copied() {
            let cluster = Arc::clone(&self.cluster);
            arming.spawn(async move {
                let deadline = Instant::now() + ARM_TIMEOUT;
                while Instant::now() < deadline && cluster.process(node) == ProcessState::Running {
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

impl ActiveFaults {
    fn next(&mut self) -> FaultId {
        self.last += 1;
        FaultId(self.last)
    }

    fn event(&mut self, id: FaultId, fault: &str, what: &str, event: FaultEvent) {
        let (fault, what) = (fault.to_owned(), what.to_owned());
        self.events.push(StepFaultEvent { id: id.0, fault, what, at: Instant::now(), event });
    }
}

/// Cuts links that were chosen before.
struct Links {
    target: Target,
}

impl Fault for Links {
    fn choose(&self, _: &ClusterSnapshot, _: &mut dyn Rng) -> TargetChoice {
        TargetChoice::Target(self.target.clone())
    }
}
