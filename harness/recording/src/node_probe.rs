//! Asks the nodes of a healed cluster whether they serve, and waits for those that do not.
//!
//! A node that is down, or does not say that it is ready, is absent. A refusal alone shows nothing, because in many stores only the
//! leader serves, only the owner of a shard does, or a witness never does. Invariant: a refusal counts only while other nodes
//! acknowledge the very same call, in a way that shows that more than a leader serves it.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use checker::history::{Op, Outcome};
use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, ProcessState};
use rundir::Nanos;
use stores::facts::{Speaker, StoreFacts};
use stores::system::{NodeId, ReadMode};

use crate::clock::RunClock;
use crate::leaders::LeaderWatch;
use crate::prober::{Caller, Prober};
use crate::served::{CallKind, Served};

/// How long a node may take to say that it is ready.
const READY_TIMEOUT: Duration = Duration::from_secs(5);
const ROUND_PAUSE: Duration = Duration::from_millis(100);

/// How a node fails to serve.
#[derive(PartialEq)]
pub(super) enum Absence {
    Down,
    NotReady,
    /// The node refuses a call that it has served before.
    Refuses(String),
    /// The node refuses a call, but has never served one, so it may not be meant to.
    NeverServed(String),
}

pub(super) struct NodeProbe<'a> {
    pub(super) cluster: &'a Cluster,
    pub(super) facts: StoreFacts,
    pub(super) prober: &'a Prober,
    pub(super) served: &'a Served,
    pub(super) leaders: &'a LeaderWatch,
    pub(super) restarted: Vec<NodeId>,
    /// A call of the history from this time on makes a call of the probe unnecessary.
    pub(super) since: Nanos,
    /// Whether the nodes that have never served a call are called too.
    pub(super) calls_every_node: bool,
    /// A write would falsify a history that is still open.
    pub(super) may_write: bool,
    pub(super) clock: RunClock,
    pub(super) state: ProbeState,
}

#[derive(Default)]
pub(super) struct ProbeState {
    /// The nodes that did not serve when they were last asked.
    pub(super) absent: BTreeMap<NodeId, Absence>,
    /// When each node has last failed to serve.
    pub(super) absent_until: BTreeMap<NodeId, Nanos>,
    callers: BTreeMap<NodeId, Caller>,
    /// For each refusal: the rounds in which the other nodes served the call, less those in which they did not. So neither one timeout
    /// nor one change of the leader decides.
    balance: BTreeMap<(NodeId, CallKind), i64>,
}

/// The restarted nodes for which the final reads have waited.
#[derive(Default)]
pub(super) struct AwaitedReaders {
    pub(super) back: Vec<NodeId>,
    pub(super) overdue: Vec<NodeId>,
    pub(super) absent_until: BTreeMap<NodeId, Nanos>,
}

impl<'a> NodeProbe<'a> {
    /// Asks these nodes until each serves or is down, or until the timeout. A restart may take as long as the first start, so a node
    /// that is still starting gets the store's `startup` from the time `started` on, if that is given.
    pub(super) async fn await_all(&mut self, nodes: &[NodeId], timeout: Duration, started: Option<Nanos>) {
        let startup = self.cluster.system().startup().unwrap_or(crate::READY_TIMEOUT);
        let timeout_of_start =
            started.map_or(timeout, |started| self.clock.time_left(started, startup).max(timeout));
        let begun = Instant::now();
        let mut pending = nodes.to_vec();
        loop {
            for node in pending {
                let asked_at = self.clock.now();
                if let Some(absence) = self.absence(node).await {
                    self.state.absent.insert(node, absence);
                    self.state.absent_until.insert(node, asked_at);
                } else {
                    self.state.absent.remove(&node);
                }
            }
            let has_time = |(node, absence): (&NodeId, &Absence)| match absence {
                Absence::Down => false,
                Absence::NotReady if self.restarted.contains(node) => begun.elapsed() < timeout_of_start,
                _ => begun.elapsed() < timeout,
            };
            if !self.state.absent.iter().any(has_time) {
                return;
            }
            pending = self.state.absent.keys().copied().collect();
            tokio::time::sleep(ROUND_PAUSE).await;
        }
    }

    /// `None` if the node serves, as far as it has to.
    async fn absence(&mut self, node: NodeId) -> Option<Absence> {
        if self.cluster.process(node) == ProcessState::Down {
            return Some(Absence::Down);
        }
        // A node whose own replica is broken may still pass calls on, so this is asked in any case.
        if !self.is_ready(node).await {
            // An idle cluster may elect its leader, or bring a node up to date, only when it is used.
            for kind in [CallKind::Read, CallKind::Write] {
                if let Some(op) = self.example(None, kind) {
                    self.serving_peers(node, op).await;
                }
            }
            return Some(Absence::NotReady);
        }
        for op in self.calls_for(node) {
            if let Err(why) = self.call(node, op).await
                && self.should_serve(node, op).await
            {
                let kind = CallKind::of(op);
                let calls = if kind == CallKind::Read { "reads" } else { "writes" };
                let why = format!("it fails {calls} that other nodes serve ({why})");
                let has_served = self.served.example(node, kind).is_some();
                return Some(if has_served { Absence::Refuses(why) } else { Absence::NeverServed(why) });
            }
        }
        None
    }

