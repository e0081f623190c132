//! The shortest cycles of dependencies.
//!
//! The graph holds only the next dependency of each kind, because the others follow from these; in it a read of an
//! old list and the append that it missed may be far from each other. Here every transaction sees all that come
//! after it: in the order of a list, of a process, and of time. A search looks at no part of these orders twice, so
//! it takes time linear in the steps of the transactions.
//! Invariant: what is found is a cycle, and none that begins with the same transaction and the same kind of
//! dependency has fewer transactions.

use std::collections::VecDeque;

use rustc_hash::FxHashMap;

use super::graph::{DependencyKind, Kinds};
use super::versions::Versions;
use super::{Fate, MicroOp, Transaction, Transactions};
use crate::history::ProcessId;

/// A dependency of the next transaction of a cycle on this one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Link {
    /// The transaction that comes first.
    pub(super) from: u32,
    pub(super) kind: DependencyKind,
    /// The list that causes the dependency. Process order and real-time order do not use it.
    pub(super) key: u32,
}

/// The required form of a cycle.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shape {
    /// The kind of its first dependency.
    pub(super) must: DependencyKind,
    /// The allowed kinds of the other dependencies.
    pub(super) others: Kinds,
    /// Whether two anti-dependencies (rw) may be adjacent in the cycle.
    pub(super) reads: Reads,
}

/// Where in a cycle the reads before appends may stand.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reads {
    Anywhere,
    /// No two in a row.
    Apart,
}

/// The place of an element that nobody read: after all others.
const UNREAD: u32 = u32::MAX - 1;

/// Transactions by their position in some order.
#[derive(Default)]
struct Line {
    /// Pairs of a position in the order and the index of a member, sorted.
    points: Vec<(u32, u32)>,
    /// The index in `points` from which the search has visited everything. The second entry is for rw
    /// dependencies, and the first is for all other kinds.
    looked: [usize; 2],
}

impl Line {
    /// The points from this position on that this search has not looked at yet. They count as looked at now.
    fn rest(&mut self, from: u32, second: usize) -> &[(u32, u32)] {
        let start = self.points.partition_point(|&(position, _)| position < from);
        let end = self.looked[second].max(start);
        self.looked[second] = self.looked[second].min(start);
        &self.points[start..end]
    }

    fn forget(&mut self) {
        self.looked = [self.points.len(); 2];
    }
}

/// The action of a step on a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Access {
    Append,
    Read,
    /// A read of all that was ever read, with an append that nobody read.
    Update,
}

/// A step of which it is known where it stands in the order of a list.
struct Touch {
    key: u32,
    access: Access,
    /// The place of the element, or the length of what was read.
    at: u32,
}

impl Touch {
    fn new(transactions: &Transactions, versions: &Versions, step: &MicroOp) -> Option<Self> {
        match step {
            MicroOp::Append(element) => {
                let at = match versions.place(*element) {
                    Some(place) => place,
                    None if versions.observed[element.0 as usize] => return None,
                    None => UNREAD,
                };
                Some(Touch { key: transactions.key_of(*element), access: Access::Append, at })
            }
            MicroOp::Read { key, seen: Some(seen) } if versions.agrees(*key, seen) => {
                Some(Touch { key: *key, access: Access::Read, at: seen.len() as u32 })
            }
            MicroOp::Read { .. } => None,
        }
    }

    /// The position at which the successors of this step begin: later appends, and reads that show an append.
    fn next(&self) -> u32 {
        match self.access {
            Access::Append => self.at + 1,
            Access::Read | Access::Update => self.at,
        }
    }
}

/// Adds the updates among the touches of a transaction, which begin with `first`.
fn add_updates(versions: &Versions, touches: &mut Vec<Touch>, first: usize) {
    for at in first..touches.len() {
        let Touch { key, access, at: length } = touches[at];
        let whole = versions.longest[key as usize].0.len() as u32;
        let unread = |other: &Touch| other.key == key && other.access == Access::Append && other.at == UNREAD;
        if access == Access::Read && length == whole && touches[first..].iter().any(unread) {
            touches.push(Touch { key, access: Access::Update, at: UNREAD });
        }
    }
}

