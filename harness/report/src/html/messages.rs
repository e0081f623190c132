//! Finds the messages between nodes that led to a violation, in the traces and the recorded faults and steps.
//!
//! Invariant: each arrow has a witness. The sender has traced a vote or an acknowledgement. The receiver has traced entries, and
//! its acknowledgement names their sender. Heartbeats and refused requests leave no trace, so they have no arrow.

use std::collections::{BTreeSet, HashMap};
use std::ops::RangeInclusive;

use checker::trace::{
    ConfigState, PackedTrace, SnapshotState, TraceEvent, TraceEventKind, TracedNode, TracedRole,
};
use nemesis::target::Effect;
use rundir::{FaultOutcome, FaultSpan, StepRecord};

use super::sequence::{RowShape, Sequence, SequenceRow};
use super::{items, steps};
use crate::explain::ProofEntry;
use crate::timeline::faults;

/// The number of rows nearest to the counterexample that the diagram draws. Up to half as many rows of faults
/// are drawn in addition.
const ROWS: usize = 60;

/// The diagram up to the last of these entries.
pub(super) fn around(
    trace: &PackedTrace,
    faults: &[FaultSpan],
    steps: &[StepRecord],
    entries: &[ProofEntry],
) -> Option<Sequence> {
    if trace.is_empty() {
        return None;
    }
    let end = |entry: &ProofEntry| entry.end.unwrap_or(entry.start);
    let until = entries.iter().map(end).max()?;
    let mut nodes = trace.nodes.clone();
    nodes.sort_by_key(|name| (name.len(), name.clone()));
    let column = |who: &str| nodes.iter().position(|name| who.rsplit(' ').next() == Some(name));
    let proof = entries.iter().map(|entry| SequenceRow {
        at: end(entry),
        shape: if entry.is_wrong { RowShape::Wrong } else { RowShape::Proof }(
            entry.actor.at_node().and_then(column),
        ),
        words: format!("{}: {}", entry.letter, entry.what),
    });
    let steps: Vec<&StepRecord> = steps.iter().filter(|step| steps::interferes(step)).collect();
    let faults = faults.iter().flat_map(|fault| fault_rows(fault, &steps));
    let step_rows =
        steps.iter().map(|step| SequenceRow { at: step.from, shape: RowShape::Fault, words: step.text() });
    let mut outer: Vec<SequenceRow> =
        faults.chain(step_rows).filter(|row| row.at <= until).chain(proof).collect();
    outer.sort_by_key(|row| row.at);
    let mut outer = outer.into_iter().peekable();

    let columns = trace.nodes.iter().map(|name| column(name).unwrap_or(0)).collect();
    let mut rows =
        Rows { trace, columns, all: Vec::new(), growing: HashMap::new(), unanswered: HashMap::new() };
    for (_, event) in trace.events().filter(|(_, event)| event.time <= until) {
        while let Some(row) = outer.next_if(|row| row.at < event.time) {
            rows.push(row);
        }
        rows.add(event);
    }
    rows.all.extend(outer);
    Some(Sequence { rows: nearest(&rows.all), nodes })
}

/// The beginning and the end of a fault, unless a step shows them in the words of the suite.
fn fault_rows(fault: &FaultSpan, steps: &[&StepRecord]) -> Vec<SequenceRow> {
    let is_in_step = |at| steps.iter().any(|step| steps::is_during(step, at));
    let name = faults::label(fault);
    let mut rows = Vec::new();
    // Messages may still pass between the request and the effect, so the row stands at the effect.
    if let FaultOutcome::Installed { effective, .. } = fault.outcome
        && !is_in_step(fault.start)
    {
        rows.push(SequenceRow { at: effective, shape: RowShape::Fault, words: name.clone() });
    }
    if let Some(undone) = &fault.undone
        && !is_in_step(undone.at)
    {
        let (Effect::Seen(effect) | Effect::None(effect)) = &undone.effect;
        rows.push(SequenceRow {
            at: undone.at,
            shape: RowShape::Fault,
            words: format!("end of {name}: {effect}"),
        });
    }
    rows
}

