//! The log of a node, rebuilt from its trace event by event.
//!
//! Invariant: an entry is claimed only where the trace proves it. What was appended in memory may be gone after a
//! crash, what was truncated may be back, and a fault may have cut or replaced the files of a stopped node: the `boot`
//! line says where the log ends, and entries survive it only if they agree with that. Places of which nothing is known
//! are [`LogSlot::Unknown`], and no property may conclude anything from them.

use std::num::NonZeroU32;

use super::{Boot, PackedTrace, SnapshotState, Span, Trace, TraceEvent, TraceEventKind, TracedEntry};

/// The known content of one index of a node's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogSlot {
    /// This entry is there, appended by the event at this position.
    Holds(TracedEntry, usize),
    /// The last entry that a snapshot covers. The log begins after it. Only its term is known.
    Covered(u64),
    /// Something may be there; the trace does not show what.
    Unknown,
    /// The log ends before this index.
    Beyond,
}

/// One place of the log: the entry, and the event that appended it.
#[derive(Clone, Copy, Debug)]
struct Slot {
    entry: TracedEntry,
    appended: usize,
}

/// The log of one node.
#[derive(Clone, Debug, Default)]
pub struct NodeLog {
    slots: Slots<Slot>,
}

impl NodeLog {
    /// Takes the event at this position of the trace into account. It must be one of this node.
    pub fn observe(&mut self, trace: &Trace, position: usize, event: &TraceEvent) {
        let slot = |entry| (entry, Slot { entry, appended: position });
        let appended = |span| trace.entries(span).iter().copied().map(slot);
        self.slots.observe(event.what, appended, |slot| slot.entry.term);
    }

    pub fn at(&self, index: u64) -> LogSlot {
        match self.slots.at(index) {
            PackedSlot::Holds(slot) => LogSlot::Holds(slot.entry, slot.appended),
            PackedSlot::Covered(term) => LogSlot::Covered(term),
            PackedSlot::Unknown => LogSlot::Unknown,
            PackedSlot::Beyond => LogSlot::Beyond,
        }
    }

    /// The term of the entry at this index, if it is known.
    pub fn term_at(&self, index: u64) -> Option<u64> {
        self.slots.term_at(index, |slot| slot.entry.term)
    }

    /// The index of the last place.
    pub fn last_index(&self) -> u64 {
        self.slots.last_index()
    }
}

/// An entry of a packed trace, by its place among all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Row(NonZeroU32);

impl PackedTrace {
    /// The entries of an append or apply, with their places.
    pub(crate) fn rows(&self, span: Span) -> impl Iterator<Item = (TracedEntry, Row)> {
        let number = |at: u32| NonZeroU32::MIN.saturating_add(at);
        self.entries(span).iter().zip(span.start..).map(move |(entry, at)| (*entry, Row(number(at))))
    }

    /// The entry at this place.
    pub(crate) fn entry(&self, row: Row) -> TracedEntry {
        self.entries(Span { start: row.0.get() - 1, end: row.0.get() })[0]
    }
}

/// The log of one node of a packed trace. It takes four bytes an entry.
#[derive(Clone, Debug, Default)]
pub(crate) struct PackedLog {
    slots: Slots<Row>,
}

impl PackedLog {
    /// Takes an event of this node into account.
    pub(crate) fn observe(&mut self, trace: &PackedTrace, event: &TraceEvent) {
        self.slots.observe(event.what, |span| trace.rows(span), |row| trace.entry(row).term);
    }

    pub(crate) fn at(&self, index: u64) -> PackedSlot<Row> {
        self.slots.at(index)
    }

    /// The term of the entry at this index, if it is known.
    pub(crate) fn term_at(&self, trace: &PackedTrace, index: u64) -> Option<u64> {
        self.slots.term_at(index, |row| trace.entry(row).term)
    }

    /// The index of the last place.
    pub(crate) fn last_index(&self) -> u64 {
        self.slots.last_index()
    }

    /// The highest index up to which nothing has changed since this was asked last.
    pub(crate) fn unchanged(&mut self) -> u64 {
        std::mem::replace(&mut self.slots.unchanged, u64::MAX)
    }

    pub(crate) fn bytes(&self) -> usize {
        self.slots.slots.len() * size_of::<Option<Row>>()
    }
}

/// The known state of one index. It is like [`LogSlot`], but for entries of any form.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PackedSlot<S> {
    Holds(S),
    Covered(u64),
    Unknown,
    Beyond,
}

/// Beyond this many places a log is not followed, so that a damaged number cannot exhaust the memory.
const PLACES: u64 = 50_000_000;

