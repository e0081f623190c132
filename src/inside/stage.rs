//! Does to the cluster what the steps of a choreography want, and undoes all of it at the end.
//!
//! Invariant: the ledger holds what is done before it is done, like any fault, so that healing knows it from there alone. A
//! node that a step takes down or may take down has one entry, whatever else is done to it, until a step has it running
//! again; links have an entry for each cut. Deeds on the process of one node come one after another, everything else side by
//! side: none waits for the patience of another. It decides nothing: which nodes and links is settled before.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use checker::history::visible;
use cluster::cluster::Cluster;
use cluster::disk::{DiskEdit, Survival};
use cluster::ids::list;
use cluster::levers::{LeverError, Levers, Link, LinkRule, NodeSignal, ProcessState};
use cluster::messages::MessageOrder;
use cluster::order::{Elections, Fsync, Order, OrderKind};
use cluster::start::{StartAs, StartOutcome};
use cluster::system::NodeId;
use nemesis::claims::FaultId;
use nemesis::fault::{Choice, Fault, Injection, Installed};
use nemesis::nemesis::{Healed, Nemesis, NemesisError};
use nemesis::picture::Picture;
use nemesis::target::{Cut, Effect, Target};
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha12Rng;
use tokio::sync::{Mutex, MutexGuard};
use tokio::task::JoinSet;

use crate::director::script::{Deed, Edit, Taken, TakenOutcome};
use crate::records::FaultEvent;
use crate::script::model::{First, Signal};
use crate::suite::FaultUse;

/// How long a node that is started may take until it answers or ends.
const START_PATIENCE: Duration = Duration::from_secs(5);
/// How long a node may take over SIGTERM.
const STOP_PATIENCE: Duration = Duration::from_secs(5);
/// How long the nodes may take at the end until they answer and take orders.
const ARM_PATIENCE: Duration = Duration::from_secs(3);
/// How often they are asked meanwhile.
const ARM_INTERVAL: Duration = Duration::from_millis(2);
const ANSWER_LIMIT: Duration = Duration::from_millis(250);

/// What became of a fault that a step began or ended, for the record.
pub(super) struct Event {
    pub(super) id: u64,
    pub(super) fault: String,
    pub(super) what: String,
    /// When it was in force or over.
    pub(super) at: Instant,
    pub(super) event: FaultEvent,
}

/// The one who does it.
#[derive(Clone)]
pub(super) struct Stage {
    cluster: Arc<Cluster>,
    nemesis: Arc<Nemesis>,
    book: Arc<Mutex<Book>>,
    /// Held by the deed that changes the process of a node, before the book.
    processes: Arc<BTreeMap<NodeId, Mutex<()>>>,
    /// For what is random in a deed.
    seed: u64,
}

/// What is in force.
#[derive(Default)]
struct Book {
    last: u64,
    /// The entry of each node that is not left to itself.
    nodes: BTreeMap<NodeId, (FaultId, String)>,
    /// Cuts, oldest first.
    cuts: Vec<Standing>,
    /// Faults of the registry, by label. Held while one is installed.
    faults: BTreeMap<String, Arc<Mutex<Option<Ongoing>>>>,
    events: Vec<Event>,
}

/// A cut that is in force.
#[derive(Clone)]
struct Standing {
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

/// Why a deed was not done.
enum Trouble {
    /// A node was asked, and did not want to.
    Refused(String),
    /// Nothing was done, and nobody refused it.
    NotDone(String),
    Failed(String),
}

type Done<T = String> = Result<T, Trouble>;

impl Trouble {
    /// The same, where this much had been done before.
    fn behind(self, done: &[String]) -> Trouble {
        match self {
            Trouble::Refused(why) | Trouble::NotDone(why) if !done.is_empty() => {
                Trouble::Failed(format!("{}; but {why}", done.join("; ")))
            }
            other => other,
        }
    }
}

impl From<LeverError> for Trouble {
    fn from(error: LeverError) -> Self {
        match error {
            LeverError::Refused(why) => Trouble::Refused(why),
            LeverError::WrongState(why) => Trouble::NotDone(why),
            LeverError::Unsupported(why) | LeverError::Failed(why) => Trouble::Failed(why),
        }
    }
}

impl From<NemesisError> for Trouble {
    fn from(error: NemesisError) -> Self {
        Trouble::Failed(error.to_string())
    }
}

impl Stage {
    pub(super) fn new(cluster: Arc<Cluster>, nemesis: Arc<Nemesis>, seed: u64) -> Self {
        let hosts = cluster.nodes().into_iter().chain(cluster.spares());
        let processes = Arc::new(hosts.map(|node| (node, Mutex::default())).collect());
        Self { cluster, nemesis, book: Arc::default(), processes, seed }
    }

