//! Whether a node is a member of its cluster, and why it need not serve at the end of a run.
//!
//! The recording asks the roster whom to wait for, and the judge asks it whom to accuse. Invariant: the answers are a pure function
//! of the facts in `run.json`, so `raftcheck check` applies a corrected rule to a saved run.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use stores::system::NodeId;

use crate::Nanos;

/// What has happened to the members of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster {
    /// The size of the first cluster.
    pub nodes: u16,
    /// The requests, their answers and the lists are in the order of their times.
    pub facts: Vec<MemberFact>,
    /// Older runs have none, so every removal counts as explained there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub touches: Option<Touches>,
}

/// The nodes that the run has given the store a reason to remove.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Touches {
    /// The nodes whose process a fault or a step has ended.
    pub crashed: BTreeSet<NodeId>,
    /// The nodes that kept running under a fault. Such a node may take healthy peers for dead.
    pub disturbed: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "fact")]
pub enum MemberFact {
    /// A step has asked the store to remove the node.
    RemovalRequested {
        node: NodeId,
        request: u64,
    },
    /// A step has asked the store to add the node. `is_return` says that it is to be a voter again, with its old data.
    AdditionRequested {
        node: NodeId,
        request: u64,
        is_return: bool,
    },
    /// The store has confirmed this request. One that is neither confirmed nor refused may take effect at any time.
    Confirmed {
        request: u64,
    },
    Refused {
        request: u64,
    },
    /// `change-members` has asked for the removal of the node. That fault neither waits for its change nor undoes it.
    RemovalSent {
        node: NodeId,
    },
    /// A fault was to remove the node until the end of the run.
    RemovalPlanned {
        node: NodeId,
    },
    /// A fault has taken the node out, and has not seen it rejoin.
    LeftOutside {
        node: NodeId,
    },
    /// A step has started the node with other rules, another program or another identity.
    StartedAsOther {
        node: NodeId,
    },
    /// A step has aimed an action without `undo` at the node, such as a decommission.
    LastingAction {
        node: NodeId,
    },
    /// A fault has damaged the stored data of the node.
    Damaged {
        node: NodeId,
    },
    /// The node has exited, in a store that keeps nothing across a restart.
    LostItsState {
        node: NodeId,
    },
    /// The node has exited without a signal, and no fault has caused that.
    Exited {
        node: NodeId,
        at: Nanos,
    },
    /// All faults have been undone.
    Healed,
    Listed(ListedMembers),
}

/// The members according to the store itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedMembers {
    /// The nodes that the list is about. Those of another role or shard have a list of their own.
    pub among: Vec<NodeId>,
    /// The voters that hold data.
    pub voters: Vec<NodeId>,
    /// The other members, such as learners and witnesses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub learners: Vec<NodeId>,
}

impl ListedMembers {
    fn lacks(&self, node: NodeId) -> bool {
        !self.voters.contains(&node) && !self.learners.contains(&node)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberState {
    Member,
    /// Steps have removed the node, and then made it a voter again. It may have stopped serving at its removal.
    AddedAgain,
    /// A removal has no certain outcome, or the node has not certainly returned from one.
    MaybeRemoved,
    Removed,
    /// The store no longer lists the node, although nobody has asked for that. Some stores remove dead members by themselves.
    RemovedByStore,
    /// A step has done something to the node after which it may rightly stay away.
    Retired,
}

/// Why a node need not serve at the end of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Excuse {
    Removed,
    RemovedByStore,
    MaybeRemoved,
    Retired,
    Damaged,
    /// A healthy node may refuse to follow a majority that has lost its data.
    HalfAreDamaged,
    LostItsState,
}

impl MemberState {
    pub fn is_member(self) -> bool {
        matches!(self, Self::Member | Self::AddedAgain)
    }
}

impl Roster {
    pub fn state(&self, node: NodeId) -> MemberState {
        let by_steps = self.state_by_steps(node);
        let is_outside = self.has(MemberFact::LeftOutside { node });
        let is_unlisted = self.latest_list(node).is_some_and(|list| list.lacks(node));
        if by_steps == MemberState::Removed
            || (is_outside && self.has(MemberFact::RemovalPlanned { node }))
            || (!self.is_listed_as_voter(node) && self.has(MemberFact::RemovalSent { node }))
        {
            MemberState::Removed
        } else if self.has(MemberFact::StartedAsOther { node })
            || self.has(MemberFact::LastingAction { node })
        {
            MemberState::Retired
        } else if is_outside {
            MemberState::MaybeRemoved
        } else if is_unlisted && by_steps.is_member() {
            MemberState::RemovedByStore
        } else {
            by_steps
        }
    }

    /// `None` if the store is to blame when this node does not serve.
    pub fn excuse(&self, node: NodeId) -> Option<Excuse> {
        let damaged = self.facts.iter().filter(|fact| matches!(fact, MemberFact::Damaged { .. })).count();
        match self.state(node) {
            MemberState::Removed => Some(Excuse::Removed),
            MemberState::RemovedByStore => Some(Excuse::RemovedByStore),
            MemberState::MaybeRemoved => Some(Excuse::MaybeRemoved),
            MemberState::Retired => Some(Excuse::Retired),
            _ if self.has(MemberFact::Damaged { node }) => Some(Excuse::Damaged),
            _ if 2 * damaged >= usize::from(self.nodes) => Some(Excuse::HalfAreDamaged),
            _ if self.has(MemberFact::LostItsState { node }) => Some(Excuse::LostItsState),
            MemberState::Member | MemberState::AddedAgain => None,
        }
    }

