//! The sums of what the episodes of a hunt have exercised, and whether they are enough for a pass.
//!
//! Invariant: only sums decide whether too little was tested. So one poor episode fails no hunt.

use std::collections::{BTreeMap, BTreeSet};

use judge::{CallSuccess, FailingCalls, Leak};
use serde::{Deserialize, Serialize};

/// A pass needs this many drawn episodes, because each has only one or two fault patterns.
pub const DRAWN_EPISODES_MIN: u64 = 3;
/// The number of answered calls that is enough for an episode, whatever its rate.
const CALLS_ENOUGH: u64 = 100;
/// Faults cost many calls. Below this share of the planned ones, little is left but the warm-up and the final reads.
const ANSWERED_SHARE_MIN: f64 = 0.125;
/// A pass allows this many episodes that tested nothing for each one that tested something.
const VACUOUS_RATIO_MAX: u64 = 3;
/// A kind of fault that was skipped less often may have been unlucky.
const SKIPS_MIN: u64 = 3;

/// The evidence that a hunt has gathered.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ExercisedTotals {
    /// The episodes that have a verdict and have tested something.
    pub counting: u64,
    /// The episodes that have a verdict and have tested nothing, counted by reason.
    #[serde(with = "by_reason")]
    pub vacuous: BTreeMap<String, u64>,
    /// The first of those reasons that is about data which the disk faults did not reach. Older results do not have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unreached_data: Option<String>,
    /// Answered calls.
    pub calls: u64,
    /// How many calls of each function have succeeded, in the episodes without a violation.
    #[serde(skip_serializing_if = "CallSuccess::is_empty")]
    pub call_success: CallSuccess,
    /// `None` if the store does not report its leader.
    pub leader_changes: Option<u64>,
    pub restarts: u64,
    /// The faults that were skipped, by kind.
    pub skipped: BTreeMap<String, Skipped>,
    pub needs: Needs,
}

/// How often a kind of fault was skipped.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Skipped {
    pub count: u64,
    /// The reason of the first skip.
    pub why: String,
}

/// The evidence that a pass needs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Needs {
    /// Episodes that count.
    pub episodes: u64,
    /// Answered calls. Each episode adds its share.
    pub calls: u64,
    pub leader_change: bool,
    /// The kinds of faults that the hunted suite names.
    pub faults: BTreeSet<String>,
}

/// A reason why a hunt has tested too little for a pass.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Shortfall<'a> {
    /// No episode with a fault came to its end.
    NoFault,
    FailingCalls(FailingCalls<'a>),
    /// Too many episodes tested nothing, most often for this reason.
    VacuousEpisodes {
        vacuous: u64,
        all: u64,
        why: &'a str,
    },
    FewEpisodes {
        counting: u64,
        needed: u64,
    },
    FewCalls {
        answered: u64,
        needed: u64,
    },
    NoLeaderChange,
    /// The hunted suite names this kind of fault, and it was skipped each time.
    SkippedFault {
        kind: &'a str,
        count: u64,
        why: &'a str,
    },
    /// The hunt is to fail on leaks, and no long episode has decided about this growth.
    UnconfirmedLeak(&'a Leak),
    /// The hunt is to fail on leaks, and no episode could have shown one.
    NoLeakCheck,
}

/// The answered calls that an episode needs. Its clients call at `rate` a second, or as fast as they can.
pub fn calls_needed(rate: Option<f64>, faults_ns: u64) -> u64 {
    let planned = rate.map_or(f64::INFINITY, |rate| rate * faults_ns as f64 / 1e9);
    ((planned * ANSWERED_SHARE_MIN) as u64).min(CALLS_ENOUGH)
}

/// The sum of counts, which may come from a file.
pub fn sum<'c>(counts: impl IntoIterator<Item = &'c u64>) -> u64 {
    counts.into_iter().fold(0, |sum, count| sum.saturating_add(*count))
}

/// Stores counts by reason as a list, so that no sentence is a key.
pub mod by_reason {
    use std::collections::BTreeMap;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    #[derive(Serialize, Deserialize)]
    struct Row<T> {
        why: T,
        count: u64,
    }

    pub fn serialize<S: Serializer>(
        counts: &BTreeMap<String, u64>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(counts.iter().map(|(why, &count)| Row { why, count }))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<BTreeMap<String, u64>, D::Error> {
        Ok(Vec::deserialize(deserializer)?.into_iter().map(|Row { why, count }| (why, count)).collect())
    }
}

/// Adds counts to those of the same names.
pub fn add_counts(mine: &mut BTreeMap<String, u64>, theirs: BTreeMap<String, u64>) {
    for (name, count) in theirs {
        let sum = mine.entry(name).or_default();
        *sum = sum.saturating_add(count);
    }
}

impl ExercisedTotals {
    /// Adds the evidence of an episode, or of another hunt.
    pub fn add(&mut self, other: ExercisedTotals) {
        self.counting = self.counting.saturating_add(other.counting);
        self.calls = self.calls.saturating_add(other.calls);
        self.call_success.add(other.call_success);
        self.restarts = self.restarts.saturating_add(other.restarts);
        self.leader_changes =
            self.leader_changes.into_iter().chain(other.leader_changes).reduce(u64::saturating_add);
        add_counts(&mut self.vacuous, other.vacuous);
        self.unreached_data = self.unreached_data.take().or(other.unreached_data);
        for (kind, Skipped { count, why }) in other.skipped {
            let mine = self.skipped.entry(kind).or_insert(Skipped { count: 0, why });
            mine.count = mine.count.saturating_add(count);
        }
        self.needs.episodes = self.needs.episodes.max(other.needs.episodes);
        self.needs.calls = self.needs.calls.saturating_add(other.needs.calls);
        self.needs.leader_change |= other.needs.leader_change;
        self.needs.faults.extend(other.needs.faults);
    }

    /// Each reason why this is too little for a pass. `injected` counts the installed faults by kind.
    pub fn shortfalls(&self, injected: &BTreeMap<String, u64>) -> Vec<Shortfall<'_>> {
        // The other reasons would follow from this one, and their hints would mislead.
        if let Some(calls) = self.call_success.failing() {
            return vec![Shortfall::FailingCalls(calls)];
        }
        let mut reasons = Vec::from_iter(self.shortfall_of_episodes());
        if self.calls < self.needs.calls {
            reasons.push(Shortfall::FewCalls { answered: self.calls, needed: self.needs.calls });
        }
        if self.needs.leader_change && self.counting > 0 && self.leader_changes.unwrap_or(0) == 0 {
            reasons.push(Shortfall::NoLeaderChange);
        }
        for (kind, Skipped { count, why }) in &self.skipped {
            let was_injected = injected.get(kind).is_some_and(|count| *count > 0);
            if self.needs.faults.contains(kind) && !was_injected && *count >= SKIPS_MIN {
                reasons.push(Shortfall::SkippedFault { kind, count: *count, why });
            }
        }
        reasons
    }

    fn shortfall_of_episodes(&self) -> Option<Shortfall<'_>> {
        let vacuous = sum(self.vacuous.values());
        let most_often = self.vacuous.iter().max_by_key(|(_, count)| **count);
        match most_often {
            Some((why, _)) if vacuous > self.counting.saturating_mul(VACUOUS_RATIO_MAX) => {
                Some(Shortfall::VacuousEpisodes { vacuous, all: vacuous.saturating_add(self.counting), why })
            }
            _ if self.counting < self.needs.episodes => {
                Some(Shortfall::FewEpisodes { counting: self.counting, needed: self.needs.episodes })
            }
            _ => None,
        }
    }
}
