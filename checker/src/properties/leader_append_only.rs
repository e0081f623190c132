//! `leader-append-only`: a leader never removes entries of its own log.
//!
//! ```yaml
//! checks: [leader-append-only]
//! ```
//!
//! The reader of a violation sees the election and the removal in the same term. What a snapshot makes superfluous is no
//! removal. Reference: Ongaro & Ousterhout, figure 3.

use rustc_hash::FxHashMap;
use vocabulary::event::EventKind::{Boot, Role, Truncate};
use vocabulary::event::EventKinds;

use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::{TraceEventKind, TracedNode, TracedRole};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::LEADER_APPEND_ONLY,
    summary: "A leader never removes entries of its own log.",
    example: "checks: [leader-append-only]",
    settings: &[],
    needs: PropertyInput::Trace(EventKinds::of(&[Boot, Role, Truncate])),
    shows: Harm::BrokenRule,
    applies: Applies::Usually,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    // The election of each leader, and its term.
    let mut leads: FxHashMap<TracedNode, (usize, u64)> = FxHashMap::default();
    let mut elections = 0;
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        match event.what {
            TraceEventKind::Role(TracedRole::Leader, _) => {
                elections += 1;
                leads.insert(event.node, (position, event.term));
            }
            TraceEventKind::Role(..) | TraceEventKind::Boot(_) => drop(leads.remove(&event.node)),
            TraceEventKind::Truncate(from) => {
                // A higher term ends the leadership, whenever the node says so.
                let elected = leads.get(&event.node).filter(|(_, term)| *term == event.term);
                let Some(&(elected, _)) = elected else { continue };
                let who = trace.name(event.node);
                let summary =
                    format!("{who} removed its log from index {from} on while it led term {}", event.term);
                let items = vec![evidence::event(trace, elected), evidence::event(trace, position)];
                return evidence::violated(summary, items);
            }
            _ => {}
        }
    }
    walk.holds(elections, "elections")
}