/// The rows around the proof. The last faults and steps before its end stay however far away they are, because one of them is the cause.
fn nearest(all: &[SequenceRow]) -> Vec<SequenceRow> {
    let positions = |fits: fn(RowShape) -> bool| (0..all.len()).filter(move |at| fits(all[*at].shape));
    let proof: Vec<usize> =
        positions(|shape| matches!(shape, RowShape::Proof(_) | RowShape::Wrong(_))).collect();
    let mut picked = BTreeSet::from_iter(items::pick(all.len(), |at| (at as u64, None), &proof, ROWS));
    picked.extend(positions(|shape| shape == RowShape::Fault).rev().take(ROWS / 2));
    let mut rows = Vec::new();
    let mut next = 0;
    for at in picked {
        if at > next {
            let words = format!("{} left out", checker::verdict::counted((at - next) as u64, "rows"));
            rows.push(SequenceRow { at: 0, shape: RowShape::Gap, words });
        }
        rows.push(all[at].clone());
        next = at + 1;
    }
    rows
}

struct Rows<'t> {
    trace: &'t PackedTrace,
    /// The column of each traced node.
    columns: Vec<usize>,
    all: Vec<SequenceRow>,
    /// While only entries flow, one row stands for all events of a shape, verb and term: its position and its first index.
    growing: HashMap<(RowShape, &'static str, u64), (usize, u64)>,
    /// By node and term: the rows of entries whose sender is not known yet.
    unanswered: HashMap<(usize, u64), Vec<usize>>,
}

impl Rows<'_> {
    fn column(&self, node: TracedNode) -> usize {
        self.columns[usize::from(node.0)]
    }

    fn push(&mut self, row: SequenceRow) {
        self.growing.clear();
        self.all.push(row);
    }

    /// Adds a range of indexes to its row. Returns the position of the row if it is new.
    fn grow(
        &mut self,
        event: TraceEvent,
        shape: RowShape,
        verb: &'static str,
        indexes: RangeInclusive<u64>,
    ) -> Option<usize> {
        let last = *indexes.end();
        let end = self.all.len();
        let (at, first) = *self.growing.entry((shape, verb, event.term)).or_insert((end, *indexes.start()));
        if at == end {
            self.all.push(SequenceRow { at: event.time, shape, words: String::new() });
        }
        let range = if first >= last { last.to_string() } else { format!("{first}–{last}") };
        self.all[at].words = format!("{verb} {range}, term {}", event.term);
        (at == end).then_some(at)
    }

    fn add(&mut self, event: TraceEvent) {
        let node = self.column(event.node);
        let term = event.term;
        match event.what {
            TraceEventKind::Append(span) => {
                let entries = self.trace.entries(span);
                let range = entries.first().zip(entries.last()).map(|(first, last)| first.index..=last.index);
                let row = range.and_then(|range| self.grow(event, RowShape::Event(node), "append", range));
                if row.is_some() {
                    // An ack or a commit of these entries must stand below them.
                    self.growing.retain(|(shape, verb, _), _| *verb == "append" || !matches!(*shape, RowShape::Event(own) | RowShape::Message { from: own, .. } if own == node));
                }
                self.unanswered.entry((node, term)).or_default().extend(row);
            }
            TraceEventKind::Ack(leader, index) => {
                let leader = self.column(leader);
                for row in self.unanswered.remove(&(node, term)).unwrap_or_default() {
                    self.all[row].shape = RowShape::Message { from: leader, to: node };
                }
                self.grow(event, RowShape::Message { from: node, to: leader }, "ack", index..=index);
            }
            TraceEventKind::Commit(commit) if !self.trace.list(commit.acks).is_empty() => {
                self.grow(event, RowShape::Event(node), "commit", commit.index..=commit.index);
            }
            what => {
                // A former leader has not received its own entries.
                if matches!(what, TraceEventKind::Role(..) | TraceEventKind::Boot(_)) {
                    self.unanswered.remove(&(node, term));
                }
                if let Some((shape, words)) = self.landmark(event) {
                    self.push(SequenceRow { at: event.time, shape, words });
                }
            }
        }
    }

    fn landmark(&self, event: TraceEvent) -> Option<(RowShape, String)> {
        let node = self.column(event.node);
        let term = event.term;
        let words = match event.what {
            TraceEventKind::Vote(to) if to != event.node => {
                return Some((
                    RowShape::Message { from: node, to: self.column(to) },
                    format!("vote, term {term}"),
                ));
            }
            TraceEventKind::Role(TracedRole::Leader, _) => {
                return Some((RowShape::Elected(node), format!("leads term {term}")));
            }
            TraceEventKind::Vote(_) => format!("asks for votes, term {term}"),
            TraceEventKind::Role(TracedRole::Follower, _) => format!("follows, term {term}"),
            TraceEventKind::Boot(boot) => {
                let vote = boot.voted_for.map_or("none", |node| self.trace.name(node));
                format!("starts: term {term}, vote {vote}, log {}", boot.last_index)
            }
            TraceEventKind::Truncate(from) => format!("removes entries from {from}"),
            TraceEventKind::Snapshot(SnapshotState::Taken, index, _) => format!("takes snapshot {index}"),
            TraceEventKind::Snapshot(SnapshotState::Installed, index, _) => {
                format!("installs snapshot {index}")
            }
            TraceEventKind::Config(config) if config.index > 0 && config.state != ConfigState::Commit => {
                let names: Vec<&str> =
                    self.trace.list(config.members).iter().map(|node| self.trace.name(*node)).collect();
                format!("voters: {}", names.join(" "))
            }
            _ => return None,
        };
        Some((RowShape::Event(node), words))
    }
}

