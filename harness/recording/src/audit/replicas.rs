//! Gets at the state of each replica, in the cheapest way that the store offers: by local reads, by digests, by moving the
//! leadership with an action, or by pausing the leader.
//!
//! Invariant: a reading is that of a replica only if nothing else can have answered. A node that has no such reading gets a gap.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Instant;

use cluster::control::{ClusterControl, NodeSignal, ProcessState};
use judge::audit_rules::{self, Answers};
use rundir::Nanos;
use rundir::audit::{Change, Found, Gap, KeyRead, KnownKey, ReadMethod, Reading, Replica};
use stores::described::{DIGEST, LOCAL_READ};
use stores::order::{Order, OrderKind};
use stores::system::{NodeId, ReadMode, Role};

use super::Auditor;
use super::reading::Readers;
use super::unknown_outcomes::Comparison;
use crate::post_run_probes::ReplicaProgress;
use crate::prober::RETRY_AFTER;

/// A node is asked to lead this often. It may have lagged at first.
const ORDERS_MAX: u64 = 2;

/// The reading of a sample of keys from every replica. Its first part leaves the cluster as it is, and its second one changes leaders.
pub(super) struct Tour<'a> {
    auditor: &'a Arc<Auditor>,
    sample: Vec<u64>,
    /// The running nodes that hold the data.
    nodes: Vec<NodeId>,
    gaps: BTreeMap<NodeId, Gap>,
    /// The nodes whose own state was asked for, unless it is worth asking again once they lead.
    visited: BTreeSet<NodeId>,
    unknown: Comparison<'a>,
}

/// What is left to do after the first part of a tour.
#[derive(Clone, Copy)]
pub(super) enum Rest {
    /// The replicas that were not read get this reason.
    Nothing(Gap),
    LaggingReplicasLead,
    EachNodeLeads,
    EachNodePauses,
}

impl<'a> Tour<'a> {
    pub(super) fn new(auditor: &'a Arc<Auditor>, sample: Vec<u64>) -> Self {
        let (cluster, roster) = (&auditor.cluster, auditor.members.roster());
        let is_up = |node: &NodeId| {
            cluster.process(*node) == ProcessState::Running
                && !cluster.is_outside(*node)
                && !roster.is_removed(*node)
        };
        let (nodes, down): (Vec<NodeId>, Vec<NodeId>) = auditor.replicas().into_iter().partition(is_up);
        let mut gaps = BTreeMap::from_iter(down.into_iter().map(|node| (node, Gap::Down)));
        let internal = cluster.nodes().into_iter().filter(|node| !auditor.facts.holds_data(*node));
        gaps.extend(
            internal
                .map(|node| (node, if auditor.facts.is_proxy(node) { Gap::Proxy } else { Gap::NotCalled })),
        );
        Self { auditor, sample, nodes, gaps, visited: BTreeSet::new(), unknown: Comparison::new(auditor) }
    }

    /// What the tour has shown so far.
    pub(super) fn progress(&self) -> ReplicaProgress {
        let mut progress = ReplicaProgress::default();
        for node in &self.visited {
            match self.gaps.get(node) {
                None => progress.current.push(*node),
                Some(Gap::Lags) => progress.lagging.push(*node),
                Some(_) => {}
            }
        }
        let by_digest = self.unvisited().into_iter().filter(|node| self.gaps.get(node) == Some(&Gap::Lags));
        progress.lagging.extend(by_digest);
        for reading in &self.auditor.keys().record.readings {
            if let Some(replica) = reading.replica
                && reading.reads.iter().any(|read| read.found == Found::ItsValue)
            {
                progress.with_data.push(replica.node);
            }
        }
        progress
    }

    /// Reads the remaining replicas as far as the store allows, and records why the others were not read.
    pub(super) async fn finish(mut self, rest: Rest) {
        let auditor = self.auditor;
        let gap = match rest {
            Rest::Nothing(gap) => gap,
            Rest::LaggingReplicasLead => {
                self.make_lagging_replicas_lead().await;
                Gap::NoAnswer
            }
            Rest::EachNodeLeads => {
                self.lead_by_orders().await;
                self.lead_by_pauses(auditor.settings.pauses).await;
                self.revisit_earlier_leaders().await;
                Gap::NeverLed
            }
            Rest::EachNodePauses => {
                self.pause_each_node().await;
                Gap::LeaderUnknown
            }
        };
        let gap = if auditor.keys().record.digest_failure.is_some() { Gap::NoDigest } else { gap };
        let gap = if self.has_violation() { Gap::AfterViolation } else { gap };
        for node in self.unvisited() {
            self.gaps.entry(node).or_insert(gap);
        }
        self.unknown.finish();
        auditor.keys().record.gaps = self.gaps;
    }

