//! `vote-once`: a node votes for at most one candidate in a term, also across restarts.
//!
//! ```yaml
//! checks: [vote-once]
//! ```
//!
//! The reader of a violation sees the two votes, and the start in between at which the first was forgotten. Giving the
//! same vote again is allowed. Reference: Ongaro & Ousterhout, section 5.2.

use rustc_hash::FxHashMap;
use vocabulary::event::EventKind::{Boot, Vote};
use vocabulary::event::EventKinds;

use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::{TraceEventKind, TracedNode};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::VOTE_ONCE,
    summary: "A node votes for at most one candidate in a term, also across restarts.",
    example: "checks: [vote-once]",
    settings: &[],
    needs: PropertyInput::Trace(EventKinds::of(&[Boot, Vote])),
    shows: Harm::BrokenRule,
    applies: Applies::Usually,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let mut votes: FxHashMap<(TracedNode, u64), (TracedNode, usize)> = FxHashMap::default();
    let mut boots: FxHashMap<TracedNode, usize> = FxHashMap::default();
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        let to = match event.what {
            TraceEventKind::Vote(to) => to,
            TraceEventKind::Boot(_) => {
                boots.insert(event.node, position);
                continue;
            }
            _ => continue,
        };
        let (first, at) = *votes.entry((event.node, event.term)).or_insert((to, position));
        if first != to {
            let voter = trace.name(event.node);
            let one = trace.name(first);
            let two = trace.name(to);
            let summary = format!("{voter} voted for {one} and for {two} in term {}", event.term);
            let restart = boots.get(&event.node).filter(|&&boot| boot > at);
            let shown = [Some(&at), restart, Some(&position)];
            let items = shown.into_iter().flatten().map(|&at| evidence::event(trace, at)).collect();
            return evidence::violated(summary, items);
        }
    }
    walk.holds(votes.len() as u64, "votes")
}
