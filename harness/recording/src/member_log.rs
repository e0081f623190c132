//! Collects the facts about the members of the cluster: what steps and faults have asked for, and what the store lists.
//!
//! Invariant: nothing here decides what a fact means. The [`Roster`] does.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, Endpoint, Link, ProcessState};
use director::player::{Action, ActionStatus};
use nemesis::target::Target;
use parking_lot::{Mutex, MutexGuard};
use rundir::Nanos;
use rundir::exits::ExitFacts;
use rundir::roster::{ListedMembers, MemberFact, Roster, Touches};
use stores::action::{BACKUP, RESTORE};
use stores::described::Keeps;
use stores::facts::StoreFacts;
use stores::order::{MemberChange, MemberRole, Order};
use stores::system::{NodeId, View};
use stores::view::Membership;

/// How long a node may take to report its role or the members.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// The pause before a store is asked for its members again.
const LIST_INTERVAL: Duration = Duration::from_millis(200);

pub(super) struct MemberLog {
    cluster: Arc<Cluster>,
    store: StoreFacts,
    is_scenario: bool,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    facts: Vec<MemberFact>,
    /// The tickets of the steps whose answer says what has become of their change.
    pending: BTreeSet<u64>,
    touches: Touches,
    last_exit: Option<Nanos>,
    /// The nodes that have failed for good. A restart only shows what would help them, so it is no excuse.
    blamed: BTreeSet<NodeId>,
}

impl MemberLog {
    pub(super) fn new(cluster: Arc<Cluster>, is_scenario: bool) -> Arc<Self> {
        let store = cluster.system().facts().clone();
        Arc::new(Self { cluster, store, is_scenario, state: Mutex::default() })
    }

    /// The facts so far.
    pub(super) fn roster(&self) -> Roster {
        let mut facts = self.state().facts.clone();
        let nodes = self.cluster.nodes();
        for &node in &nodes {
            if self.cluster.is_outside(node) {
                facts.push(MemberFact::LeftOutside { node });
            }
            if self.cluster.is_damaged(node) {
                facts.push(MemberFact::Damaged { node });
            }
        }
        let mut touches = self.state().touches.clone();
        touches.disturbed.extend(self.cluster.paused_so_far());
        Roster { nodes: nodes.len() as u16, facts, touches: Some(touches) }
    }

    fn disturb(&self, nodes: impl IntoIterator<Item = NodeId>) {
        self.state().touches.disturbed.extend(nodes);
    }

    pub(super) fn note_blamed(&self, nodes: impl IntoIterator<Item = NodeId>) {
        self.state().blamed.extend(nodes);
    }

    /// When any node has exited last.
    pub(super) fn last_exit(&self) -> Option<Nanos> {
        self.state().last_exit
    }

    /// Notes that the step with this ticket begins an action.
    pub(super) fn begin_step(&self, request: u64, action: &Action) {
        match action {
            Action::Cut { links, .. } | Action::Partition { links, .. } => {
                self.disturb(cut_off(links.iter().copied()))
            }
            Action::Timers { nodes, .. } => self.disturb(nodes.iter().copied()),
            Action::Order { orders } => {
                self.disturb(orders.iter().map(|(node, _)| *node));
                for (_, order) in orders {
                    self.note_request(request, order);
                }
                // If several nodes are asked, one may refuse what another has done.
                if let [(_, Order::Members(_))] = orders.as_slice() {
                    self.state().pending.insert(request);
                }
            }
            Action::Start { nodes, how, expect, .. } => {
                // A node has to come back in any version, unless the step expects it to refuse that.
                if how.rules.is_some()
                    || how.cluster.is_some()
                    || how.members.is_some()
                    || (how.program.is_some() && *expect == script::model::StartExpect::Refused)
                {
                    for &node in nodes {
                        self.note_once(MemberFact::StartedAsOther { node });
                    }
                }
                if let Some(twin) = how.twin {
                    self.note_once(MemberFact::StartedAsOther { node: twin.of });
                }
            }
            _ => {}
        }
    }

    /// Notes how that action has ended.
    pub(super) fn end_step(&self, request: u64, outcome: ActionStatus) {
        let mut state = self.state();
        if !state.pending.remove(&request) {
            return;
        }
        match outcome {
            ActionStatus::Done => state.facts.push(MemberFact::Confirmed { request }),
            ActionStatus::Refused => state.facts.push(MemberFact::Refused { request }),
            _ => {}
        }
    }