/// The transactions that appended to a list or read it.
#[derive(Default)]
struct List {
    appended: Line,
    read: Line,
}

impl List {
    fn line(&mut self, access: Access) -> &mut Line {
        match access {
            Access::Append | Access::Update => &mut self.appended,
            Access::Read => &mut self.read,
        }
    }

    fn points(&self, access: Access) -> &[(u32, u32)] {
        match access {
            Access::Append | Access::Update => &self.appended.points,
            Access::Read => &self.read.points,
        }
    }
}

/// How a search came to a place.
#[derive(Clone, Copy)]
struct Arrival {
    search: u32,
    /// How many dependencies lead there.
    depth: u32,
    before: u32,
    link: Link,
}

/// The transactions of a component in all their orders.
///
/// Each has two places, as in the [components](super::components): the second one is reached by a read before an
/// append where such reads must be apart.
pub(super) struct Orders<'t> {
    transactions: &'t Transactions,
    /// The transactions, ascending.
    members: Vec<u32>,
    /// Where the touches of each member begin, with one more at the end.
    starts: Vec<usize>,
    touches: Vec<Touch>,
    lists: FxHashMap<u32, List>,
    processes: FxHashMap<ProcessId, Line>,
    time: Line,
    arrivals: Vec<Arrival>,
    search: u32,
    visited: usize,
}

impl<'t> Orders<'t> {
    /// The orders of these transactions. `members` is ascending.
    pub(super) fn new(transactions: &'t Transactions, versions: &Versions, members: Vec<u32>) -> Self {
        let link = Link { from: 0, kind: DependencyKind::Ww, key: 0 };
        let arrivals = vec![Arrival { search: 0, depth: 0, before: 0, link }; 2 * members.len()];
        let mut starts = vec![0];
        let mut touches = Vec::new();
        let mut lists: FxHashMap<u32, List> = FxHashMap::default();
        let mut processes: FxHashMap<ProcessId, Line> = FxHashMap::default();
        let mut time = Line::default();
        for (member, &number) in (0..).zip(&members) {
            let transaction = &transactions.list[number as usize];
            let invoked = (transaction.invoked as u32, member);
            time.points.push(invoked);
            processes.entry(transaction.process).or_default().points.push(invoked);
            let first = touches.len();
            for touch in transaction.steps.iter().filter_map(|step| Touch::new(transactions, versions, step))
            {
                let list = lists.entry(touch.key).or_default();
                list.line(touch.access).points.push((touch.at, member));
                touches.push(touch);
            }
            add_updates(versions, &mut touches, first);
            starts.push(touches.len());
        }
        for list in lists.values_mut() {
            list.appended.points.sort_unstable();
            list.read.points.sort_unstable();
        }
        Self {
            transactions,
            members,
            starts,
            touches,
            lists,
            processes,
            time,
            arrivals,
            search: 0,
            visited: 0,
        }
    }

    fn touches(&self, member: usize) -> &[Touch] {
        &self.touches[self.starts[member]..self.starts[member + 1]]
    }

