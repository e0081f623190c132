//! The search for an order of the writes of each register.
//!
//! Under snapshot isolation a transaction is two nodes, its snapshot and its commit. Then the forbidden cycles are exactly the cycles
//! of the graph (Cerone and Gotsman, "Analysing Snapshot Isolation", 2016). At other levels it is one node.
//! The order of the graph is a candidate for the answer. Only two writes that contradict a read in that order need a choice. If both
//! choices close a cycle, the search takes back the latest free choice on those cycles, and all that follows from it.
//! Reference: Ginsberg, "Dynamic Backtracking", 1993.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::{FxHashMap, FxHashSet};

use super::facts::Facts;
use super::graph::{Acyclic, Edge, Link};
use crate::sort;
use crate::transactions::graph::DependencyKind::{self, Process, Realtime, Rw, Wr, Ww};
use crate::transactions::watch::BudgetWatch;
use crate::transactions::{Consistency, Fate, Isolation, Transactions};
use crate::verdict::{Cause, Time};

/// Two versions of one register, the earlier one first.
pub(super) type Pair = (usize, usize);

/// With how many of the next writes of its register a write is compared before any free choice.
const NEAR: usize = 3;
/// The memory of a choice with a reason of the usual size.
const CHOICE_BYTES: usize = 512;

/// A cycle of dependencies.
#[derive(Clone)]
pub(super) struct Cycle {
    pub(super) links: Vec<Link>,
    /// The order of two writes that this cycle refutes; `None` if the cycle assumes no order.
    pub(super) assumed: Option<Pair>,
}

/// The reason why some choices cannot all stand. Without choices, it is a violation.
#[derive(Clone)]
pub(super) struct Conflict {
    /// The free choices.
    choices: BTreeSet<u32>,
    /// The transactions that prove the conflict.
    pub(super) transactions: BTreeSet<u32>,
    /// The order of time that the proof needs.
    pub(super) time: Time,
    /// The cycles of its last step.
    pub(super) cycles: Vec<Cycle>,
}

impl Conflict {
    fn rest_on(&mut self, other: &Conflict) {
        self.choices.extend(&other.choices);
        self.transactions.extend(&other.transactions);
        self.time = self.time.max(other.time);
    }
}

/// An order of two writes that is in the graph.
struct Choice {
    pair: Pair,
    /// Why the other order is impossible; `None` for a free choice.
    forced_by: Option<Conflict>,
}

/// Why the search ends without an order.
enum End {
    Conflict(Conflict),
    Spent(Cause),
}

impl From<Cause> for End {
    fn from(cause: Cause) -> Self {
        End::Spent(cause)
    }
}

struct Search<'s, 'b> {
    all: &'s Transactions,
    facts: &'s Facts,
    level: Isolation,
    /// Has two nodes for each transaction, the end of each version, and the moment after each transaction.
    graph: Acyclic,
    /// The current choices, by number. A later choice has a higher number.
    choices: BTreeMap<u32, Choice>,
    chosen: u32,
    watch: &'s mut BudgetWatch<'b>,
}

/// The proof that no order of the writes fits the level, or `None` if one does. Fails where the budget ends.
pub(super) fn conflict(
    all: &Transactions,
    facts: &Facts,
    level: Isolation,
    watch: &mut BudgetWatch<'_>,
) -> Result<Option<Conflict>, Cause> {
    let graph = Acyclic::new(&ranks(all, facts));
    let mut search = Search { all, facts, level, graph, choices: BTreeMap::new(), chosen: 0, watch };
    match search.run() {
        Ok(()) => Ok(None),
        Err(End::Conflict(conflict)) => Ok(Some(conflict)),
        Err(End::Spent(cause)) => Err(cause),
    }
}

