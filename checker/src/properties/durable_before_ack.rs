//! `durable-before-ack`: what a node acknowledges, and what a leader counts of itself, is durable on that node.
//!
//! ```yaml
//! checks: [durable-before-ack]
//! ```
//!
//! Durable is what the node says that it synced (`fsync`), what it found at its start, and what an installed snapshot
//! covers; a removal takes it back. Each node is judged by the order of its own lines alone. The reader of a violation sees the
//! acknowledgement, or the commit that counts the leader itself, and the last sync before it. Reference: Ongaro & Ousterhout,
//! figure 2 (persistent state is updated on stable storage before responding to RPCs).

use vocabulary::event::EventKind::{Ack, Boot, Commit, Fsync, Snapshot, Truncate};
use vocabulary::event::EventKinds;

use super::walk::Walk;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run, evidence};
use crate::params::Params;
use crate::trace::{PackedTrace, SnapshotState, TraceEvent, TraceEventKind};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::DURABLE_BEFORE_ACK,
    summary: "An entry is durable on a node before the node acknowledges it, or counts its own copy as the leader.",
    example: "checks: [durable-before-ack]",
    settings: &[],
    needs: PropertyInput::Trace(EventKinds::of(&[Boot, Ack, Commit, Fsync, Truncate, Snapshot])),
    shows: Harm::BrokenRule,
    applies: Applies::Usually,
    judge,
};

fn judge(run: &Run<'_>, _: &Params, budget: &Budget<'_>) -> Verdict {
    let trace = run.trace;
    let mut examined = 0;
    let mut disks = vec![Disk::default(); trace.nodes.len()];
    let mut walk = Walk::new(trace, budget);
    while let Some((position, event)) = walk.step() {
        let disk = &mut disks[event.node.0 as usize];
        let claimed = claimed(trace, &event);
        examined += u64::from(claimed.is_some());
        // An acknowledgement from an earlier term than a removal may appear in the trace after that removal.
        let judged = disk.known && event.term >= disk.removed_in;
        if let Some(index) = claimed.filter(|index| judged && *index > disk.durable) {
            let who = trace.name(event.node);
            let summary = format!(
                "{who} vouches for its log up to index {index}, of which {} is durable",
                match disk.durable {
                    0 => "nothing".to_owned(),
                    durable => format!("only what stands up to index {durable}"),
                }
            );
            let mut items = vec![evidence::event(trace, position)];
            if let Some(at) = disk.last {
                let what = format!("its log is durable up to index {}", disk.durable);
                items.push(evidence::instant(trace, at, what));
            }
            return evidence::violated(summary, items);
        }
        if matches!(event.what, TraceEventKind::Truncate(_)) {
            disk.removed_in = event.term;
        }
        disk.observe(event.what, position);
    }
    walk.holds(examined, "acknowledgements")
}

/// The index up to which the node vouches for its own log at this event.
fn claimed(trace: &PackedTrace, event: &TraceEvent) -> Option<u64> {
    match event.what {
        TraceEventKind::Ack(_, index) => Some(index),
        TraceEventKind::Commit(commit) if trace.list(commit.acks).contains(&event.node) => Some(commit.index),
        _ => None,
    }
}

/// The state of a node's disk, according to its trace.
#[derive(Clone, Default)]
struct Disk {
    durable: u64,
    /// Whether the trace has shown a start of the node. Until then, its disk is not judged.
    known: bool,
    /// The position of the event that last set `durable`.
    last: Option<usize>,
    /// The term of the last removal.
    removed_in: u64,
}

impl Disk {
    fn observe(&mut self, what: TraceEventKind, position: usize) {
        let durable = match what {
            TraceEventKind::Boot(boot) => {
                self.known = true;
                boot.last_index.max(boot.snapshot_index)
            }
            TraceEventKind::Fsync(index, _) => self.durable.max(index),
            TraceEventKind::Snapshot(SnapshotState::Installed, index, _) => self.durable.max(index),
            TraceEventKind::Truncate(from) => self.durable.min(from.saturating_sub(1)),
            _ => return,
        };
        self.durable = durable;
        self.last = Some(position);
    }
}