    /// Transactions that begin a cycle of two, which the order of time closes: what depends on them was over before
    /// they began.
    pub(super) fn overtaken(&self, must: DependencyKind) -> impl Iterator<Item = u32> {
        let (first, second) = match must {
            DependencyKind::Rw => (Access::Read, Access::Append),
            DependencyKind::Wr => (Access::Append, Access::Read),
            _ => (Access::Append, Access::Append),
        };
        let completed = |member: u32| {
            let transaction = &self.transactions.list[self.members[member as usize] as usize];
            if transaction.fate == Fate::Committed { transaction.completed } else { usize::MAX }
        };
        // For each list: of those who did the second from a position on, the first that completed.
        let earliest = |list: &List| {
            let mut earliest = usize::MAX;
            let mut points: Vec<(u32, usize)> = Vec::new();
            for &(at, member) in list.points(second).iter().rev() {
                earliest = earliest.min(completed(member));
                points.push((at, earliest));
            }
            points.reverse();
            points
        };
        let earliest: FxHashMap<u32, Vec<(u32, usize)>> =
            self.lists.iter().map(|(&key, list)| (key, earliest(list))).collect();
        (0..self.members.len())
            .filter(move |&member| {
                let invoked = self.transactions.list[self.members[member] as usize].invoked;
                self.touches(member).iter().filter(|touch| touch.access == first).any(|touch| {
                    let points = &earliest[&touch.key];
                    let next = points.partition_point(|&(at, _)| at < touch.next());
                    points.get(next).is_some_and(|&(_, completed)| completed < invoked)
                })
            })
            .map(|member| self.members[member])
    }

    /// How many places the searches have looked at so far.
    pub(super) fn visited(&self) -> usize {
        self.visited
    }

    /// A shortest cycle that begins with `first`, if there is one of fewer than `limit` transactions.
    pub(super) fn cycle(&mut self, first: u32, shape: &Shape, limit: usize) -> Option<Vec<Link>> {
        let start = 2 * self.members.binary_search(&first).ok()?;
        self.forget();
        let cycle_start = self.cycle_start(start / 2);
        let link = Link { from: first, kind: shape.must, key: 0 };
        let arrival = Arrival { search: self.search, depth: 0, before: start as u32, link };
        (self.arrivals[start], self.arrivals[start + 1]) = (arrival, arrival);
        let mut queue = VecDeque::from([start]);
        let mut next = Vec::new();
        while let Some(place) = queue.pop_front() {
            let depth = self.arrivals[place].depth + 1;
            if depth as usize + 1 >= limit {
                return None;
            }
            let kinds = match place == start {
                true => Kinds::new(&[shape.must]),
                false => shape.after(place % 2),
            };
            self.follow(place, kinds, &mut next);
            for (member, link) in next.drain(..) {
                let second = usize::from(shape.reads == Reads::Apart && link.kind == DependencyKind::Rw);
                let to = 2 * member as usize + second;
                // A place that may continue with any dependency can reach everything that the other place can.
                let known = |place: usize| self.arrivals[place].search == self.search;
                if known(to) || (second == 1 && known(to - 1)) {
                    continue;
                }
                self.arrivals[to] = Arrival { search: self.search, depth, before: place as u32, link };
                if let Some(last) = self.closing_link(to, shape, &cycle_start) {
                    return Some(self.cycle_to(to, last));
                }
                queue.push_back(to);
            }
        }
        None
    }

