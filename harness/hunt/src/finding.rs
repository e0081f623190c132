//! A finding of a hunt. `text` words it.

use std::path::{Path, PathBuf};

use judge::NODES_STAY_UP;
use serde::{Deserialize, Serialize};

use super::cause::FindingCause;
use super::lifecycle::{FailureRate, FindingState};
use super::severity::Severity;
use super::true_speed::TrueSpeed;

/// A violation that was not expected. In a result, it is one occurrence as an example, and its cause counts them all.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// The violated checks, each with its sentence. The worst comes first.
    pub violated: Vec<(String, String)>,
    /// Which promise was broken, if `lease-expiry` is among them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lease: Option<checker::verdict::LeaseViolation>,
    pub seed: u64,
    /// From the start of the search to the verdict, in wall-clock seconds.
    pub after_seconds: f64,
    /// The run directory.
    pub directory: String,
    /// The suite of the episode.
    pub suite: String,
    /// The file that keeps the suite of the episode.
    pub file: Option<String>,
    /// What happened at 1x, if it was found at a higher speed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub true_speed: Option<TrueSpeed>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<FindingCause>,
    /// The reason for which it is accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// A copy of [`Self::title`] for readers of the JSON.
    #[serde(default, rename = "title", skip_serializing_if = "Option::is_none")]
    pub(super) stored_title: Option<String>,
    /// A copy of `Summary::state_of` for readers of the JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) state: Option<FindingState>,
    /// How often its suite failed when it was run again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate: Option<FailureRate>,
    /// The number of steps of its kept suite. `None` for a suite that draws its faults from a mix, and in results of older releases.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steps: Option<usize>,
    /// How many runs have tried in vain to bring it back. 0 if one has failed.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub attempts: u64,
    /// The ids that it had before the hunt replaced its suite by a better one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_ids: Vec<String>,
    /// The functions that no episode had reached before its run.
    #[serde(skip)]
    pub(super) new_functions: Vec<String>,
    /// The number of the investigation that a running hunt has opened for this occurrence.
    #[serde(skip)]
    pub(super) investigation: Option<usize>,
    /// What its run had tested, and so what a run must test to show that it is fixed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub required: Option<judge::Required>,
    /// The findings with other ids that have the same cause.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub also: Vec<Finding>,
    /// Where the reader of a stored result has found the run directory.
    #[serde(skip)]
    pub moved_to: Option<PathBuf>,
}

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl Finding {
    pub fn directory(&self) -> &Path {
        self.moved_to.as_deref().unwrap_or(Path::new(&self.directory))
    }

    /// Results of release 0.1.0 have no ids, so the first violated check stands in.
    pub fn id(&self) -> String {
        let check = self.violated.first().map(|(check, _)| check);
        self.cause.as_ref().map(|cause| &cause.id).or(check).cloned().unwrap_or_default()
    }

    /// This finding, and those that were merged into it.
    pub fn members(&self) -> impl Iterator<Item = &Finding> {
        std::iter::once(self).chain(&self.also)
    }

    /// How often it was found, under any of its ids.
    pub fn count(&self) -> u64 {
        self.members()
            .map(|finding| finding.cause.as_ref().map_or(1, |cause| cause.count))
            .fold(0, u64::saturating_add)
    }

    /// The check that its title is about: the worst one, or the crash behind an outage.
    pub fn main_check(&self) -> Option<&str> {
        let is_crash = self.cause.as_ref().is_some_and(|cause| cause.severity != Severity::WrongAnswer)
            && self.violated.iter().any(|(check, _)| check == NODES_STAY_UP);
        if is_crash { Some(NODES_STAY_UP) } else { self.violated.first().map(|(check, _)| check.as_str()) }
    }

    /// Whether it was seen once, and all runs since have passed.
    pub(super) fn never_came_back(&self) -> bool {
        self.attempts > 0
            && self.count() == 1
            && self.true_speed.as_ref().is_none_or(|at_1x| at_1x.failed == 0)
    }

    /// Whether it shows a lost write or a wrong replica.
    pub fn has_lost_data(&self) -> bool {
        self.cause.as_ref().is_some_and(FindingCause::has_lost_data)
    }

    /// Whether no fault came before the violation.
    pub(super) fn needs_no_fault(&self) -> bool {
        self.cause.as_ref().is_some_and(|cause| cause.faults == 0)
    }
}