    /// Does it, and says what came of it.
    pub(super) async fn take(&self, ticket: u64, deed: Deed, picture: Picture) -> (Taken, Vec<Event>) {
        let mut refused = Vec::new();
        let done = self.carry_out(ticket, deed, picture, &mut refused).await;
        let (outcome, said) = match done {
            Ok(said) => (TakenOutcome::Done, said),
            Err(Trouble::Refused(why)) => (TakenOutcome::Refused, why),
            Err(Trouble::NotDone(why)) => (TakenOutcome::NotDone, why),
            Err(Trouble::Failed(why)) => (TakenOutcome::Failed, why),
        };
        let events = std::mem::take(&mut self.book.lock().await.events);
        (Taken { outcome, said, refused }, events)
    }

    async fn carry_out(&self, ticket: u64, deed: Deed, picture: Picture, refused: &mut Vec<NodeId>) -> Done {
        match deed {
            Deed::Signal { nodes, signal } => self.signal(&nodes, signal).await,
            Deed::Start { nodes, first, how } => self.start(&nodes, first, &how, refused).await,
            Deed::PowerLoss { nodes } => self.power_loss(&nodes, ticket).await,
            Deed::Cut { links, what } => {
                let mut book = self.book.lock().await;
                self.cut(&mut book, links, what, Kind::Cut).await
            }
            Deed::Partition { links, what } => {
                let mut book = self.book.lock().await;
                let old: Vec<Standing> =
                    book.cuts.iter().filter(|cut| cut.kind == Kind::Partition).cloned().collect();
                // The new one first, so that no link passes in between that both of them cut.
                let said = self.cut(&mut book, links, what, Kind::Partition).await?;
                for cut in old {
                    self.end_cut(&mut book, &cut).await?;
                }
                Ok(said)
            }
            Deed::Heal { links } => self.heal_links(links).await,
            Deed::Fault { label, used } => self.begin_fault(label, &used, ticket, &picture).await,
            Deed::EndFault { label } => self.end_fault(&label).await,
            Deed::Order { orders } => self.order(orders).await,
            Deed::Edit { nodes, edit } => self.edit(&nodes, edit).await,
        }
    }

    /// Waits until no other deed changes the processes of these nodes.
    async fn alone_with(&self, nodes: &[NodeId]) -> Vec<MutexGuard<'_, ()>> {
        let mut held = Vec::new();
        // In one order everywhere, so that no two wait for each other.
        for (_, process) in self.processes.iter().filter(|(node, _)| nodes.contains(node)) {
            held.push(process.lock().await);
        }
        held
    }

    /// Gives a node an entry in the ledger, unless it has one.
    async fn touch(&self, node: NodeId, fault: &str) -> Done<()> {
        let mut book = self.book.lock().await;
        if book.nodes.contains_key(&node) || self.nemesis.claims().holder(node).is_some() {
            return Ok(());
        }
        let id = book.next();
        // Undoing this also lets go who is paused; a later step may still kill it.
        self.nemesis.begin(id, fault, Target::Down(vec![node]))?;
        book.nodes.insert(node, (id, fault.to_owned()));
        let proof = "as the step wants".to_owned();
        book.event(id, fault, &node.to_string(), FaultEvent::Installed { requested: 0, effective: 0, proof });
        Ok(())
    }

    /// Takes the entry of a node from the ledger: it is as it should be.
    async fn leave(&self, node: NodeId) -> Done<()> {
        let mut book = self.book.lock().await;
        let Some((id, fault)) = book.nodes.remove(&node) else { return Ok(()) };
        let ended = self.nemesis.undo(id).await?;
        // What undoing finds is the work of the step that ended it.
        let effect = Effect::Seen("until a step had it running again".to_owned());
        book.event(id, &fault, &node.to_string(), FaultEvent::Undone { how: ended.undone.done, effect });
        Ok(())
    }

    async fn signal(&self, nodes: &[NodeId], signal: Signal) -> Done {
        let word = match signal {
            Signal::Kill => "killed and reaped",
            Signal::Stop => "ended",
            Signal::Pause => "stopped by the kernel",
            Signal::Resume => "running again",
        };
        let _alone = self.alone_with(nodes).await;
        let mut done = Vec::new();
        for node in nodes {
            self.signal_one(*node, signal).await.map_err(|trouble| trouble.behind(&done))?;
            done.push(format!("{node} {word}"));
        }
        Ok(format!("{} {word}", list(nodes)))
    }

