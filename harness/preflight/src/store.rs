//! A store on trial: its running cluster, its clients, and the calls at each node.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::{Duration, Instant};

use checker::history::{Op, Outcome};
use cluster::cluster::Cluster;
use recording::warm_up_failure::{self, CallErrors};
use stores::described::maelstrom::Exercise;
use stores::facts::{Consistency, Speaker, StoreFacts};
use stores::obstacle::{excerpt, is_redirect};
use stores::system::{Direct, NodeId, Obstacle, Outlook, System};

use super::calls::{Clients, Evidence, NodeClient, Round, working_functions};
use super::leases;
use super::pace::back_off;
use super::report::{CallReport, rows_of_node, say};
use super::script::{self, Group};

/// How long the nodes may take until one of them leads.
pub(super) const ELECTION_LIMIT: Duration = Duration::from_secs(20);
/// How long a node may take to report its status.
pub(super) const ANSWER_LIMIT: Duration = Duration::from_millis(500);
/// How long one call may take, unless Maelstrom allows more.
const CALL_LIMIT: Duration = Duration::from_secs(2);
/// How long an update may take until some node shows it, beyond `converges`.
const LAG: Duration = Duration::from_secs(5);
/// The first rounds have the numbers of the nodes, and the further ones begin here.
const SECOND_CHANCE: i64 = 35;
/// The number of the round that fills a large set.
const LARGE_SET: i64 = 5000;
/// The number of the round that waits for a lease to expire.
const LEASE_EXPIRY: i64 = 6000;
/// How many more rounds of calls there may be, while nodes only point to others.
const ROUNDS_MAX: i64 = 60;
/// How long updates may fail before the user is told why.
const QUIET: Duration = Duration::from_secs(4);

pub(super) struct Trial {
    pub(super) system: Arc<dyn System>,
    pub(super) cluster: Arc<Cluster>,
    pub(super) facts: StoreFacts,
    pub(super) clients: Clients,
    /// A client for each node that asks this node alone. A client program always knows all nodes, and only begins there.
    pub(super) at_nodes: Vec<NodeClient>,
    pub(super) groups: Vec<Group>,
    /// Whether a call has got a wrong answer, which no lack of room explains.
    pub(super) has_wrong_answer: bool,
    pub(super) has_killed: Cell<bool>,
}

impl Trial {
    pub(super) fn new(cluster: Arc<Cluster>) -> Self {
        let system = Arc::clone(cluster.system());
        let facts = system.facts().clone();
        let exercise = facts.exercise;
        let op_timeout = exercise.map_or(CALL_LIMIT, |exercise| exercise.op_timeout().max(CALL_LIMIT));
        let op_timeout = op_timeout.max(Duration::from_nanos(facts.limits.timeout_ns.unwrap_or(0)));
        let all: Vec<_> = cluster
            .members()
            .iter()
            .filter(|(node, _)| facts.serves(*node))
            .map(|(node, _)| (*node, cluster.connect(*node, op_timeout)))
            .collect();
        let alone = |(node, usual): &NodeClient| {
            let direct = Direct { op_timeout, read_mode: Default::default(), write_mode: Default::default() };
            let alone = (facts.speaker == Speaker::Requests).then(|| cluster.connect_to(*node, direct));
            (*node, alone.and_then(Result::ok).unwrap_or_else(|| Arc::clone(usual)))
        };
        let at_nodes = all.iter().map(alone).collect();
        let converges = facts.converges_ns.unwrap_or(0);
        let clients = Clients::new(all, facts.ops, LAG + Duration::from_nanos(converges));
        let transactions = if exercise == Some(Exercise::TxnRwRegister) {
            Group::RegisterTransactions
        } else {
            Group::ListTransactions
        };
        let groups = Group::of(clients.functions, transactions);
        Self {
            system,
            cluster,
            facts,
            clients,
            at_nodes,
            groups,
            has_wrong_answer: false,
            has_killed: Cell::new(false),
        }
    }

