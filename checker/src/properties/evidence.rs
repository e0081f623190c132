//! Trace events as evidence: who, when, and what in words.

use crate::sort;
use crate::trace::{
    ConfigState, PackedTrace, SnapshotState, Span, TraceEventKind, TracedEntry, TracedReadMode, TracedRole,
};
use crate::verdict::{Actor, Counterexample, Evidence, Summary, Verdict};

/// A violation that these events prove. Put in the order of time.
pub(super) fn violated(summary: impl Into<Summary>, items: Vec<Evidence>) -> Verdict {
    Verdict::Violated(counterexample(summary.into(), items))
}

pub(super) fn counterexample(summary: Summary, items: Vec<Evidence>) -> Counterexample {
    let mut evidence = items;
    sort::by_number(&mut evidence, |item| item.start);
    evidence.dedup();
    debug_assert!(!evidence.is_empty());
    Counterexample::new(summary, evidence)
}

/// The event at this position.
pub(super) fn event(trace: &PackedTrace, position: usize) -> Evidence {
    let event = trace.event(position);
    let what = match event.what {
        TraceEventKind::Boot(boot) => {
            format!("starts (start {}), log ends at {}/{}", boot.count, boot.last_index, boot.last_term)
        }
        TraceEventKind::Role(TracedRole::Leader, votes) => {
            format!("leads term {}{}", event.term, list(trace, ", voted for by", votes))
        }
        TraceEventKind::Role(role, _) => format!("is {role:?} in term {}", event.term).to_lowercase(),
        TraceEventKind::Vote(to) => format!("votes for {} in term {}", trace.name(to), event.term),
        TraceEventKind::Truncate(from) => format!("removes its log from index {from} on"),
        TraceEventKind::Append(span) => batch(trace, "appends", span),
        TraceEventKind::Apply(span) => batch(trace, "applies", span),
        TraceEventKind::Commit(commit) => format!(
            "commits up to index {} (term {}){}",
            commit.index,
            commit.entry_term,
            list(trace, ", counting", commit.acks)
        ),
        TraceEventKind::Snapshot(SnapshotState::Installed, index, term) => {
            format!("installs a snapshot up to entry {index} of term {term}")
        }
        TraceEventKind::Snapshot(SnapshotState::Taken, index, term) => {
            format!("takes a snapshot up to entry {index} of term {term}")
        }
        TraceEventKind::Snapshot(SnapshotState::Compacted, index, term) => {
            format!("removes its log up to entry {index} of term {term}, which a snapshot covers")
        }
        TraceEventKind::Term => format!("comes into term {}", event.term),
        TraceEventKind::Fsync(index, state) => {
            let also = if state { ", and its term and vote" } else { "" };
            format!("has its log on disk up to index {index}{also}")
        }
        TraceEventKind::Ack(to, index) => {
            format!("tells {} that its log matches up to index {index}", trace.name(to))
        }
        TraceEventKind::Read(TracedReadMode::Lease, index) => {
            format!("answers a read by its lease, at index {index}")
        }
        TraceEventKind::Read(TracedReadMode::Other, index) => format!("answers a read at index {index}"),
        TraceEventKind::State(index, hash) => format!("has a state with hash {hash:016x} at index {index}"),
        TraceEventKind::Config(config) => {
            let verb = match config.state {
                ConfigState::Append => "adds",
                ConfigState::Commit => "commits",
                ConfigState::Rollback => "goes back to",
            };
            format!("{verb} the configuration of index {}", config.index)
        }
        TraceEventKind::Other => "does something that this version does not know".to_owned(),
    };
    instant(trace, position, what)
}

/// The event at this position, of whose entries only this one matters.
pub(super) fn entry(trace: &PackedTrace, position: usize, verb: &str, entry: TracedEntry) -> Evidence {
    instant(trace, position, format!("{verb} {}", name(entry)))
}

/// An entry in words.
pub(super) fn name(entry: TracedEntry) -> String {
    format!("entry {} of term {} (hash {:016x})", entry.index, entry.term, entry.hash)
}

/// Something that a node did at this event.
pub(super) fn instant(trace: &PackedTrace, position: usize, what: String) -> Evidence {
    let event = trace.event(position);
    Evidence::event(event.time, Actor::node(trace.name(event.node)), what)
}

fn batch(trace: &PackedTrace, verb: &str, span: Span) -> String {
    match trace.entries(span) {
        [] => format!("{verb} nothing"),
        [only] => format!("{verb} {}", name(*only)),
        [first, .., last] => format!("{verb} entries {} to {}", first.index, last.index),
    }
}

fn list(trace: &PackedTrace, what: &str, span: Span) -> String {
    let names: Vec<&str> = trace.list(span).iter().map(|&node| trace.name(node)).collect();
    match names.is_empty() {
        true => String::new(),
        false => format!("{what} {}", names.join(", ")),
    }
}