    /// Reads the replicas that can be read without a change of the leader.
    pub(super) async fn begin(&mut self) -> Rest {
        let auditor = self.auditor;
        let Some(&first) = self.nodes.first() else { return Rest::Nothing(Gap::Down) };
        if auditor.suite.system.nodes == 1 {
            let replica = Replica { node: first, method: ReadMethod::OnlyNode };
            let reading = self.read(&mut auditor.readers_through(first), Some(replica)).await;
            self.add(reading, replica);
            return Rest::Nothing(Gap::NoAnswer);
        }
        if auditor.facts.roles.iter().any(|role| role.has_shards) && auditor.facts.converges_ns.is_none() {
            self.read_through(first).await;
            return Rest::Nothing(Gap::Sharded);
        }
        let reports_leader = auditor.cluster.system().facts().reports_leader;
        if self.read_locally().await {
            return if reports_leader { Rest::LaggingReplicasLead } else { Rest::Nothing(Gap::NoAnswer) };
        }
        let leader = if reports_leader { self.await_leader(None, auditor.deadline()).await } else { None };
        match leader {
            Some(leader) => self.read_leader(leader).await,
            None => self.read_through(first).await,
        }
        if auditor.can_call(DIGEST) && !auditor.facts.has_proxy() && !self.has_violation() {
            self.compare_digests(leader.unwrap_or(first)).await;
        }
        if reports_leader { Rest::EachNodeLeads } else { Rest::EachNodePauses }
    }

    fn unvisited(&self) -> Vec<NodeId> {
        self.nodes.iter().copied().filter(|node| !self.visited.contains(node)).collect()
    }

    pub(super) fn has_violation(&self) -> bool {
        audit_rules::has_violation(&self.auditor.keys().record)
    }

    fn is_done(&self) -> bool {
        self.unvisited().is_empty() || self.has_violation()
    }

    /// The keys of the sample that still have their first state.
    fn intact_keys(&self) -> Vec<u64> {
        let record = &self.auditor.keys().record;
        self.sample.iter().copied().filter(|key| !record.is_rewritten(*key)).collect()
    }

    async fn read(&self, readers: &mut Readers, replica: Option<Replica>) -> Reading {
        let mut reading = Reading { replica, ..self.auditor.first_pass(readers, &self.intact_keys()).await };
        self.auditor.settle(readers, &mut reading).await;
        reading
    }

    /// Reads the state of whichever node answers.
    async fn read_through(&self, home: NodeId) {
        let reading = self.read(&mut self.auditor.readers_through(home), None).await;
        self.auditor.keys().record.readings.push(reading);
    }

    /// Records the reading of a replica, and its gap if it decides nothing. Right answers do not close an earlier gap, because a
    /// leader may pass reads on.
    fn add(&mut self, reading: Reading, replica: Replica) {
        let answered: BTreeSet<u64> = reading.reads.iter().map(|read| read.key).collect();
        let is_silent = self.intact_keys().iter().any(|key| !answered.contains(key));
        let record = &mut self.auditor.keys().record;
        let answers = Answers::new(record, &reading);
        if answers.lasting_error().is_some() {
            self.gaps.remove(&replica.node);
        } else if let Some(gap) = answers.gap() {
            let gap = if audit_rules::has_violation(record) { Gap::AfterViolation } else { gap };
            self.gaps.insert(replica.node, gap);
        } else if is_silent {
            self.gaps.entry(replica.node).or_insert(Gap::NoAnswer);
        }
        self.visited.insert(replica.node);
        record.readings.push(Reading { replica: Some(replica), ..reading });
    }

    /// Returns whether the store has local reads. Without `local-read`, the reads of an eventually consistent store count as such.
    async fn read_locally(&mut self) -> bool {
        let auditor = self.auditor;
        let is_eventual = auditor.facts.converges_ns.is_some();
        let mode =
            if is_eventual && !auditor.can_call(LOCAL_READ) { ReadMode::ByRules } else { ReadMode::Local };
        let mut passes = Vec::new();
        for &node in &self.nodes {
            let Some(mut readers) = auditor.readers_of(node, mode) else { return false };
            let reading = auditor.first_pass(&mut readers, &self.sample).await;
            passes.push((node, readers, reading));
        }
        if is_eventual {
            self.excuse_losses_in_crashes(passes.iter().map(|(_, _, reading)| reading));
        }
        let mut right = Vec::new();
        for (node, mut readers, mut reading) in passes {
            let replica = Replica { node, method: ReadMethod::LocalRead };
            reading.replica = Some(replica);
            if !self.has_violation() {
                auditor.settle(&mut readers, &mut reading).await;
            }
            self.add(reading, replica);
            if self.is_right(node) {
                let reads = self.unknown.read(&mut readers).await;
                self.unknown.add(node, reads);
                right.push((replica, readers));
            }
        }
        for (replica, mut readers) in right {
            self.unknown.settle(replica, &mut readers).await;
        }
        true
    }