/// The first order of the nodes: each transaction takes effect when it ends.
fn ranks(all: &Transactions, facts: &Facts) -> Vec<usize> {
    let ended = |number: u32| match &all.list[number as usize] {
        known if known.fate == Fate::Committed => known.completed,
        unknown => unknown.invoked,
    };
    // At one instant come the snapshot, the commit, the ends of versions, and the moment after the transaction.
    let rank = |instant: usize, phase: usize| instant.saturating_mul(4) | phase;
    let numbers = 0..all.list.len() as u32;
    let mut ranks: Vec<_> =
        numbers.clone().flat_map(|number| [rank(ended(number), 0), rank(ended(number), 1)]).collect();
    for version in &facts.versions {
        let users = version.readers.iter().copied().chain(version.write.map(|(writer, _)| writer));
        ranks.push(rank(users.map(ended).max().unwrap_or(0), 2));
    }
    ranks.extend(numbers.map(|number| rank(ended(number), 3)));
    ranks
}

fn link(from: u32, kind: DependencyKind, version: usize) -> Option<Link> {
    Some(Link { from, kind, version: version as u32 })
}

impl Search<'_, '_> {
    fn snapshot(&self, transaction: u32) -> u32 {
        2 * transaction
    }

    fn commit(&self, transaction: u32) -> u32 {
        2 * transaction + u32::from(self.level.base() == Consistency::SnapshotIsolation)
    }

    /// The node after all readers of a version.
    fn end(&self, version: usize) -> u32 {
        (2 * self.all.list.len() + version) as u32
    }

    fn moment_after(&self, transaction: u32) -> u32 {
        self.end(self.facts.versions.len()) + transaction
    }

    fn writer(&self, version: usize) -> Option<u32> {
        self.facts.versions[version].write.map(|(writer, _)| writer)
    }

    fn run(&mut self) -> Result<(), End> {
        let has_snapshots = self.level.base() >= Consistency::SnapshotIsolation;
        for number in 0..self.all.list.len() as u32 {
            self.fact(self.snapshot(number), self.commit(number), None)?;
        }
        self.add_reads()?;
        if has_snapshots {
            self.add_overwrites()?;
        }
        self.add_time()?;
        if has_snapshots {
            let mut ordered = FxHashSet::default();
            while self.deduce(&mut ordered)? > 0 {}
            while self.order_writes()? > 0 {}
        }
        Ok(())
    }

    fn spend(&mut self) -> Result<(), Cause> {
        let (edges, bytes) = self.graph.size();
        self.watch.hold(edges, bytes + self.choices.len() * CHOICE_BYTES)?;
        self.watch.visit(self.graph.take_work())
    }

    /// Adds an edge that holds in every order of the writes.
    fn fact(&mut self, from: u32, to: u32, link: Option<Link>) -> Result<(), End> {
        if from == to {
            return Ok(());
        }
        let added = self.graph.add(Edge { from, to, link, choice: None });
        added.map_err(|cycle| End::Conflict(self.explain(&cycle, None)))?;
        Ok(self.spend()?)
    }

    /// A reader comes after the writer. Where dirty reads are allowed, that holds only if it goes on to write the register.
    fn add_reads(&mut self) -> Result<(), End> {
        let is_dirty = self.level.base() == Consistency::ReadUncommitted;
        for (at, version) in self.facts.versions.iter().enumerate() {
            let Some(writer) = self.writer(at) else { continue };
            let (kind, readers) = if is_dirty { (Ww, &[][..]) } else { (Wr, &version.readers[..]) };
            for &reader in version.updaters.iter().chain(readers) {
                self.fact(self.commit(writer), self.snapshot(reader), link(writer, kind, at))?;
            }
        }
        Ok(())
    }

    /// A reader comes before the writes that are known to replace its version.
    fn add_overwrites(&mut self) -> Result<(), End> {
        for (at, version) in self.facts.versions.iter().enumerate() {
            for &reader in &version.readers {
                self.fact(self.snapshot(reader), self.end(at), link(reader, Rw, at))?;
            }
            for &updater in &version.updaters {
                self.fact(self.end(at), self.commit(updater), None)?;
            }
        }
        for (first, written) in self.facts.written.iter().enumerate() {
            for edge in written.iter().flat_map(|&later| self.edges((first, later), None)).collect::<Vec<_>>()
            {
                self.fact(edge.from, edge.to, edge.link)?;
            }
        }
        Ok(())
    }

