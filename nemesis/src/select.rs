//! Node selectors (`target:`) and the limit on how many nodes may be out at one time.
//!
//! "A majority" is n/2 + 1 of all nodes of the cluster, "a minority" (n - 1)/2 of them (rounded down), whatever happens to
//! be down at the moment. Only running nodes that no process fault holds are selected.

use rand::Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use stores::system::NodeId;
use vocabulary::params::Params;

use crate::fault::{Requirements, TargetChoice};
use crate::outage::out_now;
use crate::settings;
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;

/// Which nodes a fault is aimed at.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Selector {
    /// The leader, see [`ClusterSnapshot::leader`].
    Leader,
    /// One node that follows.
    Follower,
    /// One node.
    Any,
    /// The smallest number of nodes that make a majority.
    Majority,
    /// The largest number of nodes whose loss still leaves a majority.
    Minority,
    All,
    /// A node that was the target of the fault that ended last.
    Healed,
    Named(NodeId),
    /// The free ones of several nodes, written `n1+n3`. Bit `i` stands for node `i`.
    Several(u64),
}

/// How many nodes may be down or paused at one time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    /// A minority, but at least one.
    Minority,
    /// Any number.
    None,
}

/// The number of nodes that make a majority of `nodes`.
pub fn majority(nodes: usize) -> usize {
    nodes / 2 + 1
}

/// The number of nodes that a majority of `nodes` can spare.
pub fn minority(nodes: usize) -> usize {
    nodes - majority(nodes).min(nodes)
}

impl Selector {
    /// Reads the setting `target` for a cluster of this many nodes.
    pub fn read(params: &Params, nodes: usize) -> Result<Self, String> {
        Self::named(settings::text(params, "target")?, nodes)
    }

    /// The selector of this word, for a cluster of this many nodes.
    pub(crate) fn named(word: &str, nodes: usize) -> Result<Self, String> {
        match word {
            "leader" => Ok(Selector::Leader),
            "follower" => Ok(Selector::Follower),
            "any" => Ok(Selector::Any),
            "majority" => Ok(Selector::Majority),
            "minority" if minority(nodes) == 0 => Err(format!(
                "`target: minority` needs 3 nodes; in a cluster of {nodes} no node can be spared"
            )),
            "minority" => Ok(Selector::Minority),
            "all" => Ok(Selector::All),
            "healed" => Ok(Selector::Healed),
            names if names.contains("+n") => names
                .split('+')
                .try_fold(0, |bits, name| Ok(bits | bit(node_named(name, nodes)?)))
                .map(Selector::Several),
            name => node_named(name, nodes).map(Selector::Named),
        }
    }

    /// Whether the cluster and its earlier faults decide its nodes, and no choice does.
    pub(crate) fn has_fixed_nodes(self) -> bool {
        matches!(self, Selector::All | Selector::Healed | Selector::Named(_) | Selector::Several(_))
    }

    /// Whether it means this node by its name.
    pub(crate) fn names(self, node: NodeId) -> bool {
        self == Selector::Named(node) || matches!(self, Selector::Several(bits) if bits & bit(node) != 0)
    }

    /// The capabilities that a system needs for this selection.
    pub fn needs(params: &Params) -> Requirements {
        let target = settings::text(params, "target").unwrap_or_default();
        Requirements { roles: matches!(target, "leader" | "follower"), ..Requirements::default() }
    }

    /// The nodes, in the order of their ids; never empty. `Err` says why there are none.
    pub fn select(self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> Result<Vec<NodeId>, String> {
        let eligible = snapshot.eligible();
        match self {
            Selector::Leader => {
                let leader = snapshot.leader().ok_or("no leader is known")?;
                free(snapshot, leader)
            }
            Selector::Follower => {
                let followers: Vec<NodeId> =
                    snapshot.followers().into_iter().filter(|id| eligible.contains(id)).collect();
                one_of(&followers, rng)
                    .ok_or_else(|| format!("no free follower is known: {}", snapshot.obstacles()))
            }
            Selector::Any => {
                one_of(&eligible, rng).ok_or_else(|| format!("no node is free: {}", snapshot.obstacles()))
            }
            Selector::Named(id) => free(snapshot, id),
            Selector::Several(bits) => {
                let free: Vec<NodeId> = eligible.into_iter().filter(|id| bits & bit(*id) != 0).collect();
                if free.is_empty() {
                    Err(format!("none of its nodes is free: {}", snapshot.obstacles()))
                } else {
                    Ok(free)
                }
            }
            Selector::Healed => {
                let free: Vec<NodeId> =
                    snapshot.healed.iter().copied().filter(|id| eligible.contains(id)).collect();
                one_of(&free, rng).ok_or_else(|| match snapshot.healed.is_empty() {
                    true => "no fault has let a node go yet".to_owned(),
                    false => format!("the node that was healed last is not free: {}", snapshot.obstacles()),
                })
            }
            Selector::Majority => some(majority(snapshot.settled()), eligible, snapshot, rng),
            Selector::Minority => some(minority(snapshot.settled()), eligible, snapshot, rng),
            Selector::All => some(snapshot.settled(), eligible, snapshot, rng),
        }
    }
}

impl Limit {
    /// Reads the setting `limit`.
    pub fn read(params: &Params) -> Result<Self, String> {
        match settings::text(params, "limit")? {
            "minority" => Ok(Limit::Minority),
            "none" => Ok(Limit::None),
            other => Err(format!("`limit` is `minority` or `none`, not `{other}`")),
        }
    }