    pub fn is_removed(&self, node: NodeId) -> bool {
        matches!(self.state(node), MemberState::Removed | MemberState::RemovedByStore)
    }

    pub fn removed_by_store(&self) -> Vec<NodeId> {
        (1..=self.nodes).map(NodeId).filter(|node| self.state(*node) == MemberState::RemovedByStore).collect()
    }

    /// The nodes that the store has removed although no fault had touched them. `may_decide` says which nodes may have removed others.
    pub fn expelled(&self, may_decide: impl Fn(NodeId) -> bool) -> Vec<NodeId> {
        let Some(Touches { crashed, disturbed }) = &self.touches else { return Vec::new() };
        let is_explained = |node: &NodeId| {
            crashed.contains(node) || disturbed.contains(node) || disturbed.iter().copied().any(&may_decide)
        };
        self.removed_by_store().into_iter().filter(|node| !is_explained(node)).collect()
    }

    /// Whether the store has ever listed its members.
    pub fn has_list(&self) -> bool {
        self.facts.iter().any(|fact| matches!(fact, MemberFact::Listed(_)))
    }

    /// Whether the first list after the healing has the node. A later removal is then no effect of a fault alone.
    pub fn was_listed_at_healing(&self, node: NodeId) -> bool {
        let healed = self.facts.iter().position(|fact| *fact == MemberFact::Healed);
        healed
            .and_then(|healed| lists(&self.facts[healed..], node).next())
            .is_some_and(|list| !list.lacks(node))
    }

    pub fn is_listed_as_voter(&self, node: NodeId) -> bool {
        self.latest_list(node).is_some_and(|list| list.voters.contains(&node))
    }

    /// Whether the store lists the node as a member that has to run, but need neither serve clients nor count for a majority.
    pub fn is_learner(&self, node: NodeId) -> bool {
        self.latest_list(node).is_some_and(|list| list.learners.contains(&node))
    }

    /// Whether the store had removed the node when it exited at this time. Only the lists next to the exit count, because a store
    /// also removes a node some time after it has crashed.
    pub fn had_removed(&self, node: NodeId, at: Nanos) -> bool {
        let Some(exit) = self.facts.iter().position(|fact| *fact == MemberFact::Exited { node, at }) else {
            return false;
        };
        let (before, after) = self.facts.split_at(exit);
        let list = lists(after, node).next().or(lists(before, node).next_back());
        list.is_some_and(|list| list.lacks(node))
    }

    fn has(&self, fact: MemberFact) -> bool {
        self.facts.contains(&fact)
    }

    fn latest_list(&self, node: NodeId) -> Option<&ListedMembers> {
        lists(&self.facts, node).next_back()
    }

    /// A node may be gone as soon as a step tries to remove it. That ends only if the store refuses the removal, or confirms it and
    /// then a return.
    fn state_by_steps(&self, of: NodeId) -> MemberState {
        // The removals that may be in force, and those of them that the store has confirmed.
        let (mut open, mut confirmed) = (BTreeSet::new(), BTreeSet::new());
        // For each addition, the removals that it ends. Any that was not confirmed when it was requested may take effect after it.
        let mut additions: BTreeMap<u64, BTreeSet<u64>> = BTreeMap::new();
        let (mut is_last_change_a_removal, mut has_returned) = (false, false);
        for fact in &self.facts {
            match *fact {
                MemberFact::RemovalRequested { node, request } if node == of => {
                    open.insert(request);
                }
                MemberFact::AdditionRequested { node, request, is_return } if node == of => {
                    additions.insert(request, if is_return { confirmed.clone() } else { BTreeSet::new() });
                }
                MemberFact::Refused { request } => {
                    open.remove(&request);
                }
                MemberFact::Confirmed { request } if open.contains(&request) => {
                    confirmed.insert(request);
                    is_last_change_a_removal = true;
                }
                MemberFact::Confirmed { request } => {
                    let Some(ended) = additions.remove(&request) else { continue };
                    has_returned |= !ended.is_empty();
                    open.retain(|removal| !ended.contains(removal));
                    is_last_change_a_removal = false;
                }
                _ => {}
            }
        }
        match (open.is_empty(), is_last_change_a_removal) {
            (false, true) => MemberState::Removed,
            (false, false) => MemberState::MaybeRemoved,
            (true, _) if has_returned => MemberState::AddedAgain,
            (true, _) => MemberState::Member,
        }
    }
}

/// The lists among these facts that are about the node.
fn lists(facts: &[MemberFact], node: NodeId) -> impl DoubleEndedIterator<Item = &ListedMembers> {
    facts.iter().filter_map(move |fact| match fact {
        MemberFact::Listed(list) if list.among.contains(&node) => Some(list),
        _ => None,
    })
}

#[cfg(test)]
mod tests;