    /// Nothing comes after a transaction of unknown outcome, which may take effect at any later time.
    fn add_time(&mut self) -> Result<(), End> {
        if self.level.uses() == Time::Unused {
            return Ok(());
        }
        let counted =
            (0..).zip(&self.all.list).filter(|(number, _)| self.facts.took_effect[*number as usize]);
        let mut last = FxHashMap::default();
        for (number, transaction) in counted.clone() {
            if let Some(&before) = last.get(&transaction.process) {
                self.fact(self.commit(before), self.snapshot(number), link(before, Process, 0))?;
            }
            if transaction.fate == Fate::Committed {
                last.insert(transaction.process, number);
            }
        }
        if self.level.uses() == Time::Process {
            return Ok(());
        }
        let committed = counted.clone().filter(|(_, transaction)| transaction.fate == Fate::Committed);
        let mut ends: Vec<(usize, u32)> =
            committed.map(|(number, transaction)| (transaction.completed, number)).collect();
        ends.sort_unstable();
        for (at, &(_, number)) in ends.iter().enumerate() {
            self.fact(self.commit(number), self.moment_after(number), link(number, Realtime, 0))?;
            if let Some(&(_, next)) = ends.get(at + 1) {
                self.fact(self.moment_after(number), self.moment_after(next), None)?;
            }
        }
        for (number, transaction) in counted {
            let before = &ends[..ends.partition_point(|(end, _)| *end < transaction.invoked)];
            if let Some(&(_, latest)) = before.last() {
                self.fact(self.moment_after(latest), self.snapshot(number), None)?;
            }
        }
        Ok(())
    }

    /// The edges that hold if these two versions come in this order.
    fn edges(&self, (first, second): Pair, choice: Option<u32>) -> Vec<Edge> {
        let Some(later) = self.writer(second) else { return Vec::new() };
        let edge = |from, to, link| Edge { from, to, link, choice };
        let mut edges = vec![edge(self.end(first), self.commit(later), None)];
        if let Some(writer) = self.writer(first) {
            edges.insert(0, edge(self.commit(writer), self.snapshot(later), link(writer, Ww, first)));
        }
        for &updater in self.facts.versions[first].updaters.iter().filter(|updater| **updater != later) {
            edges.push(edge(self.snapshot(updater), self.commit(later), link(updater, Rw, first)));
        }
        edges
    }

    fn place(&self, version: usize) -> Option<u32> {
        self.writer(version).map(|writer| self.graph.place(self.commit(writer)))
    }

    /// Sorts `versions` by the current topological order of their writers.
    fn in_order(&mut self, versions: &[usize]) -> Result<Vec<usize>, Cause> {
        self.watch.visit(1 + versions.len())?;
        let mut order = versions.to_vec();
        sort::by_number(&mut order, |&version| self.place(version).map_or(0, |place| place + 1));
        Ok(order)
    }

    /// Orders the near writes that have only one possible order. That keeps the free choices out of most dead ends. Returns the
    /// number of pairs that it adds to `ordered`.
    fn deduce(&mut self, ordered: &mut FxHashSet<Pair>) -> Result<usize, End> {
        let known = ordered.len();
        for written in &self.facts.written {
            let order = self.in_order(written)?;
            for (at, &first) in order.iter().enumerate() {
                for &second in order[at + 1..].iter().take(NEAR) {
                    if ordered.contains(&(first, second)) {
                        continue;
                    }
                    let pairs = [(second, first), (first, second)];
                    if let Some((pair, why)) =
                        pairs.into_iter().find_map(|pair| Some((pair, self.refutation(pair)?)))
                    {
                        self.reverse(pair, why)?;
                        ordered.insert((pair.1, pair.0));
                    }
                    self.spend()?;
                }
            }
        }
        Ok(ordered.len() - known)
    }

    /// Why two writes cannot come in this order, if a single edge shows that.
    fn refutation(&mut self, pair: Pair) -> Option<Conflict> {
        let cycle = self.edges(pair, None).into_iter().find_map(|edge| self.graph.after(edge).err())?;
        Some(self.explain(&cycle, Some(pair)))
    }

