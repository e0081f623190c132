//! The dependencies of the transactions.
//!
//! Nodes are the transactions, and after them one *end* for each list: what was appended to it and never read lies
//! after everything that was, in an order that nobody knows. A reader of the whole list comes before the end, and
//! the end before each of those appends, which keeps the number of dependencies linear.
//! Invariant: every dependency holds in each order of the transactions that explains the reads.

use super::versions::{Versions, Writers, reads};
use super::watch::BudgetWatch;
use super::{Element, Fate, MicroOp, Transactions};
use crate::verdict::{Cause, Relation};

/// The cause of a dependency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DependencyKind {
    /// The second appended after the first.
    Ww,
    /// The second read what the first appended.
    Wr,
    /// The first read the list before the second appended to it.
    Rw,
    /// As [`Rw`](Self::Rw), and the first appended to the list, too. Where the first committer wins, its append came first.
    Update,
    /// One process completed the first before it invoked the second.
    Process,
    /// The first completed before the second was invoked.
    Realtime,
}

impl DependencyKind {
    /// The kind as a counterexample shows it.
    pub(super) fn relation(self) -> Relation {
        match self {
            Self::Ww => Relation::Ww,
            Self::Wr => Relation::Wr,
            Self::Rw | Self::Update => Relation::Rw,
            Self::Process => Relation::Process,
            Self::Realtime => Relation::Realtime,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Kinds(u8);

impl Kinds {
    pub(super) fn new(kinds: &[DependencyKind]) -> Self {
        Self(kinds.iter().fold(0, |set, &kind| set | 1 << kind as u8))
    }

    pub(super) fn contain(self, kind: DependencyKind) -> bool {
        self.0 & (1 << kind as u8) != 0
    }

    pub(super) fn and(self, kind: DependencyKind) -> Self {
        Self(self.0 | 1 << kind as u8)
    }

    pub(super) fn without(self, kind: DependencyKind) -> Self {
        Self(self.0 & !(1 << kind as u8))
    }
}

/// A dependency of one node on another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Edge {
    pub(super) to: u32,
    pub(super) kind: DependencyKind,
    /// The list that causes the dependency. Process order and real-time order do not use it.
    pub(super) key: u32,
}

/// The dependencies of all nodes.
pub(super) struct Graph {
    /// Where the edges of each node begin in `edges`, with one more at the end.
    starts: Vec<u32>,
    edges: Vec<Edge>,
    transactions: u32,
}

impl Graph {
    /// Builds the graph of the dependencies. Fails if the budget ends first.
    pub(super) fn new(
        transactions: &Transactions,
        writers: &Writers,
        versions: &Versions,
        watch: &mut BudgetWatch<'_>,
    ) -> Result<Self, Cause> {
        watch.begin("the collection of the dependencies")?;
        let count = transactions.list.len() as u32;
        let mut list = Vec::new();
        let mut unread = Unread::new(transactions, versions, &mut list);
        append_order(transactions, writers, versions, &mut unread, &mut list);
        read_order(transactions, writers, versions, &mut unread, &mut list, watch)?;
        process_order(transactions, versions, &mut list);
        watch.visit(list.len())?;
        time_order(transactions, versions, &mut list, watch)?;
        list.retain(|(from, edge)| *from != edge.to);
        let nodes = (count as usize) + transactions.keys.len();
        // The list and the table that is made of it exist at the same time.
        let table = list.len() * size_of::<Edge>() + 2 * (nodes + 1) * size_of::<u32>();
        watch.hold(list.len(), held(&list) + table)?;
        let mut starts = vec![0_u32; nodes + 1];
        for (from, _) in &list {
            starts[*from as usize + 1] += 1;
        }
        for node in 0..nodes {
            starts[node + 1] += starts[node];
        }
        let mut next = starts.clone();
        let mut edges = vec![Edge { to: 0, kind: DependencyKind::Ww, key: 0 }; list.len()];
        for (from, edge) in list {
            edges[next[from as usize] as usize] = edge;
            next[from as usize] += 1;
        }
        Ok(Self { starts, edges, transactions: count })
    }

    pub(super) fn nodes(&self) -> u32 {
        self.starts.len() as u32 - 1
    }

    /// How many of the nodes are transactions: the first ones.
    pub(super) fn transactions(&self) -> u32 {
        self.transactions
    }

    /// Whether the node is the end of a list and no transaction.
    pub(super) fn is_end(&self, node: u32) -> bool {
        node >= self.transactions
    }

    /// The dependencies on `node`.
    pub(super) fn from(&self, node: u32) -> &[Edge] {
        &self.edges[self.starts[node as usize] as usize..self.starts[node as usize + 1] as usize]
    }
}

type Edges = Vec<(u32, Edge)>;

fn held(edges: &Edges) -> usize {
    edges.len() * size_of::<(u32, Edge)>()
}

/// Whether the transaction is known to have taken effect.
fn took_effect(transactions: &Transactions, versions: &Versions, number: u32) -> bool {
    let transaction = &transactions.list[number as usize];
    match transaction.fate {
        Fate::Committed => true,
        Fate::Aborted => false,
        Fate::Unknown => transaction
            .steps
            .iter()
            .any(|step| matches!(step, MicroOp::Append(element) if versions.observed[element.0 as usize])),
    }
}

/// The transactions that appended an element that nobody read.
struct Unread {
    /// For each list: the transactions with an unread append to it, in ascending order.
    by: Vec<Vec<u32>>,
    /// For each list: whether one transaction of `by` is known to precede the others.
    first: Vec<bool>,
    end: u32,
}

impl Unread {
    fn new(transactions: &Transactions, versions: &Versions, edges: &mut Edges) -> Self {
        let mut by = vec![Vec::new(); transactions.keys.len()];
        let end = transactions.list.len() as u32;
        for (number, transaction) in transactions.list.iter().enumerate() {
            let number = number as u32;
            if !took_effect(transactions, versions, number) {
                continue;
            }
            for step in &transaction.steps {
                if let MicroOp::Append(element) = step
                    && !versions.observed[element.0 as usize]
                {
                    let key = transactions.key_of(*element);
                    by[key as usize].push(number);
                    edges.push((end + key, Edge { to: number, kind: DependencyKind::Ww, key }));
                }
            }
        }
        let first = vec![false; by.len()];
        Self { by, first, end }
    }

    /// `node` comes before everything that was appended after what was read. If it is one of those who did, it comes
    /// before the others. A second one that did so read the same version as the first, which is a lost update and
    /// needs no dependencies to be found.
    fn come_behind(&mut self, node: u32, kind: DependencyKind, key: u32, edges: &mut Edges) {
        let unread = &self.by[key as usize];
        if unread.binary_search(&node).is_err() {
            return edges.push((node, Edge { to: self.end + key, kind, key }));
        }
        if !std::mem::replace(&mut self.first[key as usize], true) {
            for kind in [kind, DependencyKind::Update] {
                edges.extend(unread.iter().map(|&to| (node, Edge { to, kind, key })));
            }
        }
    }
}

/// The transaction that appended the element, unless it was rolled back.
fn writer(transactions: &Transactions, writers: &Writers, element: Element) -> Option<u32> {
    let number = writers.of_element(element)?.transaction;
    (transactions.list[number as usize].fate != Fate::Aborted).then_some(number)
}

fn append_order(
    transactions: &Transactions,
    writers: &Writers,
    versions: &Versions,
    unread: &mut Unread,
    edges: &mut Edges,
) {
    for (key, (longest, _)) in versions.longest.iter().enumerate() {
        let key = key as u32;
        let order: Vec<u32> =
            longest.iter().filter_map(|element| writer(transactions, writers, *element)).collect();
        for pair in order.windows(2) {
            edges.push((pair[0], Edge { to: pair[1], kind: DependencyKind::Ww, key }));
        }
        if let Some(&last) = order.last() {
            unread.come_behind(last, DependencyKind::Ww, key, edges);
        }
    }
}

fn read_order(
    transactions: &Transactions,
    writers: &Writers,
    versions: &Versions,
    unread: &mut Unread,
    edges: &mut Edges,
    watch: &mut BudgetWatch<'_>,
) -> Result<(), Cause> {
    for (reader, key, seen) in reads(transactions) {
        watch.visit(1 + seen.len())?;
        if !versions.agrees(key, seen) {
            continue;
        }
        let longest = &versions.longest[key as usize].0;
        if let Some(last) = seen.iter().rev().find_map(|element| writer(transactions, writers, *element)) {
            edges.push((last, Edge { to: reader, kind: DependencyKind::Wr, key }));
        }
        // Its own appends after what it read are no reason to come before itself.
        let others =
            |element: &Element| writer(transactions, writers, *element).filter(|&writer| writer != reader);
        let next = longest[seen.len()..].iter().find_map(others);
        match next {
            Some(to) => edges.push((reader, Edge { to, kind: DependencyKind::Rw, key })),
            None if longest.len() == seen.len() => unread.come_behind(reader, DependencyKind::Rw, key, edges),
            None => {}
        }
    }
    Ok(())
}

/// The order of each process. Nothing comes after a transaction of unknown outcome, which may take effect at any
/// time after its invocation, also if its process went on.
fn process_order(transactions: &Transactions, versions: &Versions, edges: &mut Edges) {
    let mut last = rustc_hash::FxHashMap::default();
    for (number, transaction) in transactions.list.iter().enumerate() {
        let number = number as u32;
        if !took_effect(transactions, versions, number) {
            continue;
        }
        if let Some(&before) = last.get(&transaction.process) {
            edges.push((before, Edge { to: number, kind: DependencyKind::Process, key: 0 }));
        }
        if transaction.fate == Fate::Committed {
            last.insert(transaction.process, number);
        }
    }
}

/// The order of time, without what follows from the rest of it: an invocation comes after the completions that no
/// transaction between them has passed on.
fn time_order(
    transactions: &Transactions,
    versions: &Versions,
    edges: &mut Edges,
    watch: &mut BudgetWatch<'_>,
) -> Result<(), Cause> {
    let mut events: Vec<(usize, u32)> = Vec::new();
    for (number, transaction) in transactions.list.iter().enumerate() {
        let number = number as u32;
        if took_effect(transactions, versions, number) {
            events.push((transaction.invoked, number));
            // One of unknown outcome may take effect at any time after its invocation.
            if transaction.fate == Fate::Committed {
                events.push((transaction.completed, number));
            }
        }
    }
    events.sort_unstable();
    let mut latest: Vec<u32> = Vec::new();
    for (position, number) in events {
        let transaction = &transactions.list[number as usize];
        watch.visit(1 + latest.len())?;
        if transaction.invoked == position {
            watch.hold(edges.len(), held(edges))?;
            for &before in &latest {
                edges.push((before, Edge { to: number, kind: DependencyKind::Realtime, key: 0 }));
            }
        } else {
            latest.retain(|&before| transactions.list[before as usize].completed >= transaction.invoked);
            latest.push(number);
        }
    }
    Ok(())
}
