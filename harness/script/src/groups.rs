//! Sets of nodes within a replica group, so that steps need not name nodes or know the size of the cluster.
//!
//! A group is a role of the store file, or a shard of a role. Invariant: a set is filled up in the order of the node numbers, so
//! `half(n)` is a subset of `majority(n)`, and the node that they differ in is `first(peers(half(n)))`.

use std::collections::BTreeSet;

use cluster::control::ProcessState;
use stores::system::NodeId;

use super::scene::Scene;

impl Scene {
    /// The first members that no step has removed.
    pub(crate) fn current_members(&self) -> impl Iterator<Item = NodeId> {
        self.members.difference(&self.removed).copied()
    }

    pub fn proxies(&self) -> BTreeSet<NodeId> {
        let is_proxy = |node: &NodeId| self.nodes.get(node).is_some_and(|seen| seen.group.is_proxy);
        self.current_members().filter(is_proxy).collect()
    }

    /// The node that takes a call for this one: a running proxy if it is behind one, and otherwise the node itself.
    pub fn entry_to(&self, node: NodeId) -> NodeId {
        if self.nodes.get(&node).is_none_or(|seen| seen.group.is_internal) {
            return node;
        }
        let is_out =
            |proxy: &NodeId| self.nodes.get(proxy).is_none_or(|seen| seen.process != ProcessState::Running);
        self.proxies().into_iter().min_by_key(is_out).unwrap_or(node)
    }

    /// The other members of the groups of these nodes.
    pub(crate) fn peers(&self, of: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        let group = |node: &NodeId| self.nodes.get(node).map(|seen| &seen.group);
        let is_peer =
            |node: &NodeId| !of.contains(node) && of.iter().any(|other| group(other) == group(node));
        self.current_members().filter(is_peer).collect()
    }

    /// The smallest majority of its group that includes this node.
    pub(crate) fn majority(&self, node: NodeId) -> BTreeSet<NodeId> {
        self.part_of_group(node, |size| size / 2 + 1)
    }

    /// Half of its group, rounded down. It always includes this node.
    pub(crate) fn half(&self, node: NodeId) -> BTreeSet<NodeId> {
        self.part_of_group(node, |size| size / 2)
    }

    fn part_of_group(&self, node: NodeId, count: impl Fn(usize) -> usize) -> BTreeSet<NodeId> {
        let mut part = BTreeSet::from([node]);
        let peers = self.peers(&part);
        let more = count(peers.len() + 1).saturating_sub(1);
        part.extend(peers.into_iter().take(more));
        part
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::{Group, ObservedNode};

    /// A cluster whose nodes belong to these shards.
    fn scene(shards: &str) -> Scene {
        let mut scene = Scene::default();
        for (number, shard) in (1..).zip(shards.chars()) {
            let group = Group { shard: Some(shard.to_string()), ..Group::default() };
            scene.nodes.insert(NodeId(number), ObservedNode { group, ..ObservedNode::default() });
            scene.members.insert(NodeId(number));
        }
        scene
    }

    fn set(numbers: &[u16]) -> BTreeSet<NodeId> {
        numbers.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn a_majority_is_half_of_the_group_and_the_first_of_its_peers() {
        for size in 2..=7 {
            let scene = scene(&"a".repeat(size));
            for node in scene.members.iter().copied() {
                let mut half = scene.half(node);
                assert!(half.contains(&node));
                assert_eq!(half.len(), size / 2);
                half.extend(scene.peers(&half).first());
                assert_eq!(half, scene.majority(node));
            }
        }
        assert_eq!(scene("a").majority(NodeId(1)), set(&[1]));
        assert_eq!(scene("a").half(NodeId(1)), set(&[1]));
    }

    #[test]
    fn other_shards_and_removed_members_are_no_peers() {
        let mut scene = scene("ababab");
        assert_eq!(scene.peers(&set(&[4])), set(&[2, 6]));
        assert_eq!(scene.majority(NodeId(5)), set(&[1, 5]));
        scene.removed.insert(NodeId(2));
        assert_eq!(scene.peers(&set(&[4])), set(&[6]));
    }
}