    /// Chooses an order for the neighbouring writes that the order of the graph does not explain. Returns their number.
    fn order_writes(&mut self) -> Result<usize, End> {
        let mut settled = 0;
        for written in &self.facts.written {
            let order = self.in_order(written)?;
            for pair in order.windows(2).map(|pair| (pair[0], pair[1])) {
                let leads_back = |edge: &Edge| self.graph.place(edge.from) > self.graph.place(edge.to);
                // An earlier choice may have exchanged the two. Then the next round looks at them.
                if self.place(pair.0) < self.place(pair.1) && self.edges(pair, None).iter().any(leads_back) {
                    self.settle(pair)?;
                    settled += 1;
                }
            }
        }
        Ok(settled)
    }

    /// Chooses this order of two writes, or else the other one.
    fn settle(&mut self, pair: Pair) -> Result<(), End> {
        match self.choose(pair, None) {
            Ok(()) => Ok(self.spend()?),
            Err(refuted) => self.reverse(pair, refuted),
        }
    }

    /// Chooses the reverse of a refuted order, or else takes back earlier choices.
    fn reverse(&mut self, mut pair: Pair, mut refuted: Conflict) -> Result<(), End> {
        loop {
            self.spend()?;
            let Err(mut conflict) = self.choose((pair.1, pair.0), Some(refuted.clone())) else {
                return Ok(());
            };
            conflict.rest_on(&refuted);
            conflict.cycles.append(&mut refuted.cycles);
            let Some(latest) = conflict.choices.pop_last() else { return Err(End::Conflict(conflict)) };
            pair = self.choices[&latest].pair;
            self.take_back(latest)?;
            conflict.cycles.clear();
            refuted = conflict;
        }
    }

    /// Adds the edges of a choice, or none of them.
    fn choose(&mut self, pair: Pair, forced_by: Option<Conflict>) -> Result<(), Conflict> {
        self.chosen += 1;
        let edges = self.edges(pair, Some(self.chosen));
        if let Some(cycle) = edges.iter().find_map(|edge| self.graph.add(*edge).err()) {
            edges.iter().for_each(|edge| self.graph.remove(edge));
            return Err(self.explain(&cycle, Some(pair)));
        }
        self.choices.insert(self.chosen, Choice { pair, forced_by });
        Ok(())
    }

    /// Removes a free choice, and the choices that it forced.
    fn take_back(&mut self, free: u32) -> Result<(), Cause> {
        let later = self.choices.range(free..);
        self.watch.visit(later.clone().count())?;
        let follows =
            |choice: &Choice| choice.forced_by.as_ref().is_some_and(|why| why.choices.contains(&free));
        let gone = later.filter(|(number, choice)| **number == free || follows(choice));
        for (number, pair) in gone.map(|(number, choice)| (*number, choice.pair)).collect::<Vec<_>>() {
            self.choices.remove(&number);
            self.edges(pair, Some(number)).iter().for_each(|edge| self.graph.remove(edge));
        }
        Ok(())
    }

    /// The conflict that a cycle is.
    fn explain(&self, cycle: &[Edge], assumed: Option<Pair>) -> Conflict {
        let links: Vec<Link> = cycle.iter().filter_map(|edge| edge.link).collect();
        let writers = |(first, second): Pair| self.writer(first).into_iter().chain(self.writer(second));
        let mut transactions = BTreeSet::new();
        transactions.extend(links.iter().map(|link| link.from).chain(assumed.into_iter().flat_map(writers)));
        let mut conflict = Conflict {
            choices: BTreeSet::new(),
            transactions,
            time: links.iter().map(|link| link.time()).max().unwrap_or(Time::Unused),
            cycles: vec![Cycle { links, assumed }],
        };
        for (&number, choice) in cycle.iter().filter_map(|edge| self.choices.get_key_value(&edge.choice?)) {
            conflict.transactions.extend(writers(choice.pair));
            match &choice.forced_by {
                Some(why) => conflict.rest_on(why),
                None => conflict.choices.extend([number]),
            }
        }
        conflict
    }
}