    /// An eventually consistent store may lose an update that only one node had when it crashed.
    fn excuse_losses_in_crashes<'r>(&self, readings: impl Iterator<Item = &'r Reading>) {
        let last_exit = self.auditor.members.last_exit();
        let record = &mut self.auditor.keys().record;
        let has_update = |read: &&KeyRead| match record.keys.get(&read.key).map(|known| known.change) {
            Some(Change::Delete) => read.found != Found::ItsValue,
            _ => read.found != Found::Nothing,
        };
        let reads = Vec::from_iter(readings.flat_map(|reading| &reading.reads));
        let held = BTreeSet::from_iter(reads.iter().copied().filter(has_update).map(|read| read.key));
        for key in self.sample.iter().filter(|key| !held.contains(key)) {
            // The times of a key from an earlier run are 0.
            let may_be_lost =
                |known: &KnownKey| known.end == 0 || last_exit.is_some_and(|at| at >= known.start);
            if record.keys.get(key).is_some_and(may_be_lost) {
                record.keys.remove(key);
                record.lost_in_crashes += u64::from(reads.iter().any(|read| read.key == *key));
            }
        }
    }

    /// Whether a replica that was read has shown all acknowledged keys.
    fn is_right(&self, node: NodeId) -> bool {
        !self.gaps.contains_key(&node) && !self.has_violation()
    }

    /// A call of unknown outcome may have taken effect after a leader was read. So a leader that lacked it must lead once more.
    async fn revisit_earlier_leaders(&mut self) {
        // Both methods go to the unvisited nodes, so for now only the nodes that are behind count as such.
        let others = &BTreeSet::from_iter(self.nodes.iter().copied()) - &self.unknown.behind();
        let visited = std::mem::replace(&mut self.visited, others);
        self.lead_by_orders().await;
        self.lead_by_pauses(self.auditor.settings.pauses).await;
        self.visited = visited;
    }

    /// A replica that shows no writes may lag, be a witness, or drop them all. Only the last kind leads with wrong answers.
    async fn make_lagging_replicas_lead(&mut self) {
        self.visited.retain(|node| self.gaps.get(node) != Some(&Gap::Lags));
        // A pause takes long, and is sure to elect one of them only if they are all the followers.
        let is_any_follower_right = self.visited.len() > 1;
        self.lead_by_orders().await;
        self.lead_by_pauses(if is_any_follower_right { 0 } else { self.auditor.settings.pauses }).await;
    }

    async fn read_leader(&mut self, node: NodeId) {
        // Some leaders answer reads only after a write of their own term.
        self.auditor.write_new_key(&mut self.auditor.prober.through(node)).await;
        let own = self.auditor.readers_of(node, ReadMode::ByRules);
        let mut readers = own.unwrap_or_else(|| self.auditor.readers_through(node));
        let reading = self.read(&mut readers, None).await;
        let unknown =
            if reading.reads.is_empty() { Vec::new() } else { self.unknown.read(&mut readers).await };
        // If the node has lost its role meanwhile, another one may have given these answers.
        if self.leader().await == Some(node) {
            let replica = Replica { node, method: ReadMethod::AsLeader };
            self.add(reading, replica);
            if self.is_right(node) {
                self.unknown.add(node, unknown);
                self.unknown.settle(replica, &mut readers).await;
            }
        } else {
            self.auditor.keys().record.readings.push(reading);
        }
    }

    /// The node that says that it leads, if no other running node says so too. A node that is too slow to answer may be another leader.
    async fn leader(&self) -> Option<NodeId> {
        let cluster = &self.auditor.cluster;
        let mut leaders = Vec::new();
        for &node in self.nodes.iter().filter(|node| cluster.process(**node) == ProcessState::Running) {
            let (asked, timeout) = (Instant::now(), self.auditor.status_timeout());
            let view = cluster.system().observe_fresh(&cluster.spec(node)?, timeout).await;
            match view.and_then(|view| view.role) {
                Some(Role::Leader) => leaders.push(node),
                None if asked.elapsed() >= timeout => return None,
                _ => {}
            }
        }
        if let [only] = leaders[..] { Some(only) } else { None }
    }

    /// Waits until the wanted node leads, or any node.
    async fn await_leader(&self, wanted: Option<NodeId>, deadline: Nanos) -> Option<NodeId> {
        loop {
            let leader = self.leader().await.filter(|leader| wanted.is_none_or(|wanted| wanted == *leader));
            if leader.is_some() || self.auditor.clock.now() >= deadline {
                return leader;
            }
            tokio::time::sleep(RETRY_AFTER).await;
        }
    }

    /// Has each node lead by a transfer or a campaign. It ends at the first node for which that does not work.
    async fn lead_by_orders(&mut self) {
        for node in self.unvisited() {
            if self.has_violation() || !self.make_leader(node).await {
                return;
            }
            self.read_leader(node).await;
        }
    }

    async fn make_leader(&self, node: NodeId) -> bool {
        let Auditor { cluster, clock, settings, .. } = &**self.auditor;
        let orders = cluster.system().facts().orders;
        let can_transfer = orders.contains(&OrderKind::Transfer);
        if !can_transfer && !orders.contains(&OrderKind::Campaign) {
            return false;
        }
        for _ in 0..ORDERS_MAX {
            let Some(leader) = self.await_leader(None, self.auditor.deadline()).await else { return false };
            if leader == node {
                return true;
            }
            let (asked, order) = if can_transfer {
                (leader, Order::Transfer { to: Some(node) })
            } else {
                (node, Order::Campaign)
            };
            if cluster.order(asked, order).await.is_err_and(|error| error.did_nothing()) {
                continue;
            }
            let deadline = clock.now().saturating_add(settings.within_ns / ORDERS_MAX);
            if self.await_leader(Some(node), deadline).await.is_some() {
                return true;
            }
        }
        false
    }

    /// How many nodes can be paused while the others still are a majority.
    fn spare_nodes(&self) -> usize {
        let majority = self.auditor.replicas().len() / 2 + 1;
        self.nodes.len().saturating_sub(majority)
    }

    async fn signal(&self, node: NodeId, signal: NodeSignal) -> bool {
        let sent = self.auditor.cluster.signal(node, signal).await;
        if let Err(error) = &sent {
            tracing::warn!("the audit could not signal {node}: {error}");
        }
        sent.is_ok()
    }

    /// Pauses one leader after the other. An earlier one is resumed as late as possible: its log is then too old to win.
    async fn lead_by_pauses(&mut self, pauses: u64) {
        let mut paused = VecDeque::new();
        let mut pauses_left = if self.spare_nodes() > 0 { pauses } else { 0 };
        while !self.is_done()
            && let Some(leader) = self.await_leader(None, self.auditor.deadline()).await
        {
            if !self.visited.contains(&leader) {
                self.read_leader(leader).await;
            } else if !paused.is_empty() {
                // This write makes the logs of the paused nodes too old. `read_leader` sends one as well.
                self.auditor.write_new_key(&mut self.auditor.prober.through(leader)).await;
            }
            if self.is_done() || pauses_left == 0 || !self.signal(leader, NodeSignal::Pause).await {
                break;
            }
            pauses_left -= 1;
            paused.push_back(leader);
            if paused.len() > self.spare_nodes()
                && let Some(earliest) = paused.pop_front()
            {
                self.signal(earliest, NodeSignal::Resume).await;
            }
            debug_assert!(paused.len() <= self.spare_nodes(), "the nodes that are not paused are a majority");
        }
        for node in paused {
            self.signal(node, NodeSignal::Resume).await;
        }
    }

    /// Pauses the nodes in turn, and reads through the next node each time. This is for an unknown leader:
    /// pausing it forces a failover, so the state of another node is read too.
    async fn pause_each_node(&self) {
        let pauses = if self.spare_nodes() > 0 { self.auditor.settings.pauses as usize } else { 0 };
        for (&node, &next) in self.nodes.iter().zip(self.nodes.iter().cycle().skip(1)).take(pauses) {
            if self.is_done() || !self.signal(node, NodeSignal::Pause).await {
                return;
            }
            self.read_through(next).await;
            self.signal(node, NodeSignal::Resume).await;
        }
    }

    /// Replicas with the same digest have the state that was read through the node `read`.
    async fn compare_digests(&mut self, read: NodeId) {
        let Some(round) = self.auditor.compare_digests(&self.nodes, &self.sample).await else { return };
        if round.agrees() || self.has_violation() {
            self.visited.extend(&self.nodes);
            return;
        }
        let may_miss_writes = self.auditor.keys().record.may_miss_writes_from.is_some();
        let gap = if may_miss_writes { Gap::AwaitsRepair } else { Gap::Lags };
        let others = round.digests.iter().filter(|(_, digest)| round.digests.get(&read) != Some(digest));
        self.gaps.extend(others.map(|(node, _)| (*node, gap)));
    }
}