/// A log whose entries are held in any form.
#[derive(Clone, Debug)]
struct Slots<S> {
    /// The place of index `i` is `slots[i - 1]`.
    slots: Vec<Option<S>>,
    /// The lowest index that was removed and is not yet durably so: what was there may come back with the next crash.
    unsettled: Option<u64>,
    /// Index and term of the last entry of the snapshot that was installed, while the log has it.
    covered: Option<(u64, u64)>,
    /// The highest index up to which the log has not changed since [`PackedLog::unchanged`] was called.
    unchanged: u64,
}

impl<S> Default for Slots<S> {
    fn default() -> Self {
        Self { slots: Vec::new(), unsettled: None, covered: None, unchanged: 0 }
    }
}

impl<S: Copy> Slots<S> {
    fn observe<I: Iterator<Item = (TracedEntry, S)>>(
        &mut self,
        what: TraceEventKind,
        appended: impl FnOnce(Span) -> I,
        term: impl Fn(S) -> u64,
    ) {
        match what {
            TraceEventKind::Boot(boot) => self.boot(boot, term),
            TraceEventKind::Append(span) => appended(span).for_each(|(entry, slot)| self.append(entry, slot)),
            TraceEventKind::Truncate(from) => self.cut(from),
            TraceEventKind::Fsync(index, _) => self.settle(index),
            TraceEventKind::Snapshot(SnapshotState::Installed, index, term) => self.install(index, term),
            _ => {}
        }
    }

    fn at(&self, index: u64) -> PackedSlot<S> {
        match index.checked_sub(1).map(|at| self.slots.get(at as usize)) {
            Some(Some(Some(slot))) => PackedSlot::Holds(*slot),
            Some(None) => PackedSlot::Beyond,
            _ => match self.covered {
                Some((covered, term)) if covered == index => PackedSlot::Covered(term),
                _ => PackedSlot::Unknown,
            },
        }
    }

    fn term_at(&self, index: u64, term: impl Fn(S) -> u64) -> Option<u64> {
        match self.at(index) {
            PackedSlot::Holds(slot) => Some(term(slot)),
            PackedSlot::Covered(term) => Some(term),
            PackedSlot::Unknown | PackedSlot::Beyond => None,
        }
    }

    fn last_index(&self) -> u64 {
        self.slots.len() as u64
    }

    /// Records that the entries from the index `from` on may have changed.
    fn change(&mut self, from: u64) {
        self.unchanged = self.unchanged.min(from.saturating_sub(1));
    }

    fn append(&mut self, entry: TracedEntry, slot: S) {
        let Some(at) = entry.index.checked_sub(1).filter(|&at| at < PLACES).map(|at| at as usize) else {
            return;
        };
        if at < self.slots.len() {
            self.cut(entry.index);
        }
        self.change(self.slots.len() as u64 + 1);
        // A line that was lost, or a node that leaves gaps: nothing is known of what lies between.
        self.slots.resize(at, None);
        self.slots.push(Some(slot));
    }

    fn cut(&mut self, from: u64) {
        let keep = from.saturating_sub(1) as usize;
        if keep < self.slots.len() {
            self.change(from);
            self.slots.truncate(keep);
            self.covered = self.covered.filter(|&(covered, _)| covered < from);
            // Until a later fsync, a crash may bring the removed entries back.
            self.unsettled = Some(self.unsettled.map_or(from, |old| old.min(from)));
        }
    }

    fn settle(&mut self, index: u64) {
        if self.unsettled.is_some_and(|from| from <= index) {
            self.unsettled = None;
        }
    }

    fn boot(&mut self, boot: Boot, term: impl Fn(S) -> u64) {
        // The entries that a snapshot covers exist, even if the log after the snapshot is lost.
        let last = boot.last_index.max(boot.snapshot_index).min(PLACES);
        let agrees =
            last == 0 || (last == boot.last_index && self.term_at(last, term) == Some(boot.last_term));
        // A removal that was not durable may have been undone, from that index on.
        let certain = match (agrees, self.unsettled) {
            (true, None) => last,
            (true, Some(from)) => last.min(from.saturating_sub(1)),
            (false, _) => 0,
        };
        self.change(certain + 1);
        self.slots.resize(last as usize, None);
        self.slots[certain as usize..].iter_mut().for_each(|slot| *slot = None);
        self.covered = self.covered.filter(|&(covered, _)| covered <= certain);
        self.unsettled = None;
    }

    /// The log begins after the snapshot from now on, and what stood before says nothing about the state. Entries after
    /// it stay: the node says with a truncation if they do not.
    fn install(&mut self, index: u64, term: u64) {
        let at = index.min(PLACES) as usize;
        // Forgotten entries cannot contradict anything. Only the term of the last entry still can.
        self.change(index.min(self.last_index() + 1));
        if self.slots.len() < at {
            self.slots.resize(at, None);
        }
        self.slots[..at].iter_mut().for_each(|slot| *slot = None);
        // A snapshot that does not know its term says 0.
        self.covered = (term > 0).then_some((index, term));
    }
}