    /// Notes a fault that is in the ledger.
    pub(super) fn begin_fault(&self, target: &Target) {
        match target {
            Target::Down(_) => {}
            Target::Links(cut) => self.disturb(cut_off(cut.rules.iter().map(|(link, _)| *link))),
            _ => self.disturb(target.aimed_at()),
        }
        if let Some(node) = target.removed_for_good() {
            self.note_once(MemberFact::RemovalPlanned { node });
        }
        match target {
            Target::Ordered(ordered) => {
                for node in self.removed_by(&ordered.order) {
                    self.note_once(MemberFact::RemovalSent { node });
                }
            }
            Target::Acted(acted)
                if self.is_scenario
                    && !acted.has_undo
                    && ![BACKUP, RESTORE].contains(&acted.name.as_str()) =>
            {
                for &node in &acted.targets {
                    self.note_once(MemberFact::LastingAction { node });
                }
            }
            _ => {}
        }
    }

    pub(super) fn note_exit(&self, node: NodeId, at: Nanos, facts: &ExitFacts) {
        self.state().touches.crashed.extend(facts.is_of_fault().then_some(node));
        self.state().last_exit = Some(at);
        if self.store.keeps == Keeps::Nothing && !self.state().blamed.contains(&node) {
            self.note_once(MemberFact::LostItsState { node });
        }
    }

    /// Notes an exit without a signal that no fault explains. The next list says whether the store had removed the node.
    pub(super) fn note_own_exit(&self, node: NodeId, at: Nanos) {
        self.state().facts.push(MemberFact::Exited { node, at });
    }

    /// Notes the end of the faults, and asks in the background who is a member at that time.
    pub(super) fn note_healing(self: &Arc<Self>) {
        if self.store.has_membership {
            self.state().facts.push(MemberFact::Healed);
            let log = Arc::clone(self);
            tokio::spawn(async move { log.await_list().await });
        }
    }

    /// Keeps asking in the background, if the store has a repair. That is due when all members are down, and nobody can list them then.
    pub(super) fn follow_store(self: &Arc<Self>) {
        if self.store.has_membership && self.store.has_repair {
            let log = Arc::clone(self);
            tokio::spawn(async move {
                loop {
                    log.ask_store().await;
                    tokio::time::sleep(LIST_INTERVAL).await;
                }
            });
        }
    }

    /// Asks until the store has listed its members.
    pub(super) async fn await_list(&self) {
        while !self.ask_store().await {
            tokio::time::sleep(LIST_INTERVAL).await;
        }
    }

    pub(super) fn can_ask_store(&self) -> bool {
        self.store.has_membership
    }

    /// Asks the store for its members, and returns whether it has answered. Without `membership`, the status of the leader stands in
    /// for the nodes that `change-members` has tried to remove.
    pub(super) async fn ask_store(&self) -> bool {
        let lists = if self.store.has_membership {
            self.lists_of_groups().await
        } else {
            Vec::from_iter(self.list_in_status().await)
        };
        let group_count = lists.len();
        let facts = &mut self.state().facts;
        for list in lists.into_iter().map(MemberFact::Listed) {
            // A list says nothing new if nothing but lists of other groups has followed the same one.
            let latest = facts.iter().rev().take_while(|fact| matches!(fact, MemberFact::Listed(_)));
            if !latest.take(group_count).any(|known| *known == list) {
                facts.push(list);
            }
        }
        group_count > 0
    }

    /// The leader of the nodes that hold the data.
    pub(super) async fn leader(&self) -> Option<NodeId> {
        let replicas = self.store.replicas(self.cluster.nodes().len() as u16);
        self.leader_among(&replicas).await.map(|(leader, _)| leader)
    }

    async fn leader_among(&self, nodes: &[NodeId]) -> Option<(NodeId, View)> {
        let mut views = Vec::new();
        for &node in nodes.iter().filter(|node| self.cluster.process(**node) == ProcessState::Running) {
            if let Some(view) = self.cluster.look(node, ANSWER_TIMEOUT).await {
                views.push((node, view));
            }
        }
        let leader = stores::view::leader(views.iter().map(|(node, view)| (*node, view)))?;
        views.into_iter().find(|(node, _)| *node == leader)
    }

