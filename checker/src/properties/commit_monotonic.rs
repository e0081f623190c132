//! `commit-monotonic`: a node's commit index never falls while the node runs, and it never applies another entry at an
//! index than it once did.
//!
//! ```yaml
//! checks: [commit-monotonic]
//! ```
//!
//! The commit index is volatile, so it starts again at every start of the node; what was applied stays applied. An
//! installed snapshot that ends below the commit index takes it back. The reader of a violation sees the two events of
//! the node.

use rustc_hash::FxHashMap;
use vocabulary::event::{EventKind, EventKinds};

use super::by_index::ByIndex;
use super::input::LOG_EVENTS;
use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::logs::Row;
use crate::trace::{Commit, PackedTrace, SnapshotState, TraceEventKind, TracedEntry, TracedNode};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::COMMIT_MONOTONIC,
    summary: "A node's commit index never falls while it runs, and its applied entries never change.",
    example: "checks: [commit-monotonic]",
    settings: &[],
    needs: PropertyInput::Trace(LOG_EVENTS.and(EventKinds::of(&[EventKind::Commit, EventKind::Apply]))),
    shows: Harm::DivergedState,
    applies: Applies::Usually,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    // The highest commit since the node's start.
    let mut highest: FxHashMap<TracedNode, (u64, usize)> = FxHashMap::default();
    // The first entry that each node applied at each index.
    let mut applied: Vec<ByIndex<Row>> = vec![ByIndex::default(); trace.nodes.len()];
    let mut examined = 0;
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        let who = trace.name(event.node);
        match event.what {
            TraceEventKind::Boot(_) => {
                highest.remove(&event.node);
            }
            // A snapshot from the leader raises the commit index to its end.
            TraceEventKind::Commit(Commit { index, .. })
            | TraceEventKind::Snapshot(SnapshotState::Installed, index, _) => {
                examined += 1;
                let top = highest.entry(event.node).or_insert((index, position));
                if index < top.0 {
                    let summary = format!("the commit index of {who} fell from {} to {index}", top.0);
                    let items = vec![evidence::event(trace, top.1), evidence::event(trace, position)];
                    return evidence::violated(summary, items);
                }
                *top = (index, position);
            }
            TraceEventKind::Apply(span) => {
                for (entry, row) in trace.rows(span) {
                    let first = applied[event.node.0 as usize].get_or_set(entry.index, row);
                    let first = if first == row { entry } else { trace.entry(first) };
                    if first != entry {
                        let summary = format!("{who} applied two different entries at index {}", entry.index);
                        let items = vec![
                            evidence::entry(trace, applies(trace, event.node, first), "applies", first),
                            evidence::entry(trace, position, "applies", entry),
                        ];
                        return evidence::violated(summary, items);
                    }
                }
                walk.hold(applied.iter().map(ByIndex::bytes).sum());
            }
            _ => {}
        }
    }
    walk.holds(examined, "commits")
}

/// The position of the event at which a node applied an entry first.
fn applies(trace: &PackedTrace, node: TracedNode, entry: TracedEntry) -> usize {
    let applies = |what| matches!(what, TraceEventKind::Apply(span) if trace.entries(span).contains(&entry));
    let found = trace.events().find(|(_, event)| event.node == node && applies(event.what));
    found.map_or(0, |(position, _)| position)
}
