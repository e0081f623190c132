//! Committed updates that the final reads lack for good.
//!
//! Most levels allow a read of an old state, and the weak ones allow nodes that never hear of each other. So a missing update alone
//! proves nothing. Invariant: an update counts as lost only if no final read shows it, and if one of them had to show it. The reasons
//! for that are in [`Commits::had_to_show`]. Any other missing update is counted, so that "holds" can say so.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::properties::Run;
use crate::properties::by_key::{undecided, violated};
use crate::transactions::{
    Consistency, Element, Fate, Isolation, MicroOp, Objects, Transaction, Transactions,
};
use crate::verdict::{Coverage, Summary, Verdict, counted};

/// The time by which the keys of one node may be out of step, as those of several shards are.
const SKEW_NS: u64 = 250_000_000;
/// Takes the place of [`SKEW_NS`] for a node that is known to answer stale reads. Each of its reads may have another age.
const LAG_NS: u64 = 5_000_000_000;
/// A node has left if the others have committed this many times for each node since its last commit.
const COMMITS_WITHOUT: usize = 20;

type Node<'r> = Option<&'r str>;

/// The committed updates in which no loss was found.
#[derive(Default)]
pub(super) struct Kept {
    all: u64,
    /// The number of register writes that later writes replaced.
    replaced: u64,
    /// The number of updates that are missing from final reads which may be stale.
    missing: u64,
    unread: u64,
}

impl Kept {
    /// Adds what could not be judged to the coverage of a verdict that holds.
    pub(super) fn qualify(&self, coverage: Coverage) -> Coverage {
        let limits = [
            (self.replaced, "overwritten, which can hide a loss"),
            (self.missing, "missing from final reads that may be stale"),
            (self.unread, "not read at the end"),
        ];
        let limits = limits.into_iter().filter(|(count, _)| *count > 0);
        coverage.with_remarks(limits.map(|(count, limit)| format!("{} {limit}", counted(count, "updates"))))
    }

    pub(super) fn verdict(&self) -> Verdict {
        if self.unread == self.all {
            return undecided("no committed update was read at the end".to_owned());
        }
        Verdict::Holds(self.qualify(Coverage::new(self.all, "committed updates")))
    }
}

/// Compares the commits with the final reads. The error is the violation.
pub(super) fn judge(
    run: &Run<'_>,
    all: &Transactions,
    objects: Objects,
    level: Isolation,
) -> Result<Kept, Verdict> {
    let commits = Commits::new(run, all, objects, level);
    let mut kept = Kept::default();
    let mut lost = Vec::new();
    for (writer, element) in commits.updates() {
        kept.all += 1;
        let reads = &commits.finals[all.key_of(element) as usize];
        let mut later =
            reads.iter().filter(|read| all.list[writer].completed < all.list[read.by].invoked).peekable();
        if commits.shown[element.0 as usize] {
            continue;
        } else if later.peek().is_none() {
            kept.unread += 1;
        } else if objects == Objects::Registers && !reads.iter().all(|read| commits.is_older(read, writer)) {
            kept.replaced += 1;
        } else if let Some(read) = later.find(|read| commits.had_to_show(read, writer)) {
            lost.push((writer, element, read.by));
        } else {
            kept.missing += 1;
        }
    }
    let Some(&(writer, element, reader)) = lost.first() else { return Ok(kept) };
    let (key, value) = &all.elements[element.0 as usize];
    let verb = if objects == Objects::Lists { "appended" } else { "wrote" };
    let summary = Summary::from(format!(
        "lost commit: a committed transaction {verb} {value} to key {}, and no final read shows it",
        all.keys[*key as usize],
    ))
    .then(format!("The store lost at least {}", counted(lost.len() as u64, "committed updates")));
    Err(violated(summary, &[&run.history.operation(writer), &run.history.operation(reader)]))
}

/// A read of one key by a committed transaction.
#[derive(Clone, Copy)]
struct Read<'r> {
    by: usize,
    key: usize,
    seen: &'r [Element],
}

/// The commits of a run, and what its nodes showed of them.
struct Commits<'r> {
    all: &'r Transactions,
    objects: Objects,
    level: Isolation,
    /// The node of each transaction.
    nodes: Vec<Node<'r>>,
    /// The transaction of each element.
    writers: Vec<Option<usize>>,
    /// The final reads of each key.
    finals: Vec<Vec<Read<'r>>>,
    /// Whether a final read shows the element.
    shown: Vec<bool>,
    /// When the newest transaction began that the final reads of a node show.
    reached: FxHashMap<Node<'r>, u64>,
    /// The nodes that answered a stale read: it missed a commit that is there in the end.
    lagging: FxHashSet<Node<'r>>,
    /// The nodes that stopped committing long before the end, as a deposed primary does.
    left: FxHashSet<Node<'r>>,
}

impl<'r> Commits<'r> {
    fn new(run: &Run<'r>, all: &'r Transactions, objects: Objects, level: Isolation) -> Self {
        let mut writers = vec![None; all.elements.len()];
        for (number, transaction) in all.list.iter().enumerate() {
            updates(transaction).for_each(|element| writers[element.0 as usize] = Some(number));
        }
        let mut commits = Commits {
            all,
            objects,
            level,
            nodes: run.history.operations().map(|call| call.node).collect(),
            writers,
            finals: vec![Vec::new(); all.keys.len()],
            shown: vec![false; all.elements.len()],
            reached: FxHashMap::default(),
            lagging: FxHashSet::default(),
            left: FxHashSet::default(),
        };
        let from = run.final_reads_from.unwrap_or(usize::MAX);
        reads(all).filter(|read| all.list[read.by].call() >= from).for_each(|read| commits.note_final(read));
        commits.lagging = commits.lagging_nodes();
        commits.left = commits.nodes_that_left();
        commits
    }