    /// The nodes that clients call.
    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.hosts().filter(|node| self.facts.serves(*node))
    }

    /// The nodes that hold the data.
    pub(super) fn data_nodes(&self) -> impl Iterator<Item = NodeId> {
        self.hosts().filter(|node| self.facts.holds_data(*node))
    }

    pub(super) fn hosts(&self) -> impl Iterator<Item = NodeId> {
        self.cluster.members().iter().map(|(node, _)| *node)
    }

    /// How one of these nodes has exited, if one has.
    pub(super) fn ended(&self, nodes: &[NodeId]) -> Option<String> {
        nodes.iter().find_map(|node| self.cluster.describe_exit(*node))
    }

    /// Tries updates at these nodes, from the round `first` on, and returns the one that succeeded.
    pub(super) async fn first_update(
        &self,
        nodes: &[NodeId],
        first: i64,
        limit: Duration,
    ) -> Result<Op, CallErrors> {
        let begun = Instant::now();
        let mut errors = CallErrors::default();
        let mut is_reported = false;
        let (Some(group), mut round) = (self.groups.first(), first) else { return Err(errors) };
        let is_new = nodes.len() == self.clients.all.len() && !self.has_killed.get();
        loop {
            let is_last = begun.elapsed() >= limit;
            for client in self.at_nodes.iter().filter(|(node, _)| nodes.contains(node)) {
                let op = group.first(round);
                round += 1;
                let outcome = self.clients.call(client, &op).await.outcome;
                if matches!(outcome, Outcome::Ok(_)) {
                    return Ok(op);
                }
                errors.note(&op, &outcome);
                if begun.elapsed() >= limit + LAG {
                    return Err(errors);
                }
            }
            if is_last || self.ended(nodes).is_some() || (is_new && self.is_hopeless(&errors, begun)) {
                return Err(errors);
            }
            if !is_reported
                && begun.elapsed() > QUIET
                && let Some(words) = errors.most_frequent()
            {
                let why = self.unbound_port(&errors).map_or_else(|| excerpt(words), |unbound| unbound.cause);
                say("waiting", &format!("for a write to succeed, for up to {limit:?}. So far: {why}"));
                is_reported = true;
            }
            back_off(begun).await;
        }
    }

    /// Whether the errors of a new cluster look permanent, so that waiting is useless. A store with `startup`
    /// is known to be slow, so only clearly permanent errors count for it.
    fn is_hopeless(&self, errors: &CallErrors, begun: Instant) -> bool {
        if self.system.startup().is_some() {
            return errors.are_steadily(Outlook::Lasting);
        }
        let unbound = self.unbound_port(errors);
        errors.are_steadily(Outlook::Doubtful)
            || unbound
                .and_then(|unbound| unbound.outlook.patience())
                .is_some_and(|grace| begun.elapsed() > grace)
    }

    fn unbound_port(&self, errors: &CallErrors) -> Option<Obstacle> {
        warm_up_failure::unbound_port(errors.most_frequent()?, &self.cluster)
    }

    /// Turns to transactions on registers, if the store has those and none on lists.
    pub(super) async fn choose_transactions(&mut self) {
        let Some(at) = self.groups.iter().position(|group| *group == Group::ListTransactions) else { return };
        if self.facts.speaker != Speaker::BuiltIn
            && !self.has_transactions(Group::ListTransactions, 2000).await
            && self.has_transactions(Group::RegisterTransactions, 3000).await
        {
            say("txn", "works on registers, and not on lists: give your suites `of: registers`");
            self.groups[at] = Group::RegisterTransactions;
        }
    }

    async fn has_transactions(&self, group: Group, first: i64) -> bool {
        for (round, client) in (first..).zip(&self.clients.all) {
            if let Outcome::Ok(reply) = self.clients.call(client, &group.first(round)).await.outcome {
                return script::sees_own_write(group, round, &reply);
            }
        }
        false
    }

    /// Prints what the store promises, if that is less than linearizability.
    pub(super) fn promise(&self) {
        if self.facts.consistency != Consistency::Linearizable {
            say(
                "promise",
                &format!("{}, so runs do not check linearizability", self.facts.consistency.word()),
            );
        }
    }

    /// Prints the addresses where a node listens.
    pub(super) fn places(&self) {
        if let Some(note) = &self.facts.node_names {
            say("names", note);
        }
        let Some(node) = self.nodes().next() else { return };
        let listens: Vec<String> = self.cluster.listens(node).iter().map(ToString::to_string).collect();
        say("listens", &format!("{node} at {}", listens.join(", ")));
    }

    /// Makes each call at each node. Calls that only had errors get a second chance, because an election may have come between.
    pub(super) async fn calls(&self) -> Vec<Evidence> {
        let mut evidence = Vec::new();
        let nodes = self.nodes().collect::<Vec<_>>();
        let is_open = |all: &[Evidence]| {
            all.iter().all(|evidence| evidence.wrong.is_none())
                && all.iter().any(|evidence| {
                    !evidence.was_right
                        && !evidence.errors.most_frequent().is_some_and(|words| self.is_mistake(words))
                })
        };
        for first in &self.at_nodes {
            let calls = RefCell::new(Vec::new());
            self.round(first.0.0.into(), first, &mut evidence, &|call| calls.borrow_mut().push(call)).await;
            rows_of_node(first.0, calls.take()).iter().for_each(|row| say(&format!("at {}", first.0), row));
        }
        if is_open(&evidence) && self.first_update(&nodes, 4000, ELECTION_LIMIT).await.is_ok() {
            for (number, first) in
                (SECOND_CHANCE..SECOND_CHANCE + ROUNDS_MAX).zip(self.at_nodes.iter().cycle())
            {
                // With shards, it is luck whether a key belongs to the node that is asked.
                let is_unlucky = |evidence: &Evidence| {
                    !evidence.was_right && evidence.errors.most_frequent().is_some_and(is_redirect)
                };
                if !is_open(&evidence)
                    || (number >= SECOND_CHANCE + nodes.len() as i64 && !evidence.iter().any(is_unlucky))
                {
                    break;
                }
                self.round(number, first, &mut evidence, &|_| ()).await;
            }
        }
        if let Some(first) = self.at_nodes.first()
            && self.groups.contains(&Group::Set)
            && self.facts.speaker != Speaker::BuiltIn
            && evidence.iter().all(|evidence| evidence.was_right && evidence.wrong.is_none())
        {
            let clients = &self.clients;
            let evidence = &mut evidence;
            script::large_set(&mut Round {
                number: LARGE_SET,
                clients,
                first,
                evidence,
                show: &|_| (),
                is_sure: true,
            })
            .await;
        }
        let working = working_functions(&evidence);
        if !working.is_empty() {
            say("calls", &format!("these work: {}", working.join(", ")));
        }
        if let Some(first) = self.clients.all.first()
            && self.groups.contains(&Group::Lease)
            && evidence.iter().all(|evidence| evidence.was_right && evidence.wrong.is_none())
        {
            let clients = &self.clients;
            let evidence = &mut evidence;
            let mut round =
                Round { number: LEASE_EXPIRY, clients, first, evidence, show: &|_| (), is_sure: true };
            let seen = leases::expiry(&mut round, self.facts.limits).await;
            say("leases", seen.as_deref().unwrap_or("not confirmed: that a lease expires on time"));
        }
        evidence
    }

    fn is_mistake(&self, words: &str) -> bool {
        self.facts.speaker.advice(words).is_some_and(|(outlook, _)| outlook == Outlook::Lasting)
    }

    async fn round(
        &self,
        number: i64,
        first: &NodeClient,
        evidence: &mut Vec<Evidence>,
        show: &dyn Fn(CallReport),
    ) {
        let nodes: Vec<NodeId> = self.nodes().collect();
        for group in self.groups.iter().take_while(|_| self.ended(&nodes).is_none()) {
            group
                .play(&mut Round { number, clients: &self.clients, first, evidence, show, is_sure: true })
                .await;
        }
    }
}
