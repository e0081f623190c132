//! A graph that refuses an edge which would close a cycle.
//!
//! Invariant: every edge leads forward in the order of the nodes. A new edge that leads backward moves only the nodes between its
//! ends, so an order that begins as that of time is cheap to keep.
//! Reference: Pearce and Kelly, "A Dynamic Topological Sort Algorithm for Directed Acyclic Graphs", 2006.

use std::collections::VecDeque;

use rustc_hash::{FxHashMap, FxHashSet};

use crate::sort;
use crate::transactions::graph::DependencyKind;
use crate::verdict::Time;

/// A dependency that begins at a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Link {
    pub(super) from: u32,
    pub(super) kind: DependencyKind,
    /// The version that the transaction wrote or read, unless this is an order of time.
    pub(super) version: u32,
}

impl Link {
    /// The order of time that this dependency relies on.
    pub(super) fn time(self) -> Time {
        match self.kind {
            DependencyKind::Realtime => Time::Real,
            DependencyKind::Process => Time::Process,
            _ => Time::Unused,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Edge {
    pub(super) from: u32,
    pub(super) to: u32,
    /// `None` if the edge only continues the dependency before it.
    pub(super) link: Option<Link>,
    /// The choice that the edge follows from; `None` for a fact.
    pub(super) choice: Option<u32>,
}

pub(super) struct Acyclic {
    /// The place of each node in the order.
    places: Vec<u32>,
    outgoing: Vec<Vec<Edge>>,
    incoming: Vec<Vec<u32>>,
    edges: usize,
    /// The edges that were looked at since [`Acyclic::take_work`].
    work: usize,
}

impl Acyclic {
    /// A graph without edges, with one node for each of these ranks. They give the first order.
    pub(super) fn new(ranks: &[usize]) -> Self {
        let mut order: Vec<usize> = (0..ranks.len()).collect();
        sort::by_counting(&mut order, |&node| ranks[node]);
        let mut places = vec![0; ranks.len()];
        (0..).zip(order).for_each(|(place, node)| places[node] = place);
        let outgoing = vec![Vec::new(); ranks.len()];
        let incoming = vec![Vec::new(); ranks.len()];
        Self { places, outgoing, incoming, edges: 0, work: 0 }
    }

    pub(super) fn place(&self, node: u32) -> u32 {
        self.places[node as usize]
    }

    pub(super) fn take_work(&mut self) -> usize {
        std::mem::take(&mut self.work)
    }

    /// The number of edges, and about how many bytes the graph holds.
    pub(super) fn size(&self) -> (usize, usize) {
        let node = 2 * size_of::<Vec<Edge>>() + size_of::<u32>();
        (self.edges, self.places.len() * node + 2 * self.edges * (size_of::<Edge>() + size_of::<u32>()))
    }

    /// The nodes that this edge would move behind its source, or a cycle that it would close. The cycle begins with that edge.
    pub(super) fn after(&mut self, edge: Edge) -> Result<Vec<u32>, Vec<Edge>> {
        let high = self.place(edge.from);
        self.work += 1;
        if self.place(edge.to) > high {
            return Ok(Vec::new());
        }
        let after = reach(edge.to, |node| {
            self.outgoing[node as usize].iter().map(|edge| edge.to).filter(|&next| self.place(next) <= high)
        });
        self.work += after.len();
        if after.contains(&edge.from) { Err(self.cycle(edge)) } else { Ok(after) }
    }

    /// Adds an edge, or returns a cycle that it would close.
    pub(super) fn add(&mut self, edge: Edge) -> Result<(), Vec<Edge>> {
        let after = self.after(edge)?;
        let low = self.place(edge.to);
        if !after.is_empty() {
            let before = reach(edge.from, |node| {
                self.incoming[node as usize].iter().copied().filter(|&next| self.place(next) > low)
            });
            self.work += before.len();
            self.exchange(before, after);
        }
        self.outgoing[edge.from as usize].push(edge);
        self.incoming[edge.to as usize].push(edge.from);
        self.edges += 1;
        Ok(())
    }

    /// Removes an edge if it is there.
    pub(super) fn remove(&mut self, edge: &Edge) {
        let outgoing = &mut self.outgoing[edge.from as usize];
        let incoming = &mut self.incoming[edge.to as usize];
        let at = outgoing.iter().rposition(|other| other == edge);
        if let Some((at, back)) = at.zip(incoming.iter().rposition(|from| *from == edge.from)) {
            outgoing.swap_remove(at);
            incoming.swap_remove(back);
            self.edges -= 1;
        }
    }

    /// Reassigns the positions of these nodes, so that all of `before` come first.
    fn exchange(&mut self, mut before: Vec<u32>, mut after: Vec<u32>) {
        sort::by_number(&mut before, |&node| self.place(node));
        sort::by_number(&mut after, |&node| self.place(node));
        before.append(&mut after);
        let mut places: Vec<u32> = before.iter().map(|&node| self.place(node)).collect();
        places.sort_unstable();
        before.into_iter().zip(places).for_each(|(node, place)| self.places[node as usize] = place);
    }

    /// The cycle through this edge that needs the least of time, and then the fewest dependencies.
    fn cycle(&self, edge: Edge) -> Vec<Edge> {
        let way =
            [Time::Unused, Time::Process, Time::Real].into_iter().find_map(|time| self.way_back(edge, time));
        std::iter::once(edge).chain(way.into_iter().flatten()).collect()
    }

    fn way_back(&self, closing: Edge, time: Time) -> Option<Vec<Edge>> {
        let is_usable = |edge: &&Edge| {
            self.place(edge.to) <= self.place(closing.from)
                && edge.link.is_none_or(|link| link.time() <= time)
        };
        let mut came: FxHashMap<u32, Edge> = FxHashMap::default();
        let mut queue = VecDeque::from([closing]);
        while !came.contains_key(&closing.from) {
            let edge = queue.pop_front()?;
            if came.contains_key(&edge.to) {
                continue;
            }
            came.insert(edge.to, edge);
            for next in self.outgoing[edge.to as usize].iter().filter(is_usable) {
                match next.link {
                    Some(_) => queue.push_back(*next),
                    None => queue.push_front(*next),
                }
            }
        }
        let back = std::iter::successors(came.get(&closing.from), |edge| came.get(&edge.from));
        let mut way: Vec<Edge> = back.take_while(|edge| **edge != closing).copied().collect();
        way.reverse();
        Some(way)
    }
}

/// The nodes that can be reached from this one, and itself.
fn reach<I: Iterator<Item = u32>>(start: u32, next: impl Fn(u32) -> I) -> Vec<u32> {
    let mut nodes = vec![start];
    let mut seen = FxHashSet::from_iter([start]);
    let mut at = 0;
    while let Some(&node) = nodes.get(at) {
        nodes.extend(next(node).filter(|&other| seen.insert(other)));
        at += 1;
    }
    nodes
}
