//! Where a call with `via: leader` begins, and how long it waits for that.
//!
//! Invariant: the call is always sent in the end, because a store may answer without a leader. It waits only while an election
//! can succeed. Deliberately absent: links that a `fault` step breaks. Only `cut`, `isolate` and `partition` are known here.

use std::cmp::Reverse;

use rundir::Nanos;
use stores::system::{NodeId, Role};

use super::Player;

/// How a call is sent.
#[derive(Debug, Default)]
pub(super) struct Route {
    /// The node to ask first.
    pub(super) first: Option<NodeId>,
    /// Why there is no leader with a majority.
    pub(super) obstacle: Option<String>,
}

impl Player {
    /// `None` while the call should wait for an election.
    pub(super) fn route_to_leader(&self, index: usize, step: usize, now: Nanos) -> Option<Route> {
        if self.scene.is_leaderless {
            return Some(Route::default());
        }
        let mut voters = self.voters(0);
        voters.retain(|node| self.scene.nodes.get(node).is_none_or(|seen| !seen.group.is_internal));
        let reached_by = |node: NodeId| {
            let is_running = self.answers(node, node);
            voters.iter().filter(|voter| is_running && self.answers(node, **voter)).count()
        };
        let has_majority = |node: NodeId| 2 * reached_by(node) > voters.len();
        let leader = self.reported_leaders().into_iter().find(|node| has_majority(*node));
        // An older report may be from before the last fault.
        if leader.is_some_and(|node| self.recent(node, self.threads[index].began).is_some()) {
            return Some(Route { first: leader, obstacle: None });
        }
        // Of two nodes that each reach nobody, the one with more cut links is the one that was isolated.
        let cut_links =
            |node: NodeId| voters.iter().filter(|voter| !self.cut_links.pass(node, **voter)).count();
        let best = voters.iter().copied().min_by_key(|node| (Reverse(reached_by(*node)), cut_links(*node)));
        let best = best.unwrap_or(NodeId(1));
        let obstacle = if !has_majority(best) {
            let silent = voters.iter().filter(|voter| !self.answers(best, **voter));
            let silent: Vec<String> = silent.map(|voter| self.why_silent(*voter)).collect();
            format!(
                "no node can reach a majority, so the call did not wait for a leader: {}",
                silent.join(", ")
            )
        } else if self.is_late(index, step, now) {
            format!("no leader with a majority was elected within {}", self.within(step))
        } else {
            return None;
        };
        Some(Route { first: self.reported_leaders().first().copied(), obstacle: Some(obstacle) })
    }

    /// The running nodes that hold the data and last said that they lead, with the highest term first.
    fn reported_leaders(&self) -> Vec<NodeId> {
        let serving = self.scene.nodes.iter().filter(|(_, seen)| !seen.group.is_internal);
        let mut leaders: Vec<NodeId> = serving.map(|(node, _)| *node).collect();
        leaders.retain(|node| {
            self.answers(*node, *node)
                && self.recent(*node, 0).is_some_and(|view| view.role == Some(Role::Leader))
        });
        leaders.sort_by_key(|node| Reverse(self.recent(*node, 0).and_then(|view| view.term)));
        leaders
    }
}
