//! The state of a finding with the evidence for it, as it is stored. `state` derives it, and `text` words it.

use std::collections::BTreeSet;

use judge::Omission;
use serde::{Deserialize, Serialize};

use super::{FailureRate, Timestamp};

/// The state that needs the most attention comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FindingState {
    /// The finding was fixed, and fails again.
    BackAgain,
    StillFailing,
    New,
    /// The finding did not occur again, but the evidence is too weak to call it fixed.
    NotReproduced,
    Accepted,
    Fixed,
}

impl FindingState {
    /// The English name of the state, which the headers of kept suites store.
    pub fn words(self) -> &'static str {
        match self {
            Self::BackAgain => "back again",
            Self::StillFailing => "still failing",
            Self::New => "new",
            Self::NotReproduced => "not reproduced",
            Self::Accepted => "accepted",
            Self::Fixed => "fixed",
        }
    }
}

/// A known finding, as the newest command has seen it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Review {
    pub id: String,
    /// The fingerprint of the store that it was found in, if that was recorded.
    pub found_in: Option<String>,
    /// The fingerprint of the store that the newest command has tested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tested: Option<String>,
    pub outcome: Outcome,
    pub store: StoreChange,
    pub runs: SuiteRuns,
    /// How often the newest command has found it.
    pub count: u64,
    /// Older results have only the outcome, so use [`Self::state`].
    #[serde(default)]
    pub(super) state: Option<FindingState>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// The id of the finding that it was merged into.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub same_as: Option<String>,
    /// The file of its kept suite.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suite: Option<String>,
    /// How often that suite failed on the store that had the bug.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<FailureRate>,
    /// The passing runs that make it fixed.
    #[serde(default)]
    pub passes_needed: u64,
    /// The command that runs its suite, and how long the last pass took.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rerun: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run_milliseconds: Option<u64>,
    /// What the last run without evidence has left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub omission: Option<Omission>,
    /// The crash point or moment that its suite no longer reaches, and the nearest ones that were tried instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unreached: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nearest: Vec<String>,
    /// The ids under which the newest command reports it.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub found_as: BTreeSet<String>,
    /// Whether the finding was fixed, but not on this build as far as the record shows.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fixed_elsewhere: bool,
    /// When it last became fixed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_fix: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    CameBack,
    /// The finding's suite has passed on a changed store, so its failures no longer count. It takes more passes to count as
    /// fixed, and until then a summary is inconclusive.
    Gone,
    /// The finding did not come back, which proves nothing.
    #[default]
    NotSeen,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StoreChange {
    Changed,
    Unchanged,
    #[default]
    Unknown,
}

/// The runs of one suite on one store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SuiteRuns {
    /// The passes that are evidence of a fix.
    pub passed: u64,
    pub failed: u64,
    /// The other runs. They could not have shown the bug.
    pub without_evidence: u64,
    /// The runs that never reached the crash point or the moment of the suite.
    pub unreached: u64,
    /// The runs that aimed at the nearest crash points or moments instead.
    pub nearest: u64,
}

impl SuiteRuns {
    fn add(&mut self, other: Self) {
        self.passed = self.passed.saturating_add(other.passed);
        self.failed = self.failed.saturating_add(other.failed);
        self.without_evidence = self.without_evidence.saturating_add(other.without_evidence);
        self.unreached = self.unreached.saturating_add(other.unreached);
        self.nearest = self.nearest.saturating_add(other.nearest);
    }
}

impl Review {
    pub fn state(&self) -> FindingState {
        self.state.unwrap_or(match self.outcome {
            Outcome::CameBack => FindingState::StillFailing,
            Outcome::Gone => FindingState::Fixed,
            Outcome::NotSeen => FindingState::NotReproduced,
        })
    }

    /// Whether the finding has merely stayed away, and no runs have ever shown a fix of it.
    pub fn is_unproven(&self) -> bool {
        self.state() == FindingState::NotReproduced && !self.fixed_elsewhere
    }

    /// Adds the review of a finding that was merged into this one. The bug is in the worse of the two states.
    fn absorb(&mut self, member: &Review) {
        if member.state() < self.state() {
            *self =
                Review { id: self.id.clone(), title: self.title.clone(), same_as: None, ..member.clone() };
        } else if member.state() == self.state() && member.suite != self.suite {
            self.runs.add(member.runs);
            self.count = self.count.max(member.count);
            self.passes_needed = self.passes_needed.saturating_add(member.passes_needed);
            self.before = self.before.zip(member.before).map(|(own, other)| FailureRate {
                failed: own.failed.saturating_add(other.failed),
                runs: own.runs.saturating_add(other.runs),
            });
            if self.unreached.is_none() {
                self.unreached.clone_from(&member.unreached);
                self.nearest.clone_from(&member.nearest);
            }
            self.found_as.extend(member.found_as.iter().cloned());
        }
    }
}

/// One review for each bug, the worst state first. A finding has a review for each of its suites. In results of older releases, it also
/// has one for each store that it was found in, and for each part of a hunt.
pub fn per_bug(reviews: &[Review]) -> Vec<Review> {
    let is_fixed_elsewhere = |one: &Review| {
        let mut twins = reviews
            .iter()
            .filter(|other| other.id == one.id && other.found_in == one.found_in && other.suite == one.suite);
        one.state() == FindingState::NotReproduced && twins.any(|other| other.state() == FindingState::Fixed)
    };
    let mut reviews: Vec<&Review> =
        reviews.iter().rev().filter(|review| !is_fixed_elsewhere(review)).collect();
    // Each id keeps its worst review. The sort is stable, so that is the last of equally bad ones.
    reviews.sort_by_key(|review| review.state());
    let mut seen = BTreeSet::new();
    reviews.retain(|review| seen.insert(review.id.clone()));
    // A merged finding must come after the one that absorbs it.
    reviews.sort_by_key(|review| review.same_as.is_some());
    let mut bugs: Vec<Review> = Vec::new();
    for review in reviews {
        match bugs.iter_mut().find(|bug| review.same_as.as_ref() == Some(&bug.id)) {
            Some(bug) => bug.absorb(review),
            None => bugs.push(review.clone()),
        }
    }
    bugs.sort_by(|one, other| (one.state(), &one.id).cmp(&(other.state(), &other.id)));
    bugs
}