    fn note_final(&mut self, read: Read<'r>) {
        self.finals[read.key].push(read);
        for element in read.seen {
            self.shown[element.0 as usize] = true;
            let began = self.writer(*element).map_or(0, |writer| writer.times.0);
            let reached = self.reached.entry(self.nodes[read.by]).or_default();
            *reached = began.max(*reached);
        }
    }

    fn writer(&self, element: Element) -> Option<&'r Transaction> {
        self.writers[element.0 as usize].map(|number| &self.all.list[number])
    }

    /// The committed updates with their transactions. Of several writes of a transaction to one register, only the last counts.
    fn updates(&self) -> impl Iterator<Item = (usize, Element)> {
        committed(self.all).flat_map(move |(number, transaction)| {
            let last = move |key| updates(transaction).filter(|other| self.all.key_of(*other) == key).last();
            let stays = move |element: &Element| {
                self.objects == Objects::Lists || last(self.all.key_of(*element)) == Some(*element)
            };
            updates(transaction).filter(stays).map(move |element| (number, element))
        })
    }

    fn lagging_nodes(&self) -> FxHashSet<Node<'r>> {
        let mut acknowledged = vec![usize::MAX; self.all.elements.len()];
        let mut of_key = vec![Vec::new(); self.all.keys.len()];
        for (writer, element) in self.updates().filter(|(_, element)| self.shown[element.0 as usize]) {
            acknowledged[element.0 as usize] = self.all.list[writer].completed;
            of_key[self.all.key_of(element) as usize].push(self.all.list[writer].completed);
        }
        of_key.iter_mut().for_each(|ends| ends.sort_unstable());
        let is_stale = |read: &Read<'_>| {
            let began = self.all.list[read.by].invoked;
            let due = of_key[read.key].partition_point(|end| *end < began);
            read.seen.iter().filter(|element| acknowledged[element.0 as usize] < began).count() < due
        };
        reads(self.all).filter(is_stale).map(|read| self.nodes[read.by]).collect()
    }

    fn nodes_that_left(&self) -> FxHashSet<Node<'r>> {
        let writing = committed(self.all).filter(|(_, transaction)| updates(transaction).next().is_some());
        let nodes: Vec<Node<'r>> = writing.map(|(number, _)| self.nodes[number]).collect();
        let mut left: FxHashSet<Node<'r>> = nodes.iter().copied().collect();
        for node in nodes.iter().rev().take(COMMITS_WITHOUT * left.len()) {
            left.remove(node);
        }
        left
    }

    /// Whether the nodes must agree on one order of the commits. At weaker levels, each node may commit by itself.
    fn is_coordinated(&self) -> bool {
        self.level.base() >= Consistency::SnapshotIsolation
    }

    /// Whether a read of a register shows a state from before this transaction. Nodes that commit by themselves may order the
    /// writes of two nodes as they like.
    fn is_older(&self, read: &Read<'_>, writer: usize) -> bool {
        let Some(value) = read.seen.first() else { return true };
        self.writers[value.0 as usize].is_some_and(|other| {
            let first = &self.all.list[other];
            let second = &self.all.list[writer];
            let is_comparable = self.is_coordinated() || self.nodes[other] == self.nodes[writer];
            first.fate == Fate::Committed && first.completed < second.invoked && is_comparable
        })
    }

    /// Whether a final read that began after a commit cannot lack it by being stale.
    fn had_to_show(&self, read: &Read<'_>, writer: usize) -> bool {
        let commit = &self.all.list[writer];
        let node = self.nodes[read.by];
        let home = self.nodes[writer];
        let lags = self.lagging.contains(&node);
        let settled = commit.times.1.unwrap_or(u64::MAX).saturating_add(if lags { LAG_NS } else { SKEW_NS });
        // The node shows newer commits, so it is past this one.
        let is_newer =
            |element: &Element| self.writer(*element).is_some_and(|other| commit.completed < other.invoked);
        let is_past =
            read.seen.iter().any(is_newer) || self.reached.get(&node).is_some_and(|began| settled < *began);
        // Or it acknowledged this one long before, and its reads are never stale.
        let is_prompt = !lags && settled < self.all.list[read.by].times.0;
        match node == home {
            _ if self.level.reads_are_fresh() => true,
            true => is_past || is_prompt,
            false => is_past && (self.is_coordinated() || self.left.contains(&home)),
        }
    }
}

fn committed(all: &Transactions) -> impl Iterator<Item = (usize, &Transaction)> {
    all.list.iter().enumerate().filter(|(_, transaction)| transaction.fate == Fate::Committed)
}

fn updates(transaction: &Transaction) -> impl Iterator<Item = Element> {
    transaction.steps.iter().filter_map(|step| match step {
        MicroOp::Append(element) => Some(*element),
        MicroOp::Read { .. } => None,
    })
}

fn reads(all: &Transactions) -> impl Iterator<Item = Read<'_>> {
    committed(all).flat_map(|(by, transaction)| {
        transaction.steps.iter().filter_map(move |step| match step {
            MicroOp::Read { key, seen: Some(seen) } => Some(Read { by, key: *key as usize, seen }),
            _ => None,
        })
    })
}
