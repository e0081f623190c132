//! `term-monotonic`: a node's current term never falls, also across restarts.
//!
//! ```yaml
//! checks: [term-monotonic]
//! ```
//!
//! While a node runs, every line counts that is written at once; those of what became durable (votes, acknowledgements, syncs) may
//! come late. A term that a node had only in memory when it crashed may be lost, because nobody can have heard of it; one in which
//! it voted, answered a leader, led, or that it made durable may not. The reader of a violation sees the event with the higher
//! term, the start in between, and the event with the lower one. Reference: Ongaro & Ousterhout, figure 2 (currentTerm is
//! persistent and increases monotonically).

use rustc_hash::FxHashMap;
use vocabulary::event::EventKind::{Ack, Boot, Fsync, Role, Term, Vote};
use vocabulary::event::EventKinds;

use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::{TraceEventKind, TracedNode, TracedRole};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::TERM_MONOTONIC,
    summary: "A node's current term never falls, also across restarts.",
    example: "checks: [term-monotonic]",
    settings: &[],
    needs: PropertyInput::Trace(EventKinds::of(&[Boot, Role, Term, Vote, Ack, Fsync])),
    shows: Harm::BrokenRule,
    applies: Applies::Usually,
    judge,
};

/// The highest terms of a node, each with the event.
#[derive(Clone, Copy, Default)]
struct Seen {
    /// The highest term since the node last started.
    running: Option<(u64, usize)>,
    /// The highest term that other nodes may know of, or that the node made durable.
    promised: Option<(u64, usize)>,
    boot: Option<usize>,
}

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let mut nodes: FxHashMap<TracedNode, Seen> = FxHashMap::default();
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        let seen = nodes.entry(event.node).or_default();
        let booted = matches!(event.what, TraceEventKind::Boot(_));
        if booted {
            seen.running = None;
            seen.boot = Some(position);
        }
        let late = matches!(
            event.what,
            TraceEventKind::Vote(_) | TraceEventKind::Ack(..) | TraceEventKind::Fsync(..)
        );
        let bound = if booted {
            seen.promised
        } else if late {
            None
        } else {
            seen.running
        };
        if let Some((term, at)) = bound.filter(|(term, _)| event.term < *term) {
            let who = trace.name(event.node);
            let summary = format!("the term of {who} fell from {term} to {}", event.term);
            let restart = seen.boot.filter(|boot| *boot > at && *boot < position);
            let shown = [Some(at), restart, Some(position)];
            let items = shown.into_iter().flatten().map(|at| {
                let event = trace.event(at);
                let what = format!("is in term {}", event.term);
                let own = at == position || at == bound.map_or(at, |(_, at)| at);
                if own
                    && !matches!(
                        event.what,
                        TraceEventKind::Boot(_) | TraceEventKind::Vote(_) | TraceEventKind::Role(..)
                    )
                {
                    evidence::instant(trace, at, what)
                } else {
                    evidence::event(trace, at)
                }
            });
            return evidence::violated(summary, items.collect());
        }
        raise(&mut seen.running, event.term, position);
        let promised = match event.what {
            TraceEventKind::Vote(_)
            | TraceEventKind::Ack(..)
            | TraceEventKind::Role(TracedRole::Leader, _) => true,
            TraceEventKind::Fsync(_, hard_state) => hard_state,
            TraceEventKind::Boot(_) => true,
            _ => false,
        };
        if promised {
            raise(&mut seen.promised, event.term, position);
        }
    }
    walk.holds(trace.len() as u64, "events")
}

fn raise(highest: &mut Option<(u64, usize)>, term: u64, position: usize) {
    if highest.is_none_or(|(known, _)| term > known) {
        *highest = Some((term, position));
    }
}
