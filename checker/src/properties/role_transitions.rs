//! `role-transitions`: a node changes its role only as Raft allows.
//!
//! ```yaml
//! checks: [role-transitions]
//! ```
//!
//! A node starts as a follower; only a candidate becomes leader, in the term in which it stood; a leader becomes nothing but
//! a follower. Where lines may be missing (before the first start in the trace) nothing is judged. The reader of a violation
//! sees the two events. Reference: Ongaro & Ousterhout, figure 4; thesis, section 9.6 for pre-candidates.

use rustc_hash::FxHashMap;
use vocabulary::event::EventKind::{Boot, Role, Term};
use vocabulary::event::EventKinds;

use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::{TraceEventKind, TracedNode, TracedRole};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::ROLE_TRANSITIONS,
    summary: "A node changes its role only as Raft allows.",
    example: "checks: [role-transitions]",
    settings: &[],
    needs: PropertyInput::Trace(EventKinds::of(&[Boot, Role, Term])),
    shows: Harm::BrokenRule,
    applies: Applies::Usually,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    // The role of each node, the term in which it took it, and the event.
    let mut roles: FxHashMap<TracedNode, (TracedRole, u64, usize)> = FxHashMap::default();
    let mut changes = 0;
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        let next = match event.what {
            TraceEventKind::Boot(_) => {
                roles.insert(event.node, (TracedRole::Follower, event.term, position));
                continue;
            }
            // A candidate that stands again keeps its role, so the trace shows only the new term.
            TraceEventKind::Term => {
                if let Some(known @ (TracedRole::Candidate, ..)) = roles.get_mut(&event.node) {
                    *known = (TracedRole::Candidate, event.term, position);
                }
                continue;
            }
            TraceEventKind::Role(role, _) => role,
            _ => continue,
        };
        let known = roles.insert(event.node, (next, event.term, position));
        let Some((role, before, at)) = known else { continue };
        changes += 1;
        if let Some(why) = refused(role, before, next, event.term) {
            let summary = format!("{} {why}", trace.name(event.node));
            let items = vec![evidence::event(trace, at), evidence::event(trace, position)];
            return evidence::violated(summary, items);
        }
    }
    walk.holds(changes, "changes of role")
}

/// Why this change is none that Raft allows.
fn refused(role: TracedRole, before: u64, next: TracedRole, term: u64) -> Option<String> {
    match (role, next) {
        (TracedRole::Candidate, TracedRole::Leader) if before == term => None,
        (TracedRole::Candidate, TracedRole::Leader) => {
            Some(format!("leads term {term}, and stood for election in term {before}"))
        }
        (_, TracedRole::Leader) => Some(format!("leads term {term} without having stood for election in it")),
        (TracedRole::Leader, TracedRole::Candidate | TracedRole::PreCandidate) => {
            Some(format!("stands for election in term {term} while it still leads term {before}"))
        }
        _ => None,
    }
}