    /// Why this selector must not take out more nodes now, if it must not.
    pub fn objection(self, selector: Selector, more: usize, snapshot: &ClusterSnapshot) -> Option<String> {
        if self == Limit::None || more == 0 || matches!(selector, Selector::Majority | Selector::All) {
            return None;
        }
        let count = more + out_now(snapshot);
        let members = snapshot.members().count();
        let allowed = minority(members).max(1);
        (count > allowed).then(|| {
            let obstacles = snapshot.obstacles();
            format!("{count} of {members} nodes would be down or paused at one time, and the limit is {allowed}: {obstacles}")
        })
    }
}

/// Selects nodes that are all to be out at one time: by the selector, within the limit.
pub(crate) fn take_out(
    selector: Selector,
    limit: Limit,
    snapshot: &ClusterSnapshot,
    rng: &mut dyn Rng,
) -> Result<Vec<NodeId>, String> {
    let chosen = selector.select(snapshot, rng)?;
    match limit.objection(selector, chosen.len(), snapshot) {
        Some(objection) => Err(objection),
        None => Ok(chosen),
    }
}

/// Selects nodes for a fault that may leave some of them at work, within the limit.
pub(crate) fn choose_within(
    selector: Selector,
    limit: Limit,
    snapshot: &ClusterSnapshot,
    rng: &mut dyn Rng,
    target: impl FnOnce(Vec<NodeId>) -> Target,
) -> TargetChoice {
    let target = match selector.select(snapshot, rng) {
        Ok(nodes) => target(nodes),
        Err(why) => return TargetChoice::Skipped(why),
    };
    match limit.objection(selector, target.takes_out(), snapshot) {
        Some(objection) => TargetChoice::Skipped(objection),
        None => TargetChoice::Target(target),
    }
}

/// The node of this name in a cluster of `nodes` nodes.
pub(crate) fn node_named(name: &str, nodes: usize) -> Result<NodeId, String> {
    let number = name.strip_prefix('n').and_then(|digits| digits.parse::<u16>().ok());
    // The name is compared with its own rendering so that `n01` and `n+1` are no second names of n1.
    let node = number.map(NodeId).filter(|node| node.to_string() == name);
    let joined = match name.contains('+') {
        true => ". `+` joins only the targets around an actor, without spaces, as in `actor+successors`",
        false => "",
    };
    node.filter(|node| (1..=nodes).contains(&usize::from(node.0))).ok_or_else(|| {
        format!("there is no node `{name}`; a target is `leader`, `follower`, `any`, `majority`, `minority`, `all`, `healed`, or one of n1 to n{nodes}{joined}")
    })
}

fn bit(node: NodeId) -> u64 {
    1_u64.checked_shl(node.0.into()).unwrap_or(0)
}

fn free(snapshot: &ClusterSnapshot, id: NodeId) -> Result<Vec<NodeId>, String> {
    match snapshot.obstacle(id) {
        Some(obstacle) => Err(obstacle),
        None => Ok(vec![id]),
    }
}

fn one_of(nodes: &[NodeId], rng: &mut dyn Rng) -> Option<Vec<NodeId>> {
    nodes.choose(rng).map(|id| vec![*id])
}

fn some(
    count: usize,
    mut eligible: Vec<NodeId>,
    snapshot: &ClusterSnapshot,
    rng: &mut dyn Rng,
) -> Result<Vec<NodeId>, String> {
    if eligible.len() < count || count == 0 {
        let free = eligible.len();
        let all = snapshot.settled();
        return Err(format!(
            "{count} nodes are wanted and {free} of {all} are free: {}",
            snapshot.obstacles()
        ));
    }
    eligible.shuffle(rng);
    eligible.truncate(count);
    eligible.sort();
    Ok(eligible)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_majority_and_a_minority_of_every_size() {
        let sizes: Vec<(usize, usize)> = (0..=7).map(|n| (majority(n), minority(n))).collect();
        assert_eq!(sizes, [(1, 0), (1, 0), (2, 0), (2, 1), (3, 1), (3, 2), (4, 2), (4, 3)]);
    }

    #[test]
    fn a_node_has_exactly_one_name() {
        assert_eq!(node_named("n5", 5), Ok(NodeId(5)));
        for wrong in ["n0", "n6", "n01", "n+1", "5", "", "n", "N1", "n99999999"] {
            let message = node_named(wrong, 5).expect_err(wrong);
            assert!(message.contains("n1 to n5"), "{message}");
        }
    }
}
