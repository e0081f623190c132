//! `log-matching`: two entries with the same index and term are the same, and so is everything before them.
//!
//! ```yaml
//! checks: [log-matching]
//! ```
//!
//! Judged from every append of every node, whenever it happened: index and term must determine the entry, and the term of
//! the entry before it; by induction that is the whole prefix. Where the trace does not show what stood before (the log of
//! a node that lost part of its files), the second half is not judged. The reader of a violation sees the two appends.
//! Reference: Ongaro & Ousterhout, figure 3.

use rustc_hash::FxHashMap;

use super::by_index::ByIndex;
use super::input::LOG_EVENTS;
use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::logs::{PackedLog, Row};
use crate::trace::{PackedTrace, Span, TraceEventKind, TracedEntry};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::LOG_MATCHING,
    summary: "If two logs have an entry with the same index and term, they are equal up to that entry.",
    example: "checks: [log-matching]",
    settings: &[],
    needs: PropertyInput::Trace(LOG_EVENTS),
    shows: Harm::BrokenRule,
    applies: Applies::Usually,
    judge,
};

/// The first append that was seen for an index and a term.
#[derive(Clone, Copy)]
struct First {
    row: Row,
    position: usize,
    /// The term of the entry before, and where that was learnt.
    before: Option<(u64, usize)>,
}

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let mut known = Known::default();
    let mut logs = vec![PackedLog::default(); trace.nodes.len()];
    let mut examined = 0;
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        let log = &logs[event.node.0 as usize];
        if let TraceEventKind::Append(span) = event.what {
            examined += trace.entries(span).len() as u64;
            if let Some(verdict) = appended(trace, &mut known, log, position, span) {
                return verdict;
            }
            walk.hold(known.bytes() + logs.iter().map(PackedLog::bytes).sum::<usize>());
        }
        logs[event.node.0 as usize].observe(trace, &event);
    }
    walk.holds(examined, "appended entries")
}

/// The first known entry for each index and term.
#[derive(Default)]
struct Known {
    /// The entry of the term that was seen first at an index.
    usual: ByIndex<First>,
    /// The entries of other terms, by index and term.
    others: FxHashMap<(u64, u64), First>,
}

impl Known {
    /// The first known record of an entry. If there is none, `new` becomes that record.
    fn first(&mut self, trace: &PackedTrace, entry: TracedEntry, new: First) -> First {
        let usual = self.usual.get_or_set(entry.index, new);
        if trace.entry(usual.row).term == entry.term {
            return usual;
        }
        *self.others.entry((entry.index, entry.term)).or_insert(new)
    }

    fn learn(&mut self, trace: &PackedTrace, entry: TracedEntry, first: First) {
        match self.usual.get(entry.index) {
            Some(usual) if trace.entry(usual.row).term == entry.term => self.usual.set(entry.index, first),
            _ => drop(self.others.insert((entry.index, entry.term), first)),
        }
    }

    fn bytes(&self) -> usize {
        self.usual.bytes() + self.others.capacity() * size_of::<((u64, u64), First)>()
    }
}

fn appended(
    trace: &PackedTrace,
    known: &mut Known,
    log: &PackedLog,
    position: usize,
    span: Span,
) -> Option<Verdict> {
    let mut previous: Option<TracedEntry> = None;
    for (entry, row) in trace.rows(span) {
        let before = term_before(trace, log, previous, entry);
        previous = Some(entry);
        let new = First { row, position, before: before.map(|term| (term, position)) };
        let first = known.first(trace, entry, new);
        if trace.entry(first.row).hash != entry.hash {
            return Some(differs(trace, first, position, entry));
        }
        match (first.before, before) {
            (Some((a, at)), Some(b)) if a != b => {
                let what = |term, at| {
                    evidence::instant(
                        trace,
                        at,
                        format!("appends {} after an entry of term {term}", evidence::name(entry)),
                    )
                };
                let summary = format!(
                    "entry {} of term {} follows an entry of term {a} on {} and one of term {b} on {}",
                    entry.index,
                    entry.term,
                    trace.name(trace.event(at).node),
                    trace.name(trace.event(position).node),
                );
                return Some(evidence::violated(summary, vec![what(a, at), what(b, position)]));
            }
            (None, Some(term)) => {
                known.learn(trace, entry, First { before: Some((term, position)), ..first });
            }
            _ => {}
        }
    }
    None
}

/// The term of the entry before this one; 0 before the first.
fn term_before(
    trace: &PackedTrace,
    log: &PackedLog,
    previous: Option<TracedEntry>,
    entry: TracedEntry,
) -> Option<u64> {
    match (entry.index, previous) {
        (0, _) => None,
        (1, _) => Some(0),
        (index, Some(previous)) if previous.index + 1 == index => Some(previous.term),
        (index, _) => log.term_at(trace, index - 1),
    }
}

fn differs(trace: &PackedTrace, first: First, position: usize, entry: TracedEntry) -> Verdict {
    let summary = format!(
        "entry {} of term {} is not the same on {} and on {}",
        entry.index,
        entry.term,
        trace.name(trace.event(first.position).node),
        trace.name(trace.event(position).node)
    );
    let items = vec![
        evidence::entry(trace, first.position, "appends", trace.entry(first.row)),
        evidence::entry(trace, position, "appends", entry),
    ];
    evidence::violated(summary, items)
}