    /// An ordinary observation may reuse the answer that a `ready` command gave before a restart, or may not wait for a slow one.
    async fn is_ready(&self, node: NodeId) -> bool {
        let seems_ready = self.cluster.observe(node, READY_TIMEOUT).await.is_some();
        let is_sure = !self.facts.is_ready_a_command || (seems_ready && !self.restarted.contains(&node));
        match self.cluster.spec(node).filter(|_| !is_sure) {
            Some(spec) => self.cluster.system().observe_fresh(&spec, READY_TIMEOUT).await.is_some(),
            None => seems_ready,
        }
    }

    /// A call that the probe may repeat.
    fn example(&self, node: Option<NodeId>, kind: CallKind) -> Option<&'a Op> {
        self.served.example(node, kind).filter(|_| self.may_write || kind == CallKind::Read)
    }

    /// The calls that the node has yet to serve.
    fn calls_for(&self, node: NodeId) -> Vec<&'a Op> {
        let served = self.served;
        let [read, write] = [CallKind::Read, CallKind::Write].map(|kind| self.example(Some(node), kind));
        if read.is_none() && write.is_none() {
            let any = self.example(None, CallKind::Read).or(self.example(None, CallKind::Write));
            return Vec::from_iter(any.filter(|_| self.calls_every_node && self.facts.serves(node)));
        }
        // A write changes the store, so a former leader gets none unless followers may take writes too.
        let writers = self
            .peers(node)
            .into_iter()
            .filter(|peer| served.example(*peer, CallKind::Write).is_some())
            .count();
        let takes_writes = writers > 1 || served.nodes_with_same_key(node, CallKind::Write) > 1;
        let calls = read.into_iter().chain(write.filter(|_| read.is_none() || takes_writes));
        calls.filter(|op| !served.since(self.since, node, CallKind::of(op))).collect()
    }

    /// Two other nodes have to serve the call. One is enough if the node served beside others before the faults, and not in turn.
    async fn should_serve(&mut self, node: NodeId, op: &Op) -> bool {
        let kind = CallKind::of(op);
        let is_follower = !self.leaders.seen.is_empty() && !self.leaders.has_led(node);
        let served_beside_others =
            self.served.nodes_with_same_key(node, kind) >= if is_follower { 2 } else { 3 };
        let is_shown = self.serving_peers(node, op).await >= if served_beside_others { 1 } else { 2 };
        let balance = self.state.balance.entry((node, kind)).or_default();
        *balance += if is_shown { 1 } else { -1 };
        *balance > 0
    }

    fn peers(&self, node: NodeId) -> Vec<NodeId> {
        self.cluster.nodes().into_iter().filter(|peer| *peer != node && self.facts.serves(*peer)).collect()
    }

    /// How many other nodes acknowledge this call.
    async fn serving_peers(&mut self, node: NodeId, op: &Op) -> usize {
        let mut count = 0;
        for peer in self.peers(node) {
            count += usize::from(self.call(peer, op).await.is_ok());
        }
        count
    }

    async fn call(&mut self, node: NodeId, op: &Op) -> Result<(), String> {
        let caller = self.state.callers.entry(node).or_insert_with(|| {
            // A client program gets all nodes, because it may need them, and this one as its home.
            let is_direct = self.facts.speaker != Speaker::Program;
            let direct = is_direct.then(|| self.prober.at(node, ReadMode::ByRules)).flatten();
            direct.unwrap_or_else(|| self.prober.through(node))
        });
        let completion = caller.call(op).await;
        match (completion.outcome, completion.node) {
            (Outcome::Ok(_), Some(other)) if other != node => {
                // The client would stay with the other node for good, so a node that is under suspicion gets a new one.
                if self.state.balance.contains_key(&(node, CallKind::of(op))) {
                    self.state.callers.remove(&node);
                }
                Err(format!("its client turns to {other}"))
            }
            (Outcome::Ok(_), _) => Ok(()),
            (Outcome::Failed(why) | Outcome::Unknown(why), _) => Err(why),
        }
    }
}

impl Absence {
    pub(super) fn text(self) -> String {
        match self {
            Absence::Down => "it is down".to_owned(),
            Absence::NotReady => "it does not say that it is ready".to_owned(),
            Absence::Refuses(why) | Absence::NeverServed(why) => why,
        }
    }
}
