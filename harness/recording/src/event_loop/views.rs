//! The event loop keeps the latest status of each node, its *view*. Views are used to aim faults at roles such
//! as the leader, and to see when the replicas have converged. A view expires, because a node that has
//! stopped answering may have lost its role. It also ends with the process that gave it.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use cluster::control::{ClusterControl, ProcessState};
use nemesis::snapshot::{ClusterSnapshot, NodeSnapshot};
use rundir::{Nanos, Phase};
use stores::system::{NodeId, View};

use super::{EventLoop, Incoming};
use crate::observation::{self, Need};
use crate::watch::NodeWatch;

/// A view older than this counts as none. A leader answers within milliseconds; one that does not is paused or gone.
const VIEW_FRESH: Duration = Duration::from_millis(500);
/// The time that the last write gets to reach all replicas. A final read before that would take a stale read for a loss.
const USUAL_LAG: Duration = Duration::from_millis(300);

impl EventLoop {
    pub(super) fn next_observation(&self) -> Nanos {
        let awaits_views = self.watch.as_ref().is_some_and(NodeWatch::needs_views)
            && (self.awaits_news_of_nodes() || self.director.wants().events);
        let need = if awaits_views || (self.phase() == Phase::Settling && !self.director.is_holding()) {
            Need::Waiting
        } else if self.moments.is_some()
            || self.facts.roles.iter().any(|role| role.judged.term || role.judged.commit)
        {
            // Moments are counted to the end of the faults, and views may show them. Checks want many views too.
            Need::Always
        } else {
            self.director.next_use_of_views().map_or(Need::Always, Need::From)
        };
        let Some(last) = self.state.last_observation else { return 0 };
        let pause = observation::next(&self.clock, last, need) - last;
        last + pause * u64::from(self.poll_factor())
    }

    pub(super) fn observe(&mut self, node: NodeId) {
        if self.state.asked.contains_key(&node) {
            return;
        }
        let asked = Instant::now();
        self.state.asked.insert(node, asked);
        let cluster = self.cluster.clone();
        let timeout = self.view_timeout;
        self.spawn(async move {
            let process = cluster.process(node);
            let life = cluster.life(node);
            let view = match process {
                ProcessState::Down => None,
                _ => cluster.look(node, timeout).await,
            };
            let view = view.map(Box::new);
            Incoming::Observed { node, asked, life, view, process }
        });
    }

    /// Whether no call is open and all nodes have applied the same since the clients fell silent, as far as they report it. A
    /// system that does not report what it has applied counts as agreed after [`USUAL_LAG`].
    pub(super) fn converged(&self) -> bool {
        let Some(settling) = self.state.phases.last().filter(|last| last.phase == Phase::Settling) else {
            return false;
        };
        if self.state.open_calls > 0 {
            return false;
        }
        let silent_since = settling.at.max(self.state.last_completion);
        // Each role and shard counts its own entries, so a node is compared with the first one of its group.
        let mut applied_in_group = BTreeMap::new();
        for node in self.facts.replicas(self.plan.suite.system.nodes) {
            let Some((view, asked)) = self.state.views.get(&node) else { return false };
            let lag = if view.last_applied.is_some() { 0 } else { self.clock.span(USUAL_LAG) };
            let is_fresh = self.clock.at(*asked) > silent_since + lag;
            let has_applied_all =
                view.last_applied.zip(view.commit_index).is_none_or(|(applied, commit)| applied == commit);
            if !is_fresh || !has_applied_all {
                return false;
            }
            let group = (self.facts.role_of(node).map(|role| &role.name), self.cluster.system().shard(node));
            if *applied_in_group.entry(group).or_insert(view.last_applied) != view.last_applied {
                return false;
            }
        }
        true
    }

    pub(crate) fn snapshot(&self) -> ClusterSnapshot {
        self.snapshot_of(self.nodes_and_newcomers())
    }

