//! What a property is judged from: the parts of a run, and which of them it needs.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::LazyLock;

use vocabulary::event::EventKind::{Append, Boot, Config, Fsync, Snapshot, Truncate};
use vocabulary::event::EventKinds;

use crate::history::Recording;
use crate::trace::PackedTrace;

/// The events from which the log of a node is rebuilt.
pub(super) const LOG_EVENTS: EventKinds = EventKinds::of(&[Boot, Append, Truncate, Fsync, Snapshot]);
/// The events from which the configurations of a node are rebuilt.
pub(super) const CONFIGURATION_EVENTS: EventKinds = EventKinds::of(&[Boot, Config, Snapshot]);

/// The part of a run that a property needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PropertyInput {
    /// The operations that the clients saw.
    History,
    /// The operations that the clients saw, with reads of every key after all faults were healed.
    HistoryAndFinalReads,
    /// The events of these kinds that the nodes recorded. The property is offered only for a store that traces all of them,
    /// because most properties also argue from an event that is missing.
    Trace(EventKinds),
}

impl PropertyInput {
    pub fn is_trace(self) -> bool {
        matches!(self, Self::Trace(_))
    }
}

/// One run, as recorded.
#[derive(Clone, Copy, Debug)]
pub struct Run<'a> {
    /// The calls and answers of the clients.
    pub history: &'a Recording,
    /// The position in the history of the first event of the final reads; `None` if there were none.
    pub final_reads_from: Option<usize>,
    /// The traces of the nodes; empty for a system without traces.
    pub trace: &'a PackedTrace,
    /// How long the replicas may take to agree. Without a limit, no difference between them lasts too long.
    pub convergence_ns: Option<u64>,
    pub disturbances: &'a Disturbances,
}

impl<'a> Run<'a> {
    /// A run of which nothing but its history is known.
    pub fn of_history(history: &'a Recording, final_reads_from: Option<usize>) -> Self {
        static NO_TRACE: LazyLock<PackedTrace> = LazyLock::new(PackedTrace::default);
        static UNDISTURBED: LazyLock<Disturbances> = LazyLock::new(Disturbances::default);
        Self { history, final_reads_from, trace: &NO_TRACE, convergence_ns: None, disturbances: &UNDISTURBED }
    }
}

/// What was done to the cluster, in the times of the history.
#[derive(Clone, Debug, Default)]
pub struct Disturbances {
    /// The faults and the changes of the leader.
    pub periods: Vec<Range<u64>>,
    /// The start of the first fault that moved a clock. Its effect on deadlines may outlast the fault.
    pub first_clock_fault: Option<u64>,
    /// When a process of any node exited. `None` if that is not known.
    pub exits: Option<Vec<u64>>,
    /// The name of each new leader, by the time at which it was first seen.
    pub leaders: BTreeMap<u64, String>,
    /// Whether the store promises less than linearizability.
    pub allows_stale_reads: bool,
}
