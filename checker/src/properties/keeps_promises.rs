//! `keeps-promises`: a node keeps its vote and its acknowledged entries, and serves no leader of an earlier term.
//!
//! ```yaml
//! checks: [keeps-promises]
//! ```
//!
//! Other nodes rely on three promises. A vote lasts for its term, also across a restart. An acknowledged entry stays until a leader of
//! a later term replaces it. A node in a term takes no entries from an earlier leader. A broken promise does harm only if more goes
//! wrong, so this check sees a bug much sooner than a client does. Faults that damage stored data violate it by their nature.
//! The reader of a violation sees the promise and the event that broke it. Reference: Ongaro & Ousterhout, figure 2.

use rustc_hash::FxHashSet;
use vocabulary::event::{EventKind, EventKinds};

use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::{Boot, PackedTrace, TraceEvent, TraceEventKind, TracedNode, TracedRole};
use crate::verdict::{Budget, Cause, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::KEEPS_PROMISES,
    summary: "A node keeps its vote and its acknowledged entries, and serves no leader of an earlier term.",
    example: "checks: [keeps-promises]",
    settings: &[],
    needs: PropertyInput::Trace(EventKinds::of(&[
        EventKind::Boot,
        EventKind::Role,
        EventKind::Vote,
        EventKind::Ack,
        EventKind::Truncate,
    ])),
    shows: Harm::BrokenRule,
    applies: Applies::OnlyIfNamed,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let mut nodes = vec![Promises::default(); trace.nodes.len()];
    // The terms in which each node stood for election or led.
    let mut stood = FxHashSet::default();
    let mut walk = Walk::new(trace, budget);
    while let Some((_, event)) = walk.step() {
        if event.what == TraceEventKind::Vote(event.node)
            || matches!(event.what, TraceEventKind::Role(TracedRole::Candidate | TracedRole::Leader, _))
        {
            stood.insert((event.node, event.term));
        }
    }
    if let Some(cause) = walk.spent() {
        return Verdict::Inconclusive(cause);
    }
    // A node without any such line may have lost its trace.
    let is_stale =
        |leader, term| !stood.contains(&(leader, term)) && stood.iter().any(|(node, _)| *node == leader);

    let mut examined = 0;
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        examined += u64::from(matches!(event.what, TraceEventKind::Vote(_) | TraceEventKind::Ack(..)));
        let broken = match event.what {
            TraceEventKind::Ack(to, _) if is_stale(to, event.term) => {
                let term = event.term;
                let leader = trace.name(to);
                Some((
                    position,
                    format!("took entries from {leader} in term {term}, which {leader} never led"),
                ))
            }
            _ => nodes[event.node.0 as usize].observe(trace, position, &event),
        };
        let Some((promise, how)) = broken else { continue };
        let summary = format!("{} {how}", trace.name(event.node));
        if trace.lacks_lines() {
            let reason = format!("{summary}, and the reason may be in lines that are lost");
            return Verdict::Inconclusive(Cause::Evidence { reason });
        }
        let events = (promise != position).then_some(promise).into_iter().chain([position]);
        return evidence::violated(summary, events.map(|at| evidence::event(trace, at)).collect());
    }
    walk.holds(examined, "votes and acknowledgements")
}

/// An acknowledgement of the log up to `index`.
#[derive(Clone, Copy, Default)]
struct Acknowledged {
    term: u64,
    index: u64,
    position: usize,
}

/// The open promises of one node.
#[derive(Clone, Default)]
struct Promises {
    /// The last vote: the term, the candidate and the event.
    vote: Option<(u64, TracedNode, usize)>,
    /// The furthest acknowledgement in the latest term that has one.
    acknowledged: Acknowledged,
    /// The term of the last removal. An acknowledgement waits for the disk, so its line may follow the removal of its entries.
    removed_in: u64,
}

impl Promises {
    /// Takes in an event. Returns the event of the promise that it breaks, and the breach in words.
    fn observe(
        &mut self,
        trace: &PackedTrace,
        position: usize,
        event: &TraceEvent,
    ) -> Option<(usize, String)> {
        let term = event.term;
        let known = self.acknowledged;
        match event.what {
            TraceEventKind::Vote(to) => self.vote = Some((term, to, position)),
            TraceEventKind::Ack(_, index)
                if term >= self.removed_in && (term, index) > (known.term, known.index) =>
            {
                self.acknowledged = Acknowledged { term, index, position };
            }
            TraceEventKind::Truncate(from) if term == known.term && from <= known.index => {
                let how = format!(
                    "removed entry {from} in term {term}, after it had acknowledged that entry in the same term"
                );
                return Some((known.position, how));
            }
            TraceEventKind::Truncate(from) => {
                self.removed_in = term;
                self.acknowledged.index = known.index.min(from.saturating_sub(1));
            }
            TraceEventKind::Boot(boot) => return self.after_start(trace, term, boot),
            _ => {}
        }
        None
    }

    fn after_start(&mut self, trace: &PackedTrace, term: u64, boot: Boot) -> Option<(usize, String)> {
        if let Some((voted_in, candidate, position)) = self.vote
            && (term < voted_in || (term == voted_in && boot.voted_for != Some(candidate)))
        {
            return Some((
                position,
                format!("started without its vote for {} in term {voted_in}", trace.name(candidate)),
            ));
        }
        let Acknowledged { index, position, .. } = self.acknowledged;
        let last = boot.last_index.max(boot.snapshot_index);
        self.acknowledged.index = index.min(last);
        // A snapshot of a later leader is on the disk before the trace shows that it replaced the log.
        let may_be_replaced = boot.snapshot_index == last && last > 0;
        (last < index && !may_be_replaced).then(|| {
            (
                position,
                format!(
                    "had acknowledged its log up to index {index}, and started with a log up to index {last}"
                ),
            )
        })
    }
}
