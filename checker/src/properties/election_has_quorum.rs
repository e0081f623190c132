//! `election-has-quorum`: a majority voted for each leader in its term.
//!
//! ```yaml
//! checks: [election-has-quorum]
//! ```
//!
//! The votes come from the traces of the voters. The leader's own count plays no part. A majority of any configuration that the leader
//! ever had is enough, so every way to change members is allowed. A store with smaller quorums on purpose violates this check.
//! The reader of a violation sees the election and the votes. Reference: Ongaro & Ousterhout, section 5.2.

use rustc_hash::FxHashMap;
use vocabulary::event::EventKind::{Role, Vote};
use vocabulary::event::EventKinds;

use super::configurations::VoterSets;
use super::input::CONFIGURATION_EVENTS;
use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::{TraceEventKind, TracedNode, TracedRole};
use crate::verdict::{Budget, Cause, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::ELECTION_HAS_QUORUM,
    summary: "A majority voted for each leader in its term.",
    example: "checks: [election-has-quorum]",
    settings: &[],
    needs: PropertyInput::Trace(CONFIGURATION_EVENTS.and(EventKinds::of(&[Role, Vote]))),
    shows: Harm::BrokenRule,
    applies: Applies::OnlyIfNamed,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    // The voters of a candidate in a term, each with its event.
    let mut votes: FxHashMap<(TracedNode, u64), Vec<(TracedNode, usize)>> = FxHashMap::default();
    let mut configurations: Vec<Vec<VoterSets>> = vec![Vec::new(); trace.nodes.len()];
    let mut elections = Vec::new();
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        let known = &mut configurations[event.node.0 as usize];
        match event.what {
            TraceEventKind::Boot(boot) => known.push(VoterSets::new(trace, boot.members, boot.outgoing)),
            TraceEventKind::Config(config) => {
                known.push(VoterSets::new(trace, config.members, config.outgoing))
            }
            TraceEventKind::Vote(to) => {
                votes.entry((to, event.term)).or_default().push((event.node, position))
            }
            TraceEventKind::Role(TracedRole::Leader, _) => elections.push((position, event.node, event.term)),
            _ => {}
        }
    }
    let holds = walk.holds(elections.len() as u64, "elections");
    if !matches!(holds, Verdict::Holds(_)) {
        return holds;
    }
    for (position, leader, term) in elections {
        let given = votes.get(&(leader, term)).map_or(&[][..], Vec::as_slice);
        let voters: Vec<TracedNode> = given.iter().map(|(voter, _)| *voter).collect();
        let known = &configurations[leader.0 as usize];
        if known.iter().any(|configuration| configuration.is_quorum(&voters)) {
            continue;
        }
        let name = trace.name(leader);
        let is_silent = |node: TracedNode| configurations[node.0 as usize].is_empty();
        if trace.lacks_lines()
            || known.is_empty()
            || known.iter().flat_map(VoterSets::everybody).any(is_silent)
        {
            let reason = format!("the votes for {name} in term {term} may be in lines that are lost");
            return Verdict::Inconclusive(Cause::Evidence { reason });
        }
        let names: Vec<&str> = voters.iter().map(|voter| trace.name(*voter)).collect();
        let names = if names.is_empty() { "nobody".to_owned() } else { format!("only {}", names.join(", ")) };
        let events = given.iter().map(|(_, at)| *at).chain([position]);
        return evidence::violated(
            format!("{name} leads term {term}, and {names} voted for it in that term"),
            events.map(|at| evidence::event(trace, at)).collect(),
        );
    }
    holds
}
