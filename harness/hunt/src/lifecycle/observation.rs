//! One fact about one finding on one build of its store.
//!
//! Invariant: an observation is complete by itself and never changes. So files can carry copies of it, and their union is the record.

use std::path::{Path, PathBuf};

use judge::{Covered, Omission};
use serde::{Deserialize, Serialize};

use super::review::Outcome;
use super::{FailureRate, FindingState, Review, Timestamp};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Observation {
    pub(crate) finding: FindingRef,
    /// The fingerprint of the store. Results of release 0.1.1 have none.
    pub(crate) store: Option<String>,
    /// The start of the command that made it. The observations of the newest command decide whether a finding still fails.
    pub(crate) command: Timestamp,
    pub(crate) time: Timestamp,
    /// The [`run_name`] of the run, if it is about one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) run: Option<String>,
    #[serde(flatten)]
    pub(crate) result: Observed,
}

/// A finding and one of its suites, as the command knew them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct FindingRef {
    /// The store or suite that was hunted, with its settings.
    pub(crate) subject: String,
    pub(crate) id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) title: Option<String>,
    /// The id of the finding that it was merged into.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) same_as: Option<String>,
    /// The file of the kept suite.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) suite: Option<String>,
    /// How often that suite failed on the store that had the bug.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) rate: Option<FailureRate>,
    /// The command line that runs the suite, for the reader who wants more passes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) rerun: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_accepted: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "result")]
pub(crate) enum Observed {
    /// A hunt has reported the finding. Its result or the header of its suite says so.
    Reported,
    /// The finding has come back `count` times, and the command reports it under the id `found_as`.
    CameBack { found_as: String, count: u64 },
    /// A run of `shrink` or `replay` has shown it again.
    Reproduced,
    /// A run of its suite has failed. Unless the finding came back in that command, the run failed for another reason.
    Failed {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        substitute: Option<Substitute>,
    },
    /// A run of its suite has passed, and has tested all that the failing run had.
    Passed {
        evidence: Covered,
        milliseconds: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        substitute: Option<Substitute>,
    },
    /// A run of its suite has not failed, and could not have.
    NoEvidence {
        omission: Omission,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        substitute: Option<Substitute>,
    },
    /// The command knew the finding, and did not run its suite.
    NotRun,
    /// The state was derived from observations that this record may lack, such as those of another checkout.
    Declared { state: FindingState },
    /// An older release stored only its conclusion.
    Reviewed { review: Box<Review> },
}

/// What a run aimed at, because the store no longer reaches the crash point or the moment of the suite.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Substitute {
    pub(super) name: String,
    /// How many substitutes there are. The bug may have moved to any of them.
    pub(super) of: usize,
}

impl FindingRef {
    /// The name of the suite's file. Its folder depends on where the command was typed.
    pub(super) fn suite_name(&self) -> Option<&str> {
        Path::new(self.suite.as_ref()?).file_name()?.to_str()
    }
}

impl Observation {
    /// Whether it proves that the store has the bug.
    pub(super) fn shows_bug(&self) -> bool {
        match &self.result {
            Observed::Reported | Observed::CameBack { .. } | Observed::Reproduced => true,
            Observed::Reviewed { review } => review.outcome == Outcome::CameBack,
            _ => false,
        }
    }

    /// Whether the command knew the finding before it began.
    pub(super) fn is_of_retest(&self) -> bool {
        !matches!(self.result, Observed::Reported | Observed::Reproduced | Observed::Declared { .. })
    }

    pub(super) fn substitute(&self) -> Option<&Substitute> {
        match &self.result {
            Observed::Failed { substitute }
            | Observed::Passed { substitute, .. }
            | Observed::NoEvidence { substitute, .. } => substitute.as_ref(),
            _ => None,
        }
    }

    pub(super) fn is_pass(&self) -> bool {
        matches!(self.result, Observed::Passed { .. })
    }

    pub(super) fn omission(&self) -> Option<&Omission> {
        if let Observed::NoEvidence { omission, .. } = &self.result { Some(omission) } else { None }
    }
}

/// The name of a run directory with that of its parent. Together they have its suite, its time and its seed, and they survive a move.
pub(crate) fn run_name(directory: &Path) -> String {
    let count = directory.iter().count();
    directory.iter().skip(count.saturating_sub(2)).collect::<PathBuf>().display().to_string()
}
