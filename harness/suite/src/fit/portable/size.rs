//! Chooses the number of nodes for a cell, from the sizes that the store file and the command line allow.
//!
//! Invariant: a store file that states its sizes is never run with another one, unless the user asks for it. Its configuration may
//! be wrong for other sizes, and the store would get the blame.

use stores::system::StoreFacts;

use crate::scenario::ClusterSize;

/// The replicas of a cluster if nobody asks for another number.
const USUAL: u16 = 3;

impl ClusterSize {
    fn allows(self, nodes: usize) -> bool {
        match self {
            ClusterSize::Any => true,
            ClusterSize::TwoOrMore => nodes >= 2,
            ClusterSize::ThreeOrMore => nodes >= 3,
            ClusterSize::FiveOrMore => nodes >= 5,
            ClusterSize::Even => nodes.is_multiple_of(2),
            ClusterSize::Single => nodes == 1,
        }
    }

    /// The size that a cell brings along because its question is about that size.
    fn own(self) -> Option<u16> {
        match self {
            ClusterSize::FiveOrMore => Some(5),
            ClusterSize::Even => Some(4),
            ClusterSize::Single => Some(1),
            ClusterSize::Any | ClusterSize::TwoOrMore | ClusterSize::ThreeOrMore => None,
        }
    }
}

/// The number of all nodes, including those that clients do not call. `asked` is the value of `--nodes`.
pub(super) fn nodes(size: ClusterSize, store: &StoreFacts, asked: Option<u16>) -> Option<u16> {
    // The size of a shard is known only once the cluster runs.
    if size.own().is_some() && store.roles.iter().any(|role| role.has_shards) {
        return None;
    }
    let internal = store.nodes_min() - 1;
    let mut candidates = Vec::from_iter(asked);
    if asked.is_none() || size.own().is_some() {
        if store.sizes.is_empty() {
            candidates.push(internal + size.own().unwrap_or(USUAL));
        }
        candidates.extend(&store.sizes);
    }
    candidates.into_iter().find(|nodes| size.allows(store.replicas(*nodes).len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stating(sizes: &[u16]) -> StoreFacts {
        StoreFacts { sizes: sizes.to_vec(), ..StoreFacts::default() }
    }

    #[test]
    fn the_command_line_decides_unless_the_question_is_about_a_size() {
        let store = stating(&[]);
        assert_eq!(nodes(ClusterSize::ThreeOrMore, &store, None), Some(3));
        assert_eq!(nodes(ClusterSize::ThreeOrMore, &store, Some(7)), Some(7));
        assert_eq!(nodes(ClusterSize::ThreeOrMore, &store, Some(1)), None);
        assert_eq!(nodes(ClusterSize::Even, &store, Some(3)), Some(4));
        assert_eq!(nodes(ClusterSize::Even, &store, Some(6)), Some(6));
    }

    #[test]
    fn a_store_file_that_states_its_sizes_gets_no_other() {
        let store = stating(&[3, 7]);
        assert_eq!(nodes(ClusterSize::Any, &store, None), Some(3));
        assert_eq!(nodes(ClusterSize::FiveOrMore, &store, None), Some(7));
        assert_eq!(nodes(ClusterSize::Even, &store, None), None);
        assert_eq!(nodes(ClusterSize::Single, &store, None), None);
    }
}
