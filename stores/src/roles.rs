//! The kinds of nodes in a cluster.
//!
//! Invariant: roles get their nodes in the order of the file, and the last role has all the rest, also the spare hosts.

use crate::action::{ActionFacts, BACKUP, RESTORE, Rejoin};
use crate::facts::StoreFacts;
use crate::ids::NodeId;
use crate::logs::LogRules;
use crate::order::OrderKind;
use crate::repair::NodeRepairFacts;
use crate::storage::Storage;
use crate::view::ViewField;

/// The facts about one kind of node. A store file without `roles` has one, without a name.
#[derive(Clone, Debug, Default)]
pub struct RoleFacts {
    pub name: String,
    pub nodes: u16,
    /// Whether the role is internal, so that clients do not call its nodes.
    pub is_backstage: bool,
    /// Whether clients call the role, and it passes their calls on to the role that holds the data.
    pub is_proxy: bool,
    /// Whether the role holds the data, and clients reach it only through a proxy.
    pub is_behind_proxy: bool,
    pub tells_leader: bool,
    /// Whether its nodes report which shard they belong to.
    pub has_shards: bool,
    pub logs: LogRules,
    /// The fields that its `status` names.
    pub fields: Vec<ViewField>,
    pub judged: JudgedStatus,
    pub from_commands: FromCommands,
    pub orders: Vec<OrderKind>,
    pub actions: Vec<ActionFacts>,
    /// `None` unless members can be removed and added.
    pub rejoin: Option<Rejoin>,
    pub storage: Storage,
    /// Whether it has a `repair` of the whole cluster.
    pub has_repair: bool,
    pub node_repairs: Vec<NodeRepairFacts>,
}

/// The fields of a view that are evidence. The store file has stated their meaning.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct JudgedStatus {
    pub term: bool,
    pub commit: bool,
}

/// The fields of a view that commands supply. An ordinary view has their last answers, which may be of an earlier start of the
/// node. So they are evidence only in a view of [`crate::system::System::observe_fresh`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FromCommands {
    pub role: bool,
    pub term: bool,
    pub commit: bool,
}

impl RoleFacts {
    /// Whether its nodes are the replicas of the clients' data.
    pub fn holds_data(&self) -> bool {
        self.is_behind_proxy || !(self.is_backstage || self.is_proxy)
    }

    /// Whether the checks of its status need views that wait for commands.
    pub fn needs_fresh_views(&self) -> bool {
        let FromCommands { role, term, commit } = self.from_commands;
        term || commit || (role && self.judged.term)
    }
}

/// The place of a node's role among roles of these sizes.
pub(crate) fn place_of(sizes: impl Iterator<Item = u16>, node: NodeId) -> usize {
    let mut last = 0_u16;
    let mut place = 0;
    for (at, size) in sizes.enumerate() {
        (last, place) = (last.saturating_add(size), at);
        if node.0 <= last {
            break;
        }
    }
    place
}

impl StoreFacts {
    /// The role of this node, or `None` for a store that declares no roles.
    pub fn role_of(&self, node: NodeId) -> Option<&RoleFacts> {
        self.roles.get(place_of(self.roles.iter().map(|role| role.nodes), node))
    }

    /// Whether clients call this node.
    pub fn serves(&self, node: NodeId) -> bool {
        self.role_of(node).is_none_or(|role| !role.is_backstage)
    }

    /// The nodes that clients call, in a cluster of this size.
    pub fn serving(&self, nodes: u16) -> Vec<NodeId> {
        (1..=nodes).map(NodeId).filter(|node| self.serves(*node)).collect()
    }

    pub fn holds_data(&self, node: NodeId) -> bool {
        self.role_of(node).is_none_or(RoleFacts::holds_data)
    }

    /// The nodes that hold the clients' data, in a cluster of this size.
    pub fn replicas(&self, nodes: u16) -> Vec<NodeId> {
        (1..=nodes).map(NodeId).filter(|node| self.holds_data(*node)).collect()
    }

    pub fn is_proxy(&self, node: NodeId) -> bool {
        self.role_of(node).is_some_and(|role| role.is_proxy)
    }

    pub fn has_proxy(&self) -> bool {
        self.roles.iter().any(|role| role.is_proxy)
    }

    /// Whether the clients' role reports no leader and several others do, so that the store file has to say which holds the data.
    pub fn is_data_role_unknown(&self) -> bool {
        !self.reports_leader
            && !self.states_data_role
            && self.roles.iter().filter(|role| role.tells_leader).count() > 1
    }

    /// The smallest cluster in which each role has a node.
    pub fn nodes_min(&self) -> u16 {
        self.roles.iter().rev().skip(1).fold(1, |sum, role| sum.saturating_add(role.nodes))
    }

    /// The actions that stand alone. A restore takes writes back, and needs its backup.
    pub fn harmless_actions(&self) -> impl Iterator<Item = &ActionFacts> {
        self.actions()
            .filter(|action| self.restore.is_none() || ![BACKUP, RESTORE].contains(&action.name.as_str()))
    }

    pub fn actions(&self) -> impl Iterator<Item = &ActionFacts> {
        self.roles.iter().flat_map(|role| &role.actions)
    }
}