    async fn signal_one(&self, node: NodeId, signal: Signal) -> Done<()> {
        match signal {
            Signal::Kill => {
                self.touch(node, "kill").await?;
                self.cluster.signal(node, NodeSignal::Kill).await?;
            }
            Signal::Stop => {
                self.touch(node, "stop").await?;
                self.cluster.signal(node, NodeSignal::Terminate).await?;
                if !self.cluster.wait_down(node, STOP_PATIENCE).await {
                    return Err(Trouble::Failed(format!("{node} did not end within {STOP_PATIENCE:?}")));
                }
            }
            Signal::Pause => {
                self.touch(node, "pause").await?;
                self.cluster.signal(node, NodeSignal::Pause).await?;
            }
            Signal::Resume => {
                self.cluster.signal(node, NodeSignal::Resume).await?;
                self.leave(node).await?;
            }
        }
        Ok(())
    }

    async fn start(&self, nodes: &[NodeId], first: First, how: &StartAs, refused: &mut Vec<NodeId>) -> Done {
        let _alone = self.alone_with(nodes).await;
        let mut starts = JoinSet::new();
        for node in nodes.iter().copied() {
            self.touch(node, "kill").await?;
            if first == First::Kill && self.cluster.process(node) != ProcessState::Down {
                self.cluster.signal(node, NodeSignal::Kill).await?;
            }
            let (cluster, how) = (Arc::clone(&self.cluster), how.clone());
            starts.spawn(async move { (node, cluster.start_as(node, how, START_PATIENCE).await) });
        }
        let (mut up, mut ended) = (Vec::new(), Vec::new());
        while let Some(started) = starts.join_next().await {
            let (node, outcome) = started.map_err(|error| Trouble::Failed(error.to_string()))?;
            match outcome? {
                StartOutcome::Answers => {
                    self.leave(node).await?;
                    up.push(node);
                }
                StartOutcome::Refused { status, said, .. } => {
                    refused.push(node);
                    let said = visible(said.lines().last().unwrap_or_default().trim()).into_owned();
                    ended.push(format!("{node} ended ({status}) before it answered: {said}"));
                }
                StartOutcome::Silent => {
                    return Err(Trouble::Failed(format!("{node} did not answer within {START_PATIENCE:?}")));
                }
            }
        }
        up.sort_unstable();
        if ended.is_empty() {
            Ok(format!("{} answers", list(&up)))
        } else {
            Err(Trouble::Refused(ended.join("; ")))
        }
    }

