//! The properties that a run is judged by, one file each, and their registry.
//!
//! Adding one is a file, its name in [`names`] and a line in [`REGISTRY`]. Invariant: a property says "violated" only with the
//! operations or events that prove it, "holds" only if it looked at everything that it needs, and "inconclusive" otherwise; what a
//! trace does not show is never guessed.

mod anomalies;
mod by_index;
mod by_key;
mod commit_has_quorum;
mod commit_monotonic;
mod config_in_log;
mod configurations;
mod converges;
mod delivery;
mod durable_before_ack;
mod echoes;
mod election_has_quorum;
mod election_safety;
mod evidence;
mod exactly_once;
mod exercises;
mod isolation;
mod keeps_promises;
mod leader_append_only;
mod leader_completeness;
mod lease_expiry;
mod lease_overlap;
mod linearizable;
mod log_matching;
mod log_order;
mod lost_commits;
mod monotonic_reads;
mod mutual_exclusion;
pub mod names;
mod needs;
mod quorum_overlap;
mod read_after_write;
mod read_your_writes;
mod role_transitions;
mod sessions;
mod stale_read;
mod state_hash_equal;
mod state_machine_safety;
mod term_monotonic;
mod total_balance;
mod unique_ids;
mod vote_once;
mod walk;
mod watch_order;

#[cfg(test)]
mod tests;

pub use anomalies::{Anomalies, StaleRead, count_anomalies, count_anomalies_with};
pub use converges::converges_within;
pub(crate) use converges::judge_earlier_reads;
pub use exercises::RecordedExercise;
pub use lease_expiry::{Disturbances, LeaseJudgement, judge_leases};

use crate::history::{History, Recording};
use crate::params::{Params, Setting};
use crate::trace::{PackedTrace, Trace};
use crate::verdict::{Budget, Cause, Verdict};

/// The input of a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PropertyInput {
    /// The operations that the clients saw.
    History,
    /// The operations that the clients saw, with reads of every key after all faults were healed.
    HistoryAndFinalReads,
    /// The events that the nodes recorded.
    Trace,
}

/// One run, as recorded.
#[derive(Clone, Copy, Debug)]
pub struct Run<'a> {
    /// The calls and answers of the clients.
    pub history: &'a History,
    /// The position in the history of the first event of the final reads; `None` if there were none.
    pub final_reads_from: Option<usize>,
    /// The traces of the nodes; empty for a system without traces.
    pub trace: &'a Trace,
}

/// One run in the form in which long ones are held.
#[derive(Clone, Copy, Debug)]
pub struct PackedRun<'a> {
    /// The calls and answers of the clients.
    pub history: &'a Recording,
    /// The position in the history of the first event of the final reads; `None` if there were none.
    pub final_reads_from: Option<usize>,
    /// The traces of the nodes; empty for a system without traces.
    pub trace: &'a PackedTrace,
}

/// An entry of the registry.
#[derive(Clone, Copy, Debug)]
pub struct PropertyKind {
    /// The name in a suite file, in kebab-case.
    pub name: &'static str,
    /// One sentence for the reference page.
    pub summary: &'static str,
    /// An example of how a suite enables the property.
    pub example: &'static str,
    pub settings: &'static [Setting],
    pub needs: PropertyInput,
    pub judge: fn(&Run<'_>, &Params, &Budget<'_>) -> Verdict,
    /// Judges a run that is packed. This is how a long one is judged.
    pub judge_packed: JudgePacked,
}

/// Judges a packed run with these settings. The memory of the run does not count against the budget.
pub type JudgePacked = fn(&PackedRun<'_>, &Params, &Budget<'_>) -> Verdict;

static REGISTRY: &[PropertyKind] = &[
    linearizable::KIND,
    read_after_write::KIND,
    lost_commits::KIND,
    stale_read::KIND,
    monotonic_reads::KIND,
    read_your_writes::KIND,
    exactly_once::KIND,
    mutual_exclusion::KIND,
    converges::KIND,
    delivery::KIND,
    log_order::KIND,
    isolation::KIND,
    total_balance::KIND,
    echoes::KIND,
    unique_ids::KIND,
    watch_order::KIND,
    lease_expiry::KIND,
    election_safety::KIND,
    vote_once::KIND,
    log_matching::KIND,
    leader_completeness::KIND,
    state_machine_safety::KIND,
    commit_monotonic::KIND,
    state_hash_equal::KIND,
    term_monotonic::KIND,
    role_transitions::KIND,
    leader_append_only::KIND,
    commit_has_quorum::KIND,
    durable_before_ack::KIND,
    quorum_overlap::KIND,
    lease_overlap::KIND,
    election_has_quorum::KIND,
    keeps_promises::KIND,
    config_in_log::KIND,
];

/// Packs the history, which is all that this property looks at, and judges it.
fn judge_history(run: &Run<'_>, params: &Params, budget: &Budget<'_>, judge: JudgePacked) -> Verdict {
    let packed = run.history.operations().and_then(|_| Recording::new(run.history.clone()));
    let history = match packed {
        Ok(history) => history,
        Err(malformed) => {
            let reason = format!("the history is damaged: {malformed}");
            return Verdict::Inconclusive(Cause::Evidence { reason });
        }
    };
    let trace = PackedTrace::default();
    let run = PackedRun { history: &history, final_reads_from: run.final_reads_from, trace: &trace };
    judge(&run, params, budget)
}

/// Packs the trace, which is all that this property looks at, and judges it.
fn judge_trace(run: &Run<'_>, params: &Params, budget: &Budget<'_>, judge: JudgePacked) -> Verdict {
    let history = Recording::default();
    let trace = PackedTrace::of(run.trace);
    judge(&PackedRun { history: &history, final_reads_from: None, trace: &trace }, params, budget)
}

pub fn registry() -> &'static [PropertyKind] {
    REGISTRY
}

/// The property of this name.
pub fn find(name: &str) -> Option<&'static PropertyKind> {
    REGISTRY.iter().find(|kind| kind.name == name)
}
