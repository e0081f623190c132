//! The configurations that a node had, rebuilt from its trace, and whether a set of nodes is a majority of one.
//!
//! Invariant: a node starts again with the latest configuration of what its disk kept, which may be an older one than it had
//! before. The log index of that configuration is known only if the restart has not changed the voters.

use crate::sort;
use crate::trace::{ConfigState, PackedTrace, SnapshotState, Span, TraceEvent, TraceEventKind, TracedNode};

/// The voters that count: one set, or two sets that each need a majority.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct VoterSets {
    /// The index of the configuration in the log; 0 for the configuration that the node started with.
    pub(super) index: u64,
    members: Vec<TracedNode>,
    outgoing: Vec<TracedNode>,
}

impl VoterSets {
    /// The sets of a line, without their place in the log.
    pub(super) fn new(trace: &PackedTrace, members: Span, outgoing: Span) -> Self {
        Self { index: 0, members: trace.list(members).to_vec(), outgoing: trace.list(outgoing).to_vec() }
    }

    /// Whether these nodes are a majority of each part.
    pub(super) fn is_quorum(&self, nodes: &[TracedNode]) -> bool {
        let majority = |members: &[TracedNode]| {
            let have = members.iter().filter(|member| nodes.contains(member)).count();
            members.is_empty() || 2 * have > members.len()
        };
        majority(&self.members) && majority(&self.outgoing)
    }

    /// Everybody who counts, sorted.
    pub(super) fn everybody(&self) -> Vec<TracedNode> {
        let mut all: Vec<TracedNode> = self.members.iter().chain(&self.outgoing).copied().collect();
        sort_nodes(&mut all);
        all.dedup();
        all
    }

    /// Whether the same nodes count in each part, wherever in the log they are written.
    fn same_sets(&self, other: &VoterSets) -> bool {
        let set = |nodes: &[TracedNode]| {
            let mut nodes = nodes.to_vec();
            sort_nodes(&mut nodes);
            nodes
        };
        set(&self.members) == set(&other.members) && set(&self.outgoing) == set(&other.outgoing)
    }

    /// The voters in words: "n1, n2, n3", or "n1, n2 and before n3, n4" for a joint configuration.
    pub(super) fn words(&self, trace: &PackedTrace) -> String {
        let names =
            |nodes: &[TracedNode]| nodes.iter().map(|node| trace.name(*node)).collect::<Vec<_>>().join(", ");
        match self.outgoing.is_empty() {
            true => names(&self.members),
            false => format!("{} and before {}", names(&self.members), names(&self.outgoing)),
        }
    }
}

pub(super) fn sort_nodes(nodes: &mut [TracedNode]) {
    sort::by_number(nodes, |node| u32::from(node.0));
}

/// The configurations of one node while its trace is read.
#[derive(Clone, Debug, Default)]
pub(super) struct TracedConfigurations {
    /// The latest configuration in the node's log, with the position of the event that shows it.
    pub(super) latest: Option<(VoterSets, usize)>,
    /// The latest configuration that the node knows to be committed.
    pub(super) committed: Option<VoterSets>,
    /// The position of the node's last event, if that showed a committed configuration.
    just_committed: Option<usize>,
}

impl TracedConfigurations {
    /// Takes in the event of the node at this position.
    pub(super) fn observe(&mut self, trace: &PackedTrace, position: usize, event: &TraceEvent) {
        let just_committed = self.just_committed.take();
        match event.what {
            TraceEventKind::Boot(boot) => {
                let members = trace.list(boot.members).to_vec();
                if members.is_empty() {
                    return;
                }
                let outgoing = trace.list(boot.outgoing).to_vec();
                let found = VoterSets { index: 0, members, outgoing };
                if !self.latest.as_ref().is_some_and(|(known, _)| known.same_sets(&found)) {
                    self.latest = Some((found, position));
                    self.committed = None;
                }
            }
            // The line before gave the configuration that the node has from now on. Its index may be lower than the last one.
            TraceEventKind::Snapshot(SnapshotState::Installed, ..) if just_committed.is_some() => {
                self.latest = self.committed.clone().zip(just_committed)
            }
            TraceEventKind::Config(config) => {
                let found = VoterSets {
                    index: config.index,
                    members: trace.list(config.members).to_vec(),
                    outgoing: trace.list(config.outgoing).to_vec(),
                };
                if config.state == ConfigState::Commit {
                    self.committed = Some(found.clone());
                    self.just_committed = Some(position);
                }
                let newer = self.latest.as_ref().is_none_or(|(known, _)| found.index >= known.index);
                if newer || config.state == ConfigState::Rollback {
                    self.latest = Some((found, position));
                }
            }
            _ => {}
        }
    }
}