#[cfg(test)]
mod tests {
    use checker::history::ProcessId;
    use checker::trace::TraceBuilder;
    use checker::verdict::{Actor, Caller};

    use super::*;

    fn diagram(lines: impl Iterator<Item = (&'static str, String)>, end: u64) -> Sequence {
        let mut builder = TraceBuilder::new(0);
        let lines =
            lines.enumerate().map(|(t, (node, rest))| format!(r#"{{"t":{t},"n":"{node}","term":1,{rest}}}"#));
        builder.read("trace", lines).unwrap();
        let entry = ProofEntry {
            letter: "a".to_owned(),
            who: "process 1 via n2".to_owned(),
            actor: Actor::Client(Caller::new(ProcessId(1)).via(Some("n2"))),
            call: None,
            what: "read <b>".to_owned(),
            start: 0,
            end: Some(end),
            operation: None,
            lines: None,
            events: None,
            is_wrong: false,
        };
        around(&PackedTrace::of(&builder.finish()), &[], &[], &[entry]).unwrap()
    }

    #[test]
    fn steady_replication_is_one_row_for_each_direction_and_only_an_answer_names_the_sender() {
        let round = |index| {
            let append = format!(r#""ev":"append","entries":[[{index},1,"0000000000000001"]]"#);
            [
                ("n1", append.clone()),
                ("n3", append.clone()),
                ("n2", append),
                ("n2", format!(r#""ev":"ack","to":"n1","index":{index}"#)),
            ]
        };
        let sequence = diagram((1..=9).flat_map(round), 11);
        let rows: Vec<_> = sequence.rows.iter().map(|row| (row.shape, row.words.as_str())).collect();
        assert_eq!(
            rows,
            [
                (RowShape::Event(0), "append 1–3, term 1"),
                (RowShape::Event(2), "append 1–3, term 1"),
                (RowShape::Message { from: 0, to: 1 }, "append 1–3, term 1"),
                (RowShape::Message { from: 1, to: 0 }, "ack 1–3, term 1"),
                (RowShape::Proof(Some(1)), "a: read <b>"),
            ]
        );
        assert!(!super::super::sequence::table(&sequence).contains("<b>"));
    }

    #[test]
    fn a_long_trace_shows_the_rows_before_the_proof_and_counts_the_others() {
        let sequence =
            diagram((1..=500).map(|from| ("n2", format!(r#""ev":"truncate","from":{from}"#))), 1000);
        assert_eq!(sequence.rows.len(), ROWS + 1);
        assert_eq!(sequence.rows[0].words, "441 rows left out");
        assert_eq!(sequence.rows[ROWS - 1].words, "removes entries from 500");
    }
}