    async fn power_loss(&self, nodes: &[NodeId], ticket: u64) -> Done {
        let _alone = self.alone_with(nodes).await;
        for node in nodes {
            self.touch(*node, "power-failure").await?;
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
                // Everything was synced: the power is gone all the same.
                Err(LeverError::WrongState(why)) => format!("{node}: {why}"),
                Err(error) => return Err(error.into()),
            });
        }
        Ok(proofs.join("; "))
    }

    async fn cut(&self, book: &mut Book, links: Vec<Link>, what: String, kind: Kind) -> Done {
        if links.is_empty() {
            return Err(Trouble::NotDone("this cuts no link".to_owned()));
        }
        let id = book.next();
        let rules = links.iter().map(|link| (*link, LinkRule::Drop)).collect();
        let fault = Links { target: Target::Links(Cut { rules, what: what.clone() }) };
        self.nemesis.begin(id, "partition", fault.target.clone())?;
        match self.nemesis.inject(id, &fault).await? {
            Injection::Installed(installed) => {
                let (requested, effective) = (0, 0);
                let proof = installed.proof.clone();
                book.event(id, "partition", &what, FaultEvent::Installed { requested, effective, proof });
                book.cuts.push(Standing { id, links, what, kind });
                Ok(installed.proof)
            }
            Injection::Skipped(why) => Err(Trouble::NotDone(why)),
            Injection::Indeterminate(why) => Err(Trouble::Failed(why)),
        }
    }

    async fn end_cut(&self, book: &mut Book, cut: &Standing) -> Done<()> {
        let ended = self.nemesis.undo(cut.id).await?;
        book.cuts.retain(|other| other.id != cut.id);
        let event = FaultEvent::Undone { how: ended.undone.done, effect: ended.effect };
        book.event(cut.id, "partition", &cut.what, event);
        Ok(())
    }

    /// Ends the cuts of these links, or all. What is left of a cut stays one, and its links never pass in between.
    async fn heal_links(&self, links: Option<Vec<Link>>) -> Done {
        let mut book = self.book.lock().await;
        let mut healed = 0;
        for cut in book.cuts.clone() {
            let is_healed = |link: &Link| links.as_ref().is_none_or(|links| links.contains(link));
            let (gone, left): (Vec<Link>, Vec<Link>) = cut.links.iter().copied().partition(is_healed);
            if gone.is_empty() {
                continue;
            }
            healed += gone.len();
            if !left.is_empty() {
                self.cut(&mut book, left, format!("what is left of {}", cut.what), cut.kind).await?;
            }
            self.end_cut(&mut book, &cut).await?;
        }
        Ok(format!("{healed} links released"))
    }

    async fn begin_fault(&self, label: String, used: &FaultUse, ticket: u64, picture: &Picture) -> Done {
        let kind = nemesis::faults::find(&used.fault)
            .ok_or_else(|| Trouble::Failed(format!("no fault is called {}", used.fault)))?;
        let fault = (kind.build)(&used.settings, self.everybody().len()).map_err(Trouble::Failed)?;
        let mut rng = ChaCha12Rng::seed_from_u64(self.seed ^ ticket);
        let target = match fault.choose(picture, &mut rng) {
            Choice::Target(target) => target,
            Choice::Skipped(why) => return Err(Trouble::NotDone(why)),
        };
        let nodes = target.processes().to_vec();
        let _alone = self.alone_with(&nodes).await;
        let (id, slot) = {
            let mut book = self.book.lock().await;
            (book.next(), Arc::clone(book.faults.entry(label).or_default()))
        };
        let mut slot = slot.lock().await;
        let what = target.describe();
        self.nemesis.begin(id, &used.fault, target)?;
        let injection = self.nemesis.inject(id, fault.as_ref()).await?;
        let (event, done) = match injection {
            Injection::Installed(Installed { proof, .. }) => {
                (FaultEvent::Installed { requested: 0, effective: 0, proof: proof.clone() }, Ok(proof))
            }
            Injection::Skipped(why) => (FaultEvent::Skipped { why: why.clone() }, Err(Trouble::NotDone(why))),
            Injection::Indeterminate(why) => {
                (FaultEvent::Indeterminate { why: why.clone() }, Err(Trouble::Failed(why)))
            }
        };
        self.book.lock().await.event(id, &used.fault, &what, event);
        if done.is_ok() {
            *slot = Some(Ongoing { id, fault: used.fault.clone(), what, nodes });
        }
        done
    }

    async fn end_fault(&self, label: &str) -> Done {
        let slot = self.book.lock().await.faults.get(label).cloned();
        let ongoing = match slot {
            Some(slot) => slot.lock().await.take(),
            None => None,
        };
        let Some(Ongoing { id, fault, what, nodes }) = ongoing else {
            return Err(Trouble::NotDone(format!("the fault {label} is not in force")));
        };
        let _alone = self.alone_with(&nodes).await;
        let ended = self.nemesis.undo(id).await?;
        let how = ended.undone.done.clone();
        let undone = FaultEvent::Undone { how: how.clone(), effect: ended.effect };
        self.book.lock().await.event(id, &fault, &what, undone);
        Ok(how)
    }

    async fn order(&self, orders: Vec<(NodeId, Order)>) -> Done {
        let doomed = Deed::Order { orders: orders.clone() }.dooms();
        let alone = self.alone_with(&doomed).await;
        for node in doomed {
            self.touch(node, "kill").await?;
        }
        drop(alone);
        let mut said = Vec::new();
        for (node, order) in orders {
            let answer = self.cluster.order(node, order).await;
            let answer = answer.map_err(|error| Trouble::from(error).behind(&said))?;
            said.push(format!("{node} {answer}"));
        }
        Ok(said.join("; "))
    }

    async fn edit(&self, nodes: &[NodeId], edit: Edit) -> Done {
        let mut proofs = Vec::new();
        for node in nodes {
            let proof = match &edit {
                Edit::File(edit) => self.cluster.edit(*node, edit.clone()).await,
                Edit::Data(edit) => self.cluster.edit_data(*node, edit.clone()).await,
            };
            let proof = proof.map_err(|error| Trouble::from(error).behind(&proofs))?;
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
        let mut book = self.book.lock().await;
        for node in self.everybody() {
            if self.cluster.is_twin(node) && self.cluster.process(node) == ProcessState::Down {
                self.nemesis.abandon(node);
                book.nodes.remove(&node);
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
                let deadline = Instant::now() + ARM_PATIENCE;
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

impl Book {
    fn next(&mut self) -> FaultId {
        self.last += 1;
        FaultId(self.last)
    }

    fn event(&mut self, id: FaultId, fault: &str, what: &str, event: FaultEvent) {
        let (fault, what) = (fault.to_owned(), what.to_owned());
        self.events.push(Event { id: id.0, fault, what, at: Instant::now(), event });
    }
}

/// Cuts links that were chosen before.
struct Links {
    target: Target,
}

impl Fault for Links {
    fn choose(&self, _: &Picture, _: &mut dyn Rng) -> Choice {
        Choice::Target(self.target.clone())
    }
}
