//! Which nodes took writes side by side before the first fault.
//!
//! The count of `census` sends only reads, so this takes its control for writes from the workload. A node takes a *turn* when it
//! acknowledges a write to a key that it has written before, and that another node has written since. If only a leader takes writes,
//! a turn needs two failovers.

use std::collections::BTreeMap;

use checker::history::Key;
use stores::system::NodeId;

/// Two nodes need at least five failovers for this many turns each, which a cluster without faults does not have.
const TURNS_MIN: u32 = 2;

#[derive(Clone, Default)]
pub(super) struct Writers {
    /// The number of writes so far, which serves as the time.
    writes: u64,
    /// When each node has last written each key.
    keys: BTreeMap<Key, BTreeMap<NodeId, u64>>,
    turns: BTreeMap<NodeId, Turns>,
}

#[derive(Clone, Copy, Default)]
struct Turns {
    count: u32,
    last: u64,
}

impl Writers {
    pub(super) fn note(&mut self, key: &Key, node: NodeId) {
        self.writes += 1;
        let written = self.keys.entry(key.clone()).or_default();
        let Some(before) = written.insert(node, self.writes) else { return };
        let has_other_written = written.iter().any(|(&other, &at)| other != node && at > before);
        let turns = self.turns.entry(node).or_default();
        // Turns must not overlap, because one pair of failovers gives a turn at every key.
        if has_other_written && before >= turns.last {
            *turns = Turns { count: turns.count + 1, last: self.writes };
        }
    }

    pub(super) fn are_side_by_side(&self, one: NodeId, other: NodeId) -> bool {
        [one, other].iter().all(|node| self.turns.get(node).is_some_and(|turns| turns.count >= TURNS_MIN))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether n1 and n2 are side by side after these writes, each a key and a node.
    fn after(writes: &str) -> bool {
        let mut writers = Writers::default();
        for (key, node) in writes.split(' ').map(|write| write.split_at(1)) {
            writers.note(&Key::new(key), NodeId(node.parse().unwrap()));
        }
        writers.are_side_by_side(NodeId(1), NodeId(2))
    }

    #[test]
    fn nodes_that_keep_alternating_at_a_key_are_side_by_side() {
        assert!(after("a1 a2 a1 a2 a1 a2"));
        assert!(after("a1 a2 a1 a2 b1 b3 b2 b1 b2"));
    }

    #[test]
    fn leaders_that_follow_each_other_are_not() {
        assert!(!after("a1 a1 a1 a2 a2 a2"));
        assert!(!after("a1 b1 c1 a2 b2 c2 a1 b1 c1 a2 b2 c2"));
    }

    #[test]
    fn the_owners_of_different_keys_are_not() {
        assert!(!after("a1 b2 a1 b2 a1 b2 a1 b2"));
    }
}
