//! `election-safety`: at most one leader per term.
//!
//! ```yaml
//! checks: [election-safety]
//! ```
//!
//! The reader of a violation sees two nodes lead one term, and who voted for each. Reference: Ongaro & Ousterhout,
//! figure 3. One node that leads a term again after a restart is not counted: there still was only one leader.

use rustc_hash::FxHashMap;
use vocabulary::event::EventKind::Role;
use vocabulary::event::EventKinds;

use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::{TraceEventKind, TracedNode, TracedRole};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::ELECTION_SAFETY,
    summary: "At most one node leads in any term.",
    example: "checks: [election-safety]",
    settings: &[],
    needs: PropertyInput::Trace(EventKinds::of(&[Role])),
    shows: Harm::BrokenRule,
    applies: Applies::Usually,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let mut leaders: FxHashMap<u64, (TracedNode, usize)> = FxHashMap::default();
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        if !matches!(event.what, TraceEventKind::Role(TracedRole::Leader, _)) {
            continue;
        }
        let (other, first) = *leaders.entry(event.term).or_insert((event.node, position));
        if other != event.node {
            let summary =
                format!("{} and {} both lead term {}", trace.name(other), trace.name(event.node), event.term);
            let items = vec![evidence::event(trace, first), evidence::event(trace, position)];
            return evidence::violated(summary, items);
        }
    }
    walk.holds(leaders.len() as u64, "terms with a leader")
}