    /// The nodes, and every host that a fault has made a member beside them: it may come to lead, and partitions divide it as well.
    pub(super) fn nodes_and_newcomers(&self) -> Vec<NodeId> {
        let newcomers =
            self.faults.nemesis.claims().0.into_iter().filter_map(|(_, target)| target.newcomer());
        self.cluster.nodes().into_iter().chain(newcomers).collect()
    }

    /// The cluster with every spare host that runs, or has answered before: a host on which nothing ever ran is no node.
    pub(crate) fn snapshot_with_spares(&self) -> ClusterSnapshot {
        let ran = |node: &NodeId| {
            self.cluster.process(*node) != ProcessState::Down || self.state.views.contains_key(node)
        };
        let spares = self.cluster.spares().into_iter().filter(ran);
        self.snapshot_of(self.cluster.nodes().into_iter().chain(spares).collect())
    }

    fn snapshot_of(&self, nodes: Vec<NodeId>) -> ClusterSnapshot {
        let nodes = nodes.into_iter().map(|id| NodeSnapshot {
            id,
            process: self.cluster.process(id),
            view: self.view_of(id).map(|(view, asked)| (view.clone(), asked.elapsed())),
            rules: self.cluster.own_rules(id),
            program: self.cluster.program(id),
            programs: self.cluster.programs(id),
        });
        let spares = ClusterSnapshot::free_spares(self.cluster.as_ref());
        let active = self.faults.nemesis.claims();
        let healed = self.faults.nemesis.healed();
        ClusterSnapshot { nodes: nodes.collect(), spares, healed, active, fresh: self.view_freshness() }
    }

    pub(super) fn note_view(&mut self, now: Nanos, node: NodeId, view: &View, asked: Instant) {
        if self.exits.last_exit(node) < Some(self.clock.at(asked)) {
            self.state.ready_since.entry(node).or_insert(now);
        }
        if self.facts.holds_data(node) {
            self.state.leaders.viewed(node, view, now);
        }
        // A node that is ready, and was too slow to report its role this time, keeps the role that it has just reported.
        let says_more = |(known, asked): &(View, Instant)| {
            view.role.is_none() && known.role.is_some() && asked.elapsed() <= self.view_freshness()
        };
        if self.scripted.is_some() || !self.state.views.get(&node).is_some_and(says_more) {
            self.state.views.insert(node, (view.clone(), asked));
        }
    }

    /// The last view of a node with the time of its question, unless the node has exited since then.
    fn view_of(&self, node: NodeId) -> Option<&(View, Instant)> {
        self.state
            .views
            .get(&node)
            .filter(|(_, asked)| self.exits.last_exit(node) < Some(self.clock.at(*asked)))
    }

    pub(crate) fn has_fresh_view(&self, node: NodeId) -> bool {
        self.view_of(node).is_some_and(|(_, asked)| asked.elapsed() <= self.view_freshness())
    }

    /// The greatest age at which a view still counts.
    fn view_freshness(&self) -> Duration {
        let usual = (VIEW_FRESH / self.clock.speed()).max(observation::lifetime(self.view_timeout));
        usual + observation::USUAL * (self.poll_factor() - 1)
    }

    /// The pauses between two polls of the nodes' status and logs are this many times as long as usual.
    pub(crate) fn poll_factor(&self) -> u32 {
        if self.plan.demands.polls_seldom { 3 } else { 1 }
    }

    /// The leader in words, by the last views.
    pub(crate) fn leader(&self) -> Option<String> {
        let fresh = self
            .state
            .views
            .iter()
            .filter(|(node, _)| self.facts.holds_data(**node) && self.has_fresh_view(**node));
        let node = stores::view::leader(fresh.map(|(node, (view, _))| (*node, view)))?;
        let term = self.state.views.get(&node)?.0.term;
        Some(term.map_or_else(|| format!("{node} leads"), |term| format!("{node} leads term {term}")))
    }
}
