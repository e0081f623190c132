//! The known state of the cluster when a fault chooses its target.
//!
//! A value, so that choosing is a pure function. It may be out of date: nodes are asked now and then, not now. A view
//! older than [`ClusterSnapshot::fresh`] counts as none.

use std::time::Duration;

use cluster::control::{ClusterControl, ProcessState};
use stores::system::{NodeId, Role, View};

use crate::claims::Claims;

/// The cluster, as far as it is known.
#[derive(Clone, Debug)]
pub struct ClusterSnapshot {
    /// All nodes, in the order of their ids.
    pub nodes: Vec<NodeSnapshot>,
    /// The spare hosts on which nothing runs.
    pub spares: Vec<NodeId>,
    /// The targets of the fault that ended last.
    pub healed: Vec<NodeId>,
    pub active: Claims,
    /// The greatest age at which a view still counts.
    pub fresh: Duration,
}

/// One node, as far as it is known.
#[derive(Clone, Debug)]
pub struct NodeSnapshot {
    pub id: NodeId,
    pub process: ProcessState,
    /// The last view that it gave of itself, and how long ago it was asked for.
    pub view: Option<(View, Duration)>,
    /// The rules of its own that it was started under.
    pub rules: Vec<(String, String)>,
    /// The program that it runs.
    pub program: String,
    /// The versions that it can run.
    pub programs: Vec<String>,
}

impl ClusterSnapshot {
    /// The snapshot at this moment: the processes as the kernel shows them, the views as they were last `seen`.
    pub fn take(
        control: &dyn ClusterControl,
        active: Claims,
        fresh: Duration,
        seen: impl Fn(NodeId) -> Option<(View, Duration)>,
    ) -> Self {
        let nodes = control.nodes().into_iter();
        let nodes = nodes.map(|id| NodeSnapshot {
            id,
            process: control.process(id),
            view: seen(id),
            rules: control.own_rules(id),
            program: control.program(id),
            programs: control.programs(id),
        });
        let spares = Self::free_spares(control);
        let healed = Vec::new();
        Self { nodes: nodes.collect(), spares, healed, active, fresh }
    }

    /// The spare hosts on which nothing runs at this moment.
    pub fn free_spares(control: &dyn ClusterControl) -> Vec<NodeId> {
        let spares = control.spares().into_iter();
        spares.filter(|host| control.process(*host) == ProcessState::Down).collect()
    }

    pub fn ids(&self) -> Vec<NodeId> {
        self.nodes.iter().map(|node| node.id).collect()
    }

    /// The nodes that count: all but spare hosts on which nothing runs any more.
    pub(crate) fn members(&self) -> impl Iterator<Item = &NodeSnapshot> {
        self.nodes.iter().filter(|node| !self.spares.contains(&node.id))
    }

    /// How many nodes a fault may be aimed at when nothing else goes on: a newcomer leaves with the fault that brought it, and a
    /// member that was removed for good has left.
    pub(crate) fn settled(&self) -> usize {
        let outsiders =
            self.active.0.iter().filter_map(|(_, fault)| fault.newcomer().or(fault.removed_for_good()));
        self.nodes.iter().filter(|node| outsiders.clone().all(|other| other != node.id)).count()
    }

    /// The leader among the running nodes, by fresh views. Until the next election, that may be a deposed one.
    pub fn leader(&self) -> Option<NodeId> {
        stores::view::leader(self.nodes.iter().filter_map(|node| Some((node.id, self.fresh_view(node)?))))
    }

    /// The nodes that say that they follow, by fresh views.
    pub fn followers(&self) -> Vec<NodeId> {
        self.in_role(Role::Follower)
    }

    /// The nodes that say that they lead, by fresh views.
    pub fn leaders(&self) -> Vec<NodeId> {
        self.in_role(Role::Leader)
    }

    fn in_role(&self, role: Role) -> Vec<NodeId> {
        let has_role =
            |node: &&NodeSnapshot| self.fresh_view(node).is_some_and(|view| view.role == Some(role));
        self.nodes.iter().filter(has_role).map(|node| node.id).collect()
    }

    /// The nodes that a fault may be aimed at: they run, and no active fault holds their process.
    pub fn eligible(&self) -> Vec<NodeId> {
        self.ids().into_iter().filter(|id| self.obstacle(*id).is_none()).collect()
    }

    /// Why a process fault may not be aimed at this node, if it may not.
    pub fn obstacle(&self, id: NodeId) -> Option<String> {
        if let Some(why) = self.active.conflict(id) {
            return Some(why);
        }
        match self.nodes.iter().find(|node| node.id == id).map(|node| node.process) {
            None => Some(format!("the cluster has no {id}")),
            Some(ProcessState::Down) => Some(format!("{id} is down")),
            Some(ProcessState::Paused) => Some(format!("{id} is paused")),
            Some(ProcessState::Running) => None,
        }
    }

    /// The nodes that cannot be aimed at, each with its reason, as one text.
    pub(crate) fn obstacles(&self) -> String {
        let reasons: Vec<String> = self.nodes.iter().filter_map(|node| self.obstacle(node.id)).collect();
        if reasons.is_empty() { "all nodes are free".to_owned() } else { reasons.join(", ") }
    }

    fn fresh_view<'a>(&self, node: &'a NodeSnapshot) -> Option<&'a View> {
        let (view, age) = node.view.as_ref()?;
        (node.process == ProcessState::Running && *age <= self.fresh).then_some(view)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(id: u16, role: Role, term: u64, age_ms: u64) -> NodeSnapshot {
        let view = View { role: Some(role), term: Some(term), ..View::default() };
        let view = Some((view, Duration::from_millis(age_ms)));
        NodeSnapshot {
            id: NodeId(id),
            process: ProcessState::Running,
            view,
            rules: Vec::new(),
            program: String::new(),
            programs: Vec::new(),
        }
    }

    fn snapshot(nodes: Vec<NodeSnapshot>) -> ClusterSnapshot {
        ClusterSnapshot {
            nodes,
            spares: Vec::new(),
            healed: Vec::new(),
            active: Claims::default(),
            fresh: Duration::from_secs(1),
        }
    }

    #[test]
    fn of_two_leaders_the_one_of_the_higher_term_counts() {
        let deposed = node(1, Role::Leader, 3, 10);
        let snapshot = snapshot(vec![deposed, node(2, Role::Leader, 4, 900), node(3, Role::Follower, 9, 5)]);
        assert_eq!(snapshot.leader(), Some(NodeId(2)));
        assert_eq!(snapshot.followers(), vec![NodeId(3)]);
    }

    #[test]
    fn an_old_view_and_a_view_of_a_node_that_is_gone_do_not_count() {
        let mut gone = node(1, Role::Leader, 5, 10);
        gone.process = ProcessState::Down;
        let snapshot = snapshot(vec![gone, node(2, Role::Leader, 4, 1001), node(3, Role::Follower, 5, 1001)]);
        assert_eq!(snapshot.leader(), None);
        assert!(snapshot.followers().is_empty());
        assert_eq!(snapshot.eligible(), vec![NodeId(2), NodeId(3)]);
    }
}
