//! The strongly connected components of the dependencies: a cycle lies within one of them.
//!
//! Where reads before appends must not follow each other, a node is two places: one after such a read, and one after
//! anything else. Then a component holds a cycle exactly if there is one that keeps to that.
//! Reference: Tarjan, "Depth-first search and linear graph algorithms", 1972.

use super::graph::{DependencyKind, Edge, Graph, Kinds};
use super::watch::BudgetWatch;
use crate::verdict::Cause;

/// The places of the graph by their components. With `APART` each node has two, otherwise one.
pub(super) struct Components<const APART: bool> {
    kinds: Kinds,
    of: Vec<u32>,
    sizes: Vec<u32>,
}

impl<const APART: bool> Components<APART> {
    /// The components of the dependencies of these kinds. Fails where the budget ends.
    pub(super) fn new(graph: &Graph, kinds: Kinds, watch: &mut BudgetWatch<'_>) -> Result<Self, Cause> {
        let empty = Self { kinds, of: Vec::new(), sizes: Vec::new() };
        let (of, sizes) = tarjan(graph, |place, edge| empty.next(graph, place, edge), APART, watch)?;
        Ok(Self { kinds, of, sizes })
    }

    /// Whether no component has a cycle.
    pub(super) fn are_single(&self) -> bool {
        self.sizes.iter().all(|&size| size == 1)
    }

    /// The component in which `node` begins a cycle with a dependency of this kind, if there is one.
    pub(super) fn begun(&self, graph: &Graph, node: u32, must: DependencyKind) -> Option<u32> {
        let place = node << u32::from(APART);
        let of = self.of[place as usize];
        let closes = |edge: &&Edge| {
            edge.kind == must && self.next(graph, place, edge).is_some_and(|to| self.of[to as usize] == of)
        };
        (self.sizes[of as usize] > 1 && graph.from(node).iter().any(|edge| closes(&edge))).then_some(of)
    }

    /// The components in which a node is.
    pub(super) fn around(&self, node: u32) -> impl Iterator<Item = u32> {
        let places = if APART { [2 * node, 2 * node + 1] } else { [node; 2] };
        places.map(|place| self.of[place as usize]).into_iter()
    }

    pub(super) fn count(&self) -> usize {
        self.sizes.len()
    }

    /// Where a dependency leads.
    #[inline]
    fn next(&self, graph: &Graph, place: u32, edge: &Edge) -> Option<u32> {
        if !self.kinds.contain(edge.kind) {
            return None;
        }
        if !APART {
            return Some(edge.to);
        }
        let behind = place & 1;
        match edge.kind == DependencyKind::Rw {
            true => (behind == 0).then_some(2 * edge.to + 1),
            // After the end of a list comes an append of which nothing is known but that it comes later: both
            // dependencies are a single one.
            false => Some(2 * edge.to + if graph.is_end(place >> 1) { behind } else { 0 }),
        }
    }
}

/// The component of each place, and their sizes.
type Parts = (Vec<u32>, Vec<u32>);

/// Tarjan's algorithm, with an explicit stack instead of recursion.
fn tarjan(
    graph: &Graph,
    next_of: impl Fn(u32, &Edge) -> Option<u32>,
    apart: bool,
    watch: &mut BudgetWatch<'_>,
) -> Result<Parts, Cause> {
    const UNSEEN: u32 = u32::MAX;
    let places = (graph.nodes() as usize) << u32::from(apart);
    let mut order = vec![UNSEEN; places];
    let mut low = vec![0_u32; places];
    let mut of = vec![UNSEEN; places];
    let mut sizes = Vec::new();
    let mut open: Vec<u32> = Vec::new();
    let mut next = 0;
    for root in 0..places as u32 {
        if order[root as usize] != UNSEEN {
            continue;
        }
        let mut path: Vec<(u32, usize)> = vec![(root, 0)];
        while let Some(&mut (place, ref mut edge)) = path.last_mut() {
            let at = place as usize;
            let edges = graph.from(place >> u32::from(apart));
            if *edge == 0 {
                watch.visit(1 + edges.len())?;
                order[at] = next;
                low[at] = next;
                next += 1;
                open.push(place);
            }
            let mut child = None;
            while let Some(candidate) = edges.get(*edge) {
                *edge += 1;
                let Some(to) = next_of(place, candidate) else { continue };
                if order[to as usize] == UNSEEN {
                    child = Some(to);
                    break;
                }
                if of[to as usize] == UNSEEN {
                    low[at] = low[at].min(order[to as usize]);
                }
            }
            // A place without dependencies is entered once anyway.
            *edge = (*edge).max(1);
            if let Some(child) = child {
                path.push((child, 0));
                continue;
            }
            path.pop();
            if let Some(&(parent, _)) = path.last() {
                low[parent as usize] = low[parent as usize].min(low[at]);
            }
            if low[at] == order[at] {
                let mut size = 0;
                while let Some(member) = open.pop() {
                    of[member as usize] = sizes.len() as u32;
                    size += 1;
                    if member == place {
                        break;
                    }
                }
                sizes.push(size);
            }
        }
    }
    Ok((of, sizes))
}
