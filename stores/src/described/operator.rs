//! The parts of a description that look into a node and give it orders: `status`, `membership`, `actions` and `repair`.

use serde::{Deserialize, Serialize};

use super::{CallStep, Probe, RequestTemplate};
use crate::action::Asked;
use crate::order::OrderKind;
use crate::repair::{NodeRepairCause, RepairCause, RepairFacts};
use crate::view::ViewField;

/// One request of `status`, and where its answer has each field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct StatusQuestion {
    pub request: RequestTemplate,
    /// Each field with its location: a JSON pointer, or the text that precedes the value.
    pub fields: Vec<(StatusField, String)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StatusField {
    Id,
    Group,
    Term,
    Commit,
    Applied,
    LastIndex,
    Snapshot,
}

impl StatusField {
    /// Each field with its key and its meaning. `id` is first, because the places of the others may name it.
    pub const ALL: [(StatusField, &str, &str); 7] = [
        (Self::Id, "id", "The name that the store has for the node. It fills {id} and {target-id}."),
        (Self::Group, "group", "The shard of the node. Each shard has a leader of its own."),
        (Self::Term, "term", "The term of the node. It must never fall while the node runs."),
        (
            Self::Commit,
            "commit",
            "The commit index. It must never fall while the node runs, and all nodes of a group must reach it.",
        ),
        (Self::Applied, "applied", "The last applied index. No check judges it."),
        (Self::LastIndex, "last-index", "The last index of the log. No check judges it."),
        (Self::Snapshot, "snapshot", "The index of the latest snapshot. No check judges it."),
    ];

    pub(super) fn in_views(self) -> Option<ViewField> {
        Some(match self {
            Self::Id | Self::Group => return None,
            Self::Term => ViewField::Term,
            Self::Commit => ViewField::CommitIndex,
            Self::Applied => ViewField::LastApplied,
            Self::LastIndex => ViewField::LastLogIndex,
            Self::Snapshot => ViewField::SnapshotIndex,
        })
    }
}

/// The request that lists the members.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct MembershipQuestion {
    pub request: RequestTemplate,
    /// Where the list is in the answer. Empty: it is the whole answer.
    pub value: String,
    /// A text that only the entry of a learner has.
    pub learner: String,
    /// Where an entry has the name that the store has for its member.
    pub id: String,
}

/// The names that mean something to raftcheck.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KnownAction {
    Transfer,
    Snapshot,
    Campaign,
    Add,
    AddLearner,
    Promote,
    Remove,
}

impl KnownAction {
    /// Each action with its name, its short name and its meaning.
    pub const ALL: [(KnownAction, &str, &str, &str); 7] = [
        (Self::Transfer, "transfer-leader", "transfer", "Makes the target the leader."),
        (Self::Snapshot, "take-snapshot", "snapshot", "Makes the target take a snapshot."),
        (Self::Campaign, "campaign", "campaign", "Makes the target stand for election."),
        (Self::Add, "add-member", "add", "Adds the target as a voter."),
        (Self::AddLearner, "add-learner", "add-learner", "Adds the target as a learner."),
        (Self::Promote, "promote", "promote", "Makes a learner a voter."),
        (Self::Remove, "remove-member", "remove", "Removes the target from the members."),
    ];

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().find(|(_, long, short, _)| [*long, *short].contains(&name)).map(|(known, ..)| *known)
    }

    pub(in crate::described) fn order(self) -> OrderKind {
        match self {
            Self::Transfer => OrderKind::Transfer,
            Self::Snapshot => OrderKind::Snapshot,
            Self::Campaign => OrderKind::Campaign,
            Self::Add | Self::AddLearner | Self::Promote | Self::Remove => OrderKind::Members,
        }
    }

    /// Who is asked, unless the file says otherwise.
    pub fn usually_at(self) -> Asked {
        if matches!(self, Self::Snapshot | Self::Campaign) { Asked::Target } else { Asked::Leader }
    }
}

/// Something that an operator can ask of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Action {
    pub name: String,
    pub at: Asked,
    /// The target of its fault, unless a suite names another one.
    pub target: String,
    pub steps: Vec<CallStep>,
    /// A question that is repeated until the action is complete.
    pub done: Option<Probe>,
    /// The requests that undo the action.
    pub undo: Vec<CallStep>,
    /// The timeout of the action, including the wait for `done`.
    pub within_ns: u64,
    /// Whether any of its texts has a placeholder of the target.
    pub names_target: bool,
    /// For `remove-member`: whether the member keeps its data when it is added again. With `None`, it does so
    /// unless the node has a `join` command.
    pub returns_with_data: Option<bool>,
    /// For `restore`: whether it goes to each empty node before that starts.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_before_start: bool,
}

impl Action {
    /// The action of a repair that only stops and starts nodes.
    pub fn without_requests(name: &str, within_ns: u64) -> Self {
        Self {
            name: name.to_owned(),
            at: Asked::Target,
            target: "any".to_owned(),
            steps: Vec::new(),
            done: None,
            undo: Vec::new(),
            within_ns,
            names_target: false,
            returns_with_data: None,
            is_before_start: false,
        }
    }
}

/// When a repair is due, and what happens before and after its requests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct RepairProcedure {
    /// Empty: the file does not say.
    pub after: Vec<RepairCause>,
    pub stops_all: bool,
    pub rank: Option<RankQuestion>,
    /// The commands with which the chosen node is started once, by service. The only program of a node has the empty name.
    pub starts: Vec<(String, Vec<String>)>,
}

/// The operator's step for one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct NodeRepair {
    pub after: NodeRepairCause,
    pub stops_node: bool,
    pub action: Action,
}

/// The request whose answer is a number that says how recent the data of a node is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct RankQuestion {
    pub request: RequestTemplate,
    /// Where the number is in the answer. Empty: it is the whole answer.
    pub value: String,
}

impl RepairProcedure {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn facts(&self) -> RepairFacts {
        RepairFacts {
            causes: if self.after.is_empty() { RepairCause::USUAL.to_vec() } else { self.after.clone() },
            stops_all: self.stops_all,
            has_rank: self.rank.is_some(),
            has_start: !self.starts.is_empty(),
        }
    }

    pub(super) fn start_of(&self, service: &str) -> Option<&Vec<String>> {
        self.starts.iter().find(|(name, _)| name == service).map(|(_, command)| command)
    }
}

/// The placeholders of an action, beside those of the node that is asked.
pub const OF_ACTIONS: [&str; 7] =
    ["id", "target", "target-name", "target-address", "target-number", "target-index", "target-id"];
