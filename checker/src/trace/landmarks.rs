//! The few events of a long trace that show who led, when, and what became of the nodes.
//!
//! Invariant: roles, terms, votes, starts, removals, snapshots and configurations are all there, and so are the first and the
//! last that each process wrote. What is left out moves entries: appends, syncs, acknowledgements, applications, reads, and
//! commits that say nothing about terms.

use super::{Boot, Commit, PackedTrace, Span, Trace, TraceEvent, TraceEventKind, TracedConfig};
use crate::sort;

/// The last event of a node.
#[derive(Clone, Copy)]
struct Last {
    position: usize,
    event: TraceEvent,
    is_kept: bool,
}

impl PackedTrace {
    /// The few events that show who led and what became of the nodes, with the names of all nodes.
    pub fn landmarks(&self) -> Trace {
        let mut last: Vec<Option<Last>> = vec![None; self.nodes.len()];
        let mut kept: Vec<(usize, TraceEvent)> = Vec::new();
        for (position, event) in self.events() {
            let last = &mut last[event.node.0 as usize];
            let is_first = last.is_none_or(|last| last.event.term != event.term);
            if matches!(event.what, TraceEventKind::Boot(_)) {
                kept.extend(last.filter(|last| !last.is_kept).map(|last| (last.position, last.event)));
            }
            let is_kept = is_first || self.is_landmark(event);
            if is_kept {
                kept.push((position, event));
            }
            *last = Some(Last { position, event, is_kept });
        }
        let ends = last.into_iter().flatten().filter(|last| !last.is_kept);
        kept.extend(ends.map(|last| (last.position, last.event)));
        sort::by_number(&mut kept, |(position, _)| *position);
        let mut trace = Trace { nodes: self.nodes.clone(), torn: self.torn.clone(), ..Trace::default() };
        for (_, event) in kept {
            let what = self.copy(event.what, &mut trace);
            trace.events.push(TraceEvent { what, ..event });
        }
        trace
    }

    fn is_landmark(&self, event: TraceEvent) -> bool {
        match event.what {
            TraceEventKind::Boot(_)
            | TraceEventKind::Role(..)
            | TraceEventKind::Term
            | TraceEventKind::Vote(_)
            | TraceEventKind::Truncate(_)
            | TraceEventKind::Config(_)
            | TraceEventKind::Snapshot(..) => true,
            TraceEventKind::Commit(commit) => {
                !self.list(commit.acks).is_empty() && commit.entry_term != event.term
            }
            TraceEventKind::Append(_)
            | TraceEventKind::Fsync(..)
            | TraceEventKind::Ack(..)
            | TraceEventKind::Apply(_)
            | TraceEventKind::Read(..)
            | TraceEventKind::State(..)
            | TraceEventKind::Other => false,
        }
    }

    /// Copies what the spans of an event stand for into the tables of `to`. Returns the event with its new spans.
    fn copy(&self, what: TraceEventKind, to: &mut Trace) -> TraceEventKind {
        let mut list = |span: Span| {
            let start = to.lists.len() as u32;
            to.lists.extend_from_slice(self.list(span));
            Span { start, end: to.lists.len() as u32 }
        };
        match what {
            TraceEventKind::Boot(boot) => TraceEventKind::Boot(Boot {
                members: list(boot.members),
                outgoing: list(boot.outgoing),
                ..boot
            }),
            TraceEventKind::Role(role, votes) => TraceEventKind::Role(role, list(votes)),
            TraceEventKind::Commit(commit) => {
                TraceEventKind::Commit(Commit { acks: list(commit.acks), ..commit })
            }
            TraceEventKind::Config(config) => TraceEventKind::Config(TracedConfig {
                members: list(config.members),
                outgoing: list(config.outgoing),
                ..config
            }),
            TraceEventKind::Append(span) | TraceEventKind::Apply(span) => {
                let start = to.entries.len() as u32;
                to.entries.extend_from_slice(self.entries(span));
                let span = Span { start, end: to.entries.len() as u32 };
                if matches!(what, TraceEventKind::Append(_)) {
                    TraceEventKind::Append(span)
                } else {
                    TraceEventKind::Apply(span)
                }
            }
            other => other,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::TraceBuilder;
    use super::*;

    #[test]
    fn what_moves_entries_is_left_out_but_for_the_last_word_of_a_process() {
        let line =
            |t: u64, term: u64, rest: &str| format!(r#"{{"t":{t},"n":"n1","term":{term},"ev":{rest}}}"#);
        let append = r#""append","entries":[[1,1,"000000000000000a"]]"#;
        let commit = |term| format!(r#""commit","index":1,"entry_term":{term},"acks":["n1","n2"]"#);
        let lines = [
            line(1, 0, r#""boot","boot":1"#),
            line(2, 1, r#""role","role":"leader","votes":["n1","n2"]"#),
            line(3, 1, append),
            line(4, 1, &commit(1)),
            line(5, 1, r#""fsync","index":1,"hard_state":false"#),
            line(6, 1, append),
            line(7, 1, r#""boot","boot":2"#),
            line(8, 2, &commit(2)),
            line(9, 2, &commit(1)),
            line(10, 2, append),
            line(11, 2, r#""read","mode":"lease","index":1"#),
        ];
        let mut builder = TraceBuilder::new(0);
        builder.read("n1", &lines).unwrap();
        let landmarks = PackedTrace::of(&builder.finish()).landmarks();
        let times: Vec<u64> = landmarks.events.iter().map(|event| event.time).collect();
        assert_eq!(times, [1, 2, 6, 7, 8, 9, 11]);
        let TraceEventKind::Role(_, votes) = landmarks.events[1].what else { panic!() };
        assert_eq!(landmarks.list(votes).len(), 2);
        let TraceEventKind::Append(span) = landmarks.events[2].what else { panic!() };
        assert_eq!(landmarks.entries(span)[0].hash, 10);
    }
}
