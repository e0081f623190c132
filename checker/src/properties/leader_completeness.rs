//! `leader-completeness`: an entry that was committed in a term is in the log of every leader of a later term.
//!
//! ```yaml
//! checks: [leader-completeness]
//! ```
//!
//! Committed is what a leader says it committed, in its own term: the rise of its commit index, and all entries of its log up to
//! there. Each node's log is rebuilt from its trace up to the event at which it became leader. Terms, not times, say which
//! leader is later; so a commit that an old leader noted late counts too, as it must. A position of a log whose content the
//! trace does not show is not judged. That is everything an installed snapshot covers, except for the term of its last entry.
//! The reader of a violation sees the commit and the election. Reference: Ongaro & Ousterhout, section 5.4.

use std::collections::BTreeMap;

use vocabulary::event::{EventKind, EventKinds};

use super::by_index::ByIndex;
use super::input::LOG_EVENTS;
use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::logs::{PackedLog, PackedSlot, Row};
use crate::trace::{PackedTrace, TraceEvent, TraceEventKind, TracedEntry, TracedNode, TracedRole};
use crate::verdict::{Budget, Cause, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::LEADER_COMPLETENESS,
    summary: "An entry that was committed in a term is in the log of every leader of a later term.",
    example: "checks: [leader-completeness]",
    settings: &[],
    needs: PropertyInput::Trace(LOG_EVENTS.and(EventKinds::of(&[EventKind::Role, EventKind::Commit]))),
    shows: Harm::LostEntry,
    applies: Applies::Usually,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let committed = match Committed::new(trace, budget) {
        Ok(committed) => committed,
        Err(cause) => return Verdict::Inconclusive(cause),
    };
    let mut logs = vec![Followed::default(); trace.nodes.len()];
    let mut elections = 0;
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        let log = &mut logs[event.node.0 as usize];
        if matches!(event.what, TraceEventKind::Role(TracedRole::Leader, _)) {
            elections += 1;
            if let Some((commit, found)) = committed.lacking(trace, log, event.term) {
                return violated(trace, &log.log, position, &event, commit, found);
            }
        }
        log.log.observe(trace, &event);
        if matches!(event.what, TraceEventKind::Append(_)) {
            walk.hold(committed.bytes() + bytes(&logs));
        }
    }
    walk.holds(elections, "elections")
}

/// The log of a node, and how far it was compared with something.
#[derive(Clone, Default)]
struct Followed {
    log: PackedLog,
    /// Up to this index nothing new can be found.
    done: u64,
}

impl Followed {
    /// The index after which the log has to be compared, since it may have changed there.
    fn done(&mut self) -> u64 {
        self.done = self.done.min(self.log.unchanged());
        self.done
    }
}

fn bytes(logs: &[Followed]) -> usize {
    logs.iter().map(|log| log.log.bytes()).sum()
}

/// The commit of an entry in the lowest term that is known.
#[derive(Clone, Copy)]
struct Commit {
    row: Row,
    term: u64,
    position: usize,
}

/// The entries that leaders committed, by index. If an index was committed several times, the commit in the lowest term is kept.
#[derive(Default)]
struct Committed {
    commits: ByIndex<Commit>,
    /// For each term the highest index that was committed in it or before.
    highest: BTreeMap<u64, u64>,
}

impl Committed {
    fn new(trace: &PackedTrace, budget: &Budget<'_>) -> Result<Self, Cause> {
        let mut committed = Self::default();
        let mut logs = vec![Followed::default(); trace.nodes.len()];
        // The term that each node leads, and the last one that it led.
        let mut leads: Vec<(Option<u64>, u64)> = vec![(None, 0); trace.nodes.len()];
        let mut walk = Walk::new(trace, budget);
        while let Some((position, event)) = walk.step() {
            let log = &mut logs[event.node.0 as usize];
            let leads = &mut leads[event.node.0 as usize];
            log.log.observe(trace, &event);
            match event.what {
                TraceEventKind::Boot(_) => leads.0 = None,
                TraceEventKind::Role(TracedRole::Leader, _) => {
                    // Commits that this node recorded in a lower term stay valid. Those of a higher term must be recorded again
                    // with this term.
                    log.done = if event.term < leads.1 { 0 } else { log.done };
                    *leads = (Some(event.term), event.term);
                }
                TraceEventKind::Role(..) => leads.0 = None,
                TraceEventKind::Commit(commit) if leads.0 == Some(event.term) => {
                    committed.note(log, commit.index, position, event.term);
                }
                _ => {}
            }
            if matches!(event.what, TraceEventKind::Append(_)) {
                walk.hold(committed.bytes() + bytes(&logs));
            }
        }
        let mut highest = 0;
        for index in committed.highest.values_mut() {
            highest = highest.max(*index);
            *index = highest;
        }
        walk.spent().map_or(Ok(committed), Err)
    }

