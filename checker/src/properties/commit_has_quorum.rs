//! `commit-has-quorum`: whatever a leader commits, a majority of its configuration had acknowledged to it in that term.
//!
//! ```yaml
//! checks: [commit-has-quorum]
//! ```
//!
//! Derived independently from the acknowledgements that the followers wrote down themselves; what the leader says that it counted plays
//! no part. The leader counts itself. As the times of two nodes order nothing, an acknowledgement counts wherever it stands in the
//! follower's trace. Majorities are those of the latest configuration in the leader's log, or of the latest that it knows to be
//! committed, so that both ways of changing members are allowed; a store with smaller quorums on purpose violates this. It is
//! inconclusive if lost lines may have held the missing acknowledgement. The reader of a violation sees the commit and the furthest
//! acknowledgement of each follower that falls short. Reference: Ongaro & Ousterhout, section 5.3.

use rustc_hash::FxHashMap;
use vocabulary::event::{EventKind, EventKinds};

use super::configurations::{TracedConfigurations, VoterSets};
use super::input::CONFIGURATION_EVENTS;
use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::{Commit, PackedTrace, TraceEvent, TraceEventKind, TracedNode, TracedRole};
use crate::verdict::{Budget, Cause, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::COMMIT_HAS_QUORUM,
    summary: "A leader commits an entry only after a majority of its configuration has acknowledged the entry in that term.",
    example: "checks: [commit-has-quorum]",
    settings: &[],
    needs: PropertyInput::Trace(CONFIGURATION_EVENTS.and(EventKinds::of(&[
        EventKind::Role,
        EventKind::Ack,
        EventKind::Commit,
    ]))),
    shows: Harm::BrokenRule,
    applies: Applies::Usually,
    judge,
};

/// The acknowledgements that the traces of all nodes report.
struct Acks {
    /// For each leader, term and follower: the highest acknowledged index, and the position of its event.
    furthest: FxHashMap<(TracedNode, u64, TracedNode), (u64, usize)>,
    /// Whether each node traced anything at all.
    has_events: Vec<bool>,
}

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let acks = match acks(trace, budget) {
        Ok(acks) => acks,
        Err(cause) => return Verdict::Inconclusive(cause),
    };
    let mut examined = 0;
    let mut undecided = None;
    let mut configurations = vec![TracedConfigurations::default(); trace.nodes.len()];
    // The term that each node leads.
    let mut leads = vec![None; trace.nodes.len()];
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        let node = event.node.0 as usize;
        configurations[node].observe(trace, position, &event);
        match event.what {
            TraceEventKind::Boot(_) => leads[node] = None,
            TraceEventKind::Role(role, _) => leads[node] = (role == TracedRole::Leader).then_some(event.term),
            TraceEventKind::Commit(commit) if leads[node] == Some(event.term) => {
                examined += 1;
                match missing(trace, &acks, &configurations[node], position, &event, commit) {
                    Some(Verdict::Violated(found)) => return Verdict::Violated(found),
                    other => undecided = undecided.or(other),
                }
            }
            _ => {}
        }
    }
    undecided.unwrap_or_else(|| walk.holds(examined, "commits of leaders"))
}

fn acks(trace: &PackedTrace, budget: &Budget<'_>) -> Result<Acks, Cause> {
    let mut acks = Acks { furthest: FxHashMap::default(), has_events: vec![false; trace.nodes.len()] };
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        acks.has_events[event.node.0 as usize] = true;
        if let TraceEventKind::Ack(to, index) = event.what {
            let furthest = acks.furthest.entry((to, event.term, event.node)).or_insert((index, position));
            if index > furthest.0 {
                *furthest = (index, position);
            }
        }
    }
    walk.spent().map_or(Ok(acks), Err)
}

/// The verdict for a commit without a majority; `None` if the commit had a majority.
fn missing(
    trace: &PackedTrace,
    acks: &Acks,
    configurations: &TracedConfigurations,
    position: usize,
    event: &TraceEvent,
    commit: Commit,
) -> Option<Verdict> {
    let (latest, _) = configurations.latest.as_ref()?;
    let of = |follower: TracedNode| acks.furthest.get(&(event.node, event.term, follower)).copied();
    let has =
        |node: TracedNode| node == event.node || of(node).is_some_and(|(index, _)| index >= commit.index);
    let enough = |configuration: &VoterSets| {
        let have: Vec<TracedNode> = configuration.everybody().into_iter().filter(|node| has(*node)).collect();
        configuration.is_quorum(&have)
    };
    if enough(latest) || configurations.committed.as_ref().is_some_and(enough) {
        return None;
    }
    let everybody = latest.everybody();
    let who = trace.name(event.node);
    // If the trace of a node is incomplete, its acknowledgements are unknown.
    if trace.lacks_lines() || everybody.iter().any(|node| !acks.has_events[node.0 as usize]) {
        let reason = format!(
            "{who} committed index {} in term {}, and the lines that show whether a majority had it are lost",
            commit.index, event.term
        );
        return Some(Verdict::Inconclusive(Cause::Evidence { reason }));
    }
    let names: Vec<&str> =
        everybody.iter().filter(|node| has(**node)).map(|node| trace.name(*node)).collect();
    let summary = format!(
        "{who} committed index {} in term {}, and of {} only {} had it",
        commit.index,
        event.term,
        latest.words(trace),
        names.join(", ")
    );
    let short = everybody.iter().filter(|node| !has(**node)).filter_map(|node| of(*node));
    let mut items = vec![evidence::event(trace, position)];
    items.extend(short.take(3).map(|(index, at)| {
        let what =
            format!("acknowledges up to index {index} to {who} in term {}, and never more", event.term);
        evidence::instant(trace, at, what)
    }));
    Some(evidence::violated(summary, items))
}