    fn cycle_start(&self, member: usize) -> CycleStart<'t> {
        let mut lists: FxHashMap<u32, (Option<u32>, Option<u32>)> = FxHashMap::default();
        for touch in self.touches(member) {
            let (appended, read) = lists.entry(touch.key).or_default();
            let latest = match touch.access {
                Access::Append => appended,
                Access::Read => read,
                Access::Update => continue,
            };
            *latest = (*latest).max(Some(touch.at));
        }
        CycleStart { transaction: &self.transactions.list[self.members[member] as usize], lists }
    }

    fn forget(&mut self) {
        self.search += 1;
        self.time.forget();
        self.processes.values_mut().for_each(Line::forget);
        for list in self.lists.values_mut() {
            list.appended.forget();
            list.read.forget();
        }
    }

    /// Collects the direct successors of a place that were not visited yet.
    fn follow(&mut self, place: usize, kinds: Kinds, next: &mut Vec<(u32, Link)>) {
        let from = self.members[place / 2];
        let transaction = &self.transactions.list[from as usize];
        let mut add = |kind: DependencyKind, key: u32, rest: &[(u32, u32)]| {
            self.visited += 1 + rest.len();
            next.extend(rest.iter().map(|&(_, member)| (member, Link { from, kind, key })));
        };
        for touch in &self.touches[self.starts[place / 2]..self.starts[place / 2 + 1]] {
            let Some(list) = self.lists.get_mut(&touch.key) else { continue };
            let after: &[(DependencyKind, Access)] = match touch.access {
                Access::Append => &[(DependencyKind::Ww, Access::Append), (DependencyKind::Wr, Access::Read)],
                Access::Read => &[(DependencyKind::Rw, Access::Append)],
                Access::Update => &[(DependencyKind::Update, Access::Append)],
            };
            for &(kind, access) in after.iter().filter(|(kind, _)| kinds.contain(*kind)) {
                let second = usize::from(kind == DependencyKind::Rw);
                add(kind, touch.key, list.line(access).rest(touch.next(), second));
            }
        }
        if transaction.fate != Fate::Committed {
            // It may take effect at any time after its invocation.
            return;
        }
        let after = transaction.completed as u32 + 1;
        if kinds.contain(DependencyKind::Process)
            && let Some(line) = self.processes.get_mut(&transaction.process)
        {
            add(DependencyKind::Process, 0, line.rest(after, 0));
        }
        if kinds.contain(DependencyKind::Realtime) {
            add(DependencyKind::Realtime, 0, self.time.rest(after, 0));
        }
    }

    /// The plainest dependency of the first transaction on this one.
    fn closing_link(&self, place: usize, shape: &Shape, cycle_start: &CycleStart<'_>) -> Option<Link> {
        let from = self.members[place / 2];
        let transaction = &self.transactions.list[from as usize];
        let mut kinds = shape.after(place % 2);
        if shape.reads == Reads::Apart && shape.must == DependencyKind::Rw {
            kinds = kinds.without(DependencyKind::Rw);
        }
        let of_lists = self.touches(place / 2).iter().filter_map(|touch| {
            let (appended, read) = *cycle_start.lists.get(&touch.key)?;
            let after = Some(touch.next());
            let kind = match touch.access {
                Access::Append if appended >= after && kinds.contain(DependencyKind::Ww) => {
                    DependencyKind::Ww
                }
                Access::Append if read >= after && kinds.contain(DependencyKind::Wr) => DependencyKind::Wr,
                Access::Read if appended >= after && kinds.contain(DependencyKind::Rw) => DependencyKind::Rw,
                Access::Update if appended >= after && kinds.contain(DependencyKind::Update) => {
                    DependencyKind::Update
                }
                _ => return None,
            };
            Some(Link { from, kind, key: touch.key })
        });
        let before =
            transaction.fate == Fate::Committed && transaction.completed < cycle_start.transaction.invoked;
        let same = transaction.process == cycle_start.transaction.process;
        let in_time = [(DependencyKind::Process, same), (DependencyKind::Realtime, true)]
            .into_iter()
            .filter(|&(kind, holds)| before && holds && kinds.contain(kind))
            .map(|(kind, _)| Link { from, kind, key: 0 });
        of_lists.chain(in_time).min_by_key(|link| link.kind)
    }

    /// The cycle that ends with `last`, a dependency on `place`.
    fn cycle_to(&self, mut place: usize, last: Link) -> Vec<Link> {
        let mut cycle = vec![last];
        while self.arrivals[place].depth > 0 {
            cycle.push(self.arrivals[place].link);
            place = self.arrivals[place].before as usize;
        }
        cycle.reverse();
        cycle
    }
}

impl Shape {
    /// The kinds of dependency that may follow a place.
    fn after(&self, second: usize) -> Kinds {
        match second {
            0 => self.others,
            _ => self.others.without(DependencyKind::Rw),
        }
    }
}

/// The first transaction of a cycle, and how late it touched each list: the place of its last element there, and
/// the length of the longest list that it read.
struct CycleStart<'t> {
    transaction: &'t Transaction,
    lists: FxHashMap<u32, (Option<u32>, Option<u32>)>,
}