    /// A leader of this term says at this event that its log is committed up to an index.
    fn note(&mut self, log: &mut Followed, index: u64, position: usize, term: u64) {
        let end = index.min(log.log.last_index());
        for index in log.done() + 1..=end {
            let PackedSlot::Holds(row) = log.log.at(index) else { continue };
            if self.commits.get(index).is_none_or(|known| term < known.term) {
                self.commits.set(index, Commit { row, term, position });
                let highest = self.highest.entry(term).or_default();
                *highest = index.max(*highest);
            }
        }
        log.done = log.done.max(index);
    }

    /// The first commit of a lower term that contradicts this log, and what the log has in its place.
    fn lacking(
        &self,
        trace: &PackedTrace,
        log: &mut Followed,
        term: u64,
    ) -> Option<(Commit, PackedSlot<Row>)> {
        let (_, &end) = self.highest.range(..term).next_back()?;
        let mut agrees = true;
        for index in log.done() + 1..=end {
            let found = log.log.at(index);
            let lacking = self.commits.get(index).filter(|commit| contradicts(trace, found, commit.row));
            agrees &= lacking.is_none();
            if agrees {
                log.done = index;
            }
            if let Some(commit) = lacking.filter(|commit| commit.term < term) {
                return Some((commit, found));
            }
        }
        None
    }

    fn bytes(&self) -> usize {
        self.commits.bytes()
    }
}

/// Whether a log that has this at an index lacks the entry that was committed there.
fn contradicts(trace: &PackedTrace, found: PackedSlot<Row>, committed: Row) -> bool {
    match found {
        PackedSlot::Holds(row) => row != committed && trace.entry(row) != trace.entry(committed),
        PackedSlot::Covered(term) => trace.entry(committed).term != term,
        PackedSlot::Unknown => false,
        PackedSlot::Beyond => true,
    }
}

fn violated(
    trace: &PackedTrace,
    log: &PackedLog,
    position: usize,
    event: &TraceEvent,
    commit: Commit,
    found: PackedSlot<Row>,
) -> Verdict {
    let who = trace.name(event.node);
    let term = event.term;
    let entry = trace.entry(commit.row);
    let index = entry.index;
    let what = format!("as leader of term {} commits {}", commit.term, evidence::name(entry));
    let mut items = vec![evidence::instant(trace, commit.position, what), evidence::event(trace, position)];
    let summary = match found {
        PackedSlot::Holds(row) => {
            let entry = trace.entry(row);
            let appended = appends(trace, event.node, position, entry);
            items.extend(appended.map(|at| evidence::entry(trace, at, "appends", entry)));
            format!(
                "{who} leads term {term} with another entry at index {index} than the one committed in term {}",
                commit.term
            )
        }
        PackedSlot::Covered(covered) => format!(
            "{who} leads term {term} with a snapshot that ends in entry {index} of term {covered}, which differs from the entry committed in term {}",
            commit.term
        ),
        PackedSlot::Unknown | PackedSlot::Beyond => format!(
            "{who} leads term {term} with a log that ends at index {}, and lacks entry {index}, committed in term {}",
            log.last_index(),
            commit.term
        ),
    };
    evidence::violated(summary, items)
}

/// The last event before this position at which the node appended an entry.
fn appends(trace: &PackedTrace, node: TracedNode, before: usize, entry: TracedEntry) -> Option<usize> {
    let appends = |what| matches!(what, TraceEventKind::Append(span) if trace.entries(span).contains(&entry));
    let events = trace.events().take(before);
    events.filter(|(_, event)| event.node == node && appends(event.what)).last().map(|(position, _)| position)
}