    /// One list for each role and shard: that of its leader. If the store reports none, more than half of the nodes must agree.
    async fn lists_of_groups(&self) -> Vec<ListedMembers> {
        let mut groups: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
        for node in self.cluster.nodes() {
            let role = self.store.role_of(node).map(|role| &role.name);
            groups.entry((role, self.cluster.shard(node))).or_default().push(node);
        }
        let mut lists = Vec::new();
        for among in groups.into_values() {
            let mut running = among.clone();
            running.retain(|node| self.cluster.process(*node) == ProcessState::Running);
            let reports_leader =
                among.iter().any(|node| self.store.holds_data(*node)) && self.store.leader_question.is_some();
            let (asked, needed) = match self.leader_among(&among).await {
                Some((leader, _)) => (vec![leader], 1),
                // A restarted node may list the first members until a leader has told it what is committed.
                None if reports_leader => continue,
                None => (running, among.len() / 2 + 1),
            };
            let mut answers = Vec::new();
            for &node in &asked {
                if let Some(list) = self.list_of(node, &among).await {
                    answers.push(list);
                }
            }
            let is_common =
                |list: &&ListedMembers| answers.iter().filter(|other| other == list).count() >= needed;
            if let Some(list) = answers.iter().find(is_common) {
                lists.push(list.clone());
            }
        }
        lists
    }

    async fn list_of(&self, node: NodeId, among: &[NodeId]) -> Option<ListedMembers> {
        let spec = self.cluster.spec(node)?;
        let Membership { mut voters, learners, .. } =
            self.cluster.system().all_members(&spec, ANSWER_TIMEOUT).await?;
        // Some stores list only the peers of the node that is asked.
        if !voters.contains(&node) && !learners.contains(&node) {
            voters.push(node);
            voters.sort_unstable();
        }
        // A node that finds only itself has probably been given a list in which its peers have other names.
        let is_alone = voters.len() + learners.len() == 1 && among.len() > 2;
        (!is_alone).then(|| ListedMembers { among: among.to_vec(), voters, learners })
    }

    async fn list_in_status(&self) -> Option<ListedMembers> {
        let mut among = self.cluster.nodes();
        among.retain(|&node| self.state().facts.contains(&MemberFact::RemovalSent { node }));
        if among.is_empty() {
            return None;
        }
        let (_, view) = self.leader_among(&self.cluster.nodes()).await?;
        let Membership { mut voters, learners, witnesses, .. } = view.config?;
        voters.retain(|voter| !witnesses.contains(voter));
        Some(ListedMembers { among, voters, learners: [learners, witnesses].concat() })
    }

    fn note_request(&self, request: u64, order: &Order) {
        for node in self.removed_by(order) {
            self.state().facts.push(MemberFact::RemovalRequested { node, request });
        }
        let (node, is_voter) = match *order {
            Order::Members(MemberChange::Add { node, part }) => (node, part == MemberRole::Voter),
            Order::Members(MemberChange::Promote { node }) => (node, true),
            _ => return,
        };
        let is_return = is_voter && self.can_return(node);
        self.state().facts.push(MemberFact::AdditionRequested { node, request, is_return });
    }

    /// Whether the store takes a removed node back with its old data. etcd, for example, does not, so adding its address again
    /// obliges the old node to nothing.
    fn can_return(&self, node: NodeId) -> bool {
        let rejoin = self.store.role_of(node).and_then(|role| role.rejoin);
        self.cluster.system().facts().takes_members_back && rejoin.is_none_or(|rejoin| !rejoin.is_empty)
    }

    fn removed_by(&self, order: &Order) -> Vec<NodeId> {
        match order {
            Order::Members(MemberChange::Remove { node }) => vec![*node],
            Order::Members(MemberChange::Replace { voters }) => {
                self.cluster.nodes().into_iter().filter(|node| !voters.contains(node)).collect()
            }
            _ => Vec::new(),
        }
    }

    fn note_once(&self, fact: MemberFact) {
        let facts = &mut self.state().facts;
        if !facts.contains(&fact) {
            facts.push(fact);
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

/// The nodes that explain these bad links: those with the most of them, and both ends of any other one.
fn cut_off(links: impl Iterator<Item = Link>) -> BTreeSet<NodeId> {
    let between_nodes = |link: Link| match (link.from, link.to) {
        (Endpoint::Node(from), Endpoint::Node(to)) => Some([from, to]),
        _ => None,
    };
    let links = Vec::from_iter(links.filter_map(between_nodes));
    let count = |node: &NodeId| links.iter().filter(|ends| ends.contains(node)).count();
    let most = links.iter().flatten().map(count).max();
    let is_centre = |node: &NodeId| Some(count(node)) == most;
    let explain = |ends: &[NodeId; 2]| {
        let has_centre = ends.iter().any(is_centre);
        ends.iter().copied().filter(|node| !has_centre || is_centre(node)).collect::<Vec<_>>()
    };
    links.iter().flat_map(explain).collect()
}
