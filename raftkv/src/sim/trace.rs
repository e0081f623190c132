//! The traces of a simulated run, which explain the outcome of a seed.
//!
//! Invariant: whether it is kept changes nothing about the run.
//! Format: docs/reference/trace.md, one file for all nodes, in the order of virtual time.

use std::collections::BTreeMap;

use crate::raft::Raft;
use crate::raft::io::{Micros, NodeId};
use crate::raft::trace::RaftEvent;

/// The lines so far, or nothing where nobody reads them.
#[derive(Debug, Default)]
pub(super) enum SimTrace {
    #[default]
    Off,
    Kept {
        lines: String,
        /// How often each node has started.
        boots: BTreeMap<NodeId, u64>,
    },
}

impl SimTrace {
    pub(super) fn kept() -> Self {
        Self::Kept { lines: String::new(), boots: BTreeMap::new() }
    }

    /// `node` starts.
    pub(super) fn starts(&mut self, now: Micros, node: NodeId, raft: &Raft) {
        if let Self::Kept { boots, .. } = self {
            let boot = boots.entry(node).or_default();
            *boot += 1;
            let event = raft.boot_event(*boot);
            self.add(now, node, &[event]);
        }
    }

    /// `node` traces `events`.
    pub(super) fn add(&mut self, now: Micros, node: NodeId, events: &[RaftEvent]) {
        if let Self::Kept { lines, .. } = self {
            events.iter().for_each(|event| event.write_line(now.0 * 1_000, node, lines));
        }
    }

    pub(super) fn into_lines(self) -> String {
        match self {
            Self::Off => String::new(),
            Self::Kept { lines, .. } => lines,
        }
    }
}
