//! `state-hash-equal`: replicas that have applied entries up to the same index have the same state.
//!
//! ```yaml
//! checks: [state-hash-equal]
//! ```
//!
//! Judged from every hash of its state that a node names when it compares itself with others, also across restarts of
//! one node. It sees what no trace of entries shows: a state machine that makes different things of the same entries, and
//! a snapshot that lacks a part. A run in which no two hashes could be compared decides nothing. The reader of a violation
//! sees the two hashes. Reference: Ongaro & Ousterhout, section 2, and etcd's issue 13766.

use rustc_hash::FxHashMap;
use vocabulary::event::EventKind::State;
use vocabulary::event::EventKinds;

use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::TraceEventKind;
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::STATE_HASH_EQUAL,
    summary: "Replicas that applied entries up to the same index have the same state.",
    example: "checks: [state-hash-equal]",
    settings: &[],
    needs: PropertyInput::Trace(EventKinds::of(&[State])),
    shows: Harm::DivergedState,
    applies: Applies::Usually,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let mut states: FxHashMap<u64, (u64, usize)> = FxHashMap::default();
    let mut compared = 0;
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        walk.hold(states.capacity() * size_of::<(u64, (u64, usize))>());
        let TraceEventKind::State(index, hash) = event.what else { continue };
        let (first, at) = *states.entry(index).or_insert((hash, position));
        compared += u64::from(at != position);
        if first != hash {
            let shown = |at, hash| {
                evidence::instant(trace, at, format!("has a state of hash {hash:016x} behind entry {index}"))
            };
            let one = trace.name(trace.event(at).node);
            let two = trace.name(event.node);
            let summary = format!("the states of {one} and {two} behind entry {index} differ");
            return evidence::violated(summary, vec![shown(at, first), shown(position, hash)]);
        }
    }
    walk.holds(compared, "states of two nodes behind the same entry")
}
