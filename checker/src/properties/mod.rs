//! The properties that a run is judged by, one file each, and their registry.
//!
//! Adding one is a file, its name in [`names`] and a line in [`REGISTRY`]. Invariant: a property says "violated" only with the
//! operations or events that prove it, "holds" only if it looked at everything that it needs, and "inconclusive" otherwise; what a
//! trace does not show is never guessed.

mod anomalies;
mod applies;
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
mod harm;
mod input;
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
pub use applies::Applies;
pub(crate) use converges::judge_earlier_reads;
pub use delivery::{Deliveries, count_deliveries};
pub use exercises::RecordedExercise;
pub use harm::Harm;
pub use input::{Disturbances, PropertyInput, Run};
pub use lease_expiry::{LeaseJudgement, judge_leases};

use vocabulary::event::EventKinds;

use crate::params::{Params, Setting};
use crate::verdict::{Budget, Verdict};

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
    /// What a violation of it shows.
    pub shows: Harm,
    pub applies: Applies,
    /// Judges a run with these settings. The memory of the run does not count against the budget.
    pub judge: fn(&Run<'_>, &Params, &Budget<'_>) -> Verdict,
}

impl PropertyKind {
    /// The events that a store has to trace for this property.
    pub fn events(&self) -> EventKinds {
        match self.needs {
            PropertyInput::Trace(events) => events,
            PropertyInput::History | PropertyInput::HistoryAndFinalReads => EventKinds::NONE,
        }
    }
}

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

pub fn registry() -> &'static [PropertyKind] {
    REGISTRY
}

/// The property of this name.
pub fn find(name: &str) -> Option<&'static PropertyKind> {
    REGISTRY.iter().find(|kind| kind.name == name)
}
