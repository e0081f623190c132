//! How much of a function the stalls of a run could reach.
//!
//! A rebuild can hide a race from its suite without fixing it. Without debug information, the inlined copies of a function get no
//! breakpoints, and in a stripped program its helpers get none either. Threads may still be stalled in what is left of the function.

use nemesis::faults::{stall_means, stalled_places};
use rundir::RunRecord;
use serde::{Deserialize, Serialize};
use suite::{FaultPlan, Suite};

use crate::limitations::{self, Effect, Unseen};

/// What a program has revealed about the functions in which threads were stalled, the least first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SymbolLevel {
    Exports,
    Symbols,
    DebugInformation,
}

impl SymbolLevel {
    /// `None` if the run has stalled no thread.
    pub(super) fn from_run(record: &RunRecord) -> Option<Self> {
        if record.stalled_places.is_empty() {
            None
        } else if !record.stalled_lines.is_empty() {
            Some(Self::DebugInformation)
        } else if limitations::reason(record, Effect::Hides(Unseen::Functions)).is_some() {
            Some(Self::Exports)
        } else {
            Some(Self::Symbols)
        }
    }

    /// Why a pass proves nothing on a build that lacks this level.
    pub(super) fn why_needed(self) -> String {
        let lacking =
            if self == Self::DebugInformation { "uncompressed debug information" } else { "symbols" };
        format!(
            "the stalls may have missed parts of their function, because this build lacks the {lacking} of the failing one"
        )
    }
}

pub(super) fn names_a_function(suite: &Suite) -> bool {
    suite.faults.iter().flat_map(FaultPlan::uses).any(|used| {
        stalled_places(&used.fault, &used.settings).is_some_and(|places| !places.is_empty())
            && stall_means(&used.fault, &used.settings).breakpoints
    })
}
